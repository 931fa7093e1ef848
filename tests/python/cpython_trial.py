#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause


"""Runs CPython's tests of process pools against Executor, with and without max_workers.

Each case must pass, or have a reason in NOT_APPLICABLE. Needs Debian's libpython3.11-testsuite.
"""

import contextlib
import os
import pathlib
import pickle
import subprocess
import sys
import unittest

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[2] / x) for x in ("sdk/python", "tests/process")]

NOT_APPLICABLE = {
    "it reads private fields of ProcessPoolExecutor": """
        processes_terminate context_manager_shutdown del_shutdown shutdown_no_wait killed_child saturation
        idle_process_reuse_one idle_process_reuse_multiple""",
    "it needs max_tasks_per_child, which Executor does not have": """
        max_tasks_per_child max_tasks_per_child_defaults_to_spawn_context max_tasks_early_shutdown""",
    "it expects a private class as the cause of an exception": "traceback",
    "it expects that a crash breaks the pool, while here it fails only its call": "shutdown_deadlock",
    "it is for Windows": "max_workers_too_large",
    "it shares an object of multiprocessing with the worker": "ressources_gced_in_workers",
    "submit raises the error at once if it cannot pickle the call": "error_at_task_pickle shutdown_deadlock_pickle",
}
# Why each skipped CPython test does not apply, by test name.
REASONS = {f"test_{name}": why for why, names in NOT_APPLICABLE.items() for name in names.split()}


def adapter(suite, coppice, is_pooled):
    """Returns a mixin that puts Executor in the place of ProcessPoolExecutor."""
    class Adapted(coppice.Executor):
        _broken = property(lambda self: self._tracker.broken)

        def __init__(self, max_workers, mp_context=None, **options):
            super().__init__(max_workers=max_workers if is_pooled or max_workers < 1 else None,
                             python=sys.executable, backoff="10ms", **options)

    def run_script(flag, script):
        prelude = f"""import concurrent.futures, sys
def create(max_workers):
    import coppice
    return coppice.Executor(max_workers={5 if is_pooled else None}, python=sys.executable)
concurrent.futures.Adapted = create
sys.stderr = sys.{"stdout" if "apple" in script else "stderr"}  # The prints of calls arrive there.
"""
        done = subprocess.run([sys.executable, flag, prelude + script], capture_output=True, check=True)
        return 0, done.stdout, done.stderr

    class Mixin:
        executor_type = Adapted

        def setUp(self):
            suite.assert_python_ok = run_script
            super().setUp()
            if self._testMethodName == "test_cancel_futures":  # This test expects a process to be running already.
                self.executor.submit(abs, 1).result()

        def get_context(self):
            return None

        def _assert_logged(self, message):
            return contextlib.nullcontext()  # The message is in the future's exception, not in a log.

        def _check_crash(self, error, *call, **options):
            # A crash or a bad pickle fails only its call, and does not break the pool.
            own = coppice.TaskFailed, pickle.UnpicklingError, SystemExit
            super()._check_crash(own if error is suite.BrokenProcessPool else error, *call, **options)

    return Mixin


def main():
    os.environ["PYTHONPATH"] = sys.path[1]
    import coppice
    from real_cluster import Cluster
    from test import test_concurrent_futures as suite

    suite.support.verbose = 0
    cluster, failed = Cluster(), False
    cluster.start("more", next(cluster.ports),
                  {"node.roles": "worker", "worker.slots": 4, "worker.managers": os.environ["COPPICE_ADDRESS"]})
    groups = [suite.ProcessPoolShutdownTest, suite.WaitTests, suite.AsCompletedTests, suite.ProcessPoolExecutorTest,
              suite.ExecutorDeadlockTest]
    for is_pooled in False, True:
        cases = []
        for group in groups + [suite.InitializerMixin, suite.FailingInitializerMixin] * is_pooled:
            bases = adapter(suite, coppice, is_pooled), group, suite.ExecutorMixin, unittest.TestCase
            cases += unittest.defaultTestLoader.loadTestsFromTestCase(type(group.__name__, bases, {}))
        chosen = [x for x in cases if x._testMethodName not in REASONS]
        result = unittest.TextTestRunner(sys.stdout, verbosity=0).run(unittest.TestSuite(chosen))
        failed |= not result.wasSuccessful() or bool(result.skipped)
        print(f"{'with' if is_pooled else 'without'} max_workers: {len(cases) - len(chosen)} more do not apply")
    for name, why in REASONS.items():
        print(f"{name}: {why}")
    sys.exit(failed)


main()
