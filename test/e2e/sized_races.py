"""Transactions of several clients on one key that is inline, in rows, paged, or crossing between these."""
import functools
from collections.abc import Callable
from typing import Any

from paged import PAGED_ABOVE, addition, name, names
from racing import Client, clients_of, together
from sequences import Scene

NODES = (1, 2, 3)
# Each race adds or removes at least 18 elements. A key is inline up to 4 KiB.
SIZES = {"inline": 3, "between inline and rows": 60, "in rows": 400, "at the paging threshold": PAGED_ABOVE - 9,
         "paged": PAGED_ABOVE + 500}
POP = "local low = redis.call('ZRANGE', KEYS[1], 0, 0) redis.call('ZREMRANGEBYRANK', KEYS[1], 0, 0) return low[1]"
APPEND = """
    local count = redis.call('ZCARD', KEYS[1])
    redis.call('ZADD', KEYS[1], count, string.format('m%07d', count))
    return count"""


def append_watched(client: Client, key: str) -> int:
    while True:
        count = int(client.pipeline([("WATCH", key), ("ZCARD", key)])[1])
        if client.block(addition("zset", key, [count])) is not None:
            return count


def append_scripted(client: Client, key: str) -> int:
    return int(client.call("EVAL", APPEND, 1, key))


def pop_in_block(client: Client, key: str) -> Any:
    return client.block(("ZRANGE", key, 0, 0), ("ZREMRANGEBYRANK", key, 0, 0))[0][0]


def pop_scripted(client: Client, key: str) -> Any:
    return client.call("EVAL", POP, 1, key)


def at_every_size(scene: Scene) -> None:
    """The clients append members that are named after the count, and then remove as many by rank."""
    each = 6 * scene.scale
    total = each * len(NODES)

    def repeat(action: Callable[[Client, str], Any], client: Client, key: str) -> list[Any]:
        return [action(client, key) for _ in range(each)]

    with clients_of(scene.cluster, NODES) as clients:
        def raced(key: str, *actions: Callable[[Client, str], Any]) -> list[Any]:
            jobs = [functools.partial(repeat, action, client, key) for action, client in zip(actions, clients)]
            return sorted(sum(together(jobs), []))

        for layout, size in SIZES.items():
            key = f"sized:{layout}"
            clients[0].call(*addition("zset", key, range(size)))
            scene.equal(raced(key, append_watched, append_scripted, append_scripted), list(range(size, size + total)),
                        f"{layout}: WATCH and scripts each see another count")
            scene.equal(raced(key, pop_in_block, pop_scripted, pop_in_block), names(range(total)),
                        f"{layout}: blocks and scripts each remove another member by rank")
            taken = together([functools.partial(client.block, ("ZCARD", key), ("ZRANGE", key, 0, 0), ("DEL", key))
                              for client in clients])
            scene.equal(sorted(taken), [[0, [], 0], [0, [], 0], [size, [name(total)], 1]],
                        f"{layout}: one of three blocks reads and deletes the rest")
