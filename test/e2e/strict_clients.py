"""What the tests of strict keys share: the property, the outcomes of errors, and clients beside planned operations."""
from __future__ import annotations

import collections
import contextlib
import random
import threading
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import wait_until
from lib import Cases, Resp, RespError, gramme, poll
from racing import Client, Command, errors_in

WAIT_S = 120
REFUSALS = ("TRYAGAIN", "NOTDONE", "BUSY", "LOADING")  # nothing was done, and a retry is safe
TAKE = "if redis.call('GET', KEYS[1]) == '1' then redis.call('SET', KEYS[1], 0) return 1 end return 0"


def prefix(reply: Any) -> str:
    """The first word of an error reply, and empty for any other reply."""
    return str(reply).split(" ")[0] if isinstance(reply, RespError) else ""


def admin(cluster: Any, node: int, *words: str) -> str:
    """Runs a `gramme` command against a node, and returns its output."""
    done = gramme(*words, "--at", cluster.at(node), timeout=2 * WAIT_S)
    if done.returncode != 0:
        raise RuntimeError(f"`gramme {' '.join(words)}` has failed at n{node}: {done.stderr[-500:]}")
    return str(done.stdout)


def settle(cluster: Any, node: int = 1) -> None:
    admin(cluster, node, "wait", "settled", "--timeout", f"{WAIT_S}s")


def make_strict(cluster: Any, pattern: str = "true") -> None:
    """The property is refused until the nodes of a new cluster have found each other."""
    settle(cluster)
    with Resp(cluster.port(1), timeout=WAIT_S) as connection:
        reply = answer(connection, ("GR.BUCKET", "SET", "default", "strict", pattern))
    if reply != b"OK":
        raise RuntimeError(f"the bucket does not become strict: {reply}")


def answer(connection: Resp, *commands: Command) -> Any:
    """Repeats commands until the last reply is no temporary or indeterminate error, and returns that reply."""
    reply = None

    def is_answered() -> bool:
        nonlocal reply
        reply = connection.ask_all(list(commands))[-1]
        return prefix(reply) not in (*REFUSALS, "INCOMPLETE")

    poll(is_answered, WAIT_S)
    return reply


class Traffic:
    """Two clients of each node share locks, tokens and counters during a `with` block. They repeat no request."""
    TAGS, CLIENTS_PER_NODE, STEP = 200, 2, 200

    def __init__(self, cluster: Any, nodes: Iterable[int], name: str) -> None:
        self.cluster, self.name, self.over = cluster, name, threading.Event()
        self.in_use = {(node, number): threading.Lock() for node in nodes for number in range(self.CLIENTS_PER_NODE)}
        self.clients: dict[tuple[int, int], Client] = {}
        self.errors: list[str] = []  # one for each request, empty if it has succeeded
        self.reported = 0
        self.counts: dict[str, list[int]] = collections.defaultdict(list)

    def __enter__(self) -> Traffic:
        self.pool = ThreadPoolExecutor(len(self.in_use))
        self.workers = [self.pool.submit(self.work, place) for place in self.in_use]
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.pool.shutdown()
        for client in self.clients.values():
            client.close()
        for worker in self.workers:
            worker.result()

    def work(self, place: tuple[int, int]) -> None:
        chance = random.Random(str(place))
        while not self.over.wait(chance.uniform(0, 0.005)):
            tag = f"{self.name}:{{{chance.randrange(self.TAGS)}}}"
            lock, count = f"{tag}:lock", f"{tag}:count"
            requests: list[list[Command]] = [
                [("SET", lock, 1, "NX")], [("SET", lock, 1)], [("GET", lock)], [("GETDEL", lock)], [("INCR", count)],
                [("EVAL", TAKE, 1, lock)], [("MULTI",), ("INCR", f"{tag}:a"), ("DECR", f"{tag}:b"), ("EXEC",)]]
            commands = chance.choice(requests)
            with self.in_use[place]:
                if place not in self.clients:
                    self.clients[place] = Client(self.cluster.port(place[0]))
                replies = self.clients[place].ask_all(commands)
            if errors := errors_in(replies):
                self.errors.append(f"{commands[-1]} through n{place[0]}: {errors[0]}")
                continue
            self.errors.append("")
            if commands[0][0] == "INCR":
                self.counts[count].append(replies[0])

    def let_run(self) -> None:
        wanted = len(self.errors) + self.STEP
        wait_until(lambda: len(self.errors) >= wanted or any(each.done() for each in self.workers), WAIT_S,
                   "the requests go on")

    @contextlib.contextmanager
    def without(self, node: int) -> Iterator[None]:
        """As behind a load balancer, the node gets no new requests."""
        with contextlib.ExitStack() as stack:
            for place in (place for place in self.in_use if place[0] == node):
                stack.enter_context(self.in_use[place])
                if client := self.clients.pop(place, None):
                    client.close()
            yield

    def check_no_error(self, cases: Cases, what: str) -> None:
        """One case for the requests since the last call."""
        self.let_run()
        recent = self.errors[self.reported:]
        self.reported += len(recent)
        failed = list(filter(None, recent))
        cases.ok(len(recent) >= self.STEP and not failed, f"{what}: none of {len(recent):,} strict requests fails",
                 "\n".join([f"{len(failed)} have failed", *failed]))

    def check_counts(self, cases: Cases) -> None:
        """Call this after the `with` block."""
        wrong = {key: counts for key, counts in self.counts.items()
                 if sorted(counts) != list(range(1, len(counts) + 1))}
        cases.ok(self.counts and not wrong, "no counter has repeated or skipped a number", wrong)


def rolling_restart(demo: Any, traffic: Traffic) -> None:
    for node in range(1, demo.nodes + 1):
        traffic.let_run()
        with traffic.without(node):
            demo.tell("stop", str(node))
            traffic.let_run()
            demo.tell("start", str(node))
        settle(demo)
