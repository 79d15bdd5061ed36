#!/usr/bin/env python3
"""Installs a real hierarchy, injects the faults of trials.py, and records what it believes. Needs Debian and root."""

import argparse
import asyncio
import csv
import itertools
import os
import random
import re
import signal
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from systems import SYSTEMS, TOP, Ganglia, Mosquitto, address
from trials import (
    COORDINATOR,
    GROUP_SIZE,
    GROWTH_OF_UPLINK,
    MESSAGES_BELOW,
    MESSAGES_ON_UPLINK,
    PACKET_LOSS,
    TRIALS,
    Event,
    Fault,
    Subject,
    Trial,
)

# Two groups stay without faults, to count their traffic. In the next two, each member has trials of its own.
# The rest are for faults of coordinators and uplinks.
SMALL_QUIET_GROUP, LARGE_QUIET_GROUP = 0, 1
GROUPS_OF_MEMBERS = (2, 3)
SIZES = [10, 40, 25, 25, *[GROUP_SIZE] * 36]
GROUPS_OF_COORDINATORS = range(4, len(SIZES))

FAULT_RULES = f"""
table ip lab {{
    set hosts {{ type ipv4_addr; }}
    set outage {{ type ipv4_addr . ipv4_addr; }}
    set loss {{ type ipv4_addr . ipv4_addr; }}
    chain faults {{
        type filter hook input priority 0
        ip saddr @hosts drop
        ip daddr @hosts drop
        ip saddr . ip daddr @outage drop
        ip saddr . ip daddr @loss numgen random mod 100 < {round(100 * PACKET_LOSS)} drop
    }}
}}
"""


async def nft(commands: str) -> str:
    process = await asyncio.create_subprocess_exec("nft", "-f", "-", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    output, _ = await process.communicate(commands.encode())
    if process.returncode != 0:
        raise RuntimeError(f"nft has refused this: {commands}")
    return output.decode()


def append_rows(path: Path, columns: list[str], rows: list[list[object]]) -> None:
    is_new = not path.exists()
    with path.open("a") as file:
        csv.writer(file, lineterminator="\n").writerows([columns, *rows] if is_new else rows)


class Recording:
    def __init__(self, name: str, system: Mosquitto | Ganglia, out: Path) -> None:
        self.name, self.system, self.out = name, system, out
        self.processes: dict[tuple[int, Subject], subprocess.Popen[bytes]] = {}
        self.is_down: dict[tuple[str, int, Subject], bool] = {}
        # For each group and subject: the time, the observer, and whether the subject is down.
        self.changes: dict[tuple[int, Subject], list[tuple[float, str, bool]]] = defaultdict(list)
        # When this script itself was late, and by how much.
        self.stalls: list[tuple[float, float]] = []

    def note(self, now: float, observer: str, group: int, subject: Subject, is_down: bool) -> None:
        if self.is_down.get((observer, group, subject)) != is_down:
            self.is_down[observer, group, subject] = is_down
            self.changes[group, subject].append((now, observer, is_down))

    async def run(self, trials: list[Trial], seconds: float) -> None:
        await nft(FAULT_RULES)
        async with asyncio.TaskGroup() as background:
            await self.start_cluster()
            watchers = [self.system.watch_coordinator(self.note, group) for group in GROUPS_OF_MEMBERS]
            watchers += [self.system.watch_top(self.note), self.watch_stalls()]
            tasks = [background.create_task(watcher) for watcher in watchers]

            await self.count_traffic()
            start = time.time()
            units = []
            if of_members := [trial for trial in trials if trial.faults[0].target == "member"]:
                cycle = itertools.cycle(of_members)
                units += [(group, [member], cycle) for group in GROUPS_OF_MEMBERS for member in range(SIZES[group])]
            if others := [trial for trial in trials if trial not in of_members]:
                cycle = itertools.cycle(others)
                units += [(group, list(range(GROUP_SIZE)), cycle) for group in GROUPS_OF_COORDINATORS]
            await asyncio.gather(*(self.repeat(*unit, start + seconds) for unit in units))
            await self.write_traffic(time.time() - start)
            for task in tasks:
                task.cancel()

    async def start_cluster(self) -> None:
        """Processes start at random times, so that their timers have different phases."""
        self.system.start_top(len(SIZES))
        for group in range(len(SIZES)):
            await asyncio.sleep(random.uniform(0.1, 0.3))
            self.processes[group, COORDINATOR] = self.system.start(group, COORDINATOR)
        members = [(group, member) for group, size in enumerate(SIZES) for member in range(size)]
        random.shuffle(members)
        for member in members:
            await asyncio.sleep(self.system.periods_s[0] / len(members))
            self.processes[member] = self.system.start(*member)

    async def watch_stalls(self) -> None:
        step_s = 0.05
        while True:
            due = time.time() + step_s
            await asyncio.sleep(step_s)
            self.stalls.append((time.time(), time.time() - due))

    async def repeat(self, group: int, members: list[int], trials: Iterator[Trial], end: float) -> None:
        """Tries one fault after the other on these members, or on their coordinator."""
        subjects: list[Subject] = [*members]
        if self.system.top_watches_coordinators and len(members) > 1:
            subjects.append(COORDINATOR)

        def is_healthy() -> bool:
            return all(self.is_down.get(("T", group, subject)) is False for subject in subjects)

        while time.time() < end:
            if not is_healthy():
                await asyncio.sleep(1)
                continue
            # The fault must meet each timer in a random phase, and long after the last trial.
            await asyncio.sleep(sum(random.uniform(0.75 * period, 1.75 * period) for period in self.system.periods_s))
            trial, start = next(trials), time.time()
            if not is_healthy() or start + trial.watched_s > end:
                continue
            faults = (self.inject(fault, group, members[0], start, trial) for fault in trial.faults)
            await asyncio.gather(asyncio.sleep(trial.watched_s + Ganglia.LOOK_EVERY_S), *faults)

            events = [
                Event(now - start, observer, subject - members[0] if isinstance(subject, int) else subject, is_down)
                for subject in subjects
                for now, observer, is_down in self.changes[group, subject]
                if 0 <= now - start <= trial.watched_s
            ]
            text = " ".join(map(str, sorted(events, key=lambda event: event.time_s)))
            stall_s = max(late for now, late in self.stalls if now >= start)
            row: list[object] = [self.name, trial.name, group, round(stall_s, 3), text]
            append_rows(self.out / "samples.csv", ["system", "trial", "group", "stall_s", "events"], [row])

    async def inject(self, fault: Fault, group: int, member: int, start: float, trial: Trial) -> None:
        subject = member if fault.target == "member" else COORDINATOR
        end = start + (fault.start_s + fault.length_s if fault.length_s else trial.watched_s)
        await asyncio.sleep(start + fault.start_s - time.time())

        process = self.processes[group, subject]
        if fault.kind == "kill":
            process.kill()
            await asyncio.sleep(end - time.time())
            process.wait()
            self.processes[group, subject] = self.system.start(group, subject)
        elif fault.kind in ("stop", "pause"):
            process.send_signal(signal.SIGSTOP)
            await asyncio.sleep(end - time.time())
            process.send_signal(signal.SIGCONT)
        else:
            uplink = self.system.uplink(group)
            hosts = {address(group, subject), uplink} if subject == COORDINATOR else {address(group, subject)}
            if fault.target == "uplink":
                elements = f"{fault.kind} {{ {uplink} . {TOP}, {TOP} . {uplink} }}"
            else:
                elements = f"hosts {{ {', '.join(hosts)} }}"
            await nft(f"add element ip lab {elements}")
            await asyncio.sleep(end - time.time())
            await nft(f"delete element ip lab {elements}")

    async def count_traffic(self) -> None:
        def between(source: str, destination: str) -> str:
            return f"ip saddr {source} ip daddr {destination}"

        group, upwards = f"127.1.{LARGE_QUIET_GROUP}.0/24", self.system.upwards(LARGE_QUIET_GROUP)
        counters = {
            "below": f"{between(group, group)} {self.system.message}",
            "up": f"{between(*upwards)} {self.system.message_upwards}",
            "down": f"{between(*reversed(upwards))} tcp flags psh",
            "small": between(*self.system.upwards(SMALL_QUIET_GROUP)),
            "large": between(*upwards),
        }
        rules = "".join(f'{rule} counter comment "{name}"\n' for name, rule in counters.items())
        await nft(f"table ip lab {{ chain traffic {{ type filter hook input priority 1\n{rules} }}\n}}")

    async def write_traffic(self, seconds: float) -> None:
        counted = re.findall(r'packets (\d+) bytes (\d+) comment "(.*)"', await nft("list chain ip lab traffic"))
        packets = {name: int(count) for count, _, name in counted}
        sizes = {name: int(size) for _, size, name in counted}
        values = {
            MESSAGES_BELOW: packets["below"] / seconds,
            MESSAGES_ON_UPLINK: (packets["up"] + packets["down"]) / seconds,
            GROWTH_OF_UPLINK: sizes["large"] / sizes["small"],
        }
        rows: list[list[object]] = [[self.name, measure, round(value, 4)] for measure, value in values.items()]
        append_rows(self.out / "traffic.csv", ["system", "measure", "value"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog="Debian starts the services that it installs.")
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("out", type=Path, help="the folder to which samples are added")
    parser.add_argument("--minutes", type=float, default=25, help="how long trials go on (default: 25)")
    parser.add_argument("--only", default="", help="a pattern for the names of the trials, such as 'killed'")
    arguments = parser.parse_args()
    trials = [trial for trial in TRIALS[arguments.system] if re.search(arguments.only, trial.name)]
    if not trials:
        parser.error("no trial matches; trials.py has their names")
    if os.geteuid() != 0:
        sys.exit("error: network namespaces need root; run this with sudo")

    system = SYSTEMS[arguments.system]
    if os.getpid() != 1:
        packages = f"iproute2 nftables {system.packages}".split()
        subprocess.run(["apt-get", "install", "--yes", "--no-install-recommends", *packages], check=True)
        # In namespaces of its own, the script is process 1, and the kernel ends all servers with it.
        unshare = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", [*unshare, sys.executable, *sys.argv])

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    logs = arguments.out.resolve() / f"{arguments.system}-logs"
    logs.mkdir(parents=True, exist_ok=True)
    print(f"Keep the machine idle. The servers write to {logs}.", flush=True)
    asyncio.run(Recording(arguments.system, system(logs), arguments.out).run(trials, 60 * arguments.minutes))


if __name__ == "__main__":
    main()
