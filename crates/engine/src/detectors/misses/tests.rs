//! Replies and missed probes.

use super::*;
use OnSuccess::{Decrement, Reset};

fn at(seconds: u64) -> Time {
    Time::ZERO + Span::from_secs(seconds)
}

fn polled(misses: u32, margin: u64, on_success: OnSuccess) -> Misses {
    Misses {
        misses,
        margin: Span::from_secs(margin),
        count_by: None,
        phase: None,
        on_success: Some(on_success),
        interval: Span::SECOND,
        probe_timeout: Some(Span::SECOND),
        announced: None,
    }
}

/// The deadline after one probe per second: `+` is a reply, `-` a miss, `!` a reply after which the
/// node is trusted again. `None` without a deadline.
fn deadline(detector: &Misses, probes: &str) -> Option<Time> {
    let mut history = detector.start(Time::ZERO);
    for (second, probe) in (1..).zip(probes.chars()) {
        let now = at(second);
        match probe {
            '-' => detector.reply_missed(
                &mut history,
                MissedReply { requested_at: at(second - 1), since: now },
            ),
            _ => detector.heartbeat_received(
                &mut history,
                HeartbeatArrival {
                    sent: now,
                    arrived: now,
                    counts_from: now,
                    exchange_started: now,
                },
            ),
        }
        if probe == '!' {
            detector.trusted_again(&mut history);
        }
    }
    Some(detector.deadline(&history)).filter(|deadline| *deadline < Time::AFTER_ANY_RUN)
}

#[test]
fn a_reply_resets_the_misses_or_takes_one_off() {
    for (probes, reset, decrement) in [
        ("", None, None),
        ("--", None, None),
        ("---", Some(3), Some(3)),
        ("--+-", None, None),
        ("--+--", None, Some(5)),
        ("-+-+-+-+-+", None, None),
        ("+++---", Some(6), Some(6)), // Replies do not add up.
        ("-+--+--", None, Some(7)),
        ("--++--", None, None),
    ] {
        for (on_success, expected) in [(Reset, reset), (Decrement, decrement)] {
            let found = deadline(&polled(3, 0, on_success), probes);
            assert_eq!(found, expected.map(at), "{on_success:?} after {probes}");
        }
    }
}

#[test]
fn one_reply_is_enough_after_any_number_of_misses() {
    for on_success in [Reset, Decrement] {
        for probes in ["---", "-----------------------------"] {
            let found = deadline(&polled(3, 0, on_success), &format!("{probes}+"));
            assert_eq!(found, None, "{on_success:?} after {probes}");
        }
    }
}

#[test]
fn misses_are_forgotten_when_a_node_is_trusted_again() {
    for (probes, decrement) in
        [("---+-", Some(5)), ("---!-", None), ("---!--", None), ("---!---", Some(7))]
    {
        assert_eq!(deadline(&polled(3, 0, Decrement), probes), decrement.map(at), "after {probes}");
    }
}

#[test]
fn the_margin_starts_at_the_last_tolerated_miss() {
    for (probes, reset, decrement) in [
        ("---", Some(13), Some(13)),
        ("-----", Some(13), Some(13)),
        ("---+", None, None),
        ("---+-", None, Some(15)),
    ] {
        for (on_success, expected) in [(Reset, reset), (Decrement, decrement)] {
            let found = deadline(&polled(3, 10, on_success), probes);
            assert_eq!(found, expected.map(at), "{on_success:?} after {probes}");
        }
    }
}

#[test]
fn the_announced_interval_replaces_the_configured_one() {
    let announced = Some(MinMax { min: Span::from_secs(4), max: Span::from_secs(6) });
    let counted = Some(MissCounting::Elapsed);
    let on_success = None;
    let probe_timeout = None;
    let interval = Span::from_secs(5);
    let detector = Misses {
        count_by: counted,
        on_success,
        probe_timeout,
        announced,
        interval,
        ..polled(3, 1, Reset)
    };
    let mut history = detector.start(at(100));
    assert_eq!(detector.deadline(&history), at(116), "before the first announcement");
    for (now, period, expected) in [(103, 4, 116), (107, 6, 126), (110, 5, 126)] {
        let now = at(now);
        detector.heartbeat_received(
            &mut history,
            HeartbeatArrival { sent: now, arrived: now, counts_from: now, exchange_started: now },
        );
        detector.next_heartbeat_announced(&mut history, Span::from_secs(period));
        assert_eq!(
            (detector.silent_since(&history), detector.deadline(&history)),
            (now, at(expected))
        );
    }
    let steady =
        SteadyHeartbeats { interval, mean_latency: 0.0, latency_deviation: 0.0, loss: 0.0 };
    let silence = detector.time_to_suspicion(&steady).expect("it is known");
    assert_eq!((silence.min, silence.max), (Span::from_secs(13), Span::from_secs(19)));
}
