"""HTTP works beside release 0.2.0.

Buckets, metadata, bounded reads, the slot map and publish/subscribe wait for the switchover.
"""
from __future__ import annotations

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, Resp, RespError, run
from web import Web

OLD_KEY, NEW_KEY = "/buckets/db2/keys/old", "/buckets/default/keys/new"
UNTYPED = "application/octet-stream"
WAIT_S = 60


def try_features(cluster: Cluster) -> dict[str, str]:
    """For each feature: "works", "refused" if that is said with the reason, or the reply."""
    web = Web(cluster.port(1) - 9)
    responses = {"a named bucket": web.put("/buckets/carts/keys/k", "v", Content_Type=UNTYPED),
                 "a content type": web.put("/buckets/default/keys/typed", "v"),
                 "metadata": web.put("/buckets/default/keys/meta", "v", Content_Type=UNTYPED, X_Riak_Meta_A="b"),
                 "properties": web.put("/buckets/db9/props", {"props": {"ttl": 5}}),
                 "a drop": web.delete("/buckets/db8")}
    replies = {name: "OK" if response.status == 204 else response.text for name, response in responses.items()}
    with Resp(cluster.port(1)) as node:
        for name, command in (("a large set", ("SADD", "tag", *range(10_002))),
                              ("GR.DUMP", ("GR.DUMP", "PAGE", 0)),
                              ("GR.LOAD", ("GR.LOAD", "REPLACE", b"\0\7default\4gone\0")),
                              ("GR.BUCKET USE", ("GR.BUCKET", "USE", "carts")),
                              ("an ACL rule", ("ACL", "SETUSER", "shop", "bucket:carts")),
                              ("MAXAGE", ("GR.GET", "k", "MAXAGE", 5000)), ("AFTER", ("GR.GET", "k", "AFTER", "")),
                              ("max_age", ("GR.CLUSTER", "SET", "max_age", "5s")),
                              ("reads", ("GR.CLUSTER", "SET", "reads", "bounded")),
                              ("pw", ("GR.CLUSTER", "SET", "pw", 1)),
                              ("ZADD", ("ZADD", "ranks", 1, "ann")), ("RPUSH", ("RPUSH", "recent", "a")),
                              ("PUBLISH", ("PUBLISH", "news", 1)), ("SPUBLISH", ("SPUBLISH", "news", 1)),
                              ("SUBSCRIBE", ("SUBSCRIBE", "news")), ("PSUBSCRIBE", ("PSUBSCRIBE", "n*")),
                              ("SSUBSCRIBE", ("SSUBSCRIBE", "news"))):
            reply = node.ask(*command)
            replies[name] = str(reply) if isinstance(reply, RespError) else "OK"
    with Resp(cluster.port(1) + 1) as node:
        reply = node.ask("CLUSTER", "SLOTS")
        replies["the slot map"] = str(reply) if isinstance(reply, RespError) else "OK"
    return {name: "works" if reply == "OK" else "refused" if "peer protocol version 6" in reply else reply
            for name, reply in replies.items()}


def check_old_limits(cases: Cases, cluster: Cluster) -> None:
    """Until the switchover, a collection has the limits of release 0.2.0."""
    with Resp(cluster.port(1)) as node:
        filled = node.ask_all([("SADD", "many", *range(10000)),
                               ("HSET", "large", "a", "x" * (4 << 20), "b", "x" * ((4 << 20) - 2))], 1)
        cases.equal(filled, [10000, 2], "a set takes 10,000 members, and a hash 8 MiB")
        for words in (("SADD", "many", "more"), ("HSET", "large", "c", ""), ("HINCRBY", "large", "c", 1)):
            said = str(node.ask(*words))
            cases.ok("limited to 10,000 elements and 8 MiB" in said, f"{words[0]} beyond that is refused", said)
        told = [node.ask("SADD", "many", 7), node.ask("HSET", "large", "a", "x"), len(node.ask("SMEMBERS", "many")),
                len(node.ask("SSCAN", "many", 0, "COUNT", 100)[1]), node.ask("DEL", "large", "many", "tag")]
        cases.equal(told, [0, 0, 10000, 10000, 2], "commands that do not make them larger work")


def check_buckets(cases: Cases, old: str, options: list[str], held: list[str]) -> None:
    cluster = Cluster(nodes=2, n=2, r=2, w=2, options=options, partitions=16)
    cluster.program.update({1: old, 2: old})
    http = ["--http", f"127.0.0.1:{cluster.port(1) - 9}", "--resp-cluster", f"127.0.0.1:{cluster.port(1) + 1}"]
    with cluster:
        with Resp(cluster.port(2)) as node:
            node.write_all([("SELECT", 2), ("SET", "old", "by 0.2.0", "EX", 9000)])
        cluster.replace(1, options=[*held, *http])
        web = Web(cluster.port(1) - 9)
        written = web.put(NEW_KEY, "over HTTP", Content_Type=UNTYPED).status
        cases.equal((web.get(OLD_KEY).text, written, Resp(cluster.port(2)).ask("GET", "new")),
                    ("by 0.2.0", 204, b"over HTTP"), "HTTP reads and writes the Redis databases of a mixed cluster")
        features = try_features(cluster)
        cases.equal(features, dict.fromkeys(features, "refused"), "the new features are refused with the reason")
        check_old_limits(cases, cluster)
        cases.equal(Resp(cluster.port(1)).ask_all([("READONLY",), ("GET", "new")]), [b"OK", b"over HTTP"],
                    "READONLY is accepted, as it is by 0.2.0")
        members = web.get("/v1/members").json()
        cases.ok("error" not in members[0] and "older" in members[1]["error"], "a report names the old node", members)
        cluster.end(1)
        done = run(old, "verify", "--data", cluster.data[1])
        cases.ok(done.returncode == 0, "0.2.0 can read all that was stored over HTTP", done.stdout + done.stderr)
        cluster.program[1], cluster.own_options[1] = GRAMME, http
        cluster.start(1)
        cluster.replace(2)
        wait_until(lambda: set(cluster.formats().values()) == {4}, WAIT_S, "all have switched over")
        cluster.settle()
        cases.equal(try_features(cluster), dict.fromkeys(features, "works"), "after the switchover they work")
        wait_until(lambda: b"db2:keys=1,expires=1," in Resp(cluster.port(2)).ask("INFO", "keyspace"), WAIT_S,
                   "the keys that 0.2.0 wrote are counted in their database")
