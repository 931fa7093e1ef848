#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Kills every kind of actor once, while work keeps ledgers: supervision_trial.py BINARY [CHECK...]."""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import re
import threading
import urllib.request

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster

MANUAL = pathlib.Path(__file__).parents[3] / "docs/internals/processes.md"
FLOW = """
flow = "p/chain"
[jobs.first]
command = "sh FOLDER/hold first"
[jobs.second]
after = ["first"]
command = "sh FOLDER/hold second"
"""
TRIGGERS = """
[trigger."p/order"]
on = "order"
command = ["sh", "-c", "echo $0 >>FOLDER/orders", "{{event.n}}"]
[trigger."p/local"]
every = "1d"
where = "every-node"
command = "true"
"""
SERVICES = """
[service.counter]
min_healthy = 0s
[service.daemon]
command = sh FOLDER/hold daemon
port = none
restart_delay = 1h
min_healthy = 0s
"""


def ends_process(path):
    """Returns whether the manual lists a part among those that end the process."""
    table = MANUAL.read_text().split("### Actors that end the process")[1].split("\n#")[0]
    names = re.findall(r"`(.+?)`", "".join(re.findall(r"^\|.*?\|", table, re.MULTILINE)))
    return path.split("/")[-1].replace("daemon", "SERVICE").replace("-0", "-N") in names


class Site(SecureCluster):
    """One node with all roles and TLS, and work that writes down what it does."""

    def __init__(self, binary, folder, port):
        super().__init__(binary, folder, port, "a", node_roles="manager,worker,gateway", worker_slots=8,
                         http_listen=f"127.0.0.1:{port + 80}", http_dashboard="none", http_plain="yes",
                         keeper_min_uptime="1ms", lease_duration="1m")
        self.url = f"http://127.0.0.1:{port + 80}"
        self.has_ended = threading.Event()

    def write(self, name, text):
        (self.folder / name).write_text(text.replace("FOLDER", str(self.folder)))
        return self.folder / name

    def ledger(self, name):
        return sorted((self.folder / name).read_text().split())

    def begin_work(self):
        self.found()
        self.token = self.ask("token", "create", "test", "--role", "operator").strip()
        for name in "starts", "orders":
            self.write(name, "")
        hold = self.write("hold", "echo $1 >>FOLDER/starts; until [ -e FOLDER/done ]; do sleep 0.3; done")
        self.ask("apply", self.write("flow.toml", FLOW), self.write("triggers.toml", TRIGGERS))
        self.ask("service", "apply", "--wait", self.write("services.conf", SERVICES))
        self.tasks = [self.ask("run", "--input", hold, "--env", "KEY=hidden", "--", "sh", hold, "command").strip(),
                      self.ask("flow", "start", "p/chain").strip()]
        eventually(lambda: len(self.ledger("starts")) == 3 and "own_worker" in self.parts(), "all work runs")

    def parts(self):
        def below(part, above):
            for child in part.get("parts", []):
                yield above + child["name"], child
                yield from below(child, f"{above}{child['name']}/")
        root = json.loads(self.run("tree", "--json").stdout or "{}").get("root", {})
        return {"": root, **dict(below(root, ""))}

    def http(self, path, key=None):
        headers = {"Authorization": f"Bearer {self.token}", **({"Idempotency-Key": key} if key else {})}
        request = urllib.request.Request(self.url + path, b"" if key else None, headers)
        with contextlib.suppress(OSError, http.client.HTTPException):
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
                return answer.readline().decode()

    def keep_ordering(self):
        """Adds to the counter and fires the trigger, with retries. Returns how often."""
        count = 0
        while not self.has_ended.wait(0.2):
            count += 1
            assert int(eventually(lambda: self.http("/s/counter/add?by=1", str(count)), "an answer")) == count
            emit = "emit", "order", "--data", json.dumps({"n": count}), "--key", count
            eventually(lambda: self.run(*emit).returncode == 0, "an event")
        return count

    def kill_part(self, path):
        def running(since):
            parts = self.parts()
            return parts.get(path, {}).get("state") == "RUNNING" and parts[path]["sinceMs"] != since and parts
        before = eventually(lambda: running(None), f"{path} runs")
        self.ask("kill", f"a/{path}", *["--yes"] * ends_process(path))
        after = eventually(lambda: running(before[path]["sinceMs"]), f"{path} runs again", pause=0.1)
        assert (before[""]["sinceMs"] != after[""]["sinceMs"]) == ends_process(path), path
        if not ends_process(path):
            assert after[path]["restarts"] > 0 and "killed" in after[path]["lastEnd"], after[path]


def kill_each(binary, folder, port, lane):
    with Site(binary, folder, port) as x, concurrent.futures.ThreadPoolExecutor() as pool:
        x.begin_work()
        eventually(lambda: "manager/files/file_collector" in x.parts(), "the group of files runs")
        kinds = {row["name"]: path for path, row in sorted(x.parts().items())
                 if path and "attempt" not in row.get("work", "") and not re.match(r"own_\w+/", path)}
        assert len(kinds) >= 40, kinds
        orders = pool.submit(x.keep_ordering)
        try:
            for path in list(kinds.values())[lane::3]:
                x.kill_part(path)
                for route in "/metrics", "/v1/nodes":
                    eventually(lambda: x.http(route), f"{route} answers after {path}")
        finally:
            x.has_ended.set()
        expected = sorted(str(i + 1) for i in range(orders.result()))
        x.write("done", "")
        x.ask("watch", *x.tasks)
        eventually(lambda: len(x.ledger("orders")) >= len(expected), "all orders have run")
        assert x.ledger("orders") == expected
        assert x.ledger("starts") == ["command", "daemon", "first", "second"]


def first_third(*place):
    kill_each(*place, 0)


def second_third(*place):
    kill_each(*place, 1)


def last_third(*place):
    kill_each(*place, 2)


def shell_shows_state(binary, folder, port):
    with Site(binary, folder, port) as x:
        x.begin_work()
        command = x.tasks[0]
        for path, text in {"manager/shard-0/task_tracker": command, "manager/shard-0/job_scheduler": "  a",
                           "manager/shard-0/state_replicator": "a: leader", "state_monitor": "a: healthy",
                           "manager/cluster/information_centre": "a: healthy", "request_forwarder": "counter/0",
                           f"worker/executor-0/{command}": "attempt 1", "service_host/counter-0": "journal"}.items():
            shown = x.ask("inspect", f"a/{path}")
            assert text in shown and "hidden" not in shown, shown
        x.enrol("worker", x.add_worker("w"))
        x.nodes["w"].start()
        trace = ["trace", "a/manager/cluster/information_centre", "--for=1s"]
        assert "tick" not in eventually(lambda: "node w" in (out := x.ask(*trace)) and out, "a remote sender is named")
        eventually(lambda: "tick" in x.ask(*trace, "--ticks"), "ticks are shown on demand")


if __name__ == "__main__":
    side_by_side.main([first_third, second_third, last_third, shell_shows_state])
