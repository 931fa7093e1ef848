#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Fails if a test that is registered, or a file that is named like a test, has not run.

    all_ran.py PRESET

It reads the results of CTest's last run. Fuzzers, benchmarks and the files that scripts/soak names need not run.
"""

import json
import pathlib
import re
import subprocess
import sys

from registry import ON_REQUEST, TEST_FILE, tests_of
from results import results_of

FOLDERS = ["tests", "bench", "examples", "sdk"]


def registered(preset: str) -> set[str]:
    """Returns the names of the tests that CTest knows in the preset's build."""
    listing = subprocess.check_output(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1"])
    return {x["name"] for x in json.loads(listing)["tests"]}


def test_files() -> set[str]:
    soak = set(re.findall(r"\w+", pathlib.Path("scripts/soak").read_text()))
    return {str(x) for folder in FOLDERS for x in pathlib.Path(folder).rglob("*")
            if TEST_FILE.fullmatch(x.name) and "node_modules" not in x.parts
            and (x.stem.endswith("_test") or x.stem not in soak)}


def main(preset: str) -> None:
    ran = {x.name for x in results_of(preset)}
    optional = {x.name for x in tests_of(preset) if x.label in ON_REQUEST}
    tests = registered(preset) - optional
    files = {file for x in tests_of(preset) if x.name in ran or x.name in optional for file in x.files}
    if missing := sorted(tests - ran) + sorted(test_files() - files):
        sys.exit("\n".join(f"ran nowhere: {x}" for x in missing))
    print(f"all {len(tests)} tests ran")


if __name__ == "__main__":
    main(sys.argv[1])
