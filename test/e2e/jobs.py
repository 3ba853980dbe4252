"""Producers, workers and bank transfers that run beside faults, and the checks of what they leave behind."""
from __future__ import annotations

import collections
import contextlib
import itertools
import random
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import wait_until
from lib import Resp, RespError
from racing import Command, errors_in

ACCOUNTS = [f"account:{number}" for number in range(24)]
PAY = """
    if tonumber(redis.call('GET', KEYS[1]) or 0) - ARGV[1] < -100 then return 0 end
    redis.call('DECRBY', KEYS[1], ARGV[1])
    return redis.call('INCRBY', KEYS[2], ARGV[1])"""
WAIT_S, REPLY_S, PAUSE_S, QUEUES = 120, 5, 0.01, 3


class Connection(contextlib.AbstractContextManager["Connection"]):
    """Follows MOVED, and returns to its own node after a failure. It repeats no command that may have run."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.open: Resp | None = None

    def __exit__(self, *_: object) -> None:
        if self.open is not None:
            self.open.close()
        self.open = None

    def ask(self, *commands: Command) -> Any:
        """The last reply, or the first error."""
        try:
            self.open = self.open or Resp(self.port, timeout=REPLY_S)
            replies = self.open.ask_all(list(commands))
            error = next(iter(errors_in(replies)), None)
            if str(error).startswith("MOVED"):
                self.__exit__()
                self.open = Resp(int(str(error).rpartition(":")[2]), timeout=REPLY_S)
            return error or replies[-1]
        except OSError as failure:
            self.__exit__()
            return RespError(f"DISCONNECTED {failure}")

    def read(self, *words: Any) -> Any:
        """Repeats a read until it succeeds."""
        def attempt() -> list[Any]:
            return [] if isinstance(reply := self.ask(words), RespError) else [reply]
        return wait_until(attempt, WAIT_S, f"{words[0]} succeeds")[0]


class Jobs:
    """Each port has a producer, a worker and a payer. A worker moves each job to a list of its own, where it stays."""

    def __init__(self, ports: Sequence[int], tag: str = "") -> None:
        self.ports, self.over = ports, threading.Event()
        self.queues = [f"{tag}queue:{number}" for number in range(QUEUES)]
        self.lists = {port: f"{tag}taken:{port}" for port in ports}
        self.pushed: list[bytes] = []
        self.taken: list[bytes] = []
        self.transfers: list[int] = []
        self.errors: collections.Counter[str] = collections.Counter()

    def repeat(self, port: int, step: Callable[[Connection, random.Random, int], Any]) -> None:
        chance, turns = random.Random(f"{port} {step.__name__}"), itertools.count()
        with Connection(port) as connection:
            while not self.over.wait(chance.uniform(0, 2 * PAUSE_S)):
                if isinstance(reply := step(connection, chance, next(turns)), RespError):
                    self.errors[str(reply).split()[0]] += 1

    def push(self, connection: Connection, chance: random.Random, turn: int) -> Any:
        job = b"%d:%d" % (connection.port, turn)
        if isinstance(reply := connection.ask(("LPUSH", chance.choice(self.queues), job)), int):
            self.pushed.append(job)
        return reply

    def take(self, connection: Connection, chance: random.Random, _: int) -> Any:
        lists = chance.choice(self.queues), self.lists[connection.port]
        if isinstance(reply := connection.ask(("BLMOVE", *lists, "RIGHT", "LEFT", 0.1)), bytes):
            self.taken.append(reply)
        return reply

    def pay(self, connection: Connection, chance: random.Random, turn: int) -> Any:
        (payer, payee), amount = chance.sample(ACCOUNTS, 2), chance.randint(1, 30)
        block: list[Command] = [("MULTI",), ("DECRBY", payer, amount), ("INCRBY", payee, amount), ("EXEC",)]
        reply = connection.ask(*(block if turn % 2 else [("EVAL", PAY, 2, payer, payee, amount)]))
        if not isinstance(reply, RespError):
            self.transfers.append(amount)
        return reply

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        steps = list(itertools.product(self.ports, (self.push, self.take, self.pay)))
        with ThreadPoolExecutor(len(steps)) as pool:
            threads = [pool.submit(self.repeat, port, step) for port, step in steps]
            try:
                yield
            finally:
                self.over.set()
        for thread in threads:
            thread.result()

    def let_run(self, jobs: int = 100) -> None:
        wanted = len(self.taken) + jobs
        wait_until(lambda: len(self.taken) >= wanted, WAIT_S, "the workers get jobs")

    def outcome(self) -> dict[str, list[bytes]]:
        """Call it after the faults have ended. Each list should be empty."""
        with Connection(self.ports[0]) as connection:
            waiting, kept = ([job for key in keys for job in connection.read("LRANGE", key, 0, -1)]
                             for keys in (self.queues, self.lists.values()))
        return {"lost": sorted({*self.pushed} - {*waiting, *kept}),
                "handed out twice": repeated(self.taken),
                "stored twice": repeated(waiting + kept),
                "missing from their worker's list": sorted({*self.taken} - {*kept})}

    def balance(self) -> int:
        """The sum of all accounts."""
        with Connection(self.ports[0]) as connection:
            return sum(int(connection.read("GET", key) or 0) for key in ACCOUNTS)


def repeated(jobs: list[bytes]) -> list[bytes]:
    return [job for job, count in collections.Counter(jobs).items() if count > 1]
