# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Checks who owns a gateway on loopback, by the rules of the command line (runtime/os/peer_account.hpp)."""

from __future__ import annotations

import errno
import ipaddress
import os
import pathlib
import socket
import struct
import sys
from typing import NamedTuple

NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, LOOPBACK_INTERFACE = 4, 20, 1, 1
ESTABLISHED, SYN_RECV, LISTEN = 1, 3, 10


class Found(NamedTuple):
    state: int = 0
    uid: int = 0
    inode: int = 0


def find_socket(family: int, near: tuple[str, int], far: tuple[str, int]) -> Found:
    """Looks up one socket, as sock_diag(7) describes. If no connection matches, Linux reports the listener."""
    hosts = socket.inet_pton(family, near[0]), socket.inet_pton(family, far[0])
    body = (struct.pack("=BB6x", family, socket.IPPROTO_TCP) + struct.pack("!HH16s16s", near[1], far[1], *hosts)
            + struct.pack("=Iq", LOOPBACK_INTERFACE, -1))
    try:
        kernel = socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG)
    except OSError as why:
        if why.errno in (errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.ENOBUFS):
            raise
        return Found()
    with kernel:
        kernel.send(struct.pack("=IHH8x", 16 + len(body), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST) + body)
        reply = kernel.recv(4096)
    if struct.unpack_from("=4xH", reply)[0] != SOCK_DIAG_BY_FAMILY:
        return Found()
    return Found(*struct.unpack_from("=17xB62xII", reply))


def table_address(host: str, port: int) -> str:
    """Returns an address as /proc/net/tcp6 prints it."""
    packed = socket.inet_pton(socket.AF_INET6, host if ":" in host else f"::ffff:{host}")
    return "".join(f"{x:08X}" for x in struct.unpack("=4I", packed)) + f":{port:04X}"


def find_listed_socket(_family: int, near: tuple[str, int], far: tuple[str, int]) -> Found:
    """Does the same as `find_socket` more slowly, but also under an emulator or without tcp_diag."""
    ends = [table_address(*x[:2]) for x in (near, far)]
    any_v4, any_v6 = (table_address(x, near[1]) for x in ("0.0.0.0", "::"))
    accepting = {ends[0], any_v6, any_v4 if ends[0].startswith(any_v4[:24]) else any_v6}
    listeners = {}
    for table in pathlib.Path("/proc/net").glob("tcp*"):
        prefix = any_v4[:24] if table.name == "tcp" else ""
        for row in map(str.split, table.read_text().splitlines()[1:]):
            found = Found(int(row[3], 16), int(row[7]), int(row[9]))
            if found.state != LISTEN and [prefix + x for x in row[1:3]] == ends:
                return found
            if found.state == LISTEN and prefix + row[1] in accepting:
                listeners[found.uid] = found
    # The list does not tell which of several listeners would accept.
    return listeners.popitem()[1] if len(listeners) == 1 else Found()


def is_unmapped(uid: int) -> bool:
    """Returns whether *uid* stands for all accounts which this user namespace does not map."""
    return (uid == int(pathlib.Path("/proc/sys/kernel/overflowuid").read_text())
            and pathlib.Path("/proc/self/uid_map").read_text().split()[2:3] != [str(2**32 - 1)])


def reason_to_distrust(dialled: socket.socket) -> str | None:
    """Returns a reason if the other end is on loopback, and is not known to be root's, this user's or `coppice`'s.

    Raises OSError if another try may work. Only Linux runs nodes, so other systems have nothing to check.
    """
    own, peer = dialled.getsockname(), dialled.getpeername()
    if sys.platform != "linux" or not ipaddress.ip_address(peer[0].removeprefix("::ffff:")).is_loopback:
        return None
    import pwd  # Windows does not have it.
    for find in find_socket, find_listed_socket:
        # The listener is read first: a connection that still waits afterwards has waited for that listener.
        listener, found = (find(dialled.family, peer, (own[0], port)) for port in (0, own[1]))
        is_supported = found.state or find(dialled.family, own, peer).state
        dialled.getpeername()  # Raises after a reset.
        if is_supported:
            break
    else:
        return "this kernel cannot tell who owns it"
    if found.state == LISTEN or not found.inode and found.state in (ESTABLISHED, SYN_RECV):
        found = listener
    if not found.inode:
        raise ConnectionError("the other end has closed, or is in another network namespace")
    if found.uid != 0 and is_unmapped(found.uid):
        return "it belongs to an account outside this user namespace"
    if found.uid in (0, os.geteuid()):
        return None
    try:
        name = pwd.getpwuid(found.uid).pw_name
    except KeyError:
        name = str(found.uid)
    return None if name == "coppice" else f"it belongs to the account {name}"
