# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import base64
import copy
import hashlib
import json
import os
import pickle
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path

import cloudpickle  # type: ignore[import]

from .._client import Client
from .._errors import Error
from .._options import command_spec
from .._upload import product_of, store_inputs
from .._values import Json
from . import remote
from .packing import Blob, LargeValue, part_of
from .transfer import StoredResult, store_files

#: The major and minor version of this Python.
VERSION = "{}.{}".format(*sys.version_info)
#: A task can have 64 inputs, of which this package takes one, and the blobs up to nine.
FREE_INPUTS = 54


def short_hash(x: object) -> str:
    return hashlib.sha256(ascii(x).encode()).hexdigest()[:16]


def own_files() -> dict[str, Path]:
    """Returns this package and cloudpickle, by the names that workers find them under."""
    files = {"call.py": Path(remote.__file__).with_name("start.py")}
    for top in Path(__file__).parents[1], Path(cloudpickle.__file__).parent:
        for pattern in "*.py", f"*.{sys.implementation.cache_tag}.pyc":
            files |= {f"lib/{x.relative_to(top.parent)}": x for x in top.rglob(pattern)}
    return files


def is_for_pip(setup: Json) -> bool:
    """Returns whether the setup installs Python requirements."""
    file = Path(setup.get("path", ""))
    return bool(setup["tool"] == "python" if "tool" in setup
                else file.suffix in (".txt", ".in") or file.match("requirements*.lock"))


def encode_order(order: Json, blobs: set[LargeValue]) -> str:
    """Returns an order for `remote`. If it is large, it is added to *blobs*, and the text only names it."""
    part = part_of(pickle.dumps(order))
    if isinstance(part, Blob):
        blobs.add(part)
    return base64.b64encode(pickle.dumps(part)).decode()


class Template:
    """The part of the spec that all commands of an Executor share, with its input files uploaded."""

    def __init__(self, client: Client, python: str, options: Mapping[str, object]) -> None:
        self.gateways, self.python = client._gateways, python
        # The cluster recognises this command: see runtime/worker/folder_rules.cpp.
        self.given = command_spec([python, f"{remote.HOME}/call.py", VERSION], options)
        self.given.setdefault("product", client._product or "")
        self.key: str = self.given.pop("idempotencyKey", "")
        retry, files = self.given.setdefault("retry", {}), self.given["exec"].setdefault("files", {})
        self.retries = retry["attempts"] - 1 if options.get("attempts") else 0
        final = [remote.UNFIT] if self.retries else [remote.UNFIT, remote.RAISED]
        retry.setdefault("finalErrors", []).extend(f"exit_{x}" for x in final)
        #: Calls that have their own files or limits cannot share a task.
        self.may_share = not {"outputs", "resume", "total", "attempt"} & {*files, *self.given.get("timeouts", ())}
        files.setdefault("outputs", []).append(remote.OUTPUT)
        files.setdefault("excludes", []).append("__pycache__")
        self.options = hashlib.sha256(json.dumps(self.given, sort_keys=True).encode()).hexdigest()[:16]
        self.basis = ""
        self.store_basis()

    def store_basis(self) -> None:
        """Uploads the input files and this package, and hashes everything that all calls depend on."""
        spec, command = copy.deepcopy(self.given), self.given["exec"]
        files = [sorted((y["path"], y.get("chunks"), y.get("target")) for y in x.files)
                 for x in store_inputs(self.gateways, spec)]
        settings = [command.get(x) for x in ("argv", "runsIn", "secrets")], sorted(command.get("env", {}).items())
        basis = hashlib.sha256(ascii((files, settings)).encode()).hexdigest()
        if self.basis not in ("", basis):
            raise Error("the inputs have changed, and the cluster no longer has the first ones; make a new Executor")
        spec["exec"]["files"].setdefault("inputs", []).append(self.store(own_files()))
        if is_for_pip(spec["exec"].get("runsIn", {}).get("setup", {})) and self.python == "python3":
            spec["exec"]["runsIn"].setdefault("inputs", []).append(self.store_version())
        self.spec, self.basis = spec, basis
        self.marks = {"inputs or setup": short_hash(files), "Python, image or secrets": short_hash(settings[0]),
                      "env": short_hash(settings[1])}
        self.stored: dict[tuple[str, ...], Json] = {}

    def store_version(self) -> Json:
        """Uploads a file with the caller's Python version, for building the environment of a requirements file."""
        with tempfile.TemporaryDirectory() as folder:
            (file := Path(folder, ".coppice-python")).write_text(VERSION + "\n")
            file.chmod(0o644)
            os.utime(file, (1, 1))  # The same bytes make the same input.
            return {"path": file.name, "tree": store_files(self.gateways, product_of(self.given), {file.name: file})}

    def store(self, files: Mapping[str, str | Path]) -> Json:
        """Uploads the files, and returns the task input that puts them in remote.HOME."""
        named = {f"{remote.HOME}/{name}": x for name, x in files.items()}
        return {"path": remote.HOME, "tree": store_files(self.gateways, product_of(self.given), named)}

    def usable_results(self, results: list[StoredResult]) -> list[StoredResult]:
        """Returns those *results* that one call can read from the store."""
        own = self.gateways.urls[0], self.gateways.token, self.given["product"]
        usable = [x for x in results if (x.gateways.urls[0], x.gateways.token, x.product) == own]
        return usable[:max(FREE_INPUTS - len(self.given["exec"]["files"].get("inputs", [])), 0)]

    def store_blobs(self, blobs: set[LargeValue]) -> dict[tuple[str, ...], Json]:
        """Uploads *blobs*, and returns the inputs, keyed by the names of the blobs in each.

        Each of the eight largest is a separate input, so that it is read only once.
        """
        ordered = sorted(blobs, key=lambda x: (-x.size, x.name))
        out: dict[tuple[str, ...], Json] = {(x.name,): {"path": remote.HOME, "tree": x.tree}
                                            for x in ordered if isinstance(x, StoredResult)}
        local = [x for x in ordered if isinstance(x, Blob) and (x.name,) not in out]
        for some in filter(None, [*([x] for x in local[:8]), local[8:]]):
            if (names := tuple(x.name for x in some)) not in self.stored:
                self.stored[names] = self.store({x.name: x.path for x in some})
            out[names] = self.stored[names]
        return out

    def command(self, order: Json, blobs: set[LargeValue]) -> Json:
        """Returns the spec of a command that carries out *order*."""
        spec, blobs = copy.deepcopy(self.spec), set(blobs)
        spec["exec"]["stdin"] = encode_order(order, blobs)
        spec["exec"]["files"]["inputs"] += self.store_blobs(blobs).values()
        return spec
