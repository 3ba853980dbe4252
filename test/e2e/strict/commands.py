"""Commands and HTTP requests on strict keys. The keys s:* of the default bucket and the bucket `all` are strict."""
from __future__ import annotations

from typing import Any

from lib import Cases, Resp, RespError, info
from strict.strict_cluster import CLUSTER_OFFSET, LIMIT, Nodes, in_parallel, text_of

RACERS, RACES = 6, 10


def check_types(cases: Cases, nodes: Nodes) -> None:
    """Each command goes to another node."""
    script: list[tuple[tuple[Any, ...], Any]] = [
        (("SET", "s:text", "a", "NX"), b"OK"), (("SET", "s:text", "b", "NX"), None), (("APPEND", "s:text", "c"), 2),
        (("GETDEL", "s:text"), b"ac"), (("GET", "s:text"), None), (("INCR", "s:count"), 1),
        (("DECRBY", "s:count", 5), -4), (("INCRBYFLOAT", "s:count", "0.5"), b"-3.5"),
        (("HSET", "s:hash", "a", 1, "b", 2), 2), (("HINCRBY", "s:hash", "a", 4), 5), (("HDEL", "s:hash", "b"), 1),
        (("HGETALL", "s:hash"), [b"a", b"5"]), (("SADD", "s:{t}set", "a", "b"), 2),
        (("SMOVE", "s:{t}set", "s:{t}other", "a"), 1), (("SPOP", "s:{t}set"), b"b"), (("EXISTS", "s:{t}set"), 0),
        (("ZADD", "s:zset", 2, "b", 1, "a"), 2), (("ZINCRBY", "s:zset", 5, "a"), b"6"),
        (("ZPOPMIN", "s:zset"), [b"b", b"2"]), (("RPUSH", "s:list", "a", "b", "c"), 3), (("LPOP", "s:list"), b"a"),
        (("LRANGE", "s:list", 0, -1), [b"b", b"c"]), (("RENAME", "s:list", "s:renamed"), b"OK"),
        (("COPY", "s:renamed", "plain:copy"), 1), (("LLEN", "plain:copy"), 2), (("TYPE", "s:zset"), b"zset"),
        (("GET", "s:hash"), "WRONGTYPE Operation against a key holding the wrong kind of value"),
        (("MSET", "s:a", 1, "plain:a", 2), b"OK"), (("MGET", "s:a", "plain:a", "s:none"), [b"1", b"2", None]),
        (("EVAL", "return redis.call('INCRBY', KEYS[1], redis.call('GET', KEYS[2]))", 2, "s:a", "plain:a"), 3),
        (("EXPIRE", "s:hash", 1000), 1), (("PERSIST", "s:hash"), 1), (("TTL", "s:hash"), -1),
        (("GR.GET", "s:none", "MAXAGE", 1000, "R", 1), None), (("DEL", "s:a", "plain:a"), 2)]
    replies = [nodes.ask(1 + i % len(nodes.nodes), *words) for i, (words, _) in enumerate(script)]
    replies[-2] = replies[-2][1] or None  # its context varies
    cases.equal([(words, got) for (words, wanted), got in zip(script, replies) if got != wanted], [],
                "every data type works on strict keys")
    keys = ("s:count", "s:hash", "s:{t}other", "s:zset", "s:renamed")
    cases.equal(nodes.ask_each(1, [("PEXPIRE", key, 200) for key in keys]), [1] * 5, "every type takes a TTL")
    cases.eventually(lambda: nodes.ask(nodes.nodes[-1], "EXISTS", *keys) == 0, "and expires")


def check_contexts(cases: Cases, nodes: Nodes) -> None:
    nodes.ask_each(1, [("GR.PUT", "s:put", "", "a"), ("GR.PUT", "s:put", "", "b")])
    cases.equal(nodes.ask(2, "GR.GET", "s:put")[1], [b"b"], "GR.PUT makes no siblings")
    block = nodes.ask_each(2, [("MULTI",), ("GR.GET", "s:put"), ("SET", "s:put", "c"), ("GR.GET", "s:put"), ("EXEC",)])
    cases.equal([block[-1][0][1], block[-1][2][1]], [[b"b"], [b"c"]], "GR.GET works inside a block")
    cases.equal(nodes.ask(3, "GR.DEL", "s:put", block[-1][0][0]),
                "BADCONTEXT the strict key has changed since this context was issued; read the key again",
                "GR.DEL with an outdated context is refused")
    nodes.ask(3, "GR.DEL", "s:put", nodes.ask(2, "GR.GET", "s:put")[0])
    cases.equal(nodes.ask(1, "EXISTS", "s:put"), 0, "GR.DEL with the present context deletes")
    replies = nodes.ask_each(1, [("HSET", "s:put", "a", 1), ("GR.PUT", "s:put", "", "d"), ("HLEN", "s:put")])
    cases.equal([str(replies[1]).split()[0], replies[2]], ["WRONGTYPE", 1], "GR.PUT replaces no collection")
    token = nodes.ask(1, "GR.TICKET", "s:once")
    cases.equal([nodes.ask(node, "GR.INCR", "s:once", "ID", token) for node in (1, 2, 3)], [1] * 3,
                "an idempotency token counts once")


def check_pipelines(cases: Cases, nodes: Nodes) -> None:
    def count(racer: int) -> list[Any]:
        with Resp(nodes.port(1 + racer % 3)) as resp:
            return list(resp.ask_all([("INCR", "s:piped"), ("INCR", "plain:piped")] * 50)[::2])

    counts = [number for numbers in in_parallel(3, count) for number in numbers]
    cases.equal(sorted(counts, key=str), sorted(range(1, 151), key=str), "pipelined increments get distinct numbers")
    cases.equal(nodes.ask_each(1, [("SET", "s:waited", 1), ("WAIT", 2, 20000), ("WAITAOF", 1, 1, 20000)])[1], 2,
                "WAIT counts the replicas of a strict write")
    with Resp(nodes.port(1)) as watcher:
        watcher.ask("WATCH", "s:waited")
        nodes.ask(2, "INCR", "s:waited")
        cases.equal(watcher.ask_all([("MULTI",), ("INCR", "s:waited"), ("EXEC",)])[-1], None, "WATCH sees a change")
    value = b"x" * (3 << 20)
    replies = nodes.ask_each(2, [("SET", "s:large", value), ("SET", "s:large", value[:2 << 20]),
                                 ("MULTI",), ("SET", "s:{l}1", value[:1_500_000]), ("SET", "s:{l}2", value[:1_500_000]),
                                 ("EXEC",), ("EXISTS", "s:{l}1", "s:{l}2"), ("DEL", "s:large")])
    cases.equal([*replies[:2], LIMIT in str(replies[5]), *replies[6:]], [b"OK", b"OK", True, 0, 1],
                "one value may exceed 2 MiB, but a block with two keys is refused with the limit")


def check_settings(cases: Cases, nodes: Nodes) -> None:
    nodes.ask(1, "GR.BUCKET", "SET", "all", "ttl", 1000)
    replies = nodes.ask_each(1, [("GR.BUCKET", "USE", "all"), ("INCR", "n"), ("INCR", "n"), ("TTL", "n"),
                                 ("GR.BUCKET", "RESET", "all")])
    cases.ok(replies[2] == 2 and 900 < replies[3] <= 1000, "INCR gets the bucket's default TTL", replies)
    nodes.ask(1, "GR.CLUSTER", "SET", "conditional", "refuse")
    replies = nodes.ask_each(1, [("SET", "s:if", 1, "NX"), ("EVAL", "return redis.call('DEL', KEYS[1])", 1, "s:if"),
                                 ("SET", "plain:if", 1, "NX"), ("EVAL", "return 1", 2, "s:if", "plain:if")])
    cases.equal(replies[:2] + ["conditional = refuse" in str(reply) for reply in replies[2:]], [b"OK", 1, True, True],
                "conditional = refuse applies only to commands with ordinary keys")
    replies = nodes.ask_each(1, [("WATCH", "s:if"), ("MULTI",), ("SET", "s:if", 2), ("EXEC",),
                                 ("COPY", "s:if", "s:if2")])
    cases.equal(replies[3:], [[b"OK"], 1], "so a block can watch a strict key, and COPY can create one")
    cases.equal(nodes.ask(1, "GR.CLUSTER", "SET", "conditional", "best-effort"), b"OK", "the setting is changed back")
    cases.ok(sum(int(info(nodes.port(node))["gramme_strict_writes_total"]) for node in nodes.nodes) > 0 and
             "\ngramme_strict_refusing_partitions 0\n" in nodes.web().get("/metrics").text,
             "INFO and /metrics report strict keys")


def check_cluster_port(cases: Cases, nodes: Nodes) -> None:
    def ask(*words: Any) -> Any:
        port = nodes.port(1) + CLUSTER_OFFSET
        for _ in nodes.nodes:
            with Resp(port) as resp:
                reply = resp.ask(*words)
            if not isinstance(reply, RespError) or not str(reply).startswith("MOVED"):
                break
            port = int(str(reply).rsplit(":", 1)[1])
        return text_of(reply)

    cases.equal([[ask("SET", f"s:slot{i}", value, "NX") for value in "ab"] + [ask("GETDEL", f"s:slot{i}")]
                 for i in range(8)], [[b"OK", None, b"a"]] * 8, "the Redis Cluster port serves strict keys")


def check_http(cases: Cases, nodes: Nodes) -> None:
    webs = [nodes.web(1 + racer % 3) for racer in range(RACERS)]

    def race(path: str, **headers: str) -> tuple[list[int], bool]:
        statuses = in_parallel(RACERS, lambda racer: webs[racer].put(
            path, f"v{racer}", X_Riak_Meta_Racer=str(racer), **headers).status)
        winner, read = statuses.index(min(statuses)), webs[0].get(path)
        return sorted(statuses), (read.text, read.headers["X-Riak-Meta-Racer"]) == (f"v{winner}", str(winner))

    paths = [f"/buckets/all/keys/raced{i}" for i in range(RACES)]
    wanted = [([204] + [412] * (RACERS - 1), True)] * RACES
    cases.equal([race(path, If_None_Match="*") for path in paths], wanted, "If-None-Match has one winner")
    cases.equal([race(path, If_Match=webs[0].get(path).headers["ETag"]) for path in paths], wanted,
                "If-Match has one winner, whose metadata is stored")
    cases.equal([race(path, X_Riak_If_Not_Modified=webs[0].get(path).context)[0].count(204) for path in paths],
                [1] * RACES, "X-Riak-If-Not-Modified has one winner")
    cases.equal([in_parallel(RACERS, lambda racer: webs[racer].delete(path, If_Match="*").status).count(204)
                 for path in paths], [1] * RACES, "of concurrent deletes with If-Match: *, one succeeds")
    nodes.ask_each(1, [("GR.BUCKET", "USE", "all"), ("SADD", "set", "a")])
    cases.equal([webs[0].put("/buckets/all/keys/set", "x").status,
                 webs[0].put("/buckets/all/keys/large", "x" * (3 << 20)).status], [409, 204],
                "a PUT replaces no collection, and its value may exceed 2 MiB")


def check_consistent(cases: Cases, nodes: Nodes) -> None:
    web, other = nodes.web(1), nodes.web(2)
    for allow_mult in (False, True):
        cases.equal(web.put("/buckets/all/props", {"props": {"allow_mult": allow_mult}}).status, 204,
                    f"allow_mult is {allow_mult}")
        path = f"/buckets/all/keys/consistent-{allow_mult}"
        cases.equal([web.put(path, "first").status, other.put(path, "second").status, web.get(path).text],
                    [204, 412, "first"], "without a context, a PUT to a consistent bucket only creates")
        old = web.get(path).context
        cases.equal([web.put(path, "third", X_Riak_Vclock=old).status, other.put(path, "x", X_Riak_Vclock=old).status,
                     web.put(path, "x", X_Riak_Vclock=old, If_Match="*").status,
                     web.delete(path, X_Riak_Vclock=old).status, web.get(path).text],
                    [204, 412, 412, 412, "third"], "a write with an outdated context gets 412")
        token = old.translate(str.maketrans("+/", "-_", "="))
        replies = nodes.ask_each(1, [("GR.BUCKET", "USE", "all"), ("GR.PUT", f"consistent-{allow_mult}", token, "x")])
        cases.ok(str(replies[1]).startswith("BADCONTEXT the strict key has changed"), "GR.PUT is refused too", replies)
        last = web.put(f"{path}?returnbody=true", "fourth", If_Match="*")
        cases.equal([last.text, web.delete(path, X_Riak_Vclock=last.context).status,
                     web.put(path, "x", X_Riak_Vclock=last.context).status, web.get(path).headers["X-Riak-Vclock"]],
                    ["fourth", 204, 412, None], "If-Match: * replaces any value, and an update revives no deleted key")
        created = web.put(f"{path}-chain", "a")
        updated = other.put(f"{path}-chain", "b", X_Riak_Vclock=created.context)
        refused = web.put(f"{path}-chain", "c")
        cases.equal([updated.status, web.put(f"{path}-chain", "d", X_Riak_Vclock=created.context).status,
                     web.put(f"{path}-chain", "e", If_None_Match='"other"').status, refused.text[:14],
                     refused.headers["X-Gramme-Outcome"],
                     web.put(f"{path}-chain", "f", X_Riak_Vclock=updated.context).status],
                    [204, 412, 412, "the key exists", "rejected", 204], "the context of a write allows the next one")
        statuses = in_parallel(RACERS, lambda racer: nodes.web(1 + racer % 3).put(path, "again").status)
        cases.equal(sorted(statuses), [204] + [412] * (RACERS - 1), "one of several concurrent PUTs creates it again")


def check_flushes(cases: Cases, nodes: Nodes) -> None:
    keys = [f"{kind}:flushed{i}" for kind in ("s", "plain") for i in range(20)]
    named: list[tuple[Any, ...]] = [("GR.BUCKET", "USE", "all"), ("SET", "kept", 1)]
    for command in ("FLUSHDB", "FLUSHALL"):
        nodes.ask_each(1, [*(("SET", key, 1) for key in keys), *named])
        cases.equal([nodes.ask(2, command), nodes.ask(3, "EXISTS", *keys), nodes.ask(1, "KEYS", "*"),
                     nodes.ask_each(1, [named[0], ("GET", "kept")])[1], nodes.ask(1, "SET", keys[0], 2, "NX")],
                    [b"OK", 0, [], b"1", b"OK"], f"{command} deletes strict and ordinary keys")
    cases.equal(nodes.ask_each(2, [named[0], ("FLUSHDB",), ("GET", "kept"), named[1], ("GR.BUCKET", "DROP", "all"),
                                   ("GET", "kept")]) + [nodes.patterns(3, "all")],
                [b"OK", b"OK", None, b"OK", b"OK", None, [b"*"]], "a strict bucket stays strict after a flush or drop")
