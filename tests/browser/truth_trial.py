#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a browser script against a cluster with people, three managers, two workers and a separate gateway.

Usage: truth_trial.py BINARY MODULES SCRIPT [PICTURES]. It needs root. The scripts use `team.mjs`.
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

PEOPLE = {"ann": ["member", "--product=one"], "cy": ["member", "--product=two"], "olga": ["operator"],
          "ada": ["admin"]}


def main():
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    binary, modules, script, *pictures = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="coppice-truth-") as name:
        os.chmod(name, 0o755)
        # Only the comparison of states needs more than one node.
        is_large = script == "states.mjs"
        with SecureCluster(binary, pathlib.Path(name, "cluster"), 7400, "abc" if is_large else "a",
                           node_roles="manager,worker", worker_user="nobody", worker_slots=4 if is_large else 16,
                           regeneration_automatic="no") as x:
            x.add_worker("g", {"node.roles": "gateway"})
            for worker in ("w1", "w2") if is_large else ():
                x.add_worker(worker)
            x.found()
            for who, rest in PEOPLE.items():
                x.ask("tls", "join", x.first.address, x.invite("client", who, *rest), client=who)
            scene = {"coppice": binary, "address": "http://127.0.0.1:7481/", "pictures": "".join(pictures),
                     "credentials": {who: str(x.credential(who)) for who in PEOPLE}}
            return subprocess.run(["node", HERE / script, json.dumps(scene)], check=False, timeout=400,
                                  env={**x.environment(), "MODULES": modules}).returncode


if __name__ == "__main__":
    sys.exit(main())
