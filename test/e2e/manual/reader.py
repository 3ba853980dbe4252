"""Follows the procedures of the manual as a reader would, and compares the output with their samples.

A command must exit with status 0. A comment after it can ask for more:

- `prints "TEXT"`: its output contains TEXT.
- `fails`: it exits with another status.
- `repeat until it prints "TEXT"`, `repeat until it succeeds`: it is polled.

NAME, HOST, ADDRESS and TOKEN stand for the node's name, the host's label and address, and a new join token.
"""
from __future__ import annotations

import re
import time
from collections.abc import Callable

import lib
from lib import Cases
from manual.hosts import GIVE_UP_S, SECOND, Hosts
from manual.pages import Procedure, Step, steps_of

POLL_S = 0.3  # each attempt starts a program, which makes a TLS connection and logs in
QUORUM_MISSED = 5  # the exit status while a link between two nodes is still being established
# The time that rebalancing and repair take grows with the number of partitions.
SMALLER = {"partitions = 1024": "partitions = 32"}


def poll(is_done: Callable[[], object]) -> bool:
    return bool(lib.poll(is_done, GIVE_UP_S))


def fixed_text(line: str) -> str:
    """A line without the words that vary between runs: numbers, times, sizes and IDs."""
    words = line.replace(":", " ").split()
    return " ".join(word for word in words if not re.search(r"\d|^[a-f]{8}\b|^([KMG]i)?B\b", word))


class Reader:
    def __init__(self, cases: Cases, hosts: Hosts, procedures: dict[str, Procedure]) -> None:
        self.cases, self.hosts, self.procedures = cases, hosts, procedures
        self.followed: set[str] = set()
        self.token_step: Step | None = None

    def seen_by(self, host: int) -> set[int]:
        """The nodes that a node reaches, itself included."""
        try:
            with self.hosts.connect(host) as client:
                members = client.ask("INFO", "members")
        except OSError:  # a node closes its connections when it reopens its store
            return set()
        return {int(host) + SECOND * bool(b) for host, b in re.findall(rb"name=n(\d)(-b)?,.*state=up", members)}

    def wait_seen(self, host: int, nodes: set[int]) -> None:
        if not poll(lambda: self.seen_by(host) == nodes):
            raise TimeoutError(f"n{host} reaches {self.seen_by(host)}, not {nodes}")

    def wait_connected(self) -> None:
        self.hosts.wait_ready()
        for host in self.hosts.servers:
            self.wait_seen(host, set(self.hosts.servers))

    def new_token(self) -> str:
        """Polls, because the first node of a new cluster prints nothing when it starts to listen."""
        if self.token_step is None:
            raise ValueError("TOKEN is used before `gramme token create`")
        step, tokens = self.token_step, []

        def create() -> str:
            tokens.append(self.hosts.shell(step.command, step.host, record=False).stdout.strip())
            return tokens[-1]

        if not poll(create):
            raise TimeoutError(f"`{step.command}` prints no token")
        return tokens[-1]

    def run(self, step: Step) -> None:
        command = step.command.replace("NAME", f"n{step.host}").replace("ADDRESS", f"10.0.0.{step.host}")
        command = command.replace("= HOST", f"= host{step.host}")
        for shown, used in SMALLER.items():
            command = command.replace(shown, used)
        if command.startswith("gramme token create"):
            self.token_step = step
        elif command.startswith("gramme server "):
            self.hosts.start(step.host, re.sub("TOKEN", lambda _: self.new_token(), command))
        else:
            if self.hosts.starting:
                self.wait_connected()
            self.run_to_end(command, step)
        if command.startswith("kill -TERM ") and (status := self.hosts.wait_exit(step.host)) != 0:
            raise RuntimeError(f"n{step.host} exited with status {status} after SIGTERM")

    def run_to_end(self, command: str, step: Step) -> None:
        asked = re.fullmatch(r'(repeat until it )?(?:prints "(.*)"|succeeds|(fails)|)', step.comment)
        if asked is None:
            raise ValueError(f"unknown comment: {step.comment}")
        repeat, text, fails = asked.groups("")
        deadline = time.monotonic() + GIVE_UP_S
        while True:
            done = self.hosts.shell(command, step.host)
            if (done.returncode != 0) == bool(fails) and text in done.stdout:
                return
            if not (repeat or done.returncode == QUORUM_MISSED) or time.monotonic() > deadline:
                raise RuntimeError(f"on n{step.host}, status {done.returncode}: {command}    # {step.comment}\n"
                                   f"{done.stdout}{done.stderr}")
            time.sleep(POLL_S)

    def missing_lines(self, procedure: Procedure, logs_before: dict[int, int]) -> list[str]:
        """The lines of the sample that were not printed or logged. Table rows depend on timing and are skipped."""
        logs = "".join(self.hosts.log(host)[logs_before.get(host, 0):] for host in self.hosts.servers)
        real = {fixed_text(line) for line in (self.hosts.output + logs).splitlines()} | {"", "..."}
        return [line for line in procedure.sample() if not re.match(r"(n\d|\d+\.?|\S+Z)  ", line)
                and fixed_text(line) not in real]

    def follow(self, name: str, prepare: Callable[[], object] = lambda: None,
               before_check: Callable[[], object] = lambda: None) -> None:
        """Raises at the first command that fails: later procedures depend on the state that it should have left.

        `prepare` causes the failure that the procedure is for. `before_check` does what it describes only in prose.
        """
        procedure = self.procedures[name]
        self.hosts.output, self.token_step = "", None
        logs_before = {host: len(self.hosts.log(host)) for host in range(1, 10)}
        prepare()
        for step in steps_of(procedure.parts["Commands"]):
            self.run(step)
        before_check()
        for step in steps_of(procedure.parts["Check"]):
            self.run(step)
        if self.hosts.starting:
            self.wait_connected()
        self.followed.add(name)
        # A node can write a log line after the command that causes it has returned.
        poll(lambda: not any(re.match(r"\d{4}-", line) for line in self.missing_lines(procedure, logs_before)))
        missing = self.missing_lines(procedure, logs_before)
        self.cases.ok(not missing, f"{name}: the commands succeed and print the sample output",
                      "\n".join(["not printed:", *missing, "the output is:", self.hosts.output]))
