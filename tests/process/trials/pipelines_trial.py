#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Starts a pipeline by sample with one command, and uses its results: pipelines_trial.py BINARY."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

from harness.clocked_cluster import PATIENCE, Node, eventually, free_ports

FLOW = """flow = "lab/pipe"
[defaults]
reuse = true
[jobs.align]
table = "samples.csv"
piece_name = "{{item.sample}}"
input = ["ref", "{{item.reads}}"]
env = { R = "{{item.reads}}" }
script = 'cat ref "$R" >bam; ! grep -q broken bam'
output = "bam"
[jobs.call]
each = "align"
input = "align:bam"
script = 'xargs <align/bam >vcf'
output = "vcf"
"""
OUTER = """flow = "lab/outer"
[defaults]
reuse = true
[jobs.sub]
flow = "lab/pipe"
[jobs.merge]
input = "sub:vcf"
script = 'cat sub/call/*/vcf >all'
output = "all"
[jobs.late]
after = ["sub", "merge"]
script = 'echo >out'
output = "out"
"""
GATED = """flow = "lab/gated"
[jobs.gate]
approve = true
script = 'echo passed >out'
output = "out"
"""


def write(path: str, *lines: str) -> None:
    pathlib.Path(path).parent.mkdir(exist_ok=True)
    pathlib.Path(path).write_text("".join(f"{x}\n" for x in lines), encoding="utf-8")


def results(folder: str = "results") -> dict[str, str]:
    files = pathlib.Path(folder).rglob("[!.]*")
    return {str(x.relative_to(folder)): x.read_text().strip() for x in files if x.is_file()}


def command(node: Node, *words: str) -> list[str]:
    return [node.binary, words[0], "--connect", node.address, f"--patience={PATIENCE}s", *words[1:]]


def ask(node: Node, *words: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(command(node, *words), capture_output=True, text=True, timeout=2 * PATIENCE, check=False)
    assert done.returncode == code, done
    return done


def start(node: Node, counts: str, *words: str) -> str:
    """Follows a run that succeeds with these counts, and returns its id."""
    done = ask(node, "flow", "start", *words, "--follow", "--to", "results")
    assert done.stderr.splitlines()[-1] == f"succeeded: {counts}", done.stderr
    return done.stdout.strip()


def check_batches(node: Node) -> None:
    """The folder has only the results of the last run that succeeded, and a file is not the stored flow."""
    start(node, "4 ran", "pipe.toml")
    assert results() == {"call/A/vcf": "ref a", "call/B/vcf": "ref b"}
    assert not ask(node, "flow", "list", "--json").stdout
    ask(node, "apply", "pipe.toml")
    write("other/sheet.csv", "sample,reads", "B,b", "C,c")
    write("other/b", "b")
    write("other/c", "broken")
    failed = ask(node, "flow", "start", "pipe.toml", "--table", "other/sheet.csv", "-f", "--to", "results", code=1)
    assert "1 failed" in failed.stderr and "align/C" in failed.stderr.splitlines()[-1], failed.stderr
    assert "FAILED" not in ask(node, "flow", "list", "--json").stdout
    assert "keeps the files" in ask(node, "retry", failed.stdout.strip()).stderr
    write("lax.toml", FLOW.replace("table =", "max_failed = 1\ntable ="))
    lax = ask(node, "flow", "start", "lax.toml", "--table", "other/sheet.csv", "-f", "--to", "lax")
    assert "align has no outputs of C;" in lax.stderr, lax.stderr
    write("other/c", "c")
    start(node, "2 ran, 2 reused", "lab/pipe", "--table", "align=other/sheet.csv")
    assert results() == {"call/B/vcf": "ref b", "call/C/vcf": "ref c"}


def check_stored_inputs(node: Node) -> None:
    """Outputs are inputs without a download, unless a local file has that name."""
    run = start(node, "4 ran", "lab/pipe", "--fresh")
    start(node, "4 ran", "lab/pipe", "--input", f"ref={run}/call/B:vcf")
    assert results() == {"call/A/vcf": "ref b a", "call/B/vcf": "ref b b"}
    write(f"{run}:vcf", "local")
    inputs = "--input", f"{run}/call:vcf", "--input", f"{run}:vcf"
    assert ask(node, "run", "-f", *inputs, "--", "cat", "A/vcf", f"{run}:vcf").stdout == "ref a\nlocal\n"
    assert "no such output" in ask(node, "run", "--input", f"{run}/call:typo", "--", "true", code=4).stderr


def forecast(node: Node, *words: str) -> dict[str, tuple[int, ...]]:
    """Returns how many pieces of each job would be reused, would run, and depend on other work."""
    rows = map(json.loads, ask(node, "flow", "start", *words, "--dry-run", "--json").stdout.splitlines())
    return {x["job"]: tuple(x.get(key, 0) for key in ("reused", "runs", "depends")) for x in rows}


def check_forecasts(node: Node) -> None:
    """A dry run has the same keys as the leader, and explain says which part of a key has changed."""
    write("outer.toml", OUTER)
    start(node, "2 ran, 4 reused", "outer.toml")
    assert forecast(node, "outer.toml") == {"sub/align": (2, 0, 0), "sub/call": (2, 0, 0),
                                            "merge": (1, 0, 0), "late": (1, 0, 0)}
    assert forecast(node, "lab/pipe", "--fresh") == {"align": (0, 2, 0), "call": (0, 2, 0)}
    write("b", "other")
    ask(node, "apply", "pipe.toml")
    assert forecast(node, "outer.toml") == {"sub/align": (1, 1, 0), "sub/call": (1, 0, 1),
                                            "merge": (0, 0, 1), "late": (0, 0, 1)}
    run = start(node, "4 ran, 2 reused", "outer.toml")
    assert "ran because its inputs differ from those in " in ask(node, "explain", f"{run}/sub/call/B").stdout
    assert "/call/A\n" in ask(node, "explain", f"{run}/sub/call/A").stdout


def check_latest(node: Node) -> None:
    """A retry minds the contents of a finished job's input, and not its time."""
    write("plain.toml", 'flow = "lab/plain"', "[jobs.copy]", 'input = "ref"', 'command = "true"')
    ask(node, "apply", "plain.toml")
    run = start(node, "1 ran", "lab/plain")
    for text, code in ("new", 4), ("ref", 0):
        write("ref", text)
        ask(node, "apply", "plain.toml")
        ask(node, "retry", "--latest", run, code=code)


def check_undeclared(node: Node) -> None:
    """The files of a last job without outputs are named."""
    write("bare.toml", 'flow = "lab/bare"', "[jobs.a]", 'command = "touch all.csv"', "[jobs.b]", 'command = "true"')
    printed = ask(node, "flow", "start", "bare.toml", "--follow").stderr
    assert printed.count("has written") == printed.count("'all.csv'; to fetch") == 1, printed


def check_restart(node: Node) -> None:
    """The command follows its run through a restart of the manager."""
    write("gated.toml", GATED)
    with subprocess.Popen(command(node, "flow", "start", "gated.toml", "-f", "--to", "gated"), text=True,
                          stdout=subprocess.PIPE) as client:
        assert client.stdout
        run = client.stdout.readline().strip()
        node.kill()
        node.start()
        eventually(lambda: '"paused":true' in ask(node, "task", "--json", f"{run}/gate").stdout, "the job waits")
        ask(node, "resume", f"{run}/gate")
        assert client.wait(PATIENCE) == 0
    assert results("gated") == {"gate/out": "passed"}


def main() -> None:
    binary = str(pathlib.Path(sys.argv[1]).resolve())
    ports = free_ports()
    with tempfile.TemporaryDirectory(prefix="coppice-pipelines-") as folder:
        node = Node(binary, pathlib.Path(folder), "x", next(ports), {"node.roles": "manager,worker", "worker.slots": 2})
        node.fakes_time = False
        os.chdir(folder)
        os.environ["XDG_CACHE_HOME"] = f"{folder}/cache"
        write("pipe.toml", FLOW)
        write("samples.csv", "sample,reads", "A,a", "B,b")
        for name in "ref", "a", "b":
            write(name, name)
        node.start()
        try:
            for check in (check_batches, check_stored_inputs, check_forecasts, check_latest, check_undeclared,
                          check_restart):
                print(check.__doc__, flush=True)
                check(node)
        finally:
            node.stop()


if __name__ == "__main__":
    main()
