"""Nodes on loopback that a suite starts one by one, as an operator does."""
from __future__ import annotations

import os
import subprocess
from pathlib import Path

from cluster import wait_until
from lib import GRAMME, Resp, free_port_base, gramme, temporary_dir
from server import Server


class Nodes:
    """Node i is named ni. All share one cluster file, which does not exist at first."""

    def __init__(self, count: int) -> None:
        self.dir = Path(temporary_dir())
        self.file = self.dir / "cluster"
        self.base = free_port_base(count)
        self.process: dict[int, Server] = {}

    def port(self, node: int) -> int:
        return int(self.base + 100 * (node - 1))

    def peer(self, node: int) -> str:
        return f"127.0.0.1:{self.port(node) + 11}"

    def data(self, node: int) -> Path:
        return self.dir / f"n{node}"

    def log(self, node: int) -> str:
        return (self.dir / f"n{node}.log").read_text()

    def settings(self, node: int) -> list[str]:
        return ["--name", f"n{node}", "--host", f"host{node}", "--data", str(self.data(node)),
                "--cluster", str(self.file), "--resp", f"127.0.0.1:{self.port(node)}", "--peer", self.peer(node)]

    def write_file(self, members: int, more: str = "") -> None:
        lines = [f"member = n{node} host{node} {self.peer(node)} 127.0.0.1:{self.port(node)}\n"
                 for node in range(1, members + 1)]
        self.file.touch(0o600)
        self.file.write_text(f"format = 1\ncluster = {os.urandom(16).hex()}\nsecret = {os.urandom(32).hex()}\n"
                             f"partitions = 16\n{more}{''.join(lines)}")

    def launch(self, node: int, *options: str) -> Server:
        self.process[node] = Server([GRAMME, "server", *self.settings(node), *options], self.dir / f"n{node}.log")
        return self.process[node]

    def start(self, *nodes: int) -> None:
        for process in [self.launch(node) for node in nodes]:
            process.wait_ready()

    def add(self, *nodes: int) -> None:
        """Starts nodes that join n1, and waits until n1 knows them."""
        for process in [self.launch(node, "--join", self.peer(1)) for node in nodes]:
            process.wait_ready()
        wait_until(lambda: all(f"n{node} " in self.must("cluster", "show") for node in nodes), 60, "n1 knows the nodes")

    def gramme(self, *words: str, node: int = 1) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = gramme(*words, "--at", f"127.0.0.1:{self.port(node)}")
        return done

    def must(self, *words: str, node: int = 1) -> str:
        done = self.gramme(*words, node=node)
        if done.returncode != 0:
            raise RuntimeError(f"gramme {' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def connect(self, node: int) -> Resp:
        return Resp(self.port(node))

    def close(self) -> None:
        for process in self.process.values():
            process.crash()
