#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the scripts that select tests and that detect tests which never run, in a small project."""

import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(small NONE)
include({ROOT}/cmake/TestRegistry.cmake)
enable_testing()
foreach(target coppice core_tests)
  add_custom_target(${{target}})
endforeach()
coppice_add_test(unit.lease_test FILES tests/core/lease_test.cpp NEEDS core_tests COMMAND true)
coppice_add_test(unit.retry_test FILES tests/core/retry_test.cpp NEEDS core_tests COMMAND true)
coppice_add_test(unit.wire_test FILES tests/core_net/wire_test.cpp COMMAND true)
coppice_add_test(process.kill_trial FILES tests/process/kill_trial.py COMMAND true)
"""


class Project(unittest.TestCase):
    """Tests the scripts that choose and account for tests, on a small CMake project."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("core/lease.cpp", "core/clock.cpp", "scripts/soak", "tests/core/lease_test.cpp",
                     "tests/core/retry_test.cpp", "tests/core_net/wire_test.cpp", "tests/process/kill_trial.py"):
            self.write(name)
        self.write("tests/support/audited", '#!/bin/sh\n"$@"').chmod(0o755)
        self.configure()

    def write(self, name, text=""):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def run_here(self, *words):
        return subprocess.run(words, cwd=self.folder, capture_output=True, text=True, timeout=60)

    def configure(self, more=""):
        self.write("CMakeLists.txt", PROJECT + more)
        self.run_here("cmake", "-GNinja", "-B", "build/ci").check_returncode()

    def choose(self, *words):
        done = self.run_here(ROOT / "scripts/testing/choose.py", "--preset=ci", *words)
        return done.stdout.replace("\\", "") if done.returncode == 0 else done.stderr

    def tests_not_run(self, labels="unit|process"):
        self.run_here("ctest", "--test-dir", "build/ci", "-L", labels, "--output-junit", "ran.xml")
        done = self.run_here(ROOT / "scripts/testing/all_ran.py", "ci")
        self.assertEqual(done.returncode, 1 if done.stderr else 0)
        return done.stderr.replace("ran nowhere: ", "").split()

    def test_a_folder_is_that_of_the_sources_or_of_the_tests(self):
        for word in "core", "core/", "./core", "tests/core", f"{self.folder}/core", "core/clock.cpp":
            self.assertEqual(self.choose(word), "^(unit.lease_test|unit.retry_test)$ core_tests\n")

    def test_a_suite_has_many_names(self):
        for word in "lease", "lease_test", "unit.lease_test", "core/lease.cpp", "tests/core/lease_test.cpp":
            self.assertEqual(self.choose(word), "^(unit.lease_test)$ core_tests\n")

    def test_labels_narrow_the_choice(self):
        self.assertEqual(self.choose("wire", "process"), "^(process.kill_trial|unit.wire_test)$ coppice\n")
        self.assertEqual(self.choose("--label=process", "tests"), "^(process.kill_trial)$ coppice\n")
        self.assertIn("'process' has no tests with the labels unit", self.choose("--label=unit", "wire", "process"))

    def test_a_word_without_tests_is_refused(self):
        self.assertIn("did you mean lease_test?", self.choose("retry", "leese_test"))
        for word in "", "scripts", "CMakeLists.txt", ".*":
            self.assertIn("no suite and no folder", self.choose(word))

    def test_an_unregistered_trial_does_not_select_its_neighbours(self):
        self.assertIn("register it", self.choose(self.write("tests/process/new_trial.py")))

    def test_a_label_that_no_build_runs_is_found(self):
        self.assertEqual(self.tests_not_run(), [])
        self.assertEqual(self.tests_not_run("unit"), ["process.kill_trial", "tests/process/kill_trial.py"])

    def test_tests_without_a_label_and_disabled_ones_are_found(self):
        self.configure("add_test(NAME bare COMMAND true)\nset_tests_properties(unit.wire_test PROPERTIES DISABLED ON)")
        self.assertEqual(self.tests_not_run(), ["bare", "unit.wire_test", "tests/core_net/wire_test.cpp"])

    def test_fuzzers_and_benchmarks_need_not_run(self):
        self.write("tests/fuzz/json_fuzzer.cpp")
        self.configure("coppice_add_test(fuzz.json FILES tests/fuzz/json_fuzzer.cpp COMMAND true)")
        self.assertEqual(self.tests_not_run(), [])

    def test_a_file_that_nothing_runs_is_found(self):
        for name in "tests/new/page_test.mjs", "tests/process/long_trial.py", "tests/process/longer_trial.py":
            self.write(name)
        self.write("scripts/soak", "run=(tests/process/longer_trial.py)")
        self.assertEqual(self.tests_not_run(), ["tests/new/page_test.mjs", "tests/process/long_trial.py"])


class Audited(unittest.TestCase):
    """Tests the wrapper tests/support/audited."""

    def run_audited(self, script):
        return subprocess.run([ROOT / "tests/support/audited", "sh", "-c", script], capture_output=True, text=True)

    def test_the_exit_code_is_kept(self):
        for code in 0, 3, 77:
            self.assertEqual(self.run_audited(f"[ $COPPICE_AUDIT = 1 ] && exit {code}").returncode, code)

    def test_a_violation_fails_a_trial_that_has_passed(self):
        done = self.run_audited('echo "a bug" >>"$COPPICE_VIOLATIONS"')
        self.assertEqual((done.returncode, done.stderr.split()), (1, ["1", "a", "bug"]))


unittest.main()
