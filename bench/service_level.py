"""The `service` scenario of bench/recovery: the Dynamo paper's service level (section 2.2) through failures.

Its client is not bench/load, because it must follow redirects, reconnect, and open another connection whenever all
are waiting. Otherwise one stalled server would also delay the requests for the others.
"""
from __future__ import annotations

import argparse
import collections
import contextlib
import dataclasses
import functools
import itertools
import os
import random
import selectors
import shutil
import signal
import socket
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import driver
import lib
import loadgen
import slowness
from cluster import Cluster

PHASES = ("healthy", "frozen", "partition", "restart", "return", "rebuild", "join", "leave", "starved", "heavy",
          "slow")
DRAWN = {"one killed": "A node is dead", "frozen": "A node is frozen", "starved": "A node is slow",
         "heavy": "A heavy client"}
LATE_S, TIMEOUT_S = 0.3, 2.0
TTL_S, COUNTERS = 7200, 5000
MISSED_MAX = 0.001
MASKED_S, RETURN_S_MAX = 5, 60  # after slowness has begun, and after it has ended
TIME_RATIO_MAX = {"return": 6, "rebuild": 6, "join": 1}  # to Valkey or Redis
Bounds = Iterator[tuple[bool, str]]  # whether each bound is met, and its description


class Invariant(NamedTuple):
    """A bound that holds on a processor of any speed, and is therefore always asserted."""
    met: bool
    text: str


class RedisCluster(driver.Redis):
    """Three primaries with two replicas each, so that a key has three copies. It is tuned for a fast failover."""
    FOUNDERS, REPLICAS = 9, 6
    REBALANCE_S_MAX = 900  # moving the slots takes a minute or more, even without keys

    def launch(self, node: int, *options: object) -> None:
        super().launch(node, "--cluster-enabled", "yes", "--cluster-port", self.port(node) + self.NODES_MAX,
                       "--cluster-node-timeout", 2000, "--cluster-require-full-coverage", "no",
                       "--cluster-allow-replica-migration", "no", *options)

    def manage(self, action: str, *words: str, seconds: int = driver.READY_S_MAX) -> None:
        done = lib.run(shutil.which("valkey-cli") or "redis-cli", "--cluster", action, *words, "--cluster-yes",
                       timeout=seconds)
        if done.returncode != 0:
            raise RuntimeError(f"--cluster {action} has failed: {done.stdout[-500:]}{done.stderr}")

    def at(self, node: int) -> str:
        return f"127.0.0.1:{self.port(node)}"

    def is_formed(self) -> bool:
        wanted = {b"cluster_state:ok", b"cluster_known_nodes:%d" % len(self.processes)}
        return all(wanted <= set(driver.ask(self.port(node), "CLUSTER", "INFO").split()) for node in self.processes)

    def replicas(self) -> dict[int, int]:
        """The primary of each replica that is in sync."""
        states = {node: lib.info(self.port(node), "replication") for node in self.processes}
        return {node: int(state["master_port"]) - self.base for node, state in states.items()
                if state.get("master_link_status") == "up"}

    def create(self, keys: int, *options: object) -> None:
        for node in range(self.FOUNDERS):
            self.launch(node)
        self.manage("create", *map(self.at, self.processes), "--cluster-replicas", "2")
        driver.wait_for(self.is_formed, "the cluster has formed")
        self.settle(driver.READY_S_MAX)
        # Each primary gets all keys, and refuses those of the others.
        loads = [loadgen.Load([self.port(node)], "--fill", "--keys", keys, "--pipeline", 16, *options)
                 for node in set(self.replicas().values())]
        results = [load.wait() for load in loads]
        if sum(result["done"] for result in results) != keys:
            raise RuntimeError(f"not all keys were written: {results}")

    def members(self) -> list[int]:
        return list(self.processes)

    def stop_node(self, node: int) -> None:
        """A primary first hands its slots to a replica."""
        for replica in [each for each, primary in self.replicas().items() if primary == node][:1]:
            driver.wait_for(self.is_formed, "all nodes are connected")
            driver.ask(self.port(replica), "CLUSTER", "FAILOVER")
            driver.wait_for(lambda: node in self.replicas(), "the replica has taken over")
        self.processes[node].terminate()
        self.processes[node].wait()

    def wipe(self, node: int) -> None:
        shutil.rmtree(self.dir / str(node) / "appendonlydir")
        (self.dir / str(node) / "dump.rdb").unlink(missing_ok=True)

    def settle(self, seconds: int) -> None:
        driver.wait_for(lambda: len(self.replicas()) == self.REPLICAS, "all replicas are in sync", seconds, 0.2)

    def join(self, seconds: int) -> None:
        self.launch(self.FOUNDERS)
        self.manage("add-node", self.at(self.FOUNDERS), self.at(0))
        driver.wait_for(self.is_formed, "all nodes know the new one")
        self.rebalance(9 / 4, seconds)  # 3/7 of the keys, like the seventh node of Gramme

    def leave(self, seconds: int) -> None:
        self.rebalance(0, seconds)

    def rebalance(self, weight: float, seconds: int) -> None:
        driver.wait_for(self.agrees_on_slots, "all nodes have the same slot map")
        name = driver.ask(self.port(self.FOUNDERS), "CLUSTER", "MYID").decode()
        self.manage("rebalance", self.at(0), "--cluster-weight", f"{name}={weight}", "--cluster-use-empty-masters",
                    "--cluster-pipeline", "100", seconds=max(seconds, self.REBALANCE_S_MAX))

    def agrees_on_slots(self) -> bool:
        maps = (driver.ask(self.port(node), "CLUSTER", "SLOTS") for node in self.processes)
        return len({frozenset((first, last, owner[1]) for first, last, owner, *_ in each) for each in maps}) == 1


System = driver.Gramme | RedisCluster


@dataclasses.dataclass
class Request:
    due: float
    name: str
    data: bytes
    port: int = 0
    reply: bytes = b""
    asking: bool = False  # the reply to ASKING precedes its own
    latency_s: float = 0  # 0 until it has ended
    miss: str = ""


class Clients:
    """An open loop with one request per connection and no retries. Latency counts from the scheduled time."""

    def __init__(self, ports: list[int], args: argparse.Namespace) -> None:
        self.ports, self.args, self.running = ports, args, True
        self.requests: list[Request] = []
        self.waiting: dict[socket.socket, Request] = {}
        self.idle: dict[int, list[socket.socket]] = collections.defaultdict(list)
        self.selector, self.random = selectors.DefaultSelector(), random.Random(1)
        self.began = time.monotonic()

    @contextlib.contextmanager
    def avoiding(self, port: int, others: list[int]) -> Iterator[None]:
        """Drains a server, as a load balancer does. Redirections can still lead to it."""
        usual = self.ports
        self.ports = [each for each in others if each != port][:len(usual)]
        sent = len(self.requests) + 1  # the next one may have chosen its port already
        driver.wait_for(lambda: len(self.requests) > sent and all(each.latency_s for each in self.requests[:sent]),
                        "the server is drained")
        yield
        self.ports = usual

    def command(self) -> tuple[object, ...]:
        key = self.random.randrange(self.args.keys)
        session, value = f"key:{key:010}", self.random.randbytes(self.args.bytes)
        commands: list[tuple[object, ...]] = [
            ("GET", session), ("SET", session, value, "EX", TTL_S), ("EXPIRE", session, TTL_S),
            ("HINCRBY", f"cart:{key % COUNTERS}", key % 7, 1), ("EVAL", driver.LIMITER, 1, f"limit:{key % COUNTERS}")]
        return self.random.choices(commands, (60, 15, 10, 10, 5))[0]

    def finish(self, request: Request, miss: str) -> None:
        latency_s = time.monotonic() - request.due
        request.miss, request.data, request.reply = miss or "late" * (latency_s > LATE_S), b"", b""
        request.latency_s = latency_s

    def close(self, connection: socket.socket, miss: str) -> None:
        port = self.selector.unregister(connection).data
        if connection in self.waiting:
            self.finish(self.waiting.pop(connection), miss)
        else:
            self.idle[port].remove(connection)
        connection.close()

    def send(self, request: Request, port: int, asking: bool = False) -> None:
        request.port, request.asking, request.reply = port, asking, b""
        if self.idle[port]:
            connection = self.idle[port].pop()
            self.waiting[connection] = request
            self.write(connection)
            return
        connection = socket.socket()
        connection.setblocking(False)  # a frozen server does not accept connections
        connection.connect_ex(("127.0.0.1", port))
        self.waiting[connection] = request
        self.selector.register(connection, selectors.EVENT_WRITE, port)

    def write(self, connection: socket.socket) -> None:
        request = self.waiting[connection]
        try:
            connection.sendall(lib.encode("ASKING") * request.asking + request.data)
            self.selector.modify(connection, selectors.EVENT_READ, request.port)
        except OSError:
            self.close(connection, "connection")

    def read(self, connection: socket.socket) -> None:
        try:
            data = connection.recv(1 << 16)
        except OSError:
            data = b""
        if not data or connection not in self.waiting:
            self.close(connection, "connection")
            return
        request = self.waiting[connection]
        request.reply += data
        line, ended, rest = request.reply.partition(b"\r\n")
        if request.asking:
            line, ended, rest = rest.partition(b"\r\n")
        absent = line in (b"$-1", b":0")
        if not ended or (line.startswith(b"$") and not absent and len(rest) < int(line[1:]) + 2):
            return
        del self.waiting[connection]
        self.idle[request.port].append(connection)
        error = line[1:].split()[0].decode() if line.startswith(b"-") else ""
        if error in ("MOVED", "ASK"):
            self.send(request, int(line.rpartition(b":")[2]), error == "ASK")
        else:
            self.finish(request, error or "absent" * absent)

    def run(self) -> None:
        due = self.began
        while self.running:
            now = time.monotonic()
            while due <= now:
                words = self.command()
                self.requests.append(Request(due, str(words[0]), lib.encode(*words)))
                self.send(self.requests[-1], self.random.choice(self.ports))
                due += 1 / self.args.rate
            for key, events in self.selector.select(due - time.monotonic()):
                assert isinstance(key.fileobj, socket.socket)
                if key.fileobj.fileno() >= 0:
                    (self.write if events & selectors.EVENT_WRITE else self.read)(key.fileobj)
            for connection in [each for each, request in self.waiting.items() if now - request.due > TIMEOUT_S]:
                self.close(connection, "timeout")
        for connection in sum(self.idle.values(), list(self.waiting)):
            self.close(connection, "timeout")


def victims(system: System) -> list[int]:
    """Two nodes that share keys, and that clients do not use as their entry. A primary comes first."""
    if isinstance(system, driver.Gramme):
        return [5, 6]
    return next([primary, replica] for replica, primary in system.replicas().items() if 0 not in (primary, replica))


def heavy_client(system: System) -> loadgen.Load:
    """Pipelined writes of 1 KB, as fast as the server takes them. The hash tag avoids redirections."""
    port = next(port for port in map(system.port, system.members())
                if not isinstance(driver.ask(port, "DEL", "{heavy}"), lib.RespError))
    return loadgen.Load([port], "--connections", 1, "--pipeline", 256, "--keys", 20_000, "--value-bytes", 1000,
                        "--", "SET", "{heavy}:__key__", "__value__")


def phases(system: System, clients: Clients, args: argparse.Namespace) -> Iterator[str]:
    """Carries out the phases, and yields the name of each when it ends."""
    if "healthy" in args.phases:
        time.sleep(args.seconds / 2)
        yield "healthy"
    if "frozen" in args.phases:
        pid = system.pid(victims(system)[0])
        os.kill(pid, signal.SIGSTOP)
        try:
            time.sleep(args.seconds / 2)
        finally:
            os.kill(pid, signal.SIGCONT)
        time.sleep(args.seconds / 4)
        system.settle(args.timeout)
        yield "frozen"
    if "partition" in args.phases and isinstance(system, driver.Gramme):  # Redis cannot cut its own links
        system.tell("split", "1,2,3,4|5,6")
        time.sleep(args.seconds / 2)
        system.tell("heal")
        system.settle(args.timeout)
        yield "partition"
    if "restart" in args.phases:
        for node in system.members():
            with clients.avoiding(system.port(node), [system.port(each) for each in system.members()]):
                system.stop_node(node)
                system.launch(node)
            system.settle(args.timeout)
        yield "restart"
    for count, outage, recovery in ((2, "two killed", "return"), (1, "one killed", "rebuild")):
        if recovery not in args.phases:
            continue
        down = victims(system)[:count]
        for node in down:
            system.kill(node)
        time.sleep(args.seconds)
        if recovery == "rebuild":
            system.wipe(down[0])
        yield outage
        for node in down:
            system.launch(node)
        system.settle(args.timeout)
        yield recovery
    if {"join", "leave"} & set(args.phases):
        system.join(args.timeout)
        yield "join"
    if "leave" in args.phases:
        system.leave(args.timeout)
        yield "leave"
    if "starved" in args.phases:
        with slowness.starved(system.pid(victims(system)[0])):
            time.sleep(args.seconds)
        yield "starved"
    if "heavy" in args.phases:
        with heavy_client(system) as load:
            time.sleep(args.seconds)
            if not load.stop()["done"]:
                raise RuntimeError("the heavy client has written nothing")
        yield "heavy"


def summary(requests: list[Request]) -> list[float]:
    """The share of requests that missed, and the p50, p99 and p99.9 in ms."""
    latencies = sorted(1000 * request.latency_s for request in requests)
    return [sum(bool(request.miss) for request in requests) / len(requests),
            *(latencies[int(share * len(latencies))] for share in (0.5, 0.99, 0.999))]


def observe(name: str, system: System, args: argparse.Namespace) -> driver.Result:
    """Prints each phase as it ends."""
    table = driver.Table({"System": 12, "Phase": 10}, "Seconds", "Missed", "p50 ms", "p99 ms", "p99.9 ms", "Causes")
    clients, counted = Clients(system.ports[:3], args), 0
    result: driver.Result = {}
    with ThreadPoolExecutor(1) as pool:
        loop, began = pool.submit(clients.run), clients.began
        try:
            for phase in phases(system, clients, args):
                seconds, requests = time.monotonic() - began, clients.requests[counted:]
                driver.wait_for(lambda: loop.done() or all(request.latency_s for request in requests),
                                "all requests have ended", pause_s=0.02)
                if loop.done():
                    break
                missed, *latencies = summary(requests)
                causes = collections.Counter(f"{request.name} {request.miss}" for request in requests if request.miss)
                table.row(name, phase, seconds, f"{missed:.3%}", *latencies,
                          ", ".join(f"{count} {cause}" for cause, count in causes.most_common(3)))
                result |= {phase: seconds, f"{phase} missed": missed}
                began, counted = time.monotonic(), counted + len(requests)
        finally:
            clients.running = False
        loop.result()
    return result


def lost_sessions(system: driver.Gramme, keys: int) -> int:
    """No client deletes a session, and none expires during a run."""
    with lib.Resp(system.ports[0]) as client:
        replies = client.read_all([("EXISTS", f"key:{key:010}") for key in range(keys)])
    return sum(reply != 1 for reply in replies)


def is_anybody_demoted(cluster: Cluster) -> bool:
    return any({"gramme_slow_disks", "gramme_slow_links"} & lib.info(cluster.port(node)).keys()
               for node in cluster.nodes)


def slow_phase(cluster: Cluster, disks: slowness.SlowDisks, clients: Clients, kind: str) -> driver.Result:
    """The last node is slow. A narrow link has about a quarter of the rate that the load needs."""
    args, first = clients.args, len(clients.requests)
    bytes_per_s = args.rate * args.bytes // (200 if kind == "link out" else 50) * 3 // len(cluster.nodes)
    with slowness.slow(cluster, disks, cluster.nodes[-1], kind, bytes_per_s):
        time.sleep(MASKED_S)
        masked = len(clients.requests)
        time.sleep(args.seconds)
        last, ended = len(clients.requests), time.monotonic()
    driver.wait_for(lambda: not is_anybody_demoted(cluster), "the node has returned", args.timeout, 0.5)
    returned_s, requests = time.monotonic() - ended, clients.requests[first:last]
    driver.wait_for(lambda: all(request.latency_s for request in requests), "all requests have ended")
    missed, _, p99_ms, _ = summary(requests[masked - first:])
    return {"missed": missed, "p99 ms": p99_ms, "returned s": returned_s,
            "last miss s": max((each.due - requests[0].due for each in requests if each.miss), default=0)}


def slow_nodes(args: argparse.Namespace, nodes: str, _: int) -> driver.Result:
    disks = slowness.SlowDisks()
    if not disks.variables:
        raise RuntimeError(f"slow_disk.c cannot be preloaded: {disks.why_not}")
    with Cluster(int(nodes), partitions=1024, timeouts=disks.variables) as cluster, ThreadPoolExecutor(1) as pool:
        ports = [cluster.port(node) for node in cluster.nodes[:-1]]
        loadgen.fill(ports, args.keys, "--value-bytes", args.bytes, "--ttl", TTL_S)
        cluster.replace(cluster.nodes[-1])  # Its reads then need the disk.
        driver.settle(ports[0], args.timeout)
        clients = Clients(ports, args)
        loop = pool.submit(clients.run)
        try:
            results = {kind: slow_phase(cluster, disks, clients, kind) for kind in slowness.KINDS}
        finally:
            clients.running = False
        loop.result()
    shutil.rmtree(cluster.dir)
    return {f"{kind}: {name}": value for kind, result in results.items() for name, value in result.items()}


def slow_service(args: argparse.Namespace) -> Bounds:
    medians = driver.alternate(args.rounds, ["3", "6"], functools.partial(slow_nodes, args))
    table = driver.Table({"Nodes": 5, "Slow": 8}, "Missed", "p99 ms", "Last miss, s", "Returns after, s")
    for (nodes, result), kind in itertools.product(medians.items(), slowness.KINDS):
        table.row(nodes, kind, f"{result[f'{kind}: missed']:.3%}",
                  *(result[f"{kind}: {name}"] for name in ("p99 ms", "last miss s", "returned s")))
    for (nodes, result), kind in itertools.product(medians.items(), slowness.KINDS):
        missed, returned_s = result[f"{kind}: missed"], result[f"{kind}: returned s"]
        yield missed <= MISSED_MAX, f"{nodes} nodes, {kind}: {missed:.3%} of requests miss, at most {MISSED_MAX:.1%}"
        yield returned_s <= RETURN_S_MAX, f"{nodes} nodes, {kind}: it returns in {returned_s:.0f} s, at most a minute"


def service(args: argparse.Namespace) -> Bounds:
    if set(args.phases) - {"slow"}:
        yield from failures(args)
    if "slow" in args.phases:
        yield from slow_service(args)


def failures(args: argparse.Namespace) -> Bounds:
    names = ["Gramme"] if args.alone else ["Gramme", driver.redis_name()]
    lost: list[int] = []

    def run(name: str, _: int) -> driver.Result:
        system: System = driver.Gramme(6) if name == "Gramme" else RedisCluster("always")
        with system:
            options = ("--value-bytes", args.bytes, "--ttl", TTL_S)
            if isinstance(system, RedisCluster):
                system.create(args.keys, *options)
            else:
                loadgen.fill(system.ports, args.keys, *options)
            system.settle(args.timeout)
            driver.wait_until_idle(list(map(system.pid, system.members())))
            result = observe(name, system, args)
            if isinstance(system, driver.Gramme):
                lost.append(lost_sessions(system, args.keys))
            return result

    medians = driver.alternate(args.rounds, names, run)
    ours, theirs = medians["Gramme"], medians[names[-1]]
    if args.picture:
        driver.plot("recovery", args.picture, [(title, 100 * ours[f"{phase} missed"], 100 * theirs[f"{phase} missed"])
                                               for phase, title in DRAWN.items() if phase in ours], other=names[1])
    measured = [key for key in ours if f"{key} missed" in ours]
    if args.rounds > 1:
        table = driver.Table({"Phase, median": 0}, *(f"{name}, {what}" for name in names for what in ("s", "missed")))
        for phase in measured:
            table.row(phase, *(cell for each in medians.values() for cell in
                               ((each[phase], f"{each[f'{phase} missed']:.3%}") if phase in each else ("-", "-"))))
    yield Invariant(sum(lost) == 0, f"{sum(lost)} sessions are missing after the last phase, at most 0")
    for phase in measured:
        missed = ours[f"{phase} missed"]
        yield missed <= MISSED_MAX, f"{phase}: {missed:.3%} of requests miss, at most {MISSED_MAX:.1%}"
    for phase, bound in TIME_RATIO_MAX.items():
        if phase in ours and not args.alone:
            ratio = ours[phase] / theirs[phase]
            yield ratio <= bound, f"the {phase} takes {ratio:.2f} times as long as in {names[1]}, at most {bound}"
