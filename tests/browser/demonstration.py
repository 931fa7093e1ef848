# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A demonstration cluster with real work, flows, triggers, and services that wear out."""

import http.client
import json
import os
import pathlib
import subprocess
import sys
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path.append(str(ROOT / "tests/process"))

from harness.clocked_cluster import Node, eventually, free_ports, try_out  # noqa: E402, F401

SERVICES = """
[service.sessions]
command = /usr/bin/python3 leaky_server.py
working_folder = {root}/examples/python
health_path = /health
state_path = /state
idempotent = yes
memory_limit = 160MiB
env.LEAK = 262144

[service.visits]
class = counter
form = native

[service.quotes]
command = /usr/bin/python3 -m http.server {{port}} --bind 127.0.0.1
instances = 2
health_path = /

[service.archive]
command = /usr/bin/python3 -m http.server {{port}} --bind 127.0.0.1
health_path = /
labels = disk=large
"""
REQUESTS = [("POST", "/s/sessions/add"), ("POST", "/s/visits/add"), ("GET", "/s/quotes/"), ("POST", "/s/sessions/add")]


class Demonstration:
    """Three managers that are also workers, the first with a gateway, and a separate worker."""

    def __init__(self, binary, folder, extra_settings=None):
        self.binary = binary
        self.folder = folder
        ports = free_ports()
        names = ["a", "b", "c", "w1"]
        places = {name: next(ports) for name in names}
        self.http, self.page = next(ports), next(ports)
        self.ports = ports # Keeps the lock.
        managers = {name: f"127.0.0.1:{places[name]}" for name in "abc"}
        common = {"worker.slots": 4, "ageing.warm_up": "4s", "ageing.resolution": "1s", "regeneration.cooldown": "20s"}
        common.update(extra_settings or {})
        settings = {
            "a": {"node.roles": "manager,worker,gateway", "http.listen": f"127.0.0.1:{self.http}",
                  "http.dashboard": f"127.0.0.1:{self.page}", "worker.labels": "zone=north"},
            "b": {"node.roles": "manager,worker", "worker.labels": "zone=north"},
            "c": {"node.roles": "manager,worker", "worker.labels": "zone=south"},
            "w1": {"node.roles": "worker", "worker.labels": "zone=south,gpu=no"}}
        for name, own in settings.items():
            own.update({"cluster.managers": ",".join(f"{x}={at}" for x, at in managers.items())} if name in managers
                       else {"worker.managers": ",".join(managers.values())})
        self.nodes = [Node(binary, folder, name, port, {**common, **settings[name]}) for name, port in places.items()]
        # Jobs call programs by their names.
        os.environ["PATH"] = f"{pathlib.Path(binary).resolve().parent}:{os.environ['PATH']}:{HERE / 'work'}"
        self.environment = {**os.environ, "COPPICE_ADDRESS": ",".join(managers.values())}
        self.over = threading.Event()

    def run(self, *words):
        """Returns what a command prints."""
        done = subprocess.run([self.binary, *words], env=self.environment, capture_output=True, text=True, timeout=60,
                              check=False)
        if done.returncode != 0:
            raise RuntimeError(f"coppice {' '.join(map(str, words[:4]))}: {done.stderr.strip()}")
        return done.stdout

    def start(self):
        for node in self.nodes:
            node.fakes_time = False
            node.start()
        eventually(lambda: self.run("nodes", "--patience=60s").count("healthy") >= 4, "four healthy nodes", pause=0.5)

    def fail_pricing(self, good_runs: int) -> None:
        """Runs bank/pricing with success, and then by its trigger, when one piece fails on the separate worker."""
        # The schedule must not start a newer run meanwhile.
        hour = 14 if time.gmtime().tm_hour in (1, 2) else 2
        flow = self.folder / "pricing.toml"
        flow.write_text((HERE / "work/pricing.toml").read_text().replace('"0 2 ', f'"0 {hour} '))
        self.run("apply", flow)
        for _ in range(good_runs):
            self.run("flow", "start", "--wait", "bank/pricing", "-p", "missing=0")
        run = self.run("trigger", "fire", "bank/pricing").split()[0]
        eventually(lambda: json.loads(self.run("task", "--json", run))["state"] == "FAILED", "the failed run",
                   pause=0.5)

    def kill_worker(self) -> None:
        self.nodes[-1].kill()
        eventually(lambda: "down" in self.run("nodes"), "a node that is down", pause=1)

    def fill(self, hostile=True, request_interval=0.08):
        """Starts work, some of which fails.

        With *hostile*, a task has markup and control characters in its name and output.
        """
        work = HERE / "work"
        services = self.folder / "services.conf"
        services.write_text(SERVICES.format(root=ROOT))
        self.run("apply", work / "nightly.toml", work / "triggers.toml")
        self.run("service", "apply", services)
        for product, *words in [
                ("media", "--attempts=3", "--", work / "render", "atlas 7", "900"),
                ("media", "--", work / "render", "atlas 8", "1500"),
                ("bank", "--timeout=2h", "--", work / "ledger", "2026-12-20", "400"),
                ("bank", "--attempts=2", "--backoff=1s", "--", work / "settle", "7"),
                ("bank", "--attempts=1", "--", work / "import", "prices.csv"),
                ("genome", "--label=gpu=yes", "--", "align", "--reads", "sample-114.fq"),
                ("media", "--stall-timeout=5s", "--attempts=1", "--", work / "stall")]:
            self.run("run", f"--product={product}", *words)
        if hostile:
            self.run("run", "--product=media", "--", work / "hostile", "<img src=x onerror=alert(1)>",
                     "\x1b[31mred\x1b[0m", '"><script>alert(2)</script>')
        for day in range(21, 24):
            self.run("flow", "start", "bank/nightly", "-p", f"day=2026-12-{day}")
        threading.Thread(target=self.use_services, args=[request_interval], daemon=True).start()

    def use_services(self, interval):
        """Sends the services a request every *interval* seconds, so that one wears out."""
        link, number = None, 0
        while not self.over.wait(interval):
            method, path = REQUESTS[number % len(REQUESTS)]
            number += 1
            try:
                link = link or http.client.HTTPConnection(f"127.0.0.1:{self.http}", timeout=30)
                link.request(method, path, headers={"Content-Length": "0", "Idempotency-Key": f"{time.time_ns()}"})
                link.getresponse().read()
            except (OSError, http.client.HTTPException):
                link = None

    def stop(self):
        """Stops all nodes, and returns those that ended with an error."""
        self.over.set()
        return [f"{node.name} ended with {code}" for node in reversed(self.nodes)
                if node.keeper and (code := node.stop()) != 0]
