#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs `coppice init` and `coppice join` under the real systemd, in qemu.

init_trial.py PACKAGES, the folder with the output of scripts/package. Needs root, debootstrap and qemu.
"""

import pathlib
import sys
import tempfile

from clean_root import Clean
from virtual_machine import Machine


def try_init(folder, packages):
    clean = Clean(folder / "init", "bookworm")
    clean.install(next(packages.glob("coppice_*.deb")), "iproute2")
    Machine(clean, "init_guest.py").boot("init and join work with systemd.")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="coppice-init-") as name:
        try_init(pathlib.Path(name), pathlib.Path(sys.argv[1]))
