"""Three Corosync nodes. One is dead when another forms a membership without it. `first_s` is the loss of the token."""

import random
import re
from functools import partial

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Corosync", "corosync -v", debian="corosync")
NODES = 3
OWN_FILES = "mount -t tmpfs none /dev/shm; touch /run/corosync.pid pid; mount --bind pid /run/corosync.pid"


def section(name: str, *lines: str) -> str:
    return "\n".join([f"{name} {{", *lines, "}"])


async def measure_cluster(experiment: Experiment) -> None:
    hosts = {number: Host() for number in range(1, NODES + 1)}
    dead, token_lost, other_dead, victim = Verdicts(), Verdicts(), Verdicts(), 1
    members: dict[int, int] = {}
    nodes = [section("node", f"ring0_addr: {host.address}", f"nodeid: {number}") for number, host in hosts.items()]
    for host in hosts.values():
        host.write(
            "corosync.conf",
            section("totem", "version: 2", "cluster_name: lab", *experiment.lines),
            section("nodelist", *nodes),
            section("quorum", "provider: corosync_votequorum"),
            section("logging", "to_stderr: yes", "to_syslog: no"),
            section("system", "sched_rr: no", "move_to_root_cgroup: no", f"state_dir: {host.folder}"),
        )

    def on_line(number: int, line: str) -> None:
        if size := re.search(r"\] Members\[(\d)\]", line):
            members[number] = int(size[1])
        if number == victim:
            return
        if "A processor failed" in line:
            token_lost.note()
        if event := re.search(r"A new membership.* left: ([\d ]+)", line):
            for left in event[1].split():
                (dead if int(left) == victim else other_dead).note()

    async def prepare(_: Fault) -> Trial:
        nonlocal victim
        for number, host in hosts.items():
            if not host.is_running():
                members[number] = 0
                command = f"{OWN_FILES}; exec corosync -f -c {host.folder}/corosync.conf"
                host.start(f"unshare --mount sh -c '{command}'", partial(on_line, number))
        await until(lambda: set(members.values()) == {NODES})
        for host in hosts.values():
            host.promote()
        await wait_between(6, 11)
        await until(lambda: set(members.values()) == {NODES})
        victim = random.choice(list(hosts))
        return Trial([hosts[victim]], [{"dead_s": dead, "first_s": token_lost, "other_s": other_dead}])

    await experiment.repeat(prepare, aftermath=9)


PRESETS = {"corosync": lambda experiment: experiment.in_parallel(lambda: measure_cluster(experiment))}
