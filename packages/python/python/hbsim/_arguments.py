"""Turns Python values into the arguments of the program."""

import json
import os
from collections.abc import Iterable, Mapping
from typing import TypedDict, get_type_hints

import numpy as np

FileName = str | os.PathLike[str]

Scenario = FileName
"""A TOML file, or the name of a built-in scenario or real system."""

Changes = Mapping[str, object]
"""Keys with their new values, such as `{"topology.interval": "2s", "network.loss": 0.01}`."""


class ScenarioOptions(TypedDict, total=False):
    """Options that change a scenario."""

    conditions: FileName
    """How network and processes behave: quiet, rack, zone, busy, wan, or a file of `hbsim measure`."""
    ping: FileName | Iterable[FileName]
    """Logs of `ping`."""
    gc: FileName | Iterable[FileName]
    """Garbage collection logs."""
    nodes: int
    seed: int
    replications: int


class Options(ScenarioOptions, total=False):
    """Options of `run`, `sweep`, `compare` and `tune`."""

    threads: int
    out: FileName
    """A folder for the CSV files. An interrupted call with the same folder continues where it has stopped."""
    replace: bool
    """Whether to replace the results of another experiment in `out`."""


def check_names(options: Iterable[str], known: type[ScenarioOptions]) -> None:
    names = sorted(get_type_hints(known))
    for name in options:
        if name not in names:
            raise TypeError(
                f"`{name}` is not an option. The options are {', '.join(names)}. "
                'To change a key of the scenario, write changes={"topology.interval": "2s"}'
            )


def scenario_arguments(changes: Changes | None, options: ScenarioOptions) -> list[str]:
    return [
        *assignments("--set", changes),
        *file_option("--in", options.get("conditions")),
        *file_option("--ping", options.get("ping")),
        *file_option("--gc", options.get("gc")),
        *option("--nodes", options.get("nodes")),
        *option("--seed", options.get("seed")),
        *option("--replications", options.get("replications")),
    ]


def option(name: str, value: object) -> list[str]:
    """The option once for each value, and not at all for `None`."""
    return [f"{name}={value}" for value in each(value)]


def file_option(name: str, files: object) -> list[str]:
    return option(name, map(file_name, each(files)))


def each(value: object) -> Iterable[object]:
    if value is None:
        return []
    return value if isinstance(value, Iterable) and not isinstance(value, str) else [value]


def file_name(file: object) -> str:
    """A name as the program needs it: `~` is the home folder, and a leading dash does not make it an option."""
    if not isinstance(file, str | os.PathLike):
        raise TypeError(f"expected a name or a path, found {file!r}")
    name = os.path.expanduser(file)
    if "\n" in name:
        raise ValueError("expected a name or a path, found a text. Write it to a file, such as my.toml")
    return os.path.join(os.curdir, name) if name.startswith("-") else name


def assignments(name: str, values: Changes | None) -> list[str]:
    """The option once for each key. A text is written as on the command line, so it can be a range."""
    if not isinstance(values, Mapping | None):
        raise TypeError(f'expected keys with values, such as {{"topology.interval": "2s"}}, found {values!r}')
    pairs = (values or {}).items()
    return [f"{name}={key}={value if isinstance(value, str) else toml(value)}" for key, value in pairs]


def toml(value: object) -> str:
    """A value as TOML on one line. Numbers and lists can be those of NumPy."""
    match value:
        case bool() | str():
            return json.dumps(value, ensure_ascii=False)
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
