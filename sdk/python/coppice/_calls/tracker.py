# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import base64
import functools
import io
import logging
import math
import pickle
import threading
import time

from .._errors import Refused, TaskFailed, Unavailable
from .._gateways import target
from .._task import ENDED, Task
from .._values import Json
from . import remote
from .call import Call
from .sender import Sender
from .series import Series

log = logging.getLogger("coppice")

IDS_AT_ONCE = 100


class Tracker:
    """A thread that submits the chunks of an Executor, and completes their futures. It runs while there are any."""

    def __init__(self, sender: Sender) -> None:
        self.sender, self.gateways = sender, sender.gateways
        #: Held while calls change from unsent to open, or back.
        self.lock = threading.RLock()
        self.waiting: dict[Series, None] = {}
        self.open: dict[str, tuple[Series, list[Call]]] = {}
        self.is_idle, self.has_news = threading.Event(), threading.Event()
        self.is_idle.set()

    def add(self, series: Series) -> None:
        """Submits the probes at once, so that the caller gets any refusal."""
        with self.lock:
            if self.is_idle.is_set():
                self.is_idle.clear()
                threading.Thread(target=self.run, name="coppice", daemon=True).start()
            for position in sorted(series.probes):
                self.send(series, series.unsent[position], 1)
            self.waiting[series] = None
        self.has_news.set()

    def cancel(self, only: Series | None = None, *, even_running: bool) -> None:
        with self.lock:
            calls = [x for series in self.waiting if only in (None, series) for x in series.unsent.values()]
            tasks = {name: xs for name, (series, xs) in self.open.items() if only in (None, series)}
            for x in calls:
                x.future._drop()
        names = list(tasks) if even_running else [x["id"] for x in self.look_at(list(tasks)) if not x.get("attempt")]
        for at in range(0, len(names), IDS_AT_ONCE):
            for name in names[at:at + IDS_AT_ONCE]:
                for x in tasks[name]:
                    x.future._drop()
            self.gateways.ask(target("tasks", "cancel"), {"ids": names[at:at + IDS_AT_ONCE]})

    def run(self) -> None:
        pause = 0.0
        while True:
            began = time.monotonic()
            self.step()
            with self.lock:
                self.waiting = {x: None for x in self.waiting if x.unsent}
                if not self.open and not self.waiting:
                    return self.is_idle.set()
            pause = 0 if self.has_news.is_set() else min(pause * 1.1 + 0.001, 1)
            self.has_news.clear()
            time.sleep(0.005)
            self.has_news.wait(max(pause, min(time.monotonic() - began, 1) if pause else 0))

    def step(self) -> None:
        try:
            for info in self.look_at(list(self.open)):
                self.follow(info)
            for series in list(self.waiting):
                self.send_all(series)
        except Unavailable as why:
            log.warning("waiting for the cluster: %s", why)
        except Exception as why:  # Such as a token that was revoked.
            with self.lock:
                calls = [x for series in self.waiting for x in series.unsent.values()]
                calls += [x for _, some in self.open.values() for x in some]
                self.waiting, self.open = {}, {}
            for x in calls:
                x.future._fail(why)

    def look_at(self, names: list[str]) -> list[Json]:
        found = {x["id"]: x for at in range(0, len(names), IDS_AT_ONCE)
                 for x in self.gateways.ask(target("tasks", id=names[at:at + IDS_AT_ONCE])).get("tasks", [])}
        return [found.get(x) or {"id": x, "state": "FAILED"} for x in names]

    @functools.cached_property
    def slots(self) -> int:
        nodes = self.gateways.ask(target("nodes")).get("nodes", [])
        return max(sum(int(x.get("slots", 0)) for x in nodes if x.get("state") == "healthy"), 1)

    def send_all(self, series: Series) -> None:
        size = series.chunk_size(self.slots) if series.unsent else 0
        for position in sorted(series.unsent) if size else ():
            with self.lock:
                if not (first := series.unsent.get(position)):
                    continue
                try:
                    if not first.future.done():
                        self.send(series, first, size)
                except Unavailable:
                    raise
                except Exception as why:
                    for x in series.unsent.values():
                        x.future._fail(why)
                series.unsent.pop(position, None)

    def send(self, series: Series, first: Call, size: int) -> None:
        task, calls = self.sender.send(series.name, series.next_chunk(first, size),
                                       functools.partial(series.following, first))
        self.open[task.id] = series, calls
        for x in calls:
            series.unsent.pop(x.position).future.task = task

    def follow(self, info: Json) -> None:
        series, calls = self.open[info["id"]]
        if info["state"] == "RUNNING" and not calls[0].future.running():
            series.note_start()
            for x in calls:
                x.future._begin()
        if info["state"] not in ENDED:
            return
        try:
            outcomes, seconds, start_seconds = pickle.loads(data := self.outcomes_of(info))
            series.measure(calls[0], seconds, start_seconds, len(data) / len(outcomes))
            for x, (value, trace) in zip(calls, outcomes):
                if trace and x.is_old:
                    series.repeat_alone(x)
                else:
                    x.future._end(value, trace)
        except (TaskFailed, Refused, EOFError, ValueError, pickle.PickleError) as why:
            series.measure(calls[0], math.inf, 0, 0)
            for x in calls:
                x.future._fail(why)
        with self.lock:
            for x in calls:
                x.is_old = False
            series.unsent |= {x.position: x for x in calls if not x.future.done()}
            self.waiting[series] = None
            del self.open[info["id"]]
        self.has_news.set()

    def outcomes_of(self, info: Json) -> bytes:
        if info.get("result") and (info["state"] == "SUCCEEDED" or info.get("exitStatus") == remote.RAISED):
            return base64.b64decode(info["result"])
        if info["state"] != "SUCCEEDED":
            whole = Task(self.gateways, info["id"]).info()
            raise TaskFailed(whole, whole)
        self.gateways.fetch(target("files", info["id"], "content", path=remote.OUTPUT), sink := io.BytesIO())
        return sink.getvalue()
