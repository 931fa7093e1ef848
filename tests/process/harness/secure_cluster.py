# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Nodes and clients with credentials, in a network namespace of their own."""

import json
import os
import subprocess
import sys
import threading

from harness.clocked_cluster import PATIENCE, Node, eventually
from harness.patience import with_patience

HOST = "10.7.0.1"  # Not loopback, so it counts as another machine.


def enter_namespace():
    """Runs this program again in a new network namespace. Returns False if that is not possible."""
    if os.environ.get("COPPICE_OWN_NETWORK"):
        for words in "link set lo up", f"address add {HOST}/32 dev lo":
            subprocess.run(["ip", *words.split()], check=True)
        return True
    unshare = ["unshare", "--net", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    if subprocess.run([*unshare, "ip", "link", "set", "lo", "up"], check=False).returncode != 0:
        return False
    return os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], {**os.environ, "COPPICE_OWN_NETWORK": "1"})


class SecureCluster:
    """A cluster of managers that are also workers, on consecutive ports from *first_port*.

    *managers* has one letter for each name. In *settings*, the first underscore of a key stands for a dot.
    """

    def __init__(self, binary, folder, first_port, managers, **settings):
        folder.mkdir()
        self.binary = binary
        self.folder = folder
        self.ports = iter(range(first_port, first_port + 100))
        self.settings = {key.replace("_", ".", 1): value for key, value in settings.items()}
        self.nodes = {}
        places = [f"{HOST}:{first_port + i}" for i in range(len(managers))]
        self.address = ",".join(places)
        founders = ",".join(f"{name}={place}" for name, place in zip(managers, places))
        for name in managers:
            self.add(name, {"cluster.managers": founders} if len(managers) > 1 else {})

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for node in reversed(self.nodes.values()):
            node.kill()
            if failure and node.log_file.exists():
                print(f"-- {node.name}\n{node.log()[-3000:]}")

    def add(self, name, settings):
        port = next(self.ports)
        node = Node(self.binary, self.folder, name, port,
                    {"node.listen": f"{HOST}:{port}", "worker.slots": 4, **self.settings, **settings})
        node.address = f"{HOST}:{port}"
        node.fakes_time = False
        self.nodes[name] = node
        return node

    def add_worker(self, name, settings=None):
        return self.add(name, {"node.roles": "worker", "worker.managers": self.address, **(settings or {})})

    def credential(self, client):
        return self.folder / f"{client}.pem"

    def environment(self, client=None):
        """Returns the variables for running coppice as *client*. Without one, a manager's local socket is used."""
        return {**os.environ, "HOME": str(self.folder), "XDG_CONFIG_HOME": "", "XDG_STATE_HOME": "",
                "COPPICE_ADDRESS": self.address,
                "COPPICE_CREDENTIAL": str(self.credential(client)) if client else ""}

    def run(self, *words, client=None, text=None):
        return subprocess.run([self.binary, *map(str, words)], env=self.environment(client), input=text,
                              capture_output=True, text=True, timeout=PATIENCE, check=False)

    def ask(self, *words, **options):
        """Runs a coppice command that must succeed, and returns its output."""
        done = self.run(*with_patience(words), **options)
        assert done.returncode == 0, (words, done)
        return done.stdout

    def rows(self, *words):
        """Runs a command with --json, and returns its rows by name."""
        return {row.get("name") or row["holder"]["name"]: row
                for row in map(json.loads, self.run(*words, "--json").stdout.splitlines())}

    def refuses(self, cause, *words, **options):
        """Checks that a command fails with a one-line error that contains *cause*."""
        done = self.run(*words, **options)
        assert done.returncode != 0 and cause in done.stderr and done.stderr.count("\n") == 1, (words, done)

    @property
    def first(self):
        """Returns the node that was added first."""
        return next(iter(self.nodes.values()))

    def invite(self, *whom):
        return self.ask("tls", "invite", *whom, "-c", self.first.address).strip()

    def enrol(self, kind, node):
        """Gives a node a credential as a "manager" or "worker"."""
        self.ask("tls", "join", self.first.address, self.invite(kind, node.name), "--config", node.conf)

    def enrol_client(self, name, role):
        self.ask("tls", "join", self.first.address, self.invite("client", name, role), client=name)

    def found(self):
        """Gives all nodes credentials, and starts them."""
        self.ask("tls", "create", "--config", self.first.conf)
        self.first.start()
        for node in list(self.nodes.values())[1:]:
            self.enrol("manager" if node.address in self.address.split(",") else "worker", node)
            node.start()
        self.await_health()

    def await_health(self):
        def all_are_healthy():
            healthy = [name for name, row in self.rows("nodes").items() if row.get("state") == "healthy"]
            return len(healthy) == sum(bool(node.keeper) for node in self.nodes.values())
        eventually(all_are_healthy, "all nodes are healthy", pause=0.1)


class Load:
    """A context that runs one task after another in the background, and checks at its end that each ran once."""

    def __init__(self, cluster, client=None):
        self.cluster = cluster
        self.client = client
        self.file = cluster.folder / "load"
        self.outcomes = []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.work)

    def work(self):
        """Runs one task after another, and records the outcomes, until `over` is set."""
        while not self.outcomes or not self.over.wait(0.2):
            self.outcomes.append(self.cluster.run(
                "run", "--wait", "--patience=30s", "--", "sh", "-c", f"echo {len(self.outcomes)} >>{self.file}",
                client=self.client))

    def __enter__(self):
        self.file.write_text("")
        self.thread.start()
        return self

    def __exit__(self, failure, *_):
        self.over.set()
        self.thread.join()
        if not failure:
            assert self.outcomes and all(x.returncode == 0 for x in self.outcomes), [
                x for x in self.outcomes if x.returncode != 0]
            assert self.file.read_text().split() == [str(i) for i in range(len(self.outcomes))]
            print(f"  {len(self.outcomes)} tasks ran once each")
