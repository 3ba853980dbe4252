"""The cluster of the suite `strict`, and what its parts share."""
from __future__ import annotations

import subprocess
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from cluster import Cluster
from lib import GRAMME, Resp, RespError, on_busy_machine, run
from web import Web

HTTP_OFFSET, CLUSTER_OFFSET = -9, 1  # from a node's Redis port
PARTITIONS = 16
# Several cases wait for a refusal, so these are shorter than in other suites.
TIMEOUTS = on_busy_machine({"GRAMME_READ_TIMEOUT": "5s", "GRAMME_WRITE_TIMEOUT": "5s", "GRAMME_FAILOVER_TIMEOUT": "2s"})
LIMIT = "at most 2 MiB"


class Nodes(Cluster):  # type: ignore[misc]
    """Its nodes have all three client ports."""

    def __init__(self, nodes: int = 3, options: Sequence[str] = ()) -> None:
        super().__init__(nodes, min(nodes, 3), min(nodes, 2), min(nodes, 2), PARTITIONS, options, timeouts=TIMEOUTS)
        self.own_options = {node: ["--http", f"127.0.0.1:{self.port(node) + HTTP_OFFSET}",
                                   "--resp-cluster", f"127.0.0.1:{self.port(node) + CLUSTER_OFFSET}"]
                            for node in self.nodes}

    def ask(self, node: int, *words: Any) -> Any:
        """An error is returned as its text."""
        return self.ask_each(node, [words])[0]

    def ask_each(self, node: int, commands: Sequence[Sequence[Any]]) -> list[Any]:
        with Resp(self.port(node)) as resp:
            return [text_of(resp.ask(*words)) for words in commands]

    def read(self, node: int, commands: Sequence[Sequence[Any]]) -> list[Any]:
        """Repeats what is refused for a temporary reason."""
        with Resp(self.port(node)) as resp:
            return [text_of(reply) for reply in resp.read_all(commands)]

    def web(self, node: int = 1) -> Web:
        return Web(self.port(node) + HTTP_OFFSET)

    def gramme(self, *words: str, node: int = 1) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = run(GRAMME, *words, "--at", self.at(node))
        return done

    def patterns(self, node: int, bucket: str = "default") -> list[bytes] | None:
        reply = self.ask(node, "GR.BUCKET", "GET", bucket)
        return dict(zip(reply[::2], reply[1::2])).get(b"strict")

    def is_strict(self, node: int, key: str) -> bool:
        """Tests a key with that prefix. Only a strict key keeps no siblings."""
        probe = key + ":probe"
        replies = self.read(node, [("GR.PUT", probe, "", "a")]) + self.read(node, [("GR.PUT", probe, "", "b")])
        values = self.read(node, [("GR.GET", probe)])[0][1]
        self.read(node, [("DEL", probe)])
        return not any(isinstance(reply, RespError) for reply in replies) and values == [b"b"]


def text_of(reply: Any) -> Any:
    return str(reply) if isinstance(reply, RespError) else reply


def in_parallel(count: int, work: Callable[[int], Any]) -> list[Any]:
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))
