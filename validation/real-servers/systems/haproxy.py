"""HAProxy checks a web server, which is another HAProxy. With clients, it balances them over servers of limited capacity."""

import asyncio
import shlex
import signal
from time import monotonic as now

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import PROGRAMS, Experiment, Fault, Trial, Verdicts, together, until, wait_between

PACKAGES = Packages("HAProxy", "haproxy -v", debian="haproxy")
COMMON = """
global
  nbthread 1
  maxconn 500
defaults
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
listen web
  bind :80"""


async def measure_pair(experiment: Experiment) -> None:
    proxy, server, down = Host(), Host(), Verdicts()
    server.write("haproxy.cfg", COMMON, "http-request return status 200")
    proxy.write("haproxy.cfg", COMMON, *experiment.lines, f"server one {server.address}:80 check")

    def on_line(line: str) -> None:
        if "Server web/one is" in line:
            down.note("is DOWN" in line)

    async def prepare(fault: Fault) -> Trial:
        for host in (server, proxy):
            if not host.is_running():
                host.start("haproxy -db -f haproxy.cfg", on_line)
        await until(lambda: not down.held_by)
        await wait_between(8, 10)  # The health counter fills up.
        return Trial([proxy if fault.target == "observer" else server], [{"dead_s": down}])

    await experiment.repeat(prepare, aftermath=4)


class Pool:
    """A client, HAProxy and its servers. A request is tried once, as in the simulation."""

    # Far more than a server of a rolling restart gets.
    SPARE_CAPACITY = 1000
    START_S = 1

    def __init__(self, experiment: Experiment) -> None:
        self.experiment, self.client, self.proxy = experiment, Host(), Host()
        self.servers = [Host() for _ in range(int(experiment.value("cluster.nodes") or 1))]
        self.first_down, self.other_down, self.failed = Verdicts(), Verdicts(), 0
        options = ["balance roundrobin", "retries 0", "http-check disable-on-404"]
        servers = [f"server {host.name} {host.address}:80 check" for host in self.servers]
        timeout = f"timeout server {experiment.value('timeout'):g}s"
        self.proxy.write("haproxy.cfg", COMMON, *experiment.lines, *options, timeout, *servers)

    def on_line(self, line: str) -> None:
        if "is DOWN" in line:
            (self.first_down if f"web/{self.servers[0].name} " in line else self.other_down).note()
        self.failed += line == "failed"

    def start(self, host: Host, program: str, *settings: str) -> None:
        host.start(shlex.join(["python3", "-uB", f"{PROGRAMS}/{program}.py", *settings]), self.on_line)

    def start_server(self, host: Host) -> None:
        self.start(host, "limited_server", f"capacity={self.experiment.value('capacity') or self.SPARE_CAPACITY}")

    async def start_anew(self) -> None:
        """A cascade may never end by itself."""
        for host in (self.client, self.proxy, *self.servers):
            host.kill()
        await asyncio.sleep(self.START_S)
        for host in self.servers:
            self.start_server(host)
        await asyncio.sleep(self.START_S)
        self.proxy.start("haproxy -db -f haproxy.cfg", self.on_line)
        await asyncio.sleep(self.START_S)
        self.start(self.client, "steady_client", f"host={self.proxy.address}", f"rate={self.experiment.value('rate')}")
        await asyncio.sleep(self.START_S)
        for host in (self.client, self.proxy, *self.servers):
            host.promote()
        await wait_between(6, 8)  # The health counters fill up.

    async def prepare_pause(self, _: Fault) -> Trial:
        await self.start_anew()
        return Trial(self.servers[:1], [{"dead_s": self.first_down, "other_s": self.other_down}])

    async def restart(self, position: int, fault: Fault) -> None:
        host, drain = self.servers[position], self.experiment.value("drain") or 0
        await asyncio.sleep(position * (self.experiment.value("stagger") or 0))
        if fault.kind == "leave":
            host.send(signal.SIGTERM)
            await asyncio.sleep(drain)
        host.kill()
        await asyncio.sleep(fault.length - drain)
        self.start_server(host)

    async def measure_rolling_restarts(self) -> None:
        await self.start_anew()
        while now() < self.experiment.recorder.end:
            fault, start, self.failed = next(self.experiment.faults), now(), 0
            await together(self.restart(position, fault) for position in range(len(self.servers)))
            await wait_between(4, 5)  # The last server is UP again.
            self.experiment.add(fault, start, {"failed": self.failed})


async def measure(experiment: Experiment) -> None:
    if experiment.value("stagger"):
        await experiment.in_parallel(lambda: Pool(experiment).measure_rolling_restarts())
    elif experiment.value("capacity"):
        await wait_between(0, 20)  # The pools do not all start their processes at once.
        await experiment.in_parallel(lambda: experiment.repeat(Pool(experiment).prepare_pause, aftermath=6))
    else:
        await experiment.in_parallel(lambda: measure_pair(experiment))


PRESETS = {"haproxy": measure, "haproxy-http": measure}
