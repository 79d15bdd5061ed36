//! A monitor that loses its role in a long fault declares nobody dead, and all timeouts start
//! again.

use super::experiment::{
    Experiment, crash, detection_times, push_aligned, runs, s, timeout_detector,
};

/// The timeout is 10 s. The fault begins at 20.5 s, and one of three nodes crashes at the same
/// time.
#[test]
fn a_new_monitor_starts_all_timeouts_again() {
    const PAUSE: &str = "kind = 'pause'\nnodes = 'm0'";
    const OUTAGE: &str = "kind = 'partition'\nisolate = 'm0'";
    // key, fault, its length, false positives, detection time
    for (key, fault, length, false_positives, detection) in [
        ("replaced_after", PAUSE, 3.0, 0, 9.5),
        ("replaced_after", PAUSE, 30.0, 0, 14.0),
        ("replaced_after", OUTAGE, 30.0, 0, 14.0),
        ("replaced_after", "kind = 'crash'\nnodes = 'm0'", 30.0, 0, 14.0),
        ("replaced_after", "kind = 'partition'\nisolate = 'all'", 30.0, 2, 9.5),
        ("exits_after", OUTAGE, 30.0, 0, 40.0),
        ("exits_after", PAUSE, 30.0, 2, 30.0),
    ] {
        let topology = format!("{}, {key} = '4s'", push_aligned());
        let detector = timeout_detector(10.0);
        let faults = crash("n0", &s(20.5))
            + &format!("[[faults]]\n{fault}\nat = '20.5s'\nfor = {}", s(length));
        let latency = super::experiment::Distribution::Constant(0.0);
        let records = Experiment { topology, detector, latency, ..Experiment::default() }
            .run(3, &(runs(1, 0.0, 90.0) + &faults));
        assert_eq!(records[0].outcome.false_positives, false_positives, "{key} {fault}");
        assert!((detection_times(&records)[0] - detection).abs() < 1e-6, "{key} {fault}");
    }
}
