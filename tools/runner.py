"""Runs the parts of a test plan in parallel and counts their cases. tools/parts.py lists the tests.

A part is one command. It fails if it reports a failed case, crashes, times out or reports no case.
A sanitized part also fails if any of its processes writes a sanitizer report.
It runs in its own process group, which is killed when the part ends, so no process outlives it.
Its CPU time includes the processes that it did not wait for, such as nodes that it killed on exit.
A failed part is never retried. Its output and the logs of its nodes stay under build/log/failed.
"""
from __future__ import annotations

import collections
import contextlib
import ctypes
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable, Iterable, NamedTuple

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
CLOSING = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
OUTPUT_SHOWN_MAX = 200_000  # characters of a failed part; the rest stays in its log
SLOWEST_SHOWN = 8
CLEANUP_S_MAX = 20  # for an interrupted part to remove its data
PR_SET_CHILD_SUBREAPER = 36
# With autogroups, Linux schedules whole sessions, so the session needs the nice value too.
LOW_PRIORITY = ["sh", "-c", '{ echo 10 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 10 "$@"', "sh"]


class Counts(NamedTuple):
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed" + (f", {self.skipped} skipped" if self.skipped else "")


def total_of(counts: Iterable[Counts]) -> Counts:
    return Counts(*map(sum, zip(*counts)))


def count_exit_code(code: int, _output: str) -> Counts:
    """One case, for a command that succeeds or fails as a whole."""
    return Counts(passed=int(code == 0), failed=int(code != 0))


def count_closing_line(_code: int, output: str) -> Counts:
    lines = CLOSING.findall(output)
    return Counts(*(int(number or 0) for number in lines[-1])) if lines else Counts()


def count_tap(_code: int, output: str) -> Counts:
    """The cases of TAP output. A missing or unmet plan is one more failure."""
    # The skip() of cmocka 1.1.5 prints "not ok", so it counts as a failure.
    failed = len(re.findall(r"^not ok\b", output, re.M))
    good = re.findall(r"^ok\b(.*)", output, re.M)
    skipped = sum(bool(re.search(r"#\s*skip", rest, re.I)) for rest in good)
    plans = [int(number) for number in re.findall(r"^1\.\.(\d+)\s*(?:#.*)?$", output, re.M)]
    if not plans or sum(plans) != len(good) + failed:
        return Counts(len(good) - skipped, failed + 1, skipped)
    return Counts(len(good) - skipped, failed, skipped or int(sum(plans) == 0 and "skip" in output.lower()))


@dataclass(eq=False)
class Part:
    name: str
    command: list[str]
    limit_s: float
    count: Callable[[int, str], Counts] = count_closing_line
    queue: str = "cpu"
    needs: list[Part] = field(default_factory=list)  # these must pass first
    env: dict[str, str] = field(default_factory=dict)
    cwd: str = ROOT
    low_priority: bool = False
    alone: bool = False  # no other part runs at the same time
    sanitized: bool = False
    category: str = "other"  # the summary adds up CPU time by category


class Result(NamedTuple):
    counts: Counts
    seconds: float = 0.0
    cpu_seconds: float = 0.0
    output: str = ""


def abridge(case: str) -> str:
    """The first and the last lines of a failed case. A traceback ends with its cause."""
    lines = case.splitlines()
    return case if len(lines) <= 13 else "\n".join([*lines[:8], "    ...", *lines[-4:]])


def sanitizer_options(folder: str) -> dict[str, str]:
    """The reports go to files, because a suite can pass although one of its nodes has died."""
    options = f"log_path={folder}/report:handle_abort=1"
    if not shutil.which("llvm-symbolizer-14") and not shutil.which("llvm-symbolizer"):
        options += ":external_symbolizer_path=/usr/bin/addr2line"
    return {"ASAN_OPTIONS": options, "UBSAN_OPTIONS": f"{options}:print_stacktrace=1"}


def kill_group(group: int, number: int = signal.SIGKILL) -> None:
    try:
        os.killpg(group, number)
    except ProcessLookupError:
        pass


def adopt_orphans() -> None:
    """Makes this process the parent of its orphaned descendants, so that it can collect their CPU time."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0))) != 0:
        raise OSError(ctypes.get_errno(), "prctl(PR_SET_CHILD_SUBREAPER) failed")


def wait_group(leader: int) -> tuple[int, float]:
    """Waits for the leader, then kills the rest of its group. Returns its exit code and the group's CPU seconds."""
    code, cpu_seconds = 0, 0.0
    while True:
        try:
            pid, status, used = os.wait4(-leader, 0)
        except ChildProcessError:
            return code, cpu_seconds
        cpu_seconds += used.ru_utime + used.ru_stime
        if pid == leader:
            code = os.waitstatus_to_exitcode(status)
            kill_group(leader)


class Runner:
    """Starts parts in the order given, as their queues have free slots and their prerequisites have passed."""

    def __init__(self, slots: dict[str, int], log_dir: str,
                 record: Callable[[Part, Counts], None] = lambda _part, _counts: None) -> None:
        """`record` gets the result of each part as soon as it ends."""
        self.slots, self.log_dir, self.record = slots, log_dir, record
        self.running: set[Part] = set()
        self.aborting = False
        self.starting = threading.RLock()  # held until a new process is in `groups`
        self.results: dict[Part, Result] = {}
        self.failures: list[str] = []
        self.groups: set[int] = set()
        self.changed = threading.Condition()

    def abort(self, number: int, _frame: object = None) -> None:
        self.aborting = True  # The parts that are killed now have not failed.
        self.starting.acquire()
        deadline = time.monotonic() + CLEANUP_S_MAX
        for group in list(self.groups):
            kill_group(group, signal.SIGTERM)
        while self.groups and time.monotonic() < deadline:
            time.sleep(0.05)
        for group in list(self.groups):
            kill_group(group)
        try:
            print(f"interrupted by {signal.Signals(number).name}", flush=True)
        finally:
            os._exit(128 + number)

    def run(self, parts: list[Part], recorded: Counts = Counts(), remark: str = "") -> int:
        """Returns the exit status, after the summary, the remark and the closing line, which includes `recorded`."""
        shutil.rmtree(os.path.join(self.log_dir, "failed"), ignore_errors=True)
        os.makedirs(self.log_dir, exist_ok=True)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, self.abort)
        adopt_orphans()
        began, waiting = time.monotonic(), list(parts)
        with self.changed:
            while len(self.results) < len(parts):
                part = next((part for part in waiting if self.can_start(part)), None)
                if part is None:
                    self.changed.wait(0.5)  # A signal that another thread has received does not end this wait.
                    continue
                waiting.remove(part)
                self.running.add(part)
                threading.Thread(target=self.work, args=(part,), daemon=True).start()
        return self.summarize(time.monotonic() - began, recorded, remark)

    def can_start(self, part: Part) -> bool:
        return (sum(other.queue == part.queue for other in self.running) < self.slots[part.queue]
                and not any(part.alone or other.alone for other in self.running)
                and all(need in self.results for need in part.needs))

    def work(self, part: Part) -> None:
        stem = re.sub(r"\W+", "-", part.name).strip("-")
        log, kept = os.path.join(self.log_dir, f"{stem}.txt"), os.path.join(self.log_dir, "failed", stem)
        broken = [need.name for need in part.needs if self.results[need].counts.failed]
        try:
            with contextlib.ExitStack() as stack:
                reports = stack.enter_context(tempfile.TemporaryDirectory()) if part.sanitized else ""
                result = Result(Counts(failed=1), output=f"not run, because {broken[0]} failed") if broken \
                    else self.execute(part, log, kept, reports)
            if self.aborting:
                return
            if result.counts.failed and not broken:
                os.makedirs(kept, exist_ok=True)
                shutil.copy(log, os.path.join(kept, "output.txt"))
                result = result._replace(output=f"{result.output.rstrip()}\nlogs: {os.path.relpath(kept, ROOT)}")
        except OSError as error:
            result = Result(Counts(failed=1), output=f"{part.name}: {error}")
        with self.changed:
            try:
                self.record(part, result.counts)
                self.report(part, result, quiet=bool(broken))
            except BrokenPipeError:  # as in `make test | head`
                self.abort(signal.SIGPIPE)
            except OSError as error:
                self.failures.append(f"{part.name}: its result could not be written: {error}")
                result = Result(Counts(failed=1))
            self.results[part] = result
            self.running.remove(part)
            self.changed.notify()

    def execute(self, part: Part, log: str, kept: str, reports: str) -> Result:
        began = time.monotonic()
        with self.starting, open(log, "wb") as file:
            process = subprocess.Popen(
                LOW_PRIORITY * part.low_priority + part.command, cwd=part.cwd, start_new_session=True,
                env={**os.environ, **part.env, "E2E_FAILED_LOGS": kept,
                     **(sanitizer_options(reports) if part.sanitized else {})},
                stdin=subprocess.DEVNULL, stdout=file, stderr=subprocess.STDOUT)
            self.groups.add(process.pid)
        timed_out = threading.Event()

        def stop() -> None:
            timed_out.set()
            kill_group(process.pid)

        timer = threading.Timer(part.limit_s, stop)
        timer.start()
        code, cpu_seconds = wait_group(process.pid)
        timer.cancel()
        self.groups.remove(process.pid)
        process.returncode = code
        findings = b"".join(path.read_bytes() for path in Path(reports).iterdir()) if reports else b""
        with open(log, "ab") as file:
            file.write(findings)
        output = Path(log).read_text(errors="replace")
        counts, problem = part.count(code, output), ""
        if findings:
            problem = "a sanitizer reported an error"
        elif timed_out.is_set():
            problem = f"timed out after {part.limit_s:g} s"
        elif code != 0 and not counts.failed:
            problem = f"killed by {signal.Signals(-code).name}" if code < 0 else f"exited with status {code}"
        elif not any(counts):
            problem = "reported no case"
        if problem:
            counts, output = counts._replace(failed=counts.failed + 1), f"{output}\nnot ok - {problem}"
        return Result(counts, time.monotonic() - began, cpu_seconds, output)

    def report(self, part: Part, result: Result, quiet: bool) -> None:
        counts = result.counts
        mark = "FAIL" if counts.failed else "ok" if counts.passed else "skip"
        detail = result.output if quiet else f"{counts!s:<32} {result.seconds:6.1f} s, {result.cpu_seconds:6.1f} s CPU"
        print(f"{mark:<5} {part.name:<36} {detail}", flush=True)
        if counts.failed and not quiet:
            # Each "not ok" line, with the indented lines that explain it.
            cases = re.findall(r"^not ok\b.*(?:\n[ \t]+\S.*)*", result.output, re.M)
            self.failures += [f"{part.name}: {abridge(case)}" for case in cases or ["failed"]]
        if mark != "ok" and not quiet:
            print(result.output[-OUTPUT_SHOWN_MAX:].rstrip() + "\n", flush=True)

    def summarize(self, seconds: float, recorded: Counts, remark: str) -> int:
        cpu_seconds: dict[str, float] = collections.defaultdict(float)
        for part, result in self.results.items():
            cpu_seconds[part.category] += result.cpu_seconds
        print(f"\n{seconds:.0f} s, {sum(cpu_seconds.values()):.0f} s CPU. CPU time by category:")
        for category, used in sorted(cpu_seconds.items(), key=lambda item: -item[1]):
            print(f"      {category:<36} {used:16.1f} s CPU")
        print("The slowest parts:")
        for part, result in sorted(self.results.items(), key=lambda item: -item[1].seconds)[:SLOWEST_SHOWN]:
            print(f"      {part.name:<36} {result.seconds:6.1f} s, {result.cpu_seconds:6.1f} s CPU")
        total = total_of([recorded, *(result.counts for result in self.results.values())])
        print("".join(f"{line}\n" for line in [*self.failures, remark] if line) + str(total))
        return 1 if total.failed or not total.passed else 0
