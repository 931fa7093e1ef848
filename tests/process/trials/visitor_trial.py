#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Visits services of real nodes: who gets in at which port, what the service learns, and what uploads cost.

BINARY is the program coppice.
"""

import argparse
import http.client
import json
import pathlib
import re
import sys
import threading
import time
import zlib

from harness.clocked_cluster import eventually
from harness.visited_site import PLACES, visit

COMMAND = f"command = /usr/bin/python3 {pathlib.Path(__file__).resolve().parent}/harness/mirror_app.py\n"
MIB = 1 << 20
BLOCK = bytes(range(256)) * (MIB // 256)
# The Host header of a public service, with odd case and a trailing dot.
NEAR = {"Host": "Near.localhost.:80"}
# The Host header of a private service.
INNER = {"Host": "inner.localhost"}
CROSS_SITE = {"Origin": "https://other.test", "Sec-Fetch-Site": "cross-site"}


def peak_mib(node):
    """Returns the peak resident memory of the node's process, in MiB."""
    children = pathlib.Path(f"/proc/{node.keeper.pid}/task/{node.keeper.pid}/children").read_text().split()
    texts = [pathlib.Path(f"/proc/{pid}/status").read_text() for pid in children]
    return next(int(re.search(r"VmHWM:\s*(\d+)", x)[1]) / 1024 for x in texts if "\tcoppice-node\n" in x)


class Trial:
    """Sends visitors' requests to a Site, and collects the wrong answers."""

    def __init__(self, site, megabytes):
        self.site = site
        self.megabytes = megabytes
        self.faults = []

    def expect(self, what, wanted, got):
        if got != wanted:
            self.faults.append(f"{what}: wanted {wanted!r}, got {got!r}")

    def status(self, *request):
        return self.site.ask(*request)[0]

    def echoed_field(self, name, *request):
        """Sends a request, and returns the field *name* of the JSON reply, or the status if that is not 200."""
        status, body = self.site.ask(*request)
        return json.loads(body).get(name) if status == 200 else status

    def upload(self, path, megabytes, with_length=True):
        headers = {"Content-Length": str(megabytes * MIB)} if with_length else {}
        return self.site.ask(self.site.api, path, headers, (BLOCK for _ in range(megabytes)))

    def check_ports(self):
        api, public = self.site.api, self.site.public
        for path in "/v1/tasks", "/metrics", "/healthz", "/", "/s/inner/":
            self.expect(f"{path} at the public port", 404, self.status(public, path))
        self.expect("a private host at the public port", 404, self.status(public, "/", INNER))
        self.expect("a private host at the other port", "/a", self.echoed_field("path", api, "/a", INNER))
        self.expect("a foreign form to it", 403, self.status(api, "/", {**INNER, **CROSS_SITE}, b"a=1"))
        for port, host in (api, "outer"), (public, NEAR["Host"]):
            self.expect("a path like the API's", "/v1/x", self.echoed_field("path", port, "/v1/x", NEAR))
            self.expect("a foreign form", 200, self.status(port, "/", {**NEAR, **CROSS_SITE}, b"a=1"))
            self.expect("the prefix", "/s/far", self.echoed_field("x-forwarded-prefix", port, "/s/far/"))
            claimed = {**NEAR, "X-Forwarded-Host": "outer"}
            self.expect("the host", host, self.echoed_field("x-forwarded-host", port, "/", claimed))

    def check_uploads(self):
        checksum = 0
        for _ in range(self.megabytes):
            checksum = zlib.crc32(BLOCK, checksum)
        before = {node: peak_mib(node) for node in (self.site.front, self.site.back)}
        for name in PLACES:
            for with_length in True, False:
                began = time.monotonic()
                self.expect(f"an upload to {name}", (200, f"{self.megabytes * MIB} {checksum}"),
                            self.upload(f"/s/{name}/", self.megabytes, with_length))
                print(f"{self.megabytes} MiB to {name} {'with a length' if with_length else 'in chunks'}: "
                      f"{time.monotonic() - began:.1f} s")
            self.expect(f"the refusal of {name}", (401, "log in first"), self.upload(f"/s/{name}/locked", 32))
        for node, was in before.items():
            print(f"peak memory of {node.name}: {was:.0f} MiB before, {peak_mib(node):.0f} MiB after")
            self.expect(f"{node.name} needs less than 60 MiB more", True, peak_mib(node) - was < 60)
        self.expect("more than max_body", 413, self.upload("/s/inner/", 33)[0])

    def check_tokens(self):
        api = self.site.api
        token = {"Authorization": "Bearer " + self.site.run("token", "create", "t", "--role=operator").strip()}
        eventually(lambda: self.status(api, "/v1/tasks") == 401, "a gateway that wants tokens")
        self.expect("a private host without a token", 401, self.status(api, "/", INNER))
        self.expect("an upload without a token", 401, self.upload("/s/inner/", 32)[0])
        self.expect("the API under a host", "token t", self.echoed_field("name", api, "/v1/me", {**NEAR, **token}))
        for port in api, self.site.public:
            self.expect("a password", "Basic eDp5", self.echoed_field("authorization", port, "/s/far/",
                                                                      {"Authorization": "Basic eDp5"}))
            self.expect("a token of the cluster", None, self.echoed_field("authorization", port, "/s/far/", token))
        self.expect("a token at the public port", 404, self.status(self.site.public, "/v1/tasks", token))

    def check_regeneration(self):
        answers, over = set(), threading.Event()

        def keep_requesting():
            while not over.wait(0.02):
                try:
                    answers.add(self.status(self.site.public, "/s/far/"))
                except (OSError, http.client.HTTPException) as why:
                    answers.add(repr(why))

        visitor = threading.Thread(target=keep_requesting)
        visitor.start()
        try:
            self.site.run("regenerate", "node:front", "--wait")
        finally:
            over.set()
            visitor.join()
        self.expect("answers while the gateway is regenerated", {200}, answers)

    def run(self):
        self.site.start(f"{COMMAND}max_body = {self.megabytes}MiB",
                        f"[service.inner]\n{COMMAND}host = inner.localhost\nmax_body = 32MiB\n")
        eventually(lambda: self.status(self.site.api, "/", INNER) == 200, "an answer of inner")
        self.check_ports()
        self.check_uploads()
        self.check_tokens()
        self.check_regeneration()
        return self.faults


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--megabytes", type=int, default=128, help="size of each upload, at least 32")
    args = parser.parse_args()
    sys.exit(visit(args.binary, lambda site: Trial(site, args.megabytes).run()))
