"""Minimal Debian systems for the tests of the packages, the image and `make install`. They need root."""
from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

from lib import ROOT, Cases, run

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
ENVIRONMENT = ["env", "-i", f"PATH={PATH}", "HOME=/root", "DEBIAN_FRONTEND=noninteractive"]
ROOTS = Path(ROOT, "build/debian12")
os.environ["PATH"] += f":{PATH}"


def can_run(cases: Cases) -> bool:
    if os.geteuid() != 0:
        cases.skip("a debootstrap root", "it needs root")
    return os.geteuid() == 0


def check(done: subprocess.CompletedProcess[str]) -> str:
    if done.returncode != 0:
        raise RuntimeError(f"status {done.returncode}: {done.args[-1]}\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout


def copy(source: Path, name: str) -> Path:
    """A root stays until the next run, for inspection."""
    root = ROOTS / name
    shutil.rmtree(root, ignore_errors=True)
    check(run("cp", "-a", str(source), str(root), timeout=600))
    return root


def minimal(name: str, suite: str = "bookworm") -> Path:
    """A new copy of what debootstrap installs."""
    base, partial = ROOTS / suite, ROOTS / "partial"
    if not base.exists():
        shutil.rmtree(partial, ignore_errors=True)
        partial.mkdir(parents=True)
        check(run("debootstrap", "--variant=minbase", suite, str(partial), timeout=1800))
        with (partial / "etc/apt/sources.list").open("a") as sources:  # as in Debian's installer and images
            sources.write(f"deb http://deb.debian.org/debian-security {suite}-security main\n")
        partial.rename(base)
    return copy(base, name)


def copy_source(root: Path) -> None:
    """Copies the working tree to /checkout, without the git history and without ignored files."""
    for name in check(run("git", "-C", ROOT, "ls-files", "-zco", "--exclude-standard")).split("\0"):
        if Path(ROOT, name).is_file():
            (root / "checkout" / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(Path(ROOT, name), root / "checkout" / name)


def chroot(root: Path, script: str) -> str:
    """Runs a shell script with this host's network. Its mounts and processes end with it."""
    return check(run("unshare", "-mp", "--kill-child", "sh", "-ec",
                     'mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; exec chroot "$0" "$@"',
                     str(root), *ENVIRONMENT, "sh", "-ec", script, timeout=3000))
