"""Checks a history of transactions on keys that only grow.

Each write adds a token that no other write adds to that key, and each read returns all tokens of its key. A read
therefore orders its transaction against every writer of the key: after those that it saw, and before the others.
The history is strictly serializable exactly if these constraints and real time have no cycle.

Plain reads are not part of that order. They must see what was acknowledged before they began, and all or none of a
transaction's writes to the key.
"""
from __future__ import annotations

import bisect
import collections
import dataclasses
import graphlib
from collections.abc import Iterator

DONE, REFUSED, UNKNOWN = "done", "refused", "unknown"
Violation = tuple[str, str]  # the rule and the evidence


@dataclasses.dataclass
class Step:
    """A write if it has a token, a read if it has `seen`. INCRBY is both, and sees its own token."""
    key: str
    token: int | None = None
    seen: list[int] | None = None
    outcome: str = UNKNOWN


@dataclasses.dataclass(eq=False)
class Transaction:
    form: str
    steps: list[Step]
    node: int = 0
    start: float = 0
    end: float = 0
    error: str = ""

    def __str__(self) -> str:
        steps = "; ".join(f"{step.key}{'' if step.token is None else f' +{step.token}'} {step.outcome}"
                          f"{'' if step.seen is None else f' saw {step.seen}'}" for step in self.steps)
        return f"{self.form} through n{self.node}, {self.start:.4f} to {self.end:.4f} s: {steps} {self.error}"


class Checker:
    def __init__(self, history: list[Transaction]) -> None:
        self.history = history
        self.writes: dict[str, dict[int, tuple[Transaction, Step]]] = collections.defaultdict(dict)
        for transaction in history:
            for step in transaction.steps:
                if step.token is not None:
                    self.writes[step.key][step.token] = transaction, step

    def reads(self) -> Iterator[tuple[Transaction, Step, list[int]]]:
        return ((reader, step, step.seen) for reader in self.history for step in reader.steps if step.seen is not None)

    def always(self) -> Iterator[Violation]:
        """The rules that also hold during failures. A read of the form "final" follows the repair of all faults."""
        for reader, read, seen in self.reads():
            writes = self.writes[read.key]
            for token, times in collections.Counter(seen).items():
                if token not in writes or writes[token][0].start > reader.end:
                    yield "invented", f"token {token} in {reader}"
                elif writes[token][1].outcome == REFUSED:
                    yield "refused", f"{writes[token][0]}\n  is visible to {reader}"
                elif times > 1:
                    yield "twice", f"{writes[token][0]}\n  is applied {times} times in {reader}"
            for token, (writer, write) in writes.items():
                if reader.form == "final" and write.outcome == DONE and token not in seen:
                    yield "lost", f"{writer}\n  is missing from {reader}"

    def healthy(self) -> Iterator[Violation]:
        """The rules that hold while all nodes are reachable."""
        before: dict[object, set[object]] = collections.defaultdict(set)
        for reader, read, seen in self.reads():
            visible: dict[Transaction, set[bool]] = collections.defaultdict(set)
            for token, (writer, write) in self.writes[read.key].items():
                if write.outcome != DONE:
                    continue
                if writer is not reader:
                    visible[writer].add(token in seen)
                elif (token in seen) != (reader.steps.index(write) <= reader.steps.index(read)):
                    yield "own writes", f"token {token} in {reader}"
            for writer, answers in visible.items():
                if len(answers) > 1:
                    yield "torn", f"{writer}\n  is partly visible to {reader}"
                elif False in answers and writer.end < reader.start:
                    yield "stale", f"{writer}\n  is missing from {reader}"
                elif reader.form != "plain read":
                    first, second = (writer, reader) if True in answers else (reader, writer)
                    before[second].add(first)
        self.add_real_time(before)
        try:
            graphlib.TopologicalSorter(before).prepare()
        except graphlib.CycleError as error:
            yield "cycle", "\n  precedes ".join(str(each) for each in error.args[1] if isinstance(each, Transaction))

    def add_real_time(self, before: dict[object, set[object]]) -> None:
        """Vertex i stands for the moment at which the i-th transaction ended. This needs only three edges for each."""
        ended = sorted(self.history, key=lambda transaction: transaction.end)
        ends = [transaction.end for transaction in ended]
        for moment, transaction in enumerate(ended):
            before[moment] |= {transaction, moment - 1}
            before[transaction].add(bisect.bisect_left(ends, transaction.start) - 1)


def examples() -> Iterator[tuple[str, set[str], list[Transaction]]]:
    """Small histories, each with the rules that it breaks."""
    def at(start: float, end: float, *steps: Step, form: str = "block") -> Transaction:
        return Transaction(form, list(steps), 1, start, end)

    def add(key: str, token: int, outcome: str = DONE) -> Step:
        return Step(key, token, None, outcome)

    def saw(key: str, *tokens: int) -> Step:
        return Step(key, None, list(tokens), DONE)

    yield "a serial history", set(), [at(0, 1, saw("a"), add("a", 0), saw("a", 0)), at(2, 3, saw("a", 0), form="final")]
    yield "an unknown outcome", set(), [at(0, 1, add("a", 0, UNKNOWN), add("b", 0, UNKNOWN)),
                                        at(2, 3, saw("a", 0), saw("b"), form="final")]
    yield "a value from the future", {"invented"}, [at(0, 1, saw("a", 0)), at(2, 3, add("a", 0, UNKNOWN))]
    yield "a refused write that is visible", {"refused"}, [at(0, 1, add("a", 0, REFUSED)), at(2, 3, saw("a", 0))]
    yield "a repeated write", {"twice"}, [at(0, 1, add("a", 0)), at(2, 3, saw("a", 0, 0))]
    yield "a lost write", {"lost", "stale"}, [at(0, 1, add("a", 0)), at(2, 3, saw("a"), form="final")]
    yield "a read that misses its own write", {"own writes"}, [at(0, 1, add("a", 0), saw("a"))]
    yield "half a block", {"torn"}, [at(0, 1, add("a", 0), add("a", 1)), at(0, 1, saw("a", 0), form="plain read")]
    yield "a lost update", {"cycle"}, [at(0, 1, saw("a"), add("a", 0)), at(0, 1, saw("a"), add("a", 1))]
    yield "write skew", {"cycle"}, [at(0, 1, saw("a"), add("b", 0)), at(0, 1, saw("b"), add("a", 0))]
    yield "an order against real time", {"cycle"}, [at(0, 9, add("a", 0)), at(1, 2, saw("a", 0)), at(3, 4, saw("a"))]
