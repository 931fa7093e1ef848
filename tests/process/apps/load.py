# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Steady load on the gateway's public port, from clients that never retry a request.

Each answer of an app begins with its signature: the version, and the epoch of its process.
"""

import http.client
import http.cookies
import json
import re
import subprocess
import threading
import time
import urllib.parse

import servers
from app_cluster import PATIENCE, require

VISITORS = 4
# The seconds that a visitor waits between visits.
PAUSE = 0.1


def parse_signature(text):
    found = re.match(r"\s*(v\d+) (\d+)", text)
    require(found, f"an answer without a signature: {text[:200]}")
    return found[1], int(found[2])


class Visitor:
    """An HTTP client that alternates between GET and POST. The gateway never retries a POST that it has sent."""

    def __init__(self, port, prefix="", host="127.0.0.1"):
        self.link = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        self.prefix, self.host = prefix, host
        self.cookies = http.cookies.SimpleCookie()
        self.token = ""
        self.answers = 0
        self.slowest = 0.0
        self.signature = None
        self.failures = []

    def request(self, path, form=None, status=200):
        headers = {"Host": self.host}
        if self.cookies:
            headers["Cookie"] = "; ".join(f"{x.key}={x.value}" for x in self.cookies.values())
        if form is not None:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        method = "GET" if form is None else "POST"
        self.link.request(method, self.prefix + path, form and urllib.parse.urlencode(form), headers)
        answer = self.link.getresponse()
        page = answer.read().decode()
        require(answer.status == status, f"{answer.status} for {method} {path}: {page[:200]}")
        for line in answer.headers.get_all("Set-Cookie", []):
            self.cookies.load(line)
        if token := re.search(r'name="csrfmiddlewaretoken" value="(\w+)"', page):
            self.token = token[1]
        return page

    def keep_visiting(self, ended):
        while not ended.wait(PAUSE):
            try:
                form = {"csrfmiddlewaretoken": self.token} if self.answers % 2 else None
                began = time.monotonic()
                self.signature = parse_signature(self.request("/work", form))
                self.slowest = max(self.slowest, time.monotonic() - began)
                self.answers += 1
            except (RuntimeError, OSError, http.client.HTTPException) as why:
                self.failures.append(f"{type(why).__name__}: {why}" if type(why) is not RuntimeError else str(why))
                self.link.close()
        self.link.close()


def django_user(port):
    """Returns a visitor who has logged in. If the session is lost later, each answer is a redirect, and so fails."""
    user = Visitor(port, host=servers.DJANGO_HOST)
    user.request("/work", status=302)
    user.request("/login")
    account = {"username": servers.USER, "password": servers.PASSWORD}
    user.request("/login", account, status=403)
    user.request("/login", {**account, "csrfmiddlewaretoken": user.token}, status=302)
    return user


class Load:
    """Runs each visitor in a thread, as long as the context lasts."""

    def __init__(self, make_visitor):
        self.visitors = [make_visitor() for _ in range(VISITORS)]
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=x.keep_visiting, args=[self.ended]) for x in self.visitors]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def answers(self):
        """Returns how many answers the visitors have received."""
        return sum(x.answers for x in self.visitors)

    def signatures(self):
        """Returns the (version, epoch) of the process that last answered each visitor."""
        return {x.signature for x in self.visitors}

    def take_slowest(self):
        """Returns the maximum response time since the last call, in seconds."""
        slowest = max(x.slowest for x in self.visitors)
        for x in self.visitors:
            x.slowest = 0.0
        return slowest

    def take_failures(self):
        """Returns the failures since the last call."""
        return [x.failures.pop(0) for x in self.visitors for _ in range(len(x.failures))]


class Talkers:
    """Clients of socket.io in a process of Node.js, as long as the context lasts."""

    TRANSPORTS = ["websocket", "polling"] * 4

    def __init__(self, folder, port, prefix):
        self.process = subprocess.Popen(
            ["node", "clients.mjs", f"http://127.0.0.1:{port}", f"{prefix}/socket.io", *self.TRANSPORTS], cwd=folder,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def report(self):
        """Returns each client's transport, number of connections, and number of replies on its last connection."""
        print(file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())
