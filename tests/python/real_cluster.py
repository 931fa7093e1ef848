# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Three managers with gateways and a worker, with HTTPS and a token. All tests share them."""

import atexit
import contextlib
import functools
import http.client
import http.server
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

import coppice
from harness.clocked_cluster import PATIENCE, Node, eventually, free_ports

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = os.environ["COPPICE_BINARY"]
SETTINGS = {"keepalive.interval": "200ms", "raft.election_timeout": "1s", "raft.heartbeat": "200ms",
            "keepalive.limit": "10s", "lease.duration": "10s", "cluster.shards": 2, "files.max_size": "40MiB"}


def cli(*words):
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert done.returncode == 0, done
    return done.stdout.strip()


def make_certificate(folder):
    certificate, key = folder / "certificate.pem", folder / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext",
                    "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key],
                   check=True, capture_output=True)
    return certificate, key


class Cluster:
    """Real node processes in a temporary folder, which the tests share."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="coppice-python-"))
        atexit.register(shutil.rmtree, self.folder, True)
        certificate, key = make_certificate(self.folder)
        self.ports = free_ports()
        places = {name: next(self.ports) for name in "abc"}
        self.gateways = {name: f"127.0.0.1:{next(self.ports)}" for name in places}
        address = ",".join(f"127.0.0.1:{port}" for port in places.values())
        os.environ |= {"COPPICE_ADDRESS": address, "COPPICE_CA": str(certificate),
                       "COPPICE_URL": ",".join(f"https://{x}" for x in self.gateways.values())}
        self.nodes = {name: self.start(name, port, {
            "cluster.managers": ",".join(f"{x}=127.0.0.1:{y}" for x, y in places.items()),
            "node.roles": "manager,gateway", "http.listen": self.gateways[name], "http.dashboard": "none",
            "http.certificate": certificate, "http.key": key}) for name, port in places.items()}
        self.worker = self.start("w", next(self.ports),
                                 {"node.roles": "worker", "worker.slots": 4, "worker.managers": address})
        cli("run", "--patience=60s", "--wait", "--", "true")
        os.environ["COPPICE_TOKEN"] = cli("token", "create", "tests", "--role=operator")

    def start(self, name, port, settings):
        node = Node(BINARY, self.folder, name, port, SETTINGS | settings)
        node.fakes_time = False
        node.start()
        atexit.register(node.kill)
        return node

    def leader(self, group):
        def find():
            return next(x.get("leader") for x in map(json.loads, cli("shards", "--json").splitlines())
                        if x["group"] == group)
        return self.nodes[eventually(find, "a leader", pause=0.2)]

    @contextlib.contextmanager
    def leader_killed(self, group="shard-0"):
        """Kills the group's leader for the duration of the block."""
        node = self.leader(group)
        node.kill()
        try:
            yield
        finally:
            node.start()
            cli("nodes", "--patience=60s", "-c", node.address)


shared_cluster = functools.cache(Cluster)


class LossyProxy(http.server.BaseHTTPRequestHandler):
    """Passes each request to the next gateway, and cuts every other answer in half."""

    def do_GET(self):
        self.server.paths.append(self.path.partition("?")[0])
        gateway = list(shared_cluster().gateways.values())[len(self.server.paths) % 3]
        with contextlib.closing(http.client.HTTPConnection(gateway)) as to:
            to.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))),
                       dict(self.headers))
            answer = to.getresponse()
            body = answer.read()
        self.wfile.write(f"HTTP/1.0 {answer.status} -\r\nContent-Length: {len(body)}\r\n\r\n".encode())
        self.wfile.write(body[:len(body) // 2] if len(self.server.paths) % 2 else body)

    do_POST = do_GET


class ClusterTest(unittest.TestCase):
    """Each test works in a folder of its own."""

    def setUp(self):
        self.cluster = shared_cluster()
        self.client = coppice.Client()
        self.home = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.folder))
        os.chdir(self.home)

    def failure_of(self, task):
        with self.assertRaises(coppice.TaskFailed) as caught:
            task.result(PATIENCE)
        return caught.exception

    def lossy_client(self):
        """Returns a client that connects through LossyProxy, and the list of paths that the client requests."""
        server = http.server.HTTPServer(("127.0.0.1", 0), LossyProxy)
        server.paths = []
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return coppice.Client(f"http://127.0.0.1:{server.server_port}"), server.paths

    def start_worker(self, script, kind, argument):
        """Starts a Python worker script, and returns its process once it has run a task of *kind*."""
        def probe():
            with contextlib.suppress(coppice.Refused):
                return self.client.call(kind, argument)
        process = subprocess.Popen([sys.executable, script], stderr=subprocess.DEVNULL, start_new_session=True)
        self.addCleanup(process.wait, PATIENCE)
        self.addCleanup(process.terminate)
        eventually(probe, "the kind", pause=0.2).result(PATIENCE)
        return process
