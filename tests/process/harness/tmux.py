# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A real terminal for a client: a tmux server with one window."""

import subprocess

from harness.clocked_cluster import PATIENCE, poll


class Tmux:
    """Runs a local shell."""

    def __init__(self, socket, environment, folder):
        self.socket = socket
        self.environment = environment | {"TMUX": ""}
        self.call("new-session", "-d", "-x", 100, "-y", 30, "-c", folder, "exec sh")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.call("kill-server")

    def call(self, *words):
        return subprocess.run(["tmux", "-f", "/dev/null", "-S", self.socket, *map(str, words)], env=self.environment,
                              check=True, capture_output=True, text=True).stdout

    def screen(self):
        return self.call("capture-pane", "-p", "-J", "-S", "-")

    def shows(self, text):
        assert poll(lambda: text in self.screen(), PATIENCE, 0.05), f"no '{text}' in:\n{self.screen()}"

    def type(self, line, answer=None):
        """Types a line on an empty screen, and waits for the answer."""
        self.call("send-keys", "-R", ";", "clear-history", ";", "send-keys", "-l", line + "\n")
        if answer:
            self.shows(answer)
