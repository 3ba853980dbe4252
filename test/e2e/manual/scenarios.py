"""The order in which the procedures are followed, the failures that they recover from, and checks of the data.

A scenario leaves its nodes running. The program `run` stops them.
"""
from __future__ import annotations

import glob
import json
import os
import re
import shutil

from keyspace import Redis
from lib import Resp, RespError
from manual.hosts import GIVE_UP_S, SECOND
from manual.pages import Step, steps_of
from manual.reader import Reader, poll

START = "deployment.md: Starting a cluster"
SERVER = "gramme server --config /etc/gramme/node.conf"
KEYS = [f"key:{number}" for number in range(100)]
# Procedures that no scenario follows, with the reason.
NOT_RUN = {
    "installation.md: Installing the Debian packages": "it needs systemd; test/proof/packages follows it",
    "installation.md: Growing the installed node into a cluster": "it needs systemd; test/proof/packages follows it",
    "installation.md: Enabling daily backups": "it needs systemd; test/proof/packages follows it",
    "installation.md: Building and installing from source": "it writes to /usr/local; test/proof/install covers it",
    "containers.md: Running one container": "it needs a container engine; test/e2e/containers covers it",
    "containers.md: Starting three nodes with Compose": "it needs a container engine; test/e2e/containers covers it",
    "containers.md: Creating the StatefulSet": "it needs Kubernetes; test/e2e/containers covers it",
    "containers.md: Adding pods": "it needs Kubernetes; test/e2e/containers covers it",
    "containers.md: Removing pods": "it needs Kubernetes; test/e2e/containers covers it",
    "deployment.md: Configuring HAProxy": "test/proof/proxies runs HAProxy; here only gramme commands run",
    "upgrade.md: Postponing the switchover": "it needs release 0.5.0; test/e2e/switch covers it",
    "upgrade.md: Rolling downgrade": "it needs an older release; test/e2e/rolling covers it",
    "troubleshooting.md: Resolving a stack trace": "it needs systemd; test/proof/packages follows it",
    "troubleshooting.md: Recovery from a full disk": "it needs a file system to fill; test/e2e/reserve covers it",
    "troubleshooting.md: Recovery of strict keys": "it needs two lost disks; test/e2e/strict covers it",
    "troubleshooting.md: Recovery from clock skew": "it needs a host with a wrong clock; test/e2e/clocks covers it",
}


def write(reader: Reader, *commands: tuple[str, ...]) -> None:
    with reader.hosts.connect() as client:
        if errors := [reply for reply in client.write_all(commands) if isinstance(reply, RespError)]:
            raise RuntimeError(errors[0])


def fill(reader: Reader, value: str) -> None:
    write(reader, *(("SET", key, value) for key in KEYS))


def expect_data(reader: Reader, value: str | None, what: str, keys: list[str] = KEYS, host: int = 1) -> None:
    """Reads from all three replicas, and includes siblings. None means that the keys do not exist."""
    with reader.hosts.connect(host) as client:
        replies = client.read_all([("GR.GET", key, "R", 3) for key in keys])
    wanted = [] if value is None else [value.encode()]
    wrong = {key: reply for key, reply in zip(keys, replies) if isinstance(reply, RespError) or reply[1] != wanted}
    reader.cases.ok(not wrong, what, wrong)


def expect_replica(reader: Reader, host: int, value: str, what: str) -> None:
    """Reads the replicas of one node alone. The other nodes are cut off, so that they cannot answer for it."""
    with reader.hosts.connect(host) as client:
        owned = [key for key in KEYS if f"n{host}".encode() in owners(client, key)]
        cut_off(reader, host)
        replies = client.read_all([("GR.GET", key, "R", 1) for key in owned])
    heal(reader, host)
    wrong = [reply for reply in replies if isinstance(reply, RespError) or reply[1] != [value.encode()]]
    reader.cases.ok(owned and not wrong, what, wrong)


def owners(client: Resp, key: str) -> list[bytes]:
    where = client.ask("GR.WHERE", key)
    nodes = [dict(zip(node[::2], node[1::2])) for node in dict(zip(where[::2], where[1::2]))[b"nodes"]]
    return [node[b"node"] for node in nodes if node[b"role"] != b"fallback"]


def cut_off(reader: Reader, host: int) -> None:
    others = set(reader.hosts.servers) - {host}
    with reader.hosts.connect(host) as client:
        client.ask("GR.LINK", "CUT", *(f"n{other}" for other in others))
    reader.wait_seen(host, {host})
    reader.wait_seen(min(others), others)


def heal(reader: Reader, host: int) -> None:
    with reader.hosts.connect(host) as client:
        client.ask("GR.LINK", "HEAL")
    reader.wait_connected()


def kill(reader: Reader, host: int) -> None:
    reader.hosts.kill(host)
    reader.wait_connected()


def lose_disk(reader: Reader, host: int) -> None:
    if host in reader.hosts.servers:
        kill(reader, host)
    reader.hosts.shell("rm -r /var/lib/gramme", host).check_returncode()


def expect_members(reader: Reader, count: int, what: str) -> None:
    rows = json.loads(reader.hosts.shell("gramme status -o json").stdout)
    reader.cases.equal(sorted(row["name"] for row in rows), [f"n{host + 1}" for host in range(count)], what)


def start(reader: Reader) -> None:
    reader.hosts.variables["GRAMME_DEMO"] = "yes"  # for GR.LINK
    reader.follow(START)
    fill(reader, "first")


def run_on(reader: Reader, host: int, *commands: str) -> None:
    """For steps that the manual describes in prose."""
    for command in commands:
        reader.run(Step(host, command, ""))


def write_configuration(reader: Reader) -> None:
    """The files of START, without its other commands."""
    for step in steps_of(reader.procedures[START].parts["Commands"]):
        if "<<END" in step.command:
            reader.run(step)


# ---- scenarios -----------------------------------------------------------------------------------


def access(reader: Reader) -> None:
    start(reader)
    for heading in ("Setting up TLS", "Creating a user", "Changing a password", "Deleting a user",
                    "Reading the audit log", "Rotating the cluster CA", "Rotating the cluster secret"):
        reader.follow(f"security.md: {heading}")
    for step in steps_of(reader.procedures["deployment.md: Configuring HAProxy"].parts["Commands"]):
        if step.command.startswith("gramme "):
            reader.run(step)
    with Resp(7379, timeout=GIVE_UP_S, host=f"{reader.hosts.net}1") as client:
        replies = client.ask_all([("AUTH", "check", "x"), ("PING",), ("INFO", "replication")])
    reader.cases.ok(replies[:2] == [b"OK", b"PONG"] and b"role:master" in replies[2],
                    "the load balancer's user passes the health check", replies)
    reader.hosts.variables["REDISCLI_AUTH"] = reader.hosts.password()
    reader.follow("troubleshooting.md: Recovery from overload")
    del reader.hosts.variables["REDISCLI_AUTH"]
    reader.follow("membership.md: Changing a cluster-wide setting")


def lost_password(reader: Reader) -> None:
    reader.follow("security.md: Resetting a lost admin password")


def membership(reader: Reader) -> None:
    start(reader)
    reader.follow("membership.md: Adding a node")
    expect_replica(reader, 4, "first", "the added node has its keys")
    reader.follow("membership.md: Changing the replication factor")
    reader.follow("membership.md: Lowering the replication factor")
    lose_disk(reader, 4)
    replacing = reader.procedures["membership.md: Replacing a node"].parts
    for step in steps_of((replacing["Commands"] + replacing["Check"]).replace("n3", "n4")):
        reader.run(step)
    expect_replica(reader, 4, "first", "a node that is not in the cluster file has its keys again after a lost disk")
    reader.follow("membership.md: Decommissioning a node")
    expect_members(reader, 3, "the decommissioned node is not listed")
    expect_data(reader, "first", "no key is lost by decommissioning")
    lose_disk(reader, 4)
    reader.follow("membership.md: Adding a node")
    reader.follow("membership.md: Removing a failed node", lambda: kill(reader, 4))
    expect_members(reader, 3, "the removed node is not listed")
    expect_data(reader, "first", "no key is lost by the removal")


def recovery(reader: Reader) -> None:
    def crash() -> None:
        kill(reader, 3)
        fill(reader, "missed")

    def partition() -> None:
        cut_off(reader, 3)
        fill(reader, "partitioned")

    def corrupt() -> None:
        reader.hosts.stop(3)
        with open(max(glob.glob(f"{reader.hosts.home(3)}/data/store/*.sst"), key=os.path.getsize), "r+b") as file:
            file.seek(-8, os.SEEK_END)  # the footer, which is read when the store opens
            file.write(bytes(8))
        reader.hosts.start(3)
        if not poll(lambda: "was quarantined" in reader.hosts.log(3)):
            raise TimeoutError("n3 does not salvage its store")
        reader.wait_connected()

    start(reader)
    reader.follow("troubleshooting.md: Recovery from a node that is down", crash)
    reader.follow("troubleshooting.md: Recovery from a network partition", partition, lambda: heal(reader, 3))
    reader.follow("troubleshooting.md: Checking a store for corruption")
    reader.follow("troubleshooting.md: Recovery from corruption", corrupt)
    expect_replica(reader, 3, "partitioned", "the salvaged node has every key")
    reader.follow("membership.md: Replacing a node", lambda: lose_disk(reader, 3))
    expect_replica(reader, 3, "partitioned", "the replaced node has every key")
    reader.follow("upgrade.md: Rolling upgrade")


def directory_copies(reader: Reader) -> None:
    deleted, kept = KEYS[:50], KEYS[50:]
    start(reader)
    for host in (1, 2, 3):
        run_on(reader, host, 'kill -TERM "$PID"', "cp -a /var/lib/gramme /backup/rolling", SERVER,
               "gramme wait settled")
        reader.run(Step(host, "gramme verify --data /backup/rolling", 'prints "sound"'))
    reader.follow("backup.md: Back up the whole cluster")
    fill(reader, "second")
    write(reader, *(("DEL", key) for key in deleted))
    run_on(reader, 2, 'kill -TERM "$PID"', "rm -r /var/lib/gramme", "cp -a /backup/rolling /var/lib/gramme", SERVER)
    reader.run(Step(1, "gramme repair run n2", "repeat until it succeeds"))
    reader.run(Step(1, "gramme repair status n2", 'repeat until it prints "100 %"'))
    reader.run(Step(1, "gramme status", 'repeat until it prints "restored"'))
    reader.cases.ok(poll(lambda: "older than the cluster's record of it" in reader.hosts.log(2)),
                    "the restored node logs that its data directory is outdated")
    expect_data(reader, None, "restoring one node does not undo DEL", deleted, host=2)
    expect_data(reader, "second", "restoring one node does not undo SET", kept, host=2)
    write(reader, ("FLUSHALL",))
    write(reader, ("SET", "later", "value"))
    expect_data(reader, None, "FLUSHALL deletes the rest")
    reader.follow("backup.md: Restore the whole cluster")
    expect_data(reader, "first", "restoring the whole cluster undoes SET, DEL and FLUSHALL")
    expect_data(reader, None, "it discards later writes", ["later"])


def backup(reader: Reader) -> None:
    """Continues with the cluster and the keys that directory_copies has restored."""
    reader.follow("backup.md: Making a backup")
    reader.follow("backup.md: Restoring a backup", lambda: write(reader, ("FLUSHALL",)))
    expect_data(reader, "first", "a restore undoes FLUSHALL")
    reader.follow("backup.md: Restoring some keys", lambda: write(reader, ("SET", "greeting", "wrong")))


def migration(reader: Reader) -> None:
    with Redis(host=f"{reader.hosts.net}9", port=6379) as redis:
        redis.ask("MSET", "session:1", "ann", "session:2", "bob")
        for heading in ("Importing an RDB file", "Migrating a live server"):
            reader.follow(f"redis-migration.md: {heading}", lambda: write(reader, ("FLUSHALL",)))
    reader.follow("redis-migration.md: Exporting to Redis")


def single_node(reader: Reader) -> None:
    """Starts the nodes without systemd, and then grows the ring as the procedure for the package does."""
    settings = "name = NAME\ndata = /var/lib/gramme\npeer = ADDRESS:7390\nresp = ADDRESS:7379"
    for host in (1, 2, 3):
        run_on(reader, host, f"echo '{settings}' >/etc/gramme/node.conf")
    run_on(reader, 1, "gramme tls init --config /etc/gramme/node.conf", SERVER, "gramme put greeting hello",
           "gramme token create")
    for host in (2, 3):
        run_on(reader, host, f"{SERVER} --join TOKEN")
    growing = reader.procedures["installation.md: Growing the installed node into a cluster"].parts
    for step in steps_of(growing["Commands"] + growing["Check"]):
        if step.command.startswith(("gramme cluster ", "gramme wait ", "gramme get ")):
            reader.run(step)
    reader.run(Step(1, "gramme cluster show", 'prints "N=3"'))
    expect_data(reader, "hello", "a single node keeps its key when it grows to three replicas", ["greeting"])


def shared_hosts(reader: Reader) -> None:
    start(reader)
    reader.follow("deployment.md: Running several nodes on a host")
    with reader.hosts.connect() as client:
        placements = [owners(client, key) for key in KEYS]
    reader.cases.equal(len({name for names in placements for name in names}), 6, "all six nodes own keys")
    reader.cases.equal({tuple(sorted(name[:2] for name in names)) for names in placements}, {(b"n1", b"n2", b"n3")},
                       "every key has one owner on each host")
    reader.hosts.kill(SECOND + 3)
    kill(reader, 3)
    with reader.hosts.connect() as client:
        reader.cases.equal(set(client.read_all([("GET", key) for key in KEYS])), {b"first"},
                           "all keys are readable after the loss of a host with two nodes")


def sites(reader: Reader) -> None:
    def start_nodes() -> None:
        commands = reader.procedures[START].parts["Commands"].replace(" and n3:", ", n3, n4, n5, n6, n7 and n8:")
        for step in steps_of(commands)[1:]:  # the first step would replace the cluster file
            reader.run(step)

    reader.follow("data-centers.md: Setting up several sites", before_check=start_nodes)
    with reader.hosts.connect() as client:
        placements = {tuple(sorted(int(name[1:]) % 2 for name in owners(client, key))) for key in KEYS}
    reader.cases.equal(placements, {(0, 0, 0, 1, 1, 1)}, "every key has three owners in each site")
    kill(reader, 3)
    with reader.hosts.connect() as client:
        reader.cases.equal(set(client.read_all([("EXISTS", key) for key in KEYS])), {0},
                           "local reads succeed while a node of the site is down")
    reader.hosts.start(3)
    reader.wait_connected()
    fill(reader, "first")
    # An owner that has missed the first value would store the second as its sibling.
    reader.hosts.shell("gramme wait settled").check_returncode()
    for host in (2, 4, 6, 8):
        reader.hosts.kill(host)
    reader.wait_connected()
    fill(reader, "second")
    reader.follow("data-centers.md: Disaster recovery after the loss of a data center")
    expect_data(reader, "second", "the remaining site has all its writes")


def own_certificates(reader: Reader) -> None:
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"

    def issue(host: int, days: int) -> None:
        reader.hosts.shell(f"cp ca.pem /etc/gramme; {new} -CA ca.pem -CAkey ca.key -days {days} -subj /CN=n{host} "
                           f"-addext subjectAltName=IP:10.0.0.{host} -addext extendedKeyUsage=serverAuth,clientAuth "
                           "-addext basicConstraints=CA:FALSE -keyout /etc/gramme/node.key -out /etc/gramme/node.pem",
                           host, record=False).check_returncode()

    def wait_reloaded() -> None:
        poll(lambda: "SIGHUP" in reader.hosts.log(1))

    write_configuration(reader)
    reader.hosts.shell(f"{new} -days 365 -subj /CN=example -keyout ca.key -out ca.pem").check_returncode()
    for host in (1, 2, 3):
        issue(host, 90)
    reader.follow("security.md: Using your own certificates")
    reader.follow("security.md: Renewing your own certificate", lambda: issue(1, 180), wait_reloaded)
    presented = re.findall(r"notAfter=.*\n", reader.hosts.output)
    reader.cases.equal(presented, [reader.hosts.shell("openssl x509 -in /etc/gramme/node.pem -noout -enddate").stdout],
                       "the node presents the renewed certificate")


def switch_to_tls(reader: Reader) -> None:
    write_configuration(reader)
    for host in (2, 3):
        shutil.copy(f"{reader.hosts.home(1)}/etc/cluster.conf", f"{reader.hosts.home(host)}/etc")
    for host in (1, 2, 3):
        reader.hosts.shell("echo 'insecure = yes' >>/etc/gramme/node.conf", host).check_returncode()
        reader.hosts.start(host)
    reader.wait_connected()
    reader.follow("security.md: Switching a running cluster to TLS")
    rows = json.loads(reader.hosts.shell("gramme status -o json").stdout)
    reader.cases.equal([(row["tls"], row["insecure"], row["plain_links"]) for row in rows], [("on", False, 0)] * 3,
                       "all nodes and links use TLS")
