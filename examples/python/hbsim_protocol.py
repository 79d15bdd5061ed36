"""Write a protocol for hbsim in Python. This file needs only the standard library, so you can copy it.

    from hbsim_protocol import ByPeers, Node, Seconds, run

    class Ring(Node):
        interval = Seconds(1)
        ...

    run(Ring, "ring")

Then simulate it with `hbsim run ring.toml --protocol "python3 ring.py"`. hbsim's guide "A protocol of your own" has the
whole example.

This is no part of the package `hbsim`, because each run starts a new process, which would then import pandas.
"""

import json
import os
import random
import sys
import traceback
import zlib
from collections.abc import Mapping, MutableMapping, MutableSequence, MutableSet
from enum import Enum
from types import SimpleNamespace, TracebackType
from typing import Any, Literal, NamedTuple

Opinion = Literal["trusted", "suspected", "dead"]
Role = Literal["follower", "candidate", "leader"]

to_json = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode


class Seconds(float):
    """The default of a setting that is a duration. Scenarios write it like "500ms", and a node gets seconds."""


class ByPeers(NamedTuple):
    """The detector of the scenario decides. Each node watches up to `most` others at a time."""

    most: int


class ByMonitors(NamedTuple):
    """The detector of the scenario decides, on further machines. Their numbers follow those of the nodes."""

    monitors: int


class ByProtocol(NamedTuple):
    """The nodes report their own opinions. `timeout` is about the longest silence that they wait for."""

    timeout: float


Detection = ByPeers | ByMonitors | ByProtocol


class Host:
    """All that a node can learn and do. Packets, timers and stored values are anything that JSON can hold."""

    def __init__(self, me: int, nodes: int, phase: float, stored: Any) -> None:
        self.me = me
        """The number of this node, from 0."""
        self.nodes = nodes
        """How many nodes the cluster has, without monitors."""
        self.now = 0.0
        """The seconds since the run began, by the clock of this node."""
        self.phase = phase
        """A random number from 0 to 1 for this process. Use it so that nodes do not all send at the same moment."""
        self.random = random.Random(phase)
        """Further random numbers. They depend on the seed, unlike those of the module `random`."""
        self.stored = stored
        """What this node had stored when this process started, or `None`."""
        # An action is written down at once, because the node may go on changing the value in it.
        self._actions: list[str] = []

    def send(self, to: int, packet: Any, size: int | None = None) -> None:
        """Sends a packet. It counts with `size` bytes, or else with the length of its JSON."""
        self._act("send", {"to": to, "packet": packet, "bytes": size})

    def set_timer(self, delay: float, timer: Any = None) -> None:
        """Calls `on_timer` once, after so many seconds. A timer waits during a pause, and ends with a crash."""
        self._act("set_timer", {"delay": delay, "timer": timer})

    def watch(self, subject: int) -> None:
        """Tells the detector to expect heartbeats of a node from now on."""
        self._act("watch", subject)

    def unwatch(self, subject: int) -> None:
        """Stops watching a node, and forgets the opinion of it."""
        self._act("unwatch", subject)

    def heartbeat(self, subject: int) -> None:
        """Tells the detector of a sign of life."""
        self._act("heartbeat", subject)

    def report(self, subject: int, opinion: Opinion) -> None:
        """Reports a new opinion, with `ByProtocol`. At its start, a node trusts all others."""
        self._act("report", {"subject": subject, "opinion": opinion})

    def set_role(self, role: Role) -> None:
        """Reports the role of this node, with `elects_leader`. Each "candidate" counts as one election."""
        self._act("set_role", role)

    def store(self, value: Any) -> None:
        """Writes a value to the disk of this node. After a crash, the next process finds it in `stored`."""
        self._act("store", value)

    def _act(self, action: str, argument: Any) -> None:
        self._actions.append(f'{{"{action}":{to_json(argument)}}}')


class Node:
    """One process of a protocol.

    The attributes of your class that are numbers, texts, booleans or `Seconds` are its settings, unless their names
    are in capitals or begin with an underscore. One of them must be `interval`: the usual time between two heartbeats.
    """

    elects_leader = False
    """Whether the nodes elect a leader, and report that with `set_role`."""

    def detection(self, nodes: int) -> Detection:
        """Who decides that a node is dead. Raise a `ValueError` to refuse the settings."""
        raise NotImplementedError(f"{type(self).__name__} needs a method detection(self, nodes)")

    def start(self, host: Host) -> None:
        """A process starts: at the beginning of a run, after a crash, or when it joins."""
        raise NotImplementedError(f"{type(self).__name__} needs a method start(self, host)")

    def on_timer(self, host: Host, timer: Any) -> None:
        """A timer expires."""
        raise NotImplementedError(f"{type(self).__name__} needs a method on_timer(self, host, timer)")

    def on_packet(self, host: Host, sender: int, packet: Any) -> None:
        """A packet arrives."""
        raise NotImplementedError(f"{type(self).__name__} needs a method on_packet(self, host, sender, packet)")

    def on_opinion(self, host: Host, subject: int, opinion: Opinion) -> None:
        """The detector of the scenario has a new opinion of a node that this one watches."""

    def on_leave(self, host: Host) -> None:
        """A planned leave begins. The process goes on for one interval, and can tell the others."""


def run(protocol: type[Node], name: str, version: str | None = None) -> None:
    """Answers the events of hbsim until the run ends. `name` is the `kind` of the topology.

    hbsim only resumes runs of the same `version`. Without one, any change of the program's file is a new version, and
    so is a change of a module that it has imported from its own folder.
    """
    if sys.stdin.isatty():
        sys.exit(f'Let hbsim start this: hbsim run SCENARIO --set topology={name} --protocol "python3 {sys.argv[0]}"')

    # hbsim reads the standard output. So from now on, `print` writes to the standard error.
    answers = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
    sys.stdout.flush()
    sys.stdout = sys.stderr

    def write(line: str) -> None:
        answers.write(line.encode() + b"\n")
        answers.flush()

    refuse_shared_state(protocol)
    cluster = Cluster(protocol)
    greeting = {"name": name, "version": version or checksum_of_program(), "elects_leader": protocol.elects_leader}
    write(to_json({**greeting, "settings": {key: as_setting(value) for key, value in cluster.defaults.items()}}))
    sys.excepthook = print_exception
    for line in sys.stdin.buffer:
        write(cluster.answer(json.loads(line.decode())))


def print_exception(kind: type[BaseException], error: BaseException, frames: TracebackType | None) -> None:
    """Leaves out the way from `run` to the code of the protocol, which is the same for every exception."""
    frames = frames.tb_next if frames else None
    while frames and frames.tb_frame.f_code.co_filename == __file__:
        frames = frames.tb_next
    traceback.print_exception(kind, error, frames)


def refuse_shared_state(protocol: type[Node]) -> None:
    """All nodes run in one process. Through a list in their class, they could talk without any packet."""
    for key in dir(protocol):
        if not key.startswith("__") and (kind := mutable_type(getattr(protocol, key, None))):
            sys.exit(
                f"All nodes would share the {kind} in {protocol.__name__}.{key}, which real machines cannot do.\n"
                f"If it changes, create it in start(): self.{key} = ...\n"
                "If it is a constant, make it a tuple, a frozenset or a frozendict."
            )


def mutable_type(value: object) -> str | None:
    """The type of this value, or of one within it, if that is a container which can change."""
    if isinstance(value, MutableMapping | MutableSequence | MutableSet | SimpleNamespace):
        return type(value).__name__
    if isinstance(value, Mapping):
        value = tuple(value.values())
    if isinstance(value, tuple):
        return next(filter(None, map(mutable_type, value)), None)
    return None


class Cluster:
    """All nodes of a run."""

    def __init__(self, protocol: type[Node]) -> None:
        self.protocol = protocol
        self.defaults = {
            key: value
            for key in dir(protocol)
            if not key.isupper() and not key.startswith("_") and not hasattr(Node, key)
            if isinstance(value := getattr(protocol, key), int | float | str)
        }
        self.arguments: dict[str, Any] = {}
        self.size = 0
        self.processes: dict[int, tuple[Node, Host]] = {}

    def answer(self, event: dict[str, Any]) -> str:
        kind = event["event"]
        if kind == "configure":
            return to_json(self.configure(event["settings"], event["nodes"]))

        me = event["node"]
        if kind == "start":
            self.processes[me] = self.protocol(**self.arguments), Host(me, self.size, event["random"], event["stored"])
        node, host = self.processes[me]
        host.now = event["now"]

        match kind:
            case "packet":
                node.on_packet(host, event["from"], event["packet"])
            case "timer":
                node.on_timer(host, event["timer"])
            case "start":
                node.start(host)
            case "opinion":
                node.on_opinion(host, event["subject"], event["opinion"])
            case "leave":
                node.on_leave(host)
        actions, host._actions = host._actions, []
        return f"[{','.join(actions)}]"

    def configure(self, settings: dict[str, Any], nodes: int) -> dict[str, Any]:
        self.size = nodes
        for key, value in settings.items():
            default = self.defaults[key]
            if isinstance(default, int) and isinstance(value, float):
                return {"error": f"{key} must be a whole number, like its default {default}"}
            try:
                setattr(self.protocol, key, type(default)(value) if isinstance(default, Enum) else value)
            except ValueError as error:
                return {"error": f"{key}: {error}"}
        # The constructor of a dataclass would restore the defaults.
        self.arguments = {key: getattr(self.protocol, key) for key in init_fields(self.protocol) if key in settings}

        try:
            detection = self.protocol(**self.arguments).detection(nodes)
        except ValueError as error:
            return {"error": str(error)}
        match detection:
            case ByPeers(most):
                return {"by_peers": most}
            case ByMonitors(monitors):
                return {"by_monitors": monitors}
            case ByProtocol(timeout):
                return {"by_protocol": {"timeout": timeout}}
        raise TypeError(f"detection must return ByPeers, ByMonitors or ByProtocol, not {detection!r}")


def init_fields(protocol: type[Any]) -> list[str]:
    """The fields that the constructor takes, if this is a dataclass."""
    if not hasattr(protocol, "__dataclass_fields__"):
        return []
    # Each run starts a process, so only the protocols that need this slow import should pay for it.
    import dataclasses

    return [field.name for field in dataclasses.fields(protocol) if field.init]


def as_setting(default: float | str) -> float | str:
    if not isinstance(default, Seconds):
        return default
    return f"{default:.9f}".rstrip("0").rstrip(".") + "s"


def checksum_of_program() -> str:
    files = [sys.argv[0]]
    folder = os.path.dirname(os.path.realpath(sys.argv[0]))
    for name, module in sorted(sys.modules.items()):
        file = getattr(module, "__file__", None) or ""
        # The name must match, because a virtual environment with other people's modules can be in the folder, too.
        if name != __name__ and file.startswith(os.path.join(folder, *name.split("."))):
            files.append(file)

    checksum = 0
    for file in files:
        with open(file, "rb") as source:
            checksum = zlib.crc32(source.read(), checksum)
    return f"{checksum:08x}"
