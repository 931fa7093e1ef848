# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs every linter on the checkout in the working directory. `scripts/lint` describes the arguments."""

import argparse
import sys

import changes
import clang
import other_languages

# The last commit before linting was introduced. Code that already existed in it is not checked.
BASE = "94719fecfdc3932ce7ab10fc2200221b9a7eab6c"


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/lint")
    parser.add_argument("commit", nargs="?", help="checks the files that differ from this commit")
    parser.add_argument("--base", default=BASE, metavar="COMMIT", help="exempts the code that is in this commit")
    parser.add_argument("--full", action="store_true", help="checks all code that is not exempt")
    parser.add_argument("--all", action="store_true", help="the same, and clang-tidy on exempt code")
    parser.add_argument("--alone", action="store_true", help="also compiles each C++ file alone")
    given = parser.parse_args()
    new_code = changes.since(given.base)
    start = given.base if given.full or given.all else given.commit or changes.default_base()
    print("lint: the changes since", changes.git("log", "-1", "--format=%h (%s)", start, "--").strip(), flush=True)
    changed = new_code if start == given.base else changes.since(start)
    files = changes.all_files()
    count = 0
    for finding in other_languages.findings(new_code, set(changed), files):
        print(finding, flush=True)
        count += 1
    cpp = files if given.all else [path for path, x in changed.items() if clang.has_code_changes(x)]
    for finding in clang.findings({path for path in cpp if clang.is_cpp(path)}, given.alone):
        print(finding, flush=True)
        count += 1
    print(f"lint: {count} findings")
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
