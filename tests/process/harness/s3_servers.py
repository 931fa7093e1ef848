# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""S3 servers on loopback: SeaweedFS, and an imitation that misbehaves as S3 may."""

import base64
import hashlib
import http.server
import json
import pathlib
import signal
import subprocess
import threading
import urllib.parse
from collections.abc import Iterator
from xml.sax.saxutils import escape

from harness.clocked_cluster import PR_SET_PDEATHSIG, eventually, libc

KEY = "trial"
SECRET = "not/a+secret"
BUCKET = "work"


class Imitation(http.server.ThreadingHTTPServer):
    """A fake bucket with Object Lock. Every seventh request fails, and lists alternate between two keys and none."""

    daemon_threads = True
    request_queue_size = 512

    def __init__(self, ports):
        super().__init__(("127.0.0.1", next(ports)), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects = {}
        self.requests = 0
        self.is_away = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Ignores errors, because the trials kill clients during requests."""

    def keys(self):
        return sorted(self.objects)

    def set_away(self, is_away):
        """Begins or ends a simulated outage."""
        self.is_away = is_away

    def stop(self):
        self.shutdown()


class Handler(http.server.BaseHTTPRequestHandler):
    """Serves the S3 requests of an Imitation."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        """Suppresses the request log."""

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code></Error>".encode())

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        key = url.path.removeprefix(f"/{BUCKET}/")
        objects = self.server.objects
        checksum = base64.b64encode(hashlib.sha256(body).digest()).decode()
        self.server.requests += 1
        if self.server.is_away or self.server.requests % 7 == 0:
            self.refuse(503, "SlowDown")
        elif f"Credential={KEY}/" not in self.headers.get("Authorization", ""):
            self.refuse(403, "InvalidAccessKeyId")
        elif self.headers["x-amz-content-sha256"] != hashlib.sha256(body).hexdigest():
            self.refuse(400, "XAmzContentSHA256Mismatch")
        elif self.command == "PUT" and self.headers["x-amz-checksum-sha256"] != checksum:
            self.refuse(400, "InvalidRequest")
        elif self.command == "PUT":
            objects[key] = body
            self.answer(200)
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.answer(204)
        elif url.query:
            self.send_list(dict(urllib.parse.parse_qsl(url.query)))
        elif key not in objects:
            self.refuse(404, "NoSuchKey")
        elif part := self.headers.get("Range"):
            first, last = map(int, part.removeprefix("bytes=").split("-"))
            self.answer(206, objects[key][first:last + 1])
        else:
            self.answer(200, objects[key])

    def send_list(self, query):
        after = query.get("start-after") or query.get("continuation-token", "").removeprefix("=&")
        rest = [key for key in self.server.keys() if key.startswith(query["prefix"]) and key > after]
        page = [] if "start-after" in query else rest[:2]
        token = f"=&{page[-1] if page else after}"
        self.answer(200, ("<ListBucketResult>" + "".join(f"<Contents><Key>{key}</Key></Contents>" for key in page)
                          + f"<IsTruncated>{str(rest != page).lower()}</IsTruncated><NextContinuationToken>"
                          + f"{escape(token)}</NextContinuationToken></ListBucketResult>").encode())

    do_GET = do_PUT = do_DELETE = serve


class Seaweed:
    """SeaweedFS, which checks signatures. The folder *tools* contains weed and rclone."""

    def __init__(self, ports: Iterator[int], folder: pathlib.Path, tools: pathlib.Path) -> None:
        folder.mkdir()
        (folder / "s3.json").write_text(json.dumps({"identities": [{
            "name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}]}))
        port = {f"-{part}.port{kind}": next(ports) for part in ("master", "volume", "filer", "s3")
                for kind in ("", ".grpc")} | {"-s3.port.iceberg": 0}
        self.url = f"http://127.0.0.1:{port['-s3.port']}"
        self.tools = tools.resolve()
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                [self.tools / "weed", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={folder}", "-s3",
                 f"-s3.config={folder}/s3.json", "-volume.max=100", "-master.volumeSizeLimitMB=1024",
                 "-master.telemetry=false", *(f"{name}={value}" for name, value in port.items())],
                cwd=folder, stdout=log, stderr=log, preexec_fn=lambda: libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL))
        eventually(lambda: self.rclone("copyto", str(folder / "s3.json"), f"s3:{BUCKET}/ready").returncode == 0,
                   "SeaweedFS", pause=0.5)

    def rclone(self, *words: str) -> subprocess.CompletedProcess[str]:
        own = {"TYPE": "s3", "PROVIDER": "SeaweedFS", "ENDPOINT": self.url, "ACCESS_KEY_ID": KEY,
               "SECRET_ACCESS_KEY": SECRET}
        return subprocess.run([self.tools / "rclone", "--config=", "--retries=1", "--low-level-retries=1", *words],
                              capture_output=True, text=True, check=False,
                              env={f"RCLONE_CONFIG_S3_{key}": value for key, value in own.items()})

    def keys(self) -> list[str]:
        done = self.rclone("lsf", "--recursive", "--files-only", "--exclude=/ready", f"s3:{BUCKET}")
        assert done.returncode == 0, done
        return sorted(done.stdout.split())

    def set_away(self, is_away: bool) -> None:
        self.process.send_signal(signal.SIGSTOP if is_away else signal.SIGCONT)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


def settings_for(url: str, folder: pathlib.Path) -> dict[str, object]:
    """Returns the options of a node that uses the server at *url*."""
    (folder / "keys").write_text(f"[default]\naws_access_key_id = {KEY}\naws_secret_access_key = {SECRET}\n")
    return {"files.store": f"s3://{BUCKET}/coppice", "files.endpoint": url, "files.keys": folder / "keys"}
