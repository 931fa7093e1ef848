#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Uses a node with four shards: shards_trial.py BINARY [CHECK...]."""

import concurrent.futures
import json
import urllib.request

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.secure_cluster import SecureCluster


class Site(SecureCluster):
    def __init__(self, binary, folder, port):
        super().__init__(binary, folder, port, "a", node_roles="manager,worker,gateway", worker_slots=64,
                         http_listen=f"127.0.0.1:{port + 80}", http_dashboard="none", http_plain="yes",
                         cluster_shards=4, dedupe_window="1s")
        self.url = f"http://127.0.0.1:{port + 80}"

    def submit(self, product, *options, count=1, kind="noop"):
        return self.ask("submit", *options, "-", text=(json.dumps({"kind": kind, "product": product}) + "\n") * count)

    def listing(self, *words):
        return [json.loads(line) for line in self.ask(*words, "--json").splitlines()]

    def lease(self, token, wait):
        request = urllib.request.Request(
            self.url + "/v1/leases", json.dumps({"client": "c", "kinds": ["words"], "wait": wait}).encode(),
            {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return [x["task"] for x in json.load(answer).get("leases", [])]


def product_has_own_history(binary, folder, port):
    with Site(binary, folder, port) as x:
        x.found()
        assert "dedupe.window (1s)" in x.ask("product", "set", "busy", "--history", "1s")
        failed = x.ask("run", "--product", "busy", "--attempts", "1", "--", "false").strip()
        kept = x.ask("run", "--product", "busy", "--keep", "1h", "--", "true").strip()
        other = x.ask("run", "--", "true").strip()
        x.run("watch", failed, kept, other)
        removed = x.ask("run", "--product", "busy", "--", "true").strip()
        eventually(lambda: removed not in x.ask("tasks", "--all"), "the success is removed")
        assert {row["id"] for row in x.listing("tasks", "--all")} == {failed, kept, other}


def uneven_load_gets_advice(binary, folder, port):
    with Site(binary, folder, port) as x:
        x.found()
        for product in "one", "two":
            x.ask("product", "bind", product, "3")
            x.submit(product, "-q", "--wait", count=1200)
        shard = next(row for row in x.listing("shards") if row["group"] == "shard-3")
        assert [(y["product"], y["ended"]) for y in shard["products"]] == [("one", "1200"), ("two", "1200")], shard
        advice = [line.split()[1:] for line in x.ask("shards").splitlines() if line.startswith("  coppice ")]
        assert advice == [["product", "bind", "one", "0"]], advice
        x.ask(*advice[0])
        assert "uneven" not in x.ask("shards")


def any_shard_wakes_client(binary, folder, port):
    with Site(binary, folder, port) as x, concurrent.futures.ThreadPoolExecutor() as pool:
        x.found()
        token = x.ask("token", "create", "test", "--role", "operator").strip()
        assert x.lease(token, "0s") == []
        for shard in range(4):
            x.ask("product", "bind", f"p{shard}", str(shard))
            leased = pool.submit(x.lease, token, "20s")
            task = x.submit(f"p{shard}", kind="words").split()[0]
            assert leased.result() == [task]


if __name__ == "__main__":
    side_by_side.main([product_has_own_history, uneven_load_gets_advice, any_shard_wakes_client])
