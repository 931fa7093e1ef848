#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the examples of the README and the guides. Usage: guides_test.py PROGRAM [PAGE...]"""

import concurrent.futures
import pathlib
import sys

from examples import ROOT, Reader  # Makes harness importable.
from harness.clocked_cluster import free_ports, try_out

# tests/python/manual_test.py, snakemake_trial.py and gang_programs_trial.py run these guides.
TESTED_ELSEWHERE = ["functions.md", "snakemake.md", "several-nodes.md"]


def follow(reader, page):
    try:
        with reader:
            print(f"{page.name}: {len(reader.follow(page))} commands ok", flush=True)
        return True
    except AssertionError as fault:
        print(f"{page.name}: {fault}", flush=True)
        return False


def run(binary, folder):
    guides = [page for page in ROOT.glob("docs/guides/*.md") if page.name not in TESTED_ELSEWHERE]
    pages = [pathlib.Path(name) for name in sys.argv[2:]] or [ROOT / "README.md", *guides]
    ports = free_ports()
    readers = [Reader(binary, folder / page.stem, ports) for page in pages]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        return all(list(pool.map(follow, readers, pages)))


sys.exit(try_out(run, pathlib.Path(sys.argv[1]).resolve(), "coppice-guides-"))
