"""What several tests need."""

import contextlib
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import psutil

from hbsim._program import program

# A simulation of many hours, which a test must stop.
ENDLESS = 'hbsim.run("swim", {"duration": "1d"}, replications=1000)'


def command_line(*arguments: str) -> str:
    return subprocess.run([program(), *arguments], capture_output=True, encoding="utf-8", check=True).stdout


def files_in(folder: str) -> dict[str, bytes]:
    """The manifest is left out, because it contains the date."""
    files = (file for file in Path(folder).rglob("*") if file.is_file() and file.name != "manifest.toml")
    return {file.name: file.read_bytes() for file in files}


def wait_for[T](condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + 120
    while not (result := condition()):
        assert time.monotonic() < deadline, "it has not happened"
        time.sleep(0.01)
    return result


def simulation_of(pid: int | None, command: str) -> psutil.Process | None:
    """A child of this process that runs a command of hbsim."""
    for child in psutil.Process(pid).children():
        with contextlib.suppress(psutil.NoSuchProcess):
            if child.cmdline()[:2] == [program(), command]:
                return child
    return None


def has_ended(process: psutil.Process) -> bool:
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True
