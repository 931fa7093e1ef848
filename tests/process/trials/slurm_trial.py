#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause


"""Dependencies, attempt timeouts and Slurm's jobs, through kills of nodes."""

import json
import sys
import time

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.slurm_cluster import SlurmCluster

SAVE_WHEN_WARNED = """
[ ! -e state ] || exec grep -q saved state
trap 'echo saved >state; echo warned >>"$LEDGER"' USR1
sleep 999 & while :; do wait; done
"""

# Two of these share a file. Python is unbuffered in a task, so `print` would write each word separately.
COUNT_SIGNALS = r"""
import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
open(sys.argv[1], "w").close()
signal.sigwait([signal.SIGTERM])
count = 2 if signal.sigtimedwait([signal.SIGTERM], 1) else 1
sys.stdout.write(f"{sys.argv[1]} {count}\n")
"""


def dependencies_survive_a_kill_of_the_leader(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        def run(*options):
            return x.ask("run", f"--folder={x.work}", "--attempts=1", *options).strip()

        first = run("--paused", "--split=1-5:2", "--keep-going", "--", "sh", "-c", "touch {{item}}; [ {{item}} != 1 ]")
        never, cleanup = (run(f"{option}={first}", "--", "true") for option in ("--after", "--after-failure"))
        last = run(f"--after-any={first},{cleanup}", "--", "ls")
        x.kill_leader()
        x.ask("resume", first)
        x.ask("watch", last)
        assert x.ask("logs", last).split() == ["1", "3", "5"]
        assert f"it can never start: task {first} must succeed" in " ".join(x.run("explain", never).stdout.split())
        x.refuses("same product", "run", "--product=other", f"--after={first}", "--", "true")


def a_job_reaches_the_cluster_without_the_first_manager(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        x.first.kill()
        x.ask("tasks", "--patience=30s")
        assert x.shell("srun squeue -h -o %T") == "RUNNING"


def a_job_gets_all_memory_right_after_a_restart_of_the_leader(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        x.first.kill()
        x.first.start()
        x.ask("tasks", "--patience=30s")
        assert x.shell("srun --mem=0 printenv SLURM_MEM_PER_NODE") == "16000"


def sinfo_fails_without_a_leader(binary, folder, port):
    with SlurmCluster(binary, folder, port, "abc") as x:
        for name in "abc":
            x.nodes[name].kill()
        x.first.start()
        x.ask("nodes", "--patience=30s")
        done = x.shell("sinfo", check=False)
        assert done.returncode == 1 and not done.stdout and "leader" in done.stderr, done


def a_last_try_does_not_wait_for_an_excluded_node(binary, folder, port):
    x = SlurmCluster(binary, folder, port)
    x.add_worker("n2")
    with x:
        done = x.run("run", "--wait", "--exclude-node=n1", "--attempts=3", "--backoff=10ms", "--", "false")
        assert [y["node"] for y in x.task(done.stdout.strip())["attempts"]] == ["n2"] * 3


def a_task_saves_and_continues_at_its_attempt_timeout(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        options = "--attempt-timeout=12s", "--warn-signal=USR1", "--warn-before=6s", "--attempts=1"
        name = x.ask("run", *options, "--resume=state", f"--env=LEDGER={x.work}/ledger", "--", "sh", "-c",
                     SAVE_WHEN_WARNED).strip()
        x.ask("watch", name)
        assert x.task(name)["attempt"] > 1 and (x.work / "ledger").read_text().startswith("warned")
        assert x.run("run", "-f", "--attempt-timeout=200ms", "--attempts=1", "--", "sleep", "99").returncode == 124


def a_lost_job_restarts_unless_it_has_no_requeue(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        script = "'echo restart ${SLURM_RESTART_COUNT:-0}; touch $SLURM_JOB_NAME; [ $SLURM_RESTART_COUNT ] || sleep 1h'"
        again, once = (x.shell(f"sbatch --parsable -J {name} {option} --wrap {script}")
                       for name, option in (("again", ""), ("once", "--no-requeue")))
        x.await_file("again")
        x.await_file("once")
        x.worker.kill()
        x.worker.start()
        x.await_state(again, "COMPLETED")
        x.await_state(once, "NODE_FAIL")
        assert x.shell(f"cat slurm-{again}.out slurm-{once}.out") == "restart 1\nrestart 0"


def a_job_requeues_itself(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        script = "'n=${SLURM_RESTART_COUNT:-0}; echo $n >>runs; [ $n = 2 ] || scontrol requeue $SLURM_JOB_ID'"
        x.shell(f"sbatch --wait --wrap {script}")
        assert x.shell("cat runs").split() == ["0", "1", "2"]


def a_job_is_an_ordinary_task_with_private_variables(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        (x.work / "job.sh").write_text(
            "#!/bin/sh\n#COPPICE --product lab\n#SBATCH -J mine\necho $TOKEN >seen\nsleep 999\n")
        job = x.shell("TOKEN=hidden-value sbatch --parsable job.sh")
        eventually(lambda: x.shell("cat seen || true") == "hidden-value", "the variable")
        task = x.task("mine")
        assert task["product"] == "lab" and "hidden-value" not in json.dumps(task), task
        assert x.ask("exec", "mine", "--", "pwd").strip() == str(x.work)
        assert "#SBATCH" in x.run("run", "--paused", "--script", x.work / "job.sh").stderr
        assert x.shell("squeue -h -o %i") == job
        x.shell("srun -J brief sh -c 'touch runs; sleep 999' & until [ -e runs ]; do sleep 0.1; done; kill $!; wait")
        eventually(lambda: x.task("brief")["state"] == "CANCELLED", "the job of srun is cancelled")
        x.first.kill()
        for command in "squeue", "sacct -j 1", "sinfo", f"scancel {job}", "sbatch job.sh":
            done = x.shell(command, check=False)
            assert done.returncode != 0 and not done.stdout and done.stderr.count("\n") == 1, done


def a_login_shell_finds_srun_and_each_process_gets_one_signal(binary, folder, port):
    with SlurmCluster(binary, folder, port) as x:
        (x.work / ".bash_profile").write_text("PATH=/usr/bin:/bin\n")
        (x.work / "count.py").write_text(COUNT_SIGNALS)
        (x.work / "job.sh").write_text(f"#!/bin/bash -l\ntrap : TERM\nsrun {sys.executable} count.py step &\n"
                                       f"{sys.executable} count.py child &\nuntil wait; do :; done\n")
        job = x.shell("HOME=$PWD sbatch --parsable -A lab -p normal -o new/out job.sh 2>&1")
        x.await_file("step")
        x.await_file("child")
        x.shell("scancel --full --signal=TERM -p normal")
        x.await_state(job, "COMPLETED")
        assert x.shell("sort new/out") == "child 1\nstep 1"
        assert "--account has no effect" in x.ask("task", job)


def only_short_jobs_pass_a_reservation(binary, folder, port):
    def submit(options, script="sleep 999"):
        return x.shell(f"sbatch --parsable {options} --wrap '{script}'")

    def start_time():
        text = x.shell(f"squeue --start -h -j {large} -o '%S %Y'")
        return text.endswith(" n1") and int(x.shell(f"date +%s -d {text.split()[0]}"))

    with SlurmCluster(binary, folder, port) as x:
        began = time.time()
        first = submit("-t 60")
        x.await_state(first, "RUNNING")
        large = submit("--exclusive --array=1-2", "echo large >>ledger")
        long = submit("-t 90 -J long", "echo long >>ledger")
        assert began + 3590 < eventually(start_time, "a start time") < time.time() + 3700
        assert "--attempt-timeout 5" in x.ask("explain", "long")
        x.await_state(submit("-t 30", "echo short >>ledger"), "COMPLETED")
        x.kill_leader().start()
        x.await_health()
        assert began + 3590 < eventually(start_time, "a start time from the next leader") < time.time() + 3700
        x.shell(f"scancel {first}")
        x.await_state(long, "COMPLETED")
        assert x.shell("cat ledger").split() == ["short", "large", "large", "long"]


side_by_side.main([dependencies_survive_a_kill_of_the_leader, a_task_saves_and_continues_at_its_attempt_timeout,
                   a_lost_job_restarts_unless_it_has_no_requeue, a_job_requeues_itself,
                   a_job_gets_all_memory_right_after_a_restart_of_the_leader, sinfo_fails_without_a_leader,
                   a_job_is_an_ordinary_task_with_private_variables, a_last_try_does_not_wait_for_an_excluded_node,
                   only_short_jobs_pass_a_reservation, a_login_shell_finds_srun_and_each_process_gets_one_signal,
                   a_job_reaches_the_cluster_without_the_first_manager])
