#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Boots Debian 12 in qemu with the package installed, and runs systemd_guest.py there, under the real systemd.

PACKAGES is the folder with the output of scripts/package. Needs root, debootstrap and qemu. The guest has no network.
"""

import pathlib
import shutil
import subprocess
import sys
import tempfile

from package_trial import Clean

GUEST = ["systemd", "systemd-sysv", "dbus", "udev", "sudo", "python3-minimal", "libpython3-stdlib", "nodejs",
         "default-jre-headless"]
UNIT = """[Unit]
After=coppice.service
[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -u /systemd_guest.py
ExecStopPost=/usr/bin/systemctl --no-block poweroff
StandardOutput=file:/dev/ttyS1
"""


def make_root(folder, packages):
    """Returns the kernel."""
    clean = Clean(folder)
    try:
        clean.install(next(packages.glob("coppice_*.deb")))
        clean.run("apt-get", "install", "-y", "-qq", "--no-install-recommends", *GUEST)
        # Only unpacked: the guest needs neither modules nor an initrd.
        image = clean.run("sh", "-c", "apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p'").strip()
        clean.run("sh", "-c", f"cd /tmp && apt-get download -qq {image} && dpkg -x {image}_*.deb kernel")
        shutil.copy(pathlib.Path(__file__).with_name("systemd_guest.py"), folder)
        (folder / "etc/systemd/system/trial.service").write_text(UNIT)
        clean.run("systemctl", "enable", "coppice")
        clean.run("systemctl", "add-wants", "multi-user.target", "trial.service")
    finally:
        clean.close()
    return next(folder.glob("tmp/kernel/boot/vmlinuz-*"))


def boot(root, kernel, folder):
    """Returns whether the guest's trial has passed."""
    subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-d", root, folder / "disk", "4G"], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run(["qemu-system-x86_64", "-accel", "tcg", "-m", "1500", "-nic", "none", "-display", "none",
                    "-no-reboot", "-kernel", kernel, "-append", "root=/dev/nvme0n1 rw rootwait console=ttyS0 panic=1",
                    "-drive", f"file={folder / 'disk'},if=none,id=d,format=raw", "-device", "nvme,serial=1,drive=d",
                    "-serial", f"file:{folder / 'console'}", "-serial", f"file:{folder / 'said'}"],
                   check=True, timeout=1800)
    said = (folder / "said").read_text(errors="replace")
    print(said or (folder / "console").read_text(errors="replace")[-5000:], end="")
    return said.endswith("control groups work as they should\n")


def main():
    with tempfile.TemporaryDirectory(prefix="coppice-systemd-") as name:
        root = pathlib.Path(name) / "root"
        return 0 if boot(root, make_root(root, pathlib.Path(sys.argv[1])), pathlib.Path(name)) else 1


if __name__ == "__main__":
    sys.exit(main())
