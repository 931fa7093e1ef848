#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Writes the figures of the recorded run of bench/publish into the marked blocks of the manual."""

import argparse
import json
import pathlib
import re
import statistics
import sys
import textwrap
from collections.abc import Callable, Iterator
from typing import Any

from report import OURS, bullets, markdown_table, number, rows_of, table

ROOT = pathlib.Path(__file__).resolve().parents[2]
RUN = ROOT / "docs/measurements/performance.json"
PAGES = ROOT / "README.md", ROOT / "docs/performance.md"
#: The marker names a function of `BLOCKS`, and its arguments.
BLOCK = re.compile(r"^(<!-- bench/publish: (.*?) -->\n).*?^(?=<!-- end -->)", re.MULTILINE | re.DOTALL)

Run = dict[str, Any]

#: The README's rows: the work, its title, its unit, and how to say the ratio to each other system.
HEADLINES: list[tuple[str, str, str, dict[str, str]]] = [
    ("pipeline", "a pipeline of 300 samples and 3 steps, processor time", " s", {"Snakemake": "{} of Snakemake's"}),
    ("edit", "edit one of 10,000 input files and run again, processor time", " ms",
     {"rsync": "{} times that of rsync, which runs no task"}),
    ("save", "a checkpoint of 512 MiB in which 1 % has changed, processor time", " ms", {"rsync": "{} of rsync's"}),
    ("numpy", "a Python call with numpy, processor time", " ms", {"Dask": "{} of Dask's"}),
    ("batches", "tasks per second from submit to end, in batches of 100, with one manager", "",
     {"Redis": "{} of Redis Streams", "Redis with records": "{} if Redis also keeps keys and outcomes"}),
    ("secure", "with three managers and TLS", "", {"one manager": "{} of one manager"}),
    ("requests", "with one HTTP request for each task", "", {}),
    ("commands", "real commands per second", "", {"xargs": "{} of `xargs`"}),
    ("start", "from submit to start, when idle", " ms", {"Redis": "{} times as long as Redis Streams"}),
    ("chain", "a chain of 400 steps", " s", {"Temporal": "{} of the time on Temporal's development server"}),
    ("failover", "from killing the leader of three managers to the next write", " ms", {})]


def origin(run: Run) -> str:
    return textwrap.fill(f"All figures are from one run of commit {run['commit']} on {run['date']}, on {run['cores']} "
                         f"cores of one machine ({run['processor']}). Comparisons have {run['rounds']} rounds.", 120)


def headlines(run: Run) -> str:
    rows = {(x.measure.work, x.system): x for x in rows_of(run["results"]) if x.measure.place == 0}
    return markdown_table(["work", "Coppice", "compared within each round"], [
        [title, number(statistics.median(rows[work, OURS].figures)) + unit,
         "; ".join(text.format(number(statistics.median(rows[work, x].ratios))) for x, text in others.items())]
        for work, title, unit, others in HEADLINES])


def comparison(run: Run, *works: str) -> str:
    return table([x for x in rows_of(run["results"]) if x.measure.work in works])


def peers(run: Run) -> str:
    return bullets(text for name, text in run["terms"].items() if name != OURS)


def replays(run: Run) -> str:
    def figures(lines: list[str], name: str) -> list[float]:
        return [float(x) for x in next(x for x in lines if x.startswith(name)).split()[-4:]]

    def row(name: str, outputs: dict[str, list[str]]) -> list[str]:
        use, mean, _, worst = figures(outputs["with limits"], OURS)
        _, mean_ratio, _, worst_ratio = figures(outputs["with limits"], "ratio")
        return [name, outputs["with limits"][0].split()[0], f"{mean:.0f} min", f"{mean_ratio:.2f}", f"{worst:.0f} min",
                f"{worst_ratio:.2f}", f"{use:.1f} %", f"{figures(outputs['without limits'], OURS)[0]:.1f} %"]

    return markdown_table(["log", "jobs", "mean wait", "÷ EASY's", "worst wait of large jobs", "÷ EASY's",
                           "utilisation", "without time limits"], [row(*x) for x in run["replays"].items()])


def worker_rows(lines: list[str]) -> Iterator[list[str]]:
    """Reads the output of worker_scale."""
    text, count = "\n".join(lines), int(lines[0].split()[0])
    restart, tasks = re.findall(r"connected again in (\S+ s); (\d+) tasks run", text)[0]
    for source, core, memory, status in re.findall(
            r"^(?:idle|with tasks (.*) each): (\S+ %) of a core, (\d+ MB).*\n +coppice status: (\S+ s)", text, re.M):
        yield [f"{count:,}", f"{int(tasks):,}, each worker's {source}" if source else "none", core, memory, status,
               restart if source else ""]


def workers(run: Run) -> str:
    return markdown_table(["workers", "long tasks", "manager's share of a core", "its memory", "`coppice status`",
                           "connected again"], [row for x in run["workers"].values() for row in worker_rows(x)])


def instructions(run: Run) -> str:
    head, _, *rows = ([cell.strip() for cell in x.strip("|").split("|")] for x in run["instructions"])
    # The second column names the build.
    return markdown_table(head[:1] + head[2:], [x[:1] + x[2:] for x in rows])


BLOCKS: dict[str, Callable[..., str]] = {
    "origin": origin, "headlines": headlines, "comparison": comparison, "peers": peers, "replays": replays,
    "workers": workers, "instructions": instructions}


def update(run: Run, only_check: bool) -> None:
    def fill(block: re.Match[str]) -> str:
        name, *words = block[2].split()
        return f"{block[1]}\n{BLOCKS[name](run, *words)}\n\n"

    for page in PAGES:
        old = page.read_text("utf-8")
        new, count = BLOCK.subn(fill, old)
        if count == 0:
            sys.exit(f"{page} has no block that begins with '<!-- bench/publish: NAME -->'")
        if not only_check:
            page.write_text(new, "utf-8")
        elif new != old:
            sys.exit(f"{page} differs from {RUN.name}; to rewrite its figures, run bench/comparison/pages.py")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing; fail if a page is stale")
    update(json.loads(RUN.read_text("utf-8")), parser.parse_args().check)


if __name__ == "__main__":
    main()
