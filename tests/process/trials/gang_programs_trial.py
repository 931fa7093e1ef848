#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the examples of the guide to several nodes with real MPI and PyTorch, on hosts in network namespaces, with TLS.

Usage: gang_programs_trial.py BINARY OPENMPI MPICH. The last two are conda environments with mpi4py: the first also has
LAMMPS, and the second PyTorch.
"""

import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

import lammps_trial
from clocked_cluster import eventually, try_out
from secure_cluster import HOST, SecureCluster
from switched_cluster import enter_own_network, ip

GUIDE = (pathlib.Path(__file__).resolve().parents[3] / "docs/guides/several-nodes.md").read_text()
OPENMPI, MPICH = (os.path.abspath(x) + "/bin" for x in sys.argv[2:4])

# Each chunk begins from the restart file, so that an interrupted run does the same arithmetic.
MELT = ("label start\nclear" + lammps_trial.SCRIPT.format(frame=500, chunk=500, steps=10_000)
        .replace("SELF loop", "SELF start").replace("new melt.restart", 'new melt.restart\nprint "epoch $(step)"'))

SUM_OF_RANKS = """
import socket
from mpi4py import MPI
hosts = MPI.COMM_WORLD.allgather(socket.gethostname())
if MPI.COMM_WORLD.rank == 0:
    print(len(hosts), "ranks on", len(set(hosts)), "hosts")
"""

LARGEST_DIFFERENCE = """
import sys, torch
a, b = (torch.load(x)[1] for x in sys.argv[1:])
print(max((a[key] - b[key]).abs().max().item() for key in a))
"""


def example(first_words):
    return re.search(r"```\w+\n(" + re.escape(first_words) + ".*?)```", GUIDE, re.S)[1]


class Hosts(SecureCluster):
    """Three managers, and four workers that each have a network namespace and a host name."""

    def __init__(self, binary, folder):
        super().__init__(binary, folder, 8000, "abc", node_roles="manager", task_term_grace="3s")
        ip("link set lo up", "link add switch type bridge", f"addr add {HOST}/24 dev switch", "link set switch up")
        for number in range(1, 5):
            name, address = f"host{number}", f"10.7.0.{10 + number}"
            ip(f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}",
               f"link set {name} master switch up")
            subprocess.run(["ip", "-n", name, "-batch", "-"], text=True, check=True,
                           input=f"addr add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up")
            self.add_worker(name, {"node.listen": f"{address}:8000", "worker.slots": 2}).prefix = [
                "ip", "netns", "exec", name, "unshare", "--uts", "sh", "-c", f'hostname {name}; exec "$@"', "sh"]

    def shell(self, folder, programs, text, check=True):
        """Runs commands as a user who has *programs* and Slurm's commands on the PATH."""
        (self.folder / folder).mkdir(exist_ok=True)
        path = ":".join([f"{self.folder}/bin", os.path.dirname(self.binary), programs, os.environ["PATH"]])
        own = {"PATH": path, "OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1",
               "OMPI_MCA_mpi_yield_when_idle": "1"}  # All hosts share the same processors.
        done = subprocess.run(["bash", "-ec", text], cwd=self.folder / folder, env=self.environment("ana") | own,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=300, check=False)
        assert (done.returncode == 0) == check, done
        return done.stdout.strip()

    def task(self, name):
        return json.loads(self.ask("task", "--json", name, client="ana"))

    def kill_leader(self):
        shards = map(json.loads, self.ask("shards", "--json", client="ana").splitlines())
        leader = self.nodes[next(x for x in shards if x["group"] == "shard-0")["leader"]]
        leader.kill()
        time.sleep(2)
        leader.start()


def disturb(x, name, output):
    """Kills the leader, drains a node, and lets the machines of both ranks die. *output* returns that of an attempt."""
    def await_epochs(attempt, count):
        def has_advanced():
            task = x.task(name)
            assert task["state"] not in ("FAILED", "SUCCEEDED") and task.get("attempt", 0) <= attempt, task
            return task.get("attempt") == attempt and len(re.findall(r"^epoch \d+", output(attempt), re.M)) >= count
        eventually(has_advanced, f"{count} epochs of attempt {attempt}", 300, 0.3)
        return [rank["node"] for rank in x.task(name)["gang"]["ranks"]]

    await_epochs(1, 1)
    x.kill_leader()
    drained = await_epochs(1, 4)[1]
    x.ask("drain", drained, "--deadline=3s", client="ana")
    for attempt, rank in (2, 0), (3, 1):
        victim = await_epochs(attempt, 2)[rank]
        x.ask("release", drained, client="ana")
        ip(f"link set {victim} nomaster")
        x.nodes[victim].kill()
        await_epochs(attempt + 1, 1)
        ip(f"link set {victim} master switch")
        x.nodes[victim].start()
    x.ask("watch", name, client="ana")
    attempts = x.task(name)["attempts"]
    assert len(attempts) == 4, attempts
    return ", ".join(f"{y['reason']} on {'+'.join(y['nodes'])}" for y in attempts)


def measure_start(x):
    delays = []
    for _ in range(9):
        began = time.time()
        name = x.ask("run", "--nodes=4", "--wait", "--", "date", "+%s.%N", client="ana").strip()
        delays.append(max(float(x.ask("logs", f"{name}/{i}", client="ana")) for i in range(4)) - began)
    print(f"from the start of 'coppice run' to that of the last of 4 ranks: median {statistics.median(delays):.3f} s, "
          f"at most {max(delays):.3f} s")


def try_launchers(x):
    (x.folder / "ranks.py").write_text(SUM_OF_RANKS)
    submit = "trap 'cat out' EXIT; sbatch -Q --wait -N3 -n5 -o out --wrap '{} python ../ranks.py'"
    for name, programs in ("Open MPI", OPENMPI), ("MPICH", MPICH):
        said = x.shell("ranks", programs, submit.format("mpirun"))
        assert said.endswith("5 ranks on 3 hosts"), said
        advice = x.shell("ranks", programs, submit.format("srun"), check=False)
        assert "mpirun" in advice and "ranks on" not in advice, advice
        print(f"{name}: mpirun starts 5 ranks on 3 hosts, and plain srun fails with advice")


def try_lammps(x):
    def output(attempt):
        """Returns the end of the job's output file, which each run of the script appends to."""
        runs = re.split(r"10\.7\.0\.\d+\n10\.7\.0\.\d+\n", (x.folder / "disturbed/out").read_text())
        return runs[attempt] if attempt < len(runs) else ""

    for folder in "calm", "disturbed":
        x.shell(folder, OPENMPI, "touch out")
        (x.folder / folder / "in.melt").write_text(MELT)
        (x.folder / folder / "job.sh").write_text(example("#!/bin/bash").replace("-in ", "-nonbuf -in "))
    x.shell("calm", OPENMPI, "sbatch --wait -o out job.sh")
    x.shell("disturbed", OPENMPI, "sbatch -J melt -o out --open-mode=append job.sh")
    story = disturb(x, "melt", output)
    calm, disturbed = ((x.folder / folder / "final.dump").read_text() for folder in ("calm", "disturbed"))
    assert "with 2 MPI tasks" in output(4) and calm == disturbed
    print(f"LAMMPS under mpirun: {story}; the final state is identical")


def try_pytorch(x):
    for name in "calm", "train":
        (x.folder / f"{name}-torch").mkdir()
        (x.folder / f"{name}-torch/train.py").write_text(example("# train.py"))
        command = example("coppice run").replace("--name train", f"--name {name} --env PATH={MPICH}:/usr/bin")
        x.shell(f"{name}-torch", MPICH, command)
        if name == "train":
            story = disturb(x, name, lambda n: x.run("logs", "train", f"--attempt={n}", client="ana").stdout)
        x.shell(f"{name}-torch", MPICH, f"coppice watch {name}; coppice get {name}")
    difference = float(subprocess.check_output([f"{MPICH}/python", "-c", LARGEST_DIFFERENCE,
                                                x.folder / "calm-torch/state.pt", x.folder / "train-torch/state.pt"]))
    print(f"PyTorch with Gloo: {story}; the weights differ by at most {difference:g}")
    assert difference < 1e-6


def run(binary, folder):
    with Hosts(binary, folder / "cluster") as x:
        x.found()
        x.enrol_client("ana", "operator")
        x.ask("slurm", "link", x.folder / "bin")
        for step in measure_start, try_launchers, try_lammps, try_pytorch:
            if step.__name__ in (sys.argv[4:] or [step.__name__]):
                step(x)
                sys.stdout.flush()
    return True


enter_own_network()
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-gangs-"))
