#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tasks and Slurm jobs on several nodes, through kills of nodes."""

import side_by_side
from clocked_cluster import eventually
from slurm_cluster import SlurmCluster

# Rank 1 fails once, and each rank writes a state of its own.
TRAINING = """
echo "$COPPICE_ATTEMPT $COPPICE_RANK from $(cat state)" >>"$LEDGER"
[ $COPPICE_ATTEMPT != 3 ] || exit 0
echo "rank-$COPPICE_RANK-$COPPICE_ATTEMPT" >state; echo "I am $COPPICE_RANK"
until [ -e fail$COPPICE_ATTEMPT ]; do sleep 0.1; done; echo bad tensor; exit 7
"""

JOB = """#!/bin/bash
#SBATCH --nodes=2 --ntasks=3 --output=out
scontrol show hostnames | wc -l
seq 200000 | srun wc -l
srun sh -c '[ $SLURM_NODEID = 0 ] || exit 7'; echo "code $?"
timeout 999 srun -n2 sh -c 'touch up$COPPICE_RANK; exec sleep 999' &
until [ -e up0 -a -e up1 ]; do sleep 0.1; done; kill $!; wait
srun -n2 sh -c 'touch started$COPPICE_RANK; echo >>starts; until [ -e go ]; do sleep 0.1; done; echo late'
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
            "1 0 from ", "1 1 from ", "2 0 from rank-0-1", "2 1 from rank-0-1",
            "3 0 from rank-0-2", "3 1 from rank-0-2"]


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
        assert lines == ["2", "200000", "200000", "200000", "code 7", "late", "late"], lines
        assert x.shell("wc -l <starts") == "2"


side_by_side.main([ranks_fail_and_resume_together, steps_run_once_on_all_nodes_of_a_job])
