"""Repeats the faults of `experiments.toml`, and writes one sample for each trial and node."""

import asyncio
import contextlib
import csv
import itertools
import logging
import random
import re
import shlex
import signal
import tomllib
from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic as now
from time import sleep

from lab.hosts import Host

COLUMNS = ["version", "setting", "fault", "length_s", "dead_s", "first_s", "all_s", "other_s", "stall_s", "failed"]
# Faults of several pauses in a row, and the seconds between two of them.
GAPS = {"pauses1": 0.001, "pauses20": 0.02, "pauses200": 0.2, "turns20": 0.02}
EXACT_GAP = 0.02
PAUSES_IN_A_ROW = 4
# The slowest system, NATS, needs up to six minutes for a verdict.
PATIENCE_S = 400
PROGRAMS = Path(__file__).parents[1] / "programs"
log = logging.getLogger(__name__)


async def until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(PATIENCE_S):
        while not condition():
            await asyncio.sleep(0.2)


async def wait_between(shortest: float, longest: float) -> None:
    """Gives the next fault a random phase, if the range is a multiple of the interval."""
    await asyncio.sleep(random.uniform(shortest, longest))


async def together(tasks: Iterable[Awaitable[None]]) -> None:
    await asyncio.gather(*tasks)


@dataclass
class Verdicts:
    """When the servers have logged that a node is dead, and which of them still say so."""

    times: list[float] = field(default_factory=list)
    held_by: set[Host | None] = field(default_factory=set)

    def note(self, is_dead: bool = True, observer: Host | None = None) -> None:
        if is_dead:
            self.times.append(now())
            self.held_by.add(observer)
        else:
            self.held_by.discard(observer)

    def first_after(self, start: float) -> float | None:
        return next((round(time - start, 3) for time in self.times if time >= start), None)


@dataclass(frozen=True)
class Fault:
    name: str
    length: float  # 0 means until the node is declared dead

    @staticmethod
    def parse(text: str) -> "Fault":
        name, _, length = text.partition(" ")
        return Fault(name, float(length or 0))

    @property
    def target(self) -> str:
        """`node`, `observer`, `quarter`, `half`, `all` or `rolling`."""
        return self.name.rpartition("-")[0] or "node"

    @property
    def kind(self) -> str:
        return self.name.rpartition("-")[2]


@dataclass
class Trial:
    """The hosts that get the fault, and for each sample the verdicts by column."""

    hosts: list[Host]
    samples: list[dict[str, Verdicts]]
    others: list[Host] = field(default_factory=list)
    is_over: Callable[[], bool] = lambda: True

    async def pause_repeatedly(self, fault: Fault) -> None:
        """The hosts are paused already. In `turns20` the others wait while they run, so each reply comes in a pause."""
        waiting = self.others if fault.kind == "turns20" else []
        for _ in range(PAUSES_IN_A_ROW - 1):
            await asyncio.sleep(fault.length)
            swap(waiting, self.hosts)
            # Other tasks would lengthen a short gap. But a long one must not stall the script.
            sleep(min(GAPS[fault.kind], EXACT_GAP))  # noqa: ASYNC251
            if GAPS[fault.kind] > EXACT_GAP:
                await asyncio.sleep(GAPS[fault.kind] - EXACT_GAP)
            swap(self.hosts, waiting)
        await asyncio.sleep(fault.length)


def swap(running: list[Host], paused: list[Host]) -> None:
    for hosts, number in ((running, signal.SIGSTOP), (paused, signal.SIGCONT)):
        for host in hosts:
            host.send(number)


class Recorder:
    def __init__(self, folder: Path, version: str, seconds: float) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.folder, self.version, self.end = folder, version, now() + seconds
        self.count = self.failures = 0
        self.stalls: list[tuple[float, float]] = []
        # Heavy servers start one by one while they hold this. Their trials wait until all have.
        self.starting = asyncio.Lock()

    async def watch_stalls(self) -> None:
        """Notes when this script wakes up late. The servers were then probably late, too."""
        while True:
            due = now() + 0.05
            await asyncio.sleep(0.05)
            if now() > due + 0.01:
                self.stalls.append((now(), now() - due))

    def add(self, preset: str, start: float, sample: dict[str, str | float | None]) -> None:
        stall = max((length for time, length in self.stalls if time >= start), default=0)
        path = self.folder / f"{preset}.csv"
        # Only the systems that have clients have a column for them.
        columns = path.read_text().partition("\n")[0].split(",") if path.exists() else COLUMNS
        with path.open("a") as file:
            writer = csv.DictWriter(file, columns, lineterminator="\n")
            if not file.tell():
                writer.writeheader()
            writer.writerow({**sample, "stall_s": round(stall, 2)})
        self.count += 1


@dataclass
class Experiment:
    preset: str
    setting: str
    lines: list[str]
    values: list[str]  # as for --set
    faults: Iterator[Fault]
    copies: int
    affects_one_node: bool
    recorder: Recorder
    version: str = ""  # if it is not the usual one of the system

    def number(self, name: str) -> float:
        """The value of a setting in the lines."""
        return float(re.findall(rf"{name}\D+(\d+)", "\n".join(self.lines))[0])

    def value(self, key: str) -> float | None:
        """The number that the simulation has for a key, if the setting names it."""
        found = re.search(rf"{key}='?([\d.]+)", " ".join(self.values))
        return float(found[1]) if found else None

    def add(self, fault: Fault, start: float, columns: dict[str, float | None]) -> None:
        row = {
            "version": self.version or self.recorder.version,
            "setting": self.setting,
            "fault": fault.name,
            "length_s": f"{fault.length:g}",
            **columns,
        }
        self.recorder.add(self.preset, start, row)

    def program(self, name: str, *settings: str) -> str:
        """The command for a script in `programs/`."""
        return shlex.join(["python", "-uB", f"{PROGRAMS}/{name}.py", *self.lines, *settings])

    async def in_parallel(self, measure: Callable[[], Awaitable[None]]) -> None:
        """Measures all copies. They start one after the other, because starting needs the processor."""

        async def copy(number: int) -> None:
            await asyncio.sleep(2.3 * number)
            await measure()

        await together(map(copy, range(self.copies)))

    async def repeat(self, prepare: Callable[[Fault], Awaitable[Trial]], aftermath: float) -> None:
        """`prepare` waits for a healthy cluster. Verdicts count until `aftermath` seconds after the fault."""
        try:
            while now() < self.recorder.end:
                fault = next(self.faults)
                trial = await prepare(fault)
                if now() < self.recorder.end:
                    await self.run(trial, fault, aftermath)
        except TimeoutError:
            log.exception("%s %s has stopped", self.preset, self.setting)
            self.recorder.failures += 1

    async def run(self, trial: Trial, fault: Fault, aftermath: float) -> None:
        with contextlib.ExitStack() as faults:
            for host in trial.hosts:
                faults.enter_context(host.fault("pause" if fault.kind in GAPS else fault.kind))
            start = now()
            if fault.kind in GAPS:
                await trial.pause_repeatedly(fault)
            elif fault.length:
                await asyncio.sleep(fault.length)
            else:
                awaited = [sample.get("all_s", sample["dead_s"]) for sample in trial.samples]
                await until(lambda: all(verdicts.first_after(start) is not None for verdicts in awaited))
        await asyncio.sleep(aftermath if fault.length else 0)
        await until(trial.is_over)
        for sample in trial.samples:
            self.add(fault, start, {column: verdicts.first_after(start) for column, verdicts in sample.items()})


def experiments_of(preset: str, only: re.Pattern[str], recorder: Recorder) -> Iterator[Experiment]:
    """A fault of an observer would disturb other trials, so these faults get a cluster of their own."""
    presets = tomllib.loads((Path(__file__).parents[1] / "experiments.toml").read_text())
    for name, setting in presets[preset]["settings"].items():
        faults = [Fault.parse(text) for text in setting["faults"] if only.search(f"{preset} {name} {text}")]
        for affects_one_node in (True, False):
            if chosen := [fault for fault in faults if (fault.target not in ("observer", "all")) == affects_one_node]:
                copies = setting.get("copies", 1) if affects_one_node else 1
                lines = setting.get("lines", []) + setting.get("further_lines", [])
                values, cycle = setting.get("set", []), itertools.cycle(chosen)
                yield Experiment(preset, name, lines, values, cycle, copies, affects_one_node, recorder)
