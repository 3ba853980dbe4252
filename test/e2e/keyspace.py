"""For the tests of backups and imports: a redis-server, sample data, and the contents of a server."""
from __future__ import annotations

import os
import random
import subprocess
import time
from collections.abc import Iterable, Sequence
from typing import Any

from cluster import wait_until
from lib import GRAMME, Lines, Resp, RespError, environment, free_port_base, is_port_free, temporary_dir

Contents = dict[tuple[int, bytes], tuple[bytes, Any, int]]
Command = tuple[Any, ...]


class Redis:
    """A redis-server on loopback; use it with `with`."""

    def __init__(self, *options: str, directory: str | None = None, program: str = "redis-server",
                 host: str = "127.0.0.1", port: int = 0) -> None:
        self.dir = directory or temporary_dir()
        first = port or free_port_base(1) + 800
        self.host = host
        self.port = port or next(at for at in range(first, first + 90, 2) if is_port_free(at) and is_port_free(at + 1))
        self.url = f"redis://{host}:{self.port}"
        self.file = os.path.join(self.dir, "dump.rdb")
        words = [word.replace("BUS_PORT", str(self.port + 1)) for word in options]
        self.process = subprocess.Popen(
            [program, "--bind", host, "--port", str(self.port), "--save", "", "--dir", self.dir,
             "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes", *words], stdout=subprocess.DEVNULL)
        wait_until(self.is_ready, 60, "redis-server is ready")

    def restart(self) -> None:
        """After a crash. It has the data of its last snapshot."""
        self.__exit__()
        self.process = subprocess.Popen(self.process.args, stdout=subprocess.DEVNULL)
        wait_until(self.is_ready, 60, "redis-server is ready")

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise RuntimeError("redis-server has ended")
        try:
            return not str(self.ask("PING")).startswith("LOADING")
        except OSError:
            return False

    def ask(self, *words: Any) -> Any:
        with Resp(self.port, host=self.host) as connection:
            return connection.ask(*words)

    def __enter__(self) -> Redis:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()


def replica_of(primary: Redis) -> Redis:
    replica = Redis("--replicaof", primary.host, str(primary.port))
    wait_until(lambda: b"master_link_status:up" in replica.ask("INFO"), 60, "the replica is in sync")
    return replica


class Running:
    """A gramme command in the background, whose standard error can be awaited; use it with `with`."""

    def __init__(self, *words: str, stdin: Any = subprocess.DEVNULL, env: dict[str, str] | None = None) -> None:
        self.process = subprocess.Popen([GRAMME, *words], stdin=stdin, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, env=env or environment())
        self.input: Any = self.process.stdin
        self.output: Any = self.process.stdout
        self.lines = Lines(self.process.stderr)
        self.said: list[str] = []

    def wait_for(self, text: str) -> None:
        while (line := self.lines.next(time.monotonic() + 90)) is not None:
            self.said.append(line)
            if text in line:
                return
        raise RuntimeError(f"it has ended without saying {text!r}: {self.said}")

    def end(self) -> tuple[int, bytes]:
        """Returns the exit code and the standard output."""
        output = self.output.read()
        while (line := self.lines.next(time.monotonic() + 90)) is not None:
            self.said.append(line)
        return self.process.wait(), output

    def __enter__(self) -> Running:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()


def write(port: int, commands: Sequence[Command]) -> None:
    with Resp(port) as connection:
        errors = [reply for reply in connection.write_all(list(commands)) if isinstance(reply, RespError)]
    if errors:
        raise RuntimeError(f"a write has failed: {errors[0]}")


def samples(count: int, large: int) -> list[Command]:
    """Keys of every type in databases 0 and 3, and collections of `large` elements."""
    commands: list[Command] = []
    for database in (3, 0):
        commands.append(("SELECT", database))
        for i in range(count):
            commands += [("SET", b"s\0\xff\r\n%d" % i, b"\0v%d" % i * i), ("INCRBY", f"n{i}", i - 3),
                         ("HSET", f"h{i}", "a", i, "", "", "b", "x" * i), ("SADD", f"e{i}", i, 70000, "m" * (i % 2)),
                         ("ZADD", f"z{i}", i / 7, "a", "-inf", "b", "1e300", "c"), ("RPUSH", f"l{i}", 2, "b", 2, ""),
                         ("LPUSH", f"l{i}", i), ("PEXPIREAT", "nhezl"[i % 5] + str(i), 4000000000000 + i),
                         ("LINSERT", f"l{i}", "AFTER", "b", "inserted"), ("LSET", f"l{i}", -2, "set")]
    for first in range(0, large, 1000):
        numbers = range(first, min(first + 1000, large))
        commands.append(("HSET", "large-hash", *(word for n in numbers for word in (f"f{n}", n))))
        commands.append(("ZADD", "large-zset", *(word for n in numbers for word in (n % 100, f"m{n}"))))
        if first < 7000:
            commands.append(("RPUSH", "long-list", *numbers))
    if large:
        commands += [("PEXPIREAT", "large-hash", 4000000000000), ("SET", "large-string", os.urandom(1 << 20))]
    return commands


def value_of(kind: bytes, reply: Any) -> Any:
    if kind in (b"hash", b"zset"):
        return {name: float(value) if kind == b"zset" else value for name, value in zip(reply[::2], reply[1::2])}
    return sorted(reply) if kind == b"set" else reply


def contents(port: int, databases: Iterable[int] = (0, 3)) -> Contents:
    """Type, value and expiry time of every key. A type that Gramme lacks has no value."""
    reads = {b"string": ("GET",), b"hash": ("HGETALL",), b"set": ("SMEMBERS",), b"list": ("LRANGE", 0, -1),
             b"zset": ("ZRANGE", 0, -1, "WITHSCORES")}
    found: Contents = {}
    with Resp(port) as connection:
        for database in databases:
            if isinstance(connection.ask("SELECT", database), RespError):
                raise RuntimeError(f"there is no database {database}")
            keys = connection.read_all([("KEYS", "*")])[0]
            kinds = connection.read_all([("TYPE", key) for key in keys])
            asked = [reads.get(kind, ("EXISTS",)) for kind in kinds]
            values = connection.read_all([(words[0], key, *words[1:]) for key, words in zip(keys, asked)])
            times = connection.read_all([("PEXPIRETIME", key) for key in keys])
            for key, kind, value, expires in zip(keys, kinds, values, times):
                found[database, key] = (kind, value_of(kind, value), expires)
    return found


def differences(got: Contents, wanted: Contents) -> list[str]:
    keys = sorted(key for key in got.keys() | wanted.keys() if got.get(key) != wanted.get(key))
    return [f"{key!r:.60}: {got.get(key)!r:.100}, not {wanted.get(key)!r:.100}" for key in keys[:5]]


def random_write(chance: random.Random, keys: int) -> Command:
    """Many of these are commands that Gramme refuses. Some fail for their key's type."""
    a, b, c = (f"r{chance.randrange(keys)}" for _ in range(3))
    n = chance.randrange(20)
    commands: list[Command] = [
        ("SET", a, n), ("SET", a, n, "EX", 10000 + n), ("INCRBYFLOAT", a, 0.1), ("SETBIT", a, n, 1), ("DEL", a, b),
        ("MSET", a, 1, b, 2), ("HSET", a, n, n), ("HINCRBYFLOAT", a, n, 0.5), ("SADD", a, n, n + 1), ("SPOP", a),
        ("ZADD", a, n, n), ("ZUNIONSTORE", a, 2, b, c), ("RPUSH", a, n), ("LINSERT", a, "BEFORE", n, "x"),
        ("LMOVE", a, b, "LEFT", "RIGHT"), ("SORT", a, "ALPHA", "STORE", b), ("RENAME", a, b), ("PERSIST", a),
        ("EXPIRE", a, 20000 + n), ("PEXPIRE", a, 1), ("MOVE", a, 3 * (n % 2)), ("COPY", a, b, "DB", 3 * (n % 2)),
        ("EVAL", "redis.call('set', KEYS[1] .. 'x', 1)", 1, a), ("SELECT", 3 * (n % 2))]
    return chance.choice(commands)


def large_keys(size: int) -> list[Command]:
    """One collection of each type, with the name of that type."""
    pairs = [number for number in range(size) for _ in range(2)]
    return [("HSET", "hash", *pairs), ("ZADD", "zset", *pairs), ("SADD", "set", *range(size)),
            ("RPUSH", "list", *range(size))]


def element_write(chance: random.Random, size: int) -> Command:
    """Changes a few elements, or the TTL, of one of those."""
    a, b, key = chance.randrange(2 * size), chance.randrange(size), chance.choice(("hash", "zset", "set", "list"))
    commands: list[Command] = [
        ("HSET", "hash", a, b, "", a), ("HDEL", "hash", a, b), ("HINCRBYFLOAT", "hash", a, 0.5), ("SADD", "set", a),
        ("SREM", "set", a, b), ("SPOP", "set", 2), ("ZADD", "zset", "GT", a, b), ("ZADD", "zset", "-inf", a, 1, b),
        ("ZINCRBY", "zset", 0.1, a), ("ZREM", "zset", b), ("ZPOPMAX", "zset"), ("ZREMRANGEBYRANK", "zset", 0, 1),
        ("LPUSH", "list", a, b), ("RPUSH", "list", a, a), ("LPOP", "list"), ("LTRIM", "list", 1, -2),
        ("RPOPLPUSH", "list", "list"), ("EXPIRE", key, 10000 + a), ("PERSIST", key)]
    return chance.choice(commands)
