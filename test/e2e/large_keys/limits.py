"""Size limits apply to the result of a transaction, and stored values count before they are loaded."""
from typing import Any

from lib import PROOF, Cases
from paged import LIST_MAX, PAGED_ABOVE, WRITE_MAX, addition, broken_links, name, names
from racing import Client, clients_of

LIST_ERROR = "list is limited to 1,200,000 elements"
PUSH_AND_TRIM = "local n = redis.call('LPUSH', KEYS[1], ARGV[1]) redis.call('LTRIM', KEYS[1], 0, ARGV[2]) return n"
MOVE = """
    local jobs = redis.call('LRANGE', KEYS[1], 0, -1)
    redis.call('DEL', KEYS[1])
    return redis.call('RPUSH', KEYS[2], unpack(jobs))"""
FIELDS, READ_MIB_MAX = 72, 64


def push_and_trim(cases: Cases, clients: list[Client], key: str, cap: int) -> None:
    """The list is full, and has the elements 0 to cap - 1."""
    replies = [clients[0].block(("LPUSH", key, "first"), ("LTRIM", key, 0, cap - 1))[0],
               clients[1].call("EVAL", PUSH_AND_TRIM, 1, key, "second", cap - 1)]
    cases.equal(replies + clients[2].pipeline([("LLEN", key), ("LRANGE", key, 0, 2), ("LINDEX", key, -1)]),
                [cap + 1, cap + 1, cap, [b"second", b"first", name(0)], name(cap - 3)],
                f"a log capped at {cap} takes new entries from a block and from a script")


def capped_log(cases: Cases, cluster: Any) -> None:
    with clients_of(cluster, (1, 2, 3)) as clients:
        clients[0].call(*addition("list", "log", range(PAGED_ABOVE)))
        push_and_trim(cases, clients, "log", PAGED_ABOVE)


def full_list(cases: Cases, cluster: Any) -> None:
    """Filling the list takes a minute, so only the proof does it."""
    length = LIST_MAX if PROOF else WRITE_MAX
    with clients_of(cluster, (1, 2, 3)) as clients:
        client = clients[0]
        for first in range(0, length, WRITE_MAX):
            client.call(*addition("list", "queue", range(first, first + WRITE_MAX)))
        client.call(*addition("list", "delayed", range(3)))
        attempts: dict[str, list[tuple[Any, ...]]] = {
            "a command": [("RPUSH", "queue", "more")],
            "a script": [("EVAL", MOVE, 2, "delayed", "queue")],
            "a block": [("MULTI",), ("DEL", "delayed"), ("RPUSH", "queue", "more"), ("EXEC",)]} if PROOF else {}
        attempts["a block with one long push"] = [
            ("MULTI",), ("DEL", "delayed"), addition("list", "queue", range(LIST_MAX - length + 1)), ("EXEC",)]
        for what, commands in attempts.items():
            reply = client.ask_all(commands)[-1]
            cases.ok(isinstance(reply, Exception) and LIST_ERROR in str(reply),
                     f"{what} that exceeds the list limit returns the limit's error", reply)
            cases.equal(clients[1].pipeline([("LLEN", "queue"), ("LRANGE", "delayed", 0, -1)]),
                        [length, names(range(3))], "a transaction that exceeds the list limit commits nothing")
        push_and_trim(cases, clients, "queue", length)


def large_fields(cases: Cases, cluster: Any) -> None:
    """A short command names fields whose values are larger together than one read may be.

    The block cache can grow by as much as these values, so only the proof, with a small cache, checks the memory."""
    value = b"x" * 2**20
    with Client(cluster.port(1)) as client:
        for field in range(FIELDS):
            client.call("HSET", "reports", field, value)
        links = broken_links(cluster.logs(10**6))
        reply = client.ask("HMGET", "reports", *range(FIELDS))
        cases.ok(isinstance(reply, Exception) and f"exceed {READ_MIB_MAX} MiB" in str(reply),
                 f"HMGET of {FIELDS} MiB is refused", repr(reply)[:200])
        cases.equal(client.ask("HDEL", "reports", *range(2, FIELDS), "absent"), FIELDS - 2,
                    f"HDEL of {FIELDS - 2} MiB succeeds")
        cases.ok(client.call("HMGET", "reports", 0, 1, 2) == [value, value, None],
                 "a large HDEL keeps the fields that it does not name")
        cases.equal(broken_links(cluster.logs(10**6)), links, "no link has gone down")
        client.call("DEL", "reports")
