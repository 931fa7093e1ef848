#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A cluster with TLS on slow and partly broken links: networks_trial.py COPPICE PART...

A part is "pairs", "bulk", "crowd", or the Mbit/s of workers and managers, such as 20/100. Only the last two kinds have
default settings, and check timings.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from harness.clocked_cluster import SKIPPED, Node, eventually
from harness.slow_network import DOWN, UP, Network
from harness.switched_cluster import enter_own_network

BINARY = os.path.abspath(sys.argv[1])
MANAGERS = ["a", "b", "c"]
# With these settings, a stall of the machine causes no election and no suspicion.
PATIENT = dict.fromkeys(MANAGERS, {"raft.election_timeout": "3s", "raft.heartbeat": "300ms", "keepalive.limit": "10s"})


class Site:
    """Three managers and some workers, which all listen on 0.0.0.0."""

    def __init__(self, folder, workers, round_trip, settings):
        self.folder, self.workers, self.nodes = folder, workers, {}
        self.net = Network([*MANAGERS, *workers, "laptop"], round_trip)
        managers = {"node.roles": "manager", "cluster.managers": ",".join(f"{x}={self.address(x)}" for x in MANAGERS)}
        others = {"node.roles": "worker", "worker.slots": 4, "worker.managers": ",".join(map(self.address, MANAGERS))}
        for name in MANAGERS + workers:
            own = {"node.listen": "0.0.0.0:7401", "tls.dir": folder / f"{name}-tls", **settings.get(name, {})}
            node = self.nodes[name] = Node(BINARY, folder, name, 7401, (managers if name in MANAGERS else others) | own)
            node.fakes_time, node.prefix = False, ["ip", "netns", "exec", name]

    def address(self, name):
        return f"{self.net.host(name)}:7401"

    def run(self, *words, on="a"):
        return subprocess.run(["ip", "netns", "exec", on, BINARY, *map(str, words)], cwd=self.folder, text=True,
                              env={"HOME": str(self.folder / f"home-{on}"), "PATH": os.environ["PATH"]},
                              capture_output=True, timeout=200, check=False)

    def ask(self, *words, on="a"):
        """Runs a coppice command on the host `on`, requires success, and returns its output."""
        done = self.run(*words, on=on)
        assert done.returncode == 0, done
        return done.stdout.strip()

    def rows(self, *words):
        """Runs a command with --json, and returns the parsed lines."""
        return [json.loads(x) for x in self.run(*words, "--json").stdout.splitlines()]

    def enrol(self, name):
        word = self.ask("tls", "invite", "manager" if name in MANAGERS else "worker", name, "--patience=30s")
        self.ask("tls", "join", self.address("a"), word, "--config", self.nodes[name].conf, on=name)

    def admit_laptop(self):
        self.ask("tls", "join", self.address("a"), self.ask("tls", "invite", "client", "user", "admin"), on="laptop")

    def start(self):
        self.ask("tls", "create", "--config", self.nodes["a"].conf)
        self.nodes["a"].start()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(self.enrol, list(self.nodes)[1:]))
        for node in list(self.nodes.values())[1:]:
            node.start()
        eventually(lambda: sum(x.get("state") == "healthy" for x in self.rows("nodes")) == len(self.nodes), "nodes",
                   pause=0.2)

    def leaders(self):
        return {x["group"]: x.get("leader") for x in self.rows("shards")}

    def await_balance(self, managers):
        eventually(lambda: all(x := self.leaders().values()) and len(set(x)) == managers, "the leaders", pause=0.2)

    def await_status(self, text):
        eventually(lambda: text in " ".join(self.run("status").stdout.split()), text, pause=0.3)

    def store(self, name, size):
        (self.folder / name).write_bytes(os.urandom(size))
        self.ask("run", "--in=1h", "--patience=30s", "--input", name, "--", "true")

    def produce(self, node, size):
        """Submits a task that writes an output of `size` bytes on the node."""
        script = f"head -c {size} /dev/urandom >out; date +%s.%N >{self.folder}/made"
        return self.ask("run", "--node", node, "--output=out", "--", "sh", "-c", script)

    def consume(self, node, name):
        """Submits a task that takes the file `name` as an input on the node and verifies it."""
        return self.ask("run", "--node", node, "--input", name, "--", "cmp", name, self.folder / name)

    def finish(self, task):
        """Waits until a task succeeds on its first attempt. Returns when it was submitted and when it ended."""
        self.ask("watch", task)
        [row] = self.rows("task", task)
        assert row["attempt"] == 1 and row["state"] == "SUCCEEDED", row
        return int(row["submittedMs"]) / 1000, int(row["changedMs"]) / 1000

    def count(self, pattern):
        """Returns how often the regex matches in the logs of all nodes."""
        return sum(len(re.findall(pattern, x.log())) for x in self.nodes.values())

    def count_disruptions(self):
        return {"elections": self.count("is led by this manager") - self.count("is being handed over"),
                "lost connections": self.count("lost the connection|was not answered|gives up")}

    @contextlib.contextmanager
    def expect_stable(self, nodes, interval=0.2):
        """Fails if the block causes an election or a lost connection, or if one of *nodes* is suspected or down."""
        def watch():
            while not over.wait(interval):
                suspects.update(x["name"] for x in self.rows("nodes") if x.get("suspected") or x.get("state") == "down")

        before, over, suspects = self.count_disruptions(), threading.Event(), set()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            watcher = pool.submit(watch)
            try:
                yield
            finally:
                over.set()
            watcher.result()
        after = self.count_disruptions()
        assert all(after[x] <= before[x] for x in after) and not suspects & set(nodes), (before, after, suspects)


@contextlib.contextmanager
def site(workers, round_trip, settings=None):
    """Starts a Site, and prints the ends of its logs if the block fails."""
    # Keep the data in memory, or all nodes would wait for the same disk.
    with tempfile.TemporaryDirectory(dir="/run", ignore_cleanup_errors=True) as folder:
        x = Site(pathlib.Path(folder), workers, round_trip, settings or {})
        try:
            x.start()
            yield x
        except BaseException:
            for node in list(x.nodes.values())[:5]:
                print(f"-- {node.name}\n{node.log()[-2500:]}")
            raise
        finally:
            for node in x.nodes.values():
                node.kill()
            x.net.close()


def measure(x, what, start, links, is_timed):
    """Times a transfer, and checks the utilization and the overhead of the busiest link.

    *links* maps each link that may be the busiest to the payload bytes that it must carry.
    """
    before = x.net.carried()
    began, ended = x.finish(start())
    if what == "output":
        began = float((x.folder / "made").read_text())
    need, link = max((size / x.net.rates[x.net.number[link[0]]], link) for link, size in links.items())
    use, cost = need / (ended - began), (x.net.carried()[link] - before[link]) / links[link]
    print(f"  {what}: {ended - began:.1f} s, {use:.2f} of the busiest link, {cost:.2f} times its bytes", flush=True)
    # On a busy machine, TCP repeats packets that the router has delayed. A second transfer would double the cost.
    assert (use >= 0.7 and cost <= 1.2) if is_timed else cost <= 1.4


def back_up(x):
    """Checks that a remote client can upload an input and download a backup."""
    x.admit_laptop()
    (x.folder / "more").write_bytes(os.urandom(300_000))
    x.ask("run", "--in=1h", "--input=more", "--", "true", on="laptop")
    x.ask("backup", "all", on="laptop")
    x.ask("check", "all")


def catch_up(x, stored, sizes):
    """A manager with an empty data folder catches up during uploads and downloads."""
    x.nodes["c"].stop()
    shutil.rmtree(x.folder / "c")
    x.await_balance(2)
    with x.expect_stable(["a", "b", *x.workers]):
        began, before = time.monotonic(), x.net.carried()["c", DOWN]
        x.nodes["c"].start()
        for task in [x.produce("v", sizes // 2), x.produce("v", sizes // 2), x.consume("v", "input")]:
            x.finish(task)
        eventually(lambda: x.net.carried()["c", DOWN] - before >= stored + sizes and "c" in x.leaders().values()
                   and x.run("status", "--check").returncode == 0, "the third manager", patience=180, pause=0.5)
    print(f"  both ways, and an empty manager: {time.monotonic() - began:.1f} s; no suspect, election or lost attempt")


def transfers(worker_mbit, manager_mbit, is_timed=True):
    """Checks file transfers over links with the given bandwidths."""
    print(f"workers at {worker_mbit} Mbit/s, managers at {manager_mbit}", flush=True)
    per_mbit = (15 if is_timed else 8) * 125_000
    # An output has three hops, which each take their time to get up to speed.
    up = (2 if is_timed else 1) * per_mbit * min(worker_mbit, manager_mbit // 2)
    down = per_mbit * min(worker_mbit, manager_mbit)
    with site(["v", "w"], 0.08, {} if is_timed else PATIENT) as x:
        x.store("input", down)
        x.await_balance(3)
        beside = x.ask("run", "--node=v", "--", "sh", "-c", f"until test -e {x.folder}/end; do sleep 0.5; done")
        x.net.limit(x.workers, worker_mbit)
        x.net.limit(MANAGERS, manager_mbit)
        with x.expect_stable(x.nodes, 0.2 if is_timed else 1):
            links = {("v", UP): up, (x.leaders()["files"], UP): 2 * up}
            measure(x, "output", lambda: x.produce("v", up), links, is_timed)
            # Any manager may send the input, so make w's link the bottleneck.
            x.net.limit(["w"], min(worker_mbit, manager_mbit))
            measure(x, "input", lambda: x.consume("w", "input"), {("w", DOWN): down}, is_timed)
            if not is_timed:
                back_up(x)
        if is_timed:
            catch_up(x, up + down, up // 4)
        (x.folder / "end").touch()
        x.finish(beside)


def bulk():
    """Checks file transfers over very slow links, without timing them."""
    transfers(2, 4, is_timed=False)


def crowd():
    """Checks 40 workers that fetch one input at the same time."""
    def private_bytes():
        pids = {x["name"]: x["pid"] for x in nodes if x["name"] in MANAGERS}
        return [1024 * int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{pids[x]}/status").read_text())[1])
                for x in MANAGERS]

    size, workers = 8 << 20, [f"w{i}" for i in range(40)]
    with site(workers, 0.08, dict.fromkeys(workers, {"worker.slots": 1})) as x:
        x.store("input", size)
        x.await_balance(3)
        x.net.limit(x.nodes, 20)
        nodes = x.rows("nodes")
        memory, before, growth = private_bytes(), x.net.carried(), 0
        with x.expect_stable(x.nodes), concurrent.futures.ThreadPoolExecutor(1) as pool:
            job = x.ask("run", "--split=40", "--input=input", "--", "cmp", "input", x.folder / "input")
            done = pool.submit(x.finish, job)
            while not concurrent.futures.wait([done], 0.1).done:
                growth = max(growth, *(now - then for now, then in zip(private_bytes(), memory)))
        began, ended = done.result()
        assert all(row["attempt"] == 1 for row in x.rows("tasks", "--of", job))
        sent = [x.net.carried()[name, UP] - before[name, UP] for name in MANAGERS]
        cost = sum(sent) / (40 * size)
        use = max(sent) / cost / (20e6 / 8) / (ended - began)
        print(f"8 MiB to 40 workers, all at 20 Mbit/s\n  {ended - began:.1f} s, {use:.2f} of the busiest link, "
              f"{cost:.2f} times its bytes; copies by manager: {[round(n / cost / size) for n in sent]}\n"
              f"  a manager grew by at most {growth / 1e6:.0f} MB; no suspect, election or lost attempt")
        assert use >= 0.7 and 1 <= cost <= 1.2 and growth < 128e6


def pairs():
    """Checks the addresses that nodes announce, and the warnings when two nodes cannot reach each other."""
    settings = {"g": {"node.roles": "gateway", "http.listen": "127.0.0.1:7480", "node.advertise": "g.test:99"}}
    with site(["v", "w", "g"], 0, PATIENT | settings) as x:
        announced = {row["name"]: row["address"] for row in x.rows("nodes")}
        assert announced == {name: x.address(name) for name in x.nodes} | {"g": "g.test:99"}, announced
        conf = x.nodes["g"].conf
        conf.write_text(conf.read_text().replace("127.0.0.1:7480", "0.0.0.0:7480"))
        assert "cannot listen" in x.run("node", "--config", conf, "--node.listen=10.9.9.9:1", "--reload", on="g").stderr
        x.ask("node", "--config", conf, "--reload", on="g")
        assert x.count("took http.listen") == 1
        x.ask("drain", "v")
        x.net.part("g", ["w"])
        (x.folder / "s.ini").write_text("[service.counter]\nform = native\nmin_healthy = 1s\n")
        x.ask("service", "apply", "s.ini")
        x.await_balance(2)
        leader = x.leaders()["shard-0"]
        x.net.part("v", [leader])
        x.await_status("which gateway g cannot reach")
        x.await_status(f"node v can reach this manager, but not the leading manager {leader}")
        x.net.part("v", [leader], is_cut=False)
        x.ask("release", "v")
        eventually(lambda: x.run("status", "--check").returncode == 0, "a service on v", pause=0.3)
        x.admit_laptop()
        x.net.part("a", ["b", "c"])
        x.await_status("cluster has no leader")
        everyone = ",".join(map(x.address, MANAGERS))
        eventually(lambda: "no leader" not in (x.run("status", "-c", everyone, on="laptop").stdout or "no leader"),
                   "the majority's word", pause=0.3)
        print("status names the broken pairs")


if __name__ == "__main__":
    enter_own_network()
    if not os.access("/dev/net/tun", os.W_OK):
        print("SKIPPED: this machine has no /dev/net/tun")
        sys.exit(SKIPPED)
    for part in sys.argv[2:]:
        if "/" in part:
            transfers(*map(int, part.split("/")))
        else:
            {"pairs": pairs, "bulk": bulk, "crowd": crowd}[part]()
