# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Moves large values between a process and the cluster's store of files."""

from __future__ import annotations

import hashlib
import io
import os
import time
from collections.abc import Mapping
from pathlib import Path, PurePosixPath
from typing import IO

from .._errors import Unavailable
from .._gateways import Gateways, target
from .._scan import Found
from .._upload import Input, send_chunks
from .packing import LargeValue
from .remote import HOME


def store_files(gateways: Gateways, product: str, files: Mapping[str, str | Path]) -> str:
    """Stores local *files* under their keys, and returns the id of their tree."""
    found = (Found(str(x), PurePosixPath(name), os.stat(x)) for name, x in files.items())
    (some := Input(gateways, "the values of a call", found)).add_hashes()
    return send_chunks(gateways, product, [some])[0]


def fetch_checked(gateways: Gateways, path: str, sink: IO[bytes], sha256: str) -> None:
    """Downloads *path* into *sink*, and retries until it has this hash: a proxy may send an error page instead."""
    def check() -> None:
        digest = hashlib.sha256()
        sink.seek(0)
        while part := sink.read(1 << 20):
            digest.update(part)
        if digest.hexdigest() != sha256:
            raise Unavailable("a file has arrived with other content")
    gateways.fetch(path, sink, check=check)


class StoredResult(LargeValue):
    """A result that a pool's process has stored as the output of its call. *tree* can be an input of another call."""

    def __init__(self, gateways: Gateways, product: str, name: str, size: int, tree: str) -> None:
        super().__init__(name, size)
        self.gateways, self.product, self.tree = gateways, product, tree
        self.found_at = time.monotonic()
        self.data: bytes | None = None

    def download(self) -> bytes:
        if self.data is None:
            path = target("inputs", self.tree, "content", path=f"{HOME}/{self.name}")
            fetch_checked(self.gateways, path, sink := io.BytesIO(), self.name)
            self.data = sink.getvalue()
        return self.data
