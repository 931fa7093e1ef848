#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Products share a cluster: sharing_trial.py COPPICE [--full] [PART...]

The tasks record when they run in ledger files. Only --full checks timings, and it runs one part at a time.
"""

import concurrent.futures
import os
import sys
import time

from harness.clocked_cluster import Node, eventually
from harness.stored_cluster import cluster

BINARY = sys.argv[1]
FULL = "--full" in sys.argv

# Defines `nap`, which sleeps without starting a process: it reads from a pipe that nobody writes to.
NAP = "exec 9<>$0/silence; nap() { read -rt $1 -u 9; true; }; "
# A script that logs its start time and duration, then sleeps.
SPAN = NAP + "echo $EPOCHREALTIME $2 >>$0/$1; nap $2"
# A script that logs a heartbeat every 0.1 seconds.
BEATS = NAP + "for ((i = 0; i <= $1; ++i)); do echo $$ $EPOCHREALTIME >>$0/beats; ((i == $1)) || nap 0.1; done"
# A script that counts steps, and resumes from the file n. It starts no process, because SIGTERM would kill that.
STEPS = NAP + """trap stop=1 TERM; n=0; [[ ! -e n ]] || read -r n <n
until [[ $stop || -e $0/enough ]]; do echo $((++n)) >>$0/steps-{{piece}}; nap 0.2; done; echo $n >n"""


def start(trial, workers, slots):
    """Starts the managers, and workers beside them."""
    os.mkfifo(trial.folder / "silence")
    settings = {"node.roles": "worker", "worker.slots": slots, "keepalive.interval": "300ms",
                "worker.managers": ",".join(x.address for x in trial.nodes)}
    trial.workers = [Node(trial.binary, trial.folder, f"w{i}", next(trial.ports), settings) for i in range(workers)]
    for node in trial.workers:
        node.fakes_time = False
        node.start()
    trial.start()
    eventually(lambda: sum("connected" in x and "worker" in x for x in trial.rows("nodes")) == workers, "the workers")


def managers(names, shards):
    return cluster(BINARY, names, **{"node.roles": "manager", "cluster.shards": shards})


def submit_pieces(trial, product, shard, pieces, script, *words, options=()):
    trial.ask("product", "bind", product, shard)
    return trial.ask("run", f"--product={product}", f"--split={pieces}", *options, "--", "bash", "-c", script,
                     trial.folder, *words).strip()


def slots_by_product(trial):
    return {x["name"]: x.get("held", {}).get("slots", 0) for x in trial.rows("products")}


def restart(node):
    node.kill()
    node.start()


def slots_by_ledger(file, begin, end):
    """Returns the mean number of busy slots between two times, from the log that SPAN writes."""
    spans = [tuple(map(float, line.split())) for line in file.read_text().splitlines()]
    return sum(max(0, min(at + took, end) - max(at, begin)) for at, took in spans) / (end - begin)


def check_shares(shards):
    slots = 16 if FULL else 4
    products = {"short": (2, 0.1), "middle": (1, 5 if FULL else 1), "long": (1, 60 if FULL else 4)}
    with managers("abc", shards) as trial:
        start(trial, 2, slots // 2)
        for i, (name, (share, seconds)) in enumerate(products.items()):
            trial.ask("product", "set", name, f"--share={share}")
            submit_pieces(trial, name, i % shards, 100_000, SPAN, name, seconds)
        wanted = {name: slots * share // 4 for name, (share, _) in products.items()}
        eventually(lambda: slots_by_product(trial) == wanted, "the shares", patience=90, pause=0.2)
        begin = time.time()
        for shard in 0, shards - 1:
            restart(trial.leader(f"shard-{shard}"))
            eventually(lambda: slots_by_product(trial) == wanted, "the shares under a new leader",
                       patience=90, pause=0.2)
            time.sleep(60 if FULL else 0)  # The measurement period.
        if not FULL:
            return "the shares return"
        found = {name: slots_by_ledger(trial.folder / name, begin, time.time()) for name in products}
        parts = {name: x / sum(found.values()) * slots / wanted[name] for name, x in found.items()}
        assert all(abs(x - 1) <= 0.1 for x in parts.values()), found
        return "; ".join(f"{name} ran in {found[name]:.2f} of its {wanted[name]} slots, {x:.2f} of its share"
                         for name, x in parts.items())


def one_shard():
    """Checks fair shares on one shard."""
    return check_shares(1)


def three_shards():
    """Checks fair shares across three shards."""
    return check_shares(3)


def preemption():
    """Checks that preemptible tasks make way for the tasks of other products."""
    with managers("x", 2) as trial:
        start(trial, 1, 4)
        sweep = submit_pieces(trial, "sweep", 0, 4, STEPS, options=["--preemptible", "--resume=n", "--attempts=1"])
        eventually(lambda: len(list(trial.folder.glob("steps-*"))) == 4, "a step of each piece")
        waits = []
        for shard, size in (0, 1), (1, 2):
            eventually(lambda: slots_by_product(trial).get("sweep") == 4, "a full cluster", pause=0.2)
            began = time.time()
            trial.await_success(submit_pieces(trial, f"new{shard}", shard, 1, "true", options=[f"--cpus={size}"]))
            waits.append(time.time() - began)
        (trial.folder / "enough").touch()
        trial.await_success(sweep)
        for piece in range(4):
            steps = (trial.folder / f"steps-{piece}").read_text().split()
            assert steps == [str(i + 1) for i in range(len(steps))], steps
        moves = [x for piece in range(4) for x in trial.rows("task", f"{sweep}/{piece}")[0]["attempts"]
                 if x["reason"] == "PREEMPTED"]
        assert len(moves) >= 3 and (not FULL or len(moves) == 3 and max(waits) < 15), (moves, waits)
        return (f"a new product's task had run after {waits[0]:.1f} s, one of two slots in another shard after "
                f"{waits[1]:.1f} s; {len(moves)} moves, no step repeated")


def usage():
    """Checks that the recorded usage matches the time that tasks ran, although nodes are killed."""
    seconds = 30 if FULL else 8
    with managers("abc", 1) as trial:
        start(trial, 2, 2)
        job = submit_pieces(trial, "work", 0, 8, BEATS, 10 * seconds, options=["--attempts=9"])
        for node in trial.workers[0], trial.leader(), trial.workers[1]:
            time.sleep(0.6 * seconds)  # Lets the tasks do work that the kill interrupts.
            node.kill()
            time.sleep(0.2 * seconds)  # This downtime must not count as usage.
            node.start()
        trial.await_success(job)
        beats = {}
        for line in (trial.folder / "beats").read_text().splitlines():
            beats.setdefault(line.split()[0], []).append(float(line.split()[1]))
        ran = sum(x[-1] - x[0] for x in beats.values())
        lost = sum(x[-1] - x[0] for x in beats.values() if len(x) <= 10 * seconds)
        [row] = trial.rows("usage", "--patience=30s")
        booked, wasted = (3600 * row.get(key, 0) for key in ("slotHours", "lostSlotHours"))
        assert abs(booked / ran - 1) <= (0.02 if FULL else 0.5), (booked, ran)
        return f"{booked:.1f} s, {wasted:.1f} s of them lost; by the ledgers {ran:.1f} s and {lost:.1f} s"


def alert():
    """Checks the warning about an alert that its product's cap holds back."""
    with managers("x", 1) as trial:
        start(trial, 1, 2)
        (trial.folder / "a.toml").write_text('flow = "etl/night"\n[jobs.a]\ncommand = "false"\nattempts = 1\n'
                                             '[trigger."ops/alert"]\non = "failed:*"\ncommand = "true"\n')
        trial.ask("apply", "a.toml")
        trial.ask("product", "set", "ops", "--max-slots=1")
        restart(trial.nodes[0])
        trial.ask("run", "--product=ops", "--patience=30s", "--", "sleep", 600)
        trial.ask("flow", "start", "etl/night")
        trial.says("the alert ops/alert has not been sent")
        assert trial.run("status", "--check").returncode == 1
        trial.ask("product", "set", "ops", "--max-slots=none")
        eventually(lambda: "has not been sent" not in trial.ask("status"), "the alert", pause=0.2)
        return "status names one that a cap holds up"


def run_part(part):
    print(f"{part.__name__}: {part()}", flush=True)


if __name__ == "__main__":
    parts = [preemption, alert, usage, one_shard, three_shards]
    with concurrent.futures.ProcessPoolExecutor(1 if FULL else 3) as pool:
        list(pool.map(run_part, [x for x in parts if x.__name__ in sys.argv] or parts))
