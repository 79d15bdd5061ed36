"""A web server with one worker. Requests and checks wait in the kernel's queue of connections, in their order.

After SIGTERM it answers checks with 404, and still serves requests.
"""

import contextlib
import signal
import socket
import threading
import time

from common import SETTINGS

BACKLOG = 4096
# The time to accept and read a request belongs to its service time, unless the server was idle.
OVERHEAD_S = 0.01

service_time = 1 / float(SETTINGS["capacity"])
is_leaving = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: is_leaving.set())
listener = socket.create_server(("", 80), backlog=BACKLOG)
free_at = 0.0
while True:
    connection, _ = listener.accept()
    with connection, contextlib.suppress(ConnectionError):
        is_check = connection.recv(4096).startswith(b"OPTIONS")
        if not is_check:
            free_at = (free_at if time.monotonic() < free_at + OVERHEAD_S else time.monotonic()) + service_time
            time.sleep(max(free_at - time.monotonic(), 0))
        status = b"404 Not Found" if is_check and is_leaving.is_set() else b"200 OK"
        connection.sendall(b"HTTP/1.0 " + status + b"\r\nContent-Length: 0\r\n\r\n")
