# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Sends requests to the HTTP API, with retries and failover between gateways."""

from __future__ import annotations

import contextlib
import functools
import getpass
import hashlib
import http.client
import io
import json
import os
import random
import re
import ssl
import time
import traceback
import types
import urllib.parse
import weakref
from collections.abc import Callable, Iterator, Sequence
from multiprocessing.reduction import ForkingPickler
from typing import IO, Any

from ._addresses import AddressKeeper
from ._errors import Error, Refused, Unavailable
from ._peer import reason_to_distrust
from ._profile import profile_for, task_profile
from ._values import AnyPath, Json, to_json

#: The package also runs without being installed, so it cannot look up its version.
USER_AGENT = "coppice-python/0.15"
JSON_TYPE = "application/json"
CONNECT_SECONDS = 3.0
#: The timeout of one request to one gateway.
ANSWER_SECONDS = 20.0
#: The default seconds to keep retrying, until a gateway has answered for the first time.
FIRST_PATIENCE = 4.0
#: The default seconds to keep retrying after that first answer.
USUAL_PATIENCE = 60.0
#: The same while waiting for a task: enough for a machine to reboot.
WAIT_PATIENCE = 900.0
TRANSIENT_STATUSES = {408, 429, 502, 503, 504}
#: A proxy that finds a request too large will do so again.
TOO_LARGE_STATUSES = {413, 414, 431}

# The tokens of the Gateways pickled by this process and its parents, by a hash that does not reveal the token.
TOKENS: dict[str, str] = {}

#: The idle connections, by process id and gateway URL.
Idle = dict[tuple[int, str], list[http.client.HTTPConnection]]


class Untrusted(Unavailable):
    """A gateway's certificate or account is not trusted. Retrying does not help, but another gateway may work."""


def target(*parts: str, **query: object) -> str:
    """Returns the path and query of a request. Parameters that are None are left out."""
    given = {key: str(x).lower() if isinstance(x, bool) else x for key, x in query.items() if x is not None}
    path = "/v1/" + "/".join(urllib.parse.quote(x, safe="") for x in parts)
    return f"{path}?{urllib.parse.urlencode(given, True, quote_via=urllib.parse.quote)}" if given else path


def read_urls(given: str | Sequence[str]) -> list[str]:
    urls = [x.rstrip("/") for x in (given.replace(",", " ").split() if isinstance(given, str) else given)]
    for url in urls or [""]:
        if not re.fullmatch(r"https?://[^/@?#\s]+(/[^?#\s]*)?", url):
            raise ValueError(f"{url!r} is not the URL of a gateway, such as 'https://10.0.0.1:7480'")
    return urls


def read_trust(ca: AnyPath | None, credential: str | None) -> ssl.SSLContext:
    """Returns a TLS context that trusts `ca`, or else the system's CAs and those in the credential file."""
    try:
        trust = ssl.create_default_context(cafile=ca)
        if credential and not ca:
            trust.load_verify_locations(credential)
        return trust
    except OSError as why:
        raise Error(f"cannot read certificates from '{ca or credential}': {why.strerror}") from None


def unverified_login() -> str:
    """Returns the local user name, which owns the submitted tasks if there is no token."""
    try:
        return urllib.parse.quote(getpass.getuser(), safe="@$")
    except (OSError, KeyError, ImportError, ValueError):  # A container may have no name for its user.
        return ""


def problem_of(answer: http.client.HTTPResponse, has_reached_gateway: bool) -> Error:
    """Converts an error response to an exception.

    Once a gateway has been reached, a response that is not from a gateway means an outage.
    """
    try:
        problem = json.loads(answer.read())
        detail, code = problem["detail"], problem["code"]
    except (ValueError, KeyError, TypeError):  # From a proxy.
        detail, code = f"HTTP {answer.status} {answer.reason}", ""
        if has_reached_gateway and answer.status not in TOO_LARGE_STATUSES:
            return Unavailable(detail)
    if answer.status == 401:
        detail += "; Client takes it from token= or COPPICE_TOKEN, or after 'coppice join' from 'coppice login'"
    return Unavailable(detail) if answer.status in TRANSIENT_STATUSES else Refused(detail, code)


def close_all(idle: Idle) -> None:
    for connections in idle.values():
        Gateways.drop_idle(connections)


class Gateways:
    """Connections to a cluster's gateways. Threads and forks may share it. Each request must be safe to repeat."""

    def __init__(self, url: str | Sequence[str], token: str, ca: AnyPath | None, patience: float | None,
                 credential: str | None = None, is_named: bool = False) -> None:
        if not re.fullmatch(r"[!-~]*", token):
            raise ValueError("the token has a blank or a character that no token has")
        self.urls, self.token, self.ca, self.patience = read_urls(url), token, ca, patience
        self.credential, self.login = credential, unverified_login()
        self.tls = read_trust(ca, credential) if any(x.startswith("https") for x in self.urls) else None
        #: Whether a user without a credential has named the gateways, which may then belong to any account.
        self.is_named = is_named
        self.current = 0
        #: Set if the gateways are those of the user's profile.
        self.keeper: AddressKeeper | None = None
        self.was_answered = self.has_reached_gateway = False
        self.idle: Idle = {}
        weakref.finalize(self, close_all, self.idle)

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles without the token: whoever can read a task can read the pickles in it."""
        key = hashlib.sha256(f"pickled {self.token}".encode()).hexdigest()
        TOKENS[key] = self.token
        return restore, (self.urls, key, self.ca, self.patience, self.credential, self.is_named)

    def ask(self, path: str, body: object = None, *, key: str = "", within: float | None = None,
            needs: str = "", body_type: str = JSON_TYPE) -> Json:
        """Sends a GET, or a POST if there is a *body*, and returns the JSON response.

        *within* limits the total time in seconds. A response without the field *needs* is not from a gateway.
        """
        def read() -> None:
            with contextlib.suppress(ValueError):
                if isinstance(answer := json.loads(sink.getvalue()), dict) and (not needs or needs in answer):
                    self.has_reached_gateway = True
                    return out.update(answer)
            if self.has_reached_gateway:
                raise Unavailable("the answer is not from a gateway of Coppice")
            raise Error(f"{self.urls[self.current]} is not a gateway of Coppice: its answer is not JSON")

        sink = io.BytesIO()
        out: Json = {}
        self.fetch(path, sink, body if body is None or isinstance(body, bytes) else to_json(body).encode(), key, within,
                   read, body_type)
        return out

    def fetch(self, path: str, sink: IO[bytes], body: bytes | None = None, key: str = "", within: float | None = None,
              check: Callable[[], None] = lambda: None, body_type: str = JSON_TYPE) -> None:
        """Writes the whole body of one response to *sink*. Retries if *check* raises Unavailable."""
        headers = {"Content-Type": body and body_type, "Idempotency-Key": key.encode(), **self.identity(),
                   "Coppice-Known-Addresses": self.keeper and self.keeper.known()}
        send = functools.partial(self.exchange, path, body, {name: x for name, x in headers.items() if x}, sink)
        began, pause = time.monotonic(), 0.01
        errors: dict[str, Unavailable] = {}
        while True:
            turn = self.current
            left = ANSWER_SECONDS if within is None else began + within - time.monotonic()
            try:
                send(self.urls[turn], min(max(left, 0.1), ANSWER_SECONDS))
                return check()
            except Unavailable as why:
                if not errors and within is None:
                    began = time.monotonic()  # A download may have taken long.
                errors[self.urls[turn]] = why
            self.current = (turn + 1) % len(self.urls)
            if all(isinstance(errors.get(x), Untrusted) for x in self.urls):
                raise Error(errors[self.urls[turn]].args[0])
            if self.gives_up(time.monotonic() - began, within, len(errors)):
                is_local = not self.was_answered and all("//127.0.0.1:" in x for x in self.urls)
                advice = "'coppice node' starts a node on this machine, and COPPICE_URL names another gateway"
                raise Unavailable("; ".join([*(f"{url}: {why}" for url, why in errors.items()), *[advice] * is_local]))
            time.sleep(random.uniform(pause / 2, pause))
            pause = min(2 * pause, 1)

    def identity(self) -> dict[str, str]:
        """Returns the headers that tell who asks."""
        headers = {"Authorization": self.token and f"Bearer {self.token}", "Coppice-User": self.login,
                   "User-Agent": USER_AGENT}
        return {name: x for name, x in headers.items() if x}

    def gives_up(self, spent: float, within: float | None, tried: int) -> bool:
        """Returns whether to stop retrying after `spent` seconds and `tried` tries."""
        if within is not None and spent >= within:
            return True
        default = USUAL_PATIENCE if self.was_answered else FIRST_PATIENCE
        return tried >= len(set(self.urls)) and spent >= (default if self.patience is None else self.patience)

    def outlasts(self, outage: float) -> bool:
        """Returns whether a wait for a task goes on after an outage of so many seconds."""
        return self.patience is None and self.was_answered and outage < WAIT_PATIENCE

    def connect(self, url: urllib.parse.SplitResult, timeout: float,
                is_first: bool = True) -> http.client.HTTPConnection:
        connection = (http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self.tls)
                      if url.scheme == "https" else http.client.HTTPConnection(url.netloc, timeout=timeout))
        try:
            connection.connect()
        except ssl.SSLCertVerificationError as why:
            if is_first:  # The CA may have been replaced since the file was read.
                self.tls = read_trust(self.ca, self.credential)
                return self.connect(url, timeout, False)
            raise Untrusted(f"the certificate of {url.netloc} is not trusted: {why.verify_message}; set COPPICE_CA to "
                            "a file with the output of 'coppice tls ca'") from None
        with contextlib.ExitStack() as on_error:
            on_error.callback(connection.close)
            if url.scheme == "http" and not self.is_named and (reason := reason_to_distrust(connection.sock)):
                raise Untrusted(f"nothing was sent to {url.netloc}, because {reason}; if it is the right gateway, name "
                                "it in url= or COPPICE_URL, with a token from its admin ('coppice token create NAME "
                                "--role operator')")
            on_error.pop_all()
        return connection

    def exchange(self, path: str, body: bytes | None, headers: Json, sink: IO[bytes], url: str, timeout: float) -> None:
        """Sends one request to the gateway at `url`, and writes the response body to `sink`."""
        sink.seek(0)
        sink.truncate()
        with self.response(path, body, headers, url, timeout) as answer:
            copy_body(answer, sink)

    def stream(self, path: str) -> contextlib.AbstractContextManager[http.client.HTTPResponse]:
        """Sends a GET to the current gateway, without retries. The block must read the whole body, or raise."""
        return self.response(path, None, self.identity(), self.urls[self.current], ANSWER_SECONDS)

    @contextlib.contextmanager
    def response(self, path: str, body: bytes | None, headers: Json, url: str,
                 timeout: float) -> Iterator[http.client.HTTPResponse]:
        """Yields the successful response to one request, and then keeps the connection for the next."""
        idle, parts = self.idle.setdefault((os.getpid(), url), []), urllib.parse.urlsplit(url)
        with contextlib.ExitStack() as on_error:
            with network():
                try:
                    connection = idle.pop()
                    on_error.callback(self.drop_idle, idle)
                except IndexError:
                    connection = self.connect(parts, min(timeout, CONNECT_SECONDS))
                on_error.callback(connection.close)
                connection.sock.settimeout(timeout)
                with contextlib.suppress(ConnectionError):  # The answer may say why, as for a body that is too large.
                    connection.request("GET" if body is None else "POST", parts.path + path, body, headers)
                answer = on_error.enter_context(connection.getresponse())
                self.was_answered = True
                if answer.status >= 300:
                    raise problem_of(answer, self.has_reached_gateway)
            yield answer
            if self.keeper and parts.scheme == "https" and (update := answer.getheader("Coppice-Addresses")):
                # Other threads have indexes into the list, so it only grows.
                self.urls += [x for x in self.keeper.learn(update) if x not in self.urls]
            if connection.sock:
                on_error.pop_all()
                idle.append(connection)

    @staticmethod
    def drop_idle(idle: list[http.client.HTTPConnection]) -> None:
        """If one connection is stale, the older ones are, too."""
        with contextlib.suppress(IndexError):
            while True:
                idle.pop().close()


def is_from_signal(why: BaseException) -> bool:
    """Returns whether a signal handler raised *why*. A handler is recognised by its frame argument."""
    def values(frame: types.FrameType) -> list[object]:
        return [y for x in frame.f_locals.values() for y in (x if type(x) is tuple else [x])]
    frames = [frame for frame, _ in traceback.walk_tb(why.__traceback__)]
    return any(x is outer for outer, inner in zip(frames, frames[1:]) for x in values(inner))


@contextlib.contextmanager
def network() -> Iterator[None]:
    """Converts I/O errors in the block to Unavailable, so they are retried, unlike errors of the local disk."""
    try:
        yield
    except (OSError, http.client.HTTPException) as why:
        if is_from_signal(why):
            raise
        text = (why.strerror or str(why)) if isinstance(why, OSError) else "the answer is cut off, or is not HTTP"
        raise Unavailable(text) from None


def copy_body(answer: http.client.HTTPResponse, sink: IO[bytes]) -> None:
    while True:
        with network():
            part = answer.read(256 << 10)
        if not part:
            break
        sink.write(part)
    if answer.length:
        raise Unavailable("the answer was cut off")


def restore(urls: list[str], key: str, ca: AnyPath | None, patience: float | None, credential: str | None,
            is_named: bool = False) -> Gateways:
    """Unpickles a Gateways. In another process, it uses the token that a new Client would have there."""
    if key in TOKENS:
        return Gateways(urls, TOKENS[key], ca, patience, credential, is_named)
    if set(urls) & set(task_profile().urls):
        urls = list(task_profile().urls)
    saved = profile_for(urls)
    is_for_token = set(urls) <= set(os.environ.get("COPPICE_URL", "").replace(",", " ").split() or urls)
    token = (os.environ.get("COPPICE_TOKEN", "") if is_for_token else "") or saved.token
    return Gateways(urls, token, None if saved.credential else ca, patience, saved.credential or credential,
                    is_named and not saved.credential)


# ForkingPickler may include the token: it writes only to pipes between the processes of one program.
ForkingPickler.register(Gateways, lambda x: (Gateways, (x.urls, x.token, x.ca, x.patience, x.credential, x.is_named)))
