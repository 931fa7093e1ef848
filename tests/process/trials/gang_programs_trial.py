#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs real MPI and PyTorch jobs through a drain and a dead machine, on hosts in namespaces, with TLS.

Usage: gang_programs_trial.py BINARY OPENMPI MPICH [STEP...]. OPENMPI and MPICH are conda environments with mpi4py:
the first also has LAMMPS, and the second PyTorch.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import time

import lammps_trial
from harness.clocked_cluster import eventually, try_out
from harness.secure_cluster import HOST, SecureCluster
from harness.switched_cluster import enter_own_network, ip

GUIDE = (pathlib.Path(__file__).resolve().parents[3] / "docs/guides/several-nodes.md").read_text()
OPENMPI, MPICH = (os.path.abspath(x) + "/bin" for x in sys.argv[2:4])

MPI_SETTINGS = {"OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1",
                "OMPI_MCA_mpi_yield_when_idle": "1"}  # All hosts share the same processors.

# Each chunk begins from the restart file, so that an interrupted run does the same arithmetic. The sleep leaves
# time for the faults.
MELT = (lammps_trial.SCRIPT.format(frame=40, chunk=40, steps=1_600)
        .replace("label resume", "label resume\nclear").replace("SELF loop", "SELF resume")
        .replace("new melt.restart", 'new melt.restart\nprint "epoch $(step)"\nshell sleep 0.6'))

SUM_OF_RANKS = """
import socket
from mpi4py import MPI
hosts = MPI.COMM_WORLD.allgather(socket.gethostname())
if MPI.COMM_WORLD.rank == 0:
    print(len(hosts), "ranks on", len(set(hosts)), "hosts")
"""

# Each process has a part of the model, and saves only that part. `latest` names the last complete checkpoint.
SHARDED = """
import os, pathlib, shutil, time, torch
import torch.distributed as dist
import torch.distributed.checkpoint as dcp
from torch.distributed.checkpoint.state_dict import get_state_dict, set_state_dict
from torch.distributed.fsdp import fully_shard

dist.init_process_group("gloo")
torch.manual_seed(0)
model = torch.nn.Sequential(torch.nn.Linear(100, 32), torch.nn.Tanh(), torch.nn.Linear(32, 2))
fully_shard(model, mesh=dist.init_device_mesh("cpu", (dist.get_world_size(),)))
optimiser = torch.optim.SGD(model.parameters(), lr=0.01, momentum=0.9)

def state():
    return dict(zip(("model", "optimiser"), get_state_dict(model, optimiser)))

latest, saved = pathlib.Path("latest"), state()
first = int(latest.read_text()) if latest.exists() else 0
if first:
    dcp.load(saved, checkpoint_id=f"epoch-{first}")
    set_state_dict(model, optimiser, model_state_dict=saved["model"], optim_state_dict=saved["optimiser"])
for epoch in range(first + 1, 41):
    torch.manual_seed(1000 * epoch + dist.get_rank())
    for _ in range(20):
        x = torch.randn(64, 100)
        optimiser.zero_grad()
        (model(x) - x[:, :2].sin()).square().mean().backward()
        optimiser.step()
    dcp.save(state(), checkpoint_id=f"epoch-{epoch}")
    if dist.get_rank() == 0:
        pathlib.Path("next").write_text(str(epoch))
        os.replace("next", latest)
    dist.barrier()
    shutil.rmtree(f"epoch-{epoch - 2}", ignore_errors=True)
    print("epoch", epoch, flush=True)
    time.sleep(0.5)  # Leaves time for the faults.
weights = [x.full_tensor().tolist() for x in model.parameters()]
if dist.get_rank() == 0:
    pathlib.Path("weights").write_text(repr(weights))
dist.destroy_process_group()
"""

ADDRESSES = {f"host{number}": f"10.7.0.{10 + number}" for number in range(1, 5)}


def example(first_words):
    return re.search(r"```\w+\n(" + re.escape(first_words) + ".*?)```", GUIDE, re.S)[1]


class Hosts(SecureCluster):
    """Three managers, and four workers that see neither each other's folders nor those below `ana`."""

    def __init__(self, binary, folder):
        super().__init__(binary, folder, 8000, "abc", node_roles="manager", task_term_grace="3s")
        ip("link set lo up", "link add switch type bridge", f"addr add {HOST}/24 dev switch", "link set switch up")
        for name in *ADDRESSES, "ana":
            (folder / name).mkdir()
        for number, name in enumerate(ADDRESSES, 1):
            self.add_host(name, number)

    def add_host(self, name: str, number: int) -> None:
        """Adds a worker whose first interface and Docker's bridge lead nowhere, and whose third has its own name."""
        lan = f"lan{number}"
        ip(f"netns add {name}", f"link add eth0 netns {name} type veth peer name router netns {name}",
           f"link add {name} type veth peer name {lan} netns {name}", f"link set {name} master switch up")
        subprocess.run(["ip", "-n", name, "-batch", "-"], text=True, check=True, input="\n".join([
            f"addr add 192.168.1.{number}/24 dev eth0",
            "link add docker0 type bridge", "addr add 172.17.0.1/16 dev docker0",
            "link add veth0 master docker0 type veth peer name veth1", f"addr add {ADDRESSES[name]}/24 dev {lan}",
            *(f"link set {x} up" for x in ("lo", "eth0", "router", "docker0", "veth0", "veth1", lan))]))
        # As on Debian, the names of two hosts resolve to loopback on these hosts. The first also advertises its name.
        known = {"localhost": "127.0.0.1"} | ADDRESSES | ({name: "127.0.1.1"} if number <= 2 else {})
        hosts_file = self.folder / f"{name}.hosts"
        hosts_file.write_text("".join(f"{address} {x}\n" for x, address in known.items()))
        hidden = ["/dev/shm", *(self.folder / x for x in [*ADDRESSES, "ana"] if x != name)]
        boot = [f"hostname {name}", f"mount --bind {hosts_file} /etc/hosts", "mount --bind /dev/null /etc/resolv.conf",
                *(f"mount -t tmpfs -o {'rw' if x == '/dev/shm' else 'ro'} none {x}" for x in hidden), 'exec "$@"']
        settings = {"node.listen": f"{ADDRESSES[name]}:8000", "worker.slots": 2}
        self.add_worker(name, settings | ({"node.advertise": name} if number == 1 else {})).prefix = [
            "ip", "netns", "exec", name, "unshare", "--uts", "--mount", "sh", "-ec", "; ".join(boot), "sh"]

    def cut_power(self, name: str) -> None:
        ip(f"link set {name} nomaster")
        self.nodes[name].kill()
        for pid in subprocess.check_output(["ip", "netns", "pids", name]).split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)

    def shell(self, folder, programs, text, check=True):
        """Runs commands as a user who has *programs* and Slurm's commands on the PATH."""
        (self.folder / folder).mkdir(exist_ok=True)
        path = ":".join([f"{self.folder}/bin", os.path.dirname(self.binary), programs, os.environ["PATH"]])
        own = {"PATH": path} | MPI_SETTINGS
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


def disturb(x, name, dying_rank):
    """Kills the leader, drains the node of one rank, and lets the machine of the other die."""
    def epochs_of(attempt):
        log = x.run("logs", name, f"--attempt={attempt}", client="ana").stdout
        return [int(y) for y in re.findall(r"^epoch (\d+)", log, re.M)]

    def await_attempt_after(earlier, condition):
        """Returns the number of an attempt that has made progress, and the nodes of its ranks."""
        def has_advanced():
            task = x.task(name)
            assert task["state"] not in ("FAILED", "SUCCEEDED"), task
            attempt = task.get("attempt", 0)
            return attempt > earlier and len(epochs_of(attempt)) >= 2 and condition(task) and task
        task = eventually(has_advanced, f"progress after attempt {earlier}", 120, 0.3)
        return task["attempt"], [rank["node"] for rank in task["gang"]["ranks"]]

    first, nodes = await_attempt_after(0, lambda task: "checkpoint" in task)
    x.kill_leader()
    drained = nodes[1 - dying_rank]
    x.ask("drain", drained, "--deadline=3s", client="ana")
    second, nodes = await_attempt_after(first, lambda task: task["checkpoint"]["attempt"] > first)
    x.ask("release", drained, client="ana")
    x.cut_power(victim := nodes[dying_rank])
    third, _ = await_attempt_after(second, bool)
    ip(f"link set {victim} master switch")
    x.nodes[victim].start()
    x.ask("watch", name, client="ana")
    starts = [epochs_of(attempt)[0] for attempt in (first, second, third)]
    assert starts[0] < starts[1] <= starts[2], starts
    attempts = x.task(name)["attempts"]
    assert len(attempts) == 3, attempts
    return ", ".join(f"{y['reason']} on {'+'.join(y['nodes'])} from epoch {n}" for y, n in zip(attempts, starts))


def compare_runs(x, title, programs, inputs, output, command, dying_rank):
    """Runs *command* on two nodes, once undisturbed. Both runs must have the same *output*."""
    for name in f"calm-{title}", title:
        (x.folder / "ana" / name).mkdir()
        for file, text in inputs.items():
            (x.folder / "ana" / name / file).write_text(text)
        options = [f"--name {name} --nodes 2 --resume . --resume-every 2s --output {output}",
                   *(f"--input {file}" for file in inputs), f"--env PATH={programs}:/usr/bin",
                   *(f"--env {key}={value}" for key, value in MPI_SETTINGS.items())]
        x.shell(f"ana/{name}", programs, f"coppice run {' '.join(options)} {command}")
        story = disturb(x, name, dying_rank) if name == title else ""
        x.shell(f"ana/{name}", programs, f"coppice watch {name}; coppice get {name}")
    calm, disturbed = ((x.folder / "ana" / name / output).read_text() for name in (f"calm-{title}", title))
    assert calm and calm == disturbed
    print(f"{title}: {story}; the result is identical")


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
    compare_runs(x, "lammps", OPENMPI, {"in.melt": MELT}, "final.dump",
                 "--mpi -- mpirun --bind-to none lmp -nonbuf -in in.melt", 1)
    assert "with 2 MPI tasks" in x.ask("logs", "lammps", client="ana")


def try_shards(x):
    compare_runs(x, "pytorch", MPICH, {"train.py": SHARDED}, "weights",
                 "-- sh -c 'OMP_NUM_THREADS=1 torchrun --nnodes $COPPICE_NODES --rdzv-backend=c10d"
                 " --rdzv-endpoint=$MASTER_ADDR:$MASTER_PORT train.py'", 0)


def try_guide(x):
    (x.folder / "ana/guide").mkdir()
    (x.folder / "ana/guide/train.py").write_text(example("# train.py"))
    command = example("coppice run --name train").replace("--name train", f"--name train --env PATH={MPICH}:/usr/bin")
    x.shell("ana/guide", MPICH, f"{command}coppice watch train; coppice get train; test -s state.pt")
    print("the guide's PyTorch example succeeds")


def run(binary, folder):
    with Hosts(binary, folder / "cluster") as x:
        x.found()
        x.enrol_client("ana", "operator")
        x.ask("slurm", "link", x.folder / "bin")
        for step in measure_start, try_launchers, try_lammps, try_shards, try_guide:
            if step.__name__ in (sys.argv[4:] or [step.__name__]):
                step(x)
                sys.stdout.flush()
    return True


enter_own_network()
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-gangs-"))
