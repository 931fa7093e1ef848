# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The working folder of a process of the default pool, in which each call must find only the inputs."""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Iterator

from .remote import HOME


def scan(folder: str) -> Iterator[tuple[str, tuple[int, ...]]]:
    """Yields the path of each entry below *folder*, with values that change when the entry does."""
    for x in list(os.scandir(folder)):
        if x.name in (HOME, "__pycache__"):
            continue
        info = x.stat(follow_symlinks=False)
        if stat.S_ISDIR(info.st_mode):
            yield x.path, (info.st_mode,)
            yield from scan(x.path)
        else:
            yield x.path, (info.st_mode, info.st_size, info.st_mtime_ns, info.st_ctime_ns)


class WorkFolder:
    """Remembers what a folder contains when it is created."""

    def __init__(self, path: str) -> None:
        self.path, self.inputs, self.names = path, dict(scan(path)), {"__pycache__", *os.listdir(path)}

    def has_new_name(self) -> bool:
        """Looks only at the top, which is cheap enough for each call of a batch."""
        try:
            return not self.names.issuperset(os.listdir(self.path))
        except OSError:
            return True

    def has_changed(self) -> bool:
        try:
            return dict(scan(self.path)) != self.inputs
        except OSError:
            return True

    def reset(self) -> bool:
        """Removes all new entries. Returns whether the folder is then as it was, which a changed input prevents."""
        try:
            for path, (mode, *_) in list(scan(self.path)):
                if path not in self.inputs and os.path.lexists(path):
                    shutil.rmtree(path) if stat.S_ISDIR(mode) else os.unlink(path)
        except OSError:
            return False
        return not self.has_changed()
