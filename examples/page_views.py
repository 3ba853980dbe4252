#!/usr/bin/python3
"""A page view counter that never counts a view twice, even when requests are retried.

A client that gets no reply to INCR cannot know whether the increment was applied. With an idempotency token from
GR.TICKET, it can safely retry at any node.
"""
import sys
import time
from typing import Any

import redis  # type: ignore


def ask(stores: list[Any], *words: str) -> Any:
    """The first answer of any node; the last error after some seconds."""
    for store in stores * 30:
        try:
            return store.execute_command(*words)
        except redis.RedisError:
            time.sleep(0.02)
    return stores[0].execute_command(*words)


def view(stores: list[Any], page: str) -> int:
    """Any node accepts the token. Raises if no majority of the key's owners answers; the view counts at most once."""
    ticket = ask(stores, "GR.TICKET", f"views:{page}")
    return int(ask(stores, "GR.INCR", f"views:{page}", "ID", ticket))


if __name__ == "__main__":
    node = redis.Redis(port=int(sys.argv[1]) if sys.argv[1:] else 7379, decode_responses=True)
    print(view([node], "/"), "views")
