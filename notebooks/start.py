"""Installs hbsim and JupyterLab into the folder .environment beside this file, and opens the notebooks."""

import argparse
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

NOTEBOOKS = Path(__file__).resolve().parent
ENVIRONMENT = NOTEBOOKS / ".environment"
PYTHON = ENVIRONMENT / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
# This file only exists if the installation was completed.
INSTALLED = ENVIRONMENT / "installed"
OLDEST_PYTHON = (3, 15)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog="Other options go to JupyterLab, such as --port=8899.")
    parser.add_argument("wheel", nargs="?", type=Path, help="a wheel of hbsim; without one, Rust builds it")
    parser.add_argument("--install", action="store_true", help="only install or update, and do not open JupyterLab")
    arguments, other_options = parser.parse_known_args()
    if arguments.wheel or arguments.install or not INSTALLED.exists():
        install(arguments.wheel)
    if not arguments.install:
        open_jupyterlab(other_options)


def open_jupyterlab(options: list[str]) -> None:
    # JupyterLab gets Ctrl-C too, and asks before it ends.
    signal.signal(signal.SIGINT, lambda *_: None)
    # Its terminals find the program hbsim.
    os.environ["PATH"] = f"{PYTHON.parent}{os.pathsep}{os.environ['PATH']}"
    sys.exit(subprocess.call([PYTHON, "-m", "jupyterlab", *options], cwd=NOTEBOOKS))


def install(wheel: Path | None) -> None:
    if sys.version_info < OLDEST_PYTHON:
        sys.exit("error: the notebooks need Python {}.{} or later".format(*OLDEST_PYTHON))
    # venv would keep the Python with which the environment was made.
    if PYTHON.exists() and subprocess.call([PYTHON, "-c", f"import sys; sys.exit(sys.version_info < {OLDEST_PYTHON})"]):
        sys.exit(f"error: {ENVIRONMENT} was made with an older Python; delete that folder, and try again")
    if wheel and not wheel.is_file():
        sys.exit(f"error: there is no file {wheel}")
    if not wheel and not shutil.which("cargo"):
        sys.exit(f"error: Rust is missing. Install it, or name a wheel: python3 {sys.argv[0]} hbsim-VERSION.whl")
    print(f"Installing into {ENVIRONMENT}. This takes a few minutes.", flush=True)
    INSTALLED.unlink(missing_ok=True)
    run(sys.executable, "-m", "venv", ENVIRONMENT)
    pip = (PYTHON, "-m", "pip", "--quiet", "--disable-pip-version-check")
    if wheel and any(PYTHON.parent.glob("hbsim*")):
        # pip would keep another build of the same version.
        run(*pip, "uninstall", "--yes", "hbsim")
    run(*pip, "install", "--requirement", NOTEBOOKS / "requirements.txt", wheel or NOTEBOOKS.parent / "packages/python")
    INSTALLED.touch()


def run(*command: str | Path) -> None:
    if subprocess.call(command) != 0:
        sys.exit("error: the installation has failed; the reason is above")


if __name__ == "__main__":
    main()
