"""Sends replies.txt to a redis-server and to a node, and compares every byte that each connection receives."""
import os
import shlex
import subprocess

from cluster import wait_until
from lib import Cases, Resp, encode, free_port_base, run, temporary_dir

MARK = b"end of the step"


def until_mark(connection: Resp) -> bytes:
    """Everything up to the reply to a PING, which is allowed in every mode."""
    connection.send(encode("PING", MARK))
    received = b""
    while not received.endswith(MARK + b"\r\n"):
        line = connection.file.readline()
        if not line:
            raise ConnectionError(f"the connection ended after {received!r}")
        received += line
    return received


def play(port: int, version: int, steps: list[list[str]]) -> list[list[bytes]]:
    with Resp(port) as a, Resp(port) as b, Resp(port) as c:
        connections = {"a": a, "b": b, "c": c}
        for connection in connections.values():
            connection.send(encode("HELLO", version) + encode("DEL", "k"))
            until_mark(connection)
        received = []
        for name, pipeline in steps:
            connections[name].send(b"".join(encode(*shlex.split(command)) for command in pipeline.split("|")))
            received.append([until_mark(each) for each in (connections[name], *connections.values())])
        c.send(encode("QUIT"))
        return [*received, [c.file.read()]]


def check_replies(cases: Cases, port: int) -> None:
    with open(os.path.join(os.path.dirname(__file__), "replies.txt"), encoding="utf-8") as file:
        steps = [line.strip().split(" ", 1) for line in file if not line.startswith("#")]
    redis = free_port_base(1)
    with subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(redis), "--save", "",
                           "--dir", temporary_dir()], stdout=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: run("redis-cli", "-p", str(redis), "PING").returncode == 0, 30, "redis-server listens")
            for version in (2, 3):
                results = zip([*steps, ["c", "QUIT"]], play(redis, version, steps), play(port, version, steps))
                wrong = [f"{step}:\n  {ours}, not\n  {theirs}" for step, theirs, ours in results if theirs != ours]
                cases.ok(not wrong, f"RESP{version}: {len(steps)} pipelines get the bytes that Redis sends",
                         "\n".join(wrong))
        finally:
            server.terminate()
