"""etcd: elections among five members, and leases that etcdctl keeps alive."""

import asyncio
import random
import re
from collections import defaultdict
from functools import partial
from subprocess import DEVNULL, PIPE

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("etcd", "etcd --version", debian="etcd-server etcd-client")


async def ask(member: Host, command: str) -> str:
    command = f"{command} --endpoints {member.address}:2379"
    process = await asyncio.create_subprocess_shell(command, stdout=PIPE, stderr=DEVNULL)
    return (await process.communicate())[0].decode()


class Cluster:
    def __init__(self, size: int, flags: list[str]) -> None:
        self.hosts, self.flags = [Host() for _ in range(size)], " ".join(flags)
        self.leader, self.campaigns, self.elected = self.hosts[0], Verdicts(), Verdicts()
        self.ids: dict[Host, str] = {}

    def on_line(self, host: Host, line: str) -> None:
        if "is starting a new election" in line:
            self.campaigns.note()
        elif "became leader at term" in line:
            self.elected.note()
            self.leader = host
        elif member := re.search(r"(\w+) became follower", line):
            self.ids[host] = member[1]

    def start(self, host: Host) -> None:
        members = ",".join(f"{member.name}=http://{member.address}:2380" for member in self.hosts)
        peer, client = f"http://{host.address}:2380", f"http://{host.address}:2379"
        host.start(
            f"etcd --name {host.name} --pre-vote --initial-cluster {members} {self.flags} "
            f"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} "
            f"--listen-client-urls {client} --advertise-client-urls {client}",
            partial(self.on_line, host),
        )

    def follower(self) -> Host:
        return random.choice([host for host in self.hosts if host is not self.leader] or self.hosts)

    async def repair(self) -> None:
        for host in self.hosts:
            if not host.is_running():
                self.start(host)
                await wait_between(0, 0.4)
        for host in self.hosts:
            while "OK" not in await ask(host, "etcdctl put ready yes"):
                await asyncio.sleep(0.5)

    async def prepare(self, fault: Fault) -> Trial:
        await self.repair()
        await asyncio.sleep(7)  # Stalled connections are replaced.
        # A member keeps its random timeout for a whole term. A new term makes the trials independent.
        await ask(self.leader, f"etcdctl move-leader {self.ids[self.follower()]}")
        await wait_between(2, 4)
        host = self.follower() if fault.target == "observer" else self.leader
        return Trial([host], [{"dead_s": self.elected, "first_s": self.campaigns}])


async def measure_elections(experiment: Experiment) -> None:
    await experiment.in_parallel(lambda: experiment.repeat(Cluster(5, experiment.lines).prepare, aftermath=1))


async def measure_leases(experiment: Experiment) -> None:
    """Each lease has one key. A watch reports when the key is deleted."""
    cluster = Cluster(3 if experiment.setting == "three-members" else 1, [])
    revoked: dict[str, Verdicts] = defaultdict(Verdicts)
    previous_line: dict[Host, str] = {}

    def on_change(member: Host, line: str) -> None:
        if previous_line.get(member) == "DELETE":
            revoked[line].note()
        previous_line[member] = line

    async def prepare(client: Host, fault: Fault) -> Trial:
        client.kill()
        member = cluster.follower()
        lease = (await ask(member, experiment.lines[0])).split()[1]
        await ask(member, f"etcdctl put lease-{lease} held --lease {lease}")
        renewals: list[str] = []
        # By default, the client library sends no gRPC pings.
        flags = f"--endpoints {member.address}:2379 --keepalive-time 0"
        client.start(f"etcdctl {flags} lease keep-alive {lease}", renewals.append)
        await until(lambda: renewals)
        await wait_between(3.5, 21)
        return Trial(
            [cluster.leader if fault.target == "observer" else client], [{"dead_s": revoked[f"lease-{lease}"]}]
        )

    await cluster.repair()
    for member in cluster.hosts:
        Host().start(f"etcdctl --endpoints {member.address}:2379 watch --prefix lease", partial(on_change, member))
    aftermath = 6 if experiment.affects_one_node else 12
    await experiment.in_parallel(lambda: experiment.repeat(partial(prepare, Host()), aftermath))


PRESETS = {"etcd-raft": measure_elections, "etcd-lease": measure_leases}
