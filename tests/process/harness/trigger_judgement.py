# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Computes when triggers are due, and what must have started despite all faults.

Times are in Unix seconds, as the clocks showed them.
"""

import dataclasses
import datetime
import math
import time
import zoneinfo

# See planning/triggers/trigger_planner.cpp.
FRESH = 60
MAX_LATE = 100

# Time that a new or busy leader may take to check the clock.
SLACK = 15


@dataclasses.dataclass
class Trigger:
    name: str
    # The keys of its section.
    rules: dict
    # Duration of its command, in seconds.
    work: float = 0
    # Delay between due time and start, in seconds.
    delay: int = 0
    # When it was defined.
    since: float = 0

    @property
    def missed(self):
        return self.rules.get("missed", "once")

    @property
    def overlap(self):
        return self.rules.get("overlap", "allow")

    def due(self, after, until):
        """Returns the due times after *after*, up to *until*."""
        if "every" in self.rules:
            step = seconds_in(self.rules["every"])
            return list(range(math.floor(after / step) * step + step, math.floor(until) + 1, step))
        fields = [values_of(text, most) for text, most in zip(self.rules["cron"].split(), (60, 60, 24))]
        zone = zoneinfo.ZoneInfo(self.rules.get("zone", "UTC"))
        out = []
        for minute in range(math.floor(after / 60) * 60, math.floor(until) + 1, 60):
            local = datetime.datetime.fromtimestamp(minute, zone)
            if local.minute in fields[1] and local.hour in fields[2]:
                out += [minute + second for second in fields[0] if after < minute + second <= until]
        return out

    def started(self, after, until):
        """Returns the due times whose runs start after *after*, up to *until*."""
        return self.due(after - self.delay, until - self.delay)

    def next_start(self, after):
        """Returns when its next run starts."""
        return next(due[0] + self.delay for span in (5, 5 * 3600) if (due := self.started(after, after + span)))


def show(times):
    """Returns the first of some times, and how many there are."""
    dates = [time.strftime("%F %T", time.gmtime(at)) for at in times[:4]]
    return ", ".join(dates) + (f" and {len(times) - 4} more" if len(times) > 4 else "")


def seconds_in(text):
    return int(text[:-1]) * {"s": 1, "m": 60, "h": 3600}[text[-1]]


def values_of(field, most):
    """Returns the values of a field of an expression: `*`, `*/STEP` or numbers."""
    if field[0] == "*":
        return range(0, most, int(field[2:] or 1))
    return [int(x) for x in field.split(",")]


@dataclasses.dataclass
class Stretch:
    """The time between two changes of the leader's clock."""
    begin: float
    end: float = math.inf
    # The leader has started everything up to here; None: not checked.
    settled: float | None = None


def required(trigger, path):
    """Returns the times that must have started, whichever leaders were killed."""
    out = set()
    # Everything had been started up to some point between these two.
    first = low = high = trigger.since + trigger.delay
    for x in [dataclasses.replace(path[0], begin=first), *path[1:]]:
        if x.settled is None:
            low = high = max(high, x.begin, x.end)
            continue
        if x.begin < high:
            low = high = x.begin
        out.update(late(trigger, low, high, x.begin))
        out.update(trigger.started(x.begin, x.settled))
        low, high = x.settled, x.end
    return out


def late(trigger, low, high, now):
    """Returns the times that must start when the clock is set forward to *now*."""
    within = min(seconds_in(trigger.rules.get("within", "100h")), FRESH)
    out = trigger.started(max(low, now - within + SLACK), now)
    if within < FRESH or trigger.missed == "skip":
        return out
    if trigger.missed == "all":
        # The leader may check a little later.
        times = trigger.started(low, now + SLACK)[-MAX_LATE:]
        return out + [at for at in times if at + trigger.delay <= now]
    last = trigger.started(high, now)[-1:]
    return out if trigger.started(now, now + SLACK) else out + last


def forbidden(trigger, runs, path):
    """Returns the faults of runs that should not have started."""
    out = []
    limit = seconds_in(trigger.rules.get("within", "100h"))
    if trigger.missed == "skip":
        limit = min(limit, FRESH)
    latest = max(x.end for x in path)
    catching_up = 0
    for due in runs:
        at = due + trigger.delay
        fresh = any(x.begin <= at + FRESH + SLACK and at <= x.end + 1 for x in path)
        catching_up += not fresh
        allowed = any(x.begin <= at + limit + SLACK and at <= x.end + 1 for x in path)
        if not allowed or at > latest + 1 or not trigger.due(due - 1, due):
            out.append(due)
    wrong = ["should not have started: " + show(out)] if out else []
    if trigger.missed == "once" and catching_up > len(path):
        wrong.append(f"{catching_up} late times have started, though the clock was set {len(path)} times")
    return wrong


def judge_history(trigger, said, runs, now):
    """Returns the faults in the history of a trigger.

    *said* has a run, or None, for each time, the latest first. *now* is the time of the request.
    """
    out = []
    times = [due for due, _ in said]
    if times != sorted(set(times), reverse=True):
        out.append("its history has a time twice, or out of order")
    if wrong := [due for due, run in said if run != runs.get(due)]:
        out.append(f"its history says of {len(said)} times not what the list of tasks does: {show(wrong)}")
    # The last minute may still start.
    until = now - trigger.delay - FRESH
    first = times[-1] if times else until
    wanted = {*trigger.due(max(trigger.since, first - 1), until), *(x for x in runs if first <= x <= until)}
    if missing := sorted(wanted - set(times)):
        out.append(f"its history of {len(said)} times lacks {show(missing)}")
    return out


def judge_overlap(lines):
    """Returns the commands of one trigger that overlapped.

    *lines* are the runs that began ("+") and ended ("-"), in order.
    """
    out, going = [], None
    for what, run in lines:
        if what == "+" and going:
            out.append(f"{run} began before {going} had ended")
        going = run if what == "+" else None
    return out
