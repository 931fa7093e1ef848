# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A slot of a Worker: a process that takes one lease at a time, and renews it while the runner works."""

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

# A stopping slot waits for its long poll to end: if it disconnected, a lease could be lost in transit.
POLL_SECONDS = 2
#: How long a function may take to stop before it is killed.
GRACE_SECONDS = 5


class Lease:
    """A leased task while it runs: relays the runner's reports to the cluster and renews the lease."""

    def __init__(self, gateways: Gateways, lease: Json, runner: Runner) -> None:
        self.gateways, self.id, self.runner = gateways, lease["id"], runner
        self.third_of_lease = seconds(lease["duration"]) / 3
        #: How long to try one report. A gateway that hangs must leave time for another.
        self.report_seconds = max(self.third_of_lease, 1)
        #: The latest body for each route; a checkpoint only until it is durable.
        self.latest: dict[str, Json] = {"progress": {}}
        self.kill_at = math.inf
        self.is_held = True

    def listen(self) -> None:
        """Collects the runner's messages for up to a second, or until the attempt finishes."""
        until = time.monotonic() + min(self.third_of_lease / 2, 1)
        while "finish" not in self.latest and (left := until - time.monotonic()) > 0:
            self.latest |= self.runner.receive(self.id, left)

    def act(self) -> bool:
        """Reports to the cluster, and stops the runner if required. Returns whether the attempt continues."""
        if self.is_held:
            self.report()
        if self.kill_at < math.inf and "finish" in self.latest:
            self.runner.close()  # The signal may have left it in any state.
        elif time.monotonic() > self.kill_at:
            self.runner.send_signal(signal.SIGKILL)
        return self.is_held or "finish" not in self.latest

    def report(self) -> None:
        """Sends the pending checkpoint, or else the outcome, or else the progress."""
        end = self.latest.get("finish")
        try:
            if "checkpoint" in self.latest and not (end and end["outcome"] == "SUCCEEDED"):
                self.post("progress")  # The lease lives on even if a full disk refuses the checkpoint.
                self.post("checkpoint")
                del self.latest["checkpoint"]
            elif end:
                if self.latest["progress"] and end["outcome"] != "SUCCEEDED":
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
        """Posts the latest report of one kind, and stops the task if the reply says so."""
        if "stop" in self.gateways.ask(target("leases", self.id, what), self.latest[what], within=self.report_seconds):
            self.stop()

    def stop(self) -> None:
        if self.kill_at == math.inf and "finish" not in self.latest:
            self.kill_at = time.monotonic() + GRACE_SECONDS
            self.runner.send_signal(signal.SIGTERM)


class Slot:
    """Leases tasks and runs them, one at a time."""

    def __init__(self, gateways: Gateways, request: Json, work: Work) -> None:
        self.gateways, self.work = gateways, work
        self.request = request | {"wait": f"{POLL_SECONDS}s"}
        self.worker = os.getpid()
        self.is_ending = False
        #: The kinds whose declared options the cluster ignores, and that have been warned about.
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
            log.warning("the options of %r do not apply: another worker has declared others", kind)
        runner.start(lease)
        held = Lease(self.gateways, lease, runner)
        held.listen()
        while held.act() and os.getppid() == self.worker:
            held.listen()
        if error := held.latest.get("finish", {}).get("error"):
            log.warning("attempt %s of %r has ended with %s", held.id, kind, error["message"])
