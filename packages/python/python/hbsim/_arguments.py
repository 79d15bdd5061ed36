"""Turns Python values into the arguments of the program."""

import hashlib
import json
import os
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import TypedDict, get_type_hints

import numpy as np
import pandas as pd
from platformdirs import user_cache_path

from ._files import make_private_folder, write_whole
from ._program import printable

FileName = str | os.PathLike[str]

Scenario = FileName | Mapping[str, object]
"""A TOML file, the name of a built-in scenario or real system, or a dictionary with the keys of such a file."""

NANOSECONDS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}

Changes = Mapping[str, object]
"""Keys with their new values, such as `{"topology.interval": "2s", "network.loss": 0.01}`."""


class ScenarioOptions(TypedDict, total=False):
    """Options that change a scenario."""

    conditions: FileName
    """Typical latency, packet loss and pauses: quiet, rack, zone, busy, wan, or a file of `hbsim show`."""
    ping: FileName | Iterable[FileName]
    """Logs of `ping`. Each file is one run to one host."""
    gc: FileName | Iterable[FileName]
    """Garbage collection logs."""
    protocol: str | Iterable[str]
    """The command that runs a protocol of your own, such as "python3 ring.py"."""
    nodes: int
    seed: int
    replications: int


class Options(ScenarioOptions, total=False):
    """Options of `run`, `sweep`, `compare` and `tune`."""

    threads: int
    all_columns: bool
    """Whether the tables have all metrics with their 95 % confidence intervals, instead of the main ones."""
    detections: bool
    """Whether a sweep or a comparison has `tables["detections"]`, with a row for each crash."""
    out: FileName
    """A folder for the CSV files. An interrupted call with the same folder continues where it has stopped."""
    replace: bool
    """Whether to replace the results of another experiment in `out`."""


def check_names(options: Iterable[str], known: type[ScenarioOptions]) -> None:
    names = sorted(get_type_hints(known))
    for name in options:
        if name not in names:
            raise TypeError(
                f"`{printable(name)}` is not an option. The options are {', '.join(names)}. "
                'To change a key of the scenario, write changes={"topology.interval": "2s"}'
            )


def scenario_name(scenario: Scenario) -> str:
    """What the program calls a scenario.

    A dictionary becomes a file whose path depends on its content. The file stays, so that an interrupted call can
    continue, and so that printed commands work.
    """
    if not isinstance(scenario, Mapping):
        return file_name(scenario)
    text = "".join(f"{toml(key)} = {toml(value)}\n" for key, value in nested(scenario).items())
    folder = user_cache_path("hbsim") / hashlib.sha256(text.encode()).hexdigest()[:16]
    make_private_folder(folder.parent)
    make_private_folder(folder)
    write_whole(folder / "scenario.toml", text.encode(), private=True)
    return str(folder / "scenario.toml")


def nested(scenario: Mapping[str, object]) -> dict[str, object]:
    """A key with dots is a key of a table: `cluster.nodes`."""
    tables = {key: value for key, value in scenario.items() if "." not in key}
    for path in (path for path in scenario if "." in path):
        key, rest = path.split(".", maxsplit=1)
        table = tables.get(key, {})
        if not isinstance(table, Mapping):
            raise TypeError(
                printable(f"`{key}` is not a dictionary, so it cannot have `{path}`. Put that into `changes`")
            )
        tables[key] = nested({**table, rest: scenario[path]})
    return tables


def scenario_arguments(changes: Changes | None, options: ScenarioOptions) -> list[str]:
    return [
        *assignments("--set", changes),
        *file_option("--in", options.get("conditions")),
        *file_option("--ping", options.get("ping")),
        *file_option("--gc", options.get("gc")),
        *option("--protocol", options.get("protocol")),
        *option("--nodes", options.get("nodes")),
        *option("--seed", options.get("seed")),
        *option("--replications", options.get("replications")),
    ]


def option(name: str, value: object, *, may_be_empty: bool = False) -> list[str]:
    """The option once for each value, and not at all for `None`."""
    values = each(name, value, may_be_empty=may_be_empty)
    return [f"{name}={duration(one) if isinstance(one, timedelta | np.timedelta64) else one}" for one in values]


def file_option(name: str, files: object) -> list[str]:
    return [f"{name}={file_name(file)}" for file in each(name, files)]


def each(name: str, value: object, *, may_be_empty: bool = False) -> list[object]:
    """The values of an option. An empty list usually comes from a mistake, such as a pattern that matches no file."""
    if value is None:
        return []
    values = list(value) if isinstance(value, Iterable) and not isinstance(value, str) else [value]
    if not values and not may_be_empty:
        keyword = "conditions" if name == "--in" else name.removeprefix("--")
        raise ValueError(f"`{keyword}` is empty. Give it a value, or leave it out")
    return values


def file_name(file: object) -> str:
    """A name as the program needs it: `~` is the home folder, and a leading dash does not make it an option."""
    if not isinstance(file, str | os.PathLike):
        raise TypeError(f"expected a name or a path, found {file!r}")
    name = os.path.expanduser(file)
    if "\n" in name:
        raise ValueError("expected a name or a path, found a text. Write it to a file, such as my.toml")
    return os.path.join(os.curdir, name) if name.startswith("-") else name


def assignments(name: str, values: Changes | None, *, as_lists: bool = False) -> list[str]:
    """The option once for each key. A text is written as on the command line, so it can be a range."""
    if not isinstance(values, Mapping | None):
        raise TypeError(f'expected keys with values, such as {{"topology.interval": "2s"}}, found {values!r}')
    arguments = []
    for key, value in (values or {}).items():
        # Outside of a list, a sweep would take a duration or a path in quotes for a range.
        if as_lists and not isinstance(value, Iterable):
            value = [value]
        arguments.append(f"{name}={key}={value if isinstance(value, str) else toml(value)}")
    return arguments


def toml(value: object) -> str:
    """A value as TOML on one line. Numbers, durations and lists can be those of NumPy or pandas."""
    match value:
        case bool() | str():
            return json.dumps(value, ensure_ascii=False)
        case timedelta() | np.timedelta64():
            return toml(duration(value))
        case np.generic():
            return toml(value.item())
        case os.PathLike():
            return toml(file_name(value))
        case int() | float():
            return str(value)
        case Mapping():
            return "{" + ",".join(f"{toml(key)}={toml(inner)}" for key, inner in value.items()) + "}"
        case Iterable():
            return "[" + ",".join(toml(inner) for inner in value) + "]"
    raise TypeError(f'{value!r} cannot be a value in a scenario. Use a number, a list, a dict or a text such as "2s"')


def duration(value: timedelta | np.timedelta64) -> str:
    """A duration in the largest unit that needs no fraction: `1500ms`."""
    nanoseconds = pd.Timedelta(value).value
    return next(f"{nanoseconds // size}{unit}" for unit, size in NANOSECONDS.items() if nanoseconds % size == 0)
