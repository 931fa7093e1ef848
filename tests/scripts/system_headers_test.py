#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that a system header with an old date rebuilds the precompiled header, in a small project."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = f"""
cmake_minimum_required(VERSION 4.4)
project(small CXX)
include({ROOT}/cmake/SystemHeaders.cmake)
add_library(headers OBJECT empty.cpp)
target_precompile_headers(headers PRIVATE <library.h>)
coppice_watch_system_headers(headers)
add_executable(program main.cpp)
target_precompile_headers(program REUSE_FROM headers)
"""
FILES = {"CMakeLists.txt": PROJECT, "empty.cpp": "", "main.cpp": "int main() { return version; }"}


class SystemHeaders(unittest.TestCase):
    """Tests that a build notices upgraded system headers."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "include").mkdir()
        for name, text in FILES.items():
            (self.folder / name).write_text(text)

    def run_here(self, *words):
        environment = {**os.environ, "CPLUS_INCLUDE_PATH": str(self.folder / "include")}
        return subprocess.run(words, cwd=self.folder, env=environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60)

    def install_header(self, version):
        """Writes the header with a modification time in the past, as apt does."""
        header = self.folder / "include/library.h"
        header.write_text(f"const int version = {version};\n")
        os.utime(header, (version * 86_400, version * 86_400))

    def build(self):
        done = self.run_here("cmake", "--build", "build")
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def check_upgrade(self, compiler):
        self.install_header(1)
        self.run_here("cmake", "-GNinja", "-B", "build", f"-DCMAKE_CXX_COMPILER={compiler}").check_returncode()
        self.build()
        self.assertNotIn("Building", self.build())
        self.install_header(2)
        self.assertIn("cmake_pch", self.build())
        self.assertEqual(self.run_here("build/program").returncode, 2)

    def test_clang(self):
        self.check_upgrade("clang++-22")

    def test_gcc(self):
        self.check_upgrade("g++")


unittest.main()
