# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Hashes code and values so that the result is the same in every process, which is not true of a pickle.

Stored tasks contain these hashes, so `Fingerprints.of` must not change. Anything else to hash goes into `details`.
"""

from __future__ import annotations

import concurrent.futures
import dataclasses
import dis
import hashlib
import io
import types
from typing import Any

import cloudpickle  # type: ignore[import]

from .packing import CachedFunction, is_sent_by_value

#: The types whose values are hashed by their repr.
ATOMS = type(None), bool, float, complex, str, type(...)
CODE_PARTS = ("co_code", "co_consts", "co_names", "co_varnames", "co_freevars", "co_cellvars", "co_argcount",
              "co_posonlyargcount", "co_kwonlyargcount", "co_flags", "co_exceptiontable")
#: Class attributes that are not hashed: Python derives them, or they only describe the source.
INCIDENTAL = {"__dict__", "__weakref__", "_abc_impl", "__slotnames__", "__firstlineno__", "__static_attributes__",
              "__doc__"}
#: Attributes that differ in each run and do not change a result, by the name of their class.
VOLATILE = {"sklearn.callback._callback_context.CallbackContext": {"root_uuid", "init_time"}}


def details_of(x: Any) -> tuple[object, ...]:
    """Returns the name, docstring and other metadata of a function or class."""
    if isinstance(x, CachedFunction):
        return x.__qualname__, x.__wrapped__  # type: ignore[attr-defined]
    if not isinstance(x, type):
        return x.__qualname__, x.__doc__, x.__annotations__
    # The docstring that a dataclass gets by default has the addresses of objects.
    is_generated = dataclasses.is_dataclass(x) and str(x.__doc__).startswith(f"{x.__name__}(")
    return x.__qualname__, None if is_generated else x.__doc__, type(x)


class ClassNames:
    """Replaces cloudpickle's random ids for a script's classes with stable ones.

    A later program then unpickles stored results as instances of its own classes.
    """

    def __init__(self, key: str) -> None:
        self.key = key
        self.namesakes: dict[str, dict[type, int]] = {}

    def assign(self, x: type) -> None:
        """Gives a class a reproducible id in cloudpickle, in place of a random one."""
        known = self.namesakes.setdefault(x.__qualname__, {})
        name = f"{self.key} {x.__qualname__} {known.setdefault(x, len(known))}"
        cloudpickle.cloudpickle._DYNAMIC_CLASS_TRACKER_BY_CLASS[x] = name
        cloudpickle.cloudpickle._DYNAMIC_CLASS_TRACKER_BY_ID[name] = x


class Fingerprints:
    """Hashes objects, and caches the hashes by identity. The objects must not change while this instance lives."""

    def __init__(self, classes: ClassNames) -> None:
        self.classes = classes
        self.pickler = cloudpickle.CloudPickler(io.BytesIO())
        self.known: dict[int, tuple[object, bytes]] = {}
        self.open: dict[int, int] = {}
        self.cycles = 0
        #: Names of the modules that the objects so far refer to.
        self.modules: set[str] = set()
        #: The functions and classes seen so far that are pickled by value.
        self.definitions: dict[int, Any] = {}

    def details(self) -> bytes:
        """Returns a hash of the docstrings, annotations, metaclasses and cached functions in the objects so far."""
        done: dict[int, bytes] = {}
        while pending := [x for key, x in self.definitions.items() if key not in done]:
            done |= {id(x): self.of(details_of(x)) for x in pending}
        return hashlib.sha256(b"".join(sorted(set(done.values())))).digest()

    def of(self, x: Any) -> bytes:
        """Returns the fingerprint of a value."""
        if id(x) in self.known:
            return self.known[id(x)][1]
        if type(x) is int or type(x) in ATOMS:
            return hashlib.sha256((hex(x) if type(x) is int else ascii(x)).encode()).digest()
        if id(x) in self.open:
            self.cycles += 1
            return self.of(f"{len(self.open) - self.open[id(x)]} levels up")
        self.open[id(x)], cycles = len(self.open), self.cycles
        out = hashlib.sha256(type(x).__qualname__.encode() + b"\0" + self.contents(x)).digest()
        del self.open[id(x)]
        if cycles == self.cycles or not self.open:
            self.known[id(x)] = x, out
        return out

    def contents(self, x: Any) -> bytes:
        """Returns the bytes that stand for a value's content in its fingerprint."""
        if type(x) in (bytes, bytearray):
            return hashlib.sha256(x).digest()
        if isinstance(x, (set, frozenset)):
            return b"".join(sorted(map(self.of, x))) + self.of(getattr(x, "__dict__", None))
        return b"".join(map(self.of, self.parts(x)))

    def parts(self, x: Any) -> Any:
        """Returns the component values from which a value's fingerprint is computed."""
        if type(x) in (list, tuple, dict):
            return x.items() if type(x) is dict else x
        if isinstance(x, concurrent.futures.Future):
            return [getattr(x, "_fingerprint", b"") or x.result()]
        if isinstance(x, types.ModuleType):
            self.modules.add(x.__name__)
        if isinstance(x, CachedFunction) and is_sent_by_value(x):
            self.definitions[id(x)] = x
        if volatile := VOLATILE.get(f"{type(x).__module__}.{type(x).__qualname__}"):
            return [(name, y) for name, y in vars(x).items() if name not in volatile]
        if isinstance(x, types.CodeType):
            self.modules.update(y.argval for y in dis.get_instructions(x) if y.opname == "IMPORT_NAME")
            return [getattr(x, name, None) for name in CODE_PARTS]
        if isinstance(x, (type, types.FunctionType)):
            return self.parts_of_code(x)
        reducer = self.pickler.dispatch_table.get(type(x))
        reduced = reducer(x) if reducer else x.__reduce_ex__(4)
        if isinstance(reduced, str):
            self.modules.add(getattr(x, "__module__", None) or "")
            return getattr(x, "__module__", None), reduced
        return [*reduced[:3], *(list(items or ()) for items in reduced[3:5])]

    def parts_of_code(self, x: Any) -> Any:
        reduced = self.pickler.reducer_override(x)
        if reduced is NotImplemented or len(reduced) < 3:  # Workers import it.
            self.modules.add(x.__module__ or "")
            return x.__module__, x.__qualname__
        self.definitions[id(x)] = x
        if isinstance(x, type):
            self.classes.assign(x)
            return x.__name__, x.__bases__, sorted(y for y in vars(x).items() if y[0] not in INCIDENTAL)
        used = sorted(reduced[2][1]["__globals__"].items())
        return x.__code__, x.__defaults__, x.__kwdefaults__, x.__closure__, vars(x), used
