# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the sections of docs/reference/commands.md from `coppice --help` and the help of each command."""

import pathlib
import re
import sys
import textwrap
from collections.abc import Iterator

import task_options
from page_parts import help_of, table

# Matches a line that lists a command in the program's help.
COMMAND = re.compile(r"  ([a-z][a-z-]*)  +\S.*")
# As Boost prints it: `  -p [ --parameter ] NAME=VALUE  text`, and the indented lines below.
OPTION = re.compile(r"^  (?:(-\w) \[ )?(--[\w-]+)(?: \])?( \S+)?(?=\s)(.*(?:\n {4,}.*)*)", re.MULTILINE)
# The introduction of the page explains these once.
COMMON_OPTIONS = ["--connect", "--patience", "--help", "--help-all"]
TASK_OPTIONS = "It takes the [task options](tasks.md#options), and these:"

# Handwritten notes extend from this marker to the next heading.
NOTES_MARKER = "<!-- Notes on {}: edit them here. -->"
# Matches the handwritten notes about one command in the existing page.
NOTES = re.compile(NOTES_MARKER.format(r"(\S+)") + r".*?(?=^#{2,3} |\Z)", re.MULTILINE | re.DOTALL)

# Words in single quotes, options, placeholders and variables.
CODE = re.compile(r"(?<!\w)'([^']+)'(?!\w)|(?<![\w-])--[a-z]+(?:[.-][a-z]+)*|\{\{\w+\}\}|\$[A-Z_]+")
PAGE_PATH = re.compile(r"\bdocs/((?:\w+/)*([\w-]+\.md))")


def read_groups(overview: str) -> dict[str, list[str]]:
    """Returns the names of the commands below each heading."""
    groups: dict[str, list[str]] = {}
    heading = "Commands that need no cluster"  # For those above the first heading.
    for line in overview.splitlines():
        if command := COMMAND.fullmatch(line):
            groups.setdefault(heading, []).append(command[1])
        elif line.endswith(":") and not line.startswith(" "):
            heading = line.removesuffix(":")
    if not groups:
        sys.exit("'coppice --help' lists no commands")
    return groups


def prose(text: str) -> str:
    """Returns help text as one line of Markdown."""
    line = CODE.sub(lambda x: f"`{x[1] or x[0]}`", " ".join(text.split()))
    return PAGE_PATH.sub(r"[\2](../\1)", line)


def fenced(language: str, text: str) -> str:
    """Returns the text as a Markdown code block."""
    return f"```{language}\n{textwrap.dedent(text)}\n```"


def option_table(name: str, paragraph: str, task_flags: set[str]) -> str:
    options = OPTION.findall(paragraph)
    if len(options) != paragraph.count("\n  -"):
        sys.exit(f"cannot parse the options in 'coppice {name} --help'")
    takes_task_options = task_flags <= {option for _, option, _, _ in options}
    omitted = {*COMMON_OPTIONS, *(task_flags if takes_task_options else ())}
    rows = ([f"`{option}{value}`" + (f", `{letter}`" if letter else ""), prose(text)]
            for letter, option, value, text in options if option not in omitted)
    return (f"{TASK_OPTIONS}\n\n" if takes_task_options else "") + table(["option", "meaning"], rows)


def render(name: str, paragraph: str, task_flags: set[str]) -> str:
    """Returns a paragraph of a command's help as Markdown."""
    label, _, rest = paragraph.partition(":")
    if paragraph.startswith(f"coppice {name} - "):
        summary = prose(paragraph.partition(" - ")[2])
        return f"{summary[0].upper()}{summary[1:]}."
    if label in ("Usage", "Example"):
        return fenced("text" if label == "Usage" else "sh", " " * len(f"{label}:") + rest)
    if label == "Options of a node":
        return ""  # They are in options.md.
    if label == "Options":
        return option_table(name, paragraph, task_flags)
    if re.search(r"^  ", paragraph, re.MULTILINE):
        return fenced("text", paragraph)
    return prose(paragraph)


def paragraphs(text: str) -> list[str]:
    return re.split(r"\n{2,}", text.strip())


def blocks(program: pathlib.Path, old_page: str) -> Iterator[str]:
    """Yields the Markdown blocks of the command reference."""
    overview = help_of(program)
    groups = read_groups(overview)
    task_flags = {x.flag for x in task_options.read(program)}
    notes = {x[1]: x[0].strip() for x in NOTES.finditer(old_page)}
    yield "## All commands"
    yield table(["purpose", "commands"], ([heading, ", ".join(f"[`{x}`](#coppice-{x})" for x in names)]
                                          for heading, names in groups.items()))
    for heading, names in groups.items():
        yield f"## {heading}"
        for name in names:
            yield f"### `coppice {name}`"
            # Most commands repeat the exit codes of the overview.
            yield from (render(name, x, task_flags) for x in paragraphs(help_of(program, name)) if x not in overview)
            yield notes.pop(name, NOTES_MARKER.format(name))
    if orphans := [name for name, text in notes.items() if text != NOTES_MARKER.format(name)]:
        sys.exit(f"commands.md has notes on commands that do not exist: {', '.join(orphans)}; move or remove them")
