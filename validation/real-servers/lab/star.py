"""One observer that watches many nodes. A system says how they start, and reports the verdicts to `note`."""

import asyncio
from abc import ABC, abstractmethod
from collections import defaultdict

from lab.hosts import Host
from lab.trials import Experiment, Fault, Trial, Verdicts, together, until, wait_between

# So many nodes give a sample in a fault of the observer.
WATCHED_NODES = 8
# Nodes start one after the other, because starting needs the processor.
START_GAP_S = 0.73


class Star(ABC):
    # Verdicts count for so many seconds after a fault.
    aftermath: float = 12
    # A node runs for `settle` seconds before a fault, and then for a random part of `period`.
    settle: float
    period: float
    # Otherwise a node that was declared dead is started again.
    nodes_reconnect = True

    def __init__(self, experiment: Experiment) -> None:
        self.experiment, self.observer = experiment, Host()
        self.nodes = [Host() for _ in range(experiment.copies if experiment.affects_one_node else WATCHED_NODES)]
        self.dead: dict[str, Verdicts] = defaultdict(Verdicts)
        self.up: set[str] = set()

    @abstractmethod
    async def start_observer(self) -> None: ...

    @abstractmethod
    async def start_node(self, node: Host) -> None: ...

    def note(self, name: str, is_dead: bool) -> None:
        if not is_dead:
            self.up.add(name)
        elif name in self.up:
            self.up.remove(name)
            self.dead[name].note()

    def on_line(self, line: str) -> None:
        """Reads the output of the scripts in `programs/`."""
        state, _, name = line.partition(" ")
        if state in ("up", "down"):
            self.note(name, state == "down")

    async def repair(self, node: Host) -> None:
        if not self.nodes_reconnect and node.name not in self.up:
            node.kill()
        if not node.is_running():
            await until(lambda: node.name not in self.up)
            await self.start_node(node)
        await until(lambda: node.name in self.up)
        node.promote()

    async def prepare(self, nodes: list[Host], fault: Fault) -> Trial:
        while True:
            await together(map(self.repair, nodes))
            self.observer.promote()
            await wait_between(self.settle, self.settle + self.period)
            if all(node.name in self.up and node.is_running() for node in nodes):
                samples = [{"dead_s": self.dead[node.name]} for node in nodes]
                return Trial([self.observer] if fault.target == "observer" else nodes, samples)

    @classmethod
    async def measure(cls, experiment: Experiment) -> None:
        star = cls(experiment)
        await star.start_observer()

        async def copy(number: int, nodes: list[Host]) -> None:
            await asyncio.sleep(START_GAP_S * number)
            await experiment.repeat(lambda fault: star.prepare(nodes, fault), star.aftermath)

        groups = [[node] for node in star.nodes] if experiment.affects_one_node else [star.nodes]
        await together(copy(number, nodes) for number, nodes in enumerate(groups))
