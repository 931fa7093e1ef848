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
MOST_CALLS = 10_000
#: Of arguments.
MOST_BYTES = 32 << 20


class Series:
    """The calls of one `map` or `submit`. The first, the middle and the last one show how many can share a task."""

    def __init__(self, name: str, calls: list[Call], size: int | None) -> None:
        self.name, self.count, self.size = name, len(calls), size
        self.probes = {x.position for x in calls[:1] + calls[len(calls) // 2:][:1] + calls[-1:]}
        #: By position.
        self.unsent = {x.position: x for x in calls}
        self.unmeasured = set(self.probes)
        self.patient_until = math.inf
        #: The most that one call has taken and returned.
        self.seconds, self.result_bytes = 1e-6, 1.0
        self.start_seconds = 0.0

    def note_start(self) -> None:
        self.patient_until = min(self.patient_until, time.monotonic() + PROBE_SECONDS)

    def measure(self, first: Call, seconds: float, start_seconds: float, result_bytes: float) -> None:
        self.unmeasured.discard(first.position)
        self.seconds, self.start_seconds = max(self.seconds, seconds), start_seconds
        self.result_bytes = max(self.result_bytes, result_bytes)

    def repeat_alone(self, x: Call) -> None:
        x.key_suffix += "r"
        self.probes.add(x.position)

    def chunk_size(self, slots: int) -> int:
        """Returns 0 while that is not known."""
        if self.size or self.seconds >= LONG_SECONDS / 2:
            return self.size or 1
        if self.unmeasured:
            return int(time.monotonic() >= self.patient_until)
        # Use all slots, unless a process would spend most of its time on starting.
        spread = max(self.count / slots, self.start_seconds / self.seconds)
        most = min(max(LONG_SECONDS, self.start_seconds) / self.seconds, SHARED_BYTES / self.result_bytes, MOST_CALLS)
        return math.ceil(min(spread, most))

    def following(self, first: Call, most: int) -> list[Call]:
        """Returns the unsent calls from *first* on that may share its task."""
        out = [first]
        while (len(out) < most and first.position not in self.probes
               and (x := self.unsent.get(out[-1].position + 1)) and x.position not in self.probes):
            out.append(x)
        return out

    def next_chunk(self, first: Call, size: int) -> list[Call]:
        calls = self.following(first, size)
        return calls[:within_bytes(calls)]


def within_bytes(calls: list[Call]) -> int:
    seen, total = set(map(id, calls[0].parts())), 0
    for count, call in enumerate(calls):
        total += sum(x.size if isinstance(x, Blob) else len(x) for x in call.parts() if id(x) not in seen)
        seen.update(map(id, call.parts()))
        if total > MOST_BYTES:
            return count
    return len(calls)
