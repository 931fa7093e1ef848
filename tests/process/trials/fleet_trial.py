#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Workers join fleets from one file, and leave no trace."""

import json
import os
import signal
import subprocess
import time

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.fleet_cluster import FleetCluster
from harness.secure_cluster import HOST


def await_clean_exit(node):
    node.keeper.wait(60)
    assert node.forget() == 0


def files(*place):
    """Checks joining with invitation files, both valid and damaged."""
    with FleetCluster(*place, "abc", tls_validity="24s") as x:
        x.found()
        file = x.invite_fleet("spot")
        x.refuses("would be revoked with", "tls", "invite", "fleet", "a")
        word = file.read_text()
        for cause, text in (("truncated or changed", word[:-9]), ("not an invit", ""),
                            ("not for a", x.invite("worker", "w"))):
            file.write_text(text)
            x.refuses(cause, "node", "--join", file)
        file.write_text(word, encoding="utf-16", newline="\r\n")
        x.first.stop()
        worker = x.join(file)
        x.first.start()
        file.unlink()
        x.ask("regenerate", "--wait", worker.name)
        brief = x.invite_fleet("brief", "--for=12s")
        other = x.join(brief)
        eventually(lambda: other.log().count("credential is renewed") >= 2, "it outlives its file")
        x.refuses("expired", "node", "--join", brief)
        for words in "tls invite client eve admin", "token create eve --role admin", "backup eve":
            done = x.run("run", "-fq", "--attempts=1", "--", x.binary, *words.split())
            assert "cannot be done from a node of fleet" in done.stderr, done
        x.ask("tls", "revoke", "spot")
        await_clean_exit(worker)
        file.write_text(word)
        # Until a manager knows of the revocation, it may admit a worker, which leaves at once.
        lists = [x.folder / f"{name}.tls/revoked" for name in "abc"]
        eventually(lambda: all(y.exists() and b"spot" in y.read_bytes() for y in lists), "all managers know it")
        x.refuses("is revoked", "node", "--join", file)
        assert other.stop() == 0 and not list(x.scratch.iterdir())


def leaving(*place):
    """Checks what happens to a task when its fleet worker leaves or is killed."""
    with FleetCluster(*place, lease_duration="6s") as x:
        x.found()
        file = x.invite_fleet("spot")
        task = x.ask("run", "--attempts=1", "--label=fleet=spot", "--cpus=2", "--ram=64M", "--", "sh", "-c",
                     "echo attempt $COPPICE_ATTEMPT; [ $COPPICE_ATTEMPT = 3 ] || sleep 999").strip()
        assert eventually(lambda: json.loads(x.ask("status", "--json")).get("needs"), "the needs") == [
            {"kind": "exec", "labels": "fleet=spot", "tasks": "1", "slots": "2", "ramBytes": str(64 << 20)}]
        killed = x.join(file, worker_slots=2)
        eventually(lambda: x.task(task)["state"] == "RUNNING", "it runs")
        assert killed.name not in x.ask("nodes") and killed.name in x.ask("nodes", "--fleet=spot")
        killed.kill()
        eventually(lambda: x.task(task)["state"] == "WAITING", "it is given up", pause=0.2)
        await_clean_exit(x.join(file, worker_slots=2, worker_lifetime="24s"))
        await_clean_exit(x.join(file, worker_slots=2, worker_idle_exit="8s"))
        x.await_fleet_forgotten()
        assert x.task(task)["state"] == "SUCCEEDED" and x.ask("logs", task) == "attempt 3\n"


def shutdown(*place):
    """A machine that shuts down may signal a command before its worker. That must not count as a try."""
    with FleetCluster(*place) as x:
        x.found()
        worker = x.join(x.invite_fleet("spot"))
        task = x.ask("run", "--attempts=1", "--label=fleet=spot", "--", "sh", "-c", "echo $$; exec sleep 999").strip()
        os.kill(int(eventually(lambda: x.run("logs", task).stdout, "it runs")), signal.SIGTERM)
        time.sleep(0.01)
        assert worker.stop() == 0
        assert x.task(task)["state"] == "WAITING", x.task(task)


def silence(*place):
    """Checks what happens to a busy and an idle fleet worker that stop responding."""
    with FleetCluster(*place, lease_duration="6s") as x:
        x.found()
        busy, idle = (x.join(x.invite_fleet(name)) for name in ("red", "blue"))
        task = x.ask("run", "--label=fleet=red", "--", "sh", "-c", "echo runs; exec sleep 999").strip()
        eventually(lambda: x.run("logs", task).stdout, "it runs")
        rows = x.rows("nodes")
        pids = [int(rows[node.name]["pid"]) for node in (busy, idle)]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        eventually(lambda: idle.name not in x.rows("nodes"), "the idle one is forgotten", pause=0.3)
        eventually(lambda: x.rows("nodes")[busy.name]["state"] == "down", "the busy one is down", pause=0.3)
        assert "not forgotten" in x.run("forget", "--down").stderr and x.rows("nodes")[busy.name]["state"] == "down"
        x.await_no_problems()
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
        x.ask("run", "--wait", "--label=fleet=blue", "--", "true")
        x.await_health()
        assert x.task(task)["attempt"] == 1
        service = "[service.s]\ncommand = sleep 999\nport = none\nmin_healthy = 0s\n"
        x.ask("service", "apply", "-", text=service)
        eventually(lambda: "only if it asks" in x.ask("status"), "status explains", pause=0.2)
        x.ask("service", "apply", "--wait", "-", text=service + "labels = fleet=blue\n")
        x.first.kill()
        assert set(x.rows("nodes", "--stale", "-c", rows[busy.name]["address"])) == {"a", busy.name}


def clones(*place):
    """Checks two workers that have the same node id."""
    with FleetCluster(*place, node_insecure="yes") as x:
        first = x.add_worker("v", {"node.advertise": f"{HOST}:1"})
        x.first.start()
        first.start()
        x.await_health()
        x.ask("apply", "-", text=f'[trigger."p/t"]\nevery = "1s"\nwhere = "every-node"\n'
                                 f'command = ["sh", "-c", "echo $PWD >>{x.folder}/fired"]\n')
        eventually((x.folder / "fired").exists, "it fires")
        before = x.rows("nodes")["v"]["incarnation"]
        twin = x.add_worker("twin", {"node.id": "v", "node.advertise": f"{HOST}:1"})
        twin.start()
        eventually(lambda: "A second node with the id v" in x.ask("status"), "status names it", pause=0.2)
        x.ask("regenerate", "--wait", "a")
        assert twin.stop() == 0 and x.rows("nodes")["v"]["incarnation"] == before
        first.stop()
        subprocess.run(["cp", "-a", x.folder / "v", x.folder / "copy"], check=True)
        x.add_worker("copy").start()
        eventually(lambda: "/copy/" in (x.folder / "fired").read_text(), "the copy starts triggers")
        # If v stopped before it had found the restarted manager, it could not sign off and is only detected as down.
        eventually(lambda: x.rows("nodes")["v"]["state"] in ("left", "down"), "v is gone", pause=0.1)
        assert x.ask("forget", "--down") == "v is forgotten\n" and set(x.rows("nodes")) == {"a", "copy"}


side_by_side.main([files, leaving, shutdown, silence, clones])
