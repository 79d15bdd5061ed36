"""Kubernetes: real kubelets without pods and the node lifecycle controller, and controllers that elect a leader."""

import asyncio
import json
import secrets
from collections import defaultdict
from functools import cache, partial
from time import monotonic as now

from lab.hosts import Host, protect_cgroups, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, together, until, wait_between

PACKAGES = Packages(
    "Kubernetes", "kubelet --version", debian="containerd curl openssl", conda_forge="kubernetes-server=1.34 etcd"
)
TOKEN = secrets.token_hex()
KERNEL_SETTINGS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}
KUBELET = """
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupsPerQOS: false
enforceNodeAllocatable: []
protectKernelDefaults: true
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
failSwapOn: false
enableServer: false
oomScoreAdj: 0
volumePluginDir: /var/lib/plugins"""
LOOPBACK_NETWORK = '{"cniVersion": "0.4.0", "name": "lo", "plugins": [{"type": "loopback"}]}'
KUBECONFIG = """
current-context: lab
contexts: [{name: lab, context: {cluster: lab, user: lab}}]
clusters: [{name: lab, cluster: {server: "%s", insecure-skip-tls-verify: true}}]
users: [{name: lab, user: {token: "%s"}}]"""
CONTAINERD = """
version = 2
root = "/run/containerd-root"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
containerd.snapshotter = "native"
cni.conf_dir = "%s"
"""


@cache
def protect_machine() -> None:
    """A kubelet would change kernel settings and cgroups. So it sees copies and read-only mounts."""
    host = Host()
    for name, value in KERNEL_SETTINGS.items():
        shell(f"mount --bind {host.write(name, str(value))} /proc/sys/{name}")
    protect_cgroups()
    shell("mount -t tmpfs none /var/lib")


@cache
def start_container_runtime() -> None:
    protect_machine()
    host = Host()
    network = host.write("cni/10.conflist", LOOPBACK_NETWORK)
    host.start(f"containerd -c {host.write('containerd.toml', CONTAINERD % network.parent)}")


class Cluster:
    """An API server. A watch reports when a node has Ready = Unknown."""

    def __init__(self, lines: list[str]) -> None:
        self.lines, self.api, self.controller, self.controller_is_ready = lines, Host(), Host(), False
        self.url = f"https://{self.api.address}:6443"
        self.kubeconfig = self.api.write("kubeconfig", KUBECONFIG % (self.url, TOKEN))
        self.unknown: dict[str, Verdicts] = defaultdict(Verdicts)
        self.renewed: dict[str, float] = defaultdict(float)

    async def start(self) -> None:
        shell(f"openssl genrsa -out {self.api.folder}/key 2048")
        self.api.write("tokens", f"{TOKEN},admin,1,system:masters")
        self.api.start("etcd --log-level warn")
        self.api.start(
            "kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=. --token-auth-file=tokens "
            "--service-account-key-file=key --service-account-signing-key-file=key "
            "--service-account-issuer=https://lab --service-cluster-ip-range=10.96.0.0/24"
        )
        get = f"curl -fksN --retry 150 --retry-delay 1 --retry-all-errors --oauth2-bearer {TOKEN} {self.url}"
        self.api.start(f"{get}/readyz")
        await until(lambda: not self.api.is_running())
        for path in ("api/v1/nodes", "apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"):
            self.api.start(f"{get}/{path}?watch=1&resourceVersion=0&timeoutSeconds=86400&pretty=false", self.on_change)

    def on_change(self, line: str) -> None:
        changed = json.loads(line)["object"]
        name = changed["metadata"]["name"]
        if changed["kind"] == "Lease":
            self.renewed[name] = now()
        else:
            conditions = {one["type"]: one["status"] for one in changed["status"]["conditions"]}
            self.unknown[name].note(conditions["Ready"] == "Unknown")

    async def supervise_controller(self) -> None:
        """Starts the controller again within 10 s after it has lost its own lease and exited."""

        def on_line(line: str) -> None:
            self.controller_is_ready |= "Initializing eviction metric" in line

        flags = " ".join(line for line in self.lines if line.startswith("--"))
        flags += f" --kubeconfig={self.kubeconfig} --secure-port=0 -v=2 --controllers=nodelifecycle"
        while True:
            if not self.controller.is_running():
                self.controller_is_ready = False
                self.controller.start(f"kube-controller-manager {flags}", on_line)
            await asyncio.sleep(10)

    async def repair(self, node: Host) -> None:
        if not node.is_running():
            await wait_between(0, 10)
            config = node.write("config", KUBELET, *(line for line in self.lines if not line.startswith("--")))
            flags = f"--config={config} --kubeconfig={self.kubeconfig} --hostname-override={node.name}"
            node.start(f"unshare -m sh -c 'mount --bind . /var/lib; GOMAXPROCS=1 exec kubelet {flags}'")
        since = now()
        await until(lambda: self.renewed[node.name] > since and not self.unknown[node.name].held_by)
        await until(lambda: self.controller_is_ready)

    async def prepare(self, nodes: list[Host], fault: Fault) -> Trial:
        await together(map(self.repair, nodes))
        await wait_between(10.2, 20.4)
        hosts = [self.controller] if fault.target == "observer" else nodes
        return Trial(hosts, [{"dead_s": self.unknown[node.name]} for node in nodes])


async def measure(experiment: Experiment) -> None:
    start_container_runtime()
    cluster = Cluster(experiment.lines)
    await cluster.start()
    supervisor = asyncio.create_task(cluster.supervise_controller())

    async def measure_nodes() -> None:
        nodes = [Host() for _ in range(1 if experiment.affects_one_node else 6)]
        await experiment.repeat(partial(cluster.prepare, nodes), aftermath=15)

    await experiment.in_parallel(measure_nodes)
    supervisor.cancel()


class Election:
    """Two controller managers that compete for a lease of their own. One that loses the lease exits."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.hosts, self.acquired, self.lost = cluster, [Host(), Host()], Verdicts(), Verdicts()
        self.leader: Host | None = None

    def on_line(self, host: Host, line: str) -> None:
        if "successfully acquired lease" in line:
            self.leader = host
            self.acquired.note()
        elif "leaderelection lost" in line:
            self.lost.note()

    async def prepare(self, fault: Fault) -> Trial:
        flags = " ".join(self.cluster.lines)
        flags += f" --kubeconfig={self.cluster.kubeconfig} --secure-port=0 --controllers=ttl"
        flags += f" --leader-elect-resource-name={self.hosts[0].name}"
        for host in self.hosts:
            if not host.is_running():
                self.leader = None if self.leader is host else self.leader
                host.start(f"env GOMAXPROCS=1 kube-controller-manager {flags}", partial(self.on_line, host))
        await until(lambda: self.leader)
        await wait_between(8, 12)
        assert self.leader
        host = self.cluster.api if fault.target == "observer" else self.leader
        return Trial([host], [{"dead_s": self.acquired, "first_s": self.lost}])


async def measure_elections(experiment: Experiment) -> None:
    cluster = Cluster(experiment.lines)
    await cluster.start()
    await experiment.in_parallel(lambda: experiment.repeat(Election(cluster).prepare, aftermath=20))


PRESETS = {"kubernetes-node": measure, "kubernetes-leader-election": measure_elections}
