# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Flushes the program's open files, so that a checkpoint has all that was written before it."""

from __future__ import annotations

import contextlib
import fcntl
import gc
import io
import os
import stat
import sys
import weakref
from typing import IO, Any

BUFFERED = (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom)
#: Such files are unreadable until they are closed.
PACKED = (".bz2", ".gz", ".npz", ".parquet", ".tar", ".tgz", ".xz", ".zip", ".zst")


def written_files() -> set[tuple[int, int]]:
    """Returns the descriptor and inode of each regular file that is open for writing."""
    found = set()
    for number in map(int, os.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):
            info = os.fstat(number)
            if stat.S_ISREG(info.st_mode) and fcntl.fcntl(number, fcntl.F_GETFL) & os.O_ACCMODE != os.O_RDONLY:
                found.add((number, info.st_ino))
    return found


def descriptor_of(file: IO[Any] | None) -> int:
    """Returns -1 for a file that is gone, closed or in memory."""
    try:
        return file.fileno() if file else -1
    except (OSError, ValueError, AttributeError):
        return -1


def packed_file(numbers: set[int]) -> str | None:
    """Returns the first packed file in the saved working folder that one of the descriptors refers to."""
    if folder := os.environ.get("COPPICE_SAVED_FOLDER"):
        inside = os.path.realpath(folder) + "/"
        for path in (os.path.realpath(f"/proc/self/fd/{number}") for number in numbers):
            if path.startswith(inside) and path.endswith(PACKED):
                return path[len(inside):]
    return None


def may_be_database(number: int) -> bool:
    """Returns whether a descriptor is open for reading, too, and its file is empty or has SQLite's header."""
    try:
        return os.pread(number, 16, 0) in (b"", b"SQLite format 3\0")
    except OSError:
        return False


class OpenFiles:
    """Remembers the file objects, because finding them means a pass over all objects of the program."""

    def __init__(self) -> None:
        self.written: set[tuple[int, int]] = set()
        self.files: list[weakref.ref[IO[Any]]] = []
        self.has_database = False

    def flush(self) -> str | None:
        """Returns the reason if the program holds data that no flush can write."""
        written = written_files()
        numbers = {number for number, _ in written}
        if written and (written != self.written or any(descriptor_of(x()) < 0 for x in self.files)):
            self.files = [weakref.ref(x) for x in gc.get_objects()
                          if issubclass(type(x), BUFFERED) and descriptor_of(x) in numbers]
            self.has_database = "sqlite3" in sys.modules and any(map(may_be_database, numbers))
        self.written = written
        for file in (x() for x in self.files):
            if file and descriptor_of(file) >= 0:
                file.flush()
        if name := packed_file(numbers):
            return f"{name} is unreadable until it is closed"
        return "an SQLite transaction is not committed" if self.has_transaction() else None

    def has_transaction(self) -> bool:
        """Searches each time: a connection allows no weak reference, and a strong one would keep its locks."""
        if not self.has_database:
            return False
        sqlite = sys.modules["sqlite3"]
        found = [x for x in gc.get_objects() if issubclass(type(x), sqlite.Connection)]
        self.has_database = bool(found)
        for connection in found:
            with contextlib.suppress(sqlite.ProgrammingError):  # It is closed.
                if connection.in_transaction:
                    return True
        return False
