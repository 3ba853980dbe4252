"""Hashes, sets and TTLs keep the rows of release 0.2.0 until the switchover, and are converted after it."""
from __future__ import annotations

import json

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, Resp, run

KEYS = 40
FIELDS = 10
MEMBERS = 400  # too many for one row
FAR_MS = 4_000_000_000_000
HOUR_MS = 3_600_000
WAIT_S = 60


def write(cluster: Cluster, step: int) -> None:
    """Each step adds a field and a member, and extends the TTLs by an hour."""
    commands: list[tuple[object, ...]] = [("SADD", "large", *(f"m{i}" for i in range(MEMBERS + step)))]
    for key in range(KEYS):
        commands += [("HSET", f"cart:{key}", *(word for i in range(FIELDS + step) for word in (f"f{i}", key))),
                     ("SET", f"session:{key}", key, "NX"), ("PEXPIREAT", f"session:{key}", FAR_MS + step * HOUR_MS)]
    with Resp(cluster.port(1)) as node:
        errors = [reply for reply in node.write_all(commands) if isinstance(reply, Exception)]
    assert not errors, errors


def check_values(cases: Cases, cluster: Cluster, step: int, when: str) -> None:
    wanted = ({f"m{i}".encode() for i in range(MEMBERS + step)},
              [{f"f{i}".encode(): str(key).encode() for i in range(FIELDS + step)} for key in range(KEYS)],
              [FAR_MS + step * HOUR_MS] * KEYS)
    wrong = []
    for number in cluster.nodes:
        with Resp(cluster.port(number)) as node:
            carts = node.read_all([("HGETALL", f"cart:{key}") for key in range(KEYS)])
            got = (set(node.read_all([("SMEMBERS", "large")])[0]),
                   [dict(zip(cart[::2], cart[1::2])) for cart in carts],
                   node.read_all([("PEXPIRETIME", f"session:{key}") for key in range(KEYS)]))
        wrong += [number] * (got != wanted)
    cases.equal(wrong, [], f"{when}: every node returns all fields, members and TTLs")


def verified_bytes(cases: Cases, cluster: Cluster, program: str, what: str) -> int:
    """Stops the first node, checks its store and returns the size of its rows."""
    cluster.end(1)
    done = run(program, "verify", "--data", cluster.data[1], "-o", "json")
    cases.ok(done.returncode == 0, what, done.stdout + done.stderr)
    return int(json.loads(done.stdout)["bytes"])


def check_layouts(cases: Cases, old: str, options: list[str], held: list[str]) -> None:
    cluster = Cluster(nodes=2, n=2, r=2, w=2, options=options, partitions=16)
    cluster.program.update({1: old, 2: old})
    with cluster:
        write(cluster, 0)
        cluster.replace(1, options=held)
        write(cluster, 1)
        check_values(cases, cluster, 1, "one node upgraded")
        before = verified_bytes(cases, cluster, old, "0.2.0 finds only its own rows in the store of an upgraded node")
        cluster.own_options[1] = []
        cluster.start(1)
        cluster.replace(2)
        wait_until(lambda: set(cluster.formats().values()) == {4}, WAIT_S, "all have switched over")
        check_values(cases, cluster, 1, "after the switchover")
        write(cluster, 2)
        after = verified_bytes(cases, cluster, GRAMME, "the converted store is intact")
        cases.ok(after < before, f"small hashes are single rows: more data takes {after} bytes instead of {before}")
        cluster.start(1)
        check_values(cases, cluster, 2, "after the conversion and a restart")
