#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks which loops scripts/check-loops refuses."""

import pathlib
import re
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "scripts/check-loops"
REFUSED = [
    'for (auto x : f(has("in") || has("at"))) g();',
    'for (auto [a, b] : {std::pair{"start", has("in") && has("at")}}) g();',
    "for (auto n = 1'000; auto&& x : f(n, a() or b(), ')')) g();",
    "for (auto x : f([&](auto&& y) { return y; }, a() || b())) g();",
    "for (auto x : f(xs[0], a() || b())) g();",
    "for (auto x : f([] { for (auto y : h(a() || b())) g(); })) g();",
]
ALLOWED = [
    "for (auto&& x : std::move(xs)) g(a || b);",
    "for (int i = 0; i < (a ? 1 : 2) && b; ++i) g();",
    "for (auto both = a ? b : c() && d(); auto x : f(both)) g();",
    "for (auto x : xs | filter([&](auto&& y) -> bool { return a(y) || b(y); })) g();",
    'for (auto x : {"a || b", R"(" && ")"} /* or c */) g(); // for (x : a || b)',
    "for (auto x : a ? f() : h()) g();",
]


class Loops(unittest.TestCase):
    def refused_among(self, lines):
        with tempfile.NamedTemporaryFile("w") as file:
            print("/* Two\nlines. */", *lines, sep="\n", file=file, flush=True)
            done = subprocess.run([SCRIPT, file.name], capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (1 if done.stdout else 0, ""))
        return [lines[int(x) - 3] for x in re.findall(r":(\d+): GCC", done.stdout)]

    def test_an_operand_that_may_be_skipped_is_refused(self):
        self.assertEqual(self.refused_among(ALLOWED + REFUSED), REFUSED)

    def test_other_loops_pass(self):
        self.assertEqual(self.refused_among(ALLOWED), [])


unittest.main()
