"""Answers a POST with its name and the answers of the servers that it imports, and a GET with its number of errors.

SIGTERM ends it at once, with its open requests. It uses plain sockets, because http.server needs more processor time.
"""
import socket
import time
from contextlib import suppress
from os import environ
from threading import Thread

prefixes = sorted(name.removesuffix("ip") for name in environ if name.endswith("_0_ip"))
imported = [(environ[prefix + "ip"], int(environ[prefix + "port"])) for prefix in prefixes]
is_web, status, name = "release" in environ, int(environ.get("status", 200)), environ["ROBOCONF_INSTANCE_NAME"]
if is_web:
    name = f"Served by {environ['ROBOCONF_INSTANCE_PATH']} v{environ['release']} on {environ['port']} "
failed = 0


def call(address):
    with socket.socket() as server:
        server.connect(address)
        server.sendall(b"POST / HTTP/1.0\r\n\r\n")
        return server.recv(4096).decode().split("\r\n\r\n")[1]


def post():
    global failed
    if is_web:
        time.sleep(0.4)
    failed += status != 200
    return status, f"{name}({' '.join(map(call, imported))})" if imported else name


def serve(listener):
    while True:
        with suppress(OSError), listener.accept()[0] as client:  # the client then gets no answer
            code, page = post() if client.recv(4096).startswith(b"POST") else (200, f"failed: {failed}")
            client.sendall(f"HTTP/1.0 {code} -\r\nContent-Length: {len(page)}\r\n\r\n{page}".encode())


listener = socket.create_server(("", int(environ["port"])))
for _ in range(50 if is_web else 2):
    Thread(target=serve, args=[listener]).start()
