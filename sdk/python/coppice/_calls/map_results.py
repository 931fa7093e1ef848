# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import collections
import concurrent.futures
import itertools
import sys
import time
import weakref
from collections.abc import Callable, Iterator
from typing import Any

from .bar import Bar
from .call import Future
from .series import Series
from .tracker import Tracker

#: The arguments of a call, each with its keyword if it has one.
Row = list[tuple[Any, Any]]


def take_result(future: Future) -> Any:
    """Returns a future's result and clears it there, so that the tracker's thread keeps no large result alive."""
    value = future.result(0)
    future._result = None
    return value


class MapResults:
    """Submits the calls of a `map`, all at once or up to *limit* at a time, and reads their results."""

    def __init__(self, tracker: Tracker, start: Callable[..., tuple[Series, list[Future]]], rows: Iterator[Row],
                 limit: int | None) -> None:
        self.tracker, self.start, self.rows, self.limit = tracker, start, rows, limit
        first, futures = start(list(itertools.islice(rows, limit)))
        self.name, self.timing = first.name, first.timing
        self.parts, self.futures = weakref.WeakSet([first]), collections.deque(futures)

    def refill(self) -> None:
        """Submits more calls if the buffer of futures is at most half full."""
        # Refills half of the buffer at a time, so that short calls can be batched.
        if self.limit and len(self.futures) <= self.limit // 2:
            if rows := list(itertools.islice(self.rows, self.limit - len(self.futures))):
                series, futures = self.start(rows, timing=self.timing)
                self.parts.add(series)
                self.futures += futures

    def read(self, deadline: float, shows_progress: bool) -> Iterator[Any]:
        """Yields the results in order. `deadline` is a time of time.monotonic()."""
        bar = Bar(self.name, len(self.futures), shows_progress)
        for x in self.futures:
            x.add_done_callback(bar.count)
        try:
            while self.futures:
                bar.draw()
                left = max(deadline - time.monotonic(), 0)
                if not left or concurrent.futures.wait([self.futures[0]], min(left, 0.2)).done:
                    yield take_result(self.futures.popleft())
                    self.refill()
        except BaseException as why:
            for series in () if self.tracker.sender.key or sys.is_finalizing() else list(self.parts):
                self.tracker.cancel(series, even_running=isinstance(why, KeyboardInterrupt))
            raise
        finally:
            bar.draw("\n")
