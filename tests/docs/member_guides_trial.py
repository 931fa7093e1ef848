#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the examples of the guides as a member. Usage: member_guides_trial.py PROGRAM [PAGE...]

It needs root. An admin drains and releases nodes, and lends a token for the requests to private services.
"""

import os
import pathlib
import re
import shutil
import sys
import tempfile

from examples import ROOT, Reader  # Makes harness importable.
from harness.clocked_cluster import SKIPPED, free_ports

# Other trials run these guides, which have no console blocks or need other programs.
TESTED_ELSEWHERE = ["functions.md", "snakemake.md"]
PRODUCTS = ["default", "etl", "lab", "ops"]


class Member(Reader):
    """A reader who is a member of all products that the guides name."""

    def __init__(self, binary, folder, ports):
        super().__init__(binary, folder, ports, {"worker.user": "nobody"})

    def __enter__(self):
        self.check(f"coppice tls create --config {self.node.conf}")
        super().__enter__()
        products = " ".join(f"--product={x}" for x in PRODUCTS)
        invitation = self.check(f"coppice tls invite client student member {products} 2>/dev/null").strip()
        token = self.check("coppice token create browser --role operator 2>/dev/null").strip()
        curl = pathlib.Path(self.environment["HOME"], ".curlrc")
        curl.write_text(f'header = "Authorization: Bearer {token}"\n')
        self.environment["COPPICE_CREDENTIAL"] = str(self.home.parent / "student.pem")
        self.check(f"coppice tls join $COPPICE_ADDRESS {invitation}")
        self.check("coppice whoami", "name student\nrole member\n…")
        return self

    def check(self, command, shown="…"):
        for_admin = re.match("coppice (drain|release) ", command)
        return super().check(f"COPPICE_CREDENTIAL= {command}" if for_admin else command, shown)


def main():
    if os.geteuid() != 0:
        print("SKIPPED: it needs root")
        return SKIPPED
    guides = sorted(page for page in ROOT.glob("docs/guides/*.md") if page.name not in TESTED_ELSEWHERE)
    ports = free_ports()
    with tempfile.TemporaryDirectory(prefix="coppice-member-guides-") as name:
        os.chmod(name, 0o755)
        binary = pathlib.Path(shutil.copy(sys.argv[1], name))  # Where all users can run it.
        for page in [pathlib.Path(x) for x in sys.argv[2:]] or guides:
            with Member(binary, pathlib.Path(name, page.stem), ports) as reader:
                print(f"{page.name}: {len(reader.follow(page))} commands ok", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
