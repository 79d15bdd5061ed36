"""HAProxy checks a web server, which is another HAProxy."""

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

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


async def measure(experiment: Experiment) -> None:
    await experiment.in_parallel(lambda: measure_pair(experiment))


PRESETS = {"haproxy": measure, "haproxy-http": measure}
