"""Random commands on sorted sets, lists, bitmaps and HyperLogLogs, sent to a redis-server and to random nodes.

The keys have all three row layouts. Increments are multiples of 1/4, because other sums can differ in their last
digits. Scores are never -0, and ranges by name are used only where all scores are equal.
"""
import random
from typing import Any, Callable

from lib import Cases, Resp, encode

Words = list[Any]
Receive = Callable[[Resp], list[Any]]

# How many names a key's commands choose from, and how many of them it begins with.
SCORED = {"z:small": (12, 0), "z:other": (12, 0), "z:rows": (400, 300), "z:paged": (14000, 12000)}
NAMED = {"n:small": (12, 0), "n:rows": (400, 300), "n:paged": (14000, 12000)}
SETS = {"s:small": 8, "s:rows": 300, "s:paged": 12000}
LISTS = ["l:small", "l:other", "l:rows"]
PAGED_LIST, PAGED_ELEMENTS = "l:paged", 12000
BITMAPS = {"b:small": 40, "b:other": 40, "b:large": 400_000}  # in bits
VISITORS = {"h:small": 30, "h:other": 30, "h:dense": 100_000}  # the elements to choose from
ODD_SCORES = ["inf", "-inf", "+inf", "0.1", "1e300", "-2.5e-300", "3.0000000000000004", "9007199254740993", "1e17"]
NONSENSE = ["", "x", "nan", "(", "1 ", "1.5", "-1", "99999999999999999999", "WITHSCORES", "LIMIT", "NX", "[a"]


class Draw:
    def __init__(self, seed: int):
        self.random = random.Random(seed)
        self.pick, self.between = self.random.choice, self.random.randint

    def one_in(self, count: int) -> bool:
        return self.between(1, count) == 1

    def maybe(self, *words: Any) -> Words:
        return list(words) if self.one_in(2) else []

    def index(self, size: int) -> int:
        return self.between(-size - 2, size + 2) if self.one_in(3) else self.between(-12, 12)

    def indexes(self, size: int, width: int) -> Words:
        start = self.index(size)
        stop = start + self.between(-1, width)
        return [start, self.index(size) if size <= 400 else max(stop, 0) if start >= 0 else min(stop, -1)]

    def limit(self, size: int) -> Words:
        offset = self.between(-1, size if self.one_in(8) else 5)
        return self.maybe("LIMIT", offset, self.between(-1, 8))

    def scores(self, size: int, width: int) -> Words:
        low = self.between(-4, size) / 4
        ends = [f"{self.pick(['', '('])}{end}" for end in (low, low + self.between(-1, width) / 4)]
        if size <= 400 and self.one_in(4):
            side = self.between(0, 1)
            ends[side] = self.pick(["", "("]) + ("-inf", "+inf")[side]
        return ends

    def names(self, size: int, width: int) -> Words:
        low = self.between(0, size)
        ends = [f"{self.pick('[(')}m{max(end, 0):05}" for end in (low, low + self.between(-1, width))]
        if size <= 400 and self.one_in(4):
            ends[self.between(0, 1)] = self.pick("-+")
        return ends

    def members(self, size: int, most: int = 4) -> Words:
        return [f"m{self.between(0, size):05}" for _ in range(self.between(1, most))]

    def zadd(self, key: str, size: int) -> Words:
        options = [option for option in ("NX", "XX", "GT", "LT", "CH") if self.one_in(7)]
        if key in NAMED:
            return ["ZADD", key, *options, *(word for name in self.members(size, 8) for word in (0, name))]
        if self.one_in(12):
            return ["ZADD", key, *options, self.pick(ODD_SCORES), f"odd{self.between(0, 3)}"]
        if self.one_in(5):
            amount, name = self.between(-9, 9) / 4, self.members(size)[0]
            return self.pick([["ZINCRBY", key, amount, name], ["ZADD", key, *options, "INCR", amount, name]])
        pairs = [(self.between(-4, size) / 4, name) for name in self.members(size, 8)]
        return ["ZADD", key, *options, *(word for pair in pairs for word in pair)]

    def by_range(self, key: str, size: int) -> Words:
        by, ends = ("LEX", self.names) if key in NAMED else ("SCORE", self.scores)
        shown = self.limit(size) + (self.maybe("WITHSCORES") if by == "SCORE" else [])
        low, high = ends(size, 30)
        return self.pick([
            [f"ZRANGEBY{by}", key, low, high, *shown],
            [f"ZREVRANGEBY{by}", key, high, low, *shown],
            ["ZRANGE", key, low, high, f"BY{by}", *shown],
            ["ZRANGE", key, high, low, f"BY{by}", "REV", *shown],
            ["ZLEXCOUNT" if by == "LEX" else "ZCOUNT", key, *ends(size, size)],
            [f"ZREMRANGEBY{by}", key, *ends(size, 4)]])

    def on_sorted_set(self) -> Words:
        key, (size, _) = self.pick([*SCORED.items(), *NAMED.items()])
        if self.one_in(3):
            return self.zadd(key, size)
        if self.one_in(3):
            return self.by_range(key, size)
        return self.pick([
            ["ZREM", key, *self.members(size)], ["ZSCORE", key, self.members(size)[0]], ["ZCARD", key],
            ["ZMSCORE", key, *self.members(size), "odd0"],
            [self.pick(["ZRANK", "ZREVRANK"]), key, self.members(size)[0]],
            ["ZRANGE", key, *self.indexes(size, 20), *self.maybe("REV"), *self.maybe("WITHSCORES")],
            ["ZREVRANGE", key, *self.indexes(size, 20), *self.maybe("WITHSCORES")],
            ["ZREMRANGEBYRANK", key, *self.indexes(size if size > 400 or self.one_in(20) else 9999, 2)],
            [self.pick(["ZPOPMIN", "ZPOPMAX"]), key, *self.maybe(self.between(0, 3))],
            ["ZRANDMEMBER", key, *self.maybe(self.between(-20, 20), *self.maybe("WITHSCORES"))]])

    def on_several_sets(self) -> Words:
        """Large inputs are rare where the result is large. Weights are positive, so that no score becomes -0."""
        kind = self.pick(["ZINTER", "ZINTER", "ZUNION", "ZDIFF"])
        small, every = ["z:small", "n:small", "s:small", "none"], [*SCORED, *NAMED, *SETS]
        keys = [self.pick(every if self.one_in(20) else small)]
        keys += [self.pick(every if kind != "ZUNION" or self.one_in(20) else small) for _ in range(self.between(0, 3))]
        if kind == "ZINTER":
            self.random.shuffle(keys)
        if kind == "ZINTER" and self.one_in(4):
            return ["ZINTERCARD", len(keys), *keys, *self.maybe("LIMIT", self.between(0, 3))]
        options = [] if kind == "ZDIFF" else [*self.maybe("WEIGHTS", *(self.pick([1, 2, 3]) for _ in keys)),
                                              *self.maybe("AGGREGATE", self.pick(["SUM", "MIN", "MAX"]))]
        if self.one_in(2):
            return [kind, len(keys), *keys, *options, *self.maybe("WITHSCORES")]
        return self.pick([[f"{kind}STORE", "z:result", len(keys), *keys, *options],
                          ["ZRANGE", "z:result", 0, 20, "WITHSCORES"]])

    def on_list(self) -> Words:
        key = self.pick(LISTS)
        size = 300 if key == "l:rows" else 10
        values = [self.pick(["a", "b", "", f"value {self.between(0, 99)}"]) for _ in range(self.between(1, size // 3))]
        if self.one_in(4):
            return [self.pick(["LPUSH", "RPUSH", "LPUSH", "RPUSH", "LPUSHX", "RPUSHX"]), key, *values]
        return self.pick([
            [self.pick(["LPOP", "RPOP"]), key, *self.maybe(self.between(0, 4))], ["LLEN", key],
            ["LRANGE", key, *self.indexes(size, 20)], ["LINDEX", key, self.index(size)],
            ["LTRIM", key, *self.pick([[0, size], [-size, -1], [1, -2], self.indexes(size, size)])],
            ["LREM", key, self.between(-3, 3), values[0]]])

    def on_list_places(self) -> Words:
        key = self.pick([*LISTS, PAGED_LIST])
        size = {"l:rows": 300, PAGED_LIST: PAGED_ELEMENTS}.get(key, 10)
        value = self.pick(["a", "b", "", f"value {self.between(0, max(size // 3, 99))}"])
        rank = self.maybe("RANK", self.pick([-2, -1, 1, 2]))
        return self.pick([
            ["LINSERT", key, self.pick(["BEFORE", "AFTER"]), value, self.pick(["a", f"value {self.between(0, 99)}"])],
            ["LSET", key, self.index(size), value], ["LRANGE", key, *self.indexes(size, 20)],
            ["LPOS", key, value, *rank, *self.maybe("COUNT", self.between(0, 3)), *self.maybe("MAXLEN", size // 2)]])

    def pop(self) -> Words:
        lists = [self.pick([*LISTS, PAGED_LIST, "none"]) for _ in range(self.between(2, 3))]
        sets = [self.pick([*SCORED, "none"]) for _ in lists]
        ends, end = [self.pick(["LEFT", "RIGHT"]) for _ in range(2)], self.pick(["MIN", "MAX"])
        count, timeout = self.maybe("COUNT", self.between(1, 3)), 0.002
        return self.pick([
            ["LMOVE", *lists[:2], *ends], ["BLMOVE", *lists[:2], *ends, timeout], ["RPOPLPUSH", *lists[:2]],
            ["BRPOPLPUSH", *lists[:2], timeout], [self.pick(["BLPOP", "BRPOP"]), *lists, timeout],
            ["LMPOP", len(lists), *lists, ends[0], *count], ["BLMPOP", timeout, len(lists), *lists, ends[0], *count],
            ["ZMPOP", len(sets), *sets, end, *count], ["BZMPOP", timeout, len(sets), *sets, end, *count],
            [f"BZPOP{end}", *sets, timeout]])

    def field(self, bits: int) -> Words:
        place = [f"{self.pick('iu')}{self.pick([1, 3, 8, 17, 63])}", self.pick([self.between(0, bits), "#2"])]
        amount = self.pick([self.between(-9, 9), self.between(-2 ** 40, 2 ** 40), 2 ** 63 - 1])
        return self.pick([["GET", *place], ["SET", *place, amount], ["INCRBY", *place, amount],
                          ["OVERFLOW", self.pick(["WRAP", "SAT", "FAIL"])]])

    def on_bitmap(self) -> Words:
        key, bits = self.pick([*BITMAPS.items()])
        span = self.maybe(self.index(bits // 8), self.index(bits // 8), *self.maybe(self.pick(["BYTE", "BIT"])))
        return self.pick([
            ["SETBIT", key, self.between(0, bits), self.between(0, 1)], ["GETBIT", key, self.between(0, bits)],
            ["BITCOUNT", key, *span], ["BITPOS", key, self.between(0, 1), *span], ["GET", "b:other"],
            ["BITFIELD", key, *(word for _ in range(self.between(1, 4)) for word in self.field(bits))],
            ["BITOP", self.pick(["AND", "OR", "XOR"]), "b:result", key, self.pick([*BITMAPS])],
            ["BITOP", "NOT", "b:other", "b:small"], ["BITCOUNT", "b:result"]])

    def on_hyperloglog(self) -> Words:
        key, size = self.pick([*VISITORS.items()])
        return self.pick([
            ["PFADD", key, *(self.between(0, size) for _ in range(self.between(0, min(size // 10, 2000))))],
            ["PFCOUNT", key, *self.maybe(self.pick([*VISITORS, "h:result"]))],
            self.pick([["PFMERGE", "h:result", key, "h:other"], ["DEL", "h:result", "h:other"]])])

    def store_range(self) -> Words:
        key, (size, _) = self.pick([*SCORED.items()])
        return ["ZRANGESTORE", "z:result", key, *self.pick([[*self.indexes(size, 20), *self.maybe("REV")],
                                                            [*self.scores(size, 30), "BYSCORE", *self.limit(size)]])]

    def on_any_key(self) -> Words:
        key = self.pick([*SCORED, *NAMED, *LISTS])
        small, other = self.pick([["z:small", "z:other"], ["l:small", "l:other"]])
        return self.pick([
            ["TYPE", key], ["EXISTS", key], ["EXPIREAT", key, 2 ** 32 + self.between(0, 9)], ["EXPIRETIME", key],
            ["PERSIST", key], ["DEL", small], ["RENAME", small, other], ["COPY", other, small, *self.maybe("REPLACE")],
            ["GET", key], ["SCARD", key], ["LLEN", key], ["ZCARD", key]])

    def command(self) -> Words:
        if self.one_in(12):
            return self.on_several_sets()
        if self.one_in(3):
            return self.pick([self.on_list_places, self.on_list_places, self.pop, self.pop, self.on_bitmap,
                              self.on_bitmap, self.on_hyperloglog, self.store_range])()
        words = self.on_any_key() if self.one_in(12) else self.on_list() if self.one_in(4) else self.on_sorted_set()
        if len(words) > 2 and words[1].endswith("small") and words[0][0] in "ZL" and self.one_in(25):
            position = self.between(2, len(words) - 1)
            if words[1] != "n:small" or words[0] != "ZADD":
                words[position] = self.pick(NONSENSE)
        return words

    def batch(self) -> list[Words]:
        """One command, or a transaction."""
        if not self.one_in(15):
            return [self.command()]
        commands = [self.command() for _ in range(60)]
        same_key = [words for words in commands if words[1] == commands[0][1] and words[0] != "ZRANDMEMBER"]
        return [["MULTI"], *same_key[:self.between(1, 6)], ["EXEC"]]


def refill() -> list[Words]:
    commands = []
    for key, (_, count) in {**SCORED, **NAMED}.items():
        for first in range(0, count, 2000):
            pairs = [(0 if key in NAMED else number * 7 % count / 4, f"m{number:05}")
                     for number in range(first, min(first + 2000, count))]
            commands.append(["ZADD", key, "NX", *(word for pair in pairs for word in pair)])
    for key, count in SETS.items():
        commands += [["SADD", key, *(f"m{number:05}" for number in range(first, min(first + 2000, count)))]
                     for first in range(0, count, 2000)]
    values = [f"value {number % (PAGED_ELEMENTS // 3)}" for number in range(PAGED_ELEMENTS)]
    return [*commands, ["DEL", PAGED_LIST], ["RPUSH", PAGED_LIST, *values]]


def shape(reply: list[Any]) -> Any:
    """Only the types and the lengths of arrays."""
    return [reply[0], *map(shape, reply[1:])] if reply[0][:1] in b"*-" else reply[0][:1]


def scan(nodes: list[Resp], key: str, draw: Draw, receive: Receive) -> list[Any]:
    """All members with their scores. Each page is read through another node."""
    found: list[Any] = []
    cursor = b"0"
    while True:
        node = draw.pick(nodes)
        node.send(encode("ZSCAN", key, cursor, "COUNT", 500))
        _, (_, cursor), page = receive(node)
        found += zip(page[1::2], page[2::2])
        if (cursor := cursor.strip()) == b"0":
            return sorted(found)


def compare(cases: Cases, redis: Resp, nodes: list[Resp], receive: Receive, version: int, count: int) -> None:
    draw, sent, wrong = Draw(version), 0, list[str]()

    def ask(commands: list[Words]) -> None:
        node = draw.pick(nodes)
        for connection in (redis, node):
            connection.send(b"".join(encode(*words) for words in commands))
        for words in commands:
            theirs, ours = receive(redis), receive(node)
            if (shape(theirs) != shape(ours)) if words[0] == "ZRANDMEMBER" else theirs != ours:
                wrong.append(f"{commands}"[:400] + f"\n  got    {ours}"[:400] + f"\n  wanted {theirs}"[:400])

    for connection in (redis, *nodes):
        for words in (["HELLO", str(version)], ["FLUSHALL"]):
            connection.send(encode(*words))
            assert receive(connection)[0][:1] != b"-"
    for round_ in range(0, count, 10000):
        ask(refill())
        while sent < min(round_ + 10000, count) and len(wrong) < 5:
            batch = draw.batch()
            sent += max(1, len(batch) - 2)
            ask(batch)
    cases.ok(not wrong, f"{sent} random commands, RESP{version}", "\n".join(wrong))
    differ = [key for key in {**SCORED, **NAMED}
              if scan(nodes, key, draw, receive) != scan([redis], key, draw, receive)]
    cases.equal(differ, [], "ZSCAN through changing nodes then shows the same members, each once")
