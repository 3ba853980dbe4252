"""The hosts of the manual, on loopback addresses of this machine.

Host K of the manual has the address 10.0.0.K and runs the node nK. Here each host has its own loopback address and its
own directory, which stands for /etc/gramme, /var/lib/gramme and /backup. All hosts share one credentials file.
The second node of host K, nK-b, is the server SECOND + K.
"""
from __future__ import annotations

import itertools
import os
import re
import subprocess

from lib import GRAMME, LONG_TIMEOUTS, Resp, environment, on_busy_machine, port_block, temporary_dir
from machines import credentials
from server import Server

GIVE_UP_S = 180  # only a failing run waits this long
SECOND = 10
# These commands do not connect to a node.
OFFLINE = r"gramme (tls init|verify|config show|help|--version)"
# On a busy machine, a password hash can take longer than the default timeout of the commands that contact a node.
WRAPPER = f"""#!/bin/bash
offline='^({OFFLINE}|gramme server)'
if ! [[ "gramme $*" =~ $offline ]]; then set -- "$@" {on_busy_machine("--timeout 60s")}; fi
exec -a gramme '{os.path.abspath(GRAMME)}' "$@"
"""
networks = itertools.count(os.getpid())


class Hosts:
    def __init__(self) -> None:
        self.dir = temporary_dir()
        self.net = f"127.{10 + port_block()}.{next(networks) % 250 + 1}."
        self.credentials = f"{self.dir}/config/gramme/credentials"
        self.servers: dict[int, Server] = {}
        self.starting: set[int] = set()
        self.output = ""  # of all commands and servers, without the logs
        with open(os.open(f"{self.dir}/gramme", os.O_WRONLY | os.O_CREAT, 0o700), "w") as file:
            file.write(WRAPPER)
        self.variables: dict[str, str] = {
            **environment(), **LONG_TIMEOUTS, **on_busy_machine({"GRAMME_QUEUE_WAIT_MAX": "60s"}),
            "XDG_CONFIG_HOME": f"{self.dir}/config", "XDG_STATE_HOME": f"{self.dir}/state",
            "PATH": f"{self.dir}:{os.environ['PATH']}"}

    def home(self, host: int) -> str:
        for name in ("etc", "backup"):
            os.makedirs(f"{self.dir}/n{host}/{name}", exist_ok=True)
        return f"{self.dir}/n{host}"

    def localize(self, text: str, host: int) -> str:
        home = self.home(host)
        places = {"10.0.0.": self.net, "/etc/gramme": f"{home}/etc", "/var/lib/gramme": f"{home}/data",
                  "/backup": f"{home}/backup"}
        return re.sub("|".join(map(re.escape, places)), lambda found: places[found[0]], text)

    def generalize(self, text: str) -> str:
        """The inverse of localize."""
        for name, place in (("etc", "/etc/gramme"), ("data", "/var/lib/gramme"), ("backup", "/backup")):
            text = re.sub(rf"{re.escape(self.dir)}/n\d/{name}", place, text)
        return text.replace(self.net, "10.0.0.").replace(f"{self.dir}/config", "/home/gramme/.config")

    def shell(self, command: str, host: int = 1, record: bool = True) -> subprocess.CompletedProcess[str]:
        """Runs a command to its end. PID is the process ID of the host's server."""
        has_address = "--at " in command or os.path.exists(self.credentials)
        if re.search(r"(^|[( ])gramme ", command) and not has_address and not re.search(OFFLINE, command):
            raise ValueError(f"this would connect to 127.0.0.1:7379, which does not belong to the test: {command}")
        pid = {"PID": str(self.servers[host].pid)} if host in self.servers else {}
        done = subprocess.run(["bash", "-euo", "pipefail", "-c", self.localize(command, host)], cwd=self.dir,
                              env={**self.variables, **pid}, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=GIVE_UP_S)
        done.stdout, done.stderr = self.generalize(done.stdout), self.generalize(done.stderr)
        if record:
            self.output += done.stdout + done.stderr
        return done

    def password(self) -> str:
        return credentials(self.credentials)["password"]

    def connect(self, host: int = 1) -> Resp:
        """As admin. The login fails harmlessly on a node that has no users yet."""
        client = Resp(7479 if host > SECOND else 7379, timeout=GIVE_UP_S, host=f"{self.net}{host % SECOND}")
        if os.path.exists(self.credentials):
            client.ask("AUTH", "admin", self.password())
        return client

    def start(self, host: int, command: str = "gramme server --config /etc/gramme/node.conf") -> None:
        """Does not wait: the initial members of a cluster become ready together."""
        node = SECOND + host if "/b.conf" in command else host
        if node in self.servers:
            raise ValueError(f"server {node} is already running")
        self.servers[node] = Server(["bash", "-uc", "exec " + self.localize(command, host)], f"{self.home(node)}/log",
                                    self.variables, keep_log=True)
        self.starting.add(node)

    def wait_ready(self) -> None:
        while self.starting:
            self.output += self.generalize(self.servers[self.starting.pop()].wait_ready()) + "\n"

    def wait_exit(self, host: int) -> int:
        return self.servers.pop(host).wait_exit()

    def stop(self, host: int) -> int:
        return self.servers.pop(host).stop()

    def kill(self, host: int) -> None:
        self.servers.pop(host).crash()

    def log(self, host: int) -> str:
        with open(f"{self.home(host)}/log", "a+", errors="replace") as file:
            file.seek(0)
            return self.generalize(file.read())
