# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A manager, two workers and a gateway on this machine, with helpers for apps_trial.py."""

import json
import pathlib
import re
import subprocess
import urllib.request

from harness.clocked_cluster import Node, eventually, free_ports

# The timeout of each command and each wait, in seconds.
PATIENCE = 300


def require(condition, what):
    if not condition:
        raise RuntimeError(what)


class AppCluster:
    def __init__(self, binary, folder):
        self.binary, self.folder = binary, folder
        self.ports = free_ports()  # Holds the lock on the ports.
        self.api, self.public = next(self.ports), next(self.ports)
        # A node on a busy machine must not be mistaken for a dead one.
        self.manager = self.node("manager", {"node.roles": "manager", "keepalive.limit": "10s"})
        joins = {"worker.managers": self.manager.address}
        # These settings detect a leak within a minute; the defaults take half an hour.
        as_worker = {**joins, "node.roles": "worker", "ageing.warm_up": "20s", "ageing.resolution": "1s"}
        self.workers = [self.node(f"worker-{i}", as_worker) for i in (1, 2)]
        self.gateway = self.node("gateway", {
            **joins, "node.roles": "gateway", "http.dashboard": "none", "http.listen": f"127.0.0.1:{self.api}",
            "http.public": f"127.0.0.1:{self.public}"})
        self.nodes = [self.manager, *self.workers, self.gateway]

    def node(self, name, settings):
        node = Node(self.binary, self.folder, name, next(self.ports), settings)
        node.fakes_time = False
        return node

    def start(self):
        for node in self.nodes:
            node.start()
        eventually(lambda: self.ask("nodes", "--patience=60s").count(" healthy ") == len(self.nodes), "all nodes",
                   pause=0.2)

    def stop(self):
        """Stops all nodes, and returns those that ended with an error."""
        return [f"{node.name} ended with {code}" for node in reversed(self.nodes)
                if node.keeper and (code := node.stop()) != 0]

    def ask(self, *words, code=0):
        """Runs a command, which must exit with *code*, and returns what it prints."""
        done = subprocess.run([self.binary, *words, "--connect", self.manager.address], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=PATIENCE, check=False)
        require(done.returncode == code,
                f"coppice {' '.join(words[:3])} exited with {done.returncode} instead of {code}:\n{done.stdout}")
        return done.stdout

    def apply(self, name, settings, code=0):
        """Defines a service and waits for it. The command must exit with `code`."""
        file = self.folder / f"{name}.service"
        file.write_text(f"[service.{name}]\n" + "".join(f"{key} = {value}\n" for key, value in settings.items()))
        return self.ask("service", "apply", "--wait", str(file), code=code)

    def settled_epochs(self, name, instances):
        """Waits until each instance has one process, which is ready. Returns their epochs."""
        def epochs():
            places = json.loads(self.ask("service", "show", "--json", name)).get("places", [])
            is_settled = [x.get("status") for x in places] == ["SERVICE_READY"] * instances
            return is_settled and {int(x["epoch"]) for x in places}
        return eventually(epochs, f"{name} with {instances} ready", PATIENCE, 0.2)

    def regenerations(self, name):
        """Returns the finished regenerations of a service, oldest first."""
        rows = map(json.loads, self.ask("regenerations", "--json").splitlines())
        return sorted((x for x in rows if x.get("service") == name and "outcome" in x), key=lambda x: int(x["number"]))

    def held(self):
        """Returns how many requests have had to wait in the gateway."""
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://127.0.0.1:{self.api}/metrics", timeout=PATIENCE) as page:
            return int(re.search(r"^coppice_forward_held_total (\d+)$", page.read().decode(), re.MULTILINE)[1])


def process_of(node):
    """Returns the folder in /proc of the node's own process."""
    pid = node.keeper.pid
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return next(x for x in (pathlib.Path("/proc", child) for child in children)
                if (x / "comm").read_text() == "coppice-node\n")
