"""A Cassandra cluster without data, of which three nodes are seeds."""

import re
from functools import partial

from lab.hosts import Host
from lab.opinions import Opinions
from lab.packages import JARS, Packages, java
from lab.trials import Experiment, until

VERSION = "5.0.9"
PACKAGES = Packages(
    "Cassandra", f"echo {VERSION}", maven={"cassandra": f"org.apache.cassandra:cassandra-all:{VERSION}"}
)
NODES, SEEDS = 5, 3
# Cassandra needs the internals of these packages, by module.
OPENED = {
    "java.base": "java.io java.nio java.lang java.lang.reflect java.util java.util.concurrent "
    "java.util.concurrent.atomic sun.nio.ch jdk.internal.misc jdk.internal.ref",
    "java.rmi": "sun.rmi.registry",
    "java.management.rmi": "com.sun.jmx.remote.internal.rmi",
    "jdk.management": "com.sun.management.internal",
}
PROPERTIES = [
    "-Dcassandra-foreground=yes",
    "-Dcassandra.storagedir=data",
    "-Dcassandra.skip_wait_for_gossip_to_settle=0",
    "-Dlogback.configurationFile=log.xml",
]
LOGGING = """<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%level %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>"""
CONFIGURATION = """
listen_address: {address}
rpc_address: {address}
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
num_tokens: 1
endpoint_snitch: SimpleSnitch
commitlog_sync: periodic
commitlog_sync_period: 10s
auto_bootstrap: false
start_native_transport: false
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: {seeds}"""


async def measure(experiment: Experiment) -> None:
    opinions = Opinions(experiment)
    nodes = [Host() for _ in range(int(experiment.value("cluster.nodes") or NODES))]
    starting: set[Host] = set()

    def on_line(host: Host, line: str) -> None:
        if change := re.search(r"InetAddress \S*/([\d.]+):7000 is now (DOWN|UP)", line):
            opinions.note(change[1], change[2] == "DOWN", host.address)
        elif "Startup complete" in line:
            starting.discard(host)

    opens = [f"--add-opens {module}/{name}=ALL-UNNAMED" for module, names in OPENED.items() for name in names.split()]
    command = " ".join(
        [java("cassandra", 320), *opens, *PROPERTIES, f"-javaagent:{next(JARS.glob('cassandra/jamm*'))}"]
    )
    seeds = ",".join(node.address for node in nodes[:SEEDS])
    async with experiment.recorder.starting:
        for host in nodes:
            host.write("log.xml", LOGGING)
            text = CONFIGURATION.format(address=host.address, seeds=seeds)
            config = host.write("cassandra.yaml", text, *experiment.lines)
            main = "org.apache.cassandra.service.CassandraDaemon"
            host.start(f"{command} -Dcassandra.config=file://{config} {main}", partial(on_line, host))
            starting.add(host)
            # The seeds wait for each other, so they start together.
            await until(lambda: len(starting) < SEEDS)
        await until(lambda: not starting)
    await opinions.measure_peers(nodes)


PRESETS = {"cassandra": measure}
