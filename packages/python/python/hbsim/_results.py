"""What the commands return, and how a notebook shows it."""

import html
import json
import os
from dataclasses import dataclass, field
from pathlib import Path

import pandas as pd

from ._program import Error


@dataclass(frozen=True)
class Page:
    """An HTML page that works offline. A notebook shows it in a frame."""

    html: str = field(repr=False)

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes the page to a new file."""
        try:
            with Path(path).expanduser().open("x", encoding="utf-8") as file:
                file.write(self.html)
        except FileExistsError:
            raise Error(f"{path} already exists; delete it, or use another name") from None

    def _repr_html_(self) -> str:
        # The page needs an address of its own. Otherwise its links would open the notebook in the frame.
        text = json.dumps(self.html).replace("<", r"\u003c")
        loader = f'<script>location.replace(URL.createObjectURL(new Blob([{text}], {{type: "text/html"}})))</script>'
        return (
            f'<iframe title="hbsim" style="width:100%;height:720px;border:0" srcdoc="{html.escape(loader)}"></iframe>'
        )


class Results(pd.DataFrame):
    """A row for each setting, and a column for each metric. `METRIC_low` and `METRIC_high` are its 95 % interval.

    A notebook shows the report, and `print` the text of the command line. Any table that is made from this one, such as
    `results.head()`, is a plain DataFrame. After a change in place, this one is shown as a plain table, too.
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
    """All CSV files by name, such as `runs`, `detections` or `differences`."""

    def __repr__(self) -> str:
        return self.text.rstrip() if self._is_unchanged() else repr(pd.DataFrame(self))

    def _repr_html_(self) -> str:
        shown = self.report if self._is_unchanged() else pd.DataFrame(self)
        return shown._repr_html_()  # type: ignore[operator]

    def _is_unchanged(self) -> bool:
        return any(self.equals(table) for table in getattr(self, "tables", {}).values())


def read_results(folder: Path, main_table: str, *, text: str, report: Page, missed_goal: bool) -> Results:
    # A digest that happens to have only digits is still not a number.
    types = {"scenario": str, "digest": str}
    tables = {file.stem: pd.read_csv(file, dtype=types, low_memory=False) for file in sorted(folder.glob("*.csv"))}
    results = Results(tables[main_table].copy())
    results.text, results.report, results.missed_goal, results.tables = text, report, missed_goal, tables
    return results
