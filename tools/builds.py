"""Turns tests into the runner's parts, each with the builds that it needs."""
from __future__ import annotations

import functools
import json
import os
import subprocess
from pathlib import Path
from typing import Any

from plans import PLANS, PlanError, Test
from runner import ROOT, Part, count_closing_line, count_exit_code, count_tap

# The limits only detect hangs. They allow for a slow processor and for the load of the other parts.
LIMIT_S, SUITE_LIMIT_S, PROOF_LIMIT_S = 2400, 1200, 7200
SERIAL_TIERS = ("scale", "platforms", "bench")
OPTIMIZED_TIERS = ("scale", "bench")  # They run the program as it is shipped.
SKIPPED = 77  # the exit status of tools/release without the git history
# By the first component of a test's name. The other tests are unit tests.
CATEGORIES = {"lint": "lint", "lint-changed": "lint", "analyzer": "lint", "style": "lint", "sim": "simulator",
              "model": "models", "e2e": "end-to-end", "tsan": "end-to-end", "proof": "proofs", "bench": "benchmarks"}


class Build:
    """A build directory. It compiles only the targets that the selected tests ask for."""

    def __init__(self, flavour: str) -> None:
        self.folder = f"{ROOT}/build/{flavour}"
        ninja = ["ninja", "--quiet", "-C", self.folder]
        # The second command regenerates the list of tests if a meson.build file has changed.
        for command in (["tools/configure", flavour, "-Dtests=enabled", "-Dwerror=true"], [*ninja, "build.ninja"]):
            done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
            if done.returncode != 0:
                raise PlanError(f"build/{flavour} could not be configured\n{done.stdout}{done.stderr}")
        self.programs = Part(f"build/{flavour}/programs", [*ninja, "programs", "bench/widelink", "bench/load"], LIMIT_S,
                             count_exit_code, category="builds")
        self.test_programs = Part(f"build/{flavour}/tests", ninja, LIMIT_S, count_exit_code, needs=[self.programs],
                                  category="builds")
        self.targets = {target["id"]: target["filename"][0] for target in self.introspect("targets")}
        self.tests = {}
        for test in self.introspect("tests"):
            suite = test["suite"][0].split(":")[1]
            self.tests[f"{suite}/{test['name'].removeprefix(suite + ' ').replace(' ', '-')}"] = test

    def introspect(self, subject: str) -> Any:
        return json.loads(Path(self.folder, f"meson-info/intro-{subject}.json").read_text())

    def compile(self, paths: list[str]) -> Part:
        """The part after which the programs and those files exist."""
        self.test_programs.command += [os.path.relpath(path, self.folder) for path in paths]
        return self.test_programs if paths else self.programs


configured = functools.cache(Build)


@functools.cache
def release_build(release: str) -> Part:
    script = f"tools/release {release.replace(':', ' --')} || [ $? = {SKIPPED} ]"
    return Part(f"build/{release}", ["sh", "-c", script], LIMIT_S, count_exit_code, category="builds")


@functools.cache
def optimized_build() -> Part:
    return Part("build/optimized", ["make", "--no-print-directory", "optimized"], LIMIT_S, count_exit_code,
                category="builds")


def flavour_of(test: Test, plan: str) -> str:
    is_quick = "short" in PLANS[plan] and test.tier in ("short", "quick", "full")
    return test.row.build or ("asan" if test.tier == "asan" else "quick" if is_quick else "release")


def packages_of(test: Test, plan: str) -> list[str]:
    return test.row.packages.split() + ["asan"] * (flavour_of(test, plan) == "asan") + ["git"] * bool(test.row.releases)


def meson_part(test: Test, build: Build) -> Part:
    about = build.tests[test.key]
    return Part(test.name, about["cmd"], LIMIT_S, count_tap if about["protocol"] == "tap" else count_exit_code,
                needs=[build.compile([build.targets[target] for target in about["depends"]])], cwd=build.folder,
                env={"MALLOC_PERTURB_": "165", "ASAN_OPTIONS": "halt_on_error=1:abort_on_error=1", **about["env"]})


def program_part(test: Test, build: Build) -> Part:
    row, command = test.row, test.command(build.folder)
    part = Part(test.name, command, LIMIT_S, count_tap if row.tap else count_closing_line,
                needs=[build.compile([word for word in command if word.startswith(f"{build.folder}/")]),
                       *map(release_build, row.releases.split())],
                env={"GRAMME": f"{build.folder}/src/bin/gramme", "BUILD_DIR": build.folder})
    if test.tier in OPTIMIZED_TIERS:  # The helper programs remain those of the ordinary build.
        part.needs.append(optimized_build())
        part.env["GRAMME"] = f"{ROOT}/build/optimized/src/bin/gramme"
    if test.tier in SERIAL_TIERS:
        part.command += row.long.split()
        part.alone = True
        part.env |= {"E2E_PROOF": "yes", **({"E2E_TIMED": "yes"} if test.tier == "bench" else {})}
    elif test.key.startswith("e2e/"):
        # The suites share the machine with each other, so their nodes get long timeouts (test/e2e/lib.py).
        part.queue, part.limit_s, part.sanitized = "e2e", SUITE_LIMIT_S, test.tier == "asan"
        part.env |= {"E2E_BUSY_MACHINE": "yes", **dict(pair.split("=") for pair in row.env.split())}
    return part


def part_of(test: Test, plan: str) -> Part:
    part = (program_part if test.row.command else meson_part)(test, configured(flavour_of(test, plan)))
    part.category = CATEGORIES.get(test.key.removeprefix("asan/").split("/")[0], "unit")
    if test.tier in ("logic", *SERIAL_TIERS):
        part.limit_s = PROOF_LIMIT_S
    return part
