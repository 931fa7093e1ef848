# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import contextlib
import os
import pathlib
import signal
import subprocess
import sys

from harness.clocked_cluster import PATIENCE, eventually
from real_cluster import ClusterTest

SCRIPT = pathlib.Path(__file__).with_name("served_functions.py")


def is_running(pid):
    with contextlib.suppress(OSError):
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    return False


class WorkerTest(ClusterTest):
    """Tests coppice.Worker against a real cluster."""

    def setUp(self):
        super().setUp()
        self.worker = self.start_worker(SCRIPT, "echo", None)

    def lines_of(self, name):
        return (self.home / name).read_text().splitlines() if (self.home / name).exists() else []

    def start_waiting(self, name):
        """Starts the function `wait`. Returns its task, and the pids of its slot process and of its child."""
        task = self.client.call("wait", str(self.home / name))
        return task, *map(int, eventually(lambda: self.lines_of(name), "the start")[0].split())

    def test_values_and_failures(self):
        values = [None, "", "a b", " ", "a\nb", "42", "NaN", "null", "{{item}}", 1.5, 2 ** 70, {"é": [{"a": False}]}]
        self.assertEqual(self.client.map("echo", values).result(), values)
        self.assertEqual([x.result() for x in [self.client.call("echo", x) for x in values]], values)
        texts = ["3.10", "null", '"a"']
        self.assertEqual(self.client.submit({"kind": "echo", "split": {"items": texts}}).result(), texts)
        stalled = self.client.call("wait", str(self.home / "stalled"), stall_timeout=0.2, final_errors="stalled")
        self.assertEqual((self.failure_of(stalled).code, stalled.info()["tries"]), ("stalled", 1))
        for how, cause in {"other": "KeyError: 'other'", "crash": "signal 9", "large": "16 KiB"}.items():
            task = self.client.call("fail", how)
            self.assertIn(cause, self.failure_of(task).cause)
            self.assertEqual(task.info()["tries"], 1)
        self.assertIn("Traceback", self.failure_of(task).output)
        self.assertNotIn("Traceback", self.failure_of(task).cause)
        self.client.call("resume", str(self.home / "items")).result()
        self.assertEqual(self.lines_of("items"), list("abbc"))
        stranger = subprocess.run([sys.executable, SCRIPT], env=os.environ | {"COPPICE_TOKEN": "wrong"}, text=True,
                                  capture_output=True, timeout=PATIENCE, check=False)
        self.assertTrue(stranger.returncode == 1 and "token" in stranger.stderr, stranger)

    def test_functions_go_on_through_fail_overs_and_stop_when_told(self):
        stubborn = self.client.call("stubborn")
        busy = self.client.call("hold-gil", str(self.home / "gil"))
        task, _, child = self.start_waiting("cancelled")
        eventually(lambda: self.lines_of("gil"), "the start")
        for group in "shard-0", "shard-1":
            with self.cluster.leader_killed(group):
                self.client.call("echo").result(PATIENCE)
        task.cancel()
        self.assertEqual((self.failure_of(task).state, self.lines_of("cancelled")[1:]), ("CANCELLED", ["stopped"]))
        eventually(lambda: not is_running(child), "the end of the child")
        self.assertEqual((busy.result(), self.lines_of("gil")), (None, ["start"]))
        self.assertEqual(self.failure_of(stubborn).state, "TIMED_OUT")

    def test_an_old_attempt_is_fenced_and_a_stop_lets_the_new_one_end(self):
        task, slot, _ = self.start_waiting("fenced")
        os.kill(slot, signal.SIGSTOP)
        eventually(lambda: len(self.lines_of("fenced")) == 2, "another attempt")
        os.kill(slot, signal.SIGCONT)
        eventually(lambda: "stopped" in self.lines_of("fenced"), "the end of the first")
        os.killpg(self.worker.pid, signal.SIGINT)
        eventually(lambda: not is_running(slot), "the end of an idle slot")
        os.unlink("fenced")
        self.assertNotEqual(task.result(PATIENCE), slot)
        self.assertEqual((task.info()["tries"], self.worker.wait(PATIENCE)), (2, 0))

    def test_no_process_outlives_a_killed_slot_or_worker(self):
        for victim in "slot", "worker":
            task, slot, child = self.start_waiting(victim)
            slots = pathlib.Path(f"/proc/{self.worker.pid}/task/{self.worker.pid}/children").read_text().split()
            os.kill(slot if victim == "slot" else self.worker.pid, signal.SIGKILL)
            eventually(lambda: not is_running(child) and not is_running(slot), "the end of all")
            task.cancel()
        eventually(lambda: not any(map(is_running, slots)), "the end of idle slots")
