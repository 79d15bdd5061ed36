#!/usr/bin/env python3
"""Sets the samples of real hierarchies against the blind predictions, and against today's hbsim."""

import argparse
import csv
import difflib
import io
import json
import math
import os
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from statistics import mean, stdev

from trials import (
    COORDINATOR,
    GROUP_SIZE,
    GROWTH_OF_UPLINK,
    MESSAGES_BELOW,
    MESSAGES_ON_UPLINK,
    PACKET_LOSS,
    TRIALS,
    Event,
    Fault,
    Trial,
    is_time,
    parse_events,
    value_of,
)

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[1]
COLUMNS = ["experiment", "measure", "metric", "trials", "real", "simulated", "agrees", "predicted", "agreed"]

# Each group of one large run is a trial. The faults begin when the run has settled.
SIMULATED_GROUPS, START_S = 800, 60
# Trials in which the measuring script was delayed for longer are left out.
MAX_STALL_S = 0.2
# The tolerances are those of the real servers. They were fixed before the measurement.
STANDARD_ERRORS, SLACK_S, SLACK_OF_SHARE, PLAUSIBLE, SLACK_OF_TRAFFIC = 3, 0.05, 0.02, 0.001, 0.15

# The system, the trial and the measure.
Key = tuple[str, str, str]


@dataclass(frozen=True)
class Estimate:
    value: float
    standard_error: float = 0


def read_rows(path: Path) -> list[dict[str, str]]:
    return list(csv.DictReader(path.read_text().splitlines()))


def real_values(folder: Path) -> dict[Key, list[float]]:
    values = defaultdict(list)
    for row in read_rows(folder / "samples.csv"):
        if float(row["stall_s"]) > MAX_STALL_S:
            continue
        [trial] = (one for one in TRIALS[row["system"]] if one.name == row["trial"])
        for measure in trial.measures:
            if (value := value_of(measure, trial, parse_events(row["events"]))) is not None:
                values[row["system"], trial.name, measure].append(value)
    for row in read_rows(folder / "traffic.csv"):
        values[row["system"], "quiet", row["measure"]].append(float(row["value"]))
    return values


def simulated_values(program: Path) -> Iterator[tuple[Key, Estimate]]:
    for system, trials in TRIALS.items():
        for trial in trials:
            groups = simulate(program, system, trial)
            for measure in trial.measures:
                values = [value for events in groups if (value := value_of(measure, trial, events)) is not None]
                yield (system, trial.name, measure), Estimate(statistic(measure, values), standard_error(values))

        _, small_uplink = simulate_traffic(program, system, members=10)
        below, uplink = simulate_traffic(program, system, members=40)
        yield (system, "quiet", MESSAGES_BELOW), Estimate(below)
        yield (system, "quiet", MESSAGES_ON_UPLINK), Estimate(uplink)
        # Without deaths, all reports have the same size.
        yield (system, "quiet", GROWTH_OF_UPLINK), Estimate(uplink / small_uplink)


def simulate(program: Path, system: str, trial: Trial) -> list[list[Event]]:
    """The events of each group."""
    size = 1 if trial.faults[0].target == "member" else GROUP_SIZE
    first_members = [f"n{group * size}" for group in range(SIMULATED_GROUPS)]
    scenario = (HERE / f"{system}.toml").read_text() + "".join(fault_table(one, first_members) for one in trial.faults)
    options = [
        *("--trace=-", "--max-events=9000000", f"--from={START_S}s"),
        f"--set=duration={START_S + trial.watched_s + 1}s",
        f"--set=cluster.nodes={SIMULATED_GROUPS * size}",
        f"--set=topology.groups={SIMULATED_GROUPS}",
        *(["--of=g0"] if size > 1 else []),
    ]
    trace = subprocess.check_output([program, "run", "-", "--quiet", *options], input=scenario, text=True)

    groups: list[list[Event]] = [[] for _ in range(SIMULATED_GROUPS)]
    for line in trace.splitlines():
        if "omitted_events" in line:
            sys.exit(f"error: the trace of '{trial.name}' is incomplete; raise --max-events in this script")
        if '"opinion-changed"' not in line or '"suspected"' in line:
            continue
        event = json.loads(line)
        name = event["subject"]
        group, subject = (int(name.split("-")[1]), COORDINATOR) if name[0] == "c" else divmod(int(name[1:]), size)
        observer = "T" if event["observer"] == "g0" else "C"
        groups[group].append(Event(event["t_s"] - START_S, observer, subject, event["opinion"] == "dead"))
    return groups


def fault_table(fault: Fault, first_members: list[str]) -> str:
    nodes = {"member": first_members, "coordinator": "coordinators", "uplink": "g0"}[fault.target]
    kinds: dict[str, dict[str, object]] = {
        "stop": {"kind": "crash", "nodes": nodes},
        "kill": {"kind": "crash", "nodes": nodes, "connections": "refused"},
        "pause": {"kind": "pause", "nodes": nodes},
        "outage": {"kind": "partition", "isolate": nodes},
        "loss": {"kind": "degrade", "nodes": nodes, "loss": PACKET_LOSS},
    }
    keys = kinds[fault.kind] | {"at": f"{START_S + fault.start_s}s"}
    if fault.length_s:
        keys["for"] = f"{fault.length_s}s"
    return "\n[[faults]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())


def simulate_traffic(program: Path, system: str, members: int) -> tuple[float, float]:
    """The messages per second below one coordinator, and on its uplink."""
    seconds = 3600
    with tempfile.TemporaryDirectory() as folder:
        options = [f"--nodes={members}", "--set=topology.groups=1", f"--set=duration={seconds}s", "--set=warmup=0s"]
        command = [str(program), "run", f"{HERE}/{system}.toml", "--quiet", *options, f"--out={folder}/out"]
        subprocess.run(command, check=True, capture_output=True)
        sent = {row["kind"]: int(row["messages_sent"]) for row in read_rows(Path(folder, "out/messages.csv"))}
    return sent["heartbeat"] / seconds, sent["report"] / seconds


def statistic(measure: str, values: list[float]) -> float:
    return sorted(values)[int(0.99 * len(values))] if measure.endswith("p99") else mean(values)


def standard_error(values: list[float]) -> float:
    return stdev(values) / math.sqrt(len(values))


def agrees(key: Key, real: list[float], model: Estimate) -> bool:
    _, trial, measure = key
    if trial == "quiet":
        return abs(mean(real) - model.value) <= SLACK_OF_TRAFFIC * mean(real)
    if measure.endswith("p99"):
        return is_plausible(sum(value > model.value + SLACK_S for value in real), len(real), 0.01)
    if is_time(measure):
        error = math.hypot(standard_error(real), model.standard_error)
        return abs(mean(real) - model.value) <= STANDARD_ERRORS * error + SLACK_S

    hits = round(sum(real))
    has_not_too_many = is_plausible(hits, len(real), model.value + SLACK_OF_SHARE)
    return has_not_too_many and is_plausible(len(real) - hits, len(real), 1 - model.value + SLACK_OF_SHARE)


def is_plausible(hits: int, trials: int, probability: float) -> bool:
    """Whether at least so many hits can be chance."""
    if probability >= 1:
        return True
    chances = (
        math.comb(trials, k) * probability**k * (1 - probability) ** (trials - k) for k in range(hits, trials + 1)
    )
    return sum(chances) >= PLAUSIBLE


def metric_of(measure: str) -> str:
    """As for the real servers, "mean" is a mean detection time, and "share" that of the trials with a false positive."""
    if measure.endswith(("knows", "given up after")):
        return "mean"
    if measure.startswith("evicted") or measure in ("live members down", "region given up"):
        return "share"
    return "other"


def comparison(program: Path, samples: Path) -> str:
    real_by_key = real_values(samples)
    simulated_by_key = dict(simulated_values(program))

    table = io.StringIO()
    writer = csv.writer(table, lineterminator="\n")
    writer.writerow(COLUMNS)
    for row in read_rows(HERE / "predictions.csv"):
        key = row["system"], row["trial"], row["measure"]
        real, simulated = real_by_key[key], simulated_by_key[key]
        # One trial has no standard error.
        if len(real) < (1 if row["trial"] == "quiet" else 2):
            continue
        predicted = Estimate(float(row["predicted"]), float(row["standard_error"] or 0))
        metric, measured = metric_of(row["measure"]), statistic(row["measure"], real)
        cells = [measured, simulated.value, agrees(key, real, simulated)]
        cells += [predicted.value, agrees(key, real, predicted)]
        texts = [json.dumps(cell) if isinstance(cell, bool) else f"{cell:.3f}" for cell in cells]
        writer.writerow([f"{row['system']} {row['trial']}", row["measure"], metric, len(real), *texts])
    return table.getvalue()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("samples", nargs="?", type=Path, help="a folder of record.py (default: the stored samples)")
    samples = parser.parse_args().samples

    subprocess.run(["cargo", "build", "--quiet", "--release"], cwd=PROJECT, check=True)
    program = PROJECT / os.environ.get("CARGO_TARGET_DIR", "target") / "release/hbsim"
    table = comparison(program, samples or HERE)
    print(table, end="")
    if samples:
        return

    stored = HERE / "comparison.csv"
    if os.environ.get("SNAPSHOTS") == "overwrite":
        stored.write_text(table)
    if changes := list(difflib.unified_diff(stored.read_text().splitlines(), table.splitlines(), lineterm="", n=0)):
        sys.exit("\n".join([*changes, "error: comparison.csv is outdated; to renew it, set SNAPSHOTS=overwrite"]))


if __name__ == "__main__":
    main()
