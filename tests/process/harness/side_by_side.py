# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Runs the checks of a trial at the same time, in a network namespace. Each has a folder and 100 ports."""

import concurrent.futures
import os
import subprocess
import sys
import traceback

from harness.clocked_cluster import SKIPPED, try_out
from harness.secure_cluster import enter_namespace


def main(checks):
    """Runs each check as check(binary, folder, first_port). Command line: BINARY [CHECK...]."""
    if not enter_namespace():
        print("SKIPPED: this machine has no network namespaces")
        sys.exit(SKIPPED)
    chosen = [x for x in checks if x.__name__ in (sys.argv[2:] or [x.__name__])]

    def run(binary, folder):
        def passes(check):
            try:
                check(binary, folder / check.__name__, 8000 + 100 * checks.index(check))
            except (AssertionError, TimeoutError, subprocess.TimeoutExpired):
                traceback.print_exc()
                return False
            print(f"{check.__name__}: ok", flush=True)
            return True
        with concurrent.futures.ThreadPoolExecutor(len(chosen)) as pool:
            return all(list(pool.map(passes, chosen)))
    sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-"))
