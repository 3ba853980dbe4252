"""Command sequences that applications send, raced on a healthy cluster.

Each function takes a Scene. It does a fixed amount of work, which `scale` multiplies.
"""
from __future__ import annotations

import dataclasses
import functools
import itertools
import threading
import time
from collections.abc import Callable
from typing import Any

from lib import Cases, RespError
from racing import Client, Command, checked, clients_of, race, together

LIMITER = """
    local used = redis.call('INCR', KEYS[1])
    if used == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
    return used"""
HOUR_MS = 3_600_000
NO_TTL = -1


@dataclasses.dataclass
class Scene:
    cases: Cases
    cluster: Any
    name: str
    scale: int

    def equal(self, got: Any, wanted: Any, what: str) -> None:
        self.cases.equal(got, wanted, f"{self.name}: {what}")


def total(*values: bytes | None) -> int:
    return sum(int(value or 0) for value in values)


def take_renamed(job: Client, key: str) -> int:
    reply = job.ask("RENAME", key, f"{key}:work")
    if isinstance(reply, RespError) and "no such key" in str(reply):
        return 0
    checked(reply)
    return int(job.call("SCARD", f"{key}:work"))


def read_and_clear(scene: Scene) -> None:
    """A job empties a buffer again and again while three clients fill it."""
    additions: dict[str, Callable[[str, str], Command]] = {
        "set": lambda key, item: ("SADD", key, item),
        "hash": lambda key, item: ("HSET", key, item, 1),
        "field": lambda key, _: ("HINCRBY", key, "hits", 1),
        "counter": lambda key, _: ("INCR", key),
    }
    script = "local old = redis.call(ARGV[1], KEYS[1], unpack(ARGV, 3)) " \
             "redis.call(ARGV[2], KEYS[1], unpack(ARGV, 3)) return old"
    jobs: list[tuple[str, str, Callable[[Client, str], int]]] = [
        ("a block of SMEMBERS and DEL", "set", lambda job, key: len(job.block(("SMEMBERS", key), ("DEL", key))[0])),
        ("a block of HLEN and UNLINK", "hash", lambda job, key: total(job.block(("HLEN", key), ("UNLINK", key))[0])),
        ("a block of HVALS and DEL", "field", lambda job, key: total(*job.block(("HVALS", key), ("DEL", key))[0])),
        ("a block of GET and DEL", "counter", lambda job, key: total(job.block(("GET", key), ("DEL", key))[0])),
        ("a block of GET and SET", "counter", lambda job, key: total(job.block(("GET", key), ("SET", key, 0))[0])),
        ("a script of HVALS and DEL", "field",
         lambda job, key: total(*job.call("EVAL", script, 1, key, "HVALS", "DEL"))),
        ("a script of HGET and HDEL", "field",
         lambda job, key: total(job.call("EVAL", script, 1, key, "HGET", "HDEL", "hits"))),
        ("RENAME", "set", take_renamed),
        ("SPOP", "set", lambda job, key: len(job.call("SPOP", key, 1000))),
        ("GETSET", "counter", lambda job, key: total(job.call("GETSET", key, 0))),
        ("GETDEL", "counter", lambda job, key: total(job.call("GETDEL", key))),
    ]
    each = 15 * scene.scale

    def fill(client: Client, kind: str, key: str, finished: list[Client]) -> None:
        try:
            for number in range(each):
                client.call(*additions[kind](key, f"{client.port}:{number}"))
        finally:
            finished.append(client)

    def drain(take: Callable[[], int], finished: list[Client]) -> int:
        taken = 0
        while len(finished) < 3:
            taken += take()
        return taken + take()

    with clients_of(scene.cluster, (1, 1, 2, 3)) as (job, *fillers):
        for name, kind, take in jobs:
            key = f"buffer:{name}"
            finished: list[Client] = []
            work: list[Callable[[], Any]] = [functools.partial(drain, functools.partial(take, job, key), finished)]
            work += [functools.partial(fill, client, kind, key, finished) for client in fillers]
            scene.equal(together(work)[0], 3 * each, f"{name} takes each addition exactly once")


def limiter_window_end(scene: Scene) -> None:
    """One client calls a rate limiter without a pause, so that windows end while it runs."""
    window_ms = 10
    create = "redis.call('SET', KEYS[1], 0, 'NX', 'PX', ARGV[1]) return redis.call('INCR', KEYS[1])"
    look = """
        if redis.call('EXISTS', KEYS[1]) == 1 then
            for _ = 1, 3 do redis.call('INCR', KEYS[2]) end
            return redis.call('INCR', KEYS[1])
        end
        redis.call('PSETEX', KEYS[1], ARGV[1], 1)
        return 1"""
    with Client(scene.cluster.port(1)) as client:
        limiters: dict[str, Callable[[str], Any]] = {
            "a script of SET NX and INCR": lambda key: client.call("EVAL", create, 1, key, window_ms),
            "a script of EXISTS and INCR": lambda key: client.call("EVAL", look, 2, key, "calls", window_ms),
            "a script of INCR and PEXPIRE": lambda key: client.call("EVAL", LIMITER, 1, key, window_ms),
            "a block of SET NX and INCR":
                lambda key: client.block(("SET", key, 0, "NX", "PX", window_ms), ("INCR", key))[1],
        }
        for name, limiter in limiters.items():
            keys = [f"window:{name}:{number}" for number in range(10 * scene.scale)]
            for key in keys:
                limiter(key)
                # A counter that has lost its TTL never returns to 1.
                while (used := limiter(key)) != 1 and (used % 20 or client.call("PTTL", key) != NO_TTL):
                    pass
            scene.equal(client.pipeline(("PTTL", key) for key in keys).count(NO_TTL), 0,
                        f"{name} leaves no counter without a TTL at the end of a window")


def limiter_reset(scene: Scene) -> None:
    for node in (1, 2):
        with clients_of(scene.cluster, (1, node)) as clients:
            outcomes = set()
            for turn in range(20 * scene.scale):
                key = f"logins:{node}:{turn}"
                request = ("EVAL", LIMITER, 1, key, HOUR_MS)
                clients[0].pipeline([request, request])
                used, deleted = race(clients, [request, ("DEL", key)], turn)
                value, ttl = clients[0].pipeline([("GET", key), ("PTTL", key)])
                outcomes.add((used, deleted, value, min(ttl, 1)))
            scene.equal(outcomes - {(3, 1, None, -2), (1, 1, b"1", 1)}, set(),
                        f"a limiter that races with DEL through n{node} is gone or has a TTL")


def one_winner(scene: Scene) -> None:
    # The command that prepares the key, the claim, and the winner's reply. KEY and OWN are placeholders.
    claims: list[tuple[str, str, Any]] = [
        ("", "SET KEY OWN NX EX 3600", b"OK"), ("", "SETNX KEY OWN", 1), ("", "HSETNX KEY holder OWN", 1),
        ("", "HSET KEY holder OWN", 1), ("", "SADD KEY prize", 1), ("", "INCR KEY", 1), ("", "HINCRBY KEY n 1", 1),
        ("", "MSETNX OWN 1 KEY 1", 1),
        ("SET KEY prize", "GETDEL KEY", b"prize"), ("SET KEY prize", "GETSET KEY OWN", b"prize"),
        ("SET KEY prize", "SET KEY OWN GET", b"prize"), ("SET KEY prize", "DEL KEY", 1),
        ("SET KEY prize", "EXPIRE KEY 3600 NX", 1), ("SETEX KEY 3600 prize", "PERSIST KEY", 1),
        ("SADD KEY prize", "SPOP KEY", b"prize"), ("SADD KEY prize", "SREM KEY prize", 1),
        ("SADD KEY prize", "SMOVE KEY OWN prize", 1), ("HSET KEY prize 1", "HDEL KEY prize", 1),
        ("SET OWN 1", "RENAMENX OWN KEY", 1), ("SET OWN 1", "COPY OWN KEY", 1),
    ]

    def commands(template: str, key: str) -> list[Command]:
        return [tuple({"KEY": key, "OWN": f"{key}:{own}"}.get(word, word) for word in template.split())
                for own in range(3)]

    for nodes in ((1, 2, 3), (1, 1, 1)):
        with clients_of(scene.cluster, nodes) as clients:
            wrong = {}
            for before, claim, won in claims:
                keys = [f"claim:{nodes}:{claim}:{turn}" for turn in range(4 * scene.scale)]
                if before:
                    clients[0].pipeline({command for key in keys for command in commands(before, key)})
                for turn, key in enumerate(keys):
                    replies = race(clients, commands(claim, key), turn)
                    if replies.count(won) != 1:
                        wrong[claim] = replies
            scene.equal(wrong, {}, f"each of {len(claims)} commands has one winner when raced through nodes {nodes}")


def add_watched(client: Client, key: str) -> bool:
    value = client.pipeline([("WATCH", key), ("GET", key)])[1]
    return client.block(("SET", key, int(value) + 1)) is not None


def add_locked(client: Client, key: str) -> bool:
    if not client.call("SET", f"{key}:mutex", 1, "NX", "PX", HOUR_MS):
        return False
    client.call("SET", key, int(client.call("GET", key)) + 1)
    client.call("DEL", f"{key}:mutex")
    return True


def add_scripted(client: Client, key: str) -> bool:
    return bool(client.call("EVAL", "return redis.call('SET', KEYS[1], 1 + redis.call('GET', KEYS[1]))", 1, key))


def guarded_updates(scene: Scene) -> None:
    each = 8 * scene.scale

    def work(add: Callable[[Client, str], bool], client: Client, key: str) -> None:
        done, deadline = 0, time.monotonic() + 120
        while done < each:
            done += add(client, key)
            if time.monotonic() > deadline:
                raise TimeoutError(f"only {done} of {each} updates of {key} have succeeded")

    for nodes in ((1, 2, 3), (1, 1, 1)):
        with clients_of(scene.cluster, nodes) as clients:
            for name, add in (("WATCH", add_watched), ("a SET NX lock", add_locked), ("a script", add_scripted)):
                key = f"balance:{nodes}:{name}"
                clients[0].call("SET", key, 0)
                together([functools.partial(work, add, client, key) for client in clients])
                scene.equal(int(clients[0].call("GET", key)), 3 * each, f"{name} loses no update through nodes {nodes}")


def increment_after_write(scene: Scene) -> None:
    """The coordinator of an increment need not be among the replicas that acknowledged the write before it."""
    def work(first: int, second: int) -> list[Any]:
        wrong = []
        with clients_of(scene.cluster, (first, second)) as (writer, counter):
            for turn in range(5 * scene.scale):
                key = f"visits:{first}:{second}:{turn}"
                for write, wanted in ((("SET", key, 40), 41), (("DEL", key), 1), (("SET", key, 7), 8)):
                    writer.call(*write)
                    got = counter.call("INCR", key), total(writer.call("GET", key))
                    if got != (wanted, wanted):
                        wrong.append((write, got))
        return wrong

    results = together([functools.partial(work, *pair) for pair in itertools.permutations((1, 2, 3), 2)])
    scene.equal(sum(results, [])[:5], [], "INCR continues from a SET or DEL that another node has acknowledged")


def pipeline_order(scene: Scene) -> None:
    """A writer pipelines a document and a pointer to it."""
    text, count = b"x" * 2000, 25 * scene.scale

    def write(client: Client, put: Command, finished: threading.Event) -> list[int]:
        try:
            for number in range(count):
                client.pipeline([(put[0], f"{put[0]}:page:{number}", *put[1:], text),
                                 ("SET", f"{put[0]}:newest", number)])
        finally:
            finished.set()
        return []

    def follow(client: Client, put: Command, get: str, finished: threading.Event) -> list[int]:
        dangling, last = [], False
        while not last:
            last = finished.is_set()
            number = client.call("GET", f"{put[0]}:newest")
            if last and total(number) != count - 1:
                raise AssertionError(f"the last pointer is {number!r}")
            if number and client.call(get, f"{put[0]}:page:{int(number)}", *put[1:]) != text:
                dangling.append(int(number))
        return dangling

    with clients_of(scene.cluster, (1, 1, 2, 3)) as (writer, *readers):
        for put, get in ((("SET",), "GET"), (("HSET", "body"), "HGET")):
            finished = threading.Event()
            results = together([functools.partial(write, writer, put, finished),
                                *(functools.partial(follow, reader, put, get, finished) for reader in readers)])
            scene.equal(sum(results, []), [], f"a reader that sees the pointer finds the document of {put[0]}")


def count_existing(client: Client, keys: list[str]) -> int:
    return sum(client.call("EXISTS", *keys[at:at + 200]) for at in range(0, len(keys), 200))


def long_scripts(scene: Scene, stored: int, tagged: int, limit_s: float | None) -> None:
    """Cache libraries invalidate a group of keys with one script. `limit_s` is their client timeout."""
    by_pattern = """
        local deleted, page = 0, {'0'}
        repeat
            page = redis.call('SCAN', page[1], 'MATCH', ARGV[1])
            for i = 1, #page[2] do deleted = deleted + redis.call('DEL', page[2][i]) end
        until page[1] == '0'
        return deleted"""
    by_tag = """
        local deleted, keys = 0, redis.call('SMEMBERS', KEYS[1])
        for i = 1, #keys do deleted = deleted + redis.call('DEL', keys[i]) end
        return deleted"""
    with Client(scene.cluster.port(1), timeout=300) as client:
        kept, matching, members = ([f"{prefix}:{number}" for number in range(count)]
                                   for prefix, count in (("kept", stored), ("stale", 100), ("tagged", tagged)))
        client.pipeline(("SET", key, "cached") for key in kept + matching + members)
        client.pipeline(("SADD", "tag", *members[at:at + 500]) for at in range(0, tagged, 500))
        for name, keys, words in ((f"100 keys that SCAN finds among {stored}", matching, (by_pattern, 0, "stale:*")),
                                  (f"the {tagged} keys that a set names", members, (by_tag, 1, "tag"))):
            began = time.monotonic()
            reply = client.ask("EVAL", *words)
            took = time.monotonic() - began
            scene.equal((reply, count_existing(client, keys)), (len(keys), 0), f"a script deletes {name}")
            if limit_s:
                scene.cases.timed(took < limit_s, f"{scene.name}: in {took:.1f} s, less than {limit_s} s")
        scene.equal(count_existing(client, kept), stored, "the scripts delete no other key")


RACES = (read_and_clear, limiter_window_end, limiter_reset, one_winner, guarded_updates, increment_after_write)
