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
    # The listener is read first: a connection that still waits afterwards has waited for that listener.
    listener, found = (find_socket(dialled.family, peer, (own[0], port)) for port in (0, own[1]))
    has_diag = found.state or find_socket(dialled.family, own, peer).state
    dialled.getpeername()  # Raises after a reset.
    if not has_diag:
        return "this kernel cannot tell who owns it without the module tcp_diag"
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
