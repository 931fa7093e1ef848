#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""What a new user types: `coppice node`, `init`, `invite` and `join`, tables, names, and Python on a laptop.

everyday_trial.py BINARY [CHECK...]. Each host has a network namespace, a host name and a home folder.
"""

import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from harness.clocked_cluster import PATIENCE, eventually, try_out
from harness.switched_cluster import enter_own_network, ip

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Options for a machine on which any process may stall.
PATIENT = "--keepalive.limit=20s", "--lease.duration=1m", "--worker.slots=4", "--storage.reserve=1MiB"
SHEET = 'Samples, March\r\n;\r\n Sample ID ;Path\r\n007;"a;b"\r\n;\r\nx {{y}};c d\r\n'
FLOW = """flow = "lab/sheet"
[jobs.fit]
table = "sheet.csv"
env = { S = "{{item.sample_id}}" }
script = 'echo "$S" >>"$HOME/ledger"; echo "$S $(cat "$HOME/source")" >out'
output = "out"
[jobs.sum]
input = "fit:out"
script = 'cat fit/*/out >"$HOME/sum"'
"""
LONG_FLOW = """flow = "lab/long"
[jobs.copy]
table = "long.csv"
input = "{{item.file}}"
command = "cp {{item.file}} out"
output = "out"
"""
LAPTOP = """
import coppice, pathlib
client = coppice.Client()
assert client.table("sheet.csv", "path")[0] == {"sample_id": "007", "path": "a;b"}
pathlib.Path("notes.csv").write_text("a,b\\n#1,2\\n3,4\\n")
assert [len(client.table("notes.csv", table_comments=x)) for x in (True, False)] == [1, 2]
try:
    client.map(["true"], table="sheet.csv", input="{{item.path}}")
    raise AssertionError("Python has sent the files of rows")
except ValueError as why:
    assert "coppice run --table" in str(why)
job = client.map(["coppice", "result", "{{item.Path}}"], table="sheet.csv", name="cells")
assert job.result() == ["a;b", "c d"]
client.task("cells/1").retry(fresh=True)
assert client.task("cells").wait()["state"] == "SUCCEEDED" and job.part(1).info()["attempt"] == 2
client.run(["true"], after="cells").result()

script = '''echo try $COPPICE_ATTEMPT; mkdir -p d; seq 400000 >d/big; echo saved >state; coppice checkpoint state
until [ -e "$HOME/go" ]; do sleep 0.1; done; exit 1'''
task = client.run(["sh", "-c", script], attempts=2, backoff=0.01, name="sim")
lines = task.follow()
assert next(lines) == "try 1\\n" and task.explain()["task"]["id"] == task.id
pathlib.Path("go").touch()
assert list(lines) == ["try 2\\n"]
assert [x.name for x in task.get(checkpoint=True, to="saved")] == ["checkpoint", "big"]
assert pathlib.Path("saved/checkpoint").read_text() == "saved\\n"
assert task.get("d", attempt="last", to="left")[0].read_text().split() == [str(i + 1) for i in range(400000)]

task = client.run(["sh", "-c", "mkdir -p r; echo step >r/now; exit 1"], resume="r", attempts=1)
task.wait()
assert [(str(x), x.read_text()) for x in task.get(checkpoint=True, to="tree")] == [("tree/r/now", "step\\n")]
"""


class Host:
    """A machine on the switch. Its user has no COPPICE_ variable."""

    def __init__(self, binary, folder, name, number):
        self.name, self.address, self.home, self.keeper = name, f"10.8.0.{number}", folder / name, None
        self.home.mkdir()
        ip(f"netns add {name}", f"link add to-{name} type veth peer name eth0 netns {name}",
           f"link set to-{name} master switch up")
        subprocess.run(["ip", "-n", name, "-batch", "-"], text=True, check=True,
                       input=f"addr add {self.address}/24 dev eth0\nlink set eth0 up\nlink set lo up")
        self.enter = ["ip", "netns", "exec", name, "unshare", "--uts", "sh", "-c", f'hostname {name}; exec "$@"', "sh"]
        self.environment = {"PATH": f"{os.path.dirname(binary)}:{os.environ['PATH']}", "HOME": str(self.home),
                            "PYTHONPATH": str(ROOT / "sdk/python"), "PYTHONDONTWRITEBYTECODE": "1",
                            **{key: x for key, x in os.environ.items() if key.startswith("COPPICE_AUDIT")}}
        self.state = self.home / ".local/state/coppice"

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        self.kill()
        if failure and self.log():
            print(f"-- {self.name}\n{self.log()[-3000:]}")

    def log(self):
        return (self.home / "log").read_text() if (self.home / "log").exists() else ""

    def run(self, line):
        return subprocess.run([*self.enter, "bash", "-ec", line], cwd=self.home, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=2 * PATIENCE, check=False)

    def ask(self, line):
        done = self.run(line)
        assert done.returncode == 0, (self.name, line, done.stdout, done.stderr)
        return done.stdout.strip()

    def refuses(self, cause, line):
        done = self.run(line)
        assert done.returncode != 0 and cause in done.stderr, (self.name, line, done.stdout, done.stderr)

    def start(self):
        (self.home / "log").unlink(missing_ok=True)
        with open(self.home / "log", "w") as log:
            self.keeper = subprocess.Popen([*self.enter, "coppice", "node", *PATIENT], env=self.environment,
                                           cwd=self.home, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_welcome(self):
        eventually(lambda: "the dashboard is at" in self.log(), f"{self.name} has signed its user in")

    def kill(self):
        if self.keeper:
            self.keeper.send_signal(signal.SIGKILL)
            self.keeper.wait()
            self.keeper = None

    def works(self, what):
        eventually(lambda: self.run("coppice run -q --follow -- echo hi").stdout == "hi\n", f"{self.name}: {what}")


def await_voters(host, count):
    def all_vote():
        rows = map(json.loads, host.run("coppice managers --json").stdout.splitlines())
        return (sum(x["role"] in ("VOTER", "LEADER") and x.get("connected", False) for x in rows) == count
                and host.run("coppice status --check").returncode == 0)
    eventually(all_vote, f"{count} managers are ready", pause=0.3)


def cluster(binary, folder):
    with (Host(binary, folder, "a", 1) as a, Host(binary, folder, "b", 2) as b, Host(binary, folder, "c", 3) as c,
          Host(binary, folder, "w", 4) as w, Host(binary, folder, "laptop", 5) as laptop):
        for host in a, b:
            host.start()
        for host in a, b:
            host.await_welcome()
        a.ask("""coppice run --name old -- sh -c 'echo $COPPICE_ATTEMPT; until [ -e ~/go ]; do sleep 0.1; done'""")
        eventually(lambda: a.run("coppice logs old").stdout == "1\n", "the task of the single node runs")
        a.refuses("run 'coppice init'", "coppice invite manager b")
        assert "not an address of this machine" in a.run("coppice init --address 10.8.0.99").stderr
        assert "manager a is ready" in a.ask(f"coppice init --address {a.address}")
        assert a.ask("touch go; coppice watch old >/dev/null; coppice logs old") == "1"
        join_b, join_c = (a.ask(f"coppice invite manager {x}") for x in "bc")
        b.refuses("coppice stop", join_b)
        b.ask("coppice stop --wait")
        b.keeper.wait()
        assert "node.before-join" in b.ask(join_b) and f"at {c.address}:7401" in c.ask(join_c)
        for host in c, b:
            host.start()
        await_voters(a, 3)

        edited = (c.state / "node.conf").read_text() + "slots = 2\n"
        (c.state / "node.conf").write_text(edited)
        assert "manager c is ready" in c.ask(join_c) and "manager a is ready" in a.ask("coppice init")
        assert (c.state / "node.conf").read_text() == edited
        a.refuses("has the name b", "coppice invite manager b")
        c.refuses("set up as node c", a.ask("coppice invite worker other"))
        w.ask(b.ask("coppice invite worker w"))
        laptop.ask(c.ask("coppice invite operator ann --product vision"))
        assert "no worker can run a member's work" in a.run("coppice invite member bo --product p").stderr
        eventually(lambda: (a.state / "node.tls/managers").read_text().count("=") == 3, "a knows all managers")

        a.kill()
        w.start()
        for host in a, b, c, w, laptop:
            host.works("a task runs without the first manager")
        laptop.ask("""python3 -c 'import coppice; coppice.Client().run(["true"]).result()'""")
        shutil.rmtree(a.state / "node")
        a.start()
        await_voters(a, 3)
        assert a.ask("coppice task --json old | grep -c SUCCEEDED") == "1"
        return True


def check_tables(x):
    (x.home / "sheet.csv").write_text(SHEET, encoding="utf-16", newline="")
    (x.home / "flow.toml").write_text(FLOW)
    x.refuses("line 3 has no column 'pth'; did you mean 'path'?", "coppice run --table sheet.csv -- echo {{item.pth}}")
    assert "--table" in x.run("printf 'a,b\\n1,2\\n' >ab; coppice run --split @ab -- true").stderr
    x.ask("""coppice run -q --follow --table sheet.csv --name rows --output out -- sh -c 'echo "$COPPICE_ITEM" >out'""")
    assert json.loads((x.home / "1/out").read_text()) == {"sample_id": "x {{y}}", "path": "c d"}
    x.refuses("--fresh runs it again", "coppice retry rows/1")
    x.ask("coppice retry --fresh rows/1; coppice watch rows")
    assert [json.loads(y)["attempt"] for y in x.ask("coppice task --json rows/0 rows/1").splitlines()] == [1, 2]

    (x.home / "long.csv").write_text("id,file,note\n" + "".join(f"{i},ab,{'x' * 15000}\n" for i in range(20)))
    (x.home / "long.toml").write_text(LONG_FLOW)
    assert "is unchanged" in x.ask("coppice apply long.toml >/dev/null; touch -d yesterday ab; coppice apply long.toml")
    x.ask("coppice flow start lab/long --wait; coppice get lab/long --to long")
    assert (x.home / "long/copy/19/out").read_text() == "a,b\n1,2\n"

    applied = json.loads(x.ask("echo old >source; coppice apply --json flow.toml"))
    assert applied == {"name": "lab/sheet", "kind": "flow", "change": "new"}
    x.ask("coppice flow start lab/sheet --wait; echo new >source; rm ledger; coppice retry --from fit/0 lab/sheet")
    assert json.loads(x.ask("coppice watch --json lab/sheet").splitlines()[-1])["state"] == "SUCCEEDED"
    assert x.ask("cat ledger sum").splitlines() == ["007", "007 new", "x {{y}} old"]
    assert json.loads(x.ask("coppice get --json lab/sheet/fit/0"))["path"] == "out"


def check_names(x):
    x.ask("coppice run -q --wait --name twice -- true")
    held = x.ask("coppice run --paused --name twice -- true")
    after = x.ask("coppice run --after twice -- true")
    assert held in x.ask(f"coppice explain {after}") and held in x.ask("coppice resume twice")
    number = x.ask("coppice slurm sbatch --parsable --hold --array=4,8 --wrap true")
    assert json.loads(x.ask(f"coppice task --json {number}"))["pieces"]["count"] == 2
    for wrong, right in {f"status {held}": "task", f"shell {held}": "exec", f"restart {held}": "retry"}.items():
        x.refuses(f"coppice {right} {held}", f"coppice {wrong}")
    x.refuses("run --script job.sh", "echo true >job.sh; coppice submit job.sh")
    complete = "complete() { :; }; . texts/coppice.bash; COMP_WORDS=(coppice %s); COMP_CWORD=2; _coppice"
    x.ask(f"python3 {ROOT}/packaging/describe.py coppice texts")
    for words, wanted in ("logs tw", "twice"), ("flow ba", "backfill"), ("invite wo", "worker"):
        assert x.ask(complete % words + "; echo ${COMPREPLY[*]}") == wanted


def single(binary, folder):
    with Host(binary, folder, "pc", 9) as x:
        x.refuses("'coppice node' starts one", "coppice tasks --patience=100ms")
        x.start()
        x.await_welcome()
        assert "#token" not in x.log() and x.ask("coppice login").startswith("http://127.0.0.1:7481/#token=")
        assert x.ask("curl --noproxy '*' -so /dev/null -w '%{http_code}' http://127.0.0.1:7480/v1/tasks") == "401"
        check_tables(x)
        check_names(x)
        (x.home / "laptop.py").write_text(LAPTOP)
        x.ask("python3 laptop.py")
        assert json.loads(x.ask("coppice emit --json nothing"))["number"]
        token = json.loads(x.ask("coppice token create --json reader --role viewer"))["token"]
        for path, status in ("tasks/lab/sheet/fit/1", "200"), ("folders/1.1.1", "403"), ("checkpoints/1.1.1", "403"):
            assert x.ask(f"curl --noproxy '*' -so /dev/null -w '%{{http_code}}' -H 'Authorization: Bearer {token}' "
                         f"http://127.0.0.1:7480/v1/{path}") == status

        # The credential for another cluster stays, and keeps its precedence.
        x.kill()
        x.ask("mkdir -p .config/coppice; echo mine >.config/coppice/credential.pem")
        x.start()
        eventually(lambda: "export COPPICE_CREDENTIAL" in x.log(), "the node says how to use it")
        assert x.ask("cat .config/coppice/credential.pem; rm -r .config; coppice task rows >/dev/null") == "mine"
        return True


def run(binary, folder):
    ip("link add switch type bridge", "link set switch up")
    checks = [x for x in (cluster, single) if x.__name__ in (sys.argv[2:] or [x.__name__])]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return all(list(pool.map(lambda check: check(binary, folder), checks)))


if __name__ == "__main__":
    enter_own_network()
    sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-everyday-"))
