# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""A process service that echoes the headers of a GET, and the size and checksum of the body of a POST."""

import json
import os
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

READ_SIZE = 1 << 18


class Mirror(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, text, status=200):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def read_bytes(self, left):
        while left > 0:
            part = self.rfile.read(min(left, READ_SIZE))
            if not part:
                raise EOFError("the body is incomplete")
            left -= len(part)
            yield part

    def body(self):
        if "Content-Length" in self.headers:
            yield from self.read_bytes(int(self.headers["Content-Length"]))
            return
        while size := int(self.rfile.readline(), 16):
            yield from self.read_bytes(size)
            self.rfile.readline()
        self.rfile.readline()

    def do_GET(self):
        self.answer(json.dumps({"path": self.path, **{name.lower(): x for name, x in self.headers.items()}}))

    def do_POST(self):
        if self.path == "/locked":
            self.close_connection = True
            self.answer("log in first", 401)
            return
        size = checksum = 0
        for part in self.body():
            size, checksum = size + len(part), zlib.crc32(part, checksum)
        self.answer(f"{size} {checksum}")


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Mirror).serve_forever()
