# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Copies what a call writes to sys.stdout and sys.stderr, so that the caller can show it."""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

#: Number of characters that are kept from the beginning of a call's output, and again from its end.
HALF = 32 << 10


class Transcript:
    """Collects printed text, and keeps only its beginning and its end."""

    def __init__(self) -> None:
        self.first = self.last = ""
        self.count = 0

    def add(self, text: str) -> None:
        free = HALF - len(self.first)
        self.count += len(text)
        self.first += text[:free]
        self.last += text[free:]
        if len(self.last) > 2 * HALF:
            self.last = self.last[-HALF:]

    def take(self) -> str:
        """Returns the collected text and clears it."""
        missing = self.count - 2 * HALF
        out = self.first + (f"\n[{missing} characters are left out]\n" if missing > 0 else "") + self.last[-HALF:]
        self.first, self.last, self.count = "", "", 0
        return out


transcript = Transcript()


class Tee:
    """Wraps stdout or stderr, and copies what is written to the transcript."""

    def __init__(self, stream: Any) -> None:
        self.stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self.stream, name)

    def __reduce__(self) -> tuple[Any, ...]:
        return getattr, (sys, "stdout" if self.stream is sys.__stdout__ else "stderr")

    def write(self, text: str) -> Any:
        count = self.stream.write(text)
        transcript.add(text)
        return count

    def writelines(self, lines: Iterable[str]) -> None:
        for line in lines:
            self.write(line)


def start_capture(log_levels: dict[str, int]) -> None:
    """Starts copying stdout and stderr, and applies *log_levels*: the levels of the caller's loggers, by name."""
    if not isinstance(sys.stderr, Tee):
        sys.stdout, sys.stderr = Tee(sys.stdout), Tee(sys.stderr)  # type: ignore[assignment]
    if not log_levels:
        return
    import logging
    for name, level in log_levels.items():
        logging.getLogger(name).setLevel(level)
    if logging.lastResort:  # A handler on the root would disable the function's own basicConfig().
        logging.lastResort.setLevel(logging.NOTSET)
        logging.lastResort.setFormatter(logging.Formatter(logging.BASIC_FORMAT))
