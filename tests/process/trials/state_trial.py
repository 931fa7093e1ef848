#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that a resumed task finds all of its work, however it was saved.

COPPICE_FIRST_SEED and COPPICE_SEEDS choose the generated programs.
"""

import argparse
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.frames_job import run_checks

FIRST_SEED, SEEDS = int(os.environ.get("COPPICE_FIRST_SEED", "1")), int(os.environ.get("COPPICE_SEEDS", "6"))
EVENTS = ["drain", "drain", "kill", "fail", "input", "input", "env", "continue"]
NAMES = ["a", "b", "c", "in/x", "in/y", "d/a", "d/'e f'", "e/a"]
ACTIONS = ["echo {n} >{p}", "echo {n} >>{p}", "cat option >>{p}", "mv -T {p} {q}", "truncate -s {n} {p}", "rm {p}",
           "ln -fLT {p} {q}", "ln -sfT {p} {q}", "chmod 700 {p}", "mkdir -p d e in", "mv -T d e", "rm -r e",
           "touch -r {p} .time; printf {n} | dd of={p} conv=notrunc; touch -r .time {p}"]
LISTING = """{ find . -mindepth 1 ! -type d -printf '%p %y %m %n %l\\n' -o -printf '%p\\n'
             find . -type f -exec cksum {} +; } | sort >$REPORT.listing"""
# The three ways to checkpoint: what a program does to save, and then before it fails. Only `coppice checkpoint` has
# taken its snapshot by then. The line allows for the start of the next step.
WAYS = [(":", ":"), ("coppice checkpoint state", "rm -rf a d in; echo >>b"),
        ("echo checkpoint state >&$COPPICE_PROGRESS_FD", "echo >next")]
AT_GATE = """if [ ! -e $REPORT.{i} ]; then
  touch $REPORT.{i}
  until [ -s $REPORT.{i} ]; do sleep 0.2; [ ! -e $COPPICE_ATTEMPT_FOLDER/checkpoint-wanted ] || {save}; done
  {spoil}; exit $(cat $REPORT.{i})
fi"""


def generate(seed):
    """Returns the phases of a program. It is disturbed between them."""
    dice = random.Random(seed)
    return ["\n".join(dice.choice(ACTIONS).format(n=dice.randrange(100), p=dice.choice(NAMES), q=dice.choice(NAMES))
                      for _ in range(12)) for _ in range(len(EVENTS) + 1)]


def script_of(seed):
    save, spoil = WAYS[seed % len(WAYS)]
    return "\n".join(
        f"rm -f next; if [ $(cat ${{COPPICE_CHECKPOINT:-state}} || echo 0) = {i} ]; then\n{phase}\n"
        f"echo {i + 1} >state; {save}; COPPICE_CHECKPOINT=; echo {i} >>$REPORT.ran\nfi\n"
        + (AT_GATE.format(i=i, save=save, spoil=spoil) if i < len(EVENTS) else LISTING)
        for i, phase in enumerate(generate(seed)))


def has_saved(x, task):
    info = json.loads(x.ask("task", "--json", task))
    return "resume" in info["spec"]["exec"]["files"] or info.get("checkpoint", {}).get("attempt") == info["attempt"]


def disturb(x, workers, event, gates):
    """Ends the attempts that wait at *gates*, a file for each task."""
    if event == "drain":
        x.ask("release", workers[1].name)
        x.ask("drain", "--wait", workers[0].name)
        workers.reverse()
    elif event == "kill":
        for task in gates:  # Otherwise it would rightly repeat a phase.
            eventually(lambda y=task: has_saved(x, y), "the checkpoint", pause=0.1)
        workers[0].kill()
        workers[0].start()
    elif event in ("input", "env"):
        x.ask("change", *gates, "--now", "--input=option" if event == "input" else "--env=OTHER=1")
    else:
        for gate in gates.values():
            gate.write_text("1" if event == "fail" else "85")


def check_generated(x):
    """After moves, failures and changes, generated programs leave the same files as an undisturbed run."""
    workers = [x.worker(name, {"worker.slots": SEEDS}) for name in "vw"]
    x.start(x.manager, *workers)
    x.ask("drain", "w")
    (x.top / "in").mkdir()
    for name in "in/x", "in/y", "option":
        (x.top / name).write_text("input\n")
    tasks = {}
    for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
        shutil.copytree(x.top / "in", x.top / f"calm{seed}/in")
        x.submit(*["--resume=."] * (seed % len(WAYS) == 0), "--input=in", "--input=option", "--continue-on=85",
                 "--attempts=9", "--stop-timeout=9s", f"--env=REPORT={x.top}/{seed}", script=script_of(seed))
        tasks[x.id] = seed
    events = random.Random(FIRST_SEED).sample(EVENTS, len(EVENTS))
    for i, event in enumerate([*events, None]):
        for seed in tasks.values():
            shutil.copy(x.top / "option", x.top / f"calm{seed}")
            subprocess.run(["sh", "-c", f"{generate(seed)[i]}\necho {i + 1} >state\n{LISTING}"], capture_output=True,
                           cwd=x.top / f"calm{seed}", env={**os.environ, "REPORT": f"{x.top}/calm{seed}"}, check=True)
            x.await_file(f"{seed}.{i if event else 'listing'}")
        if event == "input":
            (x.top / "option").write_text(f"{i}\n")
        if event:
            disturb(x, workers, event, {task: x.top / f"{seed}.{i}" for task, seed in tasks.items()})
    assert "warning" not in x.ask("watch", *tasks)
    for seed in tasks.values():
        got, calm = ((x.top / f"{name}{seed}.listing").read_text().splitlines() for name in ("", "calm"))
        assert got == calm, (seed, events, set(got) ^ set(calm))
        assert (x.top / f"{seed}.ran").read_text().split() == list(map(str, range(len(EVENTS) + 1))), (seed, events)


def check_left_behind(x):
    """Files that `resume` does not name move too, unless they are excluded."""
    x.start(x.manager, x.worker("w"))
    (x.top / "f.toml").write_text("""flow = "p/f"
        [jobs.a]
        script = 'test -e state -a ! -e x.tmp && exec mv plot out; touch state plot x.tmp; exit 85'
        resume = "state"
        output = "out"
        exclude = "*.tmp"
        continue_on = [85]
        [jobs.b]
        input = "a:out"
        command = "true"
        """)
    x.ask("apply", "f.toml")
    started = x.ask("flow", "start", "p/f")
    x.ask("watch", started)
    assert "warning" not in x.ask("flow", "status", started)
    x.ask("files", f"{started}/a", "--remove")
    assert "warning: a: its outputs were removed" in x.ask("flow", "status", started)


def check_corrected(x):
    """A task that gets --resume takes the files from its old folder, or the user learns that they are gone."""
    x.start(x.manager, x.worker("v"), x.worker("w"))
    for options in [], ["--resume=stat"], ["--output=state"]:
        x.submit("--attempts=1", *options, script="test -e state || { touch state; false; }")
        assert x.run("watch", x.id).returncode == 1
        assert "warning" not in x.run("retry", x.id, "--resume=state").stderr
        x.ask("watch", x.id)
    x.submit("--attempts=1", script="false")
    x.run("watch", x.id)
    eventually(lambda: x.run("files", x.id, "--attempt=1").returncode, "the removal of the empty folder")
    assert "warning: the next attempt may start without" in x.run("retry", x.id, "--resume=state").stderr


def check_surroundings(x):
    """The path stays, TMPDIR lasts as long as the attempt, and a replaced input stays newer than what was built."""
    x.start(x.manager, x.worker("w"))
    source = x.top / "source"
    source.write_text("old")
    x.submit("--input=source", "--resume=built", "--continue-on=85", "--attempts=1", script="""
        mkdir -p built; pwd -P >>built/paths; echo $TMPDIR >>$TOP/temporary; touch $TMPDIR/file
        case $COPPICE_ATTEMPT in
          1) touch built/object $TOP/paused; until [ -e $TOP/go ]; do sleep 0.1; done; cp $TMPDIR/file built; exit 1;;
          2) exit 85
        esac
        test -e built/file -a source -nt built/object -a $(sort -u built/paths | wc -l) = 1""")
    x.await_file("paused")
    x.ask("regenerate", "w", "--wait")
    (x.top / "go").touch()
    assert x.run("watch", x.id).returncode == 1
    source.write_text("new")
    os.utime(source, (1e9, 1e9))
    x.ask("retry", x.id, "--input=source")
    x.ask("watch", x.id)
    assert x.task()["attempt"] == 3 and "warning" not in x.task(), json.dumps(x.task())
    folders = set((x.top / "temporary").read_text().split())
    eventually(lambda: len(folders) == 3 and not any(map(os.path.exists, folders)), "the removal of TMPDIR")


def run(args, folder):
    return run_checks(args.binary, folder, [check_generated, check_left_behind, check_corrected, check_surroundings])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-state-"))
