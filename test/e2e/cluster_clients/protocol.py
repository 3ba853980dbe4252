"""The Redis Cluster port as seen over plain RESP: the slot map, MOVED, scans, sites and the listener's settings."""
from __future__ import annotations

import socket
from typing import Any

from cluster import Cluster, wait_until
from lib import GRAMME, Cases, Demo, Resp, RespError, run
from machines import run_isolated

SLOTS, WAIT_S = 16384, 60


def slot_map(port: int) -> list[int]:
    """The port of each slot."""
    ports: list[int] = []
    with Resp(port) as node:
        for first, last, (_, at, *_) in node.ask("CLUSTER", "SLOTS"):
            if first != len(ports) or (ports and ports[-1] == at):
                raise ValueError(f"the range from {first} leaves a hole, overlaps or is not merged")
            ports += [at] * (last + 1 - first)
    return ports


def wait_for_map(ports: list[int], listed: list[int] | None = None) -> list[int]:
    def agreed() -> bool:
        maps = [slot_map(port) for port in ports]
        return all(each == maps[0] for each in maps) and set(maps[0]) == set(listed or ports)

    wait_until(agreed, WAIT_S, f"the nodes agree on a slot map of {listed or ports}")
    return slot_map(ports[0])


def fields(reply: list[Any]) -> dict[bytes, Any]:
    return dict(zip(reply[::2], reply[1::2]))


def owners_of(plain: Resp, key: str) -> list[int]:
    """Their Redis Cluster ports, in the order of the preference list."""
    return [int(fields(owner)[b"address"].split(b":")[1]) + 1 for owner in fields(plain.ask("GR.WHERE", key))[b"nodes"]]


def scan(node: Resp, count: int) -> list[bytes]:
    cursor, keys = node.ask("SCAN", 0, "COUNT", count)
    while cursor != b"0":
        cursor, more = node.ask("SCAN", cursor, "COUNT", count)
        keys += more
    return list(keys)


def check_map(cases: Cases, demo: Demo, ports: list[int]) -> None:
    slots = wait_for_map(ports)
    with Resp(ports[0]) as node, Resp(demo.port(1)) as plain:
        cases.equal(len(slots), SLOTS, "the map has every slot once")
        cases.ok(all(slots[node.ask("CLUSTER", "KEYSLOT", f"k{i}")] == owners_of(plain, f"k{i}")[0]
                     for i in range(500)), "the slot map sends each key to its first owner")
        cases.equal([node.ask("CLUSTER", "KEYSLOT", key) for key in ("foo", "x{foo}y", "")], [12182, 12182, 0],
                    "slots are those of Redis")
        lines = [line.split() for line in node.ask("CLUSTER", "NODES").decode().splitlines()]
        by_nodes = {slot: int(line[1].split(":")[1].split("@")[0]) for line in lines for span in line[8:]
                    for slot in range(int(span.split("-")[0]), int(span.split("-")[-1]) + 1)}
        by_shards = {slot: fields(shard[b"nodes"][0])[b"port"] for shard in map(fields, node.ask("CLUSTER", "SHARDS"))
                     for first, last in zip(shard[b"slots"][::2], shard[b"slots"][1::2])
                     for slot in range(first, last + 1)}
        cases.ok(by_nodes == by_shards == dict(enumerate(slots)), "NODES and SHARDS give the same map")
        cases.equal([line[0].encode() for line in lines if line[2] == "myself,master"], [node.ask("CLUSTER", "MYID")],
                    "one line is the node's own")
        cases.ok(b"cluster_state:ok" in node.ask("CLUSTER", "INFO") and b"cluster_enabled:1" in node.ask("INFO")
                 and fields(node.ask("HELLO", 2))[b"mode"] == b"cluster", "the port says that it is a cluster")
        cases.ok("gramme cluster" in str(node.ask("CLUSTER", "MEET", "127.0.0.1", 1)), "CLUSTER MEET says what to use")
    done = run("redis-cli", "--cluster", "check", f"127.0.0.1:{ports[0]}")
    cases.ok(done.returncode == 0 and "All 16384 slots covered" in done.stdout,
             "redis-cli --cluster check finds all slots covered", done)
    with Resp(demo.port(1)) as plain:
        cases.ok(str(plain.ask("CLUSTER", "NODES")).startswith("ERR CLUSTER is not supported")
                 and b"cluster_enabled:0" in plain.ask("INFO"), "the Redis port stays standalone")
        cases.equal(set(plain.ask_all([("SET", f"k{i}", i) for i in range(300)])), {b"OK"},
                    "the Redis port never redirects")


def check_moved(cases: Cases, ports: list[int]) -> None:
    slots = slot_map(ports[0])
    with Resp(ports[0]) as node:
        slot_of = {f"k{i}": node.ask("CLUSTER", "KEYSLOT", f"k{i}") for i in range(100)}
        own = next(key for key, slot in slot_of.items() if slots[slot] == ports[0])
        other = next(key for key, slot in slot_of.items() if slots[slot] != ports[0])
        moved = f"MOVED {slot_of[other]} 127.0.0.1:{slots[slot_of[other]]}"
        wait_until(lambda: isinstance(node.ask("GET", other), RespError), WAIT_S,
                   "the ring is old enough for redirections")
        cases.equal([str(node.ask(*words)) for words in (("GET", other), ("SET", other, "x"), ("MGET", other, own),
                                                         ("EVAL", "return 1", 1, other))], [moved] * 4,
                    "a command is redirected by its first key")
        cases.equal(node.ask("MGET", own, other), [own[1:].encode(), other[1:].encode()], "slots may be mixed")
        block = [("WATCH", other), ("GET", other), ("MULTI",), ("INCRBY", other, 0), ("EXEC",)]
        cases.equal([node.ask(*words) for words in block], [b"OK", other[1:].encode(), b"OK", b"QUEUED",
                                                            [int(other[1:])]], "a transaction is not redirected")
        replies = node.ask_all([("SET", other, 1), ("MULTI",), ("SET", other, 2), ("EXEC",), ("MULTI",), ("GET", own),
                                ("EXEC",)])
        cases.equal((str(replies[2]), str(replies[3]).split()[0], replies[6]), (moved, "EXECABORT", [own[1:].encode()]),
                    "a command in a block is redirected if it would overtake a redirected command")
        node.ask_all([("SET", other, 1), ("MULTI",)])
        third = next(key for key, slot in slot_of.items() if slots[slot] != ports[0] and slot != slot_of[other])
        cases.equal([str(node.ask("MSET", own, 2, other, 2)), node.ask("GET", third), node.ask("DISCARD")],
                    [moved, b"QUEUED", b"OK"],
                    "a redirect in a block depends on all keys of the command, and on no other slot")


def check_scans(cases: Cases, demo: Demo, ports: list[int]) -> None:
    nodes = [Resp(port) for port in ports]
    wanted = sorted(Resp(demo.port(1)).ask("KEYS", "*"))
    for what, ask in (("SCAN", lambda node: scan(node, 7)), ("KEYS", lambda node: node.ask("KEYS", "*"))):
        cases.ok(sorted(key for node in nodes for key in ask(node)) == wanted, f"{what} finds each key on one node")
    wait_until(lambda: sum(node.ask("DBSIZE") for node in nodes) == len(wanted), WAIT_S, "DBSIZE adds up")
    Resp(demo.port(1)).write_all([("SELECT", 3), ("SET", "elsewhere", 1)])
    cases.equal(sum(node.ask("DBSIZE") for node in nodes), len(wanted), "DBSIZE adds up when it has to scan")
    cases.ok(all(node.ask("RANDOMKEY") in node.ask("KEYS", "*") for node in nodes), "RANDOMKEY is one of the node's")


def check_protocol(cases: Cases, demo: Demo) -> None:
    ports = [demo.cluster_port(node) for node in range(1, demo.nodes + 1)]
    check_map(cases, demo, ports)
    check_moved(cases, ports)
    check_scans(cases, demo, ports)


def check_notice(cases: Cases, cluster: Cluster, ports: list[int]) -> None:
    """n2 is killed, and n1 takes over its slots."""
    with Resp(ports[0]) as node, Resp(ports[0]) as other:
        node.write_all([("CLIENT", "SETINFO", "LIB-NAME", "node-redis(app)")])
        other.write_all([("CLIENT", "SETINFO", "LIB-NAME", "redis-py")])
        wait_until(lambda: "MOVED" in str([str(other.ask("GET", i)) for i in range(20)]), WAIT_S,
                   "the first ring is old enough for redirections")
        cluster.kill(2)
        wait_for_map(ports[:1])
        quiet = [*node.ask_all([("SET", "k", "v"), ("GET", "k")]), other.ask("GET", "k")]
        replies = [node.ask("SET", "k", "w"), node.ask("GET", "k")]
    cases.ok(quiet == [b"OK", b"v", b"v"] and str(replies[0]).endswith(f":{ports[0]}") and replies[1] == b"v",
             "after a failure, one command of node-redis gets MOVED, so that it refreshes its map", (quiet, replies))


def check_sites(cases: Cases) -> None:
    """With N = 2 and three sites, a light site has no owner of some partitions."""
    cluster = Cluster(nodes=4, n=2, r=1, w=1, partitions=16, sites={1: "a", 2: "a", 3: "b weight=2", 4: "c weight=2"})
    ports = [cluster.port(node) + 1 for node in cluster.nodes]
    for number, port in zip(cluster.nodes, ports):
        cluster.own_options[number] = ["--resp-cluster", f"127.0.0.1:{port}", "--http", "off"]
    cluster.own_options[4] += ["--announce-resp-cluster", "[::1]:9999"]
    with cluster:
        slots = wait_for_map(ports[:2])
        wait_for_map(ports[2:3])
        with Resp(ports[0]) as node, Resp(cluster.port(1)) as plain:
            local = {f"k{i}": [port for port in owners_of(plain, f"k{i}") if port in ports[:2]] for i in range(200)}
            cases.ok(all(slots[node.ask("CLUSTER", "KEYSLOT", key)] in (owners[:1] or ports[:2])
                         for key, owners in local.items()) and not all(local.values()),
                     "a map stays within its site, and prefers the site's owner")
        cases.equal(Resp(ports[3]).ask("CLUSTER", "SLOTS")[0][2][:2], [b"::1", 9999], "the announced address is used")
        check_notice(cases, cluster, ports)


def check_listener(cases: Cases) -> None:
    cluster = Cluster(nodes=2, n=2, r=1, w=1, partitions=16, options=["--http", "off"])
    port = cluster.port(1) + 1
    cluster.own_options = {1: ["--resp-cluster", f"127.0.0.1:{port}"], 2: ["--resp-cluster", "off"]}
    with cluster:
        cases.ok(set(slot_map(port)) == {port} and b"gramme_cluster_port" not in Resp(cluster.port(2)).ask("INFO"),
                 "a node whose port is off is in no map")
        cases.equal(Resp(port).ask_all([("SET", f"k{i}", i) for i in range(50)]), [b"OK"] * 50,
                    "a cluster port serves all keys while another node's port is off")
        cluster.end(2)
        start = [GRAMME, "server", "--name", "n2", "--data", cluster.data[2], "--cluster", cluster.path(2, "cluster"),
                 *cluster.places(2), "--http", "off"]
        done = run(*start, "--resp-cluster", f"127.0.0.1:{port}")
        cases.ok(done.returncode != 0 and "set resp_cluster to" in done.stderr, "a port in use is refused", done)
        what = "announcing a wildcard address is refused"
        if done := run_isolated(cases, what, *start, "--announce-resp-cluster", "0.0.0.0:7380"):
            cases.ok(done.returncode != 0 and "set announce_resp_cluster to" in done.stderr, what, done)
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind(("127.0.0.1", cluster.port(2) + 1))
            taken.listen()
            cluster.own_options[2] = ["--demo-control", cluster.path(2, "control")]  # its default is then that port
            cluster.start(2)
        cases.ok(cluster.has_logged(2, "The Redis Cluster port is disabled", 0) and set(slot_map(port)) == {port}
                 and not isinstance(Resp(cluster.port(2)).ask("GET", "k1"), RespError),
                 "a default port that is taken is skipped with a warning", cluster.log(2))
