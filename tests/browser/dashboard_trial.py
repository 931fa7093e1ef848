#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Uses the dashboard of a real cluster in Chromium, as users do.

BINARY is the program coppice, and MODULES the folder where npm has installed playwright-core. Exits with 77 if the
library faketime is missing.
"""

import argparse
import subprocess
import sys

from demonstration import HERE, Demonstration, try_out


def run(options, folder):
    shown = Demonstration(options.binary, folder)
    try:
        shown.start()
        shown.fail_pricing(good_runs=1)
        shown.kill_worker()
        shown.fill()
        page = f"http://127.0.0.1:{shown.page}/"
        done = subprocess.run(["node", HERE / "dashboard.mjs", page, options.binary], check=False, timeout=280,
                              env={**shown.environment, "MODULES": options.modules})
        good = done.returncode == 0
    finally:
        faults = shown.stop()
    for fault in faults:
        print(fault)
    return good and not faults


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("modules")
    sys.exit(try_out(run, parser.parse_args(), "coppice-dashboard-"))
