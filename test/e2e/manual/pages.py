"""Reads the pages of the manual and the procedures in them.

A procedure is a heading whose section has the labelled parts in PARTS, of which the sample output is optional. Its
commands are the lines of the `sh` blocks in the parts Commands and Check.
"""
from __future__ import annotations

import glob
import os
import re
from dataclasses import dataclass

from lib import ROOT

OPERATIONS = [f"docs/{name}.md" for name in ("installation", "containers", "deployment", "security", "membership",
                                             "data-centers", "backup", "redis-migration", "sizing", "upgrade",
                                             "troubleshooting")]
PARTS = ["Preconditions", "Commands", "Sample output", "Check"]
LABEL = rf"^\*\*({'|'.join(PARTS)})\.\*\*"


def read(page: str) -> str:
    with open(os.path.join(ROOT, page)) as file:
        return file.read()


def all_pages() -> list[str]:
    top = [name for name in ("README.md", "CONTRIBUTING.md", "SECURITY.md") if os.path.exists(f"{ROOT}/{name}")]
    return top + sorted(glob.glob("docs/**/*.md", root_dir=ROOT, recursive=True))


def sections(text: str) -> list[tuple[str, str]]:
    """Each heading with the text up to the next heading."""
    found = [("", "")]
    fenced = False
    for line in text.splitlines(keepends=True):
        fenced ^= line.startswith("```")
        if not fenced and re.match(r"#+ ", line):
            found.append((line.strip("# \n"), ""))
        else:
            found[-1] = found[-1][0], found[-1][1] + line
    return found


def blocks(text: str, language: str) -> list[str]:
    return [body for kind, body in re.findall(r"^```(\w*)\n(.*?)^```$", text, re.M | re.S) if kind == language]


@dataclass
class Step:
    host: int
    command: str
    comment: str


def steps_of(text: str) -> list[Step]:
    """`# On n2 and n3:` runs the commands below it on one host after the other. A block starts on n1."""
    steps: list[Step] = []
    for block in blocks(text, "sh"):
        pieces = re.split(r"^# On (.*):\n", block, flags=re.M)
        for names, lines in zip(["n1", *pieces[1::2]], pieces[::2]):
            commands = re.findall(r"^[^\n]*<<END\n.*?^END$|^[^\n]+", lines, re.M | re.S)
            steps += [Step(int(host), *command.partition("    # ")[::2])
                      for host in re.findall(r"n(\d)", names) for command in commands]
    return steps


@dataclass
class Procedure:
    name: str  # "page: heading"
    labels: list[str]
    parts: dict[str, str]

    def is_complete(self) -> bool:
        has_sample = bool(self.sample())
        expected = [label for label in PARTS if has_sample or label != "Sample output"]
        return (self.labels == expected and all(text.strip() for text in self.parts.values())
                and bool(steps_of(self.parts["Commands"])))

    def sample(self) -> list[str]:
        return "".join(blocks(self.parts.get("Sample output", ""), "text")).splitlines()


def procedures(page: str) -> list[Procedure]:
    """The sections that have one of the labels or a shell command."""
    found = []
    for heading, text in sections(read(page)):
        pieces = re.split(LABEL, text, flags=re.M)
        if len(pieces) > 1 or page in OPERATIONS and blocks(text, "sh"):
            name = f"{os.path.basename(page)}: {heading}"
            found.append(Procedure(name, pieces[1::2], dict(zip(pieces[1::2], pieces[2::2]))))
    return found
