# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import logging
import math
import re
import threading
import time
import uuid
from collections.abc import Callable
from concurrent.futures.process import BrokenProcessPool

from .._errors import Refused, TaskFailed
from .._gateways import Gateways, target
from .._task import ENDED, Task, list_tasks
from .._values import Json
from .call import RemoteTraceback

log = logging.getLogger("coppice")

#: The maximum number of task ids in one request.
IDS_AT_ONCE = 100
#: The interval between checks of the pool's processes.
CHECK_SECONDS = 0.5
#: If no process of the pool has started after this time, a warning explains why.
EXPLAIN_SECONDS = 10
#: The interval between counts of the cluster's slots, while the default pool is too small for its calls.
COUNT_SECONDS = 5
#: The maximum size of the default pool. Each process is a scheduling client, of which a shard allows 1,000.
MAX_DEFAULT_SIZE = 500


def count_slots(gateways: Gateways) -> int:
    nodes = gateways.ask(target("nodes"), needs="nodes")["nodes"]
    return max(sum(int(x.get("slots", 0)) for x in nodes if x.get("state") == "healthy"), 1)


def get_task_summaries(gateways: Gateways, names: list[str]) -> list[Json]:
    """Returns a summary of each named task. A task that has left the history counts as failed."""
    found = {x["id"]: x for at in range(0, len(names), IDS_AT_ONCE)
             for x in gateways.ask(target("tasks", id=names[at:at + IDS_AT_ONCE])).get("tasks", [])}
    return [found.get(x) or read_task(gateways, x) for x in names]


def read_task(gateways: Gateways, name: str, wait: str | None = None) -> Json:
    try:
        return gateways.ask(target("tasks", name, wait=wait), needs="id")
    except Refused as why:
        if why.code != "not_found":
            raise
        return {"id": name, "state": "FAILED"}


def cancel_tasks(gateways: Gateways, names: list[str], within: float | None = None) -> None:
    for at in range(0, len(names), IDS_AT_ONCE):
        gateways.ask(target("tasks", "cancel"), {"ids": names[at:at + IDS_AT_ONCE]}, within=within, needs="items")


class Pool:
    """Keeps up to *size* worker commands running while their queue has calls.

    *start* submits one such command, given an idempotency key.
    """

    def __init__(self, gateways: Gateways, size: int, queue: str, start: Callable[[str], Json],
                 is_shared: bool) -> None:
        self.gateways, self.size, self.queue, self.start = gateways, size, queue, start
        self.name = f"python pool {queue[:16]}"
        #: If the executor has a key, commands of an earlier program may still be running.
        self.may_adopt = is_shared
        #: For each command, how many tasks of calls had ended when it was started.
        self.processes: dict[str, int] = {}
        self.ended_tasks = 0
        #: The commands that have not been seen to run.
        self.unstarted: set[str] = set()
        self.explain_at = math.inf
        self.key, self.check_at = uuid.uuid4().hex, 0.0
        #: Held while a command is being submitted. A signal handler may stop the pool in the same thread.
        self.starting = threading.RLock()
        self.is_stopped = False
        #: The commands that `stop` has cancelled.
        self.stopped: set[str] = set()
        #: The tasks of calls in the queue that have not been seen to end.
        self.queued: set[str] = set()
        #: Whether the calls must leave the queue, and each start a process.
        self.is_retired = False

    def admit_call(self) -> bool:
        """Returns whether the next task of calls belongs in the queue."""
        return True

    def retire(self, why: object) -> None:
        if not self.is_retired:
            log.warning("each call now starts a process, because %s", why)
        self.is_retired = True

    def count_slots(self) -> int:
        """Returns how many calls can run at once."""
        return self.size

    def maintain(self, calls: int) -> None:
        """Starts commands as needed for *calls* pending calls.

        Raises BrokenProcessPool if a command has failed permanently, and no call has ended since it was started.
        """
        if calls and self.may_adopt:
            living = list_tasks(self.gateways, name=self.name, state=["waiting", "leased", "running"])
            self.processes |= {x["id"]: -1 for x in living}
            self.may_adopt = False
        if calls and time.monotonic() >= self.check_at:
            for info in get_task_summaries(self.gateways, list(self.processes)):
                self.follow(info)
            self.check_at = time.monotonic() + CHECK_SECONDS
            self.explain_wait()
        self.grow(calls)

    def grow(self, calls: int) -> None:
        with self.starting:
            while not self.is_stopped and len(self.processes) < min(calls, self.size):
                self.processes[name := self.start(self.key)["id"]] = self.ended_tasks
                self.unstarted.add(name)
                self.key, self.explain_at = uuid.uuid4().hex, time.monotonic() + EXPLAIN_SECONDS

    def explain_wait(self) -> None:
        """Logs the reason, once, if no process of the pool has started in time."""
        if self.processes and self.unstarted >= self.processes.keys() and time.monotonic() >= self.explain_at:
            self.explain_at, name = math.inf, next(iter(self.processes))
            lines = self.gateways.ask(target("tasks", name, "explain")).get("lines", [])
            log.warning("no process of the pool has started yet; task %s: %s", name, "; ".join(lines[:2]))

    def withdraw_unstarted(self) -> None:
        """Cancels the commands that are still waiting. With no calls left, they would only occupy slots."""
        waiting = [x["id"] for x in get_task_summaries(self.gateways, list(self.unstarted)) if x["state"] == "WAITING"]
        cancel_tasks(self.gateways, waiting)
        self.processes = {name: x for name, x in self.processes.items() if name not in waiting}
        self.unstarted.clear()

    def clarify(self, cause: str) -> str:
        """Rewrites the cause of a failed call to name its pool process, and why that ended if it fell silent."""
        if not (client := re.search(r"client:queue:\w+:([\d.]+\d)", cause)):
            return cause
        if " was silent " in cause:
            attempts = read_task(self.gateways, client[1]).get("attempts", [])
            if errors := [x["error"]["message"] for x in attempts if "error" in x]:
                return f"its process, task {client[1]}, has ended: {errors[-1]}"
        return cause.replace(f"on {client[0]}", f"in task {client[1]}")

    def follow(self, info: Json) -> None:
        """Updates the pool from the state of one process's task. Raises BrokenProcessPool if it cannot run."""
        if info["state"] != "WAITING":
            self.unstarted.discard(info["id"])
        if info["state"] not in ENDED:
            return
        if self.is_broken_by(info):
            whole = Task(self.gateways, info["id"]).info()
            why = TaskFailed(whole, whole)
            raise BrokenProcessPool(f"a process of the pool cannot run: {why}") from RemoteTraceback(why.output)
        self.processes.pop(info["id"], None)

    def is_broken_by(self, ended: Json) -> bool:
        return bool(ended["state"] != "SUCCEEDED" and self.processes.get(ended["id"]) == self.ended_tasks)

    def stop(self, within: float) -> None:
        """Cancels all commands, including one that another thread is submitting, and starts no more."""
        self.is_stopped = True
        if self.starting.acquire(timeout=within):
            self.starting.release()
        # Forget the commands only once they are cancelled: another thread may stop the pool too, and then exit.
        cancel_tasks(self.gateways, names := list(self.processes), within)
        self.stopped.update(names)
        self.processes = {}

    def await_exits(self) -> None:
        """Waits until the cancelled commands have ended."""
        for name in list(self.stopped):
            while read_task(self.gateways, name, "2s")["state"] not in ENDED:
                pass
            self.stopped.discard(name)


class DefaultPool(Pool):
    """The pool of an executor without max_workers. It grows with the cluster, and retires if a process fails."""

    def __init__(self, gateways: Gateways, queue: str, start: Callable[[str], Json]) -> None:
        super().__init__(gateways, 1, queue, start, False)
        self.slots, self.count_at = 1, 0.0

    def admit_call(self) -> bool:
        """Also starts the first process, so that `submit` raises the error if the cluster refuses its options."""
        if self.is_retired or len(self.queued) >= MAX_DEFAULT_SIZE < self.slots:
            return False
        if not self.ended_tasks:
            self.grow(1)
        return True

    def count_slots(self) -> int:
        self.slots, self.count_at = count_slots(self.gateways), time.monotonic() + COUNT_SECONDS
        # The processes that have to wait show an autoscaler that more workers are needed.
        self.size = min(2 * self.slots, MAX_DEFAULT_SIZE)
        return self.slots

    def maintain(self, calls: int) -> None:
        """Counts only the queued tasks: other calls may be batched, or wait for a long time."""
        if self.is_retired:
            return None if self.queued else self.withdraw_unstarted()
        if len(self.queued) > self.size and time.monotonic() >= self.count_at:
            self.count_slots()
        try:
            super().maintain(len(self.queued))
        except (BrokenProcessPool, Refused) as why:
            self.retire(why)

    def is_broken_by(self, ended: Json) -> bool:
        return ended["state"] == "FAILED" and "attempt" in ended  # Otherwise it has only left the history.
