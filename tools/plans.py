"""Turns the table of tools/parts.py into the tests of a command, and selects among them by name."""
from __future__ import annotations

import difflib
import fnmatch
import os
from pathlib import Path
from typing import NamedTuple

from parts import Row

PREFIXES = {"short": "", "quick": "", "full": "", "asan": "asan/", "logic": "proof/logic/", "scale": "proof/scale/",
            "platforms": "proof/platforms/", "bench": "bench/"}
PLANS = {"short": ["short"], "quick": ["short", "quick"], "full": ["full", "asan"],
         "proof": ["logic", "scale", "platforms"], "bench": ["bench"]}
PROGRAMS = ["test/e2e/*/*", "test/released/run", "test/tools/*_test.py", "test/proof/*", "bench/*"]


class PlanError(Exception):
    pass


class Test(NamedTuple):
    """One name of a row in one of its tiers."""
    row: Row
    key: str
    tier: str

    @property
    def name(self) -> str:
        return PREFIXES[self.tier] + self.key.removeprefix("proof/").removeprefix(PREFIXES[self.tier])

    def command(self, build: str) -> list[str]:
        return self.row.command.format(name=os.path.basename(self.key), build=build).split()


def programs(root: str) -> list[str]:
    """The test programs, except those that a meson.build file runs and the history checker, which is a tool."""
    return sorted(str(path.relative_to(root)) for pattern in PROGRAMS for path in Path(root).glob(pattern)
                  if path.is_file() and os.access(path, os.X_OK) and not path.name.endswith(("_test", "checker.py")))


def all_tests(table: list[Row], meson_names: list[str], program_paths: list[str]) -> list[Test]:
    """Raises PlanError unless the table and the tests of the tree agree."""
    tests, left = [], list(meson_names)
    for row in table:
        if not row.tiers.split() or set(row.tiers.split()) - PREFIXES.keys():
            raise PlanError(f"the row {row.names!r} of tools/parts.py needs tiers from: {', '.join(PREFIXES)}")
        for name in row.names.split():
            keys = [name]
            if not row.command:
                keys = fnmatch.filter(left, name)
                left = [key for key in left if key not in keys]
            if not keys:
                raise PlanError(f"tools/parts.py names {name}, but no meson.build file has such a test")
            tests += [Test(row, key, tier) for key in keys for tier in row.tiers.split()]
    named = {word for test in tests for word in test.command("")}
    if missing := left + [path for path in program_paths if path not in named]:
        raise PlanError(f"these tests have no tier: {', '.join(missing)}. Add them to tools/parts.py.")
    return tests


def in_tiers(tests: list[Test], tiers: list[str]) -> list[Test]:
    return [test for tier in tiers for test in tests if test.tier == tier]


def matches(test: Test, name: str) -> bool:
    """Whether the test's name has all components of `name`, in their order."""
    components = iter(test.name.split("/"))
    return all(component in components for component in name.split("/"))


def select(tests: list[Test], plan: str, names: list[str]) -> list[Test]:
    """A name selects from the plan. If the plan has no such test, it selects from the next plan that has one.

    The unoptimized build of the short plans can also run the tier `full`, so they offer it as their own."""
    if not names:
        return in_tiers(tests, PLANS[plan])
    own = PLANS[plan] + ["full"] * ("short" in PLANS[plan])
    selected: dict[str, Test] = {}
    for name in names:
        matching = [test for test in tests if matches(test, name)]
        if not matching:
            known = {each for test in tests for each in (test.name, *test.name.split("/"))}
            similar = ", ".join(difflib.get_close_matches(name, sorted(known)))
            raise PlanError(f"there is no test named {name!r}" + (f"; similar names: {similar}" if similar else "")
                            + ". --list (LIST=1) prints the names.")
        nearest = next(found for tiers in (own, *PLANS.values()) if (found := in_tiers(matching, tiers)))
        selected.update({test.name: test for test in nearest})
    return list(selected.values())
