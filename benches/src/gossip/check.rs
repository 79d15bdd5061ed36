//! The expected results of W2.

use super::workload::{CRASHES, CRASHES_FROM_S, CRASHES_UNTIL_S, FANOUT, TIMEOUT};
use crate::comparison::{Expected, Size};
use crate::random::{INTERVAL, Latency, MEDIAN_LATENCY, SIGMA, in_seconds};

/// The mean of the minimum of three standard normal variables, −3 / (2 √π).
const LEAST_OF_THREE: f64 = -0.846_284;
/// The mean of a standard Gumbel variable, the limit of the maximum of many exponential variables.
const GUMBEL_MEAN: f64 = std::f64::consts::EULER_GAMMA;
/// The standard deviation of a standard Gumbel variable.
const GUMBEL_DEVIATION: f64 = 1.282_550;

pub fn expected(size: Size) -> Vec<Expected> {
    let nodes = f64::from(size.nodes);
    let crashes = f64::from(CRASHES);
    let interval = in_seconds(INTERVAL);
    let fanout = FANOUT as f64;
    let uniform = 1.0 / 12.0_f64.sqrt();

    let crash_mean = (CRASHES_FROM_S + CRASHES_UNTIL_S) as f64 / 2.0;
    let crash_deviation = (CRASHES_UNTIL_S - CRASHES_FROM_S) as f64 * uniform;
    let rounds = nodes * size.seconds as f64 - crashes * (size.seconds as f64 - crash_mean);

    // The last heartbeat was sent half an interval before the crash, on average, to three nodes.
    // The first of them that receives it also detects the crash first.
    let first_arrival = in_seconds(MEDIAN_LATENCY) * libm::exp(SIGMA * LEAST_OF_THREE);
    let first_s = in_seconds(TIMEOUT) - interval / 2.0 + first_arrival;
    let all_s = first_s + spread_s(nodes);
    // The random parts are the phase of the crash, and the start and the end of the spread, each
    // about as uncertain as a Gumbel variable.
    let first_deviation = uniform * interval / crashes.sqrt();
    let end_deviation = GUMBEL_DEVIATION * interval / fanout;
    let all_deviation =
        (uniform * uniform * interval * interval + 2.0 * end_deviation * end_deviation).sqrt()
            / crashes.sqrt();
    vec![
        Expected::about(
            rounds / interval * fanout,
            crash_deviation / interval * fanout * crashes.sqrt(),
            // One round of each crashed node.
            fanout * crashes,
        ),
        Expected::exactly(crashes * (nodes - crashes)),
        Expected::about(first_s, first_deviation, 0.0),
        // The approximation of the spread may be off by a quarter of a second.
        Expected::about(all_s, all_deviation, 0.25),
        Expected::exactly(0.0),
    ]
}

/// The time in which a counter spreads from the first receivers to the last node.
///
/// The number of nodes that have it grows like exp(λt), where λ solves the Euler–Lotka equation:
/// every node sends `FANOUT` messages per interval, which arrive after the latency. When nearly all
/// nodes have it, the others receive `FANOUT` messages per interval, so their number falls like
/// exp(−FANOUT t).
fn spread_s(nodes: f64) -> f64 {
    let rate = FANOUT as f64 / in_seconds(INTERVAL);
    let mut growth = rate;
    for _ in 0..50 {
        growth = rate * libm::exp(-growth * Latency::mean_s());
    }
    libm::log(nodes / FANOUT as f64) / growth + (libm::log(nodes) + GUMBEL_MEAN) / rate
}
