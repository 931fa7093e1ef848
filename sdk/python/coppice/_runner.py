# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The process that runs a Worker's functions. Its slot keeps working if it crashes, holds the GIL or is killed."""

from __future__ import annotations

import base64
import contextlib
import inspect
import json
import multiprocessing
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Mapping
from multiprocessing.connection import Connection
from typing import Any

from ._errors import Stopped
from ._inside import enter
from ._values import JSON_MARK, Json, checked_result, one_line, shorten, uses_json_values, to_exact_json, to_text

#: A worker's functions, by task kind.
Functions = Mapping[str, Callable[[Any], object]]

MAX_CHECKPOINT = 1 << 20


def failure(code: str, message: str) -> Json:
    return {"outcome": "FAILED", "error": {"code": code, "message": shorten(message, 4096)}}


class LeaseChannel:
    """Sends reports to the slot process, which posts them: each has the last segment of a route, and the body."""

    def __init__(self, line: Connection, lease: Json) -> None:
        self.line, self.lease = line, lease
        self.text = ""
        self.lock = threading.RLock()
        self.is_sending = self.must_stop = False
        #: What `save` raises for a checkpoint beyond the limit.
        self.too_large: type[Exception] = ValueError

    def progress(self, percent: float, message: str) -> None:
        self.send("progress", {"percent": percent, "message": message})

    def result(self, value: object) -> None:
        self.text = checked_result(to_exact_json(value) if uses_json_values(self.lease["spec"]) else to_text(value))

    def save(self, checkpoint: bytes, is_late: bool = False) -> None:
        if len(checkpoint) > MAX_CHECKPOINT:
            raise self.too_large(f"the checkpoint has {len(checkpoint)} bytes; that of a function may have 1 MiB")
        self.send("checkpoint", {"data": base64.b64encode(checkpoint).decode()})

    def load(self) -> bytes | None:
        return base64.b64decode(self.lease.get("checkpoint", ""))

    def send(self, what: str, body: Json) -> None:
        with self.lock:
            self.is_sending = True
            self.line.send((self.lease["id"], what, body))
            self.is_sending = False
        if self.must_stop:
            os.kill(os.getpid(), signal.SIGTERM)

    def stop(self, *_: object) -> None:
        """Handles the stop signal: raises Stopped, or defers that while a message is being sent."""
        self.must_stop = self.is_sending  # Half a message would block the slot.
        if not self.must_stop:
            raise Stopped("the function was told to stop")


#: Runs the task of a lease, and returns the body of its finish.
Work = Callable[[LeaseChannel], Json]


def argument_of(lease: Json) -> Any:
    spec = lease["spec"]
    if "data" in spec:
        return base64.b64decode(spec["data"])
    if uses_json_values(spec):
        return json.loads(spec["text"].removeprefix(JSON_MARK) or lease.get("item", "null"))
    return spec.get("text") or lease.get("item", "")


def run_function(functions: Functions, channel: LeaseChannel) -> Json:
    function = functions[channel.lease["spec"]["kind"]]
    try:
        signal.signal(signal.SIGTERM, channel.stop)
        value = function(argument_of(channel.lease))
        if inspect.iscoroutine(value):
            import asyncio  # Slow to import, and rarely needed.
            value = asyncio.run(value)
        if value is not None:
            channel.result(value)
        return {"outcome": "SUCCEEDED", "result": channel.text}
    except BaseException as why:
        trace = traceback.format_exc().encode(errors="replace")[-3000:].decode(errors="ignore")
        return failure(type(why).__name__, one_line(f"{type(why).__name__}: {why}") + "\n\n" + trace)
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        sys.stdout.flush()


def end_with(parent: int) -> None:
    """Kills this process group once the parent process has gone."""
    while os.getppid() == parent:
        time.sleep(0.5)
    os.killpg(0, signal.SIGKILL)


def exit_like_a_program() -> None:
    """Waits for threads, runs exit handlers and closes files. A child of multiprocessing skips most of that."""
    import ctypes
    ctypes.pythonapi.Py_Exit(0)


def serve_slot(work: Work, line: Connection, slot: int) -> None:
    """Is the main function of the child process that runs the tasks of a slot."""
    def leave() -> None:
        """Detaches a forked child from the slot, because the messages of several processes would interleave."""
        line.close()
        enter(None)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
    os.setsid()  # A program that configures the terminal would be stopped in a background process group.
    with open(os.devnull) as nothing:
        os.dup2(nothing.fileno(), 0)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.SIG_DFL)
    os.register_at_fork(after_in_child=leave)
    threading.Thread(target=end_with, args=[slot], daemon=True).start()
    while lease := line.recv():
        channel = LeaseChannel(line, lease)
        enter(channel)
        channel.send("finish", work(channel))
    enter(None)
    exit_like_a_program()


class Runner:
    """The slot's handle for the process that runs functions. Signals go to its whole process group."""

    def __init__(self, work: Work) -> None:
        self.line, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(target=serve_slot, args=[work, theirs, os.getpid()])
        self.process.start()
        theirs.close()

    def is_usable(self) -> bool:
        return not self.line.closed and self.process.is_alive()

    def start(self, lease: Json) -> None:
        with contextlib.suppress(OSError):  # `receive` reports its death.
            self.line.send(lease)

    def receive(self, lease: str, timeout: float) -> dict[str, Json]:
        """Returns the next message about a lease, if one comes in time."""
        try:
            if not self.line.poll(timeout):
                return {}
            about, what, body = self.line.recv()
            return {what: body} if about == lease else {}
        except (EOFError, OSError):
            self.process.join(1)
            self.close()
            status = self.process.exitcode or 0
            code = f"signal_{-status}" if status < 0 else f"exit_{status}"
            return {"finish": failure(code, f"the process of the function ended with {code.replace('_', ' ')}")}

    def send_signal(self, number: int) -> None:
        if self.process.pid and not self.line.closed:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def end(self, timeout: float) -> None:
        """Gives an idle process *timeout* seconds to exit by itself, and then kills what is left."""
        self.start({})
        until = time.monotonic() + timeout
        while self.process.is_alive() and time.monotonic() < until:
            self.process.join(0.05)  # Without a limit, this would also wait for the processes that it has forked.
        self.close()

    def close(self) -> None:
        self.send_signal(signal.SIGKILL)
        self.process.kill()  # It may not have its group yet.
        self.process.join()
        self.line.close()
