#!/usr/bin/env python3
"""Draws comparison.csv for the README and docs/reference/validation.md. Needs `pip install matplotlib`."""

import csv
from pathlib import Path

from matplotlib import pyplot
from matplotlib.figure import Figure
from matplotlib.ticker import PercentFormatter, StrMethodFormatter

HERE = Path(__file__).resolve().parent
# Instant detections are left out.
SECONDS = (0.1, 500)
STYLES = [("true", "agrees", "o", "#0072b2"), ("false", "differs", "X", "#d55e00")]

# The README counts the predictions with at most this error.
CLOSE = 0.1

Row = dict[str, str]


def draw_predictions(rows: list[Row]) -> None:
    means = [row for row in rows if row["metric"] == "mean" and row["predicted"] and float(row["real"]) > SECONDS[0]]
    close = [row for row in means if error_of(row) <= CLOSE]
    far = [row for row in means if error_of(row) > CLOSE]

    figure, axes = pyplot.subplots(figsize=(6.4, 4.4), layout="constrained")
    axes.set(xlabel="measured on the real server (log scale)", xscale="log")
    axes.set(ylabel="predicted by hbsim (log scale)", yscale="log")
    axes.axline((1, 1), (2, 2), color="lightgrey", zorder=0)
    for group, label, (_, _, marker, colour) in zip([close, far], ["within 10 %", "further off"], STYLES):
        real, predicted = ([float(row[column]) for row in group] for column in ("real", "predicted"))
        axes.scatter(real, predicted, label=label, marker=marker, color=colour, alpha=0.7)

    worst = max(means, key=error_of)
    real_s, predicted_s = float(worst["real"]), float(worst["predicted"])
    system = worst["experiment"].split()[0]
    axes.text(
        real_s, predicted_s, f"{system}: {predicted_s:.1f} s instead of {real_s:.1f} s  ", ha="right", va="center"
    )

    axes.set_title(
        f"{len(close)} of {len(means)} detection times were predicted within 10 %", loc="left", weight="bold"
    )
    axes.xaxis.set_major_formatter(StrMethodFormatter("{x:g} s"))
    axes.yaxis.set_major_formatter(StrMethodFormatter("{x:g} s"))
    axes.spines[["top", "right"]].set_visible(False)
    axes.legend(loc="lower right", frameon=False)
    save(figure, "predictions.png")


def error_of(row: Row) -> float:
    return abs(float(row["predicted"]) / float(row["real"]) - 1)


def draw_presets(rows: list[Row]) -> None:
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
        scale = " (log scale)" if axes is times else ""
        axes.set(xlabel=f"real server{scale}", ylabel=f"hbsim{scale}")
        axes.xaxis.set_major_formatter(formatter)
        axes.yaxis.set_major_formatter(formatter)
        # The corner itself has points.
        axes.legend(loc="lower right", bbox_to_anchor=(1, 0.08))
    save(figure, "real-servers.png")


def save(figure: Figure, name: str) -> None:
    figure.savefig(HERE.parents[1] / "docs/pictures" / name, dpi=120, metadata={"Software": None})


def read_comparison(folder: Path) -> list[Row]:
    return list(csv.DictReader((folder / "comparison.csv").read_text().splitlines()))


servers = read_comparison(HERE)
draw_predictions(servers + read_comparison(HERE.parent / "real-hierarchies"))
draw_presets(servers)
