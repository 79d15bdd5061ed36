"""What the commands return, and how a notebook shows it."""

import base64
import html
import json
import os
from dataclasses import dataclass, field
from pathlib import Path

import pandas as pd

from ._program import Error

# Pages and charts have these texts in their first bytes. The program recognises its own files in the same way.
PAGE_SIGNATURE, CHART_SIGNATURE = b'<meta name="generator" content="hbsim', b'<svg data-generator="hbsim"'
SIGNATURE_WITHIN = 1000


@dataclass(frozen=True)
class Page:
    """An HTML page that works offline. A notebook shows it in a frame."""

    html: str = field(repr=False)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the page to a file. It only replaces another page of hbsim."""
        save(self.html, path, PAGE_SIGNATURE)

    def _repr_html_(self) -> str:
        # The page needs an address of its own. Otherwise its links would open the notebook in the frame.
        text = json.dumps(self.html).replace("<", r"\u003c")
        loader = f'<script>location.replace(URL.createObjectURL(new Blob([{text}], {{type: "text/html"}})))</script>'
        return (
            f'<iframe title="hbsim" style="width:100%;height:720px;border:0" srcdoc="{html.escape(loader)}"></iframe>'
        )


@dataclass(frozen=True)
class Chart:
    """The main chart of a result, with its title and legend."""

    svg: str = field(repr=False)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the chart to an SVG file. It only replaces another chart of hbsim."""
        save(self.svg, path, CHART_SIGNATURE)

    def _repr_svg_(self) -> str:
        return self.svg


def save(text: str, path: str | os.PathLike[str], signature: bytes) -> None:
    file = Path(path).expanduser()
    try:
        with file.open("w" if has_signature(file, signature) else "x", encoding="utf-8") as stream:
            stream.write(text)
    except FileExistsError:
        raise Error(f"{path} already exists and was not written by hbsim; use another name") from None


def has_signature(file: Path, signature: bytes) -> bool:
    if not file.is_file():
        return False
    with file.open("rb") as stream:
        start = stream.read(SIGNATURE_WITHIN)
    return start.startswith(b"<") and signature in start


class Results(pd.DataFrame):
    """A row for each setting, and a column for each main metric, or with `all_columns=True` for each metric.

    A notebook shows the answer and the main chart. Any table that is made from this one, such as `results.head()`, is
    a plain DataFrame. After a change in place, this one is shown as a plain table, too.
    """

    # pandas keeps these attributes apart from the columns.
    _metadata = ["chart", "missed_goal", "report", "tables", "text"]  # noqa: RUF012

    text: str
    """The answer and the main figures."""
    chart: Chart
    """The main chart."""
    report: Page
    """The answer with all charts and details."""
    missed_goal: bool
    """Whether a goal of `tune` or of `[[expect]]` was not shown to be met."""
    tables: dict[str, pd.DataFrame]
    """All CSV files by name, such as `runs` or `detections`."""

    def _repr_html_(self) -> str:
        if not self._is_unchanged():
            return str(pd.DataFrame(self)._repr_html_())  # type: ignore[operator]
        # Viewers of notebooks remove scripts and inline SVG, but keep an image.
        image = base64.b64encode(self.chart.svg.encode()).decode()
        return f'<pre>{html.escape(self.text)}</pre><img alt="The main chart" src="data:image/svg+xml;base64,{image}">'

    def _is_unchanged(self) -> bool:
        return any(self.equals(table) for table in getattr(self, "tables", {}).values())


def read_results(folder: Path, main_table: str, *, text: str, chart: Chart, report: Page, missed_goal: bool) -> Results:
    tables = {file.stem: read_table(file) for file in sorted(folder.glob("*.csv"))}
    results = Results(tables[main_table].copy())
    results.text, results.chart, results.report = text, chart, report
    results.missed_goal, results.tables = missed_goal, tables
    return results


def read_table(file: Path) -> pd.DataFrame:
    """A swept duration is in two columns, such as `timeout` and `timeout_s`. The texts get the order of the numbers."""
    # A digest that happens to have only digits is still not a number.
    table = pd.read_csv(file, dtype={"scenario": str, "digest": str}, low_memory=False)
    for column in table.select_dtypes(exclude="number").columns:
        if f"{column}_s" in table:
            in_order = table.sort_values(f"{column}_s", kind="stable")[column].dropna().unique()
            table[column] = pd.Categorical(table[column], categories=in_order, ordered=True)
    # The copy joins the columns in memory. Otherwise pandas warns when a user adds one to so many.
    return table.copy()
