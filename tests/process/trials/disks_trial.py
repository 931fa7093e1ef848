#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Disks that fail, hang or lose data: disks_trial.py COPPICE BAD_DISK_LIBRARY [PART...]"""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

from harness import s3_servers
from harness.clocked_cluster import eventually, free_ports, poll
from harness.stored_cluster import BLOB, SMALL, cluster, has_small_chunk

BINARY = sys.argv[1]
# For the parts that need a leader to keep its role on a busy machine.
STABLE_LEADERS = {"raft.election_timeout": "3s", "raft.heartbeat": "200ms", "keepalive.limit": "10s"}


def start_on_bad_disks(trial):
    for node in trial.nodes:
        node.prefix = ["env", f"LD_PRELOAD={pathlib.Path(sys.argv[2]).resolve()}",
                       f"BAD_DISK={trial.folder / node.name}"]
    trial.start()
    trial.submit()


def set_disk_fault(trial, node, mode):
    (trial.folder / f"{node.name}.mode").write_text(mode)


def corrupt(file, old, new):
    """Overwrites each occurrence of *old* in a file with *new*, in place."""
    data = file.read_bytes()
    assert old in data, file
    with open(file, "r+b") as out:
        for at in (i for i in range(len(data)) if data.startswith(old, i)):
            out.seek(at)
            out.write(new)


def check_leader_with(mode):
    """Checks that a leader whose disk has the fault `mode` is reported and replaced."""
    with cluster(BINARY) as trial:
        start_on_bad_disks(trial)
        bad = trial.leader()
        set_disk_fault(trial, bad, mode)
        trial.submit(at=[bad])  # The bad manager still forwards requests.
        trial.says(f"Node {bad.name}: its disk fails")
        eventually(lambda: trial.leader() != bad, "another leader", pause=0.2)
        trial.ask("run", "--wait", "--", "true", at=[bad])
        set_disk_fault(trial, bad, "")
        eventually(trial.is_whole, "three whole managers", pause=0.2)


def failing():
    """A leader whose syncs fail loses the lead."""
    check_leader_with("eio")


def hung():
    """So does one whose syncs hang."""
    check_leader_with("hang")


def no_start():
    """A node whose disk fails at its restart waits for it, and keeps its commands."""
    with cluster(BINARY, "x") as trial:
        start_on_bad_disks(trial)
        node = trial.nodes[0]
        script = f"echo start >>{trial.folder}/starts; until test -e {trial.folder}/go; do sleep 0.2; done"
        task = trial.ask("run", "--", "sh", "-c", script).strip()
        eventually((trial.folder / "starts").exists, "the command")
        set_disk_fault(trial, node, "eio")
        os.kill(int(re.findall(r"as process (\d+)", node.log())[-1]), signal.SIGKILL)
        eventually(lambda: "the node starts when" in node.log(), "the wait for the disk")
        set_disk_fault(trial, node, "")
        (trial.folder / "go").touch()
        eventually(lambda: node.log().count("node is ready") == 2, "the next start")
        trial.await_success(task)
        assert (trial.folder / "starts").read_text() == "start\n"


def slow():
    """If all disks are slow, status says so, and the lead stays."""
    with cluster(BINARY, **STABLE_LEADERS) as trial:
        start_on_bad_disks(trial)
        for node in trial.nodes:
            set_disk_fault(trial, node, "slow")
        for _ in range(6):
            trial.submit()
        trial.says("its disk is slow")
        assert not any("disk is slow or failing" in x.log() for x in trial.nodes)


def read_only():
    """A worker that cannot write costs no try, and takes tasks again when it can."""
    with cluster(BINARY, "x") as trial:
        start_on_bad_disks(trial)
        node = trial.nodes[0]
        node.stop()
        node.prefix[-1] += "/work"
        node.start()
        (trial.folder / "x/work.mode").write_text("rofs")
        task = trial.ask("run", "--attempts=1", "--", "true").strip()
        trial.says("it takes no tasks")
        (trial.folder / "x/work.mode").unlink()
        trial.await_success(task)


def no_permit():
    """With damaged tables and no permit a manager votes. Then it regenerates, while its command runs on."""
    with cluster(BINARY, **STABLE_LEADERS) as trial:
        trial.start()
        trial.submit(20)
        bad = trial.leader()
        away = next(x for x in trial.nodes if x != bad)
        script = f"echo start >>{trial.folder}/starts; until test -e {trial.folder}/go; do sleep 0.2; done"
        task = trial.ask("run", f"--node={bad.name}", "--", "sh", "-c", script).strip()
        eventually((trial.folder / "starts").exists, "the command")
        away.stop()
        file = trial.folder / bad.name / "groups/shard-0/tables/data.mdb"
        eventually(lambda: b"pay-1000" in file.read_bytes(), "a flush")

        def stays_damaged():
            """A pending flush writes an intact copy of the row's page."""
            corrupt(file, b"pay-1000", b"pay-9000")
            return not poll(lambda: b"pay-1000" in file.read_bytes(), 5, pause=0.5)

        eventually(stays_damaged, "lasting damage")
        trial.ask("backup", "--patience=30s", "saved")
        assert trial.check(trial.folder / "saved").returncode == 0
        trial.says(f"cannot be regenerated: manager {away.name} is not healthy")
        trial.submit()
        away.start()
        eventually(trial.is_whole, "three whole managers", pause=0.2)
        assert [x["outcome"] for x in trial.regenerations()] == ["REGENERATED"]
        (trial.folder / "go").touch()
        trial.await_success(task)
        assert (trial.folder / "starts").read_text() == "start\n"


def lost_shard():
    """A manager that has lost a shard elects nobody who lacks its tasks."""
    with cluster(BINARY) as trial:
        trial.start()
        trial.submit()
        behind, lost, whole = trial.nodes
        eventually(trial.is_whole, "the cluster", pause=0.2)
        behind.stop()
        trial.submit(10)
        trial.kill()
        shutil.rmtree(trial.folder / lost.name / "groups/shard-0")
        found = trial.check(trial.folder / lost.name)
        assert found.returncode == 1 and "shard-0/log/data.mdb' is missing" in found.stdout, found
        done = subprocess.run([BINARY, "restore", trial.folder / lost.name, "--config", lost.conf,
                               f"--data.dir={trial.folder}/new"], capture_output=True, check=False)
        assert done.returncode == 2 and b"is missing" in done.stderr, done
        behind.start()
        lost.start()
        assert trial.run("tasks", "--patience=2s").returncode != 0
        whole.start()
        eventually(trial.is_whole, "three whole managers", pause=0.2)


def restored():
    """The folder of a young cluster can be restored, and a loss before the next start is found."""
    with cluster(BINARY, "x") as trial:
        trial.start()
        trial.fill()
        trial.kill()
        for i, lost in enumerate(["files", "shard-0/tables"]):
            new = trial.folder / f"new-{i}"
            subprocess.run([BINARY, "restore", trial.folder / "x", "--config", trial.nodes[0].conf,
                            f"--data.dir={new}"], stdout=subprocess.DEVNULL, check=True)
            assert trial.check(new).returncode == 0
            shutil.rmtree(new / "groups" / lost)
            assert trial.check(new).returncode == 1


def rolled_back():
    """A follower that is put back to an older copy of its folder regenerates."""
    with cluster(BINARY, **STABLE_LEADERS) as trial:
        trial.start()
        trial.submit()
        eventually(lambda: trial.leader() != trial.leader("cluster"), "leaders that stay", pause=0.2)
        node = next(x for x in trial.nodes if x not in (trial.leader(), trial.leader("cluster")))
        eventually(trial.is_whole, "the cluster", pause=0.2)
        node.stop()
        shutil.copytree(trial.folder / node.name, trial.folder / "snapshot")
        node.start()
        trial.submit()
        eventually(trial.is_whole, "the follower", pause=0.2)
        node.stop()
        shutil.rmtree(trial.folder / node.name)
        (trial.folder / "snapshot").rename(trial.folder / node.name)
        node.start()
        eventually(lambda: trial.regenerations() and trial.is_whole(), "three whole managers", pause=0.2)


def chunk():
    """A damaged chunk is read from another manager, and regenerates nobody."""
    with cluster(BINARY, **STABLE_LEADERS) as trial:
        trial.start()
        trial.fill()
        data = trial.folder / trial.leader("files").name
        file = data / "groups/files/tables/data.mdb"
        eventually(lambda: has_small_chunk(file), "a flush")
        corrupt(file, SMALL[:16], bytes(16))
        large = next(x for x in data.glob("chunks/??/*") if x.stat().st_size == len(BLOB))
        corrupt(large, BLOB[:16], bytes(16))
        assert trial.has_file()
        eventually(lambda: has_small_chunk(file) and large.read_bytes() == BLOB and trial.is_whole(), "the new chunks",
                   pause=0.2)
        assert not trial.regenerations()


def space():
    """Space comes back when most of a group's file is free."""
    with cluster(BINARY, "x", **{"history.keep": "1s", "dedupe.window": "1s"}) as trial:
        trial.start()
        spec = json.dumps({"kind": "exec", "exec": {"argv": ["echo", "x" * 50_000]}, "delay": "1h"})
        ids = trial.ask("submit", "-", text=f"{spec}\n" * 800).split()
        file = trial.folder / "x/groups/shard-0/tables/data.mdb"
        eventually(lambda: file.stat().st_size > 40_000_000, "a large file")
        trial.submit()
        trial.ask("cancel", *ids)
        eventually(lambda: file.stat().st_size < 10_000_000, "a small file")
        trial.submit()
        trial.kill()
        trial.start()
        eventually(trial.is_whole, "all tasks", pause=0.2)


def clone():
    """A cloned manager deletes nothing of the original in their bucket."""
    ports = free_ports()
    s3 = s3_servers.Imitation(ports)
    with cluster(BINARY, "x") as trial, cluster(BINARY, "x") as copy:
        for node in *trial.nodes, *copy.nodes:
            more = {"files.grace": "2s", **s3_servers.settings_for(s3.url, trial.folder)}
            node.conf.write_text(node.conf.read_text() + "".join(f"{k} = {v}\n" for k, v in more.items()))
        trial.start()
        trial.ask("run", "--wait", "--output=o", "--", "sh", "-c", "echo first >o")
        trial.stop()
        shutil.copytree(trial.folder / "x", copy.folder / "x")
        trial.start()
        trial.fill()
        copy.start()
        for each in trial, copy:
            each.says("another cluster uses s3://")
        rounds = s3.requests
        eventually(lambda: s3.requests > rounds + 150, "more rounds of the collectors")
        assert trial.has_file()
        copy.stop()
        for key in s3.keys():
            if "/marks/" in key:
                s3.objects.pop(key, None)
        eventually(trial.is_whole, "the end of the conflict", pause=0.2)


PARTS = [space, rolled_back, no_permit, hung, failing, lost_shard, clone, chunk, slow, read_only, no_start, restored]


def run_part(part):
    part()
    print(part.__doc__, flush=True)


if __name__ == "__main__":
    with concurrent.futures.ProcessPoolExecutor(4) as pool:
        list(pool.map(run_part, [x for x in PARTS if x.__name__ in sys.argv[3:] or len(sys.argv) == 3]))
