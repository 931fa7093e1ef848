#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Replaces a manager by a machine with another address, and starts the old one again: addresses_trial.py BINARY."""

import json
import os
import pathlib
import sys
import tempfile

from harness.clocked_cluster import SKIPPED, eventually
from harness.secure_cluster import HOST, SecureCluster, enter_namespace

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "sdk/python"))
import coppice  # noqa: E402

REPLACED = "manager a was replaced, so its old machine is refused"


def gateway(port):
    return {"node.roles": "manager,gateway", "http.listen": f"{HOST}:{port}", "http.dashboard": "none"}


def saved(x, client):
    profile = json.loads(pathlib.Path(f"{x.credential(client)}.json").read_text())
    return set(profile["managers"]), set(profile["urls"])


def has_three_voters(x, group):
    rows = map(json.loads, x.ask("managers", "--json", "--group", group).splitlines())
    return [row.get("role") in ("VOTER", "LEADER") and row.get("connected") for row in rows] == [True] * 3


def replace_first(x):
    """Returns the new machine of manager a, once it votes in both groups."""
    x.first.kill()
    others = [x.nodes[name] for name in "bc"]
    managers = ",".join([f"a={HOST}:7403", *(f"{y.name}={y.address}" for y in others)])
    new = x.add("new", {"node.id": "a", "cluster.managers": managers, **gateway(8003)})
    word = x.ask("tls", "invite", "manager", "a", "-c", others[0].address).strip()
    x.ask("tls", "join", others[0].address, word, "--config", new.conf)
    new.start()
    eventually(lambda: has_three_voters(x, "cluster") and has_three_voters(x, "shard-0"), "the new machine votes")
    eventually(lambda: x.rows("nodes").get("a", {}).get("address") == new.address, "the new machine registers")
    return new


def check_saved_addresses(x, new, python):
    current = ({new.address, x.nodes["b"].address, x.nodes["c"].address},
               {f"https://{HOST}:{port}" for port in (8001, 8003)})
    eventually(lambda: x.ask("tasks", client="ann") is not None and saved(x, "ann") == current, "the command saves")
    eventually(lambda: list(python.tasks()) == [] and saved(x, "bob") == current, "Python saves")
    x.nodes["b"].kill()
    assert list(python.tasks()) == []  # Only the new gateway is left.
    x.nodes["b"].start()


def check_old_machine(x, new):
    witness = x.nodes["c"]
    connections = witness.log().count("is connected to manager a")
    x.first.start()
    eventually(lambda: REPLACED in x.first.log() and REPLACED in witness.log(), "the old machine is refused")
    assert x.first.log().count(REPLACED) == 1 and witness.log().count("is connected to manager a") == connections
    # It has no leader, so its list of nodes may be wrong.
    x.refuses("a leader is missing", "nodes", "--json", "--patience=100ms", "-c", x.first.address)
    x.ask("nodes", "--json", "--stale", "-c", x.first.address, client="ann")
    assert new.address in saved(x, "ann")[0]


def main():
    if not enter_namespace():
        print("SKIPPED: cannot make a network namespace")
        return SKIPPED
    with (tempfile.TemporaryDirectory(prefix="coppice-test-") as folder,
          SecureCluster(os.path.abspath(sys.argv[1]), pathlib.Path(folder, "x"), 7400, "abc", node_roles="manager",
                        cluster_shards=1) as x):
        for name, port in ("a", 8000), ("b", 8001):
            text = x.nodes[name].conf.read_text().replace("node.roles = manager\n", "")
            x.nodes[name].conf.write_text(text + "".join(f"{k} = {v}\n" for k, v in gateway(port).items()))
        x.found()
        for name in "ann", "bob":
            x.enrol_client(name, "operator")
        os.environ["COPPICE_CREDENTIAL"] = str(x.credential("bob"))
        python = coppice.Client(patience=60)
        new = replace_first(x)
        check_saved_addresses(x, new, python)
        check_old_machine(x, new)
    return 0


if __name__ == "__main__":
    sys.exit(main())
