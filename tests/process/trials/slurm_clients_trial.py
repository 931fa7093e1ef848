#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause


"""Tools that call Slurm's commands run unchanged, each with a failing job and a kill of the leader.

Each sets an account, a partition and a mail address, as the templates of sites do.
Needs Debian's Snakemake, batchtools, Toil and Open MPI, and in SLURM_CLIENTS a conda environment with submitit,
dask-jobqueue and Parsl.
"""

import concurrent.futures
import os
import pathlib
import shutil

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.slurm_cluster import SlurmCluster

# A shell snippet that creates the file `started`, then waits for the file `go`.
WAIT = "touch started; until [ -e go ]; do sleep 0.1; done"

SITE_OPTIONS = "--account=lab --partition=normal --mail-user=lab@example.org"

BATCHTOOLS_TEMPLATE = f"""#!/bin/bash
#SBATCH --job-name=<%= job.name %> --output=<%= log.file %> --time=10 {SITE_OPTIONS}
Rscript -e 'batchtools::doJobCollection("<%= uri %>")'
"""

BATCHTOOLS_PROGRAM = f"""
library(batchtools)
reg <- makeRegistry("registry")
reg$cluster.functions <- makeClusterFunctionsSlurm("slurm.tmpl", fs.latency = 0)
batchMap(function(x) {{ system("{WAIT}"); if (x == 2) stop("two"); x * x }}, 1:3)
submitJobs()
stopifnot(!waitForJobs(sleep = 1), findErrors()$job.id == 2, unlist(reduceResultsList(findDone())) == c(1, 9))
cat(getJobStatus()$batch.id)
"""

SNAKEFILE = f"""
rule all:
    input: "good.txt", "bad.txt"
rule make:
    output: "{{name}}.txt"
    resources: mem_mb=1000, runtime=10, slurm_partition="normal", slurm_extra="{SITE_OPTIONS}"
    shell: "{WAIT}; [ {{wildcards.name}} = good ] && echo $SLURM_JOB_ID >{{output}}"
"""

MPI_PROGRAM = """
#include <mpi.h>
#include <stdio.h>
int main(void) {
  int rank, sum;
  MPI_Init(NULL, NULL);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Reduce(&rank, &sum, 1, MPI_INT, MPI_SUM, 0, MPI_COMM_WORLD);
  if (rank == 0) printf("sum %d\\n", sum);
  return MPI_Finalize();
}
"""

NEXTFLOW_JOB = """#!/bin/bash
#SBATCH -J nf-step_({0})
#SBATCH -o {1}/{0}.log
#SBATCH --no-requeue
#SBATCH --signal B:USR2@30
#SBATCH -c 2
#SBATCH -t 01:00:00
#SBATCH --mem 1024M
#SBATCH {3}
{2}; exit {0}
"""


def run_and_kill_leader(x, command):
    """Runs a command, and kills the leader while a job runs."""
    with concurrent.futures.ThreadPoolExecutor(1) as threads:
        done = threads.submit(x.shell, command, False, 600)
        eventually(lambda: done.done() or (x.work / "started").exists(), "a job runs", 300)
        x.kill_leader()
        (x.work / "go").touch()
    eventually(lambda: x.shell("squeue -h") == "", "no job is left", pause=0.5)
    return done.result()


def library(name, folder_of_python="$SLURM_CLIENTS/bin"):
    """Returns a check that runs the client library `name` while the leader is killed."""
    def check(binary, folder, port):
        with SlurmCluster(binary, folder, port, "abc") as x:
            shutil.copy(pathlib.Path(__file__).resolve().parents[1] / "slurm/clients.py", x.work)
            path = os.path.expandvars(folder_of_python)
            done = run_and_kill_leader(x, f"PATH={path}:$PATH python3 clients.py {name}")
            assert done.returncode == 0, done
    check.__name__ = name
    return check


def snakemake(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        (x.work / "Snakefile").write_text(SNAKEFILE)
        done = run_and_kill_leader(x, "USER=$(id -un) snakemake --slurm --jobs 2 --keep-going")
        assert done.returncode == 1 and "Error in rule make" in done.stderr, done
        assert x.shell("sacct -XnP -j $(cat good.txt) -o State") == "COMPLETED" and not (x.work / "bad.txt").exists()


def batchtools(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        (x.work / "slurm.tmpl").write_text(BATCHTOOLS_TEMPLATE)
        (x.work / "main.R").write_text(BATCHTOOLS_PROGRAM)
        done = run_and_kill_leader(x, "USER=$(id -un) Rscript main.R")
        assert (done.returncode, done.stdout) == (0, "10000001 10000002 10000003"), done


def mpirun(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        (x.work / "sum.c").write_text(MPI_PROGRAM)
        x.shell("mpicc sum.c -o sum")
        only_loopback = "OMPI_MCA_oob_tcp_if_include=lo OMPI_MCA_btl=self,vader"
        done = run_and_kill_leader(
            x, f"{only_loopback} sbatch {SITE_OPTIONS} -Wn4 -o out --wrap '{WAIT}; mpirun --allow-run-as-root ./sum'")
        assert done.returncode == 0 and "sum 6" in x.shell("cat out"), (done, x.shell("cat out"))
        # srun must fail here: four independent copies of the MPI program would give a wrong result.
        assert x.shell("sbatch -W -n 4 --wrap 'srun ./sum'", check=False).returncode != 0


def command_lines_of_nextflow(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        for status in 0, 1:
            (x.work / f"{status}.run").write_text(NEXTFLOW_JOB.format(status, x.work, WAIT, SITE_OPTIONS))
        done = run_and_kill_leader(x, """
            sbatch 0.run; sbatch 1.run
            list() { squeue --noheader -o '%i %t' -t all -p normal -u "$(id -un)"; }
            while states=$(list); grep -qE ' (R|PD)' <<<"$states"; do sleep 0.2; done
            sort <<<"$states"
            scancel $(sbatch --parsable -H 0.run)""")
        assert (done.returncode, done.stderr) == (0, ""), done
        assert done.stdout.split("\n")[1:] == ["Submitted batch job 10000002", "10000001 CD", "10000002 F", ""], done


side_by_side.main([*map(library, ("submitit", "dask", "parsl")), library("toil", "/usr/bin"), snakemake, batchtools,
                   mpirun, command_lines_of_nextflow])
