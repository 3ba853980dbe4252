"""redis-py's RedisCluster or `redis-cli -c`, with default options: client.py LIBRARY PORT.

It answers the same requests as node/cluster.js.
"""
import itertools
import json
import logging
import subprocess
import sys
import threading
import time
from typing import Any

LIBRARY, PORT = sys.argv[1], int(sys.argv[2])
PAUSE_S, SLOW_S = 0.005, 1
numbers = itertools.count()
logging.disable()  # redis-py 4 logs a traceback for every retry


class Py:
    def __init__(self) -> None:
        from redis.cluster import RedisCluster  # type: ignore[import]
        self.client: Any = RedisCluster(host="127.0.0.1", port=PORT)

    def visit(self) -> int:
        number = next(numbers)
        key = f"{LIBRARY}:{number % 500}"
        self.client.set(key, number)
        if (value := self.client.get(key)) != str(number).encode():
            raise ValueError(f"{key} is {value!r} after {number} was written")
        return 2

    def count(self) -> dict[str, int]:
        keys = list(self.client.scan_iter(count=200))
        return {"keys": len(keys), "distinct": len(set(keys)),
                "dbsize": self.client.dbsize(target_nodes=self.client.PRIMARIES)}


class Cli:
    def visit(self) -> int:
        batch = list(itertools.islice(numbers, 10))
        script = "".join(f"SET {LIBRARY}:{i % 500} {i}\nGET {LIBRARY}:{i % 500}\n" for i in batch)
        done = subprocess.run(["redis-cli", "-c", "-p", str(PORT)], input=script, capture_output=True, text=True)
        replies = [line for line in done.stdout.splitlines() if not line.startswith("-> Redirected")]
        if replies != [reply for i in batch for reply in ("OK", str(i))]:
            raise ValueError(f"{replies} {done.stderr}")
        return len(replies)


client: Any = Py() if LIBRARY == "redis-py" else Cli()
lock = threading.Lock()
state: dict[str, Any] = {"done": 0, "errors": [], "troubled_until": 0}


def visit() -> int:
    began, done, errors = time.time(), 0, []
    try:
        done = client.visit()
    except Exception as error:
        errors = [repr(error)]
    with lock:
        state["done"] += done
        state["errors"] += errors
        if errors or time.time() - began > SLOW_S:
            state["troubled_until"] = time.time()
    return done or 1


def keep_visiting() -> None:
    while not ended.wait(PAUSE_S * visit() / 2):
        pass


ended = threading.Event()
for line in sys.stdin:
    what, _, amount = line.strip().partition(" ")
    left = int(amount or 0)
    while left > 0:
        left -= visit()
    if what == "start":
        threading.Thread(target=keep_visiting, daemon=True).start()
    with lock:
        print(json.dumps(client.count() if what == "count" else state), flush=True)
        state.update(done=0, errors=[], troubled_until=0)
ended.set()
