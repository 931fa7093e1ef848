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

# A busy machine must not cause elections, lost attempts or regenerations.
SETTINGS = {"raft.election_timeout": "2s", "raft.heartbeat": "250ms", "keepalive.limit": "10s", "lease.duration": "1m",
            "regeneration.automatic": "no"}


def parse_part(text):
    part, parts = map(int, text.split("/"))
    if not 1 <= part <= parts:
        raise ValueError(text)
    return str(part), str(parts)


def run(options, folder):
    shown = Demonstration(options.binary, folder, SETTINGS)
    try:
        shown.start()
        shown.fail_pricing(good_runs=1)
        shown.kill_worker()
        shown.fill(request_interval=0.5)
        page = f"http://127.0.0.1:{shown.page}/"
        arguments = [page, options.binary, *options.part, "timed" if options.timed else ""]
        done = subprocess.run(["node", HERE / "dashboard.mjs", *arguments], check=False, timeout=500,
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
    parser.add_argument("--part", type=parse_part, default="1/1", metavar="K/N",
                        help="run every Nth check, beginning with the Kth")
    parser.add_argument("--timed", action="store_true", help="require that a page reports an outage within 6.5 s")
    sys.exit(try_out(run, parser.parse_args(), "coppice-dashboard-"))
