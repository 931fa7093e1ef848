# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The worker of worker_test.py."""

import ctypes
import os
import pathlib
import signal
import subprocess
import time

import coppice

worker = coppice.Worker(slots=4)


def append_line(file, text):
    with open(file, "a", encoding="utf-8") as out:
        print(text, file=out)


@worker.task("echo")
async def echo(value):
    return value


@worker.task("fail", final_errors=["KeyError", "ValueError", "signal_9"])
def fail(how):
    return {"large": lambda: "x" * 20_000, "crash": lambda: os.kill(os.getpid(), signal.SIGKILL)}[how]()


@worker.task("hold-gil")
def hold_gil(file):
    append_line(file, "start")
    ctypes.PyDLL(None).sleep(17)  # Longer than a lease.


@worker.task("stubborn", timeout="200ms")
def stubborn(_):
    """Ignores SIGTERM and sleeps, so that it has to be killed."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    time.sleep(600)


@worker.task("wait", backoff="10ms")
def wait(file):
    """Appends the pids of its slot process and of a child to *file*, and waits until the file is deleted."""
    with subprocess.Popen(["sleep", "600"]) as child:
        try:
            append_line(file, f"{os.getppid()} {child.pid}")
            while os.path.exists(file):
                time.sleep(0.1)
        except coppice.Stopped:
            append_line(file, "stopped")
            raise
        child.kill()
    return os.getppid()


@worker.task("resume", backoff="10ms")
def resume(file):
    """Logs the items of a tracked loop, and fails once at the second."""
    for x in coppice.track("abc", resume=True):
        append_line(file, x)
        assert pathlib.Path(file).read_text() != "a\nb\n"


worker.run()
