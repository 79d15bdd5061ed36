"""Three ZooKeeper servers: their elections, and the sessions of the Java client."""

import random
import re
from collections import defaultdict
from functools import cache, partial
from pathlib import Path

from lab.hosts import FOLDER, Host, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("ZooKeeper", "dpkg-query --show zookeeper", debian="zookeeper default-jdk-headless")
JARS = ["slf4j-simple", "slf4j-api", "zookeeper", "zookeeper-jute", "metrics-core", "snappy-java"]
CLASS_PATH = ":".join([str(FOLDER), *(f"/usr/share/java/{name}.jar" for name in JARS)])
JAVA = f"java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp {CLASS_PATH}"
DEFAULTS = ["tickTime=2000", "syncLimit=5", "initLimit=10", "clientPort=2181", "admin.enableServer=false"]
LEADING, FOLLOWING = "leading - broadcast", "following - broadcast"
SESSIONS = 15


class Ensemble:
    def __init__(self, lines: list[str]) -> None:
        self.states = {Host(): "" for _ in range(3)}
        self.gives_up, self.elected = Verdicts(), Verdicts()
        self.expired: dict[str, Verdicts] = defaultdict(Verdicts)
        servers = [f"server.{number}={host.address}:2888:3888" for number, host in enumerate(self.states, 1)]
        for number, host in enumerate(self.states, 1):
            host.write("myid", str(number))
            host.write("zoo.cfg", *DEFAULTS, f"dataDir={host.folder}", *servers, *lines)

    def on_line(self, host: Host, line: str) -> None:
        if state := line.partition("Peer state changed: ")[2]:
            self.gives_up.note(self.states[host] == FOLLOWING and state != FOLLOWING)
            self.elected.note(state == "leading")
            self.states[host] = state
        elif session := re.search(r"Expiring session (\w+),", line):
            self.expired[session[1]].note()

    def one_that_is(self, state: str) -> Host:
        return random.choice([host for host in self.states if self.states[host] == state])

    async def repair(self) -> None:
        for host in self.states:
            if not host.is_running():
                self.states[host] = ""
                main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
                host.start(f"{JAVA} {main} ./zoo.cfg", partial(self.on_line, host))
        await until(lambda: sorted(self.states.values()) == [FOLLOWING, FOLLOWING, LEADING])

    async def prepare(self, fault: Fault) -> Trial:
        await self.repair()
        await wait_between(3, 5)
        await self.repair()
        host = self.one_that_is(FOLLOWING if fault.target == "observer" else LEADING)
        return Trial([host], [{"dead_s": self.elected, "first_s": self.gives_up}])


async def measure_elections(experiment: Experiment) -> None:
    await experiment.in_parallel(lambda: experiment.repeat(Ensemble(experiment.lines).prepare, aftermath=6))


@cache
def compile_client() -> None:
    shell(f"javac -nowarn -proc:none -cp {CLASS_PATH} -d {FOLDER} '{Path(__file__).with_name('Sessions.java')}'")


async def measure_sessions(experiment: Experiment) -> None:
    compile_client()
    for_client, *for_servers = experiment.lines
    ensemble = Ensemble(for_servers)
    servers = ",".join(host.address for host in ensemble.states)

    async def prepare(client: Host, fault: Fault) -> Trial:
        told_to_client: dict[str, Verdicts] = {}

        def on_line(line: str) -> None:
            if event := re.match(r"(OPENED|EXPIRED) (\w+)", line):
                told_to_client.setdefault(event[2], Verdicts()).note(event[1] == "EXPIRED")

        await ensemble.repair()
        client.kill()
        client.start(f"{JAVA} Sessions {servers} {SESSIONS} {for_client.removeprefix('sessionTimeout=')}", on_line)
        await until(lambda: len(told_to_client) == SESSIONS)
        await wait_between(2, 12)
        if fault.target == "observer":
            # A leader that was replaced logs expiries that have no effect. So the clients are asked.
            return Trial([ensemble.one_that_is(LEADING)], [{"dead_s": told} for told in told_to_client.values()])
        return Trial([client], [{"dead_s": ensemble.expired[session]} for session in told_to_client])

    await experiment.in_parallel(lambda: experiment.repeat(partial(prepare, Host()), aftermath=15))


PRESETS = {"zookeeper-quorum": measure_elections, "zookeeper-session": measure_sessions}
