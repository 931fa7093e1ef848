#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Members try to reach each other's work: from the client, over HTTP, and from inside a task.

BINARY is the program coppice. It needs root. The Unix accounts exist only in a mount namespace of this trial.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

from clocked_cluster import SKIPPED, eventually
from secure_cluster import SecureCluster, enter_namespace

ROOT = pathlib.Path(__file__).resolve().parents[3]
URL = "http://127.0.0.1:7480"
UIDS = {"ann": 3001, "bo": 3002, "olga": 3003}
HIDDEN = "hidden-words"


class Lab(SecureCluster):
    """The members ann, bo and cy, of whom cy has no account, and the operators olga and otto."""

    def shell(self, who, script, *options):
        return self.run("run", "--follow", "--attempts=1", *options, "--", "sh", "-c", script, client=who).stdout

    def task(self, name, who=None):
        return json.loads(self.ask("task", "--json", name, client=who))

    def http(self, who, method, path, body=None, url=URL):
        """Returns the status and the body."""
        headers = {"Content-Type": "application/json"}
        if who:
            token = json.loads(pathlib.Path(f"{self.credential(who)}.json").read_text())["token"]
            headers["Authorization"] = f"Bearer {token}"
        request = urllib.request.Request(url + path, body and json.dumps(body).encode(), headers, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def forbids(self, who, *words, **options):
        done = self.run(*words, client=who, **options)
        assert done.returncode in (4, 125) and HIDDEN not in done.stdout + done.stderr, (who, words, done)


def add_accounts(folder):
    users = "".join(f"{name}:x:{uid}:{uid}::{folder / name}:/bin/sh\n" for name, uid in UIDS.items())
    for name, more in ("passwd", users), ("group", "lab:x:3000:ann\n"):
        (folder / name).write_text(pathlib.Path("/etc", name).read_text() + more)
        subprocess.run(["mount", "--bind", folder / name, f"/etc/{name}"], check=True)
    for name, uid in UIDS.items():
        (folder / name).mkdir(0o700)
        os.chown(folder / name, uid, uid)


def check_accounts(x):
    """Commands run under the account of their owner, or under a uid that nobody else has."""
    for name in UIDS:
        assert x.shell(name, "id -u; echo own >$HOME/file; cat $HOME/file") == f"{UIDS[name]}\nown\n"
    assert x.shell("ann", "id -Gn").split()[-1] == "lab"
    assert int(x.shell("cy", "id -u")) >= 1_900_000_000 and x.shell("otto", "id -un") == "nobody\n"
    x.refuses("cannot share", "member", "set", "cy", "--user=ann")
    x.ask("member", "set", "cy", "--user=daemon")
    assert "is one of the system" in x.run("run", "--wait", "--attempts=1", "--", "true", client="cy").stderr
    x.ask("member", "set", "cy", "--user", "")
    forged = {"kind": "exec", "runAs": {"account": "ann"}, "exec": {"argv": ["id", "-un"]}}
    task = x.ask("submit", "--wait", "-", text=json.dumps(forged), client="otto").split()[0]
    assert x.ask("logs", task) == "nobody\n"


def start_victim(x):
    (x.folder / "data").write_text(HIDDEN)
    (x.folder / "setup.sh").write_text(f"echo {HIDDEN} >$COPPICE_ENVIRONMENT/file")
    os.chdir(x.folder)
    script = f"""echo {HIDDEN}; echo {HIDDEN} >state; coppice checkpoint state
        echo places $$ $PWD/state $(readlink data) $COPPICE_ENVIRONMENT/file; exec sleep 600"""
    x.victim = x.ask("run", "--name=train", "--readonly-input=data", "--setup=setup.sh", "--secret=KEY",
                     "--private-env=PASSWORD=private-words", "--", "sh", "-c", script, client="ann").strip()
    x.places = eventually(lambda: re.search(r"places (.*)", x.run("logs", x.victim).stdout), "ann's task")[1].split()
    x.done = x.ask("run", "--wait", "--output=out", "--", "sh", "-c", f"echo {HIDDEN} >out", client="ann").strip()
    x.ask("apply", "-", client="ann",
          text=f'[trigger."vision/t"]\non = "go"\ncommand = "id -u"\nenv = {{A = "{HIDDEN}"}}')
    x.ask("service", "apply", "--wait", "-", client="ann",
          text=f"[service.web]\ncommand = sh -c 'echo {HIDDEN} $(id -u); exec sleep 600'\n"
               "port = none\nmin_healthy = 0s")


def check_client(x):
    """A member cannot read or change the work of another product."""
    start_victim(x)
    for words in (["logs", x.victim], ["cancel", x.victim], ["pause", x.victim], ["explain", x.victim],
                  ["change", x.victim, "--priority=1"], ["signal", x.victim, "KILL"], ["exec", x.victim, "--", "id"],
                  ["get", x.victim, "--checkpoint"], ["files", x.victim, "--attempt=1"], ["get", x.done],
                  ["files", x.done, "--remove"], ["run", "--product=vision", "--", "true"], ["drain", "w"],
                  ["trigger", "fire", "vision/t"], ["trigger", "pause", "vision/t"], ["service", "stop", "web"],
                  ["service", "logs", "web"], ["product", "set", "text", "--max-slots=9"], ["member", "list"]):
        x.forbids("bo", *words)
    x.refuses("is in another product", "logs", x.victim, client="bo")
    x.refuses("belongs to ann", "forward", x.victim, "8000", client="cy")
    x.forbids("bo", "service", "apply", "-", text="[service.web]\ncommand = true\nport = none")
    x.forbids("cy", "apply", "-", text='[trigger."vision/t"]\non = "go"\ncommand = "true"')
    x.forbids("bo", "apply", "-", text='[trigger."text/t"]\non = "go"\nwhere = "every-node"\ncommand = "true"')
    stolen = {"kind": "exec", "exec": {"argv": ["cat", "data"], "files": x.task(x.victim)["spec"]["exec"]["files"]}}
    for spec in stolen, {"kind": "noop"}:
        x.forbids("bo", "submit", "-", text=json.dumps(spec))
    for words in (["tasks", "--json"], ["task", x.victim], ["status"], ["events"], ["trigger", "list", "--json"],
                  ["service", "list", "--json"], ["nodes"]):
        assert HIDDEN not in x.ask(*words, client="bo"), words
    assert {"name": "train", "owner": "ann", "state": "RUNNING"}.items() <= x.task(x.victim, "bo").items()
    assert HIDDEN in x.ask("logs", x.victim, client="cy")
    assert f"{HIDDEN} 3001" in x.ask("service", "logs", "web", client="cy")
    x.ask("get", x.done, "--to=got", client="cy")
    for who in "cy", "otto":
        x.forbids(who, "exec", x.victim, "--", "id")
        x.forbids(who, "change", x.victim, "--env=A=1")
    x.ask("run", "--wait", "--readonly-input=data", "--", "cat", "data", client="bo")


def check_http(x):
    """No route shows or changes the work of another product, and no gateway is open."""
    assert x.http(None, "GET", "/v1/nodes")[0] == 401
    names = {"id": x.victim, "product": "vision", "name": "t", "service": "web", "node": "w"}
    for path, methods in json.loads(x.http("bo", "GET", "/v1/openapi.json")[1])["paths"].items():
        target = re.sub(r"{(\w+)}", lambda y: "web" if "/services" in path else names.get(y[1], "x"), path)
        for method in set(methods) & {"get", "post", "put", "delete"}:
            if path.endswith(("/changes", "/progress")) or "/events/" in path:
                continue
            status, text = x.http("bo", method.upper(), target)
            assert HIDDEN not in text and (method == "get" or status >= 400), (method, target, status, text)
    assert x.http("bo", "GET", "/metrics")[0] == x.http("bo", "GET", "/s/web/")[0] == 403
    assert x.http("bo", "POST", "/v1/tasks", {"kind": "exec", "exec": {"argv": ["true"]}})[0] == 201
    assert x.task(x.victim)["state"] == "RUNNING"


def check_inside(x):
    """A task reaches no process, file or secret of another member."""
    pid, *files = x.places
    for who in "bo", "cy":
        for script in f"kill -0 {pid}", f"cat /proc/{pid}/environ", *(f"cat {file}" for file in files):
            assert re.search("not permitted|Permission denied", x.shell(who, script)), (who, script)
        assert "belongs to ann" in x.shell(who, f"coppice cancel {x.victim}")
    assert "needs a credential" in x.shell("bo", f"COPPICE_TASK_TOKEN= coppice cancel {x.victim}")
    assert x.shell("cy", "echo ${#KEY}", "--secret=KEY") == "13\n"
    waiting = x.ask("run", "--secret=KEY", "--", "true", client="bo").strip()
    assert "has the secret text/KEY" in x.ask("explain", waiting, client="bo")
    x.ask("cancel", waiting, client="bo")
    assert x.ask("exec", x.victim, "--", "printenv", "PASSWORD", client="ann") == "private-words\n"
    assert "private-words" not in x.ask("task", x.victim) + x.http("ann", "GET", f"/v1/tasks/{x.victim}")[1]
    assert re.fullmatch(r"\*+\n", x.shell("bo", "echo $COPPICE_TASK_TOKEN"))


def check_children(x):
    """The tasks that a task submits are its owner's, and stay within the caps."""
    x.ask("product", "set", "text", "--max-slots=2")
    child = "import coppice; coppice.Client().run(['true'], name='child').wait()"
    assert x.shell("bo", f'coppice run -q --wait --name=child -- true && python3 -c "{child}"') == ""
    assert len(x.ask("tasks", "--mine", "--name=child", "--product=text", "--json", client="bo").splitlines()) == 2
    x.forbids("bo", "service", "apply", "-", text="[service.big]\ncommand = true\nport = none\ninstances = 3")
    x.ask("service", "apply", "-", text="[service.small]\ncommand = sleep 600\nport = none", client="bo")
    parent = x.ask("run", "--", "coppice", "run", "--wait", "--", "true", client="bo").strip()
    eventually(lambda: "is filled by idle tasks" in " ".join(x.run("status").stdout.split()), "a warning", pause=0.5)
    x.ask("cancel", parent, client="bo")


def check_events(x):
    """A trigger under an account takes events only from its owner and admins."""
    for who in "bo", "cy", "otto", "ann":
        x.ask("emit", "go", client=who)
    (run,) = eventually(lambda: x.ask("tasks", "--owner=ann", "--name=t", "--state=succeeded", "--json").splitlines(),
                        "the run")
    assert x.ask("logs", json.loads(run)["id"]) == "3001\n"
    assert len(x.ask("trigger", "history", "vision/t", "--json").splitlines()) == 1
    x.ask("trigger", "fire", "vision/t", client="cy")


def check_changes(x):
    """A name keeps its role, and a member cannot run new code with what they have lost."""
    x.refuses("has another role", "token", "create", "otto", "--role=member", "--product=text")
    x.refuses("has another role", "tls", "invite", "client", "bo", "operator")
    failed = x.run("run", "--wait", "--attempts=1", "--", "false", client="bo").stdout.strip()
    x.ask("member", "set", "bo", "--user", "")
    x.forbids("bo", "retry", failed, "--", "id")
    x.ask("member", "set", "bo", "--user=bo", "--product=other")
    x.forbids("bo", "retry", failed, "--", "id")
    assert x.task(x.ask("run", "--", "true", client="bo").strip())["product"] == "other"


def check_revocation(x):
    """A revoked member's tokens end, triggers pause and services stop."""
    token = x.ask("exec", x.victim, "--", "printenv", "COPPICE_TASK_TOKEN", client="ann").strip()
    pathlib.Path(f"{x.credential('task')}.json").write_text(json.dumps({"token": token}))
    assert json.loads(x.http("task", "GET", "/v1/me")[1]) == {"name": "client ann", "role": "MEMBER"}
    x.ask("tls", "revoke", "ann")
    eventually(lambda: x.http("task", "GET", "/v1/me")[0] == 401, "the end of the token", pause=0.2)
    assert '"paused":true' in x.ask("trigger", "show", "vision/t", "--json")
    assert json.loads(x.ask("service", "show", "web", "--json"))["stopped"]


def main():
    if os.geteuid() == 0 and "COPPICE_OWN_MOUNTS" not in os.environ:
        environment = {**os.environ, "COPPICE_OWN_MOUNTS": "1"}
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], environment)
    if os.geteuid() != 0 or not enter_namespace():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-members-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        add_accounts(folder)
        binary = shutil.copy(sys.argv[1], folder / "coppice")  # Where all users can run it.
        shutil.copytree(ROOT / "sdk/python/coppice", folder / "python/coppice")
        os.environ.update(PATH=f"{folder}:/usr/bin:/bin", PYTHONPATH=str(folder / "python"))
        with Lab(binary, folder / "cluster", 7400, "a", node_roles="manager,gateway", http_dashboard="none") as x:
            (x.folder / "secrets/vision").mkdir(parents=True)
            (x.folder / "secrets").chmod(0o700)
            (x.folder / "secrets/KEY").write_text("for everybody else")
            (x.folder / "secrets/vision/KEY").write_text("vision's only")
            x.add_worker("w", {"worker.secrets": x.folder / "secrets", "worker.user": "nobody", "worker.slots": 8,
                               "worker.run_as_owner": "yes"})
            x.found()
            for who, *rest in (["ann", "member", "--product=vision", "--user=ann"],
                               ["bo", "member", "--product=text", "--user=bo"], ["cy", "member", "--product=vision"],
                               ["olga", "operator", "--user=olga"], ["otto", "operator"]):
                x.ask("tls", "join", x.first.address, x.invite("client", who, *rest), client=who)
            for check in (check_accounts, check_client, check_http, check_inside, check_children, check_events,
                          check_changes, check_revocation):
                print(check.__doc__, flush=True)
                check(x)
    return 0


if __name__ == "__main__":
    sys.exit(main())
