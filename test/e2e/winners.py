"""Faults that could give a lock or a token two winners, or leave half a transaction. The keys may be strict."""
import collections
import contextlib
import functools
import signal
from collections.abc import Callable, Collection, Iterable
from typing import Any

from cluster import wait_until
from lib import Cases, encode
from racing import Client, Command, checked, clients_of, errors_in, together
from strict_clients import REFUSALS, TAKE, WAIT_S, answer, prefix

# ---- two clients claim one key ---------------------------------------------------------------------

KEYS_PER_CLAIM, PAUSES = 20, 4
LARGE_VALUE = b"x" * (3 << 20)
SIDES = ((1, 2), (3, 4, 5))
# The value before the race, the claim, and the reply of the winner.
CLAIMS: dict[str, tuple[Any, Callable[[str], Command], Any]] = {
    "SET NX": (None, lambda key: ("SET", key, "mine", "NX", "EX", 600), b"OK"),
    "GETDEL": ("token", lambda key: ("GETDEL", key), b"token"),
    "script": (1, lambda key: ("EVAL", TAKE, 1, key), 1),
    "DECR": (1, lambda key: ("DECR", key), 0),
    "SADD": (None, lambda key: ("SADD", key, "request"), 1),
    "large SET NX": (None, lambda key: ("SET", key, LARGE_VALUE, "NX", "EX", 600), b"OK"),
    "large GETDEL": (LARGE_VALUE, lambda key: ("GETDEL", key), LARGE_VALUE),
}
CONDITIONAL, MERGED, LARGE = ("SET NX", "GETDEL", "script"), ("DECR", "SADD"), ("large SET NX", "large GETDEL")


class Race:
    """A lock, a one-time token or a last item, and the replies to all who claim it."""

    def __init__(self, client: Client, kind: str, key: str) -> None:
        before, claim, self.won = CLAIMS[kind]
        self.key, self.command, self.owners = key, claim(key), set(client.owners(key))
        self.replies: list[Any] = []
        self.minority_replies: list[Any] = []
        checked(answer(client, ("DEL", key) if before is None else ("SET", key, before)))

    def claim(self, port: int, reachable: Collection[int]) -> None:
        """With a majority of the owners, the client retries until it has an answer."""
        with Client(port) as client:
            def is_answered() -> bool:
                reply = client.ask(*self.command)
                self.replies.append(reply)
                return not prefix(reply)

            if len(self.owners.intersection(reachable)) >= 2:
                wait_until(is_answered, WAIT_S, f"a majority answers for {self.key}")
            else:
                self.minority_replies.append(client.ask(*self.command))

    def winners(self) -> int:
        return (self.replies + self.minority_replies).count(self.won)


def claim_all(cluster: Any, races: list[Race], *sides: Collection[int]) -> None:
    """Claims each key through the first node of each side."""
    together([functools.partial(race.claim, cluster.port(list(side)[0]), side) for race in races for side in sides])


def healthy(cluster: Any, races: list[Race]) -> None:
    claim_all(cluster, races, (1, 2, 3, 4, 5), (2, 3, 4, 5, 1))


def pause(cluster: Any, races: list[Race]) -> None:
    """Node 1 pauses in the middle of its commands. The others stop until then, which makes that moment easy to hit."""
    others = (2, 3, 4, 5)
    with clients_of(cluster, [1] * (len(races) + 1)) as (probe, *clients):
        for client in clients:
            client.call("PING")
        for node in others:
            cluster.stop(node)
        for client, race in zip(clients, races):
            client.send(encode(*race.command))
        for _ in range(10):  # each takes a turn of the node's event loop, in which it also starts the claims
            probe.call("PING")
        cluster.stop(1)
        for node in others:
            cluster.go_on(node, settle=False)
        claim_all(cluster, races, others)
        cluster.go_on(1)
        for client, race in zip(clients, races):
            race.replies.append(client.receive())


def wait_apart(cluster: Any, *sides: Collection[int]) -> None:
    wait_until(lambda: all(cluster.peers_up(node) == set(side) for side in sides for node in side), WAIT_S,
               "each node sees only its own side")


def network_partition(cluster: Any, races: list[Race]) -> None:
    cluster.break_ways("two sides", [way for node in SIDES[0] for way in cluster.both_ways(node, SIDES[1])], "cut")
    wait_apart(cluster, *SIDES)
    claim_all(cluster, races, *SIDES)
    cluster.heal()


def sides_in_turn(cluster: Any, races: list[Race]) -> None:
    """Neither side hears from the other, and the second has only what is on its disks."""
    for running, killed in (SIDES, SIDES[::-1]):
        for node in killed:
            cluster.kill(node)
        started = [node for node in running if cluster.process[node].poll() is not None]
        for node in started:
            cluster.launch(node)
        for node in started:
            cluster.wait_ready(node)
        wait_apart(cluster, running)
        claim_all(cluster, races, running)


Fault = Callable[[Any, list[Race]], None]
FAULTS: tuple[Fault, ...] = (healthy, pause, network_partition, sides_in_turn)


def two_winners(cases: Cases, cluster: Any, kinds: Collection[str], faults: Iterable[Fault],
                keys_per_claim: int = KEYS_PER_CLAIM) -> None:
    """The cluster has five nodes. After sides_in_turn, two of them are left down."""
    for fault in faults:
        name, races = f"{fault.__name__.replace('_', ' ')} ({', '.join(kinds)})", []
        for turn in range(PAUSES if fault is pause else 1):
            with Client(cluster.port(1)) as client:
                new = [Race(client, kind, f"{kind}:{fault.__name__}:{turn}:{number}")
                       for number in range(keys_per_claim) for kind in kinds]
            fault(cluster, new)
            races += new
        cases.equal([race.key for race in races if race.winners() > 1], [],
                    f"{name}: none of {len(races)} keys has two winners")
        cases.equal({race.key: race.replies for race in races
                     if not race.winners() and "INCOMPLETE" not in map(prefix, race.replies)}, {},
                    f"{name}: a key has no winner only after INCOMPLETE")
        if replies := [reply for race in races for reply in race.minority_replies]:
            cases.equal([str(reply)[:200] for reply in replies if prefix(reply) != "TRYAGAIN"], [],
                        f"{name}: all {len(replies)} claims without a majority get TRYAGAIN")


# ---- a node is killed during transactions ----------------------------------------------------------

KILLS, CLIENTS_PER_KIND, ITEMS = 5, 8, 50
RESERVE = "for _, key in ipairs(KEYS) do redis.call('DECR', key) end"
KINDS = ("transfer block", "SMOVE", f"script with {ITEMS} keys")


class Worker:
    """Repeats one transaction on keys of its own, until an outcome is indeterminate."""

    def __init__(self, kind: str, name: str) -> None:
        self.kind, self.done, self.error = kind, 0, ""
        self.keys = [f"{name}:{number}" for number in range(ITEMS if kind == KINDS[2] else 2)]

    def step(self) -> list[Command]:
        if self.kind == "transfer block":
            return [("MULTI",), ("DECRBY", self.keys[0], 10), ("INCRBY", self.keys[1], 10), ("EXEC",)]
        if self.kind == "SMOVE":
            source, target = self.keys[(self.done + 1) % 2], self.keys[self.done % 2]
            return [("SMOVE", source, target, "job") if self.done else ("SADD", target, "job")]
        return [("EVAL", RESERVE, ITEMS, *self.keys)]

    def after(self, steps: int) -> list[int]:
        """The values of the keys, or the sizes of the sets."""
        if self.kind == "transfer block":
            return [-10 * steps, 10 * steps]
        return [steps % 2, 1 - steps % 2] if self.kind == "SMOVE" else [-steps] * ITEMS

    def work(self, port: int) -> None:
        with contextlib.suppress(OSError), Client(port) as client:
            while not self.error:
                errors = errors_in(client.ask_all(self.step()))
                self.done += not errors
                self.error = "".join(str(error) for error in errors if prefix(error) not in REFUSALS)

    def fault(self, client: Client) -> str:
        """Reads in a block, because the last transaction may still take effect between two commands."""
        reads = [("SCARD" if self.kind == "SMOVE" else "GET", key) for key in self.keys]
        found = [int(value or 0) for value in checked(answer(client, ("MULTI",), *reads, ("EXEC",)))]
        is_whole = found in (self.after(self.done), self.after(self.done + 1))
        return "" if is_whole else f"{self.keys[0]} and the others are {found} after {self.done} transactions"


def partial_commit(cases: Cases, cluster: Any) -> None:
    workers: list[Worker] = []
    faults: dict[str, list[str]] = collections.defaultdict(list)

    def kill() -> None:
        try:
            wait_until(lambda: all(each.done >= 3 or each.error for each in workers), WAIT_S, "transactions commit")
        finally:
            cluster.process[1].send_signal(signal.SIGKILL)

    def read(node: int, some: list[Worker]) -> None:
        with Client(cluster.port(node)) as client:
            for worker in some:
                faults[worker.kind] += filter(None, [worker.fault(client)])

    for turn in range(KILLS):
        new = [Worker(kind, ("{{{}}}" if number % 2 else "{}").format(f"{kind}:{turn}:{number}"))  # hash tags
               for kind in KINDS for number in range(CLIENTS_PER_KIND)]
        workers += new
        jobs: list[Callable[[], None]] = [functools.partial(worker.work, cluster.port(1)) for worker in new]
        together([kill, *jobs])
        cluster.kill(1)
        if turn % 2:  # otherwise the restarted node finds its transactions as it left them
            read(2, new)
        cluster.start(1)
    for node in cluster.nodes:
        read(node, workers)
    cases.equal([worker.error for worker in workers if worker.error], [], "transactions succeed until the kill")
    for kind in KINDS:
        cases.ok(not faults[kind], f"{kind}: after {KILLS} kills, none is lost or partly applied",
                 "\n".join(faults[kind]))
