#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Generates types from the OpenAPI description, compiles the example with strict tsc, and runs it against a node.

typescript_client.py BINARY DESCRIPTION MODULES, where scripts/browser-modules has filled MODULES.
"""

import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

from harness.clocked_cluster import SKIPPED, Node, free_ports  # noqa: E402

USAGE_SCRIPT = """import { list, run } from "./client.mjs";
const url = process.argv[1];
while (!(await fetch(url + "/readyz").catch(() => null))?.ok) await new Promise((go) => setTimeout(go, 100));
const task = await run(url, ["sh", "-c", "sleep 0.3; echo result 42 >&$COPPICE_PROGRESS_FD"]);
console.log(task.result, (await list(url, task.state)).some((x) => x.id === task.id));"""


def main(binary, description, modules, folder):
    def run(*words):
        done = subprocess.run(words, cwd=folder, capture_output=True, text=True, timeout=200, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout
    if not (modules / "node_modules").exists():
        print("SKIPPED: scripts/browser-modules has not run")
        return SKIPPED
    source = (ROOT / "examples/typescript/client.mts").read_text()
    assert not re.search(r"\bas\b|\bany\b|\w!|@ts-", source), "the example has a cast"
    (folder / "client.mts").write_text(source)
    (folder / "node_modules").symlink_to(modules / "node_modules")
    run("node_modules/.bin/openapi-typescript", description, "-o", "coppice.d.ts")
    (folder / "tsconfig.json").write_text('{"compilerOptions": {"strict": true, "module": "nodenext", "types": []}}')
    run("node_modules/typescript-7/bin/tsc", "--skipDefaultLibCheck")
    ports = free_ports()
    http = f"127.0.0.1:{next(ports)}"
    node = Node(binary, folder, "a", next(ports), {"node.roles": "manager,worker,gateway", "http.listen": http,
                                                   "http.dashboard": "none"})
    node.fakes_time = False
    node.start()
    try:
        run(binary, "nodes", "--patience=60s", "-c", node.address)
        assert run("node", "--input-type=module", "-e", USAGE_SCRIPT, f"http://{http}") == "42 true\n"
    finally:
        node.kill()
    return 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="coppice-typescript-") as name:
        sys.exit(main(*(pathlib.Path(x).resolve() for x in [*sys.argv[1:], name])))
