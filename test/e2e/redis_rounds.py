"""Records short rounds of concurrent random requests on a healthy cluster, and checks each with redis_model.py.

A round has two to four fresh keys and values that it writes only once. All clients send a few requests each. Then one
of them reads all keys, so that a lost or torn write is found even if no concurrent read has seen it.
"""
from __future__ import annotations

import collections
import contextlib
import dataclasses
import functools
import itertools
import json
import random
import time
from collections.abc import Iterator, Sequence
from typing import Any

from cluster import Cluster
from lib import FEW_PARTITIONS, GRAMME, Cases, Resp, RespError, encode, run
from racing import NO_FAILOVER, DirectCluster, delay_links, together
from redis_model import COPY_SCRIPT, OWN_ERRORS, Command, History, Operation, check, explain

CLIENTS_MIN, REQUESTS_PER_CLIENT = 6, 3
HEALTHY_S_MAX = 0.25  # the contract covers nodes that answer within this time
RUN_SCRIPT = ("local replies = {} "
              "for i, words in ipairs(cjson.decode(ARGV[1])) do replies[i] = redis.pcall(unpack(words)) end "
              "return replies")
KEYS = ("a", "b", "c", "d")
# In a template, K is a key of the command's kind and L another key. V is a new number, T a new text, and M one of
# three names. The first read of a kind returns the whole value.
READS = {
    "string": ("GET K", "GET K", "MGET K L", "EXISTS K L"),
    "counter": ("GET K", "MGET K L"),
    "hash": ("HGETALL K", "HGET K M", "EXISTS K L"),
    "set": ("SMEMBERS K", "SINTER K L", "EXISTS K L"),
    "list": ("LRANGE K 0 -1", "EXISTS K"),
}
PLAIN_WRITES = ("SET K V", "SET K V", "MSET K V L V")
OTHER_WRITES = {
    "string": ("SET K V NX", "APPEND K T", "GETDEL K", "INCR K", "COPY-SCRIPT K L T"),
    "counter": ("INCR K",) * 4 + ("GETDEL K", "SET K V NX"),
    "hash": ("HSET K M V",) * 4 + ("HDEL K M",) * 2,
    "set": ("SADD K M",) * 4 + ("SREM K M",) * 2,
    "list": ("RPUSH K V",) * 4 + ("LPOP K",) * 2,
}
REMOVALS = ("DEL K", "DEL K L", "RENAME K L")
# How often each shape of request is drawn.
SHAPES = {"single": 10, "reads": 2, "sets": 2, "writes": 1, "mixed": 2, "transaction": 3, "transactions": 1, "watch": 2}
Request = list[Operation]  # sent in one piece


class Round:
    """Draws the requests of one round. Keys have their short names here, and `prefix` before them on the server."""

    def __init__(self, chance: random.Random, number: int) -> None:
        self.chance = chance
        # Keys with a common hash tag share their partition and coordinator.
        self.prefix = chance.choice(("round:{0}:", "round:{0}:", "{{round:{0}}}:")).format(number)
        kinds = chance.choices(list(READS), (4, 1, 1, 1, 1), k=2)
        self.kinds = {key: chance.choice(kinds) for key in KEYS[:chance.randint(2, len(KEYS))]}
        self.numbers = itertools.count(1)

    def fill(self, template: str, key: str) -> Command:
        others = [other for other in self.kinds if other != key]
        alike = [other for other in others if self.kinds[other] == self.kinds[key]]

        def word(placeholder: str) -> str:
            match placeholder:
                case "K":
                    return key
                case "L":
                    return self.chance.choice(alike or others)
                case "V":
                    return f"{next(self.numbers)}000"
                case "T":
                    return f".{next(self.numbers)}"
                case "M":
                    return self.chance.choice("xyz")
            return placeholder

        return tuple(map(word, template.split()))

    def command(self, *classes: str) -> Command:
        """A command of one of the classes "read", "plain" and "other". A few have the wrong type for their key."""
        key = self.chance.choice(list(self.kinds))
        kind = self.kinds[key] if self.chance.randrange(20) else self.chance.choice(list(READS))
        match self.chance.choice(classes or ("read", "read", "plain", "other", "other")):
            case "read":
                templates = READS[kind]
            case "plain" if kind in ("string", "counter"):
                templates = PLAIN_WRITES
            case _:
                templates = OTHER_WRITES[kind] if self.chance.randrange(4) else REMOVALS
        return self.fill(self.chance.choice(templates), key)

    def pipeline(self, least: int, most: int, *classes: str) -> Request:
        return singly([self.command(*classes) for _ in range(self.chance.randint(least, most))])

    def transaction(self, form: str) -> Operation:
        commands = (self.command() for _ in itertools.count())
        allowed = (words for words in commands if form == "block" or words[0] != "COPY-SCRIPT")
        return Operation(form, tuple(itertools.islice(allowed, self.chance.randint(1, 3))))

    def some_keys(self, least: int) -> list[str]:
        return self.chance.sample(list(self.kinds), self.chance.randint(least, len(self.kinds)))

    def requests(self) -> list[Request]:
        """One request, or the two of a watched block."""
        match self.chance.choices(list(SHAPES), list(SHAPES.values()))[0]:
            case "single":
                return [self.pipeline(1, 1)]
            case "reads":
                return [self.pipeline(2, 5, "read")]
            case "sets":
                return [singly([self.fill("SET K V", key) for key in self.some_keys(2)]) + self.pipeline(0, 1)]
            case "writes":
                return [self.pipeline(4, 6, "other")]
            case "mixed":
                return [self.pipeline(2, 5)]
            case "transaction":
                return [[self.transaction(self.chance.choice(("block", "script")))]]
            case "transactions":
                forms = self.chance.choices(("block", "script"), k=self.chance.randint(2, 3))
                return [self.pipeline(0, 1) + list(map(self.transaction, forms)) + self.pipeline(0, 1)]
        watch = singly([("WATCH", *self.some_keys(1)[:2])])
        return [watch + self.pipeline(0, 2, "read"), [self.transaction("block")]]

    def last_reads(self) -> Request:
        """A key can have any type by now."""
        whole = dict.fromkeys(reads[0] for reads in READS.values())
        return singly([self.fill(template, key) for key in self.kinds for template in whole])

    def on_server(self, command: Command) -> Command:
        name, *words = (self.prefix + word if word in KEYS else word for word in command)
        return ("EVAL", COPY_SCRIPT, "2", *words) if name == "COPY-SCRIPT" else (name, *words)

    def lines(self, operation: Operation) -> list[Command]:
        """What is sent for an operation. The last line gets its reply."""
        commands = list(map(self.on_server, operation.commands))
        if operation.form == "script":
            keys = sorted({word for words in commands for word in words if word.startswith(self.prefix)})
            return [("EVAL", RUN_SCRIPT, str(len(keys)), *keys, json.dumps(commands))]
        return [("MULTI",), *commands, ("EXEC",)] if operation.form == "block" else commands

    def send(self, client: Resp, requests: Sequence[Request]) -> None:
        """Fills in the replies and times of the operations."""
        for request in requests:
            lines = list(map(self.lines, request))
            data = b"".join(encode(*words) for words in itertools.chain(*lines))
            sent_s = time.monotonic()
            client.send(data)
            for operation, own in zip(request, lines):
                *queued, reply = (client.receive() for _ in own)
                operation.sent_s, operation.answered_s = sent_s, time.monotonic()
                refusal = next((each for each in queued if isinstance(each, RespError)), None)
                if operation.form != "command" and not refusal and isinstance(reply, list):
                    operation.reply = tuple(normalized(each, words[0])
                                            for each, words in zip(reply, operation.commands, strict=True))
                else:
                    operation.reply = normalized(refusal or reply, operation.commands[0][0])


def singly(commands: Sequence[Command]) -> Request:
    return [Operation("command", (command,)) for command in commands]


def normalized(reply: Any, name: str = "") -> Any:
    """The reply to the command `name` in the model's form."""
    if isinstance(reply, list):
        items = tuple(map(normalized, reply))
        if name == "HGETALL":
            return tuple(sorted(zip(items[0::2], items[1::2], strict=True)))
        return tuple(sorted(items)) if name in ("SMEMBERS", "SINTER") else items
    if isinstance(reply, RespError):
        return f"-{reply}"
    return reply.decode() if isinstance(reply, bytes) else reply


def foreign_errors(reply: Any) -> list[str]:
    if isinstance(reply, tuple):
        return [error for item in reply for error in foreign_errors(item)]
    return [reply] if isinstance(reply, str) and reply.startswith("-") and reply not in OWN_ERRORS else []


def count_overlapping(history: History) -> int:
    """The commands that were in flight together with another connection's command on one of their keys."""
    flights = [(connection, each, {word for words in each.commands for word in words if word in KEYS})
               for connection, operations in enumerate(history) for each in operations]
    return sum(len(one.commands) for connection, one, keys in flights if any(
        rival != connection and other.sent_s < one.answered_s and one.sent_s < other.answered_s and keys & other_keys
        for rival, other, other_keys in flights))


@dataclasses.dataclass
class Failure:
    report: str
    has_foreign_error: bool


class Recorder:
    """Plays rounds through the given ports, and counts what they contain."""

    def __init__(self, ports: Sequence[int], seed: int) -> None:
        self.ports, self.chance = ports, random.Random(seed)
        self.counts: collections.Counter[str] = collections.Counter()
        self.checking_s = 0.0

    def rounds(self, seconds: float) -> Iterator[Failure | None]:
        """Yields the verdict on each round."""
        nodes = [number % len(self.ports) for number in range(max(CLIENTS_MIN, len(self.ports)))]
        names = [f"c{number + 1}@n{node + 1}" for number, node in enumerate(nodes)]
        deadline = time.monotonic() + seconds
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(Resp(self.ports[node])) for node in nodes]
            while time.monotonic() < deadline:
                self.counts["rounds"] += 1
                played = Round(self.chance, self.counts["rounds"])
                yield self.judge(self.play(played, clients), names, played.prefix)

    def play(self, played: Round, clients: Sequence[Resp]) -> History:
        plans = [[request for _ in range(REQUESTS_PER_CLIENT) for request in played.requests()] for _ in clients]
        jobs = [functools.partial(played.send, client, plan) for client, plan in zip(clients, plans)]
        together(self.chance.sample(jobs, len(jobs)))
        history = [list(itertools.chain(*plan)) for plan in plans]
        self.counts["commands"] += sum(len(each.commands) for each in itertools.chain(*history))
        self.counts["overlapping"] += count_overlapping(history)
        for plan in plans:
            for request, following in itertools.pairwise(plan):
                if request[0].commands[0][0] == "WATCH":
                    self.counts["watched"] += 1
                    self.counts["committed"] += following[0].reply is not None
        reader = self.chance.randrange(len(clients))
        last = played.last_reads()
        played.send(clients[reader], [last])
        history[reader] += last
        return history

    def judge(self, history: History, names: Sequence[str], prefix: str) -> Failure | None:
        began = time.monotonic()
        rejection = check(history)
        self.checking_s += time.monotonic() - began
        if rejection is None:
            return None
        operations = list(itertools.chain(*history))
        errors = sorted({error for each in operations for error in foreign_errors(each.reply)})
        lines = [f"Round {self.counts['rounds']} is rejected. Its keys begin with {prefix}",
                 *(f"Redis does not give this error: {error[1:]}" for error in errors)]
        if (slowest_s := max(each.answered_s - each.sent_s for each in operations)) > HEALTHY_S_MAX:
            lines.append(f"A request took {1000 * slowest_s:.0f} ms. A node may have stalled for more than "
                         f"{1000 * HEALTHY_S_MAX:.0f} ms, which the contract excludes.")
        return Failure("\n".join([*lines, *explain(history, rejection, names)]), bool(errors))

    def summary(self) -> str:
        return ("{rounds:,} rounds with {commands:,} commands, of which {overlapping:,} overlapped another client's on "
                "the same key; {committed:,} of {watched:,} watched blocks succeeded").format_map(self.counts)


@contextlib.contextmanager
def healthy_cluster(nodes: int, program: str = GRAMME, has_relay: bool = False) -> Iterator[Any]:
    """A cluster with the default settings, except for the timeouts on a busy machine."""
    cluster = (Cluster if has_relay else DirectCluster)(nodes=nodes, partitions=FEW_PARTITIONS, timeouts=NO_FAILOVER)
    cluster.program = dict.fromkeys(cluster.nodes, program)
    with cluster:
        if (done := run(program, "wait", "settled", "--timeout", "90s", "--at", cluster.at(1))).returncode != 0:
            raise RuntimeError(f"the cluster does not settle: {done.stdout}{done.stderr}")
        yield cluster


def recorder_of(cluster: Any, seed: int) -> Recorder:
    return Recorder([cluster.port(node) for node in cluster.nodes], seed)


def expect_accepted(cases: Cases, name: str, recorder: Recorder, verdicts: Iterator[Failure | None]) -> None:
    """Stops at the first rejected round, and prints it."""
    failure = next(filter(None, verdicts), None)
    cases.ok(not failure, f"{name}: one Redis server could have given all replies")
    cases.note(f"{recorder.summary()}; the checker took {recorder.checking_s:.1f} s")
    if failure:
        cases.note(failure.report)


def check_cluster(cases: Cases, nodes: int, seconds: float, seed: int, program: str = GRAMME,
                  delay_ms: float = 0) -> None:
    """With `delay_ms`, each link gets a new delay of up to that time after each round."""
    name = f"{nodes} nodes" + (f" with up to {delay_ms:g} ms of delay" if delay_ms else "")
    with healthy_cluster(nodes, program, has_relay=bool(delay_ms)) as cluster:
        recorder = recorder_of(cluster, seed)

        def verdicts() -> Iterator[Failure | None]:
            for verdict in recorder.rounds(seconds):
                yield verdict
                if delay_ms:
                    delay_links(cluster, recorder.chance, delay_ms)

        expect_accepted(cases, name, recorder, verdicts())
    counts = recorder.counts
    cases.ok(2 * counts["overlapping"] > counts["commands"], f"{name}: most commands have overlapped another")
    cases.ok(counts["committed"], f"{name}: watched blocks can succeed")
