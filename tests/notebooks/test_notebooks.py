"""The notebooks run, their texts agree with the simulation, and their stored outputs are up to date.

.ci/notebooks runs these tests. With SNAPSHOTS=overwrite, they store the new outputs.
"""

import base64
import inspect
import io
import os
import re
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import checks
import nbformat
import pytest
from nbclient import NotebookClient
from nbformat import NotebookNode
from PIL import Image

HERE = Path(__file__).resolve().parent
NOTEBOOKS = HERE.parents[1] / "notebooks"
# Numbers that need no check: small ones, and those in "99th percentile" and "100 %".
SMALL, UNCHECKED = 20, {99, 100}

each_notebook = pytest.mark.parametrize("path", sorted(NOTEBOOKS.glob("*.ipynb")), ids=lambda path: path.stem)


@each_notebook
def test_a_notebook_passes_its_checks_and_shows_what_it_computes(path: Path) -> None:
    notebook = executed(path)
    errors = [output for output in outputs(notebook) if output.output_type == "error" or output.get("name") == "stderr"]
    assert errors == [], "a chart that cannot be drawn does not make its cell fail"
    if os.environ.get("SNAPSHOTS") == "overwrite":
        store(notebook, path)
    assert texts(read(path)) == texts(notebook), "to store the new outputs: SNAPSHOTS=overwrite .ci/notebooks"


@each_notebook
def test_a_repository_viewer_shows_the_charts_but_no_checks(path: Path) -> None:
    notebook = read(path)
    for cell in notebook.cells:
        if cell.cell_type == "code":
            draws = re.search(r"plt\.|\.chart$|\.plot\(", cell.source) is not None
            # Unlike an SVG output, these two appear before the notebook is trusted.
            shown = [output.get("data", {}) for output in cell.outputs]
            images = [data for data in shown if "image/png" in data or data.get("text/html", "").startswith("<img ")]
            assert len(images) == int(draws), cell.source
    assert not re.search(r"\b(expect|assert)\b", source(notebook, "code"))


@each_notebook
def test_each_number_in_a_text_is_in_its_code_or_its_checks(path: Path) -> None:
    answers = NOTEBOOKS / "answers.ipynb"
    related = NOTEBOOKS.glob("*.ipynb") if path == answers else [path, answers]
    code = "\n".join(source(read(other), "code") + inspect.getsource(check_of(other)) for other in related)
    prose = re.sub(r"`[^`]*`", "", source(read(path), "markdown"))
    unchecked = numbers(prose) - numbers(code) - UNCHECKED
    assert sorted(number for number in unchecked if number >= SMALL or not number.is_integer()) == []


def test_numbers_are_found_in_any_notation() -> None:
    text = "124,750 or $124{,}750$ messages, 12.6 s on average, 86_400; m0 and n17 are names"
    assert numbers(text) == {12.6, 86_400, 124_750}


@pytest.mark.parametrize("value", [13.4, 12.4, float("nan")])
def test_a_value_that_differs_from_the_text_fails(value: float) -> None:
    with pytest.raises(AssertionError, match=r"the text says 12\.6 ± 0\.1"):
        checks.expect(value, about=12.6, within=0.1)
    with pytest.raises(AssertionError, match=r"the text says 12\.5 to 12\.7"):
        checks.expect(value, between=(12.5, 12.7))


def read(path: Path) -> NotebookNode:
    return nbformat.read(path, as_version=4)


def store(notebook: NotebookNode, path: Path) -> None:
    """With 256 colours, the pictures need a tenth of the space."""
    for output in pictures(notebook):
        smaller = io.BytesIO()
        picture = Image.open(io.BytesIO(base64.b64decode(output.data["image/png"])))
        picture.convert("RGB").quantize().save(smaller, "png", optimize=True)
        output.data["image/png"] = base64.b64encode(smaller.getvalue()).decode()
    nbformat.write(notebook, path)


def check_of(path: Path) -> Callable[[SimpleNamespace], None]:
    return getattr(checks, path.stem.lstrip("0123456789-").replace("-", "_"))


def executed(path: Path) -> NotebookNode:
    """Runs all cells and then the checks. The result has nothing that depends on the machine or its speed."""
    notebook = read(path)
    metadata = notebook.metadata.copy()
    check = f"""
        import sys, types
        sys.path.append({str(HERE)!r})
        from checks import {check_of(path).__name__} as check
        check(types.SimpleNamespace(**globals()))
    """
    notebook.cells.append(nbformat.v4.new_code_cell(inspect.cleandoc(check)))
    client = NotebookClient(notebook, timeout=300, record_timing=False, coalesce_streams=True)
    client.execute(cwd=NOTEBOOKS)
    notebook.cells.pop()
    notebook.metadata = metadata
    for output in outputs(notebook):
        if output.output_type == "stream":
            # Progress bars end with a carriage return.
            output.text = re.sub(r".*\r", "", output.text)
    for cell in notebook.cells:
        if cell.cell_type == "code":
            cell.outputs = [output for output in cell.outputs if output.get("text") != ""]
    return notebook


def outputs(notebook: NotebookNode) -> list[NotebookNode]:
    return [output for cell in notebook.cells for output in cell.get("outputs", [])]


def pictures(notebook: NotebookNode) -> list[NotebookNode]:
    return [output for output in outputs(notebook) if "image/png" in output.get("data", {})]


def texts(notebook: NotebookNode) -> str:
    """All outputs as text. Pictures differ with the fonts of the machine."""
    return "".join(output.get("text") or output.data["text/plain"] for output in outputs(notebook))


def source(notebook: NotebookNode, cell_type: str) -> str:
    return "\n".join(cell.source for cell in notebook.cells if cell.cell_type == cell_type)


def numbers(text: str) -> set[float]:
    text = re.sub(r"(?<=\d)(_|\{,\}|,)(?=\d{3})", "", text)
    return {float(number) for number in re.findall(r"(?<![\w.])\d+(?:\.\d+)?", text)}
