"""Deleting, expiring or overwriting a paged key is one write, and removes only what its command has seen."""
import functools
from collections.abc import Callable
from typing import Any

from cluster import wait_until
from lib import Cases, drained
from paged import COUNT, SIZE, WAIT_S, addition, beside, listing, name, names, read, rename, replicas_agree
from racing import Client, Command, clients_of, together

TAKE = "local all = redis.call(unpack(ARGV)) redis.call('UNLINK', KEYS[1]) return all"


def by_rename(job: Client, kind: str, key: str) -> Any:
    taken = f"{key}:taken:{job.port}"
    return job.call(*listing(kind, taken)) if rename(job, key, taken) else []


def by_block(job: Client, kind: str, key: str) -> Any:
    return job.block(listing(kind, key), ("DEL", key))[0]


def by_script(job: Client, kind: str, key: str) -> Any:
    return job.call("EVAL", TAKE, 1, key, *listing(kind, key))


TAKERS: list[tuple[str, str, Callable[[Client, str, str], Any]]] = [
    ("RENAME", "set", by_rename), ("a block", "hash", by_block), ("a script", "zset", by_script)]


def take_beside_additions(cases: Cases, cluster: Any) -> None:
    """A job takes all elements of a key while a client of each node adds more."""
    def add(client: Client, kind: str, key: str, first: int, turn: int) -> int:
        client.call(*addition(kind, key, [first + 3 * turn]))
        return first + 3 * turn

    with clients_of(cluster, (1, 1, 2, 3)) as (job, *adders):
        for how, kind, take in TAKERS:
            key = f"pending:{kind}"
            job.call(*addition(kind, key, range(SIZE)))
            taken, added = beside(functools.partial(take, job, kind, key),
                                  [functools.partial(add, client, kind, key, SIZE + number)
                                   for number, client in enumerate(adders)])
            found = taken + job.call(*listing(kind, key))
            cases.ok(sorted(found) == sorted(names([*range(SIZE), *added])),
                     f"{how} takes a {kind}: each acknowledged element is either taken or left",
                     f"{len(taken)} taken, {len(found) - len(taken)} left, {SIZE + len(added)} acknowledged")


def two_jobs(cases: Cases, cluster: Any) -> None:
    with clients_of(cluster, (1, 2)) as jobs:
        for how, _, take in TAKERS[:2]:
            key = f"contested:{how}"
            jobs[0].call(*addition("set", key, range(SIZE)))
            taken = together([functools.partial(take, job, "set", key) for job in jobs])
            cases.equal(sorted(map(len, taken)), [0, SIZE], f"of two jobs that take a set with {how}, one gets it all")


def next_addition(cases: Cases, cluster: Any) -> None:
    """A key ends, and is used again at once. Another client counts its elements meanwhile."""
    endings: list[tuple[str, list[Command]]] = [
        ("zset", [("UNLINK", "today")]), ("zset", [("PEXPIRE", "today", 1)]), ("set", [("FLUSHDB", "ASYNC")]),
        ("hash", [("SUNIONSTORE", "today", "absent")]), ("list", [("DEL", "today")])]
    with clients_of(cluster, (1, 2, 3)) as clients:
        writer, reader, _ = clients

        def end(kind: str, commands: list[Command]) -> Any:
            writer.pipeline(commands)
            wait_until(lambda: writer.call("EXISTS", "today") == 0, WAIT_S, "the key has ended")
            return writer.call(*addition(kind, "today", [7]))

        for kind, commands in endings:
            writer.call(*addition(kind, "today", range(SIZE)))
            added, counts = beside(functools.partial(end, kind, commands),
                                   [lambda _: reader.call(COUNT[kind], "today")])
            what = f"{commands[0][0]} of a {kind}"
            cases.equal(set(counts) - {0}, {SIZE, 1}, f"{what}: a reader never counts a part of it")
            cases.equal((added, [client.call(*listing(kind, "today"))[:5] for client in clients],
                         writer.call("TTL", "today")), (1, [[name(7)]] * 3, -1),
                        f"{what}: the next addition begins a new key")
            writer.call("DEL", "today")


def with_one_owner(cases: Cases, cluster: Any) -> None:
    """Two of three owners are down. Their fallback nodes know only the writes since then.

    A fallback node counts toward R once it has a hint for the key, so each case begins with an addition."""
    deleted, halved, expired = keys = ["{tag}:deleted", "{tag}:halved", "{tag}:expired"]
    with Client(cluster.port(1)) as client:
        *away, last = client.owners(deleted)
    with Client(cluster.port(last)) as client:
        client.pipeline([*(addition("set", key, range(SIZE)) for key in keys), ("PEXPIRE", expired, 1)])
        wait_until(lambda: client.call("WAIT", 2, 1000) == 2 and client.call("EXISTS", expired) == 0, WAIT_S,
                   "all owners have the sets, and one has expired")
        for node in away:
            cluster.end(node)
        wait_until(lambda: not cluster.peers_up(last) & set(away), WAIT_S, "the last owner has noticed")
        kept = range(SIZE * 2 // 3, SIZE)
        cases.equal(client.ask_all([("SADD", deleted, "new"), ("DEL", deleted), ("SCARD", deleted)], 1), [1, 1, 0],
                    "with one owner left, DEL removes a whole set")
        cases.equal(client.ask_all([("SADD", halved, "new"), ("SREM", halved, "new", *names(range(kept[0]))),
                                    ("SCARD", halved)], 1),
                    [1, 1 + kept[0], len(kept)], "the count is exact after most members are removed")
        cases.equal(client.ask("SADD", expired, "new"), 1, "an expired set takes a new member")
    for node in away:
        cluster.start(node, settle=node == away[-1])
    cases.equal(drained(cluster.at(last)), {}, "the other owners return and receive their hints")
    cases.eventually(lambda: all(replicas_agree(cluster.at(last), key) for key in keys), "the replicas become equal",
                     WAIT_S)
    with Client(cluster.port(away[0])) as client:
        found = read(client, *(("SMEMBERS", key) for key in keys))
    cases.ok(found == [[], names(kept), [b"new"]], "no removed member is back", [len(each) for each in found])
