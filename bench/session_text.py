"""The values of the storage benchmarks: JSON sessions with repeated field names and random tokens.

LZ4 roughly halves a block of them.
"""
import base64
import json
import random

WORDS = ("black blue cable case classic cotton desk green jacket lamp large linen mug red shirt shoes small steel "
         "travel wool").split()


def session(rng: random.Random, size: int) -> bytes:
    def item() -> dict[str, object]:
        return {"product_id": rng.randrange(10**7), "title": " ".join(rng.sample(WORDS, 3)),
                "quantity": rng.randint(1, 4), "price": rng.randrange(20000) / 100, "offer": rng.randbytes(12).hex(),
                "added_at": 1790000000 + rng.randrange(10**6)}

    whole = {"cookie": {"max_age": 1800000, "secure": True, "http_only": True, "path": "/", "same_site": "lax"},
             "user": {"id": rng.randrange(10**8), "locale": rng.choice(["en-US", "de-DE", "ja-JP"]),
                      "roles": ["customer"]},
             "csrf_token": rng.randbytes(16).hex(), "access_token": base64.b64encode(rng.randbytes(75)).decode(),
             "cart": [item() for _ in range(size // 120)]}
    return json.dumps(whole, separators=(",", ":")).encode()[:size]


def sessions(size: int, count: int) -> list[bytes]:
    """The same ones in every run."""
    rng = random.Random(size)
    return [session(rng, size) for _ in range(count)]
