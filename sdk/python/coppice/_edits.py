# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Keeps local files that have changed since the submit, as `files/local_edits.hpp` does for the command line."""

from __future__ import annotations

import contextlib
import itertools
import logging
import os
import stat
import sys
import time
from pathlib import Path

from ._gateways import Gateways, target

#: Its value is "TASK FETCHED_MS SIZE WRITTEN_NS".
MARK = "user.coppice.fetched"
#: Allows for the resolution of file times, and for the drift of clocks.
TICK_SECONDS, DRIFT = 0.01, 1.001


def are_equal(a: Path, b: Path) -> bool:
    """Returns whether two files, or two links, have the same content."""
    with contextlib.suppress(OSError):
        if not all(stat.S_ISREG(x.lstat().st_mode) for x in (a, b)):
            return a.readlink() == b.readlink()
        with open(a, "rb") as ours, open(b, "rb") as theirs:
            while (part := ours.read(1 << 20)) == theirs.read(1 << 20):
                if not part:
                    return True
    return False


class LocalEdits:
    """Replaces local files with those of one task."""

    def __init__(self, gateways: Gateways, task: str) -> None:
        asked_at = time.time()
        info = gateways.ask(target("tasks", task, age=True), needs="id")
        self.task = info["id"]
        #: When the task was submitted, and the present, by the managers' clock.
        self.submitted_ms = int(info.get("submittedMs", 0))
        self.now_ms = self.submitted_ms + int(info.get("ageMs", 0))
        #: When it was submitted, by this machine's clock.
        self.submitted_at = asked_at - float(info.get("ageMs", "inf")) / 1000 * DRIFT - TICK_SECONDS

    def replace(self, place: Path, draft: Path) -> None:
        """Renames *draft* to *place*. An edited file there becomes NAME.local, NAME.local2 and so on."""
        if self.has_changed(place, draft) and not are_equal(place, draft):
            copies = (Path(f"{place}.local{n if n > 1 else ''}") for n in itertools.count(1))
            copy = next(x for x in copies if not os.path.lexists(x) or are_equal(place, x))
            place.replace(copy)
            # A Python warning would be shown only once for each file.
            logging.getLogger("coppice").warning("'%s' has changed since the submit; your version is now '%s'",
                                                 place, copy)
        if sys.platform == "linux":
            with contextlib.suppress(OSError):  # Without the mark, a later fetch keeps more copies.
                new = draft.lstat()
                os.setxattr(draft, MARK, f"{self.task} {self.now_ms} {new.st_size} {new.st_mtime_ns}".encode(),
                            follow_symlinks=False)
        os.replace(draft, place)

    def has_changed(self, place: Path, draft: Path) -> bool:
        try:
            old = place.lstat()
        except FileNotFoundError:
            return False
        if sys.platform == "linux":
            with contextlib.suppress(OSError, ValueError):
                task, fetched_ms, *stamp = os.getxattr(place, MARK, follow_symlinks=False).decode().split()
                if (stamp == [str(old.st_size), str(old.st_mtime_ns)]
                        and (task == self.task or int(fetched_ms) <= self.submitted_ms)):
                    return False
        # Compare ages, because a file server has its own clock. No file can replace a folder.
        age = draft.lstat().st_ctime - old.st_ctime
        return age < time.time() - self.submitted_at and not stat.S_ISDIR(old.st_mode)
