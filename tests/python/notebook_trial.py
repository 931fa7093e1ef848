#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""A Jupyter kernel runs GridSearchCV through Executor, while a worker and a leader are killed."""

import concurrent.futures
import os
import pathlib
import sys

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[2] / x) for x in ("sdk/python", "tests/process")]

CELLS = [f"""
import sys, time; sys.path.insert(0, {sys.path[1]!r})
import coppice, sklearn.datasets, sklearn.model_selection, sklearn.svm
def search():
    grid = sklearn.model_selection.GridSearchCV(
        sklearn.svm.SVC(), {{"C": [0.1, 1, 10, 100], "gamma": [1e-4, 1e-3, 1e-2]}})
    return list(grid.fit(*sklearn.datasets.load_digits(return_X_y=True)).cv_results_["mean_test_score"])
pool = coppice.Executor(python=sys.executable, cpus=1)""", """
with pool.joblib():
    scores = search()
assert scores == search()
print(f"{len(scores)} scores equal those of a local run; the best is {max(scores):.4f}")""", """
def slow(x):
    time.sleep(1.5)
    return x
assert list(pool.map(slow, range(8))) == list(range(8))"""]


def main():
    import coppice
    import jupyter_client.manager
    from harness.clocked_cluster import eventually
    from real_cluster import Cluster

    def kill_leader_and_worker():
        eventually(lambda: len(list(coppice.Client().tasks(state="succeeded"))) > 8, "the search runs", 300, 0.2)
        with cluster.leader_killed():
            cluster.worker.kill()
            cluster.worker.start()

    cluster, printed = Cluster(), []
    os.environ["PYDEVD_DISABLE_FILE_VALIDATION"] = "1"
    # A node is killed when the thread that started it exits, so this thread must stay alive.
    threads = concurrent.futures.ThreadPoolExecutor(1)
    kills = threads.submit(kill_leader_and_worker)
    with jupyter_client.manager.run_kernel() as kernel:
        for cell in CELLS:
            reply = kernel.execute_interactive(cell, timeout=900, output_hook=lambda x: printed.append(x["content"]))
            assert reply["content"]["status"] == "ok", reply["content"]
    kills.result()
    for line in "".join(x.get("text", "") for x in printed).strip().split("\n"):
        print(line.rpartition("\r")[2])
    print(f"tasks that were lost with the worker and ran again: "
          f"{(again := sum(x['attempt'] > 1 for x in coppice.Client().tasks()))}")
    assert again > 0


main()
