# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Work in which little changes among much data, in the current folder. Times are processor time of all processes."""

import json
import os
import pathlib
import random
import re
import time
import urllib.error
import urllib.request
from collections.abc import Callable

from processes import Failure, loopback_bytes, output_of, processor_seconds

BLOCK = 64 << 10
EDITS = 10
#: Coppice's client trusts the times only of files that are older than this.
SETTLE_SECONDS = 2.1


def small_files(folder: str, count: int) -> None:
    """Writes files of 4 kB, a hundred in each subfolder."""
    for n in range(count):
        pathlib.Path(f"{folder}/{n // 100}").mkdir(parents=True, exist_ok=True)
        pathlib.Path(f"{folder}/{n // 100}/{n}").write_text(os.urandom(2000).hex())


def milliseconds_of(servers: list[int], work: Callable[[], object]) -> float:
    before = processor_seconds(servers)
    work()
    time.sleep(0.3 if servers else 0)  # They clean up after they have answered.
    return max(1000 * (processor_seconds(servers) - before), 1)


def edit_and_run(count: int, servers: list[int], *command: object) -> list[float]:
    """Returns the milliseconds that *command* takes after an edit of project/0/0."""
    def edit_often() -> None:
        for n in range(EDITS):
            pathlib.Path("project/0/0").write_text("edited" * (n + 1))
            output_of(*command)

    small_files("project", count)
    time.sleep(SETTLE_SECONDS)
    output_of(*command)
    return [milliseconds_of(servers, edit_often) / EDITS]


def change_blocks(path: str) -> int:
    """Rewrites 1 % of the blocks of a file, and returns its size."""
    blocks = os.path.getsize(path) // BLOCK
    with open(path, "r+b") as file:
        for block in random.sample(range(blocks), max(blocks // 100, 1)):
            os.pwrite(file.fileno(), os.urandom(BLOCK), block * BLOCK)
    return blocks * BLOCK


def await_checkpoint(url: str, after: object = None) -> object:
    """Returns the version of the checkpoint at *url*, once that is not *after*."""
    for _ in range(1200):
        try:
            with urllib.request.urlopen(url) as answer:
                if (version := json.load(answer).get("version")) != after:
                    return version
        except urllib.error.HTTPError as why:
            why.close()
        time.sleep(0.25)
    raise Failure("there is no new checkpoint")


def save_in_coppice(mib: int, servers: list[int], http: int, ask: Callable[..., str]) -> list[float]:
    """Returns the milliseconds of the second save, and the percent of the file that it sends."""
    pathlib.Path("state").write_bytes(os.urandom(mib << 20))
    task = ask("run", "--resume=state", "--resume-every=2s", "--", "sh", "-c", 'ln "$0" . && exec sleep 1000',
               os.path.abspath("state")).strip()
    url = f"http://127.0.0.1:{http}/v1/checkpoints/{task}"
    first, sent = await_checkpoint(url), loopback_bytes()
    size = change_blocks("state")
    spent = milliseconds_of(servers, lambda: await_checkpoint(url, first))
    sent = loopback_bytes() - sent
    ask("cancel", task)
    return [spent, 100 * sent / size]


def save_in_rsync(mib: int) -> list[float]:
    pathlib.Path("state").write_bytes(os.urandom(mib << 20))
    update = "rsync", "--fsync", "--inplace", "--no-whole-file", "--ignore-times", "--stats", "state", "copy"
    output_of(*update)
    size, stats = change_blocks("state"), []
    spent = milliseconds_of([], lambda: stats.append(output_of(*update)))
    sent = sum(int(x.replace(",", "")) for x in re.findall(r"Total bytes \w+: ([\d,]+)", stats[0]))
    return [spent, 100 * sent / size]
