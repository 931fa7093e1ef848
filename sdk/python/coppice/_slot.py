# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The process that holds one lease after the other for a Worker, and keeps it alive while the runner works."""

from __future__ import annotations

import logging
import math
import os
import signal
import sys
import time
import uuid

from ._errors import Error, Refused, Unavailable
from ._gateways import Gateways, target
from ._runner import Runner, Work
from ._values import Json, seconds

log = logging.getLogger("coppice")

# A slot that must end sits out its poll: if it hung up, a lease could be on its way.
POLL_SECONDS = 2
GRACE_SECONDS = 5


class Lease:
    def __init__(self, gateways: Gateways, lease: Json, runner: Runner) -> None:
        self.gateways, self.id, self.runner = gateways, lease["id"], runner
        self.third = seconds(lease["duration"]) / 3
        #: The latest body for each route; a checkpoint only until it is durable.
        self.news: dict[str, Json] = {"progress": {}}
        self.kill_at = math.inf
        self.is_held = True

    def listen(self) -> None:
        """Takes the runner's messages for a while."""
        until = time.monotonic() + min(self.third / 2, 1)
        while "finish" not in self.news and (left := until - time.monotonic()) > 0:
            self.news |= self.runner.receive(self.id, left)

    def act(self) -> bool:
        """Reports, and stops the runner if it must. Returns whether there is more to do."""
        if self.is_held:
            self.report()
        if self.kill_at < math.inf and "finish" in self.news:
            self.runner.close()  # The signal may have left it in any state.
        elif time.monotonic() > self.kill_at:
            self.runner.send_signal(signal.SIGKILL)
        return self.is_held or "finish" not in self.news

    def report(self) -> None:
        end = self.news.get("finish")
        try:
            if "checkpoint" in self.news and not (end and end["outcome"] == "SUCCEEDED"):
                self.post("progress")  # The lease lives on even if a full disk refuses the checkpoint.
                self.post("checkpoint")
                del self.news["checkpoint"]
            elif end:
                if self.news["progress"] and end["outcome"] != "SUCCEEDED":
                    self.post("progress")  # It shows how far the attempt came.
                self.post("finish")
                self.is_held = False
            else:
                self.post("progress")
        except Unavailable as why:
            log.warning("attempt %s cannot report, and goes on: %s", self.id, why)
        except Refused as why:
            log.warning("attempt %s is dropped: %s", self.id, why)
            self.is_held = False
            self.stop()

    def post(self, what: str) -> None:
        # A gateway that hangs must leave time for another.
        if "stop" in self.gateways.ask(target("leases", self.id, what), self.news[what], within=max(self.third, 1)):
            self.stop()

    def stop(self) -> None:
        if self.kill_at == math.inf and "finish" not in self.news:
            self.kill_at = time.monotonic() + GRACE_SECONDS
            self.runner.send_signal(signal.SIGTERM)


class Slot:
    def __init__(self, gateways: Gateways, request: Json, work: Work) -> None:
        self.gateways, self.work = gateways, work
        self.request = request | {"wait": f"{POLL_SECONDS}s"}
        self.worker = os.getpid()
        self.is_ending = False
        self.overruled: set[str] = set()

    def serve(self) -> None:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        signal.signal(signal.SIGTERM, lambda *_: setattr(self, "is_ending", True))
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGINT, signal.SIGTERM])
        runner = Runner(self.work)
        try:
            while lease := self.next_lease():
                if not runner.is_usable():
                    runner.close()
                    runner = Runner(self.work)
                self.run(lease, runner)
        except Error as why:
            log.error("cannot lease tasks: %s", why)
            sys.exit(1)
        finally:
            runner.close()

    def next_lease(self) -> Json | None:
        key = uuid.uuid4().hex
        while not self.is_ending and os.getppid() == self.worker:
            try:
                answer = self.gateways.ask(target("leases"), self.request, key=key, within=POLL_SECONDS + 4)
            except Unavailable as why:
                log.warning("waiting for the cluster: %s", why)
                time.sleep(0.5)
                continue
            if "leases" in answer:
                return dict(answer["leases"][0])
            key = uuid.uuid4().hex
        return None

    def run(self, lease: Json, runner: Runner) -> None:
        kind = lease["spec"]["kind"]
        if "hasOwnDefaults" not in lease and kind not in self.overruled:
            self.overruled.add(kind)
            log.warning("the options of %r do not apply: another worker has declared others, or a manager is too old",
                        kind)
        runner.start(lease)
        held = Lease(self.gateways, lease, runner)
        held.listen()
        while held.act() and os.getppid() == self.worker:
            held.listen()
        if error := held.news.get("finish", {}).get("error"):
            log.warning("attempt %s of %r has ended with %s", held.id, kind, error["message"])
