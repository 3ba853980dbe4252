"""Builds LD_PRELOAD libraries that make system calls of a node fail."""
from __future__ import annotations

import os
import shutil

from lib import GRAMME, run, temporary_dir


def preloadable(source: str) -> tuple[str | None, str]:
    """The library made of a C file; or None, and why there is none."""
    library = os.path.join(temporary_dir(), os.path.basename(source)[:-2] + ".so")
    compiler = shutil.which("cc") or shutil.which("gcc")
    if compiler is None:
        return None, "there is no C compiler"
    done = run(compiler, "-shared", "-fPIC", "-o", library, source, "-ldl")
    if done.returncode != 0:
        return None, "it does not compile: " + done.stderr[-200:]
    done = run(GRAMME, "help", env={"LD_PRELOAD": library})
    if done.returncode != 0:
        return None, "the program does not run with it: " + done.stderr[-200:]
    return library, ""
