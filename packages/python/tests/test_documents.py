"""The Python code in the documents works."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from support import command_line

PROJECT = Path(__file__).parents[3]


def blocks(document: str, language: str) -> list[str]:
    return re.findall(f"```{language}\n(.*?)```", (PROJECT / document).read_text(encoding="utf-8"), re.DOTALL)


@pytest.mark.parametrize(
    ("document", "result"),
    [("README.md", "sweep.png"), ("packages/python/README.md", "interval-timeout/summary.csv")],
)
def test_the_code_of_a_document_runs(document: str, result: str) -> None:
    Path("cluster.toml").write_text(blocks("README.md", "toml")[0])
    [sweep] = [block for block in blocks("README.md", "") if block.startswith("$ hbsim sweep")]
    command_line(*shlex.split(sweep.replace("\\\n", "").splitlines()[0])[2:])

    Path("example.py").write_text("".join(blocks(document, "python")))
    subprocess.run([sys.executable, "example.py"], check=True)
    assert Path(result).is_file()
