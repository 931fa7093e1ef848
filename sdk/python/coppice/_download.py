# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lists the outputs of a task, and writes them below a folder."""

from __future__ import annotations

import functools
import os
import re
import uuid
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path, PurePosixPath
from typing import IO, NamedTuple

from ._archive import Archive
from ._edits import LocalEdits
from ._errors import Error, Refused, Unavailable
from ._gateways import Gateways, target
from ._scan import agrees
from ._values import Json


class Output(NamedTuple):
    """One entry of a task's outputs that can be downloaded."""

    path: PurePosixPath
    #: The request for the file's contents, and its entry in a listing.
    source: str
    entry: Json


def is_selected(path: PurePosixPath, pattern: PurePosixPath) -> bool:
    return len(path.parts) >= len(pattern.parts) and agrees(path, pattern)


def find_outputs(gateways: Gateways, task: str, pattern: PurePosixPath, notes: list[str],
                 prefix: PurePosixPath = PurePosixPath()) -> Iterator[Output]:
    """Yields the outputs that match, and appends the warnings of their tasks to *notes*."""
    page: Json = {"next": 0}
    while "next" in page:
        page = gateways.ask(target("files", task, after=page["next"]))
        if "warning" in page:
            notes.append(f"task {task}: {page['warning']}")
        for entry in page.get("files", []):
            path = prefix / entry["path"]
            if is_selected(path, pattern):
                yield Output(path, target("files", task, "content", path=entry["path"]), entry)
        yield from find_unstored(gateways, page, pattern, notes, prefix)
        for part in page.get("parts", []):
            if agrees(prefix / part["name"], pattern):
                yield from find_outputs(gateways, part["id"], pattern, notes, prefix / part["name"])


def find_unstored(gateways: Gateways, page: Json, pattern: PurePosixPath, notes: list[str],
                  prefix: PurePosixPath = PurePosixPath()) -> Iterator[Output]:
    """Yields the outputs that match, of those parts in a listing whose files are only in their working folders."""
    for part in page.get("unstored", []):
        if agrees(folder := prefix / part.get("name", ""), pattern):
            inner = PurePosixPath(*pattern.parts[len(folder.parts):])
            for x in find_in_folder(gateways, part["id"], 0, inner, notes):
                yield x._replace(path=folder / x.path)


def find_checkpoint(gateways: Gateways, task: str, attempt: int, pattern: PurePosixPath,
                    notes: list[str]) -> Iterator[Output]:
    """Yields the files of one checkpoint that match. *attempt* is 0 for the current checkpoint."""
    page: Json = {"next": 0, "attempt": attempt}
    while "next" in page:
        page = gateways.ask(target("checkpoints", task, after=page["next"], attempt=page.get("attempt"),
                                   version=page.get("version")))
        notes += [page["warning"]] if "warning" in page else []
        for entry in page.get("files", []):
            if is_selected(path := PurePosixPath(entry["path"]), pattern):
                yield Output(path, target("checkpoints", task, "content", path=entry["path"],
                                          attempt=page.get("attempt"), version=page["version"]), entry)


def find_in_folder(gateways: Gateways, task: str, attempt: int, pattern: PurePosixPath,
                   notes: list[str]) -> Iterator[Output]:
    """Yields the files in the working folder of an attempt that match. *attempt* is 0 for the last one."""
    pages: list[tuple[str, str | None]] = [("", None)]
    while pages:
        folder, after = pages.pop()
        page = gateways.ask(target("folders", task, attempt=attempt, path=folder, after=after))
        attempt = page["attempt"]
        notes += [page["warning"]] if "warning" in page else []
        pages += [(folder, page["nextName"])] if "nextName" in page else []
        for entry in page.get("files", []):
            if is_selected(path := PurePosixPath(entry["path"]), pattern):
                source = target("folders", task, "content", attempt=attempt, path=entry["path"])
                yield Output(path, source, entry | {"mayChange": True})
            if entry.get("kind") == "FOLDER" and agrees(path, pattern):
                pages.append((entry["path"], None))


def copy_output(gateways: Gateways, x: Output, sink: IO[bytes]) -> None:
    gateways.fetch(x.source, sink)
    if sink.tell() != int(x.entry.get("size", 0)) and "mayChange" not in x.entry:
        raise Error(f"the output '{x.path}' has arrived with the wrong size")


def make_folders(root: Path, below: Iterable[str]) -> Path:
    """Creates the folders with the names *below* inside each other, and returns the last."""
    root.mkdir(parents=True, exist_ok=True)
    for part in below:
        root /= part
        if root.is_symlink():
            raise Error(f"'{root}' is a link, and outputs are not written through links")
        root.mkdir(exist_ok=True)
    return root


def widen(pattern: PurePosixPath) -> str:
    """Returns a pattern for the gateway that selects at least the same. Its other wildcards differ from Python's."""
    return "/".join(x if re.fullmatch(r"([^?\[]|\[[\w-]+\])*", x, re.ASCII) else "*" for x in pattern.parts)


class Download:
    """Writes the files of one task below *root*, and nothing outside it. Each appears complete or not at all."""

    def __init__(self, gateways: Gateways, task: str, root: Path) -> None:
        self.gateways, self.root, self.edits = gateways, root, LocalEdits(gateways, task)
        #: Where each output is; None for a folder.
        self.placed: dict[str, Path | None] = {}
        #: The names that lead to the last folder, which is known to exist and to be no link, and a draft in it.
        self.folder: list[str] | None = None
        self.draft = root

    def add_outputs(self, task: str, pattern: PurePosixPath, notes: list[str]) -> None:
        """Downloads the outputs that match, and appends the warnings of their tasks to *notes*."""
        try:
            with self.gateways.stream(target("archives", task, path=widen(pattern))) as answer:
                for entry in (archive := Archive(answer)).entries():
                    if not pattern.parts or is_selected(PurePosixPath(entry["path"]), pattern):
                        self.place(entry["path"], entry, archive.copy)
        except (Unavailable, Refused):  # Requests for single files are retried, and their errors name the cause.
            return self.add(find_outputs(self.gateways, task, pattern, notes))
        for page in archive.comments:
            notes += [page["warning"]] if "warning" in page else []
            self.add(find_unstored(self.gateways, page, pattern, notes))

    def add(self, outputs: Iterable[Output]) -> None:
        """Downloads those *outputs* that are still missing, with a request for each."""
        for x in list(outputs):
            if str(x.path) not in self.placed:
                self.place(str(x.path), x.entry, functools.partial(copy_output, self.gateways, x))

    def place(self, path: str, entry: Json, copy: Callable[[IO[bytes]], None]) -> None:
        names, kind, mode = path.split("/"), entry.get("kind"), entry.get("mode", 0) & 0o777
        if not {"", ".", ".."}.isdisjoint(names):
            raise Error(f"the output '{path}' would be outside '{self.root}'")
        if (folder := names if kind == "FOLDER" else names[:-1]) != self.folder:
            self.draft, self.folder = make_folders(self.root, folder) / f".coppice-{uuid.uuid4().hex}", folder
        if kind == "FOLDER":
            self.draft.parent.chmod(mode | 0o700)
            self.placed[path] = None
            return
        draft, place = self.draft, self.draft.with_name(names[-1])
        try:
            if kind == "LINK":
                draft.symlink_to(entry["target"])
            else:
                with open(draft, "xb") as file:
                    os.fchmod(file.fileno(), mode)
                    copy(file)
            self.edits.replace(place, draft)
        except BaseException:
            draft.unlink(missing_ok=True)
            raise
        self.placed[path] = place
