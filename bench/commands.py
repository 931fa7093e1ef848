#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Measures the overhead of commands on a node that is both manager and worker. BINARY is the program coppice.

Runs /bin/true on 4 slots with durable outcomes, alternating with `xargs -P4`. Then it measures the memory and the
processor time that sleeping commands add to keeper, launcher and node.
"""

import argparse
import contextlib
import os
import pathlib
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

SLOTS = 4


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.1)


def children_of(pid: int) -> list[int]:
    return [int(x) for x in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def sum_proc_field(pids: list[int], file: str, key: str) -> int:
    """Returns the sum over *pids* of the value of *key* in /proc/PID/*file*."""
    lines = (line for pid in pids for line in pathlib.Path(f"/proc/{pid}/{file}").read_text().splitlines())
    return sum(int(line.split()[1]) for line in lines if line.startswith(key))


def processor_seconds_of(pids: list[int]) -> float:
    fields = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(x[11]) + int(x[12]) for x in fields) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def node(binary: str, slots: int) -> Iterator[int]:
    """Runs a node, and yields the pid of its keeper."""
    with socket.socket() as probe, tempfile.TemporaryDirectory(prefix="coppice-commands-") as folder:
        # The bound socket keeps other programs from getting the port. The node can still listen on it.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        probe.bind(("127.0.0.1", 0))
        address = os.environ["COPPICE_ADDRESS"] = f"127.0.0.1:{probe.getsockname()[1]}"
        keeper = subprocess.Popen(
            [binary, "node", "--node.id=bench", "--node.roles=manager,worker", f"--node.listen={address}",
             f"--data.dir={folder}", f"--worker.slots={slots}", "--storage.reserve=1MiB"], stderr=subprocess.DEVNULL)
        try:
            seconds_of([binary, "run", "--quiet", "--wait", "--patience=60s", "--", "/bin/true"])
            yield keeper.pid
        finally:
            keeper.terminate()
            keeper.wait()


def seconds_of(command: list[str], lines: int = 0) -> float:
    """Runs *command* with *lines* lines of input, and returns the seconds that it took."""
    begin = time.monotonic()
    subprocess.run(command, input=b"x\n" * lines, check=True, timeout=600)
    return time.monotonic() - begin


def measure_starts(binary: str, commands: int, rounds: int) -> None:
    """Prints how many commands per second Coppice and xargs start."""
    print(f"{commands} times /bin/true on {SLOTS} slots, per second\n{'xargs':>8} {'Coppice':>8} {'ratio':>6}")
    ratios = []
    with node(binary, SLOTS):
        for _ in range(rounds):
            theirs = seconds_of(["xargs", f"-P{SLOTS}", "-n1", "/bin/true"], commands)
            ours = seconds_of([binary, "run", "--quiet", "--wait", f"--split={commands}", "--", "/bin/true"])
            ratios.append(theirs / ours)
            print(f"{commands / theirs:8.0f} {commands / ours:8.0f} {ratios[-1]:6.2f}", flush=True)
    print(f"median: {statistics.median(ratios):.2f} of xargs")


def measure_sleepers(binary: str, sleepers: int, rest: float) -> None:
    """Prints what it costs a node to supervise many sleeping commands."""
    with node(binary, sleepers) as keeper:
        pids = [keeper, *children_of(keeper)]
        before = sum_proc_field(pids, "smaps_rollup", "Pss:"), sum_proc_field(pids, "status", "Threads:")
        seconds_of([binary, "run", "--quiet", f"--split={sleepers}", "--", "sleep", "1000"])
        wait_until(lambda: sum(len(children_of(x)) for x in pids[1:]) == sleepers, "all commands run")
        time.sleep(3)
        after = sum_proc_field(pids, "smaps_rollup", "Pss:"), sum_proc_field(pids, "status", "Threads:")
        time.sleep(rest / 3)
        used = processor_seconds_of(pids)
        time.sleep(rest)
        used = processor_seconds_of(pids) - used
    print(f"\n{sleepers} sleeping commands add {(after[0] - before[0]) / 1024:.0f} MiB and {after[1] - before[1]} "
          f"threads to keeper, launcher and node, which then have {after[0] / 1024:.0f} MiB (PSS) "
          f"and use {100 * used / rest:.1f} % of a core")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--commands", type=int, default=5_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--sleepers", type=int, nargs="+", default=[500, 2_000])
    parser.add_argument("--rest", type=float, default=30, help="seconds for which they sleep")
    given = parser.parse_args()
    measure_starts(given.binary, given.commands, given.rounds)
    for sleepers in given.sleepers:
        measure_sleepers(given.binary, sleepers, given.rest)
