# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Connection settings: those that `coppice join` or `coppice node` has saved, and those in a task's environment."""

from __future__ import annotations

import dataclasses
import json
import os
import pathlib
from collections.abc import Collection

from ._errors import Error
from ._text import read_user_text


@dataclasses.dataclass(frozen=True)
class Profile:
    """The user's saved connection settings and default product."""

    urls: tuple[str, ...] = ()
    token: str = ""
    product: str = ""
    credential: str | None = None  # It also has the certificates of the cluster's CA.


def read_profile() -> Profile:
    settings = os.environ.get("XDG_CONFIG_HOME") or os.path.expanduser("~/.config")
    state = os.environ.get("XDG_STATE_HOME", "")
    folders = settings, state if os.path.isabs(state) else os.path.expanduser("~/.local/state")
    joined, own = (os.path.join(x, "coppice", "credential.pem") for x in folders)
    credential = os.environ.get("COPPICE_CREDENTIAL") or (joined if os.path.exists(joined) else own)
    file = f"{credential}.json"
    if not os.path.exists(credential) or not os.path.exists(file):
        return Profile()
    try:
        saved = dict(json.loads(read_user_text(pathlib.Path(file).read_bytes(), "it").decode()))
        return Profile(tuple(saved.get("urls", ())), saved.get("token", ""), saved.get("product", ""), credential)
    except (OSError, ValueError, TypeError) as why:
        raise Error(f"cannot read '{file}': {why}") from None


def task_profile() -> Profile:
    """Returns the gateways and the token with which this attempt acts as the owner of its task."""
    urls = tuple(filter(None, os.environ.get("COPPICE_TASK_URL", "").split(",")))
    return Profile(urls, os.environ.get("COPPICE_TASK_TOKEN", ""), "", os.environ.get("COPPICE_TASK_CA") or None)


def profile_for(urls: Collection[str]) -> Profile:
    """Returns the profile that has all these gateways. No other server may see its token."""
    return next((x for x in (read_profile(), task_profile()) if set(urls) <= set(x.urls)), Profile())
