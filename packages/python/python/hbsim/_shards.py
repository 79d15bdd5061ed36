"""Simulates the shards of a sweep with an executor. Workers need this package, but none of the user's files."""

import contextlib
import hashlib
import importlib.metadata
import tempfile
import uuid
from collections.abc import Iterator
from concurrent.futures import FIRST_COMPLETED, Executor, Future, wait
from pathlib import Path

from ._files import is_plain_file, make_private_folder, write_whole
from ._program import Error, call, progress_bar

# The program may be killed while its worker lives on, and then the executor does not repeat the task.
MAX_ATTEMPTS = 3


def simulate_shard(request: str, number: int, count: int, threads: int, _task_id: str) -> bytes:
    """Runs on a worker, and returns the part file. A shard without runs has none."""
    with tempfile.TemporaryDirectory(prefix="hbsim-") as folder:
        arguments = ["shard", f"{number}/{count}", f"--out={folder}", f"--threads={threads}"]
        # A shard has no goals, but Windows gives a killed program the same exit code.
        if call(arguments, stdin=request, show_progress=False).missed_goal:
            raise Error("the program hbsim was stopped")
        return b"".join(part.read_bytes() for part in Path(folder).glob("*.part"))


class KeptParts:
    """The finished shards of a sweep, in a folder beside `out`, from which an interrupted call continues."""

    def __init__(self, out: Path, request: str, count: int) -> None:
        # The name depends on the sweep, so no other one continues it.
        identity = f"{importlib.metadata.version('hbsim')} {count} {request}"
        self.folder = out.with_name(f"{out.name}.{checksum(identity.encode())}.parts")

    def add(self, number: int, content: bytes) -> None:
        # If the folder disappears, another call has just finished the same sweep.
        with contextlib.suppress(FileNotFoundError):
            make_private_folder(self.folder)
            write_whole(self.file(number, content), content, private=True)

    def read(self) -> Iterator[tuple[int, bytes]]:
        """The number and the content of each intact part."""
        make_private_folder(self.folder)
        with contextlib.suppress(FileNotFoundError):
            for file in sorted(self.folder.iterdir()):
                number = file.name.partition(".")[0]
                if number.isdecimal() and is_plain_file(file):
                    content = file.read_bytes()
                    if file == self.file(int(number), content):
                        yield int(number), content

    def delete(self) -> None:
        """Other files stay, and then their folder does, too."""
        with contextlib.suppress(OSError):
            for number, content in self.read():
                self.file(number, content).unlink(missing_ok=True)
            self.folder.rmdir()

    def file(self, number: int, content: bytes) -> Path:
        """The checksum in the name tells a part from a damaged one, and from a file of the user."""
        return self.folder / f"{number}.{checksum(content)}.part"


def checksum(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:8]


def simulate_shards(
    executor: Executor, request: str, kept: KeptParts, scratch: Path, *, count: int, threads: int
) -> None:
    """Puts all parts into the folder `scratch`, and simulates those that were not kept.

    A call needs its own copies, because another call of the same sweep may finish first, and delete the kept parts.
    """
    files = {number: scratch / f"{number}-of-{count}.part" for number in range(1, count + 1)}
    for number, content in kept.read():
        if number in files:
            files[number].write_bytes(content)

    tasks: dict[Future[bytes], tuple[int, int]] = {}

    def submit(number: int, attempt: int) -> None:
        # Dask takes tasks with equal arguments for the same task, and would return its earlier error.
        task_id = uuid.uuid4().hex
        tasks[executor.submit(simulate_shard, request, number, count, threads, task_id)] = number, attempt

    try:
        for number, file in files.items():
            if not file.exists():
                submit(number, attempt=1)
        with progress_bar(len(tasks)) as bar:
            while tasks:
                task = wait(tasks, return_when=FIRST_COMPLETED).done.pop()
                number, attempt = tasks[task]
                if isinstance(task.exception(), Error) and attempt < MAX_ATTEMPTS:
                    submit(number, attempt + 1)
                else:
                    kept.add(number, task.result())
                    files[number].write_bytes(task.result())
                    bar.update()
                del tasks[task]
    finally:
        for task in tasks:
            task.cancel()
        # An error or Ctrl-C can come before the turn of a task that has already finished.
        for task, (number, _) in tasks.items():
            if task.done() and not task.cancelled() and task.exception() is None:
                kept.add(number, task.result())
