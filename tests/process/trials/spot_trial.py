#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A job with --resume runs while 200 workers join from one file and go, each in a network namespace of its own.

Every third machine vanishes; the others get SIGTERM 30 s before that. Each piece writes its steps into a ledger.
"""

import collections
import json
import os
import random
import subprocess
import sys
import time

from harness.clocked_cluster import eventually, try_out
from harness.fleet_cluster import FleetCluster
from harness.secure_cluster import HOST
from harness.switched_cluster import enter_own_network, ip

WORKERS, AT_ONCE, PIECES, STEPS = 200, 20, 240, 40
PIECE = """#!/bin/sh
trap 'stops=1' TERM
step=0; [ ! -s step ] || read -r step <step
while [ $step -lt $STEPS ]; do
  sleep 1; [ -z "$stops" ] || exit 1
  step=$((step + 1)); echo "$COPPICE_ATTEMPT $step" >>"$LEDGERS/$COPPICE_TASK_ID"; echo $step 1<>step
done
"""


def boot(cluster, file, number):
    """Starts a fleet worker in a new network namespace, from the invitation `file`."""
    name = f"m{number}"
    ip(f"netns add {name}", f"link add {name} type veth peer name eth0 netns {name}", f"link set {name} master lan up")
    prefix = ["ip", "netns", "exec", name]
    subprocess.run([*prefix, "ip", "-batch", "-"], text=True, check=True,
                   input=f"addr add 10.7.1.{number}/16 dev eth0\nlink set eth0 up\nlink set lo up")
    node = cluster.join(file, prefix, worker_slots=2)
    node.number = number
    return node


def reclaim(node, killed):
    """Takes a machine away, as a cloud provider does. Every third gets no notice, and is added to *killed*."""
    if node.number % 3:
        node.keeper.terminate()
        node.keeper.wait(30)
        assert node.forget() == 0
    else:
        killed.add(node.name)
    ip(f"link del m{node.number}")
    node.kill()


def check_ledgers(cluster, ledgers, killed):
    """Checks that each piece succeeded once, skipped no step, and repeated no saved step."""
    ends = collections.Counter()
    repeated = 0
    assert len(list(ledgers.iterdir())) == PIECES
    for ledger in ledgers.iterdir():
        attempts = {x["number"]: x for x in cluster.task(ledger.name)["attempts"]}
        assert [x["outcome"] for x in attempts.values()].count("SUCCEEDED") == 1
        ends.update(x["reason"] for x in attempts.values())
        safe = last = 0
        for attempt, step in (map(int, line.split()) for line in ledger.read_text().splitlines()):
            assert safe < step <= last + 1, (ledger, attempt, step)
            repeated += last + 1 - step
            last, safe = step, safe if attempts[attempt]["node"] in killed else step
        assert last == STEPS
    print(f"{PIECES} pieces succeeded once each; attempts: {json.dumps(ends)}")
    print(f"{PIECES * STEPS} steps; repeated after a notice: 0; after a kill: {repeated}")


def run(binary, folder):
    ip("link set lo up", "link add lan address 02:00:00:00:00:01 type bridge", f"addr add {HOST}/16 dev lan",
       "link set lan up")
    rng, alive, killed = random.Random(1), [], set()
    (ledgers := folder / "ledgers").mkdir()
    with FleetCluster(binary, folder / "cluster", 7401, "abc") as x:
        x.found()
        file = x.invite_fleet("spot")
        job = x.ask("run", f"--split={PIECES}", "--resume=step", "--resume-every=5s", f"--env=STEPS={STEPS}",
                    f"--env=LEDGERS={ledgers}", "--script=-", text=PIECE).strip()
        for number in range(1, WORKERS + 1):
            alive.append(boot(x, file, number))
            if len(alive) > AT_ONCE:
                reclaim(alive.pop(rng.randrange(AT_ONCE)), killed)
                time.sleep(0.2)
        assert x.task(job)["state"] == "RUNNING"
        eventually(lambda: x.task(job)["state"] == "SUCCEEDED", "the job succeeds", 900, 2)
        for node in alive:
            reclaim(node, killed)
        began = time.monotonic()
        x.await_fleet_forgotten()
        print(f"{WORKERS} workers came and went, {len(killed)} by a kill; {time.monotonic() - began:.0f} s after the "
              "last, no node or credential of them is left, and status --check passes")
        check_ledgers(x, ledgers, killed)
    return True


enter_own_network()
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-"))
