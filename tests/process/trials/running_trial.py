#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Users find their tasks, and inspect running ones: usage, exec, signal and forward."""

import contextlib
import fcntl
import json
import os
import pathlib
import pty
import random
import re
import signal
import socket
import struct
import subprocess
import termios
import urllib.request

from harness import side_by_side
from harness.clocked_cluster import PATIENCE, eventually
from harness.service_cluster import ServiceCluster

FAKE_SMI = "#!/bin/sh\necho '0, GPU-aa, 87, 1024, 8192'\n"


def task(x, name):
    return json.loads(x.ask("task", "--json", name))


def start(x, name, script, *options):
    """Starts a task, and waits until its script has written the file `ready`."""
    x.ask("run", f"--name={name}", "--backoff=10ms", *options, "--", "sh", "-c", script)
    eventually(lambda: x.run("exec", name, "--", "test", "-e", "ready").returncode == 0, f"{name} runs", pause=0.1)


@contextlib.contextmanager
def client(x, *words, **streams):
    with subprocess.Popen([x.binary, *map(str, words)], env=x.environment(),
                          **{"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, **streams}) as process:
        try:
            yield process
        finally:
            process.kill()


def is_alive(pid):
    return pathlib.Path(f"/proc/{int(pid)}").exists()


def lists(*place):
    """Checks the task lists of `coppice tasks`."""
    with ServiceCluster(*place) as x:
        x.ask("submit", "-q", "--wait", "-", text='{"kind":"noop"}\n' * 150)
        ids = [x.ask("run", "--name=twice", "--in=1h", "--", "true").strip() for _ in range(2)]
        x.ask("run", "--wait", "--name=my sweep", "--split=2", "--", "coppice", "result", "loss {{piece}}")
        table = x.run("tasks")
        assert [y.split()[0] for y in table.stdout.splitlines()[1:3]] == ids[::-1] and "53 more" in table.stderr, table
        assert "loss 1" in x.ask("tasks", "--of=my sweep") and task(x, "my sweep/1")["result"] == "loss 1"
        assert f"the newest is {ids[1]}" in x.run("task", "twice").stderr
        x.refuses("several of your tasks", "cancel", "twice")
        x.refuses("nor the name of one of your tasks", "logs", "thrice")
        x.ask("change", ids[0], "--name=once")
        assert [y["id"] for y in json.loads(x.get("/v1/tasks?name=once"))["tasks"]] == ids[:1]
        x.ask("cancel", "--mine")
        assert task(x, "twice")["state"] == task(x, "once")["state"] == "CANCELLED"


def usage(*place):
    """Checks the live resource usage of a running task."""
    with ServiceCluster(*place, workers="") as x:
        (smi := x.folder / "nvidia-smi").write_text(FAKE_SMI)
        smi.chmod(0o755)
        worker = x.add_worker("v", {"worker.gpus": "0"})
        worker.prefix = ["env", f"PATH={x.folder}:{os.environ['PATH']}"]
        worker.start()
        script = "echo go; touch ready; python3 -c 'import time\nwhile time.process_time() < 0.3: pass'; sleep 600"
        start(x, "job", script, "--gpus=1", "--ram=100M", "--timeout=1h")

        def hangs():
            use = task(x, "job").get("usage", {})
            return int(use.get("cpuMs", 0)) >= 250 and "cpus" not in use and use.get("gpu", {}).get("percent") == 87
        eventually(hangs, "the job is seen to hang", 2 * PATIENCE, pause=0.5)
        page = x.ask("task", "job")
        for text in "0.00 of 1 booked", "of 100.0 MiB booked", "87% load", "its last output":
            assert text in page, (text, page)
        assert re.search(r"times out in 5[7-9]m", page), page
        steps = json.loads(x.get(f"/v1/tasks/{task(x, 'job')['id']}/usage"))["steps"]
        assert sum(int(y.get("cpuMs", 0)) for y in steps) >= 250 and "cpuMs" not in steps[-1], steps
        assert "87%" in x.ask("tasks")


def commands(*place):
    """Checks `coppice exec` without a terminal."""
    with ServiceCluster(*place) as x:
        x.ask("run", "--wait", "--name=job", "--", "true")
        start(x, "job", "touch ready; exec sleep 600", "--env=COLOUR=red")
        job = task(x, "job")["id"]
        assert "is not set" in x.run("exec", "job", "--", "coppice", "result", "lost").stderr
        with open("/dev/full", "wb") as full, client(x, "exec", "job", "--", "echo", stdout=full) as echo:
            assert echo.wait(PATIENCE) == 125
        done = x.run("exec", "job", "--", "sh", "-c", "echo $COLOUR; cat; ls >&2; exit 7", text="input\n")
        assert (done.returncode, done.stdout, done.stderr) == (7, "red\ninput\n", "ready\n"), done
        assert x.run("exec", "job", "--", "no-such-program").returncode == 127
        data = random.Random(1).randbytes(5 << 20)
        with client(x, "exec", "job", "--", "cat") as cat:
            assert cat.communicate(data, PATIENCE)[0] == data
        assert any(y["kind"] == "ACCESSED" and y["what"] == "exec cat" and y["by"] for y in task(x, "job")["actions"])

        def end_by(act):
            """Starts `coppice exec`, calls *act* to end it, and returns its exit code once the command has ended."""
            with client(x, "exec", "job", "--", "sh", "-c", "echo $$; exec sleep 600") as process:
                pid = process.stdout.readline()
                act(process)
                eventually(lambda: not is_alive(pid), "the end of the command")
                return process.wait(PATIENCE)
        assert end_by(lambda process: process.send_signal(signal.SIGINT)) == 130
        assert end_by(lambda process: process.terminate()) == 143
        assert end_by(lambda _: x.crash("v")) == 125
        eventually(lambda: x.run("exec", "job", "--", "printenv", "COLOUR").stdout == "red\n", "exec after adoption")
        assert task(x, "job")["attempt"] == 1
        assert end_by(lambda _: x.ask("cancel", job)) == 129
        eventually(lambda: "is not running" in x.run("exec", job, "--", "true").stderr, "a refusal")


def terminal(*place):
    """Checks `coppice exec` with a terminal."""
    with ServiceCluster(*place) as x:
        start(x, "job", "touch ready; exec sleep 600")
        near, far = pty.openpty()
        os.set_blocking(near, False)
        screen = bytearray()

        def shows(keys, text):
            os.write(near, keys)

            def is_on_screen():
                with contextlib.suppress(BlockingIOError):
                    screen.extend(os.read(near, 4096))
                return text in screen
            eventually(is_on_screen, f"the terminal shows {text}")
        fcntl.ioctl(near, termios.TIOCSWINSZ, struct.pack("4H", 30, 100, 0, 0))
        with client(x, "exec", "job", "--", "sh", stdin=far, stdout=far) as shell:
            eventually(lambda: not termios.tcgetattr(far)[3] & termios.ECHO, "raw mode")
            shows(b"stty size\n", b"30 100")
            fcntl.ioctl(near, termios.TIOCSWINSZ, struct.pack("4H", 40, 120, 0, 0))
            shell.send_signal(signal.SIGWINCH)
            shows(b"until stty size | grep 120; do sleep 0.1; done\n", b"40 120")
            shows(b"sh -c 'echo $((6 * 7))s; exec sleep 600'\n", b"42s")
            shows(b"\x03", b"^C")
            os.write(near, b"exit 3\n")
            assert shell.wait(PATIENCE) == 3 and termios.tcgetattr(far)[3] & termios.ECHO


def signals(*place):
    """Checks `coppice signal`."""
    with ServiceCluster(*place) as x:
        loop = "while :; do sleep 0.1; done"
        start(x, "job", f"trap 'echo parent' USR1; sh -c \"trap 'echo child' USR1; touch ready; {loop}\" & {loop}")
        x.ask("signal", "job", "USR1")
        eventually(lambda: x.ask("logs", "job") == "parent\n", "the first process gets it")
        x.ask("signal", "job", "sigusr1", "--group")
        eventually(lambda: "child" in x.ask("logs", "job"), "all processes get it")
        assert "is not a signal" in x.run("signal", "job", "USR3").stderr


def fetch(address):
    with contextlib.suppress(OSError):
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(address, timeout=30).read()


def ports(binary, folder, first_port):
    """Checks `coppice forward`."""
    with ServiceCluster(binary, folder, first_port) as x:
        port, foreign = first_port + 90, first_port + 91
        start(x, "job", "echo $COPPICE_ATTEMPT >ready; head -c 3000000 /dev/zero >large; "
              f"exec python3 -m http.server {port} --bind 127.0.0.1")
        with client(x, "forward", "job", port, "--local=0") as forward:
            address = forward.stdout.readline().decode().strip()
            eventually(lambda: fetch(f"{address}/ready") == b"1\n", "the first attempt")
            with socket.create_connection(("127.0.0.1", int(address.split(":")[-1]))) as stalled:
                stalled.sendall(b"GET /large HTTP/1.0\r\n\r\n")
                assert fetch(f"{address}/large") == bytes(3_000_000)
            x.ask("signal", "job", "KILL")
            eventually(lambda: fetch(f"{address}/ready") == b"2\n", "the second attempt")
            with (socket.create_server(("127.0.0.1", foreign)) as other,
                  client(x, "forward", "job", foreign, "--local=0", stderr=subprocess.PIPE) as refused):
                assert fetch(refused.stdout.readline().decode().strip()) is None
                assert f"they listen on {port}" in refused.stderr.readline().decode()
                other.setblocking(False)
                with contextlib.suppress(BlockingIOError):
                    assert not other.accept()
            x.ask("cancel", "job")
            assert forward.wait(PATIENCE) == 0
        x.apply("plots", "command = python3 -m http.server {port} --bind 127.0.0.1")
        with client(x, "forward", "plots") as forward:
            assert b"Directory listing" in fetch(forward.stdout.readline().decode().strip())


def notices(*place):
    """Checks that tasks with --notify fire a trigger when they end."""
    with ServiceCluster(*place) as x:
        x.ask("apply", "-", text=f"""[trigger."ops/mail"]
            on = ["task-ended:lab", "failed:*"]
            command = ["sh", "-c", "echo $0 $1 >>{x.folder}/mail", "{{{{event.task_name}}}}", "{{{{event.state}}}}"]""")
        x.ask("run", "--wait", "--product=lab", "--name=silent", "--", "true")
        x.ask("run", "--wait", "--product=lab", "--name=good", "--notify", "--split=3", "--", "true")
        x.run("run", "--wait", "--name=bad", "--notify", "--attempts=1", "--", "false")
        x.nodes["a"].kill()
        x.nodes["a"].start()
        (mail := x.folder / "mail").touch()
        eventually(lambda: len(mail.read_text().splitlines()) >= 2, "two mails")
        assert set(mail.read_text().splitlines()) == {"good succeeded", "bad failed"}
        assert len(x.ask("trigger", "history", "ops/mail", "--json").splitlines()) == 2


side_by_side.main([lists, usage, commands, terminal, signals, ports, notices])
