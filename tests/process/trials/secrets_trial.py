#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Gives secrets to tasks and services that run as another user, and looks for them everywhere else.

BINARY is the program coppice. It needs root, and the user nobody.
"""

import http.client
import json
import os
import pathlib
import shutil
import sys
import tempfile

from harness.clocked_cluster import SKIPPED, eventually
from harness.secure_cluster import SecureCluster, enter_namespace

SECRET = "correct horse battery"
MASK = "*" * len(SECRET)
PRIVATE = "hunter-two"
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
script = 'echo "$(id -un) $PASSWORD$NODE_KEY" | tee file'
"""
SERVICE = """
[service.daemon]
command = sh -c 'echo "$(id -un) ${#PASSWORD} $PASSWORD$NODE_KEY$(ls -A)"; sleep 600'
health_command = sh -c 'test -z "$NODE_KEY"'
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
    assert done.returncode == 1 and f"\n{len(SECRET)} {MASK}\n" in done.stderr, done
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


def check_private_values(cluster):
    """Private values are masked in the output of their own task, also after the node has adopted its command."""
    script = f"""echo $KEY; until [ -e {cluster.folder}/go ]; do sleep 0.05; done
        coppice progress 50 "$KEY"; coppice result "$KEY"; echo "error: $KEY"; exit 1"""
    task = cluster.ask("run", "--node=w", f"--private-env=KEY={PRIVATE}", "--", "sh", "-c", script).strip()
    mask = "*" * len(PRIVATE)
    eventually(lambda: cluster.run("logs", task).stdout == mask + "\n", "the first line")
    cluster.ask("regenerate", "w", "--wait")
    (cluster.folder / "go").touch()
    cluster.run("watch", task)
    assert cluster.ask("logs", task) == f"{mask}\nerror: {mask}\n"
    shown = cluster.ask("task", task, "--json")
    assert json.loads(shown)["attempt"] == 1 and mask in shown and PRIVATE not in shown, shown
    cluster.ask("change", task, "--name=changed")
    cluster.ask("run", "--wait", "--split=2", f"--private-env=KEY={PRIVATE}", "--", "true")
    assert shell(cluster, "true", "--node=w", "--private-env=KEY=common").returncode == 0
    assert shell(cluster, "echo common", "--node=w").stdout == "common\n"
    job = '#!/bin/sh\n#COPPICE --private-env=NAMED=by-the-user\ncoppice progress 50 "$NAMED $PLAIN"; exit 1'
    cluster.run("slurm", "sbatch", "--wait", "--job-name=job", "--export=PLAIN=from-the-shell", "--output=/dev/null",
                "--chdir=/", text=job)
    assert "*********** from-the-shell" in cluster.ask("task", "job", "--json")


def check_viewer(cluster):
    """A viewer sees the names of variables, but not their values."""
    cluster.enrol_client("guest", "viewer")
    token = cluster.ask("token", "create", "guest", "--role=viewer").strip()
    task = cluster.ask("run", "--paused", "--env=COLOUR=mauve", "--", "true").strip()
    cluster.ask("apply", "-", text='flow = "p/env"\n[jobs.a]\ncommand = "true"\nenv.COLOUR = "mauve"')
    for words in ("task", task), ("flow", "show", "--json", "p/env"):
        shown = cluster.ask(*words, client="guest")
        assert "COLOUR" in shown and "mauve" not in shown and "mauve" in cluster.ask(*words), shown
    gateway = http.client.HTTPConnection("127.0.0.1", 7480, timeout=30)
    gateway.request("GET", f"/v1/tasks/{task}", headers={"Authorization": f"Bearer {token}"})
    shown = gateway.getresponse().read()
    assert b"COLOUR" in shown and b"mauve" not in shown, shown
    assert cluster.ask("slurm", "sacct", "-nXP", "--allusers", "--format=user", client="guest") == "root\n"


def check_user(cluster):
    """The user of the commands gets at nothing of the node's, and is an operator."""
    folder = cluster.folder
    for path in "w.tls/credential.pem", "w/VERSION", "secrets/PASSWORD":
        assert "Permission denied" in shell(cluster, f"cat {folder / path}", "--node=w").stderr
    for words in "backup b", "tls invite manager x":
        assert "needs the role admin" in shell(cluster, f"coppice {words}", "--node=w").stderr
    assert shell(cluster, "coppice run --wait -- true", "--node=w").returncode == 0
    closing = "import subprocess; subprocess.run(['coppice', 'progress', '5'], check=True)"
    cluster.ask("run", "--wait", "--node=w", "--attempts=1", "--", "/usr/bin/python3", "-c", closing)
    resumed = f"""[ -z "$COPPICE_CHECKPOINT" ] || exec cat "$COPPICE_CHECKPOINT"
        echo own >a; coppice checkpoint a; ln -s {folder}/w.tls/credential.pem b; echo checkpoint b >&3; exit 1"""
    done = cluster.run("run", "--follow", "--node=w", "--attempts=2", "--backoff=10ms", "--", "sh", "-c", resumed)
    assert "does not belong to worker.user" in done.stderr and done.stdout == "own\n", done
    (folder / "secrets").chmod(0o755)
    cluster.refuses("nobody can enter", "node", "--check", "--config", cluster.nodes["w"].conf)


def check_variables(cluster):
    """Commands, builds and `exec` get only the listed variables of the node."""
    show = 'echo "$NODE_KEY,$SITE_NAME,$no_proxy,$PIP_INDEX_URL,$PYTHONUNBUFFERED"'
    assert shell(cluster, show, "--node=a").stdout == "key,lab,example.org,mirror,1\n"
    setup = cluster.folder / "setup.sh"
    setup.write_text(f"{show} >$COPPICE_ENVIRONMENT/seen")
    task = cluster.ask("run", "--node=w", f"--setup={setup}", "--", "sh", "-c",
                       f"cat $COPPICE_ENVIRONMENT/seen; {show}; exec sleep 600").strip()
    eventually(lambda: cluster.run("logs", task).stdout.endswith(",lab,example.org,mirror,1\n,lab,example.org,,1\n"),
               "the variables")
    assert "key" not in cluster.ask("logs", task)
    assert cluster.ask("exec", task, "--", "sh", "-c", show) == ",lab,example.org,,1\n"
    cluster.ask("cancel", task)


def check_no_trace(cluster):
    """The text is in no file of the manager, no log of a node, and no backup."""
    cluster.ask("backup", cluster.folder / "backup")
    files = [cluster.folder / "backup", *cluster.folder.glob("*.log"), *(cluster.folder / "a").rglob("*")]
    contents = b"".join(x.read_bytes() for x in files if x.is_file())
    assert MASK.encode() in contents and SECRET.encode() not in contents
    assert PRIVATE.encode() in contents and PRIVATE.encode() not in files[0].read_bytes()


def main():
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-secrets-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        binary = shutil.copy(sys.argv[1], folder / "coppice")  # Where that user can run it.
        os.environ.update(PATH=f"{folder}:/usr/bin:/bin", NODE_KEY="key", SITE_NAME="lab", no_proxy="example.org",
                          PIP_INDEX_URL="mirror")
        with SecureCluster(binary, folder / "cluster", 7400, "a", storage_map_size="8MiB",
                           node_roles="manager,worker,gateway", http_dashboard="none") as cluster:
            cluster.folder.chmod(0o755)
            secrets = cluster.folder / "secrets"
            secrets.mkdir(0o700)
            (secrets / "PASSWORD").write_text(SECRET + "\n")
            cluster.add_worker("w", {"worker.secrets": secrets, "worker.user": "nobody",
                                     "worker.labels": "has=secrets", "worker.pass_env": "SITE_*"})
            for name in "w", "w.tls":  # The node must close them.
                (cluster.folder / name).mkdir(0o755)
            os.umask(0o077)
            cluster.found()
            for check in (check_tasks, check_new_secret, check_private_values, check_viewer, check_variables,
                          check_user, check_no_trace):
                print(check.__doc__, flush=True)
                check(cluster)
    return 0


if __name__ == "__main__":
    sys.exit(main())
