#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Replaces all three managers twice beside running tasks, and waits only for `coppice status --check`.

The first round wipes each manager. The second adds a new one and removes an old one at once. In the end, all managers
are down for longer than a minute, which a waiting client must outlast.
"""

import argparse
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import time

from harness import clocked_cluster
from harness.clocked_cluster import Node, eventually

FILE_MIB = 50


class Replacement:
    def __init__(self, binary, folder):
        self.binary, self.top = binary, folder
        self.cluster = clocked_cluster.Cluster(binary, folder)
        self.ask, self.managers, self.sums = self.cluster.ask, self.cluster.managers, {}
        for node in self.cluster.nodes:
            node.fakes_time = False

    def command(self, *words):
        return [self.binary, *words, "--connect", ",".join(x.address for x in reversed(self.managers))]

    def await_check(self, what):
        began = time.monotonic()
        eventually(lambda: subprocess.run(self.command("status", "--check"), capture_output=True).returncode == 0, what)
        print(f"{what}: the check passes after {time.monotonic() - began:.1f} s", flush=True)

    def store_file(self):
        data = os.urandom(FILE_MIB << 20)
        (self.top / "data").write_bytes(data)
        (self.top / "sum.sh").write_text("sha256sum <data")
        task = self.ask("run", "--paused", f"--input={self.top}/data", f"--script={self.top}/sum.sh").strip()
        self.sums[task] = hashlib.sha256(data).hexdigest()

    def wipe(self, node):
        node.kill()
        shutil.rmtree(self.top / node.name)

    def exchange(self, name):
        port = next(self.cluster.ports)
        listed = ",".join([*(f"{x.name}={x.address}" for x in self.managers), f"{name}=127.0.0.1:{port}"])
        new = Node(self.binary, self.top, name, port, {"node.roles": "manager", "cluster.managers": listed})
        new.fakes_time = False
        self.cluster.nodes.append(new)
        old = self.managers.pop(0)
        self.managers.append(new)
        self.ask("manager", "add", f"{name}={new.address}")
        self.ask("manager", "remove", old.name)
        time.sleep(3)
        assert f"manager {old.name} was removed, but still votes" in self.ask("status")
        new.start()
        self.await_check(f"{name} replaces {old.name}")
        self.wipe(old)
        eventually(lambda: subprocess.run(self.command("forget", old.name), capture_output=True).returncode == 0,
                   f"that {old.name} is forgotten", pause=0.5)

    def run(self):
        self.cluster.start()
        self.await_check("start")
        (self.top / "long.sh").write_text(f"echo >>{self.top}/starts; until [ -e {self.top}/end ]; do sleep 1; done")
        job = self.ask("run", "--split=8", f"--script={self.top}/long.sh").strip()
        for _ in range(3):
            self.store_file()
        for node in self.managers:
            self.wipe(node)
            node.start()
            self.await_check(f"{node.name} is wiped")
        for name in "def":
            self.store_file()
            self.exchange(name)
        with subprocess.Popen(self.command("watch", job), stdout=subprocess.PIPE, text=True) as watch:
            time.sleep(3)
            for node in self.managers:
                node.kill()
            time.sleep(70)
            for node in self.managers:
                node.start()
            (self.top / "end").touch()
            assert watch.communicate()[0].count("reconnecting") == 1 and watch.returncode == 0
        self.ask("resume", *self.sums)
        self.ask("watch", *self.sums)
        assert all(self.ask("logs", task).split()[0] == digest for task, digest in self.sums.items())
        assert (self.top / "starts").read_text() == 8 * "\n"
        print(f"{len(self.sums)} files of {FILE_MIB} MiB are whole, each of 8 commands has started once, "
              "and 'coppice watch' has outlasted 70 s without managers")


def run(args, folder):
    trial = Replacement(args.binary, folder)
    try:
        trial.run()
    finally:
        trial.cluster.kill()
    return True


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-replacement-"))
