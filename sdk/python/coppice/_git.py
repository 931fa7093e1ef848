# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Asks git which files it ignores. Only git knows the tracked files, and all places where it finds patterns."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path, PurePosixPath

from ._ignore import IgnoreFiles

#: A hook of git has these variables for its own repository.
HOOK_VARIABLES = "GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"


def ask_git(folder: Path, *command: str) -> bytes | None:
    """Returns the output of a git command if it succeeds."""
    try:
        # With fsmonitor, a downloaded repository could start a program.
        return subprocess.run(["git", "-c", "core.fsmonitor=false", *command], cwd=folder, check=True,
                              env={name: x for name, x in os.environ.items() if name not in HOOK_VARIABLES},
                              stdin=subprocess.DEVNULL, capture_output=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def paths_in(text: bytes) -> list[Path]:
    """Splits the output of `git ls-files -z`."""
    return [Path(x) for x in os.fsdecode(text).split("\0")[:-1]]


class GitListing:
    """What git says about the folders of the inputs."""

    def __init__(self) -> None:
        self.real_folders: dict[Path, Path] = {}
        self.listed_folders: set[Path] = set()
        self.decisions: dict[Path, bool] = {}
        #: A folder of a repository in which git could not run.
        self.failed_folder: Path | None = None
        #: By the top folder of each such repository.
        self.patterns: dict[Path, IgnoreFiles] = {}

    def decide(self, path: Path) -> bool | None:
        """Returns True if git ignores *path*, and False if it tracks it, or a file in it.

        Otherwise returns None, also for what is inside an ignored folder.
        """
        if path.parent not in self.real_folders:
            self.include(self.real_folders.setdefault(path.parent, path.parent.resolve()))
        return self.decisions.get(self.real_folders[path.parent] / path.name)

    def is_ignored_without_git(self, path: Path, is_folder: bool) -> bool:
        """If git could not run in the repository of *path*, applies the .gitignore files from its top down.

        Call `decide` first.
        """
        if not self.patterns:
            return False
        real = self.real_folders[path.parent] / path.name
        decisions = (self.patterns[top].decide(real, PurePosixPath(real.relative_to(top)), is_folder)
                     for top in real.parents if top in self.patterns)
        return next((x for x in decisions if x is not None), False)

    def include(self, folder: Path) -> None:
        """Lists *folder* if it is in a repository, unless a listing includes it."""
        for x in folder, *folder.parents:
            if x in self.listed_folders:
                return
            if os.path.exists(x / ".git"):
                return self.add_listing(folder, x)

    def add_listing(self, folder: Path, top: Path) -> None:
        """Adds git's decisions about everything in *folder*, which is in the repository at *top*."""
        self.listed_folders.add(folder)
        if (tracked := ask_git(folder, "ls-files", "-z")) is None:
            self.failed_folder = folder
            self.patterns.setdefault(top, IgnoreFiles(".gitignore", [], False, top))
            return
        # A folder that is ignored itself can only have been named as an input.
        if os.path.exists(folder / ".git") or ask_git(folder, "check-ignore", "-q", "--no-index", str(folder)) is None:
            self.add_ignored(folder)
        self.decisions |= {folder / x: False for name in paths_in(tracked) for x in (name, *name.parents) if x.parts}

    def add_ignored(self, folder: Path) -> None:
        if (text := ask_git(folder, *"ls-files -z --others --ignored --exclude-standard --directory".split())) is None:
            self.failed_folder = folder
        for name in paths_in(text or b""):
            self.decisions[folder / name] = True
            # Before its contents, git also lists a folder that has only ignored files. It is not ignored itself.
            self.decisions.pop(folder / name.parent, None)
