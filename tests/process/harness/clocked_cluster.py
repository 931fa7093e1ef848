# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Real nodes on this machine whose wall clocks can be set while they run."""

import atexit
import contextlib
import ctypes
import fcntl
import functools
import glob
import itertools
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import uuid

from harness import timeouts

# Commands of tasks have a low priority, so beside other tests they may get only a few percent of a core.
PATIENCE = 180
MAX_POLL_DELAY = 0.7
SKIPPED = 77
REGENERATED = "exit code 75" # How a node ends when it is regenerated.
PR_SET_PDEATHSIG = 1

libc = ctypes.CDLL(None)
timeouts.dump_on_subprocess_timeout()


def find_faketime():
    """Returns the library that fakes the time of day, or None."""
    return next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)


@functools.cache
def faketime_shared():
    """Returns a value for FAKETIME_SHARED: the names of a semaphore that never blocks, and of shared memory.

    By default, libfaketime gives a keeper and its descendants one lock, which each takes when it starts and in every
    stat(). If one is killed while it holds the lock, the others hang. Clocks that only have an offset need no lock.
    """
    name = f"coppice-test-{uuid.uuid4().hex}"
    libc.sem_open(f"/{name}".encode(), os.O_CREAT, 0o600, 1_000_000)
    pathlib.Path("/dev/shm", name).write_bytes(bytes(4_096))
    for file in name, f"sem.{name}":
        atexit.register(pathlib.Path("/dev/shm", file).unlink, missing_ok=True)
    return f"/{name} /{name}"


def free_ports():
    """Yields ports that no other test uses while this one runs.

    The tests in C++ lock the same files. The ports are below the range that the kernel uses for outgoing connections,
    so a killed node finds its own port free again.
    """
    for first in itertools.cycle(range(10_000, 32_000, 1_000)):
        lock = open(f"/tmp/coppice-test-ports-{first}", "a", encoding="utf-8")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            break
        except BlockingIOError:
            lock.close()
            time.sleep(0.01)
    for port in range(first, first + 1_000):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        yield port
    lock.close()


def poll(condition, patience, pause=0.02):
    """Returns the first true result of *condition*, or the last false one after *patience* seconds.

    The delay between two polls starts at *pause* and grows with the wait, because many conditions start a process.
    """
    began = time.monotonic()
    while not (answer := condition()) and (waited := time.monotonic() - began) <= patience:
        time.sleep(max(pause, min(waited / 4, MAX_POLL_DELAY)))
    return answer


def eventually(condition, what, patience=PATIENCE, pause=0.02):
    """Returns the first true result of *condition*. A timeout is a failure, and prints the processes."""
    if answer := poll(condition, patience, pause):
        return answer
    timeouts.dump_processes()
    raise TimeoutError(f"{what}: not within {patience} s")


class Node:
    """A keeper and what it has started."""

    def __init__(self, binary, folder, name, port, settings):
        self.binary = binary
        self.name = name
        self.address = f"127.0.0.1:{port}"
        self.conf = folder / f"{name}.conf"
        self.log_file = folder / f"{name}.log"
        self.clock_file = folder / f"{name}.clock"
        self.fakes_time = True
        self.prefix = []  # Words before the program, such as those that enter a namespace.
        self.keeper = None
        own = {"node.id": name, "node.listen": self.address, "data.dir": folder / name,
               "storage.reserve": "1MiB", "keeper.max_restarts": 10_000, "keeper.backoff_min": "20ms",
               "keeper.backoff_max": "200ms", "keeper.min_uptime": "500ms"}
        self.conf.write_text("".join(f"{key} = {value}\n" for key, value in {**own, **settings}.items()))

    def set_clock(self, ahead):
        """Makes the node's wall clock *ahead* seconds fast, compared with this machine's, even while the node runs."""
        new = self.clock_file.with_suffix(".new")
        new.write_text(f"{ahead:+.3f}\n")
        new.rename(self.clock_file) # Readers never see half of it.

    def start(self):
        environment = None
        if self.fakes_time:
            environment = {**os.environ, "LD_PRELOAD": find_faketime(), "FAKETIME_NO_CACHE": "1",
                           "FAKETIME_TIMESTAMP_FILE": str(self.clock_file), "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                           "FAKETIME_SHARED": faketime_shared()}
        with open(self.log_file, "ab") as log:
            # A trial that is killed stops nothing, but its processes must not live on.
            self.keeper = subprocess.Popen(
                [*self.prefix, self.binary, "node", "--config", self.conf], env=environment, stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True,
                preexec_fn=lambda: libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL))

    def kill(self):
        """Kills the node and its keeper."""
        if not self.keeper:
            return
        pid = self.keeper.pid
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        nodes = []
        for child in children:
            with contextlib.suppress(OSError):  # It may have just ended.
                if pathlib.Path(f"/proc/{child}/comm").read_text() == "coppice-node\n":
                    # Frozen first, or it would see its launcher die with the keeper, and log that as an error.
                    os.kill(int(child), signal.SIGSTOP)
                    nodes.append(int(child))
        self.keeper.kill()
        for node in nodes:
            with contextlib.suppress(OSError):  # It may have died with the keeper.
                os.kill(node, signal.SIGKILL)
        self.forget()

    def stop(self):
        """Returns the exit code."""
        self.keeper.terminate()
        try:
            self.keeper.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            self.kill()
            return -1
        return self.forget()

    def forget(self):
        code = self.keeper.wait()
        self.keeper = None
        return code

    def log(self):
        """Returns the log; it is empty if the node was never started."""
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""


class Cluster:
    """Three managers, and workers."""

    def __init__(self, binary, folder, workers=2, settings=None):
        self.binary = binary
        ports = free_ports()
        names = ["a", "b", "c", *(f"worker-{i + 1}" for i in range(workers))]
        places = {name: next(ports) for name in names}
        managers = {name: f"127.0.0.1:{places[name]}" for name in "abc"}
        common = {"keepalive.interval": "300ms"}
        as_manager = {**common, "node.roles": "manager", "raft.election_timeout": "1s", "raft.heartbeat": "200ms",
                      "cluster.managers": ",".join(f"{name}={at}" for name, at in managers.items())}
        as_worker = {**common, "node.roles": "worker", "worker.slots": 16,
                     "worker.managers": ",".join(managers.values())}
        self.nodes = [Node(binary, folder, name, port,
                           (as_manager if name in managers else as_worker) | (settings or {}))
                      for name, port in places.items()]
        self.managers = self.nodes[:3]
        self.workers = self.nodes[3:]
        self.ports = ports # Keeps the lock.

    def start(self):
        for node in self.nodes:
            node.start()

    def set_clocks(self, ahead):
        for node in self.nodes:
            node.set_clock(ahead)

    def leader(self):
        """Returns the leader of the cluster group according to the logs, and its term."""
        found = [(int(term), node.name, node) for node in self.managers
                 for term in re.findall(r" cluster is led by this manager in term (\d+)", node.log())]
        return max(found)[2], max(found)[0]

    def ask(self, *words):
        """Returns what a command prints."""
        asked = next(x for x in self.managers if x.keeper)
        done = subprocess.run([self.binary, *words, "--connect", asked.address, f"--patience={PATIENCE}s"],
                              capture_output=True, text=True, timeout=2 * PATIENCE, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"coppice {' '.join(words[:4])}: {done.stderr.strip()}")
        return done.stdout

    def stop(self):
        """Stops all nodes, and returns those that ended with an error."""
        return [f"{node.name} ended with {code}" for node in reversed(self.nodes)
                if node.keeper and (code := node.stop()) != 0]

    def kill(self):
        for node in self.nodes:
            node.kill()

    def complaints(self):
        """Returns lines that should not be in the logs."""
        return [f"{node.name}: {line}" for node in self.nodes for line in node.log().splitlines()
                if " error " in line or "cannot start" in line and "cannot start yet" not in line
                or "node ended" in line and not line.endswith(("signal 9", "exit code 0", REGENERATED))]


def try_out(run, given, prefix):
    """Runs a trial in a new folder, which is kept after a failure. Returns the exit code."""
    if not find_faketime():
        print("SKIPPED: the package faketime is missing")
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1)) # Lets the trial stop what it has started.
    folder = pathlib.Path(tempfile.mkdtemp(prefix=prefix))
    good = run(given, folder)
    if good and "COPPICE_KEEP" not in os.environ:
        shutil.rmtree(folder)
    else:
        print(f"logs and data are in {folder}")
    return 0 if good else 1
