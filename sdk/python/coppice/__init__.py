# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs work on a Coppice cluster (Client), reports from inside a task (progress, ...), and serves kinds (Worker)."""

import importlib

TYPE_CHECKING = False  # The process of each call imports this package, so it loads nothing until it is used.

__all__ = ["Client", "Error", "Job", "Refused", "Stopped", "Task", "TaskFailed", "Unavailable", "Worker", "checkpoint",
           "progress", "restore", "result", "track"]

if TYPE_CHECKING:
    from ._calls.executor import Executor as Executor  # noqa: F401
    from ._client import Client
    from ._errors import Error, Refused, Stopped, TaskFailed, Unavailable
    from ._inside import checkpoint, progress, restore, result, track
    from ._task import Job, Task
    from ._worker import Worker
else:
    _MODULES = {name: module for module, names in {
        "_calls.executor": "Executor", "_client": "Client", "_errors": "Error Refused Stopped TaskFailed Unavailable",
        "_inside": "checkpoint progress restore result track", "_task": "Job Task", "_worker": "Worker",
    }.items() for name in names.split()}

    def __getattr__(name: str) -> object:
        if name not in _MODULES:
            raise AttributeError(f"module 'coppice' has no attribute {name!r}")
        try:
            globals()[name] = getattr(importlib.import_module(f".{_MODULES[name]}", __name__), name)
        except ModuleNotFoundError as why:  # Only Executor needs cloudpickle.
            raise ImportError(f"coppice.{name} needs the package {why.name}; install it") from None
        return globals()[name]

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
