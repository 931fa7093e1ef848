# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A cluster with TLS whose workers join fleets."""

import json
import re

from harness.clocked_cluster import Node, eventually
from harness.secure_cluster import SecureCluster


class FleetCluster(SecureCluster):
    def __init__(self, binary, folder, port, managers="a", **settings):
        super().__init__(binary, folder, port, managers, node_roles="manager", **settings)
        self.scratch = folder / "scratch"

    def invite_fleet(self, name, *options):
        file = self.folder / f"{name}.join"
        file.write_text(self.invite("fleet", name, *options) + "\n")
        return file

    def join(self, file, prefix=(), **settings):
        """Starts a worker, and returns it once it has registered."""
        node = Node(self.binary, self.folder, f"machine-{len(self.nodes)}", 0, {})
        settings |= {"node_join": file, "data_dir": self.scratch}
        node.conf.write_text("".join(f"{key.replace('_', '.', 1)} = {value}\n" for key, value in settings.items()))
        node.fakes_time, node.prefix = False, prefix
        self.nodes[node.name] = node
        node.start()
        node.name = eventually(lambda: re.search(r"registered node (\S+);", node.log()), "it registers")[1]
        return node

    def task(self, name):
        return json.loads(self.ask("task", "--json", name))

    def await_fleet_forgotten(self):
        """Waits until all fleet workers are forgotten, and checks that none of their credentials is left."""
        eventually(lambda: all(x.get("manager") for x in self.rows("nodes").values()), "all are forgotten", pause=0.3)
        assert {x["holder"]["kind"] for x in self.rows("tls", "list").values()} == {"MANAGER", "FLEET"}
        self.await_no_problems()

    def await_no_problems(self):
        eventually(lambda: self.run("status", "--check").returncode == 0, "a status without problems", pause=0.3)
