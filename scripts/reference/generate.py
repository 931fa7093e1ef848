#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Regenerates the reference in docs/reference, and the Python package's table of task options, from a build."""

import argparse
import difflib
import pathlib
import re
import sys
from collections.abc import Callable, Iterable

import commands_page
import options_page
import routes_page
import task_options

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCRIPT = "scripts/reference/generate.py"
# What is above this line is written by hand.
MARKER = re.compile(rf"^<!-- {SCRIPT} writes the rest of this page .*-->$", re.MULTILINE)


def below_marker(old: str, blocks: Iterable[str]) -> str:
    """Returns the page with the blocks of Markdown in place of its generated part."""
    marker = MARKER.search(old)
    if not marker:
        sys.exit(f"the page lacks the line '<!-- {SCRIPT} writes the rest of this page ... -->'")
    return "\n\n".join([old[:marker.end()], *filter(None, blocks)]) + "\n"


# Each generator takes the parsed arguments and the current text of its file, and returns the new text.
GENERATORS: dict[str, Callable[[argparse.Namespace, str], str]] = {
    "options": lambda args, old: below_marker(old, options_page.blocks(args.program)),
    "commands": lambda args, old: below_marker(old, commands_page.blocks(args.program, old)),
    "routes": lambda args, old: below_marker(old, routes_page.blocks(args.openapi)),
    "tasks": lambda args, old: task_options.with_table(args.program, old),
    "python": lambda args, _: task_options.python_module(args.program),
}


def update(name: str, args: argparse.Namespace) -> None:
    """Rewrites the generated part of a file or, with --check, prints how it differs."""
    page = ROOT / ("sdk/python/coppice/_option_table.py" if name == "python" else f"docs/reference/{name}.md")
    old = page.read_text("utf-8")
    new = GENERATORS[name](args, old)
    if not args.check:
        page.write_text(new, "utf-8")
    elif new != old:
        sys.stderr.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), "page", "program", n=0))
        sys.exit(f"{page.relative_to(ROOT)} is stale; to regenerate it, run: {SCRIPT} {args.program}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", nargs="?", type=pathlib.Path, default=ROOT / "build/release/coppice",
                        help="path of coppice; default: that of the release build")
    parser.add_argument("--openapi", type=pathlib.Path, help="path of openapi.json; default: that of the same build")
    parser.add_argument("--only", choices=GENERATORS, help="leave the other files alone")
    parser.add_argument("--check", action="store_true", help="change nothing; fail if a file is stale")
    args = parser.parse_args()
    args.program = args.program.resolve()
    args.openapi = args.openapi or args.program.parent / "gateway/openapi.json"
    try:
        for name in [args.only] if args.only else GENERATORS:
            update(name, args)
    except OSError as error:
        sys.exit(f"{error.filename}: {error.strerror}")


if __name__ == "__main__":
    main()
