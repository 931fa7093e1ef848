#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs commands on three workers through regenerations, kills of node processes and a change of the program.

Each must start once, and lose no line. Then launchers and keepers are killed: no process may be left, and the tasks
must run again. BINARY is the program coppice. Exits with 77 if the library faketime is missing.
"""

import argparse
import collections
import hashlib
import json
import lzma
import os
import pathlib
import random
import re
import shutil
import signal
import sys
import time

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.seeds import first_seed

# Prints numbered lines until the file `go` exists, and records its start and end in the file `ledger`.
WRITER = """echo "start $COPPICE_TASK_ID" >>ledger; i=0
until [ -e go ]; do i=$((i + 1)); echo $i; echo "progress 1 line $i" >&3; sleep 0.3; done
echo "result $i" >&3; echo "end $COPPICE_TASK_ID" >>ledger"""

# Ignores SIGTERM and starts a daemon. Only its third attempt ends by itself.
STUBBORN = """trap '' TERM; setsid sleep 1000 &
echo $$ $! >"pids.$COPPICE_TASK_ID.$COPPICE_ATTEMPT"
[ "$COPPICE_ATTEMPT" -lt 3 ] && wait; kill -9 $!"""


def child_of(node, name):
    pid = node.keeper.pid
    for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        if state_of(child).startswith(f"({name}) ") and is_alive(child):
            return int(child)
    return None


def state_of(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().split(" ", 1)[1]
    except OSError:
        return "(gone) Z"


def is_alive(pid):
    return state_of(pid).rpartition(") ")[2][0] != "Z"


def require(condition, what):
    if not condition:
        raise RuntimeError(what)


class Trial:
    """A cluster whose node processes are restarted while commands run."""

    def __init__(self, args, folder):
        self.args, self.folder = args, folder
        self.rng = random.Random(args.seed)
        self.program = folder / "coppice"
        shutil.copy(args.binary, self.program)
        self.cluster = clocked_cluster.Cluster(self.program, folder, workers=3, settings={"keepalive.limit": "10s"})
        for node in self.cluster.nodes:
            node.fakes_time = False
        for node in self.cluster.workers:
            node.conf.write_text(node.conf.read_text().replace("slots = 16", f"slots = {args.commands // 3 + 2}"))
        for node in self.cluster.managers:
            node.conf.write_text(node.conf.read_text() + "cluster.shards = 2\nlease.duration = 15s\n")

    def run(self, product, script, *more):
        file = self.folder / "script"
        file.write_text(f"#!/bin/sh\n{script}\n")
        return self.cluster.ask("run", f"--product={product}", f"--folder={self.folder}", f"--script={file}",
                                *more).strip()

    def tasks(self, ids):
        return [json.loads(line) for line in self.cluster.ask("task", "--json", *ids).splitlines()]

    def await_all(self, ids, state, patience=clocked_cluster.PATIENCE):
        eventually(lambda: all(x["state"] == state for x in self.tasks(ids)), f"all tasks {state}", patience, 0.2)

    def kill_node(self, node, times=1):
        """Kills the node's process *times* times. A second kill hits the next incarnation during adoption."""
        for _ in range(times):
            pid = eventually(lambda: child_of(node, "coppice-node"), "a node process", pause=0.002)
            time.sleep(self.rng.random() / 20)
            os.kill(pid, signal.SIGKILL)
            eventually(lambda: not is_alive(pid), "the end of the node", pause=0.002)
        successor = eventually(lambda: child_of(node, "coppice-node"), "the next node process")
        eventually(lambda: re.search(rf"as process {successor}\b.*node is ready", node.log(), re.S),
                   "the next incarnation")
        time.sleep(0.6)  # Three quick crashes in a row would end the commands.

    def regenerate(self, node):
        eventually(lambda: self.cluster.ask("nodes").count(" healthy ") == 6, "all nodes")
        self.cluster.ask("regenerate", node.name, "--wait")

    def replace_program(self):
        shutil.copy(self.args.binary, self.folder / "next")
        (self.folder / "next").rename(self.program)
        for node in self.cluster.workers:
            launcher = child_of(node, "coppice-launch")
            self.regenerate(node)
            eventually(lambda: os.path.samefile(f"/proc/{launcher}/exe", self.program), "the launcher's new program")

    def restart_often(self, xz):
        """Regenerates and kills node processes at random, and replaces the program once."""
        counts = collections.Counter()
        for number in range(self.args.restarts):
            if number == self.args.restarts // 3:
                self.replace_program()
            if self.rng.random() < 0.2:
                self.kill_node(self.cluster.leader()[0])
                counts["kills of a leader"] += 1
            node = self.cluster.workers[number % 3]
            if self.rng.random() < 0.5:
                self.regenerate(node)
                counts["regenerations"] += 1
            else:
                times = self.rng.choice([1, 1, 2])
                self.kill_node(node, times)
                counts["kills of a worker's process"] += times
            task = self.tasks([xz])[0]
            if task["state"] == "RUNNING" and task["node"] == node.name:
                counts["restarts of the node of xz while it ran"] += 1
        print(", ".join(f"{n} {what}" for what, n in sorted(counts.items())) + "; the program changed once")

    def check_adoption(self):
        data = b"".join(self.rng.randbytes(1 << 19).hex().encode() for _ in range(self.args.megabytes))
        (self.folder / "large").write_bytes(data)
        # Each worker needs a command, because an idle launcher does not outlive its node.
        pins = [f"--node={x.name}" for x in self.cluster.workers]
        ids = [self.run(f"p{i % 4}", WRITER, *pins[i:i + 1]) for i in range(self.args.commands)]
        xz = self.run("p0", "{ cat large; until [ -e go ]; do sleep 0.3; done; } | xz -T1 >large.xz")
        self.await_all([*ids, xz], "RUNNING")
        self.restart_often(xz)
        # Let the commands end while no node process runs.
        for node in self.cluster.workers:
            node.keeper.send_signal(signal.SIGSTOP)
            os.kill(child_of(node, "coppice-node"), signal.SIGKILL)
        (self.folder / "go").touch()
        ledger = self.folder / "ledger"
        eventually(lambda: ledger.read_text().count("end") == len(ids), "all ends")
        for node in self.cluster.workers:
            node.keeper.send_signal(signal.SIGCONT)
        self.await_all([*ids, xz], "SUCCEEDED", 900)
        require(sorted(ledger.read_text().splitlines()) == sorted(f"{w} {x}" for x in ids for w in ("start", "end")),
                "the ledger has other lines than a start and an end for each")
        require(all(len(x["attempts"]) == 1 for x in self.tasks([*ids, xz])), "a task has a second attempt")
        lines = sum(map(self.check_output, self.tasks(ids)))
        unpacked = lzma.decompress((self.folder / "large.xz").read_bytes())
        require(hashlib.sha256(unpacked).digest() == hashlib.sha256(data).digest(), "xz has written something else")
        print(f"{len(ids)} commands started once, and ended while no node was there; all {lines} lines of output, "
              f"their results and their last progress are there")
        print(f"xz of {self.args.megabytes} MiB has the right checksum")

    def check_output(self, task):
        count = int(task["result"])
        require(self.cluster.ask("logs", task["id"]).split() == [str(i + 1) for i in range(count)], "lines are lost")
        require(task["attempts"][0]["progress"]["message"] == f"line {count}", "the last progress is lost")
        return count

    def check_deaths(self):
        """Checks that commands die with their launcher or their keeper."""
        ids = [self.run("p0", STUBBORN, "--attempts=3", "--backoff=100ms", f"--node={node.name}")
               for node in self.cluster.workers]
        for attempt in 1, 2:
            files = [self.folder / f"pids.{x}.{attempt}" for x in ids]
            eventually(lambda: all(x.exists() and x.read_text() for x in files), f"attempt {attempt}")
            for node in self.cluster.workers:
                os.kill(child_of(node, "coppice-launch") if attempt == 1 else node.keeper.pid, signal.SIGKILL)
            pids = [pid for x in files for pid in x.read_text().split()]
            eventually(lambda: not any(map(is_alive, pids)), "the end of all processes")
        for node in self.cluster.workers:
            node.forget()
            node.start()
        self.await_all(ids, "SUCCEEDED")
        print("kills of launchers and of keepers left no process, and the tasks ran again")


def run(args, folder):
    trial = Trial(args, folder)
    faults = []
    try:
        trial.cluster.start()
        eventually(lambda: trial.cluster.ask("nodes").count(" healthy ") == 6, "all nodes")
        trial.check_adoption()
        trial.check_deaths()
        faults += trial.cluster.stop()
    except (RuntimeError, TimeoutError) as why:
        faults.append(str(why))
    finally:
        trial.cluster.kill()
    print(*faults or ["OK"], sep="\n")
    return not faults


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--commands", type=int, default=50)
    parser.add_argument("--restarts", type=int, default=100)
    parser.add_argument("--megabytes", type=int, default=150, help="size of the file for xz")
    parser.add_argument("--seed", type=int, default=first_seed())
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-adoption-"))
