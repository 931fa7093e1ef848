#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Stores large files while managers are killed and replaced, fills the store, and restores it."""

import argparse
import concurrent.futures
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time
import urllib.request

from harness.clocked_cluster import Node, eventually
from harness.stored_cluster import cluster

MIB = 1 << 20


def add_node(trial, name, settings):
    node = Node(trial.binary, trial.folder, name, next(trial.ports), {"keepalive.interval": "300ms", **settings})
    node.fakes_time = False
    trial.workers.append(node)
    return node


def add_worker(trial, name, **settings):
    managers = ",".join(x.address for x in trial.nodes)
    node = add_node(trial, name, {"node.roles": "worker", "worker.managers": managers, **settings})
    node.start()
    return node


def shell(trial, script, *options):
    return trial.ask("run", *options, "--", "sh", "-ec", script).strip()


def make_output(trial, size, *options):
    return shell(trial, f"head -c {size} /dev/urandom >out; sha256sum out >sum", "--output=out", "--output=sum",
                 *options)


def check_output(trial, task):
    got = trial.folder / "got"
    shutil.rmtree(got, ignore_errors=True)
    trial.ask("get", task, f"--to={got}")
    assert hashlib.sha256((got / "out").read_bytes()).hexdigest() == (got / "sum").read_text()[:64], task


def private_bytes(node):
    """Returns the anonymous resident memory of a node's process."""
    keeper = node.keeper.pid
    for child in pathlib.Path(f"/proc/{keeper}/task/{keeper}/children").read_text().split():
        status = pathlib.Path(f"/proc/{child}/status").read_text()
        if "coppice-node" in status:
            return int(re.search(r"RssAnon:\s*(\d+)", status)[1]) * 1024
    return 0


def replace(args):
    """Each manager in turn is wiped or replaced during uploads and collection. No acknowledged file is lost."""
    settings = {"node.roles": "manager", "files.grace": "6s"}
    with cluster(args.binary, **settings) as trial:
        trial.start()
        worker = add_worker(trial, "w", **{"worker.slots": 2})
        kept, stop = [], threading.Event()

        def upload():
            while not stop.wait(0.3):
                tasks = [make_output(trial, "1M", "--attempts=20", "--patience=60s") for _ in range(2)]
                for task in tasks:
                    trial.await_success(task)
                kept.append(tasks[0])
                trial.ask("files", tasks[1], "--remove", "--patience=60s")

        def has_three_voters(group):
            members = [x for x in trial.rows("managers", f"--group={group}") if x.get("role") != "NONE"]
            return (sorted(x.get("name", "") for x in members) == sorted(x.name for x in trial.nodes)
                    and all(x.get("role") in ("LEADER", "VOTER") and x.get("connected") for x in members))

        def await_voters():
            # Each group changes its members by itself. One that lags would lose its majority in the next turn.
            eventually(lambda: all(map(has_three_voters, ("cluster", "shard-0", "files"))), "three voters", pause=0.2)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            uploads = pool.submit(upload)
            try:
                for turn in range(args.replacements):
                    count = len(kept)
                    eventually(lambda n=count: uploads.done() or len(kept) > n, "an upload")
                    old = trial.nodes[turn % 3]
                    if turn % 3 == 0:
                        old.kill()
                        shutil.rmtree(trial.folder / old.name)
                        set_managers(old, trial.nodes)
                        old.start()
                    else:
                        swap_manager(trial, old, f"n{turn}", settings, is_dead=turn % 3 == 2)
                    await_voters()
                    if old not in trial.nodes:
                        old.kill()
                        shutil.rmtree(trial.folder / old.name)
            finally:
                stop.set()
            uploads.result()
        worker.kill()
        for task in kept:
            check_output(trial, task)
        for node in trial.nodes:
            eventually(lambda x=node: len(list((trial.folder / x.name).glob("chunks/??/*"))) == len(kept),
                       f"only the chunks in use on {node.name}", 120, 0.5)
        return f"{len(kept)} files"


def set_managers(node, managers):
    others = re.sub(r"cluster.managers = .*\n", "", node.conf.read_text())
    node.conf.write_text(f"{others}cluster.managers = {','.join(f'{x.name}={x.address}' for x in managers)}\n")


def swap_manager(trial, old, name, settings, is_dead):
    """Replaces the manager `old` with a new one. With `is_dead`, kills the old one first."""
    others = [x for x in trial.nodes if x is not old]
    new = add_node(trial, name, {"raft.election_timeout": "400ms", **settings})
    set_managers(new, [*others, new])
    if is_dead:
        old.kill()
        trial.ask("manager", "remove", old.name, "--patience=30s")
    new.start()
    trial.ask("manager", "add", f"{name}={new.address}", "--patience=30s")
    if not is_dead:
        trial.ask("manager", "remove", old.name, "--patience=30s")
    trial.nodes[trial.nodes.index(old)] = new
    trial.workers.append(old)


def move(args):
    """Restart files move between two workers while a manager is killed during the upload."""
    with cluster(args.binary, **{"node.roles": "manager"}) as trial:
        trial.start()
        workers = [add_worker(trial, "w1"), add_worker(trial, "w2")]
        make_output(trial, 1, "--wait")
        nodes = trial.nodes + workers
        before = {x: private_bytes(x) for x in nodes}
        growth = dict.fromkeys(nodes, 0)

        def measure_growth():
            for x in filter(lambda y: y.keeper, nodes):
                growth[x] = max(growth[x], private_bytes(x) - before[x])

        def state():
            measure_growth()
            return (trial.rows("task", task, "--patience=30s") or [{}])[0]

        task = shell(trial, f"""
            if [ -e state/sum ]; then md5sum -c state/sum && rm -r state; exit; fi
            mkdir state; head -c {args.megabytes}M /dev/urandom >state/model; md5sum state/model >state/sum
            echo ready; exec sleep 3600""", "--resume=state", "--stop-timeout=10s")
        patience = 120 + args.megabytes // 4
        eventually(lambda: "ready" in trial.run("logs", task).stdout, "the restart files", patience, 0.2)
        victim = trial.leader("files")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(trial.run, "drain", state()["node"], "--patience=30s")
            chunks, deadline = trial.folder / victim.name / "chunks", time.monotonic() + patience
            while not any(chunks.glob("??/*")):  # `eventually` backs off, and could miss the upload.
                assert time.monotonic() < deadline, "the upload does not begin"
                time.sleep(0.02)
            measure_growth()
            victim.kill()
            assert sum(x.stat().st_size for x in chunks.glob("??/*")) < args.megabytes * MIB, "the kill came too late"
            eventually(lambda: state().get("state") == "SUCCEEDED", "the second attempt", patience, 0.2)
        first, second = state()["attempts"]
        assert first["node"] != second["node"] and trial.ask("logs", task) == "state/model: OK\n"
        assert max(growth.values()) < 256_000_000, growth.values()
        return "private memory grew by " + ", ".join(f"{x.name} {n / 1e6:.0f} MB" for x, n in growth.items())


def backup(args):
    """A backup has the chunks. Without them, `check` and `restore` name the task."""
    with cluster(args.binary, "x") as trial:
        trial.start()
        task = make_output(trial, "5M", "--wait")
        trial.ask("backup", "all")
        trial.ask("backup", "bare", "--without-files")
        assert (trial.folder / "bare").stat().st_size < MIB
        assert "chunks: whole, 2 files" in trial.check(trial.folder / "all").stdout
        node, data = trial.nodes[0], trial.folder / "x"
        trial.stop()
        data.rename(trial.folder / "former")
        for source in "all", "former", "bare":
            done = subprocess.run([trial.binary, "restore", trial.folder / source, "--config", node.conf],
                                  capture_output=True, text=True, check=True)
            checked = trial.check(data)
            assert (task in done.stderr) == (task in checked.stdout) == (source == "bare") == bool(checked.returncode)
            trial.start()
            if source == "bare":
                trial.says("missing or damaged chunks")
                assert "damaged" in trial.run("get", task, "--to=other").stderr
                printed = trial.run("backup", "again")
                assert printed.returncode == 4 and task in printed.stderr, printed
            else:
                check_output(trial, task)
            trial.stop()
            shutil.rmtree(data)


def full(args):
    """A full store holds back only tasks with outputs, until somebody removes some."""
    with cluster(args.binary, "x", **{"files.max_total": "4MiB", "files.grace": "6s", "worker.slots": 1}) as trial:
        trial.start()
        large = make_output(trial, "3900K", "--wait", "--product=lab")
        trial.says("the store of files has 3.8 MiB of 4.0 MiB")
        assert re.search(r"lab +3.8 MiB", trial.ask("files"))
        http = re.search(r"http.listen = (.*)", trial.nodes[0].conf.read_text())[1]
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=30) as page:
            assert b"coppice_files_limit_bytes 4194304" in page.read()
        held = [make_output(trial, "250K") for _ in range(13)]
        eventually(lambda: "has no space for the outputs" in trial.ask("explain", held[-1]), "a queue", pause=0.2)
        shell(trial, "true", "--wait")
        assert trial.run("files", held[0], "--remove").returncode == 4
        trial.ask("product", "set", "lab", "--max-files=8M")
        assert "removed 2 files" in trial.ask("files", large, "--remove")
        assert "were removed" in trial.run("get", large).stderr
        for task in held:
            trial.await_success(task)


def shared(args):
    """A shared folder takes the chunks, and a read-only input is placed once."""
    with cluster(args.binary, "x", **{"node.roles": "manager", "files.grace": "6s"}) as trial:
        store = trial.folder / "store"
        store.mkdir()
        with open(trial.nodes[0].conf, "a", encoding="utf-8") as conf:
            conf.write(f"files.store = {store}\n")
        trial.start()
        add_worker(trial, "direct", **{"files.store": store})
        add_worker(trial, "relayed")
        (trial.folder / "data").mkdir()
        (trial.folder / "data/a").write_bytes(os.urandom(2 * MIB))
        for node in "direct", "relayed":
            check_output(trial, make_output(trial, "5M", "--wait", f"--node={node}"))
            inodes = {trial.ask("run", "--follow", f"--node={node}", "--readonly-input=data", "--", "stat", "-c%i",
                                "data/a") for _ in range(2)}
            assert len(inodes) == 1, inodes
        assert sum(x.stat().st_size for x in store.rglob("c*.*")) >= 12 * MIB
        assert not any((trial.folder / "x").glob("chunks/??/*"))
        done = trial.run("run", "--wait", "--attempts=1", "--readonly-input=data", "--", "chmod", "u+w", "data/a")
        assert trial.rows("task", done.stdout.strip())[0]["error"]["code"] == "bad_input"
        shell(trial, 'test "$(stat -c%a data/a)" = 444', "--wait", "--readonly-input=data")


PARTS = {x.__name__: x for x in (replace, move, backup, full, shared)}


def run_part(name, args):
    figures = PARTS[name](args)
    print(PARTS[name].__doc__ + (f" ({figures})" if figures else ""), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--megabytes", type=int, default=2048, help="size of the restart files")
    parser.add_argument("--replacements", type=int, default=9)
    args = parser.parse_args()
    with concurrent.futures.ProcessPoolExecutor(3) as pool:
        for done in [pool.submit(run_part, name, args) for name in args.parts]:
            done.result()


if __name__ == "__main__":
    main()
