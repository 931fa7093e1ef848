# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Hosts in network namespaces, behind a router that limits, delays and drops their packets.

The router is a process, because not every kernel can delay packets.
"""

import contextlib
import fcntl
import heapq
import itertools
import multiprocessing
import os
import select
import signal
import struct
import subprocess
import time

from harness.clocked_cluster import PR_SET_PDEATHSIG, libc
from harness.switched_cluster import ip

TUNSETIFF, PLAIN_TUN = 0x400454CA, 0x1001
# The stages of a packet: the sender's uplink, the receiver's downlink, and delivery.
UP, DOWN, OUT = range(3)
MAX_QUEUE_DELAY = 0.2  # Seconds.


class Network:
    """Simulated hosts whose links have a delay and a limited bandwidth."""

    def __init__(self, names, round_trip):
        self.number = {name: i + 1 for i, name in enumerate(names)}
        self.devices = {self.number[name]: self.attach(name) for name in names}
        self.rates = multiprocessing.RawArray("d", [1e10] * 256)
        self.bytes = [multiprocessing.RawArray("q", 256) for _ in (UP, DOWN)]
        self.blocked_pairs = multiprocessing.RawArray("b", 256 * 256)
        self.router = multiprocessing.Process(target=self.route, args=[round_trip / 2])
        self.router.start()

    def close(self):
        self.router.kill()
        for name, number in self.number.items():
            os.close(self.devices[number])
            ip(f"netns delete {name}")

    def host(self, name):
        return f"10.215.0.{self.number[name]}"

    def attach(self, name):
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wan", PLAIN_TUN))
        ip(f"netns add {name}", f"link set wan netns {name}")
        subprocess.run(["ip", "netns", "exec", name, "ip", "-batch", "-"], text=True, check=True,
                       input=f"addr add {self.host(name)}/24 dev wan\nlink set wan qlen 9999 up\nlink set lo up")
        return device

    def limit(self, names, mbit):
        """Limits the links of these hosts to *mbit* Mbit/s in each direction."""
        for name in names:
            self.rates[self.number[name]] = mbit * 1e6 / 8

    def part(self, first, others, is_cut=True):
        """Cuts the links between the host *first* and each of *others*, or restores them."""
        for other in others:
            for x, y in itertools.permutations([self.number[first], self.number[other]]):
                self.blocked_pairs[256 * x + y] = is_cut

    def carried(self):
        """Returns the bytes that each link has carried in each direction."""
        return {(name, way): self.bytes[way][x] for name, x in self.number.items() for way in (UP, DOWN)}

    def route(self, delay):
        """Forwards packets between the hosts, with the delay and the rate limits."""
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        poll, due, order, busy_until = select.epoll(), [], itertools.count(), [[0] * 256, [0] * 256]
        for device in self.devices.values():
            poll.register(device, select.EPOLLIN)

        def enqueue(way, host, packet, at):
            if busy_until[way][host] - at < MAX_QUEUE_DELAY:
                left = busy_until[way][host] = max(busy_until[way][host], at) + len(packet) / self.rates[host]
                self.bytes[way][host] += len(packet)
                heapq.heappush(due, (left + delay / 2, next(order), way + 1, packet))

        while True:
            ready = poll.poll(max(due[0][0] - time.monotonic(), 0.001) if due else -1)
            now = time.monotonic()
            for device, _ in ready:
                with contextlib.suppress(BlockingIOError):
                    while packet := os.read(device, 2000):
                        if packet[0] >> 4 == 4 and not self.blocked_pairs[256 * packet[15] + packet[19]]:
                            enqueue(UP, packet[15], packet, now)
            while due and due[0][0] <= now:
                at, _, way, packet = heapq.heappop(due)
                if way == DOWN:
                    enqueue(DOWN, packet[19], packet, at)
                elif packet[19] in self.devices:
                    os.write(self.devices[packet[19]], packet)
