#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Counts the instructions and allocations that a manager and a worker spend on each task, with callgrind.

Each case runs on a new cluster. The counts of a cluster that only starts, runs one task and stops are subtracted.
The kernel, the client, the commands of tasks, and periodic checks of memory and disk are not counted.
"""

import argparse
import contextlib
import http.client
import json
import math
import pathlib
import re
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import NamedTuple

from processes import Failure, free_port, output_of, server
from report import markdown_table

NOOP = json.dumps({"kind": "noop", "text": "x" * 60})
ALLOCATOR = re.compile(r"cfn=(operator new|malloc$|calloc$|realloc$)")
#: These functions cost by the second, and callgrind makes a task take a hundred times as long.
PERIODIC = "node_vitals::measure(*", "scrubber::run()"
ROLES = "manager", "worker"
UNSUCCESSFUL = "waiting", "leased", "running", "failed", "cancelled", "timed-out"


class Cluster(NamedTuple):
    program: pathlib.Path
    port: int
    http_port: int

    def client(self, command: str, *words: object) -> str:
        return output_of(self.program, command, f"--connect=127.0.0.1:{self.port}", "--patience=60s", *words)

    def submit(self, specs: list[str], *options: str) -> None:
        pathlib.Path("tasks.jsonl").write_text("\n".join(specs))
        self.client("submit", "--quiet", *options, "tasks.jsonl")

    def await_all(self) -> None:
        """Waits for one more task, which starts after all others. Polling each task would be counted."""
        self.submit([NOOP], "--wait")


def noop_with(**fields: object) -> str:
    return json.dumps(json.loads(NOOP) | fields)


def batches(cluster: Cluster, count: int) -> None:
    """Queues all tasks first. Otherwise timing would decide how many are leased at once, which is cheaper."""
    cluster.client("drain", "worker")
    # The client's own keys have a random prefix, and their place in the table would change the count.
    cluster.submit([noop_with(idempotencyKey=f"{n:027}") for n in range(count)])
    cluster.client("release", "worker")


def requests(cluster: Cluster, count: int) -> None:
    """Uses one connection, because the timing of several would decide how many requests share a commit."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.http_port, timeout=60)) as connection:
        for _ in range(count):
            connection.request("POST", "/v1/tasks", NOOP, {"Content-Type": "application/json"})
            reply = connection.getresponse()
            if (body := reply.read()) and reply.status != 201:
                raise Failure(body.decode())


def pieces(cluster: Cluster, count: int) -> None:
    cluster.submit([noop_with(split={"count": count})], "--wait")


def commands(cluster: Cluster, count: int) -> None:
    cluster.client("run", "--quiet", "--wait", f"--split={count}", "--", "/bin/true")


class Case(NamedTuple):
    title: str
    run: Callable[[Cluster, int], None]
    tasks: int
    slots: int = 1_000


CASES = {"batches": Case("batches", batches, 10_000),
         "requests": Case("one HTTP request each", requests, 500),
         "pieces": Case("a piece of a job", pieces, 10_000),
         "commands": Case("a real command", commands, 200, slots=4)}


class Cost(NamedTuple):
    instructions: float
    allocations: float


def read_profile(file: pathlib.Path) -> Cost:
    instructions = allocations = 0
    is_allocator = False
    for line in file.read_text().splitlines():
        if line.startswith("cfn="):
            is_allocator = ALLOCATOR.match(line) is not None
        elif line.startswith("calls=") and is_allocator:
            allocations += int(line.removeprefix("calls=").split()[0])
        elif line.startswith("totals:"):
            instructions = int(line.split()[1])
    if instructions == 0:
        raise Failure(f"callgrind has not finished {file.name}")
    return Cost(instructions, allocations)


@contextlib.contextmanager
def node(program: pathlib.Path, name: str, port: int, *options: str, counted: bool = True) -> Iterator[None]:
    callgrind = ["valgrind", "--tool=callgrind", "--fair-sched=yes", "--compress-strings=no",
                 *(f"--toggle-collect=coppice::{x}" for x in PERIODIC), "--collect-atstart=yes",
                 f"--callgrind-out-file={pathlib.Path.cwd()}/{name}.%p.callgrind"]
    with server(port, *(callgrind if counted else []), program, "node", f"--node.id={name}", f"--data.dir={name}",
                f"--node.listen=127.0.0.1:{port}", "--storage.reserve=1MiB", *options):
        yield


def check_successes(cluster: Cluster) -> None:
    """Fails unless all tasks have succeeded. The manager starts again without callgrind for this."""
    with node(cluster.program, "manager", cluster.port, "--node.roles=manager", counted=False):
        others = cluster.client("tasks", "--json", "--limit=1", *(f"--state={x}" for x in UNSUCCESSFUL))
    if others.strip():
        raise Failure(f"a task has not succeeded: {others.strip()}")


def measure(program: pathlib.Path, case: Case, profiles: pathlib.Path | None = None) -> list[Cost]:
    """Returns the total of each role's processes."""
    cluster = Cluster(program, free_port(), free_port())
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        with (node(program, "manager", cluster.port, "--node.roles=manager,gateway",
                   f"--http.listen=127.0.0.1:{cluster.http_port}", "--http.dashboard=127.0.0.1:0"),
              node(program, "worker", free_port(), "--node.roles=worker", f"--worker.slots={case.slots}",
                   f"--worker.managers=127.0.0.1:{cluster.port}")):
            cluster.await_all()
            case.run(cluster, case.tasks)
            cluster.await_all()
        check_successes(cluster)
        files = [sorted(pathlib.Path().glob(f"{role}.*.callgrind")) for role in ROLES]
        if profiles:
            profiles.mkdir(parents=True, exist_ok=True)
            for file in sum(files, []):
                shutil.copy(file, profiles)
        return [Cost(*map(sum, zip(*map(read_profile, x)))) for x in files]


def rows_of(name: str, program: pathlib.Path, given: argparse.Namespace) -> Iterator[list[str]]:
    empty = measure(program, Case("", lambda cluster, count: None, 0))
    for key in given.cases:
        case = CASES[key]._replace(tasks=math.ceil(CASES[key].tasks * given.scale))
        totals = measure(program, case, given.profiles.resolve() / name / key if given.profiles else None)
        manager, worker = (Cost(*((x - y) / case.tasks for x, y in zip(*pair))) for pair in zip(totals, empty))
        yield [case.title, name, *(f"{round(x, -2):,.0f}" for x in (
            manager.instructions, worker.instructions, manager.instructions + worker.instructions)),
            f"{manager.allocations + worker.allocations:,.0f}"]


def main() -> int:
    parser = argparse.ArgumentParser(prog="bench/instructions", description=__doc__)
    parser.add_argument("program", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    parser.add_argument("--scale", type=float, default=1, help="multiplies the number of tasks")
    parser.add_argument("--beside", nargs=2, action="append", default=[], metavar=("NAME", "PROGRAM"),
                        help="another build of Coppice")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="FOLDER",
                        help="keeps the profiles, for callgrind_annotate")
    given = parser.parse_args()
    try:
        rows = [row for name, program in [("Coppice", given.program), *given.beside]
                for row in rows_of(name, pathlib.Path(program).resolve(), given)]
    except (Failure, OSError) as why:
        print(f"bench/instructions: {why}", file=sys.stderr)
        return 1
    print(markdown_table(["each task", "build", "manager", "worker", "instructions", "allocations"], sorted(rows)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
