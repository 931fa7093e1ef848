#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause


"""Sends the commands of ../slurm/cases.txt to Coppice, and compares the answers with those of Debian's Slurm.

answers.txt has what Slurm has printed, and differences.txt the lines in which Coppice differs.
"""

import argparse
import difflib
import json
import os
import pathlib
import re
import socket
import subprocess
import sys

from harness.clocked_cluster import SKIPPED, try_out
from harness.secure_cluster import enter_namespace
from harness.slurm_cluster import SlurmCluster

HERE = pathlib.Path(__file__).resolve()
FILES = HERE.parents[1] / "slurm"


def read_cases(with_slow):
    paragraphs = [x.strip().partition("\n") for x in (FILES / "cases.txt").read_text().split("\n\n")]
    return {title: text for title, _, text in paragraphs if title[0] != "#" and (with_slow or title[:4] != "slow")}


def run_cases(cases, folder, environment):
    """Returns the lines that each case prints, without ids, times and names."""
    answers = {}
    for number, (title, text) in enumerate(cases.items()):
        (work := folder / str(number) / "work").mkdir(parents=True)
        own = {name: environment[name] for name in ("PATH", "HOME", "SLURM_CONF", "COPPICE_ADDRESS")
               if name in environment}
        output = subprocess.run(["bash", "-c", f". {FILES}/helpers.sh\n{text}"], cwd=work, env=own, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        for pattern, name in ((re.escape(str(work)), "FOLDER"), (r"1000\d{4}", "JOBIDNUM"),
                              (r"\d{4}-\d\d-\d\dT[\d:]+", "TIME"), ("slurmstepd-n1", "slurmstepd"),
                              (rf"\b{re.escape(socket.gethostname())}\b", "n1")):
            output = re.sub(pattern, name, output)
        answers[title] = [x.rstrip() for x in output.splitlines()]
    return answers


def load(name):
    """Returns the recorded answers in a file, as lines by title."""
    parts = re.split(r"^== (.*)\n", (FILES / name).read_text(), flags=re.M)
    return {title: text.splitlines() for title, text in zip(parts[1::2], parts[2::2])}


def render(answers):
    return "".join(f"== {title}\n" + "".join(f"{x}\n" for x in lines) for title, lines in answers.items() if lines)


def check(name, found, records):
    """Returns whether the answers match the file `name`. With `records`, rewrites the file first."""
    if records:
        (FILES / name).write_text(render(found))
    known = load(name)
    wanted = render({title: known.get(title) for title in found})
    print(*difflib.unified_diff(wanted.splitlines(True), render(found).splitlines(True), name, "found"), sep="", end="")
    return wanted == render(found)


def run(args, folder):
    cases = read_cases(args.slow or args.slurm)
    if args.slurm:
        real = subprocess.check_output([HERE.parents[3] / "scripts/with-slurm", "8", HERE, "-", "--inside"], cwd=folder)
        if not check("answers.txt", json.loads(real), args.record):
            return False
    with SlurmCluster(args.binary, folder / "coppice", 8000) as x:
        ours, theirs = run_cases(cases, x.work, x.environment()), load("answers.txt")
    differences = {title: [x for x in difflib.ndiff(theirs.get(title, []), lines) if x[0] in "+-"]
                   for title, lines in ours.items()}
    print(f"{sum(not x for x in differences.values())} of {len(cases)} cases have exactly Slurm's answers")
    return check("differences.txt", differences, args.record)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("--slow", action="store_true", help="also the slow cases")
    parser.add_argument("--slurm", action="store_true", help="also check answers.txt against a real Slurm")
    parser.add_argument("--record", action="store_true", help="write the files instead of checking them")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.inside:
        return print(json.dumps(run_cases(read_cases(True), pathlib.Path.cwd(), os.environ)))
    if not enter_namespace():
        print("SKIPPED: this machine has no network namespaces")
        return SKIPPED
    return try_out(run, args, "coppice-")


sys.exit(main())
