"""Checks that the JSON schema accepts all valid scenarios, and rejects the invalid ones that a schema can describe.

Usage: check_schema.py HBSIM, in the project folder. `.ci/schema` installs the packages.
"""

import json
import os
import subprocess
import sys
import tomllib
import unittest
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

import tomli_w
from jsonschema import Draft7Validator

HBSIM = Path(sys.argv[1]).resolve()
OTHER_VALUES = {"boolean": True, "integer": -7, "float": -0.5, "string": "#", "array": [], "table": {}}
# Each scenario is changed in about a hundred ways, so only an exhaustive check changes all scenarios.
ONE_IN = 1 if os.environ.get("HBSIM_SLICE") == "all" else 8


def hbsim(*arguments: str) -> str:
    return subprocess.run([HBSIM, *arguments], capture_output=True, text=True, check=True).stdout


def validator(subject: str) -> Draft7Validator:
    schema = json.loads(hbsim("generate", "schema", subject))
    Draft7Validator.check_schema(schema)
    return Draft7Validator(schema)


SCENARIOS = validator("scenarios")


def read(path: Path) -> dict[str, Any]:
    return tomllib.loads(path.read_text())


def scenario_files(*folders: str) -> list[Path]:
    return sorted(path for folder in folders for path in Path(folder).rglob("*.toml"))


def not_in_schema(table: str) -> set[str]:
    return {name for names in read(Path("tests/data/not-in-schema.toml"))[table].values() for name in names}


def invalid_cases() -> Iterator[tuple[str, dict[str, Any]]]:
    """The cases of tests/data/bad that are TOML."""
    for path in Path("tests/data/bad").glob("*.toml"):
        for table in read(path).values():
            base = table.pop("base")
            for name, lines in table.items():
                try:
                    yield name, tomllib.loads(base.replace("{case}", lines.rstrip("\n")))
                except ValueError:
                    continue


def replacements(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    """Values of all other types."""
    for name, other in OTHER_VALUES.items():
        types = {type(value), type(other)}
        if len(types) == 2 and types != {int, float}:
            yield f"{name} for {path}", other


def changes(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    """Each change in one place, with its description: a missing key, an unknown key, or a value of another type."""
    if isinstance(value, dict):
        yield f"with another key in {path}", value | {"unknown_key": 1}
        for key, inner in value.items():
            yield f"without {path}{key}", {other: kept for other, kept in value.items() if other != key}
            for change, new in [*changes(inner, f"{path}{key}."), *replacements(inner, f"{path}{key}")]:
                yield change, value | {key: new}
    elif isinstance(value, list):
        for number, item in enumerate(value):
            for change, new in [*changes(item, path), *replacements(item, f"{path}item")]:
                yield change, [*value[:number], new, *value[number + 1 :]]


def judge_changes(path: Path) -> list[tuple[str, bool, bool]]:
    """For each change of a scenario: whether the schema accepts it, and whether hbsim does."""

    def is_accepted(scenario: dict[str, Any]) -> bool:
        text = tomli_w.dumps(scenario).encode()
        shown = subprocess.run([HBSIM, "show", "-"], input=text, cwd=path.parent, capture_output=True, check=False)
        return shown.returncode == 0

    return [(change, SCENARIOS.is_valid(new), is_accepted(new)) for change, new in changes(read(path), "")]


class Schema(unittest.TestCase):
    def test_valid_scenarios_and_sweeps_are_accepted(self) -> None:
        files = scenario_files("scenarios", "tests/data/all-keys", "tests/data/sweeps", "results")
        self.assertGreater(len(files), 150)
        self.assertEqual([path for path in files if not SCENARIOS.is_valid(read(path))], [])

    def test_the_output_of_new_and_of_show_resolved_is_accepted(self) -> None:
        files = [path for path in scenario_files("scenarios") if "sweeps" not in path.parts]
        # An outage is a sweep of two cases, and only a single scenario can be resolved.
        resolved = [hbsim("show", "--resolved", str(path), "--set", "sweep={}") for path in files]
        for text in [hbsim("new", "-"), *resolved]:
            SCENARIOS.validate(tomllib.loads(text))

    def test_the_examples_in_the_documentation_are_accepted(self) -> None:
        pages = [Path("docs/reference/scenario.md"), *Path("docs/reference/scenario").glob("*.md")]
        blocks = [rest.split("```")[0] for page in pages for rest in page.read_text().split("```toml\n")[1:]]
        self.assertGreaterEqual(len(blocks), 10)
        required = {"cluster": {"nodes": 9}, "topology": {"kind": "centralized"}, "detector": {"kind": "misses"}}
        for block in blocks:
            SCENARIOS.validate(required | tomllib.loads(block))

    def test_a_range_can_be_written_in_percent(self) -> None:
        sweep = {"sweep": {"network.loss": "1%..5% step 2%"}}
        SCENARIOS.validate(read(Path("tests/data/sweeps/many-small-cells.toml")) | sweep)

    def test_invalid_scenarios_are_rejected_or_listed(self) -> None:
        accepted = {name for name, scenario in invalid_cases() if SCENARIOS.is_valid(scenario)}
        self.assertEqual(accepted, not_in_schema("cases"))

    def test_conditions_have_their_own_schema(self) -> None:
        conditions = validator("conditions")
        for path in Path("crates/sim/conditions").glob("*.toml"):
            conditions.validate(read(path))
        for text, is_valid in [
            ("name = 'a'\nloss = 0.1", True),
            ("", False),
            ("name = 'a'\nloss = 2", False),
            ("name = 'a'\nduration = '1m'", False),
        ]:
            self.assertEqual(conditions.is_valid(tomllib.loads(text)), is_valid, text)

    def test_the_schema_and_hbsim_agree_about_changed_scenarios(self) -> None:
        # Real systems use no other keys than the scenarios in tests/data/all-keys.
        files = scenario_files("scenarios", "tests/data/all-keys")
        files = [path for path in files if "systems" not in path.parts and "sweep" not in read(path)]
        with ProcessPoolExecutor() as pool:
            judged = [row for rows in pool.map(judge_changes, files[::ONE_IN]) for row in rows]
        self.assertGreater(len(judged), 5000 / ONE_IN)
        self.assertEqual({change for change, by_schema, by_hbsim in judged if by_hbsim and not by_schema}, set())
        only_by_schema = {change for change, by_schema, by_hbsim in judged if by_schema and not by_hbsim}
        self.assertEqual(only_by_schema - not_in_schema("changes"), set())
        if ONE_IN == 1:
            self.assertEqual(not_in_schema("changes") - only_by_schema, set())


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
