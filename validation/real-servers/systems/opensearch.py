"""OpenSearch, a fork of Elasticsearch: one cluster manager and four data nodes.

A node is dead when its checks have failed. In the settings with `removal`, it is dead when any node has removed it.
"""

import os
import random
import re
import shutil
from collections import defaultdict
from functools import partial
from pathlib import Path

from lab.hosts import Host, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages(
    "OpenSearch", "ls $(dirname $(which opensearch))/../conda-meta/opensearch-*", conda_forge="opensearch"
)
DATA_NODES = 4
JAVA = "java -XX:+UseParallelGC -XX:TieredStopAtLevel=1 -Xms400m -Xmx400m -XX:-UsePerfData -Dlog4j2.disable.jmx=true"
# On any other address, OpenSearch demands more file descriptors than many test machines allow.
LOOPBACK = """
ip address add 127.0.0.1/32 dev lo
ip address del 127.0.0.1/8 dev lo
sysctl -qw net.ipv4.conf.all.route_localnet=1
ip address add {address}/24 scope global dev eth0"""


def start(host: Host, manager: Host, lines: list[str], on_line: partial[None]) -> None:
    installed = Path(str(shutil.which("opensearch"))).parents[1] / "libexec" / "opensearch"
    shutil.copytree(installed / "config", host.folder / "config")
    # The other modules only make the start slower.
    for name in ("lib", "modules/transport-netty4"):
        shutil.copytree(installed / name, host.folder / name, copy_function=os.symlink)
    for name in ("plugins", "extensions", "bin"):
        (host.folder / name).mkdir()

    host.write(
        "config/opensearch.yml",
        f"node.name: {host.name}",
        f"node.roles: [{'cluster_manager' if host is manager else 'data'}]",
        f"network.host: {host.loopback_address}",
        f"discovery.seed_hosts: [{manager.loopback_address}]",
        f"cluster.initial_cluster_manager_nodes: [{manager.name}]",
        "node.store.allow_mmap: false",
        "logger.org.opensearch.cluster.coordination.FollowersChecker: DEBUG",
        *lines,
    )
    shell(f"chown -hR nobody {host.folder}")
    shell(f"nsenter {host.namespace} sh -ec '{LOOPBACK.format(address=host.loopback_address)}'")
    paths = f"-Dopensearch.path.home={host.folder} -Dopensearch.path.conf={host.folder}/config -Djava.io.tmpdir=."
    java = f"{JAVA} -javaagent:{installed}/agent/opensearch-agent.jar -Dopensearch.distribution.type=tar {paths}"
    as_nobody = "setpriv --reuid=nobody --regid=nogroup --clear-groups"
    host.start(f"{as_nobody} {java} -cp '{installed}/lib/*' org.opensearch.bootstrap.OpenSearch", on_line)


async def measure(experiment: Experiment) -> None:
    manager, nodes = Host(), [Host() for _ in range(DATA_NODES)]
    failed: dict[str, Verdicts] = defaultdict(Verdicts)
    removed: dict[str, Verdicts] = defaultdict(Verdicts)
    members: set[str] = set()

    def on_line(host: Host, line: str) -> None:
        names = re.findall(r"\{(h\d+)\}", line)
        if "marking node as faulty" in line:
            failed[names[0]].note()
            members.discard(names[0])
        elif change := re.search(r"ClusterApplierService.*?(added|removed) (.*?), term", line):
            for name in re.findall(r"\{(h\d+)\}", change[2]):
                if change[1] == "removed":
                    removed[name].note()
                elif host is manager:
                    members.add(name)

    for host in [manager, *nodes]:
        start(host, manager, experiment.lines, partial(on_line, host))

    async def prepare(fault: Fault) -> Trial:
        await until(lambda: len(members) == DATA_NODES)
        for host in [manager, *nodes]:
            host.promote()
        # An outage aligns the checks with the timers of the kernel. So the wait is long enough for any phase.
        await wait_between(3, 14)

        # A removal waits for other nodes that are cut off, so it is measured without them.
        is_removal = experiment.setting.endswith("removal")
        victims = random.sample(nodes, 1 if fault.target == "node" else 2) if is_removal else nodes
        verdicts = removed if is_removal else failed
        return Trial(victims, [{"dead_s": verdicts[host.name]} for host in victims])

    await experiment.repeat(prepare, aftermath=8)


PRESETS = {"elasticsearch": measure}
