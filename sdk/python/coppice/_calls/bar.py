# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import sys
import time


class Bar:
    """A progress bar for the calls of a `map`, in a terminal or a notebook. It appears after one second."""

    def __init__(self, name: str, total: int, is_wanted: bool) -> None:
        in_notebook = type(sys.stdout).__module__.startswith("ipykernel")
        self.out = sys.stdout if in_notebook else sys.stderr
        self.is_wanted = is_wanted and (in_notebook or (self.out is not None and self.out.isatty()))
        self.name, self.total, self.done = name, total, 0
        self.due, self.shown = time.monotonic() + 1, -1

    def count(self, _: object) -> None:
        """Counts one finished call. It is the done callback of each future."""
        self.done += 1

    def draw(self, end: str = "") -> None:
        if self.shown >= 0 if end else self.is_wanted and self.shown != self.done and time.monotonic() >= self.due:
            self.due, self.shown = time.monotonic() + 0.2, self.done
            filled = "#" * (30 * self.done // self.total)
            print(f"\r{self.name[:25]} [{filled:.<30}] {self.done}/{self.total}", end=end, file=self.out, flush=True)
