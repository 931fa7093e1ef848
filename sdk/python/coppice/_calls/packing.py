# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import hashlib
import io
import os
import pickle
import tempfile
import warnings
import weakref
from typing import Any, Union

import cloudpickle  # type: ignore[import]

LARGE_BYTES = 32 << 10


class Blob:
    """Bytes that travel as an input. They are in a temporary file for as long as a call has to send them."""

    living: weakref.WeakValueDictionary[str, Blob] = weakref.WeakValueDictionary()

    def __init__(self, name: str, data: bytes | memoryview) -> None:
        with tempfile.NamedTemporaryFile(prefix="coppice-", delete=False) as file:
            weakref.finalize(self, os.unlink, file.name)
            file.write(data)
        os.utime(file.name, (1, 1))  # The same bytes make the same input.
        self.name, self.path, self.size = name, file.name, len(data)

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (self.name,)


Part = Union[bytes, Blob]


def part_of(data: bytes | memoryview) -> Part:
    if len(data) < LARGE_BYTES:
        return bytes(data)
    name = hashlib.sha256(data).hexdigest()
    return Blob.living.get(name) or Blob.living.setdefault(name, Blob(name, data))


class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def reducer_override(self, x: Any) -> Any:
        if type(x).__name__ == "memmap" and getattr(x, "mode", "") in ("r+", "w+"):
            warnings.warn("each call gets a copy of a memmap, so what it writes there is lost; return that instead")
        return super().reducer_override(x)


class Packer:
    """Pickles values, each object once. None of them may change while it lives."""

    def __init__(self) -> None:
        self.values: dict[int, tuple[object, list[Part]]] = {}
        self.buffers: dict[int, tuple[object, Part]] = {}

    def pack(self, value: object) -> list[Part]:
        """Returns the pickle, and then the memory of the large arrays in it."""
        def is_small(buffer: pickle.PickleBuffer) -> bool:
            owner, memory = memoryview(buffer).obj, buffer.raw()
            if len(memory) < LARGE_BYTES:
                return True
            key = id(owner if memoryview(owner).nbytes == len(memory) else buffer)
            if key not in self.buffers:
                self.buffers[key] = buffer, part_of(memory)
            arrays.append(self.buffers[key][1])
            return False

        if id(value) not in self.values:
            arrays: list[Part] = []
            Pickler(out := io.BytesIO(), 5, is_small).dump(value)
            self.values[id(value)] = value, [part_of(out.getvalue()), *arrays]
        return self.values[id(value)][1]
