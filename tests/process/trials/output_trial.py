#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Follows and reads the output of real commands, with the client and by HTTP, while nodes die.

BINARY is the program coppice.
"""

import argparse
import gzip
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import urllib.request

from clocked_cluster import PATIENCE, Node, eventually, free_ports

DEFINITIONS = """
flow = "p/f"
[jobs.first]
command = ["echo", "begun"]
[jobs.price]
after = ["first"]
command = ["echo", "piece {{piece}}"]
split = 3
""", """
[trigger."p/rotate"]
on = "never"
where = "every-node"
attempts = 1
command = ["sh", "-c", "echo no room; exit 3"]
"""


class Trial:
    """A manager that is also a gateway, and a worker."""

    def __init__(self, binary, folder):
        self.binary = binary
        self.folder = folder
        self.ports = free_ports()
        self.http = f"127.0.0.1:{next(self.ports)}"
        self.nodes = []
        self.manager = self.add_node("m", {"node.roles": "manager,gateway", "http.listen": self.http,
                                           "http.dashboard": f"127.0.0.1:{next(self.ports)}"})
        self.environment = {**os.environ, "COPPICE_ADDRESS": self.manager.address}
        self.worker = self.add_worker("w1")

    def add_node(self, name, settings):
        node = Node(self.binary, self.folder, name, next(self.ports), settings)
        node.fakes_time = False
        self.nodes.append(node)
        node.start()
        return node

    def add_worker(self, name):
        return self.add_node(name, {"node.roles": "worker", "worker.slots": 4, "worker.managers": self.manager.address})

    def run(self, *words, text=None):
        return subprocess.run([self.binary, *words, *([] if "--" in words else ["--patience=30s"])], input=text,
                              env=self.environment, capture_output=True, text=True, timeout=PATIENCE, check=False)

    def follow(self, script):
        """Starts `coppice run --follow`, and returns its process and the id of its task."""
        client = subprocess.Popen([self.binary, "run", "--follow", "--", "sh", "-c", script], env=self.environment,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                  preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        return client, client.stderr.readline().strip()

    def get(self, path, **headers):
        request = urllib.request.Request(f"http://{self.http}/v1/{path}", headers=headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return answer.read()

    def check_exit_codes(self):
        """`run --follow` ends like its command."""
        assert self.run("status").returncode == 0
        for words, out, code in [
                (["--", "sh", "-c", "echo out; echo err >&2"], "out\nerr\n", 0),
                (["--attempts=1", "--", "sh", "-c", "printf a; exit 42"], "a", 42),
                (["--attempts=1", "--", "sh", "-c", "kill -KILL $$"], "", 137),
                (["--attempts=1", "--", "/no/such/program"], None, 127),
                (["--timeout=300ms", "--", "sleep", "60"], "", 124),
                (["--attempts=1", "--split=3", "--", "sh", "-c", "echo {{piece}}; exit $(({{piece}} / 2 * 7))"],
                 "0\n1\n2\n", 7)]:
            done = self.run("run", "--follow", *words)
            assert done.returncode == code and out in (done.stdout, None), done

    def check_ctrl_c(self):
        """Ctrl-C cancels a followed task."""
        client, task = self.follow("sleep 60 & trap 'echo cleaned; exit' TERM; echo begun; wait; sleep 60")
        assert client.stdout.readline() == "begun\n"
        client.send_signal(signal.SIGINT)
        ended = client.stdout.read(), client.wait()
        assert ended == ("cleaned\n", -signal.SIGINT), (ended, client.stderr.read())
        assert json.loads(self.run("task", "--json", task).stdout)["state"] == "CANCELLED"

    def check_paths(self):
        """Paths name jobs and pieces."""
        assert self.run("apply", "-", text=DEFINITIONS[0]).returncode == 0
        run = self.run("flow", "start", "--wait", "p/f").stdout.strip()
        assert self.run("logs", run).stdout == self.run("logs", "p/f").stdout == "begun\npiece 0\npiece 1\npiece 2\n"
        assert self.run("logs", f"{run}/price/1").stdout == "piece 1\n"
        assert len(self.run("tasks", "--json", "--of", f"{run}/price").stdout.splitlines()) == 3
        assert self.get(f"tasks/{run}/price/2/logs") == self.get(f"tasks/{run}%2Fprice%2F2/logs") == b"piece 2\n"
        assert len(json.loads(self.get(f"tasks?of={run}/price"))["tasks"]) == 3
        packed = self.get(f"tasks/{run}/first/logs?follow=true", **{"Accept-Encoding": "br, gzip"})
        assert gzip.decompress(packed) == b"begun\n"

    def check_node_trigger(self):
        """The output of a trigger that a node starts by itself."""
        assert self.run("apply", "-", text=DEFINITIONS[1]).returncode == 0
        assert self.run("trigger", "fire", "p/rotate").returncode == 0
        eventually(lambda: self.run("logs", "p/rotate", "--node=w1").stdout == "no room\n", "its output")
        assert self.get("triggers/p/rotate/logs?node=w1") == b"no room\n"

    def check_faults(self):
        """A follower outlives a restart of the manager and the death of the worker."""
        go = self.folder / "go"
        client, _ = self.follow(f"echo attempt $COPPICE_ATTEMPT; [ $COPPICE_ATTEMPT = 1 ] || exit 0; "
                                f"until [ -e {go} ]; do sleep 0.05; done; echo on; sleep 60")
        assert client.stdout.readline() == "attempt 1\n"
        self.manager.kill()
        self.manager.start()
        go.touch()
        line = client.stdout.readline()
        assert line == "on\n", line
        self.add_worker("w2")
        self.worker.kill()
        assert (client.stdout.read(), client.wait()) == ("attempt 2\n", 0)
        assert "missing" in client.stderr.read()


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    with tempfile.TemporaryDirectory(prefix="coppice-output-") as folder:
        trial = Trial(options.parse_args().binary, pathlib.Path(folder))
        try:
            for check in (trial.check_exit_codes, trial.check_ctrl_c, trial.check_paths, trial.check_node_trigger,
                          trial.check_faults):
                print(check.__doc__, flush=True)
                check()
        finally:
            for node in reversed(trial.nodes):
                if node.keeper:
                    node.stop()


if __name__ == "__main__":
    sys.exit(main())
