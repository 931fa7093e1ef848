#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Gives secrets to tasks and services that run as another user, and looks for them everywhere else.

BINARY is the program coppice. It needs root, and the user nobody.
"""

import json
import os
import pathlib
import shutil
import sys
import tempfile

from clocked_cluster import SKIPPED, eventually
from secure_cluster import SecureCluster, enter_namespace

SECRET = "correct horse battery"
MASK = "*" * len(SECRET)
DEFINITIONS = """
flow = "p/f"
[jobs.only]
secret = "PASSWORD"
script = 'coppice result "$PASSWORD"'
""", """
[trigger."p/own"]
on = "never"
where = "every-node"
label = "has=secrets"
secret = ["PASSWORD"]
script = 'echo "$(id -un) $PASSWORD" | tee file'
"""
SERVICE = """
[service.daemon]
command = sh -c 'echo "$(id -un) ${#PASSWORD} $PASSWORD"; sleep 600'
port = none
secret = PASSWORD
min_healthy = 0s
"""


def shell(cluster, script, *options):
    return cluster.run("run", "--follow", "--attempts=1", *options, "--", "sh", "-c", script)


def check_tasks(cluster):
    """Work goes to the node that has its secret, and shows only a mask."""
    done = shell(cluster, 'coppice progress 50 "$PASSWORD"; echo "${#PASSWORD} $PASSWORD" >/dev/stderr; exit 1',
                 "--secret", "PASSWORD")
    assert (done.returncode, done.stdout) == (1, f"{len(SECRET)} {MASK}\n"), done
    assert shell(cluster, "echo ${PASSWORD-none}", "--node=w").stdout == "none\n"
    for text in DEFINITIONS:
        cluster.ask("apply", "-", text=text)
    run = cluster.ask("flow", "start", "--wait", "p/f").split()[0]
    assert json.loads(cluster.ask("task", f"{run}/only", "--json"))["resultLost"] == "it contains a secret"
    eventually(lambda: "a private one-node cluster" in cluster.nodes["w"].log(), "the node knows the trigger")
    cluster.ask("trigger", "fire", "p/own")
    eventually(lambda: cluster.run("logs", "p/own").stdout == f"nobody {MASK}\n", "the node's own run")
    cluster.ask("service", "apply", "--wait", "-", text=SERVICE)
    eventually(lambda: cluster.ask("service", "logs", "daemon") == f"nobody {len(SECRET)} {MASK}\n", "the service")


def check_new_secret(cluster):
    """A task waits for a secret that no node has."""
    task = cluster.ask("run", "--secret=LATER", "--", "sh", "-c", 'test "$LATER" = here').strip()
    eventually(lambda: "no connected worker has the secret LATER" in cluster.ask("explain", task), "the explanation")
    (cluster.folder / "secrets/LATER").write_text("here")
    eventually(lambda: "new secret LATER" in cluster.ask("status"), "the hint")
    (cluster.folder / "secrets/PASSWORD").write_text("changed")
    cluster.ask("regenerate", "w", "--wait")
    cluster.ask("watch", task)
    assert cluster.ask("logs", "p/own") == f"nobody {MASK}\n"


def check_user(cluster):
    """The user of the commands gets at nothing of the node's, and is an operator."""
    folder = cluster.folder
    for path in "w.tls/credential.pem", "w/VERSION", "secrets/PASSWORD":
        assert "Permission denied" in shell(cluster, f"cat {folder / path}", "--node=w").stdout
    for words in "backup b", "tls invite manager x":
        assert "needs the role admin" in shell(cluster, f"coppice {words}", "--node=w").stdout
    assert shell(cluster, "coppice run --wait -- true", "--node=w").returncode == 0
    closing = "import subprocess; subprocess.run(['coppice', 'progress', '5'], check=True)"
    cluster.ask("run", "--wait", "--node=w", "--attempts=1", "--", "/usr/bin/python3", "-c", closing)
    resumed = f"""[ -z "$COPPICE_CHECKPOINT" ] || exec cat "$COPPICE_CHECKPOINT"
        echo own >a; coppice checkpoint a; ln -s {folder}/w.tls/credential.pem b; echo checkpoint b >&3; exit 1"""
    done = cluster.run("run", "--follow", "--node=w", "--attempts=2", "--backoff=10ms", "--", "sh", "-c", resumed)
    assert "does not belong to worker.user" in done.stdout and done.stdout.endswith("own\n"), done
    (folder / "secrets").chmod(0o755)
    cluster.refuses("nobody can enter", "node", "--check", "--config", cluster.nodes["w"].conf)


def check_no_trace(cluster):
    """The text is in no file of the manager, no log of a node, and no backup."""
    cluster.ask("backup", cluster.folder / "backup")
    files = [cluster.folder / "backup", *cluster.folder.glob("*.log"), *(cluster.folder / "a").rglob("*")]
    contents = b"".join(x.read_bytes() for x in files if x.is_file())
    assert MASK.encode() in contents and SECRET.encode() not in contents


def main():
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-secrets-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        binary = shutil.copy(sys.argv[1], folder / "coppice")  # Where that user can run it.
        os.environ["PATH"] = f"{folder}:/usr/bin:/bin"
        with SecureCluster(binary, folder / "cluster", 7400, "a", storage_map_size="8MiB") as cluster:
            cluster.folder.chmod(0o755)
            secrets = cluster.folder / "secrets"
            secrets.mkdir(0o700)
            (secrets / "PASSWORD").write_text(SECRET + "\n")
            cluster.add_worker("w", {"worker.secrets": secrets, "worker.user": "nobody",
                                     "worker.labels": "has=secrets"})
            os.umask(0o077)
            cluster.found()
            for check in check_tasks, check_new_secret, check_user, check_no_trace:
                print(check.__doc__, flush=True)
                check(cluster)
    return 0


if __name__ == "__main__":
    sys.exit(main())
