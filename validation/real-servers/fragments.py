#!/usr/bin/env python3
"""Sends UDP messages of several sizes between two hosts that lose 10 % of their packets. Needs Debian and root.

It prints the rows of fragments.csv.
"""

import asyncio
import errno
import os
import socket
import sys
import time

from lab import hosts, packages
from lab.hosts import Host

# One packet, just two, the table of 1000 nodes, the largest message, and one byte more.
SIZES = [1472, 1473, 8036, 20_000, 65_507, 65_508]
MESSAGES = 4000
PORT = 4000
# The kernel keeps only 4 MB of incomplete messages, and then loses further ones. With these two, it never has so many.
REASSEMBLY_S = 1
BYTES_PER_S = 1e6


def send(address: str, size: int) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for _ in range(MESSAGES):
            try:
                sender.sendto(bytes(size), (address, PORT))
            except OSError as error:
                if error.errno != errno.EMSGSIZE:
                    raise
                print("refused", flush=True)
                return
            time.sleep(size / BYTES_PER_S)


def receive() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as receiver:
        receiver.bind(("", PORT))
        print("ready", flush=True)
        while True:
            print(len(receiver.recv(1 << 16)), flush=True)


async def measure() -> None:
    sender, receiver = Host(), Host()
    lines: list[str] = []
    hosts.shell(f"nsenter {receiver.namespace} sysctl -qw net.ipv4.ipfrag_time={REASSEMBLY_S}")
    receiver.start(f"{sys.executable} {__file__} receive", lines.append)
    while "ready" not in lines:
        await asyncio.sleep(0.1)

    print("bytes,loss,sent,received")
    with receiver.fault("loss10"):
        for size in SIZES:
            sender.start(f"{sys.executable} {__file__} send {receiver.address} {size}", lines.append)
            while sender.is_running():
                await asyncio.sleep(1)
            await asyncio.sleep(REASSEMBLY_S)
            print(size, 0.1, 0 if "refused" in lines else MESSAGES, lines.count(str(size)), sep=",")


def main() -> None:
    match sys.argv[1:]:
        case ["send", address, size]:
            send(address, int(size))
        case ["receive"]:
            receive()
        case [] if os.getpid() == 1:
            hosts.create_network()
            # A bridge with a firewall would put the fragments together, and drop whole messages.
            hosts.shell("sysctl -qe -w net.bridge.bridge-nf-call-iptables=0")
            asyncio.run(measure())
        case [] if os.geteuid() == 0:
            packages.install(packages.Packages("Linux", "uname -r"), hosts.FOLDER)
            hosts.restart_in_namespaces()
        case _:
            sys.exit("error: run this with sudo, and without arguments")


if __name__ == "__main__":
    main()
