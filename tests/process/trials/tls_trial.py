#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs clusters with TLS through mistakes, strangers, renewals, revocations and the switch from plain.

BINARY is the program coppice.
"""

import argparse
import contextlib
import json
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading

from harness.clocked_cluster import PATIENCE, SKIPPED, eventually
from harness.secure_cluster import HOST, Load, SecureCluster, enter_namespace

# A text in the tasks' data that must not appear in the captured packets.
MARK = "plaintextofatask"
SERVICE = """
[service.web]
command = /usr/bin/python3 -m http.server --bind 127.0.0.1 --directory {folder} {{port}}
labels = place=far
access = public
min_healthy = 0s
"""


def host_and_port(node):
    return HOST, int(node.address.rpartition(":")[2])


@contextlib.contextmanager
def capture():
    """Collects the packets between addresses other than 127.0.0.1."""
    packets = []
    is_over = threading.Event()
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x800)) as tap:
        tap.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)

        def has_packet(timeout):
            return select.select([tap], [], [], timeout)[0]

        def read():
            while not is_over.is_set() or has_packet(0):
                if has_packet(0.1) and (packet := tap.recv(70_000))[16:20] == socket.inet_aton(HOST):
                    packets.append(packet)
        reader = threading.Thread(target=read)
        reader.start()
        try:
            yield packets
        finally:
            is_over.set()
            reader.join()


def curl(*words):
    return subprocess.run(["curl", "-sS", "--noproxy", "*", "--max-time", "60", *map(str, words)],
                          capture_output=True, text=True, check=False).stdout


def add_gateway(cluster, port, settings=None):
    """Adds a gateway, and another worker for its service."""
    (cluster.folder / "page").write_text(MARK)
    (cluster.folder / "big").write_text("0123456789" * 500_000)
    cluster.add_worker("w", {"worker.labels": "place=far"})
    return cluster.add_worker("g", {"node.roles": "gateway", "http.listen": f"{HOST}:{port}",
                                    "http.dashboard": f"{HOST}:{port + 1}", "http.public": f"{HOST}:{port + 2}",
                                    **(settings or {})})


def deploy(cluster):
    cluster.ask("service", "apply", "--wait", "-", text=SERVICE.format(folder=cluster.folder))


def check_roles(cluster):
    """Clients do what their roles allow, and events name them."""
    for name, role in ("ann", "operator"), ("bob", "viewer"), ("eve", "admin"):
        cluster.enrol_client(name, role)
    cluster.refuses("needs the role operator, and client bob has the role viewer", "run", "--", "true", client="bob")
    cluster.refuses("needs the role admin", "tls", "invite", "client", "x", "admin", client="ann")
    cluster.refuses("needs the role admin", "backup", cluster.folder / "stolen", client="ann")
    eventually(lambda: cluster.run("status", "--check", client="bob").returncode == 0, "all is well")
    assert "needs the role admin" in cluster.run("shell", text="stop\n", client="bob").stderr
    cluster.ask("token", "create", "t", "--role", "viewer", client="eve")
    assert "client eve" in cluster.ask("events", client="bob")
    # A task on a worker has no credential.
    assert "ONLY_TLS" in cluster.ask("run", "--follow", "--node", "w", "--", cluster.binary, "nodes", "--json",
                                     client="ann")


def check_secrecy(cluster):
    """No text of a task or a service crosses the network, and curl accepts HTTPS."""
    authority = cluster.folder / "ca.pem"
    authority.write_text(cluster.ask("tls", "ca", client="bob"))
    deploy(cluster)
    with capture() as packets:
        assert cluster.ask("run", "--follow", "--node", "w", "--", "echo", MARK, client="ann") == MARK + "\n"
        assert curl("--cacert", authority, f"https://{HOST}:8002/s/web/page") == MARK
    assert len(packets) > 20 and not any(MARK.encode() in x for x in packets)
    assert curl("--cacert", authority, f"https://{HOST}:8000/s/web/big") == (cluster.folder / "big").read_text()
    assert "token" in curl("--cacert", authority, f"https://{HOST}:8001/v1/nodes")
    assert "this port requires HTTPS" in curl(f"http://{HOST}:8002/s/web/page")
    listener = json.loads(cluster.ask("service", "show", "web", "--json"))["places"][0]["address"]
    assert MARK not in curl(f"http://{listener}/page") + curl("-k", f"https://{listener}/page")


def check_browser(cluster):
    """Chromium accepts HTTPS once it trusts the CA."""
    if not shutil.which("chromium") or not shutil.which("certutil"):
        print("SKIPPED: Chromium or certutil is missing")
        return

    def page():
        return subprocess.run(
            ["chromium", "--headless", "--disable-gpu", "--disable-background-networking", "--no-proxy-server",
             *(["--no-sandbox"] if os.geteuid() == 0 else []), "--dump-dom", f"https://{HOST}:8001/v1/nodes"],
            env=cluster.environment(), capture_output=True, text=True, timeout=2 * PATIENCE, check=False).stdout
    assert "Bearer" not in page()
    store = cluster.folder / ".pki/nssdb"
    shutil.rmtree(store, ignore_errors=True)
    store.mkdir(parents=True)
    for words in ["-N", "--empty-password"], ["-A", "-n", "ca", "-t", "C,,", "-i", cluster.folder / "ca.pem"]:
        subprocess.run(["certutil", "-d", f"sql:{store}", *words], check=True)
    assert "Bearer" in page()


def check_mistakes(cluster):
    """Each mistake gives one line where it can be mended."""
    first = cluster.first
    word = cluster.invite("client", "once", "viewer")
    cluster.refuses("truncated or changed", "tls", "join", first.address, word[:-5], client="once")
    cluster.refuses("only manager a accepts", "tls", "join", cluster.nodes["b"].address, word, client="once")
    cluster.refuses("another credential, of client ann", "tls", "join", first.address, word, client="ann")
    cluster.ask("tls", "join", first.address, f" '{word}'\r\n", client="once")
    cluster.refuses("has been used", "tls", "join", first.address, word, client="twice")
    cluster.refuses("exists already", "tls", "create", "--config", first.conf)
    cluster.refuses("No such file", "nodes", client="nobody")
    shutil.copy(cluster.folder / "w.tls/credential.pem", cluster.credential("node"))
    cluster.refuses("it is for worker w; a client needs its own", "nodes", client="node")
    cluster.credential("once").chmod(0o644)
    cluster.refuses("chmod 600", "nodes", client="once")
    with socket.socket(socket.AF_UNIX) as pretender:
        pretender.bind(f"\0coppice-0.0.0.0-{host_and_port(first)[1]}")
        pretender.listen()
        cluster.refuses("pretends to be that node", "nodes", "-c", first.address)
    stray = cluster.add_worker("stray", {"node.listen": "127.0.0.1:0"})
    cluster.refuses("ask for 'coppice tls invite worker stray'", "tls", "join", first.address,
                    cluster.invite("worker", "other"), "--config", stray.conf)
    stray.start()
    eventually(lambda: "it accepts only TLS, and there is no credential here" in stray.log(), "the stray node's line")
    stray.kill()
    with SecureCluster(cluster.binary, cluster.folder / "other", 7500, "x") as other:
        other.refuses("turn TLS on", "node", "--config", other.first.conf)
        other.found()
        cluster.refuses("to different clusters", "nodes", "-c", other.address, client="ann")
        cluster.refuses("for another cluster", "tls", "join", other.address, word, client="lost")
    curl("-k", f"https://{first.address}/")
    eventually(lambda: "this port is not for HTTPS" in first.log(), "the line about HTTPS")


def lost_connections(cluster):
    """Returns how many lost connections the nodes have logged."""
    logs = "".join(node.log() for node in cluster.nodes.values())
    return logs.count("lost the manager") + logs.count("lost the connection")


def check_strangers(cluster):
    """600 strangers delay no client, and cost no connection."""
    lost = lost_connections(cluster)
    lines = cluster.first.log().count("\n")
    with Load(cluster, "ann"), contextlib.ExitStack() as stack:
        for i in range(600):
            stranger = stack.enter_context(socket.create_connection(host_and_port(cluster.first)))
            stranger.send([b"", b"\x16\x03\x01\x40\x00", b"\x16" + bytes(range(200)), b"\x01" * 64][i % 4])
        for _ in range(5):
            cluster.ask("nodes", "-c", cluster.first.address, client="bob")
        with contextlib.suppress(ConnectionError):
            idle = stack.enter_context(socket.create_connection(host_and_port(cluster.first), timeout=PATIENCE))
            assert idle.recv(1) == b""
    assert lost_connections(cluster) == lost
    assert cluster.first.log().count("\n") - lines < 40


def check_frozen_manager(cluster):
    """A client leaves a manager that is frozen."""
    go = cluster.folder / "go"
    pid = int(cluster.rows("nodes")["a"]["pid"])
    with subprocess.Popen([cluster.binary, "run", "--wait", "--node", "w", "--", "sh", "-c",
                           f"until [ -e {go} ]; do sleep 0.05; done"], env=cluster.environment("ann"),
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as client:
        client.stdout.readline()
        os.kill(pid, signal.SIGSTOP)
        go.touch()
        assert client.wait(PATIENCE) == 0
    os.kill(pid, signal.SIGCONT)
    cluster.await_health()


def check_revocation(cluster):
    """A revoked client and a revoked manager are out until they are invited again."""
    with subprocess.Popen([cluster.binary, "run", "--wait", "--", "sleep", "600"], env=cluster.environment("ann"),
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as client:
        client.stdout.readline()
        cluster.ask("tls", "revoke", "ann")
        # A client that merely retried would give up after 60 s.
        assert client.wait(45) == 3 and "the credential of client ann is revoked" in client.stderr.read()
    cluster.enrol_client("ann", "operator")
    assert "key of the CA" in cluster.run("tls", "revoke", "c").stderr
    eventually(lambda: cluster.rows("nodes").get("c", {}).get("state") == "down", "c is out", pause=0.2)
    eventually(lambda: "the credential of manager c is revoked" in cluster.nodes["a"].log(), "a does not dial c")
    cluster.refuses("no majority", "tls", "revoke", "b")
    cluster.ask("run", "--wait", "--", "true", client="ann")
    cluster.enrol("manager", cluster.nodes["c"])
    cluster.await_health()


def restore(cluster, source, forgets=False):
    """Restores on manager a. If that *forgets* its revocations, it must learn them from the other nodes."""
    for name in "abc":
        cluster.nodes[name].kill()
    if forgets:
        (cluster.folder / "a.tls/revoked").unlink()
    shutil.rmtree(cluster.folder / "left", ignore_errors=True)
    (cluster.folder / "a").rename(cluster.folder / "left")
    for name in "bc":
        shutil.rmtree(cluster.folder / name)
    cluster.ask("restore", cluster.folder / source, "--config", cluster.first.conf)
    for name in "abc":
        cluster.nodes[name].start()
    cluster.ask("run", "--wait", "--patience=30s", "--node", "w", "--", "true", client="ann")
    eventually(lambda: cluster.rows("tls", "list")["bob"].get("isRevoked"), "the revocation of bob")
    assert "t" not in cluster.rows("token", "list")
    eventually(lambda: "client bob is revoked" in cluster.run("nodes", client="bob").stderr, "a refuses bob")


def check_restore(cluster):
    """Credentials and revocations outlast a lost majority, and the restore of an older backup."""
    cluster.ask("backup", cluster.folder / "backup", client="eve")
    assert b"PRIVATE KEY" not in (cluster.folder / "backup").read_bytes()
    cluster.ask("token", "revoke", "t")
    cluster.ask("tls", "revoke", "bob")
    eventually(lambda: all(b"bob" in (cluster.folder / f"{x}.tls/revoked").read_bytes() for x in "abc"), "all know it")
    restore(cluster, "left")
    restore(cluster, "backup", forgets=True)


def run_secure(binary, folder, _):
    with SecureCluster(binary, folder / "secure", 7400, "abc") as cluster:
        add_gateway(cluster, 8000)
        cluster.found()
        for check in (check_roles, check_secrecy, check_browser, check_mistakes, check_strangers,
                      check_frozen_manager, check_revocation, check_restore):
            print(check.__doc__, flush=True)
            check(cluster)


def run_renewals(binary, folder, validity):
    """Short credentials are renewed under load, and the CA is replaced."""
    with SecureCluster(binary, folder / "renewals", 7600, "a", tls_validity=f"{validity}s") as cluster:
        worker = cluster.add_worker("w")
        cluster.found()
        for name in "ann", "idle":
            cluster.enrol_client(name, "operator")
        with Load(cluster, "ann"), cluster.credential("idle").open() as idle:
            # The client cannot save a renewed credential, because not even root can write to this folder.
            stuck = {**cluster.environment(), "COPPICE_CREDENTIAL": f"/proc/{os.getpid()}/fd/{idle.fileno()}"}
            eventually(lambda: "and cannot be renewed" in subprocess.run(
                [binary, "nodes"], env=stuck, capture_output=True, text=True, check=True).stderr,
                "the client's warning", validity, 0.3)
            eventually(lambda: "credential of client idle" in cluster.ask("status"), "the warning", validity, 0.3)
            eventually(lambda: "expired" in cluster.ask("tls", "list"), "the end", validity, 0.3)
            cluster.refuses("the credential of client idle expired at", "nodes", client="idle")
            assert "lost" not in worker.log() and "the credential is renewed" in worker.log()
            cluster.enrol_client("late", "viewer")
            eventually(lambda: "late" in cluster.rows("tls", "list"), "the cluster knows the client")
            cluster.ask("tls", "replace")
            cluster.refuses("client late", "tls", "finish")
            eventually(lambda: {x["generation"] for name, x in cluster.rows("tls", "list").items()
                                if name in ("a", "w", "ann")} == {2}, "all are renewed", pause=0.1)
            cluster.ask("tls", "finish", "--force")
            eventually(lambda: cluster.ask("tls", "ca").count("BEGIN") == 1, "the former CA is gone")
            assert cluster.run("nodes", client="late").returncode != 0
            cluster.ask("run", "--wait", "--node", "w", "--", "true", client="ann")


def make_certificate(folder, name):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "30", "-subj", f"/CN={name}",
                    "-addext", f"subjectAltName=IP:{HOST}", "-keyout", folder / "key.pem", "-out", folder / "web.pem"],
                   check=True, capture_output=True)


def run_switch(binary, folder, _):
    """A cluster goes from plain to TLS under load, and HTTPS follows its files."""
    def regenerate(node):
        cluster.ask("regenerate", node.name, "--wait", "--patience=30s")
        cluster.await_health()
        assert curl("--cacert", folder / "web.pem", f"https://{HOST}:8102/s/web/page") == MARK

    make_certificate(folder, "first")
    with SecureCluster(binary, folder / "switch", 7700, "abc", node_insecure="yes") as cluster:
        add_gateway(cluster, 8100, {"http.certificate": folder / "web.pem", "http.key": folder / "key.pem"})
        nodes = list(cluster.nodes.values())
        for node in nodes:
            node.start()
        cluster.await_health()
        deploy(cluster)
        with capture() as packets:
            cluster.ask("run", "--wait", "--", "echo", MARK)
        assert any(MARK.encode() in x for x in packets)
        with Load(cluster):
            cluster.ask("tls", "create", "--config", cluster.first.conf)
            regenerate(cluster.first)
            eventually(lambda: "still accepted by a, b, c, g, w" in cluster.ask("status").replace("\n   ", " "),
                       "the warning", pause=0.2)
            for node in reversed(nodes[1:]):
                cluster.enrol("manager" if node.name in "abc" else "worker", node)
                regenerate(node)
            assert {x["tls"] for x in cluster.rows("nodes").values()} == {"TLS_OR_PLAIN"}
            make_certificate(folder, "second")
            eventually(lambda: curl("--cacert", folder / "web.pem", f"https://{HOST}:8102/s/web/page"), "new files")
            for node in nodes:
                node.conf.write_text(node.conf.read_text().replace("node.insecure = yes\n", ""))
                regenerate(node)
        assert {x["tls"] for x in cluster.rows("nodes").values()} == {"ONLY_TLS"}


PARTS = {"secure": run_secure, "renewals": run_renewals, "switch": run_switch}


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    options.add_argument("part", choices=PARTS)
    options.add_argument("--validity", type=int, default=30, help="seconds that credentials last in 'renewals'")
    x = options.parse_args()
    if not enter_namespace():
        print("SKIPPED: this machine allows no network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-tls-") as folder:
        print(PARTS[x.part].__doc__ or "A cluster begins with TLS.", flush=True)
        PARTS[x.part](str(pathlib.Path(x.binary).resolve()), pathlib.Path(folder), x.validity)
    return 0


if __name__ == "__main__":
    sys.exit(main())
