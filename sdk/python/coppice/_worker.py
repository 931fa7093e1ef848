# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Declares task kinds, and supervises the processes that serve them."""

from __future__ import annotations

import contextlib
import functools
import inspect
import multiprocessing
import re
import signal
import socket
import time
import zlib
from collections.abc import Callable, Iterable
from multiprocessing.process import BaseProcess
from typing import TYPE_CHECKING, Any, TypeVar

from ._client import Client
from ._errors import Error
from ._gateways import target
from ._option_table import KindOptions
from ._options import fields_of, words
from ._runner import run_function
from ._slot import Slot, log
from ._values import Json, to_json

if TYPE_CHECKING:
    from typing_extensions import Unpack

F = TypeVar("F", bound=Callable[[Any], object])

SIGNALS = signal.SIGINT, signal.SIGTERM
#: Prefix of the label with a hash of a kind's function, which reveals workers that run different code for it.
CODE_LABEL = "python-code."
MAX_WORKER_LABELS = 64


def mark_of(function: Callable[[Any], object]) -> str:
    """Returns a checksum of the function's source, or of its name if there is no source."""
    try:
        text = inspect.getsource(function)
    except (OSError, TypeError):
        text = getattr(function, "__qualname__", "")
    return f"{zlib.crc32(text.encode()):08x}"


def start_process(slot: Slot) -> BaseProcess:
    process = multiprocessing.get_context("fork").Process(target=slot.serve)
    before = signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)  # Until the slot has its own handlers.
    try:
        process.start()
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
    return process


def supervise(slot: Slot, processes: list[BaseProcess], signals: list[int]) -> None:
    """Replaces slots that were killed. After a signal, or a slot's error, waits for all to end."""
    while not signals and all((x.exitcode or 0) <= 0 for x in processes):
        processes[:] = [x if x.is_alive() or (x.exitcode or 0) > 0 else start_process(slot) for x in processes]
        time.sleep(0.2)
    for x in processes:
        x.terminate()
    while len(signals) < 2 and any(x.is_alive() for x in processes):
        time.sleep(0.05)
    if not signals:
        raise Error("the worker cannot go on; its log says why")


class Worker:
    """Runs functions as tasks, *slots* at a time. *labels* such as "gpu=yes" are for the rules of tasks."""

    def __init__(self, client: Client | None = None, *, slots: int = 1, labels: str | Iterable[str] = (),
                 name: str | None = None) -> None:
        if not 1 <= slots <= 100:
            raise ValueError("a worker has 1 to 100 slots")
        self._gateways = (client or Client())._gateways
        self._slots, self._labels, self._name = slots, words(labels), name
        self._functions: dict[str, Callable[[Any], object]] = {}
        self._defaults: list[Json] = []

    def task(self, kind: str, **options: Unpack[KindOptions]) -> Callable[[F], F]:
        """Declares a function of one argument as a kind. *options* apply to its tasks that have none of their own."""
        if not isinstance(kind, str):
            raise TypeError("name the kind, as in @worker.task('resize')")
        defaults = fields_of(options, KindOptions.__optional_keys__) | {"name": kind}

        def declare(function: F) -> F:
            if kind in self._functions:
                raise ValueError(f"the kind {kind!r} is declared twice")
            self._functions[kind] = function
            self._defaults.append(defaults)
            return function
        return declare

    def run(self) -> None:
        """Serves until SIGTERM or Ctrl-C, and lets running tasks end. A second signal kills them."""
        if getattr(multiprocessing.current_process(), "_inheriting", False):
            return  # A pool that a function has spawned imports the program again.
        if not self._functions:
            raise ValueError("the worker has no kinds; declare one with @worker.task")
        slot = Slot(self._gateways, self._request(), functools.partial(run_function, self._functions))
        signals: list[int] = []
        processes: list[BaseProcess] = []
        before = {x: signal.signal(x, lambda number, _: signals.append(number)) for x in SIGNALS}
        try:
            processes.extend(start_process(slot) for _ in range(self._slots))
            supervise(slot, processes, signals)
        finally:
            for process in processes:
                process.kill()
                process.join()
            for number, handler in before.items():
                signal.signal(number, handler)

    def _request(self) -> Json:
        """Returns the body of this worker's lease requests."""
        request: Json = {"kinds": list(self._functions), "labels": self._labels, "defaults": self._defaults}
        # The cluster keeps client names forever, and only workers that send the same request may share one.
        host = re.sub(r"[^A-Za-z0-9._-]", "", socket.gethostname())[:50]
        name = self._name or f"{host}-{zlib.crc32(to_json(request).encode()):08x}"
        return request | {"client": name, "labels": self._labels + self._code_labels(name)}

    def _code_labels(self, name: str) -> list[str]:
        """Returns the labels with the hashes of this worker's functions, and warns of workers with other code.

        If a connected worker has the same *name*, returns its labels instead.
        """
        own = {f"{CODE_LABEL}{kind}"[:64]: mark_of(x) for kind, x in self._functions.items()}
        chosen = dict(list(own.items())[:max(MAX_WORKER_LABELS - len(self._labels), 0)])
        with contextlib.suppress(Error):  # The slots log the error if the cluster is unreachable.
            for node in (x for x in self._gateways.ask(target("nodes"), within=2).get("nodes", []) if "connected" in x):
                marks = dict(x.split("=") for x in node.get("labels", []) if x.startswith(CODE_LABEL))
                chosen = marks if node["name"] == f"client:{name}" else chosen
                for key in (x for x in marks if own.get(x, marks[x]) != marks[x]):
                    log.warning("%s serves another function as %r, and tasks go to either; choose another kind",
                                node["name"], key.removeprefix(CODE_LABEL))
        return [f"{key}={mark}" for key, mark in chosen.items()]
