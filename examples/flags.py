#!/usr/bin/python3
"""Feature flags with the commands that Flipper sends: a set of features, and a hash of gates for each feature.

Each gate is a separate hash field, so gates that are enabled through different nodes do not overwrite each other.
"""
import sys
from typing import Any

import redis  # type: ignore


def enable(store: Any, feature: str, actor: str) -> None:
    store.sadd("flipper_features", feature)
    store.hset(feature, f"actors/{actor}", 1)


def disable(store: Any, feature: str, actor: str) -> None:
    store.hdel(feature, f"actors/{actor}")


def remove(store: Any, feature: str) -> None:
    store.srem("flipper_features", feature)
    store.delete(feature)


def features_of(store: Any, actor: str) -> set[str]:
    return {feature for feature in store.smembers("flipper_features") if f"actors/{actor}" in store.hgetall(feature)}


if __name__ == "__main__":
    node = redis.Redis(port=int(sys.argv[1]) if sys.argv[1:] else 7379, decode_responses=True)
    enable(node, "search", "ann")
    print(features_of(node, "ann"))
