# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import os
import re
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from ._text import read_user_text

#: The POSIX character classes, such as [:digit:], as the contents of a regex set.
CLASSES = {"alnum": "0-9A-Za-z", "alpha": "A-Za-z", "blank": " \t", "cntrl": "\0-\x1f\x7f", "digit": "0-9",
           "graph": "!-~", "lower": "a-z", "print": " -~", "punct": r"!-/:-@\[-`{-~", "space": " \t-\r", "upper": "A-Z",
           "xdigit": "0-9A-Fa-f"}
#: Matches one element of a glob pattern: a set in brackets, stars, or one character.
ATOM = re.compile(r"\[([!^]?)(?!(?<=\[)[!^])(\]?(?:\[:[a-z]+:\]|\\.|[^\]\\])*)\]|\*+|\\.|.", re.S)
MAX_IGNORE_FILE_BYTES = 1 << 20


class Rule(NamedTuple):
    """One pattern of an ignore file, in the syntax of .gitignore."""

    #: Matches a path that is decoded as Latin-1 and begins with a slash.
    pattern: re.Pattern[str]
    is_exception: bool
    needs_folder: bool


def translate_member(x: re.Match[str]) -> str:
    """Returns the regex for one class, range or character of a set in brackets."""
    name, first, last = x.groups()
    if name:
        return CLASSES.get(name, "\0")
    return re.escape(first[-1]) + (f"-{re.escape(last[-1])}" if last and last[-1] > first[-1] else "")


def translate(atom: re.Match[str]) -> str:
    """Returns the regex for one element of a glob pattern."""
    text, before, after = atom[0], atom.string[:atom.start()], atom.string[atom.end():]
    if atom[2]:
        members = re.sub(r"\[:([a-z]+):\]|(\\?.)(?:-(\\?.))?", translate_member, atom[2])
        return f"(?!/)[{'^' * bool(atom[1])}{members}]"
    if text[0] == "[" or text == "\\":
        return "(?!)"  # Incomplete.
    if text.startswith("**") and before.endswith("/") and after[:1] in "/":
        return "\0" if after else ".+"
    return {"*": "[^/]*", "?": "[^/]"}.get(text[0]) or re.escape(text[-1])


def parse_rule(line: str) -> Rule:
    text = line.removeprefix("!").removesuffix("/")
    pattern = ATOM.sub(translate, "/" + text.removeprefix("/") if "/" in text else "/**/" + text)
    return Rule(re.compile(re.sub("(\0/)+", "(?:.*/)?", pattern), re.S), line.startswith("!"), line.endswith("/"))


def read_rules(file: str | Path, is_strict: bool = True) -> list[Rule]:
    """Reads a file with git's rules. If *is_strict*, refuses a pattern that is not valid UTF-8."""
    with open(file, "rb") as source:
        data = source.read(MAX_IGNORE_FILE_BYTES + 1)
    if len(data) > MAX_IGNORE_FILE_BYTES:
        raise ValueError(f"'{file}' is larger than 1 MiB")
    written = read_user_text(data, f"'{file}'").splitlines()
    for number, line in enumerate(written, 1):
        if is_strict and not line.startswith(b"#") and line.decode(errors="ignore").encode() != line:
            raise ValueError(f"line {number} of '{file}' is not UTF-8; save the file in that encoding")
    lines = (re.sub(r"(\\.)| +$", r"\1", x.decode("latin-1")) for x in written)
    return [parse_rule(x) for x in lines if x and not x.startswith("#")]


def match_rules(rules: list[Rule], path: PurePosixPath, is_folder: bool) -> bool | None:
    text = "/" + os.fsencode(path).decode("latin-1")
    return next((not x.is_exception for x in reversed(rules)
                 if (is_folder or not x.needs_folder) and x.pattern.fullmatch(text)), None)


class IgnoreFiles:
    """The ignore files called *name* in the folders of an input. The rules *others* apply if none matches."""

    def __init__(self, name: str, others: list[list[Rule]], is_strict: bool = True, top: Path = Path()) -> None:
        self.top, self.name, self.others = top, name, [x for some in others for x in some]
        self.is_strict = is_strict
        self.folders_with_file: set[Path] = set()
        self.by_folder: dict[Path, list[Rule]] = {}

    def covers(self, source: Path, name: PurePosixPath) -> bool:
        """Returns whether a folder above *name* has an ignore file, even an empty one. Call `decide` first."""
        return not self.folders_with_file.isdisjoint([self.top, *list(source.parents)[:len(name.parts) - 1]])

    def decide(self, source: Path, name: PurePosixPath, is_folder: bool) -> bool | None:
        """Returns whether *name* is left out; None if no pattern matches it."""
        for folder in name.parents:
            source = source.parent if folder.parts else self.top
            if source not in self.by_folder:
                is_there = (source / self.name).is_file()
                self.by_folder[source] = read_rules(source / self.name, self.is_strict) if is_there else []
                self.folders_with_file |= {source} if is_there else set()
            rules = self.by_folder[source]
            if rules and (is_ignored := match_rules(rules, name.relative_to(folder), is_folder)) is not None:
                return is_ignored
        return match_rules(self.others, name, is_folder)
