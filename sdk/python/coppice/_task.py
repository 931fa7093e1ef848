# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Handles of tasks that the cluster has accepted."""

from __future__ import annotations

import contextlib
import io
import json
import logging
import math
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING, Any, Literal

from ._download import Download, copy_output, find_checkpoint, find_in_folder, find_outputs
from ._errors import Error, Refused, TaskFailed, Unavailable
from ._follow import follow_lines
from ._gateways import Gateways, target
from ._options import CommandOptions, changed_fields
from ._upload import store_inputs
from ._values import AnyPath, Json, Time, Word, seconds, uses_json_values

if TYPE_CHECKING:
    from typing_extensions import Unpack

ENDED = {"SUCCEEDED", "FAILED", "CANCELLED", "TIMED_OUT", "SKIPPED"}
POLL_SECONDS = 10


def list_tasks(gateways: Gateways, **query: object) -> Iterator[Json]:
    page: Json = {"next": None}
    while "next" in page:
        page = gateways.ask(target("tasks", limit=1000, after=page["next"], afterMs=page.get("nextMs"), **query))
        yield from page.get("tasks", [])


def result_of(info: Json, spec: Json) -> Any:
    if "resultLost" in info:
        raise Error(f"the result of {info['id']} is lost: {info['resultLost']}")
    text = info.get("result", "")
    return json.loads(text or "null") if uses_json_values(spec) else text


class Task:
    """A handle for a task, distributed job or run. The task continues after this object or the program has ended."""

    def __init__(self, gateways: Gateways, id: str) -> None:
        self._gateways = gateways
        self.id = id

    def __repr__(self) -> str:
        return f"<coppice.{type(self).__name__} {self.id}>"

    def info(self) -> Json:
        """Returns what `coppice task --json` prints."""
        return self._gateways.ask(target("tasks", self.id), needs="id")

    def explain(self) -> Json:
        """Returns what `coppice explain --json` prints: why the task waits, or what it does."""
        return self._gateways.ask(target("tasks", self.id, "explain"))

    def part(self, name: str | int) -> Task:
        """Returns a job of this run, or a piece of this distributed job by its name or else its number."""
        return Task(self._gateways, f"{self.id}/{name}")

    def cancel(self) -> None:
        """Returns when the request is durable. A task that has ended stays as it is."""
        try:
            self._gateways.ask(target("tasks", self.id, "cancel"), b"")
        except Refused as why:
            if why.code != "conflict" or self.info()["state"] not in ENDED:
                raise

    def pause(self) -> None:
        """Lets no further attempt start. One that is running continues."""
        self._gateways.ask(target("tasks", self.id, "pause"), b"")

    def resume(self) -> None:
        self._gateways.ask(target("tasks", self.id, "resume"), b"")

    def approve(self, reason: str = "") -> None:
        """Lets a job start that waits for approval."""
        self._gateways.ask(target("tasks", self.id, "approve", reason=reason), b"")

    def reject(self, reason: str = "") -> None:
        """Ends a job that waits for approval, without running it."""
        self._gateways.ask(target("tasks", self.id, "reject", reason=reason), b"")

    def change(self, argv: Iterable[Word] | None = None, *, now: bool = False,
               **options: Unpack[CommandOptions]) -> Json:
        """Corrects the command or options, as `coppice change` does, and returns what that prints with --json."""
        return self._gateways.ask(target("tasks", self.id, "change", now=now), self._changed(argv, options))

    def retry(self, argv: Iterable[Word] | None = None, *, fresh: bool = False,
              **options: Unpack[CommandOptions]) -> None:
        """Runs the task again, or its jobs and pieces that have not succeeded. The arguments are those of `change`.

        *fresh* drops the checkpoints, and also reruns a piece that has succeeded.
        """
        changed = self._changed(argv, options)
        if fresh and changed:
            raise TypeError("fresh cannot be combined with changes; call change() first")
        before = self.info() if fresh else {}
        if changed and (state := self.info()["state"]) not in ENDED - {"SUCCEEDED"}:
            raise Refused(f"task {self.id} is {state.lower()}, so it cannot be retried; see change()", "conflict")
        try:
            self._gateways.ask(target("tasks", self.id, "retry", fresh=fresh or None), changed or b"")
        except Refused as why:  # The request may have arrived twice.
            if fresh and (before["state"] not in ENDED or self.info().get("changedMs") == before.get("changedMs")):
                raise
            if why.code != "conflict" or self.info()["state"] in ENDED - {"SUCCEEDED"}:
                raise

    def retry_latest(self, *, rerun: str | Iterable[str] = (), reuse: str | Iterable[str] = (),
                     keep_progress: bool = False) -> None:
        """Retries a run that has ended with the current definition of its flow, as `coppice retry --latest` does.

        A job that has changed since it finished must be in *rerun*, which is `--from`, or in *reuse*.
        """
        jobs = {key: [x] if isinstance(x, str) else list(x) for key, x in (("from", rerun), ("reuse", reuse))}
        before = self.info().get("attempt")
        path = target("tasks", self.id, "retry", latest=True, keepProgress=keep_progress or None, **jobs)
        try:
            self._gateways.ask(path, b"")
        except Refused as why:  # The request may have arrived twice.
            if why.code != "conflict" or self.info().get("attempt") == before:
                raise

    def wait(self, timeout: Time | None = None) -> Json:
        """Waits until the task has ended in any way, and returns its `info`. A TimeoutError does not stop the task."""
        deadline = math.inf if timeout is None else time.monotonic() + seconds(timeout)
        answered_at, has_warned, submitted = time.monotonic(), False, None
        while True:
            left = max(deadline - time.monotonic(), 0)
            path = target("tasks", self.id, wait=f"{max(math.ceil(1000 * min(left, POLL_SECONDS)), 1)}ms")
            try:
                info = self._gateways.ask(path, within=None if timeout is None else left + 2, needs="id")
            except Unavailable as why:
                if time.monotonic() >= deadline:
                    raise TimeoutError(f"the state of {self.id} is not known: {why}") from None
                if not self._gateways.outlasts(time.monotonic() - answered_at):
                    raise
                if not has_warned:
                    logging.getLogger("coppice").warning("still waiting for task %s: %s", self.id, why)
                has_warned = True
                continue
            if submitted not in (None, info.get("submittedMs")) and "parent" not in info:
                raise Error(f"the managers have another task {self.id}; they may have started without their data")
            answered_at, submitted = time.monotonic(), info.get("submittedMs")
            if info["state"] in ENDED:
                return info
            if time.monotonic() >= deadline:
                raise TimeoutError(f"{self.id} is still {info['state'].lower()}; see 'coppice explain {self.id}'")

    def result(self, timeout: Time | None = None) -> Any:
        """Waits, and returns the text of a command or run, the value of a function, or a list of them for pieces.

        Raises TaskFailed unless the task succeeds.
        """
        info = self._success(timeout)
        if "pieces" not in info:
            return result_of(info, info.get("spec", {}))
        results = [result_of(x, info["spec"]) if x["state"] == "SUCCEEDED" else TaskFailed(x, x)
                   for x in list_tasks(self._gateways, of=info["id"])]
        if len(results) != info["pieces"].get("count", 0):
            raise Error(f"some pieces of {self.id} have left the history")
        return results

    def logs(self, *, attempt: int | None = None, tail: int | None = None) -> str:
        """Returns the standard output and error so far, or their last *tail* lines."""
        sink = io.BytesIO()
        self._gateways.fetch(target("tasks", self.id, "logs", attempt=attempt, tail=tail), sink)
        return sink.getvalue().decode(errors="replace")

    def follow(self) -> Iterator[str]:
        """Yields the lines of the output as they are written, from the current attempt on, until the task has ended."""
        # Only a request that waits may name a piece that does not exist yet.
        info = self._gateways.ask(target("tasks", self.id, wait="1ms"), needs="id")
        task, done = Task(self._gateways, info["id"]), max(info.get("attempt", 0) - 1, 0)
        while info.get("attempt", 0) > done or info["state"] not in ENDED:
            if info.get("attempt", 0) > done:
                has_parts = "pieces" in info or "jobs" in info
                done = info["attempt"] if has_parts else self._next_attempt(info, done)
                path = target("tasks", task.id, "logs", follow=True, attempt=None if has_parts else done)
                yield from follow_lines(self._gateways, path)
                info = task.info()
            else:
                info = self._gateways.ask(target("tasks", task.id, wait="500ms"), needs="id")

    def get(self, path: AnyPath = ".", *, to: AnyPath = ".", partial: bool = False,
            attempt: int | Literal["last"] | None = None, checkpoint: bool = False) -> list[Path]:
        """Waits as `result` does, fetches the outputs that *path* matches, and returns where the files are.

        A local file that has changed since the submit is kept as NAME.local.

        With *partial*, a failed job or run gives the outputs of its parts that have succeeded.

        With *attempt* or *checkpoint*, it does not wait, and fetches what `coppice get` does with those options.
        """
        if isinstance(attempt, str) and attempt != "last":
            raise ValueError(f"{attempt!r} is neither the number of an attempt nor 'last'")
        notes: list[str] = []
        if attempt is None and not checkpoint:
            task = (self.wait() if partial else self._success(None))["id"]
            (download := Download(self._gateways, task, Path(to))).add_outputs(task, PurePosixPath(path), notes)
            self._check_outputs(path, bool(download.placed), notes)
        else:
            task, find = self.info()["id"], find_checkpoint if checkpoint else find_in_folder
            download = Download(self._gateways, task, Path(to))
            download.add(find(self._gateways, task, attempt if isinstance(attempt, int) else 0, PurePosixPath(path),
                              notes))
            if not download.placed:
                raise FileNotFoundError(f"the {'checkpoint' if checkpoint else 'folder'} of {self.id} has no '{path}'")
            for note in dict.fromkeys(notes):
                warnings.warn(note, stacklevel=2)
        return [x for x in download.placed.values() if x]

    def read(self, path: AnyPath) -> bytes:
        """Waits as `result` does, and returns one output file."""
        notes: list[str] = []
        found = list(find_outputs(self._gateways, self._success(None)["id"], PurePosixPath(path), notes))
        self._check_outputs(path, bool(found), notes)
        if len(found) > 1:
            raise ValueError(f"'{path}' is more than one output; use get()")
        sink = io.BytesIO()
        copy_output(self._gateways, found[0], sink)
        return sink.getvalue()

    def _changed(self, argv: Iterable[Word] | None, options: Mapping[str, object]) -> Json:
        """Returns the fields to change, and sends their inputs. The task's own excludes apply to these."""
        spec = changed_fields(argv, options)
        command = spec.get("exec", {})
        if "inputs" in command.get("files", {}) or "runsIn" in command:
            info = self.info()
            old = info.get("spec", {}).get("exec", {}).get("files", {})
            files = {x: old[x] for x in ("excludes", "gitignore") if old.get(x)} | command.get("files", {})
            store_inputs(self._gateways, {"product": info.get("product"), "exec": command | {"files": files}})
            command.get("files", {}).pop("excludeFrom", None)
        return spec

    def _check_outputs(self, path: AnyPath, is_found: bool, notes: list[str]) -> None:
        """Raises FileNotFoundError if no output has matched `path`, and otherwise gives the *notes* as warnings."""
        if not is_found:
            missing = f"{self.id} has no " + ("outputs" if path == "." else f"output '{path}'")
            raise FileNotFoundError("; ".join([missing, *notes[-1:]]))
        for note in list(dict.fromkeys(notes))[:10]:
            warnings.warn(note, stacklevel=3)

    @staticmethod
    def _next_attempt(info: Json, after: int) -> int:
        """Returns the number of the first attempt after *after*. Numbers may be skipped."""
        numbers: list[int] = [x["number"] for x in info.get("attempts", [])] + [info["attempt"]]
        return min(x for x in numbers if x > after)

    def _success(self, timeout: Time | None) -> Json:
        """Waits for the task, and returns its info. Raises TaskFailed unless it succeeded."""
        info = culprit = self.wait(timeout)
        if "owner" in info and "product" not in info:  # A member gets only an outline.
            raise Error(f"task {self.id} is in another product; a member can read only the work of their products")
        if info["state"] == "SUCCEEDED":
            return info
        if info.get("causeId", info["id"]) != info["id"]:
            with contextlib.suppress(Error):  # The cause is known without it.
                culprit = Task(self._gateways, info["causeId"]).info()
        raise TaskFailed(info, culprit)


class Job(Task):
    """What `Client.map` returns."""

    def result(self, timeout: Time | None = None) -> list[Any]:
        """Returns a result for each item, in their order; a TaskFailed for one that `max_failed` allowed to fail."""
        return super().result(timeout) or []
