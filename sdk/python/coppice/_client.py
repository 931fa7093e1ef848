# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Starts work on a cluster, and lists it."""

from __future__ import annotations

import base64
import copy
import json
import os
import re
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from ._addresses import AddressKeeper
from ._errors import Refused, Unavailable
from ._gateways import Gateways, read_urls, target
from ._options import CommandOptions, TaskOptions, command_spec, kind_spec, words
from ._profile import profile_for, read_profile, task_profile
from ._task import Job, Task, list_tasks
from ._upload import store_inputs
from ._values import JSON_MARK, AnyPath, Json, Time, Word, seconds, to_exact_json, to_text

if TYPE_CHECKING:
    from typing_extensions import Unpack


def columns_in(spec: Json) -> list[str]:
    """Returns the columns that the placeholders of a command name."""
    texts = json.dumps({key: x for key, x in spec.get("exec", {}).items() if key not in ("script", "stdin")},
                       ensure_ascii=False)
    names = sorted({x.strip() for x in re.findall(r"\{\{\s*item\.([^{}]*)\}\}", texts.replace("{{{{", ""))})
    for name in names:
        if re.search(r"[^-.\w\x80-\U0010ffff]", name):
            raise ValueError(f"write the column {name!r} with underscores between its words, as in item.sample_id")
    return names


class Client:
    """A client for a cluster's HTTP API. Threads and processes may share it.

    *url* is one gateway or several. *url*, *token* and *ca* default to $COPPICE_URL, $COPPICE_TOKEN and $COPPICE_CA,
    then to what `coppice join` has saved, then inside a task to its owner's access, then to this machine. A failed
    request is retried for *patience*: by default a minute, or 4 s until a gateway has answered. A wait for a
    task then goes on for 15 minutes, unless you set *patience*.
    """

    def __init__(self, url: str | Sequence[str] | None = None, *, token: str | None = None, ca: AnyPath | None = None,
                 patience: Time | None = None) -> None:
        is_chosen = url is not None or bool(os.environ.get("COPPICE_URL"))
        if url is None:
            # If the user gives a token, do not send it to the task's gateways, which they did not choose.
            own = () if token or os.environ.get("COPPICE_TOKEN") else task_profile().urls
            url = os.environ.get("COPPICE_URL") or read_profile().urls or own or "http://127.0.0.1:7480"
        saved = profile_for(read_urls(url))
        if token is None:
            token = os.environ.get("COPPICE_TOKEN") or saved.token
        self._product = saved.product
        self._gateways = Gateways(url, token.strip(), ca or os.environ.get("COPPICE_CA") or None,
                                  None if patience is None else seconds(patience), saved.credential,
                                  is_named=is_chosen and not saved.credential)
        if saved.credential and saved != task_profile():
            self._gateways.keeper = AddressKeeper(saved.credential, adds_gateways=not is_chosen)

    def run(self, argv: Iterable[Word], **options: Unpack[CommandOptions]) -> Task:
        """Submits a command and uploads its input files. Returns once the cluster has stored the task."""
        return self.submit(command_spec(argv, options))

    def call(self, kind: str, argument: object = None, **options: Unpack[TaskOptions]) -> Task:
        """Starts a function of a Worker. *argument* is anything that JSON can hold."""
        return self.submit(kind_spec(kind, options) | {"text": JSON_MARK + to_exact_json(argument)})

    def table(self, path: AnyPath, *columns: str, table_comments: bool | None = None) -> list[dict[str, str]]:
        """Returns the rows of a CSV file, as `coppice run --table` reads them. It must have these *columns*.

        *table_comments* says whether lines that begin with # are comments; by default, an unclear one is refused.
        """
        body: Json = {"data": base64.b64encode(Path(path).read_bytes()).decode(), "columns": columns}
        if table_comments is not None:
            body["tableComments"] = table_comments
        try:
            return [json.loads(x) for x in self._gateways.ask(target("tables"), body, needs="rows")["rows"]]
        except Refused as why:
            raise Refused(f"{os.fspath(path)}: {why}", why.code) from None

    def map(self, what: str | Iterable[Word], items: Iterable[object] | None = None, *, table: AnyPath | None = None,
            table_comments: bool | None = None, max_failed: int | str = "", keep_going: bool = False,
            **options: Unpack[CommandOptions]) -> Job:
        """Starts a piece for each item, or for each row of the CSV file *table*.

        *what* is a command with {{item}} or {{item.COLUMN}}, or the name of a Worker's function.
        """
        if (items is None) == (table is None):
            raise TypeError("give either items or a table")
        if callable(what):
            raise TypeError("to send a function, use coppice.Executor().map(function, items)")
        if isinstance(items, (str, bytes)):
            raise TypeError("the items are one string; put it into a list")
        spec = kind_spec(what, options) | {"text": JSON_MARK} if isinstance(what, str) else command_spec(what, options)
        if table is not None:
            items = self.table(table, *columns_in(spec), table_comments=table_comments)
        texts = [to_exact_json(x) if isinstance(what, str) else to_text(x) for x in ([] if items is None else items)]
        spec["split"] = {"items": texts, "maxFailed": str(max_failed)} | ({"keepGoing": True} if keep_going else {})
        if not texts:  # A distributed job needs a piece.
            kept = "product", "name", "idempotencyKey", "after", "afterAny", "afterFailure", "paused"
            spec = {"kind": "noop"} | {x: spec[x] for x in kept if x in spec}
        return Job(self._gateways, self.submit(spec).id)

    def submit(self, spec: Json) -> Task:
        """Submits a task spec in the format of the HTTP API. Uploads the inputs that have no tree id yet."""
        spec = copy.deepcopy(spec)
        if self._product and not spec.get("product"):
            spec["product"] = self._product
        store_inputs(self._gateways, spec)
        return self.task(self._once(target("tasks"), spec, spec.pop("idempotencyKey", None))["id"])

    def start(self, flow: str, parameters: Mapping[str, object] | None = None, *, key: str | None = None,
              fresh: bool = False) -> Task:
        """Starts a run of the flow PRODUCT/NAME. With *fresh*, its jobs reuse no earlier work."""
        if flow.count("/") != 1:
            raise ValueError(f"{flow!r} is not the name of a flow, PRODUCT/NAME")
        body: Json = {"parameters": {name: to_text(x) for name, x in (parameters or {}).items()}}
        if fresh:
            body["fresh"] = True
        return self.task(self._once(target("flows", *flow.split("/"), "runs"), body, key)["id"])

    def emit(self, event: str, data: Mapping[str, object] | None = None, *, key: str | None = None) -> bool:
        """Sends an event, and returns whether a trigger waits for it."""
        return "awaited" in self._once(target("events", event), dict(data or {}), key)

    def task(self, id: str | int) -> Task:
        """Returns the handle for an id, a name, a Slurm id, or a path such as RUN/JOB/PIECE.

        A name is resolved at once, so the handle stays with its task when another one gets that name.
        """
        task = Task(self._gateways, str(id))
        return task if re.match(r"\d*\.\d", task.id) else Task(self._gateways, task.info()["id"])

    def tasks(self, *, state: str | Iterable[str] = (), product: str | None = None, kind: str | None = None,
              flow: str | None = None, of: str | None = None, node: str | None = None, text: str | None = None,
              since: Time | None = None, failed: bool = False, newest: bool = False,
              owner: str | None = None, name: str | None = None) -> Iterator[Json]:
        """Yields all tasks that match, as `coppice tasks --json` prints them."""
        age = None if since is None else f"{round(1000 * seconds(since))}ms"
        return list_tasks(self._gateways, state=words(state), product=product, kind=kind, flow=flow, of=of, node=node,
                          text=text, since=age, failed=failed, newest=newest, owner=owner, name=name)

    def events(self, *, kind: str | Iterable[str] = (), node: str | None = None, after: int = 0) -> Iterator[Json]:
        """Yields the events of the cluster whose number is above *after*, the newest first."""
        query: Json = {"kind": words(kind), "node": node, "after": after, "limit": 1000}
        while page := self._gateways.ask(target("events", **query)).get("events"):
            yield from reversed(page)
            query["before"] = page[0]["number"]

    def _once(self, path: str, body: Json, key: str | None) -> Json:
        """Posts a request with an idempotency key, so that it takes effect only once."""
        key = key or uuid.uuid4().hex
        if key != key.strip() or not key.isprintable():
            raise ValueError(f"the key {key!r} has a control character, or a blank at one end")
        try:
            return self._gateways.ask(path, body, key=key)
        except Unavailable as why:
            raise Unavailable(f"{why}; it is safe to repeat the call with key={key!r}") from None
