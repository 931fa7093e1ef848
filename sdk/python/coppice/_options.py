# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Turns keyword arguments into a task spec. They have the names of the options of `coppice run`."""

from __future__ import annotations

import base64
import difflib
import os
import signal
import warnings
from collections.abc import Callable, Collection, Iterable, Mapping
from datetime import datetime, timezone
from typing import Any, Literal, Protocol, TypedDict, Union

from ._values import AnyPath, Json, Size, Time, Word, duration, seconds, size, word


class HasId(Protocol):
    id: str


#: A task, or its id.
Awaited = Union[str, HasId]

RETRY_ON = {"failure": "RETRY_ON_FAILURE", "loss": "RETRY_ON_LOSS", "never": "RETRY_NEVER"}


class KindOptions(TypedDict, total=False):
    """The keyword options that a worker can set as defaults for a task kind."""

    timeout: Time | None
    stall_timeout: Time | None
    attempts: int | None
    backoff: Time | None
    max_backoff: Time | None
    final_errors: str | int | Iterable[str | int] | None


class TaskOptions(KindOptions, total=False):
    """The keyword options of any task."""

    product: str | None
    name: str | None
    key: str | None
    priority: int | None
    label: str | Iterable[str] | None
    node: str | None
    weight: int | None
    pool: str | Iterable[str] | None
    delay: Time | None
    at: datetime | None
    no_answer: Time | None
    keep: Time | None
    notify: bool | None
    exclude_node: str | Iterable[str] | None
    retry_on: Literal["failure", "loss", "never"] | None
    after: Awaited | Iterable[Awaited] | None
    after_any: Awaited | Iterable[Awaited] | None
    after_failure: Awaited | Iterable[Awaited] | None
    paused: bool | None


class CommandOptions(TaskOptions, total=False):
    """The keyword options of a task that runs a command."""

    input: AnyPath | Iterable[AnyPath] | None
    readonly_input: AnyPath | Iterable[AnyPath] | None
    output: AnyPath | Iterable[AnyPath] | None
    exclude: str | Iterable[str] | None
    exclude_from: AnyPath | Iterable[AnyPath] | None
    gitignore: bool | None
    setup: AnyPath | None
    setup_input: AnyPath | Iterable[AnyPath] | None
    image: AnyPath | None
    image_login: str | None
    resume: AnyPath | Iterable[AnyPath] | None
    resume_every: Time | None
    continue_on: int | Iterable[int] | None
    attempt_timeout: Time | None
    warn_signal: str | signal.Signals | None
    warn_before: Time | None
    stop_signal: str | signal.Signals | None
    stop_timeout: Time | None
    preemptible: bool | None
    cpus: int | None
    ram: Size | None
    ram_max: Size | None
    gpus: int | None
    nodes: int | None
    env: Mapping[str, Word] | None
    private_env: Mapping[str, Word] | None
    secret: str | Iterable[str] | None
    folder: AnyPath | None
    stdin: str | bytes | None


def words(x: Word | Iterable[Word]) -> list[str]:
    """Returns one value, or each of several, as a list of strings."""
    if isinstance(x, bytes):
        raise TypeError(f"{x!r} is not a string")
    return [word(x)] if isinstance(x, (str, os.PathLike, int, float)) else [word(y) for y in x]


def count(x: int) -> int:
    """Returns x after checking that it is at least 1."""
    if x < 1:  # The API would take 0 for the default.
        raise ValueError("must be at least 1")
    return x


def task_ids(xs: Any) -> list[str]:
    return [word(getattr(x, "id", x)) for x in ([xs] if isinstance(xs, str) or hasattr(xs, "id") else xs)]


def retry_on(x: str) -> str:
    if x not in RETRY_ON:
        raise ValueError(f"{x!r} is not 'failure', 'loss' or 'never'")
    return RETRY_ON[x]


def signal_name(x: str | signal.Signals) -> str:
    return x.name if isinstance(x, signal.Signals) else word(x)


#: For each option: the path of its field in the task spec, and the function that converts its value.
FIELDS: dict[str, tuple[str, Callable[[Any], object]]] = {
    "timeout": ("timeouts.total", duration),
    "stall_timeout": ("timeouts.stall", duration),
    "no_answer": ("timeouts.noAnswer", duration),
    "attempts": ("retry.attempts", count),
    "backoff": ("retry.backoff", duration),
    "max_backoff": ("retry.maxBackoff", duration),
    "final_errors": ("retry.finalErrors", lambda xs: [f"exit_{x}" if x.isdigit() else x for x in words(xs)]),
    "product": ("product", word),
    "name": ("name", word),
    "key": ("idempotencyKey", word),
    "priority": ("priority", word),
    "label": ("labels", words),
    "node": ("node", word),
    "weight": ("weight", count),
    "pool": ("pools", words),
    "delay": ("delay", duration),
    "at": ("notBefore", lambda x: datetime.astimezone(x, timezone.utc).isoformat()),
    "keep": ("keep", duration),
    "notify": ("notify", lambda x: x),
    "exclude_node": ("excludeNodes", words),
    "retry_on": ("retry.retryOn", retry_on),
    "after": ("after", task_ids),
    "after_any": ("afterAny", task_ids),
    "after_failure": ("afterFailure", task_ids),
    "paused": ("paused", lambda x: x),
    "input": ("exec.files.inputs", lambda xs: [{"path": x} for x in words(xs)]),
    "readonly_input": ("exec.files.inputs", lambda xs: [{"path": x, "isReadonly": True} for x in words(xs)]),
    "output": ("exec.files.outputs", words),
    "exclude": ("exec.files.excludes", words),
    "exclude_from": ("exec.files.excludeFrom", words),
    "gitignore": ("exec.files.gitignore", lambda x: x),
    "setup": ("exec.runsIn.setup.path", word),
    "setup_input": ("exec.runsIn.inputs", lambda xs: [{"path": x} for x in words(xs)]),
    "image": ("exec.runsIn.image", lambda x: word(x).removeprefix("docker://")),
    "image_login": ("exec.runsIn.login", word),
    "resume": ("exec.files.resume", words),
    "resume_every": ("exec.files.resumeEvery", duration),
    "continue_on": ("exec.continueOn", lambda xs: [int(x) for x in words(xs)]),
    "stop_signal": ("exec.stopSignal", signal_name),
    "attempt_timeout": ("timeouts.attempt", duration),
    "warn_signal": ("timeouts.warnSignal", signal_name),
    "warn_before": ("timeouts.warnBefore", duration),
    "stop_timeout": ("timeouts.stop", duration),
    "preemptible": ("exec.preemptible", lambda x: x),
    "cpus": ("exec.resources.cpus", count),
    "ram": ("exec.resources.ramBytes", size),
    "ram_max": ("exec.resources.ramMaxBytes", size),
    "gpus": ("exec.resources.gpus", word),
    "nodes": ("exec.nodes", count),
    "env": ("exec.env", lambda xs: {name: word(x) for name, x in dict(xs).items()}),
    "private_env": ("exec.privateEnv", lambda xs: {name: word(x) for name, x in dict(xs).items()}),
    "secret": ("exec.secrets", words),
    "folder": ("exec.folder", word),
    "stdin": ("exec.stdin", lambda x: base64.b64encode(x.encode() if isinstance(x, str) else x).decode()),
}


def fields_of(options: Mapping[str, object], allowed: Collection[str]) -> Json:
    return complete(given_fields(options, allowed))


def given_fields(options: Mapping[str, object], allowed: Collection[str]) -> Json:
    """Converts the options that are not None to spec fields. Raises TypeError for one that is not allowed."""
    spec: Json = {}
    for name, value in options.items():
        if name not in allowed:
            similar = "".join(f"; did you mean {x!r}?" for x in difflib.get_close_matches(name, allowed, 1))
            raise TypeError(f"the option {name!r} does not apply here" if name in FIELDS
                            else f"there is no option {name!r}{similar}")
        if value is None:
            continue
        path, convert = FIELDS[name]
        *parents, last = path.split(".")
        place = spec
        for parent in parents:
            place = place.setdefault(parent, {})
        try:
            place[last] = place[last] + convert(value) if last in place else convert(value)  # Both kinds of input.
        except (TypeError, ValueError) as why:
            raise (TypeError if isinstance(why, TypeError) else ValueError)(f"{name}: {why}") from None
    return spec


def complete(spec: Json) -> Json:
    """Increases the default that would otherwise defeat a long backoff, as the command line does."""
    if seconds(spec.get("retry", {}).get("backoff", 0)) > 60:
        spec["retry"].setdefault("maxBackoff", spec["retry"]["backoff"])
    return spec


def name_archive(spec: Json) -> None:
    """Moves the value of `image` to the field `archive` if it names a file."""
    runs_in = spec.get("exec", {}).get("runsIn", {})
    prefixes, image = ("oci-archive:", "docker-archive:"), runs_in.get("image", "")
    if image.startswith(prefixes) or image.endswith((".sif", ".tar", ".tar.gz", ".tgz")):
        del runs_in["image"]
        runs_in["archive"] = {"path": image.partition(":")[2] if image.startswith(prefixes) else image}


def changed_fields(argv: Iterable[Word] | None, options: Mapping[str, object]) -> Json:
    """Returns a spec with only the fields to change. The cluster adjusts the defaults that depend on them."""
    if isinstance(argv, (str, bytes)):
        raise TypeError("a command is a list of words; for a shell, write ['sh', '-c', TEXT]")
    spec = given_fields(options, CommandOptions.__optional_keys__ - {"product", "key"})
    if argv is not None:
        spec.setdefault("exec", {})["argv"] = words(argv)
    name_archive(spec)
    return spec


def command_spec(argv: Iterable[Word], options: Mapping[str, object]) -> Json:
    if isinstance(argv, (str, bytes)):
        raise TypeError("a command is a list of words; for a shell, write ['sh', '-c', TEXT]")
    spec = fields_of(options, CommandOptions.__optional_keys__)
    spec.setdefault("exec", {})["argv"] = words(argv)
    files = spec["exec"].get("files", {})
    name_archive(spec)
    if files.get("excludes") and not (files.get("inputs") or files.get("outputs")):
        warnings.warn("exclude has no effect without input or output", stacklevel=3)
    if "resumeEvery" in files and not files.get("resume"):
        warnings.warn("resume_every has no effect without resume", stacklevel=3)
    return spec | {"kind": "exec"}


def kind_spec(kind: str, options: Mapping[str, object]) -> Json:
    return fields_of(options, TaskOptions.__optional_keys__) | {"kind": kind}
