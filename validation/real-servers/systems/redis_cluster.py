"""Redis Cluster with three masters. One is dead when another marks it as failing."""

import asyncio
import random
import secrets

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import PATIENCE_S, Experiment, Fault, Trial, Verdicts, wait_between

PACKAGES = Packages("Redis", "redis-server --version", debian="redis-server")
SLOTS = ["0-5460", "5461-10922", "10923-16383"]


async def is_healthy(host: Host) -> bool:
    try:
        reader, writer = await asyncio.open_connection(host.address, 6379)
        writer.write(b"CLUSTER NODES\r\n")
        text = await reader.read(9999)
        writer.close()
    except OSError:
        return False
    return text.count(b" connected") == len(SLOTS) and b"fail" not in text


async def measure_cluster(experiment: Experiment) -> None:
    ids = {Host(): secrets.token_hex(20) for _ in SLOTS}
    dead, other_dead, victim = Verdicts(), Verdicts(), next(iter(ids))
    for me in ids:
        masters = [
            f"{ids[host]} {host.address}:6379@16379 {'myself,' * (host is me)}master - 0 0 {epoch} connected {slots}"
            for epoch, (host, slots) in enumerate(zip(ids, SLOTS, strict=True), start=1)
        ]
        me.write("nodes.conf", *masters, f"vars currentEpoch {len(SLOTS)} lastVoteEpoch 0")
        me.write("redis.conf", "cluster-enabled yes", "protected-mode no", 'save ""', *experiment.lines)

    def on_line(line: str) -> None:
        if "as failing" in line:
            (dead if ids[victim] in line else other_dead).note()

    async def prepare(_: Fault) -> Trial:
        nonlocal victim
        for host in ids:
            if not host.is_running():
                await wait_between(0, 1)
                host.start("redis-server redis.conf", on_line)
        async with asyncio.timeout(PATIENCE_S):
            while not all([await is_healthy(host) for host in ids]):
                await asyncio.sleep(1)
        for host in ids:
            host.promote()
        old_reports_expire = 2 * experiment.number("cluster-node-timeout") / 1000
        await wait_between(old_reports_expire + 1, old_reports_expire + 9)
        victim = random.choice(list(ids))
        return Trial([victim], [{"dead_s": dead, "other_s": other_dead}])

    await experiment.repeat(prepare, aftermath=6)


PRESETS = {"redis-cluster": lambda experiment: experiment.in_parallel(lambda: measure_cluster(experiment))}
