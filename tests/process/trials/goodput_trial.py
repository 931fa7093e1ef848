#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Counts the work that is done twice while cables are pulled, leaders killed and nodes regenerated.

Commands take a step each second and write it into a ledger; half of them save checkpoints. The parts run side by side:

  full       all slots are taken: steps needed / steps run must be 0.99 or more
  impatient  the same with lease.patience = 0s
  spare      a fourth worker has room: each attempt that is given up must have had its time
  deaths     two machines die for good: each task must still end once
  untidy     programs with --resume that save seldom, go through drains, preemptions, restarts of workers and a
             shutdown of everything: each output must be complete, and the goodput 0.99 or more
"""

import argparse
import collections
import concurrent.futures
import itertools
import json
import pathlib
import random
import sys
import time

from harness import clocked_cluster, switched_cluster
from harness.clocked_cluster import eventually
from harness.seeds import first_seed

PARTS = ["full", "impatient", "spare", "deaths", "untidy"]
SLOTS = 4
COMMAND = """#!/bin/sh
step=$(cat "${COPPICE_CHECKPOINT:-/dev/null}")
note() { echo "$1 $COPPICE_ATTEMPT $(date +%s.%N)" >>"$LEDGERS/$COPPICE_TASK_ID"; }
note start
while [ "${step:=0}" -lt "$STEPS" ]; do
  sleep 1; step=$((step + 1)); note step
  [ "$SAVE_AFTER" -gt 0 ] && [ $((step % SAVE_AFTER)) = 0 ] || continue
  echo $step >new; mv new state; echo "checkpoint state" >&"$COPPICE_PROGRESS_FD"; note save
done
note end
"""

# This program dies on SIGTERM without saving, and its helper process ignores that signal. It appends to its output, so
# repeated steps appear there twice.
UNTIDY = """#!/bin/sh
(trap '' TERM INT; while sleep 1; do date; done >monitor.log) &
step=$(cat state 2>/dev/null)
while [ "${step:=0}" -lt "$STEPS" ]; do
  sleep 1; step=$((step + 1)); echo "step $COPPICE_ATTEMPT $(date +%s.%N)" >>"$LEDGERS/$COPPICE_TASK_ID"
  echo $step >>trajectory; mkdir -p frames; echo $step >frames/$step
  [ $((step % SAVE_AFTER)) != 0 ] || { echo $step >new; mv new state; }
done
kill -9 $!
"""

# One line of the ledger in which a command logs what it does.
Line = collections.namedtuple("Line", "what attempt time")
# A network partition: its start, the isolated nodes, and the number of elections during it.
Cut = collections.namedtuple("Cut", "time names elections")


class Part:
    """One scenario of the trial, with its own cluster."""

    def __init__(self, args, folder, name):
        self.args, self.name, self.folder = args, name, folder / name
        (self.folder / "ledgers").mkdir(parents=True)
        self.rng = random.Random(args.seed)
        settings = {"worker.slots": SLOTS, "lease.duration": f"{args.lease}s"}
        if name == "impatient":
            settings["lease.patience"] = "0s"
        self.cluster = switched_cluster.Cluster(args.binary, self.folder, PARTS.index(name),
                                                4 if name == "spare" else 3, settings)
        self.steps = args.seconds // 4 if name == "deaths" else args.seconds
        self.ids = []
        self.first_submitted_at = None
        self.cuts = []
        self.faults = collections.Counter()

    def ask(self, *words):
        return self.cluster.ask(*words)

    def tasks(self):
        return [json.loads(line) for line in self.ask("task", "--json", *self.ids).splitlines()]

    def ledger(self, task):
        """Returns the lines that the task's command has logged."""
        lines = (self.folder / "ledgers" / task["id"]).read_text().splitlines()
        return [Line(what, int(attempt), float(at)) for what, attempt, at in map(str.split, lines)]

    def await_nodes(self):
        running = sum(bool(x.keeper) for x in self.cluster.nodes)
        eventually(lambda: self.ask("nodes").count(" healthy ") == running, "all nodes", pause=0.5)

    def begin(self):
        """Starts the nodes and the commands."""
        for node in self.cluster.nodes[:6]:
            node.start()
        self.await_nodes()
        script = self.folder / "command"
        script.write_text(COMMAND)
        self.first_submitted_at = time.monotonic()
        for i in range(3 * SLOTS):
            self.ids.append(self.ask("run", "--attempts=100", "--max-backoff=1s", f"--script={script}",
                                     f"--env=LEDGERS={self.folder}/ledgers", f"--env=STEPS={self.steps}",
                                     f"--env=SAVE_AFTER={i % 2 * max(2, self.steps // 20)}").strip())
        eventually(lambda: all(x["state"] == "RUNNING" for x in self.tasks()), "all commands", pause=0.2)
        for node in self.cluster.nodes[6:]:
            node.start()

    def count_elections(self):
        return sum(x.log().count(" is led by this manager") for x in self.cluster.managers)

    def cut(self, nodes, seconds):
        """Disconnects the nodes from the network for `seconds`, and records the elections that follow."""
        before, began = self.count_elections(), time.time()
        self.cluster.unplug(nodes)
        time.sleep(seconds)
        self.cluster.plug(nodes)
        self.cuts.append(Cut(began, {x.name for x in nodes}, self.count_elections() - before))

    def inject_faults(self):
        """Injects faults until just before the first command ends, because a free slot would cause give-ups."""
        end = self.first_submitted_at + 0.85 * self.steps - 5
        min_cut, max_cut = self.args.cuts
        kinds = ["cuts of a worker", "kills of a leader", "cuts of all managers", "regenerations"]
        for number, kind in enumerate(itertools.cycle(kinds)):
            self.await_nodes()
            left = end - time.monotonic()
            if left < min_cut:
                return
            seconds = min(left, max_cut if number == 0 else self.rng.uniform(min_cut, max_cut / 2))
            if kind == "cuts of a worker":
                self.cut([self.rng.choice(self.cluster.workers[:3])], seconds)
            elif kind == "cuts of all managers":
                self.cut(self.cluster.managers, seconds)
            elif kind == "regenerations":
                self.ask("regenerate", self.rng.choice(self.cluster.nodes).name, "--wait")
            else:
                leader = self.cluster.leader()[0]
                leader.kill()
                leader.start()
            self.faults[kind] += 1

    def kill_machines(self):
        for node in self.cluster.workers[:2]:
            time.sleep(self.steps / 4)
            self.cluster.unplug([node])
            node.kill()
            self.faults["deaths of a machine"] += 1

    def check_give_up(self, task, attempt, following):
        """Checks that a cut-off attempt was awaited for a tenth of its unsaved work, and then retried at once."""
        ended = int(attempt["endedMs"]) / 1000
        cut = max(x for x in self.cuts if x.time < ended and x.names & {attempt["node"], "a"})
        safe = max(x.time for x in self.ledger(task)
                   if x.attempt == attempt["number"] and x.what in ("start", "save") and x.time < cut.time)
        due, took = max(self.args.lease, (cut.time - safe) / 10), ended - cut.time
        # The attempt's last report may be a second older than the cut.
        assert took >= due - 1.5, f"given up after {took:.1f} s instead of {due:.1f} s: {task}"
        # During the first cut, a slot is free from the start. Each new leader grants a full lease.
        latest = due + 3 + cut.elections * (self.args.lease + 3)
        assert cut != self.cuts[0] or took <= latest, f"given up late, after {took:.1f} s: {task}"
        assert int(following["startedMs"]) / 1000 - ended < 3, f"given up without room: {task}"

    def check_results(self):
        tasks = self.tasks()
        lost = [(x, a, b) for x in tasks for a, b in itertools.pairwise(x["attempts"])]
        run = sum(line.what == "step" for x in tasks for line in self.ledger(x))
        goodput = len(tasks) * self.steps / run
        assert all(x["state"] == "SUCCEEDED" for x in tasks), tasks
        assert self.name not in ("full", "untidy") or goodput >= 0.99, f"goodput {goodput:.3f}: {tasks}"
        assert self.name == "full" or lost, "no attempt was lost, so this part shows nothing"
        if self.name == "spare":
            for task, attempt, following in lost:
                self.check_give_up(task, attempt, following)
        if self.name == "deaths":
            assert all([line.what for line in self.ledger(x)].count("end") == 1 for x in tasks), tasks
        faults = ", ".join(f"{n} {what}" for what, n in self.faults.items())
        return (f"{self.name}: {len(tasks) * self.steps} steps needed / {run} run = {goodput:.3f}; "
                f"{len(lost)} attempts ended early; {faults}")

    def run(self):
        try:
            self.begin()
            (self.kill_machines if self.name == "deaths" else self.inject_faults)()
            eventually(lambda: all(x["state"] not in ("WAITING", "LEASED", "RUNNING") for x in self.tasks()),
                       "the end of all tasks", 4 * self.steps + 60, 1)
            return self.check_results()
        finally:
            self.cluster.kill()


class UntidyPart(Part):
    """Only a drain waits for the next restart file. Other faults cost each affected task half a save interval."""

    def __init__(self, args, folder, name):
        super().__init__(args, folder, name)
        self.steps = args.seconds * 5

    def begin(self):
        for node in self.cluster.nodes:
            node.start()
        self.await_nodes()
        script = self.folder / "command"
        script.write_text(UNTIDY)
        (self.folder / "urgent").write_text("sleep 2\n")
        for i in range(3 * SLOTS):
            self.ids.append(self.ask(
                "run", f"--script={script}", "--resume=state", "--output=frames", "--output=trajectory",
                "--exclude=monitor.log",
                "--preemptible", f"--env=LEDGERS={self.folder}/ledgers", f"--env=STEPS={self.steps}",
                f"--env=SAVE_AFTER={6 + i % 3 * 3}").strip())

    def inject_faults(self):
        kinds = ["drains"] * 8 + ["preemptions"] * 3 + ["restarts of a worker"] * 2 + ["shutdowns of everything"]
        self.rng.shuffle(kinds)
        for kind in kinds:
            time.sleep(self.rng.uniform(0.3, 1) * self.steps / len(kinds))
            self.await_nodes()
            worker = self.rng.choice(self.cluster.workers)
            if kind == "drains":
                self.ask("drain", worker.name, "--wait")
                self.ask("release", worker.name)
            elif kind == "preemptions":
                self.ask("run", "--wait", "--priority=9", f"--script={self.folder}/urgent")
            else:
                nodes = [worker] if kind == "restarts of a worker" else self.cluster.nodes
                for node in nodes:
                    node.keeper.terminate()
                for node in nodes:
                    node.forget()
                for node in nodes:
                    node.start()
            self.faults[kind] += 1

    def check_results(self):
        expected = {str(x + 1) for x in range(self.steps)}
        for task in self.tasks():
            assert "warning" not in task, task
            got = self.folder / "got" / task["id"]
            self.ask("get", task["id"], f"--to={got}")
            assert {x.name for x in (got / "frames").iterdir() if x.read_text() == f"{x.name}\n"} == expected, task
            assert set((got / "trajectory").read_text().split()) == expected, task
        return super().check_results()


def run(args, folder):
    with concurrent.futures.ThreadPoolExecutor(len(PARTS)) as pool:
        parts = [pool.submit((UntidyPart if x == "untidy" else Part)(args, folder, x).run) for x in args.parts]
        for part in sorted(parts, key=lambda x: x.exception() is not None):  # Failures last.
            print(part.result(), flush=True)
    return True


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--seconds", type=int, default=360, help="how long a command works")
    parser.add_argument("--cuts", type=int, nargs=2, default=[15, 120], help="the shortest and the longest, in seconds")
    parser.add_argument("--lease", type=int, default=10)
    parser.add_argument("--seed", type=int, default=first_seed())
    arguments = parser.parse_args()
    switched_cluster.enter_own_network()
    sys.exit(clocked_cluster.try_out(run, arguments, "coppice-goodput-"))
