# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import math
import time

from .call import Call
from .packing import Blob
from .remote import SHARED_BYTES

#: A call that runs this long has a task of its own.
LONG_SECONDS = 2.0
#: How long a probe may run, with its imports, before all calls count as long.
PROBE_SECONDS = 10.0
#: A shorter first call is not worth finding out whether it has loaded something.
MIN_LOAD_SECONDS = 0.05
MOST_CALLS = 10_000
#: Of arguments.
MOST_BYTES = 32 << 20


class Timing:
    """Decides how many calls of a `map` share a task. The first, the middle and the last call are its probes.

    The first call in a process may load a model. So if all probes were first calls, a pair of calls follows them.
    """

    def __init__(self, probes: set[int], is_pooled: bool) -> None:
        self.unmeasured, self.is_pooled = set(probes), is_pooled
        self.patience, self.patient_until = PROBE_SECONDS, math.inf
        #: The longest time of a call that was not the first in its process, and the times of first calls.
        self.warm: float | None = None
        self.cold: list[float] = []
        self.has_tried_pair = False
        self.start_seconds, self.result_bytes = 0.0, 1.0

    def note_start(self) -> None:
        self.patient_until = min(self.patient_until, time.monotonic() + self.patience)

    def measure(self, first: Call, seconds: float, start_seconds: float, result_bytes: float, is_cold: bool) -> None:
        if not is_cold:
            self.warm = max(self.warm or 0, seconds)
        elif first.position in self.unmeasured or seconds > max(self.cold, default=0):
            self.cold.append(seconds)
        self.unmeasured.discard(first.position)
        self.start_seconds, self.result_bytes = start_seconds, max(self.result_bytes, result_bytes)

    def may_try_pair(self, rounds: float) -> bool:
        """*rounds* is the number of calls for each slot. The pair delays the others by about one."""
        return rounds >= 8 and self.warm is None and not self.has_tried_pair and time.monotonic() < self.patient_until

    def wants_pair(self, rounds: float) -> bool:
        return not self.unmeasured and self.may_try_pair(rounds) and min(self.cold, default=0) >= MIN_LOAD_SECONDS

    def await_pair(self, first: Call) -> None:
        self.has_tried_pair, self.unmeasured = True, {first.position}
        self.patience, self.patient_until = 1.25 * (max(self.cold) + self.start_seconds) + 1, math.inf

    def chunk_size(self, rounds: float) -> int:
        """Returns 0 while that is not known."""
        seconds, start_seconds = max([*self.cold, self.warm or 0, 1e-6]), self.start_seconds
        if self.warm is not None and (self.is_pooled or 4 * self.warm < min(self.cold, default=0)):
            start_seconds += 0 if self.is_pooled else seconds
            seconds = max(self.warm, 1e-6)
        may_be_load = self.may_try_pair(rounds) or ((self.has_tried_pair or self.is_pooled) and self.warm is None)
        if self.unmeasured and (seconds < LONG_SECONDS / 2 or may_be_load):
            return int(time.monotonic() >= self.patient_until)
        if seconds >= LONG_SECONDS / 2:
            return 1
        # Use all slots, unless a process would spend most of its time on starting.
        spread = rounds if self.is_pooled else max(rounds, start_seconds / seconds)
        most = min(max(LONG_SECONDS, start_seconds) / seconds, SHARED_BYTES / self.result_bytes, MOST_CALLS)
        return math.ceil(min(spread, most))


class Series:
    """The calls of one `submit`, or of one `map` or a part of it. *timing* is that of an earlier part."""

    def __init__(self, name: str, calls: list[Call], size: int | None, marks: dict[str, str], is_pooled: bool,
                 timing: Timing | None = None) -> None:
        self.name, self.count, self.size = name, len(calls), size
        #: With a key: hashes of what its calls depend on, by the words for that.
        self.marks = marks
        self.probes = {x.position for x in calls[:1] + calls[len(calls) // 2:][:1] + calls[-1:] if not timing}
        self.timing = timing or Timing({x.position for x in calls if x.position in self.probes and not x.awaited},
                                       is_pooled)
        #: These share no task, and do not wait for the timing.
        self.alone = self.probes | {x.position for x in calls if x.awaited}
        #: By position.
        self.unsent = {x.position: x for x in calls}

    def repeat_alone(self, x: Call) -> None:
        x.key_suffix += "r"
        self.alone.add(x.position)

    def following(self, first: Call, most: int) -> list[Call]:
        """Returns the unsent calls from *first* on."""
        out = [first]
        while len(out) < most and (x := self.unsent.get(out[-1].position + 1)):
            out.append(x)
        return out

    def next_chunk(self, first: Call, size: int) -> list[Call]:
        calls = self.following(first, 1 if first.position in self.alone else size)
        ends = (i for i, x in enumerate(calls) if i > 0 and (x.position in self.alone or x.future.done()))
        calls = calls[:next(ends, len(calls))]
        return calls[:within_bytes(calls)]


def within_bytes(calls: list[Call]) -> int:
    seen, total = set(map(id, calls[0].parts())), 0
    for count, call in enumerate(calls):
        total += sum(x.size if isinstance(x, Blob) else len(x) for x in call.parts() if id(x) not in seen)
        seen.update(map(id, call.parts()))
        if total > MOST_BYTES:
            return count
    return len(calls)
