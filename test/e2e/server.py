"""The process of one `gramme server`, for the suites that start nodes one by one."""
from __future__ import annotations

import atexit
import os
import subprocess
import time
from collections.abc import Sequence

from lib import LONG_TIMEOUTS, Lines, environment

GIVE_UP_S = 180  # only a failing run waits this long


class Server(subprocess.Popen[bytes]):
    """Starts at once, and is killed when the test ends."""

    def __init__(self, command: Sequence[str], log: str | os.PathLike[str], env: dict[str, str] | None = None,
                 keep_log: bool = False, stderr: int | None = None) -> None:
        """The node logs to the file `log`, unless `stderr` is given. `env` adds to the environment of the tests."""
        self.log = log
        with open(log, "a" if keep_log else "w") as file:
            super().__init__(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr or file,
                             env={**environment(), **LONG_TIMEOUTS, **(env or {})})
        atexit.register(self.crash)

    def wait_ready(self) -> str:
        """Returns the line that the node prints when it is ready. Raises if it prints anything else, or exits."""
        line: str = Lines(self.stdout).next(time.monotonic() + GIVE_UP_S) or ""
        if not line.startswith("ready: "):
            with open(self.log, errors="replace") as file:
                raise RuntimeError(f"the node printed {line!r} instead of `ready: `; {self.log} ends with:\n"
                                   f"{file.read()[-2000:]}")
        return line

    def wait_exit(self) -> int:
        return self.wait(GIVE_UP_S)

    def stop(self) -> int:
        """Sends SIGTERM and returns the exit status."""
        self.terminate()
        return self.wait_exit()

    def crash(self) -> None:
        """Sends SIGKILL and waits until the process is gone."""
        self.kill()
        self.wait_exit()
