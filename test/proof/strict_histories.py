"""Clients that record histories of commands for linearizability.py, and keep each history small enough to check.

A history has two keys with one hash tag, which are strings, counters or sets. Several histories are open at a time.
Some are hot, so that commands race. Others last through several faults, so that a replica can miss their writes.
The keys with the prefix CONDITIONAL are ordinary, and get only conditional commands.
"""
from __future__ import annotations

import collections
import contextlib
import itertools
import random
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import wait_until
from lib import Resp
from linearizability import COMPARE_AND_SET, Checker, Command, Operation
from racing import errors_in
from strict_clients import REFUSALS, WAIT_S, prefix

CLIENTS_PER_NODE, THINK_S_MAX, REPLY_S_MAX = 3, 0.02, 15
OPEN_HISTORIES = 24  # number i gets commands in proportion to 1 / i
# A history ends at either of the first two limits. The checker's work is exponential in the last two.
OPERATIONS_MAX, INDETERMINATE_MAX, CONCURRENT_MAX = 200, 4, 5
# For each type: the name of a request, its weight and its commands. `a` and `b` are the keys in a random order, `new`
# is a number that no other request has, `old` is a recent value of `a`, and `member` is one of four.
REQUESTS = {
    "string": (("GET", 4, "GET a"), ("SET", 2, "SET a new"), ("SET NX", 3, "SET a new NX"), ("GETDEL", 2, "GETDEL a"),
               ("DEL", 1, "DEL a"), ("compare-and-set", 3, "EVAL script 1 a old new"),
               ("block", 1, "SET a new; SET b new"), ("block", 1, "GETDEL a; SET b new NX"),
               ("block", 1, "GET a; SET b new"), ("block", 1, "GET a; GET b")),
    "counter": (("GET", 6, "GET a"), ("INCR", 10, "INCR a"), ("SET", 1, "SET a new"), ("DEL", 1, "DEL a"),
                ("block", 3, "INCR a; INCR b"), ("block", 2, "GET a; GET b")),
    "set": (("SADD", 6, "SADD a member"), ("SREM", 3, "SREM a member"), ("SMOVE", 4, "SMOVE a b member"),
            ("SISMEMBER", 1, "SISMEMBER a member"), ("SCARD", 1, "SCARD a"), ("SMEMBERS", 3, "SMEMBERS a"),
            ("DEL", 1, "DEL a"), ("block", 2, "SMEMBERS a; SMEMBERS b")),
}
# A block that only reads may be stale on ordinary keys, so each of these has a read and then a certain write.
CONDITIONAL_REQUESTS = {
    "string": (("conditional SET NX", 4, "SET a new NX"), ("conditional SET GET", 2, "SET a new GET"),
               ("conditional GETDEL", 4, "GETDEL a"), ("conditional block", 1, "GET a; SET b new"),
               ("conditional block", 1, "GET a; SET a new; SET b new"),
               ("conditional block", 1, "GET a; SET b new; DEL a")),
    "counter": (("conditional block", 6, "GET b; INCR a"), ("conditional block", 3, "GET a; INCR a; INCR b"),
                ("conditional GETDEL", 1, "GETDEL a")),
    "set": (("conditional block", 2, "SMEMBERS a; SADD b member"),
            ("conditional block", 4, "SMEMBERS a; SADD b member; SREM a member")),
}
CONDITIONAL = "conditional"
DONE, REFUSED, INDETERMINATE = "done", "refused", "indeterminate"


def requests_of(key_prefix: str) -> Mapping[str, Sequence[tuple[str, int, str]]]:
    return CONDITIONAL_REQUESTS if key_prefix == CONDITIONAL else REQUESTS


class History:
    def __init__(self, key_prefix: str, number: int, kind: str) -> None:
        self.kind, self.keys = kind, (f"{key_prefix}:{{{number}}}:a", f"{key_prefix}:{{{number}}}:b")
        self.requests, self.is_conditional = requests_of(key_prefix)[kind], key_prefix == CONDITIONAL
        self.checker = Checker(self.keys)
        self.operations: list[Operation] = []  # those that are not checked yet
        self.running = self.indeterminate = 0
        self.recent = dict.fromkeys(self.keys, "0")

    def is_full(self) -> bool:
        return len(self.operations) >= OPERATIONS_MAX or self.indeterminate >= INDETERMINATE_MAX

    def draw(self, chance: random.Random, new: int) -> tuple[str, tuple[Command, ...]]:
        name, _, text = chance.choices(self.requests, [weight for _, weight, _ in self.requests])[0]
        a, b = chance.sample(self.keys, 2)
        words = {"a": a, "b": b, "new": str(new), "old": self.recent[a], "member": chance.choice("wxyz"),
                 "script": COMPARE_AND_SET}
        return name, tuple(tuple(words.get(word, word) for word in part.split()) for part in text.split(";"))

    def read_both(self) -> tuple[Command, ...]:
        reads = tuple(("SMEMBERS" if self.kind == "set" else "GET", key) for key in self.keys)
        write = ("SADD" if self.kind == "set" else "SET", self.keys[0], "1")
        return (*reads, write) if self.is_conditional else reads

    def add(self, operation: Operation) -> None:
        self.operations.append(operation)
        self.indeterminate += operation.replies is None
        for words, reply in zip(operation.commands, operation.replies or ()):
            if words[0] == "SET" and reply:
                self.recent[words[1]] = words[2]
            elif words[0] == "EVAL" and reply:
                self.recent[words[3]] = words[5]


def decoded(reply: Any) -> Any:
    if isinstance(reply, list):
        members = frozenset(map(decoded, reply))
        return members if len(members) == len(reply) else tuple(reply)  # no set has a member twice
    return reply.decode() if isinstance(reply, bytes) else reply


class Recorder:
    """Runs the clients of all nodes during a `with` block. A client stays with its node, and repeats no request."""

    def __init__(self, cluster: Any, key_prefixes: Sequence[str], seed: int) -> None:
        self.cluster, self.key_prefixes, self.seed = cluster, key_prefixes, seed
        self.names = {name for key_prefix in key_prefixes for requests in requests_of(key_prefix).values()
                      for name, _, _ in requests}
        self.began, self.over, self.lock = time.monotonic(), threading.Event(), threading.Lock()
        self.numbers, self.values = itertools.count(), itertools.count(1000, 1000)
        self.open = [self.new_history() for _ in range(OPEN_HISTORIES)]
        self.full: list[History] = []
        self.outcomes: collections.Counter[str] = collections.Counter()
        self.done_by_name: collections.Counter[str] = collections.Counter()
        self.done_by_node: collections.Counter[int] = collections.Counter()
        self.unexpected: list[str] = []

    def __enter__(self) -> Recorder:
        nodes = list(self.cluster.nodes) * CLIENTS_PER_NODE
        self.pool = ThreadPoolExecutor(len(nodes))
        self.workers = [self.pool.submit(self.work, node, random.Random(f"{self.seed}:{number}"))
                        for number, node in enumerate(nodes)]
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.pool.shutdown()
        self.full, self.open = self.full + self.open, []
        for worker in self.workers:
            worker.result()

    def now(self) -> float:
        return time.monotonic() - self.began

    def new_history(self) -> History:
        number = next(self.numbers)
        turn, place = divmod(number, len(self.key_prefixes))
        return History(self.key_prefixes[place], number, ("string", "counter", "string", "set")[turn % 4])

    @contextlib.contextmanager
    def some_history(self, chance: random.Random) -> Iterator[History]:
        with self.lock:
            places = [place for place, each in enumerate(self.open) if each.running < CONCURRENT_MAX]
            place = chance.choices(places, [1 / (1 + place) for place in places])[0]
            if self.open[place].is_full():
                self.full.append(self.open[place])
                self.open[place] = self.new_history()
            history = self.open[place]
            history.running += 1
        try:
            yield history
        finally:
            with self.lock:
                history.running -= 1

    def take_ended(self) -> list[History]:
        """The histories to which no client will add anything."""
        with self.lock:
            ended = [each for each in self.full if not each.running]
            self.full = [each for each in self.full if each.running]
        return ended

    def request(self, connection: Resp, node: int, history: History, commands: tuple[Command, ...]) -> str:
        """Records one operation, and returns its outcome. Raises OSError if the connection is no longer usable."""
        is_block = len(commands) > 1
        # If MULTI were refused in a pipeline, its commands would run singly.
        if is_block and connection.ask("MULTI") != b"OK":
            return REFUSED
        operation = Operation(commands, self.now(), 0, None, f"(n{node})")
        try:
            replies = connection.ask_all([*commands, ("EXEC",)] if is_block else list(commands))
        except OSError as error:
            operation.end, operation.note = self.now(), f"(n{node}: {error})"
            with self.lock:
                history.add(operation)
                self.outcomes[INDETERMINATE] += 1
            raise
        operation.end, errors = self.now(), errors_in(replies)
        # An error inside the reply of EXEC is never a refusal, because the other commands of the block are committed.
        if errors and prefix(errors[0]) in REFUSALS and prefix(replies[-1]) in (*REFUSALS, "EXECABORT"):
            return REFUSED
        if errors:
            operation.note = f"(n{node}: {errors[0]})"
            if prefix(replies[-1]) != "INCOMPLETE":
                self.unexpected.append(str(operation))
        else:
            operation.replies = tuple(map(decoded, replies[-1] if is_block else replies))
        with self.lock:
            history.add(operation)
        return INDETERMINATE if errors else DONE

    def work(self, node: int, chance: random.Random) -> None:
        while not self.over.wait(THINK_S_MAX):
            with contextlib.suppress(OSError), Resp(self.cluster.port(node), REPLY_S_MAX) as connection:
                while not self.over.wait(chance.uniform(0, THINK_S_MAX)):
                    with self.some_history(chance) as history:
                        name, commands = history.draw(chance, next(self.values))
                        outcome = self.request(connection, node, history, commands)
                    with self.lock:
                        self.outcomes[outcome] += 1
                        self.done_by_name[name] += outcome == DONE
                        self.done_by_node[node] += outcome == DONE

    def let_run(self, count: int) -> None:
        """Waits until so many further commands have succeeded through each node."""
        wanted = {node: self.done_by_node[node] + count for node in self.cluster.nodes}
        wait_until(lambda: all(self.done_by_node[node] >= least for node, least in wanted.items()), WAIT_S,
                   "commands succeed through every node")

    def read_back(self, histories: list[History], node: int) -> None:
        """Adds a successful read of both keys to each history."""
        with Resp(self.cluster.port(node), WAIT_S) as connection:
            for history in histories:
                wait_until(lambda: self.request(connection, node, history, history.read_both()) == DONE, WAIT_S,
                           f"n{node} reads {history.keys[0]}")
