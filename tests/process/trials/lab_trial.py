#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A lab's day: interactive jobs in tmux, parts of GPUs, approvals, a product's limits, and Snakemake 9's calls."""

import csv
import json
import os
import re
import signal
import subprocess

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster
from harness.slurm_cluster import SlurmCluster
from harness.tmux import Tmux

#: What is typed does not contain the answer.
READY = "echo $((6 * 7))-$COPPICE_ATTEMPT-$CUDA_VISIBLE_DEVICES"


def leader_of(x):
    shards = map(json.loads, x.run("shards", "--json").stdout.splitlines())
    return next((y.get("leader") for y in shards if y["group"] == "shard-0"), None)


def use_shell(x, t, command):
    """Types, resizes and interrupts in a shell on a GPU, also after a cut connection and restarts."""
    t.type(f"{command}; echo code=$?", "1")
    job = eventually(lambda: x.run("tasks", "--state=running", "--json").stdout, "the job runs", pause=0.1)
    job = json.loads(job)["id"]
    eventually(lambda: "ACCESSED" in x.ask("task", "--json", job), "the client joins", pause=0.1)
    t.type(f"SECRET=kept; stty size; {READY}", "42-1-0")
    t.shows("30 100")
    t.call("resize-window", "-x", 120, "-y", 40)
    t.type("until stty size | grep 120; do sleep 0.1; done", "40 120")
    t.type("sh -c 'echo $((6 * 8)); exec sleep 600'", "48")
    t.call("send-keys", "C-c")
    t.type("echo interrupted-$?", "interrupted-130")
    leader = x.nodes[eventually(lambda: leader_of(x), "a leader", pause=0.1)]
    leader.kill()
    leader.start()
    t.type("echo leader-$SECRET", "leader-kept")
    os.kill(int(x.rows("nodes")["n1"]["pid"]), signal.SIGKILL)
    t.shows("is lost")
    eventually(lambda: t.screen().count("leader-kept") > 1, "the client returns", pause=0.1)
    t.type("echo worker-$SECRET", "worker-kept")
    shell = t.call("display", "-p", "#{pane_pid}").strip()
    with open(f"/proc/{shell}/task/{shell}/children") as children:
        os.kill(int(children.read()), signal.SIGKILL)
    t.shows("code=137")
    t.type(f"stty sane; {x.binary} exec {job}; echo code=$?", "worker-kept")
    t.type("echo client-$SECRET; exit 7", "code=7")
    t.shows("client-kept")
    task = json.loads(x.ask("task", "--json", job))
    assert (task["attempt"], task["exitStatus"]) == (1, 7) and "kept" not in x.run("logs", job).stdout, task


def shell(*place):
    with SlurmCluster(*place, managers="abc") as x, Tmux(x.folder / "tmux", x.environment(), x.work) as t:
        use_shell(x, t, f"{x.binary} run -it --gpus 1")
        t.type(f"{x.binary} run -it -- seq 20000; echo code=$?", "20000\ncode=0")
        t.type(f"{x.binary} run -it --gpus 3; echo code=$?", "waits: it needs 3 GPUs")
        t.call("send-keys", "C-c")
        t.shows("is cancelled")
        t.type(f"{x.binary} run -it --ram 32M -- python3 -c 'x = [0] * 10**8; input()'; echo code=$?", "memory")
        t.shows("code=137")
        t.type(f"{x.binary} run -it --name hung -- sh -c 'echo pid=$$.; exec sleep 600'; echo code=$?")
        pid = eventually(lambda: re.search(r"pid=(\d+)", t.screen()), "the command starts", pause=0.1)[1]
        x.ask("cancel", "hung")
        t.shows("code=143")
        assert not os.path.exists(f"/proc/{pid}")
        t.type(f"{x.binary} run -it --output kept; echo code=$?")
        eventually(lambda: "ACCESSED" in (y := x.run("task", "--json", "shell").stdout) and "endedMs" not in y,
                   "the shell opens", pause=0.1)
        t.type("echo work >kept; exit 5", "code=5")
        assert (x.work / "kept").read_text() == "work\n"
        x.refuses("needs a terminal", "run", "-it")
        alone = x.run("terminal", "serve", x.folder, 1, "true")
        assert alone.returncode == 129 and "nobody has been in the terminal" in alone.stderr, alone


def slurm_shell(*place):
    with SlurmCluster(*place, managers="abc") as x, Tmux(x.folder / "tmux", x.environment(), x.work) as t:
        use_shell(x, t, "srun --gres=gpu:1 --pty bash")
        t.type("SHELL=/bin/sh salloc -n 2; echo code=$?", "queued")
        t.type("srun printenv SLURM_NTASKS | xargs; exit 3", "code=3")
        t.shows("2 2")
        assert x.shell("salloc -Q -n 2 srun printenv SLURM_NTASKS | xargs") == "2 2"


def member(*place):
    """Members have terminals, and decide on the jobs that name them."""
    if os.stat("/").st_uid != 0 or os.geteuid() != 0:
        return
    place[1].parent.chmod(0o755)
    binary = place[1].parent / "coppice"  # Where all users can run it.
    subprocess.run(["cp", place[0], binary], check=True)  # Children of other threads would inherit an open file.
    with SecureCluster(binary, *place[1:], "abc", node_roles="manager", raft_election_timeout="500ms") as x:
        x.add_worker("n1", {"worker.user": "nobody", "worker.gpus": "0"})
        x.found()
        for who in "ann", "bo", "cy":
            x.ask("tls", "join", x.first.address, x.invite("client", who, "member", "--product=lab"), client=who)
        with Tmux(x.folder / "tmux", x.environment("ann"), x.folder) as t:
            use_shell(x, t, f"{x.binary} run -it --gpus 0.5")
        flow = x.folder / "flow.toml"
        flow.write_text("""flow = "lab/sample"
            parameters = { sample = "", depth = "30" }
            jobs.signoff = { command = "true", approve = true, approvers = ["bo"] }""")
        x.ask("apply", flow, client="ann")
        good, bad = (x.ask("flow", "start", "lab/sample", f"-psample={y}", client="ann").strip() for y in "AB")
        eventually(lambda: f"coppice approve {bad}/signoff" in x.run("status", client="bo").stdout, "a notice")
        x.refuses("only bo or an admin", "resume", f"{good}/signoff", client="ann")
        x.refuses("belongs to ann", "approve", f"{good}/signoff", client="cy")
        x.ask("approve", f"{good}/signoff", client="bo")
        x.ask("reject", f"{bad}/signoff", "--reason=too few reads", client="bo")
        x.ask("watch", good)
        x.run("watch", bad)
        runs = x.ask("flow", "history", "lab/sample", "-psample=B", "-pdepth=30", client="cy").splitlines()
        assert len(runs) == 2 and "sample=B" in runs[1] and "depth" not in runs[1], runs
        assert "bo rejected it: too few reads" in runs[1] and "by bo" in x.ask("task", f"{good}/signoff")


def limits(*place):
    """A product's defaults and caps, the reasons in the lists, and the report of usage."""
    with SlurmCluster(*place) as x:
        x.ask("product", "set", "default", "--max-gpus=1", "--default-timeout=1h", "--max-timeout=2h",
              "--default-ram=64M")
        x.refuses("at most 2h", "run", "--timeout=3h", "--", "true")
        (x.work / "slow.toml").write_text('flow = "default/slow"\njobs.late = { command = "true", timeout = "3h" }')
        x.ask("apply", x.work / "slow.toml")
        x.refuses("job late: the tasks of this product", "flow", "start", "default/slow")
        parts = [x.ask("run", "--gpus=0.5", "--", "sh", "-c", "printenv CUDA_VISIBLE_DEVICES; sleep 600").strip()
                 for _ in range(3)]
        assert [eventually(lambda: x.run("logs", y).stdout, "its output", pause=0.1) for y in parts[:2]] == ["0\n"] * 2
        spec = x.task(parts[0])["spec"]
        assert (spec["timeouts"]["total"], int(spec["exec"]["resources"]["ramBytes"])) == ("3600s", 64 << 20), spec
        x.refuses("at most 2h", "change", parts[0], "--timeout=3h")
        assert "may hold at most 1 GPU" in x.ask("tasks")
        x.shell("sbatch --gpus=1 --wrap true")
        assert (row := x.shell("squeue -ho '%r %l'")) == "AssociationResourceLimit 1:00:00", row
        x.ask("run", "--wait", "--product=-1", "--", "sleep", "0.1")
        rows = list(csv.DictReader(x.ask("usage", "--since=2020-01-01", "--by=product,month", "--csv").splitlines()))
        assert {y["PRODUCT"] for y in rows} == {"'-1", "default"} and len(rows[0]["MONTH"]) == 7, rows
        used = json.loads(x.ask("usage", "--product=default", "--json"))
        assert abs(used["gpuHours"] / used["slotHours"] - 0.5) < 1e-6, used
        assert x.ask("usage", "--month=2020-01", "--json") == ""


def snakemake(*place):
    """Replays the calls of Snakemake's Slurm plugin 2.8.2, and of its jobstep plugin 0.6.2."""
    with SlurmCluster(*place) as x:
        assert x.shell('sacctmgr -n -s list user "$(id -un)" format=account%256 2>&1') == ""
        assert x.shell("sshare -U --format Account%256 --noheader 2>&1") == ""
        assert {"MinJobAge", "MaxArraySize"} <= set(x.shell("scontrol show config").split())
        partition = x.shell("sinfo -o %P").split()[-1]
        assert partition.endswith("*")
        submit = (f"sbatch --parsable --job-name run-1 --output logs/%j.log --export=ALL --comment rule_a -A lab "
                  f"-p {partition[:-1]} -t 5 --mem 1000 --ntasks=1 --cpus-per-task=2 -D $PWD")
        job = x.shell(f"{submit} --wrap='srun -n1 --cpu-bind=q --cpus-per-task=2 touch done' 2>&1")
        x.await_state(job, "COMPLETED")
        assert (x.work / "done").exists()
        assert x.shell("sacct -X --parsable2 --clusters all --noheader --format=JobIdRaw,State --starttime "
                       "$(date -d '2 days ago' +%Y-%m-%dT%H:00) --endtime now --name run-1") == f"{job}|COMPLETED"
        assert x.shell("squeue '--format=%i|%T' --states=all --noheader --name run-1") == f"{job}|COMPLETED"
        assert x.shell("sacct --name=run-1 --parsable2 --noheader --format=JobID,JobName,Comment,Elapsed,TotalCPU,"
                       "NNodes,NCPUS,MaxRSS,ReqMem").startswith(f"{job}|run-1|rule_a|")
        assert x.shell(f"sacct -j {job} -n -X -o nodelist%-256") == "n1"
        x.shell(f"sacct -j {job}.0 --format=Reason --noheader")
        # The plugin guesses the account with this call, and runs it without a shell.
        guess = x.shell("sacct -nu \"$(id -un)\" -o Account%256 '|' tail -1", check=False)
        assert guess.stdout.split() in ([], ["lab"])
        held = x.shell(f"{submit} --hold --wrap=true")
        x.shell(f"scancel {held} --clusters=all")
        x.await_state(held, "CANCELLED by " + str(os.getuid()))


side_by_side.main([shell, slurm_shell, member, limits, snakemake])
