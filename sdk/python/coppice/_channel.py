# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The channel through which an attempt reports. A command writes the lines of docs/reference/task-protocol.md."""

from __future__ import annotations

import contextlib
import os
import stat
import threading
from pathlib import Path
from typing import Protocol

from ._errors import Error
from ._values import checked_result, to_text


class Channel(Protocol):
    """How a running task reports progress and its result, and saves and loads its checkpoint."""

    def progress(self, percent: float, message: str) -> None: ...

    def result(self, value: object) -> None: ...

    def save(self, checkpoint: bytes) -> None: ...

    def load(self) -> bytes | None: ...


def open_pipe() -> int:
    """Opens the task's progress pipe, even in a subprocess that has closed or reused the inherited descriptor."""
    number = int(os.environ["COPPICE_PROGRESS_FD"])
    path, _, inode = os.environ.get("COPPICE_PROGRESS_PIPE", "").rpartition(":")
    places: list[int | str] = [number, path, f"/proc/{os.getsid(0)}/fd/{number}"]
    for place in places:
        with contextlib.suppress(OSError):
            info = os.stat(place)
            if stat.S_ISFIFO(info.st_mode) and inode in ("", str(info.st_ino)):
                pipe = os.dup(place) if isinstance(place, int) else os.open(place, os.O_WRONLY | os.O_NONBLOCK)
                os.set_blocking(pipe, True)
                return pipe
    raise Error("this process cannot reach its task: the task has ended, or COPPICE_PROGRESS_FD was closed")


class CommandChannel:
    """The Channel of a program that runs as the command of a task."""

    def __init__(self) -> None:
        self.pipe = open_pipe()
        self.lock = threading.RLock()

    def progress(self, percent: float, message: str) -> None:
        self.write(f"progress {percent:.6f} {message}")

    def result(self, value: object) -> None:
        text = checked_result(to_text(value))
        self.write("result-lines " + text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r"))

    def save(self, checkpoint: bytes) -> None:
        draft = Path(os.environ["COPPICE_ATTEMPT_FOLDER"], f".coppice-python-{os.getpid()}")
        with self.lock:
            draft.write_bytes(checkpoint)
            self.write(f"checkpoint {draft.replace(draft.with_name('.coppice-python'))}")

    def load(self) -> bytes | None:
        path = os.environ.get("COPPICE_CHECKPOINT")
        return Path(path).read_bytes() if path else None

    def write(self, line: str) -> None:
        data = f"{line}\n".encode()
        with self.lock:
            while data:
                data = data[os.write(self.pipe, data):]
