# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""What the generators of the reference pages share."""

import pathlib
import subprocess
from collections.abc import Iterable


def help_of(program: pathlib.Path, *command: str) -> str:
    option = "--help-all" if command == ("run",) else "--help"
    return subprocess.run([program, *command, option], check=True, capture_output=True, encoding="utf-8").stdout


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    """Returns a Markdown table, or "" if there are no rows."""
    body = list(rows)
    lines = [header, ["---"] * len(header), *body] if body else []
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)
