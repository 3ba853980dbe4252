"""Checks that the history of a few Redis keys is linearizable.

A history is linearizable if one server could have given all its replies, with each operation taking effect at one
moment between its request and its reply. An indeterminate operation takes effect at any moment after its request, or
never. A refused operation is left out of the history, so any effect of it is a violation.

The checker walks through the requests and replies in the order of time, and keeps every *world* that explains the
replies so far. A world has the values of the keys, and the operations without a reply that have already taken effect.
At a reply, each world runs any of the other open operations, in any order, and then the answered one. The history is
rejected when no world is left. Two rules keep the worlds few:

1. Of two worlds that differ only in their indeterminate operations, one that has used a subset of them is enough. It
   can still use the others, and never has to.
2. Equal indeterminate operations take effect in the order of their requests.

The work is linear in the length of a history, but exponential in its concurrent and indeterminate operations.
"""
from __future__ import annotations

import collections
import dataclasses
from collections.abc import Iterable, Sequence
from typing import Any

COMPARE_AND_SET = ("if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end "
                   "redis.call('SET', KEYS[1], ARGV[2]) return 1")
READS = ("GET", "SMEMBERS", "SISMEMBER", "SCARD")
Command = tuple[str, ...]
State = tuple[Any, ...]  # for each key a string, a frozenset that is not empty, or None
# For a state and the open operations that have taken effect: the sets of indeterminate operations that lead there.
# Sets of operations are bit masks.
Worlds = dict[tuple[State, int], list[int]]


@dataclasses.dataclass(eq=False)
class Operation:
    """One command, or the commands of a block. A reply is a string, a number, a frozenset or None."""
    commands: tuple[Command, ...]
    start: float
    end: float
    replies: tuple[Any, ...] | None  # None if the outcome is indeterminate
    note: str = ""

    def __str__(self) -> str:
        commands = "; ".join(" ".join(words).replace(COMPARE_AND_SET, "compare-and-set") for words in self.commands)
        replies = "indeterminate" if self.replies is None else shown(self.replies)
        return f"{self.start:.4f} to {self.end:.4f} s: {commands} -> {replies} {self.note}".rstrip()


def shown(values: Iterable[Any]) -> str:
    return ", ".join(repr(sorted(value) if isinstance(value, frozenset) else value) for value in values)


def execute(values: dict[str, Any], command: Command) -> Any:
    """What one Redis server does and replies. Commands must fit the types of their keys."""
    match command:
        case ("GET", key):
            return values[key]
        case ("SET", key, _, "NX") if values[key] is not None:
            return None
        case ("SET", key, value) | ("SET", key, value, "NX"):
            values[key] = value
            return "OK"
        case ("SET", key, value, "GET"):
            before, values[key] = values[key], value
            return before
        case ("GETDEL" | "DEL" as name, key):
            before, values[key] = values[key], None
            return before if name == "GETDEL" else int(before is not None)
        case ("INCR", key):
            values[key] = str(int(values[key] or 0) + 1)
            return int(values[key])
        case ("EVAL", script, "1", key, expected, value) if script == COMPARE_AND_SET:
            if values[key] != expected:
                return 0
            values[key] = value
            return 1
        case ("SMEMBERS", key):
            return values[key] or frozenset()
        case ("SCARD", key):
            return len(values[key] or ())
        case ("SISMEMBER", key, member):
            return int(member in (values[key] or ()))
        case ("SADD" | "SREM" as name, key, member):
            before = values[key] or frozenset()
            after = before | {member} if name == "SADD" else before - {member}
            values[key] = after or None
            return int(after != before)
        case ("SMOVE", source, target, member):
            if moved := execute(values, ("SREM", source, member)):
                execute(values, ("SADD", target, member))
            return moved
    raise ValueError(f"the model has no command {command}")


def add_world(worlds: Worlds, state: State, done: int, used: int) -> bool:
    """Returns False if rule 1 makes the world unnecessary."""
    known = worlds.get((state, done), [])
    if any(other & used == other for other in known):
        return False
    worlds[state, done] = [other for other in known if other & used != used] + [used]
    return True


class Violation(Exception):
    """No order of the operations explains a reply."""


class Checker:
    """Checks one history, piece by piece. The keys are absent at first. It keeps no operation that has a reply."""

    def __init__(self, keys: Sequence[str]) -> None:
        self.keys = keys
        self.worlds: Worlds = {((None,) * len(keys), 0): [0]}
        # Each with its own bit, and with the bits of the equal operations before it.
        self.indeterminate: list[tuple[Operation, int, int]] = []
        self.checked_until = float("-inf")

    def check(self, operations: Sequence[Operation]) -> None:
        """Raises Violation. The operations must begin after all replies of the earlier calls."""
        # At equal times the request comes first, so that the two operations count as concurrent.
        events = sorted([(each.start, False, number) for number, each in enumerate(operations)]
                        + [(each.end, True, number) for number, each in enumerate(operations)
                           if each.replies is not None])
        if events and events[0][0] <= self.checked_until:
            raise ValueError("an operation overlaps the part of the history that is already checked")
        running: dict[int, Operation] = {}  # by bit
        for self.checked_until, is_reply, number in events:
            operation = operations[number]
            if is_reply:
                worlds = self.worlds_after(1 << number, running)
                if not worlds:
                    raise Violation(self.evidence(operation, operations))
                self.worlds = worlds
                del running[1 << number]
            elif operation.replies is not None:
                running[1 << number] = operation
            elif any(words[0] not in READS for words in operation.commands):
                equal = sum(bit for other, bit, _ in self.indeterminate if other.commands == operation.commands)
                self.indeterminate.append((operation, 1 << len(self.indeterminate), equal))

    def run(self, state: State, operation: Operation) -> State | None:
        """The next state, or None if the operation has other replies in this one."""
        values = dict(zip(self.keys, state))
        replies = tuple(execute(values, command) for command in operation.commands)
        return tuple(values.values()) if operation.replies in (None, replies) else None

    def worlds_after(self, answered: int, running: dict[int, Operation]) -> Worlds:
        """The worlds in which the operation with the bit `answered` has taken effect."""
        result: Worlds = {}
        seen: Worlds = {}
        queue = collections.deque((state, done, used) for (state, done), sets in self.worlds.items() for used in sets)
        while queue:
            state, done, used = queue.popleft()
            if done & answered:
                add_world(result, state, done & ~answered, used)
            elif add_world(seen, state, done, used):
                for bit, operation in running.items():
                    if not done & bit and (after := self.run(state, operation)) is not None:
                        queue.append((after, done | bit, used))
                for operation, bit, equal in self.indeterminate:
                    if used & (bit | equal) == equal and (after := self.run(state, operation)) is not None:
                        queue.append((after, done, used | bit))
        return result

    def evidence(self, rejected: Operation, operations: Sequence[Operation]) -> str:
        states = sorted({shown(state) for state, _ in self.worlds})
        before = sorted((each for each in operations if each.replies is not None and each.start <= rejected.end),
                        key=lambda each: each.end)
        return "\n".join([f"no order explains {rejected}", f"the keys could be: {' or '.join(states[:8])}",
                          "the last operations until then, and the indeterminate ones:",
                          *(f"  {each}" for each in before[-20:]), *(f"  {each}" for each, _, _ in self.indeterminate)])
