# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Information about a C++ file that needs no compilation: its flags, its headers, and its cached lint result."""

import dataclasses
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

BUILD = "build/lint"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "coppice-lint"
# Matches an #include in quotes, which names a header of this project.
OWN_INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Unit:
    """A file, and how it is compiled."""

    path: str
    flags: tuple[str, ...]
    target: str  # Units of one target have the same flags, apart from the name of a suite.


def configure() -> dict[str, Unit]:
    """Returns the units of the preset dev, which compiles each file by itself."""
    for command in (["--preset", "dev", "-B", BUILD, "-DCOPPICE_DASHBOARD=OFF"],
                    ["--build", BUILD, "--target", "coppice_proto_headers"]):
        done = subprocess.run(["cmake", *command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode != 0:
            sys.exit(f"lint: cmake failed:\n{done.stdout}")
    units = {}
    for entry in json.loads(pathlib.Path(BUILD, "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        output = words.index("-o")
        path = os.path.relpath(os.path.realpath(entry["file"]))
        units[path] = Unit(path, tuple(words[1:output]), words[output + 1].partition(".dir/")[0])
    return units


def unit_of(path: str, built: dict[str, Unit]) -> Unit:
    """Returns the unit of a file. One that the build does not compile gets the flags of the nearest one."""
    if path in built:
        return built[path]
    nearest = max((x for x in built if x.endswith(".c") == path.endswith(".c")),
                  key=lambda x: len(os.path.commonprefix([x, path])))
    return dataclasses.replace(built[nearest], path=path)


@functools.cache
def text_of(path: str) -> str:
    return pathlib.Path(path).read_text(errors="replace")


@functools.cache
def includes_of(path: str) -> list[str]:
    folders = [os.path.dirname(path), "", BUILD + "/generated"]
    places = (os.path.join(folder, name) for name in OWN_INCLUDE.findall(text_of(path)) for folder in folders)
    return [os.path.normpath(x) for x in places if os.path.isfile(x)]


@functools.cache
def inputs_of(path: str) -> frozenset[str]:
    """Returns a file and the project's headers that it includes, directly or not."""
    seen: set[str] = set()
    open_files = [path]
    while open_files:
        if (x := open_files.pop()) not in seen:
            seen.add(x)
            open_files += includes_of(x)
    return frozenset(seen)


@functools.cache
def digest_of(path: str) -> str:
    return hashlib.sha256(text_of(path).encode()).hexdigest()


@functools.cache
def tools() -> list[str]:
    """Returns the rest of the cache key: these scripts, the rules, and the versions of the tools and libraries."""
    packages = subprocess.run(["dpkg-query", "--show", "clang*", "lib*-dev"], capture_output=True)
    version = subprocess.run(["g++", "-dumpfullversion"], capture_output=True)
    own = sorted(pathlib.Path(__file__).parent.glob("clang*.py"))
    return [packages.stdout.decode(), version.stdout.decode(), *(digest_of(str(x)) for x in [".clang-tidy", *own])]


def receipt(unit: Unit, checked: set[str], alone: bool) -> pathlib.Path:
    """Returns the marker file that exists once a unit has passed with its current inputs. Clones share these."""
    flags = [x.replace(os.getcwd(), "") for x in unit.flags]
    inputs = [(x, digest_of(x), x in checked) for x in sorted(inputs_of(unit.path))]
    return CACHE / hashlib.sha256(json.dumps([tools(), unit.path, flags, inputs, alone]).encode()).hexdigest()
