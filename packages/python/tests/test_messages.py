"""What the program prints becomes a message for somebody who writes Python."""

import pytest

from hbsim._program import follow


@pytest.mark.parametrize(
    ("command", "advice"),
    [
        ("hbsim run a.toml --resume --out a/results", 'out="a/results"'),
        ("hbsim run 'a --out b' --out 'my results'", 'out="my results"'),
        ("hbsim run a.toml --out 'a --out b'", 'out="a --out b"'),
        ('hbsim run "a --out b" --out "my results"', 'out="my results"'),
        ('hbsim run a.toml --out "it\'s --out b"', 'out="it\'s --out b"'),
        (r"hbsim run a.toml --out 'Zoë'\''s'", 'out="Zoë\'s"'),
        (r"hbsim run a.toml --out 'C:\new'", r'out="C:\\new"'),
    ],
)
def test_advice_on_another_folder_names_the_option_of_python(command: str, advice: str) -> None:
    lines = ["error: cannot write\n", f"  = this would work: {command}\n"]
    assert follow(lines, show_progress=False) == f"cannot write\n  = this would work: {advice}"


@pytest.mark.parametrize(
    ("line", "is_shown"),
    [
        ("note: /tmp/report.html was not written\n", False),
        ("note: out and /tmp/chart.svg were not written\n", False),
        ("interrupted; continue with --resume\n", False),
        ("note: the last 3 bytes of out.journal are incomplete\n", True),
    ],
)
def test_only_notes_on_an_interruption_are_hidden(
    line: str, is_shown: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    follow([line], show_progress=False)
    assert capsys.readouterr().err == (line if is_shown else "")
