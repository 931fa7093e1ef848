#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks what a release says about itself, and how it was compiled.

version_test.py BINARY BUILD_FOLDER
"""

import os
import pathlib
import platform
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FORMATS = ROOT / "tests/process/formats"
VERSION = (ROOT / "VERSION").read_text().strip()
# A formatter may have wrapped the comment between the two words.
MARK = re.compile(r"\bFor\s[\s/#*]*(\d+\.\d+)")
SOURCES = {"", ".c", ".cpp", ".h", ".hpp", ".js", ".mjs", ".proto", ".py"}
BINARY, BUILD = sys.argv[1:]


def output(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def parse(version):
    return tuple(map(int, version.split(".")))


def releases():
    """Returns each minor version and its newest format, oldest first."""
    return [x.split() for x in (FORMATS / "versions.txt").read_text().splitlines() if not x.startswith("#")]


def outdated_marks(root, previous):
    """Returns the places in the source below root that are marked for a release before previous."""
    found = []
    for folder, folders, names in os.walk(root):
        folders[:] = [x for x in folders if not x.startswith(".") and pathlib.Path(folder, x) != root / "build"]
        for path in (pathlib.Path(folder, x) for x in names):
            if path.suffix in SOURCES and path.is_file():
                text = path.read_text(errors="replace")
                for mark in MARK.finditer(text):
                    if parse(mark[1]) < parse(previous):
                        line = text.count("\n", 0, mark.start()) + 1
                        found.append(f"{path.relative_to(root)}:{line}")
    return sorted(found)


class VersionTest(unittest.TestCase):
    """Tests that the program's version and the format versions agree with VERSION."""

    def test_the_program_has_the_version(self):
        self.assertEqual(output(BINARY, "--version"), f"coppice {VERSION}\n")

    def test_the_python_package_sends_the_minor_version(self):
        source = (ROOT / "sdk/python/coppice/_gateways.py").read_text()
        self.assertEqual(re.findall(r'USER_AGENT = "coppice-python/(.*)"', source), [VERSION.rpartition(".")[0]])

    def test_a_new_format_has_a_new_minor_version(self):
        rows = releases()
        versions = [parse(version) for version, _ in rows]
        self.assertEqual(versions, sorted(set(versions)))
        # formats_test makes sure that the newest format has a folder.
        newest = max((x.name for x in FORMATS.iterdir() if x.name.isdigit()), key=int)
        self.assertEqual(rows[-1], [VERSION.rpartition(".")[0], newest], "see tests/process/formats/README.md")

    def test_no_code_is_left_for_a_release_before_the_previous_one(self):
        previous, _ = releases()[-2]
        self.assertEqual(outdated_marks(ROOT, previous), [], f"upgrades roll only from {previous}: remove this code")

    def test_outdated_marks_are_found(self):
        sources = {"a.cpp": "int x;\n// For {}.\n", "b/c.py": "x = 1  # For {}: it sends none.\n",
                   "d.hpp": "/// Stays, too. For\n/// {}.\n", "e.js": "// For {}, whose\n", "f.proto": "// For {}.\n",
                   "build/copy.cpp": "// For {}.\n", "reader.cpp": "// Checkpoints of {} have none.\n"}
        with tempfile.TemporaryDirectory() as name:
            root = pathlib.Path(name)
            for path, text in sources.items():
                (root / path).parent.mkdir(exist_ok=True)
                (root / path).write_text(text.format("0.9"))
            self.assertEqual(outdated_marks(root, "0.9"), [])
            self.assertEqual(outdated_marks(root, "0.10"), ["a.cpp:2", "b/c.py:1", "d.hpp:1", "e.js:1", "f.proto:1"])

    def test_the_sdk_serves_projects_that_ask_for_an_earlier_version(self):
        for wanted, is_found in ("0.1", True), ("0.1.0", True), (VERSION, True), ("0.999", False):
            with self.subTest(wanted), tempfile.TemporaryDirectory() as name:
                folder = pathlib.Path(name)
                (folder / "coppice-config.cmake").touch()
                (folder / "coppice-config-version.cmake").symlink_to(f"{BUILD}/packaging/coppice-config-version.cmake")
                (folder / "find.cmake").write_text(f"find_package(coppice {wanted} REQUIRED PATHS {folder})")
                done = subprocess.run(["cmake", "-P", folder / "find.cmake"], capture_output=True, text=True)
                self.assertEqual(done.returncode == 0, is_found, done.stderr)

    def test_the_program_is_hardened(self):
        self.assertRegex(output("readelf", "--dynamic", BINARY), r"FLAGS_1.* NOW PIE")
        self.assertIn("GNU_RELRO", output("readelf", "--segments", BINARY))
        # The statically linked libraries are hardened anyway, so check our own code.
        calls = output("nm", "--undefined-only", f"{BUILD}/apps/libcoppice_apps.a")
        self.assertIn("__stack_chk_fail", calls)
        self.assertRegex(calls, r"printf_chk")

    def test_the_program_finds_the_libraries_of_its_compiler(self):
        dynamic = output("readelf", "--dynamic", BINARY)
        self.assertNotIn("RUNPATH", dynamic)
        # An empty or relative entry would load libraries from the folder of a task.
        self.assertNotRegex(dynamic, r"rpath: (\[|.*:)[^/]")
        loader = re.search(r"interpreter: (.*)]", output("readelf", "--segments", BINARY))[1]
        loaded = re.search(r"libstdc\+\+\S* => (\S+)", output(loader, "--inhibit-cache", "--list", BINARY))[1]
        self.assertTrue(os.path.samefile(loaded, output("g++", "-print-file-name=libstdc++.so").strip()), loaded)

    def test_timed_waits_do_not_depend_on_the_date(self):
        calls = output("nm", "--dynamic", "--undefined-only", BINARY)
        self.assertIn("pthread_cond_clockwait", calls)
        self.assertNotIn("pthread_mutex_timedlock", calls)

    def test_openssl_is_loaded_by_its_first_call(self):
        with tempfile.TemporaryDirectory() as name:
            pathlib.Path(name, "libssl.so.3").touch()
            broken = {"env": {**os.environ, "LD_LIBRARY_PATH": name}, "capture_output": True, "text": True}
            version = subprocess.run([BINARY, "--version"], **broken)
            node = subprocess.run([BINARY, "node", "--help"], **broken)
        self.assertEqual(version.returncode, 0 if platform.machine() == "x86_64" else 127)
        self.assertEqual(node.returncode, 127)
        self.assertRegex(node.stderr, r"\A.*libssl.so.3.*\n\Z")

    def test_other_libraries_cannot_bind_to_the_stubs_of_openssl(self):
        self.assertNotIn(" SSL_new", output("nm", "--dynamic", "--defined-only", BINARY))


unittest.main(argv=sys.argv[:1])
