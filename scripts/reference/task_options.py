# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Makes the table in docs/reference/tasks.md, and that of the Python package, from the program's task options."""

import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable
from typing import NamedTuple

from page_parts import table

HEADER = ["on the command line", "in a file", "meaning"]
TABLE = re.compile(rf"^\| {HEADER[0]} \| {HEADER[1]} .*(?:\n\|.*)*", re.MULTILINE)
IN_A_FILE = {"single": "", "list": ", or a list", "table": ", a table", "flag": ", true or false"}

NOT_IN_PYTHON = {"memory", "memory_growth", "memory_max"}
#: The options for which a worker can set the defaults of a task kind.
KIND_OPTIONS = {"timeout", "stall_timeout", "attempts", "backoff", "max_backoff", "final_errors"}
#: The Python type of one value of each kind.
TYPES = {
    "text": "str", "bytes": "str | bytes", "path": "AnyPath", "file": "AnyPath", "readonly_file": "AnyPath",
    "flag": "bool", "count": "int", "priority": "int", "gpus": "float", "duration": "Time", "ram": "Size",
    "signal": "str | signal.Signals", "stop_signal": "str | signal.Signals",
    "retry_rule": 'Literal["failure", "loss", "never"]', "image": "AnyPath", "variable": "Mapping[str, Word]",
    "node_name": "str", "node_names": "str", "error_codes": "str | int", "exit_codes": "int",
}

MODULE = '''\
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The task options. scripts/reference/generate.py writes this file from runtime/spec/option_tables.cpp."""

from __future__ import annotations

import signal
from collections.abc import Iterable, Mapping
from typing import Literal, TypedDict

from ._values import AnyPath, Size, Time, Word


class KindOptions(TypedDict, total=False):
    """The keyword options that a worker can set as defaults for a task kind."""

{kind}


class TableTaskOptions(KindOptions, total=False):
    """The options that any task has."""

{task}


class TableCommandOptions(TypedDict, total=False):
    """The options that only a command has."""

{command}


#: For each option: the path of its field in the task spec, its kind of value, and whether it takes several values.
ROWS: dict[str, tuple[str, str, bool]] = {{
{rows}
}}

#: The options that need at least one of some others.
REQUIRES: dict[str, list[str]] = {{
{requires}
}}
'''


class Option(NamedTuple):
    """A line of `coppice --export-task-options`."""

    key: str
    path: str
    kind: str
    shape: str
    placeholder: str
    min: str
    is_for_commands: str
    requires: str
    help: str

    @property
    def flag(self) -> str:
        return "--" + self.key.replace("_", "-")


def read(program: pathlib.Path) -> list[Option]:
    lines = subprocess.check_output([program, "--export-task-options"], encoding="utf-8").splitlines()
    return [Option(*x.split("\t")) for x in lines]


def with_table(program: pathlib.Path, page: str) -> str:
    """Returns the page with a new table of the options."""
    if not TABLE.search(page):
        sys.exit(f"tasks.md has no table with the columns {HEADER}")
    new = table(HEADER, ([f"`{x.flag} {x.placeholder}".strip() + "`", f"`{x.key}`{IN_A_FILE[x.shape]}", x.help]
                         for x in read(program)))
    return TABLE.sub(lambda _: new, page, count=1)


def python_type(x: Option) -> str:
    one = TYPES[x.kind]
    return f"{one} | Iterable[{one}]" if x.shape == "list" else one


def annotations(options: Iterable[Option]) -> str:
    return "\n".join(f"    {x.key}: {python_type(x)} | None" for x in options)


def row(x: Option) -> str:
    json_path = re.sub(r"_(\w)", lambda found: found[1].upper(), x.path)
    return f'    "{x.key}": ("{json_path}", "{x.kind}", {x.shape == "list"}),'


def python_module(program: pathlib.Path) -> str:
    options = [x for x in read(program) if x.key not in NOT_IN_PYTHON]
    return MODULE.format(
        kind=annotations(x for x in options if x.key in KIND_OPTIONS),
        task=annotations(x for x in options if x.key not in KIND_OPTIONS and x.is_for_commands == "false"),
        command=annotations(x for x in options if x.is_for_commands == "true"),
        rows="\n".join(map(row, options)),
        requires="\n".join(f'    "{x.key}": {json.dumps(x.requires.split())},' for x in options if x.requires.strip()))
