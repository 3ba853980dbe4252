"""Backup, restore and import of strict keys. The target is a single node."""
from __future__ import annotations

import os
from subprocess import CompletedProcess

from lib import Cases, temporary_dir
from strict import commands
from strict.strict_cluster import Nodes

FIELDS, FIELD_BYTES = 12, 900_000  # two fields fill a part of a backup, and three exceed the limit
MEMBERS = 6000  # a part has both the most elements and the most bytes


def check_load(cases: Cases, nodes: Nodes, done: CompletedProcess[str], what: str) -> None:
    read = nodes.read(1, [("HLEN", "s:wide"), ("HSTRLEN", "s:wide", FIELDS - 1), ("SCARD", "s:many"),
                          ("LLEN", "s:long"), ("GET", "s:saved"), ("GET", "plain:saved")])
    cases.ok(done.returncode == 0 and read == [FIELDS, FIELD_BYTES, MEMBERS, 3, b"1", b"2"], what, f"{read}\n{done}")


def check(cases: Cases, nodes: Nodes) -> None:
    backup, dump = (os.path.join(temporary_dir(), name) for name in ("backup.gramme", "dump.rdb"))
    nodes.ask_each(1, [("HSET", "s:wide", field, "x" * FIELD_BYTES) for field in range(FIELDS)] +
                   [("RPUSH", "s:long", "x" * size) for size in (1_000_000, 1_500_000, 10)] +
                   [("SADD", "s:many", *(f"{i:0210}" for i in range(first, MEMBERS, 2))) for first in (0, 1)] +
                   [("SET", "s:saved", 1), ("SET", "plain:saved", 2)])
    made = [nodes.gramme("backup", backup), nodes.gramme("export", dump, "--format", "rdb")]
    cases.ok(all(done.returncode == 0 for done in made), "a backup and an export read strict keys", made)
    nodes.ask(1, "DEL", "s:wide", "s:many", "s:long")
    with Nodes(1) as single:
        done = single.gramme("restore", backup, "--match", "plain:saved")
        cases.ok(not single.patterns(1) and "which --match leaves out" in done.stderr,
                 "a restore of some keys names the patterns, and sets none", done)
        done = single.gramme("restore", backup)
        check_load(cases, single, done, "a restore writes the keys")
        cases.equal([single.patterns(1), single.patterns(1, "all")], [nodes.patterns(1), [b"*"]], "and the patterns")
        cases.ok("the keys '*' of bucket 'all' are strict" in done.stderr, "which it names", done)
        done = single.gramme("restore", backup, "--replace")
        check_load(cases, single, done, "a restore replaces large strict collections")
        single.ask(1, "FLUSHALL")
        done = single.gramme("import", dump)
        check_load(cases, single, done, "an import loads them too")
        single.ask(1, "FLUSHALL")
        commands.check_types(cases, single)
        single.ask_each(1, [("SELECT", 1), ("MSET", "s:huge", "x" * (3 << 20), "s:small", 1)])
        single.gramme("backup", backup, "--db", "1")
        done = single.gramme("restore", backup, "--db", "1", "--into-db", "0", "--dry-run")
        cases.ok(done.returncode == 0 and "2 loadable" in done.stdout, "a dry run accepts a large strict string", done)
        done = single.gramme("restore", backup, "--db", "1", "--into-db", "0")
        cases.ok(done.returncode == 0 and single.read(1, [("STRLEN", "s:huge"), ("GET", "s:small")]) == [3 << 20, b"1"],
                 "a restore writes a string above 2 MiB to a strict key", done)
