"""Answers each GET with what users answers to a POST. It keeps one connection to users, and never tries again."""
import os
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import urlsplit

users = HTTPConnection(urlsplit(os.environ["USERS_URL"]).netloc, timeout=20)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            users.request("POST", "/", b"order")
            response = users.getresponse()
            status, body = response.status, response.read()
        except (OSError, HTTPException) as error:
            users.close()
            status, body = 502, str(error).encode()

        self.send_response(status)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


HTTPServer(("", 8000), Handler).serve_forever()
