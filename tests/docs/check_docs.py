#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the examples, links and source paths in the Markdown files.

Every fenced block names its language. The program checks `toml` blocks as
definitions, and `ini` blocks as a node's configuration or as services. In `sh`
and `console` blocks it checks the files that `cat` shows or a heredoc writes,
by their suffix. Whatever else looks like such a file is a fault, so that no
example goes unchecked. The manual must cite each file of docs/measurements.
"""

import argparse
import collections
import dataclasses
import functools
import pathlib
import re
import subprocess
import sys
import tempfile
import urllib.parse

SOURCE_FOLDERS = ["actors", "apps", "bench", "cmake", "config", "dashboard", "docs", "examples", "gateway", "packaging",
                  "planning", "proto", "runtime", "scripts", "sdk", "storage", "tests",
                  # Not all of worker/, because the paths of its actors begin the same way.
                  "worker/commands", "worker/environments", "worker/folders", "worker/kinds"]
# The docs name a header and its source without their suffix.
IMPLIED_SUFFIXES = ["", ".hpp", ".cpp"]

CHECKED_LANGUAGES = ["toml", "ini"]
SHELL_LANGUAGES = ["sh", "console"]
OTHER_LANGUAGES = ["cpp", "json", "python", "text", "yaml"]
LANGUAGE_OF_SUFFIX = {".toml": "toml", ".conf": "ini", ".jsonl": "json", ".log": "text"}

FENCE = re.compile(r"( *)(`{3,}|~{3,})\s*(.*)")
SECTION = re.compile(r"\s*\[+([A-Za-z][^\]]*)\]+\s*(#.*)?")
SETTING = re.compile(r"\s*[\w.-]+ += .*")
HEREDOC = re.compile(r"(?<!<)<<(?!<)-?\s*['\"]?(\w+)")
FILE_NAME = re.compile(r"[\w/-]+\.[a-z]+\b")
CAT = re.compile(r"\$ cat (\S+)")
CODE_SPAN = re.compile(r"(`+)(.+?)\1", re.DOTALL)
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)", re.MULTILINE)
SOURCE_PATH = re.compile(rf"(?<![\w/.-])(?:\./)?((?:{'|'.join(SOURCE_FOLDERS)})/[\w./*-]*)")
PLACEHOLDER = re.compile(r"\b(NAME|FOLDER|SUBJECT)")


@dataclasses.dataclass
class Block:
    """A fenced block, or a file inside one. `start` is the number of its first line."""

    start: int
    language: str
    lines: list[str]


@dataclasses.dataclass
class Page:
    """A Markdown file. `prose` has empty lines in place of the blocks, to preserve line numbers."""

    prose: str
    blocks: list[Block]


@functools.cache
def read_page(path):
    prose, blocks = [], []
    opening = None
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        fence = FENCE.fullmatch(line)
        prose.append("" if opening or fence else line)
        if opening and line.strip() == opening[2]:
            opening = None
        elif opening:
            blocks[-1].lines.append(line.removeprefix(opening[1]))
        elif fence:
            opening = fence
            blocks.append(Block(number + 1, fence[3], []))
    if opening:
        sys.exit(f"{path}:{blocks[-1].start - 1}: this block never ends")
    return Page("\n".join(prose), blocks)


def line_of(match):
    return match.string.count("\n", 0, match.start()) + 1


# -- examples -----------------------------------------------------------------

def language_of_file(command):
    """Returns the language of the file that a command shows or writes, or "" if it is not known."""
    if re.search(r"\bcoppice (service )?apply\b", command):
        return "ini" if "service apply" in command else "toml"
    name = FILE_NAME.search(command)
    return LANGUAGE_OF_SUFFIX.get(pathlib.PurePath(name[0]).suffix, "") if name else ""


def split_shell(block):
    """Yields the files in a shell block, and each other line as text."""
    index = 0
    while index < len(block.lines):
        command, rest = block.lines[index], block.lines[index + 1:]
        yield Block(block.start + index, "text", [command])
        index += 1
        if heredoc := HEREDOC.search(command):
            # A console block may show the shell's continuation prompt.
            rest = [line.removeprefix("> ") for line in rest]
            length = next((i for i, line in enumerate(rest) if line.strip() == heredoc[1]), len(rest))
        elif CAT.fullmatch(command):
            length = next((i for i, line in enumerate(rest) if line.startswith("$ ")), len(rest))
        else:
            continue
        yield Block(block.start + index, language_of_file(command), rest[:length])
        index += length


def parts_of(page):
    for block in page.blocks:
        yield from split_shell(block) if block.language in SHELL_LANGUAGES else [block]


def diagnostics_for(example, program):
    """Returns the errors and warnings that the program prints for an example, or "" if there are none."""
    name = f"example.{example.language}"
    if example.language == "toml":
        arguments = ["apply", "--check", name]
    else:
        # A non-loopback address needs --node.insecure, or a credential.
        arguments = ["node", "--check", "--config", name, "--node.insecure"]
        sections = [match[1] for match in map(SECTION.fullmatch, example.lines) if match]
        if sections and all(section.startswith("service.") for section in sections):
            arguments = ["service", "apply", "--check", name]
    with tempfile.TemporaryDirectory() as folder:
        # With the empty lines, the program's line numbers are those of the page.
        text = "\n" * (example.start - 1) + "\n".join(example.lines) + "\n"
        pathlib.Path(folder, name).write_text(text, encoding="utf-8")
        # Create the files and folders that examples refer to.
        pathlib.Path(folder, "src").mkdir()
        for names in re.findall(r"^(?:input|setup) = (.*)", text, re.MULTILINE):
            for file in re.findall(r"\w[\w.-]*", names):
                pathlib.Path(folder, file).touch()
        columns = sorted(set(re.findall(r"{{item\.(\w+)", text)))
        for table in re.findall(r'^table = "(.*?)"', text, re.MULTILINE):
            pathlib.Path(folder, table).write_text(",".join(columns) + "\n" + ",".join(["src"] * len(columns)), "utf-8")
        pathlib.Path(folder, "s3-keys").write_text("aws_access_key_id = a\naws_secret_access_key = b\n", "ascii")
        done = subprocess.run([program, *arguments], cwd=folder, stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", errors="replace", timeout=60)
    return done.stderr.strip() or (f"the program exits with {done.returncode}" if done.returncode else "")


def example_faults(page, program, counts):
    unchecked = "this looks like a definition or a configuration; put it into a toml or ini block"
    for part in parts_of(page):
        if part.language in CHECKED_LANGUAGES:
            counts[f"{part.language} examples"] += 1
            if diagnostics := diagnostics_for(part, program):
                yield part.start, diagnostics
        elif part.language not in OTHER_LANGUAGES:
            yield part.start - 1, (
                f"cannot tell what this is; a block is {', '.join(CHECKED_LANGUAGES + SHELL_LANGUAGES)} or "
                f"{', '.join(OTHER_LANGUAGES)}, and a file in one ends with {', '.join(LANGUAGE_OF_SUFFIX)}")
        else:
            for number, line in enumerate(part.lines, part.start):
                if SECTION.fullmatch(line) or (part.language not in ("cpp", "python") and SETTING.fullmatch(line)):
                    yield number, unchecked
    for number, line in enumerate(page.prose.splitlines(), 1):
        if SECTION.fullmatch(line):
            yield number, unchecked


# -- links and paths ----------------------------------------------------------

def anchors_of(page):
    """Returns the anchors that GitHub gives to the headings."""
    anchors, seen = set(), collections.Counter()
    for heading in re.findall(r"^#+ +(.*)", page.prose, re.MULTILINE):
        text = re.sub(r"\]\([^)]*\)", "", heading.strip().lower())
        anchor = re.sub(r"[^\w -]", "", text).replace(" ", "-")
        anchors.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return anchors


def link_faults(page, path, counts):
    without_code = CODE_SPAN.sub(lambda span: "\n" * span[0].count("\n"), page.prose)
    for link in LINK.finditer(without_code):
        url = urllib.parse.urlsplit(link[1] or link[2])
        if url.scheme:
            continue
        counts["links"] += 1
        target = (path.parent / urllib.parse.unquote(url.path)).resolve() if url.path else path
        if not target.exists():
            yield line_of(link), f"there is no file {url.path}"
        elif url.fragment and target.suffix == ".md" and url.fragment not in anchors_of(read_page(target)):
            yield line_of(link), f"{url.path or 'this page'} has no heading #{url.fragment}"


def path_faults(page, root, counts):
    code = [(line_of(span), span[2]) for span in CODE_SPAN.finditer(page.prose)]
    for block in page.blocks:
        code += enumerate(block.lines, block.start)
    for number, text in code:
        for name in SOURCE_PATH.findall(text):
            counts["source paths"] += 1
            pattern = PLACEHOLDER.sub("*", name).rstrip("./")
            if not any(any(root.glob(pattern + suffix)) for suffix in IMPLIED_SUFFIXES):
                yield number, f"there is no source path {name}"


def uncited_measurements(root):
    """Returns the files of docs/measurements that no other part of the manual links to."""
    folder = root / "docs/measurements"
    manual = "".join(page.read_text() for page in (root / "docs").rglob("*.md") if page.parent != folder)
    return [x.name for x in sorted(folder.glob("*")) if x.suffix != ".md" and f"measurements/{x.name})" not in manual]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="the path of coppice")
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[2],
                        help="the source folder; default: the one that has this script")
    arguments = parser.parse_args()
    program, root = arguments.program.resolve(), arguments.root.resolve()
    if not program.is_file():
        parser.error(f"there is no program {program}")

    paths = [*root.glob("*.md"), *(path for folder in SOURCE_FOLDERS for path in (root / folder).rglob("*.md"))]
    counts = collections.Counter({"toml examples": 0, "ini examples": 0, "links": 0, "source paths": 0})
    faults = []
    for path in sorted(path for path in paths if "node_modules" not in path.relative_to(root).parts):
        page = read_page(path)
        found = [*example_faults(page, program, counts), *link_faults(page, path, counts),
                 *path_faults(page, root, counts)]
        faults += [f"{path.relative_to(root)}:{number}: {text}" for number, text in sorted(found)]
    faults += [f"docs/measurements/{name}: no page of the manual cites it" for name in uncited_measurements(root)]
    faults += [f"found no {what} in {root}" for what, count in counts.items() if count == 0]
    for fault in faults:
        print(fault)
    print(f"{len(faults)} faults in", ", ".join(f"{count} {what}" for what, count in counts.items()))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
