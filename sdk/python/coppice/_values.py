# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Turns Python values into the texts and numbers of the API, and back."""

import enum
import json
import numbers
import os
import re
from datetime import timedelta
from decimal import Decimal
from typing import Any, Union

Json = dict[str, Any]
Time = Union[str, float, timedelta]
Size = Union[str, int]
AnyPath = Union[str, "os.PathLike[str]"]
#: A value that can be an argument of a command.
Word = Union[AnyPath, float]

# Prefix of the text of a task whose argument and result are JSON. Any other text is passed as a string.
JSON_MARK = "json:"
#: The maximum size of a task's result, in bytes.
MAX_RESULT = 16 << 10
UNIT_SECONDS = {"d": 86400, "h": 3600, "m": 60, "s": 1, "ms": 0.001}
NUMBER = r"(\d+(?:\.\d*)?|\.\d+) ?"
TIME_PART = NUMBER + "(ms|[dhms]) ?"


def seconds(x: Time) -> float:
    if not isinstance(x, str):
        return x.total_seconds() if isinstance(x, timedelta) else float(x)
    if not re.fullmatch(f"({TIME_PART})+", x):
        raise ValueError(f"{x!r} is not a time such as '90s' or '1h30m'")
    return sum(float(number) * UNIT_SECONDS[unit] for number, unit in re.findall(TIME_PART, x))


def duration(x: Time) -> str:
    exact = seconds(x)
    return f"{max(exact, 0.001) if exact > 0 else exact:.3f}s"  # Zero would mean no limit.


def size(x: Size) -> int:
    if not isinstance(x, str):
        return int(x)
    found = re.fullmatch(NUMBER + "([KMGT])I?B?", x.upper())
    if not found:
        raise ValueError(f"{x!r} is not a size such as '512M' or '1.5G'")
    return int(Decimal(found[1]) * (1024 << 10 * "KMGT".index(found[2])))


def word(x: Word) -> str:
    """Returns an argument of a command. None, lists and bytes are mistakes that str() would hide."""
    text = os.fspath(x) if isinstance(x, os.PathLike) else x
    if isinstance(text, enum.Enum) and isinstance(text, (str, numbers.Real)):
        text = getattr(text, "value")  # str() would give its name.
    if not isinstance(text, (str, numbers.Real)):
        raise TypeError(f"{x!r} is not a string, path or number")
    return str(text)


def plain(x: Any) -> object:
    """Turns numbers and arrays of numpy, torch and the like into Python's."""
    if not hasattr(x, "tolist"):
        raise TypeError(f"Object of type {type(x).__name__} is not JSON serializable; coppice.Executor takes any value")
    return x.tolist()


def to_json(x: object, allow_nan: bool = False) -> str:
    return json.dumps(x, ensure_ascii=False, allow_nan=allow_nan, separators=(",", ":"), default=plain)


def to_exact_json(x: object, is_state: bool = False) -> str:
    """Refuses keys that JSON would turn into strings, and a state that would fail only once it is restored."""
    text, pending = to_json(x, True), [x]
    while pending:
        part = pending.pop()
        if isinstance(part, dict):
            if not all(isinstance(key, str) for key in part):
                raise TypeError("the keys of a dict must be strings, or JSON would change them")
            if is_state and hasattr(part, "__missing__"):
                raise TypeError(f"a {type(part).__name__} would come back as a plain dict; save dict(...) of it")
            pending += part.values()
        elif is_state and getattr(part, "ndim", 0) > 0:
            raise TypeError("an array would come back as a list; save its bytes, or tolist() of it")
        elif isinstance(part, (list, tuple)):
            pending += part
    return text


def to_text(x: object) -> str:
    """Returns a value as commands and flows get it."""
    return word(x) if isinstance(x, (str, os.PathLike)) else to_exact_json(x)


def uses_json_values(spec: Json) -> bool:
    return str(spec.get("text", "")).startswith(JSON_MARK)


def checked_result(text: str) -> str:
    """Returns the text, or raises ValueError if it is too large for a result."""
    if len(text.encode()) > MAX_RESULT:
        raise ValueError(f"the result has {len(text.encode())} bytes, and may have 16 KiB; write it to a file, or use "
                         "coppice.Executor")
    return text


def shorten(text: str, max_bytes: int) -> str:
    return text.encode(errors="replace")[:max_bytes].decode(errors="ignore")


def one_line(text: str) -> str:
    return shorten(" ".join(text.split()), 1024)
