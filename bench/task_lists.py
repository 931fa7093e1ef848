#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Measures how long `coppice tasks` takes to find a few tasks in the middle of many that have ended.

BINARY is the program coppice. The times include the start of the client.
"""

import argparse
import json
import statistics
import subprocess
import time

from commands import node, wait_until

# The number of tasks in one submit.
BATCH = 100_000


def run_cli(binary: str, *words: str, text: str = "") -> str:
    return subprocess.run([binary, *words], input=text, capture_output=True, text=True, check=True, timeout=600).stdout


def add_history(binary: str, tasks: int) -> None:
    for first in range(0, tasks, BATCH):
        lines = (f'{{"kind":"noop","name":"old {i}"}}\n' for i in range(first, min(tasks, first + BATCH)))
        run_cli(binary, "submit", "--quiet", "--wait", "-", text="".join(lines))


def measure(binary: str, words: list[str], wanted: str) -> None:
    """Prints the median time of five runs of a command, whose output must contain `wanted`."""
    times = []
    for _ in range(5):
        begin = time.monotonic()
        found = run_cli(binary, *words)
        times.append(time.monotonic() - begin)
        if wanted not in found:
            raise SystemExit(f"{words} does not find {wanted}")
    print(f"{1000 * statistics.median(times):6.0f}  coppice {' '.join(words)}", flush=True)


def main(binary: str, tasks: int) -> None:
    with node(binary, 64):
        add_history(binary, tasks // 2)
        running = run_cli(binary, "run", "--name=train", "--", "sleep", "3600").strip()
        waiting = run_cli(binary, "run", "--in=1h", "--", "true").strip()
        other = run_cli(binary, "run", "--in=1h", "--product=other", "--", "true").strip()
        add_history(binary, tasks // 2)
        wait_until(lambda: "RUNNING" in run_cli(binary, "task", "--json", running), "the task runs")
        owner = json.loads(run_cli(binary, "task", "--json", running))["owner"]
        print(f"among {tasks} tasks that have ended, median of 5\n    ms")
        measure(binary, ["task", "--json", running], running)
        measure(binary, ["task", "--json", "train"], running)
        for words, wanted in [("", running), ("--state=running", running), ("--state=waiting --newest", waiting),
                              ("--product=other", other), ("--name=train", running), ("--owner=nobody", "ID"),
                              (f"--owner={owner} --state=waiting", waiting)]:
            measure(binary, ["tasks", *words.split()], wanted)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--tasks", type=int, default=1_000_000)
    given = parser.parse_args()
    main(given.binary, given.tasks)
