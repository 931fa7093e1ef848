# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Programs that use Slurm through a library: clients.py NAME. Each has one failing job.

Each creates the file `started` in a job, which then waits for the file `go`.
"""

import os
import pathlib
import sys
import time

HERE = pathlib.Path.cwd()
MAIL = "lab@example.org"


def square(x, folder=HERE):
    import time  # Parsl sends only the function.
    (folder / "started").touch()
    while not (folder / "go").exists():
        time.sleep(0.1)
    if x == 2:
        raise ValueError("two")
    return x * x


def check(futures):
    assert "two" in str(futures[2].exception()), futures[2].exception()
    assert [futures[x].result() for x in (0, 1, 3)] == [0, 1, 9]


class Counter:
    """A submitit job that counts seconds until it is requeued."""

    def __init__(self):
        self.steps = 0

    def __call__(self):
        while "SLURM_RESTART_COUNT" not in os.environ:
            time.sleep(1)
            self.steps += 1
        return self.steps

    def checkpoint(self):
        import submitit
        return submitit.helpers.DelayedSubmission(self)


def with_submitit():
    import submitit
    pool = submitit.AutoExecutor("logs", cluster="slurm")
    pool.update_parameters(timeout_min=1, slurm_signal_delay_s=40, mem_gb=1, slurm_account="lab",
                           slurm_partition="normal", slurm_mail_user=MAIL)
    counter = pool.submit(Counter())
    pool.update_parameters(timeout_min=10, slurm_array_parallelism=2)
    jobs = pool.map_array(square, range(4))
    check(jobs)
    assert counter.result() > 5
    while jobs[2].get_info("force")["State"] != "FAILED":
        time.sleep(1)


def with_dask():
    import dask_jobqueue
    import distributed
    with (dask_jobqueue.SLURMCluster(cores=1, memory="1GB", walltime="00:10:00", account="lab", queue="normal",
                                     job_extra_directives=[f"--mail-user={MAIL}"],
                                     scheduler_options={"host": "127.0.0.1", "dashboard_address": None},
                                     worker_extra_args=["--host 127.0.0.1", "--no-dashboard"]) as cluster,
          distributed.Client(cluster) as client):
        cluster.scale(jobs=2)
        check(client.map(square, range(4)))


def square_in_toil(x, folder):
    try:
        return square(x, folder)
    except ValueError:
        (folder / "failed").touch()
        raise


def with_toil():
    from toil.common import Toil
    from toil.leader import FailedJobsException
    from toil.job import Job
    os.environ["TOIL_SLURM_ARGS"] = f"--account=lab --partition=normal --mail-user={MAIL}"
    options = Job.Runner.getDefaultArgumentParser().parse_args(
        ["store", "--batchSystem=slurm", "--retryCount=0", "--disableCaching", "--clean=always", "--defaultMemory=1G",
         "--defaultDisk=1M", f"--workDir={HERE}"])
    with Toil(options) as toil:
        assert toil.start(Job.wrapFn(square_in_toil, 3, HERE)) == 9
    try:
        with Toil(options) as toil:
            toil.start(Job.wrapFn(square_in_toil, 2, HERE))
    except FailedJobsException:
        assert (HERE / "failed").exists()
    else:
        raise AssertionError("Toil has not noticed the failure")


def with_parsl():
    import parsl
    from parsl.providers import SlurmProvider
    provider = SlurmProvider(walltime="00:10:00", launcher=parsl.launchers.SrunLauncher(), max_blocks=1,
                             account="lab", partition="normal", scheduler_options=f"#SBATCH --mail-user={MAIL}")
    pool = parsl.HighThroughputExecutor(address="127.0.0.1", max_workers_per_node=2, provider=provider)
    with parsl.load(parsl.Config(executors=[pool], usage_tracking=0)):
        check([parsl.python_app(square)(x) for x in range(4)])


if __name__ == "__main__":
    globals()[f"with_{sys.argv[1]}"]()
