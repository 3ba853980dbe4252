#!/usr/bin/env python3
"""Tests how tools/plans.py assigns and selects tests, and how tools/results.py lets a proof resume."""
import os
import signal
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "e2e"), os.path.join(HERE, "..", "..", "tools")]
from lib import ROOT, Cases, main, temporary_dir  # noqa: E402
from parts import PROOF, SUITE, TABLE, Row  # noqa: E402
from plans import PlanError, all_tests, programs, select  # noqa: E402
from results import Results  # noqa: E402
from runner import Counts  # noqa: E402

ROWS = [Row("unit/slow", "full asan"), Row("unit/*", "short asan logic"), Row("e2e/cart", "short full scale", SUITE),
        Row("proof/refill", "scale bench", PROOF)]
COMPILED, PROGRAMS = ["unit/clock", "unit/slow"], ["test/e2e/cart/run", "test/proof/refill"]
SELECTIONS = [
    ("short", "", "unit/clock e2e/cart"),
    ("full", "", "unit/slow e2e/cart asan/unit/slow asan/unit/clock"),
    ("proof", "", "proof/logic/unit/clock proof/scale/e2e/cart proof/scale/refill"),
    ("short", "unit cart", "unit/clock unit/slow e2e/cart"),
    ("short", "asan/clock refill", "asan/unit/clock proof/scale/refill"),
    ("proof", "proof/scale", "proof/scale/e2e/cart proof/scale/refill"),
    ("bench", "refill", "bench/refill"),
]
# The third part interrupts the runner.
INTERRUPTED = """
import sys
from pathlib import Path
from results import Results
from runner import Part, Runner, count_exit_code
interrupts = f"trap ': >{sys.argv[1]}/cleaned; exit' TERM; sleep 300 & kill -INT $PPID; wait"
scripts = {"a": "true", "b": "false", "c": interrupts, "d": "true"}
results = Results(Path(sys.argv[1]), dict.fromkeys(scripts, ""))
Runner({"cpu": 1}, sys.argv[1] + "/build/log", lambda part, counts: results.record(part.name, counts)).run(
    [Part(name, ["sh", "-c", script], 300, count_exit_code) for name, script in scripts.items()])
"""


def refusal(rows: list[Row], compiled: list[str], paths: list[str], *names: str) -> str:
    try:
        select(all_tests(rows, compiled, paths), "short", list(names))
    except PlanError as error:
        return str(error)
    return ""


def selection(cases: Cases) -> None:
    for plan, only, wanted in SELECTIONS:
        cases.equal([test.name for test in select(all_tests(ROWS, COMPILED, PROGRAMS), plan, only.split())],
                    wanted.split(), f"the plan {plan} with ONLY={only!r}")
    for said, wanted in ((refusal(ROWS, [*COMPILED, "sim/new"], PROGRAMS), "have no tier: sim/new"),
                         (refusal(ROWS, COMPILED, [*PROGRAMS, "test/e2e/new/run"]), "have no tier: test/e2e/new/run"),
                         (refusal([*ROWS, Row("e2e/new", "", SUITE)], COMPILED, PROGRAMS), "needs tiers"),
                         (refusal([*ROWS, Row("e2e/new", "ful", SUITE)], COMPILED, PROGRAMS), "needs tiers"),
                         (refusal(ROWS, ["unit/clock"], PROGRAMS), "names unit/slow, but"),
                         (refusal(ROWS, COMPILED, PROGRAMS, "clok"), "similar names: clock")):
        cases.ok(wanted in said, f"an error says `{wanted}`", said)


def real_table(cases: Cases) -> None:
    tests = all_tests([row for row in TABLE if row.command], [], programs(ROOT))
    cases.equal(len({(test.name, test.tier) for test in tests}), len(tests), "the names of a tier are unique")
    timed = {path for path in programs(ROOT) if "tools" not in path and ".timed(" in Path(ROOT, path).read_text()}
    unchecked = timed - {test.command("")[0] for test in tests if test.tier == "bench"}
    cases.ok(timed and not unchecked, "every program with a speed bound is in the tier bench", unchecked)


def resuming(cases: Cases) -> None:
    root = Path(temporary_dir())
    for folder in ("src", "test", "docs"):
        (root / folder).mkdir()

    def load() -> Results:
        return Results(root, {"a": "", "b": "", "c": "", "d": "docs"})

    def states() -> str:
        return " ".join(map(load().state, "abcd"))

    done = subprocess.run([sys.executable, "-Bc", INTERRUPTED, root], cwd=f"{ROOT}/tools", capture_output=True)
    cases.equal((done.returncode, states()), (128 + signal.SIGINT, "passed failed pending pending"),
                "an interrupted run keeps the results of its finished parts")
    cases.ok((root / "cleaned").exists(), "an interrupted part can remove its data")
    results = load()
    with open(results.path, "a") as file:
        file.write('\n{"part": "c", "tr')
    for name, counts in (("d", Counts(1)), ("c", Counts(2, 0, 1)), ("b", Counts(1, 1)), ("b", Counts(2))):
        results.record(name, counts)
    cases.equal(states(), "passed failed skipped passed",
                "an incomplete line is ignored, a skip is no pass, and one failed repetition is a failure")
    for folder, wanted in (("src", "pending " * 4), ("test", "pending " * 4),
                           ("docs", "passed failed skipped pending")):
        (root / folder / "new").write_text("text")
        cases.equal(states(), wanted.strip(), f"a change in {folder} outdates the results that depend on it")
        results.record("d", Counts(0, 1))
        (root / folder / "new").unlink()
    cases.equal(states(), "passed failed skipped passed", "a part is not recorded if the tree changed while it ran")


def test(cases: Cases) -> None:
    selection(cases)
    real_table(cases)
    resuming(cases)


main(test)
