# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Compares the working tree with a commit. Only content counts: timestamps and renames are ignored."""

import dataclasses
import os
import subprocess
import sys
import tempfile


@dataclasses.dataclass
class Change:
    """How one file differs from the commit. A renamed file is compared with its content at the old path."""

    is_new: bool = False
    before: list[str] = dataclasses.field(default_factory=list)
    after: list[str] = dataclasses.field(default_factory=list)
    added: set[int] = dataclasses.field(default_factory=set)  # Line numbers in *after*.


def git(*words: str, index: str | None = None) -> str:
    environment = {**os.environ, "GIT_INDEX_FILE": index} if index else None
    done = subprocess.run(["git", "-c", "core.quotePath=false", *words], env=environment, capture_output=True)
    if done.returncode != 0:
        sys.exit(f"lint: git {words[0]}: {done.stderr.decode().strip()}")
    return done.stdout.decode(errors="replace")


def all_files() -> list[str]:
    """Returns the files that git tracks or would add."""
    return [path for path in git("ls-files", "-coz", "--exclude-standard").split("\0") if os.path.isfile(path)]


def has_commit(name: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", name + "^{commit}"], capture_output=True).returncode == 0


def default_base() -> str:
    """Returns the commit that precedes the new work."""
    script = os.path.join(os.path.dirname(__file__), "../base-commit")
    return subprocess.run([script], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def since(commit: str) -> dict[str, Change]:
    """Returns the files that differ from a commit, by their present paths."""
    git("rev-parse", "--git-dir")  # Exits outside a clone.
    if not has_commit(commit):
        sys.exit(f"lint: this clone lacks the commit {commit}; if it is shallow, run 'git fetch --unshallow'")
    with tempfile.TemporaryDirectory() as folder:
        # A temporary index lets git compare untracked files, too, and detect their renames.
        index = folder + "/index"
        git("read-tree", "HEAD", index=index)
        git("add", "--all", "--intent-to-add", index=index)
        diff = git("diff", "--find-renames", "-l0", "--unified=1000000", "--no-prefix", "--no-color",
                   "--no-ext-diff", "--diff-filter=d", commit, index=index)
    return dict(filter(None, map(read_file_diff, ("\n" + diff).split("\ndiff --git "))))


def read_file_diff(text: str) -> tuple[str, Change] | None:
    """Reads the part of a diff for one file, which has all its lines; None if no line of text differs."""
    head, at, body = text.partition("\n@@")
    if not at:
        return None
    change = Change(is_new="\n--- /dev/null" in head)
    for line in body.split("\n")[1:]:
        if line.startswith((" ", "-")):
            change.before.append(line[1:])
        if line.startswith((" ", "+")):
            change.after.append(line[1:])
        if line.startswith("+"):
            change.added.add(len(change.after))
    return head.rpartition("\n+++ ")[2].rstrip("\t"), change
