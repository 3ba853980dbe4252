"""Plays the life of the StatefulSet in packaging/kubernetes, with the environment, volumes and probes of its manifest.

Like an eviction, most parts decide by the probes alone when to replace the next pod.
"""
from __future__ import annotations

import http.client
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml  # type: ignore
from cluster import wait_until
from containers.runtime import WAIT_S, Container, Image, volume
from lib import FEW_PARTITIONS, ROOT, Cases, Resp, RespError, info, poll, run, temporary_dir
from machines import connect

NAMESPACE = "shop"
KEYS = 2000


def make_secrets(*hosts: str) -> Path:
    folder = Path(temporary_dir(), "secrets")
    run(f"{ROOT}/packaging/container/make-secrets", str(folder), *hosts).check_returncode()
    cluster = folder / "cluster"
    cluster.write_text(cluster.read_text().replace("partitions = 1024", f"partitions = {FEW_PARTITIONS}"))
    return folder


class StatefulSet:
    def __init__(self, image: Image) -> None:
        manifest = list(yaml.safe_load_all(Path(ROOT, "packaging/kubernetes/gramme.yaml").read_text()))
        self.objects = {(each["kind"], each["metadata"]["name"]): each["spec"] for each in manifest}
        self.spec = self.objects["StatefulSet", "gramme"]
        self.template = self.spec["template"]["spec"]
        self.container, = self.template["containers"]
        self.image = image
        self.group = self.template["securityContext"]["fsGroup"]
        self.secrets = make_secrets(*(f"gramme-{i}.{self.spec['serviceName']}" for i in range(self.spec["replicas"])))
        self.password = (self.secrets / "password").read_text().strip()
        self.pods: dict[int, Container] = {}
        self.disks: dict[int, str] = {}
        self.endpoints: set[str] = set()  # of the Service for clients
        self.request = threading.Lock()
        self.addresses = (f"10.0.0.{number}" for number in range(1, 100))
        self.ca = f"{temporary_dir()}/ca.pem"

    def environment(self, ordinal: int) -> dict[str, str]:
        fields = {"metadata.name": f"gramme-{ordinal}", "metadata.namespace": NAMESPACE}
        env: dict[str, str] = {}
        for each in self.container["env"]:
            env[each["name"]] = (re.sub(r"\$\((\w+)\)", lambda name: env[name[1]], each["value"]) if "value" in each
                                 else fields[each["valueFrom"]["fieldRef"]["fieldPath"]])
        return env

    def source(self, name: str, ordinal: int) -> str:
        if name in (claim["metadata"]["name"] for claim in self.spec["volumeClaimTemplates"]):
            if ordinal not in self.disks:
                self.disks[ordinal] = volume(0, self.group, 0o2775)
                os.mkdir(f"{self.disks[ordinal]}/lost+found", 0o700)
            return self.disks[ordinal]
        declared, = (each for each in self.template["volumes"] if each["name"] == name)
        if "emptyDir" in declared:
            return volume(0, self.group, 0o2777)
        folder = volume(0, self.group, 0o755)
        for file in self.secrets.iterdir():
            copy = shutil.copy(file, folder)
            os.chown(copy, 0, self.group)
            os.chmod(copy, declared["secret"]["defaultMode"])
        return folder

    def publish(self) -> None:
        service = self.spec["serviceName"]
        self.image.publish({f"gramme-{ordinal}.{service}{domain}": pod.address for ordinal, pod in self.pods.items()
                            for domain in ("", f".{NAMESPACE}.svc")})

    def create(self, ordinal: int, address: str = "") -> None:
        security = self.template["securityContext"]
        mounts = {each["mountPath"]: self.source(each["name"], ordinal) for each in self.container["volumeMounts"]}
        self.pods[ordinal] = Container(self.image, address or next(self.addresses), self.environment(ordinal), mounts,
                                       f"{security['runAsUser']}:{security['runAsGroup']}", f"gramme-{ordinal}")
        self.publish()

    def delete(self, ordinal: int, number: int = signal.SIGTERM) -> int:
        with self.request:  # stands in for the preStop hook, during which a pod finishes its new connections
            self.endpoints.discard(self.pods[ordinal].address)
        code = self.pods.pop(ordinal).stop(number)
        self.publish()
        return code

    def probe(self, ordinal: int, kind: str) -> int:
        """The HTTP status, or 0. The kubelet does not verify the certificate."""
        asked = self.container[kind]["httpGet"]
        port, = (each["containerPort"] for each in self.container["ports"] if each["name"] == asked["port"])
        assert asked["scheme"] == "HTTPS"
        connection = http.client.HTTPSConnection(self.pods[ordinal].address, port, timeout=10,
                                                 context=ssl._create_unverified_context())
        try:
            connection.request("GET", asked["path"])
            return connection.getresponse().status
        except OSError:
            return 0
        finally:
            connection.close()

    def wait_ready(self, *ordinals: int) -> None:
        for ordinal, kind in itertools.product(ordinals, ("startupProbe", "readinessProbe", "livenessProbe")):
            self.pods[ordinal].until(lambda: self.probe(ordinal, kind) == 200, f"the {kind} of pod {ordinal} passes")
        self.endpoints |= {self.pods[ordinal].address for ordinal in ordinals}

    def gramme(self, *words: str) -> str:
        done = self.pods[0].exec("gramme", *words)
        if done.returncode != 0:
            raise RuntimeError(f"gramme {' '.join(words)}: {done.stderr}")
        return str(done.stdout)

    def connect(self, address: str, *login: str) -> Resp:
        return connect(address, 7379, self.ca, *login, server_hostname=f"gramme.{NAMESPACE}.svc")

    def admin(self, ordinal: int) -> Resp:
        return self.connect(self.pods[ordinal].address, "admin", self.password)


class Application(threading.Thread):
    """Writes through the Service, to another ready pod each time, and remembers the acknowledged keys."""

    def __init__(self, pods: StatefulSet) -> None:
        super().__init__(daemon=True)
        self.pods, self.ended = pods, threading.Event()
        self.written: list[str] = []
        self.errors: list[Any] = []

    def run(self) -> None:
        for number in range(100_000):
            if self.ended.wait(0.1):  # paces the load
                return
            with self.pods.request:
                endpoints = sorted(self.pods.endpoints)
                try:
                    with self.pods.connect(endpoints[number % len(endpoints)], "shop", "sesame") as client:
                        reply = client.ask("SET", f"shop:live:{number}", "value")
                except (OSError, RuntimeError) as error:
                    reply = error
            if reply == b"OK":
                self.written.append(f"shop:live:{number}")
            else:
                self.errors.append(reply)

    def progress(self) -> None:
        count = len(self.written)
        wait_until(lambda: len(self.written) > count + 3, WAIT_S, "the application writes")


def expect_keys(cases: Cases, pods: StatefulSet, keys: list[str], what: str) -> None:
    wrong = {}
    for ordinal in pods.pods:
        with pods.admin(ordinal) as client:
            replies = client.read_all([("GET", key) for key in keys])
        wrong.update({key: reply for key, reply in zip(keys, replies) if reply != b"value"})
    cases.ok(not wrong, f"{what}: each of {len(pods.pods)} pods returns all {len(keys)} keys", wrong)


def check_manifest(cases: Cases, pods: StatefulSet) -> None:
    """What the play takes for granted."""
    headless = pods.objects["Service", pods.spec["serviceName"]]
    cases.equal((headless["clusterIP"], headless["publishNotReadyAddresses"], pods.spec["podManagementPolicy"]),
                ("None", True, "Parallel"), "pods start together, and have DNS names before they are ready")
    budget = pods.objects["PodDisruptionBudget", "gramme"]
    selectors = [budget["selector"]["matchLabels"], pods.spec["selector"]["matchLabels"], headless["selector"],
                 pods.objects["Service", "gramme"]["selector"]]
    cases.equal((selectors, budget["maxUnavailable"]), ([pods.spec["template"]["metadata"]["labels"]] * 4, 1),
                "the services and the disruption budget select the pods, of which one may be unavailable")


def first_start(cases: Cases, pods: StatefulSet) -> list[str]:
    pods.create(2)
    pods.pods[2].until(lambda: "waiting for one of" in pods.pods[2].log.read_text(), "pod 2 waits")
    cases.equal((pods.delete(2), os.listdir(pods.disks[2])), (0, ["lost+found"]),
                "a pod that waits for the first member creates nothing, and stops on SIGTERM")
    for ordinal in (2, 1, 0):
        pods.create(ordinal)
    pods.wait_ready(0, 1, 2)
    Path(pods.ca).write_text(pods.gramme("tls", "ca"))
    with pods.connect(pods.pods[1].address) as anonymous, Resp(7379, host=pods.pods[1].address) as plain:
        refusals = [anonymous.ask("GET", "k"), plain.ask("GET", "k")]
    cases.ok(str(refusals[0]).startswith("NOAUTH") and isinstance(refusals[1], RespError) and "TLS" in str(refusals[1]),
             "first start: clients need TLS and a password", refusals)
    rows = json.loads(pods.gramme("status", "-o", "json"))
    cases.equal([(row["asked"], row["tls"], row["plain_links"]) for row in rows], [("up", "on", 0)] * 3,
                "first start: `gramme` in a pod reaches all nodes, whose links use TLS")
    pods.gramme("acl", "setuser", "shop", "on", ">sesame", "~shop:*", "+@all", "-@admin")
    keys = [f"shop:{number}" for number in range(KEYS)]
    with pods.admin(1) as client:
        cases.equal(set(client.write_all([("SET", key, "value") for key in keys])), {b"OK"}, "first start: writes")
    return keys


def check_tools(cases: Cases, pods: StatefulSet) -> None:
    rdb = r"REDIS0009\0\1k\1v\377" + r"\0" * 8
    done = pods.pods[0].exec("sh", "-c", f"printf '{rdb}' | gramme import - --db 0 --into-db 5")
    cases.ok(done.returncode == 0 and "1 imported" in done.stdout,
             "an import has a temporary directory, although the root is read-only", done)
    names = re.findall(r"`server_name: (\S+)`", Path(ROOT, "docs/containers.md").read_text())
    replies = []
    for name in names:
        with connect(pods.pods[1].address, 7379, pods.ca, "admin", pods.password, server_hostname=name) as client:
            replies.append(client.ask("PING"))
    cases.equal(replies, [b"PONG"], "the certificate of a pod has the name that the manual gives to Prometheus")


def move_all(cases: Cases, pods: StatefulSet, keys: list[str]) -> None:
    """One pod gets the old address of another."""
    ordinals, reused = sorted(pods.pods), pods.pods[1].address
    for ordinal in ordinals:
        pods.delete(ordinal, signal.SIGKILL)
    for ordinal in ordinals:
        pods.create(ordinal, reused if ordinal == 0 else "")
    pods.wait_ready(*ordinals)
    expect_keys(cases, pods, keys, "all addresses new at once")


def replace(cases: Cases, pods: StatefulSet, ordinal: int, new_disk: bool, application: Application) -> None:
    cases.equal(pods.delete(ordinal), 0, f"pod {ordinal} exits with status 0 on SIGTERM")
    application.progress()
    if new_disk:
        del pods.disks[ordinal]
    pods.create(ordinal)
    pods.wait_ready(ordinal)
    if new_disk:
        with pods.admin(ordinal) as client:
            metrics = info(client)
        share = KEYS if len(pods.pods) == 3 else KEYS // 2
        cases.ok(metrics["gramme_transfers_incoming"] == "0" and int(metrics["gramme_keys"]) >= share,
                 f"new disk: pod {ordinal} becomes ready only with its data", metrics["gramme_keys"])


def replace_while_dialed(cases: Cases, pods: StatefulSet) -> None:
    """The name of a deleted pod still resolves for a moment, and nothing answers at its address."""
    def timeouts(others: list[Container]) -> int:
        return sum(pod.log.read_text().count("handshake timed out") for pod in others)

    def is_connecting(pod: Container) -> bool:
        syn_sent = "02"
        return any(row.split()[3] == syn_sent for row in Path(f"/proc/{pod.pid}/net/tcp").read_text().splitlines())

    for ordinal in (0, 1, 2):  # which side opens a link depends on the member IDs
        old = pods.pods.pop(ordinal)
        pods.endpoints.remove(old.address)
        others = list(pods.pods.values())
        before = timeouts(others)
        old.stop()
        wait_until(lambda: any(map(is_connecting, others)), WAIT_S, "a pod connects to the old address")
        pods.create(ordinal)
        pods.wait_ready(ordinal)
        pods.gramme("wait", "settled")
        cases.equal(timeouts(others), before, f"the links to pod {ordinal} do not wait for its old address to time out")


def roll(cases: Cases, pods: StatefulSet, new_disk: bool, application: Application) -> None:
    for ordinal in (2, 1, 0):
        replace(cases, pods, ordinal, new_disk, application)


def run_rollout(answer: Callable[[str, int, list[str]], tuple[int, object]]) -> int:
    """The script's kubectl passes its arguments to `answer`, and gets back an exit status and a line of output."""
    kubectl = Path(temporary_dir(), "kubectl")
    kubectl.write_text('#!/bin/sh\necho "$*" >&9\nread -r status output\necho "$output"\nexit "$status"\n')
    kubectl.chmod(0o755)
    with subprocess.Popen(["sh", "-c", 'exec "$@" 9>&1 >/dev/null 2>&1', "sh", f"{ROOT}/packaging/kubernetes/rollout",
                           "-n", NAMESPACE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          env={"PATH": f"{kubectl.parent}:{os.environ['PATH']}"}) as script:
        assert script.stdout is not None
        for line in itertools.islice(script.stdout, 100):
            verb, *words = line.removeprefix(f"-n {NAMESPACE} ").split()
            ordinal = int((re.findall(r"gramme-(\d)", line) or [0])[0])
            print(*answer(verb, ordinal, words), file=script.stdin, flush=True)
        if script.stdout.readline():
            script.kill()
    return script.returncode


def roll_while_down(cases: Cases, pods: StatefulSet, application: Application) -> None:
    deleted: dict[int, list[int]] = {}
    login: list[str] = []
    observed = [1, 1, 2]  # The controller sees generation 2 of the manifest late.

    def answer(verb: str, ordinal: int, words: list[str]) -> tuple[int, object]:
        if verb == "get" and words[0] == "pod":
            return 0, "new" if ordinal in deleted else "old"
        if verb == "get" and "observedGeneration" in words[-1]:
            return 0, observed.pop(0) if len(observed) > 1 else observed[0]
        if verb == "get" and "updateRevision" in words[-1]:
            return 0, "old" if observed[0] == 1 else "new"
        if verb == "get":
            return 0, pods.spec["replicas"] if "replicas" in words[-1] else 2
        if verb == "exec":
            done = pods.pods[ordinal].exec(*words[2:], *login)
            if done.returncode != 0 and 0 not in pods.pods:
                pods.create(0)
            return done.returncode, ([line for line in done.stderr.splitlines() if line[:7] == "gramme:"] or [""])[0]
        if verb == "wait":
            pods.wait_ready(ordinal)
        elif verb == "delete":
            deleted.setdefault(ordinal, []).extend(pods.probe(each, "startupProbe") for each in pods.pods)
            pods.delete(ordinal)
            application.progress()
            pods.create(ordinal)
        return 0, ""

    pods.delete(0)
    once = [(ordinal, [200] * 3) for ordinal in (2, 1, 0)]
    cases.equal((pods.spec["updateStrategy"]["type"], run_rollout(answer), list(deleted.items())),
                ("OnDelete", 0, once),
                "a rollout that begins while pod 0 is down deletes each pod only while all three serve")
    cases.equal((run_rollout(answer), list(deleted.items())), (3, once),
                "a repeated rollout deletes no pod, and does not report success")
    login += ["--user", "nobody"]
    cases.equal(run_rollout(answer), 1, "a failed login ends the rollout")


def rotate_secret(cases: Cases, pods: StatefulSet, application: Application) -> None:
    """Two rolling updates stand in for the SIGHUPs of docs/security.md."""
    file = pods.secrets / "cluster"
    file.write_text(f"{file.read_text()}secret_2 = {os.urandom(32).hex()}\n")
    roll(cases, pods, False, application)
    wait_until(lambda: pods.gramme("status").count("all members have secret 2") == 3, WAIT_S, "all have the secret")
    with pods.request:
        Path(pods.ca).write_text(pods.gramme("tls", "rotate"))
    file.write_text(file.read_text().replace("secret =", "pepper ="))
    roll(cases, pods, False, application)
    with pods.request:
        Path(pods.ca).write_text(pods.gramme("tls", "retire"))
    cases.equal([row["secret"] for row in json.loads(pods.gramme("status", "-o", "json"))], [2] * 3,
                "the cluster secret is rotated")


def replace_disks(cases: Cases, pods: StatefulSet, application: Application) -> None:
    """The cluster has changed since the Secret was made. A new disk must not bring back the first CA or password."""
    pods.gramme("wait", "settled")
    first, pods.password = pods.password, "changed"
    pods.gramme("acl", "setuser", "admin", "resetpass", ">changed")
    roll(cases, pods, True, application)
    with pods.connect(pods.pods[0].address) as client:
        cases.ok(str(client.ask("AUTH", "admin", first)).startswith("WRONGPASS"),
                 "new disk: the password in the Secret does not replace a changed one")
    (pods.secrets / "password").write_bytes(b"\xef\xbb\xbfchanged\r\n")
    replace(cases, pods, 0, False, application)


def scale(cases: Cases, pods: StatefulSet, change: str) -> None:
    """The commands of docs/containers.md."""
    for ordinal in (3, 4):
        pods.gramme("cluster", change, f"gramme-{ordinal}")
    pods.gramme("cluster", "commit")
    pods.gramme("wait", "settled")
    members = json.loads(pods.gramme("cluster", "show", "-o", "json"))["members"]
    shares = [each["partitions"] for each in members]
    cases.ok(len(shares) == (5 if change == "join" else 3) and max(shares) - min(shares) <= 1,
             f"after `gramme cluster {change}`, {len(shares)} pods own equal shares", members)


def play(cases: Cases, image: Image) -> None:
    pods = StatefulSet(image)
    check_manifest(cases, pods)
    keys = first_start(cases, pods)
    check_tools(cases, pods)
    replace_while_dialed(cases, pods)
    move_all(cases, pods, keys)
    application = Application(pods)
    application.start()
    roll_while_down(cases, pods, application)
    rotate_secret(cases, pods, application)
    expect_keys(cases, pods, keys + application.written[:], "rolling updates with kept disks")
    replace_disks(cases, pods, application)
    expect_keys(cases, pods, keys + application.written[:], "every disk replaced in turn")
    for ordinal in (3, 4):
        pods.create(ordinal)
    pods.wait_ready(3, 4)
    scale(cases, pods, "join")
    replace(cases, pods, 4, True, application)
    application.ended.set()
    application.join()
    cases.equal(application.errors, [], "no ready pod has refused a write of the application")
    keys += application.written
    expect_keys(cases, pods, keys, "scaled from three to five")
    move_all(cases, pods, keys)
    scale(cases, pods, "leave")
    for ordinal in (4, 3):
        pods.delete(ordinal)
    cases.equal(pods.gramme("wait", "settled"), "settled\n", "decommissioned pods do not keep the cluster unsettled")
    expect_keys(cases, pods, keys, "scaled from five to three")
    lines = [line for line in pods.pods[1].log.read_text().splitlines() if not line.startswith("ready: ")]
    cases.equal({json.loads(line)["node"] for line in lines}, {"gramme-1"}, "the log of a pod is JSON")
    pods.delete(2)
    cases.ok(poll(lambda: any("cannot resolve its host name" in pod.log.read_text() for pod in pods.pods.values()),
                  WAIT_S), "a deleted pod's missing DNS name is logged as such")
    for ordinal in (1, 0):
        pods.delete(ordinal)
