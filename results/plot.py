#!/usr/bin/env python3
"""Draws the charts of the studies from their CSV files. Needs `pip install pandas matplotlib`."""

from pathlib import Path

import pandas as pd
from matplotlib import pyplot
from matplotlib.axes import Axes
from matplotlib.colors import LogNorm
from matplotlib.figure import Figure
from matplotlib.ticker import EngFormatter, NullFormatter, StrMethodFormatter

RESULTS = Path(__file__).resolve().parent
# Colour-blind readers can distinguish these colours (Okabe and Ito). Three lines often coincide, so the first are larger.
STYLES = {
    "centralized": {"color": "#0072B2", "marker": "o", "markersize": 10, "markerfacecolor": "none"},
    "pull": {"color": "#D55E00", "marker": "s", "markersize": 6, "markerfacecolor": "none"},
    "gossip": {"color": "#009E73", "marker": "^"},
    "hierarchical": {"color": "#CC79A7", "marker": "d", "markersize": 4},
    "swim": {"color": "#E69F00", "marker": "P"},
}
PLAIN_NUMBER = StrMethodFormatter("{x:,g}")

pyplot.rcParams.update(
    {
        "axes.grid": True,
        "axes.spines.right": False,
        "axes.spines.top": False,
        "axes.titlelocation": "left",
        "axes.titleweight": "bold",
        "figure.constrained_layout.use": True,
        "grid.color": "0.92",
        "legend.frameon": False,
    }
)


def draw_grid() -> None:
    cells = pd.read_csv(RESULTS / "interval-timeout/summary.csv")
    rates = cells.pivot(index="interval_s", columns="timeout_s", values="false_positives_per_day")
    scale = LogNorm(vmin=rates[rates > 0].min(axis=None), vmax=rates.max(axis=None))

    figure, axes = pyplot.subplots(figsize=(8, 4.4))
    axes.imshow(rates.clip(lower=scale.vmin), norm=scale, cmap="YlOrRd", aspect="auto", alpha=0.7)
    for row, values in enumerate(rates.to_numpy()):
        for column, rate in enumerate(values):
            if pd.notna(rate):
                axes.text(column, row, rounded(rate, digits=2), ha="center", va="center")
    axes.set_xticks(range(len(rates.columns)), [f"{timeout:g} s" for timeout in rates.columns])
    axes.set_yticks(range(len(rates.index)), [f"{interval:g} s" for interval in rates.index])
    axes.set(xlabel="timeout", ylabel="heartbeat interval")
    axes.set_title("false positives per day", fontsize="medium", weight="normal")
    axes.grid(False)
    headline(figure, "Fit four heartbeats into the timeout; then only a longer timeout helps much")
    save(figure, "interval-timeout/grid.png")


def draw_columns() -> None:
    rows = pd.read_csv(RESULTS / "topologies/summary.csv", index_col="topology")
    columns = {
        "mean detection time (s)": rows.detection_s_mean,
        "false positives per run": rows.false_positives_per_run,
        "messages per second": rows.messages_per_s,
        "kB per second": rows.bytes_per_s / 1000,
        "busiest node: messages per s": rows.busiest_node_messages_per_s,
        "% missed without the key node": 100 * rows.undetected_share_without_worst_node,
    }
    figure, panels = pyplot.subplots(2, 3, figsize=(10, 4), sharey=True)
    for axes, (title, values) in zip(panels.flat, columns.items()):
        bars = axes.barh(rows.index, values, color=[STYLES[topology]["color"] for topology in rows.index])
        axes.bar_label(bars, fmt=rounded, padding=3)
        axes.set_title(title, fontsize="medium")
        axes.set(xticks=[], xlim=(0, 1.25 * values.max()))
        axes.grid(False)
        axes.spines.bottom.set_visible(False)
    panels[0, 0].invert_yaxis()
    headline(figure, "A hierarchy spreads the load; gossip needs no special node, but pays with time and traffic")
    save(figure, "topologies/columns.png")


def draw_growth(axes: Axes, cells: pd.DataFrame, column: str) -> None:
    """A line for each topology, with the first of its cases that works at each size."""
    for topology, style in STYLES.items():
        healthy = cells[(cells.topology == topology) & cells.finding.isna()].drop_duplicates("nodes")
        axes.plot(healthy.nodes, healthy[column], label=topology, **style)
    axes.set(xlabel="nodes", xscale="log")
    axes.xaxis.set_major_formatter(PLAIN_NUMBER)


def draw_size() -> None:
    cells = pd.read_csv(RESULTS / "cluster-size/summary.csv")
    cells = cells.assign(is_overloaded=cells.finding == "overload")

    figure, (messages, traffic) = pyplot.subplots(1, 2, figsize=(9, 4.2))
    draw_growth(messages, cells, "busiest_node_messages_per_s")
    messages.set(title="Messages of the busiest node", ylabel="sent and received per second", yscale="log")
    messages.yaxis.set_major_formatter(PLAIN_NUMBER)
    draw_growth(traffic, cells, "busiest_node_bytes_per_s")
    traffic.set(title="Bytes of the busiest node", yscale="log")
    traffic.yaxis.set_major_formatter(EngFormatter(unit="B/s"))
    figure.legend(handles=messages.lines, loc="outside lower center", ncols=len(STYLES))
    save(figure, "cluster-size/load.png")

    figure, axes = pyplot.subplots(figsize=(7, 4))
    draw_growth(axes, cells, "detection_s_mean")
    axes.set(title="Only gossip and SWIM get slower with size", ylabel="mean detection time (s)", ylim=0)
    axes.legend()
    save(figure, "cluster-size/detection.png")
    draw_overload(cells)


def draw_overload(cells: pd.DataFrame) -> None:
    figure, axes = pyplot.subplots(figsize=(7, 3.6))
    states = {
        "works": (~cells.is_overloaded & cells.queue_wait_s_mean.notna(), "o", "#0072B2"),
        "overloaded": (cells.is_overloaded, "X", "#D55E00"),
        "too large for UDP": (cells.finding == "too large", "s", "#E69F00"),
        "messages take no time": (cells.queue_wait_s_mean.isna() & cells.finding.isna(), ".", "0.5"),
    }
    for name, (applies, marker, colour) in states.items():
        axes.scatter(cells.nodes[applies], cells.case[applies], label=name, marker=marker, color=colour, s=70, zorder=2)
    axes.set(xlabel="nodes", xscale="log")
    axes.set_xticks(cells.nodes.unique())
    axes.xaxis.set_major_formatter(PLAIN_NUMBER)
    axes.xaxis.set_minor_formatter(NullFormatter())
    axes.invert_yaxis()
    figure.legend(loc="outside lower center", ncols=len(states))
    headline(figure, "Monitors run out of time, and gossip outgrows UDP")
    save(figure, "cluster-size/overload.png")


def draw_data_centres() -> None:
    cells = pd.read_csv(RESULTS / "three-data-centres/summary.csv")
    design = cells.topology.mask(cells.monitors == 3, "centralized, 2 of 3 monitors")
    cells = cells.assign(design=design.mask(cells.silent_region == "dead", "hierarchical, silent is dead"))

    figure, panels = pyplot.subplots(1, 4, figsize=(10, 3.2), sharey=True)
    for axes, (case, rows) in zip(panels, cells.groupby("case", sort=False)):
        if rows.crashes.any():
            values, unit = rows.detection_s_mean.where(rows.undetected == 0), "mean detection time (s)"
        else:
            values, unit = rows.false_positives_per_run, "false positives per run"
        bars = axes.barh(rows.design, values.fillna(0), color=[STYLES[kind]["color"] for kind in rows.topology])
        axes.bar_label(bars, ["" if pd.isna(value) else f"{value:.3g}" for value in values], padding=3)
        # An empty row would look like the best one.
        never = axes.barh(rows.design[values.isna()], 1.3 * values.max(), color="0.8")
        axes.bar_label(never, ["never"] * len(never), label_type="center")
        axes.set_title(str(case), fontsize="medium")
        axes.set(xlabel=unit, xticks=[], xlim=(0, 1.3 * values.max()))
        axes.grid(False)
        axes.spines.bottom.set_visible(False)
    panels[0].invert_yaxis()
    headline(figure, "A design that detects a destroyed region also evicts one that is cut off")
    save(figure, "three-data-centres/faults.png")


def draw_detectors() -> None:
    cells = pd.read_csv(RESULTS / "detectors/summary.csv")
    cells = cells.assign(detector=cells.detector_kind + (", " + cells.distribution).fillna(""))
    order = cells[cells.case == "GC pauses"].sort_values("detection_s_mean").detector

    figure, panels = pyplot.subplots(1, 4, figsize=(10.5, 3.8), sharey=True)
    for (detection, mistakes), case in zip(panels.reshape(2, 2), ["GC pauses", "bursts"]):
        rows = cells[cells.case == case].set_index("detector").loc[order]
        detection.bar_label(detection.barh(order, rows.detection_s_mean, color="#0072B2"), fmt="%.1f s", padding=3)
        detection.set(xlabel="mean detection time", xlim=(0, 1.35 * cells.detection_s_mean.max()))
        detection.set_title(f"with {case}", fontsize="medium")
        mistakes.bar_label(mistakes.barh(order, rows.false_positives_per_run, color="#D55E00"), fmt=rounded, padding=3)
        mistakes.set(xlabel="false positives per run", xscale="symlog", xlim=(0, 900_000), xticks=[0, 100, 10_000])
        mistakes.xaxis.set_major_formatter(PLAIN_NUMBER)
    for axes in panels:
        axes.grid(False)
    panels[0].invert_yaxis()
    headline(figure, "A detector only has far fewer false positives than a timeout if it waits longer")
    save(figure, "detectors/detectors.png")


def rounded(value: float, digits: int = 3) -> str:
    return f"{float(f'{value:.{digits}g}'):,g}"


def headline(figure: Figure, answer: str) -> None:
    figure.suptitle(answer, x=0.01, ha="left", weight="bold")


def save(figure: Figure, name: str) -> None:
    figure.savefig(RESULTS / name, dpi=120, metadata={"Software": None})


draw_grid()
draw_columns()
draw_size()
draw_data_centres()
draw_detectors()
