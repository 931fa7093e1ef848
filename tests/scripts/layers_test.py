#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs scripts/check-layers on small trees."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def faults(path, text):
    """Returns what the script prints for a tree with one more source file."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name in "scripts/check-layers", "storage/old_formats.hpp", path:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            if name != path:
                shutil.copy(ROOT / name, root / name)
        (root / path).write_text(text + "\n")
        subprocess.run(["git", "init", "-q"], cwd=root, check=True)
        done = subprocess.run([root / "scripts/check-layers"], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (1 if done.stdout else 0, ""), done
    return done.stdout


class LayersTest(unittest.TestCase):
    OLD = ['#include "storage/old_formats.hpp"', "return x >= lasting_changes_format;", "x = first_tables_format;"]

    def test_a_layer_includes_only_earlier_ones(self):
        self.assertEqual(faults("actors/a.cpp", '#include "runtime/error.hpp"'), "")
        self.assertIn("comes later", faults("runtime/a.cpp", '#include "actors/atoms.hpp"'))

    def test_a_workers_blocking_work_knows_no_actors(self):
        self.assertIn("must not use CAF", faults("worker/folders/a.cpp", "#include <caf/actor.hpp>"))
        self.assertIn("comes later", faults("worker/folders/a.cpp", '#include "actors/atoms.hpp"'))

    def test_storage_and_tests_may_use_old_formats(self):
        for path in "storage/rows/a.cpp", "tests/planning/a_test.cpp":
            self.assertEqual(faults(path, "\n".join(self.OLD)), "")

    def test_other_layers_may_not(self):
        for path in "actors/group/a.cpp", "planning/a.hpp", "apps/cli/a.cpp":
            for line in self.OLD:
                self.assertIn(f"{path}:1: only storage/ may use", faults(path, line))

    def test_only_one_folder_parses_numbers(self):
        lines = ["std::from_chars(a, b, x);", "std::strtoull(a, nullptr, 10);", "strtod(a, &b);", "std::stoi(a);",
                 "std::atoi(a);"]
        self.assertEqual(faults("gateway/a.cpp", "\n".join(lines)).count("use runtime/text/strings.hpp"), len(lines))
        for path in "runtime/text/a.cpp", "apps/reporter/a.cpp", "tests/a_test.cpp":
            self.assertEqual(faults(path, "\n".join(lines)), "")
        self.assertEqual(faults("runtime/a.cpp", '#include "runtime/text/strings.hpp"\nstore(x); stop(x);'), "")

    def test_served_formats_are_for_all(self):
        self.assertEqual(faults("actors/a.cpp", "f(oldest_served_format, tables_format, parse_events_format);"), "")


if __name__ == "__main__":
    unittest.main()
