# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs work on a Coppice cluster (Client), reports from inside a task (progress, ...), and serves kinds (Worker)."""

from typing import TYPE_CHECKING

from ._client import Client
from ._errors import Error, Refused, Stopped, TaskFailed, Unavailable
from ._inside import checkpoint, progress, restore, result, track
from ._task import Job, Task
from ._worker import Worker

__all__ = ["Client", "Error", "Job", "Refused", "Stopped", "Task", "TaskFailed", "Unavailable", "Worker", "checkpoint",
           "progress", "restore", "result", "track"]

if TYPE_CHECKING:
    from ._calls.executor import Executor as Executor  # noqa: F401
else:
    def __getattr__(name: str) -> object:
        """Only Executor needs cloudpickle."""
        if name != "Executor":
            raise AttributeError(f"module 'coppice' has no attribute {name!r}")
        try:
            from ._calls import executor
        except ModuleNotFoundError as why:
            raise ImportError(f"coppice.Executor needs the package {why.name}; install it") from None
        return executor.Executor
