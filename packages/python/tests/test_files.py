"""A file appears whole or not at all, and only where the user expects it."""

import os
import resource
import tomllib
from collections.abc import Callable
from pathlib import Path

import pytest
from support import files_in

import hbsim
from hbsim._arguments import scenario_name

OLD = hbsim.Chart('<svg data-generator="hbsim"/>')
NEW = hbsim.Chart(OLD.svg + " " * 2_000_000)


@pytest.mark.parametrize("name", ["earlier.svg", "new.svg"])
def test_a_failed_write_changes_nothing(name: str) -> None:
    OLD.save("earlier.svg")
    before = files_in(".")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1_000_000, limits[1]))
    try:
        with pytest.raises(OSError, match=name):
            NEW.save(name)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert files_in(".") == before


@pytest.mark.parametrize("mode", [0o600, 0o640, 0o666], ids=oct)
def test_a_file_has_the_usual_permissions_or_those_of_the_file_that_it_replaces(mode: int) -> None:
    OLD.save("chart.svg")
    assert os.stat("chart.svg").st_mode == os.stat("small.toml").st_mode
    os.chmod("chart.svg", mode)
    NEW.save("chart.svg")
    assert os.stat("chart.svg").st_mode & 0o777 == mode


def test_a_link_that_the_user_names_is_only_followed_to_an_earlier_chart() -> None:
    Path("link.svg").symlink_to("chart.svg")
    with pytest.raises(hbsim.Error, match="already exists"):
        NEW.save("link.svg")
    OLD.save("chart.svg")
    NEW.save("link.svg")
    assert Path("chart.svg").read_text() == NEW.svg


@pytest.mark.parametrize("level", [0, 1])
def test_a_link_in_place_of_a_folder_of_the_cache_is_refused(level: int, folder: Path) -> None:
    cache = Path(scenario_name({"seed": 1})).parents[level]
    cache.rename("moved")
    cache.symlink_to(folder)
    with pytest.raises(hbsim.Error, match="is a link"):
        hbsim.run({"seed": 1})
    assert sorted(os.listdir()) == ["moved", "small.toml"]


def test_a_link_in_place_of_a_cached_scenario_is_not_followed(folder: Path) -> None:
    file = Path(scenario_name({"seed": 1}))
    file.unlink()
    file.symlink_to(folder / "small.toml")
    before = files_in(".")
    scenario_name({"seed": 1})
    assert tomllib.loads(file.read_text()) == {"seed": 1} and files_in(".") == before


@pytest.mark.parametrize(
    "function",
    [
        OLD.save,
        lambda name: OLD.save(f"missing/{name}"),
        lambda name: hbsim.run("first", **{name: name}),
        lambda name: hbsim.run({name: 1, f"{name}.key": 1}),
        lambda name: hbsim.run("first", out=f"{name}.csv"),
    ],
)
def test_errors_escape_control_characters(function: Callable[[str], object]) -> None:
    name = "x\x1b]0;title\a\n"
    Path(name).touch()
    with pytest.raises((hbsim.Error, OSError, TypeError, ValueError)) as error:
        function(name)
    assert r"x\x1b]0;title\x07\n" in str(error.value) and str(error.value).isprintable()
