"""Runs the load generator, bench/load, for the proofs and the benchmarks."""
from __future__ import annotations

import atexit
import contextlib
import json
import os
import subprocess
from collections.abc import Iterable
from typing import Any

from proof import BUILD

PROGRAM = os.path.join(BUILD, "bench", "load")
LOAD_S_MAX = 3600  # the longest run that bench/load accepts
# A slow processor alone can cause these errors, so their absence is a bound on speed.
OVERLOAD_ERRORS = ("BUSY", "UNANSWERED")
LATE_ERRORS = (*OVERLOAD_ERRORS, "TRYAGAIN", "NOTDONE", "INCOMPLETE")


class Load(contextlib.AbstractContextManager["Load"]):
    """A run of bench/load. The constructor returns when its connections are open."""

    def __init__(self, ports: Iterable[int], *options: object) -> None:
        ready, tell = os.pipe()
        endless = () if "--fill" in options else ("--operations", 10**11)
        command = [PROGRAM, "--at", ",".join(f"127.0.0.1:{port}" for port in ports), "-o", "json",
                   "--ready-fd", tell, "--seconds-max", LOAD_S_MAX, *endless, *options]  # the last value counts
        self.process = subprocess.Popen(list(map(str, command)), pass_fds=[tell], text=True,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        atexit.register(self.process.kill)
        os.close(tell)
        with open(ready) as pipe:
            if not pipe.readline():
                self.wait()

    def wait(self) -> dict[str, Any]:
        output, error = self.process.communicate()
        if not output:
            raise RuntimeError(f"the load generator has failed: {error.strip()}")
        return dict(json.loads(output))

    def stop(self) -> dict[str, Any]:
        self.process.terminate()
        return self.wait()

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()


def fill(ports: Iterable[int], keys: int, *options: object) -> float:
    """Writes each key once, and returns the duration in seconds."""
    result = Load(ports, "--fill", "--keys", keys, "--connections", 48, "--pipeline", 16, *options).wait()
    if result["done"] != keys:
        raise RuntimeError(f"only {result['done']} of {keys} keys were written: {result['said']}")
    return float(result["seconds"])


def missed(*results: dict[str, Any]) -> float:
    """The share of operations that have failed, or have taken more than 300 ms."""
    return float(sum(each["failed"] + each["late"] for each in results) /
                 sum(each["failed"] + each["done"] for each in results))


def errors_except(result: dict[str, Any], prefixes: tuple[str, ...]) -> int:
    """The number of operations that have failed with any other error, such as a wrong value."""
    return sum(count for prefix, count in result["errors"].items() if prefix not in prefixes)
