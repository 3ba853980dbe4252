#!/usr/bin/env python3
"""Executable specification of flush watermarks (src/core/data/floor.c, replica/floors.c, request/flush.c).

The model has one partition, two buckets, three owners and one store of hints (the "tray"), with R = W = 2. A write is
represented by its dot alone; partition_clock.py covers how writes replace each other. Messages can be delayed,
duplicated or lost. Each read of R owners is checked:

    revived   If W nodes held a write when a flush began, and the flush asked one of them, the write is never seen
              after the flush returns OK.
    lost      A write remains if no node that a flush of its bucket asked had it.

At the end, all owners must hold the same writes, and none below a watermark ("floor").

    floors.py [RUNS]    tests the rules, then disables one at a time; each must cause a failure
"""
import random
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field

Dot = tuple[int, int]
CANARIES = ("one-book", "no-trays", "books-first", "floor-bases", "floor-highest", "floor-one-owner", "floor-sinks",
            "floor-silent", "floor-leaks", "clock-learns")


@dataclass
class Owner:
    clock: set[Dot] = field(default_factory=set)
    rows: set[Dot] = field(default_factory=set)
    floors: list[set[Dot]] = field(default_factory=lambda: [set(), set()])
    swept: bool = True


class World:
    def __init__(self, seed: int, canary: str) -> None:
        self.dice, self.canary = random.Random(seed), canary
        self.owners = [Owner() for _ in range(3)]
        self.tray: set[Dot] = set()
        self.bucket: dict[Dot, int] = {}
        self.flushes: list[Iterator[None]] = []
        self.must_go: set[Dot] = set()
        self.may_go: set[Dot] = set()

    def below(self, owner: Owner) -> set[Dot]:
        return {dot for dot, bucket in self.bucket.items() if dot in owner.floors[bucket]}

    def take(self, owner: Owner, dot: Dot) -> None:
        if dot not in owner.clock and (dot not in self.below(owner) or self.canary == "floor-leaks"):  # floors-1
            owner.rows.add(dot)
        owner.clock.add(dot)

    def rise(self, owner: Owner, bucket: int, floor: set[Dot]) -> None:
        owner.swept &= floor <= owner.floors[bucket]
        owner.floors[bucket] = floor | (set() if self.canary == "floor-sinks" else owner.floors[bucket])  # floor-1
        if self.canary == "clock-learns":  # floor-3
            owner.clock |= floor

    def books(self, owner: Owner) -> set[Dot]:
        if self.canary == "floor-bases":
            return {(pen, n) for pen, n in owner.clock if all((pen, k) in owner.clock for k in range(n))}
        if self.canary == "floor-highest":
            return {(pen, k) for pen, n in owner.clock for k in range(n + 1)}
        return owner.clock

    def flush(self, bucket: int) -> Iterator[None]:
        """Anything may happen where it yields."""
        asked = self.dice.sample(self.owners, self.dice.choice((2, 2, 3)))  # flush-1
        places = [self.tray, *(owner.rows for owner in self.owners)]
        held = {dot for dot in self.bucket if sum(dot in place for place in places) >= 2}
        order: dict[str, list[Owner | None]]
        order = {"one-book": [None, asked[0]], "no-trays": [*asked], "books-first": [*asked, None]}
        floor: set[Dot] = set()
        for owner in order.get(self.canary, [None, *asked]):  # flush-2
            floor |= self.books(owner) if owner else self.tray
            self.may_go |= {dot for dot in (owner.clock if owner else self.tray) if self.bucket[dot] == bucket}
            yield
        for owner in self.dice.sample(self.owners, 1 if self.canary == "floor-one-owner" else 2):  # flush-3
            self.rise(owner, bucket, floor)
            yield
        self.must_go |= {dot for dot in held if self.bucket[dot] == bucket}

    def read(self, owners: list[Owner]) -> set[Dot]:
        shown = {dot for owner in owners for dot in owner.rows - self.below(owner)}
        for owner in owners:
            shown -= owner.clock - owner.rows  # seen, and gone
            shown -= self.below(owner) & (owner.clock if self.canary == "floor-silent" else shown)  # floors-2
        assert not shown & self.must_go, "revived"
        assert all(owner.clock - self.may_go <= shown for owner in owners), "lost"
        return shown

    def exchange(self, owner: Owner, other: Owner) -> None:
        for bucket, floor in enumerate(other.floors):  # floors-2
            self.rise(owner, bucket, floor)
        for dot in other.rows - self.below(other):
            self.take(owner, dot)
        owner.clock |= other.clock

    def sweep(self, owner: Owner) -> None:
        if not owner.swept:
            owner.rows -= self.below(owner)
        owner.swept = True

    def step(self, event: str) -> None:
        pen = self.dice.randrange(3)
        owner, other = self.owners[pen], self.owners[pen - self.dice.choice((1, 2))]
        if event == "write" or not self.bucket:
            dot = pen, sum(dot[0] == pen for dot in self.bucket)
            self.bucket[dot] = self.dice.randrange(2)
            self.take(owner, dot)
            self.tray |= {dot} if self.dice.random() < 0.5 else set()
        elif event == "deliver":
            self.take(owner, dot := self.dice.choice(list(self.bucket)))
            self.tray -= {dot} if pen != dot[0] else set()
        elif event == "flush":
            self.flushes = [*self.flushes[-1:], self.flush(pen % 2)]  # an older one has died
        elif event == "round" and self.flushes:
            next(self.dice.choice(self.flushes), None)
        elif event == "exchange":
            self.exchange(owner, other)
        elif event == "sweep":
            self.sweep(owner)
        self.read([owner, other])

    def run(self) -> None:
        weights = {"write": 3, "deliver": 6, "flush": 1, "round": 12, "exchange": 1, "sweep": 2}
        for event in self.dice.choices(list(weights), [w * self.dice.random() for w in weights.values()], k=60):
            self.step(event)
        for i in range(6):
            self.exchange(self.owners[i % 3], self.owners[i % 3 - 1])
            self.sweep(self.owners[i % 3])
        assert all(owner.rows == self.read(self.owners) for owner in self.owners), "owners differ"


def attack(runs: int, canary: str) -> str:
    for seed in range(runs):
        try:
            World(seed, canary).run()
        except AssertionError as wrong:
            return f": {wrong} in run {seed}"
    return ""


def main() -> bool:
    failed = 0
    for canary in ("", *CANARIES):
        wrong = attack(20000 if canary else int(sys.argv[1]) if sys.argv[1:] else 500, canary)
        failed += bool(wrong) != bool(canary)
        print(f"{'ok' if bool(wrong) == bool(canary) else 'not ok'} - {canary or 'all rules'}{wrong}")
    print(f"{len(CANARIES) + 1 - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
