#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tasks and Slurm jobs on several nodes, through kills of nodes."""

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.slurm_cluster import SlurmCluster

# Rank 1 fails once, and each rank writes a state of its own.
TRAINING = """
echo "$COPPICE_ATTEMPT $COPPICE_RANK from $(cat state)" >>"$LEDGER"
[ $COPPICE_ATTEMPT != 3 ] || exit 0
echo "rank-$COPPICE_RANK-$COPPICE_ATTEMPT" >state; echo "I am $COPPICE_RANK"
until [ -e fail$COPPICE_ATTEMPT ]; do sleep 0.1; done; echo bad tensor; exit 7
"""

# Each rank writes a shard. Rank 0 names a checkpoint, and asks to be continued once that is stored.
SHARDS = """
if [ $COPPICE_ATTEMPT = 1 ]; then
  echo $COPPICE_RANK >shard$COPPICE_RANK; touch "$SHARED/wrote$COPPICE_RANK"
  until [ -e "$SHARED/wrote1" ]; do sleep 0.05; done
  [ $COPPICE_RANK = 1 ] || { echo 5 >step; "$PROGRAM" checkpoint step; }
  until [ -e "$SHARED/saved" ]; do sleep 0.05; done; exit 85
fi
echo $COPPICE_RANK >>"$SHARED/runs"; echo $COPPICE_RANK >log
[ $COPPICE_RANK = 0 ] || cat step shard0 shard1 >model
"""

JOB = """#!/bin/bash
#SBATCH --nodes=2 --ntasks=3 --output=out
scontrol show hostnames | wc -l
seq 200000 | srun wc -l
(ulimit -Sn 99; umask 027; srun -n2 sh -c 'echo $(ulimit -n) $(umask)')
srun sh -c '[ $SLURM_NODEID = 0 ] || exit 7'; echo "code $?"
timeout 999 srun -n2 sh -c 'touch up$COPPICE_RANK; exec sleep 999' &
until [ -e up0 -a -e up1 ]; do sleep 0.1; done; kill $!; wait
srun -n2 sh -c 'touch started$COPPICE_RANK; echo >>starts; until [ -e go ]; do sleep 0.1; done; echo late'
"""

# Like a real one, it starts something on each node with srun.
MPIRUN = """#!/bin/sh
echo "$SLURM_TASKS_PER_NODE $HYDRA_ENV $*"
exec srun sh -c 'test -w "$TMPDIR" && echo $OMP_NUM_THREADS $(cat state) >part$COPPICE_RANK'
"""

ENTERED = """flow = "lab/entered"
[jobs.sim]
reuse = true
nodes = 2
script = 'until [ -e {work}/entered ]; do sleep 0.1; done; touch out'
output = "out"
"""


def three_workers(binary, folder, port):
    x = SlurmCluster(binary, folder, port)
    x.add_worker("n2")
    x.add_worker("n3")
    return x


def ranks_fail_and_resume_together(binary, folder, port):
    def await_ranks(attempt):
        for rank in 0, 1:
            words = "logs", f"train/{rank}", f"--attempt={attempt}"
            eventually(lambda: f"I am {rank}" in x.run(*words).stdout, f"rank {rank} of attempt {attempt}", pause=0.1)
        return [rank["node"] for rank in x.task("train")["gang"]["ranks"]]

    with three_workers(binary, folder, port) as x:
        x.refuses("cannot be combined", "run", "--nodes=2", "--split=2", "--", "true")
        x.ask("run", "--name=train", "--nodes=2", "--resume=state", "--resume-every=1s", "--backoff=10ms",
              f"--env=LEDGER={x.work}/ledger", "--", "sh", "-c", TRAINING)
        nodes = await_ranks(1)
        x.ask("regenerate", nodes[1], "--wait")
        x.kill_leader().start()
        x.await_health()
        x.refuses("start and stop together", "cancel", "train/1")
        eventually(lambda: "checkpoint" in x.task("train"), "a checkpoint", pause=0.1)
        eventually(lambda: x.run("exec", "train/1", "--", "touch", "fail1").returncode == 0, "exec", pause=0.1)
        nodes = await_ranks(2)
        first = x.task("train")["attempts"][0]
        assert first["decidingRank"] == 1 and first["error"]["code"] == "exit_7", first
        x.ask("drain", nodes[1], "--deadline=2s")
        x.ask("watch", "train")
        assert nodes[1] not in x.task("train")["attempts"][-1]["nodes"]
        assert sorted((x.work / "ledger").read_text().splitlines()) == [
            "1 0 from ", "1 1 from ", "2 0 from rank-0-1", "2 1 from rank-1-1",
            "3 0 from rank-0-2", "3 1 from rank-1-2"]


def files_of_all_ranks_count(binary, folder, port):
    with three_workers(binary, folder, port) as x:
        x.ask("run", "--name=shards", "--nodes=2", "--continue-on=85", "--output=modle", "--output=log",
              f"--env=SHARED={x.work}", f"--env=PROGRAM={binary}", "--", "sh", "-c", SHARDS)
        eventually(lambda: "checkpoint" in x.task("shards"), "a checkpoint", pause=0.1)
        (x.work / "saved").touch()
        x.run("watch", "shards")
        assert x.task("shards")["attempts"][-1]["error"]["code"] == "missing_output", x.task("shards")
        x.ask("retry", "shards", "--output=model", "--output=log")
        x.ask("watch", "shards")
        x.ask("get", "shards", "--to", x.work / "got")
        got = {file.name: file.read_text().split() for file in (x.work / "got").iterdir()}
        assert got == {"model": ["5", "0", "1"], "log": ["0"], "log.rank1": ["1"]}, got
        assert sorted((x.work / "runs").read_text().split()) == ["0", "1"]
        # Rank 0 leaves an empty folder.
        x.run("run", "--follow", "--name=empty", "--nodes=2", "--output=b", "--", "sh", "-c",
              "[ $COPPICE_RANK = 0 ] || echo $COPPICE_ATTEMPT >a")
        cause = x.task("empty")["cause"]
        assert "rank" not in cause and "--output NAME" in cause, cause
        x.ask("retry", "empty", "--output=a")
        x.ask("watch", "empty")
        x.ask("get", "empty", "--to", x.work)
        assert (x.work / "a").read_text() == "1\n"
        # Work is not reused if somebody has entered any of its ranks.
        (x.work / "entered.toml").write_text(ENTERED.format(work=x.work))
        run = x.ask("flow", "start", x.work / "entered.toml").strip()
        eventually(lambda: x.run("exec", f"{run}/sim/1", "--", "touch", x.work / "entered").returncode == 0
                   or (x.work / "entered").exists(), "exec", pause=0.1)
        x.ask("watch", run)
        again = x.run("flow", "start", x.work / "entered.toml", "--follow", "--to", x.work / "again")
        assert again.stderr.endswith("succeeded: 1 ran\n"), again


def steps_run_once_on_all_nodes_of_a_job(binary, folder, port):
    with three_workers(binary, folder, port) as x:
        (x.work / "job.sh").write_text(JOB)
        job = x.shell("sbatch --parsable -J job job.sh")
        x.await_file("started1")
        assert x.shell(f"squeue -h -j {job} -o %D") == "2"
        x.ask("regenerate", x.task("job")["gang"]["ranks"][1]["node"], "--wait")
        x.kill_leader().start()
        x.await_health()
        (x.work / "go").touch()
        x.await_state(job, "COMPLETED")
        lines = [line for line in (x.work / "out").read_text().splitlines() if not line.startswith("srun:")]
        assert lines == ["2", *3 * ["200000"], *2 * ["99 0027"], "code 7", "late", "late"], lines
        assert x.shell("wc -l <starts") == "2"


def mpirun_runs_once_and_all_ranks_have_outputs(binary, folder, port):
    with three_workers(binary, folder, port) as x:
        (x.work / "mpirun").write_text(MPIRUN)
        x.shell("chmod +x mpirun; echo input >state")
        said = x.shell(f"{binary} run --follow --quiet --nodes=2 --input=mpirun --input=state --output='part*' -- "
                       "./mpirun a : b")
        assert said == "1(x2) none -wdir /proc/self/cwd a : -wdir /proc/self/cwd b", said
        assert x.shell("cat part0 part1") == "1 input\n1 input"


side_by_side.main([ranks_fail_and_resume_together, files_of_all_ranks_count, steps_run_once_on_all_nodes_of_a_job,
                   mpirun_runs_once_and_all_ranks_have_outputs])
