# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Keeps three durable copies of files, and fetches one, in the current folder."""

import contextlib
import functools
import os
import pathlib
import resource
import time
from collections.abc import Callable, Iterator

from processes import free_port, output_of, seconds_of, server, sync_disks, threads_below

GIB = 1 << 30
COPIES = "abc"


def spent_by(servers: list[int]) -> tuple[float, float]:
    """Returns the bytes written and the processor seconds of the servers, and of all commands that have ended."""
    ended = resource.getrusage(resource.RUSAGE_CHILDREN)
    written, seconds = ended.ru_oublock * 512, ended.ru_utime + ended.ru_stime
    for pid in {x.parent.parent for server_pid in servers for x in threads_below(server_pid)}:
        written += int((pid / "io").read_text().partition("\nwrite_bytes:")[2].split()[0])
        ticks = (pid / "stat").read_text().rpartition(")")[2].split()[11:13]
        seconds += sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    return written, seconds


def measure(size: int, servers: list[int], store: Callable[[], object], fetch: Callable[[], float]) -> list[float]:
    """Returns the GiB written and the processor seconds for each GiB, and the MB/s of storing and of fetching."""
    with open("file", "wb") as out:
        for _ in range(0, size, 1 << 20):
            out.write(os.urandom(1 << 20))
    sync_disks()
    before, began = spent_by(servers), time.monotonic()
    store()
    took = time.monotonic() - began
    time.sleep(2 if servers else 0)  # The slowest manager finishes, and all flush their tables.
    written, seconds = (x - y for x, y in zip(spent_by(servers), before))
    sync_disks()
    return [written / size, seconds * GIB / size, size / 1e6 / took, size / 1e6 / fetch()]


@contextlib.contextmanager
def three_managers(binary: pathlib.Path) -> Iterator[tuple[list[int], Callable[..., str]]]:
    """Yields their pids, and a function that runs a command of Coppice. A fourth node is a worker."""
    ports = {name: free_port() for name in [*COPIES, "w"]}
    managers = ",".join(f"127.0.0.1:{ports[x]}" for x in COPIES)
    as_manager = ["--node.roles=manager", "--cluster.managers=" + ",".join(f"{x}=127.0.0.1:{ports[x]}" for x in COPIES)]
    with contextlib.ExitStack() as stack:
        pids = [stack.enter_context(server(
            port, binary, "node", f"--node.id={name}", f"--data.dir={name}", f"--node.listen=127.0.0.1:{port}",
            "--storage.reserve=1MiB",
            *(as_manager if name in COPIES else ["--node.roles=worker", f"--worker.managers={managers}"])))
            for name, port in ports.items()]
        ask = functools.partial(output_of, "env", f"COPPICE_ADDRESS={managers}", binary)
        ask("run", "--wait", "--patience=60s", "--output=.", "--", "true")
        yield pids[:-1], ask


def large_in_coppice(binary: pathlib.Path, size: int) -> list[float]:
    with three_managers(binary) as (pids, ask):
        def fetch() -> float:
            # Only outputs can be fetched, and a worker cuts them as a client does a large input.
            task = ask("run", "--wait", "--output=file", "--", "cp", os.path.abspath("file"), "file").strip()
            sync_disks()
            began = time.monotonic()
            ask("get", task, "--to=fetched")
            return time.monotonic() - began
        return measure(size, pids, lambda: ask("run", "--in=1h", "--input=file", "--", "true"), fetch)


def small_in_coppice(binary: pathlib.Path, count: int) -> list[float]:
    """Returns how many times more the managers write for *count* outputs of 1 kB than for a tenth of them."""
    written = []
    for n in count // 10, count:
        os.mkdir(str(n))
        with contextlib.chdir(str(n)), three_managers(binary) as (pids, ask):
            before = spent_by(pids)[0]
            ask("run", "--wait", "--output=.", "--", "sh", "-c", f"head -c {n}000 /dev/urandom | split -a6 -b1000")
            time.sleep(2)
            written.append(spent_by(pids)[0] - before)
    return [written[1] / written[0]]


def large_in_rsync(size: int) -> list[float]:
    return measure(size, [], lambda: [output_of("rsync", "--fsync", "file", f"{x}/") for x in COPIES],
                   lambda: seconds_of("rsync", "--fsync", "a/file", "fetched/"))


def large_in_restic(size: int) -> list[float]:
    restic = ["env", "RESTIC_PASSWORD=none", "restic", "--no-cache", "--compression=off", "--repo"]
    for x in COPIES:
        output_of(*restic, x, "init")
    return measure(size, [], lambda: [output_of(*restic, x, "backup", "file") for x in COPIES],
                   lambda: seconds_of(*restic, "a", "restore", "latest", "--target=fetched"))
