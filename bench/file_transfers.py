#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Measures transfers of files between a manager, a worker and SeaweedFS.

BINARY is the program coppice, and the folder TOOLS has weed and rclone.
"""

import argparse
import contextlib
import importlib
import json
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/process"))
nodes = importlib.import_module("harness.clocked_cluster")
s3_servers = importlib.import_module("harness.s3_servers")

MB = 1_000_000


class CountingProxy:
    """Counts the bytes that clients send to a port."""

    def __init__(self, port: int, target: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", port))
        self.address = f"127.0.0.1:{port}"
        self.sent = 0
        threading.Thread(target=self.accept, args=(target,), daemon=True).start()

    def accept(self, target: int) -> None:
        while True:
            client, server = self.listener.accept()[0], socket.create_connection(("127.0.0.1", target))
            for ends in (client, server, 1), (server, client, 0):
                ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket, counts: int) -> None:
        """Forwards bytes from source to sink. `counts` is 1 to add them to `sent`, or else 0."""
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                self.sent += counts * len(data)
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class Cluster:
    def __init__(self, binary: str, folder: pathlib.Path, ports: Iterator[int], settings: dict[str, object]) -> None:
        folder.mkdir()
        self.binary = binary
        self.port = next(ports)
        self.address = f"127.0.0.1:{self.port}"
        self.nodes = [nodes.Node(binary, folder, "m", self.port, settings | {"node.roles": "manager"}),
                      nodes.Node(binary, folder, "w", next(ports),
                                 settings | {"node.roles": "worker", "worker.managers": self.address})]
        for node in self.nodes:
            node.fakes_time = False
            node.start()
        self.run_cli("run", "--wait", "--patience=60s", "--output=.", "--", "true")

    def run_cli(self, *words: str, address: str = "") -> str:
        return subprocess.run([self.binary, *words], env={**os.environ, "COPPICE_ADDRESS": address or self.address},
                              capture_output=True, text=True, check=True, timeout=600).stdout.strip()

    def task(self, name: str) -> Any:
        return json.loads(self.run_cli("task", name, "--json"))

    def worker_peak_memory(self) -> int:
        pid = json.loads(self.run_cli("nodes", "--json").splitlines()[1])["pid"]
        lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM")) * 1024

    def stop(self) -> None:
        suspicions = [line for node in self.nodes for line in node.log().splitlines()
                      if "suspect" in line or "is down" in line]
        for node in self.nodes:
            node.kill()
        print(f"  nodes that were suspected        {len(suspicions)}")
        assert not suspicions, suspicions


def send_twice(cluster: Cluster, folder: pathlib.Path, port: int, count: int) -> None:
    """Times two submits of the same folder of `count` small files."""
    for n in range(count):
        (folder / str(n // 100)).mkdir(parents=True, exist_ok=True)
        (folder / str(n // 100) / str(n)).write_bytes(os.urandom(10_000))
    proxy = CountingProxy(port, cluster.port)
    for title in "first submit", "second submit":
        proxy.sent, before, began = 0, cluster.run_cli("files", "--json"), time.monotonic()
        task = cluster.run_cli("run", f"--input={folder}", "--", "true", address=proxy.address)
        submitted = time.monotonic()
        cluster.run_cli("watch", task)
        print(f"  {title:32} {submitted - began:.2f} s, {proxy.sent / MB:.1f} MB sent; "
              f"the task ended {time.monotonic() - submitted:.2f} s later")
    # The second submit sends only an id for each chunk, and stores nothing new.
    assert proxy.sent < 70 * count + 10_000 and cluster.run_cli("files", "--json") == before


def compare_checkpoint_with_rclone(cluster: Cluster, s3: Any, file: pathlib.Path, size: int, rounds: int) -> None:
    own, others = [], []
    for n in range(rounds):
        with open(file, "wb") as out:
            for _ in range(size):
                out.write(os.urandom(MB))
        os.sync()
        began = time.monotonic()
        task = cluster.run_cli("run", "--", "sh", "-c", f"{cluster.binary} checkpoint {file} && sleep 600")
        nodes.eventually(lambda: "checkpoint" in cluster.task(task), "the checkpoint", 600, 0.2)
        own.append(size / (time.monotonic() - began))
        cluster.run_cli("cancel", task)
        os.sync()
        began = time.monotonic()
        assert s3.rclone("copyto", str(file), f"s3:{s3_servers.BUCKET}/rclone-{n}").returncode == 0
        others.append(size / (time.monotonic() - began))
    print(f"  coppice checkpoint               {statistics.median(own):.0f} MB/s, with its copy, until it is durable\n"
          f"  rclone copyto                    {statistics.median(others):.0f} MB/s\n"
          f"  ratio in each round              {', '.join(f'{x / y:.2f}' for x, y in zip(own, others))}\n"
          f"  peak memory of the worker        {cluster.worker_peak_memory() / MB:.0f} MB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=lambda x: os.path.abspath(str(x)))
    parser.add_argument("tools", type=pathlib.Path, nargs="?", help="without it, there is no checkpoint")
    parser.add_argument("--files", type=int, default=10_000)
    parser.add_argument("--megabytes", type=int, default=2_000)
    parser.add_argument("--rounds", type=int, default=3)
    # A third of the default timeouts, so that a transfer that delays a keep-alive is noticed.
    parser.add_argument("--limit", default="1s", help="keepalive.limit; a busy machine needs more")
    given = parser.parse_args()
    timeouts: dict[str, object] = {"keepalive.interval": "300ms", "keepalive.limit": given.limit}
    ports = nodes.free_ports()
    with tempfile.TemporaryDirectory(prefix="coppice-transfers-", dir=".") as name, contextlib.ExitStack() as stack:
        top = pathlib.Path(name).resolve()
        print(f"{given.files} files of 10 kB, kept on the manager")
        cluster = Cluster(given.binary, top / "own", ports, timeouts)
        send_twice(cluster, top / "files", next(ports), given.files)
        cluster.stop()
        if given.tools:
            print(f"a checkpoint of {given.megabytes} MB, kept in SeaweedFS")
            s3 = s3_servers.Seaweed(ports, top / "s3", given.tools)
            stack.callback(s3.stop)
            cluster = Cluster(given.binary, top / "bucket", ports, s3_servers.settings_for(s3.url, top) | timeouts)
            compare_checkpoint_with_rclone(cluster, s3, top / "state", given.megabytes, given.rounds)
            cluster.stop()


if __name__ == "__main__":
    main()
