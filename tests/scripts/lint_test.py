#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Plants findings in a small repository, and expects the linter to name each of them and nothing else."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
MODULES = ROOT / "build/browser/node_modules"
HALF = "inline double half_{0}(int x) {{ return 1.0 * (x / 2); }}\n".format  # bugprone-integer-division
# Lines that pad a C++ file and have no findings.
FILLER = "".join(f"int filler_{i}();\n" for i in range(20))
UNQUOTED = "#!/bin/sh\nls $1\n"
BASE_FILES = {
    ".gitignore": "/build/\n",
    "CMakePresets.json": '{"version": 6, "configurePresets": [{"name": "dev", "generator": "Ninja"}]}',
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
        project(x CXX)
        set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
        file(GLOB sources a/*.cpp b/*.cpp tests/*.cpp)
        add_library(x ${sources})
        target_include_directories(x PRIVATE .)
        add_custom_target(coppice_proto_headers)
        """,
    "a/inner.hpp": "#pragma once\n",
    "a/outer.hpp": '#pragma once\n#include "a/inner.hpp"\n',
    "a/old.hpp": "#pragma once\n" + HALF("old"),
    "a/user.cpp": '#include "a/outer.hpp"\n',
    "a/edited.cpp": FILLER,
    "a/moved.cpp": '#include "a/old.hpp"\n' + FILLER.replace("filler", "other") + HALF("moved"),
    "old.py": "import os\n",
}


class LintTest(unittest.TestCase):
    """Runs the lint script on a small git repository."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "project"
        self.write(BASE_FILES)
        (self.root / "build/browser").mkdir(parents=True)
        (self.root / "build/browser/node_modules").symlink_to(MODULES)
        (self.root / "tests/browser").mkdir(parents=True)
        for name in ".clang-tidy", "tests/browser/eslint.config.mjs":
            shutil.copy(ROOT / name, self.root / name)
        self.git("init")
        self.commit("2001-01-01")
        self.git("tag", "base")

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            with open(self.root / name, "a") as file:
                file.write(text)

    def git(self, *words, **environment):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.root,
                       env={**os.environ, **environment}, check=True, capture_output=True)

    def commit(self, day):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", day, GIT_COMMITTER_DATE=day + "T00:00:00Z")

    def push(self):
        """Makes the repository look like a fresh clone of its present commit."""
        self.git("update-ref", "refs/remotes/origin/HEAD", "HEAD")

    def expect(self, *places, options=()):
        """Checks that the findings are in exactly these files, and returns the output."""
        command = [sys.executable, ROOT / "scripts/linting/main.py", "--base=base", *options]
        done = subprocess.run(command, cwd=self.root, env={**os.environ, "XDG_CACHE_HOME": str(self.folder)},
                              capture_output=True, text=True)
        printed = done.stdout + done.stderr
        found = set(re.findall(r"^(?:/\S+/project/)?([\w./]+)(?:[:(]\d|$)", printed, re.MULTILINE))
        self.assertEqual(found, set(places), printed)
        self.assertEqual(done.returncode, 1 if places else 0, printed)
        return printed

    def test_all_new_cpp_is_checked(self):
        self.write({"a/early.cpp": HALF("early")})
        self.commit("2002-01-01")
        self.commit("2003-01-01")
        self.git("update-ref", "refs/remotes/origin/HEAD", "base")
        (self.root / "b").mkdir()
        for name in "edited.cpp", "moved.cpp", "old.hpp":
            (self.root / "a" / name).rename(self.root / "b" / name)
        moved = self.root / "b/moved.cpp"
        moved.write_text("// A comment.\n" + moved.read_text().replace("a/old", "b/old"))
        self.write({
            "a/inner.hpp": HALF("inner"),
            "b/edited.cpp": HALF("edited"),
            "a/untracked.cpp": '#include "b/old.hpp"\n' + HALF("untracked"),
            "not_built/x.cpp": HALF("not_built") + "int main() {}\n",
            "not_built/y.cpp": "\nint main() {}\n",
            "tests/x_test.cpp": HALF("test"),
        })
        printed = self.expect("a/early.cpp", "a/inner.hpp", "b/edited.cpp", "a/untracked.cpp", "not_built/x.cpp",
                              "tests/x_test.cpp")
        self.assertIn("b/edited.cpp:21:", printed)

    def test_files_of_the_upstream_branch_are_checked_only_on_request(self):
        self.write({"a/early.cpp": HALF("early"), "early": UNQUOTED})
        self.commit("2002-01-01")
        self.push()
        self.write({"a/late.cpp": HALF("late")})
        self.commit("2002-01-01")
        self.expect("a/late.cpp")
        self.expect("a/early.cpp", "a/late.cpp", "early", options=["--full"])

    def test_git_tells_which_commits_are_checked(self):
        self.write({"early": UNQUOTED})
        self.commit("2002-01-01")
        self.write({"late": UNQUOTED})
        self.commit("2003-01-01")
        self.expect("late")  # There is no upstream branch.
        self.git("update-ref", "refs/remotes/origin/HEAD", "base")
        self.expect("early", "late")
        self.expect(options=["HEAD"])
        self.push()
        self.expect("late")

    def test_a_new_layout_does_not_make_old_code_new(self):
        header = self.root / "a/old.hpp"
        header.write_text(header.read_text().replace("{ ", "{\n  "))
        self.expect()

    def test_types_are_still_checked_after_a_file_has_passed(self):
        self.write({"one.py": "def f() -> None:\n    pass\n", "caller.py": "import one\none.f()\n"})
        self.commit("2002-01-01")
        self.push()
        (self.root / "one.py").write_text("def f(x) -> None:\n    pass\n")
        self.expect("one.py", "caller.py")

    def test_a_missing_include_is_found_on_request(self):
        self.write({"a/x.cpp": '#include "a/old.hpp"\n', "a/y.cpp": "double y = half_old(1);\n"})
        self.expect("a/y.cpp", options=["--alone"])

    def test_a_result_lasts_while_its_inputs_stay(self):
        same_name = "static int f() { return 1; }\n"
        self.write({"a/x.cpp": '#include "a/outer.hpp"\n' + same_name, "a/y.cpp": same_name})
        self.assertIn("2 units, 0 of them cached", self.expect())
        self.assertIn("2 units, 2 of them cached", self.expect())
        self.write({"a/inner.hpp": HALF("inner")})
        for _ in range(2):
            self.assertIn("2 units, 1 of them cached", self.expect("a/inner.hpp"))

    def test_other_languages_are_checked(self):
        self.write({
            "old.py": "print(1)\n",
            "quotes": UNQUOTED,
            "untyped": "#!/usr/bin/env python3\ndef f(x):\n    return x\n",
            "untyped.js": "export const f = (x) => x;\n",
            "typed.js": "/** @param {number} x */\nexport const f = (x) => x;\n",
            "tests/untyped.py": "def f(x):\n    return x\n",
            "tests/untyped.js": "export const f = (x) => x;\n",
            "tests/unused.py": "import os\n",
            "tests/unused.mjs": "const x = 1;\n",
        })
        self.expect("quotes", "untyped", "untyped.js", "tests/unused.py", "tests/unused.mjs")

    def test_new_lines_of_an_old_file_are_checked(self):
        self.write({"old.py": "import sys\n"})
        self.assertNotIn("old.py:1:", self.expect("old.py"))


if __name__ == "__main__":
    if not MODULES.exists():
        print("SKIPPED: scripts/browser-modules has not run")
        sys.exit(77)
    unittest.main()
