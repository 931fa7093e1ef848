#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Damages one file of one manager at a time, by seed.

Of three managers, all must be whole again without a person, and have each acknowledged task. A single one must serve
the right state, or name the file once and leave it alone.
"""

import argparse
import collections
import concurrent.futures
import os
import random
import re
import shutil
import sys
import time

from harness import stored_cluster
from harness.clocked_cluster import eventually
from harness.seeds import first_seed

BLOCK = 4096
FAULTS = ["flipped", "flipped", "zeroed", "halved", "emptied", "missing"]
DATA_FILES = ["groups/*/tables/data.mdb", "groups/*/log/data.mdb", "groups/*/log/wal", "chunks/??/*"]
METADATA_FILES = ["VERSION", "member", "incarnation", "keeper.lock", "replicas/*", "view/*", "held/*",
                  "groups/*/*/lock.mdb"]
SCRUB_SECONDS = 6.5


class Fault:
    """Damage to one file, chosen by a seed, while the manager runs or after it was killed or stopped."""

    def __init__(self, seed):
        self.seed = seed
        self.rng = random.Random(seed)
        self.kind = self.rng.choice(FAULTS)
        self.pattern = self.rng.choice(DATA_FILES if self.rng.random() < 0.8 else METADATA_FILES)
        self.when = self.rng.choice(["killed", "stopped", "running"][:3 if self.pattern in DATA_FILES else 2])
        self.hits_leader = self.rng.random() < 0.5
        self.file = self.before = None

    def __str__(self):
        return f"seed {self.seed}: {self.file} {self.kind} while {self.when}"

    def choose(self, folder):
        """Picks the file to damage, and returns the name of its Raft group."""
        self.file = self.rng.choice(sorted(folder.glob(self.pattern)))
        return self.file.parent.parent.name if self.pattern.startswith("groups") else "cluster"

    def inject(self):
        data = self.before = self.file.read_bytes()
        if self.kind == "missing" or not data:
            return self.file.unlink()
        if self.kind in ("halved", "emptied"):
            return os.truncate(self.file, len(data) // 2 if self.kind == "halved" else 0)
        # Most bytes of these files are zeros that nobody reads.
        at = next((x for x in (self.rng.randrange(len(data)) for _ in range(100_000)) if data[x]), 0)
        with open(self.file, "r+b") as file:
            if self.kind == "flipped":
                os.pwrite(file.fileno(), bytes([data[at] ^ 1 << self.rng.randrange(8)]), at)
            else:
                os.pwrite(file.fileno(), bytes(len(data[at - at % BLOCK:][:BLOCK])), at - at % BLOCK)
        return None

    def looks_like_another_version(self):
        """Returns whether the damage turned the VERSION file into another valid version."""
        return self.file.name == "VERSION" and self.file.exists() and self.file.read_bytes() in (b"3\n", b"6\n")


def start_and_damage(cluster, fault):
    """Starts the cluster on the saved folders, damages a file, and returns the affected manager."""
    for node in cluster.nodes:
        shutil.rmtree(cluster.folder / node.name)
        shutil.copytree(cluster.folder / "saved" / node.name, cluster.folder / node.name)
        node.log_file.unlink()
    cluster.start()
    for _ in range(3):
        cluster.submit()
    group = fault.choose(cluster.folder / cluster.nodes[0].name)
    node = cluster.leader(group) if fault.hits_leader else fault.rng.choice(cluster.nodes)
    fault.file = cluster.folder / node.name / fault.file.relative_to(cluster.folder / cluster.nodes[0].name)
    if fault.when != "running":
        node.kill() if fault.when == "killed" else node.stop()
    if not fault.file.exists():  # The file's name contains a member id, which differs between managers.
        fault.choose(cluster.folder / node.name)
    fault.inject()
    return node


def await_file_check(node, fault):
    """Waits until the manager has checked its files."""
    deadline = time.monotonic() + (SCRUB_SECONDS if fault.when == "running" else 0)
    eventually(lambda: time.monotonic() > deadline or "this manager: " in node.log(), "the scrubber")


def try_three(cluster, fault):
    """Damages one of three managers, and checks that the cluster keeps working."""
    node = start_and_damage(cluster, fault)
    if fault.looks_like_another_version():
        return "VERSION looked like that of a newer program"
    if not node.keeper:
        starts = node.log().count("node is ready")
        node.start()
        eventually(lambda: node.log().count("node is ready") > starts, "its start")
    cluster.submit()
    await_file_check(node, fault)
    cluster.submit()
    assert cluster.has_file(), "the file cannot be had"
    if "cannot be used" in node.log():
        eventually(cluster.regenerations, "a regeneration", pause=0.2)
    elif fault.pattern.startswith("chunks"):
        eventually(lambda: fault.file.exists() and fault.file.read_bytes() == fault.before, "the new chunk", pause=0.2)
    elif "damaged chunks" in node.log():
        eventually(lambda: stored_cluster.has_small_chunk(fault.file), "the new chunk", pause=0.2)
    eventually(cluster.is_whole, "three whole managers", pause=0.2)
    rows = cluster.regenerations()
    assert [(x["node"], x["outcome"]) for x in rows] in ([], [(node.name, "REGENERATED")]), rows
    assert node.log().count("ended with signal") <= 1, "a loop of crashes"
    cluster.stop()
    for other in cluster.nodes:
        found = cluster.check(cluster.folder / other.name)
        assert found.returncode == 0, found
    return "regenerated" if rows else "a chunk was fetched again" if "damaged chunks" in node.log() else "harmless"


def try_one(cluster, fault):
    """Damages the only manager, and checks that it either runs or exits with a clear message."""
    node = start_and_damage(cluster, fault)
    left = fault.file.read_bytes() if fault.file.exists() else None
    if not node.keeper:
        starts = node.log().count("node is ready")
        node.start()
        eventually(lambda: node.keeper.poll() is not None or node.log().count("node is ready") > starts, "its start")
    await_file_check(node, fault)
    if node.keeper.poll() is not None:
        assert node.forget() == 2, "it has crashed"
        assert fault.looks_like_another_version() or node.log().count(f"'{fault.file}'") == 1, "the file is not named"
        assert left == (fault.file.read_bytes() if fault.file.exists() else None), "the file has changed"
        return "refused to start"
    eventually(lambda: f"'{fault.file}'" in node.log() or "damaged chunks" in node.log()
               or cluster.run("tasks", "--limit=1", "--patience=200ms").returncode == 0, "a verdict")
    eventually(lambda: cluster.tasks_of(node) == cluster.tasks or " error " in node.log(), "all tasks", pause=0.2)
    assert node.log().count("ended with signal") <= 1, "a loop of crashes"
    if " error " in node.log():
        assert len(re.findall("this manager: |were set aside", node.log())) == 1, "the damage is not named once"
        return "named the file, and went on without it"
    if not cluster.has_file():
        eventually(lambda: "damaged chunks" in node.log(), "the reason why the file cannot be had")
        return "named the file, and went on without it"
    return "harmless"


def run_lane(binary, names, seeds):
    """Runs the faults of *seeds* one after another on one cluster, and counts the outcomes."""
    outcomes = collections.Counter()
    with stored_cluster.cluster(binary, names) as cluster:
        cluster.start()
        cluster.fill()
        eventually(cluster.is_whole, "the cluster", pause=0.2)
        cluster.stop()
        for node in cluster.nodes:
            shutil.copytree(cluster.folder / node.name, cluster.folder / "saved" / node.name)
        saved = cluster.tasks
        for fault in map(Fault, seeds):
            cluster.tasks = dict(saved)
            try:
                outcomes[(try_three if len(names) > 1 else try_one)(cluster, fault)] += 1
            except (AssertionError, TimeoutError) as why:
                cluster.kill()
                kept = shutil.copytree(cluster.folder, f"{cluster.folder}-{fault.seed}")
                print(f"FAILED: {fault}: {str(why)[:600]}; see {kept}", flush=True)
                outcomes["FAILED"] += 1
            cluster.kill()
    return outcomes


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--three", type=int, default=300, help="faults on one of three managers")
    parser.add_argument("--one", type=int, default=200, help="faults on a single manager")
    parser.add_argument("--first", type=int, default=first_seed(), help="the first seed")
    parser.add_argument("--lanes", type=int, default=5, help="clusters at a time")
    args = parser.parse_args()
    has_failed = False
    for names, count in ("abc", args.three), ("x", args.one):
        seeds = range(args.first, args.first + count)
        with concurrent.futures.ProcessPoolExecutor(args.lanes) as pool:
            lanes = [pool.submit(run_lane, args.binary, names, seeds[i::args.lanes])
                     for i in range(min(args.lanes, count))]
            outcomes = sum((x.result() for x in lanes), collections.Counter())
        print(f"{count} faults on {'one of three managers' if len(names) > 1 else 'a single manager'}:")
        for outcome, times in outcomes.most_common():
            print(f"  {times:4} {outcome}", flush=True)
        has_failed = has_failed or "FAILED" in outcomes
    return 1 if has_failed else 0


if __name__ == "__main__":
    sys.exit(main())
