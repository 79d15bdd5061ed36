"""Kafka: brokers with three KRaft controllers or with ZooKeeper, and consumers that are alone in their groups."""

import contextlib
import re
from collections.abc import Callable, Iterator
from functools import partial

from lab.hosts import Host, shell
from lab.opinions import Opinions
from lab.packages import Packages, java
from lab.trials import Experiment, until

NEW, OLD = "4.4.0", "3.9.1"
ARTIFACTS = "org.apache.kafka:kafka_2.13:{} org.slf4j:slf4j-simple:1.7.36"
PACKAGES = Packages("Kafka", f"echo {NEW}", maven={f"kafka-{one}": ARTIFACTS.format(one) for one in (NEW, OLD)})
BROKERS = 5
# Dozens of servers share one machine.
SMALL = [
    "log.dirs=data",
    "log.cleaner.dedupe.buffer.size=2000000",
    "num.io.threads=2",
    "num.network.threads=1",
    "background.threads=2",
]
LISTENERS = {"broker": "PLAINTEXT://{}:9092", "controller": "CONTROLLER://{}:9093"}
CLUSTER_ID = "AAAAAAAAAAAAAAAAAAAAQQ"


def node_id(host: Host) -> str:
    return host.name.removeprefix("h")


async def start_kraft(
    version: str, host: Host, roles: str, voters: list[Host], lines: list[str], on_line: Callable[[str], None]
) -> None:
    host.write(
        "server.properties",
        *SMALL,
        *lines,
        f"process.roles={roles}",
        f"node.id={node_id(host)}",
        "listeners=" + ",".join(LISTENERS[role].format(host.address) for role in roles.split(",")),
        "controller.listener.names=CONTROLLER",
        "controller.quorum.voters=" + ",".join(f"{node_id(voter)}@{voter.address}:9093" for voter in voters),
    )
    command = java(f"kafka-{version}", 200)
    await host.run(f"{command} kafka.tools.StorageTool format -t {CLUSTER_ID} -c server.properties")
    host.start(f"{command} kafka.Kafka server.properties", on_line)


async def measure_kraft(version: str, experiment: Experiment) -> None:
    experiment.version = f"Kafka {version}"
    opinions = Opinions(experiment)
    controllers = [Host() for _ in range(3)]
    brokers = [Host() for _ in range(BROKERS)]
    addresses = {node_id(host): host.address for host in brokers}
    active = controllers[0]

    def on_line(host: Host, line: str) -> None:
        nonlocal active
        if "Becoming the active controller" in line:
            active = host
        change = re.search(r"Replayed BrokerRegistrationChangeRecord.*?brokerId=(\d+).*?fenced=(-?1)", line)
        # The verdicts of an isolated or deposed controller are never committed.
        if change and host is active and not host.is_faulty:
            opinions.note(addresses[change[1]], change[2] == "1")

    async with experiment.recorder.starting:
        for host in controllers:
            await start_kraft(version, host, "controller", controllers, experiment.lines, partial(on_line, host))
        for host in brokers:
            opinions.note(host.address, is_dead=True)
            await start_kraft(version, host, "broker", controllers, experiment.lines, lambda _: None)
        await until(lambda: not opinions.dead)

    if experiment.affects_one_node:
        await opinions.measure_each(brokers)
    else:
        await opinions.measure_monitor(brokers, lambda: active)


async def measure_with_zookeeper(experiment: Experiment) -> None:
    experiment.version = f"Kafka {OLD}"
    opinions, server = Opinions(experiment), Host()
    brokers = [Host() for _ in range(experiment.copies)]
    sessions: dict[Host, str] = {}

    def on_line(host: Host, line: str) -> None:
        if session := re.search(r"Session establishment complete.*session id = (\w+)", line):
            sessions[host] = session[1]
        elif "Registered broker" in line:
            opinions.note(host.address, is_dead=False)
        for broker, name in sessions.items():
            if f"Expiring session {name}," in line:
                opinions.note(broker.address, is_dead=True)

    # To its clients, one server with three addresses looks like an ensemble.
    addresses = [server.address, "10.9.0.253", "10.9.0.254"]
    for address in addresses[1:]:
        shell(f"ip -n {server.name} address add {address}/24 dev eth0")
    server.write("zoo.cfg", "tickTime=2000", "dataDir=data", "clientPort=2181", "admin.enableServer=false")

    command = java(f"kafka-{OLD}", 200)
    async with experiment.recorder.starting:
        server.start(f"{command} org.apache.zookeeper.server.ZooKeeperServerMain zoo.cfg", partial(on_line, server))
        for host in brokers:
            opinions.note(host.address, is_dead=True)
            own = [f"broker.id={node_id(host)}", "listeners=" + LISTENERS["broker"].format(host.address)]
            host.write("server.properties", *SMALL, *own, *experiment.lines, "zookeeper.connect=" + ",".join(addresses))
            host.start(f"{command} kafka.Kafka server.properties", partial(on_line, host))
            await until(lambda: not opinions.dead)
    await opinions.measure_each(brokers)


class Consumer(Host):
    @contextlib.contextmanager
    def fault(self, kind: str) -> Iterator[None]:
        """Java keeps a signal of a stall for itself, so `Reader` looks for a file."""
        if kind == "stall":
            flag = self.write("stall")
            yield
            flag.unlink()
        else:
            with super().fault(kind):
                yield


async def measure_consumers(experiment: Experiment) -> None:
    opinions, broker = Opinions(experiment), Host()
    consumers: list[Host] = [Consumer() for _ in range(experiment.copies)]
    members: dict[Host, str] = {}

    def on_line_of_consumer(host: Host, line: str) -> None:
        if line.startswith("ASSIGNED"):
            members[host] = line.split()[1]
            opinions.note(host.address, is_dead=False)

    def on_line(line: str) -> None:
        if re.search("has failed, removing|has left group|fenced from the group|left the consumer group", line):
            for host, member in members.items():
                if member in line:
                    opinions.note(host.address, is_dead=True)

    reader = java(f"kafka-{NEW}", 48, "Reader")
    if "group.protocol=consumer" in experiment.lines:
        reader = f"nice -n 19 {reader}"  # It keeps a core busy during an outage.
    alone = [
        "offsets.topic.replication.factor=1",
        "offsets.topic.num.partitions=1",
        "group.initial.rebalance.delay.ms=0",
    ]
    async with experiment.recorder.starting:
        await start_kraft(NEW, broker, "broker,controller", [broker], alone, on_line)
        for host in consumers:
            opinions.note(host.address, is_dead=True)
            own = [f"bootstrap.servers={broker.address}:9092", f"group.id={host.name}"]
            host.write("consumer.properties", *own, *experiment.lines)
            host.start(reader, partial(on_line_of_consumer, host))
            await until(lambda: not opinions.dead)
    await opinions.measure_each(consumers)


PRESETS = {
    "kafka-broker-kraft": partial(measure_kraft, NEW),
    "kafka-broker-kraft-3": partial(measure_kraft, OLD),
    "kafka-broker-zk": measure_with_zookeeper,
    "kafka-consumer": measure_consumers,
}
