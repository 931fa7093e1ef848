# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Takes the package through its life. Only for the guest of package_trial.py: it changes the system."""

import os
import pathlib
import subprocess

from systemd_guest import eventually, run, task

CONF = pathlib.Path("/etc/coppice/node.conf")
# A marker file that tells the second boot from the first.
REBOOTED = pathlib.Path("/rebooted")
# An emulated processor is slow.
SETTINGS = """node.id = a
node.roles = manager,worker,gateway
data.dir = /var/lib/coppice/node
worker.slots = 4
lease.duration = 60s
keepalive.limit = 20s
cluster.upgrade_after = 1s
"""


def sh(script):
    done = subprocess.run(["sh", "-ec", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=600, check=False)
    assert done.returncode == 0, (script, done.stdout)
    return done.stdout


def unit_info(key):
    return run("systemctl", "show", "--value", "-p", key, "coppice")


def state():
    return run("systemctl", "is-enabled", "coppice"), unit_info("ActiveState")


def output_of(*command):
    return run("coppice", "run", "--follow", "--patience=60s", "--attempts=1", "--", *command)


def check_upgrade():
    """An upgrade leaves the older node running, and needrestart does not list it. A reload switches it."""
    CONF.parent.mkdir()
    CONF.write_text(SETTINGS)
    sh("dpkg -i /old.deb; coppice run --patience=60s --wait -- echo before")
    keeper = unit_info("MainPID")
    sh("dpkg -i /new.deb")
    assert os.readlink(f"/proc/{keeper}/exe").endswith("(deleted)") and state() == ("enabled", "active")
    assert "coppice" not in sh("needrestart -b -l")
    assert "coppice.service" in sh("echo 1 >/tmp/bare.conf; needrestart -b -l -c /tmp/bare.conf")
    sh("systemctl reload coppice")
    assert os.readlink(f"/proc/{keeper}/exe") == "/usr/bin/coppice" and run("coppice", "logs", "1.1.1") == "before"
    assert output_of("id", "-un") == "coppice"
    sh("sudo -u coppice-task test -w /var/lib/coppice-task")


def check_reboot():
    """The node is back, with its tasks."""
    assert output_of("id", "-un") == "coppice" and task("1.1.1")["state"] == "SUCCEEDED"


def check_reload():
    """A reload refuses a typo, applies a change, and lets a command go on."""
    sleeper = run("coppice", "run", "--patience=60s", "--", "sleep", "9999")
    eventually(lambda: task(sleeper)["state"] == "RUNNING", "its start")
    before = CONF.read_text()
    CONF.write_text("worker.lables = new=yes\n" + before)
    sh("! systemctl reload coppice")
    CONF.write_text("worker.labels = new=yes\n" + before)
    sh("systemctl reload coppice")
    eventually(lambda: "new=yes" in run("coppice", "nodes", "--json"), "the label")
    assert (task(sleeper)["state"], task(sleeper)["attempt"]) == ("RUNNING", 1)
    sh(f"coppice cancel {sleeper}")
    CONF.write_text(before)


def check_freedom():
    """A task writes to /etc with sudo, and shares no limit of processes with the node."""
    pathlib.Path("/etc/sudoers.d/trial").write_text("coppice ALL=(ALL) NOPASSWD: ALL\n")
    output_of("sudo", "touch", "/etc/written")
    assert os.path.exists("/etc/written") and sh("cat /sys/fs/cgroup/system.slice/coppice.service/pids.max") == "max\n"


def check_docs():
    """The pages that the program names are installed, and the licences."""
    sh(r"""cd /usr/share/doc/coppice; ls $(grep -aoh 'docs/[a-z/-]*\.md' /usr/bin/coppice) config/single.conf
           ls CHANGELOG.md; cd licences; ls raft jemalloc preact common-licenses/LGPL-3""")


def check_reinstall():
    """After a removal, an installation starts the service again, unless it was disabled."""
    sh("dpkg -r coppice")
    assert unit_info("ActiveState") == "inactive"
    sh("dpkg -i /new.deb")
    assert state() == ("enabled", "active")
    sh("systemctl disable coppice; dpkg -r coppice; dpkg -i /new.deb")
    assert state() == ("disabled", "inactive")


def check_late_address():
    """The service waits for an address that comes late. A reload works with TLS, too."""
    CONF.write_text(SETTINGS + "node.listen = 10.7.0.1:7401\n")
    sh("coppice tls create; systemctl enable --no-block --now coppice")
    eventually(lambda: int(unit_info("NRestarts")) > 5, "more restarts than systemd allows by default")
    sh("ip address add 10.7.0.1/32 dev lo")
    eventually(lambda: unit_info("ActiveState") == "active", "its start")
    sh("coppice run -c 10.7.0.1:7401 --patience=60s --wait -- true; systemctl reload coppice")


def check_purge():
    """A purge leaves only the data."""
    sh("dpkg --purge coppice")
    assert not sh("find /etc /usr/bin /usr/share/doc /var/lib/systemd -name '*coppice*'")
    sh("rm -r /var/lib/coppice/node /var/lib/coppice")


def check_typo():
    """With a typo in node.conf, dpkg succeeds and names it."""
    CONF.parent.mkdir()
    CONF.write_text(SETTINGS + "worker.lables = a=b\n")
    assert "lables" in sh("dpkg -i /new.deb") and state() == ("enabled", "inactive")
    sh("dpkg --purge coppice")


def check_policy():
    """policy-rc.d can forbid the start. The configuration that the package writes admits only root and coppice."""
    sh(r"cd /usr/sbin; printf '#!/bin/sh\nexit 101\n' >policy-rc.d; chmod +x policy-rc.d; dpkg -i /new.deb")
    assert state() == ("enabled", "inactive")
    sh("rm /usr/sbin/policy-rc.d; systemctl start coppice")
    assert output_of("id", "-un") == "coppice"
    sh("cd /; sudo -u coppice coppice run --wait -- true")
    fetch = "python3 -c \"import urllib.request as x; x.urlopen('http://127.0.0.1:7480/v1/tasks')\""
    assert "coppice " in sh("cd /; ! sudo -u nobody coppice run -- true") and sh(fetch) == ""
    assert "HTTP Error 401" in sh(f"cd /; ! sudo -u nobody {fetch}")


def check_tarball():
    """The tarball installs as docs/operating/install.md says, and reloads."""
    sh("dpkg --purge coppice; rm -r /var/lib/coppice; userdel coppice; userdel coppice-task; sh -e /tarball.sh")
    assert "/opt/coppice/lib/coppice/libcaf" in sh(f"cat /proc/{unit_info('MainPID')}/maps") and state() == (
        "enabled", "active")
    assert output_of("sh", "-c", "coppice progress 5 && id -un") == "coppice"
    sh("systemctl reload coppice")


def main():
    assert pathlib.Path("/package_guest.py").exists(), __doc__
    is_first = not REBOOTED.exists()
    REBOOTED.touch()
    print(f"\nDebian {sh('cat /etc/debian_version').strip()},", run("systemctl", "--version").splitlines()[0])
    for check in [check_upgrade] if is_first else [
            check_reboot, check_reload, check_freedom, check_docs, check_reinstall, check_late_address, check_purge,
            check_typo, check_policy, check_tarball]:
        print(check.__doc__)
        check()
    print("The machine reboots." if is_first else "The guest has passed.")


if __name__ == "__main__":
    try:
        main()
    except BaseException:
        print(run("journalctl", "-u", "coppice", "-n", "40"))
        raise
