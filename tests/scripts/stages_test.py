#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks how scripts/test and .ci/run continue after a failed stage, and report it."""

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
echo "$call" >>"$CALLS"
echo "output of $call"
! echo "$call" | grep -qE -e "$FAIL"
"""
STUBS = ["scripts/install/dependencies", "scripts/browser-modules", "scripts/install/prometheus",
         "scripts/check-format", "scripts/check-layers", "scripts/check-loops", "scripts/lint",
         "scripts/testing/build", "scripts/testing/all_ran.py", "tests/proto/check_released.py", "suite"]
PASSED = "100% tests passed out of {}".format
HALF_PASSED = "50% tests passed, 1 tests failed out of 2"


class Stages(unittest.TestCase):
    """Runs the scripts with the real CTest, and with stubs for the checks, the builds and the tests."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "scripts/testing", self.folder / "scripts/testing")
        for name in ".ci/run", "scripts/test", "scripts/base-commit", "CMakePresets.json":
            self.write(name, (ROOT / name).read_text())
        for name in STUBS:
            self.write(name, STUB)
        self.write("scripts/debian-release", "#!/bin/sh\necho 12")
        self.register({"unit.a": "tests/runtime/a\t\t", "process.b": "tests/process/b\t\t"})
        self.write(".gitignore", "/build\n/calls\n__pycache__\n")
        self.git("init")
        self.commit("config/parser.cpp", '#include "runtime/text.hpp"\n')
        self.git("update-ref", "refs/remotes/origin/HEAD", "HEAD")
        self.base = self.git("rev-parse", "HEAD")
        self.commit("runtime/lease.cpp")

    def register(self, tests):
        for preset in "test", "ci":
            self.write(f"build/{preset}/tests.tsv", "".join(f"{x}\t{rest}\n" for x, rest in tests.items()))
            self.write(f"build/{preset}/CTestTestfile.cmake", "".join(
                f"add_test({x} {self.folder}/suite {preset} {x})\n"
                f"set_tests_properties({x} PROPERTIES LABELS {x.split('.')[0]})\n" for x in tests))

    def git(self, *words):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words],
                              cwd=self.folder, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self, name, text=""):
        self.write(name, text)
        self.git("add", "--all")
        self.git("commit", "--message", name)

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def run_script(self, failing, *command):
        """Returns the exit code, and the lines below the heading of the result."""
        environment = {**os.environ, "FAIL": failing, "CALLS": str(self.folder / "calls")}
        done = subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, errors="replace",
                              timeout=120)
        self.output = done.stdout
        self.repeated = done.stdout.partition("== output of the failures")[2]
        return done.returncode, done.stdout.partition("== result")[2].splitlines()[1:]

    def calls(self, *programs):
        return sorted(x for x in (self.folder / "calls").read_text().splitlines() if x.startswith(programs))

    def test_one_build_runs_each_test_once(self):
        self.assertEqual(self.run_script("nothing", "scripts/test"), (0, [PASSED(2)]))
        self.assertEqual([x.split()[1] for x in self.calls("build")], ["test"])
        self.assertEqual(self.calls("suite", "lint", "check"), ["suite test process.b", "suite test unit.a"])

    def test_ci_adds_checks_and_sanitizers(self):
        self.assertEqual(self.run_script("nothing", ".ci/run"), (0, [PASSED(2), PASSED(1)]))
        self.assertEqual(self.calls("suite ci", "lint", "check"), [
            "check-format ", "check-layers ", "check-loops ", "check_released.py ", f"lint {self.base}",
            "suite ci unit.a"])

    def test_ci_adds_only_the_tests_that_cover_a_change(self):
        self.register({"unit.a": "tests/runtime/a\t\t", "unit.c": "tests/config/c\t\t",
                       "fuzz.f": "tests/fuzz/f\t\tconfig/parser.cpp", "bench.g": "bench/g\t\t"})
        for changed, added in {
            "docs/page.md": [],
            "config/parser.cpp": ["ci unit.c", "test fuzz.f"],
            "runtime/text.hpp": ["ci unit.a", "test fuzz.f"],
            "bench/support/load.py": ["test bench.g"],
            "cmake/Rules.cmake": ["ci unit.a", "ci unit.c", "test bench.g", "test fuzz.f"],
        }.items():
            self.write("calls", "")
            self.commit(changed, '#include "runtime/text.hpp"\n// More.\n')
            self.assertEqual(self.run_script("nothing", ".ci/run", "HEAD~")[0], 0, self.output)
            self.assertEqual(self.calls("suite"), [f"suite {x}" for x in (*added, "test unit.a", "test unit.c")])

    def test_a_base_that_is_no_commit_is_refused(self):
        self.assertEqual(self.run_script("nothing", ".ci/run", "mian"), (2, []))

    def test_all_failures_are_repeated_and_named_before_the_counts(self):
        self.assertEqual(self.run_script("^check-format|process.b|^lint|^all_ran", ".ci/run"), (1, [
            "FAILED: check format", "FAILED: tests in build/test: process.b", "FAILED: check that every test ran",
            "FAILED: scripts/test", "FAILED: lint", HALF_PASSED, PASSED(1)]))
        for call in "check-format", "suite test process.b", "lint":
            self.assertIn(f"output of {call}", self.repeated)
        self.assertNotIn("unit.a", self.repeated)

    def test_any_single_failure_fails_ci(self):
        for failing in "^lint", "^build ci", "^suite ci", "^suite test":
            self.assertEqual(self.run_script(failing, ".ci/run")[0], 1, failing)

    def test_only_the_tests_of_a_failed_build_are_left_out(self):
        self.assertEqual(self.run_script("^build test", ".ci/run"), (1, [
            "FAILED: compile in build/test", "NOT RUN: the tests in build/test", "FAILED: scripts/test", PASSED(1)]))

    def test_a_long_output_keeps_both_ends(self):
        self.write("suite", "#!/bin/sh\necho first; seq 100000; printf 'last \\377\\033\\n'; exit 1")
        self.run_script("nothing", "scripts/test", "--quick")
        self.assertRegex(self.repeated, r"(?s)\nfirst\n.*lines left out.*\n100000\nlast")
        self.assertLess(self.repeated.count("\n"), 250)

    def test_the_last_lines_name_the_cause_of_each_failed_test(self):
        self.write("suite", "#!/bin/sh\nseq 500; echo TimeoutError: in $2; seq 500; exit 1")
        self.run_script("nothing", "scripts/test")
        for name in "unit.a", "process.b":
            self.assertIn(f"{name}: TimeoutError: in {name}", self.output.splitlines()[-10:])

    def test_a_skip_is_listed_wherever_it_is_printed(self):
        self.write("suite", "#!/bin/sh\nseq 10000; echo 'SKIPPED: no GPU'; echo test_x ... skipped no S3")
        self.assertEqual(self.run_script("nothing", "scripts/test", "b"), (0, [PASSED(1)]))
        self.assertIn("\nprocess.b: no GPU\nprocess.b: no S3\n", self.output)

    def test_a_missing_program_is_a_failure(self):
        (self.folder / "suite").unlink()
        self.assertEqual(self.run_script("nothing", "scripts/test", "a")[1][0], "FAILED: tests in build/test: unit.a")

    def test_an_interrupted_run_stops_and_names_its_stage(self):
        self.write("scripts/check-layers", "#!/bin/sh\nkill -TERM $PPID")
        code, result = self.run_script("nothing", ".ci/run")
        self.assertNotEqual(code, 0)
        self.assertEqual((result, self.calls("suite")), (["INTERRUPTED: check layers"], []))


unittest.main()
