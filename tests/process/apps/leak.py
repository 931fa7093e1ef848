# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Two Tomcats with the same settings and load: one leaks and must be regenerated in time, the other left alone."""

import servers
from app_cluster import require
from harness.clocked_cluster import eventually
from load import Load, Visitor

LEAK_BYTES = 32 * 1024
MIB = 1024 * 1024
SECONDS_PER_REGENERATION = 400


def describe(regeneration):
    worn = [x for x in regeneration.get("evidence", []) if x.get("worn")]
    require([x["name"] for x in worn] == ["heap"] and regeneration["outcome"] == "REGENERATED",
            f"not a regeneration that cured the heap: {regeneration}")
    return f"{worn[0]['value'] / MIB:.0f} MiB ({regeneration['cause'].lower()})"


def try_leak(cluster, args):
    for name, leak in ("healthy", 0), ("leaking", LEAK_BYTES):
        cluster.apply(name, {**servers.tomcat(cluster.folder / name), "env.APP_LEAK": leak})
    first_epochs = cluster.settled_epochs("healthy", 1)
    held = cluster.held()

    def has_enough():
        require("OutOfMemoryError" not in cluster.ask("service", "logs", "leaking"), "Tomcat ran out of heap")
        return len(cluster.regenerations("leaking")) >= args.leaks

    with Load(lambda: Visitor(cluster.public, "/s/healthy")) as healthy, \
            Load(lambda: Visitor(cluster.public, "/s/leaking")) as leaking:
        eventually(has_enough, f"{args.leaks} regenerations", args.leaks * SECONDS_PER_REGENERATION, pause=2)
    has_enough()

    failures = leaking.take_failures() + healthy.take_failures()
    held = cluster.held() - held
    print(f"  with a leak: {leaking.answers()} requests leaked {leaking.answers() * LEAK_BYTES // MIB} MiB;"
          " no OutOfMemoryError")
    print("  regenerated with a heap of", ", ".join(map(describe, cluster.regenerations("leaking"))))
    print(f"  without: {healthy.answers()} requests, {len(cluster.regenerations('healthy'))} regenerations")
    print(f"  both: {len(failures)} requests failed, {held} held")
    require(not cluster.regenerations("healthy") and cluster.settled_epochs("healthy", 1) == first_epochs,
            "the healthy Tomcat was not left alone:\n" + cluster.ask("regenerations"))
    require(not failures, "\n".join(["requests failed", *failures[:10]]))
    require(held == 0, "requests were held")
