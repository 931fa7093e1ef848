# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import asyncio
import concurrent.futures
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest.mock

import coppice
import joblib
import numpy
from harness.clocked_cluster import PATIENCE, eventually
from coppice._calls import series
from real_cluster import ClusterTest, cli

# If a busy machine made its calls count as long, each of the 200 would start Python.
SWEEP = """
import coppice, dataclasses, os, sys, time
from coppice._calls import series
series.LONG_SECONDS = series.PROBE_SECONDS = series.MIN_LOAD_SECONDS = 600
@dataclasses.dataclass
class Setting:
    number: int
    names: set
LEDGER, PAUSE = os.path.abspath("ledger"), {pause}
def work(x):
    time.sleep(PAUSE)
    with open(LEDGER, "a") as ledger:
        ledger.write(f"{{x.number}}\\n")
    return x.number * {factor} if "a" in {{"a", "b", "c"}} & x.names else 0
with coppice.Executor(key={key}, input="data", python=sys.executable, product="sweep") as pool:
    print(sum(pool.map(work, [Setting(n, set("{names}")) for n in range(200)])))
"""


class ExecutorTest(ClusterTest):
    """Tests coppice.Executor against a real cluster."""

    def pool(self, **options):
        """Returns an executor that starts a process for each task."""
        return self.enterContext(coppice.Executor(python=sys.executable, reuse_processes=False, **options))

    # The calls must count as short on a busy machine too.
    @unittest.mock.patch.multiple(series, LONG_SECONDS=PATIENCE, PROBE_SECONDS=PATIENCE, MIN_LOAD_SECONDS=PATIENCE)
    def test_any_value_travels_and_short_calls_share_a_process(self):
        pool, array = self.pool(), numpy.ones(100_000, "float32")
        got = list(pool.map(lambda x, own: (os.getpid(), own.__iadd__(x)), range(60), [array] * 60))
        self.assertEqual([x[-1] for _, x in got], list(range(1, 61)))
        self.assertLess(len({pid for pid, _ in got}), 20)
        self.assertEqual(pool.submit(lambda a, b: lambda: a + b, 1, b=2).result()(), 3)
        self.assertEqual(list(pool.map(abs, [])), [])

    def test_an_exception_keeps_its_type_and_is_retried_only_if_asked(self):
        class Odd(Exception):
            def __init__(self, a, b):
                super().__init__(f"{a} and {b}")

        def fail(x):
            if x == 3 and os.environ["COPPICE_ATTEMPT"] == "1":
                raise Odd(1, 2)
            return x
        future = self.pool().submit(fail, 3)
        self.assertRaisesRegex(Odd, "^1 and 2$", future.result)
        self.assertIn("in fail", str(future.exception().__cause__))
        self.assertEqual(future.task.info()["state"], "FAILED")
        self.assertRaises(Odd, list, self.pool().map(fail, range(20)))
        self.assertEqual(list(self.pool(attempts=2, backoff=0.01).map(fail, range(20))), list(range(20)))
        self.assertIn("lacks the module 'real_cluster'", str(self.pool(env={"PYTHONPATH": ""}).submit(cli).exception()))

    def test_futures_behave_as_those_of_python(self):
        async def awaited():
            return await asyncio.get_running_loop().run_in_executor(pool, pow, 2, 5)
        pool = self.pool(pool="one:1")
        self.assertEqual(asyncio.run(awaited()), 32)
        first, second, third = (pool.submit(time.sleep, x) for x in (999, 0, 0))
        eventually(first.running, "it runs")
        self.assertEqual((first.cancel(), second.cancel()), (False, True))
        self.assertEqual(concurrent.futures.wait([first, second], 0).done, {second})
        self.assertRaises(TimeoutError, list, pool.map(abs, range(9), timeout=0.1))
        pool.shutdown(wait=False, cancel_futures=True)
        self.assertRaises(RuntimeError, pool.submit, abs, 1)
        self.assertIs(next(concurrent.futures.as_completed([first, third])), third)
        first.task.cancel()
        self.assertEqual((first.exception().state, third.task.info()["state"]), ("CANCELLED", "CANCELLED"))

    def test_joblib_uses_it(self):
        with self.pool().joblib():
            ids = joblib.Parallel()(joblib.delayed(os.getenv)("COPPICE_TASK_ID") for _ in range(3))
        self.assertNotIn(None, ids)

    def sweep(self, seed, token=None, **changes):
        """Starts the SWEEP script with the hash seed `seed` and as many leading blank lines."""
        text = "\n" * seed + SWEEP.format(**{"pause": 0.02, "factor": 2, "names": "abcdef", "key": "'k'"} | changes)
        own = {"PYTHONHASHSEED": str(seed), "COPPICE_TOKEN": token or os.environ["COPPICE_TOKEN"]}
        return self.enterContext(subprocess.Popen(
            [sys.executable, "-c", text], env=os.environ | own, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)))

    def test_a_client_that_was_killed_finds_its_calls_and_never_an_old_result(self):
        (data := pathlib.Path("data")).write_text("1")
        (ledger := pathlib.Path("ledger")).touch()
        first = self.sweep(1)
        eventually(lambda: len(ledger.read_text().split()) > 5, "the chunks run")
        first.kill()
        data.touch()
        self.assertEqual(self.sweep(2).communicate(timeout=PATIENCE)[0], "39800\n")
        for part, change in ("code", {"factor": 3}), ("arguments", {"names": "abc"}), ("code", {"pause": 0}):
            self.assertIn(f"with other {part};", self.sweep(3, **change).stdout.read())
        other = cli("token", "create", "other", "--role=operator")
        self.assertIn("belongs to tests", self.sweep(3, other).stdout.read())
        data.write_text("2")
        self.assertIn("with other inputs", self.sweep(3).stdout.read())
        self.assertEqual(sorted(map(int, ledger.read_text().split())), list(range(200)))

    def test_a_key_repeats_what_has_failed_with_new_options_and_knows_its_classes(self):
        def attach(**options):
            class Own(int):
                pass

            def work(x):
                if x in (0, 7) and os.environ.get("OMP_NUM_THREADS") != "2":
                    raise OSError("too few")
                return Own(x)
            with coppice.Executor(python=sys.executable, key="again", **options) as pool:
                return [x for x in pool.map(work, range(20)) if type(x) is Own]
        self.assertRaises(OSError, attach)
        for cpus in 2, 1:
            self.assertEqual(attach(cpus=cpus), list(range(20)))

    def test_ctrl_c_cancels_calls_without_a_key(self):
        def running():
            return len(list(self.client.tasks(product="sweep", state="running")))
        pathlib.Path("data").touch()
        client = self.sweep(1, key=None, pause=999)
        eventually(lambda: running() == 3, "the probes run")
        client.send_signal(signal.SIGINT)
        self.assertRegex(client.stdout.read(), "KeyboardInterrupt$")
        eventually(lambda: running() == 0, "they are cancelled")

    def test_a_job_that_partly_failed_is_fetched_and_retried(self):
        job = self.client.map(["sh", "-c", "[ {{item}}$COPPICE_ATTEMPT != 11 ] >out"], numpy.arange(2), output="out",
                              attempts=1, pool="one:1")
        self.assertEqual(job.get(partial=True), [pathlib.Path("0/out")])
        job.retry()
        self.assertEqual(len(job.get()), 2)

    def test_an_alarm_ends_a_wait(self):
        def give_up(*_):
            raise TimeoutError("out of time")
        task = self.client.run(["true"], delay="1h")
        self.addCleanup(task.cancel)
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, give_up))
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        self.assertRaisesRegex(TimeoutError, "out of time", task.result, 30)
