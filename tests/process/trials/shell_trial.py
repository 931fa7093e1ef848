#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Types into `coppice shell` on a terminal, as users do, while nodes die.

BINARY is the program coppice. Exits with 77 if the library faketime is missing.
"""

import argparse
import errno
import fcntl
import json
import os
import pathlib
import pty
import re
import select
import signal
import struct
import subprocess
import sys
import termios
import time

from harness import clocked_cluster, timeouts
from harness.clocked_cluster import eventually

PATIENCE = 30
CODES = re.compile(rb"\x1b\[[0-9;?]*[A-Za-z]|\x1b[()][A-Z0-9]|[\r\x07]")


class Terminal:
    """A program on a pseudo-terminal."""

    def __init__(self, words, environment, columns=100):
        self.seen = b""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            fcntl.ioctl(pty.STDIN_FILENO, termios.TIOCSWINSZ, struct.pack("HHHH", 30, columns, 0, 0))
            os.execve(words[0], words, {**environment, "TERM": "xterm"})

    def type(self, text):
        os.write(self.fd, text.encode())

    def expect(self, pattern, patience=PATIENCE):
        """Returns the output up to *pattern*, and consumes both."""
        deadline = time.monotonic() + patience
        while not (found := re.search(pattern.encode(), CODES.sub(b"", self.seen), re.MULTILINE)):
            left = deadline - time.monotonic()
            if left <= 0 or not self.read(left):
                timeouts.dump_processes()
                raise TimeoutError(f"no {pattern!r} in {CODES.sub(b'', self.seen)[-2000:].decode(errors='replace')!r}")
        text = CODES.sub(b"", self.seen)
        self.seen = text[found.end():]
        return text[:found.end()].decode(errors="replace")

    def read(self, seconds):
        if not select.select([self.fd], [], [], seconds)[0]:
            return False
        try:
            more = os.read(self.fd, 65536)
        except OSError as why:
            if why.errno != errno.EIO:
                raise
            more = b""
        self.seen += more
        return bool(more)

    def wait_for_prompt(self, prompt):
        """Returns the output up to *prompt* once nothing follows it: redrawn lines contain prompts, too."""
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            if self.read(0.3):
                continue
            text = CODES.sub(b"", self.seen).decode(errors="replace")
            if re.search(f"^{re.escape(prompt)}> \\Z", text, re.MULTILINE):
                self.seen = b""
                return text
        raise TimeoutError(f"no prompt {prompt!r} in {self.seen[-2000:].decode(errors='replace')!r}")

    def ask(self, line, prompt, says="\n"):
        """Types a command, waits until it prints *says*, and returns the rest up to the next prompt."""
        for _ in range(10):
            self.type(line + "\r")
            said = self.expect(f"{says}|is not connected")
            rest = self.wait_for_prompt(prompt)
            if not said.endswith("is not connected"):
                return rest
            time.sleep(1) # An overloaded node has to register again.
        raise TimeoutError(f"{line}: the node does not come back")

    def end(self, last=""):
        """Types *last* until the shell ends, and returns its exit code.

        Once is not enough, because a command that still runs gets the input.
        """
        deadline = time.monotonic() + PATIENCE
        while not (done := os.waitpid(self.pid, os.WNOHANG))[0]:
            if time.monotonic() > deadline:
                timeouts.dump_processes()
                os.kill(self.pid, signal.SIGKILL)
                raise TimeoutError("the shell does not end")
            if last:
                self.type(last)
            self.read(0.5)
        return os.waitstatus_to_exitcode(done[1])


class Trial:
    """The cluster, and what was seen."""

    def __init__(self, options, folder):
        self.cluster = clocked_cluster.Cluster(options.binary, folder, workers=1,
                                               settings={"raft.election_timeout": "3s", "keepalive.limit": "10s"})
        self.binary = options.binary
        self.environment = {**os.environ, "HOME": str(folder), "COPPICE_ADDRESS": self.cluster.managers[0].address}
        self.worker = self.cluster.workers[0]

    def run(self, *words, text=None):
        return subprocess.run([self.binary, *words], env=self.environment, input=text, capture_output=True, text=True,
                              timeout=PATIENCE, check=False)

    def open(self, **how):
        terminal = Terminal([self.binary, "shell"], self.environment, **how)
        terminal.wait_for_prompt("a")
        return terminal

    def start(self):
        for node in self.cluster.nodes:
            node.fakes_time = False
        self.cluster.start()
        eventually(lambda: self.run("inspect", "worker-1/worker/executor-0").returncode == 0, "the worker")
        eventually(lambda: self.run("tasks").returncode == 0, "a leader of the shard")

    def check_transcript(self):
        """What users do when they look for a fault."""
        shell = self.open()
        shell.ask("ls", "a", says="^directory +running")
        shell.ask("cd manager/shard-0", "a/manager/shard-0")
        shell.ask("ls", "a/manager/shard-0", says="state_replicator")
        shell.type("top\r")
        shell.expect("state_replicator +[0-9]+ +[0-9]+%")
        shell.type("\x03")
        shell.wait_for_prompt("a/manager/shard-0")
        shell.ask("trace state_replicator --for 1s --messages 2", "a/manager/shard-0", says="the trace has ended")
        shell.ask("connect worker-1", "worker-1")
        shell.ask("inspect worker/executor-0", "worker-1", says="running for")
        shell.ask("restart worker/executor-0", "worker-1", says="executor-0 is started again.")
        shell.ask("kill worker_link", "worker-1", says="'worker_link' cannot restart without its whole node")
        shell.ask("send /a/directory '{\"shards\":{}}'", "worker-1", says='"shards"')
        shell.ask("log level debug 5m", "worker-1", says="worker-1 logs debug for 5m, then info.")
        shell.ask("cd nowhere", "worker-1", says="there is no worker-1/nowhere")
        shell.type("exit\r")
        assert shell.end() == 0
        events = [json.loads(x) for x in self.run("events", "--json").stdout.splitlines()]
        said = [x["text"] for x in events if "@" in x.get("by", "")]
        assert "restart part worker/executor-0 of node worker-1" in said, said

    def check_keys(self):
        """Tab, Ctrl-C on a line, Ctrl-D, and a narrow terminal."""
        shell = self.open(columns=40)
        shell.type("insp\t")
        shell.expect("inspect ")
        shell.type("dire\t")
        shell.expect("directory")
        shell.type("\r")
        shell.expect("running for")
        shell.wait_for_prompt("a")
        shell.type("this is nothing\x03")
        assert "no command" not in shell.wait_for_prompt("a")
        for line in shell.ask("nodes", "a", says="^NODE").splitlines()[1:]:
            assert len(line) <= 40, line
        assert shell.end("\x04") == 0

    def check_history(self):
        """A shell that is killed has saved its history."""
        shell = self.open()
        shell.ask("managers # as typed", "a", says="ROLE")
        os.kill(shell.pid, signal.SIGKILL)
        shell.end()
        shell = self.open()
        shell.type("\x10")
        shell.expect("managers # as typed")
        assert shell.end("\x15\x04") == 0

    def check_faults(self):
        """A node dies, and one falls silent, while users look at them."""
        eventually(lambda: self.run("inspect", "worker-1/directory").returncode == 0, "the worker")
        shell = self.open()
        shell.type("top /worker-1\r")
        shell.expect("HANDLED/S")
        self.worker.kill()
        shell.wait_for_prompt("a")
        shell.ask("status", "a", says="worker-1")
        self.worker.start()
        eventually(lambda: self.run("inspect", "worker-1/directory").returncode == 0, "the worker")
        node = pathlib.Path(f"/proc/{self.worker.keeper.pid}/task/{self.worker.keeper.pid}/children").read_text().split()
        nodes = [int(x) for x in node if pathlib.Path(f"/proc/{x}/comm").read_text() == "coppice-node\n"]
        os.kill(nodes[0], signal.SIGSTOP)
        try:
            # The prompt returns although the node never answers.
            shell.type("top --once /worker-1\r")
            shell.expect("\n")
            shell.wait_for_prompt("a")
        finally:
            os.kill(nodes[0], signal.SIGCONT)
        shell.type("exit\r")
        shell.end()

    def check_pipes(self):
        """Programs read its output and its exit code."""
        done = self.run("shell", "-c", "top --once --json")
        parts = [json.loads(x) for x in done.stdout.splitlines()]
        assert any(x["part"] == "directory" for x in parts), done
        assert "\x1b" not in done.stdout
        done = self.run("shell", text="# a comment\nmanagers\ntask 9.9.9\nmanagers\n")
        assert done.returncode == 4, done
        assert done.stdout.count("ROLE") == 1, done
        assert self.run("shell", "-c", "run 'abc").returncode == 2


def run(options, folder):
    trial = Trial(options, folder)
    good = False
    try:
        trial.start()
        for check in (trial.check_transcript, trial.check_keys, trial.check_history, trial.check_pipes,
                      trial.check_faults):
            print(check.__doc__, flush=True)
            check()
        good = not trial.cluster.stop()
    except (TimeoutError, AssertionError) as why:
        print(f"FAULT: {type(why).__name__}: {why}", flush=True)
        raise
    finally:
        trial.cluster.kill()
    return good


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    return clocked_cluster.try_out(run, options.parse_args(), "coppice-shell-")


if __name__ == "__main__":
    sys.exit(main())
