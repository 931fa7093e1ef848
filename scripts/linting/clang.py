# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lints C++ with clang-tidy. On request it also compiles each file alone, which finds missing includes.

clang-tidy spends nearly all its time in the headers of libraries, so many files are concatenated and checked as one.
"""

import concurrent.futures
import os
import re
import subprocess
import tempfile
from collections.abc import Iterator

import clang_units
from changes import Change
from clang_units import Unit, inputs_of, text_of

FILES_AT_ONCE = 200
FINDING = re.compile(r"^(.+?):(\d+):(\d+: (?:fatal )?error: .*)$", re.MULTILINE)
COMPILER_ERROR = "[clang-diagnostic-"
# If two concatenated files declare the same alias, clang-tidy reports one as unused.
UNUSED_ALIAS = "[misc-unused-alias-decls"
# clang does not know all of GCC's flags.
LENIENT = ["-Wno-unknown-warning-option", "-Wno-unused-command-line-argument", "-fno-caret-diagnostics"]

Finding = tuple[str, str]  # The file that it is in, if any, and the line to print.
Line = tuple[str, str, int]  # A text, the file that it comes from, and its number there.


def is_cpp(path: str) -> bool:
    return path.endswith((".cpp", ".hpp", ".c", ".h"))


def has_code_changes(change: Change) -> bool:
    """Returns whether code has changed. Ignores comments, layout, and the folders and order of included files."""
    def code(lines: list[str]) -> tuple[list[str], str]:
        includes = sorted(x.rpartition("/")[2] for x in lines if x.startswith('#include "'))
        rest = [x for x in lines if not re.match(r'#include "|\s*(//|$)', x) or "NOLINT" in x]
        # The formatter also moves the ends of macros' lines, and splits strings.
        return includes, re.sub(r'\\$|\s', "", "\n".join(rest), flags=re.MULTILINE).replace('""', "")
    return code(change.before) != code(change.after)


def is_program(unit: Unit) -> bool:
    return unit.path.endswith(".cpp") and "\nint main(" in text_of(unit.path)


def batch_key(unit: Unit) -> tuple[str, ...]:
    """Units with equal keys are checked together. Each small program is a target, but many have the same flags."""
    return unit.flags if is_program(unit) else (unit.target, "C" if unit.path.endswith(".c") else "C++")


def join(units: list[Unit]) -> list[Line]:
    """Concatenates the units, and returns the resulting lines with their origins."""
    includes: list[Line] = []
    lines: list[Line] = []
    for unit in units:
        own = [(x, unit.path, number) for number, x in enumerate(text_of(unit.path).split("\n"), 1)]
        if unit.path.endswith((".hpp", ".h")):
            includes.append((f'#include "{unit.path}"', unit.path, 1))
        elif unit.path.endswith(("_test.cpp", "_fuzzer.cpp")) or (is_program(unit) and len(units) > 1):
            # As in cmake/TestSuites.cmake: a namespace for each suite, and the headers outside. The entry point
            # of a fuzzer has C linkage, so it needs a name of its own.
            includes += [x for x in own if x[0].startswith("#include ")]
            own = [(x.replace("LLVMFuzzerTestOneInput", f"fuzz_{len(lines)}"), path, n) for x, path, n in own]
            lines += [(f"namespace suite_{len(lines)} {{", unit.path, 1), *own, ("}", unit.path, 1)]
        else:
            lines += own
    return includes + lines


def run(tool: list[str], units: list[Unit]) -> list[Finding]:
    """Runs a tool on some units as one file, whose path replaces {} in the command."""
    lines = join(units)
    suffix = ".c" if units[0].path.endswith(".c") else ".cpp"
    with tempfile.NamedTemporaryFile("w", dir=clang_units.BUILD, suffix=suffix) as file:
        print(*(text for text, _, _ in lines), sep="\n", file=file, flush=True)
        folders = {"-iquote" + (os.path.dirname(x.path) or ".") for x in units}
        command = [file.name if x == "{}" else x for x in tool] + [*units[0].flags, *LENIENT, *folders]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    found = []
    for path, number, message in FINDING.findall(done.stdout):
        if os.path.basename(path) == os.path.basename(file.name):
            _, path, number = lines[min(int(number), len(lines)) - 1]
        path = os.path.relpath(os.path.realpath(path))
        found.append((path, f"{path}:{number}:{message}"))
    if done.returncode != 0 and not found:
        return [("", f"{units[0].path}: {tool[0]} failed:\n{done.stdout}")]
    return found


def compatible_groups(units: list[Unit]) -> list[list[Unit]]:
    """Splits units into groups whose names do not clash. The compiler finds that out much faster than clang-tidy."""
    if len(units) < 2:
        return [units]
    wrong = {path for path, _ in run(["clang-22", "-fsyntax-only", "-w", "-ferror-limit=0", "{}"], units)}
    if not wrong:
        return [units]
    apart = [x for x in units if x.path in wrong]
    if len(apart) in (0, len(units)):  # The errors are in headers, or everywhere.
        apart = units[len(units) // 2:]
    return compatible_groups([x for x in units if x not in apart]) + compatible_groups(apart)


def tidy(units: list[Unit], checked: set[str]) -> list[Finding]:
    """Runs clang-tidy on the units and returns its findings."""
    found = run(["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "{}", "--", "-w"], units)
    if len(units) > 1:
        # Concatenation may have caused the unused aliases, so their files are checked again separately.
        again = [x for x in units if any(path == x.path and UNUSED_ALIAS in text for path, text in found)]
        found = [x for x in found if UNUSED_ALIAS not in x[1] or all(x[0] != unit.path for unit in again)]
        found += [x for unit in again for x in tidy([unit], checked)]
    return [(path, text) for path, text in found if path in checked or not path or COMPILER_ERROR in text]


def check(units: list[Unit], checked: set[str], alone: bool) -> list[Finding]:
    """Checks units of one batch, and records those that pass."""
    errors = {x: run(["clang-22", "-fsyntax-only", "{}"], [x]) if alone else [] for x in units}
    compiled = [x for x in units if not errors[x]]
    found = [x for group in compatible_groups(compiled) if group for x in tidy(group, checked)]
    for unit in compiled:
        if not any(path in inputs_of(unit.path) or path not in checked for path, _ in found):
            clang_units.receipt(unit, checked, alone).touch()
    return found + [x for unit in units for x in errors[unit]]


def units_for(checked: set[str]) -> list[Unit]:
    """Returns the sources among some files, and the headers that none of these sources includes."""
    built = clang_units.configure()
    sources = {x for x in checked if x.endswith((".cpp", ".c"))}
    covered = {x for source in sources for x in inputs_of(source)}
    return [clang_units.unit_of(x, built) for x in sorted(sources | (checked - covered))]


def findings(checked: set[str], alone: bool) -> Iterator[str]:
    """Yields the lint findings for the C++ files in `checked`. Skips units that are cached as clean."""
    if not checked:
        return
    units = units_for(checked)
    due = [x for x in units if not clang_units.receipt(x, checked, alone).exists()]
    print(f"lint: {len(checked)} C++ files in {len(units)} units, {len(units) - len(due)} of them cached", flush=True)
    clang_units.CACHE.mkdir(parents=True, exist_ok=True)
    targets: dict[tuple[str, ...], list[Unit]] = {}
    for unit in due:
        targets.setdefault(batch_key(unit), []).append(unit)
    batches = [xs[i:i + FILES_AT_ONCE] for xs in targets.values() for i in range(0, len(xs), FILES_AT_ONCE)]
    seen: set[str] = set()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for found in pool.map(lambda xs: check(xs, checked, alone), sorted(batches, key=len, reverse=True)):
            for _, text in found:
                if text not in seen:  # Several units may include a header.
                    seen.add(text)
                    yield text
