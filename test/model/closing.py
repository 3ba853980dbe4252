#!/usr/bin/env python3
"""Executable specification of how the ordinary keys of a pattern become strict. strict.py covers what follows.

   1  Each pattern is a gossiped entry whose version rises through closed (3k+1), strict (3k+2) and off (3k+3). The
      highest version wins. The digest of a table covers its ids and versions.
   2  A member saves an entry before it acts on it or reports it. It saves `off` before it gossips it, and before it
      closes that pattern again.
   3  A member assigns no ordinary dot, for a write or for expiry, to a key that is closed or strict in its table.
   4  A member reports its digest and a cutoff, which it takes when the table changes and when it restarts. The cutoff
      is the highest number among its actor, the actors in its clocks and hints, and all actors as which it has ever
      assigned a dot. That last number is on disk, because a later actor can have a lower number (horizon-7).
   5  A member that sees its digest in the reports of all members starts a pruning round for the highest cutoff. When
      the round is complete and its table is still the same, its closed entries become strict, with the cutoff as their
      horizon. A member that stays closed for too long turns the entry off.
   6  In that round, the owners get the hints of retired actors and the flush watermarks of all members, also of those
      that own nothing. They then get everything that another owner has, and reject later writes of retired actors.
   7  The client gets OK when the entry is strict and all members report the digest of that table.
   8  A strict command needs a replica with the highest horizon among the strict entries that match its key.
   9  A flush is refused while an entry is closed. It deletes the strict keys by commands, and then sends a watermark
      with the digest of the ids and versions of the entries that were not off when it began. A member, also the sender,
      applies the watermark only if its own such digest is equal.

The model has one bucket and partition, two keys, two overlapping patterns and three members. Two of them are owners,
and the third can become one. A former member may have left a write behind. A write is a dot, and a value is a set of
dots. The end of a pruning round and an anti-entropy exchange are single steps. Other messages are delayed, repeated and
lost. Members restart, store hints, set patterns concurrently and time out.

From an OK until a client turns the pattern off, these hold for each of its keys:

    strict    The key is strict in the table of every member.
    agreed    All owners that may coordinate have the same ordinary state.
    frozen    That state is what the owners had at the OK. Only the commands of a flush change it.

Two precautions have no canary, because these checks pass without them: the clocks in rule 4, and the highest horizon in
rule 8 instead of any. Not modelled: lost disks, and owners that leave.

    closing.py [RUNS]          tests the rules, then disables one at a time; each must cause a failure
    closing.py CANARY [SEED]   searches from that seed, and prints the failing schedule
"""
import random
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

CANARIES = {
    "last-wins": "1: the entry that arrives last wins",
    "digest-of-ids": "1: the digest of a table lacks the versions",
    "reported-unsaved": "2: a member acts on an entry and reports it before it is saved",
    "off-unsaved": "2: off is gossiped before it is saved",
    "reclosed-unsaved": "2: a pattern is closed again, and that is gossiped, before its off is saved",
    "closed-writes": "3: a closed key takes writes",
    "closed-expires": "3: a closed key expires",
    "no-own-actor": "4: the cutoff ignores the member's actor",
    "no-hints": "4: the cutoff ignores hints",
    "no-earlier-actors": "4: the cutoff ignores the member's earlier actors",
    "cutoff-kept": "4: the cutoff is not taken again when the table changes",
    "cutoff-forgotten": "4: the cutoff is not taken again after a restart",
    "unconfirmed": "5: the round starts without the digests of the other members",
    "own-cutoff": "5: the round is for the member's own cutoff",
    "round-unfinished": "5: the entry becomes strict when the round starts",
    "round-reused": "5: the round also counts for entries that were closed later",
    "hints-left": "6: the round does not wait for hints, and they are accepted later",
    "owners-watermarks": "6: the round collects only the watermarks of the owners",
    "retired-only": "6: the owners compare only the writes of retired actors",
    "late-write": "6: a late write of a retired actor is accepted",
    "early-ok": "7: the client gets OK when one member has the strict entry",
    "no-horizon": "8: any owner may coordinate",
    "closed-flushes": "9: a flush begins while an entry is closed",
    "undeleted": "9: the watermark is sent without the commands",
    "unchecked": "9: a watermark is applied whatever its digest",
    "sender-unchecked": "9: the sender applies its watermark whatever its digest",
    "late-digest": "9: the digest is taken when the watermark is sent",
    "flush-of-ids": "9: the digest of a watermark lacks the versions",
}
SPARE = {"no-clocks": "4: the cutoff ignores the clocks", "lowest-horizon": "8: the lowest horizon is enough"}
# Schedules for the canaries that a random search finds slowly. Members 0 and 1 are the owners. Steps use the pattern *
# and the key a. `spread` lets some members gossip, and `finish` also delivers hints and prunes. `hold` keeps back one
# kind of message until `pass`, and `release` delivers them. After `lazy`, entries are not saved until `eager`.
STRICT_BUT_2 = "0 close, spread 012, 0 prune, spread 01, lazy, 2 time_out, "
SCRIPTS = {
    "off-unsaved": STRICT_BUT_2 + "hold entry, 2 gossip, pass, eager, 2 restart, finish, release",
    "reclosed-unsaved": STRICT_BUT_2 + "2 close, hold entry, 2 gossip, pass, eager, 2 restart, finish, release",
    "no-hints": "former, 0 close, spread 012, 0 prune, spread 012, finish",
    "no-earlier-actors": "0 close, 2 forget, hold put, 2 write, pass, 2 know, finish, release",
    "cutoff-forgotten": "2 forget, hold put, 2 write, pass, 2 close, 2 restart, 0 close, finish, release",
    "round-reused": "0 close, spread 012, 0 prune, 0 turn_off, hold put, 0 write, pass, 0 close, finish",
    "owners-watermarks": "0 write, hold floor, 2 flush, 2 flush, pass, 0 close, finish, 0 exchange",
    "retired-only": "former, 0 close, 2 hand_off, finish",
    "unchecked": "0 write, 2 flush, 0 close, finish, 2 flush",
    "sender-unchecked": "0 write, 0 flush, 0 close, finish, 0 flush",
    "late-digest": "0 write, 2 flush, 0 close, finish, 2 flush",
    "flush-of-ids": "0 close, finish, 2 flush, 2 flush, 0 turn_off, spread 012, 0 write, hold floor, 2 flush, 2 flush, "
                    "pass, 0 close, finish, release",
}
PATTERNS = {"*": "ab", "a*": "a"}  # the keys that each matches
OFF, CLOSED, STRICT = range(3)
YEAR = 1000
stats = Counter[str]()


class Entry(NamedTuple):
    version: int = 0
    horizon: int = 0

    @property
    def phase(self) -> int:
        return self.version % 3


class Write(NamedTuple):
    actor: int
    serial: int
    key: str
    replaces: frozenset[int]  # serials
    has_value: bool


Table = dict[str, Entry]
Digest = tuple[object, ...]


class Report(NamedTuple):
    serial: int
    digest: Digest
    cutoff: int


class Member:
    def __init__(self, world: "World", name: int) -> None:
        self.world, self.name, self.off = world, name, world.canary
        # These survive a restart.
        self.saved: Table = dict.fromkeys(PATTERNS, Entry())
        self.writes: set[Write] = set()
        self.floor: set[Write] = set()
        self.hints: list[tuple[Member, Write]] = []
        self.called = self.horizon = self.highest_used = 0
        self.restart()

    def restart(self) -> None:
        self.known = dict(self.saved)
        self.reports: dict[int, Report] = {}
        self.round: tuple[Digest, int] | None = None
        self.waiting: set[tuple[str, int]] = set()  # the patterns and versions for which a client awaits OK
        self.flush: Iterator[None] | None = None
        self.new_actor(knows=not self.world.chance(self.world.unknowing))
        self.cutoff = 0 if self.off == "cutoff-forgotten" else self.highest_actor()
        self.report()

    def new_actor(self, knows: bool = True) -> None:
        self.actor = max(self.called + 1, self.world.now) + (0 if knows else YEAR)  # horizon-7

    # The table.

    @property
    def table(self) -> Table:
        return self.known if self.off == "reported-unsaved" else self.saved

    def entries(self, key: str, *phases: int) -> list[Entry]:
        return [entry for pattern, entry in self.table.items() if key in PATTERNS[pattern] and entry.phase in phases]

    def digest(self) -> Digest:  # 1
        return tuple(min(entry.version, 1) if self.off == "digest-of-ids" else entry.version
                     for entry in self.table.values())

    def learn(self, pattern: str, entry: Entry) -> None:
        old = self.known[pattern].version
        if entry.version > old or 0 < entry.version < old and self.off == "last-wins":  # 1
            self.known[pattern] = entry
            if self.off == "reported-unsaved":
                self.on_changed()
            if self.world.chance(self.world.saving):
                self.save()

    def save(self) -> None:
        if self.saved != self.known:
            self.saved = dict(self.known)
            self.on_changed()

    def on_changed(self) -> None:
        if self.off != "cutoff-kept":  # 4
            self.cutoff = self.highest_actor()
        if self.off != "round-reused":  # 5
            self.round = None
        self.report()

    def highest_actor(self) -> int:  # 4
        numbers = {"no-own-actor": [self.actor], "no-earlier-actors": [self.highest_used],
                   "no-clocks": [write.actor for write in self.writes],
                   "no-hints": [write.actor for _, write in self.hints]}
        return max(number for canary, part in numbers.items() if canary != self.off for number in part)

    def report(self) -> None:
        self.reports[self.name] = Report(self.world.unique(), self.digest(), self.cutoff)

    def gossip(self, others: list["Member"]) -> None:
        for other in others:
            for pattern, entry in self.known.items():
                if entry.phase == OFF and self.off != "off-unsaved":  # 2
                    entry = self.saved[pattern]
                if entry.version > other.saved[pattern].version:  # only to shorten the schedules
                    self.world.send("entry", other.learn, pattern, entry)
            if other.reports.get(self.name) != self.reports[self.name] or other.called < self.called:
                self.world.send("report", other.on_report, self, self.reports[self.name], self.called)

    def on_report(self, sender: "Member", report: Report, called: int) -> None:
        self.reports[sender.name] = max(report, self.reports.get(sender.name, report))
        self.call(called)

    def call(self, number: int) -> None:
        if number > self.called:
            self.called = number
            self.new_actor()  # horizon-1

    # Setting a pattern.

    def close(self, pattern: str) -> None:
        entry = (self.known if self.off == "reclosed-unsaved" else self.table)[pattern]  # 2
        if entry.phase == OFF:
            entry = Entry(entry.version + 1)
            self.learn(pattern, entry)
        self.waiting.add((pattern, entry.version + (entry.phase == CLOSED)))

    def turn_off(self, pattern: str) -> None:
        """A client's request."""
        entry = self.known[pattern]
        if entry.phase != OFF:
            version = entry.version + 3 - entry.phase
            self.world.turned_off[pattern] = max(version, self.world.turned_off[pattern])
            self.learn(pattern, Entry(version))

    def time_out(self, pattern: str) -> None:  # 5
        if self.known[pattern].phase == CLOSED:
            self.learn(pattern, Entry(self.known[pattern].version + 2))

    def is_confirmed(self) -> bool:
        digests = [report.digest for report in self.reports.values()]
        return digests == [self.digest()] * len(self.world.members)

    def look(self) -> None:
        closed = {pattern: entry for pattern, entry in self.table.items() if entry.phase == CLOSED}
        if closed and not self.round and (self.is_confirmed() or self.off == "unconfirmed"):  # 5
            cutoff = self.cutoff if self.off == "own-cutoff" else max(r.cutoff for r in self.reports.values())
            self.round = self.digest(), cutoff
            self.call(cutoff)
        if self.round and (self.world.retired >= self.round[1] or self.off == "round-unfinished"):
            cutoff, self.round = self.round[1], None
            for pattern, entry in closed.items():
                self.learn(pattern, Entry(entry.version + 1, cutoff))
        for pattern, version in sorted(self.waiting):
            if self.table[pattern].version == version and (self.is_confirmed() or self.off == "early-ok"):  # 7
                self.waiting.remove((pattern, version))
                self.world.on_ok(pattern, version)

    # The data.

    def state(self, key: str) -> set[int]:
        return self.world.visible(key, self.writes, self.floor)

    def may_coordinate(self, key: str) -> bool:  # 8
        horizons = [entry.horizon for entry in self.entries(key, STRICT)]
        choose = min if self.off == "lowest-horizon" else max
        return (self in self.world.owners and bool(horizons)
                and (self.horizon >= choose(horizons) or self.off == "no-horizon"))

    def write(self, key: str, is_expiry: bool = False) -> None:
        world = self.world
        is_exempt = self.off == ("closed-expires" if is_expiry else "closed-writes")
        if self.entries(key, STRICT) or self.entries(key, CLOSED) and not is_exempt:  # 3
            return
        self.highest_used = max(self.highest_used, self.actor)
        write = Write(self.actor, world.unique(), key, frozenset(self.state(key)), not is_expiry)
        for owner in world.owners:
            if owner is self:
                self.on_put(write)
            elif is_expiry or world.chance(0.6):  # expire-3
                world.send("put", owner.on_put, write)
            else:
                world.send("put", world.random.choice(world.members).on_hint, owner, write)

    def on_put(self, write: Write) -> None:
        if write.actor > self.world.retired or self.off == "late-write":  # 6, horizon-4
            self.writes.add(write)

    def on_hint(self, owner: "Member", write: Write) -> None:
        if write.actor > self.called:  # horizon-1
            self.hints.append((owner, write))

    def hand_off(self) -> None:
        """A hint is deleted only after the owner has acknowledged it, so this is one step."""
        if self.hints:
            owner, write = self.hints.pop(0)
            if self.off == "hints-left":
                owner.writes.add(write)
            owner.on_put(write)

    def exchange(self, other: "Member") -> None:
        """Any member can pass on its watermarks, for example with its answer to a read (floors-2)."""
        self.floor |= other.floor
        if self in self.world.owners:
            self.writes |= other.writes
            self.horizon = max(self.horizon, other.horizon)

    # Flushing (rule 9).

    def flush_digest(self) -> Digest:
        return tuple((pattern, self.off == "flush-of-ids" or entry.version)
                     for pattern, entry in self.table.items() if entry.phase != OFF)

    def run_flush(self) -> Iterator[None]:
        """Anything may happen where it yields."""
        world, digest = self.world, self.flush_digest()
        if self.entries("a", CLOSED) and self.off != "closed-flushes":  # every pattern matches that key
            return
        for key in [key for key in "ab" if self.entries(key, STRICT) and self.off != "undeleted"]:
            coordinator = world.random.choice(world.owners)
            if not coordinator.may_coordinate(key):
                return
            world.deleted |= coordinator.state(key)
            yield
        floor: set[Write] = set()
        for member in world.members:  # flush-1
            floor |= member.writes | {write for _, write in member.hints}
        yield
        digest = self.flush_digest() if self.off == "late-digest" else digest
        self.on_floor(floor, self.flush_digest() if self.off == "sender-unchecked" else digest)
        for member in world.members:
            if member is not self:
                world.send("floor", member.on_floor, floor, digest)

    def on_floor(self, floor: set[Write], digest: Digest) -> None:
        if digest == self.flush_digest() or self.off == "unchecked":
            self.floor |= floor


class World:
    def __init__(self, seed: int, canary: str) -> None:
        self.random, self.canary = random.Random(seed), canary
        pick = self.random.choice
        self.now = self.serial = self.retired = 0
        self.unknowing, self.saving = pick((0, 0, 0.6)), pick((1, 1, 0.7, 0.3))
        self.loss = {kind: pick((0, 0, 0.4)) for kind in ("entry", "report", "put", "floor")}
        self.slow = {kind: pick((0, 0.1, 0.6)) for kind in self.loss}
        self.patterns = pick((["*"], ["*"], ["a*"], list(PATTERNS)))
        self.wire: dict[int, list[Callable[[], object]]] = {}
        self.log: list[tuple[int, str, tuple[object, ...]]] = []
        self.turned_off = dict.fromkeys(PATTERNS, 0)
        self.promised: dict[tuple[str, int], dict[str, set[int]]] = {}  # by pattern and version, the states at its OK
        self.deleted: set[int] = set()  # by strict commands, on which all coordinators agree
        self.members = [Member(self, name) for name in range(3)]
        self.owners = self.members[:2]
        self.hold = ""
        self.held: list[Callable[[], object]] = []
        self.actions = ["gossip"] * 10 + ["save"] * 2 + ["close", "hand_off", "prune", "prune"]
        for action in ("write", "write", "expire", "flush", "flush", "restart", "time_out", "turn_off", "close",
                       "exchange", "join", "know"):
            self.actions += [action] * pick((0, 0, 1, 2))

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def unique(self) -> int:
        self.serial += 1
        return self.serial

    def send(self, kind: str, handler: Callable[..., object], *arguments: object) -> None:
        if kind == self.hold:
            return self.held.append(partial(handler, *arguments))
        for _ in range(0 if self.chance(self.loss[kind]) else 1 + self.chance(0.1)):
            delay = self.random.randrange(1, 200 if self.chance(self.slow[kind]) else 4)
            self.wire.setdefault(self.now + delay, []).append(partial(handler, *arguments))

    def leave_hint(self, holder: Member, owner: Member) -> None:
        """The write of a former member that had a high actor number."""
        holder.hints.append((owner, Write(5 * YEAR, self.unique(), "a", frozenset(), True)))

    def visible(self, key: str, writes: set[Write], floor: set[Write]) -> set[int]:
        own = [write for write in writes if write.key == key]
        gone = self.deleted.union(*(write.replaces for write in own))
        return {write.serial for write in own if write.has_value and write not in floor} - gone

    def prune(self) -> None:  # 6
        """Completes the round up to the number that all members are done with (horizon-2, horizon-5)."""
        hints = [write for member in self.members for _, write in member.hints if self.canary != "hints-left"]
        number = min([member.called for member in self.members] + [write.actor - 1 for write in hints])
        if number <= self.retired:
            return
        self.retired = number
        for owner in self.owners:
            owner.horizon = number
            for other in self.owners if self.canary == "owners-watermarks" else self.members:
                owner.floor |= other.floor
                owner.writes |= {w for w in other.writes if w.actor <= number or self.canary != "retired-only"}

    def on_ok(self, pattern: str, version: int) -> None:
        stats["OKs"] += 1
        stats["OKs after an off"] += version > 2
        writes = {write for owner in self.owners for write in owner.writes}
        floor = {write for owner in self.owners for write in owner.floor}
        states = {key: self.visible(key, writes, floor) for key in PATTERNS[pattern]}
        self.promised.setdefault((pattern, version), states)
        self.log.append((self.now, "OK", (pattern, version)))

    def check(self) -> None:
        for (pattern, version), states in self.promised.items():
            for key in states if self.turned_off[pattern] < version else ():
                assert all(member.entries(key, STRICT) for member in self.members), "strict"
                seen = [owner.state(key) for owner in self.owners if owner.may_coordinate(key)]
                assert all(state == seen[0] for state in seen), "agreed"
                assert all(state == states[key] - self.deleted for state in seen), "frozen"

    def act(self, action: str, member: Member, pattern: str = "*", key: str = "a") -> None:
        self.log.append((self.now, action, (member.name, pattern, key)))
        match action:
            case "close" | "turn_off" | "time_out":
                getattr(member, action)(pattern)
            case "write" | "expire":
                member.write(key, is_expiry=action == "expire")
            case "flush":
                member.flush = member.flush or member.run_flush()
                if next(member.flush, True):
                    member.flush = None
            case "exchange":
                member.exchange(self.random.choice(self.members))
            case "join":
                self.owners = self.members if self.chance(0.1) else self.owners
            case "know" | "forget":
                member.new_actor(knows=action == "know")
            case "gossip":
                member.gossip([other for other in self.members if other is not member])
            case "prune":
                self.prune()
            case _:
                getattr(member, action)()

    def drain(self) -> None:
        while self.wire:
            for deliver in self.wire.pop(min(self.wire)):
                deliver()
        self.check()

    def spread(self, members: list[Member]) -> None:
        for member in members * 3:
            member.gossip([other for other in members if other is not member])
            self.drain()
            member.look()

    def play(self, script: str) -> None:
        self.loss, self.unknowing, self.saving = dict.fromkeys(self.loss, 0), 0, 1
        for member in self.members:
            member.restart()
        for self.now, step in enumerate(script.split(", "), 1):
            match step.split():
                case "spread", names:
                    self.spread([self.members[int(name)] for name in names])
                case ["finish"]:
                    for member in self.members * 2:
                        self.spread(self.members)
                        member.hand_off()
                        self.prune()
                case "hold", kind:
                    self.hold = kind
                case ["pass"]:
                    self.hold = ""
                case ["release"]:
                    self.wire[self.now], self.held = self.held, []
                case ["lazy" | "eager"]:
                    self.saving = step == "eager"
                case ["former"]:
                    self.leave_hint(self.members[2], self.members[0])
                case name, action:
                    self.act(action, self.members[int(name)])
            self.drain()

    def run(self) -> None:
        pick, begin = self.random.choice, self.random.randrange(60)
        rare = pick((0.1, 0.3, 1))
        if self.chance(0.3):
            self.leave_hint(pick(self.members), pick(self.owners))
        for self.now in range(1, 400):
            action, member, pattern, key = pick(self.actions), pick(self.members), pick(self.patterns), pick("aab")
            is_skipped = (action == "close" and self.now < begin
                          or action in ("restart", "time_out", "turn_off") and not self.chance(rare))
            if not is_skipped:
                self.act(action, member, pattern, key)
            for deliver in self.wire.pop(self.now, ()):
                deliver()
            member.look()
            self.check()


def first_failure(canary: str, seeds: range, script: str = "") -> tuple[str, World | None]:
    for seed in seeds:
        world = World(seed, canary)
        try:
            world.play(script) if script else world.run()
        except AssertionError as wrong:
            return f": {wrong} in {'scripted' if script else 'random'} run {seed}", world
    return "", None


def main(args: list[str]) -> bool:
    if args and args[0] in CANARIES | SPARE:
        wrong, world = first_failure(args[0], range(int(args[1]) if args[1:] else 0, 100000))
        for time, action, details in world.log if world else ():
            print(f"{time:3} {action}", *details)
        print((CANARIES | SPARE)[args[0]] + wrong)
        return not wrong
    failed, runs = 0, int(args[0]) if args else 200
    for canary in ("", *CANARIES):
        wrong, _ = first_failure(canary, range(3000 if canary else runs), SCRIPTS.get(canary, ""))
        for script in () if canary else SCRIPTS.values():
            wrong = wrong or first_failure("", range(30), script)[0]
        failed += bool(wrong) != bool(canary)
        print(f"{'ok' if bool(wrong) == bool(canary) else 'not ok'} - {canary or f'all rules {dict(stats)}'}{wrong}",
              flush=True)
    print(f"{len(CANARIES) + 1 - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
