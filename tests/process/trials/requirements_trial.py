#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Requirements files give the same packages as with pip itself, on workers with and without uv.

It needs micromamba, to install uv, and python3-venv. All indexes are local folders.
"""

import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

from harness import secure_cluster
from harness.clocked_cluster import try_out
from harness.service_cluster import ServiceCluster
from harness.tiny_packages import write_project, write_wheel

PYTHON = "/usr/bin/python3"
FREEZE = ["python", "-m", "pip", "freeze"]


def shell(*words, **options):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def python_without_venv(folder):
    """Returns the folder of a python3 as Debian has it without python3-venv."""
    library = pathlib.Path(shell(PYTHON, "-c", "import os; print(os.__file__, end='')")).parent
    (own := folder / "lib" / library.name).mkdir(parents=True)
    for x in library.iterdir():
        if x.name != "ensurepip":
            (own / x.name).symlink_to(x)
    (folder / "bin").mkdir()
    shutil.copy(PYTHON, folder / "bin/python3")
    return folder / "bin"


def write_files(folder):
    """Returns the texts of requirements files by description, and writes the packages and files that they refer to."""
    main, extra = folder / "main", folder / "extra"
    for version in "1.0", "2.0", "3.0rc1":
        write_wheel(main, "alpha", version)
    write_wheel(main, "beta", "1.0", "alpha<2", 'gamma; extra == "more"')
    write_wheel(extra, "alpha", "1.0")
    gamma = write_wheel(main, "gamma", "1.0")
    write_project(folder / "given/project", write_wheel(folder / "other", "delta", "1.0", "alpha"))
    (folder / "given/more.txt").write_text("gamma\n")
    (folder / "given/limits.txt").write_text("alpha<2\n")
    # The index of each worker has pip, too.
    (main / "pip").mkdir()
    shutil.copy(pip := next(pathlib.Path("/usr/share/python-wheels").glob("pip-*.whl")), main / "pip")
    (main / "pip/index.html").write_text(f'<a href="{pip.name}">pip</a>')
    return {"the index of pip.conf": "alpha",
            "a second index with old versions": f"--extra-index-url file://{extra}\nalpha",
            "--pre": "--pre\nalpha",
            "nested files and constraints": "-r given/more.txt\n-c given/limits.txt\nalpha",
            "extras and markers": 'beta[more]\nmissing; sys_platform == "win32"',
            "hashes": f"gamma==1.0 \\\n  --hash=sha256:{hashlib.sha256(gamma.read_bytes()).hexdigest()}",
            "a folder of wheels": f"--no-index\n--find-links {extra}/alpha\nalpha",
            "a URL": f"gamma @ file://{gamma}",
            "a source folder": f"delta @ file://{folder}/given/project",
            "from Windows, with a variable": "# é\r\n-i file://${HOME}/../extra\r\nAlpha >= 1  # any\r"}


def frozen(text):
    """Returns the requirements in the output of `pip freeze`."""
    return [x for x in text.splitlines() if "==" in x or " @ " in x]


def compare(x, folder, variables):
    """Checks that each requirements file installs the same packages in a task as with plain pip."""
    for kind, text in write_files(folder).items():
        (folder / "requirements.txt").write_text(text + "\n", "utf-16" if "\r" in text else "utf-8")
        tasks = [x.ask("run", f"--node={node}", "--attempts=1", "--setup=requirements.txt", "--setup-input=given",
                       "--", "sh", "-c", f"echo frozen; {' '.join(FREEZE)}").strip() for node in "puvo"]
        shell(PYTHON, "-m", "venv", "--clear", "own")
        own = {**os.environ, **variables, "PATH": f"{folder}/own/bin:/usr/bin"}
        shell("pip", "install", "-q", "--no-cache-dir", "-r", "requirements.txt", env=own)
        expected = frozen(shell(*FREEZE, env=own))
        for task in tasks:
            x.run("watch", task)
            log = x.ask("logs", task)
            assert expected and frozen(log.partition("frozen\n")[2]) == expected, (kind, task, expected, log)
        print(f"the same {len(expected)} packages on four workers: {kind}", flush=True)


def check_uv_project(x, folder, uv):
    (project := folder / "project").mkdir()
    (project / "pyproject.toml").write_text(
        '[project]\nname = "mine"\nversion = "1"\nrequires-python = ">=3.9"\ndependencies = ["beta"]\n'
        '[build-system]\nrequires = []\nbuild-backend = "missing"\n'
        f'[[tool.uv.index]]\nurl = "file://{folder}/main"\ndefault = true\n')
    shell(uv / "uv", "lock", "-q", "--no-cache", cwd=project)
    log = x.ask("run", "-fq", "--attempts=1", "--node=u", "--setup=project/uv.lock", "--", "python", "-c",
                "import importlib.metadata as m; print(*sorted(x.name + x.version for x in m.distributions()))")
    assert log == "alpha1.0 beta1.0\n", log
    print("uv.lock: the dependencies, without the project")


def run(binary, folder):
    os.chdir(folder)
    shell("micromamba", "create", "-yq", "-p", folder / "tools", "-c", "conda-forge", "uv")
    uv, bare = folder / "tools/bin", python_without_venv(folder / "bare")
    for path, text in (("with_pip/.config/pip/pip.conf", f"[global]\nindex-url = file://{folder}/main\n"),
                       ("with_uv/.config/uv/uv.toml", f'[[index]]\nurl = "file://{folder}/main"\ndefault = true\n')):
        (folder / path).parent.mkdir(parents=True)
        (folder / path).write_text(text)
    before = sorted(folder.glob("with_*/**/*"))
    # p has no uv, u has it, v has it but no venv, o has an index only for uv, and n has neither uv nor venv.
    x = ServiceCluster(binary, folder / "cluster", 27401, "puvon")
    for name, home, path in (("p", "with_pip", ""), ("u", "with_pip", f"{uv}:"), ("v", "with_pip", f"{uv}:{bare}:"),
                             ("o", "with_uv", f"{uv}:"), ("n", "with_pip", f"{bare}:")):
        x.nodes[name].prefix = ["env", "-u", "XDG_CONFIG_HOME", f"HOME={folder / home}", f"PATH={path}/usr/bin"]
    with x:
        assert [name for name, row in x.rows("nodes").items() if "python" in row.get("tools", [])] == list("opuv")
        compare(x, folder, {"HOME": str(folder / "with_pip"), "XDG_CONFIG_HOME": ""})
        check_uv_project(x, folder, uv)
    assert sorted(folder.glob("with_*/**/*")) == before, set(folder.glob("with_*/**/*")) - set(before)
    print("no build has written to a home folder")
    return True


secure_cluster.HOST = "127.0.0.1"  # No network namespace, because micromamba downloads packages.
sys.exit(try_out(run, os.path.abspath(sys.argv[1]), "coppice-"))
