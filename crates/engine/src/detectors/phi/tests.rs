//! Deadlines after given heartbeats.

mod false_positives;

use core::f64::consts::LN_10;

use hbsim_base::config::{Document, Table, read_table};
use hbsim_base::error::Diagnostics;

use super::*;

/// The detector with these keys, where heartbeats come every second.
pub(super) fn phi(keys: &str) -> Phi {
    let document = Document::parse("phi.toml", keys).expect("TOML");
    let diagnostics = Diagnostics::default();
    let read = read_table(document.root(), "detector", &diagnostics, |table| {
        Phi::read(table, &HeartbeatTiming::DEFAULT)
    });
    assert_eq!(diagnostics.count(), 0, "{keys}");
    read.expect("it is valid")
}

fn at(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

fn heartbeat(at: Time) -> HeartbeatArrival {
    HeartbeatArrival { sent: at, arrived: at, counts_from: at, exchange_started: at }
}

/// The deadline in seconds after heartbeats that arrived at these milliseconds.
fn deadline(phi: &Phi, heartbeats: &[u64]) -> f64 {
    let mut history = phi.start(Time::ZERO);
    for millis in heartbeats {
        phi.heartbeat_received(&mut history, heartbeat(at(*millis)));
    }
    phi.deadline(&history).seconds()
}

/// One heartbeat per second.
fn regular(count: u64) -> Vec<u64> {
    (1..=count).map(|heartbeat| heartbeat * 1000).collect()
}

/// keys; interval; in milliseconds, the timeout after regular heartbeats and after the first one
const AKKA_TIMEOUTS: [(&str, u64, [f64; 2]); 6] = [
    ("threshold = 8, acceptable_pause = '3s'", 1000, [4522.599, 5306.497]),
    ("threshold = 10, acceptable_pause = '3s'", 1000, [4579.902, 5449.756]),
    ("threshold = 12, acceptable_pause = '3s'", 1000, [4629.212, 5573.031]),
    ("threshold = 8", 1000, [1522.599, 2306.497]),
    ("threshold = 8, acceptable_pause = '10s'", 1000, [11522.6, 12306.5]),
    (
        "threshold = 12, acceptable_pause = '4s', min_deviation = '200ms', first_estimate = '2s'",
        2000,
        [7258.425, 9146.062],
    ),
];

#[test]
fn the_timeouts_of_akka() {
    for (keys, interval, [regular, first]) in AKKA_TIMEOUTS {
        let phi = phi(&format!("distribution = 'logistic'\n{}", keys.replace(", ", "\n")));
        for (heartbeats, known) in [(1, first), (50, regular)] {
            let arrivals: Vec<u64> =
                (1..=heartbeats).map(|heartbeat| heartbeat * interval).collect();
            let found = deadline(&phi, &arrivals) * 1e3 - (heartbeats * interval) as f64;
            // The table has seven digits.
            assert!(
                (found - known).abs() < 0.005,
                "{keys} after {heartbeats}: {found}, not {known}"
            );
        }
    }
}

/// With a window of 2, every expected value can be checked by hand. The threshold log₁₀ 2 makes the
/// normal timeout the mean interval, and the other threshold makes the exponential factor 1.
#[test]
fn only_the_right_intervals_are_learned() {
    const MEAN: &str = "threshold = 0.3010299956639812\nwindow = 2";
    const ONE: &str = "distribution = 'exponential'\nthreshold = 0.4342944819032518\nwindow = 2";
    let table: [(&str, &str, &str, &[u64], f64); 17] = [
        ("before the first heartbeat, the first estimate counts", MEAN, "", &[], 1.0),
        (
            "before the first heartbeat, the first estimate counts",
            ONE,
            "first_estimate = '2s'",
            &[],
            2.0,
        ),
        ("the first heartbeat ends no interval", MEAN, "", &[700], 1.7),
        ("the first heartbeat ends no interval", ONE, "", &[700], 1.7),
        (
            "the first estimate counts as an interval: 1.25 and 1.4",
            MEAN,
            "",
            &[600, 2000],
            2.0 + 1.325,
        ),
        ("the first estimate counts as an interval: 1 and 1.4", ONE, "", &[600, 2000], 2.0 + 1.2),
        ("the first estimate leaves the window", MEAN, "", &[600, 2000, 2800], 2.8 + 1.1),
        ("the first estimate leaves the window", ONE, "", &[600, 2000, 2800], 2.8 + 1.1),
        (
            "acceptable_pause is added",
            MEAN,
            "acceptable_pause = '3s'",
            &[600, 2000, 2800],
            2.8 + 4.1,
        ),
        (
            "acceptable_pause is added, not multiplied",
            ONE,
            "acceptable_pause = '3s'",
            &[600, 2000],
            2.0 + 4.2,
        ),
        ("long intervals are learned", ONE, "", &[1000, 2000, 6000], 6.0 + 2.5),
        (
            "unless they exceed max_interval",
            ONE,
            "max_interval = '3999ms'",
            &[1000, 2000, 6000],
            6.0 + 1.0,
        ),
        (
            "exactly max_interval is learned",
            ONE,
            "max_interval = '4s'",
            &[1000, 2000, 6000],
            6.0 + 2.5,
        ),
        (
            "the next interval starts after the long one",
            ONE,
            "max_interval = '2s'",
            &[1000, 5000, 6400],
            6.4 + 1.2,
        ),
        (
            "outages = skip ignores intervals after the deadline",
            ONE,
            "outages = 'skip'",
            &[1000, 2000, 6000],
            6.0 + 1.0,
        ),
        (
            "exactly at the deadline is in time",
            ONE,
            "outages = 'skip'",
            &[1000, 2000, 3000],
            3.0 + 1.0,
        ),
        ("earlier heartbeats are learned", ONE, "outages = 'skip'", &[1000, 2000, 2600], 2.6 + 0.8),
    ];
    for (what, base, keys, heartbeats, known) in table {
        let found = deadline(&phi(&format!("{base}\n{keys}")), heartbeats);
        assert!((found - known).abs() < 1e-9, "{what}: {base} {keys}: {found}, not {known}");
    }
}

#[test]
fn akka_ignores_outages_and_the_others_learn_them() {
    for (model, skips) in [("normal", false), ("logistic", true), ("exponential", false)] {
        for (setting, skips) in
            [("", skips), ("outages = 'skip'", true), ("outages = 'learn'", false)]
        {
            let phi = phi(&format!("distribution = '{model}'\n{setting}"));
            let mut heartbeats = regular(100);
            heartbeats.push(400_000);
            let mut history = phi.start(Time::ZERO);
            heartbeats
                .iter()
                .for_each(|millis| phi.heartbeat_received(&mut history, heartbeat(at(*millis))));
            assert_eq!(history.intervals.mean() < 1.1e9, skips, "{model} {setting}");
        }
    }
}

#[test]
fn min_deviation_is_the_lower_limit_of_the_deviation() {
    for (keys, off, deviation) in [
        ("", 400, 0.4),
        ("", 100, 0.1),
        ("", 10, 0.1),
        ("min_deviation = '50ms'", 10, 0.05),
        ("min_deviation = '0s'", 10, 0.01),
        ("min_deviation = '0s'", 0, 0.0),
        ("min_deviation = '2s'", 400, 2.0),
    ] {
        let phi = phi(&format!("window = 10\n{keys}"));
        let arrivals: Vec<u64> =
            (1..=50).map(|heartbeat| heartbeat * 1000 + (heartbeat % 2) * off).collect();
        // Intervals are one second plus or minus `off`.
        let known = 50.0 + 1.0 + Model::Normal.factor(8.0) * deviation;
        let found = deadline(&phi, &arrivals);
        assert!((found - known).abs() < 1e-6, "{keys} {off}: {found}, not {known}");
    }
}

#[test]
fn a_deadline_is_rounded_to_a_nanosecond_and_never_overflows() {
    let exponential = phi("distribution = 'exponential'\nwindow = 3");
    // The mean of the intervals 1 s, 1 s and 1.0001 s is 1 000 033 333.3 ns.
    let mut history = exponential.start(Time::ZERO);
    for nanos in [1_000_000_000, 2_000_000_000, 3_000_000_000, 4_000_100_000] {
        exponential.heartbeat_received(&mut history, heartbeat(Time::from_nanos(nanos)));
    }
    let silence_timeout = exponential.deadline(&history) - Time::from_nanos(4_000_100_000);
    assert_eq!(silence_timeout.nanos(), libm::round(8.0 * LN_10 * 1_000_033_333.333_333_3) as u64);

    for model in ["normal", "logistic", "exponential"] {
        let forever = phi(&format!("distribution = '{model}'\nthreshold = 1e300"));
        assert_eq!(
            forever.deadline(&forever.start(Time::ZERO)),
            Time::ZERO + Span::LONGEST,
            "{model}"
        );
        assert!(
            forever.deadline(&forever.start(Time::AFTER_ANY_RUN)) >= Time::AFTER_ANY_RUN,
            "{model}"
        );
        let never = phi(&format!("distribution = '{model}'\nthreshold = 1e-300"));
        let silence_timeout = never.deadline(&never.start(Time::ZERO));
        assert_eq!(silence_timeout, Time::ZERO, "{model}: the deadline is never before the start");
    }
}

/// Where heartbeats count from their timestamps, overtaking does not change the mean interval.
#[test]
fn intervals_of_overtaken_heartbeats_keep_the_mean() {
    let phi = phi("threshold = 0.3010299956639812\nwindow = 4");
    let mut history = phi.start(Time::ZERO);
    for (sent, arrived) in [(0, 10), (1000, 1010), (3000, 3010), (2000, 3020), (4000, 4010)] {
        let sent = at(sent);
        let arrived = at(arrived);
        phi.heartbeat_received(
            &mut history,
            HeartbeatArrival { sent, arrived, counts_from: sent, exchange_started: sent },
        );
    }
    // 1, 2, −1 and 2 seconds.
    assert_eq!((history.last, phi.deadline(&history)), (at(4000), at(5000)));
}

#[test]
fn no_memory_is_needed_before_the_first_heartbeat() {
    for (keys, heartbeats, bytes) in [
        ("", 0.0, 0.0),
        ("", 1e9, 8000.0),
        ("window = 100", 9.0, 160.0),
        ("distribution = 'exponential'", 10.0, 160.0),
    ] {
        assert_eq!(phi(keys).history_bytes(heartbeats), bytes, "{keys} {heartbeats}");
    }
}

#[test]
fn the_timeout_without_faults_is_known_in_advance() {
    let steady = |deviation, loss| SteadyHeartbeats {
        interval: Span::SECOND,
        mean_latency: 0.05,
        latency_deviation: deviation,
        loss,
    };
    let z = Model::Normal.factor(8.0);
    for (keys, deviation, loss, known) in [
        ("", 0.0, 0.0, Some(1.0 + 0.1 * z)),
        ("", 0.05, 0.0, Some(1.0 + 0.1 * z)),
        ("", 0.1, 0.0, Some(1.0 + 0.1 * 2f64.sqrt() * z)),
        ("acceptable_pause = '3s'", 0.0, 0.0, Some(4.0 + 0.1 * z)),
        ("", 0.0, 0.2, Some(1.25 + (0.2_f64 / 0.64).sqrt() * z)),
        ("distribution = 'exponential'", 0.1, 0.2, Some(1.25 * 8.0 * LN_10)),
        (
            "distribution = 'logistic'",
            0.1,
            0.0,
            Some(1.0 + 0.1 * 2f64.sqrt() * Model::Logistic.factor(8.0)),
        ),
        // Unknown: heartbeats that overtake each other, and intervals that are not learned.
        ("", f64::INFINITY, 0.0, None),
        ("", 0.3, 0.0, None),
        ("", 0.0, 1.0, None),
        ("distribution = 'logistic'", 0.0, 0.1, None),
        ("distribution = 'logistic'\noutages = 'learn'\nmax_interval = '2s'", 0.0, 0.1, None),
        ("threshold = 1\nmin_deviation = '1ms'\noutages = 'skip'", 0.1, 0.0, None),
        ("max_interval = '1100ms'", 0.1, 0.0, None),
        ("max_interval = '2s'", 0.1, 0.0, Some(1.0 + 0.1 * 2f64.sqrt() * z)),
    ] {
        let found = phi(keys).time_to_suspicion(&steady(deviation, loss));
        let known = known.map(Span::from_seconds);
        assert_eq!(found, known.map(SilenceBeforeSuspicion::fixed), "{keys}");
    }
}
