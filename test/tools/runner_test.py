#!/usr/bin/env python3
"""Tests tools/runner.py: no kind of failure is counted as a pass, and failed parts keep their logs."""
from __future__ import annotations

import contextlib
import io
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "e2e"), os.path.join(HERE, "..", "..", "tools")]
from lib import Cases, main, temporary_dir, wait_gone  # noqa: E402
from runner import Counts, Part, Runner, count_closing_line, count_exit_code, count_tap  # noqa: E402

OUTCOMES = [
    ("a closing line", "echo 3 passed, 0 failed, 1 skipped", count_closing_line, Counts(3, 0, 1)),
    ("a failed case", "echo 3 passed, 2 failed; exit 1", count_closing_line, Counts(3, 2)),
    ("a crash after the closing line", "echo 3 passed, 0 failed; kill -9 $$", count_closing_line, Counts(3, 1)),
    ("no closing line", "true", count_closing_line, Counts(0, 1)),
    ("an exit status", "exit 3", count_exit_code, Counts(0, 1)),
    ("TAP", r"printf '1..3\nok 1\nnot ok 2\nok 3 # SKIP\n'", count_tap, Counts(1, 1, 1)),
    ("TAP that ends early", r"printf '1..2\nok 1\n'", count_tap, Counts(1, 1)),
    ("TAP without a plan", "echo ok 1", count_tap, Counts(1, 1)),
    ("TAP without a case", "echo 1..0", count_tap, Counts(0, 1)),
]
FAILING_SUITE = f"""
import sys
sys.path.insert(0, {os.path.join(HERE, "..", "e2e")!r})
import lib
def test(cases):
    open(lib.temporary_dir() + "/log", "w").write("a node's log")
    cases.ok(False, "on purpose")
lib.main(test)
"""
# The child uses one second of CPU time and then blocks. Its parent exits without waiting for it.
ABANDONS_CHILD = """
import os, signal, time
reader, writer = os.pipe()
if os.fork() == 0:
    while time.process_time() < 1:
        pass
    os.close(writer)
    signal.pause()
os.close(writer)
os.read(reader, 1)
"""


def shell(name: str, script: str, needs: list[Part] | None = None) -> Part:
    return Part(name, ["sh", "-c", script], 300, count_exit_code, needs=needs or [])


def run(*parts: Part) -> tuple[int, Runner, str]:
    runner, output = Runner({"cpu": 2}, temporary_dir()), io.StringIO()
    with contextlib.redirect_stdout(output):
        return runner.run(list(parts)), runner, output.getvalue()


def test(cases: Cases) -> None:
    for what, script, count, wanted in OUTCOMES:
        status, _, output = run(Part(what, ["sh", "-c", script], 300, count))
        cases.equal((status, output.splitlines()[-1]), (int(wanted.failed > 0), str(wanted)), what)

    output = run(Part("hangs", ["sleep", "300"], 0.1))[2]
    cases.ok("timed out" in output and output.endswith("0 passed, 1 failed\n"), "a hang is a failure", output)
    cases.equal(run(Part("missing", ["/no/such/program"], 300))[0], 1, "a missing program is a failure")

    place = Path(temporary_dir())
    broken = shell("build", "exit 1")
    output = run(broken, shell("test", f"touch {place}/ran", [broken]))[2]
    cases.ok(output.endswith("0 passed, 2 failed\n") and not (place / "ran").exists(),
             "a part whose prerequisite failed does not run, and fails", output)

    os.mkfifo(place / "fifo")  # each end blocks until the other is open
    cases.equal(run(shell("reads", f"cat {place}/fifo"), shell("writes", f"echo >{place}/fifo"))[0], 0,
                "parts run in parallel")

    exclusive = Part("alone", ["true"], 300, count_exit_code, alone=True)
    company: list[set[str]] = []
    watched: Runner = Runner({"cpu": 3}, temporary_dir(),
                             lambda *_: company.append({part.name for part in watched.running}))
    with contextlib.redirect_stdout(io.StringIO()):
        watched.run([shell("before", "true"), exclusive, shell("after", "true")])
    cases.equal([names for names in company if "alone" in names], [{"alone"}], "a part can run alone")

    reporting = 'path=${ASAN_OPTIONS#log_path=}; echo heap-use-after-free >"${path%%:*}.1"; echo 1 passed, 0 failed'
    output = run(Part("sanitized", ["sh", "-c", reporting], 300, sanitized=True))[2]
    cases.ok("heap-use-after-free" in output and output.endswith("1 passed, 1 failed\n"),
             "a sanitizer report fails a part whose cases pass", output)

    run(shell("forgets", f"sleep 300 & echo $! >{place}/pid"))
    cases.ok(wait_gone([int((place / "pid").read_text())], 60), "a process that a part leaves behind is killed")

    output = run(Part("abandons", [sys.executable, "-c", ABANDONS_CHILD], 300, count_exit_code, category="busy"),
                 shell("idle", "true"))[2]
    used = {name: float(seconds) for name, seconds in re.findall(r"^ +(\w+) +([\d.]+) s CPU$", output, re.M)}
    cases.ok(used.keys() == {"busy", "other"} and used["busy"] >= 1 > used["other"],
             "the CPU time of a category includes processes that its parts did not wait for", output)

    runner = run(Part("suite", [sys.executable, "-B", "-c", FAILING_SUITE], 300), shell("good", "true"))[1]
    kept = {path.name: path.read_text() for path in Path(runner.log_dir, "failed").rglob("*") if path.is_file()}
    cases.equal(kept, {"output.txt": "not ok - on purpose\n0 passed, 1 failed\n", "log": "a node's log"},
                "only the failed suite keeps its output and its nodes' logs")

    reader, writer = os.pipe()
    os.close(reader)
    one_part = f"from runner import *; Runner({{'cpu': 1}}, {temporary_dir()!r}).run([Part('a', ['true'], 300)])"
    done = subprocess.run([sys.executable, "-B", "-c", one_part], cwd=os.path.join(HERE, "../../tools"), stdout=writer,
                          timeout=120)
    cases.equal(done.returncode, 128 + signal.SIGPIPE, "the runner ends when nobody reads its output")


if __name__ == "__main__":
    main(test)
