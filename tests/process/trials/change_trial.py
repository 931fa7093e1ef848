#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that mistakes in a task, and a broken node, cost no finished work.

Each check has a cluster of its own: one manager, and workers. They run side by side.
"""

import argparse
import pathlib
import subprocess
import sys
import time

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.frames_job import FRAMES, RESUME, run_checks


def await_failure(x):
    """Waits until the task has failed, and returns its cause."""
    assert x.run("watch", x.id).returncode != 0, x.task()
    return x.task()["cause"]


def expect_error(x, *words):
    done = x.run(*words)
    assert done.returncode != 0, (words, done)
    return done.stderr


def checkpoint_has(x, name, text):
    return x.run("get", x.id, "--checkpoint", "--to=saved").returncode == 0 and (
        x.top / "saved" / name).read_text() == text


def continue_after_checkpoint(x, step):
    """Lets the job continue once the restart file of this step is in the store."""
    eventually(lambda: checkpoint_has(x, "state", f"{step}\n"), f"the checkpoint of step {step}", pause=0.2)
    (x.top / f"saved-{step}").touch()


def check_four_rescues(x):
    """One job gets more time, more memory, a corrected script and a corrected output, and keeps its progress."""
    script = x.top / "job.sh"
    script.write_text(FRAMES.replace("$AFTER_SAVE", """case $n in
        18|28) until [ -e $TOP/saved-$n ]; do sleep 0.2; done;;
        20) python3 -c "import time; x = b'1' * (80 << 20); time.sleep(60 if $COPPICE_ATTEMPT == 1 else 2)" || exit
        esac""") + "ecko weights >model.bin\n")
    x.start(x.manager, x.worker("w"))
    x.id = x.ask("run", f"--env=TOP={x.top}", *RESUME, "--output=modle.bin", "--input=job.sh", "--timeout=15s",
                 "--ram=40M", "--resume-every=1s", "--attempts=1", "--", "sh", "job.sh")
    eventually(x.steps, "a step")
    began = time.monotonic()
    assert "timeout 15s -> 1h" in x.ask("change", x.id, "--timeout=1h")
    time.sleep(max(0, began + 16 - time.monotonic()))
    (x.top / "go").touch()
    continue_after_checkpoint(x, 18)
    await_failure(x)
    assert [y["error"]["code"] for y in x.task()["attempts"]] == ["out_of_memory"], x.task()
    x.ask("retry", x.id, "--ram=200M")
    continue_after_checkpoint(x, 28)
    assert "ecko" in await_failure(x)
    script.write_text(script.read_text().replace("ecko", "echo ran >>$TOP/ends; echo"))
    x.ask("retry", x.id, "--input=job.sh")
    assert "'model.bin'" in await_failure(x)
    x.ask("retry", x.id, "--output=frames", "--output=model.bin")
    x.ask("watch", x.id)
    x.ask("get", x.id, "--to=got")
    assert (x.top / "got/model.bin").read_text() == "weights\n" and len(list(x.top.glob("got/frames/*"))) == 30
    # Each of the two failures came two steps after a checkpoint.
    assert x.steps() <= 34 and (x.top / "ends").read_text() == "ran\n", x.task()
    assert len([y for y in x.task()["actions"] if y["kind"] == "CHANGED"]) == 4


def check_now(x):
    """With --now a command restarts from its restart files without a try, also after a restart of the manager."""
    x.start(x.manager, x.worker("w"))
    x.submit(*RESUME, "--attempts=1", "--stop-timeout=9s")
    x.await_file("paused")
    assert "from the next attempt on" in x.run("change", x.id, "--env=PAUSE=20").stderr
    x.manager.kill()
    x.start(x.manager)
    x.ask("change", x.id, "--now")
    eventually(lambda: x.steps() == 20, "the new pause")
    assert x.finish()["attempts"][0]["reason"] == "OPTIONS_CHANGED"


def check_inputs_in_checkpoint(x):
    """A new input replaces its copy in the checkpoint, unless the command has changed that copy."""
    source = x.top / "src"
    source.mkdir()
    (source / "step.sh").write_text("exit 1")
    (source / "log").write_text("")
    first = x.worker("v")
    x.start(x.manager, first)
    x.submit("--input=src", "--resume=src", "--output=src/log", "--resume-every=1s", "--attempts=1",
             script="echo step >>src/log; until [ -e $TOP/go ]; do sleep 0.2; done; . src/step.sh")
    eventually(lambda: checkpoint_has(x, "src/log", "step\n"), "a checkpoint", pause=0.2)
    (x.top / "go").touch()
    await_failure(x)
    first.kill()
    assert checkpoint_has(x, "src/log", "step\n")
    x.start(x.worker("w"))
    (source / "log").write_text("other")
    assert "'src/log'" in expect_error(x, "retry", x.id, "--input=src")
    (source / "log").write_text("")
    (source / "step.sh").write_text("echo fixed >>src/log")
    x.ask("retry", x.id, "--input=src")
    x.ask("watch", x.id)
    x.ask("get", x.id, "--to=got")
    assert (x.top / "got/src/log").read_text() == "step\nstep\nfixed\n"


def check_unnamed_files(x):
    """Undeclared files are stored or stay on the worker, and a wrong name of an output is not retried."""
    x.start(x.manager, x.worker("w"))
    (x.top / "input").touch()
    for size in 8, 100_000:  # The limit is 1 % of files.max_size.
        x.submit("--keep=90d", "--split=1", "--input=input", script=f"head -c {size} /dev/urandom >model.bin")
        x.ask("watch", x.id)
        eventually(lambda: not list(x.top.glob("w/work/*/attempts/*")), "the release of the folder")
        x.ask("get", x.id, f"--to={size}")
        assert {y.name: y.stat().st_size for y in (x.top / f"{size}/0").iterdir()} == {"model.bin": size}
        assert len(list(x.top.glob("w/work/*/kept/*"))) == (size > 8)
    assert round((int(x.task()["removalMs"]) / 1000 - time.time()) / 86400) == 90
    assert "'b'; to fetch" in x.run("run", "--follow", "--", "touch", "b").stderr and not (x.top / "b").exists()
    x.submit("--output=metric.json", script="echo 1 >>$TOP/ledger; echo 1 >metrics.json")
    assert "'metrics.json'" in await_failure(x) and x.steps() == 1


def check_output_of_some_pieces(x):
    """A job fails with bad_input if it needs an output that a finished piece never stored."""
    (x.top / "flow.toml").write_text(f"""flow = "lab/sweep"
        [jobs.fit]
        split = 2
        attempts = 1
        output = "a"
        script = "touch a b; test $COPPICE_PIECE = 0 -o -e {x.top}/go"
        [jobs.sum]
        after = "fit"
        input = "fit:b"
        command = "true"
        """)
    x.start(x.manager, x.worker("w", {"worker.slots": 1}))  # Piece 0 ends before piece 1 fails the job.
    x.ask("apply", "flow.toml")
    x.id = x.ask("flow", "start", "lab/sweep")
    await_failure(x)
    (x.top / "go").touch()
    x.ask("retry", f"{x.id}/fit", "--output=a", "--output=b")
    assert "1 of its 2 pieces ran with other outputs" in await_failure(x)


def check_broken_node(x):
    """The last try waits for the busy node, and says why."""
    good, bad = x.worker("good", {"worker.slots": "1"}), x.worker("bad")
    good.prefix, bad.prefix = ["env", f"TMPDIR={x.top}"], ["env", f"TMPDIR={x.top}/missing"]
    x.start(x.manager, good, bad)
    x.submit("--node=good", script=FRAMES)
    x.await_file("paused")
    x.submit("--attempts=3", script="mktemp")
    eventually(lambda: "nodeWait" in x.task(), "the wait", pause=0.1)
    printed = x.ask("explain", x.id)
    assert "keeps its last try for another node" in printed and "mktemp: " in printed, printed
    (x.top / "go").touch()
    x.ask("watch", x.id)
    assert [y["node"] for y in x.task()["attempts"]] == ["bad", "bad", "good"]


def check_gitignore(x):
    """--gitignore follows nested files, and warnings name the option that helps."""
    (x.top / "app/api").mkdir(parents=True)
    for name, text in ("api/.gitignore", ".env"), ("api/.env", ""), ("api/main.py", ""):
        (x.top / "app" / name).write_text(text)
    x.start(x.manager, x.worker("w"))
    assert "--gitignore" in x.run("run", "--input=app", "--", "true").stderr
    assert x.ask("run", "-fq", "--input=app", "--gitignore", "--", "ls", "-A", "app/api") == ".gitignore\nmain.py"
    assert "--input app/api/main.py" in expect_error(x, "run", "-f", "--attempts=1", "--", "cat", "app/api/main.py")
    assert "there is no node 'nowhere'" in x.run("run", "--node=nowhere", "--", "true").stderr


def check_many_ids(x):
    """Of many tasks, each is changed once and answered in order, although some are repeated or refused."""
    x.start(x.manager)
    specs = x.top / "specs"
    specs.write_text('{"kind":"noop"}\n' * 450)
    ids = x.ask("submit", specs).split()
    x.ask("cancel", *ids[::3])
    done = x.run("retry", "--priority=2", *ids)
    assert done.returncode != 0 and [y.split()[0] for y in done.stdout.splitlines()] == ids[::3], done
    lines = x.ask("change", "--priority=3", *(y for y in ids for _ in range(2 if y.endswith("7") else 1))).splitlines()
    assert [y.split()[0] for y in lines if " is changed" in y] == ids, lines
    # Each command is one event.
    events = [y for y in x.ask("events").splitlines() if "priority" in y]
    assert len(events) == 2 and "and 149 more" in events[0] and "and 449 more" in events[1], events


def check_full_disk(x):
    """A failure on a disk that others have filled is no try, but one on a disk that the task has filled is."""
    disk = x.top / "disk"
    disk.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64M", "none", disk], check=True)
    try:
        x.start(x.manager, x.worker("w", {"data.dir": disk / "w"}))
        x.submit("--attempts=1", script="touch $TOP/paused; until [ -e $TOP/go ]; do sleep 0.2; done; "
                 "head -c 2M /dev/zero >file")
        x.await_file("paused")
        subprocess.run(["cp", "/dev/zero", disk / "other"], stderr=subprocess.DEVNULL)
        (x.top / "go").touch()
        eventually(lambda: str(disk) in x.run("status").stdout, "the disk in the status", pause=0.2)
        (disk / "other").unlink()
        x.ask("watch", x.id)
        x.submit("--attempts=1", script="cat /dev/zero >file")
        assert "it has filled the disk" in await_failure(x) and x.task()["attempt"] == 1, x.task()
    finally:
        subprocess.run(["umount", "--lazy", disk], check=True)


CHECKS = [check_four_rescues, check_now, check_inputs_in_checkpoint, check_broken_node, check_unnamed_files,
          check_output_of_some_pieces, check_gitignore, check_many_ids]


def run(args, folder):
    return run_checks(args.binary, folder, [check_full_disk] if args.full_disk else CHECKS)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    parser.add_argument("--full-disk", action="store_true", help="only that check; needs root")
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-change-"))
