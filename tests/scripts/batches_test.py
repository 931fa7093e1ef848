#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks what an edit compiles again, in a small project."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(small CXX)
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
include({ROOT}/cmake/Batches.cmake)
include({ROOT}/cmake/TestSuites.cmake)
set(COPPICE_MAX_ALONE 2)
coppice_add_batch(core/a core/b)
include_directories(.)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS core/*.cpp)
add_library(core ${{sources}})
coppice_batch_sources(core)
file(GLOB_RECURSE suites CONFIGURE_DEPENDS tests/*.cpp)
coppice_suite_sources(sources checks ${{suites}})
add_library(checks ${{sources}})
set_target_properties(checks PROPERTIES UNITY_BUILD OFF)
"""


class Batches(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        self.edit("core/a/one", "core/b/deep/two", "core/b/three", "core/c/four", "core/five",
                  "tests/core/a/one_test", "tests/core/b/two_test", "tests/core/five_test")
        self.assertEqual(self.build(), {"unity_core_a_cxx", "unity_core_cxx", "checks_core_a", "checks_core"})

    def edit(self, *names):
        for name in names:
            path = self.folder / f"{name}.cpp"
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("a") as file:
                file.write("void f();\n")

    def build(self):
        """Returns the names of the files that were compiled."""
        done = subprocess.run("cmake -GNinja -B build && cmake --build build", shell=True, cwd=self.folder,
                              capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done)
        return set(re.findall(r"Building CXX object \S*/(\w+)\.", done.stdout))

    def test_an_edited_file_compiles_alone(self):
        self.edit("core/a/one", "tests/core/a/one_test")
        self.assertEqual(self.build(), {"one", "unity_core_a_cxx", "checks_one_test", "checks_core_a"})
        self.edit("core/a/one", "tests/core/a/one_test")
        self.assertEqual(self.build(), {"one", "checks_one_test"})

    def test_a_new_file_changes_only_its_own_batch(self):
        self.edit("core/a/early", "tests/core/a/early_test")
        self.assertEqual(self.build(), {"early", "checks_early_test"})
        shutil.rmtree(self.folder / "build/batched")
        self.assertEqual(self.build(), {"unity_core_a_cxx", "checks_core_a"})

    def test_many_edited_files_stay_in_their_batches(self):
        self.edit("core/a/one", "core/b/three", "core/five")
        self.assertEqual(self.build(), {"unity_core_a_cxx", "unity_core_cxx"})
        self.assertEqual(self.build(), set())


unittest.main()
