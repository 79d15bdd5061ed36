"""Four members of Akka Cluster. Without a downing provider, an unreachable member stays and can return."""

import re
from functools import partial

from lab.hosts import Host
from lab.opinions import Opinions
from lab.packages import Packages, java
from lab.trials import Experiment, until

VERSION = "2.6.21"
PACKAGES = Packages("Akka", f"echo {VERSION}", maven={"akka": f"com.typesafe.akka:akka-cluster_2.13:{VERSION}"})
MEMBERS = 4


async def measure(experiment: Experiment) -> None:
    opinions = Opinions(experiment)
    nodes = [Host() for _ in range(MEMBERS)]
    joined: set[str] = set()

    def on_line(host: Host, line: str) -> None:
        if change := re.search(r"Marking node as (UN)?REACHABLE \[Member\(akka://lab@([\d.]+)", line):
            opinions.note(change[2], bool(change[1]), host.address)
        joined.update(re.findall(r"moving node \[(\S+)\] to \[Up\]", line))

    for host in nodes:
        host.write(
            "application.conf",
            "akka.actor.provider = cluster",
            f'akka.remote.artery.canonical.hostname = "{host.address}"',
            f'akka.cluster.seed-nodes = ["akka://lab@{nodes[0].address}:25520"]',
            "akka.cluster.jmx.enabled = off",
            # All members start at once, which takes longer than Akka expects.
            "akka.remote.artery.bind.bind-timeout = 60s",
            "akka.logger-startup-timeout = 60s",
            *experiment.lines,
        )
        host.start(java("akka", 96, "Member"), partial(on_line, host))
    await until(lambda: len(joined) == MEMBERS)
    await opinions.measure_peers(nodes)


PRESETS = {"akka-cluster": measure}
