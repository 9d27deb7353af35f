"""Keeps what is PUT at a path. /about names the accounts of this process, the build and the release, and the database."""

import os
import pwd
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

about = [
    pwd.getpwuid(os.getuid()).pw_name,
    Path("built").read_text().strip(),
    Path(os.environ["RELEASE_FILE"]).read_text().strip(),
    os.environ["DATABASE_URL"],
]
pages = {"/health": b"good", "/task": b"", "/about": " ".join(about).encode()}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path in pages else 404)
        self.end_headers()
        self.wfile.write(pages.get(self.path, b""))

    def do_PUT(self):
        pages[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

    def log_request(self, *_):
        pass


HTTPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
