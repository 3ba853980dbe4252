"""Decides whether one Redis server could have given all replies of a short history.

A history has the operations of each connection, in the order in which they were sent. An operation is one command,
script or block, so each command of a pipeline is its own. The checker searches for one order of all operations that
gives their replies, keeps each connection's order, and puts an operation before those that were sent after its reply.

1. A watched block may fail without a reason. It must fail if a watched key was written after its WATCH.
2. An operation that writes nothing is taken as soon as its reply fits, without trying other orders. No order is lost,
   because the reply of each modelled operation determines whether it writes.
3. Only Redis' own errors are modelled, so no order explains any other error.

The search is exponential in the number of concurrent writes. Unlike test/proof/linearizability.py, it has no
indeterminate operations and stops at the first order that fits, which makes concurrent pipelines affordable.
"""
from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

Command = tuple[str, ...]
Values = dict[str, Any]  # a string, a list as a tuple, a set as a frozenset, or a Hash

WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value"
NO_KEY = "-ERR no such key"
NO_INTEGER = "-ERR value is not an integer or out of range"
OWN_ERRORS = (WRONG_TYPE, NO_KEY, NO_INTEGER)
# The model's command `COPY-SCRIPT source target suffix`, whose write depends on its read.
COPY_SCRIPT = ("local value = redis.pcall('GET', KEYS[1]) "
               "if type(value) == 'string' then redis.call('SET', KEYS[2], value .. ARGV[1]) end return value")


@dataclasses.dataclass(frozen=True)
class Hash:
    pairs: tuple[tuple[str, str], ...] = ()  # sorted

    def __len__(self) -> int:
        return len(self.pairs)


class Refused(Exception):
    """An error reply of the model."""


class Server:
    """One Redis server. A reply is a string, a number, None or a tuple, and an error is a string that begins with -.

    Unordered replies are sorted. No value is negative or large enough to overflow."""

    def __init__(self, values: Values) -> None:
        self.values = values
        self.written: set[str] = set()

    def get(self, key: str, kind: type) -> Any:
        value = self.values.get(key, kind())
        if not isinstance(value, kind):
            raise Refused(WRONG_TYPE)
        return value

    def string(self, key: str) -> Any:
        return self.get(key, str) or None

    def put(self, key: str, value: Any) -> None:
        """An empty value deletes the key."""
        self.written.add(key)
        if value:
            self.values[key] = value
        else:
            del self.values[key]

    def delete(self, key: str) -> int:
        if existed := key in self.values:
            self.put(key, None)
        return int(existed)

    def execute(self, command: Command) -> Any:
        try:
            return self.on_keys(command)
        except Refused as error:
            return str(error)

    def on_keys(self, command: Command) -> Any:
        match command:
            case ("MGET", *keys):
                return tuple(value if isinstance(value, str) else None for value in map(self.values.get, keys))
            case ("EXISTS", *keys):
                return sum(key in self.values for key in keys)
            case ("DEL", *keys):
                return sum(map(self.delete, keys))
            case ("SET" | "MSET", *words) if len(words) % 2 == 0:
                for key, value in zip(words[0::2], words[1::2]):
                    self.put(key, value)
                return "OK"
            case ("RENAME", source, target):
                if source not in self.values:
                    raise Refused(NO_KEY)
                self.put(target, self.values[source])
                self.delete(source)
                return "OK"
        return self.on_string(command)

    def on_string(self, command: Command) -> Any:
        match command:
            case ("GET", key):
                return self.string(key)
            case ("SET", key, value, "NX"):
                return None if key in self.values else self.on_keys(("SET", key, value))
            case ("GETDEL", key):
                before = self.string(key)
                self.delete(key)
                return before
            case ("APPEND", key, suffix):
                self.put(key, self.get(key, str) + suffix)
                return len(self.values[key])
            case ("INCR", key):
                if not (before := self.string(key) or "0").isdigit():
                    raise Refused(NO_INTEGER)
                self.put(key, str(int(before) + 1))
                return int(before) + 1
            case ("COPY-SCRIPT", source, target, suffix):
                if copied := self.string(source):
                    self.put(target, copied + suffix)
                return copied
        return self.on_collection(command)

    def on_collection(self, command: Command) -> Any:
        match command:
            case ("HGET", key, field):
                return dict(self.get(key, Hash).pairs).get(field)
            case ("HGETALL", key):
                return self.get(key, Hash).pairs
            case ("HSET", key, field, value):
                fields = dict(self.get(key, Hash).pairs)
                self.put(key, Hash(tuple(sorted({**fields, field: value}.items()))))
                return int(field not in fields)
            case ("HDEL", key, field):
                fields = dict(self.get(key, Hash).pairs)
                if removed := fields.pop(field, None) is not None:
                    self.put(key, Hash(tuple(fields.items())))
                return int(removed)
            case ("SMEMBERS", key):
                return tuple(sorted(self.get(key, frozenset)))
            case ("SINTER", first, second):
                return tuple(sorted(self.get(first, frozenset) & self.get(second, frozenset)))
            case ("SADD" | "SREM" as name, key, member):
                members = self.get(key, frozenset)
                if changes := (member in members) == (name == "SREM"):
                    self.put(key, members ^ {member})
                return int(changes)
            case ("LRANGE", key, "0", "-1"):
                return self.get(key, tuple)
            case ("RPUSH", key, item):
                self.put(key, (*self.get(key, tuple), item))
                return len(self.values[key])
            case ("LPOP", key):
                if items := self.get(key, tuple):
                    self.put(key, items[1:])
                return items[0] if items else None
        raise ValueError(f"the model has no command {command}")


@dataclasses.dataclass(eq=False)
class Operation:
    """A "command" has one command and its reply. A "block" or "script" has a tuple of replies, or a failed one None."""
    form: str
    commands: tuple[Command, ...]
    reply: Any = None
    sent_s: float = 0
    answered_s: float = 0

    def __str__(self) -> str:
        text = "; ".join(map(" ".join, self.commands))
        return text if self.form == "command" else f"{self.form} [{text}]"


History = Sequence[Sequence[Operation]]


class World(NamedTuple):
    """What a prefix of an order has done. Connections are numbered from 0."""
    taken: tuple[int, ...]  # of each connection's operations
    values: frozenset[tuple[str, Any]] = frozenset()
    watches: frozenset[tuple[int, str]] = frozenset()
    spoiled: frozenset[int] = frozenset()  # the connections whose next block must fail


def take(world: World, connection: int, operation: Operation) -> tuple[Any, World, bool]:
    """Returns the reply in this world, the next world, and whether the operation has written or watched a key."""
    taken, values, watches, spoiled = world
    taken = (*taken[:connection], taken[connection] + 1, *taken[connection + 1:])
    name, *keys = operation.commands[0]
    if name == "WATCH":
        return "OK", World(taken, values, watches | {(connection, key) for key in keys}, spoiled), True
    if operation.form == "block" and (own := {watch for watch in watches if watch[0] == connection}):
        must_fail = connection in spoiled
        watches, spoiled = watches - own, spoiled - {connection}
        if must_fail or operation.reply is None:  # rule 1
            return None, World(taken, values, watches, spoiled), False
    server = Server(dict(values))
    replies = tuple(map(server.execute, operation.commands))
    if server.written:
        values = frozenset(server.values.items())
        spoiled |= {watcher for watcher, key in watches if key in server.written}
    reply = replies[0] if operation.form == "command" else replies
    return reply, World(taken, values, watches, spoiled), bool(server.written)


def candidates(history: History, world: World) -> list[tuple[int, Operation]]:
    """The operations that real time allows next, with their connections. The one that was answered first is first."""
    heads = sorted(((connection, operations[taken])
                    for connection, (operations, taken) in enumerate(zip(history, world.taken))
                    if taken < len(operations)), key=lambda head: head[1].answered_s)
    latest_s = heads[0][1].answered_s if heads else math.inf
    return [head for head in heads if head[1].sent_s <= latest_s]


def successors(history: History, world: World) -> list[tuple[Operation, World]]:
    found = []
    for connection, operation in candidates(history, world):
        reply, after, has_effect = take(world, connection, operation)
        if reply == operation.reply:
            if not has_effect:  # rule 2
                return [(operation, after)]
            found.append((operation, after))
    return found


@dataclasses.dataclass
class Rejection:
    """The longest order that explains its replies, and the world in which it ends."""
    order: list[Operation]
    world: World


def check(history: History) -> Rejection | None:
    """Returns None if one server, whose keys are absent at first, could have given the replies."""
    length = sum(map(len, history))
    longest = Rejection([], World((0,) * len(history)))
    seen: set[World] = set()
    order: list[Operation] = []

    def completes(world: World) -> bool:
        nonlocal longest
        if len(order) > len(longest.order):
            longest = Rejection(list(order), world)
        for operation, after in successors(history, world):
            if after not in seen:
                seen.add(after)
                order.append(operation)
                if completes(after):
                    return True
                order.pop()
        return len(order) == length

    return None if completes(longest.world) else longest


def explain(history: History, rejection: Rejection, names: Sequence[str]) -> Iterator[str]:
    """Yields the lines of a report. `names` are those of the connections."""
    name_of = {operation: name for name, operations in zip(names, history) for operation in operations}
    first_s = min(operation.sent_s for operation in name_of)

    def line(operation: Operation) -> str:
        sent_ms, answered_ms = (1000 * (at - first_s) for at in (operation.sent_s, operation.answered_s))
        return f"  {sent_ms:8.2f} to {answered_ms:8.2f} ms  {name_of[operation]}  {operation} -> {operation.reply!r}"

    yield "The longest order that explains its replies:"
    yield from map(line, rejection.order)
    yield f"The keys are then {dict(sorted(rejection.world.values))}, and none of these can follow:"
    stuck = candidates(history, rejection.world)
    for connection, operation in stuck:
        yield f"{line(operation)}, but Redis replies {take(rejection.world, connection, operation)[0]!r}"
    yield "The other operations:"
    shown = {*rejection.order, *(operation for _, operation in stuck)}
    yield from (line(each) for each in sorted(name_of, key=lambda each: each.sent_s) if each not in shown)
