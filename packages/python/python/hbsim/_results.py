"""What the commands return, and how a notebook shows it."""

import html
import json
import os
from dataclasses import dataclass, field
from pathlib import Path

import pandas as pd

from ._program import Error

# Reports and the playground have this in their first bytes. The program recognises its own pages in the same way.
SIGNATURE, SIGNATURE_WITHIN = b'<meta name="generator" content="hbsim', 1000


@dataclass(frozen=True)
class Page:
    """An HTML page that works offline. A notebook shows it in a frame."""

    html: str = field(repr=False)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the page to a file. It only replaces another page of hbsim."""
        file = Path(path).expanduser()
        try:
            with file.open("w" if is_own_page(file) else "x", encoding="utf-8") as stream:
                stream.write(self.html)
        except FileExistsError:
            raise Error(f"{path} already exists and was not written by hbsim; use another name") from None

    def _repr_html_(self) -> str:
        # The page needs an address of its own. Otherwise its links would open the notebook in the frame.
        text = json.dumps(self.html).replace("<", r"\u003c")
        loader = f'<script>location.replace(URL.createObjectURL(new Blob([{text}], {{type: "text/html"}})))</script>'
        return (
            f'<iframe title="hbsim" style="width:100%;height:720px;border:0" srcdoc="{html.escape(loader)}"></iframe>'
        )


def is_own_page(file: Path) -> bool:
    if not file.is_file():
        return False
    with file.open("rb") as stream:
        start = stream.read(SIGNATURE_WITHIN)
    return start.startswith(b"<") and SIGNATURE in start


class Results(pd.DataFrame):
    """A row for each setting, and a column for each main metric, or with `all_columns=True` for each metric.

    A notebook shows the report. Any table that is made from this one, such as `results.head()`, is a plain DataFrame.
    After a change in place, this one is shown as a plain table, too.
    """

    # pandas keeps these attributes apart from the columns.
    _metadata = ["missed_goal", "report", "tables", "text"]  # noqa: RUF012

    text: str
    """The answer and the main figures."""
    report: Page
    """The answer with charts."""
    missed_goal: bool
    """Whether a goal of `tune` or of `[[expect]]` was not shown to be met."""
    tables: dict[str, pd.DataFrame]
    """All CSV files by name, such as `runs` or `detections`."""

    def _repr_html_(self) -> str:
        shown = self.report if self._is_unchanged() else pd.DataFrame(self)
        return shown._repr_html_()  # type: ignore[operator]

    def _is_unchanged(self) -> bool:
        return any(self.equals(table) for table in getattr(self, "tables", {}).values())


def read_results(folder: Path, main_table: str, *, text: str, report: Page, missed_goal: bool) -> Results:
    tables = {file.stem: read_table(file) for file in sorted(folder.glob("*.csv"))}
    results = Results(tables[main_table].copy())
    results.text, results.report, results.missed_goal, results.tables = text, report, missed_goal, tables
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
