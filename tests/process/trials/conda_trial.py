#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A sweep with scikit-learn runs from an environment.yml on two workers, through a kill during the build."""

import json
import os
import statistics
import sys
import time

import secure_cluster
from clocked_cluster import eventually, try_out
from service_cluster import ServiceCluster

SWEEP = """#!/usr/bin/env python
import os, sklearn.datasets, sklearn.model_selection, sklearn.svm
assert sklearn.__file__.startswith(os.environ["COPPICE_ENVIRONMENT"])
model = sklearn.svm.SVC(C=2 ** (int(os.environ["COPPICE_PIECE"]) - 8))
score = sklearn.model_selection.cross_val_score(model, *sklearn.datasets.load_iris(return_X_y=True)).mean()
os.system(f"coppice result {score:.3f}")
"""


def run(binary, folder):
    def timed(*options):
        began = time.monotonic()
        x.ask("run", "-q", "--wait", "--split=100", "--pool=one:1", *options, "--", "/bin/true")
        return (time.monotonic() - began) * 10

    with ServiceCluster(binary, folder / "cluster", 27401, "vw") as x:
        (file := folder / "environment.yml").write_text("channels: [conda-forge]\ndependencies: [scikit-learn]\n")
        job = x.ask("run", "--setup", file, "--split=16", "--script=-", text=SWEEP).strip()
        eventually(lambda: any(x.folder.glob("v/environments/*/*/env/lib")), "it is half built", 900)
        x.crash("v")
        assert not any(x.folder.glob("v/environments/*/ready"))
        eventually(lambda: json.loads(x.ask("task", "--json", job))["state"] == "SUCCEEDED", "it succeeds", 900, 2)
        pieces = [json.loads(line) for line in x.ask("tasks", "--json", "--of", job).splitlines()]
        print(f"{len(pieces)} pieces succeeded; the best score is {max(y['result'] for y in pieces)}")
        for node in "vw":
            logs = "".join(y.read_text() for y in x.folder.glob(f"{node}/work/*/logs/*/*.log"))
            print(f"worker {node}: builds begun: {logs.count('Transaction starting')}, finished: "
                  f"{(finished := logs.count('Transaction finished'))}")
            assert finished == 1
        more = statistics.median(timed("--setup", file) - timed() for _ in range(7))
        print(f"a warm start takes {more:.1f} ms more than one without a setup")
    return True


secure_cluster.HOST = "127.0.0.1"  # The workers need the way to their packages.
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-"))
