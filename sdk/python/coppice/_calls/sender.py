# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import copy
import functools
import hashlib
import json
import logging
import re
import uuid
from collections.abc import Callable
from pathlib import Path

from .._client import Client
from .._errors import Error, Refused
from .._gateways import target
from .._task import Task
from .._values import AnyPath, Json, seconds
from . import remote
from .call import Call
from .packing import LargeValue, Part
from .pool import DefaultPool, Pool
from .series import Series
from .template import Template, encode_order, short_hash

# Keys of the marks: metadata that identifies the calls of a task. A command stores them as environment variables.
#: The number of its calls, and their fingerprint.
CALLS = "COPPICE_CALLS"
#: A hash of the options.
OPTIONS = "COPPICE_CALL_OPTIONS"
#: With a key: a hash of each thing that the results depend on, as JSON. Tasks of version 0.10 do not have it.
PARTS = "COPPICE_CALL_PARTS"

#: The error codes of crashes. They are final for a batch of calls, where another attempt would only crash again.
CRASHES = [f"signal_{x}" for x in (4, 6, 7, 8, 11)]
#: In a pool, these fields are about each call, and the others about the processes.
CALL_FIELDS = "retry", "keep", "notify", "pools", "delay", "notBefore", "after", "afterAny", "afterFailure", "paused"
#: How long the processes of a pool may take to exit, unless the executor has a stop_timeout.
STOP_TIMEOUT = "60s"


def log_levels() -> dict[str, int]:
    """Returns the levels of this program's loggers, if it has set up logging."""
    loggers = list(logging.root.manager.loggerDict.items())
    levels = {name: x.level for name, x in loggers if isinstance(x, logging.Logger) and x.level}
    return levels | {"": logging.root.level} if logging.root.handlers else {}


def certificates_in(file: AnyPath | None) -> str:
    """Returns only the PEM certificates in a file, and nothing else such as a private key."""
    text = Path(file).read_text(errors="replace") if file and Path(file).is_file() else ""
    return "".join(f"{x}\n" for x in re.findall("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----", text))


def marks_in(spec: Json) -> Json:
    """Returns the mapping of a task spec that holds the hashes from Sender.marks_of()."""
    return dict(json.loads(spec["text"])["marks"] if "queue" in spec else spec.get("exec", {}).get("env", {}))


class Sender:
    """Submits calls as tasks, or finds the tasks that an earlier program has submitted for the same calls."""

    def __init__(self, client: Client, template: Template, shows_output: bool) -> None:
        self.client, self.gateways, self.template = client, client._gateways, template
        self.key, self.random_key, self.shows_output = template.key, uuid.uuid4().hex, shows_output
        self.pool: Pool | None = None

    def use_pool(self, size: int | None, idle_seconds: float, initializer: list[Part], marks: Json) -> None:
        """Creates the pool; without a *size*, the default pool.

        *marks* identify the initializer. With a key, the same options give the same queue.
        """
        def process(key: str) -> Json:
            order = {"queue": queue, "idle_seconds": idle_seconds, "initializer": initializer,
                     "stop_seconds": seconds(stop_timeout), "is_default": not size,
                     "log_levels": log_levels() if self.shows_output else None,
                     "certificates": certificates_in(self.gateways.ca)}
            spec = self.template.command(order, {x for x in initializer if isinstance(x, LargeValue)})
            spec = {name: x for name, x in spec.items() if name not in CALL_FIELDS}
            spec["timeouts"] = {name: x for name, x in spec.get("timeouts", {}).items() if name == "noAnswer"}
            spec["timeouts"]["stop"] = stop_timeout
            spec["retry"] = {"attempts": 10 if size else 4, "backoff": "0.100s", "maxBackoff": "2s",
                             "finalErrors": [f"exit_{remote.UNFIT}", "cannot_start"]}
            spec["exec"].setdefault("preemptible", True)
            del spec["exec"]["files"]["outputs"]
            return spec | {"name": pool.name, "idempotencyKey": key}

        def start(key: str) -> Json:
            return self.submit(functools.partial(process, key))

        stop_timeout = self.template.given.get("timeouts", {}).get("stop", STOP_TIMEOUT)
        same = self.key, self.template.basis, self.template.options, sorted(marks.items())
        queue = short_hash(same) if self.key else self.random_key
        self.pool = pool = (Pool(self.gateways, size, queue, start, bool(self.key)) if size
                            else DefaultPool(self.gateways, queue, start))

    def marks_of(self, series: Series, calls: list[Call]) -> Json:
        """Returns the hashes that identify the calls and their options, to be stored with the task."""
        digest = hashlib.sha256(self.template.basis.encode() + b"".join(x.fingerprint for x in calls))
        out = {CALLS: f"{len(calls)} {digest.hexdigest()}", OPTIONS: self.template.options}
        if self.key:
            own = {"code": short_hash(calls[0].fingerprint[:32]),
                   "arguments": short_hash([x.fingerprint[32:] for x in calls])}
            out[PARTS] = json.dumps(own | self.template.marks | series.marks, sort_keys=True)
        return out

    def spec_of(self, series: Series, calls: list[Call], pool: Pool | None) -> Json:
        order = {"function": calls[0].function, "calls": [x.arguments for x in calls], "futures": calls[0].results,
                 "retries": self.template.retries, "log_levels": log_levels() if self.shows_output else None}
        blobs, marks = {y for x in calls for y in x.blobs()}, self.marks_of(series, calls)
        if pool:
            spec = self.queued_spec(pool.queue, order, blobs, marks)
        else:
            spec = self.template.command(order, blobs)
            spec["exec"].setdefault("env", {}).update(marks)
        spec["retry"]["finalErrors"] += CRASHES if len(calls) > 1 else []
        spec["retry"]["finalErrors"] += [remote.LARGE_CHECKPOINT] if isinstance(pool, DefaultPool) else []
        spec.setdefault("name", f"{series.name} #{calls[0].position}" + f"-{calls[-1].position}" * (len(calls) > 1))
        spec["idempotencyKey"] = f"{self.key or self.random_key}/{calls[0].position}{calls[0].key_suffix}"
        return spec

    def queued_spec(self, queue: str, order: Json, blobs: set[LargeValue], marks: Json) -> Json:
        """Returns the spec of a task that waits in a pool's private queue."""
        given = self.template.given
        spec = {x: copy.deepcopy(given[x]) for x in (*CALL_FIELDS, "product", "priority", "name") if x in given}
        spec["timeouts"] = {name: x for name, x in given.get("timeouts", {}).items() if name in ("total", "stall")}
        text = encode_order(order, blobs)
        files = {x["tree"]: names for names, x in self.template.store_blobs(blobs).items()}
        return spec | {"kind": "private-queue", "queue": queue, "trees": list(files),
                       "text": json.dumps({"order": text, "files": files, "marks": marks})}

    def submit(self, spec: Callable[[], Json]) -> Json:
        try:
            return self.gateways.ask(target("tasks"), spec(), needs="id")
        except Refused as why:
            if why.code != "not_found":
                raise
        self.template.store_basis()  # The store has deleted the unused inputs, so upload them again.
        return self.gateways.ask(target("tasks"), spec(), needs="id")

    def send(self, series: Series, calls: list[Call]) -> tuple[Task, list[Call]]:
        """Submits *calls*, and returns the task and its calls. An earlier program's task may have more or fewer."""
        pool = self.pool if self.pool and self.pool.admit_call() else None
        try:
            answer = self.submit(lambda: self.spec_of(series, calls, pool))
        except Refused as why:
            if why.code != "conflict" or not (known := re.search(r"(\d+\.\d+\.\d+) with another spec", str(why))):
                raise
            answer = {"id": known[1], "duplicate": True}
        task = self.client.task(answer["id"])
        if answer.get("duplicate"):
            return self.attach(series, calls[0], task)
        if pool:
            pool.queued.add(task.id)
        return task, calls

    def attach(self, series: Series, first: Call, task: Task) -> tuple[Task, list[Call]]:
        """Checks that an existing task is for the same calls, and returns it with those calls."""
        info, about = task.info(), f"the key {self.key!r} has task {task.id} for call {first.position}"
        if self.key and (not self.owner or info.get("owner") != self.owner):
            raise Error(f"{about}, which belongs to {info.get('owner', 'nobody')}; choose another key")
        stored = marks_in(info["spec"])
        calls = series.following(first, int(stored.get(CALLS, "0").partition(" ")[0]))
        if difference := difference_of(stored, self.marks_of(series, calls)):
            raise Error(f"{about}, with other {difference}; choose another key")
        queue = info["spec"].get("queue")
        is_stranded = queue and queue != (self.pool and self.pool.queue)
        if is_stranded and info["state"] == "WAITING":
            task.cancel()
            info = task.wait()
        if info["state"] in ("CANCELLED", "FAILED", "TIMED_OUT") and self.key:
            if is_stranded or stored.get(OPTIONS) != self.template.options:
                first.key_suffix += "c"
                return self.send(series, calls)
            task.retry()  # It keeps its checkpoint.
        if self.pool and queue == self.pool.queue:
            self.pool.queued.add(task.id)
        for x in calls:
            x.is_old = bool(self.key) and info["state"] == "SUCCEEDED"
        return task, calls

    @functools.cached_property
    def owner(self) -> str:
        """Returns the owner that the cluster records for this client, found by submitting a no-op task."""
        spec = {"kind": "noop", "product": self.template.given["product"]}
        return str(self.client.submit(spec).info().get("owner", ""))


def difference_of(stored: Json, own: Json) -> str:
    """Names what differs between the marks of two tasks; empty if they have the same calls."""
    old, new = (json.loads(x[PARTS] if PARTS in stored else "{}") for x in (stored, own))
    differing = ", ".join(sorted(name for name in old.keys() | new.keys() if old.get(name) != new.get(name)))
    return differing or ("" if stored.get(CALLS) == own[CALLS] else "code, arguments, inputs or setup")
