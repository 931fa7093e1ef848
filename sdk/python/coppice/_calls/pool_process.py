# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""One of the long-lived commands of an Executor's pool. It leases calls from the executor's private queue.

A child process runs the initializer and the calls, so that a crash ends neither the lease nor the command.
"""

from __future__ import annotations

import atexit
import base64
import contextlib
import faulthandler
import hashlib
import json
import logging
import math
import os
import pathlib
import pickle
import signal
import sys
import time
import traceback
import uuid
from typing import Any

from .._channel import CommandChannel
from .._errors import Error, Unavailable
from .._gateways import Gateways, target
from .._inside import enter
from .._profile import task_profile
from .._runner import LeaseChannel, Runner, failure
from .._slot import Lease
from .._values import Json
from . import remote
from .capture import start_capture
from .packing import LARGE_BYTES
from .transfer import fetch_checked, store_files
from .unpacking import keep_globals, release_variables
from .work_folder import WorkFolder

log = logging.getLogger("coppice")

#: The task kind of the calls in a pool's queue.
KIND = "private-queue"
POLL_SECONDS = 1
#: The attempt fails if no gateway answers within this time, so the caller learns that workers cannot reach one.
FIRST_ANSWER_SECONDS = 10
#: Maximum total size of the cached large values that the current call does not need.
CACHE_BYTES = 1 << 30
#: A fake lease id, which tells a new child process to run the initializer.
INITIALIZE = "initialize"


class Terminated(BaseException):
    """The node is stopping this command."""


class LargeCheckpoint(remote.Unfit):
    """A call of the default pool needs a process of its own, which can save a checkpoint of any size."""


def raise_terminated(*_: object) -> None:
    signal.signal(signal.SIGTERM, ignore_signal)
    raise Terminated


def ignore_signal(*_: object) -> None:
    """Does nothing. Unlike SIG_IGN, this handler is not inherited by the programs that a process starts."""


def connect(setup: dict[str, Any], home: str) -> Gateways:
    """Trusts the cluster's CA, and the certificates that the caller trusts."""
    own, trusted = task_profile(), pathlib.Path(home, "trusted.pem")
    if not own.urls:
        raise Error("a pool needs a gateway, but this worker knows none")
    certificates = setup["certificates"] + (pathlib.Path(own.credential).read_text() if own.credential else "")
    trusted.write_text(certificates)
    return Gateways(own.urls, own.token, None, math.inf, str(trusted) if certificates else None)


class CallRunner:
    """Runs the initializer and the calls, in the child process."""

    def __init__(self, setup: dict[str, Any], home: str, product: str) -> None:
        self.setup, self.home, self.product, self.gateways = setup, home, product, connect(setup, home)
        self.values = pathlib.Path(home, "values")
        self.values.mkdir(exist_ok=True)
        self.crash_file = pathlib.Path(home, "crash")
        #: Hashes of the functions that have run here.
        self.warm: set[int] = set()
        self.folder = WorkFolder(os.path.dirname(home)) if setup["is_default"] else None

    def __call__(self, channel: LeaseChannel) -> Json:
        try:
            return self.initialize() if channel.lease["id"] == INITIALIZE else self.run(channel)
        except LargeCheckpoint as why:
            return failure(remote.LARGE_CHECKPOINT, str(why))
        except remote.Unfit as why:
            return failure(f"exit_{remote.UNFIT}", str(why))
        except Error as why:  # The store has refused a value.
            return failure(type(why).__name__, str(why))
        except Exception as why:
            return failure(type(why).__name__, f"cannot load the call: {why!r}\n\n{traceback.format_exc()}")
        finally:
            signal.signal(signal.SIGTERM, ignore_signal)  # The node signals this process too, but its parent ends it.
            sys.stdout.flush()

    def initialize(self) -> Json:
        os.environ.pop("COPPICE_PROGRESS_FD", None)
        enter(None)
        faulthandler.enable(self.crash_file.open("w"), all_threads=False)
        if self.setup["log_levels"] is not None:
            start_capture(self.setup["log_levels"])
        atexit.register(release_variables)  # It runs after the user's handlers.
        initializer = remote.load_function(self.setup["initializer"], self.home)
        try:
            initializer and initializer()
        except BaseException as why:
            traceback.print_exc()
            return failure("initializer", f"the initializer has raised {why!r}")
        keep_globals()
        return {"outcome": "SUCCEEDED"}

    def run(self, channel: LeaseChannel) -> Json:
        payload = json.loads(channel.lease["spec"]["text"])
        if self.setup["is_default"]:  # As if the call had its own process.
            channel.too_large = LargeCheckpoint
            os.chdir(os.path.dirname(self.home))
            os.environ.update(COPPICE_TASK_ID=channel.lease["task"], COPPICE_ATTEMPT=str(channel.lease["attempt"]))
        self.fetch_values(payload["files"])
        order = pickle.loads(remote.read(pickle.loads(base64.b64decode(payload["order"])), str(self.values)))
        batch, function = remote.Batch(order, str(self.values)), hash(order["function"][0])
        if self.folder:
            batch.has_left_files = self.folder.has_new_name
        if batch.is_shared:
            enter(None)  # One call must not find the checkpoint of another.
        signal.signal(signal.SIGTERM, channel.stop)
        try:
            batch.run(lambda percent: channel.progress(percent, ""))
        finally:
            signal.signal(signal.SIGTERM, ignore_signal)
        file = pathlib.Path(self.home, remote.OUTPUT)
        # A task has one tree of outputs, so the rest of the outcome must fit into its result.
        has_printed_little = len(pickle.dumps(batch.outputs)) < remote.INLINE_BYTES - 1000
        value, trace = batch.outcomes[0]
        if len(value) >= LARGE_BYTES and not trace and not batch.is_shared and has_printed_little:
            file.write_bytes(value)
            name = hashlib.sha256(value).hexdigest()
            batch.stored = name, len(value), self.store_output(channel, f"{remote.HOME}/{name}", file)
            batch.outcomes = [(b"", "")]
        result, fails = batch.finish(str(file), channel.lease["attempt"], function in self.warm)
        self.warm.add(function)
        if fails:
            return failure(f"exit_{remote.RAISED}", batch.outcomes[0][1].splitlines()[-1]) | {"result": result}
        if result.startswith(remote.IN_FILE):
            self.store_output(channel, remote.OUTPUT, file)
        return {"outcome": "SUCCEEDED", "result": result}

    def store_output(self, channel: LeaseChannel, name: str, file: pathlib.Path) -> str:
        """Moves *file* to the store as the output of the call's task, and returns its tree."""
        tree = store_files(self.gateways, self.product, {name: file})
        self.gateways.ask(target("leases", channel.lease["id"], "outputs"),
                          {"id": tree, "files": 1, "bytes": file.stat().st_size})
        file.unlink()
        return tree

    def fetch_values(self, names_by_tree: dict[str, list[str]]) -> None:
        for tree, names in names_by_tree.items():
            for name in names:
                if not (self.values / name).exists():
                    with open(draft := pathlib.Path(self.home, "draft"), "w+b") as file:
                        path = target("inputs", tree, "content", path=f"{remote.HOME}/{name}")
                        fetch_checked(self.gateways, path, file, name)
                    draft.replace(self.values / name)
                (self.values / name).touch()
        if names_by_tree:
            self.trim_cache({x for names in names_by_tree.values() for x in names})

    def trim_cache(self, needed: set[str]) -> None:
        """Deletes the oldest cached values beyond the limits, except those in `needed`."""
        others = [(x.stat(), x) for x in self.values.iterdir() if x.name not in needed]
        total = 0
        for count, (info, file) in enumerate(sorted(others, key=lambda x: -x[0].st_mtime_ns)):
            if (total := total + info.st_size) > CACHE_BYTES or count >= 100:
                file.unlink()


class PoolProcess:
    """One process of an executor's pool: it leases calls from the pool's queue and runs them."""

    def __init__(self, setup: dict[str, Any], home: str) -> None:
        self.gateways, self.channel, self.idle_seconds = connect(setup, home), CommandChannel(), setup["idle_seconds"]
        task = os.environ["COPPICE_TASK_ID"]
        try:
            product = self.gateways.ask(target("tasks", task), needs="id", within=FIRST_ANSWER_SECONDS)["product"]
        except Error as why:
            if setup["is_default"]:  # The calls can run without a gateway, so they must not wait for more attempts.
                raise remote.Unfit(f"this worker reaches no gateway: {why}") from None
            raise
        self.request = {"client": task, "kinds": [KIND], "queue": setup["queue"], "product": product,
                        "wait": f"{POLL_SECONDS}s"}
        self.key, self.active_at = uuid.uuid4().hex, 0.0
        self.is_idle, self.stop_seconds = False, setup["stop_seconds"]
        self.runner: Runner | None = None
        self.work = CallRunner(setup, home, product)
        self.stop_request = pathlib.Path(os.environ["COPPICE_ATTEMPT_FOLDER"], "checkpoint-wanted")

    def serve(self) -> int:
        signal.signal(signal.SIGTERM, raise_terminated)
        try:
            self.run_calls()
            signal.signal(signal.SIGTERM, ignore_signal)
        except Terminated:
            self.end_runner()
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            signal.raise_signal(signal.SIGTERM)
        finally:
            self.end_runner()
        return 0

    def run_calls(self) -> None:
        """Leases and runs calls until this process has been idle for too long."""
        for lease_id, end in json.loads(self.channel.load() or "{}").get("unreported", {}).items():
            with contextlib.suppress(Error):  # The call then runs again.
                self.gateways.ask(target("leases", lease_id, "finish"), end, within=FIRST_ANSWER_SECONDS)
        # Coppice moves a command that has a checkpoint only after its next one. So dummy checkpoints between calls keep
        # a call from being interrupted.
        self.allow_stop()
        self.runner = self.start_runner()
        self.active_at = time.monotonic()
        while time.monotonic() - self.active_at < self.idle_seconds:
            if self.stop_request.exists():
                if self.is_idle:
                    break  # A preempted process would be queued again, and take its slot back.
                self.allow_stop()
                time.sleep(0.5)
            elif not self.runner.is_usable():
                self.runner.close()
                self.runner = self.start_runner()
            elif not (lease := self.next_lease()):
                self.report_idle(time.monotonic() - self.active_at >= remote.YIELD_SECONDS)
                continue
            else:
                self.report_idle(False)
                self.run(lease, self.runner)
                if (folder := self.work.folder) and folder.has_changed():
                    self.end_runner()  # Its globals may refer to the files.
                    if not folder.reset():
                        break  # The next process gets new copies of the inputs.
            self.active_at = time.monotonic()

    def end_runner(self) -> None:
        if self.runner:
            self.runner.end(self.stop_seconds)

    def report_idle(self, is_idle: bool) -> None:
        if is_idle != self.is_idle:
            self.is_idle = is_idle
            self.channel.progress(0, "idle" if is_idle else "running calls")

    def allow_stop(self, unreported: Json | None = None) -> None:
        """Saves a checkpoint, which tells the node that this process may be stopped.

        The next attempt reports the outcomes in *unreported*, which has them by lease.
        """
        self.channel.save(json.dumps({"mark": uuid.uuid4().hex, "unreported": unreported or {}}).encode())

    def start_runner(self) -> Runner:
        runner = Runner(self.work)
        runner.start({"id": INITIALIZE})
        try:
            while not (end := runner.receive(INITIALIZE, 1).get("finish")):
                pass
        except Terminated:
            runner.close()
            raise
        if "error" in end:
            runner.close()
            print(self.work.crash_file.read_text(), end="", file=sys.stderr)
            raise remote.Unfit(end["error"]["message"])
        return runner

    def next_lease(self) -> Json | None:
        try:
            answer = self.gateways.ask(target("leases"), self.request, key=self.key, within=POLL_SECONDS + 4)
        except Unavailable as why:
            log.warning("waiting for the cluster: %s", why)
            self.active_at = time.monotonic()  # Calls may be waiting.
            return None
        self.key = uuid.uuid4().hex
        return dict(answer["leases"][0]) if "leases" in answer else None

    def run(self, lease: Json, runner: Runner) -> None:
        held = Lease(self.gateways, lease, runner)
        try:
            runner.start(lease)
            self.follow(held)
        except Terminated:
            self.give_up(held, runner)
            raise

    def give_up(self, held: Lease, runner: Runner) -> None:
        """Ends the current call when this command is stopped, so that nobody waits for its lease to expire."""
        end = held.latest.get("finish", {})
        if end.get("outcome") != "SUCCEEDED":  # The signal may have made the call fail.
            end = (failure("node_stopped", "its process was stopped by its node") if self.stop_request.exists()
                   else failure("process_stopped", "its process was stopped"))
        if "finish" not in held.latest:
            runner.close()
        try:
            self.gateways.ask(target("leases", held.id, "finish"), end, within=min(held.report_seconds, 2))
        except Error:
            self.allow_stop({held.id: end})

    def follow(self, held: Lease) -> None:
        """Serves a lease until it ends. Adds the crash report to the error if a signal killed the call."""
        while True:
            held.listen()
            error = held.latest.get("finish", {}).get("error", {})
            if error.get("code", "").startswith("signal_") and "\n" not in error["message"]:
                error["message"] += "\n\n" + self.work.crash_file.read_text()[:3000]
            # The only gateway may have stopped with this node, which must then end before the lease does.
            if self.stop_request.exists():
                held.report_seconds = 1
            if not held.act():
                return
            if "finish" in held.latest and self.stop_request.exists():
                self.allow_stop({held.id: held.latest["finish"]})
