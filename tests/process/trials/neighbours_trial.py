#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""One person's accident or mistake costs only that person.

BINARY is the program coppice. It needs root, because members' commands run under separate uids.
"""

import concurrent.futures
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from harness.clocked_cluster import SKIPPED, eventually
from members_trial import Lab, isolate_as_root

PEOPLE = {"ann": ["member", "--product=one"], "bo": ["member", "--product=one"], "cy": ["member", "--product=two"],
          "olga": ["operator"], "otto": ["operator"], "ada": ["admin"], "vic": ["viewer"]}
MEMBERS = ["ann", "bo", "cy"]
NOBODY = "65534"
FLOW = """flow = "one/{0}"
[parameters]
word = "default"
[jobs.show]
attempts = 1
command = ["sh", "-c", "id -u; test $0 != fail", "{{{{word}}}}"]
[trigger."one/{0}-nightly"]
cron = "0 3 * * *"
flow = "one/{0}"
with = {{ word = "day-{{{{date}}}}" }}
"""


def expected_owner(author, starter, way):
    """Returns whose rights the run has, or None if the request is refused."""
    if starter in ("vic", "cy"):
        return None
    if way in ("retry", "latest"):
        may_retry = starter in (author, "ada") or (starter not in MEMBERS and (way, author) != ("latest", "ann"))
        return author if may_retry else None
    if author != "ann":
        return starter
    return None if way == "parameters" and starter not in ("ann", "ada") else "ann"


def start_in_one_way(x, author, starter, way):
    """Returns the id of the run, or None if the request is refused."""
    flow, day = f"one/{author}", f"2026-01-{list(PEOPLE).index(starter) + 10}"
    if way in ("retry", "latest"):
        run = x.run("flow", "start", flow, "-p", "word=fail", "--wait", client=author).stdout.split()[0]
        done = x.run("retry", run, *(["--latest"] if way == "latest" else []), client=starter)
    else:
        done = x.run(*{"fire": ["trigger", "fire", f"{flow}-nightly"], "start": ["flow", "start", flow],
                       "parameters": ["flow", "start", flow, "-p", "word=other"],
                       "backfill": ["flow", "backfill", flow, "--from", day, "--to", day]}[way], client=starter)
        run = done.stdout.strip()
    assert done.returncode in (0, 4), done
    if way == "backfill" and done.returncode == 0:
        runs = (x.task(json.loads(y)["id"]) for y in x.ask("tasks", f"--name={author}", "--json").splitlines())
        run = next(y["id"] for y in runs if y["spec"]["flow"]["parameters"]["word"] == f"day-{day}")
    return run if done.returncode == 0 else None


def check_rights_of_runs(x):
    """Each way to start a definition, with each role of its author and of its starter."""
    uids = {who: x.shell(who, "id -u").strip() if who in MEMBERS else NOBODY for who in PEOPLE}
    assert len(set(uids.values())) == len(MEMBERS) + 1, uids

    def check(author, starter, way):
        owner, run = expected_owner(author, starter, way), start_in_one_way(x, author, starter, way)
        assert bool(owner) == bool(run), (author, starter, way, run)
        if run:
            x.run("watch", run)
            assert (x.task(run)["owner"], x.ask("logs", f"{run}/show").strip()) == (owner, uids[owner]), (
                author, starter, way)

    authors = "ann", "olga", "ada"
    for author in authors:
        x.ask("apply", "-", text=FLOW.format(author), client=author)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        for done in [pool.submit(check, author, starter, way) for author in authors
                     for starter in {author, "bo", "cy", "otto", "ada", "vic"}
                     for way in ("fire", "start", "parameters", "backfill", "retry", "latest")]:
            done.result()
    assert "owner ann" in x.ask("flow", "show", "one/ann") and " ann\n" in x.ask("trigger", "show", "one/ann-nightly")


def check_flows_of_members(x):
    """A member's flow never becomes part of somebody else's work, unless that person takes it over."""
    inner = 'flow = "one/inner"\n[jobs.a]\nattempts = 1\ncommand = "sh -c \'id -u; false\'"\n'
    outer = 'flow = "one/outer"\n[jobs.a]\nattempts = 1\nflow = "one/inner"\n'
    trigger = '[trigger."one/user"]\non = "never"\nflow = "one/inner"\n'
    x.ask("apply", "-", text=inner, client="ann")
    for who in "bo", "olga", "ada":
        for text in outer, trigger:
            x.refuses("belongs to the member ann", "apply", "-", text=text, client=who)
    calendar = '[calendar.holidays]\ndates = ["2030-01-0{}"]\n'.format
    x.ask("apply", "-", text=calendar(1), client="olga")
    x.refuses("exists with other dates", "apply", "--take-over", "-", text=inner + calendar(2), client="olga")
    x.ask("apply", "--take-over", "-", text=inner + calendar(1), client="olga")
    x.ask("apply", "-", text=outer, client="olga")
    run = x.run("flow", "start", "one/outer", "--wait", client="olga").stdout.split()[0]
    x.ask("flow", "remove", "one/inner", client="olga")
    x.ask("apply", "-", text=inner, client="ann")
    x.refuses("belongs to the member ann", "flow", "start", "one/outer", client="ada")
    x.refuses("belongs to the member ann", "retry", "--latest", run, client="ada")
    x.ask("apply", "-", text='flow = "one/slow"\n[jobs.a]\ncommand = "sleep 600"\n', client="ann")
    own, of_ann = (x.ask("flow", "start", "one/slow", client=who).strip() for who in ("bo", "ann"))
    assert "by bo" in x.ask("task", own)
    x.forbids("bo", "cancel", of_ann)
    x.ask("cancel", own, client="bo")
    x.ask("cancel", of_ann, client="ann")


def check_queue_cap(x):
    """A product's queue has a cap, and an admin can clear it."""
    def submit(*options):
        return ["run", "--in=1h", *options, "--", "true"]

    x.ask("product", "set", "two", "--max-waiting=3")
    first = x.ask(*submit("--key=k"), client="cy")
    x.ask(*submit("--split=50"), client="cy")
    x.ask(*submit("--product=two"), client="olga")
    x.refuses("cap on unfinished tasks", *submit(), client="cy")
    assert x.ask(*submit("--key=k"), client="cy") == first
    other = x.ask(*submit(), client="ann").strip()
    x.forbids("cy", "cancel", "--owner=ann")
    x.refuses("needs a name", "cancel", "--owner", "")
    assert len(x.ask("cancel", "--owner=cy").splitlines()) == 2
    x.ask(*submit(), client="cy")
    assert len(x.ask("cancel", "--product=two").splitlines()) == 2
    assert x.task(other)["state"] == "WAITING"
    x.ask("cancel", other)
    x.ask("product", "set", "two", "--max-waiting=none")
    x.ask("tls", "join", x.first.address, x.invite("client", "guest", "member", "--product=two"), client="guest")
    x.ask(*submit(), client="guest")
    assert "guest still has 1 waiting and 0 running" in x.run("tls", "revoke", "guest").stderr
    x.ask("cancel", "--owner=guest")
    x.ask("token", "create", "robot", "--role=member", "--product=two")
    assert "stay valid" not in x.run("tls", "revoke", "robot").stderr


def check_user_names(x):
    """A member's command has a user name, a home folder, and a limit on its processes."""
    accounts = pathlib.Path("/etc/passwd").read_text()
    script = 'whoami; id -gn >/dev/null && test "$(getent passwd $(id -u) | cut -d: -f6)" = "$HOME" && ls /proc/self/fd'
    assert x.shell("ann", script).split()[:2] == ["ann", "0"]
    assert x.shell("ann", "getent passwd ann | cut -d: -f5-", "--env=HOME=/a:b") == "ann:/:/bin/sh\n"
    x.ask("tls", "join", x.first.address, x.invite("client", "daemon", "member", "--product=two"), client="daemon")
    assert x.shell("daemon", "whoami").startswith("daemon-19")
    assert pathlib.Path("/etc/passwd").read_text() == accounts
    limit = "bash -c 'ulimit -Hu'"
    assert int(x.shell("ann", limit)) <= int(pathlib.Path("/proc/sys/kernel/pid_max").read_text()) // 4
    assert x.shell("olga", limit) == subprocess.check_output(limit, shell=True, text=True)


def check_services_and_environments(x):
    """Members regenerate their own services, and list and remove their own environments."""
    x.ask("service", "apply", "--wait", "-", client="ann",
          text="[service.web]\ncommand = sh -c 'touch ~/file && sleep 600'\nport = none\nmin_healthy = 200ms")
    assert "hasData" not in x.ask("service", "show", "--json", "web"), "its home keeps it on its node"
    x.refuses("belongs to ann", "regenerate", "web", client="bo")
    x.forbids("ann", "regenerate", "a")
    x.ask("regenerate", "web", "--wait", client="ann")
    assert "web" in x.ask("regenerations", client="bo") and x.ask("regenerations", client="cy") == ""
    x.ask("service", "remove", "web", client="ann")
    (x.folder / "setup.sh").write_text("true")
    for who in "ann", "bo":
        x.shell(who, "true", f"--setup={x.folder}/setup.sh")
    (own,) = map(json.loads, x.ask("environments", "--json", client="ann").splitlines())
    x.refuses("there is no environment", "environments", "--remove", own["id"], client="bo")
    x.ask("environments", "--remove", own["id"][:8], client="ann")
    assert len(x.ask("environments", "--json").splitlines()) == 1


def check_shared_store(x):
    """A node that runs as root leaves nothing in a shared store that its owner cannot read."""
    store = x.folder / "store"
    store.mkdir(0o700)
    shutil.chown(store, "daemon")
    with Lab(x.binary, x.folder.parent / "second", 7600, "s", files_store=store, storage_reserve="1MiB") as y:
        y.found()
        y.ask("run", "--wait", "--output=out", "--", "sh", "-c", "head -c 3M /dev/urandom >out")
    assert {path.owner() for path in store.rglob("*")} == {"daemon"}
    assert sum(path.stat().st_size for path in store.rglob("*")) >= 3 << 20


def check_runaway_files(x):
    """A command that fills the disk is stopped, and the work of others is not touched."""
    go = x.folder.parent.parent / "go"
    waiting = x.ask("run", "--attempts=1", "--", "sh", "-c", f"until [ -e {go} ]; do sleep 0.2; done",
                    client="ann").strip()
    eventually(lambda: x.task(waiting)["state"] == "RUNNING", "the start")
    with open(x.folder / "filler", "wb") as filler:  # Not a task's file, and only just above the reserve.
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(x.folder).free - (90 << 20))
        x.shell("bo", "head -c 1M /dev/zero >small; sleep 1")
    (x.folder / "filler").unlink()
    script = "while :; do head -c 2M /dev/zero >>$TMPDIR/file; sleep 0.02; done"  # That is on another disk.
    task = x.task(x.run("run", "--wait", "--attempts=1", "--", "sh", "-c", script, client="cy").stdout.strip())
    assert "filling the disk" in task["cause"] and "was removed" not in task["cause"], task
    model = x.run("run", "--wait", "--attempts=1", "--", "sh", "-c", "echo weights >model; false", client="ann")
    for script in "while :; do head -c 8M /dev/zero >>file; sleep 0.1; done", "cat /dev/zero >file; sleep 600":
        done = x.run("run", "--wait", "--attempts=2", "--", "sh", "-c", script, client="cy")
        task = x.task(done.stdout.strip())
        assert task["tries"] == 2 and "filling the disk" in task["cause"] and "was removed" in task["cause"], task
    assert " model" in x.ask("files", model.stdout.strip(), "--attempt=last", client="ann")
    go.touch()
    x.ask("watch", waiting)
    eventually(lambda: x.run("run", "--wait", "--", "true").returncode == 0, "the manager's recovery")


def check_budgets(x):
    """All shards share the budget for kept folders, and the largest user pays."""
    def fail(who, size):
        words = "run", "--wait", "--attempts=1", "--", "sh", "-c", f"head -c {size} /dev/zero >file; false"
        # After a full disk, each shard refuses tasks until its own next look at the disk.
        return eventually(lambda: x.run(*words, client=who).stdout.strip(), "the submit")

    def is_kept(task):
        return x.run("files", task, "--attempt=last").returncode == 0

    for shard, product in enumerate(("one", "two")):
        x.ask("product", "bind", product, shard)
    small, large = fail("ann", "3M"), [fail(who, "2M") for who in ("bo", "bo", "cy", "cy", "cy")]
    eventually(lambda: sum(map(is_kept, large)) == 3, "the removal")
    assert is_kept(small) and not is_kept(large[2])


def check_status(x):
    """`status` and the dashboard's feed tell members of their own failed triggers."""
    def feed_names_trigger(who):
        with x.open(who, "GET", "/v1/changes") as stream:
            lines = iter(stream.readline, b"")
            next(line for line in lines if line.startswith(b"event: status"))
            return b"two/nightly failed" in next(lines)

    x.ask("apply", "-", text='[trigger."two/nightly"]\non = "never"\nattempts = 1\ncommand = "false"', client="cy")
    x.run("trigger", "fire", "two/nightly", "--wait", client="cy")
    eventually(lambda: "two/nightly failed" in x.run("status", client="cy").stdout, "the warning")
    assert x.run("status", "--check", client="cy").returncode == 1
    assert "two/nightly" not in x.run("status", client="ann").stdout
    assert [feed_names_trigger(who) for who in ("cy", "ann", "ada")] == [True, False, True]


def check_own_view(x):
    """People see who they are, and running tasks stay in sight behind a long queue."""
    assert json.loads(x.ask("whoami", "--json", client="ann")) == {"name": "ann", "role": "MEMBER", "products": ["one"]}
    assert x.shell("cy", "coppice whoami").split() == ["name", "cy", "role", "member", "products", "two"]
    assert "viewer" in x.ask("whoami", client="vic")
    assert json.loads(x.http("ada", "GET", "/v1/people")[1])["roles"]["olga"] == "OPERATOR"
    assert x.http("olga", "GET", "/v1/people")[0] == 403
    running = x.ask("run", "--", "sleep", "600", client="ann").strip()
    eventually(lambda: x.task(running)["state"] == "RUNNING", "the start")
    x.ask("submit", "-", text='{"kind": "exec", "paused": true, "exec": {"argv": ["true"]}}\n' * 101, client="cy")
    heading, first, *_ = x.ask("tasks", client="ann").splitlines()
    assert "OWNER" in heading and first.startswith(running)
    for who in "ann", "cy":
        x.ask("cancel", "--mine", client=who)


CHECKS = [
    check_rights_of_runs,
    check_flows_of_members,
    check_queue_cap,
    check_user_names,
    check_services_and_environments,
    check_shared_store,
    check_runaway_files,
    check_budgets,
    check_status,
    check_own_view,
]


def main():
    if not isolate_as_root():
        print("SKIPPED: it needs root and a network namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="coppice-neighbours-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        binary = shutil.copy(sys.argv[1], folder / "coppice")  # Where all users can run it.
        disk, temporary = folder / "disk", folder / "tmp"
        for path, options in (disk, "size=300m,mode=755"), (temporary, "size=50m"):
            path.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", options, "none", path], check=True)
        os.environ.update(PATH=f"{folder}:/usr/bin:/bin", TMPDIR=str(temporary))
        try:
            with Lab(binary, disk / "cluster", 7400, "a", node_roles="manager,worker,gateway", worker_user="nobody",
                     worker_slots=8, http_dashboard="none", storage_reserve="80MiB", cluster_shards=2,
                     worker_folders_max="10MiB") as x:
                x.found()
                for who, rest in PEOPLE.items():
                    x.ask("tls", "join", x.first.address, x.invite("client", who, *rest), client=who)
                for check in CHECKS:
                    if os.environ.get("ONLY", "") in check.__name__:
                        print(check.__doc__, flush=True)
                        check(x)
        finally:
            subprocess.run(["umount", "--lazy", disk, temporary], check=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
