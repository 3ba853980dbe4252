"""Increments in a cluster with nodes of the latest release: idempotency tokens, and `w = local`."""
from __future__ import annotations

from typing import Any

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, Resp, run

SITES = {1: "east", 2: "east", 3: "west", 4: "west"}
KEYS = [f"count:{i}" for i in range(12)]  # Their first owners differ.
WAIT_S = 60


def ask(cluster: Cluster, node: int, *words: Any) -> Any:
    with Resp(cluster.port(node)) as resp:
        return resp.ask(*words)


def check_tokens(cases: Cases, cluster: Cluster, step: int, what: str) -> None:
    """Each node issues tokens, and each is the first to use some of them."""
    totals = []
    for i, key in enumerate(f"once:{step}:{name}" for name in KEYS):
        nodes = [*cluster.nodes]
        for issuer in nodes:
            token = ask(cluster, issuer, "GR.TICKET", key)
            totals.append([ask(cluster, node, "GR.INCR", key, "ID", token) for node in nodes[i % 3:] + nodes[:i % 3]])
    cases.equal(totals, [[1] * 3, [2] * 3, [3] * 3] * len(KEYS), f"{what}: a token counts once through every node")


def check_switchover(cases: Cases, cluster: Cluster, older: list[int]) -> None:
    token = ask(cluster, 1, "GR.TICKET", "once")
    ask(cluster, 1, "GR.INCR", "once", "ID", token)
    for node in older:
        cluster.end(node)
        cluster.program[node] = GRAMME
        cluster.start(node)
    settled = run(GRAMME, "wait", "settled", "--timeout", "100s", "--at", cluster.at(1))
    replies = [str(ask(cluster, node, "GR.INCR", "once", "ID", token)) for node in cluster.nodes]
    cases.ok(all(reply.startswith("ERR the idempotency token has expired") for reply in replies),
             "after the switchover, an earlier token has expired", (replies, settled.stderr))


def check_sites(cases: Cases, old: str, options: list[str]) -> None:
    """Each site has a node of each version. The older ones have their increments executed by the first owner."""
    older = [2, 4]
    cluster = Cluster(nodes=4, n=4, r="local", w="local", sites=SITES, options=options)
    cluster.program = dict.fromkeys(cluster.nodes, old)
    with cluster:
        wait_until(lambda: len(set(cluster.formats().values())) == 1, WAIT_S, "all nodes have the same format")
        for node in (1, 3):
            cluster.end(node)
            cluster.program[node] = GRAMME
            cluster.start(node)
        wait_until(lambda: all(ask(cluster, node, "INFO", "members").count(b"state=up") >= 3 and
                               isinstance(ask(cluster, node, "GR.INCR", "ready", "W", "4"), int)
                               for node in cluster.nodes), WAIT_S, "all nodes are linked")
        wide = [(a, b) for a in SITES for b in SITES if SITES[a] != SITES[b]]
        assert cluster.relay is not None
        with Resp(cluster.port(1)) as east:
            cluster.relay.set(wide, "hold")
            replies, members = east.ask_all([("INCR", key) for key in KEYS]), east.ask("INFO", "members")
            cluster.relay.set(wide, "pass")
        cases.ok(replies == [1] * len(KEYS) and b"state=down" not in members,
                 "with w = local, an upgraded node increments without a reply from another site", (replies, members))
        replies = [ask(cluster, node, "INCR", key) for _ in range(5) for node in cluster.nodes for key in KEYS]
        cases.equal([reply for reply in replies if not isinstance(reply, int)], [], "both versions increment")
        cases.eventually(lambda: all(ask(cluster, node, "MGET", *KEYS) == [b"21"] * len(KEYS)
                                     for node in cluster.nodes), "and the totals are exact on every node")
        check_switchover(cases, cluster, older)
