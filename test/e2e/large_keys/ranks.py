"""Ranks and negative indexes of a paged sorted set are exact, also beside writes and while replicas differ."""
import bisect
import random
from typing import Any

from lib import Cases
from paged import SIZE, WAIT_S, addition, name, names, read
from racing import Client, Command, clients_of, race

MOVERS, ROUNDS, BEST = 600, 150, 100
STEP = 25_000  # the rows that one read of a replica passes


class Board:
    """The model of a leaderboard. Its first MOVERS members only trade places with each other."""

    def __init__(self) -> None:
        self.chance = random.Random(1)
        self.rows = [(number, name(number)) for number in range(SIZE)]
        self.next = SIZE

    def change(self) -> Command:
        """Changes the model, and returns the command that does the same."""
        rank, kind = self.chance.randrange(MOVERS, len(self.rows)), self.chance.randrange(4)
        score, member = self.rows[rank]
        if kind == 0:
            width = self.chance.choice((1, 30))
            del self.rows[rank:rank + width]
            return "ZREMRANGEBYRANK", "board", rank, rank + width - 1
        if kind == 1:  # many equal scores, so that one block of ranks grows
            added = names(range(self.next, self.next + 40))
            self.next += len(added)
            self.rows = sorted(self.rows + [(score, each) for each in added])
            return ("ZADD", "board", *(word for each in added for word in (score, each)))
        new = self.chance.randrange(MOVERS, SIZE)
        del self.rows[rank]
        bisect.insort(self.rows, (new, member))
        return ("ZADD", "board", new, member) if kind == 2 else ("ZINCRBY", "board", new - score, member)

    def move(self) -> Command:
        """A write that leaves the answer to every question as it is."""
        return "ZADD", "board", self.chance.randrange(MOVERS), name(self.chance.randrange(MOVERS))

    def question(self) -> tuple[Command, Any]:
        rank, count = self.chance.randrange(MOVERS, len(self.rows) - 5), len(self.rows)
        score, member = self.rows[rank]
        five = [each for _, each in self.rows[rank:rank + 5]]
        questions: list[tuple[Command, Any]] = [
            (("ZRANK", "board", member), rank), (("ZREVRANK", "board", member), count - 1 - rank),
            (("ZRANGE", "board", rank, rank + 4), five),
            (("ZREVRANGE", "board", -rank - 5, -rank - 1), five[::-1]),
            (("ZRANGEBYSCORE", "board", "-inf", "+inf", "LIMIT", rank, 5), five),
            (("ZCOUNT", "board", "-inf", f"({score}"), bisect.bisect_left(self.rows, (score, b"")))]
        return self.chance.choice(questions)


def ranks_beside_writes(cases: Cases, cluster: Any) -> None:
    board, wrong = Board(), []
    with clients_of(cluster, (1, 2, 3)) as clients:
        clients[0].call(*addition("zset", "board", range(SIZE)))
        for turn in range(ROUNDS):
            writer, reader, mover = board.chance.sample(clients, 3)
            writer.call(*board.change())
            command, wanted = board.question()
            got = race([reader, mover], [command, board.move()], turn)[0]
            if got != wanted:
                wrong.append(f"round {turn}, {command}: {got}, not {wanted}")
        cases.ok(not wrong, f"{ROUNDS} queries by rank agree with a model while scores change", "\n".join(wrong))
        cases.ok(clients[1].call("ZRANGE", "board", MOVERS, -1) == [member for _, member in board.rows[MOVERS:]],
                 "the whole leaderboard agrees with the model")


def first_lookups(cases: Cases, cluster: Any) -> None:
    """Each command gets a new key, which has no block counts yet, and has to pass more rows than one step."""
    size, far = 2 * STEP + 100, STEP + 10
    stories: list[tuple[str, list[Command], list[Any]]] = [
        ("zset", [("ZRANK", "cold", name(2 * STEP))], [2 * STEP]),
        ("zset", [("ZREVRANGE", "cold", STEP - 1, STEP)], [names([size - STEP, size - STEP - 1])]),
        ("zset", [("EVAL", "return redis.call('ZCOUNT', KEYS[1], 1, ARGV[1])", 1, "cold", far)], [far]),
        ("zset", [("ZREMRANGEBYRANK", "cold", far, far + 1), ("ZRANGE", "cold", far - 1, far)],
         [2, names([far - 1, far + 2])]),
        ("list", [("LINDEX", "cold", STEP)], [name(STEP)]),
        ("list", [("LTRIM", "cold", 0, far), ("LRANGE", "cold", -2, -1)], [b"OK", names([far - 1, far])])]
    with Client(cluster.port(1)) as client:
        for kind, commands, wanted in stories:
            client.pipeline([addition(kind, "cold", range(size)), ("WAIT", 2, WAIT_S * 1000)])
            cases.equal([client.ask(*command) for command in commands], wanted,
                        f"the first {commands[0][0]} is exact among {size} elements")
            client.call("DEL", "cold")


def trim_with_stale_replica(cases: Cases, cluster: Any) -> None:
    """An owner misses the first trim. Writes in flight to the partition then keep the replicas' clocks apart."""
    key, best = "{game}:board", names(range(SIZE - BEST, SIZE))
    trim = ("ZREMRANGEBYRANK", key, 0, -BEST - 1)
    with Client(cluster.port(1)) as client:
        away, other, _ = client.owners(key)
    with Client(cluster.port(other)) as client:
        client.pipeline([addition("zset", key, range(SIZE)), ("WAIT", 2, WAIT_S * 1000)])
        cluster.end(away)
        cases.equal(client.ask(*trim), SIZE - BEST, "a leaderboard is trimmed while an owner is down")
        cluster.start(away)
        replies = []
        with clients_of(cluster, [away] * 4) as players:
            moves = [("INCR", f"{{game}}:moves:{number}") for number in range(len(players))]
            for turn in range(6):
                command = ("ZCARD", key) if turn % 2 else trim
                replies.append(race([*players, client], [*moves, command], turn)[-1])
        cases.equal(replies, [0, BEST] * 3, "when it is back, further trims remove nothing, and the count is exact")
    with clients_of(cluster, cluster.nodes) as clients:
        cases.equal([read(client, ("ZRANGE", key, 0, -1))[0] for client in clients], [best] * len(clients),
                    f"every node returns the best {BEST} members")
