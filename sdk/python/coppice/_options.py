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
from typing import Any, Protocol, Union

from ._option_table import REQUIRES, ROWS, TableCommandOptions, TableTaskOptions
from ._values import Json, Time, Word, duration, seconds, size, word


class HasId(Protocol):
    id: str


#: A task, or its id.
Awaited = Union[str, HasId]

RETRY_ON = {"failure": "RETRY_ON_FAILURE", "loss": "RETRY_ON_LOSS", "never": "RETRY_NEVER"}


class TaskOptions(TableTaskOptions, total=False):
    """The keyword options of any task."""

    product: str | None
    name: str | None
    key: str | None
    delay: Time | None
    at: datetime | None
    notify: bool | None
    after: Awaited | Iterable[Awaited] | None
    after_any: Awaited | Iterable[Awaited] | None
    after_failure: Awaited | Iterable[Awaited] | None
    paused: bool | None


class CommandOptions(TaskOptions, TableCommandOptions, total=False):
    """The keyword options of a task that runs a command."""

    private_env: Mapping[str, Word] | None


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


def gpus(x: float) -> int:
    """Returns a number of GPUs, or a part of one, in thousandths."""
    n = float(x)
    if n < 0 or not (n.is_integer() or 0.001 <= n < 1):
        raise ValueError(f"{x!r} is not a whole number, or a part of one GPU such as 0.25")
    return int(n * 1000 + 1e-6)


def task_ids(xs: Any) -> list[str]:
    return [word(getattr(x, "id", x)) for x in ([xs] if isinstance(xs, str) or hasattr(xs, "id") else xs)]


def retry_on(x: str) -> str:
    if x not in RETRY_ON:
        raise ValueError(f"{x!r} is not 'failure', 'loss' or 'never'")
    return RETRY_ON[x]


def signal_name(x: str | signal.Signals) -> str:
    return x.name if isinstance(x, signal.Signals) else word(x)


#: The function that converts one value of each kind.
CONVERTERS: dict[str, Callable[[Any], object]] = {
    "text": word,
    "bytes": lambda x: base64.b64encode(x.encode() if isinstance(x, str) else x).decode(),
    "path": word,
    "file": lambda x: {"path": word(x)},
    "readonly_file": lambda x: {"path": word(x), "isReadonly": True},
    "flag": lambda x: x,
    "count": count,
    "gpus": gpus,
    "priority": word,
    "duration": duration,
    "ram": size,
    "signal": signal_name,
    "stop_signal": signal_name,
    "retry_rule": retry_on,
    "image": lambda x: word(x).removeprefix("docker://"),
    "variable": lambda xs: {name: word(x) for name, x in dict(xs).items()},
    "node_name": word,
    "node_names": word,
    "error_codes": lambda x: f"exit_{x}" if x.isdigit() else x,
    "exit_codes": int,
}


def converter(kind: str, is_list: bool) -> Callable[[Any], object]:
    convert = CONVERTERS[kind]
    return (lambda xs: [convert(x) for x in words(xs)]) if is_list else convert


#: For each option: the path of its field in the task spec, and the function that converts its value.
FIELDS: dict[str, tuple[str, Callable[[Any], object]]] = {
    **{name: (path, converter(kind, is_list)) for name, (path, kind, is_list) in ROWS.items()},
    "product": ("product", word),
    "name": ("name", word),
    "key": ("idempotencyKey", word),
    "delay": ("delay", duration),
    "at": ("notBefore", lambda x: datetime.astimezone(x, timezone.utc).isoformat()),
    "notify": ("notify", CONVERTERS["flag"]),
    "after": ("after", task_ids),
    "after_any": ("afterAny", task_ids),
    "after_failure": ("afterFailure", task_ids),
    "paused": ("paused", CONVERTERS["flag"]),
    "private_env": ("exec.privateEnv", CONVERTERS["variable"]),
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
        if name == "gpus":
            place["gpus"], part = divmod(place["gpus"], 1000)
            place.update({"milliGpus": part} if part else {})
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


def has_option(spec: Json, name: str) -> bool:
    """Returns whether the field of an option has a value other than its default."""
    *parents, last = FIELDS[name][0].split(".")
    for parent in parents:
        spec = spec.get(parent, {})
    return bool(spec.get(last))


def command_spec(argv: Iterable[Word], options: Mapping[str, object]) -> Json:
    if isinstance(argv, (str, bytes)):
        raise TypeError("a command is a list of words; for a shell, write ['sh', '-c', TEXT]")
    spec = fields_of(options, CommandOptions.__optional_keys__)
    spec.setdefault("exec", {})["argv"] = words(argv)
    for name, others in REQUIRES.items():
        if has_option(spec, name) and not any(has_option(spec, x) for x in others):
            warnings.warn(f"{name} has no effect without {' or '.join(others)}", stacklevel=3)
    name_archive(spec)
    return spec | {"kind": "exec"}


def kind_spec(kind: str, options: Mapping[str, object]) -> Json:
    return fields_of(options, TaskOptions.__optional_keys__) | {"kind": kind}
