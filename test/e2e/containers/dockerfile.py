"""Reads the Dockerfile. It knows only the instructions that the file uses, and refuses any other."""
from __future__ import annotations

import json
import re
from dataclasses import dataclass, field
from pathlib import Path

from lib import ROOT


@dataclass
class Stage:
    base: str
    name: str
    steps: list[tuple[str, str]] = field(default_factory=list)  # COPY and RUN
    env: dict[str, str] = field(default_factory=lambda: {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"})
    user: str = "0:0"
    entrypoint: list[str] = field(default_factory=list)
    cmd: list[str] = field(default_factory=list)
    healthcheck: list[str] = field(default_factory=list)


def stages() -> list[Stage]:
    text = Path(ROOT, "packaging/container/Dockerfile").read_text().replace("\\\n", " ")
    found: list[Stage] = []
    for instruction, rest in re.findall(r"^([^#\s]+) +(.*)", text, re.M):
        if instruction == "FROM":
            found.append(Stage(*rest.partition(" AS ")[::2]))
        elif instruction in ("COPY", "RUN") and found[-1].user == "0:0":
            found[-1].steps.append((instruction, rest))
        elif instruction == "ENV":
            found[-1].env.update(pair.split("=", 1) for pair in rest.split())
        elif instruction == "USER":
            found[-1].user = rest
        elif instruction in ("ENTRYPOINT", "CMD", "HEALTHCHECK"):
            setattr(found[-1], instruction.lower(), json.loads(rest[rest.index("["):]))
        elif instruction not in ("VOLUME", "EXPOSE") and (instruction != "ARG" or "=" in rest):
            raise ValueError(f"this reader does not support {instruction} {rest}")
    return found
