"""`gramme wait`, `gramme debug bundle` and the daily backup, on a cluster of three nodes."""
from __future__ import annotations

import json
import os
import re
import socketserver
import threading
from pathlib import Path
from typing import Any

from lib import FEW_PARTITIONS, GRAMME, ROOT, Cases, Demo, Resp, free_port_base, gramme, hints, info, run, temporary_dir
from web import Web

SETTINGS = {"EXCHANGE_INTERVAL": "1s", "EXCHANGE_GRACE": "1s", "LOG_LEVEL": "debug"}
MARK = "confidential"


def expect_exit(cases: Cases, done: Any, code: int, text: str, what: str) -> None:
    cases.ok(done.returncode == code and text in done.stdout + done.stderr, what, done)


def wait(cases: Cases, demo: Demo) -> None:
    def settled(timeout: str, *more: str, **env: str) -> Any:
        return gramme("wait", "settled", "--at", demo.at(1), "--timeout", timeout, *more, env=env)

    def write_until(ended: threading.Event) -> None:
        with Resp(demo.port(2)) as client:
            while not ended.wait(0.005):  # paces the load
                client.ask("SET", os.urandom(4).hex(), "value")

    expect_exit(cases, gramme("wait", "ready", "--timeout", "300ms", "--at", f"127.0.0.1:{free_port_base(1)}"), 4,
                "timed out", "`wait ready` exits with 4 if nothing answers")
    demo.tell("kill", "3")
    with Resp(demo.port(1)) as client:
        client.write_all([("SET", f"missed:{number}", "value") for number in range(500)])
    expect_exit(cases, settled("1s"), 1, "n3 is down", "`wait settled` names the node that is down")
    demo.tell("kill", "2")
    expect_exit(cases, gramme("wait", "ready", "--timeout", "1s", "--at", demo.at(1)), 1, "too few members",
                "a node without a quorum is not ready")
    demo.tell("start", "2")
    demo.tell("start", "3")
    done = settled("100s", "-o", "json")
    keys = info(demo.port(3))["gramme_keys"]
    cases.equal((done.stdout, hints(demo.at(1)), keys), ('{"ok": true}\n', {"n1": {}, "n2": {}, "n3": {}}, "500"),
                "once the cluster has settled, the restarted node has every write that it missed")
    ended = threading.Event()
    load = threading.Thread(target=write_until, args=[ended])
    load.start()
    try:
        demo.tell("kill", "3")
        demo.tell("start", "3")
        expect_exit(cases, settled("100s"), 0, "settled", "a cluster settles while clients write")
    finally:
        ended.set()
        load.join()
    for user, pattern in (("watcher", "%R~*"), ("blind", "~app:*")):
        gramme("acl", "setuser", user, "on", ">pw", "+info", pattern, "--at", demo.at(1)).check_returncode()
    expect_exit(cases, settled("100s", "--user", "watcher", GRAMME_PASSWORD="pw"), 0, "settled",
                "the ACL rules in the help suffice")
    expect_exit(cases, settled("1h", "--user", "blind", GRAMME_PASSWORD="pw"), 1, "%R~*",
                "a user who cannot see hints gets an error (wait-1)")
    expect_exit(cases, settled("1h", "--user", "watcher", GRAMME_PASSWORD="wrong"), 1, "password",
                "a wrong password ends the wait (wait-2)")


def wait_with_hints(cases: Cases, demo: Demo) -> None:
    """wait-3. A mock stands for all nodes. It replies with the INFO of a settled node that always has a hint."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            for line in self.rfile:
                if line == b"INFO\r\n":
                    text = "".join(f"{name}:{value}\r\n" for name, value in fields.items())
                    reply = re.sub(r"127\.0\.0\.1:\d+", at, text).encode()
                    self.wfile.write(b"$%d\r\n%s\r\n" % (len(reply), reply))
                elif line == b"HELLO\r\n":
                    self.wfile.write(b"%0\r\n")

    fields = info(demo.port(1)) | {"hints": "1", "partitions_lacking": "0", "partitions_unknown": "0"}
    with socketserver.TCPServer(("127.0.0.1", 0), Handler) as mock:
        at = f"127.0.0.1:{mock.server_address[1]}"
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        fields["hint_oldest_seconds"] = "0"
        expect_exit(cases, gramme("wait", "settled", "--at", at, "--timeout", "30s"), 0, "settled",
                    "a cluster settles although new hints keep appearing")
        fields["hint_oldest_seconds"] = "600"
        expect_exit(cases, gramme("wait", "settled", "--at", at, "--timeout", "4s"), 1, "pending hints",
                    "an older hint keeps the cluster from settling")
        mock.shutdown()


def leave_traces(demo: Demo) -> None:
    """Sends MARK wherever a client can send text."""
    with Resp(demo.port(1)) as client:
        client.ask_all([
            ("SET", MARK, MARK), ("HSET", f"{MARK}:hash", MARK, MARK), ("INCR", MARK), (MARK, MARK), ("CLIENT", MARK),
            ("SET", MARK, MARK, MARK), ("CLIENT", "SETNAME", MARK), ("PUBLISH", MARK, MARK), ("AUTH", MARK, MARK),
            ("ACL", "SETUSER", "app", "on", f">{MARK}", f"~{MARK}:*"), ("GR.PUT", MARK, MARK, MARK),
            ("EVAL", f"redis.log(redis.LOG_WARNING, '{MARK}') return redis.error_reply('{MARK} x')", 0),
            ("EVAL", f"error('{MARK}')", 0)])
    Web(demo.http_port(1)).put(f"/buckets/carts/keys/{MARK}", MARK)
    Web(demo.http_port(1), f"{MARK}:{MARK}").get(f"/{MARK}")
    for port in (demo.port(1), demo.port(1) + 11, demo.http_port(1)):
        with Resp(port) as client:
            client.send(f"*1\r\n{MARK}\r\n\r\n".encode() * 20)
            try:
                client.file.read()
            except ConnectionResetError:
                pass


def bundle(cases: Cases, demo: Demo) -> None:
    path = Path(temporary_dir(), "bundle.json")
    demo.tell("kill", "3")
    leave_traces(demo)
    expect_exit(cases, gramme("debug", "bundle", str(path), "--at", demo.at(1)), 0, "lacks the state of n3",
                "`debug bundle` reports a node that is down, and continues (bundle-2)")
    text = path.read_text()
    first, second, third = sorted(json.loads(text)["nodes"], key=lambda node: str(node["name"]))
    cases.equal((['"error":' in json.dumps(node) for node in (first, second, third)], first["info"]["loading"],
                 first["settings"]["log_level"], any("n3" in line["message"] for line in first["log"])),
                ([False, False, True], "0", "debug", True),
                "the debug bundle has the metrics, settings and log of the reachable nodes")
    secret, = re.findall(r"secret = (\w+)", Path(demo.dir, "cluster").read_text())
    leaks = [line for line in text.splitlines() if MARK in line.lower() or secret[:16] in line]
    cases.ok(MARK in Path(demo.dir, "n1/log").read_text() and not leaks,
             "the debug bundle has no key, value, password or secret, although the node's log does (bundle-1)", leaks)
    cases.equal(path.stat().st_mode & 0o777, 0o600, "only its owner can read the debug bundle")
    expect_exit(cases, gramme("debug", "bundle", "/dev/full", "--at", demo.at(1)), 1, "No space left",
                "a full disk is an error")
    demo.tell("start", "3")


def daily_backup(cases: Cases, demo: Demo) -> None:
    folder, credentials = Path(temporary_dir()), Path(temporary_dir(), "credentials")
    older = [f"daily-2020010{day}T020000Z.gramme" for day in (1, 2, 3)]
    for name in (*older, "manual.gramme"):
        (folder / name).touch()
    credentials.touch(0o600)

    def backup(keep: str, login: str = "") -> tuple[int, list[str]]:
        credentials.write_text(f"at = {demo.at(1)}\n{login}")
        done = run(f"{ROOT}/packaging/systemd/daily-backup", env={
            "PATH": f"{os.path.dirname(GRAMME)}:{os.environ['PATH']}", "BACKUP_DIR": str(folder), "BACKUP_KEEP": keep,
            "GRAMME_CREDENTIALS": str(credentials)})
        return done.returncode, sorted(os.listdir(folder))

    before = sorted(os.listdir(folder))
    cases.equal([backup("0"), backup("1", "user = watcher\npassword = pw\n")], [(2, before), (1, before)],
                "a daily backup that fails deletes no older one")
    code, (kept, new, manual) = backup("2")
    cases.equal((code, kept, manual, gramme("backup", "verify", str(folder / new)).returncode),
                (0, older[-1], "manual.gramme", 0),
                "a successful daily backup keeps the newest backups and unrelated files")


def play(cases: Cases) -> None:
    with Demo(settings=SETTINGS, partitions=FEW_PARTITIONS) as demo:
        for scene in (wait, wait_with_hints, bundle, daily_backup):
            scene(cases, demo)
