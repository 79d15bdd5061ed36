"""Simulates the shards of a sweep with an executor. Workers need this package, but none of the user's files."""

import hashlib
import importlib.metadata
import tempfile
from concurrent.futures import FIRST_COMPLETED, Executor, Future, wait
from pathlib import Path

from ._program import Error, call, progress_bar

# The program may be killed while its worker lives on, and then the executor does not repeat the task.
MAX_ATTEMPTS = 3


def simulate_shard(request: str, number: int, count: int, threads: int) -> bytes:
    """Runs on a worker, and returns the part file. A shard without runs has none."""
    with tempfile.TemporaryDirectory(prefix="hbsim-") as folder:
        arguments = ["shard", f"{number}/{count}", f"--out={folder}", f"--threads={threads}"]
        # A shard has no goals, but Windows gives a killed program the same exit code.
        if call(arguments, stdin=request, show_progress=False).missed_goal:
            raise Error("the program hbsim was stopped")
        return b"".join(part.read_bytes() for part in Path(folder).glob("*.part"))


def parts_folder(out: Path, request: str, count: int) -> Path:
    """The folder for finished shards. Its name depends on the sweep, so no other one continues it."""
    identity = f"{importlib.metadata.version('hbsim')} {count} {request}"
    return out.with_name(f"{out.name}.{hashlib.sha256(identity.encode()).hexdigest()[:8]}.parts")


def simulate_shards(executor: Executor, request: str, parts: Path, *, count: int, threads: int) -> None:
    """Adds all shards that are missing in the folder `parts`."""
    parts.mkdir(parents=True, exist_ok=True)
    files = {number: parts / f"{number}-of-{count}.part" for number in range(1, count + 1)}
    tasks: dict[Future[bytes], tuple[int, int]] = {}

    def submit(number: int, attempt: int) -> None:
        tasks[executor.submit(simulate_shard, request, number, count, threads)] = number, attempt

    try:
        for number, file in files.items():
            if not file.exists():
                submit(number, attempt=1)
        with progress_bar(len(tasks)) as bar:
            while tasks:
                task = wait(tasks, return_when=FIRST_COMPLETED).done.pop()
                number, attempt = tasks.pop(task)
                if isinstance(task.exception(), Error) and attempt < MAX_ATTEMPTS:
                    submit(number, attempt + 1)
                else:
                    write_whole(files[number], task.result())
                    bar.update()
    finally:
        for task in tasks:
            task.cancel()


def write_whole(file: Path, content: bytes) -> None:
    """The file only gets its name when it is complete."""
    partial = file.with_suffix(".partial")
    partial.write_bytes(content)
    partial.replace(file)
