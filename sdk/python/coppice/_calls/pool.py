# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import time
import uuid
from collections.abc import Callable
from concurrent.futures.process import BrokenProcessPool

from .._errors import Refused, TaskFailed
from .._gateways import Gateways, target
from .._task import ENDED, Task, list_tasks
from .._values import Json
from .call import RemoteTraceback

IDS_AT_ONCE = 100
CHECK_SECONDS = 0.5


def look_at(gateways: Gateways, names: list[str]) -> list[Json]:
    """Returns these tasks in short form. One that has left the history counts as failed."""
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
    """Keeps up to *size* commands alive while there are calls in their queue. *start* submits one with a key."""

    def __init__(self, gateways: Gateways, size: int, queue: str, start: Callable[[str], Json],
                 is_shared: bool) -> None:
        self.gateways, self.size, self.queue, self.start = gateways, size, queue, start
        self.name = f"python pool {queue[:16]}"
        #: With a key, an earlier program may have left some.
        self.may_adopt = is_shared
        #: For each command, how many tasks of calls had ended when it was started.
        self.processes: dict[str, int] = {}
        self.ended_tasks = 0
        self.key, self.check_at = uuid.uuid4().hex, 0.0

    def maintain(self, calls: int) -> None:
        """Raises BrokenProcessPool if a command has failed for good, while no call has ended."""
        if calls and self.may_adopt:
            living = list_tasks(self.gateways, name=self.name, state=["waiting", "leased", "running"])
            self.processes |= {x["id"]: -1 for x in living}
            self.may_adopt = False
        if calls and time.monotonic() >= self.check_at:
            for info in look_at(self.gateways, list(self.processes)):
                self.follow(info)
            self.check_at = time.monotonic() + CHECK_SECONDS
        while len(self.processes) < min(calls, self.size):
            self.processes[self.start(self.key)["id"]] = self.ended_tasks
            self.key = uuid.uuid4().hex

    def follow(self, info: Json) -> None:
        if info["state"] not in ENDED:
            return
        if info["state"] != "SUCCEEDED" and self.processes.get(info["id"]) == self.ended_tasks:
            whole = Task(self.gateways, info["id"]).info()
            why = TaskFailed(whole, whole)
            raise BrokenProcessPool(f"a process of the pool cannot run: {why}") from RemoteTraceback(why.output)
        self.processes.pop(info["id"], None)

    def stop(self, within: float | None = None) -> None:
        names, self.processes = list(self.processes), {}
        cancel_tasks(self.gateways, names, within)
