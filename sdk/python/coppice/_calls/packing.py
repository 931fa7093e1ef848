# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import hashlib
import io
import os
import pickle
import sys
import tempfile
import types
import warnings
import weakref
from typing import Any, Union

import cloudpickle  # type: ignore[import]

from . import unpacking

#: Data of at least this size becomes a Blob instead of being sent inline.
LARGE_BYTES = 32 << 10
CachedFunction = type(functools.lru_cache(abs))


def remove_file(path: str, owner: int) -> None:
    if os.getpid() == owner:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)


class LargeValue:
    """Pickled data that a call gets as a file, whose *name* is its hash. An order has only that name."""

    def __init__(self, name: str, size: int) -> None:
        self.name, self.size = name, size

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (self.name,)


class Blob(LargeValue):
    """A large value of this program. It stays in a temporary file while a call refers to it."""

    #: The blobs that are still referenced, by the hash of their content.
    living: weakref.WeakValueDictionary[str, Blob] = weakref.WeakValueDictionary()

    def __init__(self, name: str, data: bytes | memoryview) -> None:
        with tempfile.NamedTemporaryFile(prefix="coppice-", delete=False) as file:
            # At the program's exit, calls may still have to be sent.
            weakref.finalize(self, remove_file, file.name, os.getpid()).atexit = False
            file.write(data)
        os.utime(file.name, (1, 1))  # The same bytes make the same input.
        super().__init__(name, len(data))
        self.path, self.pid = file.name, os.getpid()

    @classmethod
    def remove_all(cls) -> None:
        while cls.living:
            blob = cls.living.popitem()[1]
            remove_file(blob.path, blob.pid)


#: A piece of pickled data: bytes if it is small, or else a LargeValue.
Part = Union[bytes, LargeValue]


def part_of(data: bytes | memoryview) -> Part:
    """Returns small data as bytes, and large data as a Blob that is shared by equal content."""
    if len(data) < LARGE_BYTES:
        return bytes(data)
    name = hashlib.sha256(data).hexdigest()
    return Blob.living.get(name) or Blob.living.setdefault(name, Blob(name, data))


class SharedGlobals:
    """Stands for the globals of a module whose functions are sent by value."""

    def __init__(self, basics: dict[str, Any]) -> None:
        self.basics = basics

    def __reduce__(self) -> tuple[Any, ...]:
        return unpacking.shared_globals, (self.basics["__name__"], self.basics)


def is_sent_by_value(x: Any) -> bool:
    """Returns whether workers cannot import a cached function."""
    return bool(x.__module__ == "__main__" or "<locals>" in x.__qualname__ or x.__module__ not in sys.modules)


class ValuePickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """The base of the picklers that hash and send values. It collects the futures that it meets."""

    def __init__(self, file: Any, is_in_band: Any) -> None:
        super().__init__(file, 5, is_in_band)
        self.futures: list[concurrent.futures.Future[Any]] = []

    def reducer_override(self, x: Any) -> Any:
        if isinstance(x, concurrent.futures.Future):
            self.futures.append(x)
            return unpacking.result_of_future, (id(x),)
        if isinstance(x, CachedFunction) and is_sent_by_value(x):
            return unpacking.with_cache, (x.__wrapped__, x.cache_parameters())  # type: ignore[attr-defined]
        reduced = super().reducer_override(x)
        is_by_value = reduced is not NotImplemented and len(reduced) == 6 and isinstance(x, (type, types.FunctionType))
        return self.reduce_definition(x, reduced) if is_by_value else reduced

    def reduce_definition(self, x: Any, reduced: Any) -> Any:
        raise NotImplementedError


class HashPickler(ValuePickler):
    """A pickler for hashing. It omits the globals of functions, which are hashed separately."""

    def reduce_definition(self, x: Any, reduced: Any) -> Any:
        if isinstance(x, type):
            return list, (), (id(x), x.__qualname__)
        return list, (), (x.__code__, x.__defaults__, x.__kwdefaults__, x.__closure__, vars(x))


class CallPickler(ValuePickler):
    """Lets the functions of a module share their globals in a process, and from call to call."""

    def __init__(self, file: Any, is_in_band: Any, packer: Packer) -> None:
        super().__init__(file, is_in_band)
        self.packer = packer

    def reducer_override(self, x: Any) -> Any:
        if type(x).__name__ == "memmap" and getattr(x, "mode", "") in ("r+", "w+"):
            warnings.warn("each call gets a copy of a memmap, so what it writes there is lost; return that instead")
        return super().reducer_override(x)

    def reduce_definition(self, x: Any, reduced: Any) -> Any:
        create, arguments, state, _, _, restore = reduced
        if isinstance(x, type):
            # What defines the class is always restored, because cloudpickle expects it.
            data = {name: y for name, y in state[0].items() if not name.startswith(("__", "_abc_"))}
            return create, arguments, (restore, state, self.packer.hashes(data)), None, None, unpacking.restore_class
        if x.__globals__ is not getattr(sys.modules.get(x.__globals__.get("__name__")), "__dict__", None):
            return reduced
        packed = restore, state, self.packer.hashes(state[1]["__globals__"])
        arguments = arguments[0], SharedGlobals(arguments[1]), *arguments[2:]
        return create, arguments, packed, None, None, unpacking.restore_function


class Packer:
    """Pickles values, and caches the pickles by identity. The values must not change while this instance lives."""

    def __init__(self) -> None:
        self.values: dict[int, tuple[object, list[Part], list[concurrent.futures.Future[Any]]]] = {}
        self.buffers: dict[int, tuple[object, Part]] = {}
        self.known_hashes: dict[int, tuple[object, bytes]] = {}

    def pack(self, value: object) -> list[Part]:
        """Returns the pickle, and then the memory of the large arrays in it."""
        if id(value) not in self.values:
            arrays: list[Part] = []
            pickler = CallPickler(out := io.BytesIO(), functools.partial(self.is_small, arrays), self)
            pickler.dump(value)
            self.values[id(value)] = value, [part_of(out.getvalue()), *arrays], pickler.futures
        return self.values[id(value)][1]

    def futures_in(self, value: object) -> list[concurrent.futures.Future[Any]]:
        """Returns the futures inside a value that has been packed."""
        return self.values[id(value)][2]

    def hashes(self, values: dict[str, object]) -> dict[str, bytes]:
        """Returns a hash of each pickled value, by name."""
        for value in values.values():
            if id(value) not in self.known_hashes:
                arrays: list[Part] = []
                sink = types.SimpleNamespace(write=(digest := hashlib.sha256()).update)
                HashPickler(sink, functools.partial(self.is_small, arrays)).dump(value)
                digest.update(pickle.dumps(arrays))
                self.known_hashes[id(value)] = value, digest.digest()[:16]
        return {name: self.known_hashes[id(x)][1] for name, x in values.items()}

    def is_small(self, large: list[Part], buffer: pickle.PickleBuffer) -> bool:
        """Returns whether *buffer* is small enough to stay in the pickle. Otherwise adds it to *large*."""
        owner, memory = memoryview(buffer).obj, buffer.raw()
        if len(memory) < LARGE_BYTES:
            return True
        key = id(owner if memoryview(owner).nbytes == len(memory) else buffer)
        if key not in self.buffers:
            self.buffers[key] = buffer, part_of(memory)
        large.append(self.buffers[key][1])
        return False
