#!/usr/bin/env python3
"""Replays the clock events of random expiry.py schedules against src/core/members/time.c. Prints TAP.

    python3 replay_time.py path/to/replay_time [RUNS [FIRST_SEED]]

The C code must give the model's times. Each rule of the C code is then disabled in turn, and the comparison must fail.

A trace has these lines, with times in milliseconds:

    run SEED                                   starts a new schedule
    begin NODE CLOCK                           starts an incarnation of NODE, with its monotonic clock at 0
    hear NODE AT MACHINE CLOCK TIME OLDER      another node reports its clock and time; OLDER: it has run for longer
    time NODE AT CLOCK TIME                    the wall clock of NODE, and the time that NODE must compute
"""
import subprocess
import sys
from typing import Any, Iterator

sys.dont_write_bytecode = True
import expiry as model  # noqa: E402 (no bytecode beside the sources)

RUNS = 200
CANARIES = ["own-clock", "heard-last", "middle-low", "jump-at-once", "own-start"]
lines: list[str] = []


def write(word: str, node: Any, *seconds: float) -> None:
    lines.append(" ".join([word, str(ord(node.name) - 64), *(str(round(s * 1000)) for s in seconds)]))


class Recorded(model.Node):  # type: ignore[misc]
    """Writes down what a node hears, and what time it makes of that."""

    def begin(self) -> None:
        super().begin()
        self.told: float = 0  # what it was last asked for
        write("begin", self, self.world.clock(self.name))

    def hear(self, other: Any) -> None:
        is_first = other is not self and set(self.heard) <= {self.name}
        super().hear(other)  # asks the other one for its time where that counts
        if other is not self:
            older = is_first and other.run < self.run
            write("hear", self, self.mono(), (ord(other.name) - 64) / 1000, self.world.clock(other.name),
                  other.told if older else 0, older / 1000)

    def time(self) -> float:
        self.told = super().time()
        write("time", self, self.mono(), self.world.clock(self.name), self.told)
        return self.told


class Owner(model.Owner, Recorded):  # type: ignore[misc]
    pass


class Fallback(model.Fallback, Recorded):  # type: ignore[misc]
    pass


def record(runs: int, first: int) -> Iterator[bytes]:
    model.Owner, model.Fallback = Owner, Fallback  # type: ignore[misc]
    for seed in range(first, first + runs):
        lines.append(f"run {seed}")
        model.run(seed)
        yield "\n".join(lines).encode() + b"\n"
        lines.clear()


def replay(program: str, trace: bytes, *canary: str) -> tuple[int, str]:
    done = subprocess.run([program, *canary], input=trace, capture_output=True)
    return done.returncode, (done.stdout + done.stderr).decode().strip()


def main(args: list[str]) -> int:
    runs = int(args[1]) if len(args) > 1 else RUNS
    trace = b"".join(record(runs, int(args[2]) if len(args) > 2 else 0))
    print(f"1..{1 + len(CANARIES)}")
    status, said = replay(args[0], trace)
    failed = status != 0
    print(f"{'not ok' if failed else 'ok'} 1 - the clocks of {runs} schedules: {said}")
    for number, canary in enumerate(CANARIES, 2):
        status, said = replay(args[0], trace, canary)
        failed |= status != 1
        print(f"{'ok' if status == 1 else 'not ok'} {number} - the replay notices {canary}: {said}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
