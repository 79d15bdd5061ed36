"""A server and idle clients of Python's websockets. A node is dead when its connection is no longer open."""

import asyncio

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star

PACKAGES = Packages("websockets", "python -m websockets --version", pypi="websockets")


class Websocket(Star):
    settle, nodes_reconnect = 1, False

    async def start_observer(self) -> None:
        self.period = self.experiment.number("ping_interval")
        self.observer.start(self.experiment.program("websocket_server"), self.on_line)
        await asyncio.sleep(5)

    async def start_node(self, node: Host) -> None:
        node.start(self.experiment.program("websocket_client", f"uri=ws://{self.observer.address}/{node.name}"))


PRESETS = {"websocket": Websocket.measure}
