"""Checks the recommendations of `hbsim tune` for logs whose true losses, outages and pauses are known.

    .ci/all replay

It shares no code with hbsim and never reads the logs: it sends heartbeats through the true events in many phases.
A recommendation must meet both goals, and its upper limit must not be far below the true rate. It must not shorten
the interval more than the goals require.
"""

import json
import math
import os
import random
import subprocess
from dataclasses import dataclass

import pytest

NODES, MONTH = 60, 30 * 86400
PING_INTERVAL, LATENCY = 1.014, 0.0004
PHASES = 100
# The intervals that hbsim tries for the scenario, and the share of the detection goal that it leaves unused.
INTERVALS, MARGIN = (5, 2.5, 1, 0.5, 0.25, 0.1), 0.2
# hbsim shows no lower rate per month.
NEGLIGIBLE = 0.001


@dataclass
class Case:
    """Events are (kind, start, length, size). The size is a probability for `loss`, and seconds for `latency`."""

    name: str
    detect: float
    loss: float = 0.0005
    events: tuple = ()
    seconds: int = 43200

    def arrival(self, sent):
        """When a message arrives, and with which probability."""
        latency, arrives = LATENCY, 1 - self.loss
        for kind, start, length, size in self.events:
            if start <= sent < start + length:
                latency += size if kind == "latency" else 0
                arrives *= {"outage": 0, "loss": 1 - size}.get(kind, 1)
        return sent + latency, arrives

    def heartbeat(self, due, interval):
        """After a pause, the process sends one of the heartbeats that it missed."""
        for kind, start, length, _ in self.events:
            if kind == "pause" and start <= due < start + length:
                return self.arrival(start + length) if due - interval < start else (start + length, 0)
        return self.arrival(due)


CASES = [
    Case("hardly any loss", 10, loss=0.000005),
    Case("0.1 % of the pings lost", 10),
    Case("2 % of the pings lost", 10, loss=0.01),
    Case("20 % of the pings lost", 30, loss=0.1),
    Case("a log of half an hour", 10, seconds=1800),
    Case("one outage", 20, events=[("outage", 9000, 9, 0)]),
    Case("three outages", 15, events=[("outage", start, 9, 0) for start in (5000, 21000, 38000)]),
    Case("an outage that is too long", 10, events=[("outage", 9000, 14, 0)]),
    Case("a flapping link", 20, events=[("outage", 9000 + 5 * number, 4, 0) for number in range(3)]),
    Case("five lossy minutes", 15, events=[("loss", 9000, 300, 0.1)]),
    Case("slow replies", 8, events=[("latency", 9000, 20, 2.85)]),
    Case("hourly pauses", 10, events=[("pause", 1000 + 3600 * hour, 2 + hour / 6, 0) for hour in range(12)]),
    Case("one long pause", 20, events=[("pause", 30000, 12, 0)]),
    Case("a pause that is too long", 10, events=[("pause", 30000, 12, 0)]),
    Case("an outage and a pause", 15, events=[("outage", 9000, 6, 0), ("pause", 30000, 8, 0)]),
]


def ping_log(case, chance):
    lines, count = ["PING node (10.0.0.2) 56(84) bytes of data."], int(case.seconds / PING_INTERVAL)
    for number in range(1, count + 1):
        sent = number * PING_INTERVAL
        arrived, arrives = case.arrival(sent)
        if chance.random() < arrives**2:
            round_trip = arrived - sent + LATENCY * chance.lognormvariate(0, 0.3)
            lines.append(f"64 bytes from 10.0.0.2: icmp_seq={number} ttl=64 time={1000 * round_trip:.3f} ms")
    received, total = len(lines) - 1, 1000 * (count - 1) * PING_INTERVAL
    lines.append(
        f"{count} packets transmitted, {received} received, {1 - received / count:.1%} packet loss, time {total:.0f}ms"
    )
    return "\n".join(lines) + "\n"


def gc_log(case, chance):
    young = [(start + 15, chance.uniform(0.005, 0.03)) for start in range(0, case.seconds, 40)]
    pauses = sorted(young + [(start, length) for kind, start, length, _ in case.events if kind == "pause"])
    return "".join(
        f"[{start + length:.3f}s][info][gc] GC({number}) Pause {'Full' if length > 1 else 'Young'} "
        f"(Allocation Failure) 900M->300M(1024M) {1000 * length:.3f}ms\n"
        for number, (start, length) in enumerate(pauses)
    )


def false_positives(case, interval, timeout):
    """Per month in the cluster: how often a heartbeat arrives, but no other one within the timeout."""
    # With jitter, a heartbeat that is due at the deadline may be late.
    timeout -= 0.002
    in_log = case.seconds / interval * (1 - case.loss) * case.loss ** int(timeout / interval)
    ahead = int(2 * timeout / interval)
    for phase in range(PHASES):
        numbers = set()
        for _, start, length, _ in case.events:
            numbers.update(range(int(start / interval) - ahead, int((start + length) / interval) + 1))
        needed = {number + later for number in numbers for later in range(ahead + 1)}
        heartbeats = {number: case.heartbeat((number + phase / PHASES) * interval, interval) for number in needed}
        for number in numbers:
            arrived, arrives = heartbeats[number]
            following = (heartbeats[number + later] for later in range(1, ahead + 1))
            in_log += (
                arrives * math.prod(1 - chance for time, chance in following if time <= arrived + timeout) / PHASES
            )
    return in_log * NODES * MONTH / case.seconds


def meets_goals(case, interval, timeout):
    p99 = timeout + LATENCY - 0.01 * interval
    return p99 < case.detect and false_positives(case, interval, timeout) < 1


def is_clearly_enough(case, interval):
    """A log shows its events only roughly, so hbsim may reject an interval that just meets the goals."""
    timeout = (1 - MARGIN) * case.detect
    return timeout >= 3 * interval and false_positives(case, interval, timeout) < 0.1


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_recommendation(case, tmp_path):
    chance, stem = random.Random(case.name), case.name.replace(" ", "-")
    ping, gc = tmp_path / f"{stem}.ping", tmp_path / f"{stem}.gc"
    ping.write_text(ping_log(case, chance))
    gc.write_text(gc_log(case, chance))
    goals = ["--detect", f"< {case.detect}s", "--false-positives", "< 1/month"]
    logs = ["--in", "quiet", "--ping", ping, "--gc", gc]
    command = [os.environ["HBSIM"], "tune", "first", "--nodes", str(NODES), *logs, *goals, "--format", "json"]
    result = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    recommendation = json.loads(result.stdout)["recommendation"]

    if recommendation is None:
        assert result.returncode == 1
        is_possible = any(meets_goals(case, interval, case.detect) for interval in INTERVALS)
        assert not is_possible, "too cautious: no setting"
        return

    interval, timeout = (float(recommendation[key].rstrip("s")) for key in ("interval", "timeout"))
    truth, upper_limit = false_positives(case, interval, timeout), recommendation["false_positives"]["high"]
    assert result.returncode == 0
    assert meets_goals(case, interval, timeout)
    assert upper_limit >= truth / 2 or truth < NEGLIGIBLE
    enough = [longer for longer in INTERVALS if longer > interval and is_clearly_enough(case, longer)]
    assert not enough, f"too cautious: an interval of {interval} s"
