# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Converts a user's file to UTF-8, as the command line does."""

import codecs


def read_user_text(data: bytes, name: str) -> bytes:
    """Returns *data* in UTF-8 without a byte order mark. Such a mark declares UTF-16; everything else is UTF-8.

    Raises a ValueError that begins with *name* for UTF-16 that is damaged or has no mark. Invalid UTF-8 is left to the
    caller, which knows which lines matter.
    """
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        try:
            return data.decode("utf-16").encode()
        except UnicodeDecodeError:
            raise ValueError(f"{name} has the byte order mark of UTF-16, but is not valid UTF-16; "
                             "save it as UTF-8") from None
    if len(data) >= 2 and data[:2].count(0) == 1:
        raise ValueError(f"{name} has a NUL byte, as in UTF-16 without a byte order mark; save it as UTF-8")
    return data.removeprefix(codecs.BOM_UTF8)
