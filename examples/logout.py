#!/usr/bin/python3
"""Logging a user out everywhere, with a set that lists the user's sessions.

A session is added to the set before it is created and removed after it is deleted, so every live session is listed.
SREM removes only the sessions that were ended. A concurrent login stays in the set.
"""
import secrets
import sys
from typing import Any

import redis  # type: ignore


def log_in(store: Any, user: str) -> str:
    session = secrets.token_hex(16)
    store.sadd(f"sessions:{user}", session)
    store.set(f"session:{session}", user, ex=3600)
    return session


def user_of(store: Any, session: str) -> Any:
    return store.get(f"session:{session}")


def log_out_everywhere(store: Any, user: str) -> None:
    for session in store.smembers(f"sessions:{user}"):
        store.delete(f"session:{session}")
        store.srem(f"sessions:{user}", session)


if __name__ == "__main__":
    node = redis.Redis(port=int(sys.argv[1]) if sys.argv[1:] else 7379, decode_responses=True)
    phone = log_in(node, "ann")
    print("logged in:", user_of(node, phone))
    log_out_everywhere(node, "ann")
    print("logged in:", user_of(node, phone))
