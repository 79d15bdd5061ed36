"""Simulates heartbeats: how fast does a cluster notice a dead node, and how often does it evict a healthy one?

Each function runs the command of the same name. A scenario is a TOML file, a dictionary or the name of a built-in one.

    import hbsim

    results = hbsim.sweep("first", {"topology.interval": ["1s", "2s", "5s"]})
    results.plot(x="interval_s", y="detection_s_mean")
"""

import importlib.metadata

from ._arguments import Changes, Options, Scenario, ScenarioOptions
from ._commands import compare, play, run, sweep, systems, tune, why
from ._program import Error
from ._results import Chart, Page, Results

__version__ = importlib.metadata.version("hbsim")

__all__ = [
    "Changes",
    "Chart",
    "Error",
    "Options",
    "Page",
    "Results",
    "Scenario",
    "ScenarioOptions",
    "compare",
    "play",
    "run",
    "sweep",
    "systems",
    "tune",
    "why",
]
