# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Prints shell commands that pass the package indexes of pip to uv, or those of uv to pip.

    index_settings.py pip|uv

The argument is the tool that is about to run. pip's own indexes always win. It runs in the new environment, so it must
work with Python 3.8, and without pip.
"""

from __future__ import annotations

import configparser
import importlib
import os
import pathlib
import shlex
import sys
from typing import Any

# For each setting: pip's name, and uv's variable.
UV_VARIABLES = {"index-url": "UV_INDEX_URL", "extra-index-url": "UV_EXTRA_INDEX_URL", "find-links": "UV_FIND_LINKS"}
USER_FOLDER = pathlib.Path(os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config"))
SYSTEM_FOLDERS = [pathlib.Path(x) for x in (os.environ.get("XDG_CONFIG_DIRS") or "/etc/xdg").split(":")]


def pip_variable(key: str) -> str:
    return "PIP_" + key.upper().replace("-", "_")


def pip_settings() -> dict[str, str]:
    """Returns pip's settings about indexes. Later files override earlier ones."""
    files = [*(x / "pip/pip.conf" for x in SYSTEM_FOLDERS), pathlib.Path("/etc/pip.conf")]
    named = os.environ.get("PIP_CONFIG_FILE")
    if named and os.path.exists(named):
        files = [] if named == os.devnull else [*files, pathlib.Path(named)]
    else:
        files += [pathlib.Path(os.path.expanduser("~/.pip/pip.conf")), USER_FOLDER / "pip/pip.conf"]
    parser = configparser.RawConfigParser()
    parser.read(files)
    found = {key.replace("_", "-"): value for section in ("global", "install") if parser.has_section(section)
             for key, value in parser.items(section)}
    values = {key: os.environ.get(pip_variable(key)) or found.get(key, "") for key in [*UV_VARIABLES, "no-index"]}
    return {key: " ".join(value.split()) for key, value in values.items() if value}


def read_toml(file: pathlib.Path) -> Any:
    module = importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "pip._vendor.tomli")
    return module.loads(file.read_text(encoding="utf-8"))


def uv_file_settings(table: Any) -> dict[str, str]:
    """Returns the indexes in a table of uv.toml, under pip's names."""
    indexes = [x for x in table.get("index", []) if not x.get("explicit")]
    default = [x["url"] for x in indexes if x.get("default")] or [table.get("index-url", "")]
    extra = [x["url"] for x in indexes if not x.get("default")] + table.get("extra-index-url", [])
    values = {"index-url": default[0], "extra-index-url": " ".join(extra),
              "find-links": " ".join(table.get("find-links", []))}
    return {key: value for key, value in values.items() if value}


def uv_settings() -> dict[str, str]:
    """Returns uv's settings about indexes, under pip's names."""
    files = [pathlib.Path("/etc/uv/uv.toml"), *(x / "uv/uv.toml" for x in [*SYSTEM_FOLDERS, USER_FOLDER])]
    if named := os.environ.get("UV_CONFIG_FILE"):
        files = [pathlib.Path(named)]
    found: dict[str, str] = {}
    for table in [read_toml(x) for x in files if os.access(x, os.R_OK) and not os.environ.get("UV_NO_CONFIG")]:
        found.update(uv_file_settings(table))
        found.update(uv_file_settings(table.get("pip", {})))
    for key, name in [*UV_VARIABLES.items(), ("index-url", "UV_DEFAULT_INDEX"), ("extra-index-url", "UV_INDEX")]:
        if value := os.environ.get(name):
            # An index may be given as NAME=URL.
            urls = value.split("," if key == "find-links" else None)
            found[key] = " ".join(x.partition("=")[2] if "=" in x.partition("/")[0] else x for x in urls)
    return found


def variables_for(tool: str) -> dict[str, str]:
    own = pip_settings()
    if tool == "uv":
        return {name: own[key].replace(" ", ",") if key == "find-links" else own[key]
                for key, name in UV_VARIABLES.items() if key in own}
    if own.keys() - {"find-links"}:
        return {}
    return {pip_variable(key): value for key, value in uv_settings().items() if key not in own}


if __name__ == "__main__":
    for variable, text in variables_for(sys.argv[1]).items():
        print(f"export {variable}={shlex.quote(text)}")
