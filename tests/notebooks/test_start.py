"""The script that installs the notebooks."""

import shutil
import subprocess
import sys
from pathlib import Path

START = Path(__file__).resolve().parents[2] / "notebooks/start.py"


def test_an_environment_of_an_older_python_is_left_alone_and_the_error_says_what_to_do(tmp_path: Path) -> None:
    start = shutil.copy(START, tmp_path)
    wheel = tmp_path / "hbsim-0.1.0-py3-none-any.whl"
    wheel.touch()
    environment = tmp_path / ".environment"
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", environment], check=True)
    (environment / "installed").touch()
    # Python runs this file whenever it starts in the environment.
    [packages] = environment.glob("lib/*/site-packages")
    (packages / "sitecustomize.py").write_text("import sys; sys.version_info = (3, 11)")

    result = subprocess.run([sys.executable, start, "--install", wheel], capture_output=True, text=True, check=False)

    assert result.stderr == f"error: {environment} was made with an older Python; delete that folder, and try again\n"
    assert (environment / "installed").exists()
