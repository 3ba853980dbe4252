"""Checks that the commands, make targets, tests, settings and INFO fields that the manual names exist."""
from __future__ import annotations

import json
import re

from lib import Cases, gramme
from manual.pages import OPERATIONS, all_pages, blocks, read, sections
from manual.reader import Reader


def commands_and_targets(cases: Cases) -> None:
    """In sentences and in shell blocks. A group of commands, such as `gramme cluster`, may be named alone."""
    known = re.findall(r"^### gramme (.*)", gramme("help", "cli").stdout, re.M)
    groups = {name.split()[0] for name in known}
    targets = re.findall(r"^([a-z0-9-]+):", read("Makefile"), re.M)
    for page in all_pages():
        text = read(page)
        shell = "".join(blocks(text, "sh") + blocks(text, "console"))
        named = re.findall(r"`gramme\s+([^`]*)`", text) + re.findall(r"^(?:\$ )?gramme (.*)", shell, re.M)
        unknown = [f"gramme {words}" for words in (" ".join(words.split()) for words in named)
                   if words not in groups and not any(f"{words} ".startswith(f"{name} ") for name in known)
                   and words not in ("--version", "--help")]
        made = re.findall(r"`make\s+([a-z0-9-]+)", text) + re.findall(r"^(?:\$ )?make ([a-z0-9-]+)", shell, re.M)
        unknown += [f"make {name}" for name in made if name not in targets]
        cases.equal(unknown, [], f"{page} names only commands and make targets that exist")


def threats(cases: Cases) -> None:
    rows = re.findall(r"^\| .*", read("SECURITY.md"), re.M)[1:]
    untested = [row for row in rows if not (named := re.search(r"`(test/\S+)` `(\w+)` \|$", row))
                or f" {named[2]}(" not in read(named[1])]
    cases.ok(len(rows) > 20 and not untested, "each threat in SECURITY.md names a test that exists", untested)


def generated_references(cases: Cases) -> None:
    for topic in ("configuration", "cli", "metrics"):
        page = f"docs/reference/{topic}.md"
        cases.ok(read(page) == gramme("help", topic).stdout, f"{page} is the output of `gramme help {topic}`")


def settings(reader: Reader) -> None:
    node = list(json.loads(gramme("config", "show", "-o", "json").stdout))
    cluster = [row.split()[0] for row in reader.hosts.shell("gramme cluster settings").stdout.splitlines()[1:]]
    headings = [heading for heading, _ in sections(read("docs/reference/configuration.md"))]
    missing = [name for name in node + cluster if f"`{name}`" not in headings]
    reader.cases.ok(len(node) > 30 and len(cluster) > 8 and not missing,
                    "every setting has a heading in the configuration reference", missing)


def info_fields(reader: Reader) -> None:
    column = "".join(re.findall(r"^\| `Gramme\w+` \| (.*?) \|", read("docs/monitoring.md"), re.M))
    monitored = set(re.findall(r"`(\w+_\w+|role|maxclients)`", column))
    # The functions of the C library have the same prefix, but are written with their arguments.
    named = {field for page in OPERATIONS for field in re.findall(r"`(gramme_\w+)`", read(page))}
    with reader.hosts.connect() as client:
        info = client.ask("INFO", "all").decode()
        exported = re.findall(r"^# TYPE (\w+)", client.ask("INFO", "prometheus").decode(), re.M)
    empty = re.findall(r"^\| `(\w+)` \|.*Absent if there are none", read("docs/reference/metrics.md"), re.M)
    missing = sorted((monitored | (named - set(exported))) - {*re.findall(r"^(\w+):", info, re.M), *empty})
    reader.cases.ok(len(monitored) > 8 and named and not missing, "every INFO field that the manual names exists",
                    missing)
