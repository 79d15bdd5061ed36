"""The functions give the results of the command line as DataFrames."""

import pickle
import shlex
import sys
import tomllib
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from support import command_line, files_in

import hbsim

GC_LOG = Path(__file__).parents[3] / "scenarios/measured/gc.log"
PING_LOG = GC_LOG.with_name("ping.log")


@pytest.mark.parametrize(
    ("function", "command"),
    [
        (lambda: hbsim.run("small.toml", out="out"), "run small.toml"),
        (lambda: hbsim.run("small.toml", all_columns=True, out="out"), "run small.toml --all-columns"),
        (
            lambda: hbsim.run("small.toml", {"timeout": pd.Timedelta(seconds=2.5)}, out="out"),
            'run small.toml --set timeout="2500ms"',
        ),
        (
            lambda: hbsim.run(Path("small.toml"), nodes=9, seed=7, replications=3, out=Path("out")),
            "run small.toml --nodes 9 --seed 7 --replications 3",
        ),
        (
            lambda: hbsim.run("small.toml", {"detector": {"kind": "misses", "misses": np.int64(2)}}, out="out"),
            'run small.toml --set detector={"kind"="misses","misses"=2}',
        ),
        (
            lambda: hbsim.run("small.toml", conditions="quiet", gc=GC_LOG, ping=[PING_LOG], out="out"),
            f"run small.toml --in quiet --gc {GC_LOG} --ping {PING_LOG}",
        ),
        (
            lambda: hbsim.sweep("small.toml", {"network.loss": "0,0.1"}, detections=True, out="out"),
            "sweep small.toml --sweep network.loss=0,0.1 --detections",
        ),
        (
            lambda: hbsim.compare("small.toml", "first", changes={"network.loss": 0.1}, nodes=30, out="out"),
            "compare small.toml first --set network.loss=0.1 --nodes 30",
        ),
        (
            lambda: hbsim.compare("first", topologies=["pull", "swim"], nodes=30, replications=2, out="out"),
            "compare first --topologies pull,swim --nodes 30 --replications 2",
        ),
        (
            lambda: hbsim.tune("kafka-consumer", detect="90s", survive=timedelta(seconds=9), out="out"),
            "tune kafka-consumer --detect 90s --survive 9s",
        ),
        (
            lambda: hbsim.tune("kafka-consumer", nodes=2, survive="stall 7m", out="out"),
            "tune kafka-consumer --nodes 2 --survive stall=7m",
        ),
        (
            lambda: hbsim.tune("haproxy", {"fall": 5}, detect="12s", out="out"),
            "tune haproxy --set fall=5 --detect 12s",
        ),
    ],
    ids=lambda value: value.replace(str(GC_LOG.parent), "") if isinstance(value, str) else "",
)
def test_files_text_and_report_are_those_of_the_command_line(
    function: Callable[[], hbsim.Results], command: str
) -> None:
    text = command_line(*command.split(), "--out=expected", "--report=expected.html", "--report=expected.svg")
    results = function()
    assert files_in("out") == files_in("expected")
    *lines, advice_on_options = text.splitlines()
    assert results.text.splitlines() == lines and "--all" in advice_on_options
    assert results.report.html == Path("expected.html").read_text(encoding="utf-8")
    assert results.chart.svg == Path("expected.svg").read_text(encoding="utf-8")
    assert repr(results) == repr(pd.DataFrame(results))


def test_a_sweep_has_a_row_for_each_combination_and_numbers_in_its_columns() -> None:
    values = {"topology.interval": ("500ms", "2s"), "network.loss": np.linspace(0, 0.1, 2)}
    results = hbsim.sweep("small.toml", values, where="topology.interval < 1s or network.loss > 0", all_columns=True)
    assert results[["interval_s", "loss"]].to_numpy().tolist() == [[0.5, 0], [0.5, 0.1], [2, 0.1]]
    theory = 3 - results.interval_s[0] / 2
    assert results.detection_s_mean_low[0] < theory < results.detection_s_mean_high[0]
    assert (results.false_positives_per_day_high > results.false_positives_per_day).all()


@pytest.mark.parametrize(
    "timeouts",
    [
        ["12s", "2500ms", "8s"],
        [timedelta(seconds=12), pd.Timedelta("2.5s"), np.timedelta64(8, "s")],
        pd.to_timedelta([12, 2.5, 8], unit="s"),
        np.array([12_000, 2500, 8000], dtype="timedelta64[ms]"),
    ],
)
def test_swept_durations_are_numbers_of_seconds(timeouts: object) -> None:
    results = hbsim.sweep("small.toml", {"timeout": timeouts})
    assert sorted(results.timeout_s) == [2.5, 8, 12]
    assert "timeout" not in results.columns


def test_a_dictionary_is_the_same_as_a_file(folder: Path) -> None:
    latency = {"network.latency": {"kind": "empirical", "values": ["5ms", "50ms"]}}
    scenario = latency | tomllib.loads((folder / "small.toml").read_text())
    from_file = hbsim.run("small.toml", latency, all_columns=True)
    for _ in ("the first call", "the same call again"):
        assert hbsim.run(scenario, all_columns=True, out="out").digest.item() == from_file.digest.item()
    both = hbsim.compare(scenario, scenario | {"name": "other", "seed": 1})
    assert list(both.scenario) == ["scenario", "other"]
    row = hbsim.compare(scenario, topologies="pull", all_columns=True).iloc[0]
    assert row.digest in command_line(*shlex.split(row.command)[1:], "--all")


def test_measured_latencies_can_be_a_series_of_durations(folder: Path) -> None:
    latency = {"kind": "empirical", "values": pd.to_timedelta(pd.Series([1500, 1501]), unit="ms")}
    scenario = tomllib.loads((folder / "small.toml").read_text())
    assert hbsim.run(scenario, {"network.latency": latency}).detection_s_mean.item() > 3
    assert hbsim.sweep(scenario, {"network.latency": [latency]}).detection_s_mean.item() > 3


def test_results_have_all_tables_and_leave_no_files(folder: Path) -> None:
    results = hbsim.run("small.toml")
    assert len(results.tables["runs"]) == 10
    assert results.tables["detections"].shape[0] == results.crashes.item()
    assert [file.name for file in folder.iterdir()] == ["small.toml"]


def test_a_call_uses_the_given_threads_and_does_not_repeat_finished_runs() -> None:
    manifest = Path("out/manifest.toml")
    hbsim.sweep("small.toml", threads=3, out="out")
    first = tomllib.loads(manifest.read_text())
    assert first["threads"] == 3 and first["events"] > 0
    hbsim.sweep("small.toml", out="out")
    assert tomllib.loads(manifest.read_text())["events"] == 0


def test_results_can_be_pickled_and_what_is_made_of_them_is_a_plain_table() -> None:
    results = hbsim.run("small.toml")
    assert pickle.loads(pickle.dumps(results)).text == results.text
    for derived in (results.head(), results[["crashes"]], results.assign(one=1), pd.concat([results, results])):
        assert type(derived) is pd.DataFrame


def test_results_that_were_changed_in_place_are_shown_as_they_are_now() -> None:
    results = hbsim.run("small.toml")
    results["mine"] = 1
    assert "mine" in str(results) and "<th>mine</th>" in results._repr_html_()


def test_names_can_begin_with_the_home_folder_or_a_dash(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder / "home").mkdir()
    monkeypatch.setenv("HOME", str(folder / "home"))
    (folder / "small.toml").rename("-my scenario.toml")
    hbsim.run("-my scenario.toml", out="~/out").report.save("~/report.html")
    hbsim.run("~/out/scenario.toml")
    assert sorted(file.name for file in folder.iterdir()) == ["-my scenario.toml", "home"]


@pytest.mark.parametrize(("goal", "is_missed"), [("< 40s", False), ("< 1s", True)])
def test_a_missed_goal_is_a_result_and_not_an_error(goal: str, is_missed: bool) -> None:
    results = hbsim.tune("kafka-consumer", detect=goal, survive="5s")
    assert results.missed_goal == is_missed
    assert ("recommendation" in set(results.setting)) != is_missed


def test_why_and_systems() -> None:
    assert hbsim.why("small.toml", {"network.loss": 0.2}) == command_line("why", "small.toml", "--set=network.loss=0.2")
    assert hbsim.systems().set_index("scenario").interval_s["kubernetes-node"] == 10


@pytest.mark.parametrize(
    ("function", "error", "words"),
    [
        (lambda: hbsim.run("first", {"detector.mises": 2}), hbsim.Error, "(?s)^`mises` is not a key.*mean `misses`"),
        (lambda: hbsim.run("seed = 1\ncluster.nodes = 5"), ValueError, "Write it to a file"),
        (lambda: hbsim.run({"faults": [], "faults.0.at": "1m"}), TypeError, "Put that into `changes`"),
        (lambda: hbsim.run("frist"), hbsim.Error, "first"),
        (lambda: hbsim.run("first", nodes=3), hbsim.Error, r"(?s)--> first:\d+:\d+.*\^\^\^"),
        (lambda: hbsim.run("first", nodes=-1), hbsim.Error, "--nodes"),
        (lambda: hbsim.tune("first", detect="soon"), hbsim.Error, "soon"),
        (lambda: hbsim.run("first", interval="2s"), TypeError, "`interval` is not an option"),  # type: ignore[call-arg]
        (lambda: hbsim.why("first", out="out"), TypeError, "`out` is not an option"),  # type: ignore[call-arg]
        (lambda: hbsim.run("first", "a=1"), TypeError, "expected keys with values"),  # type: ignore[arg-type]
        (lambda: hbsim.run("first", {"duration": None}), TypeError, "None cannot be a value"),
        (lambda: hbsim.compare(["first", "pull"]), TypeError, "a name or a path"),  # type: ignore[arg-type]
    ],
)
def test_errors_say_what_is_wrong(function: Callable[[], object], error: type[Exception], words: str) -> None:
    with pytest.raises(error, match=words):
        function()


@pytest.mark.skipif(sys.platform == "win32", reason="Windows reports a long command line as a missing file")
def test_changes_that_do_not_fit_on_a_command_line_are_explained() -> None:
    latency = {"kind": "empirical", "values": ["10.5ms"] * 200_000}
    with pytest.raises(hbsim.Error, match="into the scenario itself"):
        hbsim.run("first", {"network.latency": latency})


def test_a_warning_names_the_line_of_the_user() -> None:
    with pytest.warns(UserWarning, match="^the time to start") as warnings:
        hbsim.run("small.toml", {"cluster.startup": "1s"})
    assert [warning.filename for warning in warnings] == [__file__]


def test_files_are_not_overwritten() -> None:
    results = hbsim.run("small.toml", out="out")
    with pytest.raises(hbsim.Error, match="(?s)another experiment.*replace=True"):
        hbsim.run("small.toml", seed=2, out="out")
    assert hbsim.run("small.toml", seed=2, out="out", replace=True, all_columns=True).seed.item() == 2

    hbsim.run("small.toml", seed=3).report.save("report.html")
    results.report.save("report.html")
    assert Path("report.html").read_text(encoding="utf-8") == results.report.html
    with pytest.raises(hbsim.Error, match="small.toml already exists"):
        results.report.save("small.toml")

    for _ in range(2):
        results.chart.save("chart.svg")
    assert Path("chart.svg").read_text(encoding="utf-8") == results.chart.svg
    with pytest.raises(hbsim.Error, match="small.toml already exists"):
        results.chart.save("small.toml")
