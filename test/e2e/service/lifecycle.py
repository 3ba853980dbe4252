"""A single node from its creation to SIGTERM, as a service manager sees it."""
from __future__ import annotations

import errno
import json
import os
import pty
import re
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Any

from cluster import wait_until
from lib import GRAMME, ROOT, Cases, Resp, encode, environment, free_port_base, gramme, temporary_dir
from machines import credentials, run_isolated
from preload import preloadable
from server import Server
from web import Web

WAIT_S = 60
NOBODY = 65534


class Node:
    def __init__(self) -> None:
        self.dir, self.port = Path(temporary_dir()), free_port_base(1)
        self.data, self.log, self.at = self.dir / "data", self.dir / "log", f"127.0.0.1:{self.port}"
        self.settings = ["--name", "solo", "--data", str(self.data), "--resp", self.at,
                         "--peer", f"127.0.0.1:{self.port + 11}", "--http", f"127.0.0.1:{self.port - 9}"]
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.manager.bind(str(self.dir / "notify"))
        self.manager.settimeout(WAIT_S)

    def start(self, *options: str, stderr: Any = None, **env: str) -> None:
        """Returns when the node has told the service manager that it is ready."""
        self.process = Server([GRAMME, "server", *self.settings, *options], self.log,
                              {"NOTIFY_SOCKET": self.manager.getsockname(), **env}, stderr=stderr)
        while "READY=1" not in self.notification():
            pass

    def notification(self) -> list[str]:
        return self.manager.recv(4096).decode().splitlines()

    def stop(self) -> int:
        return self.process.stop()


def create(cases: Cases, node: Node) -> None:
    first, text = gramme("cluster", "init", *node.settings), (node.data / "cluster").read_text()
    second = gramme("cluster", "init", *node.settings)
    cases.ok(first.returncode == second.returncode == 0 and "nothing was changed" in second.stdout
             and (node.data / "cluster").read_text() == text, "`cluster init` creates a cluster once", second)
    waiting = subprocess.Popen([GRAMME, "wait", "ready", "--timeout", "60s", "--at", node.at], env=environment(),
                               stdout=subprocess.PIPE)
    node.start()
    with Resp(node.port) as client:
        cases.equal(client.ask("SET", "cart", "milk"), b"OK", "a node serves as soon as it has sent READY=1")
    cases.equal((waiting.communicate()[0], waiting.returncode), (b"ready\n", 0),
                "`wait ready` waits for a node that is not running yet")
    cases.equal((node.stop(), node.notification()), (0, ["STOPPING=1", "STATUS=Draining"]),
                "on SIGTERM the node sends STOPPING=1 and exits with status 0")


def logs(cases: Cases, node: Node) -> None:
    def expect_lines(lines: list[str], pattern: str, what: str) -> None:
        cases.ok(len(lines) > 1 and all(re.fullmatch(pattern, line) for line in lines), what, lines)

    stamp = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}"
    about = node.log.stat()
    for stream, pattern, what in (
            ("1:1", stamp + r" (info|warn) +\S.*", "a log file has time and level, also with an inherited variable"),
            (f"{about.st_dev}:{about.st_ino}", r"<[46]>\D.*", "the journal gets a priority and no time")):
        node.start(JOURNAL_STREAM=stream)
        node.stop()
        expect_lines(node.log.read_text().splitlines(), pattern, what)
    screen, terminal = pty.openpty()
    node.start(stderr=terminal)
    node.stop()
    expect_lines(os.read(screen, 65536).decode().splitlines(), stamp + r" \x1b\[3\dm\w+ *\x1b\[0m \S.*",
                 "a terminal shows the level in color")
    node.start("--log-format", "json")
    with Resp(node.port) as client:
        client.ask("EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", 0, b'"},\n{"level":"error\\ \xff')
    node.stop()
    lines = [json.loads(line) for line in node.log.read_text().splitlines()]
    cases.equal({(*line, line["node"]) for line in lines}, {("time", "level", "node", "message", "solo")},
                "each JSON line has the same four fields")
    cases.equal([line["level"] for line in lines if '{"level":"error' in line["message"]], ["warn"],
                "a client's text stays inside the message")
    what = "a refusal to start is logged as JSON"
    if refused := run_isolated(cases, what, GRAMME, "server", *node.settings, "--log-format", "json",
                               "--resp", f"0.0.0.0:{node.port}", "--announce-resp", node.at):
        cases.ok(refused.returncode == 2 and "tls init" in refused.stderr
                 and all(json.loads(line) for line in refused.stderr.splitlines()), what, refused.stderr)


def refuses_connections(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == errno.ECONNREFUSED


def drain(cases: Cases, node: Node) -> None:
    library, why = preloadable(f"{ROOT}/test/e2e/disk/fail_sync.c")
    if not cases.ok(library, "the library that delays a sync builds", why):
        return
    flag = node.dir / "fail"
    disk = {"LD_PRELOAD": str(library), "FAIL_SYNC_WHILE": str(flag), "FAIL_SYNC_UNDER": str(node.data / "store")}
    node.start(FAIL_SYNC_WITH="0", **disk)
    with Resp(node.port) as writer, Resp(node.port) as other:
        cases.equal(Web(node.port - 9).get("/readyz").status, 200, "/readyz passes before SIGTERM")
        flag.touch()
        writer.send(encode("SET", "late", "value"))
        wait_until(lambda: "set" in other.ask("CLIENT", "LIST").decode(), WAIT_S, "the node has read the write")
        node.process.terminate()
        while "STOPPING=1" not in node.notification():
            pass
        wait_until(lambda: refuses_connections(node.port) and refuses_connections(node.port - 9), WAIT_S,
                   "the client ports are closed")
        running = node.process.poll() is None
        flag.unlink()
        cases.equal((running, writer.receive(), node.process.wait(WAIT_S)), (True, b"OK", 0),
                    "after SIGTERM the node is not ready, finishes a write that waits for the disk, and exits with 0")
    node.start(FAIL_SYNC_WITH=str(errno.EIO), **disk)
    with Resp(node.port) as client:
        cases.equal(client.ask("GET", "late"), b"value", "the last write before a stop survives the restart")
        flag.touch()
        client.send(encode("SET", "late", "unsynced"))
        # The write fails before its sync if a compaction has met the error first.
        wait_until(lambda: "stopped accepting writes" in node.log.read_text(), WAIT_S, "the store fails")
    cases.ok(node.stop() == 1 and "final sync" in node.log.read_text(),
             "a node that cannot sync its store exits with 1", node.log.read_text())


def grow(cases: Cases, node: Node) -> None:
    """From a package's single node to a cluster."""
    first = Node()
    if os.geteuid() == 0:
        first.dir.chmod(0o755)
        first.data.mkdir(0o700)
        os.chown(first.data, NOBODY, NOBODY)
    home = {"XDG_CONFIG_HOME": temporary_dir()}
    gramme("tls", "init", *first.settings, env=home).check_returncode()
    cases.equal({path.stat().st_uid for path in first.data.iterdir()}, {first.data.stat().st_uid},
                "the files of `tls init` belong to the owner of the data directory")
    os.chown(first.data, os.geteuid(), os.getegid())
    first.start()
    token = gramme("token", "create", env=home).stdout.split()[0]
    port = free_port_base(1)
    joining = ["--name", "second", "--resp", f"127.0.0.1:{port}", "--peer", f"127.0.0.1:{port + 11}", "--http", "off",
               "--join", token]
    refused = gramme("server", *node.settings, *joining[2:])
    cases.ok(refused.returncode == 2 and "single-node cluster" in refused.stderr,
             "a node with a cluster of its own refuses a join token", refused.stderr)
    shutil.rmtree(node.data)
    for moment in ("that has joined", "that has restarted with its used token"):
        node.start(*joining)
        secrets = [token[-20:], credentials(f"{home['XDG_CONFIG_HOME']}/gramme/credentials")["password"],
                   *re.findall(r"secret = (\w+)", (node.data / "cluster").read_text())]
        bundle = gramme("debug", "bundle", "-", "--at", f"127.0.0.1:{port}", env=home).stdout
        cases.equal(([secret in bundle for secret in secrets], bundle.count('"join": ')), ([False] * 3, 2),
                    f"the debug bundle of a node {moment} has no token, password or cluster secret")
        node.stop()
    first.stop()


def play(cases: Cases) -> None:
    node = Node()
    for scene in (create, logs, drain, grow):
        scene(cases, node)
