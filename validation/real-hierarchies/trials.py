"""The trials, and how their events become numbers. The same code judges the real logs and hbsim's traces."""

import re
from dataclasses import dataclass
from statistics import mean

# A fault of a coordinator is tried in a group of so many members. A fault of a member hits the first.
GROUP_SIZE = 4
COORDINATOR = "c"

# The number of a member in its group, or COORDINATOR.
Subject = int | str


@dataclass(frozen=True)
class Fault:
    # "member", "coordinator" or "uplink"
    target: str
    # "stop" (for good), "kill", "pause", "outage" or "loss"
    kind: str
    # Without a length, it lasts until the trial ends.
    length_s: int | None = None
    start_s: int = 0


@dataclass(frozen=True)
class Trial:
    name: str
    faults: list[Fault]
    watched_s: int
    measures: list[str]


@dataclass(frozen=True)
class Event:
    """The coordinator ("C") or the top ("T") changes its mind, so many seconds after the start of a trial."""

    time_s: float
    observer: str
    subject: Subject
    is_down: bool

    def __str__(self) -> str:
        return f"{self.time_s:.2f}{self.observer}{self.subject}{'-' if self.is_down else '+'}"


def parse_events(text: str) -> list[Event]:
    return [
        Event(float(time), observer, subject if subject == COORDINATOR else int(subject), sign == "-")
        for time, observer, subject, sign in re.findall(r"([\d.]+)([TC])(\w)([-+])", text)
    ]


PACKET_LOSS = 0.4
DIES_MEANWHILE = Fault("member", "stop", start_s=5)
DETECTION = ["coordinator knows", "top knows", "top knows p99"]

TRIALS = {
    "mosquitto": [
        Trial("member dies", [Fault("member", "stop")], 30, DETECTION),
        Trial("member pause 12s", [Fault("member", "pause", 12)], 30, ["evicted"]),
        Trial("member pause 16s", [Fault("member", "pause", 16)], 30, ["evicted"]),
        Trial("member outage 8s", [Fault("member", "outage", 8)], 35, ["evicted"]),
        Trial("member outage 12s", [Fault("member", "outage", 12)], 35, ["evicted"]),
        Trial("uplink cut 8s", [Fault("uplink", "outage", 8)], 35, ["region given up"]),
        Trial("uplink cut 12s", [Fault("uplink", "outage", 12)], 35, ["region given up"]),
        Trial("uplink loss 40% 60s", [Fault("uplink", "loss", 60)], 80, ["region given up"]),
        Trial(
            "uplink cut 40s + member dies",
            [Fault("uplink", "outage", 40), DIES_MEANWHILE],
            85,
            ["region given up after", "region back after", "live members down", "death known", "top knows"],
        ),
        Trial("coordinator pause 8s", [Fault("coordinator", "pause", 8)], 30, ["live members down"]),
        Trial(
            "coordinator pause 12s", [Fault("coordinator", "pause", 12)], 35, ["live members down", "region given up"]
        ),
        Trial(
            "coordinator pause 25s + member dies",
            [Fault("coordinator", "pause", 25), DIES_MEANWHILE],
            60,
            ["live members down", "death known", "top knows"],
        ),
        Trial("coordinator outage 12s", [Fault("coordinator", "outage", 12)], 45, ["live members down"]),
        Trial(
            "coordinator killed 15s + member dies",
            [Fault("coordinator", "kill", 15), DIES_MEANWHILE],
            75,
            ["region given up after", "live members down", "death known"],
        ),
    ],
    "ganglia": [
        Trial("member dies", [Fault("member", "stop")], 98, DETECTION),
        Trial("member pause 55s", [Fault("member", "pause", 55)], 85, ["evicted"]),
        Trial("member pause 70s", [Fault("member", "pause", 70)], 90, ["evicted by coordinator", "evicted"]),
        Trial("member outage 45s", [Fault("member", "outage", 45)], 85, ["evicted"]),
        Trial("member outage 55s", [Fault("member", "outage", 55)], 95, ["evicted"]),
        Trial("uplink cut 50s", [Fault("uplink", "outage", 50)], 85, ["live members down"]),
        Trial(
            "uplink cut 100s + member dies",
            [Fault("uplink", "outage", 100), DIES_MEANWHILE],
            175,
            ["live members down", "live members down after", "live members back after", "top knows"],
        ),
        Trial("coordinator pause 50s", [Fault("coordinator", "pause", 50)], 85, ["live members down"]),
        Trial("coordinator pause 62s", [Fault("coordinator", "pause", 62)], 90, ["live members down"]),
        Trial("coordinator outage 45s", [Fault("coordinator", "outage", 45)], 90, ["live members down"]),
        Trial(
            "coordinator killed 45s + member dies",
            [Fault("coordinator", "kill", 45), DIES_MEANWHILE],
            135,
            ["live members down", "death known", "top knows"],
        ),
    ],
}

# These are measured in groups without faults.
MESSAGES_BELOW = "messages per s below a coordinator of 40"
MESSAGES_ON_UPLINK = "messages per s on its uplink"
GROWTH_OF_UPLINK = "uplink bytes of 40 members / of 10"


def is_time(measure: str) -> bool:
    """The other measures of a trial are shares."""
    return measure.endswith(("knows", "after", "p99"))


def value_of(measure: str, trial: Trial, events: list[Event]) -> float | None:
    """The result of one trial. A time is None if its event did not happen."""
    events = sorted((one for one in events if 0 <= one.time_s <= trial.watched_s), key=lambda one: one.time_s)
    death_s = next((fault.start_s for fault in trial.faults if fault.kind == "stop"), None)
    end_of_fault_s = trial.faults[0].length_s
    live_members = range(0 if death_s is None else 1, GROUP_SIZE)

    def changes(observer: str, subject: Subject) -> list[Event]:
        found: list[Event] = []
        for event in events:
            was_down = bool(found) and found[-1].is_down
            if (event.observer, event.subject) == (observer, subject) and event.is_down != was_down:
                found.append(event)
        return found

    def first_down(observer: str, subject: Subject) -> float | None:
        return next((event.time_s for event in changes(observer, subject)), None)

    def settled(observer: str, subject: Subject, *, is_down: bool, since_s: int | None) -> float | None:
        found = changes(observer, subject)
        return found[-1].time_s - (since_s or 0) if found and found[-1].is_down == is_down else None

    def mean_of_known(values: list[float | None]) -> float | None:
        known = [value for value in values if value is not None]
        return mean(known) if known else None

    match measure:
        case "coordinator knows":
            return settled("C", 0, is_down=True, since_s=death_s)
        case "top knows" | "top knows p99":
            return settled("T", 0, is_down=True, since_s=death_s)
        case "death known":
            return float(settled("T", 0, is_down=True, since_s=death_s) is not None)
        case "evicted":
            return float(first_down("T", 0) is not None)
        case "evicted by coordinator":
            return float(first_down("C", 0) is not None)
        case "region given up":
            return float(first_down("T", COORDINATOR) is not None)
        case "region given up after":
            return first_down("T", COORDINATOR)
        case "region back after":
            return settled("T", COORDINATOR, is_down=False, since_s=end_of_fault_s)
        case "live members down":
            return mean(float(first_down("T", member) is not None) for member in live_members)
        case "live members down after":
            return mean_of_known([first_down("T", member) for member in live_members])
        case "live members back after":
            return mean_of_known(
                [settled("T", member, is_down=False, since_s=end_of_fault_s) for member in live_members]
            )
    raise ValueError(f"there is no measure {measure}")
