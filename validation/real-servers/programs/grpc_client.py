"""Keeps a call to each server open, and reports when one begins and fails."""

import threading
import time

import grpc
from common import SETTINGS, numbers, report

OPTIONS = numbers(
    "grpc.keepalive_time_ms",
    "grpc.keepalive_timeout_ms",
    "grpc.http2.ping_timeout_ms",
    "grpc.http2.max_pings_without_data",
)
RETRY_S = 2


def watch(name: str) -> None:
    while True:
        with grpc.insecure_channel(f"ipv4:10.9.0.{name[1:]}:80", list(OPTIONS.items())) as channel:
            try:
                for _ in channel.unary_stream("/lab/watch")(b""):
                    report(name, True)
            except grpc.RpcError:
                report(name, False)
        time.sleep(RETRY_S)


for server in SETTINGS["servers"].split(","):
    threading.Thread(target=watch, args=[server]).start()
threading.Event().wait()
