# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lints shell, Python and JavaScript: new lines with the linters, and new sources with the type checkers."""

import os
import re
import shutil
import subprocess
from collections.abc import Iterator

from changes import Change

# The folder with the installed npm packages.
MODULES = "build/browser"
# Matches the file and line number at the start of a linter's message.
PLACE = re.compile(r"(.+?)[:(](\d+)[:,]")

SHELLCHECK = ["shellcheck", "--format=gcc", "--external-sources"]
FLAKE8 = ["flake8", "--max-line-length=120"]
# The versions in Debian 12 and 13 disagree on which "type: ignore" is needed.
MYPY = ["mypy", "--strict", "--scripts-are-modules", "--follow-imports=silent", "--cache-dir=build/mypy",
        "--enable-incomplete-feature=Unpack", "--no-warn-unused-ignores"]
ESLINT = [MODULES + "/node_modules/.bin/eslint", "--config", MODULES + "/eslint.config.mjs", "--max-warnings=0"]
# The package "typescript" is the older one that openapi-typescript needs.
TSC = [MODULES + "/node_modules/typescript-7/bin/tsc", "--allowJs", "--checkJs", "--noEmit", "--strict",
       "--pretty", "false", "--target", "esnext", "--module", "esnext", "--moduleResolution", "bundler"]


def language_of(path: str) -> str | None:
    with open(path, "rb") as file:
        first = file.readline(200)
    if path.endswith(".py") or re.match(rb"#!.*\bpython", first):
        return "python"
    if path.endswith((".sh", ".bash")) or re.match(rb"#!.*\b(ba|da)?sh\b", first):
        return "shell"
    if path.endswith((".js", ".mjs", ".cjs")) or re.match(rb"#!.*\bnode\b", first):
        return "javascript"
    return None


def run(tool: list[str], paths: list[str], changed: dict[str, Change]) -> list[str]:
    """Returns a tool's findings on new lines. If the tool fails without naming a line, returns its whole output."""
    if not paths:
        return []
    if not shutil.which(tool[0]):
        return [f"{tool[0]} is missing: run scripts/install/dependencies"]
    done = subprocess.run(tool + paths, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode == 0:
        return []
    places = [x for x in map(PLACE.match, done.stdout.splitlines()) if x and os.path.isfile(x[1])]
    if not places:
        return [f"{os.path.basename(tool[0])} failed:\n{done.stdout.strip()}"]
    return [x.string for x in places
            if (change := changed.get(x[1])) and (change.is_new or int(x[2]) in change.added)]


def findings(new_code: dict[str, Change], changed: set[str], files: list[str]) -> Iterator[str]:
    """Yields the lint findings in the new code of the changed files that are not C++."""
    languages = {path: language_of(path) for path in files}

    def edited(language: str) -> list[str]:
        return [path for path in new_code if path in changed and languages.get(path) == language]

    def typed(language: str) -> list[str]:
        return [path for path, x in new_code.items()
                if x.is_new and languages.get(path) == language and not path.startswith("tests/")]

    yield from run(SHELLCHECK, edited("shell"), new_code)
    yield from run(FLAKE8, edited("python"), new_code)
    # A changed signature can break the unchanged modules beside it. Folders may have modules of the same name.
    for folder in sorted({os.path.dirname(path) for path in edited("python")}):
        yield from run(MYPY, [path for path in typed("python") if os.path.dirname(path) == folder], new_code)
    if edited("javascript"):
        # ESLint looks for its own modules beside its configuration.
        shutil.copy("tests/browser/eslint.config.mjs", MODULES)
        yield from run(ESLINT, edited("javascript"), new_code)
        yield from run(TSC, typed("javascript"), new_code)
