# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""What happens to the calls of all executors when the program exits, or gets SIGTERM."""

from __future__ import annotations

import atexit
import contextlib
import os
import signal
import sys
import threading
import weakref

from .._errors import Error
from .packing import Blob
from .tracker import Tracker

#: The trackers of this process's executors, which are cleaned up at exit.
trackers: weakref.WeakSet[Tracker] = weakref.WeakSet()
os.register_at_fork(after_in_child=trackers.clear)


def watch(tracker: Tracker) -> None:
    """Registers a tracker for cleanup at exit, and on SIGTERM unless the program has its own handler."""
    trackers.add(tracker)
    is_main = threading.current_thread() is threading.main_thread()
    if is_main and not tracker.sender.key and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
        signal.signal(signal.SIGTERM, terminate)


def terminate(number: int, _: object) -> None:
    """Handles a fatal signal: cleans up all executors, then lets the signal end the process."""
    signal.signal(number, signal.SIG_DFL)
    signal.signal(signal.SIGALRM, lambda *_: os.kill(os.getpid(), number))
    signal.alarm(10)  # The cluster may be unreachable.
    for x in list(trackers):
        with contextlib.suppress(Error):
            conclude(x, True)
    Blob.remove_all()
    os.kill(os.getpid(), number)


def conclude(tracker: Tracker, is_interrupted: bool) -> None:
    """Waits for all calls of a tracker. Ctrl-C cancels them, unless the executor has a key."""
    try:
        if not is_interrupted:
            tracker.is_idle.wait()
            tracker.join_pool()
    finally:
        if not tracker.is_idle.is_set() and not tracker.sender.key:
            tracker.cancel(even_running=True)
        if tracker.is_idle.is_set() or not tracker.sender.key:
            tracker.stop_pool()


@atexit.register
def conclude_all() -> None:
    """Waits for unfinished calls at exit, unless the user interrupted, then cleans up all executors."""
    try:
        is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
        # The callback of one executor may submit to another.
        while not is_interrupted and (busy := [x for x in trackers if not x.is_idle.is_set()]):
            busy[0].is_idle.wait()
        for x in [] if is_interrupted else list(trackers):
            x.is_shut = True
            x.join_pool()
    finally:
        for x in list(trackers):
            x.is_shut = True  # Nothing would wait for the calls of a later exit handler.
            conclude(x, True)
        Blob.remove_all()
