#!/usr/bin/env python3
"""Counts how often real garbage collection lets ZooKeeper sessions expire. Needs Debian and root.

It takes a quarter of an hour, prints rows for gc/expiries.csv, and leaves the logs in target/real-servers/gc.
"""

import os
import re
import shlex
import subprocess
import tempfile
import time
from pathlib import Path

from lab import hosts, packages
from lab.packages import JARS, SCRATCH, Packages

ARTIFACTS = (
    "org.apache.zookeeper:zookeeper:3.8.4 io.dropwizard.metrics:metrics-core:4.1.12.1 "
    "org.xerial.snappy:snappy-java:1.1.10.5"
)
SECONDS = 900
SECONDS_TO_START = 3
TIMEOUTS_MS = [1000, 1500, 2000, 3000, 3500, 4000, 6000, 8000]
# The first arguments of Service.java. With them, each collector just copes with its heap.
LOADS = {"Serial": "100 125 15", "Parallel": "100 92 17", "G1": "110 132 14"}
JAVA = f"java -XX:-UsePerfData -XX:TieredStopAtLevel=1 -cp '{JARS}/zookeeper:{JARS}/zookeeper/*'"
HEAP = "-XX:ParallelGCThreads=1 -Xms260m -Xmx260m"
SERVER = ["tickTime=500", "clientPort=2181", "admin.enableServer=false", "forceSync=no", "maxClientCnxns=0"]


def start(name: str, command: str) -> subprocess.Popen[bytes]:
    with Path(f"{name}.out").open("w") as output:
        process = subprocess.Popen(shlex.split(command), stdout=output, stderr=output)
    time.sleep(SECONDS_TO_START)
    return process


def measure() -> None:
    Path("zoo.cfg").write_text("\n".join([*SERVER, f"dataDir={tempfile.mkdtemp(dir='.')}"]))
    packages.java("zookeeper", 100, "Service")
    server = packages.java("zookeeper", 100) + " org.apache.zookeeper.server.ZooKeeperServerMain ./zoo.cfg"
    processes = [start("server", server)]
    timeouts = ",".join(map(str, TIMEOUTS_MS))
    for collector, load in LOADS.items():
        log = f"-Xlog:async -Xlog:gc,safepoint:file={collector.lower()}.log:time,uptime"
        processes.append(start(collector, f"{JAVA} -XX:+Use{collector}GC {HEAP} {log} Service {load} {timeouts}"))

    time.sleep(SECONDS)
    for process in processes:
        process.kill()


def main() -> None:
    folder = SCRATCH / "gc"
    if os.getpid() != 1:
        packages.install(Packages("ZooKeeper", "", maven={"zookeeper": ARTIFACTS}), folder)
        hosts.restart_in_namespaces()
    hosts.shell("ip link set lo up")
    folder.mkdir(parents=True, exist_ok=True)
    os.chdir(folder)
    measure()

    expired = re.findall(r"Expiring session (\w+)", Path("server.out").read_text())
    for collector in LOADS:
        timeout_of = dict(re.findall(r"OPENED (\w+) (\d+)", Path(f"{collector}.out").read_text()))
        for timeout in TIMEOUTS_MS:
            count = sum(timeout_of.get(session) == str(timeout) for session in expired)
            print(f"{collector.lower()},{timeout},{count}")


if __name__ == "__main__":
    main()
