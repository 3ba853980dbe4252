"""Shared code of replay_ends.py and replay_horizon.py: passes a model's merges to replay_merges.c and prints TAP."""
import subprocess
from typing import Callable


def check(args: list[str], runs: int, record: Callable[[int, int, bool], bytes], lame: str) -> int:
    """`args`: the program, runs, the first seed. `record` writes down the merges of so many runs; with True those
    of a model that lacks a rule, which must be noticed."""
    runs = int(args[1]) if len(args) > 1 else runs
    first = int(args[2]) if len(args) > 2 else 0
    print("1..2")
    done = subprocess.run([args[0]], input=record(runs, first, False), capture_output=True)
    print(f"{'not ok' if done.returncode else 'ok'} 1 - {runs} schedules: {done.stdout.decode().strip()}")
    other = subprocess.run([args[0]], input=record(runs, first, True), capture_output=True)
    noticed = other.returncode == 1 and b"the model says" in other.stdout
    print(f"{'ok' if noticed else 'not ok'} 2 - {lame}")
    return int(done.returncode != 0 or not noticed)
