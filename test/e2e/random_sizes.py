"""Random commands on a key of each type while it grows and shrinks through all layouts, compared with a redis-server.

A key is inline up to 4 KiB, has a row for each element above that, and is paged above 10,000 elements.
"""
import random
from typing import Any

from cluster import Cluster
from lib import Cases, Resp, encode
from paged import COUNT, PAGED_ABOVE, addition, listing, name, names
from racing import Command, clients_of

# At the sizes next to the threshold, the random commands themselves cross it.
SIZES = (5, 300, PAGED_ABOVE - 2, PAGED_ABOVE + 2, PAGED_ABOVE + 500, PAGED_ABOVE, 300, 5)


class Walk:
    """One key in both servers. Each request goes through a random node."""

    def __init__(self, redis: Resp, nodes: list[Resp], kind: str) -> None:
        self.redis, self.nodes, self.kind, self.key = redis, nodes, kind, f"walk:{kind}"
        self.chance = random.Random(kind)
        self.used = 0  # numbers of elements
        self.wrong: list[str] = []

    def note(self, commands: Any, ours: Any, theirs: Any) -> None:
        if repr(ours) != repr(theirs):
            self.wrong.append(f"{commands}"[:300] + f"\n  got    {ours}"[:300] + f"\n  wanted {theirs}"[:300])

    def ask(self, *commands: Command) -> None:
        self.note(commands, self.chance.choice(self.nodes).ask_all(commands), self.redis.ask_all(commands))

    def add(self, count: int) -> Command:
        self.used += count
        return addition(self.kind, self.key, range(self.used - count, self.used))

    def size(self) -> int:
        return int(self.redis.ask(COUNT[self.kind], self.key))

    def resize(self, size: int) -> None:
        surplus = self.size() - size
        if surplus < 0:
            self.ask(self.add(-surplus))
        elif surplus and self.kind in ("set", "hash"):
            doomed = self.chance.sample(sorted(self.redis.ask(*listing(self.kind, self.key))), surplus)
            self.ask(("SREM" if self.kind == "set" else "HDEL", self.key, *doomed))
        elif surplus:
            self.ask(("LTRIM", self.key, -size, -1) if self.kind == "list" else
                     ("ZREMRANGEBYRANK", self.key, 0, -size - 1))

    def command(self) -> Command:
        key, between, size = self.key, self.chance.randint, self.size()
        some = names(between(max(0, self.used - size - 3), self.used) for _ in range(between(1, 4)))
        rank = between(-size - 1, size)
        span = rank, min(rank + 2, -1) if rank < 0 else rank + 2
        commands: dict[str, list[Command]] = {
            "set": [("SREM", key, *some), ("SADD", key, *some), ("SMISMEMBER", key, *some),
                    ("SMOVE", key, f"{key}:moved", some[0])],
            "hash": [("HDEL", key, *some), ("HINCRBY", key, some[0], 3), ("HMGET", key, *some),
                     ("HSETNX", key, some[0], 1)],
            "zset": [("ZREMRANGEBYRANK", key, *span), ("ZINCRBY", key, between(-size, size), some[0]),
                     ("ZRANGE", key, *span, "WITHSCORES"), ("ZREVRANK", key, some[0]), ("ZPOPMAX", key, 2)],
            "list": [("LPOP", key, 2), ("RPOP", key), ("LTRIM", key, 1, -2), ("LRANGE", key, *span),
                     ("LINDEX", key, rank), ("LPUSH", key, *some)]}
        if between(0, 5) == 0:
            return self.add(between(1, 4))
        if size > 20 and between(0, 5) == 0:  # no block empties such a key, so the reply is WRONGTYPE
            other = self.chance.choice([kind for kind in commands if kind != self.kind])
            return self.chance.choice([*commands[other], (COUNT[other], key), listing(other, key)])
        return self.chance.choice([*commands[self.kind], (COUNT[self.kind], key)])

    def race(self) -> None:
        """A client of each node adds an element, and removes one in the same block. Any order gives these replies."""
        self.used += 1  # A random command may have added the next element already.
        removals: dict[str, Command] = {"zset": ("ZPOPMIN", self.key), "list": ("LPOP", self.key)}
        blocks = [[("MULTI",), self.add(1), (COUNT[self.kind], self.key),
                   removals.get(self.kind, ("SREM" if self.kind == "set" else "HDEL", self.key, name(self.used - 1))),
                   ("EXEC",)] for _ in self.nodes]
        if self.kind == "list":  # equal elements, because the order of the blocks is open
            blocks = [blocks[0]] * len(blocks)
        if self.size() < len(blocks):
            return
        for node, block in zip(self.nodes, blocks):
            node.send(b"".join(encode(*command) for command in block))
        ours = [[node.receive() for _ in block][-1] for node, block in zip(self.nodes, blocks)]
        self.note(blocks, sorted(map(repr, ours)), sorted(repr(self.redis.ask_all(block)[-1]) for block in blocks))

    def count_twice(self) -> None:
        """Pipelined blocks count before and after they name an element that was just written."""
        count, added = (COUNT[self.kind], self.key), self.add(2)
        self.ask(added)
        self.ask(*[("MULTI",), count, added, count, self.command(), count, ("EXEC",)] * 2)

    def compare_whole(self) -> None:
        def elements(server: Resp) -> Any:
            if self.kind == "hash":
                reply = server.ask("HGETALL", self.key)
                return sorted(zip(reply[0::2], reply[1::2]))
            reply = server.ask(*listing(self.kind, self.key), *["WITHSCORES"] * (self.kind == "zset"))
            return sorted(reply) if self.kind == "set" else reply
        self.note(f"all {self.size()} elements", elements(self.chance.choice(self.nodes)), elements(self.redis))


def compare(cases: Cases, redis: Resp, nodes: list[Resp], each: int) -> None:
    """Sends `each` requests at each size."""
    for kind in COUNT:
        walk = Walk(redis, nodes, kind)
        for size in SIZES:
            for turn in range(each):
                if turn % 10 == 0:
                    walk.resize(size)
                    walk.race()
                if turn % 5:
                    walk.ask(walk.command())
                else:
                    walk.ask(("MULTI",), *(walk.command() for _ in range(4)), ("EXEC",))
            walk.compare_whole()
        cases.ok(not walk.wrong, f"random commands on a {kind} that is inline, in rows, paged, and small again",
                 "\n".join(walk.wrong))


def compare_through_restarts(cases: Cases, redis: Resp, cluster: Cluster, each: int) -> None:
    """Each node misses some writes of the paged keys. `each` pipelines follow while it is being repaired."""
    walks = [Walk(redis, [], kind) for kind in COUNT]
    redis.ask("FLUSHALL")

    def run(nodes: list[int], turns: int) -> None:
        with clients_of(cluster, nodes) as clients:
            for walk in walks * turns:
                walk.nodes = list(clients)
                if walk.used == 0:
                    walk.resize(PAGED_ABOVE + 2000)
                walk.count_twice()

    run(list(cluster.nodes), 1)
    for node in cluster.nodes:
        cluster.end(node)
        run([other for other in cluster.nodes if other != node], 2)
        cluster.start(node)
        run(list(cluster.nodes), each)
    with clients_of(cluster, cluster.nodes) as clients:
        for walk in walks:
            walk.nodes = list(clients)
            walk.compare_whole()
            cases.ok(not walk.wrong, f"pipelined blocks on a paged {walk.kind} while the nodes restart",
                     "\n".join(walk.wrong))
