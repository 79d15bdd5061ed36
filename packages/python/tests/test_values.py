"""Python understands the keys and values of the command line and of a file."""

import tomllib
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import hbsim


def small_with(sweep: dict[str, object]) -> dict[str, object]:
    return tomllib.loads(Path("small.toml").read_text()) | {"sweep": sweep}


@pytest.mark.parametrize(
    ("key", "values", "text"),
    [
        ("topology", ["centralized", "pull"], "centralized,pull"),
        ("nodes", range(5, 8), "5..7"),
        ("network.loss", ["1%", 0.1], "1%,0.1"),
        ("timeout", ["max(3s, 4*interval)", "5s"], "max(3s, 4*interval),5s"),
        ("latency", ["1ms", {"kind": "exponential", "mean": "1ms"}], '1ms,{kind="exponential",mean="1ms"}'),
    ],
)
def test_a_list_is_the_same_as_a_text_and_as_the_sweep_of_a_scenario(key: str, values: object, text: str) -> None:
    results = hbsim.sweep("small.toml", {key: values})
    assert results.equals(hbsim.sweep(small_with({key: values}) | {"name": "small"}))
    assert results.equals(hbsim.sweep("small.toml", {key: text}))


def test_a_single_duration_can_be_swept() -> None:
    assert hbsim.sweep("small.toml", {"timeout": timedelta(seconds=4)}).timeout_s.item() == 4


@pytest.mark.parametrize("empty", [[], iter([]), np.array([])], ids=["list", "iterator", "array"])
@pytest.mark.parametrize(
    ("function", "option"),
    [
        *[(hbsim.run, option) for option in ["gc", "ping", "conditions", "protocol", "nodes", "seed"]],
        *[(hbsim.tune, option) for option in ["gc", "detect", "survive"]],
        (hbsim.compare, "topologies"),
    ],
)
def test_an_empty_list_does_not_count_as_no_option(function: Callable[..., Any], option: str, empty: object) -> None:
    with pytest.raises(ValueError, match=f"`{option}` is empty"):
        function("small.toml", **{option: empty})


@pytest.mark.parametrize(
    "function",
    [
        lambda: hbsim.run("small.toml", out=""),
        lambda: hbsim.run("small.toml", gc=""),
        lambda: hbsim.run("small.toml", protocol=""),
        lambda: hbsim.compare("small.toml", topologies=""),
        lambda: hbsim.sweep("small.toml", {"timeout": []}),
    ],
)
def test_other_empty_values_are_refused(function: Callable[[], object]) -> None:
    with pytest.raises((ValueError, hbsim.Error)):
        function()


def test_no_conditions_select_all_combinations() -> None:
    assert len(hbsim.sweep("small.toml", {"loss": [0, 0.1]}, where=[])) == 2
