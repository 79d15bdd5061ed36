"""The experiments that compare four presets with raft-rs and memberlist. Times are in seconds.

They were fixed before the measurement, so their numbers must stay. The harness cannot repeat them.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from experiments import Experiment, Run

FIRST, ALL = "first detection (s)", "all know (s)"
LEADERLESS, TWO_LEADERS = "without a leader (s)", "two leaders (s)"
ELECTIONS, ANY_ELECTION = "elections", "share with an election"
MESSAGES = "messages per second"

# memberlist was watched for this long after a partition had healed.
WATCHED_AFTER_SPLIT = 45
# Its fault began this long after the warm-up.
BEFORE_FAULT = 10


@dataclass(frozen=True)
class Election(Experiment):
    """One fault of a cluster that elects a leader."""

    keys_of_fault: str = ""
    network: str = ""
    # Without `pre_vote` and `check_quorum`.
    is_plain: bool = False
    # raft-rs ran in virtual time, so no clock has blurred its samples.
    slack_s: float = 0.005

    def settings(self) -> list[str]:
        earliest, latest = self.warmup * 6 // 5, self.warmup * 8 // 5
        fault = f"{{{self.keys_of_fault},at={{between=['{earliest}s','{latest}s']}}}}" if self.keys_of_fault else ""
        values = [f"cluster.nodes={self.nodes}", f"warmup={self.warmup}s", f"duration={self.end}s"]
        if self.is_plain:
            values += ["topology.pre_vote=false", "topology.check_quorum=false"]
        return [*values, f"faults=[{fault}]", f"network={{{self.network}}}"]

    def measure(self, run: Run) -> dict[str, list[float]]:
        elections = float(run.columns["elections_per_run"])
        return {
            FIRST: run.first_detections,
            LEADERLESS: [float(run.columns["leaderless_s_per_run"])],
            TWO_LEADERS: [float(run.columns["two_leaders_s_per_run"])],
            ELECTIONS: [elections],
            ANY_ELECTION: [float(elections > 0)],
            MESSAGES: [run.messages / self.seconds],
        }


@dataclass(frozen=True)
class Membership(Experiment):
    """The first node crashes, or the first tenth of the nodes is cut off for `split` seconds."""

    split: int = 0

    @property
    def minority(self) -> int:
        return self.nodes // 10

    def settings(self) -> list[str]:
        fault = "kind='crash',nodes='n0'"
        if self.split:
            fault = f"kind='partition',isolate='n0..n{self.minority - 1}',for='{self.split}s'"
        values = [f"cluster.nodes={self.nodes}", f"warmup={self.warmup}s", f"duration={self.end}s"]
        # Reconnecting is a feature of Serf, not of memberlist.
        return [*values, "topology.reconnect_interval=0s", f"faults=[{{{fault},at='{self.warmup + BEFORE_FAULT}s'}}]"]

    def with_split(self, seconds: int) -> Membership:
        watched = BEFORE_FAULT + seconds + WATCHED_AFTER_SPLIT
        return replace(self, fault=f"split {seconds}", split=seconds, seconds=watched)

    def measure(self, run: Run) -> dict[str, list[float]]:
        if not self.split:
            return {FIRST: run.first_detections, ALL: run.last_detections}

        began = self.warmup + BEFORE_FAULT
        of_majority = [one for one in run.wrong_opinions if one.observer >= self.minority]
        about_minority = [one for one in of_majority if one.subject < self.minority]
        about_own_side = [one for one in of_majority if one.subject >= self.minority]
        return {
            FIRST: [min((one.start - began for one in about_minority), default=self.split)],
            "nodes of the minority declared dead": [len({one.subject for one in about_minority})],
            "share in which it is declared dead": [float(bool(about_minority))],
            "nodes of the majority that it declares dead": [len({one.subject for one in about_own_side})],
            "wrong opinions": [run.wrong_opinion_count],
            "all trusted again (s)": [max([0, *(one.end - began - self.split for one in run.wrong_opinions)])],
        }


def elections() -> Iterator[Election]:
    crash = "kind='crash',nodes='leader'"
    pause = "kind='pause',nodes='leader',for='{}s'".format
    outage = "kind='partition',isolate='leader',for='{}s'".format
    loss = "kind='degrade',nodes='all',loss={},for='8s'".format
    far = "latency={kind='uniform',min='30ms',max='70ms'}"

    etcd = Election("etcd-raft", nodes=5, runs=400, warmup=5, seconds=17)
    for nodes, fault, keys, network in [
        (5, "quiet", "", ""),
        (3, "crash", crash, ""),
        (5, "crash", crash, ""),
        (25, "crash", crash, ""),
        (5, "far crash", crash, far),
        (5, "plain far crash", crash, far),
        (5, "loss 10 % crash", crash, "loss=0.1"),
        (5, "pause 1 s", pause(1), ""),
        (3, "pause 1.3 s", pause(1.3), ""),
        (5, "outage 1.1 s", outage(1.1), ""),
        (5, "tcp outage 0.9 s", outage(0.9), "transport='tcp'"),
        (5, "outage 5 s", outage(5), ""),
        (5, "plain outage 5 s", outage(5), ""),
        (5, "deaf leader 5 s", outage(5) + ",direction='in'", ""),
        (5, "loss 70 % for 8 s", loss(0.7), ""),
        (3, "loss 50 % for 8 s", loss(0.5), ""),
        (5, "plain loss 70 % for 8 s", loss(0.7), ""),
        (3, "all pause 3 s", "kind='pause',nodes='all',for='3s'", ""),
        (3, "all restart", "kind='crash',nodes='all',for='1s'", ""),
        (3, "leader restarts after 0.2 s", crash + ",for='200ms'", ""),
    ]:
        yield replace(etcd, nodes=nodes, fault=fault, keys_of_fault=keys, network=network, is_plain="plain" in fault)

    tikv = Election("tikv-region", nodes=3, runs=400, warmup=50, seconds=170)
    for fault, keys in [
        ("crash", crash),
        ("pause 10 s", pause(10)),
        ("outage 9 s", outage(9)),
        ("outage 50 s", outage(50)),
    ]:
        yield replace(tikv, fault=fault, keys_of_fault=keys)


def memberships() -> Iterator[Membership]:
    lan = Membership("memberlist-lan", nodes=160, runs=100, warmup=60, fault="crash", seconds=50)
    yield lan
    for seconds in (20, 10):
        yield replace(lan, runs=40).with_split(seconds)

    wan = Membership("memberlist-wan", nodes=10, runs=400, warmup=60, fault="crash", seconds=210)
    yield wan
    yield wan.with_split(38)
