"""redis-py as a subscriber and a publisher, on two nodes: client.py PORT PORT CLUSTER_PORT. Prints what arrives."""
import json
import sys
from typing import Any

import redis  # type: ignore[import]
from redis.cluster import RedisCluster  # type: ignore[import]


def receive(pubsub: Any, count: int) -> list[Any]:
    messages = [pubsub.get_message(timeout=60) for _ in range(count)]
    return [[message["type"], message["channel"], message["data"]] for message in messages]


def exchange(subscriber: Any, publisher: Any) -> list[Any]:
    pubsub = subscriber.pubsub()
    pubsub.subscribe("py:news")
    pubsub.psubscribe("py:s*")
    seen = receive(pubsub, 2)
    counts = [publisher.publish("py:news", "one"), publisher.publish("py:sport", "two")]
    assert all(count in (0, 1) for count in counts), counts
    seen += receive(pubsub, 2)
    pubsub.ping("alive")
    pubsub.unsubscribe()
    seen += receive(pubsub, 2)
    pubsub.close()
    return seen


nodes: list[dict[str, Any]] = [{"host": "127.0.0.1", "port": int(port), "decode_responses": True}
                               for port in sys.argv[1:]]
first, second, cluster = nodes
print(json.dumps([exchange(redis.Redis(**first), redis.Redis(**second)),
                  exchange(RedisCluster(**cluster), RedisCluster(**cluster))]))
