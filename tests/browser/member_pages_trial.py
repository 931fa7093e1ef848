#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Uses the dashboard in Chromium as a member, as an operator and as an admin.

Usage: member_pages_trial.py BINARY MODULES [PICTURES]. It needs root. PICTURES is a folder for a picture of each page.
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "process"))
from harness.clocked_cluster import SKIPPED  # noqa: E402
from harness.secure_cluster import SecureCluster, enter_namespace  # noqa: E402

PEOPLE = {"ann": ["member", "--product=one"], "bo": ["member", "--product=one"], "cy": ["member", "--product=two"],
          "olga": ["operator"], "ada": ["admin"]}
FLOW = """flow = "{0}"
[parameters]
word = "default"
[jobs.a]
attempts = 1
command = "false"
[trigger]
cron = "0 3 1 1 *"
"""


def start_work(x, who, product):
    """Gives a member a failed run, a running task and a service. Returns their ids."""
    flow = f"{product}/nightly-{who}"
    x.ask("apply", "-", text=FLOW.format(flow), client=who)
    x.ask("service", "apply", "--wait", "-", client=who,
          text=f"[service.web-{who}]\ncommand = sleep 600\nport = none\nmin_healthy = 0s")
    return {"flow": flow, "run": x.run("trigger", "fire", flow, "--wait", client=who).stdout.split()[0],
            "task": x.ask("run", f"--name=train-{who}", "--", "sleep", "600", client=who).strip()}


def main():
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-member-pages-") as name:
        os.chmod(name, 0o755)
        with SecureCluster(sys.argv[1], pathlib.Path(name, "cluster"), 7400, "a", node_roles="manager,worker,gateway",
                           worker_user="nobody", worker_slots=8, regeneration_automatic="no") as x:
            x.found()
            for who, rest in PEOPLE.items():
                x.ask("tls", "join", x.first.address, x.invite("client", who, *rest), client=who)
            x.ask("product", "set", "one", "--max-slots=6", "--max-waiting=500")
            scene = {"work": {who: start_work(x, who, PEOPLE[who][1].split("=")[1]) for who in ("ann", "bo", "cy")},
                     "tokens": {who: x.ask("login", client=who).split("=")[1].strip() for who in PEOPLE}}
            words = ["node", HERE / "member_pages.mjs", "http://127.0.0.1:7481/", json.dumps(scene), *sys.argv[3:]]
            return subprocess.run(words, env={**os.environ, "MODULES": sys.argv[2]}, check=False,
                                  timeout=300).returncode


if __name__ == "__main__":
    sys.exit(main())
