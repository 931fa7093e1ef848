#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A person is added, joins, works with no variable set, and is removed: people_trial.py COPPICE"""

import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

from harness.clocked_cluster import SKIPPED, eventually
from harness.secure_cluster import HOST, SecureCluster, enter_namespace

PACKAGE = pathlib.Path(__file__).resolve().parents[3] / "sdk/python"
SUBMIT = [sys.executable, "-c", "import coppice; print(coppice.Client().run(['sleep', '600']).id)"]
TRIGGERS = """
[trigger."lab/tick"]
every = "1s"
command = "true"
[trigger."lab/local"]
every = "1s"
where = "every-node"
script = "echo >>{ticks}"
"""
SERVICE = """
[service.feed]
command = /usr/bin/python3 {script} {{port}}
min_healthy = 0s
"""
# A server whose responses never end.
FEED = """import http.server, sys, threading
class Feed(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\nContent-Type: text/event-stream\\r\\n\\r\\ndata: 1\\n\\n")
        threading.Event().wait()
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Feed).serve_forever()
"""


class Person:
    """A user with a separate home folder and credential."""

    def __init__(self, cluster, name, *rights):
        self.binary = cluster.binary
        self.variables = {"HOME": str(cluster.folder / name), "PATH": os.environ["PATH"], "PYTHONPATH": str(PACKAGE)}
        self.ask("tls", "join", cluster.first.address, cluster.invite("client", name, *rights), "--patience=30s")

    def run(self, words, **variables):
        return subprocess.run(words, env=self.variables | variables, capture_output=True, text=True, timeout=90,
                              check=False)

    def ask(self, *words):
        done = self.run([self.binary, *words])
        assert done.returncode == 0, done
        return done.stdout.strip()

    def tasks(self, *words):
        return [json.loads(x) for x in self.ask("tasks", "--json", *words).splitlines()]


def get(cluster, url, token="", method="GET"):
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"} if token else {}, method=method)
    trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cadata=cluster.ask("tls", "ca")))
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({}), trust).open(request, timeout=60)
    except urllib.error.HTTPError as refusal:
        return refusal


def check_work(cluster, first, second):
    """Checks that tasks record their owner, and who acted on them."""
    by_hand = first.ask("run", "--in=1h", "--", "true")
    done = first.run(SUBMIT)
    assert done.returncode == 0, done
    second.ask("run", "--", "true")
    assert [(x["owner"], x["product"]) for x in first.tasks("--mine")] == [("first", "lab")] * 2
    assert [x["product"] for x in first.tasks("--owner=second")] == ["default"]
    first.ask("pause", by_hand)
    second.ask("cancel", by_hand)
    first.ask("retry", by_hand)
    actions = [(x["kind"], x["by"]) for x in json.loads(first.ask("task", "--json", by_hand))["actions"]]
    assert actions == [("PAUSED", "first"), ("CANCELLED", "second"), ("RETRIED", "first")], actions
    assert "needs the role admin" in first.run([first.binary, "product", "set", "lab", "--share=9"]).stderr
    assert "invite client second as admin" in cluster.ask("events")
    assert first.run(SUBMIT, COPPICE_TOKEN="coppice_wrong").returncode != 0
    assert first.run([first.binary, "tasks", "--patience=100ms"], COPPICE_ADDRESS=f"{HOST}:1").returncode == 3
    return done.stdout.strip()


def check_removal(cluster, first, second, task):
    """Checks that a user who is removed loses access."""
    url, link = first.ask("login").split("#token=")
    token = json.load(get(cluster, f"{url}v1/sign-in", link, "POST"))["token"]
    assert json.load(get(cluster, f"{url}v1/me", token)) == {"name": "client first", "role": "OPERATOR"}
    # A sign-in must not open the gateway to other remote clients, nor close it to local ones.
    assert get(cluster, f"{url}v1/me").status == 403 and get(cluster, "http://127.0.0.1:7480/v1/me").status == 200
    (cluster.folder / "feed.py").write_text(FEED)
    cluster.ask("service", "apply", "--wait", "-", text=SERVICE.format(script=cluster.folder / "feed.py"))
    named = second.ask("token", "create", "first", "--role=operator")
    streams = [get(cluster, f"{url}v1/tasks/{task}/progress", token),
               get(cluster, "http://127.0.0.1:7480/s/feed/", named)]
    assert [x.status for x in streams] == [200, 200]
    assert "takes them over: lab/local, lab/tick" in cluster.run("tls", "revoke", "first").stderr
    for bearer in token, named:
        eventually(lambda x=bearer: get(cluster, "http://127.0.0.1:7480/v1/me", x).status == 401, "a 401", pause=0.2)
    for stream in streams:
        with contextlib.suppress(http.client.IncompleteRead, ConnectionError, ssl.SSLError):
            stream.read()
    assert "revoked" in first.run(SUBMIT).stderr and second.run(SUBMIT).returncode == 0


def check_take_over(cluster, second, triggers):
    """Checks that the triggers of a removed user wait for a new owner."""
    assert "first is revoked, so these triggers are paused" in cluster.run("status").stdout
    assert "--take-over" in second.run([second.binary, "trigger", "resume", "lab/local"]).stderr
    second.ask("apply", "--take-over", triggers)
    assert "is revoked" not in cluster.run("status").stdout
    (cluster.folder / "ticks").unlink()
    second.ask("trigger", "resume", "lab/local")
    eventually((cluster.folder / "ticks").exists, "a run for the new owner")


def main():
    if not enter_namespace():
        print("SKIPPED: no network namespaces")
        return SKIPPED
    with tempfile.TemporaryDirectory() as folder, SecureCluster(
            sys.argv[1], pathlib.Path(folder) / "c", 7500, "a", node_roles="manager,worker,gateway",
            http_listen="0.0.0.0:7480", http_dashboard=f"{HOST}:7481") as cluster:
        cluster.found()
        people = Person(cluster, "first", "operator", "--product=lab"), Person(cluster, "second", "admin")
        task = check_work(cluster, *people)
        triggers = cluster.folder / "triggers.toml"
        triggers.write_text(TRIGGERS.format(ticks=cluster.folder / "ticks"))
        people[0].ask("apply", triggers)
        eventually((cluster.folder / "ticks").exists, "a run on the node")
        check_removal(cluster, *people, task)
        check_take_over(cluster, people[1], triggers)
    return 0


if __name__ == "__main__":
    sys.exit(main())
