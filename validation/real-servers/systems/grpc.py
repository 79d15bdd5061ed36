"""A gRPC client with one open call to each of many servers. A server is dead when the call fails."""

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star

PACKAGES = Packages("grpcio", "python -c 'import grpc; print(grpc.__version__)'", pypi="grpcio")


class Grpc(Star):
    settle = 3

    async def start_observer(self) -> None:
        self.period = self.experiment.number("grpc.keepalive_time_ms") / 1000
        servers = ",".join(node.name for node in self.nodes)
        self.observer.start(self.experiment.program("grpc_client", f"servers={servers}"), self.on_line)

    async def start_node(self, node: Host) -> None:
        node.start(self.experiment.program("grpc_server"))


PRESETS = {"grpc-keepalive": Grpc.measure}
