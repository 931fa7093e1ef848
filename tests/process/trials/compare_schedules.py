#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Compares the times of schedules with those that other programs find.

Random expressions in UTC are compared with croniter. In eight time zones, on the days around each change of the clock
from 2020 to 2040, they are compared with a search of every minute by Python's zoneinfo. PROBE is the program
schedule_probe.
"""

import argparse
import datetime
import random
import subprocess
import sys
import zoneinfo

import croniter

from harness.seeds import first_seed

# Lord Howe changes clocks by half an hour. Santiago, Havana and Beirut do so at midnight, and Casablanca by the moon.
ZONES = ["Europe/Berlin", "America/New_York", "America/Havana", "America/Santiago", "Asia/Beirut",
         "Africa/Casablanca", "Australia/Lord_Howe", "Pacific/Auckland"]
FIELDS = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 6)]
MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split()
WEEKDAYS = "SUN MON TUE WED THU FRI SAT".split()
HOUR, DAY = 3600, 86400


def ask(probe, questions):
    """Returns the answers of the probe, each a list of times or an error."""
    lines = "".join("\t".join(map(str, question)) + "\n" for question in questions)
    answers = subprocess.run([probe], input=lines, capture_output=True, text=True, check=True).stdout
    return [line if line.startswith("error") else [int(x) for x in line.split()]
            for line in answers.split("\n")[:-1]]


def random_item(rng, first, last):
    """Returns one item of a list and its values."""
    a, b = sorted(rng.choices(range(first, last + 1), k=2))
    step = rng.randint(1, last)
    return rng.choice([
        (f"{a}", [a]),
        (f"{a}-{b}", range(a, b + 1)),
        (f"{a}-{b}/{step}", range(a, b + 1, step)),
        (f"*/{step}", range(first, last + 1, step)),
    ])


def random_field(rng, index, stars):
    """Returns a field and its values. With the probability *stars*, it is a star."""
    first, last = FIELDS[index]
    if rng.random() < stars:
        return "*", set(range(first, last + 1))
    items = [random_item(rng, first, last) for _ in range(rng.choice([1, 1, 1, 2, 3]))]
    text, values = ",".join(item[0] for item in items), {x for item in items for x in item[1]}
    # Some single numbers become names.
    if text.isdigit() and index > 2 and rng.random() < 0.5:
        text = (MONTHS if index == 3 else WEEKDAYS)[int(text) - first]
    return text, values


def random_schedule(rng, stars):
    return [random_field(rng, index, share) for index, share in enumerate(stars)]


def needs_both(fields):
    """Returns whether a day must match by month and week, as with Debian's cron."""
    return fields[2][0][0] == "*" or fields[4][0][0] == "*"


def fail(what, expected, found):
    sys.exit(f"{what}\n  expected {expected}\n  found    {found}")


# -- croniter ------------------------------------------------------------------


def croniter_times(expression, after, count, day_or):
    times = croniter.croniter(expression, after, day_or=day_or)
    try:
        return [int(times.get_next(float)) for _ in range(count)]
    except croniter.CroniterBadDateError:
        return []


def confuses_croniter(fields):
    """Returns whether croniter 1.3.5 is known to be wrong."""
    days = fields[2][1]
    # From a month without a 30th, it skips to the 2nd of the next one, or further.
    skips = fields[2][0] != "*" and max(days) > 28 and min(days) < 3
    # It treats a list of all days as a star.
    full = any(fields[i][0] != "*" and len(fields[i][1]) == FIELDS[i][1] - FIELDS[i][0] + 1
               for i in (2, 4))
    # It finds no weekday if the day of the month never occurs.
    lengths = [29 if month == 2 else 30 if month in (4, 6, 9, 11) else 31 for month in fields[3][1]]
    never = not needs_both(fields) and min(days) > max(lengths)
    return skips or full or never


def compare_expressions(probe, rng, count):
    questions, expected = [], []
    while len(questions) < count:
        fields = random_schedule(rng, [0.2, 0.3, 0.4, 0.5, 0.5])
        if confuses_croniter(fields):
            continue
        texts = [text for text, _ in fields]
        if rng.random() < 0.1:
            texts[2:5] = ["*", texts[3], f"{rng.randint(0, 6)}#{rng.randint(1, 5)}"]
        elif rng.random() < 0.1:
            texts[2:5] = ["L", texts[3], "*"]
        after = rng.randrange(1577836800, 2208988800)
        questions.append((" ".join(texts), "UTC", after, 5))
        expected.append(croniter_times(" ".join(texts), after, 5, not needs_both(fields)))
    for question, theirs, ours in zip(questions, expected, ask(probe, questions)):
        if theirs != ours:
            fail(question, theirs, ours)
    print(f"{count} expressions agree with croniter")


# -- zoneinfo ------------------------------------------------------------------


def offset(zone, at):
    moment = datetime.datetime.fromtimestamp(at, zone)
    return int(moment.utcoffset().total_seconds())


def changes(zone):
    """Returns the moments from 2020 to 2040 at which clocks are changed."""
    result = []
    for day in range(1577836800, 2240524800, DAY):
        low, high = day, day + DAY
        if offset(zone, low) == offset(zone, high):
            continue
        while high - low > 60:
            middle = (low + high) // 120 * 60
            low, high = (middle, high) if offset(zone, middle) == offset(zone, low) else (low, middle)
        result.append(high)
    return result


def split_local(local):
    """Returns the fields of a local time in seconds since 1970."""
    moment = datetime.datetime.fromtimestamp(local, datetime.timezone.utc)
    return moment.minute, moment.hour, moment.day, moment.month, moment.isoweekday() % 7


def matches(fields, both, local):
    minute, hour, day, month, weekday = (x in values for x, (_, values) in zip(local, fields))
    return minute and hour and month and (day and weekday if both else day or weekday)


def search(fields, clock):
    """Returns the times of a schedule among *clock*, a list of moments with their local times.

    Each moment also has the local times that the clock had not shown before: one, none, or all that were skipped.
    """
    follows_clock = fields[0][0][0] == "*" or fields[1][0][0] == "*"
    both = needs_both(fields)
    return [at for at, local, new in clock
            if any(matches(fields, both, x) for x in ([local] if follows_clock else new))]


def walk(zone, begin, end):
    """Returns the minutes from *begin* to *end* as `search` expects them."""
    latest = begin + offset(zone, begin)
    clock = []
    for at in range(begin + 60, end + 60, 60):
        local = at + offset(zone, at)
        new = [split_local(x) for x in range(latest + 60, local + 60, 60)]
        clock.append((at, split_local(local), new))
        latest = max(latest, local)
    return clock


def wrap(rng, fields):
    """Lets the hours of some schedules wrap at midnight."""
    if rng.random() < 0.2:
        first, last = rng.randint(20, 23), rng.randint(0, 6)
        fields[1] = f"{first}-{last}", {*range(first, 24), *range(last + 1)}
    return fields


def compare_changes(probe, rng, share, schedules):
    questions, expected = [], []
    for name in ZONES:
        zone = zoneinfo.ZoneInfo(name)
        for change in changes(zone):
            if rng.random() >= share:
                continue
            begin, end = change - DAY, change + DAY
            clock = walk(zone, begin, end)
            for _ in range(schedules):
                fields = wrap(rng, random_schedule(rng, [0.1, 0.3, 0.8, 0.9, 0.8]))
                times = search(fields, clock)
                questions.append((" ".join(text for text, _ in fields), name, begin, len(times) + 1))
                expected.append((times, end))
    for question, (theirs, end), ours in zip(questions, expected, ask(probe, questions)):
        if isinstance(ours, str) or theirs != [at for at in ours if at <= end]:
            fail(question, theirs, ours)
    print(f"{len(questions)} schedules agree with zoneinfo on the days around "
          f"{len(questions) // schedules} changes of the clock in {len(ZONES)} zones, "
          f"{sum(len(times) for times, _ in expected)} times")


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("probe")
    options.add_argument("--expressions", type=int, default=10000)
    options.add_argument("--changes", type=float, default=1, help="the share that is looked at")
    options.add_argument("--seed", type=int, default=first_seed())
    given = options.parse_args()
    print(f"seed {given.seed}", flush=True)
    rng = random.Random(given.seed)
    compare_expressions(given.probe, rng, given.expressions)
    compare_changes(given.probe, rng, given.changes, schedules=10)


if __name__ == "__main__":
    main()
