#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs Django, Tomcat and Express with socket.io under load, through regenerations, deploys, a leak and an upload.

BINARY is the program coppice, and MODULES the folder that scripts/install/app-servers fills. Each part gets a cluster
of its own. Exits with 77 if the library faketime is missing.
"""

import argparse
import http.client
import pathlib
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent))

from app_cluster import AppCluster  # noqa: E402
from changes import try_chat, try_django, try_tomcat  # noqa: E402
from harness.clocked_cluster import try_out  # noqa: E402
from leak import try_leak  # noqa: E402
from upload import try_upload  # noqa: E402

PARTS = {
    "django": ("Django under gunicorn, for users who have logged in", try_django),
    "tomcat": ("Tomcat", try_tomcat),
    "chat": ("Express with socket.io, two instances", try_chat),
    "leak": ("Tomcat with -Xmx192m, with a leak and without", try_leak),
    "upload": ("Uploads to Express", try_upload),
}


def run_part(name, args, folder):
    """Runs one part on a new cluster, and returns whether it passed."""
    title, attempt = PARTS[name]
    print(title)
    folder.mkdir()
    began = time.monotonic()
    cluster = AppCluster(args.binary, folder)
    faults = []
    try:
        cluster.start()
        attempt(cluster, args)
    except (RuntimeError, OSError, subprocess.SubprocessError, http.client.HTTPException) as why:
        faults.append(str(why))
    finally:
        faults += cluster.stop()
    print(*(f"FAILED: {x}" for x in faults), f"  took {time.monotonic() - began:.0f} s\n", sep="\n")
    return not faults


def run(args, folder):
    failed = [name for name in args.only or PARTS if not run_part(name, args, folder / name)]
    print(f"FAILED: {', '.join(failed)}" if failed else "OK")
    return not failed


def absolute(text):
    return pathlib.Path(text).resolve()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=absolute)
    parser.add_argument("modules", type=absolute)
    parser.add_argument("--only", nargs="+", choices=PARTS, help="the parts to run")
    parser.add_argument("--regenerations", type=int, default=10, help="of each server, on request")
    parser.add_argument("--leaks", type=int, default=3, help="regenerations in a row of the Tomcat that leaks")
    sys.stdout.reconfigure(line_buffering=True)
    sys.exit(try_out(run, parser.parse_args(), "coppice-apps-"))
