# mypy: allow-untyped-defs, no-check-untyped-defs
"""The oracle of strict.py: one sequential store, and a search for a linearization of a history."""
from collections import namedtuple
from types import SimpleNamespace

NEVER = float("inf")

Store = namedtuple("Store", "s expires n a b", defaults=(None, None, None, None, None))
KEYS = {"get": "s", "set": "s", "setnx": "s", "getdel": "s", "cas": "s", "expire": "s", "flush": "s", "incr": "n",
        "take": "n", "sadd": "m", "spop": "m", "swap": "m", "members": "m", "order": "ns", "all": "mns"}
TRANSACTIONS = ("cas", "take", "swap", "order", "all")


def execute(op, d):
    """The reply of a command, and the store after it."""
    written, deleted = d._replace(s=op.value, expires=op.expires), d._replace(s=None, expires=None)
    match op.verb:
        case "get": return d.s, d
        case "set": return True, written
        case "setnx": return (False, d) if d.s else (True, written)
        case "cas": return (d.s, written) if d.s else (None, d)
        case "getdel": return d.s, deleted
        case "flush": return True, deleted
        case "expire": return (True, d._replace(expires=op.expires)) if d.s else (False, d)
        case "incr": return d.n, d._replace(n=(d.n or 0) + 1)
        case "take": return d.n, d._replace(n=d.n - 1 or None) if d.n else d
        case "sadd": return d.a, d._replace(a=1)
        case "spop": return ("a", d._replace(a=None)) if d.a else (d.b, d._replace(b=None))
        case "swap": return (d.a, d.b), d._replace(a=d.b, b=d.a)
        case "members": return (d.a, d.b), d
        case "order": return (d.n, d.s), written._replace(n=(d.n or 0) + 1)
        case "all": return d, d


def base(mask):
    """The bits below the first gap."""
    return mask & ~(mask + 1)


def is_linearizable(history, skew, steps):
    """A depth-first search over all orders. A command without a reply takes effect at any later time, or never.

    A key expires once, within `skew` of its expiry time. The result is None if the search needs too many steps.
    """
    done = sorted((op for op in history if op.end < NEVER), key=lambda op: op.start)
    unknown = [op for op in history if op.end == NEVER]
    stack, seen = [(0, 0, Store())], {}
    while stack:
        if (steps := steps - 1) == 0:
            return None
        placed, used, store = stack.pop()
        tried = seen.setdefault((placed, store), [])
        if any(earlier & used == earlier for earlier in tried):
            continue
        tried.append(used)
        limit, moves = NEVER, []
        for i in range(base(placed).bit_length(), len(done)):
            if done[i].start > limit:
                break
            if not placed >> i & 1:
                limit = min(limit, done[i].end)
                moves.append((done[i], placed | 1 << i, used))
        if not moves:
            return True
        late = [(op, placed, used | 1 << i) for i, op in enumerate(unknown) if op.start <= limit and not used >> i & 1]
        due = store.expires or NEVER
        # A command whose reply shows that it changed nothing can go first.
        reads = [(op, *rest) for op, *rest in moves if op.verb not in ("flush", "expire") and due > op.start - skew
                 and execute(op, store) == (op.reply, store)]
        for op, now_placed, now_used in reads[:1] or late + moves[::-1]:
            may_expire = "s" in KEYS[op.verb] and due <= limit + skew
            must_expire = may_expire and due <= op.start - skew
            for before in [store] * (not must_expire) + [store._replace(s=None, expires=None)] * may_expire:
                reply, after = execute(op, before)
                if op.end == NEVER or reply == op.reply:
                    stack.append((now_placed, now_used, after))
    return False


def test_checker():
    def check(*ops):
        return is_linearizable([SimpleNamespace(verb=verb, value=7, expires=50, start=start, end=end, reply=reply)
                                for verb, start, end, reply in ops], 5, 1000)

    assert check(("setnx", 0, 9, False), ("setnx", 1, 2, True))
    assert not check(("setnx", 0, 9, True), ("setnx", 1, 2, True))
    assert not check(("set", 0, 1, True), ("get", 2, 3, None))
    assert check(("set", 0, NEVER, None), ("get", 2, 3, None), ("get", 4, 5, 7))
    assert not check(("set", 0, NEVER, None), ("getdel", 2, 3, 7), ("get", 4, 5, 7))
    assert check(("set", 0, 1, True), ("get", 46, 47, None))
    assert not check(("set", 0, 1, True), ("get", 46, 47, None), ("get", 48, 49, 7))
    assert not check(("set", 0, 1, True), ("get", 56, 57, 7))
    assert not check(("order", 0, NEVER, None), ("all", 2, 3, Store(n=1)))
