# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Asks git which files it ignores. Only git knows the tracked files, and all places where it finds patterns."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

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


class GitListing:
    """What git says about the folders of the inputs."""

    def __init__(self) -> None:
        self.real_folders: dict[Path, Path] = {}
        self.listed_folders: set[Path] = set()
        self.decisions: dict[Path, bool] = {}
        #: A folder of a repository in which git could not run.
        self.failed_folder: Path | None = None

    def decide(self, path: Path) -> bool | None:
        """Returns True if git ignores *path*, and False if it tracks it, or a file in it, although a pattern matches.

        Otherwise returns None, also for what is inside an ignored folder.
        """
        if path.parent not in self.real_folders:
            self.include(self.real_folders.setdefault(path.parent, path.parent.resolve()))
        return self.decisions.get(self.real_folders[path.parent] / path.name)

    def include(self, folder: Path) -> None:
        """Lists *folder* if it is in a repository, unless a listing includes it."""
        for x in folder, *folder.parents:
            if x in self.listed_folders:
                return
            if os.path.exists(x / ".git"):
                return self.list(folder)

    def list(self, folder: Path) -> None:
        """Adds git's decisions about everything in *folder*."""
        self.listed_folders.add(folder)
        text = ask_git(folder, *"ls-files -zt --cached --others --ignored --exclude-standard --directory".split())
        # Deep inside an ignored folder, only the listing fails.
        if text is None and ask_git(folder, "rev-parse", "--git-dir") is None:
            self.failed_folder = folder
        for line in os.fsdecode(text or b"").split("\0")[:-1]:
            is_tracked, name = line[0] != "?", Path(line[2:])
            self.decisions[folder / name] = not is_tracked
            # Before its contents, git also lists a folder that has only ignored files. It is not ignored itself.
            for x in name.parents:
                if is_tracked:
                    self.decisions[folder / x] = False
                elif self.decisions.get(folder / x):
                    del self.decisions[folder / x]
