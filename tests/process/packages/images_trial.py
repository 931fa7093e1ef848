#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Boots Debian 12 in qemu with the package, Apptainer and a registry, and runs images_guest.py there.

PACKAGES is the folder with the output of scripts/package. Needs root, debootstrap, qemu and micromamba.
"""

import pathlib
import subprocess
import sys
import tempfile

from clean_root import Clean
from virtual_machine import Machine


def main():
    with tempfile.TemporaryDirectory(prefix="coppice-images-") as name:
        clean = Clean(pathlib.Path(name) / "root", "bookworm")
        clean.install(next(pathlib.Path(sys.argv[1]).glob("coppice_*.deb")), "docker-registry", "apache2-utils",
                      "busybox-static", "libcurl4", "procps", "ca-certificates", "openssl")
        subprocess.run(["micromamba", "create", "-yq", "-p", clean.folder / "opt/apptainer", "--relocate-prefix",
                        "/opt/apptainer", "-c", "conda-forge", "apptainer"], check=True)
        Machine(clean, "images_guest.py").boot("images work as they should")


if __name__ == "__main__":
    main()
