# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A cluster of managers with stored tasks and files, for the trials of disk faults and others."""

import contextlib
import itertools
import json
import pathlib
import random
import shutil
import subprocess
import tempfile

from harness.clocked_cluster import Node, eventually, free_ports
from harness.patience import with_patience

# The managers store BLOB as a chunk file, and SMALL in their tables.
BLOB = random.Random(0).randbytes(600_000)
# The content of the small output file.
SMALL = random.Random(1).randbytes(60_000)


def has_small_chunk(file):
    return SMALL in file.read_bytes()


class Cluster:
    """Managers that are also workers and gateways. `tasks` maps the id of each acknowledged task to its name."""

    def __init__(self, binary, folder, names, settings):
        self.binary, self.folder = binary, folder
        self.ports = free_ports()
        places = {name: next(self.ports) for name in names}
        common = {"node.roles": "manager,worker,gateway", "keepalive.interval": "300ms",
                  "raft.election_timeout": "400ms", "raft.trailing_entries": 16, **settings}
        if len(names) > 1:
            common["cluster.managers"] = ",".join(f"{name}=127.0.0.1:{port}" for name, port in places.items())
        self.nodes = [Node(binary, folder, name, port, common | {"http.listen": f"127.0.0.1:{next(self.ports)}"})
                      for name, port in places.items()]
        for node in self.nodes:
            node.fakes_time = False
        self.workers = []
        self.tasks = {}
        self.numbers = itertools.count(1000)
        self.with_file = None

    def start(self):
        for node in self.nodes:
            node.start()
        eventually(lambda: self.run("shards").returncode == 0, "the managers")

    def run(self, *words, at=None, text=None):
        addresses = ",".join(x.address for x in at or self.nodes)
        return subprocess.run([self.binary, words[0], f"--connect={addresses}", *map(str, words[1:])], input=text,
                              cwd=self.folder, capture_output=True, text=True, timeout=120, check=False)

    def ask(self, *words, **more):
        """Runs a coppice command that must succeed, and returns its output."""
        done = self.run(*with_patience(words), **more)
        assert done.returncode == 0, done
        return done.stdout

    def rows(self, *words, **more):
        return [json.loads(line) for line in self.run(*words, "--json", **more).stdout.splitlines()]

    def submit(self, count=1, at=None):
        names = [f"pay-{next(self.numbers)}" for _ in range(count)]
        specs = ({"kind": "exec", "name": x, "idempotencyKey": x, "exec": {"argv": ["echo", x]}, "delay": "100h"}
                 for x in names)
        ids = self.ask("submit", "--patience=30s", "-", at=at, text="\n".join(map(json.dumps, specs))).split()
        self.tasks.update(zip(ids, names, strict=True))

    def fill(self):
        """Submits 300 delayed tasks, and runs one that stores BLOB and SMALL as outputs."""
        self.submit(300)
        (self.folder / "blob").write_bytes(BLOB)
        (self.folder / "small").write_bytes(SMALL)
        self.with_file = self.ask("run", "--wait", "--input=blob", "--input=small", "--output=copy", "--output=small",
                                  "--", "cp", "blob", "copy").strip()

    def has_file(self):
        """Returns whether the outputs that `fill` stored can be fetched, and checks their contents."""
        shutil.rmtree(self.folder / "got", ignore_errors=True)
        if self.run("get", self.with_file, "--to=got", "--patience=15s").returncode != 0:
            return False
        assert (self.folder / "got/copy").read_bytes() == BLOB, "the file has changed"
        assert (self.folder / "got/small").read_bytes() == SMALL, "the small file has changed"
        return True

    def tasks_of(self, node):
        """Returns the tasks in a manager's own tables, if it answers. Checks that each was submitted."""
        found = {x["id"]: x["name"] for x in self.rows("tasks", "--all", "--stale", "--patience=200ms", at=[node])
                 if "name" in x}
        assert found.items() <= self.tasks.items(), found.items() - self.tasks.items()
        return found

    def leader(self, group="shard-0"):
        def find_leader():
            names = [x.split()[1] for x in self.run("shards").stdout.splitlines() if x.startswith(f"{group} ")]
            return next((x for x in self.nodes if [x.name] == names), None)
        return eventually(find_leader, f"a leader of {group}")

    def regenerations(self):
        return [x for x in self.rows("regenerations") if x.get("cause") == "DAMAGE"]

    def is_whole(self):
        """Returns whether the cluster is healthy, no repair is in progress, and all managers have all tasks."""
        return (self.run("status", "--check").returncode == 0 and all("outcome" in x for x in self.regenerations())
                and not any(self.folder.glob("*/damaged*")) and all(self.tasks_of(x) == self.tasks for x in self.nodes))

    def await_success(self, task):
        eventually(lambda: any(x["state"] == "SUCCEEDED" for x in self.rows("task", task)), f"the end of {task}",
                   pause=0.1)

    def says(self, text):
        """Waits until `coppice status` prints *text*."""
        eventually(lambda: text in " ".join(self.run("status").stdout.split()), f"status with '{text}'", pause=0.2)

    def check(self, path):
        """Runs `coppice check` on the path."""
        return subprocess.run([self.binary, "check", path], capture_output=True, text=True, check=False)

    def stop(self):
        alive = [x for x in self.nodes if x.keeper]
        for node in alive:
            node.keeper.terminate()
        return [x.stop() for x in alive]

    def kill(self):
        for node in self.nodes + self.workers:
            node.kill()


@contextlib.contextmanager
def cluster(binary, names="abc", **settings):
    """Yields a cluster that is not started yet. Its folder is kept after a failure."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="coppice-disks-"))
    made = Cluster(str(pathlib.Path(binary).resolve()), folder, names, settings)
    try:
        yield made
    except BaseException:
        print(f"logs and data are in {folder}")
        raise
    finally:
        made.kill()
    shutil.rmtree(folder)
