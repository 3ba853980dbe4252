#!/usr/bin/env python3
"""Replays the merges of random bounded_clock.py schedules against src/core/data/record.c. Prints TAP.

    python3 replay_horizon.py path/to/replay_merges [RUNS [FIRST_SEED]]

For each pair of states that the model merges, including their horizons, the C code must give the model's result in
both orders. The comparison must then fail for a model that ignores the dots that a horizon covers.
"""
import string
import sys
from bisect import bisect
from typing import Any

sys.dont_write_bytecode = True
import bounded_clock as model  # noqa: E402 (no bytecode beside the sources)
from replay_merges import check  # noqa: E402

RUNS = 60
LETTERS = string.ascii_uppercase.replace("H", "")  # actors that are numbered: test/script/words.h
lines: list[str] = []
merge = model.merge


def pens_of(states: Any) -> list[model.Pen]:
    """Each that a state names, the oldest first."""
    dots = {dot for siblings, (_, _, cloud) in states for dot in [*siblings, *cloud]}
    return sorted({pen for pen, _ in dots} | {pen for _, (_, vv, _) in states for pen in vv})


def state(of: Any, pens: list[model.Pen], blind: bool) -> str:
    """As in golden scripts: [siblings] {context}. Of the pens nothing but their order counts."""
    siblings, (horizon, vv, cloud) = of

    def dot(at: model.Dot) -> str:
        return f"{LETTERS[pens.index(at[0])]}:{at[1]}"

    shown = [f"{dot(at)}={value}" + (f"^{touch}" if touch else "") for at, (touch, value) in sorted(siblings.items())]
    past = [f"{LETTERS[pens.index(pen)]}:1-{count}" for pen, count in vv.items()] + [dot(at) for at in cloud]
    if horizon and not blind:
        below = bisect(pens, horizon, key=lambda pen: pen[0])
        past.append(f"H:1-{ord(LETTERS[below - 1]) - ord('A') + 2 if below else 1}")
    return f"[{' '.join(shown)}] {{{' '.join(sorted(past))}}}"


def record(runs: int, first: int, blind: bool) -> bytes:
    def recorded(a: Any, b: Any) -> Any:
        merged = merge(a, b)
        pens = pens_of((a, b, merged))
        if len(pens) <= len(LETTERS) and all(value for of in (a, b) for _, value in of[0].values()):
            lines.append(f"merge {state(a, pens, blind)} {state(b, pens, blind)} {state(merged, pens, blind)}")
        return merged

    model.merge = recorded
    lines.clear()
    for seed in range(first, first + runs):
        model.run(seed)
    return "\n".join(lines).encode() + b"\n"


def main(args: list[str]) -> int:
    return check(args, RUNS, record, "a model that forgets its horizons differs")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
