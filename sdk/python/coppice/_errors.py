# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The exceptions of the package. Each can be pickled, so it survives a pool of processes."""

import base64

from ._values import Json


class Error(Exception):
    """The base of all errors of this package."""


class Unavailable(Error):
    """No gateway has served the request in time. It may have taken effect."""


class Refused(Error):
    """The cluster has refused the request. `code` is that of the HTTP API, such as "not_found"."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


class TaskFailed(Error):
    """A task has failed, timed out, or was cancelled or skipped."""

    def __init__(self, info: Json, culprit: Json) -> None:
        """*culprit* is the piece or job that has failed first, or the task itself."""
        super().__init__(info, culprit)
        error = culprit.get("error", {})
        attempt = culprit.get("attempts", [{}])[-1]
        self.id: str = info["id"]
        self.state: str = info["state"]
        self.cause: str = info.get("cause", "")
        self.code: str = error.get("code", "")
        self.exit_status: int = culprit.get("exitStatus", 0)
        #: The end of a command's output, or the traceback of a function.
        self.output: str = (base64.b64decode(attempt.get("output", {}).get("data", "")).decode(errors="replace")
                            or error.get("message", "").partition("\n\n")[2])

    def __repr__(self) -> str:
        return f"TaskFailed({str(self)!r})"

    def __str__(self) -> str:
        how = {"FAILED": "failed", "TIMED_OUT": "timed out"}.get(self.state, f"was {self.state.lower()}")
        return f"{self.id} {how}: {self.cause}" if self.cause else f"{self.id} {how}"


class Stopped(BaseException):
    """Raised in a Worker's function to stop it. Like KeyboardInterrupt, `except Exception` does not catch it."""
