"""Starts the processes of Mosquitto and Ganglia, and notes what they believe. Each has its own loopback address."""

import asyncio
import re
import subprocess
import time
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from pathlib import Path

from trials import COORDINATOR, Subject

TOP = "127.0.0.1"
# The last part of the address of a group's first member.
FIRST_MEMBER = 10

# It gets the time, the observer, the group, the subject, and whether that is down.
Note = Callable[[float, str, int, Subject, bool], None]
Watcher = Coroutine[None, None, None]


def address(group: int, subject: Subject) -> str:
    return f"127.1.{group}.{FIRST_MEMBER + subject if isinstance(subject, int) else 1}"


@dataclass
class Servers:
    # For configurations and logs.
    folder: Path

    def spawn(self, name: str, command: list[str], config: str = "") -> subprocess.Popen[bytes]:
        if config:
            path = self.folder / f"{name}.conf"
            path.write_text(config)
            command = [*command, "-c", str(path)]
        with (self.folder / f"{name}.log").open("a") as log:
            return subprocess.Popen(command, stdout=log, stderr=log)


class Mosquitto(Servers):
    """Clients with a last will connect to edge brokers, which have bridges to a central broker."""

    packages = "mosquitto mosquitto-clients libmosquitto-dev gcc"
    # The keepalive, and the period in which a broker looks for silent clients.
    periods_s = (10, 6)
    top_watches_coordinators = True
    # What nftables counts as a message: below a coordinator, and on the uplink.
    message, message_upwards = "tcp flags psh", "tcp flags psh"

    def uplink(self, group: int) -> str:
        """An address that only the uplink of this group uses. Version 2.0.11 ignores bridge_bind_address."""
        return f"127.2.{group}.1"

    def upwards(self, group: int) -> tuple[str, str]:
        return TOP, self.uplink(group)

    def start_top(self, groups: int) -> None:
        source = Path(__file__).with_name("member.c")
        # Before GCC 14, C23 only has this name.
        compiler = ["gcc", "-std=gnu2x", "-Wall", "-Wextra"]
        subprocess.run([*compiler, "-o", self.folder / "member", source, "-lmosquitto"], check=True)
        self.spawn("top", ["mosquitto"], "user root\nlistener 1884 0.0.0.0\nallow_anonymous true\n")

    def start(self, group: int, subject: Subject) -> subprocess.Popen[bytes]:
        name, own_address = f"{group}-{subject}", address(group, subject)
        if subject != COORDINATOR:
            return self.spawn("members", [f"{self.folder}/member", name, own_address, address(group, COORDINATOR)])
        config = f"""
            user root
            listener 1883 {own_address}
            allow_anonymous true
            connection edge
            address {self.uplink(group)}:1884
            remote_clientid {name}
            keepalive_interval 10
            restart_timeout 5
            topic status/# out 1
        """
        return self.spawn(name, ["mosquitto"], "".join(line.strip() + "\n" for line in config.splitlines()))

    def watch_top(self, note: Note) -> Watcher:
        return self.subscribe(note, "T", ["-h", TOP, "-p", "1884", "-t", "$SYS/broker/connection/+/state"])

    def watch_coordinator(self, note: Note, group: int) -> Watcher:
        return self.subscribe(note, "C", ["-h", address(group, COORDINATOR)])

    async def subscribe(self, note: Note, observer: str, options: list[str]) -> None:
        command = ["mosquitto_sub", *options, "-t", "status/#", "-k", "3600", "-v"]
        process = await asyncio.create_subprocess_exec(*command, stdout=subprocess.PIPE)
        assert process.stdout
        async for line in process.stdout:
            [(group, subject, status)] = re.findall(r"/(\d+)-(\w+)\S* (\d)", line.decode())
            note(time.time(), observer, int(group), subject if subject == COORDINATOR else int(subject), status == "0")


class Ganglia(Servers):
    """Each host runs gmond, and sends to a collecting gmond. At the top, gmetad polls the collectors."""

    packages = "ganglia-monitor gmetad"
    # The heartbeats, and the polls of gmetad.
    periods_s = (20, 15)
    top_watches_coordinators = False
    # A poll counts as one message, whatever its packets.
    message, message_upwards = "meta l4proto udp", "tcp flags syn"
    # How often this script asks for the ages of the hosts.
    LOOK_EVERY_S = 0.5

    def uplink(self, group: int) -> str:
        return address(group, COORDINATOR)

    def upwards(self, group: int) -> tuple[str, str]:
        return self.uplink(group), TOP

    def start_top(self, groups: int) -> None:
        sources = "".join(f'data_source "g{group}" {self.uplink(group)}\n' for group in range(groups))
        self.spawn("top", ["gmetad", "-d", "1"], f'setuid off\nwrite_rrds off\nrrd_rootdir "{self.folder}"\n{sources}')

    def start(self, group: int, subject: Subject) -> subprocess.Popen[bytes]:
        bind = f"bind = {address(group, subject)}\nport = 8649"
        if subject == COORDINATOR:
            role, channels = "mute", f"udp_recv_channel {{ {bind} }}\ntcp_accept_channel {{ {bind} }}"
        else:
            role = "deaf"
            channels = f"""
                udp_send_channel {{ {bind}\nhost = {address(group, COORDINATOR)} }}
                modules {{ module {{ name = "core_metrics" }} }}
                collection_group {{ collect_once = yes\ntime_threshold = 20\nmetric {{ name = "heartbeat" }} }}
            """
        common = f'cluster {{ name = "g{group}" }}\nglobals {{ daemonize = no\nsetuid = no\n{role} = yes }}\n'
        return self.spawn(f"{group}-{subject}", ["gmond"], common + channels)

    def watch_top(self, note: Note) -> Watcher:
        return self.poll(note, "T", TOP, 8651)

    def watch_coordinator(self, note: Note, group: int) -> Watcher:
        return self.poll(note, "C", address(group, COORDINATOR), 8649)

    async def poll(self, note: Note, observer: str, host: str, port: int) -> None:
        """gmetad takes a host for down if its age TN is at least four times TMAX."""
        hosts = rb'<HOST NAME="[^"]*" IP="127\.1\.(\d+)\.(\d+)"[^>]*? TN="(\d+)" TMAX="(\d+)"'
        just_after = 0.01
        while True:
            await asyncio.sleep(self.LOOK_EVERY_S - time.time() % self.LOOK_EVERY_S + just_after)
            now = time.time()
            reader, writer = await asyncio.open_connection(host, port)
            text = await reader.read()
            writer.close()
            for group, last_part, age, limit in re.findall(hosts, text):
                is_down = int(age) >= 4 * int(limit)
                # The ages of gmetad change with the seconds of the clock. Other changes come at any time.
                since_s = just_after if is_down and observer == "T" else self.LOOK_EVERY_S / 2
                note(now - since_s, observer, int(group), int(last_part) - FIRST_MEMBER, is_down)


SYSTEMS: dict[str, type[Mosquitto | Ganglia]] = {"mosquitto": Mosquitto, "ganglia": Ganglia}
