# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import atexit
import concurrent.futures
import contextlib
import io
import logging
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time
import unittest.mock
import warnings

import coppice
import joblib
from harness.clocked_cluster import PATIENCE, eventually
from coppice._calls import call, pool as pools
from coppice._calls.pool import DefaultPool, Pool
from coppice._calls.pool_process import PoolProcess
from coppice._calls.transfer import StoredResult
from real_cluster import ClusterTest, cli


class PoolTest(ClusterTest):
    """Executors that keep their processes, and what they have in common with the others."""

    def pool(self, **options):
        """Returns an executor that is shut down when the test ends."""
        return self.enterContext(coppice.Executor(python=sys.executable, backoff=0.01, **options))

    def active_tasks(self, product):
        return list(self.client.tasks(product=product, kind="exec", state=["waiting", "leased", "running"]))

    def script(self, text):
        return self.enterContext(subprocess.Popen([sys.executable, "-c", f"import coppice, os, sys, time\n{text}"],
                                                  stdout=subprocess.PIPE, text=True))

    def test_processes_stay_and_values_of_any_size_travel(self):
        pool = self.pool(max_workers=2, initializer=os.chdir, initargs=["/"])
        seen = {pool.submit(lambda: (os.getpid(), os.getcwd())).result() for _ in range(10)}
        self.assertTrue(len(seen) <= 2 and {folder for _, folder in seen} == {"/"}, seen)
        large = os.urandom(3_000_000)
        self.assertEqual(pool.submit(lambda x: x[::-1], large).result(), large[::-1])
        self.assertEqual(pool.submit(sum, [pool.submit(abs, -2), 3]).result(), 5)
        self.assertRaises(ZeroDivisionError, pool.submit(abs, pool.submit(divmod, 1, 0)).result)

    def test_a_large_result_reaches_the_caller_only_if_it_is_needed_there(self):
        class Box:
            def __init__(self, data):
                self.data = data
        pool, gate, large, method = self.pool(), concurrent.futures.Future(), os.urandom(100_000), Box.__init__
        with unittest.mock.patch.object(StoredResult, "download", autospec=True,
                                        side_effect=StoredResult.download) as download:
            box = pool.submit(lambda _: Box(large), gate)
            same = pool.submit(lambda x: x, box)
            sizes = [x.submit(lambda y: len(y[0].data), [same]) for x in (pool, self.pool(reuse_processes=False))]
            gate.set_result(None)
            self.assertEqual(([x.result(PATIENCE) for x in sizes], download.call_count), ([100_000] * 2, 0))
            pool.shutdown()
            self.assertEqual((type(same.result()), same.result().data, download.call_count), (Box, large, 1))
            self.assertIs(Box.__init__, method)
            other = self.pool(product="other", reuse_processes=False)
            self.assertEqual(other.submit(lambda x: x.data, box).result(PATIENCE), large)

    def test_a_result_is_downloaded_if_its_call_waits_for_long(self):
        (first := call.Future(False))._pass_on(lambda: None)
        first._end_stored(stored := unittest.mock.Mock(data=None))
        waiting = call.Call(0, [], [], b"", call.Future(False), [], [first, call.Future(False)])
        for age, downloads in (0, 0), (call.HOLD_SECONDS + 1, 1):
            stored.found_at = time.monotonic() - age
            self.assertEqual((waiting.resolve(list), stored.download.call_count), (False, downloads))

    def test_by_default_processes_stay_and_each_call_finds_only_the_inputs(self):
        def work(command=""):
            found = sorted(os.listdir()), os.listdir("in"), pathlib.Path("in/a").read_text()
            os.system(command)
            os.chdir("/")
            return os.getpid(), os.environ["COPPICE_TASK_ID"], found
        os.mkdir("in")
        pathlib.Path("in/a").write_text("1")
        pool, pids = self.pool(input="in", idle_timeout=PATIENCE), []
        for command in "", "mkdir -p new/deep; touch new/deep/b in/c", "printf 2 >in/a", "":
            pid, task, found = (future := pool.submit(work, command)).result(PATIENCE)
            self.assertEqual((task, found), (future.task.id, ([".coppice", "in"], ["a"], "1")))
            pids.append(pid)
        self.assertEqual([pids.index(x) for x in pids], [0, 0, 2, 3])

    def test_a_batched_call_finds_no_file_of_the_one_before(self):
        def work(x):
            found = os.path.exists("scratch")
            if x % 5 == 3:
                pathlib.Path("scratch").touch()
            return found
        self.assertEqual(list(self.pool().map(work, range(12), chunksize=6)), [False] * 12)

    def test_some_options_give_each_call_a_process(self):
        for options in {"reuse_processes": False}, {"gpus": 1}, {"key": "k"}, {"output": "o"}, {"delay": 1}:
            self.assertIsNone(self.pool(**options)._tracker.pool)
        self.assertRaises(ValueError, self.pool, max_workers=1, reuse_processes=False)
        self.assertRaises(coppice.Refused, self.pool(label="no such label!").submit, abs, 1)

    def test_calls_run_once_if_workers_reach_no_gateway(self):
        def work(x, ledger=self.home / "ledger"):
            with open(ledger, "a") as file:
                return file.write(x)
        (python := self.home / "python").write_text(f'#!/bin/sh\nCOPPICE_TASK_CA= exec {sys.executable} "$@"')
        python.chmod(0o755)
        client = coppice.Client()
        client._gateways.ca = None  # Without the certificate, the processes trust no gateway.
        with self.assertLogs("coppice") as logged, coppice.Executor(client, python=str(python)) as pool:
            self.assertEqual(list(pool.map(work, "ab")), [1, 1])
            self.assertEqual(pool.submit(work, "c").task.info()["kind"], "exec")
        self.assertRegex("".join(logged.output), "each call now starts a process.*reaches no gateway")
        self.assertEqual(sorted(pathlib.Path("ledger").read_text()), list("abc"))

    def test_a_call_with_a_large_checkpoint_gets_its_own_process(self):
        def work():
            if state := coppice.restore(None):
                return len(state)
            coppice.checkpoint(bytes(2 << 20))
            os.kill(os.getpid(), signal.SIGKILL)
        with self.assertLogs("coppice") as logged:
            self.assertEqual(self.pool().submit(work).result(PATIENCE), 2 << 20)
        self.assertIn("a checkpoint has more than 1 MiB", "".join(logged.output))

    def test_a_call_that_its_node_stops_uses_no_try(self):
        def work(mark=self.home / "stopped"):
            if mark.exists():
                return "again"
            mark.touch()
            pathlib.Path(os.environ["COPPICE_ATTEMPT_FOLDER"], "checkpoint-wanted").touch()
            os.kill(os.getppid(), signal.SIGTERM)
            time.sleep(PATIENCE)
        future = self.pool(attempts=1).submit(work)
        self.assertEqual(future.result(PATIENCE), "again")
        self.assertEqual(future.task.info()["attempts"][0]["reason"], "NODE_STOPPED")

    @unittest.mock.patch.multiple(pools, COUNT_SECONDS=0, MAX_DEFAULT_SIZE=7, get_task_summaries=lambda *_: [])
    def test_the_default_pool_grows_with_its_queue_and_the_cluster(self):
        pool = DefaultPool(None, "queue", lambda key: {"id": key})
        for calls, slots, processes, admits in (2, 2, 2, True), (9, 2, 4, True), (9, 3, 6, True), (9, 8, 7, False):
            pool.queued = set(range(calls))
            with unittest.mock.patch.object(pools, "count_slots", return_value=slots):
                pool.maintain(1000)
            self.assertEqual((len(pool.processes), pool.admit_call()), (processes, admits))

    def test_a_crash_fails_only_its_call(self):
        def work(x):
            if x == 7:
                os.kill(os.getpid(), signal.SIGSEGV)
            return x
        for options in {"reuse_processes": False}, {"max_workers": 1}:
            results = self.pool(**options).map(work, range(10), chunksize=5)
            self.assertEqual([next(results) for _ in range(7)], list(range(7)))
            with self.assertRaisesRegex(coppice.TaskFailed, r"work\(7\)") as caught:
                next(results)
            self.assertIn("in work", str(caught.exception.__cause__))

    def test_the_globals_of_an_initializer_stay(self):
        client = self.script("""
settings, sys.stderr = {"rate": 1}, sys.stdout
with coppice.Executor(1, initializer=lambda: settings.update(model=5), python=sys.executable) as pool:
    settings["rate"] = 2
    print(pool.submit(lambda: settings).result())""")
        self.assertRegex(client.stdout.read(), "(?s)uses the global 'settings'.*{'rate': 1, 'model': 5}")

    def test_what_an_initializer_stores_in_a_class_stays(self):
        client = self.script("""
import gc
class Model:
    factor = 1
    load = classmethod(lambda cls: setattr(cls, "factor", 10))
    predict = classmethod(lambda cls, x: cls.factor * x)
with coppice.Executor(1, initializer=Model.load, python=sys.executable, show_output=False) as pool:
    pool.submit(gc.collect).result()
    first, Model.factor = pool.submit(Model.predict, 3).result(), 2
    print(first, pool.submit(Model.predict, 3).result())""")
        self.assertEqual(client.stdout.read(), "30 30\n")

    def test_results_leave_the_callers_classes_alone_and_open_files_are_closed(self):
        client = self.script("""
import gzip, sqlite3
class Row:
    place = "caller"
def begin(path):
    global plain
    plain, Row.packed = open(path, "w"), gzip.open(path + ".gz", "wt")
    Row.place, Row.database = "worker", sqlite3.connect(":memory:")
def work():
    return Row(), plain.write("a"), Row.packed.write("b")
with coppice.Executor(1, initializer=begin, initargs=[os.path.abspath("rows")], python=sys.executable) as pool:
    print(type(pool.submit(work).result()[0]) is Row, Row.place)
print(open("rows").read(), gzip.open("rows.gz", "rt").read())""")
        self.assertEqual(client.stdout.read(), "True caller\na b\n")

    def test_processes_exit_like_programs(self):
        def begin(path):
            sys.results = open(path, "w")  # Nobody closes it.
            atexit.register(print, "handler", file=sys.results)

        def work():
            threading.Timer(0.3, print, ["thread"], {"file": sys.results}).start()
        for name, options in {"shutdown": {}, "idle": {"idle_timeout": 0.1}}.items():
            path = self.home / name
            with coppice.Executor(1, initializer=begin, initargs=[path], python=sys.executable, **options) as pool:
                pool.submit(work).result()
                eventually(lambda: not options or path.read_text(), "the idle process exits")
            self.assertEqual(path.read_text(), "thread\nhandler\n")
        with coppice.Executor(1, stop_timeout=0.2, python=sys.executable) as pool:
            pool.submit(lambda: threading.Timer(999, print).start()).result()

    def test_an_error_while_loading_a_call_reaches_the_caller(self):
        class Broken:
            __call__ = print

            def __reduce__(self):
                return int, ("no number",)
        for pool in self.pool(reuse_processes=False), self.pool(max_workers=1):
            for words in (Broken(), 1), (abs, Broken()):
                self.assertRaisesRegex(ValueError, "no number", pool.submit(*words).result)
        self.assertRaisesRegex(concurrent.futures.BrokenExecutor, "no number",
                               self.pool(initializer=Broken()).submit(abs, 1).result)

    def test_processes_that_have_not_started_are_withdrawn(self):
        pool = self.pool(max_workers=9, cpus=4, product="wide")
        concurrent.futures.wait([pool.submit(abs, x) for x in range(9)])
        eventually(lambda: len(self.active_tasks("wide")) == 1, "one process is left")

    def test_an_initializer_that_raises_breaks_the_pool(self):
        pool = self.pool(initializer=divmod, initargs=(1, 0))
        self.assertRaisesRegex(concurrent.futures.BrokenExecutor, "ZeroDivision", pool.submit(abs, 1).result)

    def test_prints_warnings_and_log_records_reach_the_caller(self):
        def emit_output():
            print("printed")
            warnings.warn("warned")
            logging.getLogger("mine").error("logged")
            print("x" * 1_000_000)
        for reuses, shows in (False, True), (True, True), (True, False):
            with contextlib.redirect_stderr(io.StringIO()) as seen:
                self.pool(reuse_processes=reuses, show_output=shows).submit(emit_output).result()
            self.assertRegex(seen.getvalue(), "(?s)printed.*warned.*logged" if shows else "^$")
            self.assertLess(len(seen.getvalue()), 70_000)

    def test_map_with_a_buffer_and_joblib(self):
        items, pool = iter(range(1_000)), self.pool(max_workers=1)
        self.assertEqual(next(pool.map(abs, items, buffersize=4)), 0)
        self.assertEqual(next(items), 4)
        with pool.joblib():
            self.assertEqual(joblib.Parallel()(map(joblib.delayed(abs), range(30))), list(range(30)))

    def test_only_the_owner_can_lease_a_call(self):
        task = self.client.submit({"kind": "private-queue", "queue": "mine", "text": "secret"})
        self.addCleanup(task.cancel)
        stranger = coppice.Client(token=cli("token", "create", "stranger", "--role=operator"))._gateways
        request = {"client": "c", "kinds": ["private-queue"], "wait": "0.2s"}
        for wanted in request, request | {"queue": "mine"}:
            self.assertEqual(stranger.ask("/v1/leases", wanted), {})
        [lease] = self.client._gateways.ask("/v1/leases", request | {"queue": "mine", "wait": "20s"})["leases"]
        end = f"/v1/leases/{lease['id']}/finish", {"outcome": "SUCCEEDED"}
        self.assertRaises(coppice.Refused, stranger.ask, *end)
        self.client._gateways.ask(*end)

    def test_each_call_ends_once_while_the_worker_and_the_leaders_are_killed(self):
        def work(x, ledger=self.home / "ledger"):
            time.sleep(0.05)
            with open(ledger, "a") as file:
                file.write(f"{x} {(mark := os.urandom(8).hex())}\n")
            return f"{x} {mark}"

        def await_lines(count):
            eventually(lambda: len(ledger.read_text().splitlines()) >= count, "more calls have run")

        (ledger := pathlib.Path("ledger")).touch()
        results = self.pool(max_workers=3, product="ledger").map(work, range(90), chunksize=1)
        await_lines(20)
        with self.cluster.leader_killed():
            await_lines(40)
        with self.cluster.leader_killed("shard-1"):
            self.cluster.worker.kill()
            self.cluster.worker.start()
            results = list(results)
        lines = ledger.read_text().splitlines()
        self.assertEqual([int(x.split()[0]) for x in results], list(range(90)))
        self.assertTrue(set(results) <= set(lines) and len(lines) <= 90 + 9, lines)
        calls = [self.client.task(x["id"]).info() for x in self.client.tasks(product="ledger", kind="private-queue")]
        self.assertEqual([sum(y["outcome"] == "SUCCEEDED" for y in x["attempts"]) for x in calls], [1] * 90)

    def test_a_stopping_process_leaves_an_unreported_outcome_to_its_next_attempt(self):
        def process():
            out = PoolProcess.__new__(PoolProcess)
            vars(out).update(channel=channel, gateways=unittest.mock.Mock(), stop_request=self.home, idle_seconds=0,
                             start_runner=lambda: None)
            return out
        channel, end = unittest.mock.Mock(), {"outcome": "SUCCEEDED", "result": "r"}
        process().follow(unittest.mock.Mock(id="1.1.1.1", latest={"finish": end}, **{"act.side_effect": [True, False]}))
        channel.load.return_value = channel.save.call_args.args[0]
        (successor := process()).run_calls()
        self.assertEqual(successor.gateways.ask.call_args.args, ("/v1/leases/1.1.1.1/finish", end))

    def test_a_killed_client_leaves_no_process(self):
        client = self.script("pool = coppice.Executor(2, idle_timeout=1, product='killed', python=sys.executable)\n"
                             "print(pool.submit(os.getpid).result(), flush=True); os.kill(os.getpid(), 9)")
        pid = int(client.stdout.readline())
        eventually(lambda: not self.active_tasks("killed") and not os.path.exists(f"/proc/{pid}"), "the pool ends")

    def test_sigterm_cancels_the_calls(self):
        client = self.script("coppice.Executor(1, product='term', python=sys.executable)"
                             ".submit(time.sleep, 999).result()")
        eventually(lambda: len(list(self.client.tasks(product="term", state="running"))) == 2, "the call runs")
        client.terminate()
        self.assertEqual(client.wait(PATIENCE), -signal.SIGTERM)
        eventually(lambda: {x["state"] for x in self.client.tasks(product="term")} == {"CANCELLED"}, "all is cancelled")

    def test_a_stopped_pool_cancels_the_process_that_it_is_starting_and_starts_no_other(self):
        def start(key):
            stopper.start()
            eventually(lambda: pool.is_stopped, "the other thread stops the pool")
            return {"id": self.client.submit({"kind": "noop", "paused": True, "product": "stopped"}).id}

        pool = Pool(self.client._gateways, 2, "queue", start, False)
        stopper = threading.Thread(target=pool.stop, args=[PATIENCE])
        pool.maintain(2)
        stopper.join()
        pool.maintain(2)
        self.assertEqual([x["state"] for x in self.client.tasks(product="stopped")], ["CANCELLED"])
