# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Follows a page of the manual as its reader would, on a new node.

A block that begins with `# NAME.SUFFIX` is a file. Each command of a `console` block must exit with 0 and print what
the page shows, where `…` stands for any text in a line, or alone for any lines. Two comments change that:
`# exits with 1`, and `# a moment later`, which repeats the command until its output matches.
"""

import pathlib
import re
import subprocess
import sys
import time

from check_docs import read_page

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/process"))
from harness.clocked_cluster import PATIENCE, Node  # noqa: E402

# Replacements that shorten the examples, which are slow to give a person time to type.
SPEEDUPS = {
    # Only the first attempt, which the reader interrupts, is slow.
    "sleep 1 ": '[ "$COPPICE_ATTEMPT" != 1 ] || sleep 1 ',
    "sleep(1)": "sleep(__import__('os').environ['COPPICE_ATTEMPT'] == '1')",
    # xz has little to do, but its task runs until the reader has killed the node.
    "seq 10000000": "seq 100000",
    "-- xz ": """-- sh -c 'until [ -e "$0" ]; do sleep 0.2; done; exec "$@"' "$PWD/killed" xz """,
    "-x coppice-node": "-x coppice-node && touch killed && coppice nodes --patience=60s >/dev/null",
    "range(30_000_000)": "range(3_000_000)",
}
# pip downloads nothing, and takes Debian's numpy as installed.
OFFLINE_PIP = ["PIP_NO_INDEX=1", "PYTHONPATH=/usr/lib/python3/dist-packages"]


def matches(shown, printed):
    def lines(text):
        return [" ".join(line.split()) + "\n" for line in text.splitlines()]
    pattern = "".join("(?:.*\n)*" if line == "…\n" else re.escape(line).replace("…", ".*") for line in lines(shown))
    return re.fullmatch(pattern, "".join(lines(printed)))


class Reader:
    """Simulates a reader of the manual, with an empty folder and a node like that of config/single.conf."""

    def __init__(self, binary, folder, ports, settings=None):
        self.home = folder / "home"
        self.home.mkdir(parents=True)
        self.gateway = f"127.0.0.1:{next(ports)}"
        self.node = Node(binary, folder, "single", next(ports), {
            "node.roles": "manager,worker,gateway", "worker.slots": 2, "http.listen": self.gateway,
            "http.dashboard": "none", "keepalive.limit": "30s", "lease.duration": "1m", **(settings or {})})
        self.node.fakes_time = False
        path = f"{binary.parent}:/usr/bin:/bin"
        self.node.prefix = ["env", f"PATH={path}", f"HOME={folder}", *OFFLINE_PIP]
        self.environment = {"PATH": path, "HOME": str(folder), "LANG": "C.UTF-8", "COPPICE_ADDRESS": self.node.address}

    def __enter__(self):
        self.node.start()
        self.check("coppice nodes # a moment later", "…\nsingle healthy …")
        return self

    def __exit__(self, *_):
        self.node.stop()

    def check(self, command, shown="…"):
        deadline = time.monotonic() + (PATIENCE if command.endswith("# a moment later") else 0)
        code = 1 if command.endswith("# exits with 1") else 0
        delay = 0.1
        while True:
            done = subprocess.run(["bash", "-o", "pipefail", "-c", command], cwd=self.home, env=self.environment,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  encoding="utf-8", timeout=5 * PATIENCE, check=False)
            if done.returncode == code and matches(shown, done.stdout):
                return done.stdout
            assert time.monotonic() < deadline, (
                f"$ {command}\nexits with {done.returncode}, and prints:\n{done.stdout}\nThe page shows:\n{shown}")
            time.sleep(delay)
            delay = min(2 * delay, 1)

    def follow(self, page):
        """Writes the files and runs the commands of a page. Returns the commands."""
        commands = []
        for block in read_page(page).blocks:
            text = "\n".join(block.lines) + "\n"
            for old, new in {**SPEEDUPS, "127.0.0.1:7480": self.gateway, "$!": str(self.node.keeper.pid)}.items():
                text = text.replace(old, new)
            if name := re.match(r"# (\w+\.\w+)\n", text):
                (self.home / name[1]).write_text(text, encoding="utf-8")
            elif block.language == "console":
                for step in re.split(r"(?m)^\$ ", text.replace("\\\n", ""))[1:]:
                    command, _, shown = step.partition("\n")
                    self.check(command, shown)
                    commands.append(command)
        assert commands, "the page has no console block"
        return commands
