#!/usr/bin/env python3
"""Executable specification of how counters, hashes and sets merge and expire.

A key with elements is a collection of records. Each hash field, each set member, the shares of a counter and the
key's expiry are separate records under the key. Each has siblings and a context, and uses the same merge, strip and
fill operations as any key. Only the following rules are added.

  M1  A record is named (type, field). A write to a name replaces what its owner had under that name, using the
      owner's whole context. An add survives a remove that had not seen it.
  M2  The context of the key itself applies to all its records. SET and DEL write such a context. So does the first
      write to an absent or expired key, which removes any remains of that key.
  M3  A clock learns the dots of siblings from any source. Replicas therefore receive whole writes and whole keys,
      never parts. For the same reason a share, which is sent with other writes, has its own dot. A sum has no dot,
      so an exchange periodically compares records even when the clocks are equal.
  C1  A share is a value that keeps its dot for its lifetime. Only the actor that created it increments it, and stores
      the new sum with the same dot. The later sum wins. The value of a counter is the string that was SET, or 0, plus
      the sum of its shares.
  C2  A write that resets a counter records on each share the sum that it saw. A share contributes its sum minus the
      latest sum that a reset saw.
  C3  A fully reset share is hidden. Its holder removes it once the reset is on the holder's disk.
  C4  After a restart, the horizon eventually covers the old actors of a store. The store's new actor then holds their
      shares as well. With its next increment it moves their contributions into its own share. It removes them once
      the horizon covers the actor that moved them. A share that a non-owner ("guest") creates names the owner that
      will hold it.
  C5  An idempotency token (ticket) is a dot. A client that retries an increment sends the same token. An owner whose
      clock contains the dot replies that the increment was counted. Only the token's actor can apply the increment.
      All others refuse it.
  T1  The type of a key is that of the record that was written last. Records of other types are hidden, and the next
      write that has seen them removes them.
  E1  The expiry of a key is also a record, and the latest one wins. It does not apply after a later SET. (This model
      stores the expiry of a string there as well; expiry.py gives it a separate register.)

The model has one partition, three owners and up to two guests. Random schedules of commands include network
partitions, crashes that lose unsynced writes, new actors ("pens"), lost, delayed and duplicated messages, hints,
repairs, exchanges and horizons. A horizon is a set of actors here; bounded_clock.py has its rules. Five percent of the
schedules are directed. An oracle knows what each command had really seen, computes the expected result, and checks:

  view      A node shows the expected result whenever it knows the complete past of all its writes, and at the end.
  lost      Every write that was on a disk is still known.
  converge  All owners have the same records.
  shares    After all old shares are folded, a counter has at most two shares per owner.
  grows     After everything is deleted, no record, context or expiry remains.

paging.py extends the model to keys that are too large to be loaded whole.

    python3 merging.py [runs] [first_seed]        test the rules with random schedules
    python3 merging.py --canaries [runs]          disable one rule at a time
"""
import random
import sys
from typing import Any, Callable, Iterable

sys.dont_write_bytecode = True
sys.path.append(__file__.rpartition("/")[0] or ".")
from partition_clock import NOTHING, Clock, context, covers, join  # noqa: E402

CANARIES = {
    "thin-write": "M1: a write to a name says only which dots it replaced",
    "remove-wins": "M1: a member that is there is not written again by SADD",
    "left-behind": "M2: the first write to a key that is not there leaves what is left of it",
    "part-repairs": "M3: a repair gives the one field that was read",
    "clocks-alone": "M3: an exchange looks no further if clocks are equal",
    "new-dots": "C1: each increment replaces its share by a new dot",
    "reset-kills": "C2: a reset removes all shares that it saw",
    "own-removed": "C2: a reset removes the share of the owner that drew its dot",
    "reset-forgets": "C2: a reset leaves the shares of others as they are",
    "kept-share": "C3: nobody removes a share that was reset whole",
    "anyone-removes": "C3: anyone removes a share that was reset whole",
    "removed-early": "C3: its holder removes it before the reset is on its disk",
    "fold-at-once": "C4: a store's new pen holds its old shares before the horizon is over them",
    "fold-kills": "C4: a folded share is removed in the same write",
    "unmet": "C4: it is removed by the next increment",
    "never-folded": "C4: old shares stay",
    "ticket-again": "C5: the pen of a ticket does not ask its clock",
    "ticket-anywhere": "C5: any owner counts an increment that it has not seen",
    "end-stays": "E1: the end is no record: a reset does not see it, and only a later one replaces it",
    "hidden-stay": "T1: a write leaves hidden records of other types",
}
broken: str | None = None  # the canary that this run leaves out

LATE = 10
TEXT, END = ("text", ""), ("end", "")
ALL = None  # names that a reset removes

# ------------------------------------------------------------------- lattice
# A key's state is (records {name: (siblings, context)}, context of the key), filled. A sibling is
# dot -> ("value", time, data) or ("share", holder, sum, seen); sum is (time, amount, the pen that
# wrote it), seen is (time, amount).
Name = tuple[Any, str]
Pen = tuple[str, int]
Dot = tuple[Pen, int]
Sibling = tuple[Any, ...]
Siblings = dict[Dot, Sibling]
Record = tuple[Siblings, Any]
State = tuple[dict[Name, Record], Any]
Message = tuple[str, State, Any, int]  # key, state, the dot of a write, commands
Named = dict[Name, Any]


def later(v: Sibling, w: Sibling) -> Sibling:
    """One dot on both sides."""
    return ("share", v[1], max(v[2], w[2]), max(v[3], w[3])) if v[0] == "share" else v


def merge_record(a: Record, b: Record) -> Record:
    (sa, ca), (sb, cb) = a, b
    keep = {d: later(v, sb.get(d, v)) for d, v in sa.items() if d in sb or not covers(cb, d)}
    keep.update({d: v for d, v in sb.items() if d not in sa and not covers(ca, d)})
    return keep, join(ca, cb)


def record(state: State, name: Name) -> Record:
    return state[0].get(name, ({}, state[1]))


def merge(a: State, b: State) -> State:
    records = {n: merge_record(record(a, n), record(b, n)) for n in sorted({*a[0], *b[0]})}
    return records, join(a[1], b[1])


EMPTY: State = ({}, NOTHING)


def worth(share: Sibling) -> int:
    return int(share[2][1] - share[3][1])


def whole(share: Sibling) -> bool:
    """Every increment in it was seen by a reset."""
    return bool(share[3][0] >= share[2][0])


def look(state: State) -> tuple[Named, Named]:
    """Of each name the latest value, and what its shares are worth."""
    values: Named = {}
    counts = {}
    for name, (siblings, _) in state[0].items():
        for s in siblings.values():
            if s[0] == "value":
                values[name] = max(values.get(name, s[1:]), s[1:])
        shares = [s for s in siblings.values() if s[0] == "share"]
        if not all(map(whole, shares)):
            counts[name] = max(s[2][0] for s in shares if not whole(s)), sum(map(worth, shares))
    return values, counts


def show(values: Named, counts: Named, now: int) -> Any:
    """What a client sees: None, or (type, end, {name: value})."""
    at = {n: max(values.get(n, (0,))[0], counts.get(n, (0,))[0]) for n in {*values, *counts} - {END}}
    if not at:
        return None
    kind = max(at, key=lambda n: (at[n], n))[0]
    time, end = values.get(END, (0, None))
    if kind == "text" and values.get(TEXT, (0,))[0] > time:
        end = None  # a later SET
    if end is not None and end <= now:
        return None
    out = {}
    for name in at:
        if name[0] == kind:
            data = values.get(name, (0, 0))[1]
            out[name] = data if isinstance(data, str) else data + counts.get(name, (0, 0))[1]
    return kind, end, out


# --------------------------------------------------------------------- nodes


class Node:
    old: list[Pen]
    last: int
    under: frozenset[Pen] = frozenset()

    def __init__(self, name: str, world: "World") -> None:
        self.name, self.world, self.side = name, world, 0
        self.skew = world.rng.randint(0, 5)
        self.old, self.last = [], 0
        self.begin()

    def begin(self) -> None:
        """A run begins, with a pen of its own."""
        self.pen, self.counter = (self.name, len(self.old)), 0
        self.world.drawn[self.pen] = 0

    def crash(self) -> None:
        self.old.append(self.pen)
        self.begin()

    def draw(self) -> Dot:
        self.counter += 1
        self.world.drawn[self.pen] = self.counter
        return self.pen, self.counter

    def tick(self, state: State) -> int:
        """Hybrid time, above all that this key shows; no two nodes have the same."""
        above = self.last
        for siblings, _ in state[0].values():
            for s in siblings.values():
                above = max(above, s[1] if s[0] == "value" else max(s[2][0], s[3][0]))
        self.last = max(self.world.now + self.skew, above // 8 + 1) * 8 + self.world.order.index(self.name)
        return self.last

    def holds(self, dot: Any, share: Sibling) -> Any:
        return dot[0] == self.pen

    def folded(self, dot: Any, share: Sibling) -> bool:
        return False

    def count(self, siblings: Siblings, opens: Dot, time: int, amount: Any) -> Record:
        """C1, C4. An increment as it travels: the shares that this pen holds, without their notes."""
        mine = {d: s for d, s in siblings.items() if s[0] == "share" and self.holds(d, s)}
        own = next((d for d in mine if d[0] == self.pen), opens)
        total = mine[own][2][1] if own in mine else 0
        out: Siblings = {}
        dots = [own]
        for d, s in mine.items():
            if d == own or broken == "never-folded" or whole(s):
                continue
            dots.append(d)
            total += worth(s)
            if not self.folded(d, s):
                out[d] = ("share", s[1], (time, s[3][1], self.pen) if worth(s) else s[2], (0, 0))
        own = opens if broken == "new-dots" else own
        holder = self.name if self in self.world.owners else self.world.owners[0].name
        out[own] = ("share", holder, (time, total + amount, self.pen), (0, 0))
        return out, context(cloud=[own, *dots])

    def cut(self, siblings: Siblings) -> Siblings:
        """What a reset leaves of a record: its shares, and the sums that it saw (C2)."""
        return {d: s if broken == "reset-forgets" else ("share", s[1], s[2], max(s[3], s[2][:2]))
                for d, s in siblings.items() if s[0] == "share" and broken != "reset-kills" and not (
                    broken == "own-removed" and self.holds(d, s))}


class Owner(Node):
    """A replica, as in partition_clock.py. `known` is the oracle's: what it truly has of each key."""
    store: dict[str, State]
    known: dict[str, int]
    met: dict[str, frozenset[Pen]]
    base: Any
    written: set[str]

    def __init__(self, name: str, world: "World") -> None:
        self.clock, self.store, self.known, self.under = Clock(), {}, {}, frozenset()
        super().__init__(name, world)
        self.sync()

    def begin(self) -> None:
        super().begin()
        self.met = {}   # owner -> pens that were done when an exchange with it began
        self.base, self.written = None, set()  # since an exchange began

    def sync(self) -> None:
        clock = Clock()
        clock.union(self.clock)
        self.synced = clock, dict(self.store), dict(self.known), self.under
        for key, ids in self.known.items():
            self.world.durable[key] = self.world.durable.get(key, 0) | ids

    def crash(self) -> None:
        self.clock, self.store, self.known, self.under = self.synced
        super().crash()
        self.sync()

    def seen(self) -> Any:
        if self.base is None:
            self.base = context(self.clock.base())
        return self.base

    def add(self, dot: Any) -> None:
        self.clock.add(dot)
        self.base = None

    def state(self, key: str) -> State:
        records, ctx = self.store.get(key, EMPTY)
        ctx = join(ctx, self.seen())
        return {n: (s, join(join(c, ctx), context(cloud=s))) for n, (s, c) in records.items()}, ctx

    def strip(self, ctx: Any, siblings: Any = ()) -> Any:
        base = self.seen()[0]
        return ({a: n for a, n in ctx[0].items() if n > base.get(a, 0)},
                frozenset(d for d in ctx[1] if d[1] > base.get(d[0], 0) and d not in siblings))

    def write(self, key: str, state: State) -> None:
        self.written.add(key)
        left = self.strip(state[1])
        records = {n: (s, self.strip(c, s)) for n, (s, c) in state[0].items()}
        records = {n: (s, c) for n, (s, c) in records.items() if s or c not in (NOTHING, left)}
        if records or left != NOTHING:
            self.store[key] = (records, left)
        else:
            self.store.pop(key, None)

    def receive(self, message: Message) -> None:
        """A write with its dot, or without one a repair or a state that an exchange sends."""
        key, state, dot, ids = message
        if dot and dot[0] in self.world.done:
            return  # it is here, or too late: bounded_clock.py, H4
        merged = merge(self.state(key), state)
        if dot:
            self.add(dot)
        for d in self.learned(state):
            self.add(d)
        self.write(key, merged)
        self.known[key] = self.known.get(key, 0) | ids

    def learned(self, state: State) -> list[Dot]:
        """M3."""
        return [d for siblings, _ in state[0].values() for d in siblings]

    def learn(self, clock: Clock, known: Any) -> None:
        self.clock.union(clock)
        self.base = None
        for key, ids in known.items():
            self.known[key] = self.known.get(key, 0) | ids
        for key in list(self.store):
            self.write(key, self.state(key))

    # -- C4
    def holds(self, dot: Any, share: Sibling) -> Any:
        return dot[0] == self.pen or share[1] == self.name and (
            broken == "fold-at-once" or {dot[0], *self.old} <= self.under)

    def folded(self, dot: Any, share: Sibling) -> bool:
        """It is worth nothing, and the horizon is over who wrote that."""
        return broken == "fold-kills" or worth(share) == 0 and (broken == "unmet" or share[2][2] in self.under)

    def raise_horizon(self) -> None:
        others = [self.met.get(o.name, frozenset()) for o in self.world.owners if o is not self]
        self.under |= frozenset.intersection(*others)
        for pen in self.under:
            self.clock.seen[pen] = set(range(1, self.world.drawn[pen] + 1))
        self.base = None
        for key in list(self.store):
            self.write(key, self.state(key))


class Guest(Node):
    """Stands in for owners: keeps each write as it travelled, for each owner that it is owed to."""

    def __init__(self, name: str, world: "World") -> None:
        self.hints: list[tuple[Owner, Message]] = []  # (owner, message)
        super().__init__(name, world)

    def keep(self, owner: Owner, message: Message) -> None:
        if message[2][0] in self.world.done:
            return
        self.hints.append((owner, message))
        self.world.durable[message[0]] = self.world.durable.get(message[0], 0) | message[3]

    def state(self, key: str) -> State:
        out = EMPTY
        for _, (of, state, _, _) in self.hints:
            if of == key:
                out = merge(out, state)
        return out

    @property
    def known(self) -> dict[str, int]:
        out: dict[str, int] = {}
        for _, (key, _, _, ids) in self.hints:
            out[key] = out.get(key, 0) | ids
        return out

    def drain(self, owner: Owner, but: Iterable[Pen] = ()) -> None:
        for hint in [h for h in self.hints if h[0] is owner and h[1][2][0] not in but]:
            owner.receive(hint[1])
            owner.sync()
            self.hints.remove(hint)


def exchange(a: Owner, b: Owner, between: Callable[[], object] = lambda: None) -> None:
    """Complete, both ways. `between` lets other events in while it runs."""
    done, sides = a.world.done, ((a, b), (b, a))
    copies = []
    for x in (a, b):
        clock = Clock()
        clock.union(x.clock)
        copies.append((clock, dict(x.known)))
    if broken != "clocks-alone" or a.clock.seen != b.clock.seen:
        a.written, b.written = set(), set()
        for key in sorted(k for k in {*a.store, *b.store} if a.store.get(k) != b.store.get(k)):
            b.receive((key, a.state(key), None, a.known.get(key, 0)))
            between()
            a.receive((key, b.state(key), None, b.known.get(key, 0)))
        for key in sorted(a.written | b.written):  # is offered again, whatever the sums say
            b.receive((key, a.state(key), None, a.known.get(key, 0)))
            a.receive((key, b.state(key), None, b.known.get(key, 0)))
    b.learn(*copies[0])
    a.learn(*copies[1])
    for x, y in sides:
        y.sync()
    for x, y in sides:
        x.met[y.name] = done
        x.raise_horizon()


# --------------------------------------------------------- attack and oracle

KIND = {"set": "text", "incr": "text", "hset": "hash", "hdel": "hash", "hincr": "hash",
        "sadd": "set", "srem": "set"}
VERBS = "set incr incr incr hset hset hdel hincr hincr sadd sadd srem del expire persist ticket".split()


class World:
    now: int
    order: str
    drawn: dict[Pen, int]
    durable: dict[str, int]
    done: frozenset[Pen]
    owners: list[Owner]
    net: list[tuple[Owner, Message]]
    commands: list[tuple[Any, ...]]
    inside: dict[tuple[Dot, int], int]
    tickets: list[tuple[str, Dot, int]]
    errors: list[str]
    to: list[Owner] | None

    def __init__(self, seed: int) -> None:
        self.rng = rng = random.Random(seed)
        self.now, self.order = 1000, "ABCGH"
        self.drawn, self.durable, self.done = {}, {}, frozenset()
        self.owners = [Owner(n, self) for n in "ABC"]
        self.guests = [Guest(n, self) for n in "GH"[:rng.choice([0, 1, 1, 2])]]
        self.nodes: list[Node] = [*self.owners, *self.guests]
        self.on = {f: rng.random() < 0.6 for f in "crash split late loss end mixed horizon".split()}
        self.fields, self.syncs = rng.choice(["f", "fg", "fg"]), rng.choice([0.2, 0.6, 0.9])
        self.keys = [f"k{i}" for i in range(rng.choice([1, 1, 2, 3]))]
        one = rng.choice(["text", "hash", "set"])
        self.verbs = [v for v in VERBS if self.on["mixed"] or KIND.get(v, one) == one]
        self.net = []       # (owner, message)
        self.commands = []  # (time, adds {name: data}, counts {name: amount}, resets, past, ticket)
        self.inside = {}    # (share, time of its sum) -> the increments in it
        self.tickets = []
        self.errors = []
        self.to = None      # a story says who gets a write

    def near(self, node: Any, nodes: list[Any]) -> list[Any]:
        return [n for n in nodes if n.side == node.side]

    # -- what is true
    def gone(self, known: Any, name: Name) -> int:
        """What these writes had seen of a name, and what writes that they saw had, though those be lost."""
        out = 0
        while known:
            i = known.bit_length() - 1
            known ^= 1 << i
            if self.commands[i][3] is ALL or name in self.commands[i][3]:
                out, known = out | self.commands[i][4], known | self.commands[i][4]
        return out

    def truth(self, key: str, known: Any) -> Any:
        ids = [i for i in range(len(self.commands)) if known >> i & 1]
        names = {n for i in ids for n in (*self.commands[i][1], *self.commands[i][2])}
        gone = {n: self.gone(known, n) for n in names}
        values: Named = {}
        counts: Named = {}
        tickets: set[Dot] = set()
        for i in ids:
            time, adds, amounts, _, _, ticket = self.commands[i]
            for name, data in adds.items():
                if not gone[name] >> i & 1:
                    values[name] = max(values.get(name, (time, data)), (time, data))
            for name, n in amounts.items():
                if not gone[name] >> i & 1 and ticket not in tickets:
                    at, amount = counts.get(name, (0, 0))
                    counts[name] = max(at, time), amount + n
            tickets |= {ticket} - {None}
        return show(values, counts, self.now)

    def check(self, node: Any, key: str, final: bool = False) -> None:
        known, past = node.known.get(key, 0), 0
        for i in range(len(self.commands)):
            if known >> i & 1:
                past |= self.commands[i][4]
        if final or not past & ~known:
            found, true = show(*look(node.state(key)), self.now), self.truth(key, known)
            if found != true:
                self.errors.append(f"view {node.name} {key} {found} is {true}")

    # -- clients
    def client(self, verb: Any = None, key: Any = None, node: Any = None, amount: Any = None) -> None:
        rng = self.rng
        verb, key = verb or rng.choice(self.verbs), key or rng.choice(self.keys)
        if node is None:
            node = rng.choice(self.nodes)
            owners = self.near(node, self.owners)
            node = rng.choice(owners) if owners else node
        if verb == "ticket":
            return self.ticket(node, key)
        self.now += 1
        self.check(node, key)
        field = rng.choice(self.fields) if KIND.get(verb) in ("hash", "set") else ""
        data = rng.choice([0, 10, 40, "abc"] if verb != "set" else [0, 41, 7, 100, "abc"])
        self.command(node, key, verb, (KIND.get(verb), field), data, amount or rng.choice([1, 1, 2, 5, -1]))

    def command(self, node: Any, key: str, verb: Any, name: Name, data: Any, amount: Any, dot: Any = None) -> None:
        state = node.state(key)
        shown = show(*look(state), self.now)
        nothing: Named = {}
        kind, _, there = shown or (None, None, nothing)
        adds, counts = {}, {}
        if verb == "reap":
            if look(state)[0].get(END, (0, self.now))[1] > self.now - LATE:
                return
        elif verb in ("del", "expire", "persist", "hdel", "srem"):
            if shown is None or name[0] and name not in there:
                return
        elif verb != "set" and kind not in (None, name[0]) or (
                verb in ("incr", "hincr") and isinstance(there.get(name), str)):
            return  # WRONGTYPE, or no number
        time = node.tick(state)
        if verb in ("set", "hset", "sadd"):
            adds[name] = data if verb != "sadd" else ""
            if verb != "set" and self.rng.random() < 0.3:  # HSET k f 1 g 1: one write
                adds.update({(name[0], f): adds[name] for f in self.fields})
        elif verb == "expire":
            adds[END] = self.now + self.rng.choice([5, 30, 1000])
        elif verb in ("incr", "hincr"):
            counts[name] = amount
        hidden = {n for n in state[0] if kind and n[0] not in (kind, "end")} - {name}
        if verb in ("set", "del", "reap") or verb in ("hdel", "srem") and len(there) == 1 or (
                shown is None and any(siblings for siblings, _ in state[0].values())):
            resets: Any = ALL
        else:
            resets = hidden | {"expire": {END}, "persist": {END}, "hdel": {name}, "srem": {name}}.get(
                verb, set(adds))
        # To the oracle each reset, add and increment is an event of its own: they may part.
        dot, ids, before = dot or node.draw(), 0, node.known.get(key, 0)
        if resets is ALL or resets - set(adds):
            ids = self.note(time, {}, {}, resets, before)
        for n, data in adds.items():
            ids |= self.note(time, {n: data}, {}, {n}, before | ids)
        more = self.note(time, {}, counts, set(), before | ids, dot) if counts else 0
        if broken == "remove-wins" and verb == "sadd" and name in there:
            adds, resets = {}, set()
        if broken == "left-behind" and resets is ALL and shown is None and verb not in ("set", "reap"):
            resets = set(adds)
        if broken == "hidden-stay" and resets is not ALL:
            resets = resets - hidden
        message = self.delta(node, key, state, dot, time, adds, counts, resets, more, ids)
        self.send(node, message, ticket=not counts and verb != "reap")

    def note(self, time: int, adds: Named, counts: Named, resets: Any, past: int, ticket: Any = None) -> int:
        self.commands.append((time, adds, counts, resets, past, ticket))
        return 1 << len(self.commands) - 1

    def delta(self, node: Any, key: str, state: State, dot: Any, time: int, adds: Named, counts: Named,
              resets: Any, ids: int, more: int) -> Message:
        """The write as it travels: records that it changes, and the context in which it does."""
        own = context(cloud=[dot])
        ctx = join(state[1], own) if resets is ALL else NOTHING
        records = {}
        for name in sorted({*state[0], *adds, *counts} if resets is ALL else {*resets, *adds}):
            siblings, seen = record(state, name)
            if broken == "thin-write" and resets is not ALL:
                seen = context(cloud=siblings)
            kept = dict(siblings) if broken == "end-stays" and name == END else node.cut(siblings)
            records[name] = kept, join(seen, own)
        for name, data in adds.items():
            records[name][0][dot] = ("value", time, data)
        for name, amount in counts.items():
            first = records.get(name, ({}, NOTHING))
            had = merge_record(record(state, name), first)[0]
            has_own = any(d[0] == node.pen and s[0] == "share" for d, s in had.items())
            out, named = node.count(had, dot if has_own else node.draw(), time, amount)  # M3
            for d, s in had.items():
                ids |= self.inside[d, s[2][0]] if covers(named, d) else 0
            self.inside.update({(d, time): ids for d in out})
            records[name] = merge_record(first, (out, named))
        return key, (records, ctx), dot, ids | more

    def send(self, node: Any, message: Message, ticket: Any = False) -> None:
        rng = self.rng
        if self.to is not None:
            for owner in [node, *self.to]:
                owner.receive(message)
            return
        if node in self.owners and ticket and rng.random() < 0.3:
            self.net.append((node, message))  # who asked for the ticket sends the write to all owners
        elif node in self.owners:
            node.receive(message)
            if rng.random() < self.syncs:
                node.sync()
        for owner in self.owners:
            if owner is node:
                continue
            guests = self.near(node, self.guests)
            if node in self.guests:
                node.keep(owner, message)
            elif owner.side == node.side and rng.random() < 0.7:
                self.net.append((owner, message))
                if not self.on["late"] and rng.random() < 0.8:
                    self.deliver(-1)
            elif guests and rng.random() < 0.8:
                rng.choice(guests).keep(owner, message)

    def ticket(self, node: Any, key: str) -> None:
        """C5. A client sends an increment until it hears that it counted, to whom it likes."""
        if node not in self.owners:
            return
        if not self.tickets or self.rng.random() < 0.4:
            self.tickets.append((key, node.draw(), self.rng.choice([1, 10])))
        key, dot, amount = self.rng.choice(self.tickets[-3:])
        if dot[0] in node.under or node.clock.has(dot) and broken != "ticket-again":
            return
        if dot[0] == node.pen or broken == "ticket-anywhere":
            self.now += 1
            self.command(node, key, "incr", TEXT, None, amount, dot)

    # -- everything else
    def deliver(self, i: int | None = None) -> None:
        i = self.rng.randrange(len(self.net)) if i is None else i
        to, message = self.net[i]
        if self.rng.random() < 0.9:
            self.net.pop(i)
        if not (self.on["loss"] and self.rng.random() < 0.2):
            to.receive(message)
            if self.rng.random() < 0.5:
                to.sync()

    def tidy(self, owner: Owner) -> None:
        """C3. What was reset whole goes for good."""
        for key in list(owner.store):
            for name, (siblings, _) in owner.store[key][0].items():
                gone = [d for d, s in siblings.items() if s[0] == "share" and s[3][0] >= s[2][0]
                        and (owner.holds(d, s) or broken == "anyone-removes")]
                if gone and broken != "kept-share":
                    if broken != "removed-early":
                        owner.sync()
                    dot, me = owner.draw(), self.note(0, {}, {}, set(), owner.known.get(key, 0))
                    self.send(owner, (key, ({name: ({}, context(cloud=[dot, *gone]))}, NOTHING), dot, me))
                    break

    def reap(self, owner: Owner) -> None:
        """As expiry.py has it, E3: all owners are asked."""
        if len(self.near(owner, self.owners)) == 3:
            for key in self.keys:
                for o in self.owners:
                    if o is not owner and END in o.state(key)[0]:
                        owner.receive((key, o.state(key), None, o.known.get(key, 0)))
                self.command(owner, key, "reap", END, None, 0)

    def call_in(self) -> None:
        """All can hear each other. Old pens are laid down, and no guest keeps a write of theirs."""
        if len({n.side for n in self.nodes}) == 1:
            pens = [n.pen for n in self.nodes]
            for guest in self.guests:
                for owner in self.owners:
                    guest.drain(owner, pens)
            self.done |= {pen for pen in self.drawn if pen not in pens}

    def exchange(self, a: Owner, b: Owner, between: Callable[[], object] | None = None) -> None:
        exchange(a, b, between or (lambda: self.client() if self.rng.random() < 0.2 else None))

    def background(self) -> None:
        rng = self.rng
        a = rng.choice(self.owners)
        near = [b for b in self.owners if b is not a and a.side == b.side]
        kind = rng.random()
        if kind < 0.4 and near:
            self.exchange(a, rng.choice(near))
        elif kind < 0.55 and near:  # a read, and its repair
            b, key = rng.choice(near + self.near(a, self.guests)), rng.choice(self.keys)
            a.receive((key, b.state(key), None, b.known.get(key, 0)))
        elif kind < 0.7:
            for guest in self.near(a, self.guests):
                guest.drain(a)
        elif kind < 0.85:
            self.tidy(a)
        elif self.on["end"]:
            self.reap(a)

    # -- what chance finds too seldom
    def half_repaired(self) -> None:
        """HSET k f 1 g 1 reaches another owner by the repair of an HGET of f first."""
        (a, b, _), f, g = self.owners, ("hash", "f"), ("hash", "g")
        ids = self.note(1, {f: 1}, {}, {f}, 0) | self.note(1, {g: 1}, {}, {g}, 0)
        a.receive(self.delta(a, "k0", a.state("k0"), a.draw(), 1, {f: 1, g: 1}, {}, {f, g}, 0, ids))
        part: State = ({f: a.state("k0")[0][f]}, NOTHING)
        b.receive(("k0", part if broken == "part-repairs" else a.state("k0"), None, 0))

    def lost_between(self) -> None:
        """Of two writes to a field the others get only the second, a delete; the first is lost."""
        a, b, c = self.owners
        for verb, f, to in (("hset", "f", True), ("hset", "g", True), ("hset", "f", False), ("hdel", "f", True)):
            self.to = [b, c] if to else []
            self.command(a, "k0", verb, ("hash", f), 1, 0)
            if to and verb == "hset":
                a.sync()
        a.crash()

    def sum_without_its_dot(self) -> None:
        """An increment reaches another owner by a repair only, and who counted it loses it."""
        a, b, c = self.owners
        for reached in (2, 0):
            self.to = [b, c][:reached]
            a.sync()
            self.command(a, "k0", "incr", TEXT, None, 10)
        b.receive(("k0", a.state("k0"), None, a.known["k0"]))
        a.crash()

    def reset_lost(self) -> None:
        """An owner removes the share that his SET has reset, and loses the SET, which nobody else got."""
        a, b, c = self.owners
        self.to = [b, c]
        self.command(a, "k0", "incr", TEXT, None, 10)
        a.sync()
        self.to = []
        self.command(a, "k0", "set", TEXT, 0, 0)
        self.to = [b, c]
        self.tidy(a)
        a.crash()

    def folded_meanwhile(self) -> None:
        """While an owner folds its old share, another deletes the counter."""
        a, b, c = self.owners
        self.to = [b, c]
        self.command(a, "k0", "incr", TEXT, None, 10)
        a.sync()
        a.crash()
        self.call_in()
        self.heal()
        self.to = []
        self.command(c, "k0", "del", (None, ""), None, 0)
        self.command(a, "k0", "incr", TEXT, None, 1)
        self.command(a, "k0", "incr", TEXT, None, 1)

    def step(self) -> None:
        rng, kind = self.rng, self.rng.random()
        if kind < 0.5:
            self.client()
        elif kind < 0.68 and self.net:
            self.deliver()
        elif kind < 0.85:
            self.background()
        elif kind < 0.88 and self.on["end"]:
            self.now += rng.choice([5, 40])
        elif kind < 0.92 and self.on["split"]:
            for node in self.nodes:
                node.side = rng.choice([0, 0, 1])
        elif kind < 0.95 and self.on["crash"]:
            rng.choice(self.nodes).crash()
        elif kind < 0.98 and self.on["horizon"]:
            self.call_in()

    def heal(self, rounds: int = 2) -> None:
        for node in self.nodes:
            node.side = 0
        for _ in range(rounds):
            for guest in self.guests:
                for owner in self.owners:
                    guest.drain(owner)
            for i, a in enumerate(self.owners):
                for b in self.owners[:i]:
                    self.exchange(a, b, lambda: None)

    def audit(self) -> list[str]:
        while self.net:
            if self.rng.random() < 0.5:
                self.deliver(0)
            else:
                self.net.pop(0)
        self.heal()
        for key in self.keys:
            for owner in self.owners:
                self.check(owner, key, True)
                if self.durable.get(key, 0) & ~owner.known.get(key, 0):
                    self.errors.append(f"lost {owner.name} {key}")
                here, there = owner.store.get(key), self.owners[0].store.get(key)
                if here != there:
                    self.errors.append(f"converge {key} {here} {there}")
        if self.errors:
            return self.errors
        self.fold()
        self.end()
        return self.errors

    def settle(self) -> None:
        while self.net:
            self.net.pop(0)
        self.heal()

    def fold(self) -> None:
        """Some more increments, and each owner is left with one share, and one that it has emptied."""
        self.now += 10 ** 4  # or an end would reset them in the last round
        for _ in range(4):
            for node in self.nodes:
                node.crash()
            self.call_in()
            self.settle()
            for owner in self.owners:
                for key in self.keys:
                    self.client("incr", key, owner)
                    for f in "fg":
                        self.command(owner, key, "hincr", ("hash", f), None, 1)
            self.settle()
        for key in self.keys:
            self.check(self.owners[0], key, True)
            kind = (show(*look(self.owners[0].state(key)), self.now) or [None])[0]
            for name, (siblings, _) in self.owners[0].store.get(key, EMPTY)[0].items():
                shares = [s for s in siblings.values() if s[0] == "share" and not whole(s)]
                text = look(self.owners[0].state(key))[0].get(name, (0, 0))[1]
                if len(shares) > 6 and name[0] == kind and not isinstance(text, str):  # else nobody adds
                    self.errors.append(f"shares {key} {name} {len(shares)}")

    def end(self) -> None:
        self.to = self.owners[1:]
        for key in self.keys:
            self.command(self.owners[0], key, "del", (None, ""), None, 0)
        self.to = None
        self.now += 10 ** 4
        self.settle()
        for owner in self.owners:
            self.reap(owner)
        self.settle()
        for _ in range(3):
            for owner in self.owners:
                self.tidy(owner)
            self.settle()
        for owner in self.owners:
            owner.crash()
        self.call_in()
        self.settle()
        for owner in self.owners:
            if owner.store:
                self.errors.append(f"grows {owner.name} {owner.store}")


def run(seed: int, steps: int = 100) -> list[str]:
    world = World(seed)
    stories = {95: world.sum_without_its_dot, 96: world.reset_lost, 97: world.half_repaired, 98: world.lost_between,
               99: world.folded_meanwhile}
    if seed % 100 in stories:
        world.fields = ""
        stories[seed % 100]()
        world.to = None
    else:
        for _ in range(steps):
            world.step()
    return world.audit()


def attack(runs: int, first: int, schedule: Callable[[int], list[str]] = run) -> int:
    bad = 0
    for seed in range(first, first + runs):
        errors = schedule(seed)
        if errors:
            bad += 1
            if bad <= 10:
                print(f"seed {seed}: {'; '.join(errors[:3])}", flush=True)
    return bad


def report(schedule: Callable[[int], list[str]], runs: int, first: int) -> int:
    bad = attack(runs, first, schedule)
    print(f"{runs - bad} passed, {bad} failed")
    return 1 if bad else 0


def main(args: list[str]) -> int:
    global broken
    if args[:1] == ["--canaries"]:
        runs = int(args[1]) if len(args) > 1 else 5000
        missed = 0
        for broken, story in CANARIES.items():
            seed = next((seed for seed in range(runs) if run(seed)), None)
            missed += seed is None
            when = "NOT noticed" if seed is None else f"noticed in run {seed + 1}"
            sign = "" if seed is None else run(seed)[0].split()[0]
            print(f"{broken:16} {when:20} {sign:9} {story}", flush=True)
        print(f"{len(CANARIES) - missed} passed, {missed} failed")
        return 1 if missed else 0
    return report(run, int(args[0]) if args else 2000, int(args[1]) if len(args) > 1 else 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
