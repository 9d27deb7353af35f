import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

NAME = os.environ["ROBOCONF_INSTANCE_NAME"]
SCRIPT = 'get("http://localhost:5000/a", "ws://localhost:5000", "http://localhost:4000/b")'


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        headers = [self.headers.get(name, "-") for name in ("Host", "X-Forwarded-Proto", "X-Forwarded-For")]
        headers += self.headers.get_all("X-Forwarded-Host", []) + self.headers.get_all("Origin", [])
        text = " ".join([NAME, self.path, *headers, body]).strip()

        # The front end is a single-page application, which answers unknown paths with HTML.
        kind = "text/html" if NAME == "front" else "application/json"
        if self.path == "/logo.png":
            kind = "image/png"
        elif self.path == "/app.js":
            kind, text = "text/javascript", SCRIPT

        self.send_response(404 if "missing" in self.path and NAME != "front" else 200)
        self.send_header("Content-Type", kind)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(text.encode() + b"\n")

    do_HEAD = do_POST = do_GET

    def log_request(self, *_):
        pass


ThreadingHTTPServer(("", int(os.environ["port"])), Handler).serve_forever()
