#!/usr/bin/env python3
# mypy: allow-untyped-defs, no-check-untyped-defs
"""Executable specification of the agreement on strict keys: Paxos on one voter row per partition.

A row has a random ID, a promised epoch and a state. A state has a version, the voters, their ring, the number of strict
writes so far (`last`) and the pending writes. It is chosen when a majority of each of its voter sets has accepted it.

   1  Every read and write is a command at the coordinator.
   2  A voter refuses epochs below its promise, keeps the highest version, and syncs its row before it answers.
   3  An epoch adopts the highest version among the promises, once a majority of that state's voters has promised. It
      has that state chosen again before it uses it.
   4  A write reaches no record before it is chosen, and its key is locked until then.
   5  Pending writes are trimmed as a prefix, once a majority of the owners has synced them. Every reply, also that of a
      read, waits until this holds for all writes up to its own round. Linearizability does not depend on that wait.
   6  The coordinator reads its own replica, and only while its clock has all dots up to `last`.
   7  A reply without a write waits for a round that began after its read.
   8  A lock ends with its epoch. The writes of a transaction go into one proposal.
   9  Expiry is a strict write.
  10  A flush deletes strict keys by commands.
  11  A vote belongs to the row's ID, and a lost row gets a new ID.
  12  The voters follow the ring within the running epoch, in two proposals: old and new together, then the new alone.
      The coordinator repeats PREPARE to the owners, and takes the IDs only from the answers to that PREPARE. It never
      follows an older ring, nor one that has lost against a concurrent ring of the same version.
  13  Only setting the property creates a first state, and only if every member promises and has none.
  14  A state that excludes a node is sent to it only after it is chosen. The node may be erased once its row has such a
      state, and the ring of that state is not older than its own.

The model has one partition, up to six nodes, replication factors from 1 to 5, and three keys: a string with a TTL, a
number and a set. Records have dots, stripped contexts and no tombstones, as in the product. Any node can get any
command, and any node can start an epoch. Messages are delayed, repeated and lost. Nodes pause, crash with unsynced
data, lose a disk or the voter row, detect corruption, and have skewed clocks. Rings are committed anywhere, also
concurrently, and spread by gossip. strict_node.py has the node, and strict_checker.py the oracle.

  linearizable  A search finds an order of the commands that agrees with real time and with one sequential store. It
                covers all three keys together, so a partial commit fails too.
  stuck         After the faults, all keys can be read, and the voters are the owners. This is checked in the runs that
                stay within the replication factor: 3 survives one lost disk at a time, 2 only corruption on one node,
                and 1 no loss. The other runs lose any number of disks, and must only stay safe.
  converge      All owners then have equal records, without siblings, and no row for a deleted key.
  one-write     No dot is chosen for two writes. Canaries must fail without this check, because no client can see it.

Not modelled: routing and orderly handover, several partitions, paged keys, size limits and forced recovery. An
anti-entropy exchange is one message. closing.py covers how ordinary keys become strict.

    strict.py [RUNS]          tests the rules, then disables one at a time; each must cause a failure
    strict.py CANARY [SEED]   searches at random from that seed, and prints the failing history
"""
import heapq
import random
import sys
from collections import Counter
from types import SimpleNamespace

from strict_checker import KEYS, NEVER, is_linearizable, test_checker
from strict_node import ROWS, TIMEOUT, Node, Replica, Ring, view

CANARIES = {
    "plain-write": "1: SET goes straight to the replicas",
    "plain-read": "1: a read merges a majority of the owners",
    "promise-unsynced": "2: a promise is sent before it is on disk",
    "accept-unsynced": "2: an acceptance is sent before it is on disk",
    "unfenced": "2: a voter ignores its promise",
    "reordered": "2: a late proposal of the same epoch overwrites a newer one",
    "epoch-reused": "3: a restarted node can use the same epoch again",
    "longest-state": "3: the state with the most writes is adopted, not the latest",
    "replayed-unchosen": "3: the adopted state is used before it is chosen again",
    "merged-early": "4: voters merge a write when they accept it (fencing alone)",
    "unlocked": "4: a key is unlocked before its write is chosen",
    "refused-late": "4: a proposed write is reported as refused",
    "trimmed-early": "5: a write leaves the state when one owner has it",
    "trimmed-unsynced": "5: a write leaves the state before the owners have synced it",
    "incomplete": "6: a coordinator ignores gaps in its clock",
    "checked-once": "6: the clock is checked only once in an epoch",
    "sibling-dots": "6: a clock learns strict dots from siblings",
    "unconfirmed": "7: a command without a write replies at once",
    "confirmed-early": "7: it relies on a round that is already in flight",
    "lock-survives": "8: a lock outlives its epoch",
    "split-commit": "8: the keys of a transaction go into separate proposals",
    "expiry-hidden": "9: an expired key is only hidden",
    "expiry-direct": "9: the owners delete a key that has expired on all of them",
    "watermark": "10: a flush hides the dots that a majority has",
    "voter-by-name": "11: a node that has lost its row still votes",
    "ring-votes": "12: the voters are the owners in the coordinator's ring",
    "not-joint": "12: the voters change in one step",
    "stale-id": "12: an ID from an earlier PREPARE of the epoch is used",
    "older-ring": "12: the voters follow an older ring",
    "ring-tie": "12: the voters follow any ring whose version is at least that of the state",
    "owners-found": "13: owners without a state create the first one",
    "left-early": "14: a node is erased while it is a voter",
    "told-early": "14: a former voter gets the state that excludes it before that is chosen",
    "released-before": "14: a node is erased because a state of an older ring excludes it",
    "old-copy": "limits: a node is rolled back to a snapshot, unnoticed",
}
# Schedules for the canaries that a random search finds slowly. Node 0 coordinates at first, and 0 to 2 are the owners.
# `only` isolates all other nodes. `hold` keeps back one kind of message for some nodes.
# `pass` lets later messages through, `deliver` delivers those that were kept, and `release` does both.
# `ring` commits a ring on all nodes. `learn` gives some nodes the ring with that version and those owners.
SCRIPTS = {
    "promise-unsynced": "only 12, hold propose 2, begin_epoch 1, crash 2, pass, only 02, 0 incr, only 12, release, "
                        "1 incr",
    "reordered": "hold propose 1, 0 incr, pass, only 01, 0 incr, release, only 12, 2 incr",
    "epoch-reused": "hold prepare 1, hold propose 1, 1 incr, crash 1, hold write 2, 1 incr, only 02, 2 incr",
    "longest-state": "only 0, 0 order, only 12, 1 incr, only 02, begin_epoch 0, 0 all",
    "merged-early": "0 incr, 0 incr, only 0, 0 incr, only 12, 1 take, 1 take, only 01, exchange 0, only 12, 1 all",
    "trimmed-early": "hold write 12, 0 incr, 0 set, wipe 0",
    "checked-once": "0 incr, corrupt 0, 0 incr",
    "sibling-dots": "0 sadd, only 02, 0 swap, corrupt 0, only 01, exchange 1, 0 members",
    "unconfirmed": "only 12, 1 sadd, 0 members",
    "confirmed-early": "hold accepted 0, 0 members, only 12, 1 sadd, 0 members, release",
    "expiry-direct": "0 set, hold accepted 0, 0 expire, expire 1, release, 0 get",
    "voter-by-name": "only 12, 1 incr, wipe 2, only 02, 0 incr",
    "not-joint": "learn 0345 1 345, hold propose 12, follow_ring 0, 0 incr, pass, only 12, 1 incr",
    "stale-id": "ring 02, follow_ring 0, leave 1, ring 01, follow_ring 0",
    "older-ring": "learn 12345 2 1, begin_epoch 1, learn 0 1 02, hold propose 2, begin_epoch 0, leave 2",
    "ring-tie": "learn 12345 1 1, begin_epoch 1, learn 0 1 02, hold propose 2, begin_epoch 0, leave 2",
    "told-early": "ring 345, hold accepted 0, follow_ring 0, hold propose 345, deliver, leave 1, leave 2",
    "released-before": "ring 0, follow_ring 0, ring 01, hold propose 1, follow_ring 0, ring 0, leave 1",
    "owners-found": "0 incr, ring 345, only 345, 3 incr",
    "old-copy": "restart 2, only 12, 1 incr, restart 2, only 02, 0 incr",
}
# These cost availability, not safety. Only they count as detected when the partition is stuck.
STICKING = ("trimmed-early", "trimmed-unsynced", "stale-id", "older-ring", "ring-tie", "left-early", "told-early",
            "released-before")
MESSAGES = ("prepare", "promise", "propose", "accepted", "outdated", "write", "stored", "repair", "commit", "leaving")
FACTORS = ((3,), (3, 3, 3, 4, 5), (3, 3, 3, 4, 5), (1,), (2,), (1, 2, 3))  # a run takes its rings from one of these
stats = Counter[str]()


class World:
    def __init__(self, seed, canary, script):
        self.random, self.canary, self.holds, self.held = random.Random(seed), canary, set(), []
        pick = self.random.choice
        self.now = self.serial = self.other_dots = 0
        self.events, self.history, self.cut, self.latest = [], [], set(), None
        self.writes, self.chosen_at, self.copies, self.losses = {}, {}, {}, []
        self.factors = (3,) if script else pick(FACTORS)
        self.skew, self.ttl_share, self.fragility = pick((0, 30)), pick((0.3, 1)), pick((0, 0, 0.03, 0.1))
        self.loss = {kind: pick((0, 0, 0.2)) for kind in MESSAGES}
        self.loss |= {"write": pick((0, 0.5)), "outdated": pick((0, 0.9))}
        self.slow = {kind: pick((0, 0, 0.4)) for kind in MESSAGES}
        self.is_reckless, self.is_calm, self.size = self.chance(0.25), bool(script), 6 if script else pick((3, 3, 4, 6))
        self.verbs = pick((list(KEYS), ["incr", "order", "all"], ["get", "get", "setnx", "expire"],
                           ["sadd", "swap", "swap", "spop", "members"], ["get", "get", "set", "cas", "flush"]))
        self.actions = [self.client] * 16 + [self.gossip, self.reroute]
        for action in (self.crash, self.pause, self.split, self.lose, self.commit_ring, self.elect, self.reroute,
                       self.exchange, self.repair_key, self.leave, self.expire, self.swing, self.follow):
            self.actions += [action] * pick((0, 0, 1, 4))
        self.nodes = [Node(self, name, Ring(0, (0, 1, 2)[:self.factors[0]])) for name in range(self.size)]
        self.route = [self.nodes[0]] * 2  # the coordinator in the view of two receiving nodes

    def chance(self, probability):
        return self.random.random() < probability

    def unique(self):
        self.serial += 1
        return self.serial

    def other_dot(self):
        self.other_dots += 1
        return 500 + self.other_dots

    def delay(self, kind):
        return self.random.random() * (50 if not self.is_calm and self.chance(self.slow[kind]) else 1)

    def at(self, delay, node, kind, *arguments):
        heapq.heappush(self.events, (self.now + delay, self.unique(), node, kind, arguments))

    def send(self, sender, node, kind, *arguments):
        if (kind, node.name) in self.holds:
            return self.held.append((node, kind, sender, *arguments))
        if (sender, node) in self.cut or not self.is_calm and self.chance(self.loss[kind]):
            if kind == "write" and self.chance(0.3):  # a hint
                self.at(self.random.random() * 300, node, kind, sender, *arguments)
            return
        for _ in range(1 + self.chance(0.03)):
            self.at(self.delay(kind), node, kind, sender, *arguments)

    def run_for(self, span):
        end = self.now + span
        while self.events and self.events[0][0] <= end:
            self.now, _, node, kind, arguments = heapq.heappop(self.events)
            if node.paused > self.now:
                self.at(node.paused - self.now + self.random.random(), node, kind, *arguments)
            else:
                getattr(node, "on_" + kind)(*arguments)
                if kind in ("prepare", "promise", "propose") and not self.is_calm and self.chance(self.fragility):
                    node.crash()
        self.now = end

    def note_chosen(self, state):
        stats["epochs"] += state.version[1] == 0
        if not self.latest or state.version > self.latest.version:
            stats["voter changes"] += bool(self.latest) and state.voters[0] != self.latest.voters[0]
            self.latest = state
        for dot, rows in state.pending:
            self.chosen_at.setdefault(id(rows), self.now)
            assert self.writes.setdefault(dot, rows) is rows or self.canary, "one-write"

    def submit(self, node, verb):
        """`counts` stays false for a command that was never proposed, so the checker allows it no effect."""
        expires = round(self.now + self.random.uniform(5, 80)) if self.chance(self.ttl_share) else None
        op = SimpleNamespace(verb=verb, value=self.unique(), expires=expires, start=self.now, end=NEVER, counts=False,
                             agreed=NEVER, write=None, node=node.name)
        self.history.append(op)
        if (self.canary, verb) in (("plain-write", "set"), ("plain-read", "members"), ("watermark", "flush")):
            node.bypass(op)
        else:
            self.at(0, node, "command", op)
        return op

    def newest_ring(self):
        return max(node.ring for node in self.nodes)

    # Each action gets two different nodes.

    def client(self, node, other):
        self.submit(self.route[self.chance(0.2)], self.random.choice(self.verbs))

    def reroute(self, node, other):
        owner = self.nodes[self.random.choice(node.ring.owners)]
        self.route = [owner, self.random.choice((owner, self.route[0]))]

    def elect(self, node, other):
        node.begin_epoch()

    def follow(self, node, other):
        """An owner that is no voter asks for the change, also in an idle partition."""
        self.route[0].follow_ring()

    def crash(self, node, other):
        stats["crashes"] += 1
        for crashed in self.nodes if self.chance(0.1) else [node]:
            crashed.restart()

    def pause(self, node, other):
        node.paused = self.now + self.random.random() * 60

    def split(self, node, other):
        side = {member: self.chance(0.5) for member in self.nodes}
        pairs = {(a, b) for a in self.nodes for b in self.nodes if side[a] != side[b]}
        self.cut = self.random.choice((set(), pairs, {(node, other)}, {(node, other), (other, node)}))

    def swing(self, node, other):
        """Two coordinators cannot reach each other. The other nodes choose sides, and one may fail meanwhile."""
        if self.route[0] is self.route[1]:
            self.route = [self.route[0], other if node is self.route[0] else node]
        self.route.reverse()
        side = {member: self.chance(0.2) for member in self.nodes} | {self.route[0]: False, self.route[1]: True}
        self.cut = {(a, b) for a in self.nodes for b in self.nodes if side[a] != side[b]}
        if node not in self.route and self.chance(0.5):
            self.random.choice((self.crash, self.lose))(node, other)

    def lose(self, node, other):
        if not self.losses or self.is_reckless and self.chance(0.5):
            loss = self.random.choice((node.wipe, node.wipe, node.lose_row, node.corrupt, node.corrupt))
            stats[loss.__name__] += 1
            self.losses.append(loss.__name__)
            loss()

    def commit_ring(self, node, other):
        n = min(self.size, self.random.choice(self.factors))
        node.ring = Ring(node.ring.version + 1, tuple(self.random.sample(range(self.size), n)))
        if self.size == 6 and self.chance(0.5):  # all owners change at once
            node.ring = node.ring._replace(owners=((3, 4, 5) if node.ring.version % 2 else (0, 1, 2))[:n])
        for member in self.nodes if self.chance(0.5) else ():
            self.gossip(node, member)

    def gossip(self, node, other):
        if (node, other) not in self.cut:
            other.ring = max(other.ring, node.ring)

    def exchange(self, node, other):
        node.send(node.ring.owners if self.is_calm or self.chance(0.3) else [other.name], "repair", node.data.filled(),
                  node.data.clock)

    def repair_key(self, node, other):
        node.send([other.name], "repair", node.data.filled(ROWS[self.random.choice("snm")]), 0)

    def leave(self, node, other):
        """A former owner drops its records (leave-3). The operator erases it, unless a newer ring exists."""
        if node.name in node.ring.owners:
            return
        if any(node.data.clock & ~self.nodes[name].synced.clock for name in node.ring.owners):
            return
        node.data = node.synced = Replica()
        if not node.is_released() and self.canary != "left-early":  # 14
            node.send(node.ring.owners, "leaving")
        elif node.ring == self.newest_ring():
            stats["erased"] += 1
            node.wipe()

    def expire(self, node, other):
        owners = [self.nodes[name] for name in node.ring.owners]
        if any((view(owner.data.rows).expires or NEVER) > self.now - self.skew for owner in owners):
            return
        if self.canary != "expiry-direct":  # 9
            return self.submit(self.route[0], "get")
        node.send(node.ring.owners, "repair", {"s": ({}, node.data.filled("s")["s"][1])}, 0)

    def found(self):
        """Several nodes set the property at once, with different rings."""
        while not self.latest:
            node, other = self.random.sample(self.nodes, 2)
            if self.chance(0.2):
                self.commit_ring(node, other)
            node.begin_epoch(founds=True)
            self.run_for(self.random.random() * 20)
            self.is_calm = self.now > 60

    def may_refuse(self):
        n = min(self.factors)
        return len(self.losses) > 1 or bool(self.losses) and n < (2 if self.losses == ["corrupt"] else 3)

    def settle(self):
        self.is_calm, self.cut, ring = True, set(), self.newest_ring()
        for node in self.nodes:
            node.ring = ring
        self.run_for(400)
        owners = [self.nodes[name] for name in ring.owners]
        for attempt in range(3):
            for node in self.nodes:
                if any(node.data != owner.data for owner in owners):
                    self.exchange(node, None)
            self.run_for(5)
            for node in self.nodes:
                node.sync()
            for node in self.nodes:
                self.leave(node, None)
            if attempt == 1:  # an epoch that was deposed unnoticed would refuse the last command
                owners[0].begin_epoch()
            owners[0].follow_ring()
            op = self.submit(owners[0], "all")
            self.run_for(2 * TIMEOUT)
        if op.end == NEVER or self.latest.voters != ({node.row.id for node in owners},):
            stats["refusing after losses"] += 1
            return "" if self.may_refuse() else "stuck"
        self.losses, rows = [], owners[0].data.rows
        is_clean = all(len(siblings) == 1 and not context for siblings, context in rows.values())
        return "" if self.canary or is_clean and all(node.data.rows == rows for node in owners) else "converge"

    def play(self, script):
        self.nodes[0].begin_epoch(founds=True)
        for step in script.split(", "):
            self.run_for(12)
            match step.split():
                case "only", names:
                    side = {self.nodes[int(name)] for name in names}
                    self.cut = {(a, b) for a in self.nodes for b in self.nodes if a is not b and not {a, b} <= side}
                case "hold", kind, names:
                    self.holds |= {(kind, int(name)) for name in names}
                case ["pass" | "deliver" | "release"]:
                    self.holds = self.holds if step == "deliver" else set()
                    while self.held and step != "pass":
                        self.at(0, *self.held.pop())
                case "ring", names:
                    for node in self.nodes:
                        node.ring = Ring(node.ring.version + 1, tuple(map(int, names)))
                case "learn", names, version, owners:
                    for name in names:
                        self.nodes[int(name)].ring = Ring(int(version), tuple(map(int, owners)))
                case name, verb if name.isdigit():
                    self.submit(self.nodes[int(name)], verb)
                case "exchange" | "expire" | "leave" as action, name:
                    getattr(self, action)(self.nodes[int(name)], None)
                case action, name:
                    getattr(self.nodes[int(name)], action)()
        self.run_for(12)
        self.holds = set()
        return self.judge(self.settle())

    def run(self):
        self.found()
        for _ in range(2):
            self.is_calm, pace = False, self.random.choice((2, 5, 10))
            for _ in range(100):
                self.random.choice(self.actions)(*self.random.sample(self.nodes, 2))
                self.run_for(self.random.random() * pace)
            wrong = self.settle()
            if wrong or self.losses:
                break
        return self.judge(wrong)

    def judge(self, wrong):
        self.history = [op for op in self.history if op.counts]
        # A shortcut: end each command with its round, or else when its write was chosen. An order of that history fits
        # this one too.
        ends = [min(op.agreed, op.end, self.chosen_at.get(id(op.write), NEVER)) for op in self.history]
        likely = [SimpleNamespace(**vars(op) | {"end": end}) for op, end in zip(self.history, ends) if end < NEVER]
        stats.update("answered" if op.end < NEVER else "indeterminate" for op in self.history)
        steps = 20000 if self.canary else 2000000
        verdict = is_linearizable(likely, self.skew, steps) or is_linearizable(self.history, self.skew, steps)
        return {True: wrong, False: "linearizable", None: "undecided"}[verdict]


def first_failure(canary, seeds, script=None):
    for seed in seeds:
        world = World(seed, canary, script)
        try:
            wrong = world.play(script) if script else world.run()
        except AssertionError as failed:
            wrong = str(failed)
        if wrong and not canary or wrong == "linearizable" or wrong == "stuck" and canary in STICKING:
            return f": {wrong} in {'scripted' if script else 'random'} run {seed}", world.history
    return "", []


def main(args):
    test_checker()
    if args and args[0] in CANARIES:
        wrong, history = first_failure(args[0], range(int(args[1]) if args[1:] else 0, 100000))
        for op in history:
            print(f"{op.start:7.1f} {op.end:7.1f} n{op.node} {op.verb} {op.value} expires {op.expires} -> {op.reply}")
        print(CANARIES[args[0]] + wrong)
        return not wrong
    failed, runs = 0, int(args[0]) if args else 100
    for canary in ("", *CANARIES):
        wrong, _ = first_failure(canary, range(3000 if canary else runs), SCRIPTS.get(canary))
        for script in () if canary else SCRIPTS.values():
            wrong = wrong or first_failure("", range(min(30, 1 + runs // 50)), script)[0]
        failed += bool(wrong) != bool(canary)
        print(f"{'ok' if bool(wrong) == bool(canary) else 'not ok'} - {canary or f'all rules {dict(stats)}'}{wrong}",
              flush=True)
    print(f"{len(CANARIES) + 1 - failed} passed, {failed} failed")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
