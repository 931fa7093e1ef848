#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Upgrades a cluster node by node, as docs/operating/upgrades.md describes, while tasks are submitted.

BINARY is the program coppice. The new version is a copy of it with another version number. Exits with 77 if the
library faketime is missing.
"""

import argparse
import re
import shutil
import subprocess
import sys
import threading

from harness import clocked_cluster
from harness.clocked_cluster import eventually


class Load:
    """Submits tasks one after another, and expects an id for each."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.ids, self.faults = [], []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        addresses = ",".join(node.address for node in self.cluster.managers)
        while not self.over.wait(0.25):
            done = subprocess.run([self.cluster.binary, "run", "--product=load", f"--connect={addresses}",
                                   "--patience=30s", "--", "true"],
                                  capture_output=True, text=True, timeout=120, check=False)
            (self.ids if done.returncode == 0 else self.faults).append(done.stdout.strip() or done.stderr)

    def end(self):
        self.over.set()
        self.thread.join()


class Trial:
    def __init__(self, given, folder):
        self.program = folder / "coppice"
        shutil.copy(given.binary, self.program)
        self.cluster = clocked_cluster.Cluster(self.program, folder, workers=1, settings={"keepalive.limit": "10s"})
        self.worker = self.cluster.workers[0]
        self.old = self.version()

    def version(self):
        said = subprocess.run([self.program, "--version"], capture_output=True, text=True, check=True).stdout
        return said.split()[1]

    def replace_program(self):
        """Replaces the program as a package does: running processes keep the old file."""
        first, _, last = self.old.rpartition(".")
        new = f"{first}.{(int(last) + 1) % 10}"
        data = self.program.read_bytes().replace(self.old.encode() + b"\0", new.encode() + b"\0")
        data = data.replace(f"coppice {self.old}".encode(), f"coppice {new}".encode())
        draft = self.program.with_suffix(".new")
        draft.write_bytes(data)
        draft.chmod(0o755)
        draft.rename(self.program)
        if self.version() != new:
            raise RuntimeError("the copy does not call itself another version")
        return new

    def configure(self, slots, others=""):
        text = re.sub(r"worker.slots = .*", f"worker.slots = {slots}", self.conf)
        if others:
            text = re.sub(others.split()[0] + " = .*", others, text)
        self.worker.conf.write_text(text)

    def check(self):
        for node in self.cluster.nodes:
            node.fakes_time = False
        self.cluster.start()
        self.conf = self.worker.conf.read_text()
        eventually(lambda: self.cluster.ask("nodes").count("healthy") == 4, "all nodes")
        load = Load(self.cluster)
        try:
            new = self.replace_program()
            self.configure(8)
            said = self.cluster.ask("regenerate", "worker-1", "--wait")
            expect(f"took version {new} (was {self.old}), slots 8 (was 16)", said)
            expect("took worker.slots = 8 (was 16)", self.worker.log())
            for manager in self.cluster.managers:
                expect(f"version {new} (was {self.old})", self.cluster.ask("regenerate", manager.name, "--wait"))
            self.check_mistake()
            eventually(lambda: len(load.ids) >= 10 or load.faults, "ten tasks")
        finally:
            load.end()
        if load.faults:
            raise RuntimeError(f"{len(load.ids)} tasks were taken; others: {load.faults[:3]}")
        eventually(lambda: all("succeeded" in x for x in self.cluster.ask("tasks", "--product=load", "--all").splitlines()[1:]),
                   "the end of all tasks")

    def check_mistake(self):
        """Checks that a node continues unchanged if its new configuration is invalid."""
        for mistake, reason in [(("many",), "worker.slots: 'many'"),
                                ((8, "data.dir = /nonesuch/elsewhere"), "data.dir: cannot change while the node runs"),
                                ((8, f"node.listen = {self.cluster.managers[0].address}"), "node.listen")]:
            self.configure(*mistake)
            expect(reason, self.refused())
            eventually(lambda: reason in self.status("former program"), "status says it, too")
        self.configure(4)
        expect("slots 4 (was 8)", self.cluster.ask("regenerate", "worker-1", "--wait"))
        eventually(lambda: not self.status("former program"), "the mistake is forgotten")

    def refused(self):
        done = subprocess.run([self.cluster.binary, "regenerate", "worker-1", "--wait", "--patience=60s", "--connect",
                               self.cluster.managers[0].address], capture_output=True, text=True, timeout=120, check=False)
        return done.stdout if done.returncode == 1 else f"exit code {done.returncode}: {done.stdout}{done.stderr}"

    def status(self, text):
        said = " ".join(self.cluster.ask("status").split())
        return said if text in said else ""


def expect(text, said):
    if text not in said:
        raise RuntimeError(f"no {text!r} in {said!r}")


def run(given, folder):
    trial = Trial(given, folder)
    faults = []
    try:
        trial.check()
    except (RuntimeError, TimeoutError) as why:
        faults.append(str(why))
    faults += trial.cluster.stop()
    print(*faults or ["all nodes took the new version, and nobody noticed"], sep="\n")
    return not faults


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-renewal-"))
