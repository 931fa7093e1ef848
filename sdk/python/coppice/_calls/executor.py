# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import atexit
import concurrent.futures
import math
import sys
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING, Any

from .._client import Client
from .._options import CommandOptions
from .bar import Bar
from .call import Call, Future
from .fingerprint import ClassNames, Fingerprints
from .packing import Packer
from .sender import Sender
from .series import Series
from .tracker import Tracker

if TYPE_CHECKING:
    from typing_extensions import Unpack

trackers: weakref.WeakSet[Tracker] = weakref.WeakSet()


def conclude(tracker: Tracker, is_interrupted: bool) -> None:
    """Waits for all calls. Ctrl-C cancels them, unless they have a key."""
    try:
        if not is_interrupted:
            tracker.is_idle.wait()
    finally:
        if not tracker.is_idle.is_set() and not tracker.sender.key:
            tracker.cancel(even_running=True)


@atexit.register
def conclude_all() -> None:
    for x in list(trackers):
        conclude(x, isinstance(getattr(sys, "last_value", None), KeyboardInterrupt))


class Executor(concurrent.futures.Executor):
    """Runs functions as commands on the workers of a cluster. It reads its inputs once, when it is made.

    With a *key*, a later program that makes the same calls in the same order gets their results.
    """

    def __init__(self, client: Client | None = None, *, python: str = "python3", progress: bool = True,
                 **options: Unpack[CommandOptions]) -> None:
        if "max_workers" in options or not isinstance(client, (Client, type(None))):
            raise TypeError('the first argument is a Client; to run 4 calls at a time, write pool="NAME:4"')
        if unfit := {"stdin", "folder"} & set(options):
            raise TypeError(f"the option {unfit.pop()!r} does not apply here")
        self._tracker = Tracker(Sender(client or Client(), python, options))
        self._is_kept, self._shows_progress = bool(self._tracker.sender.key), progress
        self._positions, self._is_shut = 0, False
        self._classes = ClassNames(self._tracker.sender.key)
        trackers.add(self._tracker)

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future:
        """Returns once the call is a durable task."""
        return self._start(fn, [[*((None, x) for x in args), *kwargs.items()]], 1)[1][0]

    def map(self, fn: Callable[..., Any], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int | None = None) -> Iterator[Any]:
        """Yields the results in order. Without a *chunksize*, short calls share tasks, by their measured time."""
        if chunksize is not None and chunksize < 1:
            raise ValueError("chunksize must be at least 1")
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        size = chunksize or (None if self._tracker.sender.may_share else 1)
        return self._results(*self._start(fn, [[(None, x) for x in args] for args in zip(*iterables)], size), deadline)

    def joblib(self) -> Any:
        """Returns a context manager within which joblib, and so scikit-learn, uses this executor."""
        import joblib  # type: ignore[import]

        from .joblib_backend import Backend
        return joblib.parallel_backend(Backend(self))

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._is_shut = True
        if cancel_futures:
            self._tracker.cancel(even_running=False)
        if wait:
            conclude(self._tracker, False)

    def __exit__(self, kind: object, why: BaseException | None, trace: object) -> None:
        self._is_shut = True
        conclude(self._tracker, isinstance(why, KeyboardInterrupt))

    def _start(self, function: Callable[..., Any], rows: list[list[tuple[str | None, Any]]],
               size: int | None) -> tuple[Series, list[Future]]:
        packer, prints = Packer(), Fingerprints(self._classes)
        with self._tracker.lock:
            if self._is_shut:
                raise RuntimeError("cannot schedule new futures after shutdown")
            marks = [prints.of(function) + prints.of(row) if self._is_kept else b"" for row in rows]
            calls = [Call(position, packer.pack(function), [(name, packer.pack(x)) for name, x in row],
                          mark, Future(self._is_kept))
                     for position, (row, mark) in enumerate(zip(rows, marks), self._positions)]
            self._positions += len(calls)
            series = Series(str(getattr(function, "__name__", type(function).__name__))[:40], calls, size)
            self._tracker.add(series)
        return series, [x.future for x in calls]

    def _results(self, series: Series, futures: list[Future], deadline: float) -> Iterator[Any]:
        bar = Bar(series.name, len(futures), self._shows_progress)
        for x in futures:
            x.add_done_callback(bar.count)
        futures.reverse()
        try:
            while futures:
                bar.draw()
                left = max(deadline - time.monotonic(), 0)
                if not left or concurrent.futures.wait(futures[-1:], min(left, 0.2)).done:
                    yield futures.pop().result(0)
        except BaseException as why:
            if not self._is_kept and not sys.is_finalizing():
                self._tracker.cancel(series, even_running=isinstance(why, KeyboardInterrupt))
            raise
        finally:
            bar.draw("\n")
