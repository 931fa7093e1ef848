#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Stops every node of a cluster by name, with TLS and without: stop_trial.py BINARY."""

import json
import pathlib
import subprocess
import sys
import tempfile
import time

from harness.clocked_cluster import PATIENCE, SKIPPED, eventually
from harness.secure_cluster import SecureCluster, enter_namespace


def expect_exit(node):
    assert node.keeper.wait(PATIENCE) == 0, node.name
    node.forget()


def check_lost_manager(cluster):
    """The death of the manager that was asked is not taken for the end of a worker."""
    started, release = cluster.folder / "started", cluster.folder / "release"
    cluster.ask("run", "--node", "slow", "--stop-timeout", "25s", "--", "sh", "-c",
                f"trap '' TERM; touch {started}; until [ -e {release} ]; do sleep 0.1; done")
    eventually(started.exists, "the task runs")
    with subprocess.Popen([cluster.binary, "stop", "--wait", "slow", "-c", cluster.first.address],
                          env=cluster.environment(), stdout=subprocess.PIPE, text=True) as client:
        assert client.stdout.readline() == "slow stops\n"
        cluster.first.kill()
        time.sleep(2)  # Long enough for the client to notice.
        assert client.poll() is None
        cluster.first.start()
        release.touch()
        assert client.wait(PATIENCE) == 0
    expect_exit(cluster.nodes["slow"])


def check_own_addresses(cluster):
    """A worker and each manager stop through their own addresses; the last manager has no leader."""
    # A manager that has just restarted, and has not heard from the leader yet, would stop without an event.
    eventually(lambda: any(x["group"] == "cluster" and x.get("leader") for x in map(
        json.loads, cluster.ask("shards", "--json", "-c", cluster.first.address).splitlines())), "a knows the leader")
    for name in "wabc":
        cluster.ask("stop", "--wait", name, "-c", cluster.nodes[name].address)
        expect_exit(cluster.nodes[name])
        if name == "a":
            assert "stop node a" in cluster.ask("events", "--patience=30s")


def run(binary, folder, has_tls):
    settings = {} if has_tls else {"node_insecure": "yes"}
    with SecureCluster(binary, folder, 7400, "abc", **settings) as cluster:
        for name in "slow", "w":
            cluster.add_worker(name)
        if has_tls:
            cluster.found()
        else:
            for node in cluster.nodes.values():
                node.start()
            cluster.await_health()
        for check in check_lost_manager, check_own_addresses:
            print(check.__doc__, flush=True)
            check(cluster)


def main():
    if not enter_namespace():
        print("SKIPPED: this machine allows no network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-stop-") as folder:
        for name in "plain", "tls":
            print(name, flush=True)
            run(str(pathlib.Path(sys.argv[1]).resolve()), pathlib.Path(folder, name), name == "tls")
    return 0


if __name__ == "__main__":
    sys.exit(main())
