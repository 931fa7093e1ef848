#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Prints a pattern for CTest that selects the tests for the given words, and then the targets that they need."""

import argparse
import difflib
import os
import pathlib
import re
import sys

from registry import TEST_FILE, Test, tests_of


def names_of(test: Test) -> set[str]:
    """Returns the names by which the test can be selected."""
    suite = test.name.partition(".")[2]
    return {test.name, suite, suite.removesuffix("_test"), *(pathlib.Path(x).stem for x in test.files)}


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
    if TEST_FILE.fullmatch(path):
        sys.exit(f"test: no test runs {path}; register it with coppice_add_test, or see scripts/soak")
    return below(os.path.splitext(path)[0] + "_test.cpp", tests) or below(os.path.dirname(path), tests)


def choose(word: str, tests: list[Test], labels: list[str]) -> list[Test]:
    """Returns the tests for a word that have one of the labels, if any are given. Exits if there are none."""
    if not (found := tests_for(word, tests)):
        similar = difflib.get_close_matches(word, {name for x in tests for name in names_of(x)}, 1, 0.8)
        sys.exit(f"test: no suite and no folder with tests is called '{word}'"
                 + "".join(f"; did you mean {x}?" for x in similar))
    if not (found := [x for x in found if not labels or x.label in labels]):
        sys.exit(f"test: '{word}' has no tests with the labels {', '.join(labels)}; leave out --quick and --sanitize")
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--preset", required=True)
    parser.add_argument("--label", action="append", default=[])
    parser.add_argument("words", nargs="+", metavar="FOLDER-FILE-OR-SUITE")
    given = parser.parse_args()
    tests = tests_of(given.preset)
    chosen = [x for word in given.words for x in choose(word, tests, given.label)]
    print("^(" + "|".join(sorted({re.escape(x.name) for x in chosen})) + ")$",
          *sorted({target for x in chosen for target in x.targets}))


if __name__ == "__main__":
    main()
