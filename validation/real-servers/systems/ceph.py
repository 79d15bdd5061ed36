"""A Ceph monitor and five OSDs, without pools. An OSD is dead when the monitor logs that it has failed."""

import random
import re
from uuid import uuid4

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Ceph", "ceph-mon --version", debian="ceph-mon ceph-osd")
OSDS = 5
CONFIG = """
[global]
fsid = {fsid}
mon_host = v2:{monitor.address}:3300
public_network = 10.9.0.0/24
crush_location = root=default host={host.name}
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
ms_bind_msgr1 = false
ms_mon_client_mode = crc
ms_async_op_threads = 1
admin_socket =
log_file =
mon_cluster_log_to_file = false
mon_data = {host.folder}/data
osd_data = {host.folder}/data
keyring =
osd_objectstore = memstore
memstore_device_bytes = 104857600
osd_op_num_shards = 1
osd_op_num_threads_per_shard = 1
osd_class_load_list =
osd_open_classes_on_start = false
mon_data_avail_crit = 1
# Each trial must be like the first fault of a healthy cluster.
mon_osd_adjust_heartbeat_grace = false
osd_max_markdown_count = 1000"""


class Cluster:
    def __init__(self) -> None:
        self.monitor, self.osds = Host(), [Host() for _ in range(OSDS)]
        self.dead, self.other_dead, self.victim = Verdicts(), Verdicts(), 0
        self.up: set[int] = set()

    async def create(self, lines: list[str]) -> None:
        monitor, fsid = self.monitor, uuid4()
        for host in (monitor, *self.osds):
            host.write("ceph.conf", CONFIG.format(fsid=fsid, monitor=monitor, host=host), *lines)
            (host.folder / "data").mkdir()
        await monitor.run(f"monmaptool --create --fsid {fsid} --addv a [v2:{monitor.address}:3300] map")
        await monitor.run("ceph-mon -c ceph.conf --mkfs -i a --monmap map")
        monitor.start("ceph-mon -c ceph.conf -d -i a", self.on_line)
        for number, osd in enumerate(self.osds):
            name = uuid4()
            await osd.run(f"/usr/bin/python3 /usr/bin/ceph -c ceph.conf osd new {name} {number}")
            await osd.run(f"ceph-osd -c ceph.conf --mkfs -i {number} --osd-uuid {name}")

    def on_line(self, line: str) -> None:
        if event := re.search(r"log_channel\(cluster\) log \[INF\] : osd\.(\d) (failed|marked itself d|.* boot)", line):
            number = int(event[1])
            if "boot" in event[2]:
                self.up.add(number)
            elif number in self.up:
                self.up.remove(number)
                (self.dead if number == self.victim else self.other_dead).note()

    async def prepare(self, _: Fault) -> Trial:
        while True:
            for number, osd in enumerate(self.osds):
                if not osd.is_running():
                    self.up.discard(number)
                    osd.start(f"ceph-osd -c ceph.conf -d -i {number}")
            await until(lambda: len(self.up) == OSDS or not all(osd.is_running() for osd in self.osds))
            for host in (self.monitor, *self.osds):
                host.promote()
            await wait_between(9, 14)
            if len(self.up) == OSDS:
                self.victim = random.choice([number for number in range(OSDS) if number != self.victim])
                return Trial([self.osds[self.victim]], [{"dead_s": self.dead, "other_s": self.other_dead}])


async def measure_cluster(experiment: Experiment) -> None:
    cluster = Cluster()
    await cluster.create(experiment.lines)
    await experiment.repeat(cluster.prepare, aftermath=8)


PRESETS = {"ceph-osd": lambda experiment: experiment.in_parallel(lambda: measure_cluster(experiment))}
