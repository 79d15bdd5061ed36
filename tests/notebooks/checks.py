"""Checks the numbers in the texts of the notebooks.

Each function has the name of a notebook. It gets the variables of that notebook after its last cell.
"""

import math
from statistics import NormalDist
from types import SimpleNamespace


def expect(
    value: float, *, about: float = math.nan, within: float | None = None, between: tuple[float, float] | None = None
) -> None:
    """Fails if a value differs from what the text says. NaN never matches."""
    if between is None:
        within = abs(about) * 0.005 if within is None else within
        text, matches = f"{about:g} ± {within:g}", abs(value - about) <= within * (1 + 1e-9)
    else:
        text, matches = f"{between[0]:g} to {between[1]:g}", between[0] <= value <= between[1]
    assert matches, f"the text says {text}, but the value is {value:g}"


def interval_and_timeout(lesson: SimpleNamespace) -> None:
    detections = lesson.first.tables["detections"]
    expect(len(detections), about=1000)
    expect(lesson.mean, about=12.6, within=0.1)
    expect(lesson.mean, about=15 + 0.1 - 2.5, within=0.1)
    expect(detections.detection_s.min(), between=(10.1, 10.2))
    expect(detections.detection_s.max(), between=(15.0, 15.1))
    expect(lesson.first.detection_s_p99.item(), about=15.05, within=0.05)

    expect(lesson.ticks.detection_s_mean.item(), about=15.1, within=0.25)
    # Values near the maximum are rare.
    expect(lesson.ticks.tables["detections"].detection_s.max(), between=(18.5, 20.1))
    expect(lesson.checks.detection_s_mean.item(), about=15.1, within=0.25)

    three = lesson.grid.query("timeout_s == 3").set_index("interval_s")
    expect(three.detection_s_mean[0.25] - three.detection_s_mean[1], between=(0.3, 0.45))
    expect(three.false_positives_per_day[1.5], about=55_000, within=1400)
    expect(three.false_positives_per_day[1], about=2000, within=280)
    expect(three.false_positives_per_day[0.5], about=220, within=10)


def loss_jitter_bursts(lesson: SimpleNamespace) -> None:
    expect(lesson.rate, about=10.3, within=0.9)
    expect(0.95 * 0.05**3 * 86_400, about=10.26)

    expect(lesson.example.count("it is lost"), about=3, within=0)
    assert "3.5 s" in lesson.example

    by_setting = lesson.grid.set_index(["loss", "misses"])
    expect(
        by_setting.theory[0.2, 3],
        about=(0.8 * 0.2**2 + 0.8 * 0.2**3) / 2 * 86_400,
        within=2,
    )
    expect(by_setting.false_positives_per_node_day[0.2, 3], about=1658, within=30)

    at = lesson.ties.set_index("timeout_s").false_positives_per_node_day
    expect(at[2.98], about=778, within=12)
    expect(at[3.0], about=428, within=12)
    expect(at[3.02], about=78, within=4)
    expect((0.9 * 0.1**2 + 0.9 * 0.1**3) / 2 * 86_400, about=428, within=0.5)

    burst = lesson.bursty[lesson.bursty.length == 3].iloc[0]
    expect(100 * 3 / (3 + 90), about=3.2, within=0.05)
    expect(burst.false_positives_per_node_day, about=404, within=8)
    expect(lesson.independent.false_positives_per_node_day.item(), about=2.6, within=0.6)
    expect(burst.wrong_opinion_s_mean / lesson.independent.wrong_opinion_s_mean.item(), between=(4, 7))
    expect(
        burst.false_positives_per_node_day / lesson.independent.false_positives_per_node_day.item(), between=(120, 200)
    )
    expect(lesson.bursty[lesson.bursty.length == 12].false_positives_per_node_day.iloc[0], between=(150, 250))


def phi_or_timeout(lesson: SimpleNamespace) -> None:
    z = -NormalDist().inv_cdf(1e-8)
    expect(z, about=5.612, within=0.001)
    expect(1 + z * 0.1, about=1.6, within=0.05)
    expect(1 + z * 0.5, about=3.8, within=0.05)
    expect(8 * math.log(10), about=18.42, within=0.01)

    by = lesson.detectors.set_index("scenario")
    for detection_s in by.detection_s_mean:
        expect(detection_s, about=2.5, within=0.1)
    expect(by.false_positives_per_day.min(), about=780, within=10)
    expect(by.false_positives_per_day.max(), about=1140, within=10)
    expect(by.false_positives_per_day["timeout"], about=980, within=10)
    assert by.main_cause.str.startswith("pauses").all()

    rate = lesson.losses.set_index("loss").false_positives_per_node_day
    assert rate.notna().all(), "a point is missing from the chart"
    expect(rate[0.02], about=1630, within=40)
    expect(86_400 * 0.98 / rate[0.02], about=52, within=2)
    expect(rate[0.1], about=272, within=20)
    expect(1 / (86_400 * 1e-8 * 365), about=3.2, within=0.1)
    expect(rate[0.02] / (86_400 * 0.98) / 1e-8, between=(1e6, 3e6))


def pauses_and_partitions(lesson: SimpleNamespace) -> None:
    expect(lesson.pauses_per_day, about=287, within=0.5)
    expect(lesson.probability, about=0.141, within=0.001)
    expect(lesson.probability * lesson.pauses_per_day, about=40.5, within=0.2)
    expect(lesson.rate, about=41, within=2.5)

    by = lesson.grid.set_index(["faults_0_for_mean_s", "timeout_s"]).false_positives_per_node_day
    expect(by[1, 3], about=25, within=3)
    expect(by[1, 5], about=2.75, within=0.9)
    expect(by[2, 5], about=32, within=3)
    expect(by[2, 5] / by[1, 5], between=(8, 16))

    assert "118 pauses" in lesson.hbsim.run("measured-pauses").text
    by = lesson.log.set_index("timeout_s").false_positives_per_node_day
    expect(by[1.0], about=82, within=5)
    expect(by[0.6], about=by[1.0], within=5)
    expect(by[1.7], about=0, within=0)
    expect(0.5 + 1.18, about=1.68)

    expect(lesson.monitor.false_positives.iloc[0], about=5629, within=250)
    expect(lesson.monitor.false_positives.iloc[1], about=0, within=0)
    expect(lesson.monitor.false_positives.iloc[2], about=0, within=0)
    expect(lesson.monitor.false_positives.iloc[0] / 20 / 6, about=47, within=2)  # 20 runs with 6 pauses each
    expect(2.5 + 1, about=3.5)

    by = lesson.per_partition.loc
    expect(by[1, "false_downtime_s_per_run"], about=288, within=3)
    expect(by[1, "split_brain_s_per_run"], about=57.6, within=0.5)
    expect(by[3, "false_downtime_s_per_run"], about=115, within=2)
    expect(by[3, "split_brain_s_per_run"], between=(0, 0.5))
    expect(5 * 57.5, about=288, within=1)
    expect(2 * 57.5, about=115, within=0.1)


def choosing_a_timeout(lesson: SimpleNamespace) -> None:
    expect(lesson.per_week(9.9 / 6, 6), about=1.1, within=0.05)
    expect(lesson.per_week(1.4, 7), about=0.064, within=0.001)
    expect(7 * 24 * 3600, about=604_800)
    expect(9.9 / 7, about=1.41, within=0.01)
    for losses, interval in lesson.longest_intervals.items():
        assert round(losses * interval, 2) <= 9.9 < losses * (interval + 0.01)

    counts = lesson.counts.set_index("interval_s")
    counts["at_least"] = counts.false_positives_per_day_low * 7
    expect(counts.false_positives[1.4], about=0, within=0)
    expect(counts.at_most[1.4], about=2.1, within=0.01)
    for interval in (1.9, 2.4):
        expect(counts.formula[interval], between=(counts.at_least[interval], counts.at_most[interval]))
        assert counts.at_least[interval] > 1

    expect(lesson.calculated, between=(lesson.low, lesson.high))


def answers(lesson: SimpleNamespace) -> None:
    def rate(name: str) -> float:
        return getattr(lesson, name).false_positives_per_node_day.item()

    expect(lesson.every_second.detection_s_mean.item(), about=14.6, within=0.05)
    expect(lesson.shorter.detection_s_mean.item(), about=10.0, within=0.1)
    expect(lesson.scan.detection_s_mean.item(), about=40, within=1)
    expect(lesson.scan.detection_s_max.item(), between=(48, 50.1))

    expect(0.9 * 0.1**3 / (0.95 * 0.05**3), about=7.6, within=0.05)
    expect(0.9 * 0.1**3 * 86_400, about=77.8, within=0.1)
    expect(rate("more_loss"), about=77.8, within=4)
    expect(0.9 * 0.1**5 * 86_400, about=0.78, within=0.01)
    expect(rate("longer_timeout"), between=(0.4, 1.2))
    expect(lesson.pareto.timeout_s.item(), about=1.5)
    expect(rate("pareto"), about=48, within=4)
    expect(rate("log_normal"), about=2.2, within=0.7)
    expect(rate("pareto") / rate("log_normal"), about=22, within=8)

    expect(3 / math.log(10), about=1.3, within=0.005)
    expect(10 * math.log(10), about=23.03, within=0.005)
    expect((250 - 200) / 10, about=5)
    expect(-math.log10(NormalDist().cdf(-5)), about=6.54, within=0.005)
    expect(0.98 * 0.02**2 * 86_400, about=34, within=0.2)
    expect(lesson.with_pause, about=31, within=1)

    expect(math.e**3, about=20, within=0.1)
    expect(rate("patient"), about=2, within=0.7)
    expect(rate("no_catch_up"), about=67, within=4)
    expect(lesson.short.wrong_opinions_per_run.item(), about=12, within=0.2)
    expect(lesson.short.wrong_opinion_s_mean.item(), about=0.5, within=0.05)

    expect(lesson.per_week(9.9 / 8, 8) * 52, about=0.19, within=0.01)
    expect(lesson.per_week(1.4, 7) * 52, about=3.3, within=0.1)
    expect(9.9 / 8, about=1.23, within=0.01)
    expect(lesson.per_week(1.4, 7, nodes=2000), about=0.64, within=0.01)
    advised = lesson.fast.interval_s.item()
    expect(advised, about=0.69)
    expect(lesson.per_week(advised, 7), about=0.13, within=0.005)
    expect(lesson.with_tie, about=1.35, within=0.01)
    # The formula without a tie only holds for the advised interval.
    counted = lesson.tie.set_index("interval_s").false_positives_per_day
    expect(7 * counted[advised] / lesson.per_week(advised, 7, loss=0.2), about=1, within=0.1)
    expect(7 * counted[0.7] / lesson.per_week(0.7, 7, loss=0.2), about=3, within=0.4)
    expect(lesson.fast.detection_s_p99.item(), between=(4.8, 5.0))
