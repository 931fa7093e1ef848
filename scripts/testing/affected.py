#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Prints the words for scripts/test that cover the changes since a commit, or nothing.

    affected.py sanitized COMMIT   the folders whose tests CI runs with sanitizers
    affected.py optional COMMIT    the fuzzers and benchmarks; needs the configured preset `test`
"""

import pathlib
import re
import subprocess
import sys

from registry import ON_REQUEST, Test, tests_of

LAYERS = ("runtime", "tls", "files", "storage", "planning", "config", "worker", "actors", "gateway", "apps")
# For a folder of the product or of tests/, the folders of the tests that run its code.
TESTED_IN = {
    **{x: [x] for x in (*LAYERS, "cluster", "simulation", "examples")},
    "storage": ["storage", "cluster"],
    "actors": ["actors", "simulation"],
    "sdk": ["examples"],
    "support": ["."],
}
# These decide how every test is compiled.
BUILD_RULES = {"cmake", "CMakePresets.json"}
# The code that benchmarks share, also with the tests of processes.
BENCH_SUPPORT = {"bench", "tests/process/harness", "tests/process/support"}
OWN_INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)


def changed_since(commit: str) -> list[pathlib.Path]:
    """Returns the files that differ from the commit, including removed and untracked ones."""
    commands = (["diff", "-z", "--name-only", "--no-renames", commit, "--"], ["ls-files", "-oz", "--exclude-standard"])
    return [pathlib.Path(x) for words in commands
            for x in subprocess.check_output(["git", *words], text=True).split("\0") if x]


def sanitized(changed: list[pathlib.Path]) -> set[str]:
    folders = {"."} if any(x.parts[0] in BUILD_RULES for x in changed) else set()
    for path in changed:
        if path.suffix in (".cpp", ".hpp", ".c", ".h"):
            folders.update(TESTED_IN.get(str(path).removeprefix("tests/").partition("/")[0], []))
    return {"tests"} if "." in folders else {f"tests/{x}" for x in folders}


def inputs_of(test: Test) -> set[str]:
    """Returns the test's files and folders, and the headers that these files include directly."""
    own = {*test.files, *test.covers}
    if test.label == "bench":
        own |= {*BENCH_SUPPORT, *map(str, pathlib.Path("bench").rglob("*.[ch]pp"))}
    headers = {x for path in own if path.endswith("pp") for x in OWN_INCLUDE.findall(pathlib.Path(path).read_text())}
    return own | {x.replace(".pb.h", ".proto") for x in headers}


def optional(changed: list[pathlib.Path]) -> set[str]:
    touched = {str(x) for path in changed for x in (path, *path.parents)}
    return {x.name for x in tests_of("test")
            if x.label in ON_REQUEST and not touched.isdisjoint({*inputs_of(x), *BUILD_RULES})}


if __name__ == "__main__":
    choosers = {"sanitized": sanitized, "optional": optional}
    if len(sys.argv) != 3 or sys.argv[1] not in choosers:
        sys.exit(__doc__)
    print(*sorted(choosers[sys.argv[1]](changed_since(sys.argv[2]))))
