# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Pickles the results of calls, on a worker."""

from __future__ import annotations

import io

import cloudpickle  # type: ignore[import]

from . import unpacking

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class ResultPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Returns the caller's classes as they came. What this process has stored in them stays here."""

    def reducer_override(self, x: Any) -> Any:
        reduced = super().reducer_override(x)
        if id(x) not in unpacking.sent_attributes or reduced is NotImplemented or len(reduced) != 6:
            return reduced
        create, arguments, (_, more), _, _, restore = reduced
        state = unpacking.sent_attributes[id(x)], more
        return create, arguments, (restore, state), None, None, unpacking.complete_class


def dump_result(value: object) -> bytes:
    ResultPickler(out := io.BytesIO()).dump(value)
    return out.getvalue()
