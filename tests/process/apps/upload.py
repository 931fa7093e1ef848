# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A large upload to Express, and the memory that it costs the nodes on its way."""

import contextlib
import hashlib
import http.client
import os
import re

import servers
from app_cluster import PATIENCE, process_of, require

MIB = 1024 * 1024
SIZE = 2048 * MIB
MAX_MEMORY_GROWTH = 64_000_000


def peak_of(process):
    return 1024 * int(re.search(r"VmHWM:\s*(\d+) kB", (process / "status").read_text())[1])


def reset_peak(process):
    """Lowers the peak of resident memory to the present value, and returns that."""
    (process / "clear_refs").write_text("5")
    return peak_of(process)


def parts(checksum):
    """Yields the body of the upload in parts of 1 MiB, and adds each to `checksum`."""
    noise = os.urandom(MIB - 8)
    for number in range(SIZE // MIB):
        part = number.to_bytes(8, "big") + noise
        checksum.update(part)
        yield part


def try_upload(cluster, args):
    cluster.apply("chat", servers.chat(cluster.folder / "chat", args.modules))
    processes = [process_of(node) for node in (cluster.gateway, *cluster.workers)]
    for form, headers in ("with Content-Length", {"Content-Length": SIZE}), ("in chunks", {}):
        before = [reset_peak(x) for x in processes]
        checksum = hashlib.sha1()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.public, timeout=PATIENCE)) as link:
            link.request("POST", "/s/chat/upload", parts(checksum), headers)
            answer = link.getresponse()
            text = answer.read().decode()
        require(text == checksum.hexdigest(), f"the upload did not arrive as it was sent: {answer.status} {text[:200]}")
        gateway, *workers = (peak_of(x) - start for x, start in zip(processes, before))
        print(f"  {SIZE // MIB} MiB {form} arrived intact; peak memory rose by {gateway / 1e6:.1f} MB in the gateway,"
              f" {max(workers) / 1e6:.1f} MB in the worker")
        require(max(gateway, *workers) < MAX_MEMORY_GROWTH, "the upload took too much memory")
