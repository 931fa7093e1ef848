# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Reads the tar file of GET /v1/archives as it arrives. Unlike `tarfile`, it notices every cut, and is fast."""

from __future__ import annotations

import http.client
import io
import json
import os
from collections.abc import Iterator
from typing import IO

from ._errors import Unavailable
from ._gateways import network
from ._values import Json

BLOCK_BYTES = 512
KINDS = {b"0": "FILE", b"2": "LINK", b"5": "FOLDER"}


def pax_records(data: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Yields the key and the value of each record "LENGTH KEY=VALUE\\n"."""
    while data:
        start = data.index(b" ") + 1
        end = int(data[:start])
        key, _, value = data[start:end - 1].partition(b"=")
        yield key, value
        data = data[max(end, start):]


class Archive:
    """One response. All methods raise Unavailable if it is cut off, or is no archive."""

    def __init__(self, answer: http.client.HTTPResponse) -> None:
        self.answer, self.buffer = answer, io.BytesIO()
        #: The FileLists in the comments so far, which have warnings and unstored parts.
        self.comments: list[Json] = []
        #: The bytes of the current entry that have not been read, and the padding after them.
        self.unread = self.padding = 0

    def entries(self) -> Iterator[Json]:
        """Yields each entry in the form of a listing. Skips the contents, unless you call `copy` in between."""
        extended: dict[bytes, bytes] = {}
        while (block := self.read(BLOCK_BYTES))[257:262] == b"ustar":
            kind, size = block[156:157], int(extended.get(b"size", 0)) or int(block[124:135], 8)
            self.unread, self.padding = size, -size % BLOCK_BYTES
            if kind not in KINDS:
                extended = dict(pax_records(self.read(size + self.padding)[:size]))
                self.comments += [json.loads(extended[b"comment"])] if b"comment" in extended else []
                continue
            yield {"path": os.fsdecode(extended.get(b"path") or block[:100].rstrip(b"\0")),
                   "target": os.fsdecode(extended.get(b"linkpath") or block[157:257].rstrip(b"\0")),
                   "kind": KINDS[kind], "mode": int(block[100:107], 8), "size": size}
            self.copy(None)
            extended = {}
        if any(block + self.read(BLOCK_BYTES)):
            raise Unavailable("the answer is not from a gateway of Coppice")
        with network():
            self.answer.read()  # The connection can then be reused.

    def copy(self, sink: IO[bytes] | None) -> None:
        """Writes the contents of the current entry to *sink*."""
        while self.unread:
            self.unread -= len(part := self.read(min(self.unread, 256 << 10)))
            if sink:
                sink.write(part)
        if self.padding:
            self.read(self.padding)
            self.padding = 0

    def read(self, size: int) -> bytes:
        data = self.buffer.read(size)
        while len(data) < size:
            with network():
                if not (part := self.answer.read1(256 << 10)):
                    raise Unavailable("the answer was cut off")
            self.buffer = io.BytesIO(part)
            data += self.buffer.read(size - len(data))
        return data
