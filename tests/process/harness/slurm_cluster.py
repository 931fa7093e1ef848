# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A cluster whose only worker is called n1, and a shell that finds Slurm's commands for it."""

import json
import os
import subprocess

from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster

WORKER = {"worker.slots": 8, "worker.ram": "16000MiB", "worker.gpus": "0,1", "worker.labels": "gpu=a100,fast=yes"}


class SlurmCluster(SecureCluster):
    """A cluster without TLS, for trials of the Slurm commands."""

    def __init__(self, binary, folder, port, managers="a", worker=WORKER):
        super().__init__(binary, folder, port, managers, node_insecure="yes", node_roles="manager",
                         task_term_grace="5s", raft_election_timeout="500ms")
        self.worker = self.add_worker("n1", worker)
        self.work = folder / "work"
        self.work.mkdir()

    def __enter__(self):
        self.ask("slurm", "link", self.folder / "bin")
        for node in self.nodes.values():
            node.start()
        self.await_health()
        return self

    def environment(self, client=None):
        return super().environment(client) | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}

    def shell(self, text, check=True, timeout=120):
        done = subprocess.run(["bash", "-ec", text], cwd=self.work, env=self.environment(), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=timeout)
        assert done.returncode == 0 or not check, done
        return done.stdout.strip() if check else done

    def task(self, name):
        return json.loads(self.ask("task", "--json", name))

    def await_state(self, job, state):
        eventually(lambda: self.shell(f"sacct -XnP -j {job} -o State") == state, f"job {job} is {state}", pause=0.1)

    def await_file(self, name):
        eventually((self.work / name).exists, name)

    def kill_leader(self):
        def find_leader():
            shards = map(json.loads, self.ask("shards", "--json").splitlines())
            return next(x for x in shards if x["group"] == "shard-0").get("leader")
        leader = self.nodes[eventually(find_leader, "a leader", pause=0.1)]
        leader.kill()
        return leader
