#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Sends files to workers that share none, and fetches the results, while nodes are killed and after a restore.

  files_trial.py BINARY managers        keeps the files on the managers
  files_trial.py BINARY imitation       in an imitation of S3
  files_trial.py BINARY TOOLS [KILLS]   in SeaweedFS; the folder TOOLS has weed and rclone
"""

import collections
import concurrent.futures
import json
import os
import pathlib
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

from harness import s3_servers
from harness.clocked_cluster import PATIENCE, SKIPPED, Node, eventually, free_ports
from harness.patience import with_patience
from harness.seeds import first_seed

EXAMPLE = pathlib.Path(__file__).resolve().parents[3] / "examples/files"
UNSHARE = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]


class Trial:
    """Three managers and two workers. Each worker has a private folder mounted over the shared one."""

    def __init__(self, binary, top, store):
        self.binary = binary
        self.top = top
        self.folder = top / "shared"
        self.home = self.folder / "user"
        self.home.mkdir(parents=True)
        self.ports = free_ports()
        self.s3 = (None if store == "managers" else s3_servers.Imitation(self.ports) if store == "imitation"
                   else s3_servers.Seaweed(self.ports, top / "s3", pathlib.Path(store)))
        self.settings = {"keepalive.interval": "500ms", "raft.election_timeout": "1s", "lease.duration": "8s",
                         "cluster.shards": 2, "files.grace": "5s", "files.max_size": "40MiB",
                         **(s3_servers.settings_for(self.s3.url, top) if self.s3 else {})}
        places = {name: next(self.ports) for name in "abc"}
        self.address = ",".join(f"127.0.0.1:{port}" for port in places.values())
        self.http = f"127.0.0.1:{next(self.ports)}"
        founders = ",".join(f"{name}=127.0.0.1:{port}" for name, port in places.items())
        self.managers = [self.node(name, port, {"cluster.managers": founders, "node.roles": "manager"} | (
            {"node.roles": "manager,gateway", "http.listen": self.http} if name == "a" else {}))
            for name, port in places.items()]
        # w1 accesses the bucket directly, and w2 through the managers.
        self.workers = [self.worker("w1", {}), self.worker("w2", {"files.keys": "none"})]
        self.nodes = self.managers + self.workers

    def node(self, name, port, settings):
        node = Node(self.binary, self.folder, name, port, self.settings | settings)
        node.fakes_time = False
        return node

    def worker(self, name, settings):
        node = self.node(name, next(self.ports),
                         {"node.roles": "worker", "worker.slots": 2, "worker.managers": self.address, **settings})
        own = self.top / name
        own.mkdir()
        shutil.copy(node.conf, own)
        inner = f'mount --bind {own} {self.folder} && exec {shlex.quote(self.binary)} "$@"'
        node.binary = self.top / f"{name}.sh"
        node.binary.write_text(f'#!/bin/sh\ncd /\nexec {shlex.join([*UNSHARE, "sh", "-c", inner])} - "$@"\n')
        node.binary.chmod(0o755)
        return node

    def run(self, *words):
        words = with_patience(words)
        return subprocess.run([self.binary, *map(str, words)], cwd=self.home, capture_output=True, text=True,
                              env={**os.environ, "COPPICE_ADDRESS": self.address}, timeout=3 * PATIENCE, check=False)

    def ask(self, *words):
        """Runs a coppice command that must succeed, and returns its output."""
        done = self.run(*words)
        assert done.returncode == 0, (words, done)
        return done.stdout.strip()

    def refuses(self, cause, *words):
        """Checks that a command fails with a one-line error that contains *cause*."""
        done = self.run(*words)
        assert done.returncode != 0 and cause in done.stderr and done.stderr.count("\n") == 1, (words, done)

    def rows(self, *words):
        """Runs a command with --json, and returns the parsed lines."""
        return [json.loads(line) for line in self.run(*words, "--json").stdout.splitlines()]

    def task(self, name):
        return (self.rows("task", name) or [{}])[0]

    def shell(self, script, *options):
        return self.ask("run", *options, "--", "sh", "-ec", script)

    def fetch(self, path):
        with urllib.request.urlopen(f"http://{self.http}/v1/files/{path}", timeout=PATIENCE) as answer:
            return answer.read()

    def leader_of(self, group):
        name = eventually(lambda: next((x.get("leader") for x in self.rows("shards") if x["group"] == group), None),
                          f"a leader of {group}")
        return next(x for x in self.managers if x.name == name)


def restart(node):
    node.kill()
    node.start()


def expected_total(parts):
    end = parts * 50_000
    sieve = bytearray([0, 0]) + bytearray([1]) * (end - 2)
    for n in range(2, int(end ** 0.5) + 1):
        sieve[n * n::n] = bytes(len(sieve[n * n::n]))
    counts = collections.Counter(n % 10 for n in range(end) if sieve[n])
    return "".join(f"{digit},{count}\n" for digit, count in sorted(counts.items()))


def check_total(trial, run, parts):
    """Waits for the run, and checks the total that its merge job wrote."""
    trial.ask("watch", run)
    trial.ask("get", f"{run}/merge", "--to", run)
    assert (trial.home / run / "total.csv").read_text() == expected_total(parts)


def check_one_command(trial):
    """Inputs arrive with their modes, and outputs come back, also by HTTP."""
    data = random.randbytes(5_000_000)
    (trial.home / "job/.git").mkdir(parents=True)
    for name, text in {"in put": data, "a.log": b"", "go.sh": b"ls -A job; cat job/in*t >out"}.items():
        (trial.home / "job" / name).write_bytes(text)
    (trial.home / "job/go.sh").chmod(0o700)
    for worker in "w1", "w2":
        (trial.home / "out").unlink(missing_ok=True)
        script = f"test ! -e {trial.home}; job/go.sh; echo {worker} >>out"
        printed = trial.shell(script, "--follow", "--node", worker, "--input=job", "--exclude=*.log", "--output=out")
        assert printed == "go.sh\nin put" and (trial.home / "out").read_bytes() == data + f"{worker}\n".encode()
        task = trial.rows("tasks")[-1]["id"]
        assert json.loads(trial.fetch(task))["files"][0]["size"] == "5000003"
        assert trial.fetch(f"{task}/content?path=out") == data + f"{worker}\n".encode()


def check_relayed_chunks(trial):
    """A worker without keys writes large chunks to the bucket, and leaves no parts on the managers."""
    if trial.s3:
        before = chunks_in(trial.s3)
        trial.shell("head -c 9M /dev/urandom >o", "--wait", "--node=w2", "--output=o")
        assert 3 <= len(chunks_in(trial.s3) - before) < 9 and not list(trial.folder.glob("**/chunks/incoming/*"))


def check_local_edit(trial):
    """An input that comes back untouched does not undo an edit."""
    (trial.home / "job/code").write_text("old")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        followed = pool.submit(trial.run, "run", "--follow", "--input=job/code", "--output=job", "--", "sh", "-c",
                               f"cd job; >{trial.top}/runs; until [ -e {trial.top}/go ]; do sleep 0.05; done; >made")
        eventually((trial.top / "runs").exists, "its start")
        (trial.home / "job/code").write_text("new")
        os.utime(trial.home / "job/code", (1e9, 1e9))  # An old date, as if the file had been moved here.
        (trial.top / "go").touch()
    assert followed.result().returncode == 0 and "'job/code' was changed locally" in followed.result().stderr
    assert (trial.home / "job/code").read_text() == "new" and (trial.home / "job/made").exists()
    printed = trial.run(
        "run", "--follow", "--input=job/code", "--exclude=*.pt", "--output=job/*", "--", "sh", "-c",
        "cd job; cp -p code was; printf own >code; touch -r was code; >a.pt; mkfifo pipe; ln -s no link")
    assert printed.returncode == 0 and (trial.home / "job/code").read_text() == "own", printed
    for text in "out of the task's outputs: 'job/a.pt'", "'job/pipe' is left out", "'job/link' is left out":
        assert text in printed.stdout + printed.stderr, printed


def check_kept_edits(trial):
    """A fetch keeps what has changed since the submit, once, and replaces the rest."""
    def texts():
        return {x.name: os.readlink(x) if x.is_symlink() else x.read_text() for x in folder.iterdir()}

    folder = trial.home / "doc"
    folder.mkdir()
    for name in "edited", "stale":
        (folder / name).write_text("old")
    written_at = time.time()
    eventually(lambda: time.time() > written_at + 0.5, "a gap before the submit")
    task = trial.shell("cd doc; printf new | tee stale made linked", "--wait", "--input=doc", "--output=doc")
    (folder / "edited").write_text("own")
    os.utime(folder / "edited", (1e9, 1e9))
    (folder / "made").write_text("own")
    (folder / "linked").symlink_to("edited")
    wanted = {"edited": "old", "edited.local": "own", "stale": "new", "made": "new", "made.local": "own",
              "linked": "new", "linked.local": "edited"}
    assert "your version is now 'doc/edited.local'" in trial.run("get", "-q", task).stderr
    assert texts() == wanted, texts()
    assert trial.run("get", "-q", task).stderr == "" and texts() == wanted, texts()
    for text in "own", "second":
        (folder / "made").write_text(text)
        trial.ask("get", task)
    assert texts() == wanted | {"made.local2": "second"}, texts()


def check_mistakes(trial):
    """Each mistake gets one line."""
    with open(trial.home / "huge", "wb") as file:
        file.truncate(41 << 20)
    trial.refuses("the largest: 'huge' (41.0 MiB)", "run", "--input=huge", "--", "true")
    trial.refuses("'**'", "run", "--input=job/**/x", "--", "true")
    trial.refuses("would both be 'job'", "run", "--input=../user/job", f"--input={trial.home}/job", "--", "true")
    trial.refuses("no such file", "run", "--input=none", "--", "true")
    for script, cause in ("true", "did not write its output 'o'"), ("truncate -s 41M o", "the largest: 'o'"):
        task = trial.run("run", "--wait", "--attempts=1", "--output=o", "--", "sh", "-c", script).stdout.strip()
        assert cause in trial.task(task)["cause"], trial.task(task)
    got = trial.run("get", task, "--to=large")
    assert got.returncode == 0 and "has failed" in got.stderr, got
    assert (trial.home / "large/o").stat().st_size == 41 << 20
    task = trial.run("run", "--wait", "--attempts=1", "--output=o", "--", "false").stdout.strip()
    trial.refuses("has not succeeded", "get", task)


def check_long_list(trial):
    """A list that is too long for a spec is stored, and each piece gets its item."""
    (trial.home / "list").write_text("".join(f"{n}-{'x' * 990}\n" for n in range(1000)))
    job = trial.ask("run", "--split=@list", "--in=1h", "--", "echo", "{{item}}")
    assert "storedItems" not in trial.ask("task", job, "--json"), "a list that fits stays in the spec"
    trial.ask("cancel", job)
    (trial.home / "list").write_text("".join(f"{n}-{'x' * 40}\n" for n in range(100_000)))
    job = trial.shell('echo "$COPPICE_ITEM" >{{item}}', "--split=@list", "--output={{item}}")
    assert "storedItems" in trial.ask("task", job, "--json")
    eventually(lambda: trial.task(f"{job}/2").get("state") == "SUCCEEDED", "a piece")
    trial.ask("cancel", job)
    assert trial.fetch(f"{job}/2/content?path=2-{'x' * 40}") == f"2-{'x' * 40}\n".encode()


def check_checkpoint(trial):
    """A large folder is a checkpoint for the attempt on another worker."""
    script = f"""
        if [ -n "$COPPICE_CHECKPOINT" ]; then rm -r state && cd "$COPPICE_CHECKPOINT"; exec sha256sum -c sum; fi
        mkdir state; cd state; head -c 20M /dev/urandom >model; sha256sum model >sum
        {trial.binary} checkpoint .; rm model; sleep 600"""
    task = trial.shell(script, "--backoff=10ms")
    eventually(lambda: trial.task(task).get("checkpoint"), "the checkpoint")
    worker = next(x for x in trial.workers if x.name == trial.task(task)["node"])
    worker.kill()
    trial.ask("watch", task)
    assert trial.ask("logs", task) == "model: OK" and int(trial.task(task)["attempts"][1]["resumedBytes"]) > 20 << 20
    worker.start()


def check_store_away(trial):
    """Outputs wait for the store, also through an adoption; that is no stall, and status says why."""
    if not trial.s3:
        return
    trial.s3.set_away(True)
    task = trial.shell("echo once; echo late >o", "--output=o", "--node=w1", "--stall-timeout=6s", "--attempts=1")
    eventually(lambda: "is blocked while storing its outputs: S3" in trial.run("status").stdout, "the trouble")
    time.sleep(6)  # The outage outlasts the stall timeout.
    os.kill(int(next(x for x in trial.rows("nodes") if x["name"] == "w1")["pid"]), signal.SIGKILL)
    trial.s3.set_away(False)
    trial.ask("watch", task)
    assert trial.task(task)["attempt"] == 1 and trial.fetch(f"{task}/content?path=o") == b"late\n"


def check_kills(trial):
    """The example gives the right bytes while workers and leaders are killed."""
    shutil.copytree(EXAMPLE, trial.home / "example")
    flow = trial.home / "example/pipeline.toml"
    flow.write_text(flow.read_text().replace("[defaults]", '[defaults]\nattempts = 100\nmax_backoff = "1s"'))
    trial.ask("apply", flow)
    shutil.rmtree(trial.home / "example")
    for group in (["files", "shard-0", "shard-1", "cluster"] * 100)[:int(sys.argv[3]) if sys.argv[3:] else 2]:
        run = trial.ask("flow", "start", "demo/pipeline")
        job = random.choice(["produce", "work/0", "work/3"])
        eventually(lambda: trial.task(f"{run}/{job}").get("state") == "SUCCEEDED", job)
        restart(trial.leader_of(group))
        restart(random.choice(trial.workers))
        check_total(trial, run, 8)
    trial.last_run = run


def chunks_in(s3):
    return {key for key in s3.keys() if "/marks/" not in key}


def check_restore(trial):
    """A restored cluster has code and outputs, and removes what it no longer needs, but nothing of the former one."""
    trial.ask("backup", "all.coppice")
    for node in trial.nodes:
        node.kill()
    former = chunks_in(trial.s3) if trial.s3 else set()
    single = trial.node("r", next(trial.ports), {"node.roles": "manager,worker"})
    trial.nodes, trial.address = [single], single.address
    trial.ask("restore", "all.coppice", "--config", single.conf)
    single.start()
    shutil.rmtree(trial.home / trial.last_run)
    check_total(trial, trial.last_run, 8)
    check_total(trial, trial.ask("flow", "start", "demo/pipeline", "-p", "parts=2"), 2)
    trial.ask("flow", "remove", "demo/pipeline")
    assert single.stop() == 0
    single.conf.write_text(single.conf.read_text() + "history.keep = 1s\ndedupe.window = 1s\n")
    single.start()
    bare = trial.ask("run", "--wait", "--", "true")
    eventually(lambda: trial.run("task", bare).returncode != 0, "the end of the history", pause=0.2)
    shutil.rmtree(trial.home / trial.last_run)
    check_total(trial, trial.last_run, 8)
    kept = len(trial.rows("tasks", "--product=demo"))
    trial.ask("product", "set", "demo", "--max-files", "1KiB")
    trial.ask("product", "set", "default", "--history", "1s")
    eventually(lambda: len(trial.rows("tasks", "--product=demo")) < kept, "the removal for the cap", pause=0.2)
    trial.ask("product", "set", "demo", "--history", "1s")
    eventually(lambda: trial.run("files").stdout == "0 B on the managers, 0 B in buckets\n", "an empty store",
               pause=0.2)
    if trial.s3:
        eventually(lambda: chunks_in(trial.s3) == former, "only the objects of the former cluster", pause=0.2)
        assert single.stop() == 0
        single.conf.write_text(single.conf.read_text() + "files.clean_restored = yes\n")
        single.start()
        eventually(lambda: not chunks_in(trial.s3), "an empty bucket", pause=0.2)


def main():
    if subprocess.run([*UNSHARE, "true"], check=False).returncode != 0:
        print("SKIPPED: no mount namespaces")
        return SKIPPED
    random.seed(first_seed())
    with tempfile.TemporaryDirectory(prefix="coppice-files-") as name:
        trial = Trial(str(pathlib.Path(sys.argv[1]).resolve()), pathlib.Path(name), sys.argv[2])
        try:
            for node in trial.nodes:
                node.start()
            eventually(lambda: trial.run("run", "--wait", "--", "true").returncode == 0, "the cluster")
            for check in (check_one_command, check_relayed_chunks, check_local_edit, check_kept_edits, check_mistakes,
                          check_long_list, check_checkpoint, check_store_away, check_kills, check_restore):
                print(check.__doc__, flush=True)
                check(trial)
        except BaseException:
            for node in trial.nodes:
                print(f"-- {node.name}\n{node.log()[-2500:]}")
            raise
        finally:
            for node in trial.nodes:
                node.kill()
            if trial.s3:
                trial.s3.stop()
    print("passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
