"""A sweep on an executor gives the same files as on one machine."""

import os
import shutil
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import psutil
import pytest
from distributed import Client
from support import files_in, has_ended, simulation_of, wait_for

import hbsim

VALUES = {"topology.interval": ["500ms", "1s"], "network.loss": [0.01, 0.05], "detector.timeout": ["3s", "5s"]}
MEASURED = Path(__file__).parents[3] / "scenarios/measured"


@pytest.fixture
def dask() -> Iterator[Client]:
    with Client(n_workers=2, threads_per_worker=1, dashboard_address=None) as client:
        yield client


def test_a_dask_worker_that_is_killed_halfway_changes_nothing(dask: Client) -> None:
    changes = {"duration": "12h", "cluster.nodes": 60}
    hbsim.sweep("small.toml", VALUES, changes, out="alone")
    worker = next(iter(dask.run(os.getpid).values()))

    def kill_the_worker_halfway() -> psutil.Process:
        wait_for(lambda: len(list(Path().glob("cluster.*.parts/*.part"))) >= 8)
        simulation = wait_for(lambda: simulation_of(worker, "shard"))
        # The shard cannot end before its worker does.
        simulation.suspend()
        psutil.Process(worker).kill()
        simulation.resume()
        return simulation

    with ThreadPoolExecutor() as background:
        killed = background.submit(kill_the_worker_halfway)
        hbsim.sweep("small.toml", VALUES, changes, executor=dask.get_executor(), shards=16, out="cluster")
        assert worker not in dask.run(os.getpid).values()
        wait_for(lambda: has_ended(killed.result()))
    assert files_in("cluster") == files_in("alone")
    assert sorted(os.listdir()) == ["alone", "cluster", "small.toml"]


@pytest.mark.parametrize("shards", [1, 3, 100])
def test_workers_need_none_of_the_files(shards: int, tmp_path_factory: pytest.TempPathFactory) -> None:
    shutil.copytree(MEASURED, "logs")
    changes = {"network.latency": {"kind": "empirical", "file": "logs/ping.log", "format": "ping"}}
    options: hbsim.Options = {"conditions": "quiet", "gc": "logs/gc.log"}
    alone = hbsim.sweep("small.toml", VALUES, changes, **options)
    with ProcessPoolExecutor(2, initializer=os.chdir, initargs=(tmp_path_factory.mktemp("empty"),)) as executor:
        shared = hbsim.sweep("small.toml", VALUES, changes, executor=executor, shards=shards, **options)
    assert shared.equals(alone)
    assert (shared.text, shared.report) == (alone.text, alone.report)


class FailingExecutor(ThreadPoolExecutor):
    """Completes only some tasks, one after the other."""

    def __init__(self, successes: int) -> None:
        super().__init__(max_workers=1)
        self.successes, self.tasks = successes, 0

    def submit(self, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Future[Any]:
        self.tasks += 1
        return super().submit(function if self.tasks <= self.successes else self.fail, *arguments, **options)

    def fail(self, *_: object) -> None:
        wait_for(lambda: len(list(Path().glob("*.parts/*.part"))) >= self.successes)
        raise ConnectionError("the cluster is gone")


def test_a_sweep_that_has_failed_continues_with_its_missing_shards() -> None:
    with FailingExecutor(successes=3) as executor, pytest.raises(ConnectionError):
        hbsim.sweep("small.toml", VALUES, executor=executor, shards=8, out="out")
    with FailingExecutor(successes=8) as executor:
        other = hbsim.sweep("small.toml", VALUES, executor=executor, shards=8, seed=2, out="out", all_columns=True)
        assert executor.tasks == 8 and set(other.seed) == {2}, "another sweep does not use these shards"
    with FailingExecutor(successes=5) as executor:
        continued = hbsim.sweep("small.toml", VALUES, executor=executor, shards=8, out="out", replace=True)
    assert continued.equals(hbsim.sweep("small.toml", VALUES))


def test_a_shard_is_repeated_if_only_the_program_is_killed() -> None:
    def kill_a_shard() -> list[str]:
        simulation = wait_for(lambda: simulation_of(None, "shard"))
        arguments = simulation.cmdline()
        simulation.kill()
        return arguments

    changes = {"duration": "12h"}
    with ThreadPoolExecutor(1) as executor, ThreadPoolExecutor() as background:
        arguments = background.submit(kill_a_shard)
        results = hbsim.sweep("small.toml", VALUES, changes, executor=executor, shards=2, threads=2)
    assert {"1/2", "--threads=2"} <= set(arguments.result())
    assert results.equals(hbsim.sweep("small.toml", VALUES, changes))


@pytest.mark.parametrize(
    ("key", "out", "words"),
    [
        ("topology.intervall", "out", "did you mean `interval`"),
        ("topology.interval", "earlier", "another experiment"),
        ("topology.interval", "notes", "todo.txt"),
        ("topology.interval", ".", "it has no name"),
    ],
)
def test_errors_are_found_before_any_task_is_sent(key: str, out: str, words: str) -> None:
    hbsim.run("small.toml", out="earlier")
    Path("notes").mkdir()
    Path("notes/todo.txt").touch()
    with FailingExecutor(successes=0) as executor, pytest.raises(hbsim.Error, match=words):
        hbsim.sweep("small.toml", {key: ["1s"]}, executor=executor, out=out)
    assert executor.tasks == 0


def test_a_dask_client_is_not_an_executor(dask: Client) -> None:
    with pytest.raises(TypeError, match=r"client\.get_executor\(\)"):
        hbsim.sweep("small.toml", VALUES, executor=dask)  # type: ignore[arg-type]
