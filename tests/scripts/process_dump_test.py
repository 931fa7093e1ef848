#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the test harnesses print their processes when they time out."""

import os
import pathlib
import subprocess
import sys
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
# A script that starts one waiting child and one killed child, and then executes its argument.
TRIAL = """
import os, subprocess, sys
from harness.clocked_cluster import eventually
waiting = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
killed = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
killed.kill()
os.waitid(os.P_PID, killed.pid, os.WEXITED | os.WNOWAIT)
exec(sys.argv[1])
"""


def errors_of_trial(statement):
    return subprocess.run([sys.executable, "-c", TRIAL, statement], cwd=TESTS / "process",
                          capture_output=True, text=True, timeout=60).stderr


class ProcessDump(unittest.TestCase):
    """Tests the list of processes that a trial prints when it times out."""

    def test_eventually_shows_living_and_dead_processes(self):
        text = errors_of_trial("eventually(lambda: False, 'the end', 0)")
        self.assertRegex(text, r"\n  \d+ cat \[[RSD] .*\] cat\n")
        self.assertRegex(text, r"\n  \d+ cat \[ended with signal 9\]\n")
        self.assertRegex(text, r"== stacks of \d+ cat\n((  .*\n)*.*__libc_start|  no stacks: .*not permitted)")
        self.assertIn("TimeoutError: the end", text)

    def test_a_command_is_shown_before_its_timeout_kills_it(self):
        text = errors_of_trial("subprocess.run(['sleep', '600'], timeout=0.1)")
        self.assertRegex(text, r"\d+ sleep \[[RSD] .*\] sleep 600\n")
        self.assertIn("TimeoutExpired", text)

    def test_a_test_that_hangs_is_shown(self):
        with subprocess.Popen([TESTS / "support/audited", "cat"], env={**os.environ, "COPPICE_DUMP_AFTER": "0"},
                              stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as test:
            self.assertEqual(test.stderr.readline(), "== processes at the timeout\n")
            self.assertIn("audited cat", test.stderr.readline())
            test.communicate(timeout=60)
        self.assertEqual(test.returncode, 0)


unittest.main()
