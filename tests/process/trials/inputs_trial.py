#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Checks ignore files and warnings for inputs, the reuse of task folders, and the progress reporter."""

import json
import os
import pathlib
import random
import subprocess
import sys

from harness import side_by_side
from harness.seeds import first_seed
from harness.service_cluster import ServiceCluster

NAMES = ["a", "b", "ab", "a.log", "a b", "#a", "!a", "é", "1", "[a]"]
# The path components from which random ignore patterns are made.
PARTS = [*NAMES, "*", "**", "?", "??", "a*", "*.log", "[a-b]", "[!a]", "[[:digit:]]",
         "\\#a", "\\!a", "[a", "\\[a]", "[]a]"]
# A command that lists the files in its folder.
LIST = ["sh", "-c", "find . -type f | cut -c3-"]
PYTHON = "import coppice, sys; x = coppice.Client().run(sys.argv[1:], input='.'); x.result(); print(x.logs(), end='')"


def output(x, folder, *words, text=None, check=True):
    sdk = pathlib.Path(__file__).resolve().parents[3] / "sdk/python"
    return subprocess.run(words, cwd=folder, env=x.environment() | {"PYTHONPATH": str(sdk), "COPPICE_URL": x.url},
                          input=text, check=check, capture_output=True, text=True, timeout=120)


def make_random_tree(folder, rng, depth):
    folder.mkdir()
    rules = "".join(rng.choice(["", "", "!", "/"]) + "/".join(rng.choices(PARTS, k=rng.choice([1, 1, 2, 3])))
                    + rng.choice(["\n", "\n", "/\n", "  \n", "\r\n"]) for _ in range(2 * depth))
    for name in (".gitignore", ".coppiceignore") * (depth > 0):
        (folder / name).write_text(rules, "utf-8" if name == ".gitignore" else rng.choice(["utf-8-sig", "utf-16"]))
    for name in rng.sample(NAMES, 5):
        if depth > 0 and rng.random() < 0.4:
            make_random_tree(folder / name, rng, depth - 1)
        else:
            (folder / name).touch()


def like_git(*place):
    """Checks on random trees that both clients ignore the same files as git."""
    with ServiceCluster(*place) as x:
        (top := x.folder / "project").mkdir()
        for seed in range(first_seed(), first_seed() + int(os.environ.get("TREES", 40))):
            make_random_tree(top / str(seed), random.Random(seed), 3)
        files = set(output(x, top, *LIST).stdout.splitlines())
        output(x, top, "git", "init")
        ignored = set(output(x, top, "git", "check-ignore", "-z", "--stdin", text="\0".join(files)).stdout.split("\0"))
        for client in [x.binary, "run", "-f", "--input=.", "--"], [sys.executable, "-Bc", PYTHON]:
            wrong = set(output(x, top, *client, *LIST).stdout.splitlines()) ^ (files - ignored)
            assert not wrong, (client[0], sorted(wrong)[:9])
        print(f"{len(files & ignored)} of {len(files)} files are left out, as by git")
        foreign_patterns(x)
        whole_repositories(x)
        refusals(x)


def whole_repositories(x):
    """Checks --gitignore from a subfolder, with all sources of patterns, tracked files and an inner repository."""
    (top := x.folder / "repository").mkdir()
    rng = random.Random(first_seed())
    (here := top / "below").mkdir()
    for seed in range(int(os.environ.get("TREES", 20))):
        make_random_tree(here / str(seed), rng, 3)
    for file in here.rglob(".coppiceignore"):
        file.unlink()
    sources = {".gitignore": "ab\n/below/1*/a\n", ".git/info/exclude": "1/\n!b\n", "global": "b\n*.log\n"}
    output(x, top, "sh", "-ec", 'git init; git config core.excludesFile "$PWD/global"; git init below/3')
    for name, text in sources.items():
        (top / name).write_text(text)
    files = sorted(output(x, here, *LIST).stdout.splitlines())
    tracked = rng.sample([y for y in files if not y.startswith("3/")], len(files) // 10)
    output(x, here, "git", "--literal-pathspecs", "add", "--force", "--", *tracked)
    wanted = {prefix + y for prefix in ("", "3/") for y in output(
        x, here / prefix, *"git ls-files -zco --exclude-standard".split()).stdout.split("\0")} - {"", "3/"}
    clients = ([x.binary, "run", "-f", "--gitignore", "--input=.", "--"],
               [sys.executable, "-Bc", PYTHON.replace("input=", "gitignore=True, input=")])
    for client in clients:
        wrong = set(output(x, here, *client, *LIST).stdout.splitlines()) ^ wanted
        assert not wrong, (client[0], sorted(wrong)[:9])
        assert "git cannot run" in output(x, here, "env", "PATH=/none", *client, "true").stderr
    output(x, top, "sh", "-ec", """mkdir data inner; touch data/.keep data/rows inner/key; echo data >>.gitignore
           git add -f data/.keep; echo key >>.gitignore; git init inner; git -C inner add key""")
    for name, files in ("data", ["data/.keep", "data/rows"]), ("inner", ["inner/key"]):
        for client in clients:
            named = [y.replace("input=.", f"input={name}").replace("input='.'", f"input='{name}'") for y in client]
            assert sorted(output(x, top, *named, *LIST).stdout.split()) == files, (client[0], name)


def refusals(x):
    """Checks which inputs both clients refuse because of files that git ignores, and what they send otherwise."""
    (top := x.folder / "checkout").mkdir()
    output(x, top, "sh", "-ec", r"""git init; mkdir -p data src/__pycache__ own ../elsewhere; mkdir -p py3/bin
           printf '.env\ndata/\n*.csv\n__pycache__/\n' >.gitignore; echo '*' >py3/.gitignore
           touch .env data/a.csv b.csv src/main.py src/__pycache__/main.pyc py3/pyvenv.cfg py3/bin/pip
           touch own/.coppiceignore own/c.csv ../elsewhere/d.csv""")
    tracked = ".gitignore own/.coppiceignore src/main.py"
    script = ("import coppice, json, sys; x = coppice.Client().run(sys.argv[2:], **json.loads(sys.argv[1]));"
              "x.result(); print(x.logs(), end='')")

    def check(path, gitignore, sent):
        flags = {None: [], True: ["--gitignore"], False: ["--no-gitignore"]}[gitignore]
        for client in ([x.binary, "run", "-f", "--input", path, *flags, "--"],
                       [sys.executable, "-Bc", script, json.dumps({"input": path, "gitignore": gitignore})]):
            done = output(x, top, *client, *LIST, check=sent is not None)
            assert sorted(done.stdout.split()) == sorted((sent or "").split()), (path, done)
            assert sent or done.returncode != 0 and "'.env', 'b.csv', 'data';" in done.stderr, done

    check(".", None, None)
    check(".", True, tracked)
    check("src", False, "src/main.py src/__pycache__/main.pyc")
    check("data/", None, "data/a.csv")
    check("*.csv", None, "b.csv")
    check("../elsewhere", None, "elsewhere/d.csv")
    (top / "f.toml").write_text('flow = "p/ignored"\n[jobs.a]\ncommand = "true"\ninput = "."\n')
    x.refuses("gitignore = true or false", "apply", top / "f.toml")
    output(x, top, "sh", "-ec", 'echo "gitignore = false" >>f.toml; "$0" apply f.toml; rm -r f.toml .env data b.csv',
           x.binary)
    check(".", None, tracked + " own/c.csv")
    # Git also refuses to run in a repository of another account.
    (top / "src/.env").touch()
    for client in [x.binary, "run", "-f", "--input=.", "--"], [sys.executable, "-Bc", PYTHON]:
        done = output(x, top / "src", "env", "PATH=/none", *client, "true", check=False)
        assert done.returncode != 0 and "'.env';" in done.stderr, done


def foreign_patterns(x):
    """Checks ignore files that are not UTF-8, in subfolders, or links."""
    (top := x.folder / "windows").mkdir()
    (top / ".env").touch()
    (top / ".gitignore").write_text("# privé\ndonnées\n.env\n", "cp1252")
    (top / "below").mkdir()
    (top / "below/key").touch()
    (top / "below/.gitignore").write_text("key\n")
    for client in [x.binary, "run", "-f", "--input=.", "--"], [sys.executable, "-Bc", PYTHON]:
        printed = output(x, top, *client, "true", check=False).stderr
        assert ".env" in printed and "below/key" in printed, printed
        (top / ".coppiceignore").symlink_to(".gitignore")
        done = output(x, top, *client, "true", check=False)
        assert done.returncode != 0 and "line 2 of" in done.stderr and "is not UTF-8" in done.stderr, done
        (top / ".coppiceignore").unlink()
        for data, cause in ((".env\n".encode("utf-16-le"), "UTF-16 without a byte order mark"),
                            (".env\n".encode("utf-16")[:-1], "is not valid UTF-16")):
            (top / ".coppiceignore").write_bytes(data)
            done = output(x, top, *client, "true", check=False)
            assert done.returncode != 0 and cause in done.stderr, done
        (top / ".coppiceignore").unlink()


def warnings(*place):
    """Checks the warnings about ignored and excluded inputs."""
    with ServiceCluster(*place) as x:
        (top := x.folder / "project").mkdir()
        (top / ".env").touch()
        (top / ".gitignore").write_text(".env\nout\n")
        run = [x.binary, "run", "-f", "--input=.", "--output=out", "--script=-"]
        done = output(x, top, *run, "--exclude=!a", "--no-gitignore", text="ls -A\r\ntouch out\r\n")
        assert ".env" in done.stdout and "patterns work only" in done.stderr
        done = output(x, top, *run, "--exclude-from=.gitignore", text="ls -A; echo new >out")
        assert done.stdout == ".gitignore\n" and "warning" not in done.stderr and (top / "out").read_text() == "new\n"
        flow = 'flow = "p/f"\n[jobs.a]\ncommand = "true"\n'
        for line in 'split = "@scope/pkg"', 'env.A = "{{date:YYYY}}"':
            assert x.run("apply", "--strict", "-", text=flow + line).returncode == 2
            x.ask("apply", "-", text=flow + line)
        for cause, line in (("cannot read a file", 'split = "@/list"'), ("10000000 pieces", "split = 10000001"),
                            ("task.max_payload", f'stdin = "{"x" * 1_100_000}"')):
            x.refuses(cause, "apply", "-", text=flow + line)
        with subprocess.Popen([x.binary, "run", "-f", "--split=2", "--secret=TYPO", "--", "true"], env=x.environment(),
                              stderr=subprocess.PIPE, text=True) as client:
            printed = client.stderr.readline() + client.stderr.readline()
            client.kill()
        assert "has the secret TYPO" in printed, printed


def reuse(*place):
    """Checks that each piece gets an unchanged input, although earlier pieces wrote to theirs."""
    with ServiceCluster(*place) as x:
        (x.folder / "data").write_text("fresh\n")
        job = x.ask("run", "--split=150", "--attempts=1", "--input", x.folder / "data", "--output=data",
                    "--", "sh", "-ec",
                    "mkdir new; echo {{piece}} >>data; sleep 0.02").strip()
        x.ask("regenerate", "--wait", "v")
        x.ask("watch", job)
        x.ask("get", job, "--to", x.folder / "got")
        assert all((x.folder / f"got/{n}/data").read_text() == f"fresh\n{n}\n" for n in range(150))


def reporter(*place):
    """Checks that the `coppice` in a task reports progress and results exactly as the full program does."""
    def run_reporter(program, words):
        source, sink = os.pipe()
        own = {"COPPICE_PROGRESS_FD": "3", "COPPICE_PROGRESS_PIPE": f":{os.fstat(sink).st_ino}", "PATH": "/none",
               "COPPICE_PROGRAM": x.binary}
        done = subprocess.run(["/bin/sh", "-c", 'exec "$@" 3>&1', "-", program, *words], env=own, stdout=sink,
                              stderr=subprocess.PIPE, check=False)
        os.close(sink)
        with open(source, "rb") as lines:
            return done.returncode, done.stderr, lines.read()

    with ServiceCluster(*place) as x:
        rng = random.Random(first_seed())
        odd = ["5", "5", "a/b", "1.5", ".5", "7.", "1.2.3", "5%", "", "a b", "a\nb", "-x", "--", "a//b", "--weight=2",
               "--weight=0", "x" * 5000, "\\"]
        for words in [["stage", "--weight=2", "a/b", "5"],
                      *([rng.choice(["progress", "stage", "result"]), *rng.choices(odd, k=n % 4)]
                        for n in range(90))]:
            assert run_reporter(x.folder / "v/bin/coppice", words) == run_reporter(x.binary, words), words
        assert '"result":"-5"' in x.ask("run", "--wait", "--json", "--priority", "-1", "--", "coppice", "result", "-5")
        printed = x.ask("run", "--wait", "--json", "--", "sh", "-c", 'coppice result "$(coppice --version)"')
        assert json.loads(printed.splitlines()[-1])["result"].startswith("coppice ")


side_by_side.main([like_git, warnings, reuse, reporter])
