"""Runs the three scripts of docs/guides/plots.md on the CSV of built-in scenarios. `.ci/plots` calls it."""

import contextlib
import csv
import os
import re
import runpy
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from matplotlib import pyplot

GUIDE = Path(__file__).resolve().parents[1] / "docs/guides/plots.md"
HBSIM = Path(sys.argv[1]).resolve()
# The language of each code block, and its program. Python runs in this process, which saves loading pandas each time.
PROGRAMS = {"python": None, "gnuplot": "gnuplot", "r": "Rscript"}
MISSED_GOAL = 1
# The tables of a group differ little, so only an exhaustive check plots all of them.
ONE_IN = 1 if os.environ.get("HBSIM_SLICE") == "all" else 10


def commands() -> Iterator[list[str]]:
    for group, command in {"scenarios": "run", "systems": "run", "sweeps": "sweep"}.items():
        table = subprocess.check_output([HBSIM, "list", group, "--format=csv"], text=True)
        _, *rows = csv.reader(table.splitlines())
        yield from ([command, name] for name, *_ in rows[::ONE_IN])
    yield ["compare", "same-heartbeats"]
    yield ["compare", "game", "--topologies"]


def plot(language: str) -> None:
    (script,) = re.findall(f"```{language}\n(.*?)```", GUIDE.read_text(encoding="utf-8"), re.DOTALL)
    Path("script").write_text(script)
    picture = Path("results.png")
    picture.unlink(missing_ok=True)

    if program := PROGRAMS[language]:
        subprocess.run([program, "script"], check=True)
    else:
        runpy.run_path("script")
        pyplot.close("all")
    assert picture.read_bytes().startswith(b"\x89PNG"), f"{language} has drawn nothing"


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    for arguments in commands():
        print(*arguments, flush=True)
        options = ["--replications=1", "--quiet", "--out=results.csv", "--replace"]
        simulation = subprocess.run([HBSIM, *arguments, *options], capture_output=True, text=True, check=False)
        assert simulation.returncode in (0, MISSED_GOAL), simulation.stderr
        for language in PROGRAMS:
            plot(language)
