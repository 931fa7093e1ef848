#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Users' C++ crashes, hangs and is upgraded badly: user_code_trial.py FAULTY_NODE [CHECK...]."""

import concurrent.futures
import json
import urllib.error

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster
from harness.service_cluster import ServiceCluster


def submit(x, kind, text, attempts=1, **more):
    spec = {"kind": kind, "text": str(text), "retry": {"attempts": attempts, "backoff": "0.01s"}, **more}
    return x.ask("submit", "-", text=json.dumps(spec)).strip()


def task(x, name):
    return json.loads(x.ask("task", name, "--json"))


def await_state(x, name, state):
    return eventually(lambda: (row := task(x, name))["state"] == state and row, f"{name} is {state}", pause=0.1)


def crashes(x):
    return sum(node.log().count("node ended with signal") for node in x.nodes.values())


def error_of(x, path):
    try:
        return x.get(path)
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.read().decode()}"


def with_versions(x):
    for node in x.nodes.values():
        node.prefix = ["env", f"FAULTS={x.folder}/faults"]
    return x


def function_crashes(binary, folder, port):
    with ServiceCluster(binary, folder, port, keeper_max_restarts=1, keeper_min_uptime="1h") as x:
        done = folder / "done"
        command = x.ask("run", "--", "sh", "-c",
                        f"echo >>{folder}/starts; until [ -e {done} ]; do sleep 0.2; done").strip()
        neighbour = submit(x, "await", done)
        eventually((folder / "starts").exists, "the command runs")
        await_state(x, neighbour, "RUNNING")
        for fault, cause in {"crash": "SIGSEGV", "overflow": "SIGSEGV", "abort": "SIGABRT", "exit": "exit"}.items():
            culprit = await_state(x, submit(x, "fault", fault), "FAILED")
            assert cause in culprit["cause"] and len(culprit["attempts"]) == 1, culprit
        assert f"task {culprit['id']} called exit" in x.ask("tree", "v")
        done.touch()
        for name in command, neighbour:
            await_state(x, name, "SUCCEEDED")
        assert (folder / "starts").read_text() == "\n"


def culprit_spares_managers(binary, folder, port):
    with SecureCluster(binary, folder, port, "abc", node_insecure="yes", lease_duration="1m") as x:
        for node in x.nodes.values():
            node.start()
        x.await_health()
        x.nodes["c"].stop()
        culprit = submit(x, "fault", "crash", attempts=3)
        eventually(lambda: "one of the managers is not up" in x.ask("explain", culprit), "it waits", pause=0.2)
        assert crashes(x) == 1
        x.add_worker("w").start()
        assert [y["node"] for y in await_state(x, culprit, "FAILED")["attempts"][1:]] == ["w", "w"]


def request_crashes(binary, folder, port):
    with ServiceCluster(binary, folder, port, "uvw") as x, concurrent.futures.ThreadPoolExecutor() as pool:
        x.apply("tally")
        others = pool.submit(lambda: [x.get("/s/tally/", b"+") for _ in range(50)])
        answer = error_of(x, "/s/tally/crash")
        assert answer.startswith("500") and "SIGSEGV" in answer, answer
        assert others.result() == [str(i + 1) for i in range(50)]
        assert crashes(x) <= 2


def snapshot_crashes(binary, folder, port):
    cluster = with_versions(ServiceCluster(binary, folder, port))
    (folder / "faults").write_text("save crash")
    with cluster as x:
        x.apply("tally")
        for _ in range(3):
            x.get("/s/tally/", bytes(500_000))
        x.says("its journal keeps growing")
        assert x.get("/s/tally/") == "3" and crashes(x) == 1


def function_hangs(binary, folder, port):
    with ServiceCluster(binary, folder, port, task_term_grace="100ms", regeneration_drain="1h",
                        regeneration_automatic="no") as x:
        hung = submit(x, "fault", "hang")
        await_state(x, hung, "RUNNING")
        x.ask("cancel", hung)
        x.says(f"of task {hung} was told to stop, and does not return")
        assert x.run("status", "--check").returncode != 0
        x.ask("regenerate", "v", "--wait")
        eventually(lambda: "does not return" not in " ".join(x.ask("status").split()), "it is cured", pause=0.3)


def service_hangs(binary, folder, port, exclusive="false"):
    with ServiceCluster(binary, folder, port, "vw", regeneration_drain="1h") as x:
        x.apply("tally", "hang_timeout = 1s", "request_timeout = 1s", "hold_time = 50s", f"exclusive = {exclusive}")
        assert x.get("/s/tally/", b"+") == "1"
        answer = error_of(x, "/s/tally/hang")
        assert answer.startswith("500") and "has not returned" in answer, answer
        eventually(lambda: "REGENERATED" in (rows := x.ask("regenerations", "--json")) and "stuck threads" in rows,
                   "its node is cured", pause=0.3)
        assert x.get("/s/tally/") == "1"


def exclusive_service_hangs(binary, folder, port):
    service_hangs(binary, folder, port, "true")


def top_shows_hang(binary, folder, port):
    with ServiceCluster(binary, folder, port) as x:
        x.apply("tally", "hang_timeout = 0s", "request_timeout = 1s", "hold_time = 1s")
        eventually(lambda: error_of(x, "/s/tally/hang").startswith("504"), "the request is delivered")

        def is_shown():
            rows = map(json.loads, x.ask("top", "v", "--once", "--json").splitlines())
            return any((y["part"], y.get("now"), y.get("busy")) == ("service_host/tally-0", "native_call", 100)
                       for y in rows)
        eventually(is_shown, "top shows the handler")


def version_cannot_load(binary, folder, port, fault="throw"):
    with with_versions(ServiceCluster(binary, folder, port, "vw")) as x:
        x.apply("tally")
        assert x.get("/s/tally/", b"+") == "1"
        (folder / "faults").write_text(f"apply {fault}")
        x.ask("regenerate", "v", "--wait")
        refused = x.run("regenerate", "w", "--wait")
        assert refused.returncode != 0 and "can load service tally" in refused.stdout + refused.stderr, refused
        assert x.get("/s/tally/", b"+") == "2"


def version_crashes_on_load(binary, folder, port):
    version_cannot_load(binary, folder, port, "crash")


if __name__ == "__main__":
    side_by_side.main([function_crashes, culprit_spares_managers, request_crashes, snapshot_crashes, function_hangs,
                       service_hangs, exclusive_service_hangs, top_shows_hang, version_cannot_load,
                       version_crashes_on_load])
