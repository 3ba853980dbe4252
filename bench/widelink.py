"""Controls the relay of bench/widelink.c, which delays the links between nodes."""
import os
import subprocess
import time

from lib import Lines
from proof import BUILD


class WideLink:
    def __init__(self) -> None:
        self.process = subprocess.Popen([os.path.join(BUILD, "bench", "widelink")], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        self.lines = Lines(self.process.stdout)

    def tell(self, *words: object) -> int:
        """Returns when the relay has carried out the command."""
        assert self.process.stdin is not None
        self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        self.process.stdin.flush()
        line = self.lines.next(time.monotonic() + 30)
        if line is None or not line.startswith("ok "):
            raise RuntimeError(f"the relay, told {words}: {line}")
        return int(line[3:])

    def close(self) -> None:
        if self.process.poll() is None and self.process.stdin is not None:
            self.process.stdin.close()
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
