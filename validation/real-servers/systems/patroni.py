"""Patroni with PostgreSQL: a primary, a replica, and one etcd member. A pause stops Patroni, but not PostgreSQL."""

import json
import re
from functools import partial

from lab.hosts import Host, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Patroni", "patroni --version", debian="patroni postgresql python3-etcd etcd-server")


def config(host: Host, scope: str, etcd: Host, lines: list[str]) -> str:
    """JSON is valid YAML."""
    settings = {name: int(value) for name, value in (line.split(": ") for line in lines)}
    parameters = {"shared_buffers": "1MB", "fsync": "off", "unix_socket_directories": str(host.folder)}
    return json.dumps(
        {
            "scope": scope,
            "name": host.name,
            "etcd3": {"host": f"{etcd.address}:2379"},
            "restapi": {"listen": f"{host.address}:8008", "connect_address": f"{host.address}:8008"},
            "bootstrap": {
                "dcs": settings,
                "initdb": ["no-sync", {"wal-segsize": "1"}],
                "pg_hba": ["host all all all trust", "host replication all all trust"],
            },
            "postgresql": {
                "listen": f"{host.address}:5432",
                "connect_address": f"{host.address}:5432",
                "data_dir": str(host.folder / "data"),
                "bin_dir": "/usr/lib/postgresql/15/bin",
                "pgpass": str(host.folder / "pgpass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "parameters": parameters,
                "basebackup": {"checkpoint": "fast"},
            },
        }
    )


class Cluster:
    def __init__(self, etcd: Host, lines: list[str]) -> None:
        self.etcd, self.lines, self.hosts = etcd, lines, [Host(), Host()]
        self.primary = self.hosts[0]
        self.promoted, self.stopped = Verdicts(), Verdicts()
        self.healthy: set[Host] = set()

    def on_line(self, host: Host, line: str) -> None:
        if "promoted self to leader" in line:
            self.primary = host
            self.promoted.note()
        elif re.search("received (fast|immediate) shutdown request", line):
            self.stopped.note()
        elif re.search("no action.*the leader with the lock|started streaming WAL", line):
            self.healthy.add(host)

    async def start_anew(self, host: Host) -> None:
        """PostgreSQL leaves the process group. In a namespace of its own, it ends with Patroni."""
        host.kill()
        await wait_between(0.5, 1)
        shell(f"rm -rf {host.folder}/data; chown postgres {host.folder}")
        file = host.write("patroni.yml", config(host, self.hosts[0].name, self.etcd, self.lines))
        self.healthy.discard(host)
        namespace = "unshare --pid --ipc --fork --mount-proc --kill-child"
        user = "setpriv --reuid postgres --regid postgres --clear-groups"
        host.start(f"{namespace} {user} patroni {file}", partial(self.on_line, host))
        await until(lambda: host in self.healthy)

    async def prepare(self, _: Fault) -> Trial:
        if not self.primary.is_running():
            await self.start_anew(self.primary)
        self.healthy.clear()
        await until(lambda: self.primary in self.healthy)
        await self.start_anew(next(host for host in self.hosts if host is not self.primary))
        await wait_between(12, 22)
        return Trial([self.primary], [{"dead_s": self.promoted, "first_s": self.stopped}])


async def measure(experiment: Experiment) -> None:
    etcd = Host()
    url = f"http://{etcd.address}:2379"
    etcd.start(f"etcd --listen-client-urls {url} --advertise-client-urls {url}")
    await experiment.in_parallel(lambda: experiment.repeat(Cluster(etcd, experiment.lines).prepare, aftermath=20))


PRESETS = {"patroni": measure}
