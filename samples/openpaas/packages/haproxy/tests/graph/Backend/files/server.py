import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        headers = [self.headers.get(name, "-") for name in ("Host", "X-Forwarded-Proto", "X-Forwarded-For")]
        headers += self.headers.get_all("X-Forwarded-Host", [])
        self.send_response(500 if self.path == "/failing" else 200)
        self.end_headers()
        self.wfile.write(" ".join([os.environ["ROBOCONF_INSTANCE_NAME"], self.path, *headers]).encode() + b"\n")

    def do_POST(self):
        began = time.monotonic()
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200 if time.monotonic() - began < 1 else 408)
        self.end_headers()

    def log_request(self, *_):
        pass


ThreadingHTTPServer(("", int(os.environ["port"])), Handler).serve_forever()
