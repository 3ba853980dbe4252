#!/usr/bin/env python3
"""Replays the merges of random expiry.py schedules against src/core/data/record.c. Prints TAP.

    python3 replay_ends.py path/to/replay_merges [RUNS [FIRST_SEED]]

For each pair of states that the model merges, including the expiries of their values, the C code must give the model's
result in both orders. The comparison must then fail for a model without the rule for merging expiries.
"""
import string
import sys
from typing import Any

sys.dont_write_bytecode = True
import expiry as model  # noqa: E402 (no bytecode beside the sources)
from replay_merges import check  # noqa: E402

RUNS = 150
LETTERS = string.ascii_letters + string.digits
lines: list[str] = []
actors: dict[Any, str] = {}
merge = model.merge


def dot(of: Any) -> str:
    return f"{actors.setdefault(of[0], LETTERS[len(actors) % len(LETTERS)])}:{of[1]}"


def state(of: Any) -> str:
    """As in golden scripts: [siblings] {context}; test/script/words.h."""
    siblings, (vv, cloud) = of
    shown = []
    for at, (touch, end, value) in siblings.items():
        touched = f"^{round(touch * 1000)}" if touch else ""
        ends = f"!{round(end * 1000)}" if end < model.NEVER else ""
        shown.append((dot(at)[0], at[1], f"{dot(at)}={value}{touched}{ends}"))
    context = [f"{dot((actor, 1))[0]}:1-{count}" for actor, count in vv.items() if count] + [dot(at) for at in cloud]
    return f"[{' '.join(text for *_, text in sorted(shown))}] {{{' '.join(sorted(context))}}}"


def recorded(a: Any, b: Any) -> Any:
    merged = merge(a, b)
    lines.append(f"merge {state(a)} {state(b)} {state(merged)}")
    return merged


def record(runs: int, first: int, lame: bool) -> bytes:
    model.merge, model.broken = recorded, "first-end" if lame else None
    lines.clear()
    for seed in range(first, first + runs):
        actors.clear()
        model.run(seed)
    return "\n".join(lines).encode() + b"\n"


def main(args: list[str]) -> int:
    return check(args, RUNS, record, "a model without its rule first-end differs")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
