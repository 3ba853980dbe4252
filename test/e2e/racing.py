"""Helpers for tests in which several clients use the same keys at the same time."""
from __future__ import annotations

import contextlib
import itertools
import random
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, TypeVar

from cluster import Cluster
from lib import LONG_TIMEOUTS, Resp, RespError, encode, on_busy_machine

Command = tuple[Any, ...]
Result = TypeVar("Result")
# With these settings, a node that a busy machine stalls remains the coordinator of its keys.
NO_FAILOVER = on_busy_machine({**LONG_TIMEOUTS, "GRAMME_FAILOVER_TIMEOUT": "30s"})


class DirectCluster(Cluster):
    """A cluster without the relay. Its links are as fast as loopback and cannot be delayed or cut."""

    def lane_port(self, origin: int, target: int) -> Any:
        return self.peer_port(target)

    def open_relay(self) -> None:
        pass


def delay_links(cluster: Any, chance: random.Random, most_ms: float = 5) -> None:
    """Gives each direction of each link a delay of its own, so that messages on different links overtake each other."""
    for way in itertools.permutations(cluster.nodes, 2):
        cluster.relay.set([way], "pass", chance.choice((0, chance.uniform(0, most_ms), most_ms)))


def errors_in(reply: Any) -> list[RespError]:
    if isinstance(reply, list):
        return [error for item in reply for error in errors_in(item)]
    return [reply] if isinstance(reply, RespError) else []


def checked(reply: Any) -> Any:
    """Returns the reply. Raises the first error that it contains."""
    for error in errors_in(reply):
        raise error
    return reply


class Client(Resp):
    """A connection whose methods raise on an error reply."""

    def call(self, *words: Any) -> Any:
        return checked(self.ask(*words))

    def pipeline(self, commands: Iterable[Command]) -> Any:
        return checked(self.ask_all(list(commands)))

    def block(self, *commands: Command) -> Any:
        """Runs the commands between MULTI and EXEC and returns the reply to EXEC."""
        return self.pipeline([("MULTI",), *commands, ("EXEC",)])[-1]

    def owners(self, key: str) -> list[int]:
        """The numbers of the key's owners, in the order of the preference list."""
        return [int(fields(owner)[b"node"][1:]) for owner in fields(self.call("GR.WHERE", key))[b"nodes"]]

    def keys_where(self, prefix: str, wanted: Callable[[list[int]], bool]) -> Iterator[str]:
        """Yields keys whose owners are as wanted."""
        for number in range(100_000):
            if wanted(self.owners(f"{prefix}:{number}")):
                yield f"{prefix}:{number}"


def fields(reply: list[Any]) -> dict[bytes, Any]:
    return dict(zip(reply[0::2], reply[1::2]))


@contextlib.contextmanager
def clients_of(cluster: Any, nodes: Iterable[int]) -> Iterator[list[Client]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Client(cluster.port(node))) for node in nodes]


def together(jobs: Sequence[Callable[[], Result]]) -> list[Result]:
    """Runs each job in a thread. Returns their results, or raises the first exception."""
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in [pool.submit(job) for job in jobs]]


def race(clients: Sequence[Client], commands: Sequence[Command], turn: int) -> Any:
    """Sends one command on each connection before it reads any reply. `turn` selects the first sender."""
    sends = [(client, encode(*command)) for client, command in zip(clients, commands)]
    first = turn % len(sends)
    for client, data in sends[first:] + sends[:first]:
        client.send(data)
    return checked([client.receive() for client in clients])
