"""A cluster whose links are delayed by the relay of bench/widelink.c."""
import itertools

from cluster import Cluster, Relay


class DelayedCluster(Cluster):
    """Nodes with the default settings, and the same delay in each direction of every link."""
    relay: Relay

    def __init__(self, nodes: int, delay_ms: int) -> None:
        super().__init__(nodes=nodes, partitions=1024, options=["--http", "off"])
        self.delay_ms = delay_ms
        self.ports: list[int] = list(map(self.port, self.nodes))
        self.directions = list(itertools.permutations(self.nodes, 2))

    def open_relay(self) -> None:
        super().open_relay()
        self.set_delay(self.delay_ms)

    def set_delay(self, delay_ms: int) -> None:
        self.relay.set(self.directions, delay_ms=delay_ms)

    def relayed_bytes(self) -> int:
        return int(self.relay.count("delivered", self.directions))
