#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Workers build what `--setup` describes once, through kills and failures, and remove it when nobody uses it."""

import json

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.service_cluster import ServiceCluster
from harness.tiny_packages import write_project, write_wheel


def write_setup(x, text):
    """Writes a setup script that builds the program `tool` once the file `go` exists. Returns the --setup option."""
    (file := x.folder / "setup.sh").write_text(f"""echo began | tee -a {x.folder}/ledger
        until [ -e {x.folder}/go ]; do sleep 0.1; done; cat {x.folder}/package
        cd "$COPPICE_ENVIRONMENT"; mkdir bin; echo 'echo {text}' >bin/tool; chmod +x bin/tool
        echo done >>{x.folder}/ledger\n""", "utf-16", newline="\r\n")
    (x.folder / "ledger").touch()
    return f"--setup={file}"


def count(x, word):
    """Returns how often the setup scripts have logged the word."""
    return (x.folder / "ledger").read_text().count(word)


def await_end(x, task):
    """Returns the final state of a task that builds a Python environment, which is slow on a busy machine."""
    def final_state():
        state = json.loads(x.ask("task", "--json", task))["state"]
        return state in ("SUCCEEDED", "FAILED") and state

    return eventually(final_state, f"the end of {task}", patience=300, pause=1)


def kills(*place):
    """Checks that the build of an environment starts again after its node is killed."""
    with ServiceCluster(*place, "vw") as x:
        (x.folder / "package").touch()
        job = x.ask("run", write_setup(x, "one"), "--split=40", "--stall-timeout=5m", "--", "tool").strip()
        eventually(lambda: count(x, "began") == 2, "both build")
        eventually(lambda: "its environment" in x.ask("task", f"{job}/0"), "it shows", pause=0.2)
        x.crash("v")
        eventually(lambda: count(x, "began") == 3, "it builds again")
        (x.folder / "go").touch()
        x.ask("watch", job)
        assert x.ask("run", "-fq", write_setup(x, "one"), "--", "sh", "-c",
                     "stat -c %A $(command -v tool)").count("w") == 0
        assert count(x, "done") == 2
        done = x.run("run", "-fq", write_setup(x, "one"), "--product=other", "--", "tool")
        assert (done.returncode, done.stdout) == (0, "one\n") and "began\n" in done.stderr, done


def failures(*place):
    """Checks how failed setup scripts are reported and retried."""
    with ServiceCluster(*place) as x:
        (x.folder / "go").touch()
        done = x.run("run", "--wait", write_setup(x, "one"), "--split=100", "--max-failed=99",
                     "--attempts=1", "--", "tool")
        assert "package: No such file" in done.stderr and count(x, "began") == 1, done
        (x.folder / "package").touch()
        x.ask("retry", job := done.stdout.strip())
        x.ask("watch", job)
        assert json.loads(x.ask("task", "--json", job))["pieces"]["succeeded"] == 100
        for name, text, why in (("link.sh", 'ln -s "$PWD/link.sh" "$COPPICE_ENVIRONMENT"', "copy the file"),
                                ("typo.yml", "dependancies: [jq]", "needs 'dependencies'"),
                                ("yarn.lock", "", "is not for conda, pip or uv")):
            (x.folder / name).write_text(text)
            assert why in x.run("run", "--wait", "--attempts=1", "--setup", x.folder / name, "--", "true").stderr
        (x.folder / "uv.lock").write_text("version = 1")
        (x.folder / "pyproject.toml").write_text("[project]")
        x.ask("change", later := x.ask("run", "--in=1h", "--", "true").strip(), "--setup", x.folder / "uv.lock")
        assert "pyproject.toml" in x.ask("task", "--json", later)
        assert "outside Coppice's control" in x.run("run", "--in=1h", "--", "podman", "run", "x").stderr


def wheel(*place):
    """Checks a requirements file that installs a local wheel."""
    with ServiceCluster(*place) as x:
        write_wheel(x.folder / "wheels", "answer", "42")
        (flow := x.folder / "f.toml").write_text('flow = "p/f"\n[jobs.a]\ncommand = "python -m answer"\n'
                                                 'setup = "requirements.txt"\nsetup_input = "wheels"\n')
        (x.folder / "requirements.txt").write_text("-e .\n")
        x.refuses("editable", "apply", flow)
        (x.folder / "requirements.txt").write_text("--no-index\n--find-links wheels/answer\nanswer\n")
        x.ask("apply", flow)
        run = x.ask("flow", "start", "p/f").split()[0]
        assert await_end(x, run) == "SUCCEEDED" and x.ask("logs", f"{run}/a").endswith("\nanswer 42\n")


def isolation(*place):
    """The worker's pip.conf chooses the index, but not the destination; a nested editable install is found."""
    x = ServiceCluster(*place)
    write_project(x.folder / "own", write_wheel(x.folder / "index", "answer", "42"))
    (x.folder / "pip.conf").write_text(f"[global]\nindex-url = file://{x.folder}/index\ntarget = {x.folder}/else\n")
    x.nodes["v"].prefix = ["env", f"PIP_CONFIG_FILE={x.folder}/pip.conf", "PIP_USER=1"]
    for name, text in ("a.txt", "answer"), ("b.txt", "-r c.txt"), ("c.txt", "-e ./own"):
        (x.folder / name).write_text(text)
    with x:
        wrong = x.ask("run", "--attempts=1", "--setup", x.folder / "b.txt", "--setup-input", x.folder / "c.txt",
                      "--setup-input", x.folder / "own", "--", "true").strip()
        right = x.ask("run", "--setup", x.folder / "a.txt", "--", "python", "-m", "answer").strip()
        assert (await_end(x, right), await_end(x, wrong)) == ("SUCCEEDED", "FAILED")
        assert x.ask("logs", right).endswith("answer 42\n") and not (x.folder / "else").exists()
        assert x.run("watch", wrong).returncode == 1 and "answer is an editable install" in x.ask("logs", wrong)


def listing(*place):
    """An environment that is removed is built again, and its running task keeps it."""
    with ServiceCluster(*place, "vw") as x:
        for name in "go", "package":
            (x.folder / name).touch()
        assert x.ask("environments") == "no environments\n"
        task = x.ask("run", write_setup(x, "one"), "--node=v", "--", "sh", "-c",
                     f"until [ -e {x.folder}/end ]; do sleep 0.1; done; tool").strip()
        row = json.loads(eventually(lambda: x.ask("environments", "--json"), "it is built", pause=0.1))
        assert (row["node"], row["owner"], row["source"]) == ("v", "default", str(x.folder / "setup.sh")), row
        eventually(lambda: "in use" in x.ask("environments", "v"), "it is in use", pause=0.1)
        x.refuses("there is no environment", "environments", "w", "--remove", row["id"])
        x.refuses("is not a worker", "environments", "a")
        x.refuses("is not an id", "environments", "--remove", "setup.sh")
        assert "from node v" in x.ask("environments", "--remove", row["id"][:8])
        done = x.run("run", "-fq", write_setup(x, "one"), "--node=v", "--", "tool")
        assert (done.returncode, done.stdout) == (0, "one\n") and "began\n" in done.stderr, done
        (x.folder / "end").touch()
        x.ask("watch", task)


def service(*place):
    """Checks a service that has a setup script, through a crash and a rollback."""
    with ServiceCluster(*place, worker_environments_keep="1s") as x:
        for name in "go", "package":
            (x.folder / name).touch()
        for text in "one", "two":
            write_setup(x, text)
            x.apply("s", "command = sh -c 'tool; exec sleep 999'", "port = none", "setup = setup.sh",
                    "health_command = tool")
        x.crash("v")
        x.ready("s")
        eventually(lambda: [y.read_text() for y in x.folder.glob("v/environments/*/*/env/bin/tool")] == ["echo two\n"],
                   "only the one in use stays", pause=0.5)
        x.ask("service", "rollback", "--wait", "s")
        eventually(lambda: x.ask("service", "logs", "s").endswith("one\n"), "the first is back", pause=0.2)


side_by_side.main([kills, failures, wheel, isolation, listing, service])
