# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import concurrent.futures
import functools
import math
import operator
import threading
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING, Any

from .._client import Client
from .._options import CommandOptions
from .._values import Time, seconds
from .call import Call, Future, summary_of
from .endings import conclude, watch
from .fingerprint import ClassNames, Fingerprints
from .map_results import MapResults, Row
from .own_modules import OwnModules
from .packing import Packer
from .pool import count_slots
from .remote import YIELD_SECONDS
from .sender import Sender
from .series import Series, Timing
from .template import Template, short_hash
from .tracker import Tracker

if TYPE_CHECKING:
    from typing_extensions import Unpack

#: The task options that an executor with a pool of processes refuses.
NOT_WITH_POOL = {"output", "resume", "resume_every", "continue_on", "attempt_timeout", "warn_signal", "warn_before",
                 "nodes"}
#: With these options too, the default is a process for each call. With a key, calls must not depend on this program to
#: replace processes. The others delay calls, while a pool would hold slots, or they control the process of one call.
NOT_WITH_DEFAULT_POOL = NOT_WITH_POOL | {
    "key", "gpus", "pool", "delay", "at", "after", "after_any", "after_failure", "paused", "ram_max", "preemptible",
    "stall_timeout", "stop_signal", "stop_timeout"}


def shut_down_in_thread(tracker: Tracker) -> None:
    """Shuts a tracker down in a new thread, because the garbage collector may run inside any lock or request."""
    threading.Thread(target=tracker.shut, daemon=True).start()


class Executor(concurrent.futures.Executor):
    """Runs functions as tasks on the workers of a cluster. It reads its input files once, when it is created.

    Up to *max_workers* processes stay alive between calls, until they are idle for *idle_timeout*. Without
    *reuse_processes*, and by default with options such as *gpus*, each call starts a process.
    With a *key*, a later program that makes the same calls in the same order gets their results.
    """

    def __init__(self, client: Client | int | None = None, *, max_workers: int | None = None,
                 initializer: Callable[..., object] | None = None, initargs: Iterable[Any] = (),
                 idle_timeout: Time | None = None, reuse_processes: bool = True, python: str = "python3",
                 progress: bool = True, show_output: bool = True, **options: Unpack[CommandOptions]) -> None:
        if isinstance(client, int) and max_workers is None:  # As for Python's own executors.
            client, max_workers = None, client
        if not isinstance(client, (Client, type(None))):
            raise TypeError("the first argument is a Client, or max_workers")
        if max_workers is not None and operator.index(max_workers) < 1:
            raise ValueError("max_workers must be greater than 0")
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        is_pooled = bool(max_workers or initializer)
        given = {name for name, x in options.items() if x is not None}
        if unfit := ({"stdin", "folder"} & set(options)) | (NOT_WITH_POOL & given if is_pooled else set()):
            raise TypeError(f"the option {unfit.pop()!r} does not apply here" + " with max_workers" * is_pooled)
        if is_pooled and not reuse_processes:
            raise ValueError("max_workers and initializer need reuse_processes")
        has_default_pool = reuse_processes and not is_pooled and not NOT_WITH_DEFAULT_POOL & given
        if idle_timeout is not None and (not (is_pooled or has_default_pool) or seconds(idle_timeout) <= 0):
            raise ValueError("idle_timeout needs processes that stay alive, and must be above 0")
        client = client or Client()
        sender = Sender(client, Template(client, python, options), show_output)
        self._is_kept, self._shows_progress = bool(sender.key), progress
        self._positions = 0
        self._classes, self._modules = ClassNames(sender.key), OwnModules()
        self._marks: dict[str, str] = {}
        if is_pooled:
            self._use_pool(sender, max_workers, initializer and functools.partial(initializer, *initargs), idle_timeout)
        elif has_default_pool:
            sender.use_pool(None, seconds(idle_timeout or YIELD_SECONDS), Packer().pack(None), {})
        self._tracker = Tracker(sender)
        watch(self._tracker)
        if sender.pool:
            weakref.finalize(self, shut_down_in_thread, self._tracker).atexit = False

    @property
    def _max_workers(self) -> int:
        """Dask reads this to decide how many calls to submit at a time."""
        return self._tracker.slots

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future:
        """Submits a call, and returns its future.

        Returns once the cluster has stored the task, or earlier if the call must wait for another future or the cluster
        is unreachable.
        """
        return self._start(fn, [[*((None, x) for x in args), *kwargs.items()]], 1)[1][0]

    def map(self, fn: Callable[..., Any], *iterables: Iterable[Any], timeout: float | None = None,
            chunksize: int | None = None, buffersize: int | None = None) -> Iterator[Any]:
        """Yields the results in order. Without a *chunksize*, short calls are batched by their measured duration.

        With a *buffersize*, at most that many calls are submitted whose results have not been yielded.
        """
        for name, value in ("chunksize", chunksize), ("buffersize", buffersize):
            if value is not None and operator.index(value) < 1:
                raise ValueError(f"{name} must be at least 1")
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        size = chunksize or (None if self._tracker.sender.template.may_share else 1)
        rows = ([(None, x) for x in args] for args in zip(*iterables))
        results = MapResults(self._tracker, functools.partial(self._start, fn, size=size), rows, buffersize)
        return results.read(deadline, self._shows_progress and not buffersize)

    def joblib(self) -> Any:
        """Returns a context manager within which joblib, and so scikit-learn, uses this executor."""
        import joblib  # type: ignore[import]

        from .joblib_backend import Backend
        return joblib.parallel_backend(Backend(self))

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        with self._tracker.lock:  # A submit in another thread must add its calls before the pool can stop.
            self._tracker.is_shut = True
        if cancel_futures:
            self._tracker.cancel(even_running=False)
        conclude(self._tracker, False) if wait else self._tracker.shut()

    def __exit__(self, kind: object, why: BaseException | None, trace: object) -> None:
        if not isinstance(why, KeyboardInterrupt):
            return Executor.shutdown(self)
        self._tracker.is_shut = True
        conclude(self._tracker, True)

    def _use_pool(self, sender: Sender, size: int | None, initializer: object, idle_timeout: Time | None) -> None:
        if self._is_kept and initializer:
            prints = Fingerprints(self._classes)
            self._marks = {"initializer": short_hash((prints.of(initializer), sorted(self._marks_of(prints).items())))}
        packer = Packer()
        parts = packer.pack(initializer)
        if packer.futures_in(initializer):
            raise TypeError("an initializer cannot have a future as an argument")
        sender.use_pool(size or count_slots(sender.gateways), seconds(idle_timeout or 60), parts, self._marks)

    def _marks_of(self, prints: Fingerprints) -> dict[str, str]:
        """Returns labelled hashes of what the calls depend on, to explain why a keyed call has changed."""
        details = short_hash(prints.details())
        modules = {f"source of module {name}": x for name, x in self._modules.hashes(prints.modules).items()}
        return {"classes or docstrings": details} | modules | self._marks

    def _start(self, function: Callable[..., Any], rows: list[Row], size: int | None,
               timing: Timing | None = None) -> tuple[Series, list[Future]]:
        """Makes a series with one call for each row of arguments, and returns it with the futures."""
        packer, prints = Packer(), Fingerprints(self._classes)
        marks = [prints.of(function) + prints.of(row) if self._is_kept else b"" for row in rows]
        common = self._marks_of(prints) if self._is_kept else {}
        with self._tracker.lock:
            if self._tracker.broken:
                raise self._tracker.broken
            if self._tracker.is_shut:
                raise RuntimeError("cannot schedule new futures after shutdown")
            calls = []
            for position, (row, mark) in enumerate(zip(rows, marks), self._positions):
                packed = packer.pack(function), [(name, packer.pack(x)) for name, x in row]
                awaited = [*packer.futures_in(function), *(y for _, x in row for y in packer.futures_in(x))]
                future = Future(self._is_kept)
                future._fingerprint = mark
                calls.append(Call(position, *packed, mark, future, [summary_of(x) for _, x in row], awaited))
            self._positions += len(calls)
            name = str(getattr(function, "__name__", type(function).__name__))[:40]
            is_pooled = bool(self._tracker.pool and not self._tracker.pool.is_retired)
            self._tracker.add(series := Series(name, calls, size, common, is_pooled, timing))
        return series, [x.future for x in calls]
