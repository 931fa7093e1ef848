# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A manager that is also a gateway, and workers for its services."""

import json
import os
import signal
import urllib.request

from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster


class ServiceCluster(SecureCluster):
    """A cluster without TLS, with one manager that is also the gateway, for trials of services."""

    def __init__(self, binary, folder, port, workers="v", **settings):
        super().__init__(binary, folder, port, "a", node_insecure="yes", node_roles="manager,gateway",
                         http_listen=f"127.0.0.1:{port + 80}", http_dashboard="none", **settings)
        self.url = f"http://127.0.0.1:{port + 80}"
        for name in workers:
            self.add_worker(name)

    def __enter__(self):
        for node in self.nodes.values():
            node.start()
        self.await_health()
        return self

    def apply(self, name, *lines, waits=True):
        file = self.folder / f"{name}.service"
        file.write_text("\n".join([f"[service.{name}]", "min_healthy = 200ms", *lines, ""]))
        return self.ask("service", "apply", file, *["--wait"] * waits)

    def service(self, name):
        return json.loads(self.ask("service", "show", name, "--json"))

    def ready(self, name):
        """Waits until the only instance is ready on its node's current incarnation, and returns its placement."""
        def ready_placement():
            place = self.service(name)["places"][0]
            return (place.get("status") == "SERVICE_READY"
                    and place["incarnation"] == self.rows("nodes")[place["node"]]["incarnation"] and place)
        return eventually(ready_placement, f"{name} is ready", pause=0.1)

    def crash(self, node):
        """Kills a node's process, and waits until its keeper has restarted it."""
        before = self.rows("nodes")[node]
        os.kill(int(before["pid"]), signal.SIGKILL)
        eventually(lambda: self.rows("nodes").get(node, before)["pid"] != before["pid"], "it is back", pause=0.1)

    def says(self, text):
        """Waits until `coppice status` prints *text*."""
        eventually(lambda: text in " ".join(self.ask("status").split()), f"status says '{text}'", pause=0.3)

    def open(self, path, data=None):
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url + path, data, timeout=60)

    def get(self, path, data=None):
        with self.open(path, data) as answer:
            return answer.read().decode()
