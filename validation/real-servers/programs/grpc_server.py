"""Sends one message in each call, and then keeps it open."""

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from common import accept_stalls, numbers

accept_stalls()  # Before the library starts its threads.
import grpc


def watch(_: bytes, context: grpc.ServicerContext) -> Iterator[bytes]:
    has_ended = threading.Event()
    context.add_callback(has_ended.set)
    yield b"up"
    has_ended.wait()


handler = grpc.method_handlers_generic_handler("lab", {"watch": grpc.unary_stream_rpc_method_handler(watch)})
options = numbers("grpc.http2.min_ping_interval_without_data_ms")
server = grpc.server(ThreadPoolExecutor(100), [handler], options=list(options.items()))
server.add_insecure_port("0.0.0.0:80")
server.start()
server.wait_for_termination()
