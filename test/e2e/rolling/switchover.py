"""Conditional commands, transactions and increments through a rolling upgrade and its switchover.

Clients of all nodes race for the same keys, ordinary and strict ones. No request is repeated, and a node gets none
while it restarts. The upgrade is no failure, so every request must succeed and take effect once.
"""
from __future__ import annotations

import collections
import contextlib
import itertools
import random
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, info
from racing import Client, Command, errors_in
from strict_clients import WAIT_S, admin, make_strict, settle

KINDS = ("ordinary", "strict")
CLIENTS_PER_NODE, HOT_KEYS, STEP = 3, 12, 600
CLAIMS_PER_LOCK = 3
DRAW = "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('SET', KEYS[1], n) return n"
FORMAT_NEW = 7


class Race:
    """The requests run inside a `with` block."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.over = cluster, threading.Event()
        self.in_use = {(node, number): threading.Lock() for node in cluster.nodes for number in range(CLIENTS_PER_NODE)}
        self.clients: dict[tuple[int, int], Client] = {}
        self.claims = {kind: itertools.count() for kind in KINDS}
        self.done: list[tuple[str, str, Any]] = []  # the sort of request, its key and its reply
        self.errors: list[str] = []

    def __enter__(self) -> Race:
        self.pool = ThreadPoolExecutor(len(self.in_use))
        self.workers = [self.pool.submit(self.work, place) for place in self.in_use]
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.pool.shutdown()
        for client in self.clients.values():
            client.close()
        for worker in self.workers:
            worker.result()

    def choose(self, chance: random.Random) -> tuple[str, str, list[Command]]:
        kind, sort = chance.choice(KINDS), chance.choice(("lock", "increment", "script", "block", "append"))
        number = next(self.claims[kind]) // CLAIMS_PER_LOCK if sort == "lock" else chance.randrange(HOT_KEYS)
        key = f"{kind}:{{{sort}:{number}}}"
        requests: dict[str, list[Command]] = {
            "lock": [("SET", key, "mine", "NX")], "increment": [("INCR", key)], "script": [("EVAL", DRAW, 1, key)],
            "block": [("MULTI",), ("INCR", key), ("DECR", f"{key}:other"), ("EXEC",)], "append": [("APPEND", key, "x")]}
        return sort, key, requests[sort]

    def work(self, place: tuple[int, int]) -> None:
        chance = random.Random(str(place))
        while not self.over.wait(chance.uniform(0, 0.005)):
            with self.in_use[place]:
                if place not in self.clients:
                    self.clients[place] = Client(self.cluster.port(place[0]))
                sort, key, commands = self.choose(chance)
                replies = self.clients[place].ask_all(commands)
            if errors := errors_in(replies):
                self.errors.append(f"{key} through n{place[0]}, formats {self.cluster.formats()}: {errors[0]}")
            else:
                self.done.append((sort, key, replies[-1]))

    def let_run(self) -> None:
        wanted = len(self.done) + STEP
        wait_until(lambda: len(self.done) >= wanted or any(each.done() for each in self.workers), WAIT_S,
                   "the requests go on")

    @contextlib.contextmanager
    def without(self, node: int) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for place in (place for place in self.in_use if place[0] == node):
                stack.enter_context(self.in_use[place])
                if client := self.clients.pop(place, None):
                    client.close()
            yield

    def replies(self, kind: str, sort: str) -> dict[str, list[Any]]:
        found = collections.defaultdict(list)
        for its_sort, key, reply in self.done:
            if its_sort == sort and key.startswith(kind):
                found[key].append(reply)
        return found


def check_replies(cases: Cases, race: Race, client: Client, kind: str) -> None:
    what = f"through the switchover, {kind} keys"
    locks = race.replies(kind, "lock")
    cases.equal({key: replies for key, replies in locks.items() if replies.count(b"OK") != 1}, {},
                f"{what}: each of {len(locks):,} locks has one winner")
    for sort in ("increment", "script", "block", "append"):
        wrong = {}
        for key, replies in race.replies(kind, sort).items():
            numbers = [reply[0] if sort == "block" else reply for reply in replies]
            stored = client.call("STRLEN", key) if sort == "append" else int(client.call("GET", key))
            if sorted(numbers) != list(range(1, stored + 1)):
                wrong[key] = f"{len(numbers)} replies, {len(set(numbers))} of them different, and {stored} is stored"
        cases.equal(wrong, {}, f"{what}: no {sort} is lost, and none repeats a number")
    blocks = race.replies(kind, "block")
    cases.equal([key for key, replies in blocks.items()
                 if any(map(sum, replies))
                 or sum(int(n) for n in client.call("MGET", key, f"{key}:other")) != 0], [],
                f"{what}: every block is whole")


def check_decommissioned(cases: Cases, old: str, options: list[str]) -> None:
    """The stopped node is still a member, but neither the switchover nor the first voters can wait for it."""
    cluster = Cluster(nodes=4, options=options)
    cluster.program = dict.fromkeys(cluster.nodes, old)
    with cluster:
        for words in (("leave", "n4"), ("commit",)):
            admin(cluster, 1, "cluster", *words)
        settle(cluster)
        cluster.end(4)
        for node in (1, 2, 3):
            cluster.replace(node, GRAMME)
        settle(cluster)
        with Client(cluster.port(1)) as client:
            replies = client.ask_all([("SET", f"lock:{number}", "mine", "NX") for number in range(100)])
        cases.equal((cluster.formats()[1], set(replies)), (FORMAT_NEW, {b"OK"}),
                    "conditional commands work after an upgrade without a decommissioned member")


def check(cases: Cases, old: str, options: list[str]) -> None:
    cluster = Cluster(options=options)
    cluster.program = dict.fromkeys(cluster.nodes, old)
    with cluster:
        make_strict(cluster, "strict:*")
        with Race(cluster) as race:
            for node in cluster.nodes:
                race.let_run()
                with race.without(node):
                    cluster.replace(node, GRAMME)
                settle(cluster)
            cases.equal((set(cluster.formats().values()),
                         {info(cluster.port(node))["gramme_transfers_voting"] for node in cluster.nodes}),
                        ({FORMAT_NEW}, {"0"}), "`gramme wait settled` includes the switchover and the voters")
            race.let_run()
        cases.ok(not race.errors, f"through the switchover, none of {len(race.done):,} requests fails",
                 "\n".join([f"{len(race.errors)} have failed", *race.errors]))
        settle(cluster)
        with Client(cluster.port(1)) as client:
            for kind in KINDS:
                check_replies(cases, race, client, kind)
