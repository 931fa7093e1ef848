#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tries each way into a node as root, its user and another account: strangers_trial.py BINARY [SETUP...].

Each setup has a network namespace, so all keep their default ports, and run at the same time.
"""

from __future__ import annotations

import contextlib
import http.client
import os
import pathlib
import pwd
import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from harness.clocked_cluster import PATIENCE, SKIPPED, eventually
from harness.secure_cluster import HOST, enter_namespace

ROOT = pathlib.Path(__file__).resolve().parents[3]
OWNER, OTHER = "daemon", "nobody"
ACCOUNTS = "root", OWNER, OTHER
ALL, OWNERS, NOBODY = ACCOUNTS, ("root", OWNER), ()
GATEWAY = "--node.roles=manager,worker,gateway"
SERVICES = "".join(f"[service.{name}]\ncommand = python3 -m http.server {{port}} --bind 127.0.0.1\naccess = {access}\n"
                   for name, access in (("private", "token"), ("public", "public")))
LIST_IN_PYTHON = "python3 -c 'import coppice; list(coppice.Client().tasks())'"

#: The way in; its port, path and headers; who gets in without a token where anonymous requests are allowed.
HTTP_WAYS = [
    ("API", 7480, "/v1/tasks", {}, OWNERS),
    ("metrics", 7480, "/metrics", {}, OWNERS),
    ("dashboard", 7481, "/v1/tasks", {}, OWNERS),
    ("private service", 7480, "/s/private/", {}, OWNERS),
    ("proxy to the API", 7480, "/v1/tasks", {"X-Forwarded-For": "10.1.1.1"}, NOBODY),
    ("proxy to the dashboard", 7481, "/v1/tasks", {"Forwarded": "for=10.1.1.1"}, NOBODY),
    ("proxy to a private service", 7480, "/s/private/", {"X-Forwarded-For": ""}, NOBODY),
    ("public service", 7480, "/s/public/", {"X-Forwarded-For": "10.1.1.1"}, ALL),
    ("health", 7480, "/healthz", {}, ALL),
]


@contextlib.contextmanager
def acting_as(account: str) -> Iterator[None]:
    os.seteuid(pwd.getpwnam(account).pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)


def status_for(account: str, port: int, path: str, headers: dict[str, str] | None = None) -> int:
    """Returns the status of a GET, or 0 if the server hangs up."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
        try:
            with acting_as(account):
                connection.connect()
            connection.request("GET", path, headers=headers or {})
            return connection.getresponse().status
        except ConnectionError:
            return 0


class Machine(contextlib.ExitStack):
    """Runs shell commands as each account, in that account's home."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder, self.log = folder, folder / "log"
        self.address = "127.0.0.1:7401"
        for account in ACCOUNTS:
            (folder / account).mkdir(parents=True)
            shutil.chown(folder / account, account)

    def start(self, account: str, line: str, is_named: bool = True, output: int | None = None) -> subprocess.Popen[str]:
        home, shared = self.folder / account, self.folder.parent
        variables = {"HOME": str(home), "PATH": f"{shared}:/usr/bin:/bin", "PYTHONPATH": str(shared / "python"),
                     **{key: x for key, x in os.environ.items() if re.search("AUDIT|VIOLATIONS|SAN_OPT", key)},
                     **({"COPPICE_ADDRESS": self.address} if is_named else {})}
        with self.log.open("a") as log:
            return subprocess.Popen(line, shell=True, cwd=home, env=variables, text=True, user=account, extra_groups=[],
                                    group=pwd.getpwnam(account).pw_gid, stdout=output or log, stderr=subprocess.STDOUT)

    def keep(self, account: str, line: str) -> None:
        """Runs a command until the trial ends."""
        process = self.enter_context(self.start(account, f"exec {line}"))
        self.callback(process.terminate)

    def run(self, account: str, line: str, is_named: bool = True) -> tuple[bool, str]:
        process = self.start(account, line, is_named, subprocess.PIPE)
        text = process.communicate(timeout=PATIENCE)[0]
        return process.returncode == 0, text

    def ask(self, account: str, line: str, is_named: bool = True) -> str:
        is_done, text = self.run(account, line, is_named)
        assert is_done, (account, line, text)
        return text

    def refusal(self, account: str, line: str, is_named: bool = True) -> str:
        is_done, text = self.run(account, line, is_named)
        assert not is_done, (account, line, text)
        return text

    def node(self, config: str, options: str = "", account: str = OWNER) -> None:
        file = self.folder / config.replace("/", "-")
        file.write_text((ROOT / config).read_text().replace("@ID@", "packaged"))
        self.keep(account, f"coppice node --config {file} --storage.reserve=1MiB {options}")

    def logged_port(self, pattern: str) -> int:
        line = re.compile(pattern + r"127\.0\.0\.1:(\d+)$", re.M)
        return int(eventually(lambda: line.search(self.log.read_text()), pattern)[1])


def check_ways(x: Machine, has_tls: bool = False, is_insecure: bool = False) -> None:
    (x.folder / "services.conf").write_text(SERVICES)
    eventually(lambda: x.run(OWNER, f"coppice service apply {x.folder}/services.conf")[0], "the services are applied")
    x.keep(OWNER, "coppice forward --patience=60s private")
    forwarded = x.logged_port("^http://")
    eventually(lambda: status_for(OTHER, 7480, "/s/public/") == 200, "the public service answers")
    for account in ACCOUNTS:
        is_admitted, text = x.run(account, "coppice tasks --patience=60s")
        assert is_admitted == (is_insecure or account in OWNERS), ("node port", account, text)
        assert is_admitted or "admin" in text and text.count("\n") == 1, text
        for way, port, path, headers, admitted in HTTP_WAYS:
            is_expected = is_insecure or admitted == ALL or account in admitted and not has_tls
            status = eventually(lambda: {status_for(account, port, path, headers)} - {503}, way).pop()
            assert status == (200 if is_expected else 401), (way, account, status)
        status = status_for(account, forwarded, "/")
        assert status == (200 if account in OWNERS else 0), ("forward", account, status)
        if not has_tls:
            status = status_for(account, x.logged_port("requests to services on "), "/")
            assert status == (400 if is_insecure or account in OWNERS else 403), ("port for services", account, status)


def single(x: Machine) -> None:
    """A token lets its holder in, and nobody else."""
    x.node("config/single.conf")
    check_ways(x)
    x.ask(OWNER, LIST_IN_PYTHON)
    named = "COPPICE_URL=http://127.0.0.1:7480 "
    assert "coppice token create" in x.refusal(OTHER, named + LIST_IN_PYTHON)
    token = re.findall(r"coppice_\S+", x.ask(OWNER, "coppice token create guest --role operator"))[0]
    x.ask(OTHER, f"COPPICE_TOKEN={token} {named}{LIST_IN_PYTHON}")
    x.refusal(OTHER, "coppice tasks")
    # In a user namespace, all accounts that are not mapped look like nobody.
    for line in "coppice tasks", LIST_IN_PYTHON:
        assert "outside this user namespace" in x.refusal("root", f"unshare --map-user={OTHER} {line}", is_named=False)


def manager_and_worker(x: Machine) -> None:
    """A worker of another account does not get in."""
    x.node("config/manager.conf", "--node.roles=manager,gateway")
    x.node("config/worker.conf")
    check_ways(x)
    x.node("config/worker.conf", "--node.id=intruder", OTHER)
    eventually(lambda: f"belongs to the account {OWNER}" in x.log.read_text(), "that worker says why")
    assert "intruder" not in x.ask(OWNER, "coppice nodes")


def three_managers(x: Machine) -> None:
    x.address = "127.0.0.1:7411"
    for name in "abc":
        x.node(f"config/cluster-3/{name}.conf", GATEWAY if name == "a" else "")
    check_ways(x)


def package(x: Machine) -> None:
    """The commands in the refusal do let that person in."""
    x.node("packaging/node.conf", "--data.dir='a $folder'")
    check_ways(x)
    advice = x.refusal(OTHER, "coppice tasks").partition("one of them: ")[2]
    x.ask(OTHER, re.findall(r"^coppice join \S+", x.ask("root", advice), re.M)[0])
    assert "hello" in x.ask(OTHER, "coppice run --follow -- echo hello", is_named=False)


def bare(x: Machine) -> None:
    x.keep(OWNER, "coppice node")
    check_ways(x, has_tls=True)


def init(x: Machine) -> None:
    x.ask(OWNER, f"coppice init --address {HOST}")
    bare(x)


def earlier_node(x: Machine) -> None:
    """The credential that an earlier node has left does not lock the owner out."""
    x.keep(OWNER, "coppice node")
    x.ask(OWNER, "coppice stop --wait --patience=60s")
    x.ask(OWNER, "coppice tls create --node single --dir var/single.tls")
    x.node("config/single.conf")
    x.ask(OWNER, "coppice tasks --patience=60s")


def insecure(x: Machine) -> None:
    x.node("config/single.conf", "--node.insecure=yes")
    check_ways(x, is_insecure=True)


def user_for_commands(x: Machine) -> None:
    """Without TLS, the commands of worker.user have the rights of their token, and no others."""
    x.node("config/single.conf", f"--worker.user={OTHER}", "root")
    eventually(lambda: status_for("root", 7480, "/readyz") == 200, "the gateway is ready")

    def task(line: str) -> str:
        return f"coppice run --follow --attempts=1 --env PYTHONPATH=$PYTHONPATH -- sh -c {shlex.quote(line)}"
    eventually(lambda: "http" in x.ask("root", task("echo $COPPICE_TASK_URL")), "the worker knows the gateway")
    x.ask("root", task(f"coppice run -- true && {LIST_IN_PYTHON}"))
    assert "needs the role admin" in x.refusal("root", task("coppice token create own --role admin"))
    assert "needs a credential" in x.refusal("root", task("COPPICE_TASK_TOKEN= coppice tasks"))
    assert "admits only root" in x.refusal("root", task(f"coppice tasks --connect {x.address}"))


def impostor(x: Machine) -> None:
    """Clients and workers send nothing to the ports and local sockets of another account."""
    with acting_as(OTHER):
        listeners = [x.enter_context(socket.create_server(("127.0.0.1", port))) for port in (7401, 7480)]
        listeners.append(x.enter_context(socket.create_server("\0coppice-127.0.0.1-7401", family=socket.AF_UNIX)))
    x.node("config/worker.conf")
    reason = f"belongs to the account {OTHER}"
    for account in OWNERS:
        for line in "coppice run -- true", "coppice tasks --connect @coppice-127.0.0.1-7401", LIST_IN_PYTHON:
            assert reason in x.refusal(account, line, is_named=False), (account, line)
    eventually(lambda: reason in x.log.read_text(), "the worker says why")
    for listener in listeners:
        listener.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while True:
                with listener.accept()[0] as connection:
                    assert connection.recv(1) == b""


SETUPS = {x.__name__: x for x in (single, manager_and_worker, three_managers, package, bare, init, earlier_node,
                                  insecure, user_for_commands, impostor)}


def try_setup(folder: pathlib.Path) -> int:
    assert enter_namespace()
    with Machine(folder) as x:
        try:
            SETUPS[folder.name](x)
        except BaseException:
            print(f"-- {folder.name}\n{x.log.read_text()[-3000:]}")
            raise
    print(f"{folder.name}: ok")
    return 0


def main() -> int:
    if sys.argv[1] == "--in":
        return try_setup(pathlib.Path(sys.argv[2]))
    if os.geteuid() != 0 or subprocess.run(["unshare", "--net", "true"], check=False).returncode != 0:
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    os.umask(0o022)
    with tempfile.TemporaryDirectory(prefix="coppice-strangers-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        shutil.copy(sys.argv[1], folder / "coppice")  # Where all accounts can run it.
        shutil.copytree(ROOT / "sdk/python/coppice", folder / "python/coppice")
        runs = [subprocess.Popen([sys.executable, __file__, "--in", folder / x]) for x in sys.argv[2:] or SETUPS]
        return int(any([x.wait() for x in runs]))


if __name__ == "__main__":
    sys.exit(main())
