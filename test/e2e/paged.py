"""Helpers for tests of keys that are too large to be read at once, and are therefore paged."""
from __future__ import annotations

import functools
import json
import threading
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from lib import Cases, RespError, gramme
from racing import Client, Command, checked, together

PAGED_ABOVE, WRITE_MAX, LIST_MAX = 10_000, 120_000, 1_200_000  # elements
SIZE = 12_000
WAIT_S, TTL_S = 120, 3600
COUNT = {"set": "SCARD", "hash": "HLEN", "zset": "ZCARD", "list": "LLEN"}


def name(number: int) -> bytes:
    return b"m%07d" % number


def names(numbers: Iterable[int]) -> list[bytes]:
    return [name(number) for number in numbers]


def addition(kind: str, key: str, numbers: Iterable[int]) -> Command:
    """The command that adds these elements. An element's number is also its value or score."""
    if kind == "hash":
        return ("HSET", key, *(word for number in numbers for word in (name(number), number)))
    if kind == "zset":
        return ("ZADD", key, *(word for number in numbers for word in (number, name(number))))
    return ("SADD" if kind == "set" else "RPUSH", key, *names(numbers))


def listing(kind: str, key: str) -> Command:
    """The command that returns the names of all elements."""
    commands: dict[str, Command] = {"set": ("SMEMBERS", key), "hash": ("HKEYS", key), "zset": ("ZRANGE", key, 0, -1),
                                    "list": ("LRANGE", key, 0, -1)}
    return commands[kind]


def read(client: Client, *commands: Command) -> Any:
    """The replies to reads, which are repeated while the cluster recovers from a fault."""
    return checked(client.read_all(list(commands), 1))


def rename(client: Client, source: str, destination: str) -> bool:
    """Repeats a RENAME after a failure, as client libraries do. False if the source does not exist."""
    reply = client.write_all([("RENAME", source, destination)])[0]
    if isinstance(reply, RespError) and "no such key" in str(reply):
        return False
    return bool(checked(reply) == b"OK")


def beside(work: Callable[[], Any], steps: Sequence[Callable[[int], Any]]) -> tuple[Any, list[Any]]:
    """Calls each step with 0, 1, 2 ... in a thread of its own, from before work() begins until after it has ended.

    Returns the result of work() and the results of all steps."""
    begun, ended = threading.Barrier(len(steps) + 1), threading.Event()

    def repeat(step: Callable[[int], Any]) -> list[Any]:
        try:
            results = [step(0)]
        finally:
            begun.wait()
        while not ended.is_set():
            results.append(step(len(results)))
        return [*results, step(len(results))]

    def lead() -> Any:
        try:
            begun.wait()
            return work()
        finally:
            ended.set()

    jobs: list[Callable[[], Any]] = [functools.partial(repeat, step) for step in steps]
    result, *lists = together([lead, *jobs])
    return result, [each for results in lists for each in results]


def replicas_agree(at: str, key: str) -> bool:
    done = gramme("key", "explain", key, "-o", "json", "--at", at)
    return done.returncode == 0 and len({replica.get("digest") for replica in json.loads(done.stdout)}) == 1


def broken_links(logs: str) -> int:
    return logs.count("link is down")


def peaks_mib(pids: Iterable[int]) -> list[int]:
    """The largest resident size of each process since the previous call."""
    peaks = []
    for pid in pids:
        with open(f"/proc/{pid}/status") as status, open(f"/proc/{pid}/clear_refs", "w") as reset:
            peaks += [int(line.split()[1]) >> 10 for line in status if line.startswith("VmHWM")]
            reset.write("5")
    return peaks


def verify_stores(cases: Cases, cluster: Any) -> None:
    """Stops all nodes and checks their stores."""
    for node in cluster.nodes:
        cluster.end(node)
    results = [gramme("verify", "--data", cluster.data[node], timeout=600) for node in cluster.nodes]
    cases.equal([done.stdout + done.stderr for done in results if done.returncode], [],
                "gramme verify accepts the store of every node")
