# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import math
import time

from .call import Call
from .remote import SHARED_BYTES

#: Target duration of a batch of calls. A call that takes half of this or more gets a separate task.
LONG_SECONDS = 2.0
#: How long a probe may run, with its imports, before all calls count as long.
PROBE_SECONDS = 10.0
#: If a first call is shorter than this, it is not worth testing whether it has loaded something such as a model.
MIN_LOAD_SECONDS = 0.05
MAX_CALLS_PER_TASK = 10_000
#: Maximum size of the arguments in one task, beyond those of its first call.
MAX_ARGUMENT_BYTES = 32 << 20


class Timing:
    """Decides how many calls of a `map` share a task. The first, the middle and the last call are its probes.

    The first call in a process may load a model. So if all probes were first calls, a pair of calls follows them.
    """

    def __init__(self, probes: set[int], is_pooled: bool) -> None:
        self.unmeasured, self.is_pooled = set(probes), is_pooled
        self.patience, self.probe_deadline = PROBE_SECONDS, math.inf
        #: The longest time of a call that was not the first in its process, and the times of first calls.
        self.warm: float | None = None
        self.cold: list[float] = []
        self.has_tried_pair = False
        self.start_seconds, self.result_bytes = 0.0, 1.0

    def note_start(self) -> None:
        """Notes that a task has started, which sets the deadline for its measurement."""
        self.probe_deadline = min(self.probe_deadline, time.monotonic() + self.patience)

    def measure(self, first: Call, seconds: float, start_seconds: float, result_bytes: float, is_cold: bool) -> None:
        """Records the timing and result size that the task beginning with call `first` reported."""
        if not is_cold:
            self.warm = max(self.warm or 0, seconds)
        elif first.position in self.unmeasured or seconds > max(self.cold, default=0):
            self.cold.append(seconds)
        self.unmeasured.discard(first.position)
        self.start_seconds, self.result_bytes = start_seconds, max(self.result_bytes, result_bytes)

    def may_try_pair(self, rounds: float) -> bool:
        """*rounds* is the number of calls for each slot. The pair delays the others by about one."""
        return rounds >= 8 and self.warm is None and not self.has_tried_pair and time.monotonic() < self.probe_deadline

    def wants_pair(self, rounds: float) -> bool:
        """Returns whether to send two calls in one task, to tell loading time from running time."""
        return not self.unmeasured and self.may_try_pair(rounds) and min(self.cold, default=0) >= MIN_LOAD_SECONDS

    def await_pair(self, first: Call) -> None:
        """Notes that such a task with two calls was sent, and sets how long to wait for its timing."""
        self.has_tried_pair, self.unmeasured = True, {first.position}
        self.patience, self.probe_deadline = 1.25 * (max(self.cold) + self.start_seconds) + 1, math.inf

    def chunk_size(self, rounds: float) -> int:
        """Returns how many calls should share a task; 0 while the measurements are incomplete."""
        seconds, start_seconds = max([*self.cold, self.warm or 0, 1e-6]), self.start_seconds
        if self.warm is not None and (self.is_pooled or 4 * self.warm < min(self.cold, default=0)):
            start_seconds += 0 if self.is_pooled else seconds
            seconds = max(self.warm, 1e-6)
        may_be_load = self.may_try_pair(rounds) or ((self.has_tried_pair or self.is_pooled) and self.warm is None)
        if self.unmeasured and (seconds < LONG_SECONDS / 2 or may_be_load):
            return int(time.monotonic() >= self.probe_deadline)
        if seconds >= LONG_SECONDS / 2:
            return 1
        # Use all slots, unless a process would spend most of its time on starting.
        spread = rounds if self.is_pooled else max(rounds, start_seconds / seconds)
        limit = min(max(LONG_SECONDS, start_seconds) / seconds, SHARED_BYTES / self.result_bytes, MAX_CALLS_PER_TASK)
        return math.ceil(min(spread, limit))


class Series:
    """The calls of one `submit`, or of one `map` or a part of it. *timing* is that of an earlier part."""

    def __init__(self, name: str, calls: list[Call], size: int | None, marks: dict[str, str], is_pooled: bool,
                 timing: Timing | None = None) -> None:
        self.name, self.count, self.size = name, len(calls), size
        #: If the executor has a key: hashes of what the calls depend on, by the description used in error messages.
        self.marks = marks
        self.probes = {x.position for x in calls[:1] + calls[len(calls) // 2:][:1] + calls[-1:] if not timing}
        self.timing = timing or Timing({x.position for x in calls if x.position in self.probes and not x.awaited},
                                       is_pooled)
        #: Positions of the calls that get a separate task, and do not wait for the timing.
        self.alone = self.probes | {x.position for x in calls if x.awaited}
        #: The calls that have not been submitted yet, by position.
        self.unsent = {x.position: x for x in calls}

    def repeat_alone(self, x: Call) -> None:
        """Marks a call to be sent again, as the only call of a task."""
        x.key_suffix += "r"
        self.alone.add(x.position)

    def following(self, first: Call, max_calls: int) -> list[Call]:
        """Returns the unsent calls from *first* on."""
        out = [first]
        while len(out) < max_calls and (x := self.unsent.get(out[-1].position + 1)):
            out.append(x)
        return out

    def next_chunk(self, first: Call, size: int) -> list[Call]:
        calls = self.following(first, 1 if first.position in self.alone else size)
        ends = (i for i, x in enumerate(calls) if i > 0 and (x.position in self.alone or x.future.done()))
        calls = calls[:next(ends, len(calls))]
        return calls[:within_bytes(calls)]


def within_bytes(calls: list[Call]) -> int:
    """Returns how many of the leading calls fit in MAX_ARGUMENT_BYTES. The first always fits."""
    seen, total = set(map(id, calls[0].parts())), 0
    for count, call in enumerate(calls):
        total += sum(len(x) if isinstance(x, bytes) else x.size for x in call.parts() if id(x) not in seen)
        seen.update(map(id, call.parts()))
        if total > MAX_ARGUMENT_BYTES:
            return count
    return len(calls)
