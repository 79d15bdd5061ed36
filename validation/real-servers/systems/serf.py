"""16 Serf agents, which use memberlist with its defaults for a LAN."""

import asyncio
import itertools
import random
import re
from collections import defaultdict
from functools import partial
from time import monotonic as now

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import GAPS, Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Serf", "dpkg-query --show serf", debian="serf")
AGENTS = 16
GROUP_SIZES = {"node": 1, "quarter": 4, "half": 8}
RECONNECT_S = 30


class Cluster:
    def __init__(self) -> None:
        self.hosts = [Host() for _ in range(AGENTS)]
        self.dead = {host.name: Verdicts() for host in self.hosts}
        self.suspected = {host.name: Verdicts() for host in self.hosts}
        self.victim = self.hosts[0]
        self.all_know, self.other_dead, self.healed = Verdicts(), Verdicts(), Verdicts()
        self.is_crash = False

    def is_whole(self) -> bool:
        return not any(verdicts.held_by for verdicts in self.dead.values())

    def on_line(self, observer: Host, line: str) -> None:
        if suspicion := re.search(r"Suspect (h\d+) has failed", line):
            self.suspected[suspicion[1]].note()
        if not (event := re.search(r"EventMember(Join|Failed): (h\d+)", line)):
            return
        has_failed, verdicts = event[1] == "Failed", self.dead[event[2]]
        verdicts.note(has_failed, observer)
        if self.is_whole():
            self.healed.note()
        if event[2] != self.victim.name:
            self.other_dead.note(has_failed)
        elif has_failed and self.is_crash and len(verdicts.held_by) == len(self.hosts) - 1:
            self.all_know.note()
            self.victim.kill()  # After an outage, its own suspicions must not reach the others.

    def start(self, host: Host) -> None:
        for verdicts in self.dead.values():
            verdicts.held_by.add(host)
        join = " ".join(f"-retry-join={other.address}" for other in self.hosts if other.is_running())
        command = f"serf agent -node={host.name} -bind={host.address} -retry-interval=1s {join}"
        host.start(command, partial(self.on_line, host))

    async def prepare(self, fault: Fault) -> Trial:
        for host in self.hosts:
            if not host.is_running():
                self.start(host)
                # Agents that start together would also reconnect together.
                await wait_between(0, 2 * RECONNECT_S / len(self.hosts))
        await until(self.is_whole)
        await wait_between(8, 12)  # Gossip and the health scores of Lifeguard calm down.
        self.victim, self.is_crash = random.choice(self.hosts), not fault.length
        if fault.target == "all":
            await wait_between(30, 31)
            return Trial(self.hosts, [{"dead_s": verdicts} for verdicts in self.dead.values()])
        if fault.kind == "split" or fault.kind in GAPS:
            return await self.prepare_group(fault)
        more = {"all_s": self.all_know} if self.is_crash else {"other_s": self.other_dead}
        return Trial([self.victim], [{"dead_s": self.dead[self.victim.name], **more}])

    async def prepare_group(self, fault: Fault) -> Trial:
        await wait_between(0, RECONNECT_S)
        group = random.sample(self.hosts, GROUP_SIZES[fault.target])
        others = [host for host in self.hosts if host not in group]
        if fault.kind == "split":
            return Trial(group, [{"all_s": self.healed}], is_over=self.is_whole)
        samples = [{"dead_s": self.dead[host.name], "first_s": self.suspected[host.name]} for host in others]
        return Trial(group, samples, others)


class Deployment:
    """One agent after the other leaves with `serf leave`, and a new one joins in its place through one member.

    Times count from the moment at which the agent itself logs the event. Before that, `serf leave` spreads its intent.
    """

    def __init__(self, experiment: Experiment) -> None:
        self.experiment, self.hosts = experiment, [Host() for _ in range(AGENTS)]
        self.names: dict[Host, str] = {}
        self.numbers = itertools.count()
        # By event and name: when each host has logged it.
        self.logged: dict[tuple[str, str], dict[Host, float]] = defaultdict(dict)

    def on_line(self, observer: Host, line: str) -> None:
        # An agent that has missed the intent takes the leave for a failure, but learns of it all the same.
        if event := re.search(r"EventMember(Join|Leave|Failed): (\S+)", line):
            self.logged["join" if event[1] == "Join" else "leave", event[2]].setdefault(observer, now())

    def start(self, host: Host) -> None:
        running = [other for other in self.hosts if other.is_running()]
        join = f"-retry-join={random.choice(running).address} -retry-interval=1s" if running else ""
        self.names[host] = f"{host.name}-{next(self.numbers)}"
        host.start(f"serf agent -node={self.names[host]} -bind={host.address} {join}", partial(self.on_line, host))

    async def record(self, event: str, host: Host) -> None:
        times = self.logged[event, self.names[host]]
        await until(lambda: len(times) == AGENTS)
        delays = [round(time - times[host], 3) for other, time in times.items() if other != host]
        self.experiment.add(Fault(event, 0), times[host], {"dead_s": min(delays), "all_s": max(delays)})
        await wait_between(3, 4)  # The gossip calms down.

    async def measure(self) -> None:
        for host in self.hosts:
            self.start(host)
            await wait_between(0.5, 1.5)
        await wait_between(8, 12)
        while now() < self.experiment.recorder.end:
            host = random.choice(self.hosts)
            leave = await asyncio.create_subprocess_exec(
                "nsenter", host.namespace, "serf", "leave", stdout=asyncio.subprocess.DEVNULL
            )
            await self.record("leave", host)
            await leave.wait()
            await until(lambda host=host: not host.is_running())
            self.start(host)
            await self.record("join", host)


async def measure(experiment: Experiment) -> None:
    if experiment.setting == "planned":
        await experiment.in_parallel(lambda: Deployment(experiment).measure())
    else:
        await experiment.in_parallel(lambda: experiment.repeat(Cluster().prepare, aftermath=6))


PRESETS = {"memberlist-lan": measure}
