#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Prints a process and its descendants to stderr: their tree, and the stacks of their threads.

The test harnesses call it when a wait times out. Stacks need eu-stack and the permission to trace a process.
"""

import argparse
import collections
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

# Seconds for the stacks of all processes together.
STACKS_TIMEOUT = 20


def read(pid, name):
    """Returns a file in /proc/PID; empty if the process is gone."""
    try:
        return pathlib.Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except OSError:
        return ""


def threads_of(pid):
    try:
        return sorted(int(x) for x in os.listdir(f"/proc/{pid}/task"))
    except OSError:
        return []


def walk(pid, depth=0):
    """Yields the pid and depth of a process and of its descendants."""
    yield pid, depth
    for thread in threads_of(pid):
        for child in read(pid, f"task/{thread}/children").split():
            if int(child) != os.getpid():
                yield from walk(int(child), depth + 1)


def describe(pid):
    """Returns one line on a process: its state, where it waits in the kernel or how it ended, and its command."""
    fields = read(pid, "stat").rpartition(")")[2].split()
    if not fields:
        return f"{pid} is gone"
    name = read(pid, "comm").strip()
    if fields[0] == "Z":
        code = os.waitstatus_to_exitcode(int(fields[49]))  # Field 52 of proc(5).
        return f"{pid} {name} [ended with {f'signal {-code}' if code < 0 else f'exit code {code}'}]"
    command = " ".join(read(pid, "cmdline").replace("\0", " ").split())
    return f"{pid} {name} [{fields[0]} {read(pid, 'wchan')}] {command[:200]}"


def merge_threads(listing):
    """Returns the output of eu-stack with each distinct stack once, since most threads of a pool have the same."""
    threads = collections.defaultdict(list)
    for thread, frames in re.findall(r"^TID (\d+):\n((?:#.*\n)+)", listing, re.MULTILINE):
        threads["".join(f"    {x[:200]}\n" for x in frames.splitlines())].append(thread)
    return "".join(f"  thread {', '.join(ids)}\n{frames}" for frames, ids in threads.items())


def stacks(pid, deadline):
    """Returns the stacks of a process; failing that, the reason and its stack in the kernel."""
    try:
        done = subprocess.run(["eu-stack", "-n", "30", "-p", str(pid)], env={"PATH": os.environ["PATH"]},
                              capture_output=True, text=True, errors="replace", timeout=deadline - time.monotonic())
        listing, problem = done.stdout, " ".join(done.stderr.split())
    except subprocess.TimeoutExpired:
        listing, problem = "", "eu-stack timed out"
    return merge_threads(listing) or f"  no stacks: {problem[:300]}\n{read(pid, 'stack')}"


def dump(root):
    tree = list(walk(root))
    print("== processes at the timeout", *("  " * depth + describe(pid) for pid, depth in tree),
          sep="\n", file=sys.stderr)
    if not shutil.which("eu-stack"):
        print("no stacks: the package elfutils is missing", file=sys.stderr)
        return
    # A zombie has no command line, and no stack. Coppice comes first, in case the time runs out.
    living = [pid for pid, _ in tree if read(pid, "cmdline")]
    deadline = time.monotonic() + STACKS_TIMEOUT
    for pid in sorted(living, key=lambda x: "coppice" not in read(x, "comm")):
        if time.monotonic() < deadline:
            print(f"== stacks of {pid} {read(pid, 'comm').strip()}\n{stacks(pid, deadline)}", end="", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pid", type=int)
    parser.add_argument("--after", type=float, default=0, metavar="SECONDS", help="wait this long first")
    args = parser.parse_args()
    time.sleep(args.after)
    dump(args.pid)
