#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Examines a hung job from a third host, with TLS: usage, a stack dump, a shell under tmux, and Jupyter in Chromium.

Usage: debugging_trial.py BINARY MODULES. Managers, worker and client each have a network namespace, and the client has
no route to the worker.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "process"))
from harness.clocked_cluster import eventually, try_out  # noqa: E402
from harness.secure_cluster import HOST, SecureCluster  # noqa: E402
from harness.switched_cluster import add_host, enter_own_network, ip  # noqa: E402

CLIENT = ["ip", "netns", "exec", "client"]


class Laptop:
    """Runs commands in the client's network namespace, as the user ana."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.environment = {**cluster.environment("ana"), "MODULES": os.path.abspath(sys.argv[2])}

    def run(self, *words):
        return subprocess.run([*CLIENT, *map(str, words)], env=self.environment, cwd=self.cluster.folder, check=True,
                              stdout=subprocess.PIPE, text=True, timeout=120).stdout

    def coppice(self, *words):
        return self.run(self.cluster.binary, *words)

    def tmux(self, *words):
        return self.run("tmux", "-S", self.cluster.folder / "tmux", *words)

    def type(self, keys, answer):
        """Types a line, waits until the screen matches the regex *answer*, and returns the regex's first group."""
        self.tmux("send-keys", keys, "Enter")
        return eventually(lambda: re.search(answer, self.tmux("capture-pane", "-p")), answer, pause=0.2)[1]


def find_hang(x):
    guide = (HERE.parents[1] / "docs/guides/debugging.md").read_text()
    (x.cluster.folder / "train.py").write_text(re.search(r"```python\n(.*?)```", guide, re.S)[1])
    x.coppice("run", "--name=train", "--input=train.py", "--", "python3", "train.py")
    flat = r"cpu +0.00 .*\n +[^_]+_{8}"
    print(eventually(lambda: re.search(flat, x.coppice("task", "train")), "a flat plot", pause=1)[0])
    x.coppice("signal", "train", "USR1")
    print(eventually(lambda: re.search(r"train.py.* in save", x.coppice("logs", "train")), "the stack", pause=0.2)[0])


def use_shell(x):
    x.tmux("new-session", "-d", "-x100", "-y30", f"{x.cluster.binary} exec train")
    try:
        x.type("ls; stty size", r"train.py\n(30 100)")
        x.tmux("resize-window", "-x120", "-y40")
        x.type("sleep 1; stty size", r"(40 120)")
        x.type("echo $((1 + 1))s; sleep 600", r"(2s)")
        x.tmux("send-keys", "C-c")
        x.type("echo status $?", r"(status 130)")
        print("the shell under tmux has the task's folder, follows the window, and gets Ctrl-C")
        shards = map(json.loads, x.coppice("shards", "--json").splitlines())
        leader = x.cluster.nodes[[y["leader"] for y in shards][-1]]
        leader.kill()
        x.type("echo $((2 + 2))s", r"(4s)")
        leader.start()
        print("it survives a kill of the leader")
        pids = x.type("setsid sleep 600 & sleep 1; echo pids $$ $(pgrep -nx sleep)", r"pids (\d+ \d+)").split()
        ip("link set client down")
        began = time.monotonic()
        eventually(lambda: not any(pathlib.Path("/proc", pid).exists() for pid in pids), "the end of the shell")
        print(f"the shell and its daemon are gone {time.monotonic() - began:.0f} s after the client's cable was pulled")
        ip("link set client up")
    finally:
        subprocess.run(["tmux", "-S", x.cluster.folder / "tmux", "kill-server"], capture_output=True, check=False)


def use_jupyter(x):
    x.coppice("run", "--name=notebook", "--", "sh", "-c", "HOME=$PWD exec jupyter-notebook --no-browser --allow-root")
    token = eventually(lambda: re.search(r"token=\w+", x.cluster.run("logs", "notebook", client="ana").stdout),
                       "Jupyter", pause=0.5)
    with subprocess.Popen([*CLIENT, x.cluster.binary, "forward", "notebook", "8888"], env=x.environment,
                          stdout=subprocess.PIPE, text=True) as forward:
        try:
            print(x.run("node", HERE / "jupyter.mjs", f"{forward.stdout.readline().strip()}/?{token[0]}"), end="")
        finally:
            forward.kill()


def run(binary, folder):
    ip("link set lo up", f"address add {HOST}/32 dev lo")
    add_host("worker", 1, HOST)
    add_host("client", 2, HOST)
    with SecureCluster(binary, folder / "cluster", 8000, "abc", node_roles="manager") as cluster:
        cluster.add_worker("w", {"node.listen": "10.8.1.2:8000"}).prefix = ["ip", "netns", "exec", "worker"]
        cluster.found()
        cluster.enrol_client("ana", "operator")
        x = Laptop(cluster)
        for step in find_hang, use_shell, use_jupyter:
            step(x)
        print(*(line for line in x.coppice("task", "train").splitlines() if line.startswith("accessed")), sep="\n")
    return True


enter_own_network()
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-debugging-"))
