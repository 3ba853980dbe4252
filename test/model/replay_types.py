#!/usr/bin/env python3
"""Replays the schedules of merging.py against src/core/data. Prints TAP.

The model's merges, views, removals and increments are recorded as numbers, and replay_types.c must compute the same
results. With a rule of the C code disabled, the results must differ.

    replay_types.py PROGRAM [runs] [first_seed]
"""
import subprocess
import sys
from typing import Any

sys.dont_write_bytecode = True
import merging as model  # noqa: E402
from partition_clock import NOTHING  # noqa: E402

CANARIES = ["thin-write", "shares-taken", "fold-at-once", "fold-kills", "fold-unmet", "never-folded"]
TYPES = {"end": 1, "hash": 2, "set": 3, "text": 4}
lines: dict[str, None] = {}


class Words:
    """Pens that the horizon is over are numbered 1, the others 2."""

    def __init__(self, under: frozenset[model.Pen] = frozenset()) -> None:
        self.under = under

    def actor(self, pen: model.Pen) -> tuple[int, int]:
        return ord(pen[0]), (1 if pen in self.under else 2) << 32 | pen[1]

    def dot(self, dot: model.Dot) -> list[int]:
        return [*self.actor(dot[0]), dot[1]]

    def context(self, ctx: Any) -> list[int]:
        return [n for dots in (ctx[0].items(), ctx[1]) for n in (len(dots), *(n for d in dots for n in self.dot(d)))]

    def row(self, row: model.Record) -> list[object]:
        out: list[object] = [len(row[0])]
        for dot in sorted(row[0], key=self.dot):
            s = row[0][dot]
            if s[0] == "value":
                out += [*self.dot(dot), s[1], 0, f"={s[2]}"]
            else:
                out += [*self.dot(dot), s[2][0], ord(s[1]), self.actor(s[2][2])[1] >> 32, s[2][1], *s[3]]
        return [*out, *self.context(row[1])]

    def state(self, state: model.State, text: bool = False) -> list[object]:
        """In C a text has no context but that of its key: it goes with the elements only to be looked at."""
        names = sorted(name for name in state[0] if name != model.TEXT)
        own = model.record(state, model.TEXT)[0] if text else {}
        elements = [word for name in names for word in (TYPES[name[0]], f"={name[1]}", *self.row(state[0][name]))]
        return [*self.row((own, state[1])), len(names), *elements]


def say(*words: object) -> None:
    lines[" ".join(map(str, words))] = None


def record(runs: int, first: int) -> bytes:
    merge, count, delta, plain = model.merge, model.Node.count, model.World.delta, Words()

    def merged(a: model.State, b: model.State) -> model.State:
        out = merge(a, b)
        say("merge", *plain.state(a), *plain.state(b), *plain.state(out))
        say("merge", *(word for state in (a, b, out) for word in (*plain.row(model.record(state, model.TEXT)), 0)))
        return out

    def counted(self: model.Node, siblings: model.Siblings, opens: model.Dot, time: int, amount: int) -> model.Record:
        out, words = count(self, siblings, opens, time, amount), Words(self.under)
        if self in self.world.owners:
            say("count", *words.row((siblings, NOTHING)), *words.actor(self.pen), int(set(self.old) <= self.under),
                *words.dot(opens), time, amount, *words.row(out))
        return out

    def written(self: model.World, node: Any, key: str, state: model.State, *rest: Any) -> model.Message:
        message = delta(self, node, key, state, *rest)
        dot, _, adds, counts, resets = rest[:5]
        kind, _, shown = model.show(*model.look(state), self.now) or (None, None, {})
        if not (model.record(state, model.TEXT)[0] and model.record(state, model.END)[0]):  # see E1
            items = [word for name in sorted(shown) for word in (f"={name[1]}", f"={shown[name]}")]
            say("show", *plain.state(state, True), self.now, TYPES.get(str(kind), 0), len(shown), *items)
        if resets is model.ALL and not adds and not counts:
            say("clear", *plain.state(state), *plain.dot(dot), *plain.state(message[1]))
        for name in (resets or set()) - {model.TEXT, *counts}:
            _, time, data = message[1][0][name][0].get(dot, (0, 0, ""))
            say("write", *plain.state(state), TYPES[name[0]], f"={name[1]}", *plain.dot(dot), time, f"={data}",
                *plain.row(message[1][0][name]))
        return message

    setattr(model, "merge", merged)
    setattr(model.Node, "count", counted)
    setattr(model.World, "delta", written)
    if model.attack(runs, first) > 0:
        raise SystemExit("the model itself has failed")
    return "\n".join(lines).encode()


def main(args: list[str]) -> int:
    runs = int(args[1]) if len(args) > 1 else 12
    steps = record(runs, int(args[2]) if len(args) > 2 else 88)
    print(f"1..{1 + len(CANARIES)}")
    failed = False
    for number, canary in enumerate(["none", *CANARIES], 1):
        done = subprocess.run([args[0], canary], input=steps, capture_output=True)
        good = done.returncode == 0 if canary == "none" else b"the model says" in done.stdout
        failed |= not good
        verdict = "agrees" if canary == "none" else f"notices {canary}"
        print(f"{'ok' if good else 'not ok'} {number} - the replay of {runs} schedules {verdict}: "
              f"{(done.stdout + done.stderr).decode().strip()}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
