# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Adds up the counts of all pieces, into total.csv."""

import collections
import csv
import pathlib

total: collections.Counter[str] = collections.Counter()
for file in pathlib.Path("work").glob("*/out.csv"):
    for digit, count in csv.reader(file.read_text("ascii").splitlines()):
        total[digit] += int(count)
pathlib.Path("total.csv").write_text("".join(f"{digit},{n}\n" for digit, n in sorted(total.items())), "ascii")
