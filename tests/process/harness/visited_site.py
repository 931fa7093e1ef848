# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Two real nodes that serve visitors: "front" has every role, and "back" is a worker."""

import contextlib
import http.client
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

from harness.clocked_cluster import Node, eventually, free_ports

# The node of each service: "near" runs on the gateway's node, and "far" is reached through the other node's listener.
PLACES = {"near": "front", "far": "back"}


class Site:
    """A cluster that serves services at an API port and a public port."""

    def __init__(self, binary, folder):
        self.binary = binary
        self.folder = folder
        self.ports = free_ports()  # Holds the lock on the ports.
        self.api, self.public = next(self.ports), next(self.ports)
        self.front = Node(binary, folder, "front", next(self.ports), {
            "node.roles": "manager,worker,gateway", "worker.labels": "at=front", "http.dashboard": "none",
            "http.listen": f"127.0.0.1:{self.api}", "http.public": f"127.0.0.1:{self.public}"})
        self.back = Node(binary, folder, "back", next(self.ports), {
            "node.roles": "worker", "worker.labels": "at=back", "worker.managers": self.front.address})
        self.environment = {**os.environ, "COPPICE_ADDRESS": self.front.address}

    def run(self, *words):
        """Returns what a command prints."""
        done = subprocess.run([self.binary, *words], env=self.environment, capture_output=True, text=True, timeout=60,
                              check=False)
        if done.returncode != 0:
            raise RuntimeError(f"coppice {' '.join(map(str, words[:4]))}: {done.stderr.strip()}")
        return done.stdout

    def start(self, settings, others=""):
        """Runs the public services "near" and "far" with *settings*, at the hosts NAME.localhost."""
        for node in self.front, self.back:
            node.fakes_time = False
            node.start()
        eventually(lambda: self.run("nodes", "--patience=30s").count("healthy") == 2, "two healthy nodes")
        file = self.folder / "services.conf"
        file.write_text(others + "".join(
            f"[service.{name}]\nlabels = at={node}\naccess = public\nhost = {name}.localhost\n{settings}\n"
            for name, node in PLACES.items()))
        self.run("service", "apply", file)
        for name in PLACES:
            eventually(lambda: self.ask(self.public, f"/s/{name}/")[0] == 200, f"an answer of {name}")

    def ask(self, port, path, headers=None, body=None):
        """Sends an HTTP request, and returns status and body. Like many clients, sends all data before reading."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
            link.request("GET" if body is None else "POST", path, body, headers or {})
            answer = link.getresponse()
            return answer.status, answer.read().decode()

    def stop(self):
        """Stops the nodes, and returns those that ended with an error."""
        return [f"{node.name} ended with {code}" for node in (self.back, self.front)
                if node.keeper and (code := node.stop()) != 0]


def visit(binary, run):
    """Calls *run* with a site in a new folder, which is kept if *run* returns faults. Returns the exit code."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the trial stop what it has started.
    folder = pathlib.Path(tempfile.mkdtemp(prefix="coppice-visitors-"))
    site = Site(binary, folder)
    faults = ["the trial broke off"]
    try:
        faults = run(site)
    finally:
        faults += site.stop()
        if faults or "COPPICE_KEEP" in os.environ:
            print(*faults, f"logs and data are in {folder}", sep="\n")
        else:
            shutil.rmtree(folder)
    return 1 if faults else 0
