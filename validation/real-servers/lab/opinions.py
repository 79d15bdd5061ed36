"""A cluster whose nodes return by themselves. A system reports each change of an opinion to `note`."""

import itertools
from collections.abc import Callable

from lab.hosts import Host
from lab.trials import Experiment, Fault, Trial, Verdicts, together, until, wait_between

# A cluster rests between two trials for a random time in this range, which covers whole intervals.
REST_S = (10, 16)
AFTERMATH_S = 10


class Opinions:
    def __init__(self, experiment: Experiment) -> None:
        self.experiment = experiment
        # The addresses of an observer, and of a node that it considers dead.
        self.dead: set[tuple[str, str]] = set()
        self.listeners: dict[Host, Callable[[str, bool], None]] = {}

    def note(self, subject: str, is_dead: bool, observer: str = "") -> None:
        if is_dead != ((observer, subject) in self.dead):
            self.dead ^= {(observer, subject)}
            for listener in self.listeners.values():
                listener(subject, is_dead)

    def against(self, nodes: list[Host]) -> int:
        """How many observers consider one of these nodes dead."""
        return sum(subject == node.address for _, subject in self.dead for node in nodes)

    async def rest(self, nodes: list[Host]) -> None:
        while True:
            await until(lambda: not self.against(nodes) and not self.experiment.recorder.starting.locked())
            await wait_between(*REST_S)
            if not self.against(nodes):
                return

    def trial(self, fault: Fault, victim: Host, subjects: list[Host], peers: int = 0) -> Trial:
        """One sample for all subjects together. With peers, verdicts about other nodes count, too."""
        first, last, other = Verdicts(), Verdicts(), Verdicts()

        def listen(subject: str, is_dead: bool) -> None:
            if all(subject != node.address for node in subjects):
                other.note(is_dead and peers > 0)
                return
            first.note(is_dead)
            last.note(self.against(subjects) == (0 if fault.length else peers))

        self.listeners[victim] = listen
        sample = {"dead_s": first, "other_s": other}
        if fault.length or peers:
            sample["all_s"] = last
        return Trial([victim], [sample], is_over=lambda: not self.against(subjects))

    async def measure_each(self, nodes: list[Host]) -> None:
        """A monitor judges each node alone, so their trials can overlap."""

        async def measure(node: Host) -> None:
            async def prepare(fault: Fault) -> Trial:
                await self.rest([node])
                return self.trial(fault, node, [node])

            await self.experiment.repeat(prepare, AFTERMATH_S)

        await together(map(measure, nodes))

    async def measure_monitor(self, nodes: list[Host], monitor: Callable[[], Host]) -> None:
        async def prepare(fault: Fault) -> Trial:
            await self.rest(nodes)
            return self.trial(fault, monitor(), nodes)

        await self.experiment.repeat(prepare, AFTERMATH_S)

    async def measure_peers(self, nodes: list[Host]) -> None:
        turns = itertools.cycle(nodes)

        async def prepare(fault: Fault) -> Trial:
            await self.rest(nodes)
            node = next(turns)
            return self.trial(fault, node, [node], peers=len(nodes) - 1)

        await self.experiment.repeat(prepare, AFTERMATH_S)
