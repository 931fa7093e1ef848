#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that the work of commands is kept: in folders on workers, and in files that the next attempt resumes from."""

import concurrent.futures
import contextlib
import hashlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import urllib.request

import files_trial
from harness.clocked_cluster import PATIENCE, SKIPPED, eventually

# Counts up in two files that must agree, and records each SIGINT in the file `signals`.
COUNTER = """
trap 'echo INT >>signals; exit 0' INT
test -e pair || { echo 0 >a; echo 0 >b; ln -s "$PWD/a" pair; rm todo; }
echo "from $(cat pair) $(cat b) $(ls)" | xargs
while n=$(($(cat pair) + 1)); do
  echo $n >new; mv new a; echo $n >new; mv new b; sleep 0.1
done
"""

# A Python program that leaks memory. Once it holds `near_limit` MiB, each further one takes 2 s.
LEAK = """
import os, sys, time
mib, stays, near_limit = map(int, sys.argv[1:])
kept = []
for step in range(int(open("state").read()) if os.path.exists("state") else 0, mib + stays):
    kept.append(b"x" * (1 << 20 if step < mib else 0))
    time.sleep(2 if sum(map(len, kept)) >> 20 >= near_limit else 0.06)
    with open("new", "w") as file:
        file.write(str(step + 1))
    os.replace("new", "state")
"""


class Trial(files_trial.Trial):
    """A cluster with helpers that wait for the attempts of a task."""

    def node(self, name, port, settings):
        patient = {"lease.duration": "15s", "keepalive.limit": "10s", "raft.election_timeout": "3s",
                   "raft.heartbeat": "200ms", "files.grace": "30s"}
        return super().node(name, port, patient | settings)

    def worker(self, name, settings):
        return super().worker(name, {"worker.slots": 6, **settings})

    def until(self, name, condition, what, patience=PATIENCE):
        """Waits until the task meets the condition, and returns its details."""
        return eventually(lambda: condition(task := self.task(name)) and task, f"{name}: {what}", patience, 0.1)

    def running(self, name, attempt):
        """Waits until this attempt of the task runs, and returns the task's details."""
        return self.until(name, lambda x: (x.get("state"), x.get("attempt")) == ("RUNNING", attempt),
                          f"attempt {attempt}")

    def ended(self, name, patience=PATIENCE):
        """Waits until the task has ended, and returns its details."""
        return self.until(name, lambda x: x.get("state") in ("SUCCEEDED", "FAILED", "CANCELLED"), "its end", patience)

    def node_of(self, task):
        return next(x for x in self.workers if x.name == task["attempts"][-1]["node"])

    def log(self, name, attempt):
        return eventually(lambda: self.run("logs", name, f"--attempt={attempt}").stdout, "output", pause=0.1)

    def fetched_sizes(self, code, *words):
        """Runs `coppice get`, which must exit with *code*, and returns the size of each fetched file."""
        to = pathlib.Path(tempfile.mkdtemp(dir=self.home))
        done = self.run("get", *words, "--to", to)
        assert done.returncode == code, done
        return {str(x.relative_to(to)): x.stat().st_size for x in to.rglob("*") if x.is_file()}


def check_large_output(trial):
    """An output beyond the limit is computed once, and can be had after a restart of its worker."""
    name = trial.shell("echo 1 >small; echo >other; head -c 50M /dev/zero >model", "--output=small", "--output=model")
    task = trial.ended(name)
    assert (task["attempt"], task["error"]["code"]) == (1, "bad_output"), task
    assert trial.node_of(task).stop() == 0
    assert trial.fetched_sizes(4, name) == {"small": 2}
    trial.node_of(task).start()
    eventually(lambda: trial.run("files", name).returncode == 0, "the folder", pause=0.1)
    assert trial.fetched_sizes(0, name) == {"small": 2, "model": 50 << 20}


def check_folders(trial):
    """The folder of a running attempt can be read, and so can that of a failed one."""
    name = trial.shell("mkdir d; echo 12 >d/part; echo ready; sleep 1000")
    trial.log(name, 1)
    trial.refuses("--attempt=last", "get", name)
    assert trial.fetched_sizes(0, name, "--attempt=last") == {"d/part": 3}
    trial.ask("cancel", name)
    trial.ended(name)
    assert trial.fetched_sizes(0, name, "d/p*", "--attempt=1") == {"d/part": 3}
    assert re.search(r"^lost .* cancelled ", trial.ask("task", name), re.M)
    name = trial.shell("echo 1 >a", "--output=a", "--output=b", "--attempts=1")
    assert trial.ended(name)["error"]["code"] == "missing_output" and trial.fetched_sizes(4, name) == {"a": 2}


def check_leftover(trial):
    """A process that is left behind may finish an output, and a monitor is stopped without a warning."""
    name = trial.shell("while sleep 0.1; do date; done >monitor & for i in 1 2 3; do echo $i >>out; sleep 0.5; done &",
                       "--output=out")
    task = trial.ended(name)
    assert task["state"] == "SUCCEEDED" and "warning" not in task, task
    assert trial.fetched_sizes(0, name) == {"out": 6} and "left behind" in trial.log(name, 1)


def check_moves(trial):
    """A command goes on after a drain, a regeneration, a stop, a cancel, a crash and a machine that dies."""
    (trial.home / "todo").touch()
    name = trial.shell(COUNTER, "--input=todo", "--resume=.", "--resume-every=500ms", "--stop-signal=int")

    def drain(node):
        trial.ask("drain", node.name, "--wait")
        trial.ask("release", node.name)

    def stop(node):
        assert node.stop() == 0
        node.start()

    def cancel(_):
        trial.ask("cancel", name)
        trial.ended(name)
        trial.ask("retry", name)

    def die(node):
        pid = next(x["pid"] for x in trial.rows("nodes") if x["name"] == node.name)
        os.kill(int(pid), signal.SIGKILL)
        for _ in range(2):  # The second checkpoint is by the incarnation that has adopted the command.
            saved = trial.task(name)["checkpoint"]
            trial.until(name, lambda x, last=saved: x["checkpoint"] != last, "a copy")
        files_trial.restart(node)

    reached = -1
    for attempt, move in enumerate([drain, lambda _: trial.ask("regenerate", name), stop, cancel, die, None], 1):
        trial.running(name, attempt)
        first, second, *files = trial.log(name, attempt).splitlines()[0].split()[1:]
        assert int(first) - int(second) in (0, 1) and int(first) > reached and "todo" not in files, (first, files)
        reached = int(first)
        task = trial.until(name, lambda x, n=attempt: x.get("checkpoint", {}).get("attempt") == n, "a copy")
        if move:
            move(trial.node_of(task))
    assert trial.fetched_sizes(0, name, "signals", "--attempt=last") == {"signals": 4 * len("INT\n")}
    assert task.get("tries", 0) == 0, task
    assert [(x["attempt"], x["cause"]) for x in trial.rows("regenerations", name)] == [(2, "ASKED")]
    trial.ask("cancel", name)
    trial.ended(name)
    trial.ask("retry", "--fresh", name)
    trial.running(name, 7)
    assert trial.log(name, 7).startswith("from 0 0")
    trial.ask("cancel", name)
    with urllib.request.urlopen(f"http://{trial.http}/metrics", timeout=PATIENCE) as page:
        assert re.search(r'lost_seconds_total{cause="node_gone"} [0-9.]*[1-9]', page.read().decode())


def check_patches(trial):
    """A large file in which each attempt changes a byte arrives whole on other workers, and over HTTP."""
    script = """test -e db || head -c 9M /dev/urandom >db
        before=$(sha256sum <db)
        printf $COPPICE_ATTEMPT | dd of=db bs=1 seek=${COPPICE_ATTEMPT}M conv=notrunc status=none
        echo $before $(sha256sum <db); sleep 1000"""
    name, last = trial.shell(script, "--resume=db", "--stop-signal=term"), None
    for attempt in 1, 2, 3:
        node = trial.node_of(trial.running(name, attempt)).name
        before, _, after, _ = trial.log(name, attempt).splitlines()[0].split()
        assert before == (last or before), attempt
        last = after
        trial.ask("drain", node, "--wait")
        trial.running(name, attempt + 1)
        trial.ask("release", node)
    with urllib.request.urlopen(f"http://{trial.http}/v1/checkpoints/{name}/content?path=db", timeout=PATIENCE) as page:
        assert hashlib.sha256(page.read()).hexdigest() == last
    trial.ask("cancel", name)


def check_strays(trial):
    """What outlives keeper and launcher together is killed when their node is back."""
    name = trial.shell("sleep 1000 & echo $PPID $!; wait", "--attempts=1")
    launcher, stray = map(int, trial.log(name, 1).split())
    node = trial.node_of(trial.running(name, 1))
    for pid in (node.keeper.pid, stray):
        os.kill(pid, signal.SIGSTOP)
    os.kill(launcher, signal.SIGKILL)
    files_trial.restart(node)

    def is_dead():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return ") Z " in pathlib.Path(f"/proc/{stray}/stat").read_text()
        return True

    eventually(is_dead, "the end of the stray process", pause=0.1)


def check_fallback(trial):
    """After two failures from a half-written file, the one before counts."""
    name = trial.shell("""test -e state && exec grep whole state
        echo whole >state; until $TASK $COPPICE_TASK_ID | grep -q ^checkpoint; do sleep 0.5; done
        trap 'echo half >state; exit 1' TERM; echo ready; while :; do sleep 0.5 || :; done""",
                       "--resume=state", "--resume-every=200ms", "--backoff=10ms",
                       f"--env=TASK={trial.binary} task --connect={trial.address}")
    trial.log(name, 1)
    trial.ask("regenerate", name)
    task = trial.ended(name)
    assert task["state"] == "SUCCEEDED" and task["attempts"][2]["fellBack"], task


def check_no_copy(trial):
    """Files that do not fit are named in `status`, and their command is not stopped for nothing."""
    name = trial.shell("head -c 50M /dev/zero >new; mv new state; sleep 1000", "--resume=state",
                       "--resume-every=300ms")
    eventually(lambda: re.search(f"{name} has had no copy.*files.max_size", trial.run("status").stdout, re.S),
               "a warning", pause=0.2)
    trial.refuses("files.max_size", "regenerate", name)
    assert trial.task(name)["attempt"] == 1
    trial.ask("cancel", name)
    name = trial.shell("echo ready; sleep 1000", "--resume=typo")
    trial.log(name, 1)
    trial.refuses("has written none", "regenerate", name)
    trial.ask("cancel", name)


def check_leaks(trial, ram=100, times=2, near_limit=None):
    """A task that leaks is regenerated in time, and one that is only large is left alone."""
    def start(mib, stays):
        return trial.ask("run", f"--ram={ram}M", "--resume=state", "--", sys.executable, "-c", LEAK, mib, stays,
                         near_limit or ram)

    leaking, large = start(times * ram, 0), start(int(0.85 * ram) - 4, 50)
    task = trial.ended(leaking, PATIENCE + times * ram)
    assert [x["reason"] for x in task["attempts"]] == ["TASK_REGENERATED"] * (task["attempt"] - 1) + ["COMPLETED"], task
    assert task["attempt"] > times and "memory " in trial.ask("regenerations", leaking)
    steady = trial.ended(large)
    assert (steady["state"], steady["attempt"]) == ("SUCCEEDED", 1), steady
    return (f"a leak of {times} times its --ram: {task['attempt'] - 1} regenerations, no out_of_memory; "
            f"one with a peak of {int(steady['attempts'][0]['peakMemoryBytes']) / (ram << 20):.0%}: none")


def check_slow_leaks(trial):
    """A task that leaks slowly near its limit is regenerated, and one that is only large is left alone."""
    check_leaks(trial, near_limit=86)


@contextlib.contextmanager
def cluster(binary):
    if subprocess.run([*files_trial.UNSHARE, "true"], check=False).returncode != 0:
        print("SKIPPED: no mount namespaces")
        sys.exit(SKIPPED)
    with tempfile.TemporaryDirectory(prefix="coppice-resume-") as name:
        trial = Trial(str(pathlib.Path(binary).resolve()), pathlib.Path(name), "managers")
        try:
            for node in trial.nodes:
                node.start()
            eventually(lambda: trial.run("run", "--wait", "--resume=.", "--", "true").returncode == 0, "the cluster")
            yield trial
        except BaseException:
            for node in trial.nodes:
                print(f"-- {node.name}\n{node.log()[-2500:]}")
            raise
        finally:
            for node in trial.nodes:
                node.kill()


def main():
    with cluster(sys.argv[1]) as trial, concurrent.futures.ThreadPoolExecutor() as pool:
        for checks in ([check_folders, check_leftover, check_fallback, check_no_copy, check_slow_leaks],
                       [check_large_output], [check_strays], [check_patches], [check_moves]):
            for check, _ in zip(checks, pool.map(lambda x: x(trial), checks)):
                print(check.__doc__, flush=True)
    print("passed")


if __name__ == "__main__":
    main()
