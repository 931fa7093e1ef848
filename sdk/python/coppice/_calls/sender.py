# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import base64
import copy
import functools
import hashlib
import json
import os
import pickle
import re
import sys
import uuid
from collections.abc import Callable, Mapping
from pathlib import Path, PurePosixPath

import cloudpickle  # type: ignore[import]

from .._client import Client
from .._errors import Error, Refused
from .._gateways import target
from .._options import command_spec
from .._scan import Found
from .._task import Task
from .._upload import Input, product_of, send_chunks, store_inputs
from .._values import Json
from . import remote
from .call import Call
from .packing import Blob, part_of

#: A variable of each task: the number of its calls, and their fingerprint.
CALLS = "COPPICE_CALLS"
#: Another: a hash of the options.
OPTIONS = "COPPICE_CALL_OPTIONS"


def own_files() -> dict[str, Path]:
    """Returns this package and cloudpickle, by the names that workers find them under."""
    files = {"call.py": Path(remote.__file__)}
    for top in Path(__file__).parents[1], Path(cloudpickle.__file__).parent:
        for pattern in "*.py", f"*.{sys.implementation.cache_tag}.pyc":
            files |= {str(x.relative_to(top.parent)): x for x in top.rglob(pattern)}
    return files


class Sender:
    """Makes tasks of calls, or finds the tasks that an earlier program has made of them."""

    def __init__(self, client: Client, python: str, options: Mapping[str, object]) -> None:
        self.client, self.gateways = client, client._gateways
        self.given = command_spec([python, f"{remote.HOME}/call.py", "{}.{}".format(*sys.version_info)], options)
        self.given.setdefault("product", client._product or "")
        self.key: str = self.given.pop("idempotencyKey", "")
        self.random_key = uuid.uuid4().hex
        retry, files = self.given.setdefault("retry", {}), self.given["exec"].setdefault("files", {})
        self.retries = retry["attempts"] - 1 if options.get("attempts") else 0
        final = [remote.UNFIT] if self.retries else [remote.UNFIT, remote.RAISED]
        retry.setdefault("finalErrors", []).extend(f"exit_{x}" for x in final)
        #: Calls that have their own files or limits cannot share a task.
        self.may_share = not ({"outputs", "resume"} & set(files) or "total" in self.given.get("timeouts", {}))
        files.setdefault("outputs", []).append(remote.OUTPUT)
        files.setdefault("excludes", []).append("__pycache__")
        self.basis, self.options = "", hashlib.sha256(json.dumps(self.given, sort_keys=True).encode()).hexdigest()[:16]
        self.store_basis()

    def store_basis(self) -> None:
        """Sends what all calls have in common."""
        spec, command = copy.deepcopy(self.given), self.given["exec"]
        files = [sorted((y["path"], y.get("chunks"), y.get("target")) for y in x.files)
                 for x in store_inputs(self.gateways, spec)]
        settings = [command.get(x) for x in ("argv", "runsIn", "secrets")], sorted(command.get("env", {}).items())
        basis = hashlib.sha256(ascii((files, settings)).encode()).hexdigest()
        if self.basis not in ("", basis):
            raise Error("the inputs have changed, and the cluster no longer has the first ones; make a new Executor")
        spec["exec"]["files"].setdefault("inputs", []).append(self.store(own_files()))
        self.spec, self.basis = spec, basis
        self.stored: dict[tuple[str, ...], Json] = {}

    def store(self, files: Mapping[str, str | Path]) -> Json:
        found = (Found(str(x), PurePosixPath(remote.HOME, name), os.stat(x)) for name, x in files.items())
        (some := Input(self.gateways, "the arguments", found)).add_hashes()
        return {"path": remote.HOME, "tree": send_chunks(self.gateways, product_of(self.given), [some])[0]}

    def inputs_for(self, blobs: set[Blob]) -> list[Json]:
        """The largest are inputs by themselves, so that each is read once."""
        ordered, out = sorted(blobs, key=lambda x: (-x.size, x.name)), []
        for some in filter(None, [*([x] for x in ordered[:8]), ordered[8:]]):
            if (names := tuple(x.name for x in some)) not in self.stored:
                self.stored[names] = self.store({x.name: x.path for x in some})
            out.append(self.stored[names])
        return out

    def mark_of(self, calls: list[Call]) -> str:
        digest = hashlib.sha256(self.basis.encode() + b"".join(x.fingerprint for x in calls))
        return f"{len(calls)} {digest.hexdigest()}"

    def spec_of(self, name: str, calls: list[Call]) -> Json:
        order = part_of(pickle.dumps({"function": calls[0].function, "calls": [x.arguments for x in calls],
                                      "retries": self.retries}))
        blobs = {y for x in calls for y in x.blobs()} | ({order} if isinstance(order, Blob) else set())
        spec = copy.deepcopy(self.spec)
        spec.setdefault("name", f"{name} #{calls[0].position}" + f"-{calls[-1].position}" * (len(calls) > 1))
        spec["exec"]["stdin"] = base64.b64encode(pickle.dumps(order)).decode()
        spec["exec"]["files"]["inputs"] += self.inputs_for(blobs)
        spec["exec"].setdefault("env", {}).update({CALLS: self.mark_of(calls), OPTIONS: self.options})
        spec["idempotencyKey"] = f"{self.key or self.random_key}/{calls[0].position}{calls[0].key_suffix}"
        return spec

    def send(self, name: str, calls: list[Call], following: Callable[[int], list[Call]]) -> tuple[Task, list[Call]]:
        """Returns a task with its calls. An earlier one may have another number, which *following* finds."""
        try:
            try:
                answer = self.gateways.ask(target("tasks"), self.spec_of(name, calls))
            except Refused as why:
                if why.code != "not_found":
                    raise
                self.store_basis()  # Unused files leave the store.
                answer = self.gateways.ask(target("tasks"), self.spec_of(name, calls))
        except Refused as why:
            if why.code != "conflict" or not (known := re.search(r"(\d+\.\d+\.\d+) with another spec", str(why))):
                raise
            answer = {"id": known[1], "duplicate": True}
        task = self.client.task(answer["id"])
        return self.attach(name, task, following) if answer.get("duplicate") else (task, calls)

    def attach(self, name: str, task: Task, following: Callable[[int], list[Call]]) -> tuple[Task, list[Call]]:
        info, about = task.info(), f"the key {self.key!r} has task {task.id} for call {following(1)[0].position}"
        if self.key and (not self.owner or info.get("owner") != self.owner):
            raise Error(f"{about}, which belongs to {info.get('owner', 'nobody')}; choose another key")
        mark = info["spec"].get("exec", {}).get("env", {}).get(CALLS, "0")
        calls = following(int(mark.partition(" ")[0]))
        if mark != self.mark_of(calls):
            raise Error(f"{about}, with other code, arguments, inputs or setup; choose another key")
        if info["state"] in ("CANCELLED", "FAILED", "TIMED_OUT") and self.key:
            if info["spec"]["exec"]["env"].get(OPTIONS) != self.options:
                calls[0].key_suffix += "c"
                return self.send(name, calls, following)
            task.retry()  # It keeps its checkpoint.
        for x in calls:
            x.is_old = bool(self.key) and info["state"] == "SUCCEEDED"
        return task, calls

    @functools.cached_property
    def owner(self) -> str:
        return str(self.client.submit({"kind": "noop", "product": self.given["product"]}).info().get("owner", ""))
