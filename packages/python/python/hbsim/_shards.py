"""Simulates the shards of a sweep with an executor. Workers need this package, but none of the user's files."""

import hashlib
import tempfile
from concurrent.futures import Executor, as_completed
from pathlib import Path

from ._program import call, progress_bar


def simulate_shard(request: str, number: int, count: int, threads: int) -> bytes:
    """Runs on a worker, and returns the part file. A shard without runs has none."""
    with tempfile.TemporaryDirectory(prefix="hbsim-") as folder:
        arguments = ["shard", f"{number}/{count}", f"--out={folder}", f"--threads={threads}"]
        call(arguments, stdin=request, show_progress=False)
        return b"".join(part.read_bytes() for part in Path(folder).glob("*.part"))


def parts_folder(out: Path, request: str, count: int) -> Path:
    """The folder for finished shards. Its name depends on the sweep, so no other one continues it."""
    identity = f"{call(['--version']).text} {count} {request}"
    return out.with_name(f"{out.name}.{hashlib.sha256(identity.encode()).hexdigest()[:8]}.parts")


def simulate_shards(executor: Executor, request: str, parts: Path, *, count: int, threads: int) -> None:
    """Adds all shards that are missing in the folder `parts`."""
    parts.mkdir(parents=True, exist_ok=True)
    files = {number: parts / f"{number}-of-{count}.part" for number in range(1, count + 1)}
    futures = {}
    try:
        for number, file in files.items():
            if not file.exists():
                futures[executor.submit(simulate_shard, request, number, count, threads)] = file
        with progress_bar(len(futures)) as bar:
            for future in as_completed(futures):
                file = futures.pop(future)
                # A part only gets its name when it is complete.
                partial = file.with_suffix(".partial")
                partial.write_bytes(future.result())
                partial.replace(file)
                bar.update()
    finally:
        for future in futures:
            future.cancel()
