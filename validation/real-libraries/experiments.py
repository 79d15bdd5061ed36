"""The experiments with real libraries, and what is measured in them. Times are in seconds."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from statistics import mean
from typing import NamedTuple

# A verdict belongs to a pause if it comes within this time after it.
AFTERMATH = 20
# The harness rounds its times to milliseconds.
ROUNDING = 0.002
# chitchat's seeds are the nodes before this one. They get no crash and no pause.
FIRST_VICTIM = 2


class WrongOpinion(NamedTuple):
    observer: int
    subject: int
    start: float
    end: float


class Run(NamedTuple):
    """What happened after the warm-up, in the harness or in hbsim."""

    wrong_opinions: list[WrongOpinion]
    # hbsim lists at most 100,000 of them.
    wrong_opinion_count: int
    # For each crash, the time until the first node knows, and until the last one does.
    first_detections: list[float]
    last_detections: list[float]
    messages: int
    bytes: float
    # Its row of runs.csv. The harness has none.
    columns: dict[str, str]


class Partition(NamedTuple):
    """The first nodes are cut off."""

    nodes: int
    at: float
    length: float


@dataclass(frozen=True)
class Experiment:
    library: str
    nodes: int
    runs: int
    warmup: int
    fault: str = ""
    # How long a run lasts after its warm-up.
    seconds: int = 0
    # When each of these nodes crashes, or is paused.
    crashes: dict[int, float] = field(default_factory=dict)
    pauses: dict[int, float] = field(default_factory=dict)
    pause: int = 0
    loss_percent: int = 0
    partition: Partition | None = None
    # Of chitchat's detector. Large clusters cannot afford to fill its window, so they start with a lower estimate.
    first_estimate: int = 5
    window: int = 1000
    # By so much, times may differ beyond chance. This was fixed before the measurement.
    slack_s: float = 0.05

    @property
    def title(self) -> str:
        return f"{self.library} {self.nodes} {self.fault}"

    @property
    def end(self) -> int:
        return self.warmup + self.seconds

    def series(self, count: int, gap: float) -> dict[int, float]:
        """The gaps are no whole seconds, so that the faults meet all phases."""
        return {FIRST_VICTIM + number: round(self.warmup + 1 + number * gap, 3) for number in range(count)}

    def with_crashes(self, count: int, gap: float, seconds: int) -> Experiment:
        return replace(self, fault="crash", seconds=seconds, crashes=self.series(count, gap))

    def with_pauses(self, pause: int, count: int, gap: float, seconds: int) -> Experiment:
        return replace(self, fault=f"pause {pause} s", seconds=seconds, pause=pause, pauses=self.series(count, gap))

    def with_loss(self, percent: int, seconds: int) -> Experiment:
        return replace(self, fault=f"loss {percent} %", seconds=seconds, loss_percent=percent)

    def with_partition(self, nodes: int, length: int, seconds: int) -> Experiment:
        return replace(self, fault="partition", seconds=seconds, partition=Partition(nodes, self.warmup + 1, length))

    def settings(self) -> list[str]:
        """The values for hbsim's --set."""
        faults = [f"kind='crash',nodes='n{node}',at='{at}s'" for node, at in self.crashes.items()]
        faults += [f"kind='pause',nodes='n{node}',at='{at}s',for='{self.pause}s'" for node, at in self.pauses.items()]
        if loss := self.loss_percent / 100:
            faults.append(f"kind='degrade',links={{from='all',to='all'}},at='{self.warmup}s',loss={loss}")
        if self.partition:
            nodes, at, length = self.partition
            faults.append(f"kind='partition',isolate='n0..n{nodes - 1}',at='{at}s',for='{length}s'")

        values = [f"cluster.nodes={self.nodes}", f"warmup={self.warmup}s", f"duration={self.end}s"]
        if self.library == "chitchat":
            values += [f"detector.first_estimate={self.first_estimate}s", f"detector.window={self.window}"]
        return [*values, "faults=[{" + "},{".join(faults) + "}]"]

    def harness_options(self) -> list[str]:
        options = [f"nodes={self.nodes}", f"warmup={millis(self.warmup)}", f"end={millis(self.end)}"]
        options += [
            f"loss={self.loss_percent}",
            f"first-estimate={millis(self.first_estimate)}",
            f"window={self.window}",
        ]
        options += [f"crash={node},{millis(at)},{millis(self.end)}" for node, at in self.crashes.items()]
        options += [f"pause={node},{millis(at)},{millis(at + self.pause)}" for node, at in self.pauses.items()]
        if self.partition:
            nodes, at, length = self.partition
            options.append(f"partition={nodes},{millis(at)},{millis(at + length)}")
        return [f"--{option}" for option in options]

    def measure(self, run: Run) -> dict[str, list[float]]:
        """The samples of one run, by metric."""
        if self.pauses:
            return self.measure_pauses(run.wrong_opinions)

        samples: dict[str, list[float]] = {"wrong opinions": [run.wrong_opinion_count]}
        if self.partition:
            return samples | measure_partition(self.partition, run.wrong_opinions)

        samples["messages per node and second"] = [run.messages / self.nodes / self.seconds]
        if self.crashes:
            samples["bytes per node and second"] = [run.bytes / self.nodes / self.seconds]
            samples |= {"first detection (s)": run.first_detections, "all know (s)": run.last_detections}
        return samples

    def measure_pauses(self, wrong: list[WrongOpinion]) -> dict[str, list[float]]:
        declared, accuses = [], []
        for node, at in self.pauses.items():
            resumed = at + self.pause
            about = [one for one in wrong if one.subject == node and at <= one.start <= resumed + AFTERMATH]
            observers = {one.observer for one in about} - set(self.pauses)
            declared.append(len(observers) / (self.nodes - len(self.pauses)))

            own = [one for one in wrong if one.observer == node and one.subject not in self.pauses]
            accuses.append(float(any(0 <= one.start - resumed + ROUNDING <= AFTERMATH for one in own)))
        return {"share of observers that declare it dead": declared, "share that accuse a healthy node": accuses}


def measure_partition(partition: Partition, wrong: list[WrongOpinion]) -> dict[str, list[float]]:
    healed = partition.at + partition.length
    of_majority = [one for one in wrong if one.observer >= partition.nodes]
    own_side = {one.subject for one in of_majority if one.subject >= partition.nodes}
    lasting = [one for one in of_majority if one.subject < partition.nodes and one.start <= healed < one.end]
    return {
        "nodes of the majority that it declares dead": [len(own_side)],
        "minority trusted again (s)": [mean([one.end - healed for one in lasting] or [0])],
    }


def millis(seconds: float) -> int:
    return round(seconds * 1000)


def all_experiments() -> Iterator[Experiment]:
    """They were fixed before the measurement, so their numbers must stay."""
    for nodes, runs, count in [(20, 100, 2), (100, 30, 5), (300, 8, 12), (1000, 3, 20), (3000, 1, 30)]:
        cluster = Experiment("foca", nodes, runs, warmup=10)
        yield cluster.with_crashes(count, gap=5.137, seconds=count * 5 + 40)
        if nodes < 3000:
            suspicion = round(4 * math.log10(nodes))
            for pause in (3, suspicion + 2):
                yield cluster.with_pauses(pause, count, gap=10.137, seconds=count * 10 + 40)
            for percent in (5, 20):
                yield replace(cluster, runs=max(1, runs // 3)).with_loss(percent, seconds=60 if nodes < 1000 else 30)
            yield replace(cluster, runs=max(2, runs // 2)).with_partition(min(nodes // 10, 20), length=30, seconds=150)

    for nodes, runs, count, warmup, first in [(20, 20, 2, 300, 5), (100, 3, 8, 60, 1), (300, 1, 15, 40, 1)]:
        cluster = Experiment("chitchat", nodes, runs, warmup, first_estimate=first)
        yield cluster.with_crashes(count, gap=1.137, seconds=count + 20)
        cluster = replace(cluster, runs=runs // 2 + 1)
        if nodes < 300:
            for pause in (4, 9):
                yield cluster.with_pauses(pause, count=10, gap=4.137, seconds=60)
            yield cluster.with_loss(20, seconds=60)
        yield cluster.with_partition(nodes // 10, length=20, seconds=40)
    cluster = Experiment("chitchat", 1000, runs=1, warmup=20, first_estimate=1, window=200)
    yield cluster.with_crashes(20, gap=0.05, seconds=16)
