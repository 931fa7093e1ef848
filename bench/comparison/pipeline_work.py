# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs three trivial steps for each sample and a merge, in the current folder: at first, unchanged, and corrected."""

import os
import pathlib

from processes import Failure, output_of, processor_seconds

FLOW = """flow = "bench/pipeline"
[defaults]
reuse = true
[jobs.a]
table = "samples.csv"
piece_name = "{{item.sample}}"
input = ["ref", "{{item.reads}}"]
env = { R = "{{item.reads}}" }
script = "cat ref $R >out"
output = "out"
[jobs.b]
each = "a"
input = "a:out"
script = "cat a/out >out"
output = "out"
[jobs.c]
each = "b"
input = "b:out"
script = "cat b/out >out"
output = "out"
[jobs.merge]
input = "c:out"
script = "cat c/*/out >all"
output = "all"
"""

SNAKEFILE = """import csv
READS = {x["sample"]: x["reads"] for x in csv.DictReader(open("samples.csv"))}
rule merge:
    input: expand("c/{sample}", sample=sorted(READS))
    output: "results/merge/all"
    shell: "cat {input} >{output}"
rule a:
    input: "ref", lambda x: READS[x.sample]
    output: "a/{sample}"
    shell: "cat {input} >{output}"
rule b:
    input: "a/{sample}"
    output: "b/{sample}"
    shell: "cat {input} >{output}"
rule c:
    input: "b/{sample}"
    output: "c/{sample}"
    shell: "cat {input} >{output}"
"""


def three_runs(count: int, servers: list[int], *command: object) -> list[float]:
    """Returns the processor seconds of each run, whose results it checks."""
    reads = [pathlib.Path(f"reads/s{n:06}") for n in range(count)]
    os.mkdir("reads")
    for file in reads:
        file.write_text(f"{file}\n")
    pathlib.Path("ref").write_text("ref\n")
    pathlib.Path("samples.csv").write_text("sample,reads\n" + "".join(f"{x.name},{x}\n" for x in reads))

    def run() -> float:
        before = processor_seconds(servers)
        output_of(*command)
        spent = processor_seconds(servers) - before
        if pathlib.Path("results/merge/all").read_text() != "".join(f"ref\n{x.read_text()}" for x in reads):
            raise Failure("the merged result is wrong")
        return spent

    first, unchanged = run(), run()
    reads[count // 2].write_text("corrected\n")
    return [first, unchanged, run()]


def pipeline_in_coppice(binary: pathlib.Path, port: int, node: int, count: int) -> list[float]:
    pathlib.Path("pipe.toml").write_text(FLOW)
    return three_runs(count, [node], "env", f"XDG_CACHE_HOME={os.getcwd()}/cache", binary, "flow", "start",
                      f"--connect=127.0.0.1:{port}", "pipe.toml", "--follow", "--to=results")


def pipeline_in_snakemake(slots: int, count: int) -> list[float]:
    pathlib.Path("Snakefile").write_text(SNAKEFILE)
    return three_runs(count, [], "snakemake", f"--cores={slots}", "--scheduler=greedy", "--quiet")
