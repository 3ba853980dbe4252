"""What the benchmarks share: servers, CPU time, rounds and tables.

Servers listen on loopback, keep their data under build/, and end with the benchmark. Importing this module puts
test/e2e and test/proof on the module path.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import platform
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, TypeVar

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "test" / folder) for folder in ("proof", "e2e")]
import lib  # noqa: E402
import proof  # noqa: E402
from preload import preloadable  # noqa: E402

MIB = 1 << 20
READY_S_MAX, IDLE_S_MAX = 60, 900
LIMITER = "local n=redis.call('INCR',KEYS[1]) if n==1 then redis.call('EXPIRE',KEYS[1],60) end return n"
Result = dict[str, Any]  # the figures of one measurement, by name
T = TypeVar("T")


# ---- setup -------------------------------------------------------------------------------------------


def prepare() -> None:
    """Builds bench/load, and moves temporary directories under build/: /tmp may be memory, where a sync is free."""
    lib.built("bench/load")
    tempfile.tempdir = proof.folder()


def positive(text: str) -> int:
    """An argparse type."""
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


def list_of(*choices: str) -> Callable[[str], list[str]]:
    """An argparse type for comma-separated choices."""
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(choices):
            raise argparse.ArgumentTypeError(f"choose from {', '.join(choices)}")
        return text.split(",")
    return parse


def picture_path(text: str) -> str:
    """An argparse type, so that a plot cannot fail at the end of a long run."""
    if shutil.which("gnuplot") is None:
        raise argparse.ArgumentTypeError("gnuplot is missing; `tools/install-deps figure` installs it")
    if not Path(text).parent.is_dir():
        raise argparse.ArgumentTypeError(f"the directory of {text} does not exist")
    return text


def wait_for(condition: Callable[[], object], what: str, seconds: float = READY_S_MAX, pause_s: float = 0.1) -> None:
    """Polls rarely enough not to be a load itself. A server that is not listening yet is asked again."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(ConnectionError):
            if condition():
                return
        time.sleep(pause_s)
    raise TimeoutError(f"still false after {seconds} s: {what}")


# ---- resources and rounds ----------------------------------------------------------------------------


def cpu_total_s(pids: Iterable[int]) -> float:
    return float(sum(map(proof.cpu_s, pids)))


def cpu_us_each(pids: Sequence[int], work: Callable[[], int]) -> float:
    """The CPU time of these processes per operation. `work` returns its number of operations."""
    before = cpu_total_s(pids)
    count = work()
    return 1e6 * (cpu_total_s(pids) - before) / count


def wait_until_idle(pids: Sequence[int], seconds: int = IDLE_S_MAX) -> None:
    """Keeps the compactions after a fill out of the next measurement."""
    def rest() -> int:
        time.sleep(1)
        return 1
    wait_for(lambda: cpu_us_each(pids, rest) < 35_000 * len(pids), "the servers are idle", seconds, 0)


def process_field(pid: int, file: str, name: str) -> int:
    """A number from /proc/PID/FILE; 0 if the field is absent, as for a process that has exited."""
    return sum(map(int, re.findall(rf"^{name}:\s+(\d+)", Path(f"/proc/{pid}/{file}").read_text(), re.M)))


def resident_bytes(pid: int, peak: bool = False) -> int:
    return 1024 * process_field(pid, "status", "VmHWM" if peak else "VmRSS")


def memory_budget_bytes(header_cache: int = 0) -> int:
    """`header_cache` or its default, the default `cache`, the largest memtables, and 64 MiB for everything else."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return (header_cache or memory // 8) + max(64 * MIB, memory // 64) + (256 + 64) * MIB


def elapsed_s(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def take_turns(rounds: int, subjects: Iterable[T], measure: Callable[[T, int], Result]) -> dict[T, list[Result]]:
    """Calls measure(subject, round) in turns, so that noise affects all alike."""
    results: dict[T, list[Result]] = {subject: [] for subject in subjects}
    for turn in range(rounds):
        for subject, each in results.items():
            each.append(measure(subject, turn))
    for number, (subject, each) in enumerate(results.items(), 1):
        if lib.TIMED and rounds > 1:
            print(f"# medians and ranges of {subject if isinstance(subject, (str, int)) else f'system {number}'}:", *(
                f"{name} {median:.4g} ({min(r[name] for r in each):.4g} to {max(r[name] for r in each):.4g});"
                for name, median in medians(each).items()))
    return results


def medians(results: list[Result]) -> Result:
    return {name: statistics.median(result[name] for result in results)
            for name, value in results[0].items() if isinstance(value, (int, float))}


def alternate(rounds: int, subjects: Iterable[T], measure: Callable[[T, int], Result]) -> dict[T, Result]:
    """Like take_turns, but returns the median of each number."""
    return {subject: medians(each) for subject, each in take_turns(rounds, subjects, measure).items()}


# ---- servers -----------------------------------------------------------------------------------------


def ask(port: int, *words: object) -> Any:
    with lib.Resp(port) as client:
        return client.ask(*words)


def metric(port: int, name: str) -> int:
    return int(lib.info(port)[name])


def admin(port: int, *words: str) -> str:
    """Runs a `gramme` command against a node, and returns its output."""
    done = lib.gramme(*words, "--at", f"127.0.0.1:{port}", timeout=None)
    if done.returncode != 0:
        raise RuntimeError(f"`gramme {' '.join(words)}` has failed: {done.stderr[-500:].strip()}")
    return str(done.stdout)


def settle(port: int, seconds: int) -> None:
    admin(port, "wait", "settled", "--timeout", f"{seconds}s")


class Gramme(lib.Demo):
    """A demo cluster with room for one more node. Its data is deleted after a successful `with` block."""

    def __init__(self, nodes: int = 3, options: Sequence[str] = (), settings: dict[str, str] | None = None,
                 program: str = lib.GRAMME) -> None:
        super().__init__(nodes, port_base=lib.free_port_base(nodes + 1), options=options, settings=settings,
                         program=program)
        self.ports: list[int] = [self.port(node + 1) for node in range(nodes)]

    def __exit__(self, failure: object, *_: object) -> None:
        super().__exit__(failure)
        if failure is None:
            shutil.rmtree(self.dir)

    def allow_anonymous(self) -> tuple[str, ...]:
        """For a cluster with TLS. Returns the options with which the load generator uses TLS."""
        admin(self.port(1), "acl", "setuser", "default", "on", "nopass", "--credentials", f"{self.dir}/credentials")
        return "--tls-ca", f"{self.dir}/n1/data/ca.pem"

    def slow_syncs(self, ms: int) -> None:
        """Call this before the cluster starts."""
        library, why = preloadable(str(HERE / "slow_sync.c"))
        if library is None:
            raise RuntimeError(f"slow_sync.c cannot be preloaded: {why}")
        self.settings |= {"LD_PRELOAD": library, "SLOW_SYNC_MS": str(ms)}

    def pid(self, node: int) -> int:
        return int(self.pids()[f"n{node}"])

    def kill(self, node: int) -> None:
        self.tell("kill", str(node))

    def members(self) -> list[int]:
        return list(range(1, self.nodes + 1))

    def stop_node(self, node: int) -> None:
        self.tell("stop", str(node))

    def wipe(self, node: int) -> None:
        shutil.rmtree(proof.data_of(self, node))

    def launch(self, node: int) -> None:
        self.tell("start", str(node))

    def settle(self, seconds: int) -> None:
        settle(self.port(1), seconds)

    def join(self, seconds: int) -> None:
        self.tell("add")
        self.change_ring("join", seconds)

    def leave(self, seconds: int) -> None:
        """Decommissions the node that has joined."""
        self.change_ring("leave", seconds)

    def change_ring(self, change: str, seconds: int) -> None:
        admin(self.port(1), "cluster", change, f"n{self.nodes + 1}")
        admin(self.port(1), "cluster", "commit")
        self.settle(seconds)

    def disk_bytes(self, node: int) -> int:
        total = 0
        for path in Path(proof.data_of(self, node)).rglob("*"):
            with contextlib.suppress(FileNotFoundError):  # a compaction has deleted it
                total += path.stat().st_blocks * 512
        return total


def redis_program() -> str:
    """Valkey, or else Redis; empty if there is neither. Debian's redis-tools has the server under another name."""
    return next(filter(None, map(shutil.which, ("valkey-server", "redis-server", "redis-check-rdb"))), "")


def redis_name() -> str:
    """The product and its version, such as `Valkey 9.1.0`."""
    text = subprocess.check_output(["redis-server", "--version"], executable=redis_program(), text=True)
    return f"{'Valkey' if 'valkey' in redis_program() else 'Redis'} {text.split('v=')[1].split()[0]}"


class Redis:
    """Valkey or Redis servers, numbered from 0. `fsync` is their `appendfsync`, or empty for no append-only file."""
    NODES_MAX = 10  # each also has a port for the cluster bus

    def __init__(self, fsync: str) -> None:
        self.dir, self.fsync = Path(lib.temporary_dir()), fsync
        self.base: int = lib.free_port_base(1, range(2 * self.NODES_MAX))
        self.ports = [self.base]  # for clients
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self: T) -> T:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        for node in self.processes:
            self.kill(node)
        if failure is None:
            shutil.rmtree(self.dir)

    def port(self, node: int) -> int:
        return self.base + node

    def pid(self, node: int) -> int:
        return self.processes[node].pid

    def kill(self, node: int) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def launch(self, node: int, *options: object) -> None:
        folder = self.dir / str(node)
        folder.mkdir(exist_ok=True)
        command = ["redis-server", "--bind", "127.0.0.1", "--port", self.port(node), "--dir", folder, "--save", "",
                   "--logfile", "log", "--appendonly", "yes" if self.fsync else "no",
                   "--appendfsync", self.fsync or "no", "--repl-diskless-sync-delay", 0, *options]
        self.processes[node] = subprocess.Popen(list(map(str, command)), executable=redis_program())
        wait_for(lambda: ask(self.port(node), "PING") == b"PONG", f"the server in {folder} answers", pause_s=0.02)


# ---- output ------------------------------------------------------------------------------------------


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


class Table:
    """A Markdown table that prints each row at once. `labels` are the text columns, with their widths."""

    def __init__(self, labels: dict[str, int], *figures: str) -> None:
        self.left = len(labels)
        self.widths = [max(len(name), labels.get(name, 7)) for name in (*labels, *figures)]
        print()
        self.row(*labels, *figures)
        self.row(*("-" * (width - 1) + "-:"[i >= self.left] for i, width in enumerate(self.widths)))

    def row(self, *cells: str | float) -> None:
        texts = (cell if isinstance(cell, str) else f"{cell:,}" if isinstance(cell, int) else number(cell)
                 for cell in cells)
        print("|", " | ".join(text.ljust(width) if i < self.left else text.rjust(width)
                              for i, (text, width) in enumerate(zip(texts, self.widths, strict=True))), "|", flush=True)


def plot(script: str, picture: str, rows: Iterable[Sequence[object]], **variables: str) -> None:
    """Runs bench/SCRIPT.gnuplot, whose variable `table` names a file with these rows, separated by tabs."""
    table = Path(lib.temporary_dir(), "table")
    table.write_text("".join("\t".join(map(str, row)) + "\n" for row in rows))
    assignments = "; ".join("{}='{}'".format(name, text.replace("'", "''"))
                            for name, text in {"table": str(table), "picture": picture, **variables}.items())
    subprocess.run(["gnuplot", "-e", f"set datafile separator tab; {assignments}", HERE / f"{script}.gnuplot"],
                   check=True)
    print(f"# the plot is in {picture}", flush=True)


@contextlib.contextmanager
def machine_notes(cases: lib.Cases) -> Iterator[None]:
    """Describes the machine before a benchmark, and its other load afterwards, when all servers have exited."""
    with tempfile.TemporaryFile(buffering=0) as file:
        def append() -> None:
            file.write(bytes(4096))
            os.fdatasync(file)
        sync_us = 1e6 * statistics.median(elapsed_s(append) for _ in range(100))
    models = re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text()) or [platform.machine()]
    filesystem = lib.run("df", "--output=fstype", tempfile.gettempdir()).stdout.split()[-1]
    cases.note(f"servers and load share {os.cpu_count()} cores ({models[0]}); Linux {platform.release()}; "
               f"a 4 KiB write with fdatasync takes {sync_us:.0f} µs on {filesystem}")
    ticks, own_s = proof.machine_ticks(), sum(os.times()[:4])
    yield
    spent = [after - before for before, after in zip(ticks, proof.machine_ticks())][:proof.STEAL + 1]
    others = max(0, sum(spent[:3]) - (sum(os.times()[:4]) - own_s) * proof.TICKS_PER_S)
    cases.note(f"other programs took {others / max(1, sum(spent)):.0%} of the cores, "
               f"and the hypervisor {spent[proof.STEAL] / max(1, sum(spent)):.0%}")
