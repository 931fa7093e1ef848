# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import base64
import contextlib
import functools
import io
import logging
import math
import pickle
import sys
import threading
import time
from concurrent.futures import BrokenExecutor

from .._errors import Error, Refused, TaskFailed, Unavailable
from .._gateways import target
from .._task import ENDED, Task
from .._values import Json
from . import remote
from .call import Call, Future, RemoteTraceback
from .pool import cancel_tasks, count_slots, get_task_summaries, read_task
from .sender import Sender
from .series import Series
from .transfer import StoredResult, fetch_checked

log = logging.getLogger("coppice")


class Tracker:
    """Submits an Executor's calls in batches, and completes their futures. Its thread runs while calls remain."""

    def __init__(self, sender: Sender) -> None:
        self.sender, self.gateways, self.pool = sender, sender.gateways, sender.pool
        #: Held while calls change from unsent to open, or back.
        self.lock = threading.RLock()
        self.waiting: dict[Series, None] = {}
        self.open: dict[str, tuple[Series, list[Call]]] = {}
        #: The tasks that were cancelled to take their calls out of a retired pool.
        self.recalled: set[str] = set()
        self.is_idle, self.wakeup = threading.Event(), threading.Event()
        self.is_idle.set()
        self.is_offline = self.is_shut = False
        self.broken: BrokenExecutor | None = None

    def add(self, series: Series) -> None:
        """Adds calls. Submits those that probe the timing at once, so that the caller gets any refusal."""
        with self.lock:
            for call in series.unsent.values():
                for awaited in call.awaited:
                    if isinstance(awaited, Future):
                        awaited._pass_on(self.wakeup.set)
                    else:
                        awaited.add_done_callback(lambda _: self.wakeup.set())
            try:
                for position in sorted(series.probes):
                    if not self.is_offline and not series.unsent[position].awaited:
                        self.send(series, series.unsent[position], 1)
            except Unavailable:
                self.is_offline = True  # The thread waits for the cluster.
            except BaseException:
                series.unsent.clear()
                raise
            finally:
                self.waiting[series] = None
                self.wakeup.set()
                if self.is_idle.is_set():
                    self.is_idle.clear()
                    self.start_thread()

    def start_thread(self) -> None:
        try:
            threading.Thread(target=self.run, name="coppice", daemon=True).start()
        except RuntimeError:  # No thread starts while the program ends.
            self.run()

    def cancel(self, only: Series | None = None, *, even_running: bool, within: float | None = None) -> None:
        with self.lock:
            calls = [x for series in self.waiting if only in (None, series) for x in series.unsent.values()]
            tasks = {name: xs for name, (series, xs) in self.open.items() if only in (None, series)}
            for x in calls:
                x.future._drop()
        names = list(tasks) if even_running else [x["id"] for x in get_task_summaries(self.gateways, list(tasks))
                                                  if not x.get("attempt")]
        for name in names:
            for x in tasks[name]:
                x.future._drop()
        cancel_tasks(self.gateways, names, within)

    def shut(self) -> None:
        """Ends the processes of the pool once no call is left."""
        self.is_shut = True
        if self.is_idle.is_set():
            self.stop_pool()

    def stop_pool(self) -> None:
        with contextlib.suppress(Error):  # They also end when they are idle.
            if self.pool:
                self.pool.stop(within=5)

    def join_pool(self) -> None:
        """Stops the processes of the pool, and waits until they have run their exit handlers."""
        self.stop_pool()
        with contextlib.suppress(Error):
            if self.pool:
                self.pool.await_exits()

    def run(self) -> None:
        pause = 0.0
        while True:
            began = time.monotonic()
            self.wakeup.clear()
            self.step(0.02 if pause < 0.02 else 0)
            with self.lock:
                self.waiting = {x: None for x in self.waiting if x.unsent}
                if not self.open and not self.waiting:
                    if self.is_shut:
                        self.stop_pool()
                    return self.is_idle.set()
            pause = 0 if self.wakeup.is_set() else min(pause * 1.1 + 0.001, 1)
            if len(self.open) != 1 or pause >= 0.02 or self.is_offline:
                time.sleep(0.005)
                self.wakeup.wait(max(pause, min(time.monotonic() - began, 1) if pause else 0))

    def step(self, wait: float) -> None:
        """Polls the open tasks, and submits ready calls. For a single task, waits up to *wait* seconds for its end."""
        try:
            with self.lock:
                names, waiting = list(self.open), list(self.waiting)
            if self.pool:
                self.pool.maintain(len(names) + sum(len(x.unsent) for x in waiting))
            is_single = len(names) == 1 and wait
            for info in ([read_task(self.gateways, names[0], f"{round(1000 * wait)}ms")] if is_single
                         else get_task_summaries(self.gateways, names)):
                self.follow(info)
            for series in list(self.waiting):
                self.send_all(series)
            with self.lock:  # A process that is cancelled while it starts must find no call.
                if self.pool and not self.open and not any(x.unsent for x in self.waiting):
                    self.pool.withdraw_unstarted()
            self.is_offline = False
        except Unavailable as why:
            self.is_offline = True
            log.warning("waiting for the cluster: %s", why)
        except Exception as why:  # Such as a token that was revoked.
            self.fail_all(why)

    def fail_all(self, why: Exception) -> None:
        with self.lock:
            calls = [x for series in self.waiting for x in series.unsent.values()]
            calls += [x for _, some in self.open.values() for x in some]
            names, self.waiting, self.open = list(self.open), {}, {}
            self.broken = why if isinstance(why, BrokenExecutor) else self.broken
            if self.pool:
                self.pool.queued.clear()
        if self.broken:
            with contextlib.suppress(Error):
                cancel_tasks(self.gateways, names)
            self.stop_pool()
        for x in calls:
            x.future._fail(why)

    @functools.cached_property
    def slots(self) -> int:
        """Returns how many tasks can run at once: the size of the pool, or the slots of the cluster."""
        return self.pool.count_slots() if self.pool else count_slots(self.gateways)

    def send_all(self, series: Series) -> None:
        if not series.unsent:
            return
        rounds, timing = series.count / self.slots, series.timing
        if not series.size and timing.wants_pair(rounds):
            timing.await_pair(first := series.unsent[min(series.unsent)])
            self.send_if_ready(series, first.position, 2)
            if first.position in series.unsent or first.future.done():
                timing.unmeasured.clear()
        size = series.size or timing.chunk_size(rounds)
        for position in sorted(series.unsent if size else series.alone & series.unsent.keys()):
            self.send_if_ready(series, position, size or 1)

    def send_if_ready(self, series: Series, position: int, size: int) -> None:
        """Sends a task that begins with the call at `position`, once the futures in its arguments are done."""
        if not (first := series.unsent.get(position)) or not first.resolve(self.sender.template.usable_results):
            return
        try:
            with self.lock:
                if not first.future.done():
                    return self.send(series, first, size)
        except Unavailable:
            raise
        except Exception as why:
            for x in list(series.unsent.values()):
                x.future._fail(why)
        with self.lock:
            series.unsent.pop(position, None)
            series.timing.unmeasured.discard(position)

    def send(self, series: Series, first: Call, size: int) -> None:
        task, calls = self.sender.send(series, series.next_chunk(first, size))
        self.open[task.id] = series, calls
        for x in calls:
            series.unsent.pop(x.position).future.task = task

    def follow(self, info: Json) -> None:
        """Updates the futures of a task's calls from the task's state."""
        series, calls = self.open[info["id"]]
        if info["state"] == "RUNNING" and not calls[0].future.running():
            series.timing.note_start()
            for x in calls:
                x.future._begin()
        if info["state"] == "WAITING" and self.pool and self.pool.is_retired and info["id"] in self.pool.queued:
            self.recall(Task(self.gateways, info["id"]))
        if info["state"] not in ENDED:
            return
        try:
            if info["id"] in self.recalled:
                calls[0].key_suffix += "p"
            else:
                self.deliver(series, calls, self.outcomes_of(info))
        except TaskFailed as why:
            self.handle_failure(series, calls, why)
        except (Refused, EOFError, ValueError, pickle.PickleError) as why:
            series.timing.measure(calls[0], math.inf, 0, 0, False)
            for x in calls:
                x.future._fail(why)
        with self.lock:
            for x in calls:
                x.is_old = False
            series.unsent |= {x.position: x for x in calls if not x.future.done()}
            self.waiting[series] = None
            del self.open[info["id"]]
            self.recalled.discard(info["id"])
            if self.pool:
                self.pool.queued.discard(info["id"])
                self.pool.ended_tasks += 1
        self.wakeup.set()

    def recall(self, task: Task) -> None:
        """Cancels a queued task, so that its calls are sent again, unless a remaining process has just leased it."""
        try:
            task.pause()
        except Refused as why:
            if why.code != "conflict":  # It has ended.
                raise
        if task.info()["state"] == "WAITING":
            self.recalled.add(task.id)
            task.cancel()
            self.wakeup.set()

    def deliver(self, series: Series, calls: list[Call], data: bytes) -> None:
        """Passes the pickled outcomes of a task to the futures of its calls."""
        outcomes, seconds, start_seconds, more = (*pickle.loads(data), {})[:4]  # Version 0.10 stored three values.
        size, stored = len(data) / len(outcomes), None
        if more.get("has_left_files"):  # Each batch would end after its first call.
            series.size = 1
        if more.get("stored"):
            stored = StoredResult(self.gateways, self.sender.template.given["product"], *more["stored"])
            if calls[0].future._is_wanted():
                stored.download()  # If this has to be repeated, the output must not appear twice.
        series.timing.measure(calls[0], seconds, start_seconds, stored.size if stored else size,
                              more.get("is_cold", False))
        if (text := "".join(more.get("outputs", ()))) and self.sender.shows_output:
            with contextlib.suppress(OSError, ValueError):
                print(text, end="" if text.endswith("\n") else "\n", file=sys.stderr, flush=True)
        for x, (value, trace) in zip(calls, outcomes):
            if trace and x.is_old:
                series.repeat_alone(x)
            elif stored:
                x.future._end_stored(stored)
            else:
                x.future._end(value, trace)

    def handle_failure(self, series: Series, calls: list[Call], why: TaskFailed) -> None:
        info = why.args[0]
        if self.pool and why.code == remote.LARGE_CHECKPOINT:
            self.pool.retire("a checkpoint has more than 1 MiB")
            calls[0].key_suffix += "p"
            return
        if len(calls) > 1 and why.state == "FAILED" and why.code != f"exit_{remote.UNFIT}":
            # The call that was running gets a task of its own, and the others are sent again.
            done = round(info.get("progress", {}).get("percent", 0) * len(calls) / 100)
            series.alone.add(calls[min(done, len(calls) - 1)].position)
            series.timing.unmeasured.discard(calls[0].position)
            calls[0].key_suffix += "s"
            return
        series.timing.measure(calls[0], math.inf, 0, 0, False)
        if len(calls) == 1 and why.cause:
            cause = why.cause.partition(': File "')[0]  # Drops a trailing stack frame, which is not informative.
            cause = self.pool.clarify(cause) if self.pool else cause
            why = TaskFailed(info | {"cause": f"{calls[0].describe(series.name)}, {cause}"}, info)
        why.__cause__ = RemoteTraceback(f"in {why.id}\n{why.output}") if why.output else None
        for x in calls:
            x.future._fail(why)

    def outcomes_of(self, info: Json) -> bytes:
        """Returns the pickled outcomes of an ended task, from its result or its output file."""
        result, has_raised = info.get("result", ""), info.get("error", {}).get("code") == f"exit_{remote.RAISED}"
        is_inline = result and not result.startswith(remote.IN_FILE)
        if is_inline and (info["state"] == "SUCCEEDED" or has_raised):
            return base64.b64decode(result)
        if info["state"] != "SUCCEEDED":
            whole = Task(self.gateways, info["id"]).info()
            raise TaskFailed(whole, whole)
        path, sink = target("files", info["id"], "content", path=remote.OUTPUT), io.BytesIO()
        fetch_checked(self.gateways, path, sink, result[1:]) if result else self.gateways.fetch(path, sink)
        return sink.getvalue()
