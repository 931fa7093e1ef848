# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Progress, results and checkpoints for a command or a Worker's function. Outside a task, nothing is sent or saved."""

from __future__ import annotations

import functools
import math
import os
from collections.abc import Iterable, Iterator, Sized
from typing import Any, TypeVar

from ._channel import Channel, CommandChannel
from ._memory import Memory
from ._values import one_line

T = TypeVar("T")


class Attempt:
    """The attempt that this process belongs to. Outside a task, it has no channel."""

    def __init__(self, channel: Channel | None) -> None:
        self.channel = channel

    @functools.cached_property
    def memory(self) -> Memory | None:
        """Returns the keeper of this attempt's checkpoint, or None outside a task."""
        return Memory(self.channel) if self.channel else None


attempt: Attempt | None = None


def enter(channel: Channel | None) -> Attempt:
    """Begins a new attempt that reports through `channel`, and makes it the current one."""
    global attempt
    attempt = Attempt(channel)
    return attempt


def current() -> Attempt:
    """Returns the attempt that this process runs, and creates it on first use."""
    return attempt or enter(CommandChannel() if os.environ.get("COPPICE_PROGRESS_FD") else None)


def progress(percent: float, message: str = "") -> None:
    """Reports how far the task is, from 0 to 100."""
    if channel := current().channel:
        channel.progress(0 if math.isnan(percent) else min(max(float(percent), 0), 100), one_line(str(message)))


def result(value: object) -> None:
    """Sets the result of the task, at most 16 KiB: a string, or anything else as JSON. The last one counts."""
    if channel := current().channel:
        channel.result(value)


def checkpoint(state: object) -> None:
    """Saves bytes or any JSON value, with the working folder. Inside `track`, that happens once the item is done."""
    if memory := current().memory:
        memory.checkpoint(state)


def restore(default: object = None) -> Any:
    """Returns the state of the last checkpoint, or *default* if there is none."""
    memory = current().memory
    return memory.restore(default) if memory else default


def track(items: Iterable[T], *, name: str = "", total: int | None = None, resume: bool | None = None) -> Iterator[T]:
    """Yields the items, and reports the progress.

    After `restore`, or with *resume*, it skips the items that earlier attempts have done. An item is done when the loop
    asks for the next. Each such loop of a task needs its own *name*.
    """
    if memory := current().memory:
        return memory.track(items, name, len(items) if total is None and isinstance(items, Sized) else total, resume)
    return iter(items)
