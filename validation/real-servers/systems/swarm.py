"""One Docker Swarm manager, and workers without containers. A node is dead when the manager reports it as down."""

import asyncio
import json
from functools import cache

from lab.hosts import Host, protect_cgroups, shell
from lab.packages import Packages
from lab.star import Star
from lab.trials import until

PACKAGES = Packages("Docker", "dockerd --version", debian="docker.io curl")
CONTAINERD = """
version = 2
root = "/run/containerd-root"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]"""
DAEMON = """dockerd -H unix://{folder}/sock --data-root {folder}/data --exec-root {folder}/run --pidfile {folder}/pid
--containerd /run/containerd/containerd.sock --containerd-namespace {name} --containerd-plugins-namespace p{name}
--iptables=false --bridge=none --ip-forward=false --ip-masq=false --storage-driver vfs"""


@cache
def start_containerd() -> None:
    protect_cgroups()
    shell("mount -t tmpfs none /etc/docker")
    host = Host()
    host.start(f"containerd -c {host.write('containerd.toml', CONTAINERD)}")


async def start_daemon(host: Host) -> None:
    lines: list[str] = []
    (host.folder / "pid").unlink(missing_ok=True)
    daemon = DAEMON.format(folder=host.folder, name=host.name).replace("\n", " ")
    host.start(f"env GOMAXPROCS=1 unshare --uts sh -c 'hostname {host.name}; exec {daemon}'", lines.append)
    await until(lambda: any("API listen on" in line for line in lines))


async def docker(host: Host, arguments: str) -> str:
    command = f"echo y | docker -H unix://{host.folder}/sock {arguments}"
    process = await asyncio.create_subprocess_shell(command, stdout=asyncio.subprocess.PIPE)
    return (await process.communicate())[0].decode().strip()


class Swarm(Star):
    settle, period = 11, 5
    starting = asyncio.Semaphore(2)

    async def start_observer(self) -> None:
        start_containerd()
        await asyncio.sleep(2)
        await start_daemon(self.observer)
        await docker(self.observer, f"swarm init --advertise-addr {self.observer.address}")
        await docker(self.observer, "network rm ingress")
        for line in self.experiment.lines:
            await docker(self.observer, f"swarm update {line}")
        self.token = await docker(self.observer, "swarm join-token --quiet worker")
        Host().start(f"curl -sN --unix-socket {self.observer.folder}/sock http://docker/events", self.on_line)

    def on_line(self, line: str) -> None:
        event = json.loads(line)["Actor"].get("Attributes", {})
        if event.get("state.new") in ("ready", "down"):
            self.note(event.get("name"), event["state.new"] == "down")

    async def start_node(self, node: Host) -> None:
        is_new = not (node.folder / "data").exists()
        async with self.starting:
            await start_daemon(node)
            if is_new:
                await docker(node, f"swarm join --token {self.token} {self.observer.address}:2377")
                self.note(node.name, False)


PRESETS = {"docker-swarm": Swarm.measure}
