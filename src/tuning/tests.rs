use std::path::Path;

use super::*;
use crate::config::Document;

/// Tunes 60 nodes for less than one false positive a month. Their log of 12 hours has these single losses and events.
fn tune(detect: &str, single_losses: u32, events: &[(&str, u32, f64)]) -> Tuning {
    let event = |(kind, at, length): &(&str, u32, f64)| {
        format!("{{ kind = '{kind}', at = '{at}s', for = '{length}s' }}")
    };
    let (loss, events) =
        (f64::from(single_losses + 1) / 86_400.0, events.iter().map(event).collect::<Vec<_>>().join(", "));
    let text = format!(
        "cluster.nodes = 60\ntopology.kind = 'centralized'\ndetector = {{ kind = 'timeout', timeout = '3s' }}\n\
         [conditions]\nname = 'log'\nloss = {loss}\nsingle_losses = {single_losses}\n\
         faults = [{{ name = 'log', kind = 'replay', nodes = 'each', period = '12h', events = [{events}] }}]"
    );
    let settings = Settings::of(Document::parse("test", &text).expect("TOML"), Path::new("").into())
        .expect("it is valid");
    let goals = Goals { detection: detect.parse().ok(), false_positives: "1/month".parse().ok() };
    Tuner::new(settings, goals).search(|_| panic!("there is a formula")).expect("a result")
}

fn setting(candidate: &Candidate) -> [f64; 2] {
    [candidate.interval.seconds(), candidate.timeout.seconds()]
}

#[test]
fn the_cheapest_setting_tolerates_what_a_log_shows_and_what_can_coincide_in_it() {
    let outages =
        |distance: u32, length| [1, 2, 3].map(|number| ("outage", number * distance, length)).to_vec();
    for (rule, detect, losses, events, expected) in [
        ("nothing depends on a single heartbeat", "10s", 0, vec![], [4.9, 9.9]),
        ("single losses coincide", "10s", 42, vec![], [3.2, 9.9]),
        ("a rare event meets no loss that was never seen", "20s", 0, vec![("outage", 9, 12.0)], [6.5, 19.8]),
        ("a rare event meets a loss that was seen", "20s", 42, vec![("outage", 9, 12.0)], [3.9, 19.8]),
        ("rare events do not coincide", "20s", 0, outages(9000, 12.0), [6.5, 19.8]),
        ("a heartbeat follows a pause at once", "20s", 0, vec![("pause", 9, 12.0)], [7.7, 19.8]),
        ("events that are far apart count one by one", "20s", 0, outages(9000, 4.0), [9.8, 19.8]),
        ("events that follow each other count together", "20s", 0, outages(5, 4.0), [4.9, 19.8]),
    ] {
        let tuning = tune(detect, losses, &events);
        assert!(tuning.chosen.meets(&tuning.goals), "{rule}");
        assert_eq!(setting(&tuning.chosen), expected, "{rule}");
    }
}

#[test]
fn three_losses_in_a_row_have_the_rate_of_the_closed_form() {
    let rate = tune("10s", 42, &[]).chosen.false_positives;
    let per_month = |losses: f64| 60.0 * 30.0 * 86_400.0 / 3.2 * libm::pow(losses / 86_400.0, 3.0);
    // The Poisson interval of 42 events is 30.27 to 56.77.
    for (found, losses) in [(rate.low, 30.27), (rate.value, 43.0), (rate.high, 56.77)] {
        assert!((found / per_month(losses) - 1.0).abs() < 0.01, "{rate:?}");
    }
}

#[test]
fn an_event_that_is_too_long_is_named_with_two_ways_out() {
    let tuning = tune("10s", 0, &[("pause", 9, 12.0)]);
    assert!(!tuning.chosen.meets(&tuning.goals));
    assert_eq!(tuning.chosen.causes[0].name, "the pause of 12 s");
    assert_eq!(tuning.slower.as_ref().map(setting), Some([1.0, 13.1]));
    assert_eq!(tuning.without_cause.as_ref().map(setting), Some([4.9, 9.9]));
}
