# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import os
import pickle
import threading
from collections.abc import Iterator
from typing import Any

from .._task import Task
from .packing import Blob, Packer, Part


class RemoteTraceback(Exception):
    """The cause of an exception that a call has raised."""


class Future(concurrent.futures.Future[Any]):
    def __init__(self, is_kept: bool) -> None:
        super().__init__()
        #: The task of its call, once that is submitted.
        self.task: Task | None = None
        self._is_kept = is_kept
        #: With a key: stands for it in the fingerprints of later calls.
        self._fingerprint = b""
        self._notified = threading.Lock()

    def cancel(self) -> bool:
        """Returns False if the call runs or has ended. `task.cancel()` stops one that runs."""
        if self.task and not self.done() and not self.running():
            if self.task.info().get("attempt"):
                self._begin()
            elif self._drop():
                self.task.cancel()
        return self._drop()

    def result(self, timeout: float | None = None) -> Any:
        try:
            return super().result(timeout)
        except KeyboardInterrupt:
            self._abort()
            raise

    def _abort(self) -> None:
        """Stops the call even if it runs, unless it has a key."""
        if not self._is_kept:
            self.task.cancel() if self.task else self._drop()

    def _drop(self) -> bool:
        if is_dropped := super().cancel():
            self._begin()
        return is_dropped

    def _begin(self) -> None:
        if self._notified.acquire(blocking=False):
            self.set_running_or_notify_cancel()

    def _fail(self, why: BaseException) -> None:
        self._begin()
        with contextlib.suppress(concurrent.futures.InvalidStateError):
            self.set_exception(why)

    def _end(self, data: bytes, trace: str) -> None:
        self._begin()
        try:
            value = pickle.loads(data)
            if not trace:
                return self.set_result(value)
            if isinstance(value, tuple):
                kind, args, fields = value
                value = kind.__new__(kind)
                value.args, value.__dict__ = args, fields
        except BaseException as why:  # Even SystemExit must not end the thread.
            value = why
        value.__cause__ = RemoteTraceback(f"in {self.task}\n{trace}") if trace else None
        self._fail(value)


def summary_of(x: object) -> object:
    if type(x) is tuple and len(x) < 10:
        return tuple(summary_of(y) if type(y) is not tuple else tuple for y in x)
    is_plain = isinstance(x, (int, float, os.PathLike, type(None))) or (isinstance(x, (str, bytes)) and len(x) < 300)
    return x if is_plain else type(x)


@dataclasses.dataclass
class Call:
    #: Among all calls of its executor.
    position: int
    function: list[Part]
    #: Each with its keyword, if it has one.
    arguments: list[tuple[str | None, list[Part]]]
    #: Of the function, and then of the arguments; empty without a key.
    fingerprint: bytes
    future: Future
    #: The arguments for an error message: plain ones as they are, and others by their type.
    summary: list[object]
    #: The futures among its function and arguments.
    awaited: list[concurrent.futures.Future[Any]]
    #: Their results by their ids, once all are there.
    results: dict[int, list[Part]] = dataclasses.field(default_factory=dict)
    #: Tells the key of its task from those of tasks in which it has failed.
    key_suffix: str = ""
    #: Its task had succeeded before this program asked for it.
    is_old: bool = False

    def parts(self) -> Iterator[Part]:
        yield from self.function
        for _, parts in [*self.arguments, *self.results.items()]:
            yield from parts

    def resolve(self) -> bool:
        """Returns whether all awaited futures have ended. If one has failed, so does this call."""
        if not all(x.done() for x in self.awaited):
            return False
        try:
            packer = Packer()
            self.results = self.results or {id(x): packer.pack(x.result()) for x in self.awaited}
        except BaseException as why:
            self.future._fail(why)
        return True

    def describe(self, function: str) -> str:
        shown = (f"<{x.__name__}>" if isinstance(x, type) else repr(x) for x in self.summary)
        return f"call {self.position}, {function}({', '.join(shown)})"

    def blobs(self) -> set[Blob]:
        return {x for x in self.parts() if isinstance(x, Blob)}
