#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Moves GROMACS, aria2c and make, as Debian ships them, between workers that share no files.

Each goes through five drains and stops and a machine that dies, and must give the right result. What is repeated is
counted from the programs' own output, and at the server of the download.
"""

import concurrent.futures
import http.server
import itertools
import random
import re
import shutil
import subprocess
import sys
import threading
import time

import resume_trial
from harness.clocked_cluster import eventually

SECONDS = 75  # About how long each program works.
# The value of --resume-every, in seconds.
PERIOD = 4
PLANNED_LIMIT = 3  # Maximum seconds of work that a planned move may repeat.
UNPLANNED_LIMIT = PERIOD + 3 + 3  # Adds the upload time and the program's own save interval.


class Program:
    """A program under test. In subclasses, `repeated` returns the seconds of work that each move repeated."""

    def __init__(self, trial):
        self.trial, self.home = trial, trial.home
        self.name = None

    def local(self, line):
        """Runs a shell command here instead of in the cluster."""
        return subprocess.run(line, shell=True, cwd=self.home, check=True, capture_output=True, text=True)

    def submit(self):
        self.name = self.trial.ask("run", f"--resume-every={PERIOD}s", *self.words.split())

    def logs(self, attempts):
        return [self.trial.ask("logs", self.name, f"--attempt={i + 1}") for i in range(attempts)]


class Gromacs(Program):
    options = "-nt 1 -reprod -cpt 0.05 -v -stepout 10"
    # The arguments of `coppice run`.
    words = f"--input topol.tpr --resume . --output confout.gro -- gmx mdrun -cpi state.cpt {options}"

    def prepare(self):
        (self.home / "topol.top").write_text('#include "oplsaa.ff/forcefield.itp"\n#include "oplsaa.ff/spce.itp"\n'
                                             "[ system ]\nwater\n[ molecules ]\n")
        (self.home / "grompp.mdp").write_text("dt = 0.002\nnsteps = 1000\ncoulombtype = PME\ntcoupl = nose-hoover\n"
                                              "tc-grps = System\ntau-t = 1\nref-t = 300\ngen-vel = yes\ngen-seed = 1\n")
        self.local("gmx solvate -cs spc216.gro -box 2.3 -o conf.gro -p topol.top && gmx grompp -o short.tpr")
        began = time.monotonic()
        self.local(f"gmx mdrun -s short.tpr -deffnm short {self.options}")
        self.rate = 1000 / (time.monotonic() - began)
        self.local(f"gmx convert-tpr -s short.tpr -nsteps {int(self.rate * SECONDS)} -o topol.tpr")

    def reference(self):
        """Runs the simulation without interruption, for comparison."""
        self.local(f"gmx mdrun -s topol.tpr -deffnm whole {self.options}")

    def is_right(self):
        """Returns whether the result equals that of the uninterrupted run."""
        return (self.home / "confout.gro").read_bytes() == (self.home / "whole.gro").read_bytes()

    def repeated(self, attempts):
        """Returns how many seconds of work each restart repeated."""
        steps = [[int(x) for x in re.findall(r"\rstep (\d+)", text.replace("\n", "\r"))]
                 for text in self.logs(attempts)]
        return [max(a[-1] - b[0], 0) / self.rate for a, b in itertools.pairwise(steps)]


class Download(Program):
    rate = 200_000

    def prepare(self):
        self.data = random.Random(1).randbytes(self.rate * SECONDS)
        self.ranges = []  # The byte range that was sent for each request.
        download = self

        class Slow(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                data = download.data
                first = int(re.match(r"bytes=(\d+)", self.headers.get("Range", "bytes=0"))[1])
                self.send_response(206 if first else 200)
                self.send_header("Content-Range", f"bytes {first}-{len(data) - 1}/{len(data)}")
                self.send_header("Content-Length", len(data) - first)
                self.end_headers()
                download.ranges.append(sent := [first, first])
                while sent[1] < len(data):
                    sent[1] += self.wfile.write(data[sent[1]:sent[1] + download.rate // 10])
                    time.sleep(0.1)

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow)
        server.handle_error = lambda *_: None  # Clients disconnect when their task moves.
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.words = ("--resume blob* --output blob -- aria2c -c --no-conf --no-proxy=127.0.0.1 --auto-save-interval=1 "
                      f"--disk-cache=0 http://127.0.0.1:{server.server_port}/blob")

    def is_right(self):
        return (self.home / "blob").read_bytes() == self.data

    def repeated(self, _):
        # Each attempt first asks for the whole file, to learn its size.
        ranges = [x for i, x in enumerate(self.ranges) if i == 0 or x[0] > 0]
        return [(a[1] - b[0]) / self.rate for a, b in itertools.pairwise(ranges)]


class Make(Program):
    words = "--input src --resume src --output src/sum -- make -C src"

    def prepare(self):
        (self.home / "src").mkdir()
        numbers = range(SECONDS)
        for i in numbers:
            (self.home / f"src/f{i}.c").write_text(f"int f{i}(void) {{ return {i}; }}\n")
        total = "+".join(f"f{i}()" for i in numbers)
        (self.home / "src/main.c").write_text("#include <stdio.h>\n" + "".join(f"int f{i}(void);\n" for i in numbers)
                                              + f'int main() {{ printf("%d", {total}); }}')
        (self.home / "src/Makefile").write_text(
            "sum: $(patsubst %.c,%.o,$(wildcard *.c))\n\t@cc -o $@.new $^ && mv $@.new $@\n"
            "%.o: %.c\n\t@echo compiling $<; cc -c -o $@.new $< && sleep 1 && mv $@.new $@\n")

    def is_right(self):
        return self.local("src/sum").stdout == str(sum(range(SECONDS)))

    def repeated(self, attempts):
        files = [set(re.findall("compiling (.*)", text)) for text in self.logs(attempts)]
        return [len(a & b) for a, b in itertools.pairwise(files)]


def move_all(trial, programs):
    for attempt, move in enumerate(["drain", "stop", "drain", "stop", "drain", "death"], 1):
        node = trial.node_of([trial.running(x.name, attempt) for x in programs][0])
        other = next(x for x in trial.workers if x is not node)
        eventually(lambda x=other: {"name": x.name, "state": "healthy"}.items() <= next(
            y for y in trial.rows("nodes") if y["name"] == x.name).items(), "the other worker", pause=0.2)
        trial.ask("release", other.name)
        time.sleep(2 * PERIOD - 1)
        if move == "drain":
            trial.ask("drain", node.name, "--wait")
        elif move == "stop":
            assert node.stop() == 0
        else:
            node.kill()
            for folder in ("attempts", "tasks", "kept"):
                for x in (trial.top / node.name).glob(f"*/work/*/{folder}"):
                    shutil.rmtree(x)
        for x in programs:
            trial.running(x.name, attempt + 1)
        if move != "drain":
            node.start()


def main():
    with resume_trial.cluster(sys.argv[1]) as trial, concurrent.futures.ThreadPoolExecutor() as pool:
        programs = [Gromacs(trial), Download(trial), Make(trial)]
        for x in programs:
            x.prepare()
        reference = pool.submit(programs[0].reference)
        trial.ask("drain", "w2")
        for x in programs:
            x.submit()
        move_all(trial, programs)
        leaks = pool.submit(resume_trial.check_leaks, trial, 100, 10)
        reference.result()
        for x in programs:
            task = trial.ended(x.name, 5 * SECONDS)
            assert (task["state"], task["attempt"]) == ("SUCCEEDED", 7), task
            trial.ask("get", x.name)
            *planned, unplanned = x.repeated(7)
            print(f"{type(x).__name__}: the result is {'right' if x.is_right() else 'WRONG'}; seconds of work repeated "
                  f"by planned moves: {' '.join(f'{y:.1f}' for y in planned)}; by the dead machine: {unplanned:.1f}, "
                  f"with a period of {PERIOD}", flush=True)
            assert x.is_right() and len(planned) == 5 and max(planned) <= PLANNED_LIMIT and unplanned <= UNPLANNED_LIMIT
        print(leaks.result())


if __name__ == "__main__":
    main()
