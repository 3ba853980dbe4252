"""Makes one node slow for the duration of a `with` block."""
from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lib import temporary_dir
from preload import preloadable

KINDS = ("reads", "syncs", "link in", "link out", "starved")
PERIOD_S = 0.5  # of a starved node


class SlowDisks:
    """Start the nodes with `variables` in their environment. These are empty if the library cannot be preloaded."""

    def __init__(self) -> None:
        library, self.why_not = preloadable(str(Path(__file__).with_name("slow_disk.c")))
        self.dir = temporary_dir()
        self.variables = {"LD_PRELOAD": library, "SLOW_DISK_DIR": self.dir} if library else {}

    @contextlib.contextmanager
    def slow(self, pid: int, kind: str) -> Iterator[None]:
        """`kind` is reads or syncs. Each then takes 400 ms."""
        flag = Path(self.dir, f"{pid}.{kind}")
        flag.touch()
        try:
            yield
        finally:
            flag.unlink()


@contextlib.contextmanager
def starved(pid: int) -> Iterator[None]:
    """The process runs for a tenth of the time."""
    ended = threading.Event()

    def interrupt() -> None:
        while not ended.is_set():
            os.kill(pid, signal.SIGSTOP)
            ended.wait(0.9 * PERIOD_S)
            os.kill(pid, signal.SIGCONT)
            ended.wait(0.1 * PERIOD_S)

    thread = threading.Thread(target=interrupt)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def narrow(cluster: Any, node: int, is_inbound: bool, bytes_per_s: int) -> Iterator[None]:
    """Each link of the node carries that much in one direction."""
    ways = [(other, node) if is_inbound else (node, other) for other in cluster.nodes if other != node]
    cluster.relay.tell([f"rate {a} {b} {bytes_per_s}" for a, b in ways])
    try:
        yield
    finally:
        cluster.relay.tell([f"rate {a} {b} 0" for a, b in ways])


def slow(cluster: Any, disks: SlowDisks, node: int, kind: str,
         bytes_per_s: int) -> contextlib.AbstractContextManager[None]:
    """`kind` is one of KINDS, and `bytes_per_s` is the rate of a narrow link."""
    pid = cluster.process[node].pid
    if kind.startswith("link"):
        return narrow(cluster, node, kind == "link in", bytes_per_s)
    return starved(pid) if kind == "starved" else disks.slow(pid, kind)
