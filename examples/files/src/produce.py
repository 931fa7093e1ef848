# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Writes consecutive numbers, starting at 0, into files in parts/. The argument is the number of files."""

import pathlib
import sys

NUMBERS_IN_A_PART = 50_000

folder = pathlib.Path("parts")
folder.mkdir()
for part in range(int(sys.argv[1])):
    numbers = range(part * NUMBERS_IN_A_PART, (part + 1) * NUMBERS_IN_A_PART)
    (folder / f"{part:04}.txt").write_text("".join(f"{n}\n" for n in numbers), "ascii")
