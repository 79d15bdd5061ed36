#!/usr/bin/env python3
"""Draws the first table of docs/internals/performance.md as its chart. Needs `pip install matplotlib`."""

from itertools import takewhile
from pathlib import Path

from matplotlib import pyplot
from matplotlib.ticker import StrMethodFormatter

DOCS = Path(__file__).resolve().parents[1] / "docs"
MARKERS = "os^vDP*Xh"

page = (DOCS / "internals/performance.md").read_text()
table = takewhile(bool, page[page.index("| nodes |") :].splitlines())
heading, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in table)
figure, axes = pyplot.subplots(figsize=(8, 4.5), layout="constrained")
for (name, *cells), marker in zip(rows, MARKERS):
    points = [(int(nodes), float(cell)) for nodes, cell in zip(heading[1:], cells) if cell not in ("–", "0.00")]
    axes.plot(*zip(*points), label=name, marker=marker)
axes.set(title="Processor time for ten simulated minutes", xlabel="nodes", xscale="log", yscale="log")
axes.xaxis.set_major_formatter(StrMethodFormatter("{x:,g}"))
axes.yaxis.set_major_formatter(StrMethodFormatter("{x:g} s"))
axes.grid(color="0.9")
figure.legend(loc="outside right upper")
figure.savefig(DOCS / "pictures/growth.png", dpi=120, metadata={"Software": None})
