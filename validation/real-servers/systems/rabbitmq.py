"""A RabbitMQ broker and idle clients of pika. A node is dead when the broker closes its connection, for any reason."""

import re

from lab.hosts import Host
from lab.packages import Packages
from lab.star import Star
from lab.trials import until

PACKAGES = Packages("RabbitMQ", "dpkg-query --show rabbitmq-server", debian="rabbitmq-server", pypi="pika")
ENVIRONMENT = """HOME={folder} RABBITMQ_MNESIA_BASE={folder} RABBITMQ_LOG_BASE={folder} RABBITMQ_LOGS=-
RABBITMQ_CONFIG_FILE={folder}/rabbitmq.conf RABBITMQ_ENABLED_PLUGINS_FILE={folder}/plugins
RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1' RABBITMQ_ALLOW_INPUT=1"""


class RabbitMq(Star):
    aftermath, nodes_reconnect, is_ready = 20, False, False

    async def start_observer(self) -> None:
        # The first task of a client takes up to one timeout. Its own checks have a longer period.
        self.settle = self.experiment.number("heartbeat")
        self.period = 2 * self.settle
        self.observer.write("rabbitmq.conf", "loopback_users = none")
        environment = ENVIRONMENT.format(folder=self.observer.folder)
        self.observer.start(f"env {environment} /usr/lib/rabbitmq/bin/rabbitmq-server -noinput", self.on_line)
        await until(lambda: self.is_ready)

    def on_line(self, line: str) -> None:
        self.is_ready |= "Server startup complete" in line
        if event := re.search(r"(accepting|closing) AMQP connection \S+ \(10\.9\.0\.(\d+):", line):
            self.note(f"h{event[2]}", event[1] == "closing")

    async def start_node(self, node: Host) -> None:
        node.start(self.experiment.program("pika_client", f"host={self.observer.address}"))


PRESETS = {"rabbitmq": RabbitMq.measure}
