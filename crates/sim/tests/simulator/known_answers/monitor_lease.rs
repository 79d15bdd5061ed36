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
    struct Case {
        key: &'static str,
        fault: &'static str,
        length: f64,
        false_positives: u64,
        detection: f64,
    }

    let cases = [
        Case {
            key: "replaced_after",
            fault: PAUSE,
            length: 3.0,
            false_positives: 0,
            detection: 9.5,
        },
        Case {
            key: "replaced_after",
            fault: PAUSE,
            length: 30.0,
            false_positives: 0,
            detection: 14.0,
        },
        Case {
            key: "replaced_after",
            fault: OUTAGE,
            length: 30.0,
            false_positives: 0,
            detection: 14.0,
        },
        Case {
            key: "replaced_after",
            fault: "kind = 'crash'\nnodes = 'm0'",
            length: 30.0,
            false_positives: 0,
            detection: 14.0,
        },
        Case {
            key: "replaced_after",
            fault: "kind = 'partition'\nisolate = 'all'",
            length: 30.0,
            false_positives: 2,
            detection: 9.5,
        },
        Case {
            key: "exits_after",
            fault: OUTAGE,
            length: 30.0,
            false_positives: 0,
            detection: 40.0,
        },
        Case {
            key: "exits_after",
            fault: PAUSE,
            length: 30.0,
            false_positives: 2,
            detection: 30.0,
        },
    ];
    for Case { key, fault, length, false_positives, detection } in cases {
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
