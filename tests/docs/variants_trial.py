#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the guide's pipeline while a worker and the leader are killed. It must find the same variants as make."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tomllib

from check_docs import read_page
from examples import ROOT  # Makes harness importable.
from harness.clocked_cluster import Cluster, eventually, try_out

SAMPLES = [f"S{n}" for n in range(1, 25)]
PIECES = 2 * len(SAMPLES) + 2
# Each job has a folder, with links that give its script the same paths as under Coppice.
MAKEFILE = f"""
merge/all.vcf: {" ".join(f"call/{x}/calls.bcf" for x in SAMPLES)}
\tmkdir merge; cd merge; ln -s ../call; bash -e ../merge.sh
index/ref.fa:
\tmkdir index; cd index; cp ../ref.fa .; bash -e ../index.sh
align/%/reads.bam: index/ref.fa
\tmkdir -p $(@D); cd $(@D); ln -s ../../index ../../reads .; \\
\tS=$* R1=reads/$*_1.fq R2=reads/$*_2.fq bash -e ../../align.sh
call/%/calls.bcf: align/%/reads.bam
\tmkdir -p $(@D); cd $(@D); ln -s ../../index; ln -s ../../align/$* align; bash -e ../../call.sh
"""


def write_project(folder):
    """Writes the guide's files, for more samples and a longer genome."""
    folder.mkdir()
    for block in read_page(ROOT / "docs/guides/pipeline.md").blocks:
        if name := re.fullmatch(r"# (\w+\.\w+)", block.lines[0]):
            (folder / name[1]).write_text("\n".join(block.lines) + "\n")
    script = (folder / "simulate.sh").read_text()
    for old, new in {"in 1 2 3": f"in $(seq {len(SAMPLES)})", "k=20000": "k=200000", "-N 1500": "-N 15000"}.items():
        assert old in script
        script = script.replace(old, new)
    subprocess.run(["sh", "-ec", script], cwd=folder, check=True)
    (folder / "samples.csv").write_text(
        "sample,r1,r2\n" + "".join(f"{x},reads/{x}_1.fq,reads/{x}_2.fq\n" for x in SAMPLES))


def variants_of(file):
    return [x for x in file.read_text().splitlines() if not x.startswith("##")]


def run_make(project, folder):
    shutil.copytree(project, folder)
    for name, job in tomllib.loads((folder / "pipe.toml").read_text())["jobs"].items():
        (folder / f"{name}.sh").write_text(job["script"])
    (folder / "Makefile").write_text(MAKEFILE)
    subprocess.run(["make", "-j2"], cwd=folder, check=True, capture_output=True)
    return variants_of(folder / "merge/all.vcf")


def start(cluster, project):
    return subprocess.Popen(
        [cluster.binary, "flow", "start", "pipe.toml", "--follow", "--to", "results"], cwd=project, text=True,
        env=os.environ | {"COPPICE_ADDRESS": ",".join(x.address for x in cluster.managers)},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def expect_end(client, counts):
    output = client.communicate(timeout=900)[0]
    assert client.returncode == 0 and f"succeeded: {counts}\n" in output, output


def run(binary, folder):
    write_project(project := folder / "project")
    expected = run_make(project, folder / "make")
    assert len(expected) > 1_000
    cluster = Cluster(binary, folder, settings={"worker.slots": 2})
    for node in cluster.nodes:
        node.fakes_time = False
    try:
        cluster.start()
        client = start(cluster, project)
        run_id = next(x for x in client.stdout if re.fullmatch(r"[\d.]+\n", x)).strip()

        def await_calls(count):
            eventually(lambda: cluster.ask("tasks", "--json", "--state=succeeded", f"--of={run_id}/call").count("\n")
                       >= count, f"{count} samples are called", pause=0.2)
            assert client.poll() is None, "the run has ended before the fault"

        await_calls(3)
        cluster.workers[0].kill()
        await_calls(10)
        leader = cluster.leader()[0]
        leader.kill()
        await_calls(14)
        leader.start()
        cluster.workers[0].start()
        expect_end(client, f"{PIECES} ran")
        assert variants_of(project / "results/merge/all.vcf") == expected
        print(f"{len(expected) - 1} variants of {len(SAMPLES)} samples equal make's; a worker and the leader died")

        cluster.leader()[0].kill()
        shutil.rmtree(project / "results")
        expect_end(start(cluster, project), f"0 ran, {PIECES} reused")
        assert variants_of(project / "results/merge/all.vcf") == expected
        print("with the next leader, a second run repeats nothing")
    finally:
        cluster.kill()
    return True


sys.exit(try_out(run, pathlib.Path(sys.argv[1]).resolve(), "coppice-variants-"))
