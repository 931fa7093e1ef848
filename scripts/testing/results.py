#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Adds the output of failed tests and the reasons for skips to a report. Prints the names of the failed tests.

    results.py PRESET REPORT_FOLDER

It reads build/PRESET/ran.xml, which CTest writes. stages.sh prints the report.
"""

import pathlib
import re
import sys
from typing import NamedTuple
from xml.etree import ElementTree

# The failed tests share this many lines.
MAX_LINES = 200
MIN_LINES_PER_TEST = 10
MAX_LINE_LENGTH = 300
MAX_CAUSES_PER_TEST = 4
# How unittest, Python, CAF, the sanitizers and our harnesses name a failure.
CAUSE = re.compile(r"\s*(FAIL|ERROR|SUMMARY:|REQUIRED:|!! |[\w.]+(Error|Expired)\b)")
# What tests/support/process_dump.py prints for a process. It would crowd out the failed check.
STACKS = re.compile(r"^== stacks of .*\n(  .*\n)*", re.MULTILINE)
# A skip of our harnesses, or of Python's unittest.
SKIP = re.compile(r"(?:SKIPPED:|.* \.\.\. skipped) (.*)")


class Result(NamedTuple):
    name: str
    has_failed: bool
    is_skipped: bool
    lines: list[str]


def has_failed(case: ElementTree.Element) -> bool:
    """CTest also calls a test skipped if its program is missing."""
    return case.get("status") == "fail" or any("SKIP_" not in x.get("message", "") for x in case.iter("skipped"))


def results_of(preset: str) -> list[Result]:
    """Returns the tests of CTest's last run, including those that skipped themselves."""
    path = pathlib.Path("build", preset, "ran.xml")
    if not path.exists():
        sys.exit(f"CTest has not written {path}")
    return [Result(x.attrib["name"], has_failed(x), x.get("status") == "notrun" and not has_failed(x),
                   STACKS.sub("", x.findtext("system-out", "")).splitlines())
            for x in ElementTree.parse(path).iter("testcase") if x.get("status") != "disabled"]


def skip_reasons(result: Result) -> list[str]:
    reasons = [x[1] for x in map(SKIP.match, result.lines) if x]
    return reasons or (["no reason given"] if result.is_skipped else [])


def excerpt(lines: list[str], limit: int) -> list[str]:
    """Keeps both ends: a sanitizer names the fault in its first lines, and a trial in its last."""
    if len(lines) > limit:
        head = limit // 3
        lines = [*lines[:head], f"[{len(lines) - limit} lines left out]", *lines[head - limit:]]
    return [x[:MAX_LINE_LENGTH] for x in lines]


def causes(result: Result) -> list[str]:
    """Returns the first lines that name a failure, or else the last lines."""
    found = [x for x in result.lines if CAUSE.match(x)] or result.lines[-MAX_CAUSES_PER_TEST:]
    return [x.strip()[:MAX_LINE_LENGTH] for x in found[:MAX_CAUSES_PER_TEST]]


def main(preset: str, report: str) -> None:
    results = results_of(preset)
    failed = [x for x in results if x.has_failed]
    with open(f"{report}/output", "a", encoding="utf-8") as file:
        for x in failed:
            limit = max(MIN_LINES_PER_TEST, MAX_LINES // len(failed))
            print(f"\n-- {x.name}, from build/{preset}/Testing/Temporary/LastTest.log",
                  *excerpt(x.lines, limit), sep="\n", file=file)
    with open(f"{report}/causes", "a", encoding="utf-8") as file:
        file.writelines(f"{x.name}: {line}\n" for x in failed for line in causes(x))
    with open(f"{report}/skipped", "a", encoding="utf-8") as file:
        file.writelines(f"{x.name}: {reason}\n" for x in results for reason in skip_reasons(x))
    print(*(x.name for x in failed))


if __name__ == "__main__":
    main(*sys.argv[1:])
