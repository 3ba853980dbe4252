"""The checks of bounded reads in bench/sessions."""
from __future__ import annotations

import bisect
import collections
import threading
import time

from cluster import Cluster, wait_until
from lib import Cases, Resp, RespError, gramme
from proof import info

MAX_AGE_S, COLD_S, PAUSE_S, SINGLE_SHARE_MIN = 5, 2, 0.02, 0.99


def bound_reads(cluster: Cluster) -> None:
    for name, value in (("reads", "bounded"), ("max_age", f"{MAX_AGE_S}s")):
        gramme("cluster", "set", name, value, "--at", cluster.at(1)).check_returncode()
    wait_for_low_lag(cluster)


def wait_for_low_lag(cluster: Cluster) -> None:
    wait_until(lambda: all("gramme_max_age_ms" in fields and "gramme_lag_awaits" not in fields
                           for fields in (info(cluster, node) for node in cluster.nodes)), 120, "the lag is low")


def bounded_counts(cluster: Cluster) -> tuple[int, int]:
    """The reads that one replica has answered, and all bounded reads."""
    infos = [info(cluster, node) for node in cluster.nodes]
    single, quorum = (sum(int(each[f"gramme_bounded_reads_{kind}"]) for each in infos) for kind in ("single", "quorum"))
    return single, single + quorum


def single_share(cluster: Cluster, before: tuple[int, int]) -> float:
    single, total = bounded_counts(cluster)
    return (single - before[0]) / (total - before[1])


def check_single_replica(cases: Cases, cluster: Cluster, seconds: float) -> None:
    """From now on, the load reads only keys that it does not write."""
    time.sleep(COLD_S)
    before = bounded_counts(cluster)
    time.sleep(seconds)
    share = single_share(cluster, before)
    cases.timed(share >= SINGLE_SHARE_MIN,
                f"one replica answers {share:.2%} of the reads of sessions that were not written for {COLD_S} s")


class BoundProbe:
    """Writes rising numbers at the first site, and reads them with MAXAGE at every site."""

    def __init__(self, ports: dict[str, int]) -> None:
        self.over = threading.Event()
        self.acknowledged: list[float] = []  # when each number was
        self.outcomes: dict[str, collections.Counter[str]] = {site: collections.Counter() for site in ports}
        self.oldest_s = 0.0
        self.threads = [threading.Thread(target=self.write, args=[next(iter(ports.values()))], daemon=True)]
        self.threads += [threading.Thread(target=self.read, args=each, daemon=True) for each in ports.items()]
        for thread in self.threads:
            thread.start()
        wait_until(lambda: all(each["answered"] for each in self.outcomes.values()), 30, "every site has answered")

    def write(self, port: int) -> None:
        with Resp(port) as node:
            while not self.over.wait(PAUSE_S):
                node.write_all([("SET", "bound", len(self.acknowledged), "EX", 600)])
                self.acknowledged.append(time.monotonic())

    def read(self, site: str, port: int) -> None:
        with Resp(port) as node:
            while not self.over.wait(PAUSE_S):
                began = time.monotonic()
                reply = node.ask("GR.GET", "bound", "MAXAGE", MAX_AGE_S * 1000)
                if isinstance(reply, RespError):
                    self.outcomes[site][str(reply).split()[0]] += 1
                    continue
                seen = 1 + max(map(int, reply[1] or []), default=-1)
                self.outcomes[site]["answered"] += 1
                if seen < bisect.bisect(self.acknowledged, began):
                    self.oldest_s = max(self.oldest_s, began - self.acknowledged[seen])

    def check(self, cases: Cases) -> None:
        writing = self.threads[0].is_alive()
        self.over.set()
        for thread in self.threads:
            thread.join(60)
        cases.ok(writing and MAX_AGE_S / 2 < self.oldest_s <= MAX_AGE_S,
                 f"cut off: no read with MAXAGE exceeds {MAX_AGE_S} s; the oldest was {self.oldest_s:.1f} s", writing)
        cases.ok(all(set(each) == {"answered", "STALE"} for each in self.outcomes.values()),
                 "cut off: beyond that bound, every site says STALE", self.outcomes)
