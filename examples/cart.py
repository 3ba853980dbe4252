#!/usr/bin/python3
"""A shopping cart, stored as a hash with one counter per item.

Quantities that are added through different nodes are summed, even across a network partition. Removing an item is
permanent, but a quantity that was added concurrently remains.
"""
import sys
from typing import Any

import redis  # type: ignore

WEEK_S = 7 * 24 * 3600


def put_in(store: Any, user: str, good: str, count: int = 1) -> None:
    """An increment needs an owner of the key, unless its transaction sets a TTL."""
    with store.pipeline(transaction=True) as block:
        block.hincrby(f"cart:{user}", good, count)
        block.expire(f"cart:{user}", WEEK_S)
        block.execute()


def take_out(store: Any, user: str, good: str) -> None:
    store.hdel(f"cart:{user}", good)


def goods(store: Any, user: str) -> dict[str, int]:
    return {good: int(count) for good, count in store.hgetall(f"cart:{user}").items()}


if __name__ == "__main__":
    node = redis.Redis(port=int(sys.argv[1]) if sys.argv[1:] else 7379, decode_responses=True)
    put_in(node, "ann", "eggs", 6)
    print(goods(node, "ann"))
