#!/usr/bin/env python3
"""Tests the checker of test/proof/linearizability.py with known histories, and against a search of all orders."""
import collections
import os
import random
import sys
from collections.abc import Sequence
from typing import Any

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "e2e"), os.path.join(HERE, "..", "proof")]
from lib import Cases, main  # noqa: E402
from linearizability import COMPARE_AND_SET, Checker, Operation, Violation, execute  # noqa: E402

KEYS, RANDOM_HISTORIES = ("a", "b"), 3000
X, EMPTY = frozenset("x"), frozenset[str]()
COMMANDS = (("GET a", "SET a 1", "SET a 2 NX", "GETDEL a", "DEL a", "INCR a", "INCR a", "CAS a 1 2", "INCR a; INCR b",
             "GET a; GET b"),
            ("SADD a x", "SADD b y", "SREM a x", "SMOVE a b x", "SMOVE b a x", "SCARD b", "SMEMBERS a; SMEMBERS b"))


def op(start: float, end: float, text: str, *replies: Any) -> Operation:
    """Without replies, the outcome is indeterminate."""
    commands = [tuple(part.split()) for part in text.split(";")]
    return Operation(tuple(("EVAL", COMPARE_AND_SET, "1", *words[1:]) if words[0] == "CAS" else words
                           for words in commands), start, end, replies or None)


ACCEPTED = {
    "each string command in turn": [
        op(0, 1, "GET a", None), op(2, 3, "SET a 1 NX", "OK"), op(4, 5, "SET a 2 NX", None), op(6, 7, "INCR a", 2),
        op(8, 9, "CAS a 1 5", 0), op(10, 11, "CAS a 2 5", 1), op(12, 13, "GETDEL a", "5"), op(14, 15, "DEL a", 0)],
    "each set command in turn": [
        op(0, 1, "SADD a x", 1), op(2, 3, "SADD a x", 0), op(4, 5, "SMOVE a b x", 1), op(6, 7, "SMOVE a b x", 0),
        op(8, 9, "SCARD a; SISMEMBER b x", 0, 1), op(10, 11, "SREM b x", 1), op(12, 13, "DEL b", 0)],
    "a read before a concurrent write": [op(0, 3, "SET a 1", "OK"), op(1, 2, "GET a", None)],
    "increments in the reverse order of their requests": [op(0, 3, "INCR a", 2), op(1, 2, "INCR a", 1)],
    "a reply and a request at the same time": [op(0, 1, "SET a 1", "OK"), op(1, 2, "GET a", None)],
    "an indeterminate write without effect": [op(0, 1, "SET a 1"), op(2, 3, "GET a", None)],
    "an indeterminate write with a late effect": [op(0, 1, "SET a 1"), op(2, 3, "GET a", None), op(4, 5, "GET a", "1")],
    "17 of 40 indeterminate increments": [*(op(i, i + 1, "INCR a") for i in range(40)), op(50, 51, "GET a", "17")],
}
REJECTED = {
    "two winners of a lock": [op(0, 2, "SET a 1 NX", "OK"), op(1, 3, "SET a 2 NX", "OK")],
    "no winner of a lock": [op(0, 2, "SET a 1 NX", None), op(1, 3, "SET a 2 NX", None)],
    "a token that is used twice": [op(0, 1, "SET a 1", "OK"), op(2, 4, "GETDEL a", "1"), op(3, 5, "GETDEL a", "1")],
    "two winners of a compare-and-set": [op(0, 1, "INCR a", 1), op(2, 4, "CAS a 1 2", 1), op(3, 5, "CAS a 1 3", 1)],
    "a repeated count": [op(0, 2, "INCR a", 1), op(1, 3, "INCR a", 1)],
    "a stale read": [op(0, 1, "SET a 1", "OK"), op(2, 3, "SET a 2", "OK"), op(4, 5, "GET a", "1")],
    "a read that goes back": [op(0, 9, "SET a 1", "OK"), op(1, 2, "GET a", "1"), op(3, 4, "GET a", None)],
    "a value that nobody wrote": [op(0, 1, "GET a", "1")],
    "a removed member that returns": [op(0, 1, "SADD a x", 1), op(2, 3, "SREM a x", 1), op(4, 5, "SMEMBERS a", X)],
    "an effect before its request": [op(0, 1, "GET a", "1"), op(2, 3, "SET a 1")],
    "an indeterminate write that is undone": [op(0, 1, "SET a 1"), op(2, 3, "GET a", "1"), op(4, 5, "GET a", None)],
    "an indeterminate write that runs twice": [op(0, 1, "SET a 1"), op(2, 3, "GETDEL a", "1"), op(4, 5, "GET a", "1")],
    "half of a block": [op(0, 1, "INCR a; INCR b"), op(2, 3, "GET a", "1"), op(4, 5, "GET b", None)],
    "half of an SMOVE": [op(0, 1, "SADD a x", 1), op(2, 3, "SMOVE a b x"),
                         op(4, 5, "SMEMBERS a; SMEMBERS b", EMPTY, EMPTY)],
}


def is_accepted(*pieces: Sequence[Operation]) -> bool:
    checker = Checker(KEYS)
    try:
        for piece in pieces:
            checker.check(piece)
    except Violation:
        return False
    return True


def has_order(left: list[Operation], values: dict[str, Any]) -> bool:
    """The definition of linearizability, without the checker's shortcuts."""
    ends = [each.end for each in left if each.replies is not None]
    if not ends:
        return True
    for first in left:
        after = dict(values)
        replies = tuple(execute(after, command) for command in first.commands)
        if first.start <= min(ends) and first.replies in (None, replies) and has_order(
                [each for each in left if each is not first], after):
            return True
    return False


def random_history(chance: random.Random) -> list[Operation]:
    """Runs operations in turn. A few of them get the wrong time, or have no effect despite their reply."""
    values, texts, history = dict.fromkeys(KEYS), chance.choice(COMMANDS), []
    for moment in range(7):
        moment += chance.choice((0, 0, 0, 0, -4, 4))
        operation = op(moment - chance.randrange(3), moment + chance.randrange(3), chance.choice(texts))
        target = values if chance.random() < 0.85 else dict(values)
        replies = tuple(execute(target, command) for command in operation.commands)
        operation.replies = replies if chance.random() < 0.7 else None
        history.append(operation)
    return history


def test(cases: Cases) -> None:
    for name, history in ACCEPTED.items():
        cases.ok(is_accepted(history), f"accepted: {name}")
    for name, history in REJECTED.items():
        cases.ok(not is_accepted(history), f"rejected: {name}")
    first, second = [op(0, 1, "INCR a", 1), op(2, 3, "INCR a")], [op(4, 5, "GET a", "2")]
    cases.ok(is_accepted(first, second), "an indeterminate write can take effect in a later piece of the history")
    cases.ok(not is_accepted(first, second, [op(6, 7, "GET a", "3")]), "it does so only once")

    verdicts: collections.Counter[bool] = collections.Counter()
    wrong = []
    for seed in range(RANDOM_HISTORIES):
        history = random_history(random.Random(seed))
        verdict = has_order(history, dict.fromkeys(KEYS))
        verdicts[verdict] += 1
        if is_accepted(history) != verdict:
            wrong.append(seed)
    cases.equal(wrong, [], f"a search of all orders agrees on {RANDOM_HISTORIES:,} random histories")
    cases.ok(min(verdicts[True], verdicts[False]) > RANDOM_HISTORIES / 5,
             f"both verdicts are common among them: {verdicts[False]:,} are rejected")


main(test)
