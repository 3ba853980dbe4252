"""Repair between the releases, and the cluster settings in a mixed cluster."""
from __future__ import annotations

import json
import os
import re
import time

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, Resp, gramme, info

KEYS, VALUE_BYTES = 500, 4000
WAIT_S = 60


def set_limit(cluster: Cluster, node: int, value: str) -> str:
    """Returns the error, or an empty string."""
    return str(gramme("cluster", "set", "background_bandwidth", value, "--at", cluster.at(node)).stderr)


def quorum_of_deletes(cluster: Cluster, node: int) -> object:
    with Resp(cluster.port(node)) as client:
        reply = client.ask("GR.BUCKET", "GET", "db7")
    return reply[reply.index(b"rw") + 1]


def check_retired_setting(cases: Cases, cluster: Cluster, node: int, what: str) -> None:
    """A member that still runs the release sets full_error. The later change shows that its metadata has arrived."""
    for old in [each for each in cluster.nodes if cluster.program[each] != GRAMME][:1]:
        for name, value in (("full_error", "oom"), ("siblings_max", "99"), ("siblings_max", "100")):
            gramme("cluster", "set", name, value, "--at", cluster.at(old)).check_returncode()
            if name != "full_error":
                wait_until(lambda: re.search(rf"{name} +{value} ", gramme("cluster", "settings", "--at",
                                                                          cluster.at(node)).stdout),
                           WAIT_S, f"n{node} has {name} = {value}")
        cases.ok(not cluster.has_logged(node, "cannot apply", 0),
                 f"{what}: full_error of an older member is ignored")


def check_settings(cases: Cases, cluster: Cluster, node: int, what: str) -> None:
    at = ("--at", cluster.at(node))
    check_retired_setting(cases, cluster, node, what)
    for name, *values in (("background_bandwidth", "1mb", "off"), ("pr", "1", "0"),
                          ("conditional", "available", "best-effort"), ("http_dialect", "riak", "gramme")):
        runs = [gramme("cluster", "set", name, value, *at) for value in values]
        cases.ok(all(done.returncode == 0 for done in runs), f"{what}: {name} is set and reset", runs)
    runs = [gramme("cluster", *words.split(), *at) for words in ("set n 3 w 3", "cancel")]
    cases.ok(all(done.returncode == 0 for done in runs), f"{what}: a quorum is staged and discarded", runs)
    gramme("bucket", "set", "db7", "rw", "one", *at).check_returncode()
    cases.eventually(lambda: all(quorum_of_deletes(cluster, each) == 1 for each in cluster.nodes),
                     f"{what}: every node reads a quorum that is spelled as a word")
    gramme("bucket", "set", "db7", "rw", "default", *at).check_returncode()
    done = gramme("bucket", "set", "db7", "ttl_renew", "true", *at)
    cases.ok(done.returncode == 0, f"{what}: ttl_renew is set", done)
    with Resp(cluster.port(node)) as client:
        writes = [("HSET", f"{what} {i}", "f", 1) if i % 2 else ("SET", f"{what} {i}", 1) for i in range(20)]
        client.write_all([("GR.BUCKET", "SET", "db7", "ttl", 900), ("SELECT", 7), *writes])
        ttls = client.ask_all([("TTL", write[1]) for write in writes])
        cases.ok(all(0 < ttl <= 900 for ttl in ttls), f"{what}: a default TTL works with every coordinator", ttls)
        client.write_all([("DEL", write[1]) for write in writes])


def keys(cluster: Cluster, node: int) -> int:
    return int(info(cluster.port(node))["gramme_keys"])


def settle(cluster: Cluster) -> None:
    gramme("wait", "settled", "--timeout", f"{WAIT_S}s", "--at", cluster.at(1)).check_returncode()


def lose_disk(cluster: Cluster, node: int) -> None:
    cluster.kill(node)
    cluster.wipe(node)
    cluster.launch(node)
    wait_until(lambda: gramme("repair", "status", cluster.at(node)).returncode == 0, WAIT_S, f"n{node} answers")


def check_direction(cases: Cases, cluster: Cluster, source: int, target: int, what: str) -> None:
    cluster.kill(target)
    with Resp(cluster.port(source)) as resp:
        resp.write_all([("SET", f"{target}:{i}", os.urandom(VALUE_BYTES)) for i in range(KEYS // 2)])
    wanted = keys(cluster, source)
    cluster.start(target)
    cases.eventually(lambda: keys(cluster, target) == wanted, f"{what}: missed writes are repaired")
    settle(cluster)
    lose_disk(cluster, target)
    cases.eventually(lambda: keys(cluster, target) == wanted, f"{what}: an empty node is rebuilt")
    settle(cluster)
    cases.equal([gramme(*command, "--at", cluster.at(target)).returncode
                 for command in (("transfers",), ("repair", "status"), ("repair", "status", f"n{target}"))],
                [0, 0, 0], f"{what}: the progress commands work")


def check_progress(cases: Cases, cluster: Cluster) -> None:
    """Precondition: the rebuild of n2 is under way, and lasts for at least six more seconds."""
    cases.eventually(lambda: re.search(r"\] [1-9]\d* of ", gramme("transfers", "--at", cluster.at(1)).stdout),
                     "the progress bar counts the partitions of a rebuild")
    progress = r"backlog incoming: \d+ partitions, [1-9]\d* partitions/(s|min), about [\w ]+ left"
    for command in ("transfers", "repair status", "repair status n2", "wait settled --timeout 6s"):
        done = gramme(*command.split(), "--at", cluster.at(1))
        cases.ok(re.search(progress, done.stdout if command.endswith("n2") else done.stderr),
                 f"`gramme {command}` shows what is left, the rate and the time remaining", done)


def check_plan(cases: Cases, cluster: Cluster, limit: int) -> None:
    at = ("--at", cluster.at(1))
    gramme("cluster", "set", "n", "1", *at).check_returncode()
    gramme("cluster", "commit", *at).check_returncode()
    settle(cluster)
    error = set_limit(cluster, 1, f"{limit}b")
    plan = json.loads(gramme("cluster", "set", "n", "2", "-o", "json", *at).stdout)
    cases.ok(10 < plan["bytes"] / limit <= plan["seconds"] <= plan["seconds-busy"],
             "the estimate of a plan respects the limit", (error, plan))


def check_limit(cases: Cases, cluster: Cluster) -> None:
    limit = 128 << 10
    cases.eventually(lambda: set_limit(cluster, 1, "128kb") == "", "background_bandwidth is set")
    error = set_limit(cluster, 1, "63kb")
    cases.ok("from 64kb" in error and "stall repair" in error, "a useless limit is refused with the reason", error)
    began = time.monotonic()
    lose_disk(cluster, 2)
    wait_until(lambda: keys(cluster, 2) >= KEYS // 4, WAIT_S, "the rebuild proceeds")
    rate = keys(cluster, 2) * VALUE_BYTES / (time.monotonic() - began)
    cases.ok(rate < 2 * limit, "a rebuild keeps to the limit, apart from the pages in flight", rate)
    check_progress(cases, cluster)
    cases.equal(set_limit(cluster, 1, "off"), "", "the limit is lifted")
    cases.eventually(lambda: keys(cluster, 2) == KEYS, "the rebuild completes")


def check_repair(cases: Cases, old: str, options: list[str]) -> None:
    """With two nodes and no reads, only anti-entropy with the other release can supply the keys."""
    cluster = Cluster(nodes=2, n=2, r=1, w=1, options=options)
    cluster.program[2] = old
    with cluster:
        settle(cluster)
        check_direction(cases, cluster, 1, 2, "from the current binary to the release")
        check_direction(cases, cluster, 2, 1, "from the release to the current binary")
        cluster.replace(2, GRAMME)
        check_limit(cases, cluster)
        check_plan(cases, cluster, 64 << 10)
