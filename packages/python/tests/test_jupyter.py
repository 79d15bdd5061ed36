"""What a real Jupyter kernel shows, and what its buttons do."""

import re
import signal
from collections.abc import Iterator
from typing import Any

import psutil
import pytest
from jupyter_client.manager import start_new_kernel
from support import ENDLESS, has_ended, simulation_of, wait_for


class Kernel:
    def __init__(self) -> None:
        self.manager, self.client = start_new_kernel()
        self.pid = int(self.result("import os, hbsim; os.getpid()")["data"]["text/plain"])

    def next(self, *kinds: str) -> dict[str, Any]:
        """The next output of one of these kinds."""
        while (message := self.client.get_iopub_msg(timeout=120))["msg_type"] not in kinds:
            pass
        return dict(message["content"])

    def result(self, code: str) -> dict[str, Any]:
        self.client.execute(code, stop_on_error=False)
        return self.next("execute_result", "error")

    def start_endless_simulation(self) -> psutil.Process:
        self.client.execute(ENDLESS, stop_on_error=False)
        assert re.search(r"\d+ % .* left", self.next("stream")["text"]), "a progress bar appears"
        return wait_for(lambda: simulation_of(self.pid, "run"))


@pytest.fixture
def kernel() -> Iterator[Kernel]:
    kernel = Kernel()
    yield kernel
    kernel.client.stop_channels()
    kernel.manager.shutdown_kernel(now=True)


def test_results_are_shown_as_their_answer_and_chart(kernel: Kernel) -> None:
    shown = kernel.result('hbsim.run("first", nodes=50)')["data"]
    assert all(part in shown["text/html"] for part in ["A crash is detected after", "image/svg+xml"])
    assert "<pre>" not in shown["text/html"]
    chart = kernel.result('hbsim.run("first", nodes=50).chart')["data"]["text/html"]
    assert chart.startswith("<img ") and shown["text/html"].endswith(chart)
    assert kernel.result('hbsim.run("first", nodes=50).report')["data"]["text/html"].startswith("<iframe")
    assert "<table" in kernel.result('hbsim.run("first", nodes=50).head()')["data"]["text/html"]


def test_an_error_is_shown_without_a_traceback(kernel: Kernel) -> None:
    [message] = kernel.result('hbsim.run("first", {"detector.mises": 2})')["traceback"]
    assert message.startswith("hbsim.Error: `mises` is not a key")


def test_interrupting_a_cell_stops_the_simulation(kernel: Kernel) -> None:
    simulation = kernel.start_endless_simulation()
    # Jupyter would also send the signal to hbsim itself, but not on all systems.
    psutil.Process(kernel.pid).send_signal(signal.SIGINT)
    assert kernel.next("error")["ename"] == "KeyboardInterrupt"
    assert has_ended(simulation)
    assert kernel.result('len(hbsim.run("small.toml"))')["data"]["text/plain"] == "1"


def test_the_simulation_stops_if_python_is_killed(kernel: Kernel) -> None:
    simulation = kernel.start_endless_simulation()
    psutil.Process(kernel.pid).kill()
    wait_for(lambda: has_ended(simulation))
