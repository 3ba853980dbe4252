#!/usr/bin/env python3
"""Executable specification of an exchange that streams a partition to a new owner in bounded memory.

The new owner stores its copies before it joins the source's clock (src/core/replica/staged_copy.c). Both nodes
forget the writes that the other has received (src/core/replica/watch.c). Meanwhile clients write, replication
is late or lost, exchanges fail, and a source loses records. After each step, every key of every replica must satisfy:

  replaced  a write that its state covers and lacks was replaced by a write that the state covers,
  causal    the state covers the context of each write that the clock has,
  staged    no staged copy is left after a complete exchange.

    transfer.py [RUNS]    tests the rules, then disables one at a time; each must cause a failure
"""
from __future__ import annotations

import random
import sys
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass, field
from typing import Any

from partition_clock import EMPTY, NOTHING, Clock, Replica, context, covers, join, merge

MUTATIONS = {
    "staged-shown": "a staged copy counts as a record before its leaf was compared",
    "trusted-early": "a copy gets the source's context before the source has verified its leaf",
    "replaced-unoffered": "a key is not offered after a write has replaced its staged copy",
    "trim-unseen": "a note is dropped although the peer lacks its write",
    "trim-late": "a note is dropped although the peer's snapshot has its value",
    "trim-after-join": "a note is dropped although its write has stripped a context with a third replica's clock",
}
KEYS, LEAF_KEYS, STEPS = 4, 2, 150
Dot = tuple[Any, int]


class Violation(Exception):
    pass


@dataclass
class Note:
    key: int
    dots: list[Dot]  # of the values that are new since the snapshot
    cause: Dot | None
    is_late: bool = False


@dataclass
class Watch:
    clock: Clock
    store: dict[int, Any]
    notes: list[Note] = field(default_factory=list)
    passed: int = 0  # the keys below it have been compared
    has_learned: bool = False


class Node(Replica):
    def __init__(self, name: str, mutation: str) -> None:
        super().__init__(name)
        self.mutation = mutation
        self.staged = Clock()
        self.trusted: tuple[Clock, int] = (Clock(), 0)
        self.watch: Watch | None = None
        self.lost: set[int] = set()

    def is_staged(self, key: int) -> bool:
        siblings, stored = self.store.get(key, EMPTY)
        return stored == NOTHING and any(self.staged.has(dot) and not self.clock.has(dot) for dot in siblings)

    def is_hidden(self, key: int) -> bool:
        source = context(self.trusted[0].base())
        is_compared = key < self.trusted[1]
        return self.is_staged(key) and not (is_compared and all(covers(source, dot) for dot in self.store[key][0]))

    def fill(self, key: int) -> Any:
        siblings, filled = super().fill(key)
        if not self.is_staged(key):
            return siblings, filled
        if not self.is_hidden(key):
            return siblings, join(filled, context(self.trusted[0].base()))
        return (siblings, join(filled, context(cloud=siblings))) if self.mutation == "staged-shown" else ({}, filled)

    def apply(self, key: int, state: Any, cause: Dot | None, is_noted: bool = True) -> None:
        was_hidden, before = self.is_hidden(key), self.store.get(key)
        siblings, merged = merge(self.fill(key), state)
        learned = [dot for dot in [*state[0], *([cause] if cause else [])] if not self.clock.has(dot)]
        for dot in learned:
            self.clock.add(dot)
        self.write(key, siblings, merged)
        if self.watch and is_noted and (learned or before != self.store.get(key)):
            values = [dot for dot in siblings if dot not in (before or EMPTY)[0] and not self.watch.clock.has(dot)]
            has_cause = not self.watch.has_learned or self.mutation == "trim-after-join"
            self.watch.notes.append(Note(key, values, cause if has_cause else None,
                                         was_hidden and self.mutation != "replaced-unoffered"))

    def learn(self, clock: Clock) -> None:
        before = deepcopy(self.clock.seen)
        self.clock.union(clock)
        if self.watch and before != self.clock.seen:
            self.watch.has_learned = True

    def is_late(self, note: Note, theirs: Clock) -> bool:
        return note.is_late or any(map(theirs.has, note.dots))

    def trim(self, peer: Node, theirs: Clock) -> None:
        assert self.watch
        watch = self.watch

        def is_needed(note: Note) -> bool:
            is_seen = note.cause is not None and (peer.clock.has(note.cause) or self.mutation == "trim-unseen")
            is_late = self.is_late(note, theirs) and self.mutation != "trim-late"
            return is_late or not (note.key < watch.passed or is_seen)

        watch.notes = list(filter(is_needed, watch.notes))

    def take_late(self, peer: Node) -> list[int]:
        assert self.watch and peer.watch
        notes, self.watch.notes = self.watch.notes, []
        return [note.key for note in notes if self.is_late(note, peer.watch.clock)]


def offer(a: Node, b: Node, key: int, is_noted: bool) -> None:
    b.apply(key, a.fill(key), None, is_noted)
    a.apply(key, b.fill(key), None, is_noted)


def compare_leaf(new: Node, source: Node, keys: range, differing: set[int]) -> Iterator[None]:
    assert new.watch and source.watch
    page = {key: source.store.get(key) for key in keys}
    yield
    differing.update(note.key for note in source.watch.notes if note.key in keys)
    for key, record in page.items():
        if (record and record[1] == NOTHING and key not in new.store and key not in differing
                and all(source.watch.clock.has(dot) and not new.clock.has(dot) for dot in record[0])):
            new.staged.union(source.watch.clock)
            new.store[key] = record
        elif record != new.store.get(key):
            differing.add(key)
    if new.mutation == "trusted-early":
        new.trusted = source.watch.clock, min(differing, default=keys.stop)
    yield
    differing.update(note.key for note in new.watch.notes if note.key in keys)


def exchange(new: Node, source: Node) -> Iterator[None]:
    """Other events happen at each yield, and the exchange can fail there. Checksums and offers detect a lost record."""
    theirs = source.watch = Watch(deepcopy(source.clock), dict(source.store))
    yield
    own = new.watch = Watch(deepcopy(new.clock), dict(new.store))
    for keys in (range(first, first + LEAF_KEYS) for first in range(0, KEYS, LEAF_KEYS)):
        differing: set[int] = set()
        if any(own.store.get(key) != theirs.store.get(key) for key in keys):
            yield from compare_leaf(new, source, keys, differing)
        for key in [*differing, None]:
            if source.lost:
                return
            if key is not None:
                offer(new, source, key, False)
                yield
        own.passed = theirs.passed = keys.stop
        new.trusted = theirs.clock, keys.stop
    yield
    while late := new.take_late(source) + source.take_late(new):
        for key in late:
            if source.lost:
                return
            offer(new, source, key, False)
            yield
    source.learn(own.clock)
    new.learn(theirs.clock)
    if any(map(new.is_staged, range(KEYS))):
        raise Violation("staged")


class Run:
    def __init__(self, seed: int, mutation: str) -> None:
        self.random = random.Random(seed)
        self.a, self.b, self.new = self.nodes = [Node(name, mutation) for name in "abn"]
        self.writes: dict[Dot, tuple[int, bool, set[Dot]]] = {}  # the key, whether it has a value, and what it has seen
        self.network: list[tuple[Node, int, Any, Dot]] = []
        self.source = self.a
        self.steps: Iterator[None] | None = None
        self.loses = self.random.random() < 0.2

    def write(self) -> None:
        node, key = self.random.choice(self.nodes[:2]), self.random.randrange(KEYS)
        if node.lost:
            node = self.b
        seen = node.fill(key)[1] if self.random.random() < 0.7 else NOTHING
        self.send(node, key, seen, seen == NOTHING or self.random.random() < 0.6,
                  [peer for peer in self.nodes if peer is not node and self.random.random() < 0.8])

    def send(self, node: Node, key: int, seen: Any, has_value: bool, peers: list[Node]) -> None:
        node.counter += 1
        dot = node.node, node.counter
        past = {other for other, write in self.writes.items() if write[0] == key and covers(seen, other)}
        self.writes[dot] = key, has_value, past
        delta = {dot: True} if has_value else {}, join(seen, context(cloud=[dot]))
        node.apply(key, delta, dot)
        self.network += [(peer, key, delta, dot) for peer in peers]

    def deliver(self) -> None:
        if self.network:
            node, key, delta, dot = self.network.pop(self.random.randrange(len(self.network)))
            node.apply(key, delta, dot)

    def sweep(self) -> None:
        node, key = self.random.choice(self.nodes), self.random.randrange(KEYS)
        if not node.is_staged(key):
            node.apply(key, EMPTY, None)

    def repair(self) -> None:
        if self.a.lost:
            return
        clocks = deepcopy(self.a.clock), deepcopy(self.b.clock)
        for key in range(KEYS):
            if self.a.store.get(key, EMPTY)[0] != self.b.store.get(key, EMPTY)[0] or any(
                    node.store.get(key, EMPTY)[1] != NOTHING for node in (self.a, self.b) if not node.watch):
                offer(self.a, self.b, key, True)
        for key in range(KEYS):
            for node, peer in ((self.a, self.b), (self.b, self.a)):
                if peer.watch and peer.store.get(key, EMPTY)[1] != NOTHING:
                    node.apply(key, peer.fill(key), None)
        self.a.learn(clocks[1])
        self.b.learn(clocks[0])

    def lose(self) -> None:
        key = self.random.randrange(KEYS)
        if self.loses and self.a.store.pop(key, None):
            self.a.lost.add(key)

    def advance(self) -> None:
        if self.steps is None:
            self.source = self.random.choice(self.nodes[:2])
            self.steps = exchange(self.new, self.source)
        if next(self.steps, True):
            self.fail()

    def fail(self) -> None:
        self.steps = self.source.watch = self.new.watch = None
        self.new.trusted = Clock(), 0

    def trim(self) -> None:
        if self.new.watch and self.source.watch:
            self.new.trim(self.source, self.source.watch.clock)
            self.source.trim(self.new, self.new.watch.clock)

    def replace_disk(self) -> None:
        self.fail()
        self.new = self.nodes[2] = Node("n", self.new.mutation)

    def check(self) -> None:
        for node in self.nodes:
            states = [node.fill(key) for key in range(KEYS)]
            for dot, (key, has_value, past) in self.writes.items():
                siblings, seen = states[key]
                if not node.lost and has_value and covers(seen, dot) and dot not in siblings and not any(
                        dot in write[2] and covers(seen, later) for later, write in self.writes.items()):
                    raise Violation(f"replaced: {dot} at {node.node}")
                if not node.lost and node.clock.has(dot) and not all(covers(seen, earlier) for earlier in past):
                    raise Violation(f"causal: {dot} at {node.node}")

    def play(self) -> None:
        events = [self.write, self.deliver, self.advance, self.trim, self.sweep, self.repair, self.lose, self.fail,
                  self.replace_disk]
        weights = [weight * self.random.uniform(0.3, 2) for weight in (15, 20, 25, 12, 8, 3, 1, 1, 2)]
        for event in self.random.choices(events, weights, k=STEPS):
            event()
            self.check()

    def finish(self) -> None:
        for _ in self.steps or ():
            self.check()
        self.check()

    # Random schedules rarely find the next two.
    def strip_after_join(self) -> None:
        self.send(self.b, 0, NOTHING, True, [])
        self.send(self.b, 0, self.b.fill(0)[1], False, [self.a])
        self.deliver()
        self.steps = exchange(self.new, self.a)
        next(self.steps)
        self.repair()
        self.send(self.a, 0, NOTHING, True, [self.new])
        self.deliver()
        self.a.trim(self.new, Clock())
        self.finish()

    def copy_after_loss(self) -> None:
        self.send(self.a, 0, NOTHING, True, [])
        del self.a.store[0]
        self.a.lost.add(0)
        self.send(self.a, 0, NOTHING, True, [])
        self.steps = exchange(self.new, self.a)
        self.finish()


def first_violation(runs: int, mutation: str) -> str:
    for seed, schedule in enumerate([Run.strip_after_join, Run.copy_after_loss, *[Run.play] * runs], -2):
        try:
            schedule(Run(seed, mutation))
        except Violation as violation:
            return f"{schedule.__name__}, seed {seed}: {violation}"
    return ""


def main() -> int:
    runs = int(sys.argv[1]) if len(sys.argv) > 1 else 200
    violation = first_violation(runs, "")
    print(f"not ok - {violation}" if violation else f"ok - the rules hold in {runs} runs")
    failed = int(bool(violation))
    for mutation, text in MUTATIONS.items():
        violation = first_violation(1000, mutation)
        print(f"ok - {text}: {violation}" if violation else f"not ok - undetected: {text}")
        failed += not violation
    print(f"{1 + len(MUTATIONS) - failed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
