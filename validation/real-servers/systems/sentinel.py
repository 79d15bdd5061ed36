"""Three Redis sentinels with a quorum of two. The master has no replica, so no failover follows."""

import re
from functools import partial

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Redis", "redis-server --version", debian="redis-server")
TILT_S = 30


async def measure_group(experiment: Experiment) -> None:
    master, sentinels = Host(), [Host() for _ in range(3)]
    down = {"sdown": Verdicts(), "odown": Verdicts()}

    def on_line(sentinel: Host, line: str) -> None:
        if event := re.search(r"([+-])(sdown|odown) master", line):
            down[event[2]].note(event[1] == "+", sentinel)

    for host in sentinels:
        monitor = f"sentinel monitor mymaster {master.address} 6379 2"
        config = host.write("sentinel.conf", "protected-mode no", monitor, *experiment.lines)
        host.start(f"redis-server {config} --sentinel", partial(on_line, host))
        await wait_between(0, 1)

    async def prepare(fault: Fault) -> Trial:
        if not master.is_running():
            master.start("redis-server --protected-mode no --save ''")
        await until(lambda: not down["sdown"].held_by)
        await wait_between(16, 20)  # A sentinel only replaces connections that are 15 s old.
        hosts = sentinels[:2] if fault.target == "observer" else [master]
        return Trial(hosts, [{"dead_s": down["odown"], "first_s": down["sdown"]}])

    await experiment.repeat(prepare, aftermath=5 if experiment.affects_one_node else 5 + TILT_S)


PRESETS = {"redis-sentinel": lambda experiment: experiment.in_parallel(lambda: measure_group(experiment))}
