# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lists the outputs of a task, and writes them below a folder."""

from __future__ import annotations

import os
import uuid
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from typing import IO, NamedTuple

from ._edits import LocalEdits
from ._errors import Error
from ._gateways import Gateways, target
from ._scan import agrees, stays_inside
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
        for part in page.get("unstored", []):
            if agrees(folder := prefix / part.get("name", ""), pattern):
                inner = PurePosixPath(*pattern.parts[len(folder.parts):])
                for x in find_in_folder(gateways, part["id"], 0, inner, notes):
                    yield x._replace(path=folder / x.path)
        for part in page.get("parts", []):
            if agrees(prefix / part["name"], pattern):
                yield from find_outputs(gateways, part["id"], pattern, notes, prefix / part["name"])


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


def make_folders(root: Path, below: PurePosixPath) -> None:
    root.mkdir(parents=True, exist_ok=True)
    for part in below.parts:
        root /= part
        if root.is_symlink():
            raise Error(f"'{root}' is a link, and outputs are not written through links")
        root.mkdir(exist_ok=True)


def place_output(gateways: Gateways, x: Output, root: Path, edits: LocalEdits) -> Path:
    """Downloads one output, which appears complete or not at all. Writes nothing outside *root*."""
    if not x.path.parts or not stays_inside(str(x.path)):
        raise Error(f"the output '{x.path}' would be outside '{root}'")
    place, kind, mode = root / x.path, x.entry.get("kind"), x.entry.get("mode", 0) & 0o777
    make_folders(root, x.path if kind == "FOLDER" else x.path.parent)
    if kind == "FOLDER":
        place.chmod(mode | 0o700)
        return place
    draft = place.with_name(f".coppice-{uuid.uuid4().hex}")
    try:
        if kind == "LINK":
            draft.symlink_to(x.entry["target"])
        else:
            with open(draft, "xb") as file:
                os.fchmod(file.fileno(), mode)
                copy_output(gateways, x, file)
        return edits.replace(place, draft)
    finally:
        draft.unlink(missing_ok=True)
