"""Hosts and their faults. Each host is a network namespace on one bridge.

The bridge drops the packets, so a sender gets no error. The script itself always reaches all hosts.
"""

import asyncio
import contextlib
import ctypes
import fcntl
import functools
import itertools
import logging
import os
import shlex
import signal
import struct
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

FOLDER = Path("/run/lab")
PERCENT_DROPPED = {"outage": 100, "loss10": 10, "loss20": 20, "loss30": 30}
# The signals that begin and end a fault. The scripts in `programs/` know those of a stall.
SIGNALS = {"pause": (signal.SIGSTOP, signal.SIGCONT), "stall": (signal.SIGUSR1, signal.SIGUSR2)}
REAL_TIME_PRIORITY = 10
# From linux/if_tun.h: the request that creates a device, and the flags IFF_TAP and IFF_NO_PI.
TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002
# Where an Ethernet frame names its protocol. ARP is not delayed, because it never leaves a real local network.
ETHER_TYPE, IPV4 = slice(12, 14), b"\x08\x00"
log = logging.getLogger(__name__)


def shell(command: str) -> None:
    subprocess.run(["sh", "-ec", command], check=True)


def restart_in_namespaces() -> None:
    """Starts the script again as the first process of new namespaces. Servers, links and files then end with it."""
    unshare = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    os.execvpe("unshare", [*unshare, sys.executable, "-u", *sys.argv], environment)


def keep_script_punctual() -> None:
    """It then runs before all servers. These start with the usual priority, so that a start delays nobody."""
    os.sched_setscheduler(0, os.SCHED_RR | os.SCHED_RESET_ON_FORK, os.sched_param(REAL_TIME_PRIORITY + 1))


def protect_cgroups() -> None:
    shell("findmnt -rn -t cgroup,cgroup2 -o TARGET | xargs -n 1 mount -o remount,bind,ro")


@functools.cache
def nftables() -> Callable[[bytes], int]:
    """The library changes a rule at once. The program would blur the start of a fault."""
    library = ctypes.CDLL("libnftables.so.1")
    library.nft_ctx_new.restype = ctypes.c_void_p
    return functools.partial(library.nft_run_cmd_from_buffer, ctypes.c_void_p(library.nft_ctx_new(0)))


def firewall(command: str) -> None:
    if nftables()(command.encode()):
        raise RuntimeError(f"nftables refuses: {command}")


def create_network() -> None:
    shell(f"""
        for folder in /run /var/tmp /var/log; do mount -t tmpfs none $folder; done
        mkdir {FOLDER}
        ip link set lo up
        ip link add lab address 02:00:00:00:00:01 type bridge
        ip address add 10.9.0.1/24 dev lab
        ip link set lab up""")
    # Without names, servers would wait for a name server.
    names = "".join(f"10.9.0.{number} h{number}\n" for number in range(1, 255))
    (FOLDER / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n{names}")
    shell(f"mount --bind {FOLDER}/hosts /etc/hosts")
    firewall("add table bridge lab; add chain bridge lab faults { type filter hook forward priority 0; }")
    # A packet that passes a relay crosses two bridges, but must only get one chance to be lost.
    firewall('add rule bridge lab faults iifname "inner*" accept; add rule bridge lab faults oifname "inner*" accept')
    for kind, percent in PERCENT_DROPPED.items():
        drop = f"numgen random mod 100 <= {percent - 1} drop"
        firewall(f"add set bridge lab {kind} {{ type ipv4_addr; }}")
        firewall(f"add rule bridge lab faults ip saddr @{kind} {drop}")
        firewall(f"add rule bridge lab faults ip saddr != @{kind} ip daddr @{kind} {drop}")
    firewall("add set bridge lab split { type ipv4_addr; }")
    firewall("add rule bridge lab faults ip saddr @split ip daddr != @split drop")
    firewall("add rule bridge lab faults ip saddr != @split ip daddr @split drop")


class Relay:
    """Leads the packets of a host through this script, which can delay them. Many kernels lack netem for that."""

    def __init__(self, host: str) -> None:
        self.delay = 0.0
        inner, outer = self.tap(f"inner-{host}"), self.tap(f"outer-{host}")
        shell(f"""
            ip link add relay-{host} up type bridge
            ip link set inner-{host} master relay-{host} up
            ip link set outer-{host} master lab up
            ip link set {host} master relay-{host}""")
        for source, sink in ((inner, outer), (outer, inner)):
            asyncio.get_running_loop().add_reader(source, self.pass_on, source, sink)

    @staticmethod
    def tap(name: str) -> int:
        file = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(file, TUNSETIFF, struct.pack("16sH", name.encode(), TAP_WITHOUT_HEADER))
        return file

    def pass_on(self, source: int, sink: int) -> None:
        frame = os.read(source, 65536)
        if self.delay and frame[ETHER_TYPE] == IPV4:
            asyncio.get_running_loop().call_later(self.delay, os.write, sink, frame)
        else:
            os.write(sink, frame)


class Host:
    """An address and a folder. Faults affect the process that was started last."""

    numbers = itertools.count(2)

    def __init__(self) -> None:
        number = next(self.numbers)
        self.name, self.address = f"h{number}", f"10.9.0.{number}"
        # It is only in use if a system gives it to the host.
        self.loopback_address = f"127.9.0.{number}"
        self.folder = FOLDER / self.name
        self.namespace = f"--net=/run/netns/{self.name}"  # for nsenter
        self.folder.mkdir()
        self.relay: Relay | None = None
        self.is_faulty = False
        self.process: subprocess.Popen[bytes] | None = None
        shell(f"""
            ip netns add {self.name}
            ip link add name {self.name} type veth peer name eth0 netns {self.name}
            ip link set {self.name} master lab up
            ip -n {self.name} address add {self.address}/24 dev eth0
            ip -n {self.name} link set eth0 up
            ip -n {self.name} link set lo up
            ip -n {self.name} route add default via 10.9.0.1""")

    def write(self, name: str, *lines: str) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(lines) + "\n")
        return path

    def start(self, command: str, on_line: Callable[[str], object] = lambda _: None) -> None:
        """Starts a process in the folder of the host, and passes on each line that it prints."""
        reader, writer = os.pipe()
        self.process = subprocess.Popen(
            ["nsenter", self.namespace, *shlex.split(command)],
            cwd=self.folder,
            stdin=subprocess.DEVNULL,
            stdout=writer,
            stderr=writer,
            start_new_session=True,
        )
        os.close(writer)
        loop, rest = asyncio.get_running_loop(), ""

        def read() -> None:
            nonlocal rest
            text = os.read(reader, 65536).decode(errors="replace")
            if not text:
                loop.remove_reader(reader)
                os.close(reader)
            *lines, rest = (rest + text).split("\n")
            for line in lines:
                log.info("%s %s", self.name, line)
                on_line(line)

        loop.add_reader(reader, read)

    async def run(self, command: str) -> None:
        """Starts a process, and waits until it has ended."""
        self.start(command)
        assert self.process
        await asyncio.to_thread(self.process.wait)

    def promote(self) -> None:
        """Gives real-time priority to a process that has finished its start."""
        for task in Path(f"/proc/{self.process.pid}/task").glob("*") if self.process else []:
            with contextlib.suppress(ProcessLookupError):
                os.sched_setscheduler(int(task.name), os.SCHED_RR, os.sched_param(REAL_TIME_PRIORITY))

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def send(self, number: signal.Signals) -> None:
        if self.process and self.is_running():
            os.killpg(self.process.pid, number)

    def kill(self) -> None:
        self.send(signal.SIGKILL)
        self.process = None

    @contextlib.contextmanager
    def fault(self, kind: str) -> Iterator[None]:
        log.info("%s FAULT %s", self.name, kind)
        self.is_faulty = True
        if kind == "kill":
            self.kill()
            yield
        elif kind.startswith("delay"):
            self.relay = self.relay or Relay(self.name)
            self.relay.delay = int(kind.removeprefix("delay")) / 1000
            yield
            self.relay.delay = 0
        elif kind in SIGNALS:
            begin, end = SIGNALS[kind]
            self.send(begin)
            yield
            self.send(end)
        else:
            addresses = f"{{ {self.address}, {self.loopback_address} }}"
            firewall(f"add element bridge lab {kind} {addresses}")
            yield
            firewall(f"delete element bridge lab {kind} {addresses}")
        self.is_faulty = False
        log.info("%s END %s", self.name, kind)
