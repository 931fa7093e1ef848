#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Nodes and gateways of an older version give a member no rights.

    older_members_trial.py BINARY OLD_BINARY

It needs root.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from clocked_cluster import SKIPPED, eventually
from members_trial import Lab
from secure_cluster import enter_namespace

NEW_GATEWAY = "http://127.0.0.1:7480"
OLD_GATEWAY = "http://127.0.0.1:7490"


def check_older_manager(binary, old_binary, folder):
    """No member can be invited while a manager is older."""
    with Lab(binary, folder, 7500, "ab") as x:
        x.nodes["b"].binary = old_binary
        x.found()
        x.refuses("upgrade", "tls", "invite", "client", "ann", "member", "--product=p")
        x.refuses("upgrade", "token", "create", "ann", "--role=member", "--product=p")
        x.ask("tls", "invite", "client", "olga", "operator", "--product=p")


def check_older_worker(binary, old_binary, folder):
    """An older worker gets no work of a member, and it and its gateway refuse them."""
    with Lab(binary, folder, 7400, "a", node_roles="manager,gateway", http_dashboard="none") as x:
        old = x.add_worker("old", {"node.roles": "worker,gateway", "http.listen": "127.0.0.1:7490",
                                   "worker.user": "nobody"})
        old.binary = old_binary
        x.found()
        assert x.http(None, "GET", "/v1/tasks", url=OLD_GATEWAY)[0] == 200
        x.ask("tls", "join", x.first.address, x.invite("client", "ann", "member", "--product=p"), client="ann")
        eventually(lambda: x.http(None, "GET", "/v1/tasks", url=OLD_GATEWAY)[0] == 401, "a closed gateway", pause=0.2)
        assert x.http("ann", "GET", "/v1/tasks", url=NEW_GATEWAY)[0] == 200
        for method, path in ("GET", "/v1/tasks"), ("GET", "/v1/nodes"), ("GET", "/metrics"), ("POST", "/v1/events/e"):
            assert x.http("ann", method, path, url=OLD_GATEWAY)[0] in (401, 403), path
        assert x.run("tasks", "--connect", old.address, "--patience=2s", client="ann").returncode != 0
        task = x.ask("run", "--", "id", "-u", client="ann").strip()
        assert "a member's work" in x.ask("explain", task, client="ann")
        assert x.shell(None, "id -un") == "nobody\n" and x.task(task)["state"] == "WAITING"
        socket = x.shell(None, "echo $COPPICE_ADDRESS").strip()
        new = x.add_worker("new", {"worker.user": "nobody"})
        x.enrol("worker", new)
        new.start()
        x.ask("watch", task, client="ann")
        assert x.ask("logs", task) == "1900000000\n"
        inside = x.shell("ann", f"""coppice tasks --patience=2s --connect {socket} >/dev/null 2>&1 || echo refused
            curl -so /dev/null -w '%{{http_code}}' --oauth2-bearer $COPPICE_TASK_TOKEN {OLD_GATEWAY}/v1/tasks""")
        assert inside == "refused\n401", inside


def main():
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    if subprocess.run([sys.argv[2], "tls", "--help"], capture_output=True, check=False).returncode != 0:
        print("The older version has no TLS, so it cannot be part of a cluster with members.")
        return 0
    if subprocess.run([sys.argv[2], "member", "--help"], capture_output=True, check=False).returncode == 0:
        print("The older version has members itself, so these checks do not apply.")
        return 0
    with tempfile.TemporaryDirectory(prefix="coppice-members-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        binaries = shutil.copy(sys.argv[1], folder / "coppice"), shutil.copy(sys.argv[2], folder / "older")
        os.environ["PATH"] = f"{folder}:/usr/bin:/bin"
        for check in check_older_manager, check_older_worker:
            print(check.__doc__, flush=True)
            check(*binaries, folder / check.__name__)
    return 0


if __name__ == "__main__":
    sys.exit(main())
