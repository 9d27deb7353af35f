"""Answers each POST with the version and the address of this replica."""
import os
import socket
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ANSWER = f"{os.environ['VERSION']}@{socket.gethostbyname(socket.gethostname())}".encode()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Length", str(len(ANSWER)))
        self.end_headers()
        self.wfile.write(ANSWER)

    def log_message(self, *_):
        pass


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
