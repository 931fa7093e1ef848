#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Prints a line for each build that has tests for the given words: its preset, a pattern for CTest, and the targets.

    choose.py FOLDER-FILE-OR-SUITE...
"""

import difflib
import os
import pathlib
import re
import sys

from registry import Test, tests_of

# The name prefixes of the tests that run in the sanitizer build instead of the release build.
SANITIZED = ("unit.", "actor.", "cluster.")


def names_of(test: Test) -> set[str]:
    """Returns the names by which the test can be selected."""
    suite = test.name.partition(".")[2]
    return {test.name, suite, suite.removesuffix("_test")}


def below(path: str, tests: list[Test]) -> list[Test]:
    """Returns the tests whose files are at or below *path*, or below tests/*path*."""
    return [x for x in tests
            if any(pathlib.Path(file).is_relative_to(place) for file in x.files for place in (path, f"tests/{path}"))]


def tests_for(word: str, tests: list[Test]) -> list[Test]:
    """Returns the tests of a folder, a file or a suite. A source file without a suite gets those of its folder."""
    path = os.path.relpath(word or "/")
    found = below(path, tests) or [x for x in tests if word in names_of(x)]
    if found or not os.path.isfile(path) or not os.path.dirname(path):
        return found
    return below(os.path.splitext(path)[0] + "_test.cpp", tests) or below(os.path.dirname(path), tests)


def main(words: list[str]) -> None:
    builds = {"ci": [x for x in tests_of("ci") if x.name.startswith(SANITIZED)],
              "release": [x for x in tests_of("release") if not x.name.startswith(SANITIZED)]}
    tests = [x for some in builds.values() for x in some]
    chosen: set[str] = set()
    for word in words:
        if not (found := tests_for(word, tests)):
            similar = difflib.get_close_matches(word, {name for x in tests for name in names_of(x)}, 1, 0.8)
            sys.exit(f"test: no suite and no folder with tests is called '{word}'"
                     + "".join(f"; did you mean {x}?" for x in similar))
        chosen |= {x.name for x in found}
    for preset, some in builds.items():
        if due := [x for x in some if x.name in chosen]:
            print(preset, "^(" + "|".join(re.escape(x.name) for x in due) + ")$",
                  *sorted({target for x in due for target in x.targets}))


if __name__ == "__main__":
    main(sys.argv[1:])
