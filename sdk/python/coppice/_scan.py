# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Finds the local files of an input, by the same rules as `coppice run --input`."""

from __future__ import annotations

import dataclasses
import fnmatch
import glob
import os
import stat
import warnings
from collections.abc import Iterator
from pathlib import PurePosixPath

from ._values import Json


@dataclasses.dataclass
class Found:
    source: str
    name: PurePosixPath
    facts: os.stat_result

    def entry(self) -> Json:
        out: Json = {"path": str(self.name), "mode": self.facts.st_mode & 0o777}
        if stat.S_ISDIR(self.facts.st_mode):
            return out | {"kind": "FOLDER"}
        if stat.S_ISLNK(self.facts.st_mode):
            return out | {"kind": "LINK", "target": os.readlink(self.source)}
        return out | {"size": self.facts.st_size, "writtenNs": str(self.facts.st_mtime_ns)}


def stays_inside(path: str) -> bool:
    return not path.startswith("/") and ".." not in path.split("/")


def agrees(path: PurePosixPath, pattern: PurePosixPath) -> bool:
    """Compares as many parts as both have."""
    return all(x == y or fnmatch.fnmatchcase(x, y) for x, y in zip(path.parts, pattern.parts))


def is_excluded(name: PurePosixPath, excludes: list[str]) -> bool:
    for text in ".git", *excludes:
        path, pattern = name if "/" in text.rstrip("/") else PurePosixPath(name.name), PurePosixPath(text.strip("/"))
        if len(path.parts) == len(pattern.parts) and agrees(path, pattern):
            return True
    return False


def sources_of(pattern: str, excludes: list[str]) -> list[Found]:
    if "**" in pattern:
        raise ValueError(f"input {pattern!r}: '**' is not supported; name a folder, and exclude by name")
    is_literal = os.path.lexists(pattern)
    names = {x: PurePosixPath(x if stays_inside(pattern) else os.path.basename(os.path.abspath(x)))
             for x in ([pattern] if is_literal else sorted(glob.glob(pattern)))}
    found = [Found(x, name, os.stat(x)) for x, name in names.items() if is_literal or not is_excluded(name, excludes)]
    if not found:
        raise FileNotFoundError(f"input {pattern!r}: there is no such file or folder")
    for x in found:
        if not stat.S_ISDIR(x.facts.st_mode) and not stat.S_ISREG(x.facts.st_mode):
            raise ValueError(f"input {x.source!r} is neither a regular file nor a folder")
    return found


def check_names(sources: list[Found]) -> None:
    first: dict[PurePosixPath, Found] = {}
    for x in sources:
        if not stays_inside(x.source) and not os.path.samestat(first.setdefault(x.name, x).facts, x.facts):
            raise ValueError(f"the inputs {first[x.name].source!r} and {x.source!r} would both be '{x.name}'; name a "
                             "folder above them")


def walk(sources: list[Found], excludes: list[str]) -> Iterator[Found]:
    pending, roots = list(sources), {x.name for x in sources}
    while pending:
        x = pending.pop()
        if stat.S_ISDIR(x.facts.st_mode):
            pending += [Found(y.path, x.name / y.name, y.stat(follow_symlinks=False)) for y in os.scandir(x.source)
                        if not is_excluded(x.name / y.name, excludes)]
        elif stat.S_ISLNK(x.facts.st_mode):
            goal = PurePosixPath(os.path.normpath(x.name.parent / os.readlink(x.source)))
            if not stays_inside(str(goal)) or roots.isdisjoint([goal, *goal.parents]):
                warnings.warn(f"input {x.source!r} stays a link to something that is not among these files")
        elif not stat.S_ISREG(x.facts.st_mode):
            warnings.warn(f"input {x.source!r} is left out: it is not a regular file")
            continue
        if any("\ud800" <= c <= "\udfff" for c in str(x.name)):
            raise ValueError(f"the name of the input {x.source!r} is not UTF-8; 'coppice run' can send it")
        if x.name.parts:
            yield x
