"""A protocol in Python can do all that one in Rust can."""

import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

import hbsim
from hbsim._program import program

PROJECT = Path(__file__).parents[3]
EXAMPLES = PROJECT / "examples"

# Node 0 sends heartbeats, and all others watch it. A test adds further methods or replaces these.
STAR = """
from hbsim_protocol import *

class Star(Node):
    interval = Seconds(1)
    copies = 1

    def detection(self, nodes):
        return ByPeers(1)

    def start(self, host):
        host.watch(0)
        host.set_timer(self.interval)

    def on_timer(self, host, timer):
        for node in range(1, host.nodes) if host.me == 0 else []:
            host.send(node, "alive")
        host.set_timer(self.interval)

    def on_packet(self, host, sender, packet):
        host.heartbeat(sender)

class Mine(Star):
{}

run(Mine, "mine")
"""


@pytest.fixture(autouse=True)
def scenario(folder: Path) -> None:
    file = folder / "small.toml"
    file.write_text(file.read_text().replace("centralized", "mine"))


def protocol(methods: str) -> str:
    """The command for a program that imports the binding from the installed package."""
    Path("mine.py").write_text(STAR.format(textwrap.indent(textwrap.dedent(methods), "    ")))
    return f"{sys.executable} mine.py"


def stderr_of(command: str, methods: str, *changes: str) -> str:
    arguments = [command, "small.toml", "--protocol", protocol(methods), "--nodes=3", "--replications=1"]
    arguments += [f"--set={change}" for change in changes]
    return subprocess.run([program(), *arguments], capture_output=True, encoding="utf-8", check=False).stderr


@pytest.mark.parametrize(
    ("methods", "fault", "printed"),
    [
        (
            """
            def start(self, host):
                print(f"n{host.me} finds {host.stored} at {host.now}")
                host.store({"term": 7})
            """,
            "kind='crash',nodes='n1',at='10s',for='5s'",
            "n2 finds None at 0.0\nn1 finds {'term': 7} at 15.0\n",
        ),
        (
            """
            def on_opinion(self, host, subject, opinion):
                print(f"n{host.me}: n{subject} is {opinion}")
                host.unwatch(subject)
            """,
            "kind='crash',nodes='n0',at='10s'",
            "n2: n0 is dead",
        ),
        ("def on_leave(self, host): print(host.me, 'leaves')", "kind='leave',nodes='n1',at='10s'", "1 leaves"),
        (
            """
            def start(self, host):
                table = ["é"]
                host.send(1, table)
                table.append("later")
            def on_packet(self, host, sender, packet):
                print(packet)
            """,
            "kind='crash',nodes='n0',at='10s'",
            "['é']\n",
        ),
        (
            """
            def start(self, host): host.set_timer(1, "longer than a pipe" * 100_000)
            def on_timer(self, host, timer): print(len(timer))
            """,
            "kind='crash',nodes='n0',at='10s'",
            "1800000\n",
        ),
    ],
)
def test_a_node_gets_its_events_and_can_print(methods: str, fault: str, printed: str) -> None:
    assert printed in stderr_of("run", methods, f"faults=[{{{fault}}}]", "network.loss=0")


@pytest.mark.parametrize(
    ("command", "methods", "change", "error"),
    [
        ("run", "def on_timer(self, host, timer): 1 / 0", "seed=7", "at 1s, in run 0 with seed 7"),
        ("run", "def on_timer(self, host, timer): 1 / 0", "seed=7", "\n    ZeroDivisionError"),
        ("run", "def on_timer(self, host, timer): host.send(0, b'')", "seed=7", "is not JSON serializable"),
        ("run", "def detection(self, nodes): return 1", "seed=7", "must return ByPeers"),
        ("run", "def detection(self, nodes): raise ValueError('too few')", "seed=7", "with these settings: too few"),
        ("run", "pass", "copies=1.5", "copies must be a whole number"),
        ("run", "pass", "topology.copis=2", "did you mean `copies`?"),
        ("check", "def start(self, host): host.set_timer(random.random())", "seed=7", "is not deterministic"),
    ],
)
def test_mistakes_are_explained(command: str, methods: str, change: str, error: str) -> None:
    assert error in stderr_of(command, methods, change)


def test_a_dataclass_gets_its_settings() -> None:
    command = protocol("copies: int = 1\ndef start(self, host): assert self.copies == 2")
    file = Path("mine.py")
    file.write_text(file.read_text().replace("class Mine", "import dataclasses\n@dataclasses.dataclass\nclass Mine"))
    hbsim.run("small.toml", {"topology.copies": 2}, protocol=command, replications=1)


@pytest.mark.parametrize(("mode", "printed"), [("slow", "<Mode.SLOW: 'slow'>"), ("odd", "'odd' is not a valid Mode")])
def test_a_setting_stays_a_member_of_its_enum(mode: str, printed: str) -> None:
    methods = """
        import enum
        mode = enum.StrEnum("Mode", "FAST SLOW").FAST
        def start(self, host): print(repr(self.mode))
        """
    assert printed in stderr_of("run", methods, f"topology.mode={mode}")


def test_the_name_of_a_setting_can_contain_capitals() -> None:
    methods = "maxMisses = 3\ndef start(self, host): print(self.maxMisses, 'misses')"
    assert "2 misses" in stderr_of("run", methods, "topology.maxMisses=2")


@pytest.mark.parametrize("printed", [b"progress: starting\n", b"\xe9\n", b"error: harmless\nlater\n"])
def test_whatever_a_protocol_prints_is_passed_on(printed: bytes, capsys: pytest.CaptureFixture[str]) -> None:
    hbsim.run("small.toml", protocol=protocol(f"os.write(2, {printed!r})"), replications=1)
    assert printed.decode(errors="replace") in capsys.readouterr().err


def test_the_random_numbers_of_the_host_are_repeatable() -> None:
    assert "error" not in stderr_of("check", "def start(self, host): host.set_timer(host.random.random())")


def test_nothing_of_one_run_reaches_the_next() -> None:
    methods = """
        def start(self, host):
            starts = globals().setdefault("starts", [])
            starts.append(host.me)
            assert len(starts) <= host.nodes
        """
    hbsim.run("small.toml", protocol=protocol(methods), threads=1, replications=3)


def test_roles_become_the_metrics_of_leaders() -> None:
    methods = """
        elects_leader = True
        def start(self, host):
            host.set_timer(10 * host.me)
        def on_timer(self, host, timer):
            host.set_role("candidate")
            host.set_role("leader")
        """
    results = hbsim.run(
        "small.toml", {"faults": []}, protocol=protocol(methods), nodes=2, replications=1, all_columns=True
    )

    assert results["two_leaders_s_per_run"][0] == pytest.approx(300 - 10)


def test_a_changed_file_is_another_version() -> None:
    hbsim.run("small.toml", protocol=protocol("pass"), replications=1, out="out")

    with pytest.raises(hbsim.Error, match="version"):
        hbsim.run("small.toml", protocol=protocol("copies = 1"), replications=1, out="out")


def test_a_changed_module_of_the_program_is_another_version() -> None:
    command = protocol("from limits import LIMIT")
    Path("limits.py").write_text("LIMIT = 1")
    hbsim.run("small.toml", protocol=command, replications=1, out="out")
    Path("limits.py").write_text("LIMIT = 20")

    with pytest.raises(hbsim.Error, match="version"):
        hbsim.run("small.toml", protocol=command, replications=1, out="out")


def test_adaptive_heartbeats_trade_detection_time_for_false_positives_only_in_congestion() -> None:
    scenario, command = EXAMPLES / "python/adaptive.toml", f"{sys.executable} {EXAMPLES / 'python/adaptive.py'}"
    results = hbsim.sweep(scenario, {"round_trips": [0, 10]}, protocol=command, detections=True, all_columns=True)
    fixed, adaptive = results.iloc[0], results.iloc[1]
    seconds = results.tables["detections"].groupby(["node", "round_trips"])["detection_s"].mean()

    assert adaptive["wrong_opinions_per_run"] < fixed["wrong_opinions_per_run"] / 3
    assert seconds["n0", 10] < 1.5 * seconds["n0", 0]
    assert seconds["n1", 10] > 3 * seconds["n1", 0]


def test_the_guide_shows_the_example() -> None:
    guide = (PROJECT / "docs/guides/own-protocol.md").read_text()

    assert (EXAMPLES / "python/ring.py").read_text() in guide
    assert (EXAMPLES / "ring.toml").read_text().split("\n", maxsplit=1)[1] in guide
