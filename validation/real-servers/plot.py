#!/usr/bin/env python3
"""Draws comparison.csv as the chart in docs/reference/validation.md. Needs `pip install matplotlib`."""

import csv
from pathlib import Path

from matplotlib import pyplot
from matplotlib.ticker import PercentFormatter, StrMethodFormatter

HERE = Path(__file__).resolve().parent
# Instant detections are left out.
SECONDS = (0.1, 500)
STYLES = [("true", "agrees", "o", "#0072b2"), ("false", "differs", "X", "#d55e00")]

rows = list(csv.DictReader((HERE / "comparison.csv").read_text().splitlines()))
rows = [row for row in rows if not row["experiment"].startswith("corosync")]  # It has no preset.
rows = [row for row in rows if row["metric"] != "failed requests"]
figure, (times, shares) = pyplot.subplots(1, 2, figsize=(9, 4.5), layout="constrained")
times.set(title="Time to detect or to heal (mean or p99)", xscale="log", yscale="log", xlim=SECONDS, ylim=SECONDS)
shares.set(title="Trials with a false positive")
for axes, formatter in ((times, StrMethodFormatter("{x:g} s")), (shares, PercentFormatter(1))):
    shown = [row for row in rows if row["metric"].startswith("share") == (axes is shares)]
    axes.axline((0.5, 0.5), (1, 1), color="lightgrey", zorder=0)
    for agrees, label, marker, colour in STYLES:
        group = [row for row in shown if row["agrees"] == agrees]
        real, simulated = ([float(row[column]) for row in group] for column in ("real", "simulated"))
        axes.scatter(real, simulated, label=f"{label} ({len(group)})", marker=marker, color=colour, alpha=0.7)
    axes.set(xlabel="real server", ylabel="hbsim")
    axes.xaxis.set_major_formatter(formatter)
    axes.yaxis.set_major_formatter(formatter)
    # The corner itself has points.
    axes.legend(loc="lower right", bbox_to_anchor=(1, 0.08))
figure.savefig(HERE.parents[1] / "docs/pictures/real-servers.png", dpi=120, metadata={"Software": None})
