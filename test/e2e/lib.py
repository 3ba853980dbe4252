"""What the end-to-end tests share: a counter of cases, a demo cluster, and a small RESP client.

A test is a program: it starts a demo of its own in a temporary directory on ports of its own, says
what it checks, and ends with `N passed, N failed[, N skipped]`. The demo is stopped by its process
id however the test ends, and takes its nodes with it. Nothing here waits by sleeping: what a demo
says on stdout, and the return of `gramme demo kill 2`, are the events.
"""
import atexit
import fcntl
import functools
import itertools
import json
import os
import re
import selectors
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
GRAMME = os.environ.get("GRAMME") or os.path.join(ROOT, "build/release/src/bin/gramme")
BUILD_DIR = os.environ.get("BUILD_DIR") or os.path.join(ROOT, "build/release")
LIBRARY_DIR = os.path.abspath(os.environ.get("E2E_LIBRARY_DIR") or os.path.join(os.path.dirname(GRAMME), "../client"))
READY_S_MAX = 90
LOOK_S, LOOK_S_MAX = 0.02, 0.4  # between two polls
PORT_FIRST, PORT_BLOCK, PORT_BLOCKS = 20000, 1400, 9  # all below the ephemeral ports
BUSY_MACHINE = "E2E_BUSY_MACHINE" in os.environ  # set by `make quick` and `make test`, which run parts in parallel
PROOF = "E2E_PROOF" in os.environ  # set for proof/scale and `make bench CHECK=1`: suites run at full size
TIMED = "E2E_TIMED" in os.environ  # set by `make bench CHECK=1`
# Partitions are repaired and transferred one by one, so suites that do much of that use fewer than the default.
FEW_PARTITIONS = 1024 if PROOF else 64
LOG_BYTES_MAX = 64 << 20  # of one file that a failed suite keeps

temporary_dirs = []


def on_busy_machine(settings):
    """Returns the settings in `make quick` and `make test`, where other parts can stall a node for longer than the
    default timeouts. Elsewhere it returns an empty value of their type, so proofs and benchmarks use the defaults."""
    return settings if BUSY_MACHINE else type(settings)()


LONG_TIMEOUTS = on_busy_machine(
    {"GRAMME_READ_TIMEOUT": "10s", "GRAMME_WRITE_TIMEOUT": "20s", "GRAMME_FAILOVER_TIMEOUT": "3s",
     "GRAMME_QUEUE_WAIT_MAX": "5s"})


@functools.cache
def config_home():
    return temporary_dir()


def environment():
    """The environment without GRAMME_ variables, which are settings of the server, and without the
    credentials of whoever runs the tests. E2E_IO_THREADS sets io_threads for all nodes."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("GRAMME")}
    if "E2E_IO_THREADS" in kept:
        kept["GRAMME_IO_THREADS"] = kept["E2E_IO_THREADS"]
    return {**kept, "XDG_CONFIG_HOME": config_home(), "XDG_STATE_HOME": config_home()}


# ---- cases ---------------------------------------------------------------------------------------


def poll(condition, seconds):
    """Calls condition() until it returns a true value or the time is up. Returns its last value.

    On a busy machine, a slow condition gets a longer pause: one that starts a program would otherwise take a core."""
    deadline = time.monotonic() + seconds
    while True:
        began = time.monotonic()
        if (value := condition()) or time.monotonic() > deadline:
            return value
        time.sleep(max(LOOK_S, min(3 * (time.monotonic() - began), LOOK_S_MAX) if BUSY_MACHINE else 0))


class Cases:
    def __init__(self):
        self.passed = self.failed = self.skipped = 0

    def ok(self, good, what, detail=""):
        """Counts one case and returns whether it was good."""
        if good:
            self.passed += 1
        else:
            self.failed += 1
        print(f"{'ok' if good else 'not ok'} - {what}", flush=True)
        if not good and detail:
            lines = str(detail).splitlines()
            for line in lines[:35] + lines[35:][-5:]:  # A traceback ends with its cause.
                print(f"    {line}", flush=True)
        return bool(good)

    def equal(self, got, wanted, what):
        return self.ok(got == wanted, what, f"got    {got!r}\nwanted {wanted!r}")

    def eventually(self, condition, what, seconds=90, detail=lambda: ""):
        """One case, which passes as soon as condition() is true. detail() explains a failure."""
        good = poll(condition, seconds)
        return self.ok(good, what, "" if good else f"still false after {seconds} s\n{detail()}")

    def timed(self, good, what, detail=""):
        """A bound on throughput or latency. Only `make bench CHECK=1` asserts it, because it needs an idle machine."""
        if TIMED:
            self.ok(good, what, detail)
        else:
            self.note(f"timed, {'met' if good else 'not met'}: {what}" + (f" ({detail})" if detail != "" else ""))

    def skip(self, what, why):
        self.skipped += 1
        print(f"ok - {what} # SKIP {why}", flush=True)

    def note(self, text):
        for line in str(text).splitlines():
            print(f"# {line}", flush=True)


def main(test):
    """Runs test(cases), prints the closing line, and exits with 1 if a case failed."""
    cases = Cases()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda number, _frame: sys.exit(128 + number))
    # An exit code is a test's business only through its cases.
    try:
        if os.access(GRAMME, os.X_OK):
            test(cases)
        else:
            cases.ok(False, f"there is a program {GRAMME}", "`make build` makes it")
    except Exception:  # a test that breaks down is a failed case, with the reason
        cases.ok(False, "the test runs to its end", traceback.format_exc())
    if cases.failed:
        keep_logs()
    skipped = f", {cases.skipped} skipped" if cases.skipped else ""
    print(f"{cases.passed} passed, {cases.failed} failed{skipped}", flush=True)
    sys.exit(1 if cases.failed else 0)


# ---- places --------------------------------------------------------------------------------------


def temporary_dir():
    """A new directory, removed when the test ends."""
    path = tempfile.mkdtemp(prefix="gramme-e2e-")
    atexit.register(shutil.rmtree, path, ignore_errors=True)
    temporary_dirs.append(path)
    return path


def keep_logs():
    """Copies the nodes' logs out of the temporary directories, to where tools/runner.py asks."""
    suite = os.path.basename(os.path.dirname(os.path.abspath(sys.argv[0])))
    target = os.environ.get("E2E_FAILED_LOGS") or os.path.join(ROOT, "build/log/failed", f"e2e-{suite}")
    for number, top in enumerate(temporary_dirs):
        for folder, _, names in os.walk(top):
            # The store's write-ahead logs have numbers as names.
            for name in (name for name in names if re.fullmatch(r"log|.*\D.*\.log", name)):
                kept = os.path.join(target, str(number), os.path.relpath(folder, top))
                os.makedirs(kept, exist_ok=True)
                with open(os.path.join(folder, name), "rb") as source, open(os.path.join(kept, name), "wb") as copy:
                    source.seek(max(0, os.fstat(source.fileno()).st_size - LOG_BYTES_MAX))
                    copy.write(source.read())


@functools.cache
def port_block():
    """The number of a block of ports that no other suite on this machine uses while this process lives."""
    lock = socket.socket(socket.AF_UNIX)
    atexit.register(lock.close)
    for block in itertools.cycle(range(PORT_BLOCKS)):
        try:
            lock.bind(f"\0gramme-e2e-ports-{block}")
            return block
        except OSError:
            time.sleep(LOOK_S)


def free_port_base(nodes, offsets=(-9, 0, 1, 11)):
    """A port base for --port-base such that every port of the demo is free right now; `offsets` are
    the ports of a node, from its own base on, which is 100 above that of the node before."""
    first = PORT_FIRST + PORT_BLOCK * port_block()
    for base in range(first + 9, first + PORT_BLOCK - 100 * nodes, 37):
        if all(is_port_free(base + 100 * i + more) for i in range(nodes) for more in offsets):
            return base
    raise RuntimeError("no free ports")


def is_port_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


# ---- programs ------------------------------------------------------------------------------------


def run(*command, stdin=None, timeout=120, env=None):
    """Runs a program to its end; the result has returncode, stdout and stderr as text."""
    return subprocess.run(
        command,
        input=stdin,
        stdin=subprocess.DEVNULL if stdin is None else None,
        capture_output=True,
        text=True,
        timeout=timeout,
        env={**environment(), **(env or {})},
    )


@functools.cache
def built(target):
    """The path of a ninja target in BUILD_DIR. A suite that was started by hand builds it first.

    The runner, which sets E2E_FAILED_LOGS, has built it already and may still be running ninja in that directory."""
    if "E2E_FAILED_LOGS" not in os.environ:
        done = run("flock", os.path.join(BUILD_DIR, "e2e.lock"), "ninja", "-C", BUILD_DIR, target, timeout=600)
        if done.returncode != 0:
            raise RuntimeError(f"{target} does not build in {BUILD_DIR}; run `make build` or set BUILD_DIR:\n"
                               f"{done.stdout}{done.stderr}")
    return os.path.join(BUILD_DIR, target)


def release_binary(cases, version, *options):
    """The path of a release's binary. None, with a skipped or failed case, if it cannot be built."""
    build = run(os.path.join(ROOT, "tools/release"), version, *options, timeout=500)
    if build.returncode == 77:
        cases.skip(f"tests with release {version}", build.stderr.strip())
        return None
    return build.stdout.strip() if cases.ok(build.returncode == 0, f"release {version} builds", build.stderr) else None


def data_format(directory):
    """The format that a data directory's IDENTITY file states."""
    with open(os.path.join(directory, "IDENTITY"), encoding="utf-8") as file:
        return int(re.findall(r"^format = (\d+)$", file.read(), re.M)[0])


def gramme(*words, **more):
    return run(GRAMME, *words, **more)


def npm_install():
    """Installs what node/package-lock.json names; why that cannot be done, or None."""
    for program in ("node", "npm"):
        if not shutil.which(program):
            return f"{program} is not installed"
    if int(run("node", "-p", "parseInt(process.versions.node)").stdout) < 26:
        return "Node.js is older than version 26"
    here = os.path.join(os.path.dirname(os.path.abspath(__file__)), "node")
    installed = os.path.join(here, "node_modules", ".package-lock.json")
    lock = open(os.path.join(here, "package-lock.json"))
    fcntl.flock(lock, fcntl.LOCK_EX)  # until this returns: suites run side by side
    if os.path.exists(installed) and os.path.getmtime(installed) >= os.path.getmtime(lock.name):
        return None
    try:
        done = subprocess.run(
            ["npm", "ci", "--no-audit", "--no-fund", "--fetch-retries=1", "--fetch-timeout=20000"],
            cwd=here, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180,
        )
    except subprocess.TimeoutExpired:
        return "npm ci did not end within 180 s"
    if done.returncode == 0:
        return None
    # npm 9 says "npm ERR!", npm 11 "npm error"; the line that names the request says most.
    errors = [line for line in done.stderr.splitlines() if re.match("npm err", line, re.I)]
    errors.sort(key=lambda line: "request to" not in line)
    return "npm ci failed: " + (errors[0] if errors else done.stderr.strip()[-200:] or "no reason given")


def hints(at):
    """What each node keeps for others: {"n1": {"n3": 12}}; a node that did not answer has None."""
    asked = json.loads(gramme("hints", "-o", "json", "--at", at).stdout)
    return {
        row["node"]: {owed["node"]: owed["hints"] for owed in row["owes"]} if "owes" in row else None
        for row in asked
    }


def drained(at, away=None, seconds=60):
    """Asks until every node answers and none keeps hints; returns what is kept when time is up.
    The node `away` need not answer, and what is owed to it may be kept."""
    kept = {}

    def is_drained():
        nonlocal kept
        kept = {node: None if owed is None else {to: count for to, count in owed.items() if to != away}
                for node, owed in hints(at).items() if node != away}
        kept = {node: owed for node, owed in kept.items() if owed != {}}
        return not kept

    poll(is_drained, seconds)
    return kept


def redis_cli(port, *words, **more):
    """What redis-cli prints, without the last newline."""
    return run("redis-cli", "-p", str(port), *words, **more).stdout.rstrip("\n")


class Lines:
    """The lines of a pipe, each with a deadline."""

    def __init__(self, pipe):
        self.fd = pipe.fileno()
        self.rest = b""
        self.ended = False

    def next(self, deadline):
        """The next line without its end; None at the end of the pipe. Raises TimeoutError."""
        with selectors.DefaultSelector() as selector:
            selector.register(self.fd, selectors.EVENT_READ)
            while b"\n" not in self.rest:
                if self.ended:
                    line, self.rest = self.rest, b""
                    return line.decode() or None
                if not selector.select(max(0, deadline - time.monotonic())):
                    raise TimeoutError("no line came in time")
                piece = os.read(self.fd, 65536)
                self.rest += piece
                self.ended = not piece
        line, self.rest = self.rest.split(b"\n", 1)
        return line.decode()


class Demo:
    """A running `gramme demo`; use it with `with`."""

    def __init__(self, nodes=3, dir=None, port_base=None, options=(), settings=None, partitions=None, program=GRAMME):
        """`settings` are the nodes' own, as GRAMME_ variables: {"WRITE_TIMEOUT": "30s"}."""
        self.nodes, self.program = nodes, program
        self.settings = {f"GRAMME_{name}": value for name, value in (settings or {}).items()}
        self.dir = dir or temporary_dir()
        self.base = port_base or free_port_base(nodes)
        self.options = options
        self.process = None
        self.said = []
        if partitions:
            self.write_cluster_file(partitions)

    def write_cluster_file(self, partitions):
        """The file that a demo of three or more nodes writes, with another number of partitions."""
        with os.fdopen(os.open(os.path.join(self.dir, "cluster"), os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(f"format = 1\ncluster = {os.urandom(16).hex()}\nsecret = {os.urandom(32).hex()}\n"
                       f"partitions = {partitions}\nn = 3\nr = 2\nw = 2\n")
            for node in range(1, self.nodes + 1):
                file.write(f"member = n{node} n{node} 127.0.0.1:{self.port(node) + 11} {self.at(node)}\n")

    def start(self):
        """Returns when the demo has said that it is ready; raises if it ends before."""
        self.process = subprocess.Popen(
            [self.program, "demo", "--dir", self.dir, "--nodes", str(self.nodes)]
            + ["--port-base", str(self.base), *self.options],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={**environment(), **LONG_TIMEOUTS, **self.settings},
        )
        atexit.register(self.stop)
        self.lines = Lines(self.process.stdout)
        self.said = []
        deadline = time.monotonic() + READY_S_MAX
        while True:
            line = self.lines.next(deadline)
            if line is None:
                raise RuntimeError("the demo ended: " + "\n".join(self.said))
            self.said.append(line)
            if line == "demo ready":
                return self

    def stop(self, number=signal.SIGTERM):
        """Ends the demo and returns its exit code and what it said last."""
        if self.process is None or self.process.returncode is not None:
            return None, []
        self.process.send_signal(number)
        last = []
        deadline = time.monotonic() + 60
        try:
            while (line := self.lines.next(deadline)) is not None:
                last.append(line)
            self.process.wait(30)
        except (TimeoutError, subprocess.TimeoutExpired):
            self.process.kill()
            self.process.wait()
        return self.process.returncode, last

    def __enter__(self):
        return self.start()

    def __exit__(self, failure, *_):
        code, last = self.stop()
        if code not in (0, None) and failure is None:
            raise RuntimeError(f"the demo ended with {code}: " + "\n".join(last))

    def port(self, node):
        return self.base + 100 * (node - 1)

    def at(self, node=1):
        return f"127.0.0.1:{self.port(node)}"

    def cluster_port(self, node=1):
        return self.port(node) + 1

    def http_port(self, node=1):
        return self.port(node) - 9

    def tell(self, *words):
        """`gramme demo kill 2` and its kin; returns when it has happened, raises if it did not."""
        done = gramme("demo", "--dir", self.dir, *words)
        if done.returncode != 0:
            raise RuntimeError(f"demo {' '.join(words)}: {done.stderr}{self.logs()}")
        return done.stdout

    def pids(self):
        """The process of each node that runs, by its name."""
        rows = [line.split() for line in self.tell("status").splitlines()]
        return {row[0]: int(row[2]) for row in rows if len(row) > 2 and row[2].isdigit()}

    def logs(self, lines=15):
        """The last lines of every node's log."""
        text = ""
        for node in range(1, self.nodes + 1):
            try:
                with open(os.path.join(self.dir, f"n{node}", "log"), errors="replace") as file:
                    text += f"\n--- n{node}\n" + "".join(file.readlines()[-lines:])
            except OSError as error:
                text += f"\n--- n{node}: {error}\n"
        return text


def is_running(pid):
    """Whether the process exists and is no zombie."""
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def wait_gone(pids, timeout):
    """Waits until none of these processes, which are not our children, runs; False if one does."""
    deadline = time.monotonic() + timeout
    for pid in pids:
        try:
            fd = os.pidfd_open(pid)
        except ProcessLookupError:
            continue
        with selectors.DefaultSelector() as selector:
            selector.register(fd, selectors.EVENT_READ)
            gone = selector.select(max(0, deadline - time.monotonic()))
        os.close(fd)
        if not gone:
            return False
    return True


# ---- RESP ----------------------------------------------------------------------------------------


class RespError(Exception):
    """An error reply."""


def encode(*words):
    """One command as RESP; words are bytes, str or int."""
    parts = [b"*%d\r\n" % len(words)]
    for word in words:
        word = word if isinstance(word, bytes) else str(word).encode()
        parts.append(b"$%d\r\n%s\r\n" % (len(word), word))
    return b"".join(parts)


class Resp:
    """A connection to one node. Replies are bytes, int, None, lists, or RespError values."""

    def __init__(self, port, timeout=60, host="127.0.0.1", source="", wrap=lambda plain: plain):
        self.port = port
        self.socket = wrap(socket.create_connection((host, port), timeout, (source, 0) if source else None))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb", buffering=1 << 16)

    def close(self):
        self.file.close()
        self.socket.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def send(self, data):
        self.socket.sendall(data)

    def receive(self):
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the connection ended")
        mark, rest = line[:1], line[1:-2]
        if mark == b"+":
            return rest
        if mark == b"-":
            return RespError(rest.decode())
        if mark == b":":
            return int(rest)
        if mark == b"$":
            size = int(rest)
            if size < 0:
                return None
            data = self.file.read(size + 2)
            if len(data) != size + 2:
                raise ConnectionError("the connection ended")
            return data[:-2]
        if mark == b"*":
            return None if int(rest) < 0 else [self.receive() for _ in range(int(rest))]
        raise ValueError(f"not RESP2: {line!r}")

    def ask(self, *words):
        """One command, one reply."""
        self.send(encode(*words))
        return self.receive()

    def ask_all(self, commands, window=256):
        """Replies to many commands, pipelined, never more than `window` ahead of the replies."""
        replies = []
        for begin in range(0, len(commands), window):
            piece = commands[begin : begin + window]
            self.send(b"".join(encode(*words) for words in piece))
            replies += [self.receive() for _ in piece]
        return replies

    def read_all(self, commands, window=256, seconds=60):
        """The same for reads. On a busy machine some are late: these words say that nothing was done
        and that it may be asked again, and that is done until it is answered or time is up."""
        return self.ask_until_done(commands, ("BUSY", "TRYAGAIN", "NOTDONE"), window, seconds)

    def write_all(self, commands, window=256, seconds=60):
        """The same for writes that may be said twice: INCOMPLETE, and NOREPLICAS of 0.5.0, say that it
        may have been done."""
        words = ("BUSY", "TRYAGAIN", "NOTDONE", "INCOMPLETE", "NOREPLICAS")
        return self.ask_until_done(commands, words, window, seconds)

    def ask_until_done(self, commands, again, window, seconds):
        replies = self.ask_all(commands, window)
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            late = [i for i, reply in enumerate(replies) if isinstance(reply, RespError)
                    and str(reply).split(" ", 1)[0] in again]
            if not late:
                break
            for i, reply in zip(late, self.ask_all([commands[i] for i in late], window=1)):
                replies[i] = reply
        return replies


def info(node: Resp | int, *sections: str) -> dict[str, str]:
    """The fields of INFO, from a connection or from the node at a port of 127.0.0.1."""
    if isinstance(node, int):
        with Resp(node) as connection:
            return info(connection, *sections)
    reply = node.ask("INFO", *sections)
    if isinstance(reply, RespError):
        raise reply
    return dict(line.split(":", 1) for line in reply.decode().splitlines() if ":" in line)
