//! The expected results of W1.

use super::workload::{TIMEOUT, crashes};
use crate::comparison::{Expected, Size};
use crate::random::{INTERVAL, Latency, in_seconds};

pub fn expected(size: Size) -> Vec<Expected> {
    let seconds = size.seconds as f64;
    let crashes = f64::from(crashes(size));
    let rounds = seconds / in_seconds(INTERVAL);
    // The last heartbeat was sent half an interval before the crash, on average, and the timeout
    // counts from its arrival.
    let detection_mean_s = in_seconds(TIMEOUT) - in_seconds(INTERVAL) / 2.0 + Latency::mean_s();
    // Crashes too close to the end are not detected.
    let late = detection_mean_s / seconds;
    let detections = crashes * (1.0 - late);
    // The time of a crash is uniformly distributed over the run, and the age of the last heartbeat
    // over an interval. The variance of the latency is negligible.
    let uniform = 1.0 / 12.0_f64.sqrt();
    vec![
        // A crashed node misses half of its heartbeats on average.
        Expected::about(
            (f64::from(size.nodes) - crashes / 2.0) * rounds,
            uniform * rounds * crashes.sqrt(),
            1.0,
        ),
        Expected::about(detections, (crashes * late * (1.0 - late)).sqrt(), 1.0),
        Expected::about(
            detection_mean_s,
            1.1 * uniform * in_seconds(INTERVAL) / detections.sqrt(),
            0.0,
        ),
        Expected::exactly(0.0),
    ]
}
