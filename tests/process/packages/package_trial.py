#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tries what scripts/package has made on Debian 12, and makes it again in a clean Debian 13.

package_trial.py PACKAGES OLDER, where both are folders with the output of scripts/package. Needs root, debootstrap,
lintian, micromamba and qemu.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from clean_root import ROOT, Clean
from init_trial import try_init
from virtual_machine import Machine

SMOKE_TEST = """cd "$(mktemp -d)"; export COPPICE_ADDRESS=127.0.0.1:17401
{0} node --node.id=a --node.listen=$COPPICE_ADDRESS --data.dir=data 2>log &
echo hello >in
{0} run --patience=60s --follow --input=in --output=out -- cp in out
{0} regenerate a --wait
{0} stop --wait
cmp in out"""


def lint(packages):
    # With --show-overrides, Debian 12's lintian also fails for an error that the package overrides.
    subprocess.run(["lintian", "--allow-root", "--fail-on=error", "--tag-display-limit=0", *packages.glob("*.deb")],
                   check=True)
    print("lintian finds no error, apart from the overridden ones in packaging/debian")


def try_bench(folder, packages):
    subprocess.run(["tar", "-xf", next(packages.glob("*.tar.gz")), "-C", folder], check=True)
    subprocess.run([ROOT / "tests/process/trials/bench_trial.py", folder / "coppice/bin/coppice", "--full"], check=True)
    print("coppice bench runs from the unpacked tarball against three managers with TLS.")


def build_with_sdk(clean, packages):
    clean.add_build_tools()
    clean.install("make", *packages.glob("coppice-dev_*.deb"))
    shutil.copytree(ROOT / "examples/own-node", clean.folder / "own-node")
    clean.run("cmake -S /own-node/installed -B /build; cmake --build /build")
    clean.run(SMOKE_TEST.format("/build/own-node"))
    print("A program that is built with coppice-dev runs a task.")


def try_oldest_libraries(clean, packages):
    old, glibc = clean.folder / "old", "/old/x86_64-conda-linux-gnu/sysroot/lib64"
    for words in (["micromamba", "create", "-qy", "-p", old, "-c", "conda-forge", "--no-deps", "sysroot_linux-64=2.34"],
                  ["tar", "-xf", next(packages.glob("*.tar.gz")), "-C", old],
                  ["patchelf", "--set-interpreter", f"{glibc}/ld-linux-x86-64.so.2", "--force-rpath", "--set-rpath",
                   f"/old/coppice/lib/coppice:{glibc}:/usr/lib/x86_64-linux-gnu",
                   old / "coppice/bin/coppice"]):
        subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
    loaded = clean.run("LD_TRACE_LOADED_OBJECTS=1 /old/coppice/bin/coppice")
    assert f"{glibc}/libc.so" in loaded and "/old/coppice/lib/coppice/libstdc++" in loaded, loaded
    clean.run(SMOKE_TEST.format("/old/coppice/bin/coppice"))
    print("The tarball runs a task with glibc 2.34.")


def prepare_guest(clean, packages, older):
    """Installs both packages' dependencies in the guest, and copies the packages there without installing them."""
    for name, folder in ("new.deb", packages), ("old.deb", older):
        package = next(folder.glob("coppice_*.deb"))
        clean.install(package, "iproute2", "needrestart")
        clean.run("dpkg --purge coppice; userdel coppice; userdel coppice-task || true; rm -r /var/lib/coppice")
        shutil.copy(package, clean.folder / name)
    shutil.copy(next(packages.glob("*.tar.gz")), clean.folder)
    steps = re.search(r"```sh\n(tar .*?)```", (ROOT / "docs/operating/install.md").read_text(), re.DOTALL)[1]
    (clean.folder / "tarball.sh").write_text(steps)


def try_debian_12(folder, packages, older):
    clean = Clean(folder / "12", "bookworm")
    prepare_guest(clean, packages, older)
    machine = Machine(clean, "package_guest.py")
    machine.boot("The machine reboots.")
    machine.boot("The guest has passed.")
    try_oldest_libraries(clean, packages)
    build_with_sdk(clean, packages)


def try_debian_13(folder, packages):
    clean = Clean(folder / "13", "trixie")
    tarball = next(packages.glob("*-glibc2.34.tar.gz"))
    subprocess.run(["tar", "-xf", tarball, "-C", clean.folder / "opt"], check=True)
    clean.run(SMOKE_TEST.format("/opt/coppice/bin/coppice"))
    print(f"\nDebian {clean.run('cat /etc/debian_version').strip()}\n{tarball.name} runs a task.")
    clean.add_build_tools()
    subprocess.run(["git", "clone", "-q", ROOT, clean.folder / "coppice"], check=True)
    clean.share(ROOT / "build/ccache-debian-13", "root/.cache/ccache")
    for script in "demo", "demo-regeneration", "package", "install/dependencies", "check-format", "lint":
        clean.run(f"/coppice/scripts/{script}")
        print(f"scripts/{script} passes.")
    built = clean.folder / "coppice/build/packages"
    clean.install(*built.glob("coppice_*.deb"))
    clean.run(SMOKE_TEST.format("coppice"))
    print("Its package installs, and runs a task.")
    build_with_sdk(clean, built)


def main(packages, older):
    sys.stdout.reconfigure(line_buffering=True)
    lint(packages)
    with tempfile.TemporaryDirectory(prefix="coppice-package-") as name:
        try_bench(pathlib.Path(name), packages)
        try_init(pathlib.Path(name), packages)
        try_debian_12(pathlib.Path(name), packages, older)
        try_debian_13(pathlib.Path(name), packages)


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))
