"""Runs hbsim and reads its tables as pandas DataFrames.

    first = hbsim.run("first", {"detector.misses": 2})
    first.value("detection_s_mean")     # a value of the first row of summary.csv
    first.detections                    # the table detections.csv

If the command `hbsim` is found (in the variable HBSIM, the PATH or ../target/release), each call runs it. Otherwise the
tables are read from ../results/lessons, which has those that the notebooks need.

HBSIM_FROM=results always reads the stored tables. HBSIM_KEEP=folder stores the tables that are read in this folder.
"""

import functools
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from hashlib import sha256
from pathlib import Path

import pandas as pd

HERE = Path(__file__).resolve().parent
STORED = HERE.parent / "results" / "lessons"
MAX_NAME_LENGTH = 80

MISSING = """There is no stored result for
    {command}
and the command hbsim was not found.

You can:
  - use the original values of the notebook, for which results are stored;
  - or install Rust (https://rustup.rs) and build hbsim in the folder above this one:
        cargo build --release
    Then run this cell again. hbsim is found in target/release, on the PATH, or in the variable HBSIM."""


class ResultMissing(Exception):
    """There is neither the command nor a stored result."""

    def _render_traceback_(self):
        """Jupyter shows only the message, without a traceback."""
        return [str(self)]


class CommandFailed(Exception):
    """The command reported an error."""

    def _render_traceback_(self):
        return [str(self)]


class Results:
    """The results of a command. Each CSV file is an attribute, such as `summary`, `detections` or `differences`."""

    def __init__(self, folder, name):
        self.folder = Path(folder)
        self.name = name
        self._tables = {}

    def __getattr__(self, table):
        if table.startswith("_"):
            raise AttributeError(table)
        if table not in self._tables:
            self._tables[table] = pd.read_csv(self.file(f"{table}.csv"))
        return self._tables[table].copy()

    def value(self, column):
        """The value of a column in the first row of the summary."""
        return self.summary[column].iloc[0]

    def interval(self, column):
        """The 95 % interval of this value, as (low, high)."""
        return self.value(f"{column}_low"), self.value(f"{column}_high")

    def file(self, name):
        """The path of a file."""
        path = self.folder / name
        if not path.exists():
            raise ResultMissing(f"there is no {name} in {self.folder}")
        if keep := os.environ.get("HBSIM_KEEP"):
            target = Path(keep) / self.name
            target.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target / name)
        return path


def run(scenario, changes=None, *, nodes=None, replications=None):
    """Simulates a scenario with changes, such as {"detector.timeout": "3s"}: `hbsim run`."""
    return results("run", [scenario], options(changes, nodes, replications))


def sweep(scenario, values=None, changes=None, *, nodes=None, replications=None):
    """Simulates all combinations of values, such as {"detector.timeout": "2s,3s,5s"}: `hbsim sweep`."""
    swept = [word for path, list_ in (values or {}).items() for word in ("--sweep", f"{path}={list_}")]
    return results("sweep", [scenario], swept + options(changes, nodes, replications))


def compare(*scenarios, changes=None, nodes=None, replications=None):
    """Simulates several scenarios and compares each with the first: `hbsim compare`."""
    return results("compare", list(scenarios), options(changes, nodes, replications))


def tune(scenario, changes=None, *, detect, false_positives, nodes=None, replications=None):
    """Changes the settings as little as both goals require: `hbsim tune`."""
    goals = ["--detect", detect, "--false-positives", false_positives]
    return results("tune", [scenario], goals + options(changes, nodes, replications))


def why(scenario, changes=None):
    """Explains the first wrong opinion, event by event: `hbsim why --format json`."""
    arguments = options(changes) + ["--format", "json"]
    path = results("why", [scenario], arguments, stdout="why.json").file("why.json")
    return json.loads(path.read_text(encoding="utf-8"))


def explain(scenario, changes=None):
    """What theory predicts, with a row for each claim: `hbsim explain --format json`."""
    arguments = options(changes) + ["--format", "json"]
    path = results("explain", [scenario], arguments, stdout="explain.json").file("explain.json")
    return pd.DataFrame(json.loads(path.read_text(encoding="utf-8"))["claims"])


def systems():
    """Real systems with their defaults, and what theory predicts for them: `hbsim list systems`."""
    path = results("list", ["systems"], ["--format", "csv"], stdout="systems.csv").file("systems.csv")
    return pd.read_csv(path)


def about():
    """Prints whether results are simulated or read."""
    if found := command():
        version = subprocess.run([found, "--version"], capture_output=True, text=True, check=True).stdout.strip()
        print(f"Results are simulated by {version}.")
    else:
        print("Results are read from results/lessons. To change values you need hbsim; see README.md.")


def options(changes, nodes=None, replications=None):
    """The command-line options for these changes.

    >>> options({"detector": {"kind": "misses", "misses": 3}, "network.loss": 0.1}, nodes=50)
    ['--set', 'detector={kind="misses",misses=3}', '--set', 'network.loss=0.1', '--nodes', '50']
    """
    words = []
    for path, value in (changes or {}).items():
        words += ["--set", f"{path}={value if isinstance(value, str) else toml(value)}"]
    for option, value in (("--nodes", nodes), ("--replications", replications)):
        words += [option, str(value)] if value is not None else []
    return words


def toml(value):
    """A value in TOML.

    >>> toml({"at": ["1s", 2], "enabled": True})
    '{at=["1s",2],enabled=true}'
    """
    if isinstance(value, dict):
        return "{" + ",".join(f"{key}={toml(inner)}" for key, inner in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(toml(inner) for inner in value) + "]"
    return json.dumps(value)


def folder_name(words):
    """The folder for the results of a command, named after its arguments.

    >>> folder_name(["run", "first", "--set", "network.loss=0.1"])
    'run-first-set-network.loss-0.1'
    """
    name = re.sub(r"[^\w.]+", "-", " ".join(words)).strip("-")
    if len(name) <= MAX_NAME_LENGTH:
        return name
    return name[: MAX_NAME_LENGTH - 9].rstrip("-.") + "-" + sha256(" ".join(words).encode()).hexdigest()[:8]


@functools.cache
def command():
    """The path of hbsim, or None if it was not found or HBSIM_FROM=results."""
    if os.environ.get("HBSIM_FROM") == "results":
        return None
    built = HERE.parent / "target" / "release" / "hbsim"
    return os.environ.get("HBSIM") or shutil.which("hbsim") or (str(built) if built.exists() else None)


@functools.cache
def scratch():
    """A temporary folder for the results of this session."""
    session = tempfile.TemporaryDirectory(prefix="hbsim-")
    return session, Path(os.environ.get("HBSIM_SCRATCH") or session.name)


def results(subcommand, scenarios, arguments, stdout=None):
    """The results of a command, simulated or stored. `stdout` names the file for its standard output, if that is the result."""
    words = [subcommand, *scenarios, *arguments]
    name = folder_name(words)
    if subcommand in ("run", "sweep", "compare"):
        words.append("--all-columns")
    if not command():
        if not (STORED / name).is_dir():
            raise ResultMissing(MISSING.format(command="hbsim " + shlex.join(words)))
        return Results(STORED / name, name)
    folder = scratch()[1] / name
    if not folder.exists():
        simulate(words, folder, stdout)
    if keep := os.environ.get("HBSIM_KEEP"):
        kept = Path(keep) / name
        kept.mkdir(parents=True, exist_ok=True)
        target = f"results/lessons/{name}"
        output = f"> {target}/{stdout}" if stdout else f"--out {target}"
        (kept / "command.txt").write_text(f"hbsim {shlex.join(words)} {output}\n", encoding="utf-8")
    return Results(folder, name)


def simulate(words, folder, stdout):
    """Runs the command."""
    if not stdout:
        words = [*words, "--out", str(folder)]
    quiet = [] if words[0] == "list" else ["--quiet"]
    done = subprocess.run([command(), *words, *quiet], capture_output=True, stdin=subprocess.DEVNULL, check=False)
    # Exit code 1: a goal was not met, but the results are complete.
    if done.returncode > 1:
        raise CommandFailed(done.stderr.decode())
    if stdout:
        folder.mkdir(parents=True)
        (folder / stdout).write_bytes(done.stdout)
