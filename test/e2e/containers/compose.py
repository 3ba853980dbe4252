"""Starts the services of the Compose file, and the image alone as `docker run` would."""
from __future__ import annotations

import os
import shutil
from pathlib import Path

import yaml  # type: ignore
from containers.runtime import WAIT_S, Container, Image, volume
from containers.statefulset import make_secrets
from lib import ROOT, Cases, run, temporary_dir
from machines import connect


def named_volume(image: Image) -> str:
    """Docker gives a new volume the owner and mode of the directory in the image."""
    uid, gid = image.config.user.split(":")
    return volume(int(uid), int(gid), 0o700)


def wait_healthy(image: Image, container: Container) -> None:
    container.until(lambda: container.exec(*image.config.healthcheck).returncode == 0, "the health check passes")


def three_nodes(cases: Cases, image: Image) -> None:
    project = yaml.safe_load(Path(ROOT, "packaging/container/compose.yaml").read_text())
    secrets = make_secrets(*project["services"])
    again = run(f"{ROOT}/packaging/container/make-secrets", str(secrets), *project["services"])
    cases.ok(again.returncode == 1 and "exists" in again.stderr, "make-secrets replaces no secrets", again.stderr)
    cluster = secrets / "cluster"
    cluster.write_bytes(b"\xef\xbb\xbf" + cluster.read_bytes().replace(b"\n", b"\r\n").replace(b"member", b"Member")
                        .replace(b"= n1 ", b'= "n1" '))
    volumes = {name: named_volume(image) for name in project["volumes"]}

    def up(first_address: int) -> list[Container]:
        addresses = {name: f"10.0.0.{first_address + at}" for at, name in enumerate(project["services"])}
        image.publish(addresses)
        containers = []
        for name, service in project["services"].items():
            mounts = {path: volume(0, 0, 0o1777) for path in service["tmpfs"]}
            mounts.update({path: volumes[source] for source, path in (each.split(":") for each in service["volumes"])})
            for secret in service["secrets"]:
                folder = mounts.setdefault(os.path.dirname(secret["target"]), volume(0, 0, 0o755))
                shutil.copy(secrets.parent / project["secrets"][secret["source"]]["file"],
                            Path(folder, os.path.basename(secret["target"])))
            containers.append(Container(image, addresses[name], service["environment"], mounts))
        for container in containers:
            wait_healthy(image, container)
        return containers

    containers = up(110)
    ca = Path(temporary_dir(), "ca.pem")
    ca.write_text(containers[0].exec("gramme", "tls", "ca").stdout)
    login = ("admin", (secrets / "password").read_text().strip())
    with connect(containers[1].address, 7379, str(ca), *login, server_hostname="127.0.0.1") as client:
        cases.equal(client.ask("SET", "cart", "milk"), b"OK", "Compose: a client of a published port writes over TLS")
    cases.equal([container.stop() for container in containers], [0] * 3, "Compose: all nodes stop cleanly")
    containers = up(120)
    # A ready node serves the cluster's R. R=3 also needs every owner to have finished its first transfers.
    settled = containers[2].exec("gramme", "wait", "settled", "--timeout", f"{WAIT_S}s")
    cases.ok(settled.returncode == 0, "Compose: the new containers settle", settled.stderr)
    read = containers[2].exec("gramme", "get", "cart", "--r", "3")
    cases.equal((read.stdout, read.stderr), ("milk\n", ""),
                "Compose: new containers on the same volumes have the data")
    for container in containers:
        container.stop()


def single_node(cases: Cases, image: Image) -> None:
    data = named_volume(image)

    def start(address: int, disk: str, mounted: str = "", **env: str) -> Container:
        mounts = {"/var/lib/gramme": disk, "/tmp": volume(0, 0, 0o1777), "/etc/gramme/secrets": volume(0, 0, 0o755)}
        if mounted:
            Path(mounts["/etc/gramme/secrets"], "password").write_text(mounted, "utf-8", "surrogateescape")
        return Container(image, f"10.0.0.{address}", env, mounts)

    for container, cause in ((start(130, data), "set GRAMME_PASSWORD"),
                             (start(134, data, "\udcff\udcfesesame"), "must be one line of UTF-8"),
                             (start(135, data, "open\nsesame\n"), "must be one line of UTF-8"),
                             (start(131, volume(0, 0, 0o755), GRAMME_PASSWORD="x"), "change the owner of the volume")):
        cases.ok(container.process.wait(WAIT_S) == 2 and cause in container.log.read_text(),
                 f"the image refuses to start, and says: {cause}", container.log.read_text())
    for address, command, wanted in ((132, ("put", "cart", "milk"), "ok\n"), (133, ("get", "cart"), "milk\n")):
        password = '"ä" b # c;'  # first from the environment, then from the file
        container = start(address, data, f"{password}\n") if command[0] == "get" else start(
            address, data, GRAMME_PASSWORD=password)
        wait_healthy(image, container)
        cases.equal((container.exec("gramme", *command).stdout, container.stop()), (wanted, 0),
                    f"the image alone is a single-node cluster that answers `gramme {command[0]}`")


def play(cases: Cases, image: Image) -> None:
    three_nodes(cases, image)
    single_node(cases, image)
