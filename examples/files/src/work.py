# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Counts the primes in a file of numbers by their last digit, into out.csv."""

import collections
import math
import pathlib
import sys


def is_prime(n: int) -> bool:
    return n > 1 and all(n % d for d in range(2, math.isqrt(n) + 1))


numbers = map(int, pathlib.Path(sys.argv[1]).read_text("ascii").split())
counts = collections.Counter(n % 10 for n in numbers if is_prime(n))
pathlib.Path("out.csv").write_text("".join(f"{digit},{n}\n" for digit, n in counts.items()), "ascii")
