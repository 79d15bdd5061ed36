#!/usr/bin/env python3
"""Compares hbsim with stored samples of real libraries, or records new samples of chitchat and foca."""

import argparse
import csv
import difflib
import math
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import mean, variance

from experiments import Experiment, Run, WrongOpinion, all_experiments
from presets import elections, memberships

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[1]
VERSIONS = {"chitchat": "chitchat 0.13.0", "foca": "foca 2.0.0"}
COLUMNS = ["model", "experiment", "metric", "samples", "real", "simulated", "agrees", "predicted", "agreed"]

# A row agrees within so many standard errors, plus a slack. These were fixed before the measurement.
STANDARD_ERRORS = 3
SLACK_SHARE, SLACK_OF_COUNT = 0.02, 0.1
# From this size on, a run takes seconds.
LARGE_CLUSTER = 1000
MIN_RUNS, MIN_LARGE_RUNS = 4, 2
# Larger clusters take most of the time, and have the same faults as the smaller ones.
MAX_QUICK_NODES = 160


@dataclass(frozen=True)
class Model:
    """A way to simulate a library."""

    name: str
    library: str
    scenario: str
    settings: tuple[str, ...] = ()
    # The real code is too slow for more than crashes in large clusters.
    is_real_code: bool = False
    # The example whose program simulates it. Each of them has all built-in topologies, too.
    example: str = "foca"

    def covers(self, experiment: Experiment) -> bool:
        is_small = experiment.nodes < LARGE_CLUSTER or experiment.nodes == LARGE_CLUSTER and bool(experiment.crashes)
        return experiment.library == self.library and (is_small or not self.is_real_code)


MODELS = [
    # The harness loses whole messages, not packets.
    Model("preset chitchat", "chitchat", "chitchat", ("network.latency=1ms", "network.mtu=65535")),
    Model("swim", "foca", str(HERE / "foca-as-swim.toml")),
    Model("foca itself", "foca", str(PROJECT / "examples/foca/foca.toml"), ("network={latency='1ms'}",), True),
    *(Model(f"preset {name}", name, name) for name in ("etcd-raft", "tikv-region", "memberlist-lan", "memberlist-wan")),
    Model("raft-rs itself", "etcd-raft", str(PROJECT / "examples/raft/raft.toml"), is_real_code=True, example="raft"),
]


@dataclass(frozen=True)
class Summary:
    mean: float
    variance: float | None
    count: int

    def agrees_with(self, model: Summary, metric: str, slack_s: float) -> bool:
        if metric.endswith("(s)"):
            slack = slack_s
        else:
            slack = SLACK_SHARE if metric.startswith("share") else SLACK_OF_COUNT * self.mean
        # A single real run has the spread of the model.
        spread = model.variance or 0
        error = math.sqrt((spread if self.variance is None else self.variance) / self.count + spread / model.count)
        return abs(self.mean - model.mean) <= STANDARD_ERRORS * error + slack


def summarise(experiment: Experiment, runs: Iterable[Run]) -> dict[str, Summary]:
    pooled = defaultdict(list)
    for run in runs:
        for metric, values in experiment.measure(run).items():
            pooled[metric] += values
    return {
        metric: Summary(mean(values), variance(values) if len(values) > 1 else None, len(values))
        for metric, values in pooled.items()
        if values
    }


def rows_of(path: Path) -> list[dict[str, str]]:
    with path.open() as file:
        return list(csv.DictReader(file))


def stored(name: str) -> dict[str, dict[str, Summary]]:
    """The summaries in a file, by experiment and metric."""
    summaries: dict[str, dict[str, Summary]] = defaultdict(dict)
    for row in rows_of(HERE / name):
        spread = float(row["variance"]) if row["variance"] else None
        summaries[row["experiment"]][row["metric"]] = Summary(float(row["mean"]), spread, int(row["count"]))
    return summaries


def build(package: Path, program: str) -> Path:
    target = Path(os.environ.get("CARGO_TARGET_DIR", PROJECT / "target")).resolve()
    subprocess.run(["cargo", "build", "--quiet", "--release", "--target-dir", target], cwd=package, check=True)
    return target / "release" / program


def simulate(program: Path, model: Model, experiment: Experiment) -> Iterator[Run]:
    runs = max(experiment.runs, MIN_RUNS if experiment.nodes < LARGE_CLUSTER else MIN_LARGE_RUNS)
    settings = [word for value in [*model.settings, *experiment.settings()] for word in ("--set", value)]
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch, "results")
        options = ["--replications", str(runs), "--quiet", "--threads", "1", "--all-columns", "--out", str(folder)]
        subprocess.run([program, "run", model.scenario, *settings, *options], stdout=subprocess.DEVNULL, check=True)
        detections, opinions = (rows_of(folder / f"{name}.csv") for name in ("detections", "wrong_opinions"))

        for row in rows_of(folder / "runs.csv"):
            wrong = [
                WrongOpinion(
                    int(one["observer"][1:]),
                    int(one["subject"][1:]),
                    float(one["start_s"]),
                    float(one["end_s"] or experiment.end),
                )
                for one in opinions
                if one["run"] == row["run"]
            ]
            crashes = [one for one in detections if one["run"] == row["run"]]
            first, last = (
                [float(one[column] or experiment.end - float(one["crash_s"])) for one in crashes]
                for column in ("detection_first_s", "detection_all_s")
            )
            size = float(row["bytes_per_s"]) * experiment.seconds
            yield Run(
                wrong, int(row["wrong_opinions_per_run"]), first, last, int(row["messages_sent_per_run"]), size, row
            )


def run_harness(program: Path, experiment: Experiment, seed: int) -> Run:
    command = [str(program), experiment.library, f"--seed={seed}", *experiment.harness_options()]
    dead_since: dict[tuple[int, int], float] = {}
    opinions, messages, size = [], 0, 0
    for line in subprocess.check_output(command, text=True).splitlines():
        match line.split():
            case ["dead", time, observer, subject]:
                dead_since[int(observer), int(subject)] = int(time) / 1000
            case ["alive", time, observer, subject] if (pair := (int(observer), int(subject))) in dead_since:
                opinions.append(WrongOpinion(*pair, dead_since.pop(pair), int(time) / 1000))
            case ["traffic", count, total]:
                messages, size = int(count), int(total)

    opinions += [WrongOpinion(*pair, start, experiment.end) for pair, start in dead_since.items()]
    wrong = [one for one in opinions if experiment.warmup <= one.start < experiment.crashes.get(one.subject, math.inf)]
    survivors = [node for node in range(experiment.nodes) if node not in experiment.crashes]
    times = [
        [max(0, dead_since.get((observer, node), experiment.end) - at) for observer in survivors]
        for node, at in experiment.crashes.items()
    ]
    return Run(wrong, len(wrong), list(map(min, times)), list(map(max, times)), messages, size, {})


def record(experiments: list[Experiment]) -> None:
    """Prints rows for samples.csv."""
    program, output = build(HERE / "harness", "real-libraries"), csv.writer(sys.stdout, lineterminator="\n")
    for experiment in experiments:
        runs = (run_harness(program, experiment, seed) for seed in range(experiment.runs))
        for metric, one in summarise(experiment, runs).items():
            spread = None if one.variance is None else round(one.variance, 6)
            version = VERSIONS[experiment.library]
            output.writerow([version, experiment.title, metric, round(one.mean, 4), spread, one.count])


def compare(experiments: list[Experiment]) -> list[list[str]]:
    """The rows of comparison.csv."""
    programs = {name: build(PROJECT / "examples" / name, f"hbsim-{name}") for name in ("foca", "raft")}
    samples, predictions = stored("samples.csv"), stored("predictions.csv")

    def compare_one(model: Model, experiment: Experiment) -> list[list[str]]:
        simulated, rows = summarise(experiment, simulate(programs[model.example], model, experiment)), []
        for metric, real in samples[experiment.title].items():
            row = [model.name, experiment.title, metric, str(real.count), f"{real.mean:.2f}"]
            for summary in [simulated[metric], None if model.is_real_code else predictions[experiment.title][metric]]:
                agrees = summary and real.agrees_with(summary, metric, experiment.slack_s)
                row += [f"{summary.mean:.2f}", str(agrees).lower()] if summary else ["", ""]
            rows.append(row)
        return rows

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        tasks = [pool.submit(compare_one, model, one) for model in MODELS for one in experiments if model.covers(one)]
        return [row for task in tasks for row in task.result()]


def check_stored(rows: list[list[str]], left_out: set[str]) -> None:
    """The table must be up to date, except for the experiments left out."""
    path = HERE / "comparison.csv"
    lines = [",".join(row) + "\n" for row in [COLUMNS, *rows]]
    if os.environ.get("SNAPSHOTS") == "overwrite" and not left_out:
        path.write_text("".join(lines))

    title = COLUMNS.index("experiment")
    expected = [line for line in path.read_text().splitlines(True) if line.split(",")[title] not in left_out]
    if difference := "".join(difflib.unified_diff(expected, lines, n=0)):
        sys.exit(f"{difference}error: {path.name} differs; to accept that, set SNAPSHOTS=overwrite and omit --quick")


def check_answers_of_raft() -> None:
    """Through its roles, the real library gets the answers of the built-in election, within their intervals."""
    program = build(PROJECT / "examples/raft", "hbsim-raft")
    world = [
        "--set=network={}",
        "--set=warmup=5s",
        "--set=duration=30s",
        "--replications=200",
        "--format=csv",
        "--quiet",
    ]
    outage = "--set=faults=[{kind='partition',isolate='leader',at='10s',for='10s'}]"
    crash = "--set=faults=[{kind='crash',nodes='leader',at={between=['10s','12s']}}]"
    for command, options, column in [
        ("run", [outage, "--set=topology.check_quorum=false", "--all-columns"], "two_leaders_s_per_run"),
        ("run", [crash, "--all-columns"], "failed_requests_per_run"),
        ("run", [crash, "--all-columns"], "detection_s_mean"),
        ("tune", ["--set=faults=[]"], "detection_s_p99"),
    ]:
        intervals = []
        for scenario in (PROJECT / "examples/raft/raft.toml", "etcd-raft"):
            table = subprocess.check_output([program, command, scenario, *world, *options], text=True)
            row = next(csv.DictReader(table.splitlines()))
            intervals.append((float(row[f"{column}_low"]), float(row[f"{column}_high"])))

        print(f"{command}, {column}: raft-rs {intervals[0]}, etcd-raft {intervals[1]}")
        if max(low for low, _ in intervals) > min(high for _, high in intervals):
            sys.exit("error: these intervals do not overlap")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="?", default="", help="only these experiments, such as 'foca 100 crash'")
    parser.add_argument("--record", action="store_true", help="run the libraries in the harness, and print samples")
    parser.add_argument("--quick", action="store_true", help=f"only clusters of up to {MAX_QUICK_NODES} nodes")
    arguments = parser.parse_args()
    known = [*all_experiments()] if arguments.record else [*all_experiments(), *elections(), *memberships()]
    left_out = {one.title for one in known if arguments.quick and one.nodes > MAX_QUICK_NODES}
    experiments = [one for one in known if re.search(arguments.pattern, one.title) and one.title not in left_out]
    if not experiments:
        parser.error("no experiment matches; samples.csv has their names")

    if arguments.record:
        record(experiments)
        return
    rows = compare(experiments)
    csv.writer(sys.stdout, lineterminator="\n").writerows([COLUMNS, *rows])
    if not arguments.pattern:
        check_stored(rows, left_out)
        check_answers_of_raft()


if __name__ == "__main__":
    main()
