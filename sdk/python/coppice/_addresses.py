# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Keeps the addresses in the user's profile up to date, by the rules of the command line (apps/client/profile.hpp)."""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import socket
import stat
import tempfile
import urllib.parse
from collections.abc import Iterator

from ._values import Json


def read_object(file: str) -> Json:
    return dict(json.loads(pathlib.Path(file).read_bytes()))


def replace_file(file: str, content: Json) -> None:
    """Replaces a file atomically with one that only its owner can read."""
    fd, temporary = tempfile.mkstemp(dir=os.path.dirname(file), prefix=f"{os.path.basename(file)}.")
    try:
        with open(fd, "w", encoding="utf-8") as out:
            print(json.dumps(content, separators=(",", ":")), file=out, flush=True)
            os.fsync(fd)
        os.replace(temporary, file)
    finally:
        pathlib.Path(temporary).unlink(missing_ok=True)


@contextlib.contextmanager
def locked(folder: str) -> Iterator[None]:
    """Locks a folder against other writers, or raises BlockingIOError. Without such locks, the last writer wins."""
    import fcntl  # Windows does not have it.
    fd = os.open(folder, os.O_RDONLY)
    try:
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as why:
            if isinstance(why, BlockingIOError):
                raise
        yield
    finally:
        with contextlib.suppress(OSError):
            fcntl.flock(fd, fcntl.LOCK_UN)  # A process that was forked meanwhile would keep the lock.
        os.close(fd)


def may_replace(known: Json, update: Json) -> bool:
    """Returns whether *update* is from the same cluster as *known*, and not older."""
    is_restored = update.get("lineage") != known.get("lineage")
    is_newer = is_restored or int(update.get("index", 0)) >= int(known.get("index", 0))
    return "clusterId" not in known or update.get("clusterId") == known["clusterId"] and is_newer


class AddressKeeper:
    """Saves the addresses that come with responses. If *adds_gateways*, the client also uses the new gateways."""

    def __init__(self, credential: str, adds_gateways: bool) -> None:
        self.profile, self.file = (os.path.abspath(f"{credential}.{x}") for x in ("json", "addresses"))
        self.adds_gateways = adds_gateways
        self.announced = self.load()
        self.host = urllib.parse.quote(socket.gethostname())

    def load(self) -> Json:
        try:
            return read_object(self.file)
        except (OSError, ValueError, TypeError):
            return {}

    def known(self) -> str:
        """Returns the header Coppice-Known-Addresses."""
        return f"{urllib.parse.quote(str(self.announced.get('digest', 0)))} {self.host}"

    def learn(self, header: str) -> list[str]:
        """Takes the header Coppice-Addresses, and returns the gateways that the client should add. Never fails."""
        urls: list[str] = []
        with contextlib.suppress(OSError, ValueError, TypeError, ImportError):
            update = dict(json.loads(urllib.parse.unquote(header)))
            if may_replace(self.announced, update):
                self.announced, urls = update, list(update.get("urls", ()))
                self.save(update)
        return urls if self.adds_gateways else []

    def save(self, update: Json) -> None:
        with locked(os.path.dirname(self.profile)):
            # A rename would also replace a link, or a file that is read-only.
            file = os.lstat(self.profile)
            if not stat.S_ISREG(file.st_mode) or not file.st_mode & stat.S_IWUSR or file.st_uid != os.geteuid():
                return
            profile, known = read_object(self.profile), self.load()
            if not may_replace(known, update):
                return
            for key in "managers", "urls":
                saved, current = profile.get(key, []), update.get(key, [])
                kept = [x for x in saved if x in current or x not in known.get(key, ())]
                profile[key] = list(dict.fromkeys(kept + current)) or saved
            replace_file(self.profile, profile)
            replace_file(self.file, update)
