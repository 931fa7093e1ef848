#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Services outlive the process of their node, stop in their own way, bring their code, and book what they need."""

import concurrent.futures
import contextlib
import http.client
import shutil
import socket
import ssl
import subprocess
import threading
import time
import urllib.error

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.service_cluster import ServiceCluster

APP = """
import http.server, os, time
class Pages(http.server.BaseHTTPRequestHandler):
    count = 0
    def answer(self, text="", status=200):
        self.send_response(status); self.send_header("Content-Type", "text/event-stream" if text == "" else "a/b")
        self.end_headers(); self.wfile.write(str(text).encode())
    def do_GET(self):
        if self.path == "/write": open("app.db", "w").close()
        self.answer(Pages.count if self.path == "/state" else open("page").read(), 500 if self.path == "/bug" else 200)
    def do_PUT(self):
        Pages.count = int(self.rfile.read(int(self.headers["Content-Length"]))); self.answer("ok")
    def do_POST(self):
        Pages.count += 1; self.answer()
        for _ in range(int(self.path[1:])): self.wfile.write(b"x"); time.sleep(1)
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Pages).serve_forever()
"""


def deploy(x, page, *lines):
    """Deploys the service web, then deletes its code so that workers can get the files only from the cluster."""
    (code := x.folder / "code").mkdir()
    (code / "app.py").write_text(APP)
    (code / "page").write_text(page)
    x.apply("web", 'command = sh -c "cd code; exec python3 app.py"', "input = code", *lines)
    shutil.rmtree(code)


def adoption(*place):
    """Checks the adoption of a service that uses a GPU."""
    with ServiceCluster(*place, worker_gpus="5") as x:
        starts = x.folder / "v/service-files/db.data/starts"
        command = "command = sh -c 'echo $CUDA_VISIBLE_DEVICES >>$COPPICE_DATA/starts; exec sleep 999'"
        task = x.ask("run", "--gpus=1", "--", "sleep", "999").strip()
        eventually(lambda: "RUNNING" in x.ask("task", "--json", task), "it runs")
        x.apply("db", command, "port = none", "gpus = 1", "overlap = yes", waits=False)
        x.says("it waits for room: tasks have some of its 1 GPU")
        x.ask("run", "--gpus=1", "--", "touch", x.folder / "stolen")
        x.ask("cancel", task)
        epoch = x.ready("db")["epoch"]
        deploy(x, "1", "state_path = /state")
        for count in "1", "2":
            x.get("/s/web/0", b"")
            x.crash("v")
            assert x.get("/s/web/state") == count
            x.ask("regenerate", "--wait", "v")
            assert x.get("/s/web/state") == count and x.ready("db")["epoch"] == epoch
        assert starts.read_text() == "5\n"
        x.ask("service", "restart", "--wait", "db")
        eventually(lambda: starts.read_text() != "5\n", "the second start")
        assert "no room for both" in x.ask("events") and starts.read_text() == "5\n5\n"
        assert not (x.folder / "stolen").exists()
        x.ask("service", "remove", "db")
        eventually((x.folder / "stolen").exists, "the GPU is free")


def data(*place):
    """Checks that a service starts only with its data, which it writes when it stops."""
    with ServiceCluster(*place, "vw") as x:
        (x.folder / "db.sh").write_text("trap 'touch $COPPICE_DATA/dump; exit' TERM; echo began; sleep 999 & wait")
        x.apply("db", "command = sh db.sh", "input = db.sh", "port = none")
        first = x.ready("db")
        node, other = first["node"], "vw".replace(first["node"], "")
        eventually(lambda: "began" in x.ask("service", "logs", "db"), "it has its trap")
        x.ask("drain", node)
        x.says(f"it stays on the drained node {node}, which has its data")
        assert "'coppice service move --afresh db/0'" in x.ask("drain", "--wait", node)
        x.refuses(f"has data on node {node}", "service", "move", "db")
        x.nodes[node].kill()
        shutil.rmtree(x.folder / node / "service-files")
        (x.folder / node / "service-files/db.data").mkdir(0o755, parents=True)  # Like a disk that is not mounted.
        x.nodes[node].start()
        x.says("its data is not in")
        assert not (x.folder / other / "service-files").exists()
        x.ask("service", "move", "--afresh", "db")
        assert x.ready("db")["node"] == other


def stops(*place):
    """Checks how a service that ignores its stop signal is stopped and killed."""
    with ServiceCluster(*place, "vw") as x:
        (x.folder / "slow.sh").write_text("trap 'echo told' USR1; echo began; sleep 999 & while :; do wait; done")
        x.apply("slow", "command = sh slow.sh", "input = slow.sh", "port = none", "stop_signal = USR1",
                "stop_target = main", "stop_timeout = 1h")
        node = x.ready("slow")["node"]
        eventually(lambda: "began" in x.ask("service", "logs", "slow"), "it has its trap")
        x.refuses("no such instance is stopping", "service", "kill", "slow")
        x.ask("service", "stop", "slow")
        eventually(lambda: "it has up to 1h to stop" in x.ask("service", "list"), "it is slow", pause=0.2)
        eventually(lambda: "told" in x.ask("service", "logs", "slow"), "it gets the signal")
        x.ask("regenerate", "--wait", node)
        assert x.ask("service", "logs", "slow").count("told") == 1 and "stopping" in x.ask("service", "list")
        x.ask("service", "kill", "--wait", "slow")
        x.apply("batch", "command = echo batch", "port = none", "restart_delay = 100ms", "health_command = true")
        eventually(lambda: x.ask("service", "logs", "batch").count("batch\n") > 5, "it repeats", pause=0.2)
        assert "failures" not in x.service("batch")


def health(*place):
    """Checks a service that has a health command."""
    with ServiceCluster(*place, "vw") as x:
        (fine := x.folder / "fine").touch()
        x.apply("db", "command = sh -c 'rm $COPPICE_DATA/tried && sleep 999 || touch $COPPICE_DATA/tried'",
                "port = none", f"health_command = sh -c 'sleep 0.5; cat {fine}'", "health_interval = 100ms",
                waits=False)
        eventually(lambda: "failures" in x.service("db"), "the first start fails", pause=0.2)
        x.ready("db")
        assert x.service("db")["failures"] == "1"
        fine.unlink()
        x.says("its health_command ended with exit code 1: cat:")
        x.ask("regenerate", "--wait", x.service("db")["places"][0]["node"])
        assert x.service("db")["failures"] == "1"
        fine.touch()
        x.ready("db")


def revisions(*place):
    """Checks deploys and rollbacks of a service's input files under load."""
    with ServiceCluster(*place, "vw", files_grace="5s") as x, concurrent.futures.ThreadPoolExecutor() as pool:
        over = threading.Event()
        deploy(x, "old", "instances = 2", "overlap = yes")
        visits = pool.submit(lambda: [x.get("/s/web/") for _ in iter(lambda: over.wait(0.05), True)])
        try:
            deploy(x, "new", "instances = 2", "overlap = yes")
            assert x.get("/s/web/write") == "new"
            x.says("it has written 'code/app.db' among its inputs")
            time.sleep(6)  # The files of the old revision must outlast files.grace.
            for node in "vw":
                shutil.rmtree(x.folder / node / "cache")
            x.ask("service", "rollback", "--wait", "web")
            assert x.get("/s/web/") == "old"
        finally:
            over.set()
        print(f"{len(visits.result())} requests through a deploy and a rollback; none failed")


def failures(*place):
    """Checks that 5xx answers are reported, and that a truncated answer does not look complete."""
    with ServiceCluster(*place) as x:
        for page in "12":
            deploy(x, page, "request_timeout = 8s")
        for _ in range(9):
            with contextlib.suppress(urllib.error.HTTPError):
                x.get("/s/web/bug")
        x.says("revision 2: it answers most requests with 5xx > coppice service rollback web")
        with x.open("/s/web/99", b"") as answer, contextlib.suppress(http.client.IncompleteRead):
            x.ask("regenerate", "web")
            assert not answer.read(), "an answer that was cut looks complete"


def streams(*place):
    """Checks that a streamed answer survives the regeneration of its service or gateway."""
    with ServiceCluster(*place) as x:
        deploy(x, "1", "overlap = yes", "drain = 0s")
        for target, seconds in ("web", 4), ("a", 7):
            with x.open(f"/s/web/{seconds}", b"") as answer:
                x.ask("regenerate", "--wait", target)
                assert answer.read() == b"x" * seconds


def sites(binary, folder, port):
    """Checks services that have their own host names and certificates."""
    def certify(host):
        (new := folder.parent / host).mkdir()
        subprocess.run(f"openssl req -x509 -newkey ed25519 -nodes -days 90 -subj /CN={host} -keyout privkey.pem "
                       f"-addext subjectAltName=DNS:{host} -out fullchain.pem".split(),
                       cwd=new, check=True, capture_output=True)
        new.rename(live / host)

    (live := folder.parent / "live").mkdir()
    certify("a.test")
    (challenges := folder.parent / "webroot/.well-known/acme-challenge").mkdir(parents=True)
    with ServiceCluster(binary, folder, port, http_certificate=live, http_redirect=f"127.0.0.1:{port + 81}",
                        http_webroot=folder.parent / "webroot") as x:
        deploy(x, "1", "host = a.test, b.test")
        x.says("has no certificate for b.test")
        certify("b.test")
        x.says("All is well")
        # Even root cannot read a folder as a file. a.test must keep its certificate, while c.test gets its first one.
        (live / "a.test/privkey.pem").unlink()
        (live / "a.test/privkey.pem").mkdir()
        x.says("a.test/privkey.pem")
        certify("c.test")
        eventually(lambda: "CN = c.test" in subprocess.run(
            f"openssl s_client -connect 127.0.0.1:{port + 80} -servername c.test -nameopt oneline".split(),
            input="", capture_output=True, text=True, check=False).stdout, "the new site", pause=0.2)
        for host in "a.test", "b.test":
            trust = ssl.create_default_context(cafile=live / host / "fullchain.pem")
            trust.wrap_socket(socket.create_connection(("127.0.0.1", port + 80)), server_hostname=host).close()
        plain = http.client.HTTPConnection("127.0.0.1", port + 81)
        (challenges / "t-1_A").write_text("proof")
        (challenges / "link").symlink_to(live / "b.test/privkey.pem")
        for name, status in ("t-1_A", 200), ("other", 404), ("link", 404), ("../../../live/b.test/privkey.pem", 404):
            plain.request("GET", f"/.well-known/acme-challenge/{name}")
            answer = plain.getresponse()
            assert (answer.status, answer.read() == b"proof") == (status, status == 200), name
        plain.request("GET", "/a?b", headers={"Host": "b.test"})
        assert plain.getresponse().getheader("Location") == f"https://b.test:{port + 80}/a?b"


side_by_side.main([adoption, data, stops, health, revisions, failures, streams, sites])
