"""The session traffic and the heavy client of the endurance test, which come from bench/load."""
from __future__ import annotations

import collections
from collections.abc import Collection, Iterable
from typing import Any

from endurance_clients import Balancer
from loadgen import LATE_ERRORS, Load, errors_except, fill

MIX = {"get": 0.8, "set": 0.2}
CONNECTIONS, CAPACITY_S, HEAVY_KEYS = 200, 4, 20_000


class Traffic:
    """bench/load does not reconnect, so each run uses only the nodes that stay healthy meanwhile."""

    def __init__(self, balancer: Balancer, keys: int) -> None:
        self.balancer, self.keys, self.runs = balancer, keys, 0
        self.tls = ("--tls-ca", f"{balancer.demo.dir}/n1/data/ca.pem")
        self.counts: collections.Counter[str] = collections.Counter()
        self.wrong: list[str] = []
        self.loads: dict[str, Load] = {}
        self.rate = 0.0
        fill(self.ports(balancer.nodes), keys, *self.tls)

    def ports(self, nodes: Iterable[int]) -> list[int]:
        return [self.balancer.demo.port(node) for node in nodes]

    def load(self, nodes: Iterable[int], op: str, *options: object) -> Load:
        self.runs += 1
        return Load(self.ports(nodes), *self.tls, "--op", op, "--keys", self.keys, "--seed", self.runs,
                    "--connections", CONNECTIONS, *options)

    def capacity(self) -> float:
        """In requests of the mix per second."""
        return float(1 / sum(share / self.load(self.balancer.nodes, op, "--seconds-max", CAPACITY_S).wait()["ops_per_s"]
                             for op, share in MIX.items()))

    def send_to(self, nodes: Collection[int]) -> None:
        """Moves the traffic without a pause. Without nodes, it ends."""
        for op, share in MIX.items():
            previous = self.loads.pop(op, None)
            if nodes:
                self.loads[op] = self.load(nodes, op, "--rate", max(1, int(share * self.rate)))
            if previous:
                self.count(previous.stop())

    def count(self, result: dict[str, Any]) -> None:
        self.counts.update({"in time": result["done"] - result["late"], "delayed": result["delayed"],
                            "late": result["late"] - result["delayed"], **result["errors"]})
        self.balancer.incomplete += [f"load: {text}" for text in result["said"] if text.startswith("INCOMPLETE")]
        if result["absent"] or errors_except(result, LATE_ERRORS):
            self.wrong.append(str(result))

    def heavy_client(self, node: int) -> Load:
        """Pipelined writes of 1 KB, as fast as the node takes them."""
        return Load(self.ports([node]), *self.tls, "--first", self.keys, "--keys", HEAVY_KEYS, "--value-bytes", 1000,
                    "--connections", 1, "--pipeline", 256)
