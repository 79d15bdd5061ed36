"""A VRRP master with priority 150, and a backup with priority 100."""

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("keepalived", "keepalived --version", debian="keepalived")


def start(host: Host, peer: Host, lines: list[str], is_master: Verdicts) -> None:
    def on_line(line: str) -> None:
        if "Entering" in line:
            is_master.note("MASTER" in line)

    for stale in host.folder.glob("*.pid"):
        stale.unlink()
    config = host.write(
        "keepalived.conf",
        "vrrp_instance test {\ninterface eth0\nvirtual_router_id 1",
        *lines,
        f"unicast_src_ip {host.address}\nunicast_peer {{\n{peer.address}\n}}",
        "virtual_ipaddress {\n10.8.0.1/32\n}\n}",
    )
    host.start(f"keepalived -n -l -G -P -f {config} -p {host.folder}/main.pid -r {host.folder}/vrrp.pid", on_line)


async def measure_pair(experiment: Experiment) -> None:
    master, backup, leads, takes_over = Host(), Host(), Verdicts(), Verdicts()
    start(backup, master, ["priority 100", *experiment.lines], takes_over)

    async def prepare(fault: Fault) -> Trial:
        if not master.is_running():
            start(master, backup, ["priority 150", *experiment.lines], leads)
        await until(lambda: leads.held_by and not takes_over.held_by)
        await wait_between(3, 8)
        return Trial([backup if fault.target == "observer" else master], [{"dead_s": takes_over}])

    await experiment.repeat(prepare, aftermath=2)


PRESETS = {"vrrp": lambda experiment: experiment.in_parallel(lambda: measure_pair(experiment))}
