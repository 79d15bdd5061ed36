"""Runs the three scripts of docs/guides/plots.md on the sweep of the README. `.ci/plots` calls it."""

import contextlib
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

import pandas as pd

PROJECT = Path(__file__).resolve().parents[1]
README = (PROJECT / "README.md").read_text(encoding="utf-8")
GUIDE = (PROJECT / "docs/guides/plots.md").read_text(encoding="utf-8")
HBSIM = Path(sys.argv[1]).resolve()
# The language of each code block, and its program.
PROGRAMS = {"python": sys.executable, "gnuplot": "gnuplot", "r": "Rscript"}
DRAWN_COLUMNS = ["timeout_s", "false_positives_per_run", "false_positives_per_run_low", "false_positives_per_run_high"]


def code_block(page: str, language: str) -> str:
    (code,) = re.findall(f"```{language}\n(.*?)```", page, re.DOTALL)
    return code


def picture(language: str, results: pd.DataFrame) -> bytes:
    results.to_csv("sweep/summary.csv", index=False)
    Path("script").write_text(code_block(GUIDE, language))
    Path("sweep.png").unlink(missing_ok=True)
    subprocess.run([PROGRAMS[language], "script"], check=True)
    return Path("sweep.png").read_bytes()


with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    Path("cluster.toml").write_text(code_block(README, "toml"))
    (options,) = re.findall(r"^\$ hbsim (.*) > /dev/null$", GUIDE.replace("\\\n", ""), re.MULTILINE)
    subprocess.run([HBSIM, *shlex.split(options)], check=True)
    results = pd.read_csv("sweep/summary.csv")

    for language in PROGRAMS:
        original = picture(language, results)
        assert picture(language, results) == original, f"{language} draws the same numbers in the same way"

        # The sweep has four rows for each heartbeat interval, so these rows are on all three lines.
        for row, column in zip([1, 5, 9, 10], DRAWN_COLUMNS, strict=True):
            changed = results.copy()
            changed.loc[row, column] -= 1
            assert picture(language, changed) != original, f"{language} does not draw {column} of row {row}"
