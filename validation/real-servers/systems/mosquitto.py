"""A Mosquitto broker and idle subscribers. A node is dead when the broker ends its session, for any reason."""

import asyncio
import re

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star
from lab.trials import wait_between

PACKAGES = Packages("Mosquitto", "mosquitto -h", debian="mosquitto mosquitto-clients")
SCAN_S = 6


class Mosquitto(Star):
    aftermath, settle = 20, 1

    async def start_observer(self) -> None:
        self.period = self.experiment.number("keepalive")
        config = self.observer.write("mosquitto.conf", "listener 1883", "allow_anonymous true", "user root")
        self.observer.start(f"mosquitto -c {config}", self.on_line)
        await asyncio.sleep(1)

    def on_line(self, line: str) -> None:
        if event := re.search(r"New client connected from \S+ as (h\d+)", line):
            self.note(event[1], False)
        elif event := re.search(r"lient (h\d+)\b", line):
            self.note(event[1], True)

    async def start_node(self, node: Host) -> None:
        await wait_between(0, SCAN_S)
        node.start(f"mosquitto_sub -h {self.observer.address} -i {node.name} -t idle -k {self.period:g}")


PRESETS = {"mqtt": Mosquitto.measure}
