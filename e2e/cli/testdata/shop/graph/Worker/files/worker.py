"""Counts each request in Redis and answers it after 400 ms. SIGTERM ends it at once, with its open requests."""
import socket
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from os import environ


class Page(BaseHTTPRequestHandler):
    def do_POST(self):
        time.sleep(0.4)
        with socket.create_connection((environ["Redis_0_ip"], environ["Redis_0_port"])) as redis:
            redis.sendall(b"INCR visits\r\n")
            visit = int(redis.makefile().readline()[1:])
        page = f"Served by {environ['ROBOCONF_INSTANCE_PATH']} v1 on {self.server.server_port}, visit {visit}\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page)

    def log_request(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128  # the default of 5 is less than the clients


Server(("", int(environ["port"])), Page).serve_forever()
