#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Celery and Redis work off 500 jobs through 20 kills and regenerations of node processes, and ten deploys."""

import random
import subprocess
import time

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.service_cluster import ServiceCluster

JOBS = 500
APP = """
import celery, time
app = celery.Celery("jobs", broker="redis://127.0.0.1")
# Celery does not return a job that it fetches just as it stops. That job waits for this timeout, by default an hour.
app.conf.broker_transport_options = dict(visibility_timeout=60)
@app.task
def bill(number):
    time.sleep(1)
    with open("{ledger}", "a") as ledger:
        ledger.write(f"{{number}} {release}\\n")
"""


def redis_pid():
    return next(x for x in subprocess.check_output(["redis-cli", "info"], text=True).split() if "process_id" in x)


def celery(*place):
    def deploy(release):
        (x.folder / "jobs.py").write_text(APP.format(ledger=ledger, release=release))
        x.apply("queue", "command = /usr/bin/python3 -m celery -A jobs worker -c 4 --without-mingle --without-gossip",
                "input = jobs.py", "port = none", "stop_target = main", "stop_timeout = 1m")
        eventually(lambda: release == 0 or f" {release}\n" in ledger.read_text(), "the new code runs", pause=0.2)

    with ServiceCluster(*place, "vw") as x:
        (ledger := x.folder / "ledger").touch()
        x.apply("redis", "command = sh -c 'exec redis-server --bind 127.0.0.1 --dir $COPPICE_DATA'", "port = none",
                "health_command = redis-cli -e ping", "regenerate = no")
        before = redis_pid()
        deploy(0)
        subprocess.run(["/usr/bin/python3", "-Bc", f"import jobs; [jobs.bill.delay(i) for i in range({JOBS})]"],
                       cwd=x.folder, check=True)
        rng = random.Random(1)
        for release in range(1, 11):
            x.crash(rng.choice("avvww"))
            time.sleep(rng.uniform(0.5, 2))
            x.ask("regenerate", "--wait", rng.choice("avvww"))
            deploy(release)
        eventually(lambda: ledger.read_text().count("\n") >= JOBS, "all jobs end", 240, 1)
        x.ask("service", "stop", "--wait", "queue")
        assert sorted(int(line.split()[0]) for line in ledger.read_text().splitlines()) == list(range(JOBS))
        assert redis_pid() == before
        print(f"{JOBS} jobs ended once each through 10 kills, 10 regenerations and 10 deploys; Redis kept its process")


side_by_side.main([celery])
