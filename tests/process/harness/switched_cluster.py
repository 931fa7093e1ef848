# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Real nodes in network namespaces, on a switch whose cables can be pulled."""

import os
import subprocess
import sys

from harness import clocked_cluster


def enter_own_network():
    """Re-executes this program in isolated network and mount namespaces, or skips the test if that is impossible."""
    if "COPPICE_OWN_NETWORK" in os.environ:
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
        return
    unshare = ["unshare", "--map-root-user", "--net", "--mount"]
    os.environ["PATH"] += ":/usr/sbin"
    if subprocess.run([*unshare, "ip", "link", "add", "probe", "type", "bridge"], capture_output=True).returncode != 0:
        print("SKIPPED: this machine has no network namespaces with bridges")
        sys.exit(clocked_cluster.SKIPPED)
    os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], os.environ | {"COPPICE_OWN_NETWORK": "1"})


def ip(*lines):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)


def add_host(name, number, reachable):
    """Adds a network namespace at 10.8.NUMBER.2 that can reach only the address *reachable*.

    Chromium aborts its requests when the network changes. So this waits for the link, and the host gets no IPv6
    address, which would arrive seconds later.
    """
    ip(f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}",
       f"addr add 10.8.{number}.1/24 dev {name}", f"link set {name} up")
    subprocess.run(["ip", "-n", name, "-batch", "-"], text=True, check=True, input=(
        f"addr add 10.8.{number}.2/24 dev eth0\nlink set eth0 addrgenmode none\nlink set eth0 up\nlink set lo up\n"
        f"route add {reachable} via 10.8.{number}.1"))
    show = ["ip", "-n", name, "link", "show", "eth0"]
    clocked_cluster.eventually(lambda: b"state UP" in subprocess.check_output(show), "the link is up")


class Cluster(clocked_cluster.Cluster):
    """Three managers and some workers. Clusters with different values of *number* are on separate networks."""

    def __init__(self, binary, folder, number, workers, settings):
        self.binary, self.switch = binary, f"switch{number}"
        names = ["a", "b", "c", *(f"worker-{i + 1}" for i in range(workers))]
        hosts = {name: f"10.214.{number}.{i + 1}" for i, name in enumerate(names)}
        as_manager = {"node.roles": "manager", "cluster.managers": ",".join(f"{x}={hosts[x]}:7401" for x in "abc")}
        as_worker = {"node.roles": "worker", "worker.managers": ",".join(f"{hosts[x]}:7401" for x in "abc")}
        ip(f"link add {self.switch} type bridge", f"addr add 10.214.{number}.254/24 dev {self.switch}",
           f"link set {self.switch} up")
        self.nodes = []
        for name, host in hosts.items():
            own = {"node.listen": f"{host}:7401", "node.insecure": "yes"}
            node = clocked_cluster.Node(binary, folder, name, 7401,
                                        own | settings | (as_manager if name in "abc" else as_worker))
            node.address, node.fakes_time, node.cable = own["node.listen"], False, f"{name}-{number}"
            node.prefix = ["ip", "netns", "exec", node.cable]
            ip(f"netns add {node.cable}", f"link add {node.cable} type veth peer name eth0 netns {node.cable}",
               f"link set {node.cable} master {self.switch} up")
            subprocess.run([*node.prefix, "ip", "-batch", "-"], text=True, check=True,
                           input=f"addr add {host}/24 dev eth0\nlink set eth0 up\nlink set lo up")
            self.nodes.append(node)
        self.managers, self.workers = self.nodes[:3], self.nodes[3:]

    def unplug(self, nodes):
        ip(*(f"link set {x.cable} nomaster" for x in nodes))

    def plug(self, nodes):
        ip(*(f"link set {x.cable} master {self.switch}" for x in nodes))
