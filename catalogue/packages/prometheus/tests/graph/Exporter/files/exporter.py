import os
from http.server import BaseHTTPRequestHandler, HTTPServer

pages = {os.environ["path"]: b""}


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


HTTPServer(("", int(os.environ["port"])), Handler).serve_forever()
