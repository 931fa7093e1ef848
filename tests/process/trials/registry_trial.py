#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Workers respect a registry's rate limit, and outages do not count as tries. Registry and Apptainer are fakes."""

import contextlib
import hashlib
import http.server
import json
import os
import socket
import threading
import time

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.service_cluster import ServiceCluster

MANIFEST = b'{"schemaVersion":2,"layers":[]}'
APPTAINER = """#!/bin/sh
[ "$1" = build ] || exit 0
! cat "${0%/*}/failure" 2>/dev/null && mkdir "$3"
"""


class Registry(http.server.BaseHTTPRequestHandler):
    def handle(self):
        if self.request.recv(1, socket.MSG_PEEK) != b"\x16":  # Drops TLS handshakes.
            super().handle()

    def do_GET(self):
        self.server.requests.append((self.command, time.monotonic()))
        status = self.server.statuses.pop(0) if self.server.statuses else 200
        self.send_response(status)
        self.send_header("Retry-After", "5")
        if self.server.sends_digest:
            self.send_header("docker-content-digest", "sha256:" + hashlib.sha256(MANIFEST).hexdigest())
        self.send_header("Content-Length", str(len(MANIFEST)))
        self.end_headers()
        self.wfile.write(MANIFEST * (self.command == "GET"))

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def cluster(*place, statuses=()):
    x = ServiceCluster(*place)
    (x.folder / "apptainer").write_text(APPTAINER)
    (x.folder / "apptainer").chmod(0o755)
    x.nodes["v"].prefix = ["env", f"PATH={x.folder}:{os.environ['PATH']}", "no_proxy=*"]
    with x, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry) as server:
        server.requests, server.statuses, server.sends_digest = [], list(statuses), True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        x.task = ["run", "--attempts=1", f"--image=127.0.0.1:{server.server_port}/tool:1"]
        yield x, server
        server.shutdown()


def pulls(*place):
    """Checks that an image is pulled once for several tasks."""
    with cluster(*place) as (x, server):
        for _ in range(3):
            x.ask(*x.task, "--wait", "--", "true")
        assert {method for method, _ in server.requests} == {"HEAD"}
        server.sends_digest = False
        x.ask(*x.task, "--wait", "--", "true")
        assert len(x.ask("environments", "--json").splitlines()) == 1


def limit(*place):
    """Checks that the worker waits after the registry answers 429."""
    with cluster(*place, statuses=[429]) as (x, server):
        x.ask(*x.task, "--wait", "--", "true")
        assert server.requests[1][1] - server.requests[0][1] >= 5, server.requests


def broken_download(*place):
    """Checks that a broken download is retried, and that other errors fail the task."""
    with cluster(*place) as (x, _):
        (x.folder / "failure").write_text("FATAL: no such architecture")
        assert "no such architecture" in x.run(*x.task, "--wait", "--", "true").stderr
        (x.folder / "failure").write_text("FATAL: while reading a layer: unexpected EOF")
        task = x.ask(*x.task, "--", "true").strip()
        eventually(lambda: "the next try is in" in x.ask("task", "--json", task), "it waits", pause=0.2)
        assert json.loads(x.ask("task", "--json", task))["state"] == "RUNNING"
        (x.folder / "failure").unlink()
        x.ask(*x.task[:-1], x.task[-1].replace("tool:1", "other@sha256:" + "0" * 64), "--timeout=25s", "--wait", "--",
              "true")


side_by_side.main([pulls, limit, broken_download])
