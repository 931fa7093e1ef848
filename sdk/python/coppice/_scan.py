# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Finds the local files of an input, by the same rules as `coppice run --input`."""

from __future__ import annotations

import contextlib
import dataclasses
import fnmatch
import glob
import os
import stat
import warnings
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

from ._git import GitListing
from ._ignore import IgnoreFiles, Rule
from ._values import Json

CACHE_NAMES = {"__pycache__", ".cache", ".DS_Store", ".ipynb_checkpoints", ".mypy_cache", ".nox", ".pytest_cache",
               ".ruff_cache", ".tox", ".venv", "venv"}
#: Entries that mark a folder of any name as a cache or a virtual environment.
CACHE_MARKS = "CACHEDIR.TAG", "conda-meta", "pyvenv.cfg"


@dataclasses.dataclass
class Found:
    """An input file, folder or link, with its local path (source) and its path in the task (name)."""

    source: str
    name: PurePosixPath
    info: os.stat_result

    def entry(self) -> Json:
        """Returns the JSON that describes this file to the API."""
        out: Json = {"path": str(self.name), "mode": self.info.st_mode & 0o777}
        if stat.S_ISDIR(self.info.st_mode):
            return out | {"kind": "FOLDER"}
        if stat.S_ISLNK(self.info.st_mode):
            return out | {"kind": "LINK", "target": os.readlink(self.source)}
        return out | {"size": self.info.st_size, "writtenNs": str(self.info.st_mtime_ns)}


def stays_inside(path: str) -> bool:
    """Returns whether the path is relative and has no ".."."""
    return not path.startswith("/") and ".." not in path.split("/")


def agrees(path: PurePosixPath, pattern: PurePosixPath) -> bool:
    """Returns whether *path* matches the glob *pattern*, comparing only the leading parts that both have."""
    return all(x == y or fnmatch.fnmatchcase(x, y) for x, y in zip(path.parts, pattern.parts))


def is_excluded(name: PurePosixPath, excludes: list[str]) -> bool:
    for text in ".git", *excludes:
        path, pattern = name if "/" in text.rstrip("/") else PurePosixPath(name.name), PurePosixPath(text.strip("/"))
        if len(path.parts) == len(pattern.parts) and agrees(path, pattern):
            return True
    return False


def is_cache(path: Path) -> bool:
    """Returns whether this is a cache or a virtual environment."""
    return path.name in CACHE_NAMES or path.suffix == ".pyc" or any(os.path.exists(path / x) for x in CACHE_MARKS)


class InputFilter:
    """The exclude patterns and ignore files that filter the inputs of one task."""

    def __init__(self, excludes: list[str], listed: list[list[Rule]], obeys_git: bool | None = None) -> None:
        self.excludes, self.obeys_git = excludes, obeys_git
        self.own, self.git = IgnoreFiles(".coppiceignore", listed), IgnoreFiles(".gitignore", [])
        self.listing = GitListing()
        #: The ignored files about which the user must decide.
        self.refused: set[str] = set()
        #: What the current input names, how many parts those paths have, and the result of `ignores_all_sources`.
        self.sources: list[Found] = []
        self.named_parts = 0
        self.is_meant: bool | None = None

    def begin_input(self, pattern: str, sources: list[Found]) -> None:
        """Prepares the filter for the files of another input."""
        self.sources, self.is_meant = sources, None
        self.named_parts = len(sources[0].name.parts) - (sources[0].source != pattern)
        if self.obeys_git is None:  # The current folder's patterns must not refuse an input from elsewhere.
            top = Path() if stays_inside(pattern) else Path(os.path.abspath(sources[0].source)).parent
            self.git = IgnoreFiles(".gitignore", [], False, top)

    def ignores_all_sources(self) -> bool:
        """Returns whether git ignores all that the current input names. The user then means ignored files."""
        def is_inside(source: Path, name: PurePosixPath) -> bool:
            return bool(name.parts) and (self.is_gitignored(source, name, source.is_dir())
                                         or is_inside(source.parent, name.parent))

        if self.is_meant is None:
            self.is_meant = all(is_inside(Path(os.path.abspath(x.source)), x.name) for x in self.sources)
        return self.is_meant

    def is_gitignored(self, source: Path, name: PurePosixPath, is_folder: bool) -> bool:
        """Asks git first. The patterns also apply outside of repositories, and in encodings that git does not read."""
        by_patterns, by_git = None, self.listing.decide(source)
        with contextlib.suppress(*(() if self.obeys_git else (OSError, ValueError))):
            by_patterns = self.git.decide(source, name, is_folder)
            if by_patterns is None:
                by_patterns = self.listing.is_ignored_without_git(source, is_folder)
        return bool(by_patterns if by_git is None else by_git)

    def ignores(self, source: Path, name: PurePosixPath, is_folder: bool) -> bool:
        """Returns whether an ignore file leaves this path out of the inputs."""
        if (is_ignored := self.own.decide(source, name, is_folder)) is not None:
            return is_ignored
        if self.obeys_git is not None:
            return self.obeys_git and self.is_gitignored(source, name, is_folder)
        if not self.is_gitignored(source, name, is_folder) or self.ignores_all_sources():
            return False
        if any(map(is_cache, (source, *source.parents)[:max(len(name.parts) - self.named_parts, 0)])):
            return True
        if self.own.covers(source, name):
            return False
        self.refused.add(str(name))
        return True

    def keeps(self, source: str, name: PurePosixPath, is_folder: bool) -> bool:
        """Returns whether this path is neither excluded nor ignored."""
        return not is_excluded(name, self.excludes) and not self.ignores(Path(source), name, is_folder)

    def keeps_match(self, x: Found, pattern: str) -> bool:
        """Like `keeps`, but also checks the parent folders that a wildcard has matched."""
        folders = [y for y in x.name.parents if y.parts and y not in PurePosixPath(pattern).parents]
        return (not any(self.ignores(Path(y), y, True) for y in folders)
                and self.keeps(x.source, x.name, stat.S_ISDIR(x.info.st_mode)))

    def check(self) -> None:
        """Raises ValueError for files that git ignores, and warns of excludes that cannot match."""
        if self.refused:
            more = f" and {len(self.refused) - 3} more" * (len(self.refused) > 3)
            raise ValueError(f"the inputs have files that git ignores: {', '.join(map(repr, sorted(self.refused)[:3]))}"
                             f"{more}; leave them out with gitignore=True, send them with gitignore=False, or list "
                             "what to leave out in a .coppiceignore")
        if self.obeys_git and self.listing.failed_folder:
            warnings.warn(f"git cannot run in '{self.listing.failed_folder}' (try 'git status' there), so only "
                          ".gitignore files apply")
        for x in self.excludes:
            if x.startswith(("!", "~/", os.getcwd() + "/")) or ".." in x.split("/"):
                warnings.warn(f"the exclude {x!r} is no path in the task's folder; exceptions need a .coppiceignore")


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
        if not stat.S_ISDIR(x.info.st_mode) and not stat.S_ISREG(x.info.st_mode):
            raise ValueError(f"input {x.source!r} is neither a regular file nor a folder")
    return found


def check_names(sources: list[Found]) -> None:
    """Raises ValueError if different inputs would have the same name in the task's folder."""
    first: dict[PurePosixPath, Found] = {}
    for x in sources:
        if not stays_inside(x.source) and not os.path.samestat(first.setdefault(x.name, x).info, x.info):
            raise ValueError(f"the inputs {first[x.name].source!r} and {x.source!r} would both be '{x.name}'; name a "
                             "folder above them")


def walk(pattern: str, sources: list[Found], sieve: InputFilter) -> Iterator[Found]:
    """Yields the sources and everything below them that the filter keeps."""
    sieve.begin_input(pattern, sources)
    sources = [x for x in sources if x.source == pattern or sieve.keeps_match(x, pattern)]
    pending, roots = list(sources), {x.name for x in sources}
    while pending:
        x = pending.pop()
        if stat.S_ISDIR(x.info.st_mode):
            pending += [Found(y.path, x.name / y.name, y.stat(follow_symlinks=False)) for y in os.scandir(x.source)
                        if sieve.keeps(y.path, x.name / y.name, y.is_dir(follow_symlinks=False))]
        elif stat.S_ISLNK(x.info.st_mode):
            goal = PurePosixPath(os.path.normpath(x.name.parent / os.readlink(x.source)))
            if not stays_inside(str(goal)) or roots.isdisjoint([goal, *goal.parents]):
                warnings.warn(f"input {x.source!r} stays a link to something that is not among these files")
        elif not stat.S_ISREG(x.info.st_mode):
            warnings.warn(f"input {x.source!r} is left out: it is not a regular file")
            continue
        if any("\ud800" <= c <= "\udfff" for c in str(x.name)):
            raise ValueError(f"the name of the input {x.source!r} is not UTF-8; 'coppice run' can send it")
        if x.name.parts:
            yield x
