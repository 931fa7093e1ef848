# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Reads the list of tests that cmake/TestRegistry.cmake writes."""

import pathlib
import re
from typing import NamedTuple

TEST_FILE = re.compile(r".*_(test|trial|fuzzer|bench)\.(cpp|py|m?js|ts|sh)")


class Test(NamedTuple):
    """A test that is registered with CTest."""

    name: str  # LABEL.NAME
    files: list[str]  # The source files or scripts of the test.
    targets: list[str]  # What has to be built for it.


def tests_of(preset: str) -> list[Test]:
    rows = (line.split("\t") for line in pathlib.Path("build", preset, "tests.tsv").read_text().splitlines())
    return [Test(name, files.split(), targets.split()) for name, files, targets in rows]
