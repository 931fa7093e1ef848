#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Follows the manual from a fresh package to members. Only for the guest of systemd_trial.py: it changes the system."""

import pathlib
import subprocess
import sys

from systemd_guest import await_node, run

CONFIG = pathlib.Path("/etc/coppice/node.conf")


def shell(script):
    done = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, done
    return done.stdout.strip()


def run_as(user, script):
    return shell(f"runuser -l {user} -c \"coppice run --follow --attempts=1 -- sh -c '{script}'\"")


def main():
    assert pathlib.Path("/members_guest.py").exists(), __doc__
    await_node()
    earlier = shell("coppice run --wait -- echo earlier")
    shell("systemctl stop coppice; coppice tls create")
    with CONFIG.open("a", encoding="utf-8") as conf:
        conf.write("\n[worker]\nslots = 2\nuser = coppice-task\nrun_as_owner = yes\n")
    shell("systemctl daemon-reload && systemctl restart coppice")
    await_node()
    assert shell("coppice run --follow -- id -un") == "coppice-task" and shell(f"coppice logs {earlier}") == "earlier"
    print("With worker.user, the package's unit runs commands as that user, and keeps the data.")
    for name, account in ("ann", "--user ann"), ("bo", ""):
        shell(f"useradd -m -K HOME_MODE=0700 {name}")
        word = shell(f"coppice tls invite client {name} member --product p {account}")
        shell(f"runuser -l {name} -c 'coppice tls join 127.0.0.1:7401 {word}'")
    assert run_as("ann", "id -un >~/file; cat /home/ann/file") == "ann"
    assert run_as("bo", "id -u; cat /home/ann/file 2>&1 || true").split("\n") == [
        "1900000001", "cat: /home/ann/file: Permission denied"]
    assert run_as("bo", "coppice run -q --follow --ram=64M -- id -u") == "1900000001"
    assert run_as("bo", "test -e /proc/self && ! test -e /proc/1 && echo hidden") == "hidden"
    print("members run under their own uids")


if __name__ == "__main__":
    try:
        main()
    except BaseException:
        print(run("journalctl", "-u", "coppice", "-n", "40"), file=sys.stderr)
        raise
