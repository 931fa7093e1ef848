#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Members try to reach each other's work: from the client, over HTTP, and from inside a task.

BINARY is the program coppice. It needs root. The Unix accounts exist only in a mount namespace of this trial.
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import types
import urllib.error
import urllib.request

from harness.clocked_cluster import PATIENCE, SKIPPED, eventually
from harness.secure_cluster import SecureCluster, enter_namespace

ROOT = pathlib.Path(__file__).resolve().parents[3]
URL = "http://127.0.0.1:7480"
UIDS = {"ann": 3001, "bo": 3002, "olga": 3003}
# A text in each member's work that other members must never see.
HIDDEN = "hidden-words"


class Lab(SecureCluster):
    """The members ann, bo and cy, of whom cy has no account, and the operators olga and otto."""

    def shell(self, who, script, *options):
        return self.run("run", "--follow", "--attempts=1", *options, "--", "sh", "-c", f"exec 2>&1; {script}",
                        client=who).stdout

    def task(self, name, who=None):
        return json.loads(self.ask("task", "--json", name, client=who))

    def open(self, who, method, path, body=None, url=URL):
        headers = {"Content-Type": "application/json"}
        if who:
            token = json.loads(pathlib.Path(f"{self.credential(who)}.json").read_text())["token"]
            headers["Authorization"] = f"Bearer {token}"
        request = urllib.request.Request(url + path, body and json.dumps(body).encode(), headers, method=method)
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30)

    def http(self, *request, **options):
        """Returns the status and the body."""
        try:
            with self.open(*request, **options) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def forbids(self, who, *words, **options):
        """Checks that the command is refused for `who` and reveals nothing."""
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


def start_work(x, owner, product, other, other_product):
    """Starts a task, a trigger and a service of one member, for the other to try."""
    hidden = f"{HIDDEN}-of-{owner}"
    y = types.SimpleNamespace(owner=owner, product=product, other=other, other_product=other_product, hidden=hidden,
                              data=f"data-{owner}", service=f"web-{owner}", trigger=f"{product}/t")
    (x.folder / y.data).write_text(hidden)
    (x.folder / "setup.sh").write_text(f"echo {hidden} >$COPPICE_ENVIRONMENT/file")
    script = f"""echo {hidden}; echo {hidden} >state; coppice checkpoint state
        echo places $$ $PWD/state $(readlink {y.data}) $COPPICE_ENVIRONMENT/file; exec sleep 600"""
    y.task = x.ask("run", "--name=train", f"--readonly-input={y.data}", "--setup=setup.sh",
                   f"--secret=KEY_{owner}", "--private-env=PASSWORD=private-words", "--", "sh", "-c", script,
                   client=owner).strip()
    y.places = eventually(lambda: re.search(r"places (.*)", x.run("logs", y.task).stdout), "the task")[1].split()
    y.done = x.ask("run", "--wait", "--output=out", "--", "sh", "-c", f"echo {hidden} >out", client=owner).strip()
    x.ask("apply", "-", client=owner,
          text=f'[trigger."{y.trigger}"]\non = "go-{owner}"\ncommand = "id -u"\nenv = {{A = "{hidden}"}}')
    x.ask("service", "apply", "--wait", "-", client=owner,
          text=f"[service.{y.service}]\ncommand = sh -c 'echo {hidden} $(id -u); exec sleep 600'\n"
               "port = none\nmin_healthy = 0s")
    return y


def check_client(x, y):
    """A member cannot read or change the work of another product."""
    for words in (["logs", y.task], ["cancel", y.task], ["pause", y.task], ["explain", y.task],
                  ["change", y.task, "--priority=1"], ["signal", y.task, "KILL"], ["exec", y.task, "--", "id"],
                  ["get", y.task, "--checkpoint"], ["files", y.task, "--attempt=1"], ["get", y.done],
                  ["files", y.done, "--remove"], ["run", f"--product={y.product}", "--", "true"], ["drain", "w"],
                  ["trigger", "fire", y.trigger], ["trigger", "pause", y.trigger], ["service", "stop", y.service],
                  ["service", "logs", y.service], ["product", "set", y.other_product, "--max-slots=9"],
                  ["member", "list"]):
        x.forbids(y.other, *words)
    x.refuses("is in another product", "logs", y.task, client=y.other)
    x.forbids(y.other, "service", "apply", "-", text=f"[service.{y.service}]\ncommand = true\nport = none")
    x.forbids(y.other, "apply", "-",
              text=f'[trigger."{y.other_product}/u"]\non = "go"\nwhere = "every-node"\ncommand = "true"')
    stolen = {"kind": "exec", "exec": {"argv": ["cat", y.data], "files": x.task(y.task)["spec"]["exec"]["files"]}}
    for spec in stolen, {"kind": "noop"}:
        x.forbids(y.other, "submit", "-", text=json.dumps(spec))
    for words in (["tasks", "--json"], ["task", y.task], ["status"], ["events"], ["trigger", "list", "--json"],
                  ["service", "list", "--json"], ["nodes"]):
        assert y.hidden not in x.ask(*words, client=y.other), words
    assert {"name": "train", "owner": y.owner, "state": "RUNNING"}.items() <= x.task(y.task, y.other).items()
    x.ask("run", "--wait", f"--readonly-input={y.data}", "--", "test", "-s", y.data, client=y.other)


def check_http(x, y):
    """No route shows or changes the work of another product, and no gateway is open."""
    assert x.http(None, "GET", "/v1/nodes")[0] == 401
    names = {"id": y.task, "product": y.product, "name": "t", "service": y.service, "node": "w"}
    for path, methods in json.loads(x.http(y.other, "GET", "/v1/openapi.json")[1])["paths"].items():
        target = re.sub(r"{(\w+)}", lambda z: y.service if "/services" in path else names.get(z[1], "x"), path)
        for method in set(methods) & {"get", "post", "put", "delete"}:
            if path.endswith(("/changes", "/progress", "/sign-in")) or "/events/" in path:
                continue
            status, text = x.http(y.other, method.upper(), target)
            # An action on a list answers with what it would change.
            is_on_list = path.endswith(("/cancel-waiting", "/retry-failed"))
            is_own = is_on_list and set(json.loads(text).get("owners", {})) <= {y.other}
            is_harmless = method == "get" or status >= 400 or is_own
            assert y.hidden not in text and is_harmless, (method, target, status, text)
    assert x.http(y.other, "GET", "/metrics")[0] == x.http(y.other, "GET", f"/s/{y.service}/")[0] == 403
    assert x.http(y.other, "POST", "/v1/tasks", {"kind": "exec", "exec": {"argv": ["true"]}})[0] == 201
    assert x.task(y.task)["state"] == "RUNNING"


def check_inside(x, y):
    """A task reaches no process, file or secret of another member."""
    pid, *files = y.places
    for who in y.other, "cy":
        listed = x.shell(who, f"cat /proc/{pid}/cmdline /proc/1/cmdline /proc/self/comm")
        assert listed.count("No such file") == 2 and listed.endswith("cat\n"), listed
        for script in f"kill -0 {pid}", *(f"cat {file}" for file in files):
            assert re.search("not permitted|Permission denied", x.shell(who, script)), (who, script)
        assert f"belongs to {y.owner}" in x.shell(who, f"coppice cancel {y.task}")
    assert "is in another product" in x.shell(y.other, f"coppice logs {y.task}")
    assert "needs a credential" in x.shell(y.other, f"COPPICE_TASK_TOKEN= coppice cancel {y.task}")
    waiting = x.ask("run", f"--secret=KEY_{y.owner}", "--", "true", client=y.other).strip()
    eventually(lambda: f"has the secret {y.other_product}/KEY_{y.owner}" in x.ask("explain", waiting, client=y.other),
               "the explanation")
    x.ask("cancel", waiting, client=y.other)
    assert x.ask("exec", y.task, "--", "printenv", "PASSWORD", client=y.owner) == "private-words\n"
    assert "private-words" not in x.ask("task", y.task) + x.http(y.owner, "GET", f"/v1/tasks/{y.task}")[1]
    assert re.fullmatch(r"\*+\n", x.shell(y.other, "echo $COPPICE_TASK_TOKEN"))


def check_both_ways(x):
    """Each of two members with accounts tries the work of the other."""
    os.chdir(x.folder)
    x.ann, bo = start_work(x, "ann", "vision", "bo", "text"), start_work(x, "bo", "text", "ann", "vision")
    for check in check_client, check_http, check_inside:
        print(check.__doc__, flush=True)
        check(x, x.ann)
        check(x, bo)
    x.ask("service", "remove", bo.service, client="bo")
    x.ask("cancel", bo.task, client="bo")


def check_colleagues(x):
    """A member of the same product can read work, but only its owner can run code under an account."""
    y = x.ann
    assert y.hidden in x.ask("logs", y.task, client="cy")
    assert f"{y.hidden} 3001" in x.ask("service", "logs", y.service, client="cy")
    x.ask("get", y.done, "--to=got", client="cy")
    assert x.shell("cy", "echo ${#KEY_ann}", "--secret=KEY_ann") == "13\n"
    x.refuses("belongs to ann", "forward", y.task, "8000", client="cy")
    x.forbids("cy", "apply", "-", text=f'[trigger."{y.trigger}"]\non = "go"\ncommand = "true"')
    for who in "cy", "otto":
        x.forbids(who, "exec", y.task, "--", "id")
        x.forbids(who, "change", y.task, "--env=A=1")
    left = x.ask("run", "--wait", "--", "sh", "-c", f"echo {HIDDEN} >left", client="ann").strip()
    x.forbids("cy", "get", left)
    assert x.http("cy", "GET", f"/v1/files/{left}/content?path=left")[0] == 403
    assert x.http("ann", "GET", f"/v1/files/{left}/content?path=left") == (200, f"{HIDDEN}\n")
    assert [HIDDEN in x.http(who, "GET", f"/v1/archives/{left}")[1] for who in ("ann", "cy")] == [True, False]
    assert all(" left" in x.ask("files", left, client=who) for who in ("ann", "otto"))


def check_ranks(x):
    """A member can name a rank, although NAME/RANK looks like a flow of another product."""
    x.ask("run", "--wait", "--name=solo", "--nodes=1", "--", "printenv", "COPPICE_RANK", client="cy")
    assert x.ask("logs", "solo/0", client="cy") == "0\n"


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


def check_pools_and_slurm_jobs(x):
    """A member's pool of Python processes and their Slurm jobs run under their account."""
    pool = """import coppice, os
with coppice.Executor(2) as pool:
    uid, data = pool.submit(lambda data: (os.getuid(), data * 2), os.urandom(100_000)).result()
print(uid, len(data))"""
    done = subprocess.run([sys.executable, "-c", pool], env=x.environment("ann"), capture_output=True, text=True,
                          timeout=2 * PATIENCE)
    assert done.stdout == f"{UIDS['ann']} 200000\n", done
    home = x.folder.parent / "ann"
    job = x.ask("slurm", "sbatch", "--parsable", "--wait", f"--chdir={home}", "--output=out", "--wrap=srun id -un",
                client="ann").strip()
    assert (home / "out").read_text() == "ann\n"
    assert job in x.ask("slurm", "sacct", "-j", job, client="ann")
    assert job not in x.run("slurm", "sacct", "-j", job, client="bo").stdout


def check_events(x):
    """A trigger under an account takes events only from its owner and admins."""
    for who in "bo", "cy", "otto", "ann":
        assert json.loads(x.ask("emit", "go-ann", "--json", client=who)).get("awaited", False) == (who == "ann")
    (run,) = eventually(lambda: x.ask("tasks", "--owner=ann", "--name=t", "--state=succeeded", "--json").splitlines(),
                        "the run")
    assert x.ask("logs", json.loads(run)["id"]) == "3001\n"
    assert len(x.ask("trigger", "history", "vision/t", "--json").splitlines()) == 1
    x.ask("trigger", "fire", "vision/t", client="cy")


def check_changes(x):
    """A name keeps its role, and a member cannot run new code with what they have lost."""
    x.refuses("has another role", "token", "create", "otto", "--role=member", "--product=text")
    x.refuses("has another role", "tls", "invite", "client", "bo", "operator")
    x.ask("token", "create", "dee", "--role=member", "--product=text")
    x.refuses("exists already", "token", "create", "dee", "--role=member", "--product=vision")
    assert re.search(r"^dee .*text", x.ask("member", "list"), re.MULTILINE)
    failed = x.run("run", "--wait", "--attempts=1", "--", "false", client="bo").stdout.strip()
    x.ask("member", "set", "bo", "--user", "")
    x.forbids("bo", "retry", failed, "--", "id")
    x.ask("member", "set", "bo", "--user=bo", "--product=other")
    x.forbids("bo", "retry", failed, "--", "id")
    assert x.task(x.ask("run", "--", "true", client="bo").strip())["product"] == "other"


def check_revocation(x):
    """A revoked member's tokens end, triggers pause and services stop."""
    token = x.ask("exec", x.ann.task, "--", "printenv", "COPPICE_TASK_TOKEN", client="ann").strip()
    pathlib.Path(f"{x.credential('task')}.json").write_text(json.dumps({"token": token}))
    assert json.loads(x.http("task", "GET", "/v1/me")[1]) == {"name": "client ann", "role": "MEMBER"}
    streams = [x.open("task", "GET", path) for path in ("/v1/changes", f"/v1/tasks/{x.ann.task}/progress")]
    x.ask("tls", "revoke", "ann")
    for stream in streams:
        deadline = time.monotonic() + PATIENCE
        with stream, contextlib.suppress(http.client.IncompleteRead, ConnectionError):
            while stream.read1():
                assert time.monotonic() < deadline, f"{stream.url} stays open"
    eventually(lambda: x.http("task", "GET", "/v1/me")[0] == 401, "the end of the token", pause=0.2)
    eventually(lambda: '"paused":true' in x.ask("trigger", "show", "vision/t", "--json"), "a paused trigger")
    eventually(lambda: json.loads(x.ask("service", "show", x.ann.service, "--json")).get("stopped"), "its stop")


def isolate_as_root():
    """Restarts the trial with its own mounts and network. Returns whether that is possible."""
    if os.geteuid() == 0 and "COPPICE_OWN_MOUNTS" not in os.environ:
        environment = {**os.environ, "COPPICE_OWN_MOUNTS": "1"}
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], environment)
    return os.geteuid() == 0 and enter_namespace()


def main():
    if not isolate_as_root():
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
            for who, product in ("ann", "vision"), ("bo", "text"):
                (x.folder / "secrets" / product).mkdir(parents=True)
                (x.folder / "secrets" / product / f"KEY_{who}").write_text(f"{product}'s only")
                (x.folder / "secrets" / f"KEY_{who}").write_text("for everybody else")
            (x.folder / "secrets").chmod(0o700)
            x.add_worker("w", {"worker.secrets": x.folder / "secrets", "worker.user": "nobody", "worker.slots": 8,
                               "worker.run_as_owner": "yes"})
            x.found()
            for who, *rest in (["ann", "member", "--product=vision", "--user=ann"],
                               ["bo", "member", "--product=text", "--user=bo"], ["cy", "member", "--product=vision"],
                               ["olga", "operator", "--user=olga"], ["otto", "operator"]):
                x.ask("tls", "join", x.first.address, x.invite("client", who, *rest), client=who)
            for check in (check_accounts, check_both_ways, check_colleagues, check_children, check_pools_and_slurm_jobs,
                          check_ranks, check_events, check_changes, check_revocation):
                print(check.__doc__, flush=True)
                check(x)
    return 0


if __name__ == "__main__":
    sys.exit(main())
