#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Boots Debian 12 in qemu with the package installed, and runs two scripts there, under the real systemd.

PACKAGES is the folder with the output of scripts/package. Needs root, debootstrap and qemu. The guest has no network.
"""

import pathlib
import sys
import tempfile

from clean_root import Clean
from virtual_machine import Machine


def main():
    with tempfile.TemporaryDirectory(prefix="coppice-systemd-") as name:
        clean = Clean(pathlib.Path(name) / "root", "bookworm")
        clean.install(next(pathlib.Path(sys.argv[1]).glob("coppice_*.deb")), "nodejs", "default-jre-headless")
        Machine(clean, "systemd_guest.py").boot("control groups work as they should")
        Machine(clean, "members_guest.py").boot("members run under their own uids")


if __name__ == "__main__":
    main()
