# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Reads the output of a task while it is written."""

from __future__ import annotations

import codecs
import contextlib
import time
import urllib.parse
import zlib
from collections.abc import Iterator

from ._errors import Unavailable
from ._gateways import CONNECT_SECONDS, Gateways, network, problem_of

#: With gzip, a gateway sends an empty block after 30 s without output.
MAX_SILENCE = 90.0
NOTE_PREFIX = "[coppice: "


def stream_text(gateways: Gateways, path: str) -> Iterator[str]:
    """Yields the body of one response as it arrives. Raises Unavailable if it is cut off."""
    url = urllib.parse.urlsplit(gateways.urls[gateways.current])
    with network():
        connection = gateways.connect(url, CONNECT_SECONDS)
    with contextlib.closing(connection):
        with network():
            connection.sock.settimeout(MAX_SILENCE)
            connection.request("GET", url.path + path, headers={"Accept-Encoding": "gzip", **gateways.identity()})
            answer = connection.getresponse()
            if answer.status >= 300:
                raise problem_of(answer, gateways.has_reached_gateway)
        unzip = zlib.decompressobj(16 + zlib.MAX_WBITS) if answer.getheader("Content-Encoding") == "gzip" else None
        decoder = codecs.getincrementaldecoder("utf-8")("replace")
        while True:
            with network():
                part = answer.read1(1 << 16)
            yield decoder.decode(unzip.decompress(part) if unzip else part, final=not part)
            if not part:
                return


def stream_lines(gateways: Gateways, path: str) -> Iterator[str]:
    """Yields the lines of one response, with their line ends."""
    begun: list[str] = []
    for text in stream_text(gateways, path):
        *ended, rest = text.split("\n")
        for line in ended:
            yield "".join([*begun, line, "\n"])
            begun = []
        begun.append(rest)
    if any(begun):
        yield "".join(begun)


def follow_lines(gateways: Gateways, path: str) -> Iterator[str]:
    """Yields each line once, also if the response has to be requested again."""
    sent, notes, heard_at = 0, set(), time.monotonic()
    while True:
        count, began = 0, time.monotonic()
        try:
            for line in stream_lines(gateways, path):
                # Notes about failures differ between the responses, so they do not count.
                is_note = line.startswith(NOTE_PREFIX)
                count += not is_note
                if (count, line) not in notes if is_note else count > sent:
                    notes |= {(count, line)} if is_note else set()
                    sent = max(sent, count)
                    yield line
                    heard_at = time.monotonic()
            return
        except Unavailable:
            if time.monotonic() - began > MAX_SILENCE:  # The response was alive until recently.
                heard_at = time.monotonic()
            outage = time.monotonic() - heard_at
            if gateways.gives_up(outage, None, len(gateways.urls)) and not gateways.outlasts(outage):
                raise
        gateways.current = (gateways.current + 1) % len(gateways.urls)
        time.sleep(0.5)
