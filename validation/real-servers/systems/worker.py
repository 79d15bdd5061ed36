"""Workers renew a key in Redis. A worker is dead when a scan of the reaper does not find its key."""

import asyncio

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star
from lab.trials import wait_between

PACKAGES = Packages("Redis", "redis-server --version", debian="redis-server", pypi="redis")
DEFAULT_SCAN = "scan_every=15"


class Workers(Star):
    settle = 1

    async def start_observer(self) -> None:
        if not any(line.startswith("scan_every") for line in self.experiment.lines):
            self.experiment.lines.append(DEFAULT_SCAN)
        self.scan = self.experiment.number("scan_every")
        self.aftermath, self.period = self.scan + 12, self.experiment.number("renew_every")
        self.store = Host()
        self.store.start("redis-server --protected-mode no --save ''")
        await asyncio.sleep(2)
        self.store.promote()
        self.observer.start(self.experiment.program("reaper", f"host={self.store.address}"), self.on_line)

    async def start_node(self, node: Host) -> None:
        await wait_between(0, self.scan)
        node.start(self.experiment.program("worker", f"host={self.store.address}", f"name={node.name}"))


PRESETS = {"worker-ttl": Workers.measure}
