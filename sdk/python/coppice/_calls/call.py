# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import os
import pickle
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from .._errors import Refused
from .._task import Task
from .packing import LargeValue, Packer, Part
from .transfer import StoredResult

#: A stored result is downloaded if a call that needs it still waits after this time, because it may leave the history.
HOLD_SECONDS = 600


class RemoteTraceback(Exception):
    """Carries the worker's traceback, as the __cause__ of an exception that a call has raised."""


class Future(concurrent.futures.Future[Any]):
    """The future of a call that runs in the cluster."""

    def __init__(self, is_kept: bool) -> None:
        super().__init__()
        #: The task that runs the call; None until it is submitted.
        self.task: Task | None = None
        #: Whether the executor has a key, so that the call must survive an interruption of this program.
        self._is_kept = is_kept
        #: If the executor has a key: represents this future in the fingerprints of calls that depend on it.
        self._fingerprint = b""
        self._notified = threading.Lock()
        #: Whether the future is an argument of a call, and whether it has a callback, which will want the result.
        self._is_argument = self._has_callback = False
        #: The result, while it has not been unpickled here.
        self._stored: StoredResult | None = None
        self._loading = threading.Lock()

    def cancel(self) -> bool:
        """Cancels the call. Returns False if it is running or has ended; `task.cancel()` stops a running call."""
        if self.task and not self.done() and not self.running():
            if self.task.info().get("attempt"):
                self._begin()
            elif self._drop():
                self.task.cancel()
        return self._drop()

    def result(self, timeout: float | None = None) -> Any:
        """Also downloads a large result that so far only other calls have needed. *timeout* does not limit that."""
        try:
            super().result(timeout)
        except KeyboardInterrupt:
            self._abort()
            raise
        self._load()
        return super().result()

    def add_done_callback(self, fn: Callable[[Any], object]) -> None:
        self._has_callback = True
        self._load()  # A callback must not block, and that of asyncio need not use `result`.
        super().add_done_callback(fn)

    def _pass_on(self, notify: Callable[[], None]) -> None:
        """Notes that the future is an argument of a call, and calls *notify* once it has ended."""
        self._is_argument = True
        super().add_done_callback(lambda _: notify())

    def _is_wanted(self) -> bool:
        """Returns whether this program probably needs the result itself."""
        return self._has_callback or not self._is_argument

    def _load(self) -> None:
        with self._loading:
            if self._stored:
                self._result, self._stored = pickle.loads(self._stored.download()), None

    def _end_stored(self, result: StoredResult) -> None:
        """Completes the future. Leaves its result in the store, unless this program wants it."""
        self._begin()
        with self._loading, contextlib.suppress(concurrent.futures.InvalidStateError):
            if not self._is_wanted() and not self.cancelled():
                self._stored = result
                return self.set_result(None)
        self._end(result.download(), "")

    def _abort(self) -> None:
        """Stops the call even if it is running, unless the executor has a key."""
        if not self._is_kept:
            self.task.cancel() if self.task else self._drop()

    def _drop(self) -> bool:
        """Cancels the future locally, without cancelling its task."""
        if is_dropped := super().cancel():
            self._begin()
        return is_dropped

    def _begin(self) -> None:
        """Marks the future as running, or notifies its waiters that it was cancelled. Acts only once."""
        if self._notified.acquire(blocking=False):
            self.set_running_or_notify_cancel()

    def _fail(self, why: BaseException) -> None:
        self._begin()
        with contextlib.suppress(concurrent.futures.InvalidStateError):
            self.set_exception(why)

    def _end(self, data: bytes, trace: str) -> None:
        """Completes the future with a pickled result, or with a pickled exception if there is a *trace*."""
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
    """Returns a small stand-in for an argument, for messages: the value if it is short and plain, or its type."""
    if type(x) is tuple and len(x) < 10:
        return tuple(summary_of(y) if type(y) is not tuple else tuple for y in x)
    is_plain = isinstance(x, (int, float, os.PathLike, type(None))) or (isinstance(x, (str, bytes)) and len(x) < 300)
    return x if is_plain else type(x)


@dataclasses.dataclass
class Call:
    """One submitted function call, with its pickled function and arguments."""

    #: The index of this call among all calls of its executor.
    position: int
    function: list[Part]
    #: The pickled arguments, each with its keyword if it has one.
    arguments: list[tuple[str | None, list[Part]]]
    #: The hash of the function, followed by that of the arguments; empty if the executor has no key.
    fingerprint: bytes
    future: Future
    #: The arguments for an error message: plain ones as they are, and others by their type.
    summary: list[object]
    #: The futures among its function and arguments.
    awaited: list[concurrent.futures.Future[Any]]
    #: The pickled results of *awaited* by id(future), once all of them are done.
    results: dict[int, list[Part]] = dataclasses.field(default_factory=dict)
    #: Appended to the idempotency key, so that a resubmitted call does not get the task in which it failed.
    key_suffix: str = ""
    #: Whether the call's task had already succeeded for an earlier program with the same key.
    is_old: bool = False

    def parts(self) -> Iterator[Part]:
        """Yields every pickled part that the call needs."""
        yield from self.function
        for _, parts in [*self.arguments, *self.results.items()]:
            yield from parts

    def resolve(self, usable: Callable[[list[StoredResult]], list[StoredResult]]) -> bool:
        """Returns whether all awaited futures have ended. If one has failed, so does this call.

        *usable* selects the results that the call reads from the store. Downloading the others may raise Unavailable.
        """
        is_ready = all(x.done() for x in self.awaited)
        stored = {id(x): y for x in self.awaited if isinstance(x, Future) and (y := x._stored) and y.data is None}
        direct = usable(list(stored.values())) if is_ready else []
        for y in stored.values():
            if y not in direct and (is_ready or time.monotonic() - y.found_at > HOLD_SECONDS):
                with contextlib.suppress(Refused):  # `result` raises it again.
                    y.download()
        if not is_ready:
            return False
        try:
            packer = Packer()
            self.results = self.results or {
                id(x): [stored[id(x)]] if stored.get(id(x)) in direct else packer.pack(x.result())
                for x in self.awaited}
        except BaseException as why:
            self.future._fail(why)
        return True

    def describe(self, function: str) -> str:
        """Returns how messages name this call, such as "call 3, f(1, <list>)"."""
        shown = (f"<{x.__name__}>" if isinstance(x, type) else repr(x) for x in self.summary)
        return f"call {self.position}, {function}({', '.join(shown)})"

    def blobs(self) -> set[LargeValue]:
        """Returns the parts that are too large to send inline."""
        return {x for x in self.parts() if isinstance(x, LargeValue)}
