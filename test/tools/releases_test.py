#!/usr/bin/env python3
"""Checks that the version agrees in all places, and tests tools/tag-releases and tools/source-commit."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
from lib import ROOT, Cases, main, run, temporary_dir  # noqa: E402

VERSION = r"\d+\.\d+\.\d+"
WITH_IMAGE_TAG = ["packaging/container/Dockerfile", "packaging/container/compose.yaml",
                  "packaging/kubernetes/gramme.yaml", "docs/containers.md"]


def disagreements(texts: dict[str, str]) -> list[str]:
    version, = re.findall(rf"^ +version: '({VERSION})'", texts["meson.build"], re.M)
    releases = re.findall(rf"^({VERSION}) [0-9a-f]{{40}}$", texts["RELEASES"], re.M)
    newest, *older = re.findall(r"^## (.*)", texts["CHANGELOG.md"], re.M)
    date = r"\d\d? [A-Z][a-z]+ \d{4}"
    found = [f"{path} does not name the image gramme:{version}" for path in WITH_IMAGE_TAG
             if set(re.findall(rf"gramme:({VERSION})", texts[path])) != {version}]
    if not re.fullmatch(rf"{re.escape(version)} \((unreleased|{date})\)", newest):
        found.append(f"CHANGELOG.md begins with {newest}, but meson.build has the version {version}")
    if [re.sub(rf" \({date}\)$", " dated", each) for each in older] != [f"{each} dated" for each in releases[::-1]]:
        found.append(f"RELEASES lists {releases}, but the older headings of CHANGELOG.md are {older}")
    return found + [f"release {each} has no data set in test/released" for each in releases
                    if not Path(ROOT, "test/released", each, "data.tar.xz").exists()]


def versions(cases: Cases) -> None:
    texts = {path: Path(ROOT, path).read_text()
             for path in ("meson.build", "CHANGELOG.md", "RELEASES", *WITH_IMAGE_TAG)}
    cases.equal(disagreements(texts), [], "the version and the list of releases agree everywhere")
    for path, text in texts.items():
        changed = re.sub(rf"(gramme:|version: '|## |\n){VERSION}", r"\g<1>0.0.9", text, count=1)
        cases.ok(disagreements({**texts, path: changed}), f"another version in {path} is detected")
    undated = texts["CHANGELOG.md"].replace("23 November 2026", "unreleased")
    cases.ok(disagreements({**texts, "CHANGELOG.md": undated}), "a release without a date is detected")


def tools(cases: Cases) -> None:
    root = Path(temporary_dir())
    (root / "tools").mkdir()
    for path in ("tools/tag-releases", "tools/source-commit", ".gitattributes"):
        shutil.copy(Path(ROOT, path), root / path)

    def attempt(script: str) -> subprocess.CompletedProcess[str]:
        return run("sh", "-ec", f"cd {root}; {script}", env={"HOME": str(root)})  # type: ignore[no-any-return]

    def shell(script: str) -> list[str]:
        done = attempt(script)
        done.check_returncode()
        return done.stdout.splitlines()

    cases.equal(shell("tools/source-commit; SOURCE_COMMIT=abc tools/source-commit"), ["unknown", "abc"],
                "a copy without the history has no commit, unless it is given one")
    second, first = shell("git init -q; git config user.name Test; git config user.email test@example.invalid; "
                          "git add .; git commit -qm one; git commit -qm two --allow-empty; git rev-list HEAD")
    cases.equal(shell("tools/source-commit; git archive --prefix=old/ HEAD~ | tar -x; old/tools/source-commit; "
                      "echo >>.gitattributes; tools/source-commit"),
                [second[:12], first[:12], f"{second[:12]}-modified"],
                "a clone, an archive inside it and a changed clone report their commits")
    (root / "RELEASES").write_text(f"# comment\n1.0.0 {first}\n1.1.0 {second}\n")
    cases.equal(shell("tools/tag-releases; tools/tag-releases; git tag --format '%(objecttype) %(*objectname)'"),
                ["created v1.0.0", "created v1.1.0", f"tag {first}", f"tag {second}"],
                "each release gets one annotated tag")
    for commit, cause in ((second, f"points to {first}"), ("1" * 40, "lacks commit")):
        done = attempt(f"echo 1.0.0 {commit} >RELEASES; tools/tag-releases")
        cases.ok(done.returncode == 1 and cause in done.stderr, f"tagging fails with `{cause[:12]}`", done)


def test(cases: Cases) -> None:
    versions(cases)
    tools(cases)


main(test)
