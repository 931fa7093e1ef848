# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the tables of docs/reference/options.md from `coppice node --help`, which prints option_table.cpp."""

import itertools
import pathlib
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass

from page_parts import help_of, table

# An option with its placeholder, and the indented lines below it. A switch has `[=YES|NO(=yes)]`.
ENTRY = re.compile(r"^  --(\w+)\.(\w+) (?:\[=)?([^\s(]+)\S*(.*(?:\n {4,}.*)*)", re.MULTILINE)
# The help text of an option, as `option::text` formats it.
TEXT = re.compile(r"(.+?)(?: Range: (.+?)\.)?(?: Default: (\S+)\.)?")


@dataclass
class Option:
    """One configuration option, as the program's help describes it."""

    section: str
    key: str
    placeholder: str
    meaning: str
    allowed: str
    default: str


def read_option(entry: re.Match[str]) -> Option:
    section, key, placeholder, text = entry.groups()
    parts = TEXT.fullmatch(" ".join(text.split()))
    if not parts:
        sys.exit(f"the help has no text for {section}.{key}")
    meaning, allowed, default = parts.groups("")
    # If the text explains the default, the value depends on the machine, such as the number of cores. Omit it.
    return Option(section, key, placeholder, meaning, allowed, "" if "By default," in meaning else default)


def read_options(program: pathlib.Path) -> list[Option]:
    text = help_of(program, "node")
    options = [read_option(x) for x in ENTRY.finditer(text)]
    if not options or len(options) != len(re.findall(r"^  --\S+\.", text, re.MULTILINE)):
        sys.exit(f"cannot parse the output of '{program} node --help'")
    return options


def row(x: Option, keys: set[str]) -> list[str]:
    """Returns the table cells for an option. Words in `keys` are formatted as code."""
    meaning = re.sub(r"\w+\.\w+", lambda word: f"`{word[0]}`" if word[0] in keys else word[0], x.meaning)
    values = f"`{x.placeholder}`" + (f", {x.allowed}" if x.allowed else "")
    return [f"`{x.section}.{x.key}`", values, f"`{x.default}`" if x.default else "", meaning]


def blocks(program: pathlib.Path) -> Iterator[str]:
    """Yields the Markdown blocks of the configuration reference."""
    options = read_options(program)
    keys = {f"{x.section}.{x.key}" for x in options}
    for section, members in itertools.groupby(options, lambda x: x.section):
        yield f"### `[{section}]`"
        yield table(["key", "values", "default", "meaning"], (row(x, keys) for x in members))
