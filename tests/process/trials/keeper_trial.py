#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Ends a node in several ways while its commands fork and examine files. The keeper must restart it each time.

The node runs under libfaketime, in a pid namespace whose process ids wrap around before each restart. BINARY is the
program coppice. Exits with 77 if the library faketime is missing, or if this machine has no pid namespaces.
"""

import argparse
import os
import pathlib
import random
import signal
import subprocess
import sys
import time

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.seeds import first_seed

UNSHARE = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"]
# Each command creates the file $0 when it runs. The second leaves a daemon, and orphans that the launcher has to reap.
COMMANDS = [': >"$0"; while test -e /; do :; done',
            'setsid sleep 600 & : >"$0"; while :; do (/bin/true &); sleep 0.01; done']
# After process ids wrap around, Linux does not reuse those below this one.
FIRST_REUSED_PID = 300


def set_next_pid(pid):
    """Affects only the pid namespace of this process."""
    pathlib.Path("/proc/sys/kernel/ns_last_pid").write_text(str(pid - 1))


class Trial:
    """A single node whose processes the checks kill and regenerate."""

    def __init__(self, binary, folder):
        self.folder = folder
        self.ports = clocked_cluster.free_ports()
        self.node = clocked_cluster.Node(binary, folder, "single", next(self.ports), {
            "node.roles": "manager,worker", "worker.slots": 8, "keeper.min_uptime": "1ms"})

    def ask(self, *words, may_fail=False):
        """Runs a coppice command against the node, and returns its output."""
        command = [self.node.binary, words[0], "--connect", self.node.address, "--patience=60s", *words[1:]]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != 0 and not may_fail:
            raise RuntimeError(f"coppice {words[0]}: {done.stderr.strip()}")
        return done.stdout.strip()

    def start_command(self, script):
        """Submits a command, and returns the id of its task once the command runs."""
        marker = self.folder / "runs"
        marker.unlink(missing_ok=True)
        task = self.ask("run", "--attempts=1", "--", "bash", "-c", script, marker)
        eventually(marker.exists, "the start of a command")
        return task

    def kill_child(self, name):
        keeper = self.node.keeper.pid
        for child in pathlib.Path(f"/proc/{keeper}/task/{keeper}/children").read_text().split():
            if pathlib.Path(f"/proc/{child}/comm").read_text().strip() == name:
                return os.kill(int(child), signal.SIGKILL)
        raise RuntimeError(f"the keeper has no child {name}")

    def kill_launcher(self):
        self.kill_child("coppice-launch")

    def kill_node(self):
        self.kill_child("coppice-node")

    def regenerate(self):
        self.ask("regenerate", self.node.name)

    def restart(self, end_node):
        """Ends the node by calling *end_node*, and returns the seconds until the next incarnation was ready."""
        tasks = [self.start_command(x) for x in COMMANDS]
        starts = self.node.log().count("node is ready")
        set_next_pid(int(pathlib.Path("/proc/sys/kernel/pid_max").read_text()) - random.randint(1, 20))
        begin = time.monotonic()
        end_node()
        eventually(lambda: self.node.log().count("node is ready") > starts, f"the restart after {end_node.__name__}")
        seconds = time.monotonic() - begin
        self.ask("cancel", *tasks, may_fail=True)  # The tasks may have ended with the launcher.
        return seconds


def run(args, folder):
    random.seed(first_seed())
    trial = Trial(args.binary, folder)
    set_next_pid(FIRST_REUSED_PID)
    trial.node.set_clock(0)
    trial.node.start()
    ways = [trial.kill_launcher, trial.regenerate, trial.kill_launcher, trial.kill_node]
    seconds = [trial.restart(ways[i % len(ways)]) for i in range(args.restarts)]
    code = trial.node.stop()
    timeouts = [x for x in trial.node.log().splitlines() if "[keeper] waiting for" in x or "does not stop" in x]
    summary = f"{len(seconds)} restarts, the slowest in {max(seconds):.1f} s; the keeper ended with exit code {code}"
    print(*timeouts, summary, sep="\n")
    return code == 0 and not timeouts


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--restarts", type=int, default=1_000)
    args = parser.parse_args()
    if os.getpid() != 1:
        probe = [*UNSHARE, "sh", "-c", "echo 1 >/proc/sys/kernel/ns_last_pid"]
        if subprocess.run(probe, check=False).returncode != 0:
            print("SKIPPED: this machine has no pid namespaces")
            return clocked_cluster.SKIPPED
        os.execvp("unshare", [*UNSHARE, sys.executable, *sys.argv])
    return clocked_cluster.try_out(run, args, "coppice-keeper-")


if __name__ == "__main__":
    sys.exit(main())
