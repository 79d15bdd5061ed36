"""A Consul agent checks web servers by HTTP. A node is dead when its check becomes critical."""

import re

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star

PACKAGES = Packages("Consul", "consul version", debian="busybox", conda_forge="consul")


class Consul(Star):
    settle, period = 11, 10

    async def start_observer(self) -> None:
        def check(node: Host) -> str:
            return "\n".join(["{", f'name = "{node.name}"', f'http = "http://{node.address}/"', *lines, "},"])

        lines = self.experiment.lines
        config = self.observer.write("c.hcl", "disable_update_check = true", "checks = [", *map(check, self.nodes), "]")
        options = f"-data-dir=data -bind={self.observer.address} -log-level=debug -config-file={config}"
        self.observer.start(f"env GOMAXPROCS=1 consul agent {options}", self.on_line)

    def on_line(self, line: str) -> None:
        if event := re.search(r"Check (is now critical|status updated): check=(h\d+)( status=passing)?", line):
            self.note(event[2], not event[3])

    async def start_node(self, node: Host) -> None:
        node.write("index.html", "ok")
        node.start("busybox httpd -f -p 80")


PRESETS = {"consul-check": Consul.measure}
