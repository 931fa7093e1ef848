#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coppice bench` against a cluster with TLS: bench_trial.py BINARY [--full].

--full uses three managers, and adds the slow checks, which need a quiet machine: the default options, and faults.
"""

import contextlib
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

from harness.clocked_cluster import PATIENCE, SKIPPED, eventually
from harness.secure_cluster import SecureCluster, enter_namespace

QUICK = "--duration=50ms", f"--patience={PATIENCE}s"
FIGURES = {"batches": "tasksPerSecond", "commands": "tasksPerSecond", "latency": "startP99Ms",
           "upload": "bytesPerSecond", "download": "bytesPerSecond"}


def start(cluster, *options, client="anna"):
    return subprocess.Popen([cluster.binary, "bench", "--json", *options], env=cluster.environment(client),
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish(bench, code=0):
    """Checks the exit code, and returns the rows by name."""
    output, errors = bench.communicate(timeout=PATIENCE)
    assert bench.returncode == code, (bench.returncode, output, errors)
    return {row["name"]: row for row in map(json.loads, output.splitlines())}


def measured(rows):
    return [name for name, row in rows.items() if row.get(FIGURES[name], 0) > 0]


def tasks(cluster, state, product="coppice-bench"):
    return cluster.run("tasks", "--json", "--product", product, "--state", state).stdout.splitlines()


@contextlib.contextmanager
def all_slots_busy(cluster):
    task = cluster.ask("run", "--weight=4", "--", "sleep", "1000").strip()
    eventually(lambda: tasks(cluster, "running", "default"), "the slots are busy")
    yield
    cluster.ask("cancel", task)


def check_no_worker(cluster):
    """While the worker is drained, only files are measured, and no task is submitted."""
    cluster.ask("drain", "w")
    rows = finish(start(cluster, *QUICK), 1)
    assert measured(rows) == ["upload", "download"] and "no worker" in rows["batches"]["error"], rows
    assert not cluster.ask("tasks", "--json")
    cluster.ask("release", "w")


def check_two_at_once(cluster):
    """Two benchmarks run at once within a product's cap, and count exactly the tasks that succeeded."""
    cluster.ask("product", "set", "capped", "--max-waiting=4")
    reported = 0
    for bench in [start(cluster, *QUICK, "--product=capped") for _ in range(2)]:
        rows = finish(bench)
        assert measured(rows) == list(FIGURES), rows
        reported += sum(row["tasks"] + 1 for row in rows.values() if "tasks" in row)  # One warms up.
    assert len(cluster.ask("tasks", "--json", "--state=succeeded", "--all").splitlines()) == reported


def check_viewer(cluster):
    """A viewer is refused."""
    cluster.enrol_client("vera", "viewer")
    cluster.refuses("viewer", "bench", *QUICK, client="vera")


def check_signals(cluster):
    """Ctrl-C and SIGTERM cancel the waiting task. After SIGKILL, it runs when a slot is free."""
    with all_slots_busy(cluster):
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            assert not tasks(cluster, "waiting")
            bench = start(cluster, *QUICK)
            eventually(lambda: tasks(cluster, "waiting"), "a task waits")
            bench.send_signal(number)
            assert not measured(finish(bench, -number))
    assert len(tasks(cluster, "cancelled")) == 2
    eventually(lambda: tasks(cluster, "succeeded"), "the abandoned task runs")


def check_defaults(cluster):
    """With the default options, the benchmark takes less than a minute."""
    began = time.monotonic()
    done = cluster.run("bench", client="anna")
    print(done.stdout, end="")
    assert done.returncode == 0 and time.monotonic() - began < 60, done


def check_busy(cluster):
    """If no slot becomes free, the benchmark gives up, and cancels its tasks."""
    with all_slots_busy(cluster):
        rows = finish(start(cluster), 1)
        assert "did not end" in rows["commands"]["error"] and not tasks(cluster, "waiting"), rows


def check_lost_leader(cluster):
    """A measurement continues after the death of the leader, with a warning."""
    groups = map(json.loads, cluster.ask("shards", "--json").splitlines())
    leader = next(x["leader"] for x in groups if x["group"] == "shard-0")
    bench = start(cluster, "--product=failover")
    eventually(lambda: tasks(cluster, "succeeded", "failover"), "the benchmark runs")
    cluster.nodes[leader].kill()
    rows = finish(bench)
    assert measured(rows) == list(FIGURES) and "leader" in rows["batches"]["warnings"][0], rows


def main():
    if not enter_namespace():
        print("SKIPPED: this machine allows no network namespace")
        return SKIPPED
    # A background job ignores SIGINT, and its children would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    checks = [check_no_worker, check_two_at_once, check_viewer, check_signals]
    managers = "a"
    if "--full" in sys.argv:
        managers = "abc"
        checks += [check_defaults, check_busy, check_lost_leader]
    binary = str(pathlib.Path(sys.argv[1]).resolve())
    with (tempfile.TemporaryDirectory(prefix="coppice-bench-") as folder,
          SecureCluster(binary, pathlib.Path(folder, "nodes"), 7400, managers, node_roles="manager") as cluster):
        cluster.add_worker("w")
        cluster.found()
        cluster.enrol_client("anna", "operator")
        for check in checks:
            print(check.__doc__, flush=True)
            check(cluster)
    return 0


if __name__ == "__main__":
    sys.exit(main())
