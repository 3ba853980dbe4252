"""Paged keys that the release has written: in a mixed cluster, and after the upgrade."""
from typing import Any

from lib import Cases
from paged import COUNT, PAGED_ABOVE, SIZE, TTL_S, addition, beside, listing, name, names, read, rename
from racing import Client, checked, clients_of

KINDS = ("set", "hash", "zset")
LONG_LIST = addition("list", "old:list", range(PAGED_ABOVE + 1))


def write(cluster: Any) -> int:
    """Each key has a TTL, and some elements have increments. Returns the time at which the keys expire."""
    with Client(cluster.port(1)) as client:
        checked(client.write_all([addition(kind, f"old:{kind}", range(first, first + 2000))
                                  for kind in KINDS for first in range(0, SIZE, 2000)], 1))
        client.pipeline([*(("HINCRBY", "old:hash", name(number), 5) for number in range(0, SIZE, 500)),
                         *(("ZINCRBY", "old:zset", 0.5, name(number)) for number in range(0, SIZE, 500))])
        expires = int(client.call("TIME")[0]) + TTL_S
        client.pipeline(("EXPIREAT", f"old:{kind}", expires) for kind in KINDS)
    return expires


def are_whole(cases: Cases, cluster: Any, prefix: str, expires: int, what: str) -> None:
    questions = [*((COUNT[kind], f"{prefix}:{kind}") for kind in KINDS),
                 *(("EXPIRETIME", f"{prefix}:{kind}") for kind in KINDS),
                 ("SMISMEMBER", f"{prefix}:set", *names([0, SIZE - 1])),
                 ("HMGET", f"{prefix}:hash", *names([500, 501])),
                 ("ZRANGE", f"{prefix}:zset", 500, 501, "WITHSCORES")]
    wanted = [*[SIZE] * 3, *[expires] * 3, [1, 1], [b"505", b"501"], [name(500), b"500.5", name(501), b"501"]]
    with clients_of(cluster, cluster.nodes) as clients:
        cases.equal([read(client, *questions) for client in clients], [wanted] * len(clients),
                    f"{what}: the release's paged keys have their counts, increments and TTLs through every node")


def keep_their_guarantees(cases: Cases, cluster: Any, expires: int) -> None:
    with clients_of(cluster, (1, 2, 3)) as (job, other, reader):
        cases.equal(job.write_all([LONG_LIST]), [PAGED_ABOVE + 1], "a long list is accepted")
        job.pipeline(("COPY", f"old:{kind}", f"copy:{kind}") for kind in KINDS)
        are_whole(cases, cluster, "copy", expires, "copied")

        def add(turn: int) -> int:
            other.call(*addition("set", "old:set", [SIZE + turn]))
            return SIZE + turn

        _, added = beside(lambda: rename(job, "old:set", "taken"), [add])
        found = job.call("SMEMBERS", "taken") + job.call("SMEMBERS", "old:set")
        cases.ok(sorted(found) == names([*range(SIZE), *added]) and job.call("EXPIRETIME", "taken") == expires,
                 "RENAME of the release's set keeps its TTL and loses no concurrent addition",
                 f"{len(found)} of {SIZE + len(added)} members")
        for kind, increment in (("hash", ("HINCRBY", "old:hash", name(500), 1)),
                                ("zset", ("ZINCRBY", "old:zset", 1, name(500)))):
            key = f"old:{kind}"
            deleted, counts = beside(lambda: job.call("DEL", key), [lambda _: reader.call(COUNT[kind], key)])
            cases.equal((deleted, set(counts)), (1, {SIZE, 0}), f"DEL removes the release's {kind} at once")
            cases.equal((int(other.call(*increment)), reader.call(*listing(kind, key))[:5], reader.call("TTL", key)),
                        (1, [name(500)], -1), "no element, increment or TTL of the release's key survives DEL")
