"""Controls the relay of bench/widelink.c, which delays the links between nodes."""
import itertools
import os
import subprocess
import time

from cluster import Cluster
from lib import Lines
from proof import BUILD


class WideLink:
    def __init__(self) -> None:
        self.process = subprocess.Popen([os.path.join(BUILD, "bench", "widelink")], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        self.lines = Lines(self.process.stdout)

    def tell(self, *words: object) -> int:
        """Returns when the relay has carried out the command."""
        assert self.process.stdin is not None
        self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        self.process.stdin.flush()
        line = self.lines.next(time.monotonic() + 30)
        if line is None or not line.startswith("ok "):
            raise RuntimeError(f"the relay, told {words}: {line}")
        return int(line[3:])

    def close(self) -> None:
        if self.process.poll() is None and self.process.stdin is not None:
            self.process.stdin.close()
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


class DelayedCluster(Cluster):
    """Nodes with the default settings, and the same delay in each direction of every link."""
    relay: WideLink

    def __init__(self, nodes: int, delay_ms: int) -> None:
        super().__init__(nodes=nodes, partitions=1024, options=["--http", "off"])
        self.delay_ms = delay_ms
        self.directions = list(itertools.permutations(self.nodes, 2))

    def open_relay(self) -> None:
        self.relay = WideLink()
        self.set_delay(self.delay_ms)
        for a, b in self.directions:
            self.relay.tell("lane", a, b, self.lane_port(a, b), self.peer_port(b))

    def set_delay(self, delay_ms: int) -> None:
        for a, b in self.directions:
            self.relay.tell("delay", a, b, delay_ms)

    def set_lanes(self, mode: str) -> None:
        for a, b in itertools.combinations(self.nodes, 2):
            self.relay.tell(mode, a, b)

    def relayed_bytes(self) -> int:
        return sum(self.relay.tell("count", a, b) for a, b in self.directions)
