"""Names and numbers come back as they were written."""

import shutil
import tomllib
from pathlib import Path

import pytest

import hbsim

# pandas guesses the type of a whole column, so the names in a pair look alike.
NAMES = [["None", "NA"], ["nan", "null"], ["007", "1e3"], ["1", "2"], ["true", "false"]]


def assert_labels(results: hbsim.Results, column: str, labels: list[str]) -> None:
    for name in ["summary", "runs", "detections"]:
        assert list(results.tables[name][column].unique()) == labels, name


@pytest.mark.parametrize("names", [*NAMES, ["+10%", "-10%", "=a", "'=a", "@b", "'c", 'd, "e"', "-1"]], ids=str)
def test_cases_keep_their_names(names: list[str]) -> None:
    scenario = tomllib.loads(Path("small.toml").read_text())
    scenario["sweep"] = {"cases": {name: {} for name in names}}
    assert_labels(hbsim.sweep(scenario, {"case": names}, detections=True), "case", names)


@pytest.mark.parametrize("names", NAMES, ids=str)
def test_scenarios_keep_their_names(names: list[str]) -> None:
    files = [shutil.copy("small.toml", f"{name}.toml") for name in names]
    assert_labels(hbsim.compare(*files, detections=True), "scenario", names)


@pytest.mark.parametrize("names", NAMES, ids=str)
def test_regions_keep_their_names(names: list[str]) -> None:
    regions = {"cluster": {"regions": dict.fromkeys(names, 3)}}
    results = hbsim.sweep("small.toml", {"cluster.monitors_in": names}, regions, detections=True)
    assert_labels(results, "monitors_in", names)


def test_swept_numbers_stay_numbers_and_empty_cells_stay_missing() -> None:
    detectors = [{"kind": "misses", "misses": 3}, {"kind": "timeout", "timeout": "3s"}]
    results = hbsim.sweep("small.toml", {"loss": [0, 1e-12, 1e-7, 0.1], "detector": detectors})
    assert list(results.loss.unique()) == [0, 1e-12, 1e-7, 0.1]
    assert list(results.misses.fillna(-1)) == [3, -1] * 4
    assert list(results.timeout_s) == [3, 3] * 4
