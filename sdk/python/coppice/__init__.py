# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs work on a Coppice cluster (Client), reports from inside a task (progress, ...), and serves kinds (Worker)."""

from ._client import Client
from ._errors import Error, Refused, Stopped, TaskFailed, Unavailable
from ._inside import checkpoint, progress, restore, result, track
from ._task import Job, Task
from ._worker import Worker

__all__ = ["Client", "Error", "Job", "Refused", "Stopped", "Task", "TaskFailed", "Unavailable", "Worker", "checkpoint",
           "progress", "restore", "result", "track"]
