# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Stores the inputs of a command, and sends only the chunks that the cluster lacks."""

import contextlib
import hashlib
import itertools
import os
import re
import threading
import time
import warnings
from collections.abc import Iterator

from ._errors import Error, Refused, Unavailable
from ._gateways import Gateways, target
from ._ignore import read_rules
from ._scan import Found, InputFilter, check_names, sources_of, walk
from ._setup import complete_setup
from ._values import Json

CHUNK_BYTES = 256 << 10
BATCH_BYTES = 3 * CHUNK_BYTES
BATCH_CHUNKS = 256
MAX_INPUT_FILES = 30_000  # Their list must fit into one request.
TOUCH_SECONDS = 30  # Offering the file list again this often keeps the uploaded chunks in the store.

#: Where a chunk is: its file and its offset.
Place = tuple[Found, int]


def read_chunk(x: Found, offset: int) -> bytes:
    with open(x.source, "rb", opener=lambda path, flags: os.open(path, flags | os.O_NONBLOCK)) as file:
        data = os.pread(file.fileno(), min(CHUNK_BYTES, x.info.st_size - offset), offset)
        info = os.fstat(file.fileno())
    if info.st_ino == x.info.st_ino and info.st_size > x.info.st_size:
        warnings.warn(f"input {x.source!r} has grown meanwhile; the task gets its first {x.info.st_size} bytes")
    elif (info.st_ino, info.st_size, info.st_mtime_ns) != (x.info.st_ino, x.info.st_size, x.info.st_mtime_ns):
        raise Error(f"input {x.source!r} changed while it was read")
    return data


def batches(places: list[Place]) -> Iterator[list[Place]]:
    """Groups the chunks into batches of one request each."""
    batch, size = [], 0
    for x, offset in places:
        batch.append((x, offset))
        size += min(CHUNK_BYTES, x.info.st_size - offset)
        if len(batch) == BATCH_CHUNKS or size >= BATCH_BYTES:
            yield batch
            batch, size = [], 0
    if batch:
        yield batch


def send_batch(gateways: Gateways, product: str, chunks: list[bytes]) -> None:
    path, body = target("inputs", "chunks", product=product), b"".join(len(x).to_bytes(4, "big") + x for x in chunks)
    gateways.ask(path, body, body_type="application/octet-stream")


def send_batches(gateways: Gateways, product: str, places: list[Place]) -> None:
    """Uploads chunks for up to TOUCH_SECONDS. On a fast connection, a second thread uploads in parallel."""
    def work() -> None:
        try:
            while not failures and time.monotonic() < until and (batch := next(pending, None)):
                began = time.monotonic()
                send_batch(gateways, product, [read_chunk(*x) for x in batch])
                if not helper.ident and time.monotonic() - began < 1:
                    with contextlib.suppress(RuntimeError):  # No thread starts while the program ends.
                        helper.start()
        except BaseException as why:
            failures.append(why)

    failures: list[BaseException] = []
    pending, until = iter(list(batches(places))), time.monotonic() + TOUCH_SECONDS
    helper = threading.Thread(target=work, daemon=True)
    work()
    if helper.ident and not failures:
        helper.join()
    if failures:
        raise failures[0]


class Input:
    """One input of a task while it is being uploaded."""

    def __init__(self, gateways: Gateways, path: str, found: Iterator[Found]) -> None:
        self.gateways, self.path = gateways, path
        self.found = list(itertools.islice(found, MAX_INPUT_FILES + 1))
        if len(self.found) > MAX_INPUT_FILES:
            raise ValueError(
                f"input {path!r} has more than {MAX_INPUT_FILES} files; exclude some, or use 'coppice run'")
        self.files = [x.entry() for x in self.found]
        self.places: dict[str, Place] = {}

    def offer(self, product: str, check: bool = False) -> Json:
        """Posts the list of files to the cluster, and returns the reply."""
        try:
            return self.gateways.ask(target("inputs", check=check, product=product), {"files": self.files})
        except Refused as why:
            raise Refused(f"input {self.path!r}: {why}", why.code) from None

    def add_hashes(self) -> None:
        """Adds the hashes of its chunks to each file's entry, and remembers where each chunk is."""
        for x, file in zip(self.found, self.files):
            for offset in range(0, file.get("size", 0), CHUNK_BYTES):
                digest = hashlib.sha256(read_chunk(x, offset)).hexdigest()
                file.setdefault("chunks", []).append(digest)
                self.places[digest] = x, offset


def product_of(task: Json) -> str:
    return str(task.get("product") or "default")


def store_inputs(gateways: Gateways, task: Json) -> list[Input]:
    """Adds the tree to each input of a TaskSpec, and to the files of its environment."""
    command, product = task.get("exec", {}), product_of(task)
    files, runs_in = command.get("files", {}), command.get("runsIn", {})
    complete_setup(runs_in)
    named = [*files.get("inputs", []), *runs_in.get("inputs", []), runs_in.get("setup"), runs_in.get("archive")]
    wanted = [x for x in named if x and "tree" not in x]
    for x in wanted:
        if re.search(r"\{\{\s*item\.", x["path"]):
            raise ValueError(f"input {x['path']!r}: for the files of rows, use 'coppice run --table' or a flow")
    sieve = InputFilter(files.get("excludes", []), [read_rules(x) for x in files.pop("excludeFrom", [])],
                        files.get("gitignore"))
    if not files.get("gitignore"):  # The permission to send ignored files does not extend to a later change.
        files.pop("gitignore", None)
    sources = [sources_of(x["path"], sieve.excludes) for x in wanted]
    check_names([x for some in sources for x in some])
    inputs = [Input(gateways, x["path"], walk(x["path"], some, sieve)) for x, some in zip(wanted, sources)]
    sieve.check()
    for x in inputs:
        x.offer(product, check=True)
    for x in inputs:
        x.add_hashes()
    for spec, tree in zip(wanted, send_chunks(gateways, product, inputs)):
        spec["tree"] = tree
    return inputs


def send_chunks(gateways: Gateways, product: str, inputs: list[Input]) -> list[str]:
    """Uploads chunks until the store has all of them, and returns the tree id of each input."""
    counts: list[int] = []
    while len(counts) < 4 or min(counts[-3:]) < min(counts[:-3]):
        answers = [x.offer(product) for x in inputs]
        missing = {digest: x.places[digest] for x, reply in zip(inputs, answers) for digest in reply.get("missing", [])}
        if not missing and not all("tree" in x for x in answers):
            raise Unavailable("the answer is not from a gateway of Coppice")
        if not missing:
            return [x["tree"] for x in answers]
        counts.append(len(missing))
        send_batches(gateways, product, list(missing.values()))
    raise Error("the inputs do not stay in the store: they keep changing, or files.grace is too short")
