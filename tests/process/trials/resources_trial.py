#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs commands that ask for processors, memory and GPUs on a node with two shards and no control group of its own.

BINARY is the program coppice.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

from harness.clocked_cluster import PATIENCE, Node, eventually, free_ports

MIB = 1 << 20
HOLD_MEMORY = "import time; b = b'x' * ({mib} << 20); {then}"
# The definition of a trigger that runs on every node.
EVERY_NODE = """
[trigger."p/own"]
on = "never"
where = "every-node"
gpus = 2
script = 'echo $CUDA_VISIBLE_DEVICES'
"""


class Trial:
    """Runs commands against one node, and queries its tasks and resources."""

    def __init__(self, node, folder):
        self.node = node
        self.folder = folder

    def run(self, *words, text=None):
        return subprocess.run([self.node.binary, *map(str, words)], input=text, capture_output=True, text=True,
                              env={**os.environ, "COPPICE_ADDRESS": self.node.address}, timeout=PATIENCE, check=False)

    def ask(self, *words, text=None):
        done = self.run(*words, text=text)
        assert done.returncode == 0, (words, done)
        return done.stdout.strip()

    def task(self, name):
        return json.loads(self.ask("task", name, "--json"))

    def python(self, code, *options):
        """Returns the task that has run *code*."""
        return self.task(self.run("run", "--wait", *options, "--", sys.executable, "-c", code).stdout.strip())

    def submit_gated(self, gate, *options):
        """Submits a task that prints its GPUs, and ends when the file *gate* exists."""
        script = f"echo gpus=$CUDA_VISIBLE_DEVICES; until [ -e {self.folder / gate} ]; do sleep 0.2; done"
        return self.ask("run", *options, "--", "sh", "-c", script)

    def gpus_of(self, task):
        return eventually(lambda: self.run("logs", task).stdout.strip(), "its start").removeprefix("gpus=")

    def await_explanation(self, task, text):
        eventually(lambda: text in self.run("explain", task).stdout, text)

    def resources(self):
        return json.loads(self.ask("nodes", "--json")).get("resources", {})

    def kill_node_process(self):
        before = json.loads(self.ask("nodes", "--json"))
        os.kill(int(before["pid"]), signal.SIGKILL)
        eventually(lambda: json.loads(self.run("nodes", "--json").stdout or "{}").get("pid", before["pid"])
                   != before["pid"], "the next incarnation")


def check_limits(trial):
    """Memory counts once, for all processes, also for those that hide."""
    shared = HOLD_MEMORY.format(mib=60, then="import os; os.fork(); os.fork(); time.sleep(3)")
    task = trial.python(shared, "--ram=128M", "--attempts=1")
    assert task["state"] == "SUCCEEDED" and 60 < int(task["attempts"][0]["peakMemoryBytes"]) / MIB < 100, task
    spawning = "import subprocess; end = time.time() + 1\nwhile time.time() < end: subprocess.run('true')"
    task = trial.python(HOLD_MEMORY.format(mib=80, then=spawning), "--ram=128M", "--attempts=1")
    assert task["state"] == "SUCCEEDED", task
    hidden = "import os; os.fork(); os.fork() or os.setsid(); " + HOLD_MEMORY.format(mib=40, then="time.sleep(600)")
    task = trial.python(hidden, "--ram=128M", "--attempts=1")
    assert task["error"]["code"] == "out_of_memory" and "its ram is 128 MiB" in task["cause"], task
    assert int(task["attempts"][0]["peakMemoryBytes"]) > 128 * MIB and int(task["attempts"][0]["cpuMs"]) > 0, task
    task = trial.python(HOLD_MEMORY.format(mib=200, then=""), "--memory=100M", "--attempts=1")
    assert "(try --ram)" in task["cause"], task


def check_growth(trial):
    """Only the piece that needs more memory gets more."""
    code = HOLD_MEMORY.format(mib="(100 if {{piece}} == 0 else 1)",
                              then="import os; time.sleep(600 * (len(b) >> 20 > int(os.environ['COPPICE_RAM_MIB'])))")
    job = trial.python(code, "--split=3", "--ram=32M", "--ram-max=1G", "--backoff=10ms")
    assert job["state"] == "SUCCEEDED", job
    assert [int(x.get("ramBytes", 0)) // MIB for x in trial.task(job["id"] + "/0")["attempts"]] == [0, 64, 128]
    median, largest = (int(job["pieces"][x]["peakMemoryBytes"]) / MIB for x in ("median", "largest"))
    assert median < 32 < 100 < largest, job


def check_variables(trial):
    """Commands learn what they have, and rank above the node for the kernel's OOM killer."""
    def printed(script, *options):
        return trial.ask("run", "--follow", *options, "--", "sh", "-c", script)
    assert printed("echo $OMP_NUM_THREADS", "--cpus=3") == "3"
    assert printed("echo $OMP_NUM_THREADS", "--cpus=3", "--env=OMP_NUM_THREADS=1") == "1"
    assert printed("echo ${OMP_NUM_THREADS-none} ${CUDA_VISIBLE_DEVICES-unset}", "--weight=3") == "none"
    assert printed("echo $CUDA_VISIBLE_DEVICES ${ROCR_VISIBLE_DEVICES-unset}", "--gpus=2") == "4,7 unset"
    own = int(pathlib.Path("/proc/self/oom_score_adj").read_text())
    assert int(printed("cat /proc/self/oom_score_adj")) == min(max(own, 0) + 500, 1000)
    # The launcher restores its own oom_score_adj once the command has started.
    printed(f'until [ "$(cat /proc/$PPID/oom_score_adj)" = {own} ]; do sleep 0.01; done', "--timeout=20s")
    trial.ask("run", "--wait", "--ram=512M", "--attempts=1", "--", "node", "-e", "setTimeout(() => {}, 300)")


def check_bookings(trial):
    """Nothing is promised twice: not to another shard, not to the node's own triggers, not after a crash."""
    first = trial.submit_gated("first", "--product=a", "--ram=600M", "--gpus=1")
    assert trial.gpus_of(first) == "4"
    trial.kill_node_process()
    trial.ask("apply", "-", text=EVERY_NODE)
    second = trial.submit_gated("second", "--product=b", "--ram=600M")
    trial.await_explanation(second, "it needs 600 MiB; the most that is free is 424 MiB, on n")
    assert trial.ask("run", "--follow", "--gpus=1", "--", "printenv", "CUDA_VISIBLE_DEVICES") == "7"
    eventually(lambda: "a private one-node cluster" in trial.node.log(), "the node knows the trigger")
    trial.ask("trigger", "fire", "p/own")
    eventually(lambda: (x := trial.resources()).get("promisedRamBytes") == str(600 * MIB)
               and x.get("promisedGpus") == 1 and "usedRamBytes" in x, "the figures of the node")
    too_large = trial.run("run", "--ram=1.5G", "--", "true")
    assert "the task requests 1536 MiB, and will wait" in too_large.stderr, too_large
    trial.await_explanation(too_large.stdout.strip(), "no node is large enough")
    assert "4,7" not in trial.run("logs", "p/own").stdout
    for gate in "first", "second":
        (trial.folder / gate).touch()
    trial.ask("watch", first, second)
    assert [len(trial.task(x)["attempts"]) for x in (first, second)] == [1, 1]
    eventually(lambda: trial.run("logs", "p/own").stdout == "4,7\n", "the node's own run")


def check_starvation(trial):
    """A stream of small tasks in one shard does not starve a large task in the other."""
    small = trial.ask("run", "--product=a", "--split=100000", "--", "sleep", "0.0{{piece}}")
    eventually(lambda: trial.task(small)["pieces"].get("succeeded", 0) > 8, "the stream")
    trial.ask("run", "--wait", "--product=b", "--cpus=4", "--ram=1G", "--", "true")
    trial.ask("cancel", small)


def main():
    ports = free_ports()
    for name in "CUDA_VISIBLE_DEVICES", "OMP_NUM_THREADS":
        os.environ.pop(name, None)
    with tempfile.TemporaryDirectory(prefix="coppice-resources-") as name:
        node = Node(sys.argv[1], pathlib.Path(name), "n", next(ports), {
            "cluster.shards": 2, "worker.slots": 4, "worker.ram": "1G", "worker.gpus": "4,7",
            "keepalive.interval": "200ms"})
        node.fakes_time = False
        node.start()
        trial = Trial(node, pathlib.Path(name))
        try:
            eventually(lambda: trial.run("run", "--wait", "--cpus=1", "--", "true").returncode == 0, "the node")
            for shard, product in enumerate("ab"):
                trial.ask("product", "bind", product, shard)
            for check in check_limits, check_growth, check_variables, check_bookings, check_starvation:
                print(check.__doc__, flush=True)
                check(trial)
        except BaseException:
            print(node.log()[-3000:])
            raise
        finally:
            node.kill()


if __name__ == "__main__":
    main()
