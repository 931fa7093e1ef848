#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""On a system that cannot build Coppice, each script must print advice before it does anything else."""

import os
import pathlib
import shutil
import subprocess
import tempfile

with tempfile.TemporaryDirectory(prefix="coppice-release-") as name:
    scripts = shutil.copytree(pathlib.Path(__file__).resolve().parents[2] / "scripts", f"{name}/scripts")
    release = pathlib.Path(name, "os-release")
    release.write_text('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\nPRETTY_NAME="Ubuntu 24.04 LTS"\n')
    release.with_name("debian_version").write_text("trixie/sid\n")
    for script, *words in ["demo"], ["demo-regeneration"], ["test"], ["build"], ["package"], ["soak", "tasks"]:
        done = subprocess.run([f"{scripts}/{script}", *words], env=os.environ | {"COPPICE_OS_RELEASE": str(release)},
                              capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 1 and "this is Ubuntu 24.04 LTS" in done.stderr and "tarball" in done.stderr, done
        assert "Traceback" not in done.stderr, done
    release.write_text('ID=linuxmint\nVERSION_ID="6"\nPRETTY_NAME="LMDE 6"\n')
    release.with_name("debian_version").write_text("12.1\n")
    done = subprocess.run([f"{scripts}/debian-release"], env=os.environ | {"COPPICE_OS_RELEASE": str(release)},
                          capture_output=True, text=True, timeout=60, check=True)
    assert done.stdout == "12\n" and "LMDE 6 is untested" in done.stderr, done
