"""Compares `struct` and `cmsgpack` with those of a redis-server. Error texts may differ."""
from pathlib import Path

from keyspace import Redis
from lib import PROOF, Cases, Resp

BATCH = 250
CALLS = 100000 if PROOF else 3000


def packing(cases: Cases, node: Resp) -> None:
    script = Path(__file__).with_suffix(".lua").read_text()
    with Redis() as server, Resp(server.port) as redis:
        for library in ("struct", "cmsgpack"):
            pairs: list[tuple[bytes, bytes]] = []
            for seed in range(CALLS // BATCH):
                ours, theirs = (each.ask("EVAL", script, 0, library, seed, BATCH) for each in (node, redis))
                assert isinstance(ours, list) and isinstance(theirs, list), (str(ours)[:300], str(theirs)[:300])
                pairs += zip(ours, theirs)
            wrong = [f"{ours!r}, not\n{theirs!r}" for ours, theirs in pairs if ours != theirs]
            errors = sum(theirs.endswith(b" fails") for _, theirs in pairs)
            cases.ok(len(pairs) == CALLS and not wrong and 0 < errors < CALLS / 2,
                     f"{library} has the results of Redis in {CALLS} random calls, {errors} of them errors",
                     "\n".join(wrong[:3]))
