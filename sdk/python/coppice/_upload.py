# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Stores the inputs of a command, and sends only the chunks that the cluster lacks."""

import base64
import hashlib
import itertools
import os
import time
from collections.abc import Iterator

from ._errors import Error, Refused
from ._gateways import Gateways, target
from ._scan import Found, check_names, sources_of, walk
from ._values import Json

CHUNK_BYTES = 256 << 10
BATCH_BYTES = 1 << 20
BATCH_CHUNKS = 256
MOST_FILES = 30_000  # Their list must fit into one request.
TOUCH_SECONDS = 30  # Asking for chunks again keeps them in the store.

Place = tuple[Found, int]


def read_chunk(x: Found, offset: int) -> bytes:
    with open(x.source, "rb", opener=lambda path, flags: os.open(path, flags | os.O_NONBLOCK)) as file:
        data = os.pread(file.fileno(), CHUNK_BYTES, offset)
        facts = os.fstat(file.fileno())
    if (facts.st_ino, facts.st_size, facts.st_mtime_ns) != (x.facts.st_ino, x.facts.st_size, x.facts.st_mtime_ns):
        raise Error(f"input {x.source!r} changed while it was read")
    return data


def batches(places: list[Place]) -> Iterator[list[str]]:
    batch: list[str] = []
    for place in places:
        batch.append(base64.b64encode(read_chunk(*place)).decode())
        if len(batch) == BATCH_CHUNKS or sum(map(len, batch)) >= BATCH_BYTES:
            yield batch
            batch = []
    if batch:
        yield batch


class Input:
    def __init__(self, gateways: Gateways, path: str, found: Iterator[Found]) -> None:
        self.gateways, self.path = gateways, path
        self.found = list(itertools.islice(found, MOST_FILES + 1))
        if len(self.found) > MOST_FILES:
            raise ValueError(f"input {path!r} has more than {MOST_FILES} files; exclude some, or use 'coppice run'")
        self.files = [x.entry() for x in self.found]
        self.places: dict[str, Place] = {}

    def offer(self, check: bool = False) -> Json:
        try:
            return self.gateways.ask(target("inputs", check=check), {"files": self.files})
        except Refused as why:
            raise Refused(f"input {self.path!r}: {why}", why.code) from None

    def add_hashes(self) -> None:
        for x, file in zip(self.found, self.files):
            for offset in range(0, file.get("size", 0), CHUNK_BYTES):
                digest = hashlib.sha256(read_chunk(x, offset)).hexdigest()
                file.setdefault("chunks", []).append(digest)
                self.places[digest] = x, offset


def store_inputs(gateways: Gateways, files: Json) -> None:
    """Adds the tree to each input in the TaskFiles of a spec."""
    wanted, excludes = [x for x in files.get("inputs", []) if "tree" not in x], files.get("excludes", [])
    sources = [sources_of(x["path"], excludes) for x in wanted]
    check_names([x for some in sources for x in some])
    inputs = [Input(gateways, x["path"], walk(some, excludes)) for x, some in zip(wanted, sources)]
    for x in inputs:
        x.offer(check=True)
    for x in inputs:
        x.add_hashes()
    for spec, tree in zip(wanted, send_chunks(gateways, inputs)):
        spec["tree"] = tree


def send_chunks(gateways: Gateways, inputs: list[Input]) -> list[str]:
    """Returns the trees, once nothing is missing."""
    counts: list[int] = []
    while len(counts) < 4 or min(counts[-3:]) < min(counts[:-3]):
        answers = [x.offer() for x in inputs]
        missing = {digest: x.places[digest] for x, said in zip(inputs, answers) for digest in said.get("missing", [])}
        if not missing:
            return [x["tree"] for x in answers]
        counts.append(len(missing))
        touch_at = time.monotonic() + TOUCH_SECONDS
        for batch in batches(list(missing.values())):
            gateways.ask(target("inputs", "chunks"), {"chunks": batch})
            if time.monotonic() > touch_at:
                break
    raise Error("the inputs do not stay in the store: they keep changing, or files.grace is too short")
