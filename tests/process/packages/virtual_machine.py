# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Boots a clean root in qemu, without a network, and runs a script there under the real systemd."""

import pathlib
import shutil
import subprocess

# The Debian packages that the guest needs.
SYSTEM = ["systemd", "systemd-sysv", "dbus", "udev", "kmod", "sudo", "python3-minimal", "libpython3-stdlib"]
# The systemd unit that runs the trial's script in the guest.
UNIT = """[Unit]
After=coppice.service
[Service]
Type=oneshot
ExecStart=/usr/bin/python3 -u /{script}
ExecStopPost=/usr/bin/systemctl --no-block poweroff
StandardOutput=file:/dev/ttyS1
"""


class Machine:
    def __init__(self, clean, script):
        self.folder = clean.folder.parent
        clean.install(*SYSTEM)
        # The kernel package is only unpacked, because the guest needs no initrd.
        image = clean.run("apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p'").strip()
        clean.run(f"cd /tmp; apt-get download -qq {image}; dpkg -x {image}_*.deb kernel")
        # A node uses the modules inet_diag and tcp_diag to learn who has connected.
        clean.run("cp -a /tmp/kernel/lib/modules /lib/; depmod $(ls /lib/modules)")
        self.kernel = shutil.copy(next(clean.folder.glob("tmp/kernel/boot/vmlinuz-*")), self.folder)
        for file in pathlib.Path(__file__).parent.glob("*_guest.py"):
            shutil.copy(file, clean.folder)
        (clean.folder / "etc/systemd/system/trial.service").write_text(UNIT.format(script=script))
        clean.run("rm -r /tmp/*; apt-get clean; systemctl add-wants multi-user.target trial.service")
        subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-d", clean.folder, self.folder / "disk", "4G"],
                       check=True, stdout=subprocess.DEVNULL)

    def boot(self, last_line):
        """Runs the script, which must end with *last_line*."""
        subprocess.run(["qemu-system-x86_64", "-accel", "tcg", "-m", "1500", "-nic", "none", "-display", "none",
                        "-no-reboot", "-kernel", self.kernel,
                        "-append", "root=/dev/nvme0n1 rw rootwait console=ttyS0 panic=1",
                        "-drive", "file=disk,if=none,id=d,format=raw", "-device", "nvme,serial=1,drive=d",
                        "-serial", "file:console", "-serial", "file:said"], cwd=self.folder, check=True, timeout=1800)
        printed = (self.folder / "said").read_text(errors="replace")
        print(printed or (self.folder / "console").read_text(errors="replace")[-5000:], end="", flush=True)
        assert printed.endswith(last_line + "\n"), "the guest has failed"
