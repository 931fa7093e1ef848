# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the packaged single node a manager, and then joins another cluster. Only for the guest of init_trial.py."""

import json
import os
import subprocess

from package_guest import CONF, output_of, sh, unit_info
from systemd_guest import eventually

# The other machine is a network namespace, without systemd.
OTHER = "ip netns exec other unshare -m sh -c 'mount -t tmpfs none /run/systemd; exec \"$@\"' sh env HOME=/other "
# An emulated processor is slow.
PATIENT = "--keepalive.limit=30s --lease.duration=2m --raft.election_timeout=5s"


def start_other():
    return subprocess.Popen(f"{OTHER} coppice node {PATIENT} >/other/log 2>&1", shell=True)


def reinstall():
    sh("dpkg --purge coppice; rm -r /var/lib/coppice /root/.local; dpkg -i /coppice_*.deb")
    sh("coppice run --patience=60s --wait -- true")


def expect_private_files(node):
    """Checks that commands on *node* run as coppice-task, who has a home and gets at nothing of the node's."""
    paths = "/var/lib/coppice/node.tls/credential.pem /var/lib/coppice/node/VERSION"
    sh(f"ls {paths}")
    said = sh(f"coppice run -q --follow --patience=60s --attempts=1 --node={node} -- sh -c "
              f"'touch ~/file && id -un; cat {paths}; ls /var/lib/coppice/node.work; true'")
    assert "coppice-task\n" in said and said.count("Permission denied") == 3, said


def check_busy_init():
    """init keeps the single node's running task and its user, and closes the gateway. It is safe to repeat."""
    sh("coppice run --patience=60s -- sh -c 'echo $COPPICE_ATTEMPT; until [ -e /tmp/go ]; do sleep 1; done'")
    eventually(lambda: sh("coppice logs 1.1.1 2>/dev/null || true") == "1\n", "the task's first line")
    assert "as root" in sh("! sudo -u nobody coppice init")
    said = sh("coppice init")
    assert "10.9.0.1:7401" in said and "as the node's user" in said and "is ready" in sh("coppice init"), said
    assert sh("touch /tmp/go; coppice watch 1.1.1 >/dev/null; coppice logs 1.1.1") == "1\n"
    assert "401" in sh("! python3 -c \"import urllib.request as x; x.urlopen('http://127.0.0.1:7480/v1/tasks')\"")
    assert output_of("id", "-un") == "coppice"


def check_new_init():
    """On a new machine, init keeps commands away from the node's files. A repeat restarts nothing."""
    reinstall()
    assert "is ready" in sh("coppice init --address 10.9.0.1") and "\nuser = coppice-task\n" in CONF.read_text()
    expect_private_files(json.loads(sh("coppice nodes --json"))["name"])
    keeper = unit_info("MainPID")
    assert "is ready" in sh("coppice init") and unit_info("MainPID") == keeper
    assert "\nuser = coppice-task\n" in CONF.read_text()


def check_join():
    """join renames the data of the single node, starts the service, and waits until the manager votes."""
    reinstall()
    sh(f"mkdir /other; {OTHER} coppice init --name a")
    start_other()
    eventually(lambda: "the dashboard is at" in sh("cat /other/log 2>/dev/null || true"), "the other machine's node")
    line = sh(f"{OTHER} coppice invite manager b 2>/dev/null")
    assert "manager b is ready" in sh(line) and "id = b" in CONF.read_text() and unit_info("ActiveState") == "active"
    assert os.listdir("/var/lib/coppice/node.before-join/groups")
    listed = sh("coppice managers --json --patience=60s")
    roles = {x["name"]: x["role"] for x in map(json.loads, listed.splitlines())}
    assert sorted(roles) == ["a", "b"] and sorted(roles.values()) == ["LEADER", "VOTER"], roles
    keeper = unit_info("MainPID")
    assert "manager b is ready" in sh(line) and unit_info("MainPID") == keeper
    expect_private_files("b")


if __name__ == "__main__":
    os.environ["HOME"] = "/root"
    sh("""ip netns add other; ip link add eth0 type veth peer name eth0 netns other
          ip addr add 10.9.0.1/24 dev eth0; ip link set eth0 up
          ip -n other addr add 10.9.0.2/24 dev eth0; ip -n other link set eth0 up; ip -n other link set lo up""")
    for check in check_busy_init, check_new_init, check_join:
        try:
            check()
        except AssertionError:
            print(sh("tail -n 40 /other/log; journalctl -u coppice -n 40 --no-pager; true"))
            raise
        print(check.__doc__)
    print("init and join work with systemd.")
