# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A job with restart files, and a runner that gives each check its own small cluster."""

import concurrent.futures
import json
import os
import subprocess

from harness import clocked_cluster
from harness.clocked_cluster import PATIENCE, Node, eventually

# Writes a frame for each step, and its restart file every EVERY steps. At step PAUSE it waits for the file `go`.
FRAMES = """
n=$(cat state 2>/dev/null || echo 0); mkdir -p frames
while [ $n -lt 30 ]; do
  while [ $n = "${PAUSE:-10}" ] && [ ! -e $TOP/go ]; do : >$TOP/paused; sleep 0.2; done
  sleep 0.01; n=$((n + 1)); echo frame $n >frames/$n; echo $n >>$TOP/ledger
  [ $((n % ${EVERY:-1})) != 0 ] || { echo $n >new; mv new state; $AFTER_SAVE; }
done
"""
# The options of `coppice run` that name the job's restart file and outputs.
RESUME = ["--resume=state", "--output=frames"]
PORTS = clocked_cluster.free_ports()


class Check:
    """The cluster of one check, and the id of the task that the check submitted last."""

    def __init__(self, binary, folder, ports):
        self.binary, self.top, self.ports, self.nodes = binary, folder, iter(ports), []
        folder.mkdir()
        self.manager = self.node("a", {"node.roles": "manager", "lease.patience": "0s"})

    def node(self, name, settings):
        own = {"lease.duration": "10s", "keepalive.interval": "200ms", "files.max_size": "1MiB"}
        node = Node(self.binary, self.top, name, next(self.ports), own | settings)
        node.fakes_time = False
        self.nodes.append(node)
        return node

    def worker(self, name, settings=None):
        return self.node(name, {"node.roles": "worker", "worker.managers": self.manager.address, **(settings or {})})

    def start(self, *nodes):
        for node in nodes:
            node.start()
        eventually(lambda: self.run("nodes").stdout.count(" healthy ") >= sum(bool(x.keeper) for x in self.nodes),
                   "all nodes", pause=0.1)

    def run(self, *words):
        return subprocess.run([self.binary, *map(str, words)], cwd=self.top, capture_output=True, text=True,
                              env={**os.environ, "COPPICE_ADDRESS": self.manager.address}, timeout=3 * PATIENCE)

    def ask(self, *words):
        """Runs a coppice command that must succeed, and returns its output."""
        done = self.run(*words)
        assert done.returncode == 0, (words, done)
        return done.stdout.strip()

    def submit(self, *options, script=FRAMES):
        self.id = self.ask("run", f"--env=TOP={self.top}", "--backoff=10ms", *options, "--", "sh", "-c", script)

    def task(self):
        return json.loads(self.ask("task", "--json", self.id))

    def await_file(self, name):
        eventually((self.top / name).exists, name)

    def steps(self):
        """Returns how many steps the job has run, including repeated ones."""
        ledger = self.top / "ledger"
        return len(ledger.read_text().split()) if ledger.exists() else 0

    def finish(self, steps=30):
        """Unpauses the job, and checks that it succeeds with all frames after running *steps* steps in total."""
        (self.top / "go").touch()
        done = self.run("watch", self.id)
        task = self.task()
        assert done.returncode == 0 and "warning" not in task, task
        self.ask("get", self.id, "--to=got")
        frames = {x.name: x.read_text() for x in (self.top / "got/frames").iterdir()}
        assert frames == {str(n): f"frame {n}\n" for n in range(1, 31)}, (frames, task)
        assert self.steps() == steps, (self.steps(), task)
        return task

    def node_process(self, name):
        return next(int(x["pid"]) for x in map(json.loads, self.ask("nodes", "--json").splitlines())
                    if x["name"] == name)


def run_checks(binary, folder, checks, at_once=4):
    def try_out(check, ports):
        x = Check(binary, folder / check.__name__, ports)
        try:
            check(x)
        except BaseException:
            print(*(f"-- {check.__name__}, {y.name}\n{y.log()[-2500:]}" for y in x.nodes), sep="\n")
            raise
        finally:
            for node in x.nodes:
                node.kill()
        return f"right: {check.__doc__}"

    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        all_done = [pool.submit(try_out, x, [next(PORTS) for _ in range(3)]) for x in checks]
        for done in sorted(all_done, key=lambda x: x.exception() is not None):  # Failures last.
            print(done.result(), flush=True)
    return True
