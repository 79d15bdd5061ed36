#!/usr/bin/env python3
"""Draws the figures of two studies from their CSV files. Needs `pip install pandas matplotlib`."""

from pathlib import Path

import pandas as pd
from matplotlib import pyplot
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.ticker import StrMethodFormatter

RESULTS = Path(__file__).resolve().parent
# Colour-blind readers can distinguish these colours (Okabe and Ito).
DETECTION_COLOUR, FALSE_POSITIVE_COLOUR = "#56B4E9", "#E69F00"

pyplot.rcParams.update(
    {
        "axes.spines.right": False,
        "axes.spines.top": False,
        "axes.titlelocation": "left",
        "axes.titlesize": "medium",
        "axes.titleweight": "bold",
        "figure.constrained_layout.use": True,
    }
)


def draw_bars(axes: Axes, rows: pd.DataFrame, metric: str, colour: str) -> None:
    """A bar for each row, with its confidence interval and its value."""
    values = rows[metric]
    low, high = rows[f"{metric}_low"].fillna(values), rows[f"{metric}_high"].fillna(values)
    bars = axes.barh(rows.index, values, xerr=[values - low, high - values], color=colour)
    axes.bar_label(bars, [f"{float(f'{value:.3g}'):,g}" for value in values], padding=3)


def draw_data_centres() -> None:
    cells = pd.read_csv(RESULTS / "three-data-centres/summary.csv")
    design = cells.topology.mask(cells.monitors == 3, "centralized, 2 of 3 monitors")
    design = design.mask(cells.topology == "hierarchical", "hierarchical, keeps a silent region")
    cells = cells.set_index(design.mask(cells.silent_region == "dead", "hierarchical, takes it for dead"))

    figure, panels = pyplot.subplots(1, 4, figsize=(11, 3.4), sharey=True)
    for axes, (case, rows) in zip(panels, cells.groupby("case", sort=False)):
        if rows.crashes.any():
            longest_s = 16
            draw_bars(axes, rows[rows.undetected == 0], "detection_s_mean", DETECTION_COLOUR)
            # An empty row would look like the best one.
            never = axes.barh(rows.index[rows.undetected > 0], longest_s, color="0.85")
            axes.bar_label(never, ["never"] * len(never), label_type="center")
            axes.set(title=case, xlabel="mean detection time (s)", xlim=(0, longest_s))
        else:
            draw_bars(axes, rows, "false_positives_per_run", FALSE_POSITIVE_COLOUR)
            axes.set(title=case, xlabel="false positives per run", xlim=(0, 190))
    panels[0].invert_yaxis()
    save(figure, "three-data-centres", "A design that detects a destroyed region also evicts one that is cut off")


def draw_detectors() -> None:
    cells = pd.read_csv(RESULTS / "detectors/summary.csv")
    cells = cells.set_index(cells.detector_kind + (", " + cells.distribution).fillna(""))
    order = cells[cells.case == "GC pauses"].sort_values("detection_s_mean").index

    figure, panels = pyplot.subplots(1, 4, figsize=(11, 3.8), sharey=True)
    for (detection, false_positives), case in zip(panels.reshape(2, 2), ["GC pauses", "bursts"]):
        rows = cells[cells.case == case].loc[order]
        draw_bars(detection, rows, "detection_s_mean", DETECTION_COLOUR)
        detection.set(title=f"with {case}", xlabel="mean detection time (s)", xlim=(0, 38))
        draw_bars(false_positives, rows, "false_positives_per_day", FALSE_POSITIVE_COLOUR)
        false_positives.set(xscale="symlog", xlim=(0, 1e8), xticks=[0, 100, 100_000])
        false_positives.set_xlabel("false positives per day\n(log scale)")
        false_positives.xaxis.set_major_formatter(StrMethodFormatter("{x:,g}"))
    panels[0].invert_yaxis()
    save(figure, "detectors", "A detector only has far fewer false positives than a timeout if it waits longer")


def save(figure: Figure, study: str, answer: str) -> None:
    figure.suptitle(answer, x=0.01, ha="left", weight="bold")
    figure.savefig(RESULTS / f"{study}.png", dpi=120, metadata={"Software": None})


draw_data_centres()
draw_detectors()
