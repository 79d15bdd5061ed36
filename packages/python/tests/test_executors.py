"""A sweep on an executor gives the same files as on one machine."""

import os
import shutil
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import Executor, Future, ProcessPoolExecutor, ThreadPoolExecutor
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
    changes = {"network.latency": {"kind": "empirical", "values": ["5ms", "50ms"]}}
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


def test_dask_repeats_a_shard_whose_program_is_killed(dask: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    def kill_the_first_two_programs() -> None:
        """Runs on each worker. A program is killed while it waits for its input, so it cannot finish first."""
        start = subprocess.Popen

        def start_and_kill(arguments: list[str], **options: Any) -> subprocess.Popen[str]:
            kills = len(list(folder.glob("killed-*")))
            if arguments[1:3] != ["shard", "1/2"] or kills == 2:
                return start(arguments, **options)
            (folder / f"killed-{kills}").touch()
            options["stdin"] = subprocess.PIPE
            process = start(arguments, **options)
            process.kill()
            return process

        pytest.MonkeyPatch().setattr(subprocess, "Popen", start_and_kill)

    def submit_and_remember(*arguments: Any) -> object:
        """Dask remembers an error while its future exists, which would otherwise depend on the garbage collector."""
        futures.append(Client.submit(dask, *arguments))
        return futures[-1]

    folder = Path.cwd()
    futures: list[object] = []
    monkeypatch.setattr(dask, "submit", submit_and_remember)
    dask.run(kill_the_first_two_programs)
    workers = dask.run(os.getpid)

    results = hbsim.sweep("small.toml", VALUES, executor=dask.get_executor(), shards=2)
    assert results.equals(hbsim.sweep("small.toml", VALUES))
    assert len(futures) == 4 and dask.run(os.getpid) == workers


class ImmediateExecutor(Executor):
    """Completes each task when it is sent. Each task after the first `successes` ends with `error`."""

    def __init__(self, successes: int = 0, error: BaseException | None = None) -> None:
        self.successes, self.error, self.tasks = successes, error, 0

    def submit(self, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Future[Any]:
        self.tasks += 1
        task: Future[Any] = Future()
        if self.error is None or self.tasks <= self.successes:
            task.set_result(function(*arguments, **options))
        elif isinstance(self.error, KeyboardInterrupt):
            raise self.error
        else:
            task.set_exception(self.error)
        return task


def sweep_on(executor: Executor | None, **options: Any) -> hbsim.Results:
    options.setdefault("out", "out")
    return hbsim.sweep("small.toml", VALUES, executor=executor, shards=8, **options)


def fail_after_three_shards(error: type[BaseException] = KeyboardInterrupt) -> Path:
    """Returns the folder of the finished shards."""
    with pytest.raises(error):
        sweep_on(ImmediateExecutor(3, error()))
    [parts] = Path().glob("out.*.parts")
    return parts


def tasks_to_finish(**options: Any) -> int:
    executor = ImmediateExecutor()
    assert sweep_on(executor, **options).equals(sweep_on(None, out=None, **options))
    return executor.tasks


@pytest.mark.parametrize("error", [KeyboardInterrupt, ConnectionError, hbsim.Error])
def test_no_finished_shard_is_lost(error: type[BaseException]) -> None:
    fail_after_three_shards(error)
    assert tasks_to_finish() == 5
    assert sorted(os.listdir()) == ["out", "small.toml"]


@pytest.mark.parametrize(
    ("options", "tasks"),
    [({}, 0), ({"all_columns": True}, 0), ({"replace": True}, 0), ({"replace": True, "seed": 2}, 8)],
)
def test_finished_results_are_not_simulated_again(options: dict[str, object], tasks: int) -> None:
    sweep_on(None)
    assert tasks_to_finish(**options) == tasks
    assert "\nevents = 0\n" in Path("out/manifest.toml").read_text()


def test_a_call_survives_another_one_that_finishes_the_same_sweep_first() -> None:
    class OvertakenExecutor(ImmediateExecutor):
        def submit(self, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Future[Any]:
            if self.tasks == 2:
                sweep_on(ImmediateExecutor())
            return super().submit(function, *arguments, **options)

    fail_after_three_shards()
    assert sweep_on(OvertakenExecutor()).equals(hbsim.sweep("small.toml", VALUES))
    assert sorted(os.listdir()) == ["out", "small.toml"]


def test_only_the_user_can_read_finished_shards() -> None:
    parts = fail_after_three_shards()
    assert [file.stat().st_mode & 0o777 for file in (parts, *parts.iterdir())] == [0o700, 0o600, 0o600, 0o600]


def test_a_link_in_place_of_the_folder_of_shards_is_refused() -> None:
    parts = fail_after_three_shards()
    parts.symlink_to(parts.rename("elsewhere"))
    before = files_in("elsewhere")
    executor = ImmediateExecutor()
    with pytest.raises(hbsim.Error, match="is a link"):
        sweep_on(executor)
    assert executor.tasks == 0 and files_in("elsewhere") == before


def test_only_intact_parts_are_used_and_other_files_stay() -> None:
    parts = fail_after_three_shards()
    damaged, linked, dangling = parts.iterdir()
    damaged.write_bytes(damaged.read_bytes()[:-1])
    linked.symlink_to(linked.rename("elsewhere").absolute())
    dangling.unlink()
    dangling.symlink_to("../created")
    for name in ["notes.txt", "4.mine.part"]:
        (parts / name).write_text("mine")

    assert tasks_to_finish() == 8
    assert files_in(str(parts)) == {"notes.txt": b"mine", "4.mine.part": b"mine"}
    assert Path("elsewhere").exists() and not Path("created").exists()


def test_options_warnings_and_goals_are_the_same_with_an_executor() -> None:
    changes = {"timeout": "900ms", "startup": "1s", "expect": [{"metric": "false_positives", "below": 1}]}
    options: hbsim.Options = {"all_columns": True, "detections": True, "nodes": 5, "seed": 3, "replications": 2}
    outcomes = []
    for out, executor in [("alone", None), ("shared", ImmediateExecutor())]:
        options["out"] = out
        with pytest.warns(UserWarning) as warnings:
            results = hbsim.sweep("small.toml", {"loss": [0, 0.1]}, changes, executor=executor, shards=2, **options)
        assert set(results.goals) == {"missed"}
        outcomes.append((results.text, files_in(out), [(str(one.message), one.filename) for one in warnings]))
    assert outcomes[0] == outcomes[1]
