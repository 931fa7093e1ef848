#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the control groups of the package's service. Only for the guest of systemd_trial.py: it changes the system."""

import json
import pathlib
import re
import subprocess
import sys
import time

GROUP = pathlib.Path("/sys/fs/cgroup/system.slice/coppice.service")
# A Python program that allocates memory until it is killed.
HOG = "b = []\nwhile True: b.append(b'x' * (8 << 20))"


def run(*words):
    return subprocess.run(words, capture_output=True, text=True, timeout=300, check=False).stdout.strip()


def eventually(condition, what):
    deadline = time.monotonic() + 180
    while not (answer := condition()):
        assert time.monotonic() < deadline, what
        time.sleep(0.5)
    return answer


def task(name):
    return json.loads(run("coppice", "task", name, "--json"))


def run_to_end(*words):
    """Runs a task, waits for it, and returns its details."""
    return task(run("coppice", "run", "--wait", "--backoff=10ms", *words))


def groups():
    """Returns the names of the commands' cgroups."""
    return [x.name for x in GROUP.glob("command-*")]


def await_node():
    eventually(lambda: run("coppice", "run", "--follow", "--cpus=1", "--", "echo", "up") == "up", "the node")


def check_hog():
    """A hog dies alone, at its limit."""
    hog = run_to_end("--ram=100M", "--attempts=1", "--", "sh", "-c", 'python3 -c "$0"; echo goes on', HOG)
    assert hog["error"]["code"] == "out_of_memory" and "goes on" not in run("coppice", "logs", hog["id"]), hog
    assert hog["attempts"][0]["peakMemoryBytes"] == str(100 << 20), hog
    print(" ", hog["cause"])


def check_growth():
    """The next attempt gets more."""
    grown = run_to_end("--ram=50M", "--ram-max=400M", "--", "python3", "-c", "b = b'x' * (120 << 20)")
    assert grown["state"] == "SUCCEEDED" and grown["attempt"] == 3, grown


def check_files():
    """Pages of files are no reason to die, and no part of the peak."""
    copy = run_to_end("--ram=32M", "--attempts=1", "--", "sh", "-c",
                      "head -c 100M /dev/zero >f; cat f >/dev/null; rm f")
    assert copy["state"] == "SUCCEEDED" and int(copy["attempts"][0]["peakMemoryBytes"]) < 16 << 20, copy


def check_runtimes():
    """Java and Node.js run with 512 MiB, and Java sees the limit."""
    java = run_to_end("--ram=512M", "--attempts=1", "--", "java", "-XX:+PrintFlagsFinal", "-version")
    heap = int(re.search(r" MaxHeapSize +=\s*(\d+)", run("coppice", "logs", java["id"]))[1]) >> 20
    node = run_to_end("--ram=512M", "--attempts=1", "--", "node", "-e", "1")
    assert (java["state"], node["state"], heap) == ("SUCCEEDED", "SUCCEEDED", 128), (java, node, heap)


def check_strays():
    """No process escapes, by hiding or as another user."""
    pathlib.Path("/etc/sudoers.d/trial").write_text("coppice ALL=(ALL) NOPASSWD: ALL\n")
    hide = "setsid env -i /bin/sleep 7777 >/dev/null 2>&1 3>&- & until grep -qas 777[7] /proc/$!/cmdline; do :; done"
    for script in hide, f"sudo sh -c '{hide}'":
        assert run_to_end("--attempts=1", "--", "sh", "-c", script)["state"] == "SUCCEEDED"
        eventually(lambda: not run("sh", "-c", "grep -las '777[7]' /proc/[0-9]*/cmdline"), script)


def check_service_limit():
    """At the limit of the service, the kernel kills the hog, not the node."""
    node = json.loads(run("coppice", "nodes", "--json"))["pid"]
    run("systemctl", "set-property", "--runtime", "coppice", "MemoryMax=400M")
    hog = run_to_end("--attempts=1", "--", "python3", "-c", HOG)
    run("systemctl", "set-property", "--runtime", "coppice", "MemoryMax=infinity")
    assert hog["attempts"][0].get("outOfMemory") and json.loads(run("coppice", "nodes", "--json"))["pid"] == node, hog


def check_adoption():
    """Limits hold after a crash of the node, a regeneration and a reload of systemd."""
    late = run("coppice", "run", "--ram=100M", "--attempts=1", "--", "sh", "-c",
               'until [ -e /run/go ]; do sleep 1; done; python3 -c "$0"', HOG)
    eventually(lambda: task(late)["state"] == "RUNNING", "its start")
    run("sh", "-c", "kill -9 " + json.loads(run("coppice", "nodes", "--json"))["pid"])
    eventually(lambda: task(late)["state"] == "RUNNING" if run("coppice", "task", late) else False, "its adoption")
    run("coppice", "regenerate", "--wait", json.loads(run("coppice", "nodes", "--json"))["name"])
    run("systemctl", "daemon-reload")
    pathlib.Path("/run/go").touch()
    run("coppice", "watch", late)
    assert task(late)["error"]["code"] == "out_of_memory" and task(late)["attempt"] == 1, task(late)
    check_hog()


def check_restart():
    """The service comes back, with control groups, after its keeper was killed."""
    run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", "coppice")
    eventually(lambda: run("systemctl", "show", "--value", "-p", "NRestarts", "coppice") == "1", "the restart")
    await_node()
    check_hog()
    eventually(lambda: not groups(), "the groups are removed")


def main():
    assert pathlib.Path("/systemd_guest.py").exists(), __doc__
    print(run("systemctl", "--version").splitlines()[0], "on Linux", run("uname", "-r"))
    with open("/etc/coppice/node.conf", "a", encoding="utf-8") as conf:
        conf.write("\n[worker]\nslots = 4\n[lease]\nduration = 60s\n[keepalive]\nlimit = 20s\n")
    run("systemctl", "restart", "coppice")
    await_node()
    neighbour = run("coppice", "run", "--ram=64M", "--", "python3", "-c",
                    "import time; b = b'x' * (30 << 20); time.sleep(9999)")
    eventually(lambda: task(neighbour)["state"] == "RUNNING" and len(groups()) == 1, "the neighbour has a group")
    for check in (check_hog, check_growth, check_files, check_runtimes, check_strays, check_service_limit,
                  check_adoption):
        print(check.__doc__)
        check()
    assert (task(neighbour)["state"], task(neighbour)["attempt"]) == ("RUNNING", 1), task(neighbour)
    print("The neighbour has kept its attempt.")
    run("coppice", "cancel", neighbour)
    print(check_restart.__doc__)
    check_restart()
    print("control groups work as they should")


if __name__ == "__main__":
    try:
        main()
    except BaseException:
        print(run("journalctl", "-u", "coppice", "-n", "40"), file=sys.stderr)
        raise
