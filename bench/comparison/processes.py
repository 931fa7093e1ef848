# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Starts the programs of a comparison, and reads what they use."""

import collections
import contextlib
import os
import pathlib
import resource
import socket
import subprocess
import time
from collections.abc import Iterator

#: Bound sockets that keep other programs from getting the latest ports of `free_port`.
reservations: collections.deque[socket.socket] = collections.deque()

#: Whether `sync_disks` does anything.
may_sync = True


class Failure(Exception):
    """A program could not do its work."""


def last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2]


def output_of(*command: object, lines: int = 0) -> str:
    """Runs a command with that many lines of input."""
    done = subprocess.run(list(map(str, command)), input="x\n" * lines, capture_output=True, text=True, timeout=1800)
    if done.returncode != 0:
        raise Failure(f"exit {done.returncode}: {last_line(done.stderr)}")
    return done.stdout


def figures_of(*command: object) -> list[float]:
    return list(map(float, output_of(*command).split()))


def seconds_of(*command: object, lines: int = 0) -> float:
    begin = time.monotonic()
    output_of(*command, lines=lines)
    return time.monotonic() - begin


def sync_disks() -> None:
    if may_sync:
        os.sync()


def free_port() -> int:
    """Reserves a port for a server that sets SO_REUSEADDR."""
    if len(reservations) == 32:
        reservations.popleft().close()
    reservations.append(probe := socket.socket())
    probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    probe.bind(("127.0.0.1", 0))
    return int(probe.getsockname()[1])


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def server(port: int, *command: object) -> Iterator[int]:
    """Yields the pid of a command, once it listens."""
    log, deadline = pathlib.Path("server.log"), time.monotonic() + 60
    with log.open("w") as sink, subprocess.Popen(list(map(str, command)), stdout=sink, stderr=sink) as process:
        try:
            while not is_open(port):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise Failure(f"it does not start: {last_line(log.read_text())}")
                time.sleep(0.05)
            yield process.pid
        finally:
            process.terminate()


def threads_below(pid: int) -> Iterator[pathlib.Path]:
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        yield thread
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for child in (thread / "children").read_text().split():
                yield from threads_below(int(child))


def processor_seconds(servers: list[int]) -> float:
    """Returns the time of the servers with all their descendants, living or ended, and of the ended commands."""
    ended, ticks = resource.getrusage(resource.RUSAGE_CHILDREN), 0
    for folder in {x.parent.parent for pid in servers for x in threads_below(pid)}:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ticks += sum(map(int, (folder / "stat").read_text().rpartition(")")[2].split()[11:15]))
    return ended.ru_utime + ended.ru_stime + ticks / os.sysconf("SC_CLK_TCK")


def loopback_bytes() -> int:
    return int(pathlib.Path("/proc/net/dev").read_text().partition(" lo:")[2].split()[0])


def usage_of(pid: int) -> dict[str, tuple[int, int]]:
    """Returns for each thread of a process tree its nanoseconds on a processor, and how often it has slept."""
    usage = {}
    for thread in threads_below(pid):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            sleeps = (thread / "status").read_text().partition("\nvoluntary_ctxt_switches:")[2]
            usage[thread.name] = int((thread / "schedstat").read_text().split()[0]), int(sleeps.split()[0])
    return usage


def idle_cost(pid: int, seconds: float) -> list[float]:
    """Returns the percent of a core and the wake-ups per second."""
    time.sleep(seconds / 2)
    before = usage_of(pid)
    time.sleep(seconds)
    after = usage_of(pid)
    nanoseconds, sleeps = (sum(x[i] - before.get(thread, (0, 0))[i] for thread, x in after.items()) for i in (0, 1))
    return [nanoseconds / 1e7 / seconds, sleeps / seconds]
