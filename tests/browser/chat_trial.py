#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lets Chromium log in to a public service, post a form and chat while the service and its gateway are regenerated.

BINARY is the program coppice, and MODULES the folder where npm has installed playwright-core and ws.
"""

import argparse
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "process"))

from harness.visited_site import visit  # noqa: E402


def run(site, modules):
    site.start(f"command = {shutil.which('node')} {HERE}/chat_app.mjs\nenv.MODULES = {modules}\n"
               "health_path = /\nsticky = cookie\ndrain = 200ms")
    done = subprocess.run(["node", HERE / "chat.mjs", str(site.public), site.binary], check=False, timeout=200,
                          env={**site.environment, "MODULES": modules})
    return [] if done.returncode == 0 else ["the visit failed"]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("modules", type=lambda x: str(pathlib.Path(x).resolve()))
    args = parser.parse_args()
    sys.exit(visit(args.binary, lambda site: run(site, args.modules)))
