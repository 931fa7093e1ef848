# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Reads the list of tests that cmake/TestRegistry.cmake writes."""

import pathlib
import re
from typing import NamedTuple

TEST_FILE = re.compile(r".*_(test|trial|fuzzer|bench)\.(cpp|py|m?js|ts|sh)")
# The labels of the tests that scripts/test runs only if they are named.
ON_REQUEST = ("bench", "fuzz")


class Test(NamedTuple):
    """A test that is registered with CTest."""

    name: str  # LABEL.NAME
    files: list[str]  # The source files or scripts of the test.
    targets: list[str]  # What has to be built for it.
    covers: list[str]  # Other files and folders that it depends on.

    @property
    def label(self) -> str:
        return self.name.partition(".")[0]


def tests_of(preset: str) -> list[Test]:
    rows = (line.split("\t") for line in pathlib.Path("build", preset, "tests.tsv").read_text().splitlines())
    return [Test(name, *(x.split() for x in lists)) for name, *lists in rows]
