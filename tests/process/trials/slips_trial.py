#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that an operator's slip destroys nothing, and that status and apply report what is left to do."""

import argparse
import pathlib
import shutil
import signal
import subprocess
import sys

from harness import clocked_cluster
from harness.clocked_cluster import eventually
from harness.frames_job import run_checks


def check_empty_manager(x):
    """A busy worker keeps away from a manager without its data. An idle one joins, and shows no old output."""
    busy, idle = x.worker("busy"), x.worker("idle")
    x.start(x.manager, busy, idle)
    x.submit("--node=idle", script="echo old")
    old = x.id
    x.ask("watch", old)
    x.submit("--node=busy", "--output=frames")
    x.await_file("paused")
    eventually(lambda: all((x.top / y / "cluster-id").exists() for y in ("busy", "idle")), "the id of the cluster")
    x.manager.stop()
    (x.top / "a").rename(x.top / "disk")
    x.manager.start()
    eventually(lambda: "busy belongs to another cluster" in x.run("status").stdout, "the report", pause=0.2)
    eventually(lambda: "empty its data folder" in busy.log(), "the way out")
    assert x.ask("run", "-qf", "--", "echo", "new") == x.ask("logs", old) == "new"
    x.manager.stop()
    shutil.rmtree(x.top / "a")
    (x.top / "disk").rename(x.top / "a")
    x.start(x.manager)
    x.finish()
    eventually(lambda: x.run("logs", old).stdout == "old\n", "the old output", pause=0.2)


def check_other_task(x):
    """A waiting client does not take a new cluster's task for its own."""
    x.start(x.manager)
    x.submit()
    with subprocess.Popen([x.binary, "watch", x.id, "--connect", x.manager.address], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as watch:
        try:
            watch.stdout.readline()
            watch.send_signal(signal.SIGSTOP)
            x.manager.kill()
            shutil.rmtree(x.top / "a")
            x.start(x.manager)
            x.submit()
            x.ask("cancel", x.id)
            watch.send_signal(signal.SIGCONT)
            assert "another task" in watch.communicate(timeout=clocked_cluster.PATIENCE)[1] and watch.returncode == 3
        finally:
            watch.kill()


def check_hopeless(x):
    """Status names tasks that cannot start, and only one that fits no node fails the check."""
    x.start(x.manager, x.worker("w", {"worker.slots": 1}))
    first = x.ask("run", "--paused", "--", "true")
    x.submit("--after", first)
    x.ask("cancel", first)
    x.submit("--pool=db:1", script="coppice run --wait --pool db:1 -- true")
    for text in f"its dependency on {first} cannot be met", "the pool 'db' is filled":
        eventually(lambda text=text: text in " ".join(x.run("status").stdout.split()), text, pause=0.5)
    for n in range(1, 12):
        x.submit(f"--ram={n}0M")
    eventually(lambda: x.run("status", "--check").returncode == 0, "the check", pause=0.5)
    x.submit("--label=partition=typo")
    done = x.run("status", "--check")
    assert done.returncode == 1 and f"task {x.id} " in done.stdout, done


def check_prune(x):
    """Apply removes what has left a file, but not what has moved to another one or to standard input."""
    def text_of(names):
        return "".join(f'[trigger."p/{y}"]\ncron = "0 2 1 1 *"\ncommand = "true"\n' for y in names)

    def apply(file, names, *options):
        (x.top / file).write_text(text_of(names))
        done = x.run("apply", file, *options)
        assert done.returncode == 0, done
        return done.stdout + done.stderr

    x.start(x.manager)
    apply("one.toml", "abcd")
    (x.top / "other").mkdir()
    apply("other/one.toml", "b")
    subprocess.run([x.binary, "apply", "-", "--connect", x.manager.address], input=text_of("c"), text=True, check=True)
    assert apply("./one.toml", "a", "--strict", "--no-prune").count("is no longer in") == 1
    for options in ["--diff"], []:
        assert "p/d is removed" in apply("one.toml", "a", *options)
    assert [y for y in "abcd" if f"p/{y}" in x.ask("trigger", "list")] == list("abc")


def check_backlog(x):
    """The events of a pause outlast a kill and keep a rename from being applied, and each of them runs once."""
    def apply(name):
        (x.top / "shop.toml").write_text(f"""[trigger."p/{name}"]
            on = "paid"
            env = {{ N = "{{{{event.n}}}}" }}
            script = "echo $N >>{x.top}/handled" """)
        return x.run("apply", "shop.toml")

    def emit(n):
        x.ask("emit", "paid", "--data", f'{{"n": {n}}}')

    x.start(x.manager, x.worker("w"))
    apply("old")
    x.ask("trigger", "pause", "p/old")
    emit(0)
    assert "1 event discarded" in x.ask("trigger", "pause", "--discard", "p/old")
    emit(1)
    x.manager.kill()
    x.manager.start()
    assert "would drop 1 event" in apply("new").stderr
    x.ask("trigger", "resume", "p/old")
    eventually((x.top / "handled").exists, "the run")
    emit(2)
    assert "p/old is removed" in apply("new").stdout
    emit(3)
    eventually(lambda: {"2", "3"} <= set((x.top / "handled").read_text().split()), "the runs")
    assert sorted((x.top / "handled").read_text().split()) == ["1", "2", "3"]
    assert len(x.ask("tasks", "--all", "--json").splitlines()) == 3


def check_old_event(x):
    """A node that comes back runs a new trigger only for events that are newer than the trigger."""
    def define(name):
        (x.top / f"{name}.toml").write_text(f"""[trigger."p/{name}"]
            on = "wipe"
            where = "every-node"
            env = {{ WHAT = "{{{{event.what}}}}" }}
            script = "echo $WHAT >>{x.top}/{name}" """)
        x.ask("apply", f"{name}.toml")

    def emit(what):
        x.ask("emit", "wipe", "--data", f'{{"what": "{what}"}}')

    def seen(name):
        return (x.top / name).read_text().split() if (x.top / name).exists() else []

    worker = x.worker("w")
    x.start(x.manager, worker)
    define("older")
    eventually(lambda: seen("older") or emit("probe"), "the first trigger", pause=1)
    worker.stop()
    emit("old")
    define("newer")
    emit("new")
    x.start(worker)
    eventually(lambda: {"old", "new"} <= set(seen("older")) and "new" in seen("newer"), "the runs")
    assert seen("newer") == ["new"]


def run(args, folder):
    return run_checks(args.binary, folder,
                      [check_empty_manager, check_other_task, check_hopeless, check_prune, check_backlog,
                       check_old_event])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=lambda x: pathlib.Path(x).resolve())
    sys.exit(clocked_cluster.try_out(run, parser.parse_args(), "coppice-slips-"))
