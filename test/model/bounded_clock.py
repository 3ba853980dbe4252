#!/usr/bin/env python3
"""Executable specification of version-vector pruning, for ONE partition.

Each start of a node creates a new actor (`Pen` in the code), so contexts would grow without limit. However, a retired
actor writes nothing more. The cluster therefore periodically retires all actors up to some number. Each member
switches to a new actor, delivers its hints for the old ones, and announces that it is done. If the owners then
complete pairwise exchanges while the membership stays the same, they have seen every write of those actors. From then
on one number, the HORIZON, replaces all their entries.

  H1 actors    A dot is (actor, counter). An actor is (number, node, random) and is new in every incarnation. Its
               number is above the number up to which its node is done. A node that has not heard from every member
               since it started adds a year to the number, because its disk may be an old copy. An owner of the
               partition assigns dots. The coordinator obtains one from an owner and sends the write to all owners
               itself. It uses its own actor only if no owner responds. A plain put also replaces all writes of its
               key to which its owner assigned dots earlier, and everything that those replace. It may therefore
               cover all dots of that owner's actor for that key with one counter, unless the owner's clock was reset
               after the actor was created.
  H2 contexts  A context is (horizon, vv, cloud). It covers every dot of an actor numbered up to the horizon, and the
               dots that it lists.
  H3 done      A member is done up to n when it uses no actor up to n, accepts no hint for such an actor, stores no
               such hint, and has no data of a partition that it does not own. It announces this. If it stores hints,
               it announces a number below that of the oldest actor in them.
  H4 one view  Announcements and exchanges count together only if they belong to one view: the same ring, and the
               same incarnation of every member. An incarnation ends when the process ends or corruption is detected.
               A node that learns of a later incarnation under its own name starts a new one. Once all members were
               done up to n in one view, an owner accepts new dots of actors up to n only from an exchange with an
               owner.
  H5 horizon   An owner raises its horizon to n when, within one view, all members were done up to n and it has since
               completed an exchange with each other owner. Joining two clocks also joins their horizons.
  H6 touches   A value keeps its dot for its lifetime. Its last TTL update (touch) is stored with it, and the later
               update wins. A TTL update has its own dot and carries the value, unless H3 or H4 refuse that value. In
               that case the update alone is stored as a hint, even by an owner, until the owner has seen the value.
  H7 doubles   Two processes may run from one store, because a copy was started or restored. Writes that only one of
               them accepted are missing from the other, and no horizon may rise above them. Neither process
               therefore makes H3 announcements until an operator confirms that the other has ended. A store detects
               that it is a copy because its files are in a different location than when it was last opened. It also
               records its last incarnation that other nodes have heard of. A node that learns of a later incarnation
               under its name that is not its own has a double. The server has only this second check, so
               docs/backup.md forbids running a copy beside its original.
  H8 new ID    A process that starts from such a store gives it a new ID once it has completed an exchange with each
               other owner. Its start is the operator's confirmation, so a copy that still runs is like a replaced
               disk: writes that no other node has are lost. A process that was in sync before it learned of its
               double keeps the ID. H7 stays in force for the old ID.

Random schedules test these rules with: lost, delayed and duplicated messages; crashes that lose unsynced writes; lost
disks; stores restored from a copy; corrupt stores; clock skew; nodes that accept writes before they hear from any
other; doubles that are reached alternately; partition transfers; removed members; network partitions; unused dots;
TTL updates; old context tokens; and members that run the previous release. An oracle knows the TRUE causal past of
every write. After all faults are healed and the cluster is idle, it checks:

  lost       No write that a surviving disk held disappears, unless a write that took effect had seen it.
  zombie     No write is live if a later surviving write had seen it: no resurrection and no false sibling.
  converge   All owners hold the same siblings and TTL updates.
  empty      A deleted key leaves nothing and a live key stores no context, regardless of crashes.
  bound      Clocks contain only actors that are still in use.

    python3 bounded_clock.py [runs] [first_seed]      test the rules with random schedules
    python3 bounded_clock.py --canaries [runs]        disable one rule at a time; the oracle must detect each
    python3 bounded_clock.py --exhaustive [steps]     run every schedule of that length in very small clusters
    python3 bounded_clock.py --growth                 print the number of context entries after each restart

Sources: partition_clock.py (the lattice), expiry.py (TTL updates); Baquero, Almeida, Shoker, pure op-based
CRDTs (causal stability); Fraser, Practical lock-freedom (epochs); Goncalves et al., DottedDB.
"""
from __future__ import annotations

import random
import sys
from itertools import count, product
from typing import Any, Callable, Iterable, NamedTuple, cast

CANARIES = {
    "same-pen": "H1: a node that crashed signs on with its old pen",
    "deaf-pen": "H1: who has not heard of all members numbers its pen as if it had",
    "any-heard": "H1: to have heard one member is enough",
    "no-past": "H1: an owner remembers what he gave dots to, and not what that replaces",
    "one-number": "H1: an owner whose clock began anew names all of his pen's dots by one number",
    "hint-taken": "H3: a member that is done takes in hints for old pens",
    "hint-kept": "H3: a member says that it is done although it keeps hints for old pens",
    "whole-word": "H3: who keeps one hint for an old pen says nothing at all",
    "data-kept": "H3: a member says that it is done although it has data of others' partitions",
    "unsynced-word": "H3: a member says that it is done before its disk knows",
    "time-alone": "H3: pens are called in by the time alone, though it was once far ahead",
    "any-ring": "H4: words and exchanges count that were of different rings",
    "any-run": "H4: words and exchanges count although a member began a new run between them",
    "old-run": "H4: a member whose clock is slow begins a run that the others take for an earlier one",
    "late-write": "H4: a late message brings a new dot to an owner after all were done",
    "alone": "H5: an owner raises its horizon without having met the others since",
    "met-before": "H5: an exchange counts that began before all were done",
    "copy-speaks": "H7: who runs from a copy of a store says that it is done",
    "twin-speaks": "H7: who hears that another runs under its name says that it is done",
    "running-renames": "H8: a process takes a new ID although it was in sync before it learned of its double",
    "touch-brings": "H6: a touch brings its old value to an owner who has not seen it",
    "whole-touch": "H6: who is done keeps a touch for an owner with its old value",
    "first-end": "H6: of two ends of one value the one that is here stays",
    "early-join": "clocks are joined before the states are sent",
    "bare-delete": "a delete leaves nothing although its past is not wholly in the clock",
    "no-fill": "a replica answers without its clock's base",
}
broken: str | None = None  # the canary that this run leaves out

MARGIN = 8       # ten minutes
AHEAD = 10 ** 6  # a year

Pen = tuple[int, str, int]
Dot = tuple[Pen, int]
Context = tuple[int, dict[Pen, int], frozenset[Dot]]
Siblings = dict[Dot, tuple[int, int]]
State = tuple[Siblings, Context]
Delta = tuple[str, Siblings, Context, Any]
Token = tuple[Context, frozenset[int]]
Run = tuple[int, int]

fresh = count(1)  # stands for random bits
bit_of: dict[Dot, int] = {}  # dot -> a bit: the oracle's sets of dots


def anew() -> None:
    global fresh
    fresh = count(1)
    bit_of.clear()


# ---------------------------------------------------------------- causality


def context(horizon: int = 0, vv: dict[Pen, int] | None = None, cloud: Iterable[Dot] = ()) -> Context:
    """Normal form: nothing that the horizon covers, no cloud dot that vv covers or continues."""
    vv = {pen: n for pen, n in (vv or {}).items() if n and pen[0] > horizon}
    rest = set()
    for pen, n in sorted(cloud):
        if pen[0] > horizon and n == vv.get(pen, 0) + 1:
            vv[pen] = n
        elif pen[0] > horizon and n > vv.get(pen, 0):
            rest.add((pen, n))
    return horizon, vv, frozenset(rest)


NOTHING = context()
EMPTY: State = ({}, NOTHING)
UNREAD: Token = NOTHING, frozenset()  # a token


def join(a: Context, b: Context) -> Context:
    vv = dict(a[1])
    for pen, n in b[1].items():
        vv[pen] = max(vv.get(pen, 0), n)
    return context(max(a[0], b[0]), vv, a[2] | b[2])


def covers(ctx: Context, dot: Dot) -> bool:
    return dot[0][0] <= ctx[0] or dot[1] <= ctx[1].get(dot[0], 0) or dot in ctx[2]


def merge(a: State, b: State) -> State:
    """Join two filled states (siblings {dot: (last touch, value)}, ctx): a semilattice."""
    (sa, ca), (sb, cb) = a, b
    keep = {d: v if broken == "first-end" else max(v, sb.get(d, v)) for d, v in sa.items()
            if d in sb or not covers(cb, d)}
    keep.update({d: v for d, v in sb.items() if d not in sa and not covers(ca, d)})
    return keep, join(ca, cb)


def writes(siblings: Siblings) -> set[int]:
    """Those that made these values, and their last touches."""
    return {w for value in siblings.values() for w in value if w}


class Clock:
    """What an owner has seen of this partition: all up to the horizon, and of each later pen a set."""

    def __init__(self, horizon: int = 0, seen: dict[Pen, int] | None = None, truth: int = 0) -> None:
        self.horizon, self.seen = horizon, dict(seen or {})  # pen -> its counters, as bits
        self.truth = truth  # every dot that was really seen; only the oracle looks at it
        self.known: Context | None = None  # the base, once computed

    def copy(self) -> Clock:
        return Clock(self.horizon, self.seen, self.truth)

    def add(self, dot: Dot) -> None:
        self.truth |= bit_of.get(dot, 0)
        if dot[0][0] > self.horizon:
            self.seen[dot[0]] = self.seen.get(dot[0], 0) | 1 << dot[1] - 1
            self.known = None

    def has(self, dot: Dot) -> int:
        return dot[0][0] <= self.horizon or self.seen.get(dot[0], 0) >> dot[1] - 1 & 1

    def base(self) -> Context:
        """As a context: of each pen the largest n such that 1..n are all seen."""
        if self.known is None:
            base = {pen: ((c ^ c + 1) >> 1).bit_length() for pen, c in self.seen.items()}
            self.known = context(self.horizon, base)
        return self.known

    def rise(self, horizon: int) -> None:
        self.horizon = max(self.horizon, horizon)
        self.seen = {pen: c for pen, c in self.seen.items() if pen[0] > self.horizon}
        self.known = None

    def union(self, other: Clock) -> None:
        self.truth |= other.truth
        for pen, counters in other.seen.items():
            self.seen[pen] = self.seen.get(pen, 0) | counters
        self.rise(other.horizon)

    def includes(self, other: Clock) -> bool:
        return self.horizon >= other.horizon and not any(
            c & ~self.seen.get(pen, 0) for pen, c in other.seen.items() if pen[0] > self.horizon)


# ------------------------------------------------------------------ members


class Ring(NamedTuple):
    version: int
    members: tuple[str, ...]
    owners: tuple[str, ...]


class Word(NamedTuple):
    """`I am done up to this number`, said in a view."""
    stamp: int
    view: tuple[Any, ...]
    done: int


class Node:
    """A member. It may own the partition; it may keep hints for those who do; it may have a client."""

    DURABLE = "clock store hints done ring double last ident".split()

    side: int | None
    store: dict[str, State]
    hints: dict[tuple[str, Dot], Delta]
    pen: Pen | None
    met: dict[str, tuple[Any, int]]
    given: dict[str, dict[Dot, Context]]
    words: dict[str, Word]
    runs: dict[str, Run]

    def __init__(self, name: str, ring: Ring, world: World, old: bool = False) -> None:
        self.name, self.world, self.side = name, world, 0
        self.slow = world.rng.randint(-3, 3)  # how far its clock is behind
        self.old, self.starts = old, 0   # it runs the program from before
        self.disk = next(fresh)          # a lost disk comes back as another, with a later number
        self.clock, self.store = Clock(), {}
        self.last = 0, 0                 # the latest run of this store that another heard of
        self.hints = {}                  # (owner, dot) -> the write as it travelled
        self.double = False              # perhaps another process runs from the same data
        self.ident = next(fresh)         # the ID of the store, which its copies share
        self.done = 0                    # signs with no pen up to this number, takes no hint for one
        self.ring, self.pen = ring, None
        self.boot()
        self.sync()

    # -- the durable boundary
    def snapshot(self) -> dict[str, Any]:
        return {f: x.copy() if hasattr(x, "copy") else x for f in self.DURABLE for x in [getattr(self, f)]}

    def sync(self) -> None:
        self.synced = self.snapshot()

    def restore(self, state: dict[str, Any]) -> None:
        for f, x in state.items():
            setattr(self, f, x.copy() if hasattr(x, "copy") else x)
        self.boot()

    def boot(self) -> None:
        """The program starts. Frames to the one before are not taken."""
        self.life, self.starts = next(fresh), self.starts + 1
        self.shut, self.met, self.given, self.words, self.runs, self.heard = 0, {}, {}, {}, {}, {self.name}
        self.whole, self.was_in_sync = True, False
        self.begin()

    def begin(self, after: int = 0) -> None:
        """A run begins: with the program, after damage, and when a later run of this name was heard of."""
        self.runs[self.name] = self.run = max(after + 1, self.wall()), next(fresh)
        self.world.ident_of[self.run] = self.ident
        if broken == "same-pen" and self.pen:
            self.counter = self.clock.seen.get(self.pen, 0).bit_length()
        else:
            self.pen = None

    # -- H1
    def wall(self) -> int:
        return self.world.now - self.slow

    def draw(self) -> Dot:
        if self.pen is None or self.pen[0] <= self.done:
            number = self.starts if self.old else max(self.done + 1, self.wall())
            if not (self.old or self.heard.issuperset(self.ring.members) or broken == "deaf-pen"
                    or broken == "any-heard" and len(self.heard) > 1):
                number, self.world.alone = number + AHEAD, AHEAD
            self.pen, self.counter, self.whole = (number, self.name, next(fresh)), 0, True
        self.counter += 1
        return self.pen, self.counter

    def ticket(self, key: str, ctx: Context | None) -> tuple[Dot, Context]:
        """An owner gives out a dot. A plain put (no context) replaces what he holds, and all that he
        gave dots to before, as if that had come in this order."""
        given, dot = self.given.setdefault(key, {}), self.draw()
        if ctx is None:
            assert self.pen
            ctx = join(self.fill(key)[1], context(cloud=given))
            for past in given.values():
                ctx = join(ctx, past if broken != "no-past" else NOTHING)
            if self.whole or broken == "one-number":
                ctx = join(ctx, context(vv={self.pen: self.counter - 1}))
        given[dot] = ctx
        return dot, ctx

    # -- the partition: strip on write, fill on read
    def owns(self) -> bool:
        return self.name in self.ring.owners

    def has_data(self) -> bool:
        return bool(self.store or self.clock.seen or self.clock.horizon)

    def fill(self, key: str) -> State:
        siblings, ctx = self.store.get(key, EMPTY)
        if broken != "no-fill":
            ctx = join(ctx, self.clock.base())
        return dict(siblings), join(ctx, context(cloud=siblings))

    def write(self, key: str, siblings: Siblings, ctx: Context) -> None:
        base = self.clock.base()
        vv = {p: n for p, n in ctx[1].items() if p[0] > base[0] and n > base[1].get(p, 0)}
        cloud = [d for d in ctx[2] if not covers(base, d) and d not in siblings]
        ctx = context(ctx[0] if ctx[0] > base[0] else 0, vv, cloud)
        if siblings or ctx != NOTHING and broken != "bare-delete":
            self.store[key] = (siblings, ctx)
        else:
            self.store.pop(key, None)

    def restrip(self) -> None:
        for key, (siblings, ctx) in list(self.store.items()):
            self.write(key, siblings, ctx)

    def receive(self, delta: Delta, exchanged: bool = False) -> bool:
        """A write, a hint, a read repair, or a state that an exchange sends. False: refused."""
        key, siblings, ctx, dot = delta
        dots = [*siblings] + [dot] * (dot is not None)
        if not exchanged and broken != "late-write" and any(
                d[0][0] <= self.shut and not self.clock.has(d) for d in dots
                if broken != "touch-brings" or d == dot):
            return False  # H4
        if not all(w for _, w in siblings.values()):  # H6: a touch alone
            if not all(map(self.clock.has, siblings)):
                return False
            here = self.store.get(key, EMPTY)[0]
            siblings = {d: (touch, here[d][1]) for d, (touch, _) in siblings.items() if d in here}
        self.given.get(key, {}).pop(dot, None)  # from now on it is what he holds
        merged, mctx = merge(self.fill(key), (siblings, ctx))
        for d in dots:
            self.clock.add(d)
        self.write(key, merged, mctx)
        return True

    def state(self, key: str) -> Delta:
        return (key, *self.fill(key), None)

    def begin_anew(self) -> None:
        """Its data are gone, or damaged: it has seen what it can show. Exchanges with it are abandoned."""
        self.clock, self.whole = Clock(), False
        for siblings, _ in self.store.values():
            for dot in siblings:
                self.clock.add(dot)

    def learn(self, clock: Clock) -> None:
        self.clock.union(clock)
        self.restrip()

    # -- hints: each is one write, for one owner
    def keep(self, owner: str, delta: Delta) -> bool:
        key, siblings, ctx, dot = delta
        if dot[0][0] <= self.done and broken != "hint-taken":
            return False  # H3
        if broken != "whole-touch":  # H6: no value that is older than that
            siblings = {d: (touch, w if d[0][0] > self.done else 0) for d, (touch, w) in siblings.items()}
        self.hints[owner, dot] = key, siblings, ctx, dot
        self.sync()
        return True

    def reroute(self) -> None:
        """What is owed to one who is no owner any more is owed to those who are."""
        for (owner, dot), delta in list(self.hints.items()):
            if owner not in self.ring.owners:
                del self.hints[owner, dot]
                for o in self.ring.owners:
                    self.hints[o, dot] = delta

    def hinted(self, key: str) -> State:
        out = EMPTY
        for delta in self.hints.values():
            if delta[0] == key and all(w for _, w in delta[1].values()):
                out = merge(out, delta[1:3])
        return out

    # -- H3, H4
    def view(self) -> tuple[Any, ...]:
        return (self.ring.version if broken != "any-ring" else 0,
                tuple((m, broken == "any-run" or self.runs.get(m)) for m in self.ring.members))

    def say(self) -> None:
        """Its word: up to there it signs nothing any more, and nothing is left with it."""
        if self.old or self.double:
            return  # the old program does not know the word, so nobody is done before all are new
        kept = [d[0][0] for _, siblings, _, dot in self.hints.values()
                for d in (dot, *siblings) if d == dot or siblings[d][1]]
        number = min([self.done] + [0 if broken == "whole-word" else n - 1 for n in kept
                                    if n <= self.done and broken != "hint-kept"])
        data = not self.owns() and self.has_data() and broken != "data-kept"
        if number and not data and self.words.get(self.name, (0,))[1:] != (self.view(), number):
            self.words[self.name] = Word(next(fresh), self.view(), number)
            if broken != "unsynced-word":
                self.sync()

    def call_in(self) -> None:
        """Whoever finds names in a clock that are not in use begins; not before the last time is over,
        or those who wait for a member that is away would wear out pens for nothing."""
        if self.all_done() >= self.done and not self.old:
            self.done = max(self.wall() - MARGIN, self.done + (broken != "time-alone"))
            self.say()

    def all_done(self) -> Any:
        words: list[Any] = [self.words.get(m) for m in self.ring.members]
        return min(w.done for w in words) if all(w and w.view == self.view() for w in words) else 0

    # -- H5
    def raise_horizon(self) -> None:
        met = [self.met.get(o, (0, 0)) for o in self.ring.owners if o != self.name and broken != "alone"]
        number = min([n if view == self.view() else 0 for view, n in met], default=self.all_done())
        if self.owns() and number > self.clock.horizon:
            self.clock.rise(number)
            self.restrip()

    # -- H8
    def rename(self) -> None:
        if self.was_in_sync and broken != "running-renames" or not set(self.ring.owners) <= {self.name, *self.met}:
            return
        if self.double:
            self.world.renamed.add(self.ident)
            twin = self.world.twins.get(self.name)
            if twin and not self.was_in_sync:
                self.world.replaced.add(twin.disk)
            self.ident, self.double, self.last = next(fresh), False, (0, 0)
            self.begin(self.run[0])
            self.sync()
        self.was_in_sync = True

    def adopt(self, ring: Ring) -> None:
        self.ring = max(self.ring, ring)  # the later version


def meet(a: Node, b: Node) -> None:
    """A link is made: each learns the other's run, how far he is done, and whom he has heard of."""
    if a is b:
        return
    for x, y in ((a, b), (b, a)):
        x.slow = 0
        known = y.runs.get(x.name, x.run)
        has_double = (0, 0) < x.last < known != x.run and x.world.ident_of[known] == x.ident
        if (has_double or x.ident in x.world.renamed) and broken != "twin-speaks":
            x.double = x.synced["double"] = True  # at once, as `last` below
        if known > x.run and broken != "old-run":
            x.begin(known[0])
        x.last = x.synced["last"] = max(x.last, x.run)
    a.runs[b.name], b.runs[a.name] = b.run, a.run
    a.heard = b.heard = a.heard | b.heard
    done = max(a.done, b.done)
    for x in (a, b):
        x.done = 0 if x.old else done


def gossip(a: Node, b: Node) -> None:
    """Each comes to know what the other knows. Who hears that others lay down their pens follows."""
    meet(a, b)
    for x, y in ((a, b), (b, a)):
        x.adopt(y.ring)
        for m, run in y.runs.items():
            x.runs[m] = max(x.runs.get(m, run), run)
        for m, word in y.words.items():
            if m not in x.words or x.words[m].stamp < word.stamp:
                x.words[m] = word
    a.say()
    b.say()


def exchange(a: Node, b: Node, between: Callable[[], Any] = lambda: None) -> bool:
    """Two who have the partition compare it whole; `between` lets other events in while it runs."""
    gossip(a, b)
    view, number, clocks = a.view(), max(a.all_done(), b.all_done()), (a.clock, b.clock)
    a.shut = b.shut = max(a.shut, b.shut, number)
    ca, cb = a.clock.copy(), b.clock.copy()
    if broken == "early-join":
        b.learn(ca)
        a.learn(cb)
    for key in sorted(set(a.store) | set(b.store)):  # C: only keys below differing Merkle leaves
        for x, y in ((a, b), (b, a)):
            y.receive(x.state(key), True)
            between()
            if a.clock is not clocks[0] or b.clock is not clocks[1]:
                return False
    b.learn(ca)
    a.learn(cb)
    if broken == "met-before":
        number = max(a.all_done(), b.all_done())
    for x, y in ((a, b), (b, a)):
        x.met[y.name] = view, number
        x.raise_horizon()
        if x.world.nodes.get(x.name) is x and not x.world.healing:
            x.rename()
    return True


# --------------------------------------------------------- attack and oracle

FAULTS = ("crash restart disk damage rollback move remove split loss blind plain unused old touch slow "
          "twin").split()


class World:
    net: list[tuple[str, int, str | None, Delta, int]]
    past: dict[int, frozenset[int]]
    key_of: dict[int, str]
    dot_of: dict[int, Dot]
    value_of: dict[int, int]
    holders: dict[int, set[int]]
    taken: set[int]
    copies: dict[Any, tuple[dict[str, Any], set[int]]]
    twins: dict[str, Node]
    tokens: dict[tuple[int, str], list[Token]]

    def __init__(self, rng: random.Random, faults: Iterable[str], keys: list[str], names: str = "ABCDE",
                 n: Any = 3) -> None:
        self.rng, self.on, self.keys, self.now = rng, set(faults), keys, 100
        self.ring = Ring(1, tuple(names), tuple(names[:n]))
        self.ident_of: dict[Run, int] = {}
        self.renamed: set[int] = set()   # the store IDs that H8 has ended
        self.replaced: set[int] = set()  # the disks of the copies that were running then
        self.nodes = {m: Node(m, self.ring, self, "old" in self.on and rng.random() < 0.5) for m in names}
        self.net = []          # (to, its life, whom it is owed to, delta, write)
        self.past = {}         # write -> the writes that its writer had seen, and theirs
        self.key_of, self.dot_of = {}, {}
        self.value_of = {}     # touch -> the write that it touched
        self.holders = {}      # write -> disks that held it durably, and still answer for it
        self.taken = set()     # writes that some node has taken
        self.copies = {}       # disk -> an old copy of it
        self.twins = {}        # name -> another process from a copy of its data; nobody reaches it now
        self.tokens = {}       # (client, key) -> [(context, what its reader had seen)]: all of them
        self.unsure, self.healing, self.alone = 0, False, 0  # AHEAD, if a pen was taken that far ahead
        self.storm = rng.choice([0, 0, 0.5])  # how often nothing but mending and faults happens
        for n in 2 * list(self.nodes.values()):
            meet(self.nodes["A"], n)

    # -- what is true
    def sync(self, node: Node) -> None:
        node.sync()
        for siblings, _ in node.store.values():
            for w in writes(siblings):
                self.holders.setdefault(w, set()).add(node.disk)

    def truth(self, node: Node) -> int:
        out = node.clock.truth
        for _, dot in node.hints:
            out |= bit_of[dot]
        return out

    def saw(self, nodes: Iterable[Any], key: str, siblings: Siblings, ctx: Context) -> frozenset[int]:
        """What a reader of that has seen: what the context covers, if a node that was asked had seen it."""
        seen, truth = writes(siblings), 0
        for n in nodes:
            truth |= self.truth(n)
        for w, dot in self.dot_of.items():
            if truth & bit_of[dot] and self.key_of[w] == key and covers(ctx, dot):
                seen.add(w)
        return frozenset(seen.union(*[self.past[w] for w in seen]))

    def forget(self, disk: int, but: Iterable[int] = ()) -> None:
        for w, disks in self.holders.items():
            if w not in but:
                disks.discard(disk)

    def lose(self, node: Node) -> None:
        self.forget(node.disk)
        node.begin_anew()  # no exchange goes on with it

    # -- requests
    def near(self, x: Node, names: Iterable[str]) -> list[Any]:
        near = [x if m == x.name else self.nodes.get(m) for m in names]
        return [n for n in near if n and n.side == x.side]

    def pick(self, nodes: Any) -> Any:
        return self.rng.choice(nodes) if nodes else None

    def read(self, x: Node, key: str, c: int) -> Siblings:
        rs = self.near(x, x.ring.members)
        rs = self.rng.sample(rs, min(len(rs), self.rng.choice([1, 2, 3])))
        out = EMPTY
        for r in rs:
            meet(x, r)
            out = merge(out, merge(r.fill(key), r.hinted(key)) if r.owns() else r.hinted(key))
        self.tokens.setdefault((c, key), []).append((out[1], self.saw(rs, key, *out)))
        if self.rng.random() < 0.5:  # read repair
            for r in rs:
                if r.owns():
                    r.receive((key, *out, None))
        return out[0]

    def put(self, x: Node, key: str, c: int) -> None:
        """x has the client."""
        rng = self.rng
        owner = self.pick(self.near(x, x.ring.owners)) if rng.random() < 0.9 else None
        touch = "touch" in self.on and rng.random() < 0.3 and self.read(x, key, c)
        touched = self.pick(sorted(touch.items())) if touch else None
        tokens = self.tokens.get((c, key), [UNREAD])
        token: Token | None = tokens[-1] if touched or rng.random() < 0.7 else rng.choice(tokens)  # old ones too
        if "blind" in self.on and rng.random() < 0.2 and not touched:
            token = UNREAD
        if "plain" in self.on and owner and rng.random() < 0.3 and not touched:
            token = None
        if "unused" in self.on and rng.random() < 0.05:
            (owner or x).draw()  # it came too late, or the put was refused after all
        fates = ["now", "now", "later", "later", "kept", "kept later", "lost"]
        fates = [rng.choice(fates) for _ in x.ring.owners]
        self.write(x, owner, key, token, rng.random() < 0.4, fates, touched)

    def write(self, x: Node, owner: Node | None, key: str, token: Token | None, delete: bool,
              fates: Iterable[str], touched: Any = None) -> None:
        """H1. An owner gives out the dot, or x signs as a guest; then x sends the write to all owners."""
        for o in self.near(x, x.ring.owners):
            meet(x, o)
        before = [] if token else list(cast(Node, owner).given.get(key, {}))
        dot, ctx = (owner or x).ticket(key, token and token[0])
        seen = token[1] if token else self.saw([owner], key, {}, ctx)
        for w in [w for w, d in self.dot_of.items() if d in before]:
            seen |= {w, self.value_of.get(w, w)} | self.past[w]  # a touch, and what it touched
        w = next(fresh)
        siblings = {} if delete and seen else {dot: (0, w)}
        if touched:
            d, (_, value) = touched
            siblings, seen, self.value_of[w] = {d: (w, value)}, seen - {value}, value
        self.past[w], self.key_of[w], self.dot_of[w] = seen, key, dot
        bit_of[dot] = 1 << len(bit_of)
        delta = (key, siblings, join(ctx, context(cloud=[dot])), dot)
        for o, fate in zip(x.ring.owners, fates):
            q = x if o == x.name else self.nodes.get(o)
            if q and q.side != x.side:
                q, fate = None, "kept" if "now" in fate else fate
            if q is x or q and fate == "now":
                self.deliver(q, None, delta, w)
            elif q and fate == "later":
                self.net.append((o, q.life, None, delta, w))
            elif "kept" in fate:  # somebody stands in for it
                f = self.pick([n for n in self.near(x, x.ring.members) if n.name not in x.ring.owners])
                if f:
                    meet(x, f)
                    if fate == "kept" or f is x:
                        self.deliver(f, o, delta, w)
                    else:
                        self.net.append((f.name, f.life, o, delta, w))

    def deliver(self, node: Node, owed: str | None, delta: Delta, w: int) -> None:
        aside = not owed and node.owns() and not node.receive(delta)
        if node.keep(owed or node.name, delta) if owed or aside else node.owns():
            self.taken.add(w)
            if (owed or aside) and delta[1]:
                self.holders.setdefault(w, set()).add(node.disk)
            if self.rng.random() < 0.5:
                self.sync(node)

    def arrive(self, i: int, again: bool) -> None:
        to, life, owed, delta, w = self.net[i] if again else self.net.pop(i)
        if to in self.nodes and self.nodes[to].life == life:
            self.deliver(self.nodes[to], owed, delta, w)

    # -- mending
    def drain(self, f: Node) -> None:
        for o in self.near(f, f.ring.owners):
            meet(f, o)
        f.reroute()
        for (owner, dot), delta in list(f.hints.items()):
            q = self.nodes.get(owner)
            if q and q.side == f.side and q.owns() and q.receive(delta):
                self.sync(q)  # the acknowledgement is sent once durable
                del f.hints[owner, dot]
                for w in writes(delta[1]):  # from now on the owner answers for it
                    self.holders.setdefault(w, set()).add(q.disk)
                    if not any(d == dot for _, d in f.hints):
                        self.holders[w].discard(f.disk)

    def leave(self, node: Node) -> None:
        """A former owner lets its data go when every owner has durably seen all that it has."""
        owners = self.near(node, node.ring.owners)
        if node.owns() or not node.has_data() or len(owners) < len(node.ring.owners):
            return
        for o in owners:
            if not exchange(node, o, self.between) or node.owns():
                return
        if all(o.clock.includes(node.clock) for o in owners):
            for o in owners:
                self.sync(o)
            hinted = {w for delta in node.hints.values() for w in writes(delta[1])}
            for w, disks in self.holders.items():
                if node.disk in disks and node.clock.truth & bit_of[self.dot_of[w]]:
                    disks.update(o.disk for o in owners)
                if w not in hinted:  # a hint stays with who keeps it
                    disks.discard(node.disk)
            node.store = {}
            node.begin_anew()
            node.sync()

    def new_ring(self, remove: bool) -> None:
        """Another member takes an owner's place, who may be removed for ever; one node hears of it."""
        old = self.pick(self.ring.owners)
        remove = remove and old not in self.twins
        others = [m for m in self.ring.members if m not in self.ring.owners]
        new = self.pick(others) if others and not remove else f"N{next(fresh)}"
        members = [m for m in self.ring.members if not remove or m != old] + [new] * (new not in others)
        owners = tuple(new if o == old else o for o in self.ring.owners)
        self.ring = Ring(self.ring.version + 1, tuple(members), owners)
        if remove:
            self.lose(self.nodes.pop(old))
        teller = self.pick([self.nodes[m] for m in members if m in self.nodes])
        teller.adopt(self.ring)
        if new not in self.nodes:
            self.nodes[new] = Node(new, self.ring, self)
            self.nodes[new].side = teller.side
            gossip(self.nodes[new], teller)

    def between(self) -> None:
        if not self.healing and self.rng.random() < 0.2:
            self.step()

    def step(self) -> None:
        rng = self.rng
        self.now += rng.randint(0, 2)
        kind, key, c = rng.random(), self.pick(self.keys), rng.randrange(3)
        if rng.random() < self.storm:
            kind = 0.55 + 0.45 * kind
        x = self.pick([*self.nodes.values(), *self.twins.values()])
        near = self.near(x, x.ring.members)
        if kind < 0.27:
            self.put(x, key, c)
        elif kind < 0.42:  # deliver, drop or double one message
            if self.net:
                i = rng.randrange(len(self.net))
                if "loss" in self.on and rng.random() < 0.2:
                    self.net.pop(i)
                else:
                    self.arrive(i, rng.random() < 0.1)
        elif kind < 0.55:
            self.read(x, key, c)
        elif kind < 0.67:
            y = self.pick(near)
            if y and y is not x:
                gossip(x, y)
        elif kind < 0.70:  # a quiet moment: all who can talk do, and hints go
            for n in near + near:
                if n is not x:
                    gossip(x, n)
            for n in near:
                self.drain(n)
        elif kind < 0.80:
            owners = [o for o in self.near(x, x.ring.owners) if o.owns()]
            if len(owners) > 1:
                a, b = rng.sample(owners, 2)
                exchange(a, b, self.between)
        elif kind < 0.83:
            self.drain(x)
        elif kind < 0.87:
            x.call_in()
        elif kind < 0.90:
            self.leave(x)
        elif kind < 0.94:
            self.sync(x)
        else:
            self.fault(x, key, rng.choice(FAULTS))

    def wake(self, x: Node, key: str, state: dict[str, Any]) -> None:
        """A run begins, perhaps with a wrong clock, and perhaps it takes writes before it hears anybody."""
        slow = "slow" in self.on and self.rng.random() < 0.5
        x.slow = self.rng.randrange(-20, self.now) if slow else x.slow
        x.restore(state)
        x.side, side = None if slow else x.side, x.side
        for _ in range(self.rng.randrange(4) if slow else 0):
            self.put(x, key, 0)
        x.side = side

    def swap(self, name: str) -> None:
        """The name leads to the other process from now on; this one is alone."""
        x, y = self.nodes[name], self.twins[name]
        x.side, y.side = None, x.side
        self.nodes[name], self.twins[name] = y, x

    def twin(self, x: Node) -> None:
        """Another process is started from a copy of these data."""
        y = Node(x.name, x.ring, self)
        y.restore(x.synced)
        y.double, y.side = broken != "copy-speaks", None
        y.sync()
        for w, disks in self.holders.items():
            if x.disk in disks:
                disks.add(y.disk)
        self.twins[x.name] = y

    def fault(self, x: Node, key: str, kind: str) -> None:
        rng = self.rng
        if kind not in self.on:
            return
        if kind == "twin":
            if x.name not in self.twins:
                self.twin(x)
            if rng.random() < 0.7:
                self.swap(x.name)
            return
        if x.name in self.twins and kind in ("disk", "rollback", "remove", "slow"):
            return
        if kind in ("crash", "restart", "old"):  # and with `old`, the new program from now on
            if kind != "crash":
                self.sync(x)
            x.old = x.old and kind != "old"
            self.wake(x, key, x.synced)
        elif kind == "split":
            for n in self.nodes.values():
                n.side = rng.randrange(2) if rng.random() < 0.5 else 0
        elif kind == "disk" and rng.random() < 0.4:
            self.lose(x)
            self.nodes[x.name] = new = Node(x.name, x.ring, self, x.old)
            new.side = x.side
            self.wake(new, key, new.synced)
        elif kind == "damage" and x.store:  # a record is lost: a newcomer's clock (DESIGN.md, D8)
            self.unsure |= x.clock.truth  # perhaps nobody knows any more what these had replaced
            x.store.pop(key, None)
            x.begin_anew()
            x.begin(x.run[0])
            self.forget(x.disk, {w for siblings, _ in x.store.values() for w in writes(siblings)})
            x.sync()
        elif kind in ("move", "remove") and rng.random() < 0.3:
            self.new_ring(kind == "remove")
        elif kind == "rollback":
            if x.disk in self.copies and rng.random() < 0.5:
                state, held = self.copies[x.disk]
                self.forget(x.disk, held)
                self.wake(x, key, state)
                self.sync(x)
            else:
                self.sync(x)
                self.copies[x.disk] = x.snapshot(), {w for w, d in self.holders.items() if x.disk in d}

    # -- heal: every surviving state takes part (late messages too), until nothing moves; then judge
    def heal(self) -> None:
        self.healing = True
        nodes = [*self.nodes.values(), *self.twins.values()]
        for n in nodes:
            n.side, n.old, n.pen = 0, False, None if n.old else n.pen
        for i in range(len(self.net)):
            if self.rng.random() < 0.5:
                self.arrive(i, True)
        valid = [n for n in nodes if n.disk not in self.replaced]
        truth, disks = 0, {n.disk for n in valid}
        for n in valid:
            truth |= self.truth(n)
        self.effect = {w for w, dot in self.dot_of.items() if truth & bit_of[dot]}
        self.must = {w for w, d in self.holders.items() if d & disks}
        for n in valid:
            for siblings in [s for s, _ in n.store.values()] + [delta[1] for delta in n.hints.values()]:
                self.must |= writes(siblings)
        for name in list(self.twins):  # both give what they have, then one is stopped for good
            self.mend()
            self.swap(name)
            self.nodes[name].side = 0
            self.mend()
            del self.twins[name]
        for n in self.nodes.values():  # an operator says so
            n.double, n.last = False, max(m.runs.get(n.name, n.run) for m in nodes)
            n.ident = next(fresh) if n.ident in self.renamed else n.ident
        self.now += self.alone
        self.mend()

    def mend(self) -> None:
        nodes = list(self.nodes.values())
        for _ in range(6):
            self.now += 20
            for n in nodes[1:] + nodes[1:]:
                gossip(nodes[0], n)
            for n in nodes:
                self.drain(n)
                self.leave(n)
            nodes[0].call_in()
            for n in nodes[1:] + nodes[1:]:
                gossip(nodes[0], n)
            owners = [n for n in nodes if n.owns()]
            for i, a in enumerate(owners):
                for b in owners[i + 1:]:
                    exchange(a, b)

    def judge(self) -> list[str]:
        errors = []
        owners = [n for n in self.nodes.values() if n.owns()]
        for key in self.keys:
            views = [tuple(sorted(n.fill(key)[0].values())) for n in owners]
            if len(set(views)) != 1:
                errors.append(f"converge {key} {views}")
            for _, w in views[0]:
                later = [x for x in self.effect if w in self.past[x]]
                unsure = any(self.unsure & bit_of[self.dot_of[x]] for x in self.past if w in self.past[x])
                if later and not unsure:
                    errors.append(f"zombie {key} {w} seen by {later}")
            touches = {w: touch for touch, w in views[0]}
            for w in self.must.difference(touches):
                here = touches.get(self.value_of[w], w) < w if w in self.value_of else self.key_of[w] == key
                if here and not any(w in self.past[x] for x in self.taken):
                    errors.append(f"lost {key} {w}")
        for n in self.nodes.values():
            if any(ctx != NOTHING or not siblings for siblings, ctx in n.store.values()):
                errors.append(f"empty {n.name} {n.store}")
            if n.clock.seen or n.hints:
                errors.append(f"bound {n.name} {n.clock.horizon} {n.clock.seen} {list(n.hints)}")
        return errors


def run(seed: int, steps: int = 150) -> list[str]:
    anew()
    rng = random.Random(seed)
    keys = [f"k{i}" for i in range(rng.choice([1, 2, 4]))]
    share = rng.choice([0.2, 0.5, 0.9])
    world = World(rng, [f for f in FAULTS if rng.random() < share], keys)
    for _ in range(steps):
        world.step()
    world.heal()
    return world.judge()


def attack(runs: int, first: int) -> int:
    bad = 0
    for seed in range(first, first + runs):
        errors = run(seed)
        if errors:
            bad += 1
            if bad <= 10:
                print(f"seed {seed}: {'; '.join(errors[:2])[:400]}", flush=True)
    return bad


def story(rule: str) -> list[str]:
    """What chance brings too rarely. A, B and C own the partition, D does not."""
    anew()
    world = World(random.Random(1), [], ["k0"], names="ABCD")
    a, b, c, d = world.nodes.values()

    def talk(*nodes: Node, first: Callable[[Node], None] = Node.call_in) -> Any:
        world.now += 20
        first(nodes[0])
        for x in 3 * nodes[1:]:
            gossip(nodes[0], x)

    def fail(x: Node) -> Node:
        world.lose(x)
        world.nodes[x.name] = Node(x.name, x.ring, world)
        return world.nodes[x.name]

    def put(x: Node, owner: Node, *fates: str, token: Token | None = UNREAD, touched: Any = None,
            delete: bool = False) -> Any:
        world.write(x, owner, "k0", token, delete, fates, touched)

    if rule == "no-past":  # a plain delete that reaches nobody; C is damaged; a plain put
        put(d, a, "now", "lost", "now")
        put(d, c, "lost", "lost", "lost", token=None, delete=True)
        c.store = {}
        c.begin_anew()
        put(d, c, "lost", "lost", "now", token=None)
    elif rule == "one-number":  # C forgets what its own write replaced; a plain put
        put(d, a, "now", "lost", "lost")
        put(d, c, "lost", "lost", "now", token=(a.fill("k0")[1], frozenset(world.past)))
        c.store = {}
        c.begin_anew()
        put(d, c, "lost", "lost", "now", token=None)
    elif rule == "unsynced-word":  # the lights go out, and all clocks begin at 0
        talk(a, b, c, d)
        for x, y in ((a, b), (a, c), (b, c)):
            exchange(x, y)
        token: Token = a.fill("k0")[1], frozenset()
        world.now = 0
        for x in (a, b, c, d):
            x.restore(x.synced)
        talk(a, b, c, d, first=Node.say)
        put(d, a, "now", "now", "now")
        put(d, a, "now", "now", "now", token=token)
    elif rule == "met-before":  # while A and B compare, B takes a write, and then all are done
        acts = iter([lambda: 0, lambda: (put(d, b, "lost", "now", "lost"), talk(d, a, b, c))])
        put(d, a, "now", "now", "now")
        exchange(a, b, lambda: next(acts)())
        exchange(a, c)
    else:  # C alone has a value when all are done
        put(d, c, "lost", "lost", "now")
        world.sync(c)
        copy, d.slow = c.snapshot(), -1000 if rule == "time-alone" else 0
        talk(d, a, b, c)
        exchange(a, b)
        if rule in ("deaf-pen", "any-heard"):  # an old copy of C, with a slow clock, takes a write
            for x, y in ((a, c), (b, c), (a, b)):
                exchange(x, y)
            c.restore(copy)
            if rule == "any-heard":
                meet(c, fail(d))
            c.slow, c.side = 1000, None
            put(c, c, "lost", "lost", "now")
        elif rule in ("any-ring", "data-kept"):  # D takes C's place
            a.adopt(Ring(2, a.ring.members, ("A", "B", "D")))
            talk(a, b, c, d, first=Node.say)
            if rule == "data-kept":
                talk(a, b, c, d)
            for x, y in ((a, b), (a, d), (b, d)):
                exchange(x, y)
        elif rule == "any-run":  # A has it from C, C loses it, B met A before and C after
            exchange(a, c)
            world.sync(a)
            c = fail(c)
            talk(a, b, c, d)
            exchange(b, c)
        else:  # a touch of it is on its way to A when C loses it
            siblings, ctx = c.fill("k0")
            put(d, c, "later" if rule == "touch-brings" else "kept", "lost", "now",
                token=(ctx, frozenset(writes(siblings))), touched=[*siblings.items()][0])
            c = fail(c)
            talk(a, b, c, d, first=Node.say if rule == "touch-brings" else Node.call_in)
            exchange(b, c)
            if rule == "touch-brings":
                exchange(a, b)
                world.arrive(0, False)
                world.sync(a)
    world.heal()
    return world.judge()


STORIES = ("data-kept no-past one-number unsynced-word time-alone deaf-pen any-heard any-ring any-run met-before "
           "whole-touch touch-brings whole-word").split()


class Still(random.Random):
    """No dice: what may happen is in the list of acts."""
    def random(self) -> float:
        return 0.9


def exhaustive(steps: int) -> int:
    """Every schedule in a world of two owners, a third member, one key and one client, from three
    beginnings: nothing; a hint is kept; all but one are done."""
    def put(w: World, x: Any, owner: str | None, delete: bool, *fates: str) -> None:
        x, tokens = w.nodes[x], w.tokens.get((0, "k0"), [UNREAD])
        w.write(x, w.nodes[owner] if owner else None, "k0", tokens[-1], delete, fates)

    def wear(w: World) -> None:
        w.now += 20
        w.nodes["A"].call_in()

    def lose(w: World) -> None:
        w.lose(w.nodes["C"])
        w.nodes["C"] = Node("C", w.nodes["C"].ring, w)

    def back(w: World) -> None:
        x, (state, held) = w.nodes["A"], w.copies["A"]
        w.forget(x.disk, held)
        x.slow, x.side = 1000, None
        x.restore(state)
        put(w, "A", "A", False, "now", "lost")
        x.side = 0
        w.sync(x)

    def swap(w: World) -> None:
        w.ring = Ring(w.ring.version + 1, w.ring.members, ("A", "C") if "B" in w.ring.owners else ("A", "B"))
        w.nodes["A"].adopt(w.ring)

    a, b, c = "A", "B", "C"
    acts: dict[str, Callable[[Any], Any]] = {
        "put at A": lambda w: put(w, a, a, False, "now", "lost"),
        "put at A, hint for B": lambda w: put(w, a, a, False, "now", "kept"),
        "put at C, hints only": lambda w: put(w, c, a, False, "kept", "kept"),
        "C signs, late to A, hint for B": lambda w: put(w, c, None, False, "later", "kept"),
        "delete at B, late to A": lambda w: put(w, b, b, True, "later", "now"),
        "read": lambda w: w.read(w.nodes[a], "k0", 0),
        "gossip A-B": lambda w: gossip(w.nodes[a], w.nodes[b]),
        "gossip A-C": lambda w: gossip(w.nodes[a], w.nodes[c]),
        "exchange": lambda w: exchange(w.nodes[a], w.nodes[b]),
        "C delivers": lambda w: w.drain(w.nodes[c]),
        "A calls pens in": wear,
        "late message": lambda w: w.net and w.arrive(0, False),
        "A crashes": lambda w: w.fault(w.nodes[a], "k0", "crash"),
        "C loses its disk": lose,
        "A is an old copy, slow, and has a put alone": back,
        "C for B, or back": swap,
        "B leaves": lambda w: w.leave(w.nodes[b]),
    }
    bad = total = 0
    for first in ((), ("put at A, hint for B", "delete at B, late to A", "read"),
                  ("put at C, hints only", "A calls pens in", "gossip A-B", "gossip A-C", "gossip A-B")):
        for schedule in product(acts, repeat=steps):
            anew()
            world = World(Still(1), ["crash"], ["k0"], names="ABC", n=2)
            for act in first:
                acts[act](world)
            world.copies["A"] = world.nodes["A"].snapshot(), {
                w for w, disks in world.holders.items() if world.nodes["A"].disk in disks}
            for act in schedule:
                acts[act](world)
            world.heal()
            errors = world.judge()
            total += 1
            bad += bool(errors)
            if errors and bad <= 10:
                print(f"{', '.join(first + schedule)}: {'; '.join(errors[:2])[:300]}", flush=True)
    print(f"{total - bad} passed, {bad} failed")
    return 1 if bad else 0


def growth() -> int:
    """Entries in the contexts of a partition, and letters of a token, restart by restart of its owners."""
    when = 0, 10, 40, 100, 200, 400
    print(f"{'entries/letters after restarts:':>32}", *[f"{n:>9}" for n in when])
    for what, old, guests, away, calm in (  # and every how many restarts the owners compare in one view
            ("today", True, True, 0, 1), ("owners draw the dots", True, False, 0, 1),
            ("a horizon", False, True, 0, 1), ("both", False, False, 0, 1),
            ("both, calm after 10 restarts", False, False, 0, 10),
            ("both, calm after 100 restarts", False, False, 0, 100),
            ("both, while one member is away", False, False, 1, 1),
            ("the same, named pens preferred", False, False, 2, 1)):
        anew()
        line = []
        world = World(Still(1), [], ["k0"], names="ABCDEFGHIJKL")
        nodes = list(world.nodes.values())
        for restarts in range(when[-1] + 1):
            world.now += 10
            named = [o for o in nodes[:3] if o.pen] or [nodes[(restarts - 1) % 3]]
            for i, n in enumerate(nodes[:12 - away]):  # each has a client
                n.old, owner = old, named[0] if away == 2 else nodes[i % 3]
                token: Token = owner.fill("k0")[1], frozenset()
                world.write(n, None if guests else owner, "k0", token, False, ["now"] * 3)
            if restarts in when:
                entries = max(len(n.clock.base()[1]) for n in nodes[:3])
                line.append(f"{entries:4}/{(14 + 18 * entries + 5 * (not old)) * 4 // 3:<4}")
            nodes[restarts % 3].sync()
            nodes[restarts % 3].restore(nodes[restarts % 3].synced)
            nodes[0].call_in()
            for n in 2 * nodes[1:12 - away]:
                gossip(nodes[0], n)
            if restarts % calm:
                nodes[11].begin(nodes[11].run[0])
            for a, b in ((0, 1), (0, 2), (1, 2)) * 2:
                exchange(nodes[a], nodes[b])
        print(f"{what:>32}", *line, flush=True)
    return 0


def main(args: list[str]) -> int:
    global broken
    if args[:1] == ["--canaries"]:
        runs, missed = int(args[1]) if len(args) > 1 else 3000, 0
        for broken in args[2:] or CANARIES:
            if broken in STORIES:
                when = "noticed by its story" if story(broken) else "NOT noticed"
            else:
                seed = next((seed for seed in range(runs) if run(seed)), None)
                when = "NOT noticed" if seed is None else f"noticed in run {seed + 1}"
            missed += when == "NOT noticed"
            print(f"{broken:14} {when}: {CANARIES[broken]}", flush=True)
        print(f"{len(args[2:] or CANARIES) - missed} passed, {missed} failed")
        return 1 if missed else 0
    if args[:1] == ["--exhaustive"]:
        return exhaustive(int(args[1]) if len(args) > 1 else 3)
    if args[:1] == ["--growth"]:
        return growth()
    runs = int(args[0]) if args else 2000
    bad = attack(runs, int(args[1]) if len(args) > 1 else 0)
    print(f"{runs - bad} passed, {bad} failed")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
