"""The installed man pages, and the installed completion scripts in their real shells."""
from __future__ import annotations

import os
import pty
import re
import subprocess
import time
from pathlib import Path

from lib import GRAMME, ROOT, Cases, Lines, environment, gramme, run, temporary_dir

# What is typed before the Tab key, and the command line after it.
COMPLETIONS = {
    "gramme clu": "gramme cluster",
    "gramme wait se": "gramme wait settled",
    "gramme get key --time": "gramme get key --timeout",
    "gramme status -o j": "gramme status -o json",
    "gramme server --log-f": "gramme server --log-format",
    "gramme server --log-format j": "gramme server --log-format json",
    "gramme cluster set durab": "gramme cluster set durability",
    "gramme demo ki": "gramme demo kill",
    "gramme help debug b": "gramme help debug bundle",
    "gramme restore night": "gramme restore nightly.gramme",
}


def install() -> Path:
    place = temporary_dir()
    run("meson", "install", "--no-rebuild", "--quiet", "-C", str(Path(GRAMME).parents[2]), "--destdir",
        place).check_returncode()
    share, = Path(place).glob("**/share")
    return share


def man_pages(cases: Cases, share: Path) -> None:
    shown = {}
    for page in ("man1/gramme.1", "man5/gramme.conf.5"):
        done = run("man", "--warnings=w", "-l", str(share / "man" / page), env={"MANWIDTH": "80", "LC_ALL": "C.UTF-8"})
        cases.equal((done.returncode, done.stderr), (0, ""), f"`man -l {page}` gives no warning")
        shown[page] = done.stdout
    settings = re.findall(r"^### `?(\w+)`?$", Path(ROOT, "docs/reference/configuration.md").read_text(), re.M)
    missing = [name for name in settings if not re.search(rf"^ +{name}\b", shown["man5/gramme.conf.5"], re.M)]
    cases.ok(len(settings) > 40 and not missing, "gramme.conf(5) describes every setting", missing)


def reference(cases: Cases) -> None:
    page, missing = gramme("help", "cli").stdout, []
    common = page.partition("## Common options")[2].partition("\n## ")[0] + "--help"
    for name, text in re.findall(r"^### gramme (.*?)\n(.*?)(?=^##)", page, re.M | re.S):
        offered = re.findall(r"^--\S+", gramme("completion", "--", *name.split(), "--").stdout, re.M)
        missing += [(name, option) for option in offered if "[OPTION]" in text and option not in text + common]
    cases.ok("--users" in gramme("completion", "--", "backup", "--").stdout and not missing,
             "the CLI reference lists every option that the completion offers", missing)


def type_into(shell: list[str], setup: str, folder: str, env: dict[str, str]) -> dict[str, str]:
    """Presses Tab on a terminal, and then makes the shell print its command line."""
    screen, terminal = pty.openpty()
    with subprocess.Popen(["setsid", "-wc", *shell], stdin=terminal, stdout=terminal, stderr=terminal, cwd=folder,
                          env=env) as process, open(screen, "r+b", buffering=0) as keyboard:
        lines, completed = Lines(keyboard), {}

        def enter(keys: str) -> str:
            keyboard.write(keys.encode())
            while not (found := re.search(r"=42 (.*)", lines.next(time.monotonic() + 60))):
                pass
            return found[1].strip()

        enter(f"{setup}; echo \"=$((6*7))\" ready\n")
        for typed in COMPLETIONS:
            completed[typed] = enter(f"{typed}\t\x01echo \"=$((6*7))\" \n")
        process.terminate()
    os.close(terminal)
    return completed


def completions(cases: Cases, share: Path) -> None:
    folder = temporary_dir()
    Path(folder, "nightly.gramme").touch()
    env = {**environment(), "PATH": f"{os.path.dirname(GRAMME)}:{os.environ['PATH']}", "TERM": "dumb",
           "HOME": temporary_dir(), "XDG_DATA_DIRS": str(share)}
    for shell, setup in ((["bash", "--norc"], f". {share}/bash-completion/completions/gramme.bash"),
                         (["zsh", "-f", "-o", "zle", "-o", "emacs"],
                          f"fpath+=({share}/zsh/site-functions); autoload compinit; compinit -uD")):
        cases.equal(type_into(shell, setup, folder, env), COMPLETIONS, f"{shell[0]} completes")
    offered = {typed: run("fish", "-c", "cd $argv[1]; complete -C $argv[2] | cut -f1", folder, typed, env=env).stdout
               for typed in COMPLETIONS}
    cases.equal(offered, {typed: f"{line.split()[-1]}\n" for typed, line in COMPLETIONS.items()},
                "fish offers the expected completions")


def play(cases: Cases) -> None:
    share = install()
    man_pages(cases, share)
    reference(cases)
    completions(cases, share)
