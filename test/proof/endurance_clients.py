"""The clients of the endurance test. Each has its own keys, and remembers what they must contain at the end.

A read can be stale during a fault, and a delete removes only the versions that it has seen. A client therefore writes
each item once, and counts it as deleted only if the reply says that the item was found.
"""
from __future__ import annotations

import base64
import collections
import http.client
import random
import ssl
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from lib import Resp, RespError
from machines import connect, credentials
from racing import Command, checked, errors_in, fields

IN_TIME_S, TIMEOUT_S, TTL_S = 0.3, 5, 20
SMALL_BYTES, SMALL_ELEMENTS = 100_000, 1000
REFUSALS = ("TRYAGAIN", "BUSY", "LOADING", "NOTDONE")


class Refused(Exception):
    """The request had no effect."""


class Indeterminate(Exception):
    """The request may take effect."""


class Balancer:
    """Opens TLS connections to the nodes that are in service."""

    def __init__(self, demo: Any) -> None:
        self.demo, self.nodes = demo, frozenset(range(1, demo.nodes + 1))
        self.context = ssl.create_default_context(cafile=f"{demo.dir}/n1/data/ca.pem")
        found = credentials(f"{demo.dir}/credentials")
        self.login = found["user"], found["password"]
        self.impaired: frozenset[int] = frozenset()  # slow nodes that stay in service
        self.sides: list[set[int]] = []  # while two owners of a key can be missing: the nodes that reach each other
        self.incomplete: list[str] = []  # the replies with that prefix

    def is_healthy(self, node: int) -> bool:
        return node in self.nodes - self.impaired

    def lacks_owners(self, side: set[int], keys: Iterable[str]) -> bool:
        """Fewer than two owners of one of the keys are on that side."""
        with self.connect(1, 60) as connection:
            places = checked(connection.read_all([("GR.WHERE", key) for key in keys]))
        return any(sum(int(fields(owner)[b"node"][1:]) in side for owner in fields(place)[b"nodes"]) < 2
                   for place in places)

    def connect(self, node: int, timeout: float = TIMEOUT_S) -> Resp:
        connection = connect("127.0.0.1", self.demo.port(node), self.context, *self.login)
        connection.socket.settimeout(timeout)
        return connection


def keys_of(commands: Iterable[Command]) -> list[str]:
    return [str(key) for words in commands
            for key in (words[3:3 + int(str(words[2]))] if words[0] == "EVAL" else words[1:2])]


def value_of(name: object, size: int) -> bytes:
    return random.Random(str(name)).randbytes(size)


class Client:
    """Makes `rate` steps per second. Latency counts from the scheduled time of a step.

    A step is `delayed` if it was late only because this program began it late, after the step before it had ended.
    """
    is_small = True

    def __init__(self, balancer: Balancer, name: str, rate: float) -> None:
        self.balancer, self.name, self.rate, self.chance = balancer, name, rate, random.Random(name)
        self.connection: Any = None
        self.node = self.steps = 0
        self.counts: collections.Counter[str] = collections.Counter()
        self.served: collections.Counter[str] = collections.Counter()  # the small requests to healthy nodes
        self.refusals: list[tuple[str, set[int], list[str]]] = []  # of those, with the side and the keys
        self.wrong: list[str] = []

    def step(self) -> None:
        raise NotImplementedError

    def differences(self, reader: Resp) -> Iterable[str]:
        """What the settled cluster stores wrongly."""
        return []

    def run(self, stop: threading.Event) -> None:
        due = ended = time.monotonic()
        while not stop.wait(due - time.monotonic()):
            self.steps += 1
            own_delay = time.monotonic() - max(due, ended)
            try:
                self.step()
                took = time.monotonic() - due
                outcome = "in time" if took <= IN_TIME_S else "delayed" if took - own_delay <= IN_TIME_S else "late"
            except (Refused, Indeterminate) as error:
                outcome = str(error)
            ended = time.monotonic()
            self.counts[outcome] += 1
            self.served[outcome] += self.is_small and self.balancer.is_healthy(self.node)
            due += self.chance.expovariate(self.rate)
        self.disconnect()

    def open(self) -> Any:
        return self.balancer.connect(self.node)

    def disconnect(self) -> None:
        if self.connection is not None:
            self.connection.close()
        self.connection = None

    def exchange(self, talk: Callable[[Any], Any]) -> Any:
        """A connection lasts for 20 seconds on average, so that clients return to a restarted node."""
        if self.node not in self.balancer.nodes or self.chance.random() < 0.05 / self.rate:
            self.disconnect()
        try:
            if self.connection is None:
                self.node = self.chance.choice(sorted(self.balancer.nodes))
                self.connection = self.open()
            return talk(self.connection)
        except (OSError, http.client.HTTPException) as error:
            self.disconnect()
            raise Indeterminate("no reply") from error

    def call(self, *commands: Command) -> Any:
        """Sends the commands in one pipeline, and returns the last reply."""
        sides = self.balancer.sides
        replies = self.exchange(lambda connection: connection.ask_all(commands))
        for error in errors_in(replies):
            prefix = str(error).split()[0]
            if prefix not in (*REFUSALS, "INCOMPLETE"):
                self.wrong.append(f"{commands[0][:2]}: {error}")
            if prefix == "INCOMPLETE":
                self.balancer.incomplete.append(f"{time.strftime('%T')} {self.name} on n{self.node}: {error}")
            if prefix in ("TRYAGAIN", "NOTDONE") and self.is_small and self.balancer.is_healthy(self.node):
                self.refusals += [(prefix, side, keys_of(commands))
                                  for side in sides or self.balancer.sides if self.node in side]
            raise Refused(prefix) if prefix in REFUSALS else Indeterminate(prefix)
        return replies[-1]


class Sessions(Client):
    """Reads, renews and overwrites keys that exist from the start. A value begins with its version."""

    def __init__(self, balancer: Balancer, name: str, rate: float, keys: int) -> None:
        super().__init__(balancer, name, rate)
        self.keys = [f"{name}:{number}" for number in range(keys)]
        self.acknowledged: dict[str, int] = {}
        self.indeterminate: set[tuple[str, int]] = set()

    def write(self, key: str) -> Command:
        return "SET", key, b"%10d" % self.steps + self.chance.randbytes(90), "EX", 86400

    def fill(self, writer: Resp) -> None:
        checked(writer.write_all([self.write(key) for key in self.keys]))

    def step(self) -> None:
        key, draw = self.chance.choice(self.keys), self.chance.random()
        if draw >= 0.2:
            command = ("GET", key) if draw >= 0.3 else ("EXPIRE", key, 86400)
            if not self.call(command):
                self.wrong.append(f"{command} on n{self.node} at {time.strftime('%T')} did not find the key")
            return
        try:
            self.call(self.write(key))
            self.acknowledged[key] = self.steps
        except Indeterminate:
            self.indeterminate.add((key, self.steps))
            raise

    def differences(self, reader: Resp) -> Iterator[str]:
        for key, value in zip(self.keys, checked(reader.read_all([("GET", key) for key in self.keys]))):
            version = value and int(value[:10])
            if version != self.acknowledged.get(key, 0) and (key, version) not in self.indeterminate:
                yield f"{key} has version {version}, not {self.acknowledged.get(key, 0)}"


class NewConnections(Sessions):
    def step(self) -> None:
        self.disconnect()
        super().step()


class Items(Client):
    """Adds numbered items until `kept` exist, and then also deletes random ones."""

    def __init__(self, balancer: Balancer, name: str, rate: float, kept: int) -> None:
        super().__init__(balancer, name, rate)
        self.kept = kept
        self.present: list[int] = []
        self.absent: list[int] = []

    def add(self, item: int) -> None:
        raise NotImplementedError

    def delete(self, item: int) -> bool:
        raise NotImplementedError

    def find(self, reader: Resp, items: list[int]) -> Iterable[int]:
        """Those of the items that exist."""
        raise NotImplementedError

    def step(self) -> None:
        """After an indeterminate request, its item is in neither list."""
        adds = len(self.present) < self.kept
        item = self.steps if adds else self.present.pop(self.chance.randrange(len(self.present)))
        try:
            if adds:
                self.add(item)
            (self.present if adds or not self.delete(item) else self.absent).append(item)
        except Refused:
            (self.absent if adds else self.present).append(item)
            raise

    def differences(self, reader: Resp) -> Iterator[str]:
        found = set(self.find(reader, self.present + self.absent))
        yield from (f"item {item} is lost" for item in self.present if item not in found)
        yield from (f"item {item} exists, but was deleted or refused" for item in self.absent if item in found)


class Strings(Items):
    SMALL_SIZE = SMALL_BYTES

    def __init__(self, balancer: Balancer, name: str, rate: float, kept: int, sizes: Sequence[int]) -> None:
        super().__init__(balancer, name, rate, kept)
        self.sizes, self.is_small = sizes, max(sizes) <= self.SMALL_SIZE

    def size(self, item: int) -> int:
        return random.Random(item).choice(self.sizes)

    def add(self, item: int) -> None:
        self.call(("SET", f"{self.name}:{item}", value_of(item, self.size(item))))

    def delete(self, item: int) -> bool:
        return bool(self.call(("DEL", f"{self.name}:{item}")))

    def read(self, reader: Resp, item: int) -> Any:
        return checked(reader.read_all([("GET", f"{self.name}:{item}")]))[0]

    def expected(self, item: int) -> Any:
        return value_of(item, self.size(item))

    def find(self, reader: Resp, items: list[int]) -> Iterator[int]:
        for item in items:
            if value := self.read(reader, item):
                yield item
                if value != self.expected(item):
                    self.wrong.append(f"item {item} has wrong contents")


class WholeSets(Strings):
    """An item is a set that one command creates."""
    SMALL_SIZE = SMALL_ELEMENTS

    def add(self, item: int) -> None:
        self.call(("SADD", f"{self.name}:{item}", *self.expected(item)))

    def read(self, reader: Resp, item: int) -> Any:
        return set(map(int, checked(reader.read_all([("SMEMBERS", f"{self.name}:{item}")]))[0]))

    def expected(self, item: int) -> Any:
        return set(range(self.size(item)))


class HttpObjects(Strings):
    def open(self) -> Any:
        return http.client.HTTPSConnection("127.0.0.1", self.balancer.demo.http_port(self.node), timeout=TIMEOUT_S,
                                           context=self.balancer.context)

    def request(self, method: str, item: int, body: bytes | None = None) -> bytes | None:
        """The body of the response, or None if the key does not exist."""
        def talk(connection: Any) -> Any:
            login = base64.b64encode(":".join(self.balancer.login).encode()).decode()
            connection.request(method, f"/buckets/{self.name}/keys/{item}", body,
                               {"Authorization": f"Basic {login}", "Content-Type": "application/octet-stream"})
            response = connection.getresponse()
            return response.status, response.read()

        status, content = self.exchange(talk)
        if status in (200, 204, 404):
            return None if status == 404 else content
        if status not in (503, 504):
            self.wrong.append(f"{method} of item {item}: {status} {content[:200]}")
        raise Indeterminate(f"HTTP {status}")

    def add(self, item: int) -> None:
        self.request("PUT", item, self.expected(item))

    def delete(self, item: int) -> bool:
        return self.request("DELETE", item) is not None

    def read(self, reader: Resp, item: int) -> Any:
        return self.request("GET", item)


# The commands that add an element, remove it, and list all elements.
COLLECTIONS = {"hash": ("HSET {0} {1} value", "HDEL {0} {1}", "HKEYS {0}"),
               "set": ("SADD {0} {1}", "SREM {0} {1}", "SMEMBERS {0}"),
               "zset": ("ZADD {0} {1} {1}", "ZREM {0} {1}", "ZRANGE {0} 0 -1"),
               "list": ("RPUSH {0} {1}", "LREM {0} 1 {1}", "LRANGE {0} 0 -1")}


class Elements(Items):
    """An item is an element of one of `keys` collections."""

    def __init__(self, balancer: Balancer, kind: str, rate: float, keys: int, size: int) -> None:
        super().__init__(balancer, f"{kind}-of-{size}", rate, keys * size)
        self.keys = keys
        self.adds, self.removes, self.lists = COLLECTIONS[kind]

    def command(self, form: str, item: int) -> Command:
        return tuple(form.format(f"{self.name}:{item % self.keys}", item).split())

    def fill(self, writer: Resp) -> None:
        self.present = list(range(-self.kept, 0))
        checked(writer.read_all([self.command(self.adds, item) for item in self.present]))

    def add(self, item: int) -> None:
        self.call(self.command(self.adds, item))

    def delete(self, item: int) -> bool:
        return bool(self.call(self.command(self.removes, item)))

    def find(self, reader: Resp, items: list[int]) -> list[int]:
        replies = checked(reader.read_all([self.command(self.lists, key) for key in range(self.keys)]))
        found = [int(element) for reply in replies for element in reply]
        if len(found) != len(set(found)):
            self.wrong.append("an element exists twice")
        return found


class Counters(Client):
    """Increments counters with commands, scripts and blocks."""
    KEYS = 500
    SCRIPT = "redis.call('GET', KEYS[2]) return redis.call('INCR', KEYS[1])"

    def __init__(self, balancer: Balancer, name: str, rate: float) -> None:
        super().__init__(balancer, name, rate)
        self.least: collections.Counter[str] = collections.Counter()
        self.most: collections.Counter[str] = collections.Counter()

    def step(self) -> None:
        key, other = (f"{self.name}:{number}" for number in self.chance.sample(range(self.KEYS), 2))
        choices: list[tuple[list[str], list[Command]]] = [
            ([key], [("INCR", key)]), ([key], [("EVAL", self.SCRIPT, 2, key, "shared")]),
            ([key, other], [("MULTI",), ("INCR", key), ("INCR", other), ("EXEC",)])]
        keys, commands = self.chance.choice(choices)
        self.most.update(keys)
        try:
            self.call(*commands)
            self.least.update(keys)
        except Refused:
            self.most.subtract(keys)
            raise

    def differences(self, reader: Resp) -> Iterator[str]:
        for key, value in zip(self.most, checked(reader.read_all([("GET", key) for key in self.most]))):
            if not self.least[key] <= int(value or 0) <= self.most[key]:
                yield f"{key} is {value}, not {self.least[key]} to {self.most[key]}"


class StrictCounters(Counters):
    """Reads and increments strict keys. Each reply must lie between the acknowledged and the possible increments."""
    PATTERN = "strict-*"

    def step(self) -> None:
        key, amount = f"{self.name}:{self.chance.randrange(self.KEYS)}", self.chance.randrange(2)
        self.most[key] += amount
        try:
            value = int(self.call(("INCR" if amount else "GET", key)) or 0)
        except Refused:
            self.most[key] -= amount
            raise
        if not self.least[key] + amount <= value <= self.most[key]:
            self.wrong.append(f"{key} is {value} on n{self.node}, not {self.least[key] + amount} to {self.most[key]}")
        self.least[key] = value


class Expiring(Client):
    """Each step writes a pipeline of new strings and hashes with a TTL."""
    SCRIPT = f"redis.call('HSET', KEYS[1], 'a', 1, 'b', 2) return redis.call('EXPIRE', KEYS[1], {TTL_S})"

    def keys(self, step: int) -> list[str]:
        return [f"{self.name}:{step}:{number}" for number in range(20)]

    def step(self) -> None:
        keys = self.keys(self.steps)
        self.call(*(("SETEX", key, TTL_S, self.chance.randbytes(200)) for key in keys[4:]),
                  *(("EVAL", self.SCRIPT, 1, key) for key in keys[:4]))

    def differences(self, reader: Resp) -> Iterator[str]:
        steps = range(self.steps - int(2 * TTL_S * self.rate))
        counts = checked(reader.read_all([("EXISTS", *self.keys(step)) for step in steps], 16))
        yield from (f"{count} keys of step {step} have not expired" for step, count in zip(steps, counts) if count)


class Publisher(Client):
    def step(self) -> None:
        self.call(("PUBLISH", "news", self.steps))


class Subscriber(Client):
    """Each step takes the messages that have arrived. Delivery is at most once, so only duplicates are wrong."""

    def __init__(self, balancer: Balancer, name: str, rate: float) -> None:
        super().__init__(balancer, name, rate)
        self.received: collections.Counter[bytes] = collections.Counter()

    def open(self) -> Any:
        connection = super().open()
        checked(connection.ask("SUBSCRIBE", "news"))
        return connection

    def receive(self, connection: Resp) -> None:
        reply = connection.ask("PING")
        while not isinstance(reply, RespError) and reply[0] == b"message":
            self.received[b"%d:%s" % (self.node, reply[2])] += 1
            reply = connection.receive()

    def step(self) -> None:
        self.exchange(self.receive)

    def differences(self, reader: Resp) -> list[str]:
        duplicates = [f"{message!r} came {count} times" for message, count in self.received.items() if count > 1]
        return duplicates if self.received else ["no message has arrived"]


def all_clients(balancer: Balancer, keys: int) -> list[Client]:
    return [*(Sessions(balancer, f"session-{number}", 20, keys // 20) for number in range(20)),
            NewConnections(balancer, "new-connections", 5, 1000),
            Strings(balancer, "strings", 20, 1000, (1, 100, 4000, 5000, 70_000)),
            Strings(balancer, "large-strings", 0.2, 10, (300_000, 1 << 20, 8 << 20)),
            WholeSets(balancer, "whole-sets", 0.5, 20, (1, 30, 300, 1000, 6000)),
            HttpObjects(balancer, "http", 10, 500, (100, 10_000)),
            *(Elements(balancer, kind, 10, 201, 5) for kind in COLLECTIONS),
            *(Elements(balancer, kind, 5, 1, 1000 if kind == "list" else 20_000) for kind in COLLECTIONS),
            *(Counters(balancer, f"counters-{number}", 15) for number in range(4)),
            *(StrictCounters(balancer, f"strict-{number}", 15) for number in range(3)),
            Strings(balancer, "strict-strings", 10, 500, (1, 100, 5000)),
            *(Expiring(balancer, f"expiring-{number}", 5) for number in range(3)),
            Publisher(balancer, "publisher", 20), Subscriber(balancer, "subscriber", 2)]
