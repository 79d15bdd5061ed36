"""A kubelet without an API server, with one static pod for each node. A node is dead when its pod is not ready.

The readiness probe asks a web server on another host, so that faults are simple.
"""

import asyncio
import hashlib
import json
import re
from functools import cache
from pathlib import Path

from lab.hosts import Host, shell
from lab.packages import Packages
from lab.star import Star
from lab.trials import until

from systems.kubernetes import KUBELET, LOOPBACK_NETWORK, protect_machine

PACKAGES = Packages("Kubernetes", "kubelet --version", debian="containerd busybox", conda_forge="kubernetes-node=1.34")
IMAGE = "lab.test/sleep:1"
WITHOUT_API_SERVER = """
imageGCHighThresholdPercent: 100
evictionHard: {{memory.available: "1Mi"}}
authentication: {{webhook: {{enabled: false}}}}
authorization: {{mode: AlwaysAllow}}
staticPodPath: {folder}/pods
containerRuntimeEndpoint: unix://{folder}/sock"""
CONTAINERD = """
version = 2
root = "{folder}/root"
state = "{folder}/state"
grpc.address = "{folder}/sock"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
sandbox_image = "{image}"
cni.conf_dir = "{folder}/cni"
containerd.snapshotter = "native"
containerd.runtimes.runc.runtime_type = "io.containerd.runc.v2"
containerd.runtimes.runc.options = {{ BinaryName = "{folder}/runc", NoNewKeyring = true }}"""
POD = """
apiVersion: v1
kind: Pod
metadata: {{name: {node.name}}}
spec:
  hostNetwork: true
  containers:
  - name: sleep
    image: {image}
    imagePullPolicy: Never
    readinessProbe: {{httpGet: {{host: {node.address}, port: 80}}, {lines}}}"""


@cache
def build_image() -> Path:
    """An image that only sleeps."""
    host, busybox = Host(), "/usr/bin/busybox"
    shell(f"cd {host.folder}; tar -chf layer.tar {busybox} $(ldd {busybox} | grep -o '/[^ ]*') 2>/dev/null")
    digest = hashlib.sha256((host.folder / "layer.tar").read_bytes()).hexdigest()
    config = {
        "architecture": "amd64",
        "os": "linux",
        "config": {"Entrypoint": [busybox, "sleep", "99999"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    host.write("config.json", json.dumps(config))
    host.write("manifest.json", json.dumps([{"Config": "config.json", "RepoTags": [IMAGE], "Layers": ["layer.tar"]}]))
    shell(f"cd {host.folder}; tar -cf image.tar manifest.json config.json layer.tar")
    return host.folder / "image.tar"


class Kubelet(Star):
    settle, period = 11, 10

    async def start_observer(self) -> None:
        protect_machine()
        host, folder = self.observer, self.observer.folder
        host.write("runc", "#!/bin/sh", 'exec runc --rootless=true "$@"').chmod(0o755)
        host.write("cni/10.conflist", LOOPBACK_NETWORK)
        host.start(f"containerd -c {host.write('containerd.toml', CONTAINERD.format(folder=folder, image=IMAGE))}")
        await until((folder / "sock").exists)
        await asyncio.sleep(3)
        await host.run(f"ctr -a sock -n k8s.io images import --snapshotter native {build_image()}")
        for node in self.nodes:
            host.write(
                f"pods/{node.name}.yaml", POD.format(node=node, image=IMAGE, lines=", ".join(self.experiment.lines))
            )
        config = host.write("kubelet.yaml", KUBELET, WITHOUT_API_SERVER.format(folder=folder))
        options = f"--config={config} --root-dir={folder}/kubelet --cert-dir={folder}/pki --hostname-override=lab"
        host.start(f"env GOMAXPROCS=1 kubelet -v=2 {options}", self.on_line)

    def on_line(self, line: str) -> None:
        if event := re.search(r'"SyncLoop \(probe\)" probe="readiness" status="([a-z ]*)" pod="default/(h\d+)-', line):
            self.note(event[2], event[1] != "ready")

    async def start_node(self, node: Host) -> None:
        node.write("index.html", "ok")
        node.start("busybox httpd -f -p 80")


PRESETS = {"kubernetes-readiness": Kubelet.measure}
