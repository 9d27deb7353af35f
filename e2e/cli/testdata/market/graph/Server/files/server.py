"""Answers a POST with its name and the answers of the servers that it imports. SIGTERM ends it with its open requests."""
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from os import environ
from urllib.request import urlopen

imported = sorted(name.removesuffix("ip") for name in environ if name.endswith("_0_ip"))
failed = 0


class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200, f"failed: {failed}")

    def do_POST(self):
        global failed
        name = environ["ROBOCONF_INSTANCE_NAME"]
        if "release" in environ:
            time.sleep(0.2)
            name = f"Served by {environ['ROBOCONF_INSTANCE_PATH']} v{environ['release']} on {environ['port']} "
        calls = [urlopen(f"http://{environ[i + 'ip']}:{environ[i + 'port']}", b"").read().decode() for i in imported]
        status = int(environ.get("status", 200))
        failed += status != 200
        self.answer(status, f"{name}({' '.join(calls)})" if calls else name)

    def answer(self, status, page):
        self.send_response(status)
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page.encode())

    def log_request(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128  # the default of 5 is less than the clients


Server(("", int(environ["port"])), Page).serve_forever()
