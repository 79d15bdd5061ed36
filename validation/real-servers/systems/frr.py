"""Two FRR routers with a BFD session. The samples are the timeouts of the second one."""

from asyncio import sleep

from lab.hosts import Host, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("FRR", "/usr/lib/frr/bfdd --version", debian="frr")


def daemon(name: str, host: Host) -> str:
    return f"/usr/lib/frr/{name} -P 0 -i {host.folder}/{name}.pid -z {host.folder}/zserv --vty_socket {host.folder}"


async def measure_pair(experiment: Experiment) -> None:
    node, observer, down, expired = Host(), Host(), Verdicts(), Verdicts()
    for host, peer in ((node, observer), (observer, node)):
        host.write("frr.conf", "debug bfd peer", "bfd", f"peer {peer.address}", *experiment.lines)
        shell(f"install -d -o frr /run/frr; chown -R frr {host.folder}")
        host.start(f"{daemon('zebra', host)} -f /dev/null")
    await sleep(2)

    def start(host: Host) -> None:
        def on_line(line: str) -> None:
            if "state-change" in line:
                down.note("-> up" not in line, host)
            if host is observer and "up -> down reason:control-expired" in line:
                expired.note()

        down.note(True, host)
        files = f"-f {host.folder}/frr.conf --bfdctl {host.folder}/control"
        host.start(f"{daemon('bfdd', host)} {files} --log stdout --log-level debug", on_line)

    async def prepare(fault: Fault) -> Trial:
        if not node.is_running():
            start(node)
        await until(lambda: not down.held_by)
        await wait_between(2.5, 4.5)
        return Trial([observer if fault.target == "observer" else node], [{"dead_s": expired}])

    start(node)
    start(observer)
    await experiment.repeat(prepare, aftermath=1)


PRESETS = {"bfd": lambda experiment: experiment.in_parallel(lambda: measure_pair(experiment))}
