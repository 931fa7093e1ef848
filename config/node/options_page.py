#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Writes the tables of docs/reference/options.md from `coppice node --help`, which prints option_table.cpp."""

import argparse
import difflib
import itertools
import pathlib
import re
import subprocess
import sys
from dataclasses import dataclass

SCRIPT = pathlib.Path(__file__).resolve()
PAGE = SCRIPT.parents[2] / "docs/reference/options.md"
MARKER = ("<!-- `config/node/options_page.py build/release/coppice` writes the rest of this page from "
          "option_table.cpp. -->\n")

# An option with its placeholder, and the indented lines below it. A switch has `[=YES|NO(=yes)]`.
ENTRY = re.compile(r"^  --(\w+)\.(\w+) (?:\[=)?([^\s(]+)\S*(.*(?:\n {4,}.*)*)", re.MULTILINE)
# As `option::text` puts it together.
TEXT = re.compile(r"(.+?)(?: Range: (.+?)\.)?(?: Default: (\S+)\.)?")


@dataclass
class Option:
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
    # A default that the text explains depends on the machine, such as the number of cores.
    return Option(section, key, placeholder, meaning, allowed, "" if "By default," in meaning else default)


def read_options(program: str) -> list[Option]:
    text = subprocess.run([program, "node", "--help"], check=True, capture_output=True, text=True).stdout
    options = [read_option(x) for x in ENTRY.finditer(text)]
    if not options or len(options) != len(re.findall(r"^  --\S+\.", text, re.MULTILINE)):
        sys.exit(f"{SCRIPT.name} does not understand the output of '{program} node --help'")
    return options


def row(x: Option, keys: set[str]) -> str:
    meaning = re.sub(r"\w+\.\w+", lambda word: f"`{word[0]}`" if word[0] in keys else word[0], x.meaning)
    values = f"`{x.placeholder}`" + (f", {x.allowed}" if x.allowed else "")
    cells = [f"`{x.section}.{x.key}`", values, f"`{x.default}`" if x.default else "", meaning]
    return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |\n"


def tables(options: list[Option]) -> str:
    keys = {f"{x.section}.{x.key}" for x in options}
    return "".join(f"\n### `[{section}]`\n\n| key | values | default | meaning |\n| --- | --- | --- | --- |\n"
                   + "".join(row(x, keys) for x in rows)
                   for section, rows in itertools.groupby(options, lambda x: x.section))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing; fail if the page is stale")
    parser.add_argument("program", help="path of coppice")
    args = parser.parse_args()
    old = PAGE.read_text("utf-8")
    introduction, marker, _ = old.partition(MARKER)
    if not marker:
        sys.exit(f"{PAGE} lacks the line {MARKER.strip()}")
    new = introduction + marker + tables(read_options(args.program))
    if not args.check:
        PAGE.write_text(new, "utf-8")
    elif new != old:
        sys.stderr.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), "page", "program", n=0))
        sys.exit(f"docs/reference/options.md is stale; to regenerate it, run: {SCRIPT} {args.program}")


if __name__ == "__main__":
    main()
