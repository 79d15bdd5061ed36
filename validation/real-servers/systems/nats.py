"""A NATS server, and idle clients that only answer its pings. A node is dead when the server closes its connection."""

import asyncio
import re

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star

PACKAGES = Packages("NATS", "nats-server -v", debian="nats-server")
CLIENT = r"""
exec 3<>/dev/tcp/$1/4222
printf 'CONNECT {"verbose":false}\r\nPING\r\n' >&3
while read -r line <&3; do case $line in PING*) printf 'PONG\r\n' >&3;; esac; done"""


class Nats(Star):
    settle, nodes_reconnect = 5, False

    async def start_observer(self) -> None:
        self.period = self.experiment.number("ping_interval")
        config = self.observer.write("nats.conf", *self.experiment.lines)
        self.observer.start(f"env GOMAXPROCS=1 nats-server -D -c {config}", self.on_line)
        await asyncio.sleep(2)

    def on_line(self, line: str) -> None:
        if event := re.search(r"10\.9\.0\.(\d+):\d+ - cid.*Client connection (created|closed)", line):
            self.note(f"h{event[1]}", event[2] == "closed")

    async def start_node(self, node: Host) -> None:
        node.start(f"bash {node.write('client', CLIENT)} {self.observer.address}")


PRESETS = {"nats": Nats.measure}
