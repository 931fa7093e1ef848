# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Runs the calls of one task on a worker. It imports little, to start fast."""

from __future__ import annotations

import atexit
import binascii
import builtins
import faulthandler
import functools
import mmap
import os
import pickle
import sys
import time

from . import unpacking
from .capture import start_capture, transcript

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

#: The folder with the program, the packages and the large values.
HOME = ".coppice"
#: The output file for results that are larger than INLINE_BYTES.
OUTPUT = ".coppice-outcomes"
#: The exit status if the only call has raised.
RAISED = 70
#: The exit status if this worker cannot run the calls.
UNFIT = 78
#: A task hands its remaining calls back once the calls after the first have taken this long, or once the results have
#: this size.
SHARED_SECONDS, SHARED_BYTES = 10, 8 << 20
#: Pickled results up to this size are returned as the task's result instead of in a file.
INLINE_BYTES = 11_000
#: Prefix of a task result that is only the hash of the file OUTPUT, which has the real outcomes.
IN_FILE = "#"
#: A pool process that has had no call for this long reports "idle". The cluster then preempts it for any other task.
YIELD_SECONDS = 5
#: The error code of a call that must leave the default pool.
LARGE_CHECKPOINT = "large_checkpoint"


class Unfit(Exception):
    """This worker cannot load a call."""


class ImportClock:
    """Measures imports, which only the first call in a process pays for."""

    def __init__(self) -> None:
        self.seconds, self.original = 0.0, builtins.__import__
        builtins.__import__ = self.measure

    def measure(self, *args: Any, **kwargs: Any) -> Any:
        """Stands in for __import__, and adds up the time that imports take."""
        builtins.__import__, began = self.original, time.monotonic()
        try:
            return self.original(*args, **kwargs)
        finally:
            self.seconds += time.monotonic() - began
            if builtins.__import__ is self.original:
                builtins.__import__ = self.measure

    def stop(self) -> None:
        if builtins.__import__ == self.measure:
            builtins.__import__ = self.original


def read(part: bytes | str, folder: str) -> Any:
    """Returns the bytes of a part. A large value is mapped copy-on-write, so no call sees another's changes."""
    if isinstance(part, bytes):
        return bytearray(part)
    with open(os.path.join(folder, part), "rb") as file:
        return mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)


def load(parts: list[bytes | str], folder: str) -> Any:
    """Unpickles a value from its parts. Raises Unfit if this worker does not have the code for it."""
    try:
        return pickle.loads(read(parts[0], folder), buffers=[read(x, folder) for x in parts[1:]])
    except ModuleNotFoundError as why:
        raise Unfit(f"this worker lacks the module {why.name!r} in {sys.executable}; choose another with python=, "
                    "install it with setup=, or send it with input= and name a folder above it in PYTHONPATH") from None
    except (AttributeError, KeyError) as why:
        raise Unfit(f"this worker cannot unpickle the call: {why!r}; move its functions and classes to a module in "
                    "input=") from None


def dump(value: object) -> bytes:
    from .results import dump_result
    return dump_result(value)


def dump_exception(why: BaseException) -> tuple[bytes, str]:
    import traceback
    text = "".join(traceback.format_exception(type(why), why, why.__traceback__ and why.__traceback__.tb_next))
    print(text, end="", file=sys.__stderr__)  # For the log; the caller gets it with the exception.
    # Many exceptions have an __init__ that pickle cannot call.
    for form in why, (type(why), why.args, vars(why)), (type(why), (str(why),), {}):
        try:
            copy = pickle.loads(data := dump(form))
            if form is not why or str(copy) == str(why):
                return data, text
        except Exception:
            pass
    return dump(RuntimeError(text.splitlines()[-1])), text


def load_function(parts: list[bytes | str], folder: str) -> Any:
    """Returns the function of a batch. If loading it raises an exception, returns a function that raises it."""
    try:
        return load(parts, folder)
    except Unfit:
        raise
    except (Exception, SystemExit) as why:
        return functools.partial(raise_again, why, why.__traceback__)


def raise_again(why: BaseException, trace: Any, /, *args: object, **kwargs: object) -> None:
    raise why.with_traceback(trace)


def call(function: Any, arguments: list[tuple[str | None, Any]], folder: str) -> tuple[bytes, str]:
    """Returns the pickled value or exception, and the traceback."""
    try:
        values = {id(x): load(x, folder) for _, x in arguments}
        return dump(function(*[values[id(x)] for name, x in arguments if name is None],
                             **{name: values[id(x)] for name, x in arguments if name is not None})), ""
    except BaseException as why:
        if isinstance(why, Unfit):
            raise
        return dump_exception(why)


class Batch:
    """The calls of one task. *folder* has their large values."""

    def __init__(self, order: dict[str, Any], folder: str) -> None:
        self.order, self.folder = order, folder
        self.is_shared = len(order["calls"]) > 1
        self.outcomes: list[tuple[bytes, str]] = []
        self.outputs: list[str] = []
        #: The duration of each call, without the time for imports.
        self.seconds: list[float] = []
        self.began = time.monotonic()
        #: The name, size and tree of the only result, if it is a separate file, and so not in *outcomes*.
        self.stored: tuple[str, int, str] | None = None
        #: Returns whether a call has left files that the next one must not find.
        self.has_left_files: Callable[[], bool] = lambda: False

    def run(self, report: Callable[[float], object]) -> None:
        """Runs the calls. *report* gets the percentage done, from which the caller learns which call has crashed."""
        if self.order["log_levels"] is not None:
            start_capture(self.order["log_levels"])
        unpacking.future_results = {token: functools.partial(load, x, self.folder)
                                    for token, x in self.order["futures"].items()}
        function, imports = load_function(self.order["function"], self.folder), ImportClock()
        try:
            self.run_calls(function, imports, report)
        finally:
            imports.stop()

    def run_calls(self, function: Any, imports: ImportClock, report: Callable[[float], object]) -> None:
        size, later_seconds = 0, 0.0
        for arguments in self.order["calls"]:
            began = time.monotonic() - imports.seconds
            outcome = call(function, arguments, self.folder)
            seconds, output = max(time.monotonic() - imports.seconds - began, 0), transcript.take()
            is_retried = outcome[1] and self.order["retries"]
            if is_retried and self.outcomes:
                return  # The failed call is retried as the first call of the next task.
            later_seconds += seconds if self.outcomes else 0  # The first call may have loaded a model.
            size += len(outcome[0]) + len(output)
            self.outcomes.append(outcome)
            self.outputs.append(output)
            self.seconds.append(seconds)
            if is_retried or later_seconds > SHARED_SECONDS or size > SHARED_BYTES or self.has_left_files():
                return
            if self.is_shared:
                report(100 * len(self.outcomes) / len(self.order["calls"]))

    def finish(self, file: str, attempt: int, is_warm: bool = False) -> tuple[str, bool]:
        """Returns the result of the task, and whether the attempt must fail. Large outcomes go to *file*."""
        timed = self.seconds[1:] or self.seconds
        more = {"outputs": self.outputs if any(self.outputs) else [], "is_cold": len(self.seconds) == 1 and not is_warm,
                "stored": self.stored, "has_left_files": self.has_left_files()}
        data = pickle.dumps((self.outcomes, sum(timed) / len(timed), time.monotonic() - self.began - sum(self.seconds),
                             more))
        is_inline = len(data) <= INLINE_BYTES
        # Only a successful task has output files. So an exception that is too large to be inline is delivered as a
        # success, in the last attempt.
        has_raised = len(self.outcomes) == 1 and bool(self.outcomes[0][1])
        fails = has_raised and (is_inline or attempt <= self.order["retries"])
        if is_inline:
            return binascii.b2a_base64(data, newline=False).decode(), fails
        import hashlib
        with open(file, "wb") as out:
            out.write(data)
        return IN_FILE + hashlib.sha256(data).hexdigest(), fails


def run_alone(order: dict[str, Any], home: str) -> int:
    """Runs a batch of calls as a separate task, outside any pool. Returns the exit code."""
    batch, output = Batch(order, home), os.path.abspath(OUTPUT)
    channel = open(os.dup(int(os.environ["COPPICE_PROGRESS_FD"])), "wb", buffering=0)
    if batch.is_shared:
        del os.environ["COPPICE_PROGRESS_FD"]  # One call must not find the checkpoint of another.
    faulthandler.enable()
    atexit.register(unpacking.release_variables)
    batch.run(lambda percent: channel.write(b"progress %.3f\n" % percent))
    open(output, "wb").close()
    result, fails = batch.finish(output, int(os.environ["COPPICE_ATTEMPT"]))
    channel.write(f"result {result}\n".encode())
    return RAISED if fails else 0


def main() -> int:
    home = os.path.abspath(HOME)
    order = pickle.loads(read(pickle.load(sys.stdin.buffer), home))
    try:
        if "queue" not in order:
            return run_alone(order, home)
        from .pool_process import PoolProcess
        return PoolProcess(order, home).serve()
    except Unfit as why:
        print(why, file=sys.stderr)
        return UNFIT
