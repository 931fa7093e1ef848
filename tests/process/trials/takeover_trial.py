#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that a resumed task has all its outputs, and uses the work that is still on its worker's disk.

Each check has a cluster of its own: one manager, and workers. They run side by side.
"""

import argparse
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import uuid

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.frames_job import FRAMES, RESUME, run_checks


def check_drain(x):
    """A drain waits for the next restart file, and the outputs move with it."""
    first, second = x.worker("v"), x.worker("w")
    x.start(x.manager, first)
    # The first restart file takes 20 s, so the drain waits up to 40 s for the second. The worker has 8 s to see each.
    script = 'delay() { [ $COPPICE_ATTEMPT != 1 ] || sleep $1; }; touch $TOP/began; delay 20' + FRAMES
    x.submit(*RESUME, "--env=EVERY=10", "--env=PAUSE=12", "--env=AFTER_SAVE=delay 8", script=script)
    x.await_file("began")
    x.start(second)
    x.await_file("paused")
    with subprocess.Popen([x.binary, "drain", "v", "--wait", "--connect", x.manager.address], stdout=subprocess.PIPE,
                          text=True) as drain:
        assert any("waits for its next restart files" in line for line in drain.stdout)
        (x.top / "go").touch()
        assert drain.wait() == 0
    assert [y["node"] for y in x.finish()["attempts"]] == ["v", "w"]


def check_continue(x):
    """An exit code continues the task without a try, as long as it makes progress."""
    x.start(x.manager, x.worker("w"))
    x.submit(*RESUME, "--continue-on=85", "--attempts=1", "--env=EVERY=7", "--env=AFTER_SAVE=exit 85")
    assert x.finish()["attempt"] == 5
    x.submit("--resume=state", "--continue-on=85", "--attempts=2", script="echo >state; exit 85")
    assert x.run("watch", x.id).returncode != 0 and x.task()["attempt"] == 3
    x.submit("--resume=.", "--continue-on=85", script="echo >>log; [ $COPPICE_ATTEMPT -le 10 ] || sleep 1h; exit 85")
    eventually(lambda: f"task {x.id} continued from" in x.run("status").stdout, "the note", pause=0.2)


def check_removed_input(x):
    """An input among the outputs that the command has removed stays away, here and on another node."""
    (x.top / "inbox").mkdir()
    for name in "abc":
        (x.top / "inbox" / name).touch()
    x.start(x.manager, x.worker("v"))
    x.submit("--resume=state", "--input=inbox", "--output=inbox", "--continue-on=85", "--stop-timeout=9s", script="""
        echo >>state; case $COPPICE_ATTEMPT in 1) rm inbox/a; exit 85;; 2) rm inbox/b; touch $TOP/paused; sleep 1h; esac
        """)
    x.await_file("paused")
    x.start(x.worker("w"))
    x.ask("drain", "v")
    x.ask("watch", x.id)
    x.ask("get", x.id, "--to=got")
    assert [y.name for y in (x.top / "got/inbox").iterdir()] == ["c"]


def check_script(x):
    """A script with `coppice checkpoint` finds its folder as it was at that call, and under the same path."""
    (x.top / "data").mkdir()
    (x.top / "data/a").touch()
    x.start(x.manager, x.worker("w"))
    x.submit("--output=out", "--readonly-input=data", "--continue-on=85", script="""set -e
        [ -z "$COPPICE_CHECKPOINT" ] || { cmp state "$COPPICE_CHECKPOINT"; exec test $(cat state) = $PWD -a ! -L data; }
        rm data; echo early >out; echo $PWD >state; coppice checkpoint state; echo late >>out; exit 85""")
    x.ask("watch", x.id)
    x.ask("get", x.id)
    assert (x.top / "out").read_text() == "early\n" and "warning" not in x.task(), x.task()
    x.submit("--resume=state", "--attempt-timeout=1h", "--warn-signal=USR1", "--warn-before=3597s", script="""
        test -e state && exit; trap 'echo >state; exit 0' USR1; while sleep 0.1; do :; done""")
    x.ask("watch", x.id)
    assert [y["reason"] for y in x.task()["attempts"]] == ["ATTEMPT_TIMEOUT", "COMPLETED"], x.task()


def check_new_excludes(x):
    """`change --exclude` reaches the running attempt, and an excluded input is placed again."""
    (x.top / "data").touch()
    x.start(x.manager, x.worker("w"))
    for name, options, save in ("named", [], "coppice checkpoint state"), ("resumed", ["--resume=state"], "true"):
        x.submit(*options, "--input=data", "--exclude=old", "--output=out", "--continue-on=85", script=f"""set -e
            [ ! -e state ] || {{ echo * >out; exit; }}
            touch old scratch rows $TOP/{name}; until [ -e $TOP/{name}.go ]; do sleep 0.1; done
            echo >state; {save}; exit 85""")
        x.await_file(name)
        assert "next attempt" not in x.ask("change", x.id, "--exclude=scratch", "--exclude=data")
        (x.top / f"{name}.go").touch()
        x.ask("watch", x.id)
        x.ask("get", x.id, "--to", x.top / f"{name}.got")
        assert (x.top / f"{name}.got/out").read_text().replace("out ", "") == "data old rows state\n"


def check_too_large(x):
    """A task waits for the stopped node that has restart files which the store refuses."""
    first, second = x.worker("v"), x.worker("w")
    x.manager.conf.write_text(x.manager.conf.read_text().replace("duration = 10s", "duration = 10m"))
    x.start(x.manager, first)
    x.submit(*RESUME, "--resume=big", script="test -e big || head -c 2M /dev/urandom >big" + FRAMES)
    x.await_file("paused")
    x.start(second)
    assert first.stop() == 0
    eventually(lambda: "waits for node v" in x.ask("explain", x.id), "the wait for node v")
    x.start(first)
    x.finish()


def check_kill(x):
    """After a kill of the whole node, the next attempt has the files as they were."""
    worker = x.worker("w")
    x.start(x.manager, worker)
    x.submit(*RESUME)
    x.await_file("paused")
    worker.kill()
    x.start(worker)
    x.finish()


def check_finished(x):
    """A command that has succeeded while the cluster was shut down does not run again."""
    worker = x.worker("w")
    x.start(x.manager, worker)
    x.submit("--output=frames", script=FRAMES + "touch $TOP/done")
    x.await_file("paused")
    x.manager.stop()
    (x.top / "go").touch()
    eventually(lambda: list(x.top.glob("w/work/*/attempts/*/.coppice-outputs")), "the upload")
    assert worker.stop() == 0
    x.start(x.manager, worker)
    assert x.finish()["attempts"][-1]["continues"] == 1


def check_running(x):
    """A command whose lease has expired becomes a new attempt, which the next incarnation adopts."""
    x.start(x.manager, x.worker("w"))
    x.submit("--output=frames", script="echo begins" + FRAMES)
    x.await_file("paused")
    pid = x.node_process("w")
    os.kill(pid, signal.SIGSTOP)
    eventually(lambda: x.task()["state"] == "WAITING", "the end of the lease", pause=0.1)
    os.kill(pid, signal.SIGCONT)
    attempt = eventually(lambda: (task := x.task())["state"] == "RUNNING" and task["attempt"], "a new attempt")
    eventually(lambda: x.ask("nodes").count(" healthy ") == 2, "the worker's return")
    x.ask("regenerate", "w", "--wait")
    assert x.finish()["attempt"] == attempt > 1 and x.ask("logs", x.id) == "begins"


@contextlib.contextmanager
def own_disk(x):
    """Yields a worker on an ext4 file system, and a function that reboots its machine without a sync."""
    image, disk, boot_id = x.top / "image", x.top / "disk", x.top / "boot_id"
    disk.mkdir()
    worker = x.worker("w", {"data.dir": disk / "w"})
    script = f'mount --bind {boot_id} /proc/sys/kernel/random/boot_id && exec "$@"'
    worker.prefix = ["unshare", "--mount", "sh", "-c", script, "-"]
    mount = f"mount -o loop {image} {disk}"

    def shell(line):
        subprocess.run(line, shell=True, check=True, env={"PATH": "/usr/sbin:/usr/bin"})

    def cut_power():
        # The file system's journal gets the names of new files, but their data is not written.
        shell(f"xfs_io -f -c fsync {disk}/journal && xfs_io -x -c shutdown {disk}")
        worker.kill()
        eventually(lambda: subprocess.run(["umount", "-q", disk]).returncode == 0, "the unmount", pause=0.1)
        shell(mount)
        boot_id.write_text(f"{uuid.uuid4()}\n")

    boot_id.write_text(f"{uuid.uuid4()}\n")
    shell(f"truncate -s 512M {image} && mkfs.ext4 -q {image} && {mount}")
    try:
        yield worker, cut_power
    finally:
        worker.kill()
        shell(f"umount --lazy {shlex.quote(str(disk))}")


def check_power_cut(x):
    """After a power cut the files on the disk may be empty, so the task starts from the store."""
    with own_disk(x) as (worker, cut_power):
        x.start(x.manager, worker)
        x.submit(*RESUME, "--env=AFTER_SAVE=sync state")
        x.await_file("paused")
        cut_power()
        assert any(y.stat().st_size == 0 for y in x.top.glob("disk/w/work/*/attempts/*/work/frames/*"))
        x.start(worker)
        x.finish(steps=40)


def check_reboot(x):
    """Files that the node has synced when it stopped are used after a reboot."""
    with own_disk(x) as (worker, cut_power):
        x.start(x.manager, worker)
        x.submit(*RESUME)
        x.await_file("paused")
        x.manager.stop()
        assert worker.stop() == 0
        cut_power()
        x.start(x.manager, worker)
        x.finish()


CHECKS = [check_drain, check_running, check_finished, check_too_large, check_continue, check_script, check_kill,
          check_removed_input, check_new_excludes]


def run(args, folder):
    # The mount namespace of one worker would keep the disk of another mounted.
    if args.power_cuts:
        return run_checks(args.binary, folder, [check_power_cut, check_reboot], at_once=1)
    return run_checks(args.binary, folder, CHECKS)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    parser.add_argument("--power-cuts", action="store_true", help="only those; needs root, loop devices and xfs_io")
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-takeover-"))
