"""One function for each command."""

import io
import re
import tempfile
from collections.abc import Iterable, Sequence
from concurrent.futures import Executor
from datetime import timedelta
from pathlib import Path
from typing import Unpack

import numpy as np
import pandas as pd

from ._arguments import (
    Changes,
    Options,
    Scenario,
    ScenarioOptions,
    assignments,
    check_names,
    each,
    option,
    scenario_arguments,
    scenario_name,
)
from ._program import Error, call
from ._results import Chart, Page, Results, read_results
from ._shards import KeptParts, simulate_shards

# The last line of a text names options that only the command line has.
ADVICE_ON_OPTIONS = re.compile(r"^(More with --all.*|.* with --report FILE\.html\.)\n\Z", re.MULTILINE)


def run(scenario: Scenario, changes: Changes | None = None, **options: Unpack[Options]) -> Results:
    """Simulates a scenario. The result has one row.

    hbsim.run("first", {"detector.misses": 2}, nodes=200)
    """
    return simulate(command("run", [scenario], changes, options, Options), options)


def sweep(
    scenario: Scenario,
    values: Changes | None = None,
    changes: Changes | None = None,
    *,
    where: str | Iterable[str] | None = None,
    executor: Executor | None = None,
    shards: int = 64,
    **options: Unpack[Options],
) -> Results:
    """Simulates all combinations of `values`. The result has a row for each.

    hbsim.sweep("first", {"topology.interval": ["1s", "5s"], "detector.misses": "2..4"})

    `where` selects combinations: "detector.timeout >= 2 * topology.interval".

    With an `executor`, the sweep is split into `shards` tasks. Each has one thread, unless `threads` says otherwise.
    The results are the same as without it.
    """
    arguments = command("sweep", [scenario], changes, options, Options)
    arguments += assignments("--sweep", values, as_lists=True) + option("--where", where, may_be_empty=True)
    if executor is None:
        return simulate(arguments, options)
    if not isinstance(executor, Executor):
        raise TypeError("executor must be a concurrent.futures.Executor. For Dask, write client.get_executor()")
    if options.get("protocol") is not None:
        raise ValueError("the tasks of an executor do not start a protocol of your own. Leave out the executor")
    if shards < 1:
        raise ValueError(f"shards is {shards}, but must be at least 1")
    return simulate_on(executor, arguments, shards, options)


def compare(
    *scenarios: Scenario,
    changes: Changes | None = None,
    topologies: bool | str | Iterable[str] = False,
    **options: Unpack[Options],
) -> Results:
    """Simulates scenarios with the same crashes. The result has a row for each.

    hbsim.compare("same-heartbeats/timeout", "same-heartbeats/chen", nodes=50)

    With `topologies`, one scenario gets each of them, at its own mean detection time. The first
    row is the scenario itself. `True` stands for the usual four.

    hbsim.compare("which-topology", topologies=["centralized", "swim"], nodes=30)
    """
    arguments = command("compare", scenarios, changes, options, Options)
    if isinstance(topologies, bool | np.bool_ | None):
        arguments += ["--topologies"] if topologies else []
    else:
        arguments += option("--topologies", ",".join(map(str, each("--topologies", topologies))))
    return simulate(arguments, options)


def tune(
    scenario: Scenario,
    changes: Changes | None = None,
    *,
    detect: str | timedelta | None = None,
    survive: str | timedelta | None = None,
    **options: Unpack[Options],
) -> Results:
    """Reviews the interval and the timeout, and recommends others if they miss a goal.

    hbsim.tune("kafka-consumer", detect="< 90s", survive="pause 30s")

    The column `setting` names the rows, such as "recommendation", "current" and "defaults". If no setting meets all
    goals, there is no recommendation, and `missed_goal` is true. `changes` are the settings that you have.

    `survive` is a duration, or names the fault: "stall 7m" of the application, "pause 30s" of the whole process,
    "outage 10s" of the network, "slow 3s" or "start 45s". Cells that were not simulated are empty.

    Your setting and the recommendation also have the `false_positives` of one plain run of `simulated_s` seconds.
    To count rare ones, use `sweep` with a long duration.
    """
    arguments = command("tune", [scenario], changes, options, Options)
    arguments += option("--detect", detect) + option("--survive", survive)
    return simulate(arguments, options, main_table="settings")


def why(scenario: Scenario, changes: Changes | None = None, **options: Unpack[ScenarioOptions]) -> str:
    """Explains the first wrong opinion, or else the first detection, event by event."""
    return call(command("why", [scenario], changes, options)).text


def systems() -> pd.DataFrame:
    """The built-in real systems, with their default interval and timeout."""
    return pd.read_csv(io.StringIO(call(["list", "systems", "--format=csv"]).text))


def play(scenario: Scenario | None = None, changes: Changes | None = None, **options: Unpack[ScenarioOptions]) -> Page:
    """The playground, with this scenario or else with its essay."""
    scenarios = [] if scenario is None else [scenario]
    return Page(call([*command("play", scenarios, changes, options), "--out=-"]).text)


def command(
    name: str,
    scenarios: Sequence[Scenario],
    changes: Changes | None,
    options: ScenarioOptions,
    known: type[ScenarioOptions] = ScenarioOptions,
) -> list[str]:
    """The arguments that all commands with scenarios have."""
    check_names(options, known)
    return [name, *map(scenario_name, scenarios), *scenario_arguments(changes, options)]


def simulate(arguments: list[str], options: Options, main_table: str = "summary") -> Results:
    return collect([*arguments, "--resume", *option("--threads", options.get("threads"))], options, main_table)


def simulate_on(executor: Executor, arguments: list[str], shards: int, options: Options) -> Results:
    with tempfile.TemporaryDirectory(prefix="hbsim-") as scratch:
        folder = results_folder(options, scratch)
        request = checked_request(arguments, folder, options)
        kept = KeptParts(folder, request, shards)
        if is_finished(arguments, folder):
            # The program finds all runs in the folder, and only writes the answer.
            results = simulate(arguments, options)
        else:
            simulate_shards(executor, request, kept, Path(scratch), count=shards, threads=options.get("threads") or 1)
            results = collect(["merge", scratch], options)
        kept.delete()
    return results


def checked_request(arguments: list[str], folder: Path, options: Options) -> str:
    """A sweep with the text of its scenario, for the workers. Raises an error if its results could not go into `folder`."""
    threads = option("--threads", options.get("threads"))
    return call([*arguments, "--print-request", "--resume", *threads, *folder_arguments(folder, options)]).text


def is_finished(arguments: list[str], folder: Path) -> bool:
    """Whether `folder` holds the results of this sweep. Without `replace`, the program refuses all other results."""
    if not (folder / "manifest.toml").is_file():
        return False
    try:
        checked_request(arguments, folder, {"replace": False})
    except Error:
        return False
    return True


def collect(arguments: list[str], options: Options, main_table: str = "summary") -> Results:
    """Runs a command that writes a folder of results, a report and a chart, and reads them."""
    with tempfile.TemporaryDirectory(prefix="hbsim-") as scratch:
        folder, report, chart = (
            results_folder(options, scratch),
            Path(scratch, "report.html"),
            Path(scratch, "chart.svg"),
        )
        flags = [f"--{name.replace('_', '-')}" for name in ["all_columns", "detections"] if options.get(name)]
        output = call(
            [*arguments, *flags, f"--report={report}", f"--report={chart}", *folder_arguments(folder, options)]
        )
        return read_results(
            folder,
            main_table,
            text=ADVICE_ON_OPTIONS.sub("", output.text),
            chart=Chart(chart.read_text(encoding="utf-8")),
            report=Page(report.read_text(encoding="utf-8")),
            missed_goal=output.missed_goal,
        )


def results_folder(options: Options, scratch: str) -> Path:
    if options.get("out") == "":
        raise ValueError("`out` is empty. Give it a value, or leave it out")
    folder = Path(options.get("out") or Path(scratch, "results")).expanduser()
    if folder.suffix.lower() == ".csv":
        raise ValueError(f"`out` names a folder. For a single file, write results.to_csv({str(folder)!r})")
    return folder


def folder_arguments(folder: Path, options: Options) -> list[str]:
    return [f"--out={folder}", *(["--replace"] if options.get("replace") else [])]
