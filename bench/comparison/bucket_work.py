# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Moves small files to and from an imitation of S3 that takes 50 ms for each request, in the current folder."""

import contextlib
import http.server
import os
import pathlib
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator

from change_work import small_files
from processes import seconds_of

DELAY_SECONDS = 0.05


class SlowBucket(http.server.ThreadingHTTPServer):
    """Keeps the bucket `work` in memory, and checks no signatures."""

    daemon_threads = True
    request_queue_size = 512

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, bytes] = {}

    def handle_error(self, *_: object) -> None:
        """Clients end without closing their connections."""

    def listing(self, prefix: str) -> bytes:
        entries = "".join(f"<Contents><Key>{key}</Key><Size>{len(data)}</Size><LastModified>2026-01-01T00:00:00Z"
                          "</LastModified></Contents>" for key, data in sorted(self.objects.items())
                          if key.startswith(prefix))
        return f"<ListBucketResult>{entries}<IsTruncated>false</IsTruncated></ListBucketResult>".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    server: SlowBucket
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_: object) -> None:
        """Suppresses the request log."""

    def serve(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        key, body = url.path.removeprefix("/work").removeprefix("/"), b""
        if self.command == "PUT":
            self.server.objects[key] = sent
        elif self.command == "DELETE":
            self.server.objects.pop(key, None)
        elif key:
            body = self.server.objects[key]
        else:
            body = self.server.listing(dict(urllib.parse.parse_qsl(url.query)).get("prefix", ""))
        time.sleep(DELAY_SECONDS)
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = serve


@contextlib.contextmanager
def slow_bucket() -> Iterator[str]:
    """Yields its address, and writes keys for it to the file `keys`."""
    pathlib.Path("keys").write_text("[default]\naws_access_key_id = any\naws_secret_access_key = any\n")
    with SlowBucket() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def bucket_in_coppice(count: int, ask: Callable[..., str]) -> list[float]:
    """Returns the files per second that a worker stores as outputs, and fetches as inputs."""
    small_files("made", count)
    small_files("given", count)
    waiting = ask("run", "--paused", "--input=given", "--", "test", "-s", "given/0/0").strip()
    began = time.monotonic()
    ask("run", "--wait", "--output=made", "--", "mv", os.path.abspath("made"), ".")
    stored = time.monotonic()
    ask("resume", waiting)
    ask("watch", waiting)
    return [count / (stored - began), count / (time.monotonic() - stored)]


def bucket_in_rclone(count: int) -> list[float]:
    small_files("made", count)
    with slow_bucket() as url:
        # rclone refuses to start with that variable.
        copy = ("env", "-uAWS_CA_BUNDLE", "rclone", "copy", "--config=", "--transfers=128", "--fast-list",
                "--no-check-dest", "--ignore-checksum", "--use-server-modtime", "--s3-provider=Other",
                f"--s3-endpoint={url}", "--s3-access-key-id=any", "--s3-secret-access-key=any", "--s3-no-check-bucket",
                "--s3-no-head", "--s3-no-head-object")
        return [count / seconds_of(*copy, *x) for x in (("made", ":s3:work"), (":s3:work", "fetched"))]
