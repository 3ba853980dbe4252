# mypy: allow-untyped-defs, no-check-untyped-defs
"""A node of strict.py: its replica, its voter row and its coordinator. The numbers are the rules of that file."""
from collections import namedtuple
from types import SimpleNamespace

from strict_checker import KEYS, TRANSACTIONS, Store, base, execute

ROWS = {"s": "s", "n": "n", "m": "ab"}  # the rows of each key; a set has one for each member
NO_ROW: tuple[dict[int, "Sibling"], int] = ({}, 0)
TIMEOUT = 40
REPEAT = 15  # the pause before a put is repeated

# A strict dot is a number from 1. A context or a clock is a set of dots, as a bit mask.
# A row is ({dot: Sibling}, context). A write is (dot, {name: row}). An epoch is (number, node, incarnation).
Sibling = namedtuple("Sibling", "origin value touch expires")
State = namedtuple("State", "version voters ring last pending")  # voters: one set of IDs, or two during a change
VoterRow = namedtuple("VoterRow", "id promised state")
Ring = namedtuple("Ring", "version owners")  # the owners break a tie between concurrent rings


# ---- records and clocks, as in the product ---------------------------------------------------------------------------

def bits(dots):
    return sum(1 << dot - 1 for dot in dots)


def merge(a, b):
    siblings = {dot: max(sibling, other[0].get(dot, sibling), key=lambda s: s.touch)
                for own, other in ((a, b), (b, a)) for dot, sibling in own[0].items()
                if dot in other[0] or not other[1] >> dot - 1 & 1}
    return siblings, a[1] | b[1]


class Replica(namedtuple("Replica", "rows clock", defaults=({}, 0))):
    def filled(self, names="snab"):
        rows = {name: self.rows.get(name, NO_ROW) for name in names}
        return {name: (row[0], row[1] | bits(row[0]) | base(self.clock)) for name, row in rows.items()}

    def merged(self, rows, learned):
        clock = self.clock | learned
        rows = self.rows | {name: merge(row, rows[name]) for name, row in self.filled(rows).items()}
        rows = {name: (row[0], row[1] & ~base(clock)) for name, row in rows.items()}
        return Replica({name: row for name, row in rows.items() if row != NO_ROW}, clock)


def names_of(voters):
    return {name for group in voters for name, _ in group}


def view(rows):
    winners = {name: max(row[0].values(), key=lambda s: s.origin) for name, row in rows.items() if row[0]}
    return Store(expires=winners["s"].expires if "s" in winners else None, **{n: s.value for n, s in winners.items()})


def seal(op, key, dot, time):
    """The change of one key. A TTL update keeps the dot of its value (decide-2)."""
    rows, before = {}, view(op.rows)
    for name in ROWS[key]:
        (siblings, context), value = op.rows[name], getattr(op.after, name)
        if value != getattr(before, name):
            rows[name] = ({dot: Sibling(time, value, 0, op.after.expires)} if value else {}, context | bits([dot]))
        elif name == "s" and op.after.expires != before.expires:
            touched = {d: s._replace(touch=time, expires=op.after.expires) for d, s in siblings.items()}
            rows[name] = (touched, context | bits([dot]))
    return rows


# ---- a node ----------------------------------------------------------------------------------------------------------

class Node:
    def __init__(self, world, name, ring):
        self.world, self.name, self.ring, self.off = world, name, ring, world.canary
        self.skew = world.random.choice((-1, 0, 1)) * world.skew
        self.incarnation = self.paused = 0
        self.term = None  # what it knows as the coordinator of one epoch; only in memory
        self.wipe()

    def wipe(self):
        self.synced = Replica()
        self.lose_row()

    def lose_row(self):
        self.synced_row = VoterRow((self.name, self.off == "voter-by-name" or self.world.unique()), (0,), None)  # 11
        self.crash()

    def crash(self):
        self.end_epoch()
        self.data, self.row, self.locks, self.highest = self.synced, self.synced_row, {}, 0
        self.incarnation += self.off != "epoch-reused"

    def restart(self):
        if self.off == "old-copy":
            self.synced, self.synced_row = self.world.copies.setdefault(self, (self.synced, self.synced_row))
        self.crash()

    def corrupt(self):
        """Some keys are lost. The clock begins anew (damage-1)."""
        kept = "".join(names for names in ROWS.values() if self.world.chance(0.7))
        rows, self.data = {name: row for name, row in self.data.rows.items() if name in kept}, Replica()
        self.on_repair(self, rows, 0)
        self.sync()

    def sync(self):
        self.synced = self.data

    def send(self, names, *message):
        for name in names:
            self.world.send(self, self.world.nodes[name], *message)

    # The replica. It knows nothing of epochs.

    def on_repair(self, sender, rows, learned):
        if self.off == "sibling-dots":  # 6
            learned |= bits({dot for row in rows.values() for dot in row[0]})
        self.data = self.data.merged(rows, learned)

    def on_write(self, sender, dot, rows):
        self.on_repair(sender, rows, bits([dot]))
        if self.off != "trimmed-unsynced":
            self.sync()
        self.send([sender.name], "stored", dot)

    # The voter (rule 2).

    def on_prepare(self, sender, epoch, call):
        if epoch < self.row.promised:
            return self.send([sender.name], "outdated", self.row.promised)
        self.row = self.row._replace(promised=epoch)
        if self.off != "promise-unsynced":
            self.synced_row = self.row
        self.send([sender.name], "promise", epoch, call, self.row)

    def on_propose(self, sender, epoch, call, state):
        if epoch < self.row.promised and self.off != "unfenced":
            return self.send([sender.name], "outdated", self.row.promised)
        if state and (not self.row.state or state.version > self.row.state.version or self.off == "reordered"):
            self.row = VoterRow(self.row.id, max(epoch, self.row.promised), state)
            if self.off != "accept-unsynced":
                self.synced_row = self.row
            for _, rows in state.pending if self.off == "merged-early" else ():
                self.on_repair(sender, rows, 0)
        self.send([sender.name], "accepted", call, self.row.id)

    def is_released(self):  # 14
        state = self.row.state
        return state and self.name not in names_of(state.voters) and (
            state.ring >= self.ring or self.off == "released-before")

    # The coordinator: epochs and rounds.

    def is_quorum(self, voters, ids):
        if self.off == "ring-votes":
            voters, ids = [set(self.ring.owners)], {name for name, _ in ids}
        return all(2 * len(group & ids) > len(group) for group in voters)

    def begin_epoch(self, founds=False):
        self.end_epoch()
        self.highest = max(self.highest, self.row.promised[0]) + 1
        self.term = SimpleNamespace(epoch=(self.highest, self.name, self.incarnation), ring=self.ring, founds=founds,
                                    promises={}, poll=self.world.unique(), ids={}, chosen=None, round=None, queue=[],
                                    stored={}, synced=0, replies=[], checked=False, since=self.world.now)
        self.send(range(len(self.world.nodes)), "prepare", self.term.epoch, self.term.poll)

    def follow_ring(self):  # 12
        """Repeats PREPARE in the running epoch, to learn the IDs of the owners."""
        term = self.term
        if not term or not term.chosen:
            return
        term.ring, term.poll = self.ring, self.world.unique()
        if self.off != "stale-id":
            term.ids = {}
        self.send(term.ring.owners, "prepare", term.epoch, term.poll)

    def on_leaving(self, sender):  # 14
        if self.term and self.term.chosen and sender.name not in names_of(self.term.chosen.voters):
            self.send([sender.name], "propose", self.term.epoch, None, self.term.chosen)

    def end_epoch(self):
        if self.term and self.term.round and self.off == "refused-late":  # 4
            for op in self.term.round.ops:
                op.counts = False
        self.term, self.locks = None, {}

    def on_outdated(self, sender, promised):
        self.highest = max(self.highest, promised[0])
        if self.term and self.term.epoch < promised:
            self.end_epoch()

    def owner_ids(self):
        term = self.term
        if all(name in term.ids for name in term.ring.owners):
            return frozenset(term.ids[name] for name in term.ring.owners)

    def on_promise(self, sender, epoch, call, row):
        term = self.term
        if not term or term.epoch != epoch:
            return
        if call == term.poll or self.off == "stale-id":  # 12
            term.ids[sender.name] = row.id
        if term.chosen or term.round:
            return self.next_round()
        term.promises.setdefault(sender.name, row)
        if states := [row.state for row in term.promises.values() if row.state]:  # 3
            state = max(states, key=lambda s: (self.off == "longest-state" and s.last, s.version))
            if not self.is_quorum(state.voters, {row.id for row in term.promises.values()}):
                return
        elif (term.founds and len(term.promises) == len(self.world.nodes)  # 13
              or self.off == "owners-found" and self.owner_ids()):
            state = State(None, (self.owner_ids(),), term.ring, 0, ())
        else:
            return
        state = state._replace(version=(epoch, 0))
        if states and self.off == "replayed-unchosen":
            return self.on_chosen(state)
        self.begin_round(state, [])

    def begin_round(self, state, ops):
        """Without a state, the round only confirms the epoch, and nothing is written."""
        term = self.term
        voters = (state or term.chosen).voters
        term.round = SimpleNamespace(call=self.world.unique(), state=state, voters=voters, ops=ops, ids=set())
        term.since = self.world.now
        names = self.ring.owners if self.off == "ring-votes" else names_of(voters)
        if self.off == "told-early" and term.chosen:  # 14
            names |= names_of(term.chosen.voters)
        self.send(sorted(names), "propose", term.epoch, term.round.call, state)

    def next_voters(self):  # 12
        state, ring, ids = self.term.chosen, self.term.ring, self.owner_ids()
        if len(state.voters) == 2:
            return state.voters[1:], state.ring
        is_older = ring.version < state.ring.version if self.off == "ring-tie" else ring < state.ring
        if not ids or is_older and self.off != "older-ring":
            return state.voters, state.ring
        return (ids,) if (ids,) == state.voters or self.off == "not-joint" else (state.voters[0], ids), ring

    def next_round(self):
        term = self.term
        if term.round:
            return
        old, (voters, ring) = term.chosen, self.next_voters()
        pending, last = [write for write in old.pending if write[0] > term.synced], old.last  # 5
        ops, term.queue = term.queue, []
        for op in ops:  # 4, 8
            while op.changed:
                last, op.counts = last + 1, True
                dot = self.world.other_dot() if self.off == "merged-early" else last
                op.write = seal(op, op.changed.pop(), dot, term.epoch[0] * 1000 + last)
                pending.append((last, op.write))
                if op.changed and self.off == "split-commit":
                    term.queue.append(op)
                    break
        changes = (voters, ring, last) != (old.voters, old.ring, old.last)
        if changes or ops:
            state = State((term.epoch, old.version[1] + 1), voters, ring, last, tuple(pending))
            self.begin_round(state if changes else None, [op for op in ops if not op.changed])

    def on_accepted(self, sender, call, voter):
        current = self.term and self.term.round
        if not current or current.call != call:
            return
        current.ids.add(voter)
        if self.is_quorum(current.voters, current.ids):
            self.term.round = None
            if current.state:
                self.on_chosen(current.state)
            for op in current.ops:
                self.unlock(op)
                op.agreed = self.world.now
                self.term.replies.append((self.term.chosen.last, op))
            self.send_replies()
            self.next_round()

    def on_chosen(self, state):
        term = self.term
        self.world.note_chosen(state)
        former = names_of(term.chosen.voters) - names_of(state.voters) if term.chosen else ()
        self.send(sorted(former), "propose", term.epoch, None, state)  # 14
        term.chosen, term.synced = state, max(term.synced, state.last - len(state.pending))
        for dot, rows in state.pending:  # 4: only now does a write reach a record
            if dot not in term.stored:
                term.stored[dot] = set()
                self.on_repair(self, rows, bits([dot]))
                self.on_put(term, dot, rows)

    def on_put(self, term, dot, rows):  # 5
        if term is self.term:
            self.send_replies()  # the ring may have changed
            if dot > term.synced:
                self.send([name for name in self.ring.owners if name not in term.stored[dot]], "write", dot, rows)
                self.world.at(REPEAT, self, "put", term, dot, rows)

    def on_stored(self, sender, dot):
        if self.term and dot in self.term.stored:
            self.term.stored[dot].add(sender.name)
            self.send_replies()

    def send_replies(self):  # 5
        term, owners = self.term, set(self.ring.owners)
        copies = 1 if self.off == "trimmed-early" else len(owners) // 2 + 1
        while len(owners.intersection(term.stored.get(term.synced + 1, ()))) >= copies:
            term.synced += 1
        while term.replies and term.replies[0][0] <= term.synced:
            self.finish(term.replies.pop(0)[1])

    # The coordinator: commands.

    def is_complete(self):  # 6
        term = self.term
        term.checked = (base(self.data.clock).bit_length() >= term.chosen.last or self.off == "incomplete"
                        or term.checked and self.off == "checked-once")
        return term.checked

    def on_command(self, op):
        world, keys = self.world, KEYS[op.verb]
        if world.now > op.start + TIMEOUT:
            return
        if not self.term or (self.term.round or not self.term.chosen) and world.now > self.term.since + TIMEOUT:
            self.begin_epoch()
        if self.term.ring != self.ring:
            self.follow_ring()
        if not self.term.chosen or not self.is_complete() or any(key in self.locks for key in keys):
            return world.at(4, self, "command", op)
        self.locks.update(dict.fromkeys(keys, op))
        op.epoch = self.term.epoch
        self.decide(op, self.data)
        if op.verb in TRANSACTIONS:  # it runs on the receiving node
            return world.at(world.delay("commit"), self, "commit", op)
        self.on_commit(op)

    def decide(self, op, replica):
        op.rows = replica.filled("".join(ROWS[key] for key in KEYS[op.verb]))
        seen = stored = view(op.rows)
        if stored.expires and stored.expires <= self.world.now + self.skew:  # 9
            seen = stored._replace(s=None, expires=None)
        op.reply, op.after = execute(op, seen)
        if op.after == seen and self.off == "expiry-hidden":
            op.after = stored
        op.changed = [key for key in KEYS[op.verb] if seal(op, key, 1, 0)]

    def on_commit(self, op):
        term = self.term
        if not term or not term.chosen or term.epoch != op.epoch and self.off != "lock-survives":  # 8
            return
        if not op.changed or self.off == "unlocked":
            self.unlock(op)
        if not op.changed and self.off == "unconfirmed":  # 7
            return self.finish(op)
        if not op.changed and term.round and self.off == "confirmed-early":
            return term.round.ops.append(op)
        term.queue.append(op)
        self.next_round()

    def unlock(self, op):
        self.locks = {key: owner for key, owner in self.locks.items() if owner is not op}

    def finish(self, op):
        self.unlock(op)
        op.end, op.counts = self.world.now, True

    def bypass(self, op):
        """For canaries only: the path of an ordinary bucket, with PR and PW at a majority."""
        owners = [self.world.nodes[name] for name in self.ring.owners]
        majority, merged = self.world.random.sample(owners, len(owners) // 2 + 1), Replica()
        for node in majority:
            merged = merged.merged(node.data.filled(), 0)
        self.decide(op, merged)
        rows = seal(op, "s", self.world.other_dot(), self.world.unique() * 1000) if op.changed else {}
        for node in majority:
            node.on_repair(self, rows, 0)
            node.sync()
        self.finish(op)
