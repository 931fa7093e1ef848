#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the same work on Coppice and its peers, in turns and each time from scratch, and prints one table."""

import argparse
import contextlib
import itertools
import json
import pathlib
import subprocess
import sys
import tempfile

import processes
from report import MEASURES, OURS, Results, bullets, plot, rows_of, table
from systems import Setup, System, coppice, peers

FAULTS = processes.Failure, OSError, ValueError, subprocess.TimeoutExpired


def read_options() -> argparse.Namespace:
    works = list(dict.fromkeys(x.work for x in MEASURES))
    parser = argparse.ArgumentParser(prog="bench/compare", description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the amount of work")
    parser.add_argument("--work", nargs="+", choices=works, default=works, metavar="NAME", help=", ".join(works))
    parser.add_argument("--peers", nargs="*", choices=[x.name for x in peers(Setup(pathlib.Path(), 1))])
    parser.add_argument("--beside", nargs=2, action="append", default=[], metavar=("NAME", "PROGRAM"),
                        help="another build of Coppice")
    parser.add_argument("--plot", type=pathlib.Path, metavar="FILE.png")
    parser.add_argument("--save", type=pathlib.Path, metavar="FILE.json", help="keeps the figures of each round")
    parser.add_argument("--no-sync", action="store_true", help="do not flush the machine's disks before measuring")
    return parser.parse_args()


def make_place(folder: pathlib.Path) -> pathlib.Path:
    """Makes a folder whose subfolders lie far apart: ext4 without a journal is slow near deleted files."""
    folder.mkdir(exist_ok=True)
    with contextlib.suppress(OSError):  # chattr may be missing.
        subprocess.run(["chattr", "+T", folder], check=False, capture_output=True)
    return folder


def measure(systems: list[System], works: list[str], rounds: int, disk: pathlib.Path) -> tuple[Results, list[str]]:
    """Returns the figures, and a sentence for each work that a system could not do."""
    results: Results = {work: {x.name: [] for x in systems if work in x.works} for work in works}
    failures = []
    for turn, work in itertools.product(range(rounds), works):
        for x in [x for x in systems if x.name in results[work]][::-1 if turn % 2 else 1]:
            if sys.stderr.isatty():
                print(f"round {turn + 1} of {rounds}: {work}, {x.name}\033[K", end="\r", file=sys.stderr)
            processes.sync_disks()
            try:
                with tempfile.TemporaryDirectory(dir=disk) as folder, contextlib.chdir(folder):
                    results[work][x.name].append(x.works[work]())
            except FAULTS as why:
                failures.append(f"{x.name} could not run '{work}': {why}")
                del results[work][x.name]
    return {work: x for work, x in results.items() if OURS in x}, failures


def main() -> int:
    given = read_options()
    processes.may_sync = not given.no_sync
    setup = Setup(given.build.resolve(), given.scale)
    systems = [coppice(setup, OURS, setup.build / "coppice", "Every answer is durable, and every row is kept."),
               *(coppice(setup, name, pathlib.Path(x).resolve(), "Another build.") for name, x in given.beside),
               *(x for x in peers(setup) if given.peers is None or x.name in given.peers)]
    results, failures = measure(systems, given.work, given.rounds, make_place(setup.build / "runs"))
    rows = list(rows_of(results))
    print(f"{table(rows)}\n\nRounds: {given.rounds}. Scale: {given.scale:g}. Ratios are those within a round.\n")
    terms = {x.name: f"**{x.name}**: {x.version()}. {x.terms}" for x in systems if x.name in {y.system for y in rows}}
    print(bullets([*terms.values(), *failures]))
    if given.save:
        given.save.write_text(json.dumps({"results": results, "terms": terms}), "utf-8")
    if given.plot:
        plot(rows, given.plot)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
