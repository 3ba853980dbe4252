"""RENAME and restore put a paged key in place with one write, which has its elements and its TTL."""
import json
import os
from collections.abc import Callable
from typing import Any

from cluster import wait_until
from lib import Cases, encode, gramme, temporary_dir
from paged import SIZE, TTL_S, WAIT_S, addition, beside, name, names, read, rename
from racing import Client, clients_of


def swap_beside_readers(cases: Cases, cluster: Any) -> None:
    """A block list is rebuilt under another name. The two versions differ in their first and last members."""
    with clients_of(cluster, (1, 2)) as (job, reader):
        job.pipeline([addition("set", "blocked", range(SIZE)), addition("set", "blocked:next", range(1, SIZE + 1))])
        probes = names([0, 1, SIZE // 2, SIZE - 1, SIZE])
        _, seen = beside(lambda: job.call("RENAME", "blocked:next", "blocked"),
                         [lambda _: tuple(reader.call("SMISMEMBER", "blocked", *probes))])
        cases.equal(set(seen), {(1, 1, 1, 1, 0), (0, 1, 1, 1, 1)},
                    "during RENAME, a reader sees the old set or the new one")


def interrupted_rename(cases: Cases, cluster: Any) -> None:
    """The client's node ends during a RENAME, and the client repeats the command at another node."""
    def has_arrived(client: Client, _: str, destination: str) -> bool:
        return bool(client.ask("SISMEMBER", destination, name(0)) == 1)

    def has_left(client: Client, source: str, _: str) -> bool:
        return client.ask("SCARD", source) in range(SIZE)

    faults: list[tuple[str, Callable[[int], None], Callable[[Client, str, str], bool]]] = [
        ("SIGKILL when the destination changes", cluster.kill, has_arrived),
        ("SIGKILL when the source changes", cluster.kill, has_left),
        ("SIGTERM when the destination changes", cluster.end, has_arrived)]
    for number, (what, end, is_time) in enumerate(faults):
        source, destination = f"visitors:{number}", f"yesterday:{number}"
        with clients_of(cluster, (1, 2)) as (first, second):
            first.pipeline([addition("set", source, range(SIZE)), ("EXPIRE", source, TTL_S),
                            ("SADD", destination, "old")])
            expires = first.call("PEXPIRETIME", source)
            first.send(encode("RENAME", source, destination))
            wait_until(lambda: is_time(second, source, destination), WAIT_S, "the RENAME has an effect")
            end(1)
            cases.ok(tuple(read(second, ("SCARD", destination), ("PEXPIRETIME", destination)))
                     in ((SIZE, expires), (1, -1)), f"{what}: the destination is whole, with its TTL")
            rename(second, source, destination)
            cluster.start(1)
        with Client(cluster.port(1)) as client:
            members, *rest = read(client, ("SMEMBERS", destination), ("PEXPIRETIME", destination), ("EXISTS", source))
        cases.equal((len(members), members == names(range(SIZE)), rest), (SIZE, True, [expires, 0]),
                    f"{what}: after a repeat, the destination has all members and the source is gone")


def restore_beside_clients(cases: Cases, cluster: Any) -> None:
    """An application keeps adding to a set and renewing its TTL, as cache libraries do with a tag."""
    path, at = os.path.join(temporary_dir(), "backup.gramme"), ("--at", cluster.at(1))
    with clients_of(cluster, (1, 2)) as (operator, application):
        operator.pipeline([addition("set", "tag", range(SIZE)), ("EXPIRE", "tag", TTL_S)])
        done = gramme("backup", path, *at)
        cases.ok(done.returncode == 0, "a backup of a paged set is made", done.stderr)
        operator.call("FLUSHALL")

        def restore(*options: str) -> tuple[Any, ...]:
            done = gramme("restore", path, "-o", "json", *options, *at)
            outcome = done.stderr if done.returncode else json.loads(done.stdout)["restored"]
            return outcome, operator.call("SCARD", "tag")

        runs, _ = beside(lambda: [restore("--replace"), restore("--replace"), restore()],
                         [lambda _: application.pipeline([("SADD", "tag", name(0)), ("EXPIRE", "tag", TTL_S)])])
        cases.equal(runs, [(1, SIZE), (1, SIZE), (0, SIZE)],
                    "beside a client that writes the set, each restore succeeds and leaves it whole")
