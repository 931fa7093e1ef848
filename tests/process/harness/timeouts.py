# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Explains the first timeout of a trial with the tree and the stacks of its processes."""

import faulthandler
import os
import pathlib
import subprocess
import sys
import threading

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "support/process_dump.py"

# Is acquired by the first dump and never released, so that there is only one.
has_dumped = threading.Lock()


def dump_processes():
    """Prints to stderr. Only the first call does so, because later timeouts mostly follow from the first."""
    if has_dumped.acquire(blocking=False):
        faulthandler.dump_traceback(sys.__stderr__)
        subprocess.run([SCRIPT, str(os.getpid())], check=False)


def dump_on_subprocess_timeout():
    """Makes each timeout in the module subprocess call dump_processes.

    A handler of the exception would be too late: subprocess.run has killed the command by then.
    """
    construct = subprocess.TimeoutExpired.__init__

    def construct_and_dump(self, *arguments, **keywords):
        construct(self, *arguments, **keywords)
        dump_processes()
    subprocess.TimeoutExpired.__init__ = construct_and_dump
