# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The task options. scripts/reference/generate.py writes this file from runtime/spec/option_tables.cpp."""

from __future__ import annotations

import signal
from collections.abc import Iterable, Mapping
from typing import Literal, TypedDict

from ._values import AnyPath, Size, Time, Word


class KindOptions(TypedDict, total=False):
    """The keyword options that a worker can set as defaults for a task kind."""

    attempts: int | None
    backoff: Time | None
    max_backoff: Time | None
    final_errors: str | int | Iterable[str | int] | None
    timeout: Time | None
    stall_timeout: Time | None


class TableTaskOptions(KindOptions, total=False):
    """The options that any task has."""

    priority: int | None
    label: str | Iterable[str] | None
    node: str | None
    exclude_node: str | Iterable[str] | None
    weight: int | None
    pool: str | Iterable[str] | None
    retry_on: Literal["failure", "loss", "never"] | None
    keep: Time | None
    no_answer: Time | None


class TableCommandOptions(TypedDict, total=False):
    """The options that only a command has."""

    cpus: int | None
    ram: Size | None
    ram_max: Size | None
    gpus: float | None
    nodes: int | None
    mpi: bool | None
    input: AnyPath | Iterable[AnyPath] | None
    readonly_input: AnyPath | Iterable[AnyPath] | None
    output: AnyPath | Iterable[AnyPath] | None
    exclude: str | Iterable[str] | None
    exclude_from: AnyPath | Iterable[AnyPath] | None
    gitignore: bool | None
    resume: AnyPath | Iterable[AnyPath] | None
    resume_every: Time | None
    continue_on: int | Iterable[int] | None
    attempt_timeout: Time | None
    warn_signal: str | signal.Signals | None
    warn_before: Time | None
    stop_signal: str | signal.Signals | None
    stop_timeout: Time | None
    preemptible: bool | None
    env: Mapping[str, Word] | None
    secret: str | Iterable[str] | None
    folder: AnyPath | None
    stdin: str | bytes | None
    setup: AnyPath | None
    setup_input: AnyPath | Iterable[AnyPath] | None
    image: AnyPath | None
    image_login: str | None


#: For each option: the path of its field in the task spec, its kind of value, and whether it takes several values.
ROWS: dict[str, tuple[str, str, bool]] = {
    "priority": ("priority", "priority", False),
    "label": ("labels", "text", True),
    "node": ("node", "node_name", False),
    "exclude_node": ("excludeNodes", "node_names", True),
    "weight": ("weight", "count", False),
    "pool": ("pools", "text", True),
    "attempts": ("retry.attempts", "count", False),
    "backoff": ("retry.backoff", "duration", False),
    "max_backoff": ("retry.maxBackoff", "duration", False),
    "final_errors": ("retry.finalErrors", "error_codes", True),
    "retry_on": ("retry.retryOn", "retry_rule", False),
    "timeout": ("timeouts.total", "duration", False),
    "stall_timeout": ("timeouts.stall", "duration", False),
    "keep": ("keep", "duration", False),
    "no_answer": ("timeouts.noAnswer", "duration", False),
    "cpus": ("exec.resources.cpus", "count", False),
    "ram": ("exec.resources.ramBytes", "ram", False),
    "ram_max": ("exec.resources.ramMaxBytes", "ram", False),
    "gpus": ("exec.resources.gpus", "gpus", False),
    "nodes": ("exec.nodes", "count", False),
    "mpi": ("exec.mpi", "flag", False),
    "input": ("exec.files.inputs", "file", True),
    "readonly_input": ("exec.files.inputs", "readonly_file", True),
    "output": ("exec.files.outputs", "path", True),
    "exclude": ("exec.files.excludes", "text", True),
    "exclude_from": ("exec.files.excludeFrom", "path", True),
    "gitignore": ("exec.files.gitignore", "flag", False),
    "resume": ("exec.files.resume", "path", True),
    "resume_every": ("exec.files.resumeEvery", "duration", False),
    "continue_on": ("exec.continueOn", "exit_codes", True),
    "attempt_timeout": ("timeouts.attempt", "duration", False),
    "warn_signal": ("timeouts.warnSignal", "signal", False),
    "warn_before": ("timeouts.warnBefore", "duration", False),
    "stop_signal": ("exec.stopSignal", "stop_signal", False),
    "stop_timeout": ("timeouts.stop", "duration", False),
    "preemptible": ("exec.preemptible", "flag", False),
    "env": ("exec.env", "variable", False),
    "secret": ("exec.secrets", "text", True),
    "folder": ("exec.folder", "path", False),
    "stdin": ("exec.stdin", "bytes", False),
    "setup": ("exec.runsIn.setup", "file", False),
    "setup_input": ("exec.runsIn.inputs", "file", True),
    "image": ("exec.runsIn.image", "image", False),
    "image_login": ("exec.runsIn.login", "text", False),
}

#: The options that need at least one of some others.
REQUIRES: dict[str, list[str]] = {
    "ram_max": ["ram"],
    "mpi": ["nodes"],
    "exclude_from": ["input"],
    "gitignore": ["input", "setup_input"],
    "resume_every": ["resume"],
    "warn_signal": ["attempt_timeout"],
    "warn_before": ["warn_signal"],
    "setup_input": ["setup"],
    "image_login": ["image"],
}
