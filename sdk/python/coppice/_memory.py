# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""What an attempt leaves for the next: the user's state, and how far each tracked loop has come.

Both are in one checkpoint, so they always belong to the same moment: MAGIC, a line of JSON with the loops, a letter for
the type of the state, and the state.
"""

from __future__ import annotations

import itertools
import json
import math
import os
import time
import warnings
import zlib
from collections.abc import Iterable, Iterator
from typing import Any, TypeVar

from ._channel import Channel
from ._errors import Error
from ._flush import OpenFiles
from ._values import one_line, to_exact_json, to_json

T = TypeVar("T")

MAGIC = b"coppice-python 1\n"
#: The minimum interval between saves of the checkpoint.
SAVE_SECONDS = 1.0
#: The minimum interval between progress reports of a tracked loop.
REPORT_SECONDS = 0.1
#: How long a checkpoint may wait for the end of a loop item before the user is warned.
HOLD_SECONDS = 60.0


def fingerprint(item: object, before: int) -> int:
    """Extends a checksum by an item, if its text is the same in each process."""
    for x in item if isinstance(item, tuple) else [item]:
        text = os.fspath(x) if isinstance(x, os.PathLike) else x
        if type(text) in (str, bytes, int):
            before = zlib.crc32(ascii(text).encode() + b",", before)
    return before


class Memory:
    """The checkpoint of the current attempt: the user's state, and the position of each tracked loop."""

    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        saved = channel.load() or MAGIC + b"{}\n"
        if not saved.startswith(MAGIC):
            raise Error("the checkpoint of this task was not saved from Python; read $COPPICE_CHECKPOINT instead")
        _, loops, self.state = saved.split(b"\n", 2)
        #: By name: the number of items that are done, and their checksum.
        self.loops: dict[str, tuple[int, int]] = json.loads(loops)
        #: Like *loops*, but for this attempt, including items that the saved state does not cover yet.
        self.reached: dict[str, tuple[int, int]] = {}
        self.has_state = bool(self.state)
        #: Whether the program has asked for its state. Without that, skipped items would be missing from its variables.
        self.is_restored = False
        self.open_files = OpenFiles()
        #: In a loop: the last state that was given for the current item, or b"".
        self.staged: bytes | None = None
        self.first_staged_at = 0.0
        #: Whether a loop was left in the middle of an item, so later states may include part of that item's work.
        self.was_loop_abandoned = False
        self.is_saved = True
        self.saved_at = -math.inf

    def restore(self, default: object) -> Any:
        self.has_state = self.is_restored = True
        if not self.state:
            return default
        return self.state[1:] if self.state.startswith(b"b") else json.loads(self.state[1:])

    def checkpoint(self, value: object) -> None:
        state = (b"b" + value if isinstance(value, (bytes, bytearray, memoryview))
                 else b"j" + to_exact_json(value, is_state=True).encode())
        self.has_state = True
        if self.was_loop_abandoned:
            warnings.warn("this checkpoint is not saved: a tracked loop was left early, and would repeat that item",
                          stacklevel=3)
        elif self.staged is None:
            self.commit(state)
            self.save()
        else:
            self.stage(state)

    def stage(self, state: bytes) -> None:
        """Holds back a checkpoint until the current item of the tracked loop is done."""
        if not self.staged:
            self.first_staged_at = time.monotonic()
        elif time.monotonic() >= self.first_staged_at + HOLD_SECONDS:
            warnings.warn("checkpoints are not saved until the tracked loop asks for its next item", stacklevel=4)
        self.staged = state

    def commit(self, state: bytes) -> None:
        """Makes `state` and the current loop positions the next checkpoint to save."""
        # One statement without a call, so that no signal handler can run between the assignments.
        self.loops, self.state, self.is_saved = self.loops | self.reached, state, False

    def save(self, is_late: bool = False) -> None:
        """Saves the last commit. *is_late*: the program has worked since then."""
        if not self.is_saved:
            if unwritten := self.open_files.flush():
                self.saved_at = time.monotonic()
                warnings.warn(f"no checkpoint is saved while {unwritten}", stacklevel=3)
                return
            self.is_saved, self.saved_at = True, self.saved_at if is_late else time.monotonic()
            self.channel.save(MAGIC + to_json(self.loops).encode() + b"\n" + self.state, is_late)

    def skip_done(self, items: Iterator[object], name: str) -> tuple[int, int]:
        """Consumes the items that an earlier attempt finished, and returns their count and checksum."""
        if name in self.reached:
            # Neither a position nor a state that counts on it is safe to resume from.
            self.channel.save(MAGIC + b"{}\n")
            raise Error("track() cannot tell this loop from an earlier one; give each its own name=")
        count, expected = self.loops.get(name, (0, 0))
        done = checksum = 0
        for item in itertools.islice(items, count):
            done, checksum = done + 1, fingerprint(item, checksum)
        if (done, checksum) != (count, expected):
            raise Error(f"track() cannot resume: its first {count} items differ from the last attempt's; sort them")
        return self.reached.setdefault(name, (done, checksum))

    def track(self, items: Iterable[T], name: str, total: int | None, resume: bool | None) -> Iterator[T]:
        """Yields the items that no earlier attempt finished, and records the loop's position."""
        if self.staged is not None:  # An inner loop is part of the outer one's item.
            yield from items
            return
        if not (self.is_restored if resume is None else resume):
            yield from self.count(items, name, total)
            return
        rest = iter(items)
        done, checksum = self.skip_done(rest, name)
        reported_at = self.report(name, done, total)
        is_late = False
        try:
            for item in rest:
                self.staged, is_late = b"", True
                yield item
                done, checksum = self.reached[name] = done + 1, fingerprint(item, checksum)
                if self.staged or not self.has_state:
                    self.commit(self.staged)
                    is_late = False
                if time.monotonic() >= reported_at + REPORT_SECONDS:
                    reported_at = self.report(name, done, total)
                if time.monotonic() >= self.saved_at + SAVE_SECONDS:
                    self.save(is_late)
        except GeneratorExit:
            self.was_loop_abandoned = True
            raise
        finally:
            self.staged = None
            self.report(name, done, total)
            self.save(is_late)

    def count(self, items: Iterable[T], name: str, total: int | None) -> Iterator[T]:
        """Yields all items, and only reports the progress."""
        done, reported_at = 0, self.report(name, 0, total)
        for done, item in enumerate(items, 1):
            yield item
            if time.monotonic() >= reported_at + REPORT_SECONDS:
                reported_at = self.report(name, done, total)
        self.report(name, done, total)

    def report(self, name: str, done: int, total: int | None) -> float:
        text = f"{done} of {total}" if total else f"{done} done"
        self.channel.progress(min(100 * done / total, 100) if total else 0, one_line(f"{name} {text}"))
        return time.monotonic()
