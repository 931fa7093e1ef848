# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import pickle
import threading
from collections.abc import Iterator
from typing import Any

from .._task import Task
from .packing import Blob, Part


class RemoteTraceback(Exception):
    """The cause of an exception that a call has raised."""


class Future(concurrent.futures.Future[Any]):
    def __init__(self, is_kept: bool) -> None:
        super().__init__()
        #: The task of its call, once that is submitted.
        self.task: Task | None = None
        self._is_kept = is_kept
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
            if self.task and not self._is_kept:
                self.task.cancel()
            raise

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
        except Exception as why:
            value = why
        value.__cause__ = RemoteTraceback(f"in {self.task}\n{trace}") if trace else None
        self._fail(value)


@dataclasses.dataclass
class Call:
    #: Among all calls of its executor.
    position: int
    function: list[Part]
    #: Each with its keyword, if it has one.
    arguments: list[tuple[str | None, list[Part]]]
    #: Empty without a key.
    fingerprint: bytes
    future: Future
    #: Tells the key of its task from those of tasks in which it has failed.
    key_suffix: str = ""
    #: Its task had succeeded before this program asked for it.
    is_old: bool = False

    def parts(self) -> Iterator[Part]:
        yield from self.function
        for _, parts in self.arguments:
            yield from parts

    def blobs(self) -> set[Blob]:
        return {x for x in self.parts() if isinstance(x, Blob)}
