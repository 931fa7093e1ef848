#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the recipe for Snakemake as the guide shows it, then through kills of the node, and with a rule that fails."""

import concurrent.futures
import json
import os
import pathlib
import signal
import sys

from examples import ROOT, Reader  # Makes harness importable.
from harness.clocked_cluster import eventually, free_ports, try_out

JOBS = 12
KILLS_AT = [2, 6, 10]
LEDGER_RULES = f"""
rule all:
    input: expand("done/{{n}}", n=range({JOBS}))
rule work:
    output: "done/{{n}}"
    threads: 2
    shell: "echo {{wildcards.n}} >>ledger; sleep 2; touch {{output}}"
"""
BROKEN_RULE = """
rule broken:
    output: "never"
    shell: "echo began >>tries; echo out of $((6 * 7)); false"
"""


def run(binary, folder):
    ports = free_ports()
    with Reader(binary, folder, ports) as x, concurrent.futures.ThreadPoolExecutor() as pool:
        commands = x.follow(ROOT / "docs/guides/snakemake.md")
        recipe = next(command for command in commands if command.startswith("snakemake"))
        print(f"Snakemake {x.check('snakemake --version').strip()}: the guide's example prints what it shows")

        (x.home / "words.smk").write_text(LEDGER_RULES)
        (ledger := x.home / "ledger").touch()
        workflow = pool.submit(x.check, recipe)
        for count in KILLS_AT:
            eventually(lambda: len(ledger.read_text().split()) >= count, f"{count} jobs have begun", 180)
            os.kill(int(json.loads(x.check("coppice nodes --json"))["pid"]), signal.SIGKILL)
        workflow.result()
        assert sorted(map(int, ledger.read_text().split())) == list(range(JOBS))
        print(f"{JOBS} jobs ran once each through {len(KILLS_AT)} kills of the node's process")

        (x.home / "words.smk").write_text(BROKEN_RULE)
        x.check(f"{recipe} # exits with 1", "…\nout of 42\n…")
        x.check("cat tries", "began")
        print("a rule that fails runs once; Snakemake shows its output, and exits with 1")
    return True


sys.exit(try_out(run, pathlib.Path(sys.argv[1]).resolve(), "coppice-snakemake-"))
