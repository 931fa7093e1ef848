#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Builds programs with the C++ SDK from our sources."""

import pathlib
import subprocess
import tempfile

from clean_root import ROOT


def build_from_sources(folder):
    """Builds projects that contain our sources, or fetch them."""
    for how in "inside", "fetched":
        at = folder / how
        for command in [["cmake", "-S", ROOT / "examples/own-node" / how, "-B", at, "-G", "Ninja",
                         "-DCMAKE_BUILD_TYPE=Release",
                         "-DCMAKE_CXX_FLAGS_RELEASE=-O2 -g1", f"-DCOPPICE_REPOSITORY={ROOT}"],
                        ["cmake", "--build", at, "--target", "own-node"]]:
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise RuntimeError(f"{how}: {done.stdout[-2000:]}{done.stderr[-2000:]}")
        printed = subprocess.run([at / "own-node", "--version"], capture_output=True, text=True, check=True).stdout
        assert "coppice" in printed, printed
        print(f"a program was built with the sources {how}", flush=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="coppice-sources-") as name:
        build_from_sources(pathlib.Path(name))
