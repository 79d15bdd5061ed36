"""What the commands return, and how a notebook shows it."""

import base64
import html
import json
import os
import re
from dataclasses import dataclass, field
from pathlib import Path

import pandas as pd

from ._files import write_whole
from ._program import Error, printable

# Pages and charts have these texts in their first bytes. The program recognises its own files in the same way.
PAGE_SIGNATURE, CHART_SIGNATURE = b'<meta name="generator" content="hbsim', b'<svg data-generator="hbsim"'
SIGNATURE_WITHIN = 1000

# CSV has no types. These columns hold texts even if all of them look like numbers. A swept key can have a prefix, as in
# `faults_0_channel`.
TEXT_COLUMN = re.compile(r"scenario|setting|digest|(.*_)?(case|name|about|kind|channel|monitors_in)")
# How the program writes a swept value that is not a text. It never writes `007`, `1e3` or `TRUE`.
NUMBER_OR_BOOLEAN = r"-?(?:(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]?\d\d+)?|inf)|true|false"
# The program writes `'+10%` for `+10%`, so that a spreadsheet does not take it for a formula.
APOSTROPHE_BEFORE_FORMULA = r"^'('*\s*[-+=@])"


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
    """The figure of a result, with its title and legend."""

    svg: str = field(repr=False)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the chart to an SVG file. It only replaces another chart of hbsim."""
        save(self.svg, path, CHART_SIGNATURE)

    def _repr_html_(self) -> str:
        # Viewers of notebooks remove inline SVG, and JupyterLab hides an SVG output until the notebook is trusted. All
        # keep an image.
        image = base64.b64encode(self.svg.encode()).decode()
        return f'<img alt="The figure" style="max-width:100%" src="data:image/svg+xml;base64,{image}">'


def save(text: str, path: str | os.PathLike[str], signature: bytes) -> None:
    file = Path(path).expanduser()
    if os.path.lexists(file) and not has_signature(file, signature):
        raise Error(f"{printable(path)} already exists and was not written by hbsim; use another name")
    # The user has chosen this name, so a link to an earlier page or chart stays a link.
    write_whole(file.resolve(), text.encode())


def has_signature(file: Path, signature: bytes) -> bool:
    if not file.is_file():
        return False
    with file.open("rb") as stream:
        start = stream.read(SIGNATURE_WITHIN)
    return start.startswith(b"<") and signature in start


class Results(pd.DataFrame):
    """A row for each setting, and a column for each main metric, or with `all_columns=True` for each metric.

    A notebook shows the answer and the figure. Any table that is made from this one, such as `results.head()`, is
    a plain DataFrame. After a change in place, this one is shown as a plain table, too.
    """

    # pandas keeps these attributes apart from the columns.
    _metadata = ["chart", "missed_goal", "report", "tables", "text"]  # noqa: RUF012

    text: str
    """The answer and the main figures."""
    chart: Chart
    """The figure, with a panel for each result."""
    report: Page
    """The answer with all charts and details."""
    missed_goal: bool
    """Whether a goal of `tune` or of `[[expect]]` was not shown to be met."""
    tables: dict[str, pd.DataFrame]
    """All CSV files by name, such as `runs` or `detections`."""

    def _repr_html_(self) -> str:
        if not self._is_unchanged():
            return str(pd.DataFrame(self)._repr_html_())  # type: ignore[operator]
        return overview_of(self.report) + self.chart._repr_html_()

    def _is_unchanged(self) -> bool:
        return any(self.equals(table) for table in getattr(self, "tables", {}).values())


def overview_of(report: Page) -> str:
    """The answer, the tables and the notes of a page, without its charts and its commands for a terminal."""
    overview = re.split(r'<section>|<details class="section">|</main>', report.html.partition("</h1>")[2])[0]
    return re.sub(r"<(figure|aside)\b.*?</\1>|</header>|<main>", "", overview, flags=re.DOTALL)


def read_results(folder: Path, main_table: str, *, text: str, chart: Chart, report: Page, missed_goal: bool) -> Results:
    swept_texts = swept_text_columns(folder / f"{main_table}.csv")
    tables = {file.stem: read_table(file, swept_texts) for file in sorted(folder.glob("*.csv"))}
    results = Results(tables[main_table].copy())
    results.text, results.chart, results.report = text, chart, report
    results.missed_goal, results.tables = missed_goal, tables
    return results


def swept_text_columns(file: Path) -> list[str]:
    """The swept keys with a value that can only be a text. Swept keys come before the column `scenario`."""
    columns = list(pd.read_csv(file, nrows=0).columns)
    if "scenario" not in columns:
        return []
    keys = columns[: columns.index("scenario")]
    labels = pd.read_csv(file, usecols=keys, dtype=str, keep_default_na=False, na_values=[""])
    return [key for key in keys if not labels[key].dropna().str.fullmatch(NUMBER_OR_BOOLEAN).all()]


def read_table(file: Path, swept_texts: list[str]) -> pd.DataFrame:
    columns = pd.read_csv(file, nrows=0).columns
    types = {column: str for column in columns if column in swept_texts or TEXT_COLUMN.fullmatch(column)}
    # Only an empty cell is missing. By default, pandas also drops names such as `None` and `NA`.
    table = pd.read_csv(file, dtype=types, keep_default_na=False, na_values=[""], low_memory=False)
    for column in types:
        table[column] = table[column].str.replace(APOSTROPHE_BEFORE_FORMULA, r"\1", regex=True)
    # The copy joins the columns in memory. Otherwise pandas warns when a user adds one to so many.
    return table.copy()
