# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Derives the tool and the extra inputs of a setup file, as the command line does."""

from __future__ import annotations

import pathlib

from ._text import read_user_text
from ._values import Json

#: A setup file whose first line, apart from comments, begins with one of these is for conda.
CONDA_BEGINNINGS = ("@EXPLICIT", "channels:", "dependencies:", "name:", "version:")


def tool_from_content(file: pathlib.Path) -> str | None:
    """Returns the tool that a file's content calls for, if its name suggests a different one; otherwise None."""
    text = read_user_text(file.read_bytes(), f"setup: '{file}'").decode(errors="replace")
    lines = (x.strip() for x in text.splitlines())
    first = next((x for x in lines if x and not x.startswith(("#", "---"))), "")
    is_named_for_conda = file.suffix in (".yml", ".yaml", ".lock") and not file.match("requirements*.lock")
    if text.startswith("#!"):
        return None
    if first.startswith(CONDA_BEGINNINGS):
        return None if is_named_for_conda else "conda"
    is_for_pip = first.startswith("-") or "==" in first
    return "python" if is_for_pip and is_named_for_conda and file.suffix == ".lock" else None


def complete_setup(runs_in: Json) -> None:
    """Adds the project of a uv.lock, or the tool for a file with a misleading name."""
    setup = runs_in.get("setup")
    if not setup or "tree" in setup or not (file := pathlib.Path(setup["path"])).is_file():
        return
    if file.name == "uv.lock":
        inputs = runs_in.setdefault("inputs", [])
        beside = map(file.with_name, ("pyproject.toml", ".python-version"))
        inputs += [{"path": str(x)} for x in beside if x.is_file() and all(y["path"] != str(x) for y in inputs)]
    elif tool := tool_from_content(file):
        setup["tool"] = tool
