#!/usr/bin/python3
"""A shopping cart: a hash with a counter for each good.

What is put in through different nodes adds up, also on both sides of a split. A good that is taken out stays out,
but for what somebody put in meanwhile.
"""
import sys
from typing import Any

import redis  # type: ignore

WEEK_S = 7 * 24 * 3600


def put_in(store: Any, user: str, good: str, count: int = 1) -> None:
    store.hincrby(f"cart:{user}", good, count)
    store.expire(f"cart:{user}", WEEK_S)


def take_out(store: Any, user: str, good: str) -> None:
    store.hdel(f"cart:{user}", good)


def goods(store: Any, user: str) -> dict[str, int]:
    return {good: int(count) for good, count in store.hgetall(f"cart:{user}").items()}


if __name__ == "__main__":
    node = redis.Redis(port=int(sys.argv[1]) if sys.argv[1:] else 7379, decode_responses=True)
    put_in(node, "ann", "eggs", 6)
    print(goods(node, "ann"))
