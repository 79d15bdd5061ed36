"""Runs the program `hbsim`, which is a part of this package."""

import errno
import functools
import importlib.metadata
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import traceback
import warnings
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import IO, NoReturn

from tqdm import tqdm

MISSED_GOAL = 1
PROGRESS = re.compile(r"progress: ([01]\.\d{3})$")
WARNING = "warning: "
WRITTEN = "wrote "
ERROR = "error: "
# These lines name options and temporary files that the user has never seen.
INTERRUPTED = re.compile(r"interrupted; |note: .* (was|were) not written$")
# The folder is one word of the shell, with or without quotes.
COMMAND_WITH_OTHER_OUT = re.compile(r"""(?<=\n  = this would work: ).* --out ((?:[^\s'"\\$]|'[^']*'|"[^"]*"|\\')+)\Z""")


class Error(Exception):
    """The program has failed. The message says what is wrong, where, and what to write instead."""

    def _render_traceback_(self) -> list[str]:
        """Jupyter shows only the message. The functions of this package would hide it."""
        return [f"hbsim.Error: {self}"]


@dataclass
class Output:
    text: str
    missed_goal: bool


@functools.cache
def program() -> str:
    """The path of the program. Its folder need not be on the PATH."""
    for file in importlib.metadata.files("hbsim") or []:
        if file.name in ("hbsim", "hbsim.exe"):
            return os.path.normpath(file.locate())
    raise Error("the program hbsim is missing; install the package again")


def progress_bar(total: int, *, hidden: bool = False) -> tqdm[NoReturn]:
    """A bar that only appears in terminals and notebooks, and only if the work takes a while."""
    is_notebook = "ipykernel" in sys.modules
    return tqdm(
        total=total,
        disable=hidden or not (is_notebook or sys.stderr.isatty()),
        # A notebook shows standard error in red, even after the bar is gone.
        file=sys.stdout if is_notebook else sys.stderr,
        delay=0.5,
        leave=False,
        bar_format="{bar:24} {percentage:3.0f} %  {remaining} left",
    )


def call(arguments: Sequence[str], *, stdin: str = "", show_progress: bool = True) -> Output:
    """Runs the program to its end. It stops after an interruption, and if this process dies."""
    # With files instead of pipes, only standard error must be read while the program runs.
    with tempfile.TemporaryFile() as input_file, tempfile.TemporaryFile() as output_file:
        input_file.write(stdin.encode())
        input_file.seek(0)
        with start(arguments, input_file, output_file) as process:
            try:
                error = follow(process.stderr or [], show_progress)
            except BaseException:
                stop(process)
                raise
        if process.returncode not in (0, MISSED_GOAL):
            raise Error(error or f"the program hbsim was stopped; its exit code is {process.returncode}")
        if error:
            # The program has not failed, so a protocol has printed this.
            sys.stderr.write(f"{ERROR}{error}\n")
        output_file.seek(0)
        return Output(output_file.read().decode(), missed_goal=process.returncode == MISSED_GOAL)


def start(arguments: Sequence[str], input_file: IO[bytes], output_file: IO[bytes]) -> subprocess.Popen[str]:
    """Starts the program, with a pipe for its standard error."""
    try:
        return subprocess.Popen(
            [program(), *arguments],
            stdin=input_file,
            stdout=output_file,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            # A protocol of the user can print anything.
            errors="replace",
            # Jupyter asks all programs for colours, but this output is read and not shown.
            env=os.environ | {"HBSIM_PROGRESS_LINES": "1", "NO_COLOR": "1"},
        )
    except OSError as error:
        if error.errno != errno.E2BIG:
            raise
        raise Error("the changes are too long for a command line: put long lists into the scenario itself") from None


def stop(process: subprocess.Popen[str]) -> None:
    """The program cleans up and ends when nobody reads its progress. On Windows, `terminate` would not let it."""
    if process.stderr:
        process.stderr.close()
    try:
        process.wait(timeout=1)
    except subprocess.TimeoutExpired:
        process.terminate()
        process.wait()


def follow(stderr: Iterable[str], show_progress: bool) -> str:
    """Shows progress and warnings as they come, and returns the error at the end, if there is one."""
    error = ""
    with progress_bar(100, hidden=not show_progress) as bar:
        for line in stderr:
            if progress := PROGRESS.match(line):
                bar.update(100 * float(progress[1]) - bar.n)
            elif error or line.startswith(ERROR):
                error += line
            elif line.startswith(WARNING):
                bar.clear()
                warn(line.removeprefix(WARNING).rstrip())
            elif not INTERRUPTED.match(line) and not line.startswith(WRITTEN):
                bar.clear()
                sys.stderr.write(line)
    return with_python_options(error.removeprefix(ERROR).rstrip())


def with_python_options(error: str) -> str:
    """Turns advice for the command line into advice for Python."""
    if command := COMMAND_WITH_OTHER_OUT.search(error):
        [folder] = shlex.split(command[1])
        error = f"{error[: command.start()]}out={json.dumps(folder, ensure_ascii=False)}"
    return error.replace("or --replace", "or replace=True")


def printable(name: object) -> str:
    """A name for a message. A terminal would execute its control characters, so they are escaped."""
    return "".join(character if character.isprintable() else repr(character)[1:-1] for character in str(name))


def warn(text: str) -> None:
    """Warns at the user's line that has called this package."""
    frames = traceback.walk_stack(sys._getframe())
    own_frames = sum(frame.f_globals.get("__package__") == __package__ for frame, _ in frames)
    warnings.warn(text, stacklevel=own_frames + 1)
