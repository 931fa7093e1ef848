# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A root folder with only Debian's base system. Needs root and debootstrap."""

import os
import pathlib
import shlex
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Debian's maintainer scripts rely on this environment.
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8",
               "HOME": "/root"}


def mirror():
    """Returns the mirror from which apt gets bookworm."""
    targets = subprocess.run(["apt-get", "indextargets", "--format", "$(RELEASE) $(REPO_URI)"], check=True,
                             capture_output=True, text=True).stdout
    return next(line.split()[1] for line in targets.splitlines() if line.startswith("bookworm "))


class Clean:
    """A chroot with a minimal installation of the Debian release *suite*."""

    def __init__(self, folder, suite):
        self.folder = folder
        self.shared = {}
        self.environment = dict(ENVIRONMENT)
        subprocess.run(["unshare", "--mount", "debootstrap", "--variant=minbase", "--include=ca-certificates", suite,
                        folder, mirror()], check=True, stdout=subprocess.DEVNULL)
        (folder / "etc/dpkg/dpkg.cfg.d/trial").write_text("force-unsafe-io\n")
        # Let the chroot reach package registries in the same way as this machine.
        for name in "/etc/resolv.conf", "/etc/hosts":
            shutil.copy(name, f"{folder}{name}")
        for file in pathlib.Path("/etc/apt/apt.conf.d").glob("*"):
            if "roxy" in file.read_text(errors="replace"):
                shutil.copy(file, folder / "etc/apt/apt.conf.d")
        if certificates := os.environ.get("NODE_EXTRA_CA_CERTS"):
            shutil.copy(certificates, folder / "etc/extra.pem")
            self.environment["NODE_EXTRA_CA_CERTS"] = "/etc/extra.pem"
        self.run("apt-get update -qq")

    def share(self, outside, inside):
        """Bind-mounts the host folder *outside* at *inside* for later scripts."""
        for folder in outside, self.folder / inside:
            folder.mkdir(parents=True, exist_ok=True)
        self.shared[inside] = outside

    def run(self, script):
        """Runs a shell script in the chroot. The script's mounts and processes end with it."""
        steps = [["mount", "-t", "proc", "proc", "proc"],
                 *(["mount", "--bind", str(outside), inside] for inside, outside in self.shared.items()),
                 ["chroot", ".", "sh", "-ec", script]]
        done = subprocess.run(["unshare", "--mount", "--pid", "--kill-child", "sh", "-ec",
                               "\n".join(map(shlex.join, steps))], cwd=self.folder, env=self.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3600, check=False)
        assert done.returncode == 0, f"{script}: {done.stdout[-4000:]}"
        return done.stdout

    def add_build_tools(self):
        """Installs GCC, CMake and Node.js from conda-forge, for building with Debian's libraries."""
        if (self.folder / "opt/gcc").exists():
            return
        self.install("libc6-dev", "binutils")
        # Apart, so that the compiler does not find the libraries that the others bring.
        for prefix, *packages in ("opt/gcc", "gxx=16"), ("opt/tools", "cmake=4.4", "nodejs=26"):
            subprocess.run(["micromamba", "create", "-qy", "-p", self.folder / prefix, "--always-copy",
                            "--relocate-prefix", f"/{prefix}", "-c", "conda-forge", *packages],
                           check=True, stdout=subprocess.DEVNULL)
        self.run("""cd /usr/local/bin
for name in cmake ctest node npm; do ln -s /opt/tools/bin/$name; done
for name in cc gcc c++ g++; do
  printf '#!/bin/sh\\nexec /opt/gcc/bin/%s --sysroot=/ "$@"\\n' $name >$name
  chmod +x $name
done""")
        self.environment["PATH"] = "/usr/local/bin:" + ENVIRONMENT["PATH"]

    def install(self, *packages):
        """Installs packages, each given as a name or as the path of a .deb file."""
        for x in packages:
            if isinstance(x, pathlib.Path):
                shutil.copy(x, self.folder)
        names = [f"/{x.name}" if isinstance(x, pathlib.Path) else x for x in packages]
        self.run(f"apt-get install -y -qq --no-install-recommends {' '.join(names)}")
