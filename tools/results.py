"""Records the result of each part of the proof with the tree that it tested, so that an interrupted proof resumes."""
from __future__ import annotations

import hashlib
import json
import os
import time
from pathlib import Path
from typing import Any

from runner import Counts

SOURCES = "src include meson.build meson_options.txt"
TESTS = "test sim bench tools examples packaging Makefile RELEASES .clang-tidy .flake8"
GENERATED = {"__pycache__", "node_modules", "secrets"}


def tree_hash(root: Path, tops: str) -> str:
    """The hash of the names and contents of all files under those paths. It does not need git."""
    paths = [root / top for top in tops.split() if (root / top).is_file()]
    for top in tops.split():
        for folder, folders, names in os.walk(root / top):
            folders[:] = set(folders) - GENERATED
            paths += [Path(folder, name) for name in names if not name.startswith(".") and name != "README.md"]
    digest = hashlib.sha256()
    for path in sorted(paths):
        digest.update(os.fsencode(path.relative_to(root)) + b"\0" + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:12]


class Results:
    """A file with one line of JSON for each result. The last line of a part and a tree applies."""

    def __init__(self, root: Path, reads: dict[str, str]) -> None:
        """`reads` has the name of each part, and the further paths that its result depends on."""
        self.root, self.reads, self.path = root, reads, root / "build/proof-results.jsonl"
        self.trees = {paths: self.tree(paths) for paths in set(reads.values())}
        self.failed: set[str] = set()
        self.lines: list[dict[str, Any]] = []
        for line in self.path.read_bytes().splitlines() if self.path.exists() else []:
            try:
                self.lines.append(json.loads(line))
            except ValueError:
                pass  # The write was interrupted, so that part runs again.

    def tree(self, paths: str) -> str:
        return f"src {tree_hash(self.root, SOURCES)}, tests {tree_hash(self.root, f'{TESTS} {paths}')}"

    def record(self, name: str, counts: Counts) -> None:
        """Records nothing if the tree has changed since the start, or if a repetition of the part has failed."""
        tree = self.trees[self.reads[name]]
        if tree != self.tree(self.reads[name]):
            print(f"The result of {name} is not recorded, because the sources or tests have changed.", flush=True)
            return
        if name in self.failed:
            return
        if counts.failed:
            self.failed.add(name)
        self.lines.append({"part": name, "tree": tree, "counts": counts, "time": time.strftime("%F %T")})
        with open(self.path, "a") as file:
            file.write("\n" + json.dumps(self.lines[-1]))  # The previous line can be incomplete.

    def current(self, name: str) -> Counts | None:
        return next((Counts(*line["counts"]) for line in reversed(self.lines)
                     if (line["part"], line["tree"]) == (name, self.trees[self.reads[name]])), None)

    def state(self, name: str) -> str:
        """A part that has skipped any case has not passed, because another user or machine can run that case."""
        counts = self.current(name)
        return "pending" if counts is None else "failed" if counts.failed else "skipped" if counts.skipped else "passed"

    def describe(self, name: str) -> str:
        last = next((f"on {line['time']} with {line['tree']}: {Counts(*line['counts'])}"
                     for line in reversed(self.lines) if line["part"] == name), "")
        return f"{self.state(name):<8} {name:<44} {self.current(name) or last}".rstrip()
