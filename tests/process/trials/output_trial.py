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

from harness.clocked_cluster import PATIENCE, Node, eventually, free_ports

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
                (["--", "sh", "-c", "echo out; echo err >&2"], "out\n", 0),
                (["--attempts=1", "--", "sh", "-c", "printf a; exit 42"], "a", 42),
                (["--attempts=1", "--", "sh", "-c", "kill -KILL $$"], "", 137),
                (["--attempts=1", "--", "/no/such/program"], None, 127),
                (["--timeout=300ms", "--", "sleep", "60"], "", 124),
                (["--attempts=1", "--split=3", "--", "sh", "-c", "echo {{piece}}; exit $(({{piece}} / 2 * 7))"],
                 "0\n1\n2\n", 7)]:
            done = self.run("run", "--follow", *words)
            assert done.returncode == code and out in (done.stdout, None), done

    def check_redirections(self):
        """A file holds the output of one run, or the exit code says otherwise."""
        def shell(line, script):
            run = f"{self.binary} run -f --attempts=2 --backoff=10ms"
            done = subprocess.run(["sh", "-c", f'r() {{ {run} "$@" -- sh -c "$S"; echo "=$?"; }}; {line}'], check=False,
                                  env={**self.environment, "S": script}, cwd=self.folder, capture_output=True,
                                  text=True, timeout=PATIENCE)
            return done.stdout, done.stderr

        data = self.folder / "data"
        data.write_bytes(os.urandom(3_000_000))
        mixed = f"echo e1 >&2; cat {data} & for i in $(seq 200); do echo $i >/dev/stderr; done; wait"
        assert shell("r -q >f 2>e; xargs <e", mixed)[0].split() == ["e1", *map(str, range(1, 201))]
        assert (self.folder / "f").read_bytes() == data.read_bytes() + b"=0\n"
        assert shell("r -q --key=k; r -q --key=k 2>&1", "echo e >&2") == ("=0\ne\n=0\n", "e\n")
        assert shell("r", "echo e >&2; [ $COPPICE_ATTEMPT = 2 ] && echo a")[0] == "a\n=0\n"
        once = "echo a$COPPICE_ITEM; [ $COPPICE_ATTEMPT = 2 ] && printf b"
        assert shell("{ echo head; r; } >f; cat f", once)[0] == "head\na\nb=0\n"
        assert shell("echo old >f; r --split=5-6 >>f; cat f", once)[0] == "old\na5\nba6\nb=0\n"
        assert shell("r >f 2>&1; tail -n +2 f", once)[0] == "a\nb=0\n"
        out, errors = shell("r", once)
        assert out == "a\na\nb=125\n" and "attempt 2 of task" in errors and "started over" in errors, (out, errors)
        intruding = f"echo a; until grep -q a {self.folder}/f; do sleep 0.05; done; echo other >>{self.folder}/f; "
        out = shell(": >f; r >>f; cat f", f"[ $COPPICE_ATTEMPT = 2 ] || {{ {intruding} exit 1; }}")[0]
        assert out == "a\nother\n=125\n", out
        resumed = '[ -z "$COPPICE_CHECKPOINT" ] || exec echo b; echo a; echo 1 >s; coppice checkpoint s; exit 1'
        assert shell("r", resumed)[0] == "a\nb\n=0\n"
        script = '[ -z "$COPPICE_CHECKPOINT" ] || exec echo b; echo a; echo e >&2; echo 1 >s; {}; echo b; exit 1'
        repeats = script.format("coppice checkpoint s")
        assert shell("{ echo head; r; } >f; cat f", repeats)[0] == "head\na\nb\n=0\n"
        assert shell("r -q >f 2>&1; cat f", repeats)[0] == "a\ne\nb\n=0\n"
        assert shell("r", repeats)[0] == "a\nb\nb\n=125\n"
        bare = "echo checkpoint s >&3; until coppice task $COPPICE_TASK_ID | grep -q ^checkpoint; do :; done"
        assert shell("r >f; cat f", script.format(bare))[0] == "a\nb\n=0\n"
        python = ("import coppice as c; c.restore(0) or (print('a'), c.checkpoint(1), print('b', flush=True), exit(1));"
                  " print('b')")
        sdk = pathlib.Path(__file__).resolve().parents[3] / "sdk/python"
        assert shell("r >f; cat f", f'PYTHONPATH={sdk} {sys.executable} -Bc "{python}"')[0] == "a\nb\n=0\n"
        restarts = "echo banner; [ -e s ] || { echo 1 >s; echo a; exit 1; }"
        assert shell("r --resume=s", restarts)[0] == "banner\na\nbanner\n=0\n"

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
        assert (client.stdout.read(), client.wait()) == ("attempt 2\n", 125)
        assert "missing" in client.stderr.read()

    def check_removed_worker(self):
        """Logs outlast the worker that wrote them."""
        worker = self.add_worker("old")
        lines = "".join(f"{i}\n" for i in range(1, 200_001))
        expected = {"true": "", "echo short": "short\n", "seq 2000; exit 1": lines[:lines.index("2001\n")],
                    "echo $PIN; seq 200000": "*" * 12 + "\n" + lines}
        tasks = {script: self.run("run", "--wait", "--node=old", "--private-env=PIN=a-secret-pin", "--",
                                  "sh", "-c", script).stdout.strip() for script in expected}
        keyed = "run", "--follow", "-q", "--node=old", "--key=apart", "--", "sh", "-c", "echo out; echo err >&2"
        assert self.run(*keyed).returncode == 0
        assert self.run("drain", "--wait", "old").returncode == 0
        worker.kill()
        eventually(lambda: self.run("forget", "old").returncode == 0, "the removal of the worker", pause=0.2)
        for script, task in tasks.items():
            done = self.run("logs", task)
            assert (done.returncode, done.stdout) == (0, expected[script]), (script, done.stderr)
            assert self.get(f"tasks/{task}/logs").decode() == expected[script]
        assert self.run("logs", "--tail=2", task).stdout == "199999\n200000\n"
        done = self.run(*keyed)
        assert (done.returncode, done.stdout, done.stderr) == (0, "out\n", "err\n"), done


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    with tempfile.TemporaryDirectory(prefix="coppice-output-") as folder:
        trial = Trial(options.parse_args().binary, pathlib.Path(folder))
        try:
            for check in (trial.check_exit_codes, trial.check_redirections, trial.check_ctrl_c, trial.check_paths,
                          trial.check_node_trigger, trial.check_faults, trial.check_removed_worker):
                print(check.__doc__, flush=True)
                check()
        finally:
            for node in reversed(trial.nodes):
                if node.keeper:
                    node.stop()


if __name__ == "__main__":
    sys.exit(main())
