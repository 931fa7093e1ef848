# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The channel through which an attempt reports. A command writes the lines of docs/reference/task-protocol.md."""

from __future__ import annotations

import contextlib
import fcntl
import itertools
import math
import os
import shutil
import stat
import subprocess
import sys
import termios
import threading
import time
import warnings
from pathlib import Path
from typing import Protocol

from ._errors import Error
from ._values import checked_result, to_text


class Channel(Protocol):
    """How a running task reports progress and its result, and saves and loads its checkpoint."""

    def progress(self, percent: float, message: str) -> None: ...

    def result(self, value: object) -> None: ...

    def save(self, checkpoint: bytes, is_late: bool = False) -> None:
        """*is_late*: the program may have written files since the moment that the checkpoint describes."""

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


def is_last_chance(folder: Path) -> bool:
    """Returns whether the attempt in *folder* is about to be stopped."""
    return (folder / "checkpoint-wanted").exists() or (folder / ".coppice-stopping").exists()


class CommandChannel:
    """The Channel of a program that runs as the command of a task."""

    def __init__(self) -> None:
        self.pipe = open_pipe()
        self.lock = threading.RLock()
        #: The earliest time for the next snapshot of the working folder.
        self.allowed_at = -math.inf
        #: Identifies the excludes with which that time was computed.
        self.rules_ns = 0
        #: Two names, so that the last named file stays intact if the program dies before it names the next one.
        self.names = itertools.cycle([".coppice-only", ".coppice-only-2"])

    def progress(self, percent: float, message: str) -> None:
        self.write(f"progress {percent:.6f} {message}")

    def result(self, value: object) -> None:
        text = checked_result(to_text(value))
        self.write("result-lines " + text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r"))

    def save(self, checkpoint: bytes, is_late: bool = False) -> None:
        folder, work = Path(os.environ["COPPICE_ATTEMPT_FOLDER"]), os.environ.get("COPPICE_SAVED_FOLDER")
        draft = folder / f".coppice-python-{os.getpid()}"
        for stream in filter(None, (sys.stdout, sys.stderr)):
            with contextlib.suppress(OSError, ValueError, RuntimeError, AttributeError):
                stream.flush()
        with self.lock:
            with contextlib.suppress(OSError):
                if (written := (folder / ".coppice-rules").stat().st_mtime_ns) != self.rules_ns:
                    self.rules_ns, self.allowed_at = written, -math.inf
            if not work or not (os.listdir(work) or (folder / ".coppice-placed").exists()):
                draft.write_bytes(checkpoint)
                os.utime(draft, (time.time(),) * 2)  # The kernel's coarse time could precede the previous line.
                name = ".coppice-late" if is_late else next(self.names)
                self.write(f"checkpoint {draft.replace(folder / name)}")
                self.await_reader()
            elif not is_late and (time.monotonic() >= self.allowed_at or is_last_chance(folder)):
                draft.write_bytes(checkpoint)
                self.save_with_folder(draft)

    def await_reader(self) -> None:
        """Waits until the node has read the pipe, and so has measured the output that precedes a checkpoint."""
        deadline = time.monotonic() + 5
        while any(fcntl.ioctl(self.pipe, termios.FIONREAD, bytes(4))) and time.monotonic() < deadline:
            time.sleep(0.0001)
        time.sleep(0.001)  # The node tells the next file from this one by its time, in milliseconds.

    def save_with_folder(self, file: Path) -> None:
        """Runs `coppice checkpoint`, which gets 1 % of the time, and can save up five seconds of that."""
        began = time.monotonic()
        program = shutil.which(os.environ.get("COPPICE_PROGRAM", "")) or "coppice"
        try:
            subprocess.run([program, "checkpoint", file], pass_fds=[self.pipe], stdin=subprocess.DEVNULL, check=True,
                           env=os.environ | {"COPPICE_PROGRESS_FD": str(self.pipe)})
        except (OSError, subprocess.CalledProcessError) as why:
            warnings.warn(f"the checkpoint was not saved: {why}", stacklevel=5)
        self.allowed_at = max(self.allowed_at, began - 500) + 100 * (time.monotonic() - began)

    def load(self) -> bytes | None:
        path = os.environ.get("COPPICE_CHECKPOINT")
        return Path(path).read_bytes() if path else None

    def write(self, line: str) -> None:
        data = f"{line}\n".encode()
        with self.lock:
            while data:
                data = data[os.write(self.pipe, data):]
