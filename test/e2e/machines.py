"""Test hosts with non-loopback addresses: network namespaces on one isolated bridge.

Where namespaces are unavailable, the hosts are 127.0.0.2 and up, and `tls = required` applies the same rules there.
A single command that is given a non-loopback address or a host name runs through `run_isolated`.
"""
from __future__ import annotations

import json
import os
import ssl
import subprocess
import sys
import time
from typing import Any

from lib import GRAMME, Cases, Lines, Resp, environment, free_port_base, poll, run, temporary_dir
from server import Server

WAIT_S = 60
UNSHARE = ["unshare", "-n" if os.geteuid() == 0 else "-rn"]
os.environ["PATH"] += ":/usr/sbin:/sbin"


def has_network() -> bool:
    return "E2E_OWN_NETWORK" in os.environ


def own_network() -> None:
    """Goes on in a network namespace that ends with this process; to be called before anything else."""
    # Without a MAC address of its own, the bridge changes it whenever a host comes or goes.
    bridge = ("ip link add name wire address 02:00:00:00:00:01 type bridge && ip address add 10.0.0.100/24 dev wire "
              "&& ip link set wire up")
    if has_network():
        subprocess.run(["sh", "-c", f"{bridge} && ip link set lo up"], check=True)
    elif subprocess.run([*UNSHARE, "sh", "-c", f"{bridge} && ip link add type veth"],
                        capture_output=True).returncode == 0:
        os.execvpe("unshare", [*UNSHARE, sys.executable, *sys.argv], {**os.environ, "E2E_OWN_NETWORK": "yes"})


def run_isolated(cases: Cases, what: str, *command: str, hosts: str = "") -> subprocess.CompletedProcess[str] | None:
    """Runs a command in a network namespace that has only a loopback interface. `hosts` has lines for its /etc/hosts.

    Where no namespace can be created, it skips the case `what` and returns None."""
    path = f"{temporary_dir()}/hosts"
    with open(path, "w") as file:
        file.write(f"127.0.0.1 localhost\n{hosts}\n")
    isolated = [*UNSHARE, "-m", "sh", "-c", 'ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"', path]
    if (probe := run(*isolated, "true")).returncode != 0:
        cases.skip(what, f"no network namespace can be created: {' '.join(probe.stderr.split())}")
        return None
    done: subprocess.CompletedProcess[str] = run(*isolated, *command)
    return done


def connect(host: str, port: int, ca: str | ssl.SSLContext, *login: str, **more: Any) -> Resp:
    context = ssl.create_default_context(cafile=ca) if isinstance(ca, str) else ca
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    more.setdefault("server_hostname", host)
    connection = Resp(port, host=host, wrap=lambda plain: context.wrap_socket(plain, **more))
    if login and (said := connection.ask("AUTH", *login)) != b"OK":
        raise RuntimeError(f"{login[0]} at {host}: {said}")
    return connection


def credentials(path: str = "") -> dict[str, str]:
    with open(path or environment()["XDG_CONFIG_HOME"] + "/gramme/credentials") as file:
        return dict(line.strip().split(" = ") for line in file if " = " in line)


def audit(*options: str) -> list[dict[str, str]]:
    return [json.loads(line) for line in run(GRAMME, "audit", "9999", "-o", "json", *options).stdout.splitlines()]


class Machine:
    """It runs one node, named after its number."""

    def __init__(self, number: int) -> None:
        self.name, self.dir = f"n{number}", temporary_dir()
        self.data = f"{self.dir}/data"
        self.host = f"10.0.0.{number}" if has_network() else f"127.0.0.{number + 1}"
        self.port = 7379 if has_network() else free_port_base(1)
        self.at, self.peer = f"{self.host}:{self.port}", f"{self.host}:{self.port + 11}"
        self.places = ["--resp", self.at, "--peer", self.peer]
        self.settings = ["--name", self.name, "--data", self.data]
        self.there: list[str] = []
        if has_network():
            self.plug_in(number)
        else:
            self.settings += [*self.places, "--tls", "required"]

    def plug_in(self, number: int) -> None:
        self.holder = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        Lines(self.holder.stdout).next(time.monotonic() + WAIT_S)
        self.there = ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]
        cable = f"ip link add name to{number} up master wire type veth peer eth0 netns {self.holder.pid}"
        subprocess.run(cable.split(), check=True)
        for words in (f"address add {self.host}/24 dev eth0", "link set eth0 up", "link set lo up"):
            subprocess.run([*self.there, "ip", *words.split()], check=True)

    def gramme(self, verb: str, *options: str, **more: Any) -> Any:
        """With the node's settings, to its end."""
        return run(*self.there, GRAMME, *verb.split(), *self.settings, *options, **more)

    def launch(self, *options: str, program: str = GRAMME) -> None:
        self.process = Server([*self.there, program, "server", *self.settings, *options], f"{self.dir}/log")

    def wait_ready(self) -> None:
        self.process.wait_ready()

    def start(self, *options: str) -> None:
        self.launch(*options)
        self.wait_ready()

    def stop(self) -> None:
        if self.process.stop() != 0:
            raise RuntimeError(f"{self.name} has not ended well: {self.log()}")

    def log(self) -> str:
        with open(f"{self.dir}/log") as file:
            return file.read()

    def logs(self, text: str) -> bool:
        """By now, or soon."""
        found = bool(poll(lambda: text in self.log(), 20))
        if not found:
            print(self.log())
        return found


def write_cluster(path: str, founders: list[Machine], replicas: int = 3) -> str:
    """Returns its secret."""
    secret = os.urandom(32).hex()
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write(f"format = 1\ncluster = {os.urandom(16).hex()}\nsecret = {secret}\n"
                   f"partitions = 64\nn = {replicas}\nr = {replicas // 2 + 1}\nw = {replicas // 2 + 1}\n")
        file.writelines(f"member = {each.name} {each.name} {each.peer} {each.at}\n" for each in founders)
    return secret
