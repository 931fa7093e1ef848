# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Measures all figures of docs/performance.md and the README, and rewrites their tables and the plot.

It needs an hour on a quiet machine. If any part fails, nothing is published.
"""

import argparse
import concurrent.futures
import datetime
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Any

import pages
from report import plot, rows_of

BUILD = pages.ROOT / "build/release"


def lines_of(*command: object) -> list[str]:
    """Runs a command, and shows its output as well."""
    words = list(map(str, command))
    done = subprocess.run(words, stdout=subprocess.PIPE, text=True, env=os.environ | {"COPPICE_AUDIT": "0"})
    print(done.stdout, file=sys.stderr)
    if done.returncode != 0:
        sys.exit(f"bench/publish: {' '.join(words)} has failed")
    return done.stdout.splitlines()


def describe_run(rounds: int) -> dict[str, Any]:
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return {"commit": lines_of("git", "-C", pages.ROOT, "describe", "--always", "--dirty", "--exclude=*")[0],
            "date": datetime.date.today().isoformat(), "processor": model[1] if model else os.uname().machine,
            "cores": len(os.sched_getaffinity(0)), "rounds": rounds}


def compare(rounds: int) -> dict[str, Any]:
    with tempfile.NamedTemporaryFile() as saved:
        lines_of(pages.ROOT / "bench/compare", f"--rounds={rounds}", f"--save={saved.name}")
        return dict(json.load(saved))


def replay(log: pathlib.Path) -> dict[str, list[str]]:
    return {name: lines_of(BUILD / "bench/job_replay", log, "--limits", limits)
            for name, limits in (("with limits", 1), ("without limits", 0))}


def connect_workers() -> dict[str, list[str]]:
    def run(*words: object) -> list[str]:
        return lines_of(BUILD / "bench/worker_scale", *words, "--folder", BUILD)

    # Both sizes leave most of the machine idle, and their ratio is best measured under the same conditions.
    with concurrent.futures.ThreadPoolExecutor() as pool:
        small, large = pool.map(run, (200, 2000))
    return {"small": small, "large": large, "spread": run(2000, "--spread", "yes")}


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/publish", description=__doc__)
    parser.add_argument("kth", type=pathlib.Path, metavar="KTH.swf", help="the job log of KTH SP2")
    parser.add_argument("atlas", type=pathlib.Path, metavar="ATLAS.swf", help="the job log of LLNL Atlas")
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 100), metavar="N", help="of bench/compare")
    given = parser.parse_args()
    run = describe_run(given.rounds)
    run["replays"] = {"KTH SP2": replay(given.kth), "LLNL Atlas": replay(given.atlas)}
    run |= compare(given.rounds)
    run["instructions"] = lines_of(pages.ROOT / "bench/instructions")
    run["workers"] = connect_workers()
    # Each list of numbers gets one line.
    text = re.sub(r"\[[\d\s.,e+-]+\]", lambda x: "".join(x[0].split()), json.dumps(run, indent=1, ensure_ascii=False))
    pages.RUN.write_text(text + "\n", "utf-8")
    plot(list(rows_of(run["results"])), pages.ROOT / "docs/pictures/compare.png")
    pages.update(run, only_check=False)


if __name__ == "__main__":
    main()
