# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""The command of each task of an Executor: runs the calls on its standard input. It imports little, to start fast."""

from __future__ import annotations

import binascii
import builtins
import mmap
import os
import pickle
import sys
import time
from typing import Any

#: Has this program, the packages and the large values.
HOME = ".coppice"
OUTPUT = ".coppice-outcomes"
#: The exit status if the only call has raised.
RAISED = 70
#: The exit status if this worker cannot run the calls.
UNFIT = 78
#: Calls that have not begun after this time, or this size of results, are handed back.
SHARED_SECONDS, SHARED_BYTES = 10, 8 << 20
INLINE_BYTES = 11_000


class ImportClock:
    """Measures imports, which only the first call in a process pays for."""

    def __init__(self) -> None:
        self.seconds, self.original = 0.0, builtins.__import__
        builtins.__import__ = self.measure

    def measure(self, *args: Any, **kwargs: Any) -> Any:
        builtins.__import__, began = self.original, time.monotonic()
        try:
            return self.original(*args, **kwargs)
        finally:
            self.seconds += time.monotonic() - began
            if builtins.__import__ is self.original:
                builtins.__import__ = self.measure


def give_up(why: str) -> None:
    print(why, file=sys.stderr)
    sys.exit(UNFIT)


def become_python(wanted: str) -> None:
    own = "{}.{}".format(*sys.version_info)
    if own == wanted:
        return
    if "COPPICE_ENVIRONMENT" not in os.environ and sys.argv[-1] != "again":
        try:
            os.execvp(f"python{wanted}", [f"python{wanted}", *sys.argv, "again"])
        except OSError:
            pass
    give_up(f"the caller has Python {wanted}, and this worker {own}; use setup=, image= or python=")


def read(part: bytes | str, top: str) -> Any:
    """Each call gets its own copy of a large value, as far as it writes to it."""
    if isinstance(part, bytes):
        return bytearray(part)
    with open(os.path.join(top, HOME, part), "rb") as file:
        return mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)


def load(parts: list[bytes | str], top: str) -> Any:
    try:
        return pickle.loads(read(parts[0], top), buffers=[read(x, top) for x in parts[1:]])
    except ModuleNotFoundError as why:
        give_up(f"this worker lacks the module {why.name!r}; install it with setup=, or send it with input=, "
                "and name a folder above it in PYTHONPATH")
    except (AttributeError, KeyError) as why:
        give_up(f"this worker cannot unpickle the call: {why!r}; move its functions and classes to a module in input=")


def dump(value: object) -> bytes:
    import cloudpickle  # type: ignore[import]
    return bytes(cloudpickle.dumps(value))


def dump_exception(why: BaseException) -> tuple[bytes, str]:
    import traceback
    text = "".join(traceback.format_exception(type(why), why, why.__traceback__ and why.__traceback__.tb_next))
    print(text, end="", file=sys.stderr)
    # Many exceptions have an __init__ that pickle cannot call.
    for form in why, (type(why), why.args, vars(why)), (type(why), (str(why),), {}):
        try:
            copy = pickle.loads(data := dump(form))
            if form is not why or str(copy) == str(why):
                return data, text
        except Exception:
            pass
    return dump(RuntimeError(text.splitlines()[-1])), text


def call(function: Any, arguments: list[tuple[str | None, Any]], top: str) -> tuple[bytes, str]:
    """Returns the pickled value or exception, and the traceback."""
    values = {id(x): load(x, top) for _, x in arguments}
    try:
        return dump(function(*[values[id(x)] for name, x in arguments if name is None],
                             **{name: values[id(x)] for name, x in arguments if name is not None})), ""
    except BaseException as why:
        return dump_exception(why)


def main() -> int:
    become_python(sys.argv[1])
    top, began = os.getcwd(), time.monotonic()
    sys.path.insert(1, top)
    order = pickle.loads(read(pickle.load(sys.stdin.buffer), top))
    report = open(os.dup(int(os.environ["COPPICE_PROGRESS_FD"])), "wb", buffering=0)
    if is_shared := len(order["calls"]) > 1:
        del os.environ["COPPICE_PROGRESS_FD"]  # One call must not find the checkpoint of another.
    function, imports, outcomes = load(order["function"], top), ImportClock(), []
    working, size = time.monotonic(), 0
    for arguments in order["calls"]:
        outcomes.append(call(function, arguments, top))
        if is_shared and outcomes[-1][1] and order["retries"] and len(outcomes) > 1:
            outcomes.pop()  # It gets its attempts as the first call of the next task.
            break
        if time.monotonic() - working - imports.seconds > SHARED_SECONDS or (outcomes[-1][1] and order["retries"]):
            break
        if (size := size + len(outcomes[-1][0])) > SHARED_BYTES:
            break
        if is_shared:
            report.write(b"progress %.3f\n" % (100 * len(outcomes) / len(order["calls"])))
    work = max(time.monotonic() - working - imports.seconds, 0)
    data = pickle.dumps((outcomes, work / len(outcomes), time.monotonic() - began - work))
    is_inline = len(data) <= INLINE_BYTES
    with open(os.path.join(top, OUTPUT), "wb") as file:
        file.write(b"" if is_inline else data)
    report.write(b"result " + binascii.b2a_base64(data if is_inline else b""))
    # Only a success has outputs, so a large exception waits for the last attempt.
    may_fail = is_inline or int(os.environ["COPPICE_ATTEMPT"]) <= order["retries"]
    return RAISED if len(outcomes) == 1 and outcomes[0][1] and may_fail else 0


if __name__ == "__main__":
    sys.exit(main())
