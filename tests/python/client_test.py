# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import concurrent.futures
import datetime
import itertools
import json
import os
import pathlib
import pickle
import random
import re
import shutil
import subprocess
import sys
import unittest.mock
import warnings

import coppice
from harness.clocked_cluster import eventually
from coppice import _download
from coppice._options import FIELDS, CommandOptions, command_spec
from real_cluster import ROOT, ClusterTest, cli, make_certificate
from harness.seeds import first_seed

FLOW = """flow = "py/greet"
result = "{{say.result}}"
parameters = { name = "", a = "1", b = "2" }
[jobs.say]
script = 'test "$name" != nobody; echo "$name" >out; echo "result hello $name" >&$COPPICE_PROGRESS_FD'
output = "out"
attempts = 1
"""


def python(code, *words):
    return [sys.executable, "-c", "import coppice, os, sys\n" + code, *words]


class ClientTest(ClusterTest):
    """Tests coppice.Client against a real cluster."""

    def test_options_mean_what_they_do_on_the_command_line(self):
        table = (ROOT / "docs/reference/tasks.md").read_text().split("\n## ")[1]
        documented = set(re.findall(r"^\| `--.*?` \| `(\w+)`", table, re.MULTILINE))
        self.assertEqual(documented - set(FIELDS), {"memory", "memory_growth", "memory_max"})
        self.assertEqual(set(FIELDS), CommandOptions.__optional_keys__)
        options = dict(priority=-2, label="a=b", node="x", weight=2, pool="db:2", backoff="1h30m", final_errors=2,
                       timeout="2d", stall_timeout="500ms", cpus=3, ram="1.5G", ram_max="30 GiB", gpus=1, output="o",
                       exclude="*.log", secret="S", product="p", name="n")
        ours = self.client.run(["true"], **options, env={"A": 1}, delay=datetime.timedelta(hours=1))
        flags = [f"--{name.replace('_', '-')}={x}" for name, x in options.items()]
        theirs = self.client.task(cli("run", *flags, "--env=A=1", "--in=1h", "--", "true"))
        self.assertEqual(*(x.info()["spec"] | {"idempotencyKey": ""} for x in (ours, theirs)))

    def test_inputs_are_those_of_the_command_line(self):
        dice, sizes = random.Random(first_seed()), itertools.cycle([5, 0, 256 << 10, 600_000])
        for name in "d/a.log", "d/.git/x", "d/é +%.txt", "d/e/f", "d/build/tmp/x", "d/.hidden", "d/[x]":
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_bytes(dice.randbytes(next(sizes)))
        os.symlink("e/f", "d/link")
        os.chmod("d/e/f", 0o700)
        paths = [".", "./d/", "d/*", "d/[x]", "d/a.log", "d/link", str(self.home / "d/e"), f"../{self.home.name}/d"]
        ours = self.client.run(["true"], input=paths, exclude=["*.log", "d/*/tmp/"], delay="1h")
        theirs = cli("run", *(f"--input={x}" for x in paths), "--exclude=*.log", "--exclude=d/*/tmp/", "--in=1h",
                     "--", "true")
        self.assertEqual(ours.info()["spec"]["exec"], self.client.task(theirs).info()["spec"]["exec"])
        self.client.run(["mv", "d", "out"], input="d", output="out").get(to="back")
        self.assertEqual(os.system("diff -r --no-dereference -x .git d back/out && test -x back/out/e/f"), 0)

    def test_raw_chunks_are_checked_and_never_read_as_text(self):
        def send(body, path="/v1/inputs/chunks"):
            return self.client._gateways.ask(path, body, body_type="application/octet-stream")
        for why, body in (("cut off", b"\0\0"), ("cut off", b"\0\0\0\2a"), ("1 byte to", bytes(4)),
                          ("1 byte to", b"\0\4\0\1" + bytes(262_145)), ("1 to 1000", b"\0\0\0\1a" * 1001),
                          ("cut off", b"\xef\xbb\xbf\0\0\0\1a")):
            self.assertRaisesRegex(coppice.Refused, why, send, body)
        self.assertRaisesRegex(coppice.Refused, "application/json", send, b"{}", "/v1/inputs")
        self.assertEqual(send(b"\0\0\0\1a"), {})

    def test_a_task_is_corrected(self):
        (self.home / "job.sh").write_text("exit 1")
        task = self.client.run(["sh", "job.sh"], input="job.sh", output="uot", attempts=1, delay="1h")
        self.assertEqual(task.change(timeout="2h", keep="90d")["what"], "keep unset -> 90d, timeout unset -> 2h")
        self.assertRaises(coppice.Refused, task.retry, priority=1)
        self.assertRaises(TypeError, task.change, product="other")
        task.change(delay=0)
        self.assertEqual(task.wait()["state"], "FAILED")
        (self.home / "job.sh").write_text("echo $1 >out")
        task.retry(["sh", "job.sh", "fixed"], input="job.sh", output="out")
        self.assertEqual(task.read("out"), b"fixed\n")
        self.assertRaisesRegex(coppice.Refused, "has succeeded", task.change, priority=1)

    def test_gitignore_leaves_out_what_the_command_line_does(self):
        for name, text in ("d/.gitignore", "*.log"), ("d/e/.gitignore", "!b.log"), ("d/a.log", ""), ("d/e/b.log", ""):
            (self.home / name).parent.mkdir(exist_ok=True)
            (self.home / name).write_text(text)
        ours = self.client.run(["sh", "-c", "test -e d/e/b.log -a ! -e d/a.log"], input="d", gitignore=True)
        theirs = self.client.task(cli("run", "--input=d", "--gitignore", "--", "true"))
        self.assertEqual(*(x.info()["spec"]["exec"]["files"] for x in (ours, theirs)))
        self.assertEqual(ours.wait()["state"], "SUCCEEDED")

    def test_outputs_stay_inside(self):
        os.mkdir("elsewhere")
        os.symlink("elsewhere", "out")
        task = self.client.run(["sh", "-c", "mkdir out; echo a >out/a"], output="out/a")
        self.assertRaisesRegex(coppice.Error, "is a link", task.get)
        self.assertEqual(os.listdir("elsewhere"), [])
        self.assertRaises(FileNotFoundError, task.get, "other")

    def test_no_entry_of_an_archive_is_written_outside(self):
        download = _download.Download(self.client._gateways, self.client.submit({"kind": "noop"}).id, self.home / "to")
        download.place("link", {"kind": "LINK", "target": str(self.home)}, None)
        for path in "../a", f"{self.home}/a", "b/../../a", "", "link/a":
            self.assertRaises(coppice.Error, download.place, path, {}, lambda _: None)
        self.assertEqual(os.listdir(), ["to"])

    def test_all_outputs_arrive_in_one_archive(self):
        (folder := pathlib.Path("d", "é" * 60)).mkdir(parents=True)
        dice = random.Random(first_seed() + 2)
        for name, size in {"empty": 0, "block": 512, ".hidden": 5, "large": 600_000, "a\nb": 70_000}.items():
            (folder / name).write_bytes(dice.randbytes(size))
        for number in range(100):
            pathlib.Path("d", str(number)).write_bytes(dice.randbytes(4000))
        os.symlink(f"{folder.name}/large", "d/link")
        os.mkdir("d/void")
        os.chmod("d/0", 0o700)
        job = self.client.map(["mv", "d", "out"], range(2), input="d", output="out")
        with unittest.mock.patch.object(_download, "find_outputs", side_effect=AssertionError):
            self.assertEqual(len(job.get(to="all")), 2 * 106)
            self.assertEqual(job.get("[1]/*/?*/*den", to="some"), [pathlib.Path("some/1/out", folder.name, ".hidden")])
        with open("outputs.tar", "wb") as file:
            self.client._gateways.fetch(f"/v1/archives/{job.id}/1?path=out", file)
        subprocess.run(["tar", "-xf", "outputs.tar"], check=True)
        for x in "all/0/out", "all/1/out", "out":
            self.assertEqual(os.system(f"diff -r --no-dereference d {x} && test -x {x}/0"), 0)

    def test_get_continues_after_a_cut(self):
        task = self.client.run(["sh", "-c", "mkdir o; for x in a b c; do yes $x | head -c 9999 >o/$x; done"],
                               output="o")
        client, paths = self.lossy_client()
        task.wait()
        self.assertEqual([x.read_text() for x in client.task(task.id).get()], [f"{x}\n" * 4999 + x for x in "abc"])
        self.assertEqual((paths.count(f"/v1/files/{task.id}/content"), sorted(os.listdir("o"))), (2 * 2, list("abc")))

    def test_an_archive_has_undeclared_outputs_only_for_those_who_may_read_them(self):
        task = self.client.run(["sh", "-c", "echo 1 >left"])
        viewer = coppice.Client(token=cli("token", "create", "archives", "--role=viewer"))
        with unittest.mock.patch.object(_download, "find_outputs", side_effect=AssertionError):
            self.assertEqual(task.get(), [pathlib.Path("left")])
            self.assertRaisesRegex(FileNotFoundError, "has no outputs; task .*owner", viewer.task(task.id).get)

    def test_get_keeps_local_edits(self):
        def run():
            return self.client.run(["sh", "-c", "mkdir kept; echo $COPPICE_TASK_ID >kept/a"], output="kept")

        run().get()
        task = run()
        task.get()
        self.assertEqual(os.listdir("kept"), ["a"])
        for _ in range(2):
            with open("kept/a", "w") as file:
                file.write("mine")
            with self.assertLogs("coppice") as logged:
                task.get()
            self.assertIn("your version is now 'kept/a.local'", logged.output[0])
        self.assertEqual(sorted(os.listdir("kept")), ["a", "a.local"])
        with open("kept/a") as theirs, open("kept/a.local") as ours:
            self.assertEqual((theirs.read(), ours.read()), (task.id + "\n", "mine"))

    def test_an_option_warns_only_without_those_that_it_needs(self):
        for missing, options in {"input": {"exclude_from": "a"}, "input or setup_input": {"gitignore": True},
                                 "ram": {"ram_max": "1G"}, "resume": {"resume_every": 0, "resume": []}}.items():
            self.assertWarnsRegex(UserWarning, f"no effect without {missing}$", command_spec, ["true"], options)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for options in ({"resume": ".", "exclude": "*.tmp"}, {"gitignore": True, "readonly_input": "a"},
                            {"gitignore": False}, {"image": "a.sif", "image_login": "A"}):
                command_spec(["true"], options)

    def test_mistakes_name_their_cause(self):
        with open("huge", "wb") as file:
            file.truncate(1 << 40)
        for cause, options in {"did you mean 'input'": {"inputs": "a"}, "ram: '8' is not a size": {"ram": "8"},
                               "no such file": {"input": "none"}, "the largest: 'huge'": {"input": "huge"},
                               "attempts: must be": {"attempts": 0}, "env: None": {"env": {"A": None}},
                               "priority": {"priority": 10}, "body has more": {"stdin": bytes(9 << 20)}}.items():
            self.assertRaisesRegex(Exception, cause, self.client.run, ["true"], **options)
        self.assertWarnsRegex(UserWarning, "no effect", self.client.run, ["true"], resume_every=60)
        self.assertRaisesRegex(TypeError, "list of words", self.client.run, "ls -l")
        self.assertRaisesRegex(TypeError, "'ram' does not apply", self.client.call, "noop", ram="1G")
        self.assertRaisesRegex(coppice.Refused, "token", coppice.Client(token="wrong").run, ["true"])
        other_name = coppice.Client(os.environ["COPPICE_URL"].replace("127.0.0.1", "localhost"))
        self.assertRaisesRegex(coppice.Error, "not trusted", other_name.run, ["true"])
        nobody = coppice.Client(f"http://127.0.0.1:{next(self.cluster.ports)}", patience=0)
        self.assertRaisesRegex(coppice.Unavailable, "refused.*key=", nobody.run, ["true"])

    def test_a_new_ca_is_read(self):
        shutil.copy(make_certificate(self.home)[0], "ca.pem")
        client = coppice.Client(ca="ca.pem")
        self.assertRaisesRegex(coppice.Error, "not trusted", client.run, ["true"])
        shutil.copy(os.environ["COPPICE_CA"], "ca.pem")
        self.assertEqual(client.run(["true"]).result(), "")

    def test_a_failure_has_its_cause(self):
        argv = python("coppice.result(6 // int(sys.argv[1]))", "{{item}}")
        failure = pickle.loads(pickle.dumps(self.failure_of(self.client.map(argv, [1, 0], attempts=1))))
        self.assertRegex(str(failure), r"failed: piece 1 \(0\), on w, exit 1: ZeroDivisionError")
        self.assertEqual((failure.code, failure.exit_status, failure.output[:9]), ("exit_1", 1, "Traceback"))
        first, second, third = self.client.map(argv, [1, 0, 3], attempts=1, max_failed=1).result()
        self.assertEqual((first, second.code, third), ("6", "exit_1", "2"))
        self.assertEqual(self.client.map(argv, []).result(), [])

    def test_results_arrive_unchanged(self):
        items = [(" a\\n\r\nb ", 1), ("007", 1), ("é", 8192), ("\n", 16384), ("{{piece}}", 1)]
        argv = python("import json; text, n = json.loads(sys.argv[1]); coppice.result(n * text)", "{{item}}")
        self.assertEqual(self.client.map(argv, items).result(), [n * text for text, n in items])

    def test_a_task_outlasts_a_timeout_and_can_be_cancelled(self):
        inner = python("coppice.progress(12.5, 'a\\nb'); print('here'); os.execlp('sleep', 'sleep', '600')")
        task = self.client.run(python("import subprocess; subprocess.run(sys.argv[1:])", *inner))
        eventually(lambda: task.info().get("progress", {}).get("message") == "a b", "progress of a subprocess")
        eventually(lambda: task.logs() == "here\n", "output")
        self.assertRaises(TimeoutError, task.result, 0.1)
        cli("node", "--reload", "--config", self.cluster.worker.conf)
        self.assertEqual(task.info()["attempt"], 1)
        pickle.loads(pickle.dumps(task)).cancel()
        self.assertEqual(self.failure_of(task).state, "CANCELLED")
        task.cancel()

    def test_a_command_resumes(self):
        task = self.client.run(python("""
seen = coppice.restore([])
for x in coppice.track("abcd"):
    assert (x, os.environ["COPPICE_ATTEMPT"]) != ("c", "1")
    seen.append(x + os.environ["COPPICE_ATTEMPT"])
    coppice.checkpoint(seen)
coppice.result(seen)"""), backoff=0.01)
        large = self.client.run(python("""
if coppice.restore() != b"x" * (17 << 20):
    coppice.checkpoint(b"x" * (17 << 20))
    sys.exit(1)"""), backoff=0.01, attempts=2)
        self.assertEqual((json.loads(task.result()), large.result()), (["a1", "b1", "c2", "d2"], ""))

    def test_lost_answers_start_nothing_twice(self):
        client, paths = self.lossy_client()
        data = random.Random(first_seed() + 1).randbytes(1_500_000)
        (self.home / "in").write_bytes(data)
        for is_new in True, False:
            paths.clear()
            task = client.run(["cp", "in", "out"], input="in", output="out", product="py",
                              env=dict(zip("ABCD", "1234")))
            self.assertEqual(task.read("out"), data)
            self.assertEqual("/v1/inputs/chunks" in paths, is_new)
        (self.home / "flow.toml").write_text(FLOW)
        cli("apply", "flow.toml")
        run = client.start("py/greet", {"name": "you"})
        self.assertEqual((run.result(), run.read("say/out"), run.part("say").read("out")),
                         ("hello you", b"you\n", b"you\n"))
        self.assertRegex(self.failure_of(client.start("py/greet", {"name": "nobody"})).cause, "say, on w, exit 1")
        self.assertEqual(len(list(client.tasks(product="py"))), 4)
        self.assertFalse(client.emit("arrived", {"n": None}))
        self.assertEqual([x["data"] for x in client.events(kind="NOTE") if x.get("name") == "arrived"], ['{"n":null}'])

    def test_threads_submit_through_fail_overs_and_lists_have_all_pages(self):
        def submit(n):
            return self.client.submit({"kind": "noop", "product": f"many-{n % 4}", "name": "one of many"}).id
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            futures = [pool.submit(submit, n) for n in range(1500)]
            for group in "shard-0", "shard-1":
                with self.cluster.leader_killed(group):
                    futures.append(pool.submit(submit, 0))
        for newest in False, True:
            self.assertCountEqual([x["id"] for x in self.client.tasks(text="one of many", newest=newest)],
                                  [x.result() for x in futures])
