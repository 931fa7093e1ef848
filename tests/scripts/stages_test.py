#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks how scripts/test continues after a failed stage and reports it. Stubs replace all that it calls."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A stub that records its command line, and fails if that matches $FAIL.
STUB = """#!/bin/sh
call="${0##*/} $*"
echo "$call" >>calls
! echo "$call" | grep -qE -e "$FAIL"
"""
CTEST = STUB + """status=$?
mkdir -p "build/$2/Testing/Temporary"
: >"build/$2/Testing/Temporary/LastTest.log"
if [ $status = 0 ]; then
  echo "100% tests passed, 0 tests failed out of 2"
else
  printf '50%% tests passed, 1 tests failed out of 2\\n\\nThe following tests FAILED:\\n\\t  7 - a.bad_test (Failed)\\n'
fi
exit $status
"""
STUBS = ["scripts/install-dependencies", "scripts/browser-modules", "scripts/install-prometheus",
         "scripts/check-format", "scripts/check-layers", "scripts/lint", "scripts/testing/build",
         "scripts/testing/all_ran.py", "tests/proto/check_released.py"]
PASSED = "100% tests passed, 0 tests failed out of 2"


class Stages(unittest.TestCase):
    """Tests how scripts/test runs its stages, with stubs for the tools that it calls."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in STUBS:
            self.write(name, STUB)
        self.write("bin/ctest", CTEST)
        self.write("scripts/debian-release", "#!/bin/sh\necho 12")
        self.write("scripts/testing/choose.py", "#!/bin/sh\necho ci one one_tests; echo release two two_tests")
        shutil.copy(ROOT / "scripts/test", self.folder / "scripts")

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def run_script(self, failing, *words):
        """Returns the exit code, and the lines below the heading of the result."""
        environment = {**os.environ, "FAIL": failing, "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        done = subprocess.run([self.folder / "scripts/test", *words], env=environment, capture_output=True, text=True,
                              timeout=60)
        return done.returncode, done.stdout.partition("== result")[2].splitlines()[1:]

    def ctest_presets(self):
        return [x.split()[2] for x in (self.folder / "calls").read_text().splitlines() if x.startswith("ctest")]

    def test_a_good_run_ends_with_the_count(self):
        self.assertEqual(self.run_script("nothing"), (0, [PASSED]))
        self.assertEqual(self.ctest_presets(), ["release", "release", "tsan", "ci"])

    def test_all_failed_stages_are_named_before_the_count(self):
        self.assertEqual(self.run_script("^check-format|-L process|^lint|^all_ran"), (1, [
            "FAILED: check format", "FAILED: test release -L process: a.bad_test", "FAILED: lint",
            "FAILED: check that every test ran", PASSED]))
        self.assertEqual(self.ctest_presets(), ["release", "release", "tsan", "ci"])

    def test_only_the_tests_of_a_failed_build_are_left_out(self):
        self.assertEqual(self.run_script("^build (release|ci)"), (1, [
            "FAILED: build release", "FAILED: build ci", "NOT RUN: the tests of the failed builds", PASSED]))
        self.assertEqual(self.ctest_presets(), ["tsan"])

    def test_a_quick_run_continues(self):
        self.assertEqual(self.run_script("^check-layers", "--quick"), (1, ["FAILED: check layers", PASSED]))

    def test_a_run_of_chosen_tests_continues(self):
        self.assertEqual(self.run_script("-R one", "one", "two"), (1, ["FAILED: test ci -R one: a.bad_test", PASSED]))

    def test_an_interrupted_run_stops_and_names_its_stage(self):
        self.write("scripts/check-layers", "#!/bin/sh\nkill -TERM $PPID")
        code, result = self.run_script("nothing")
        self.assertNotEqual(code, 0)
        self.assertEqual((result, self.ctest_presets()), (["INTERRUPTED: check layers"], []))


unittest.main()
