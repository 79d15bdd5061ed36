//! Heartbeats without faults, from which the usual timeout of a detector and its cost follow.

use hbsim_engine::detectors::{HeartbeatTiming, SteadyHeartbeats};
use hbsim_engine::protocol::Latency;

use crate::scenario::Scenario;

/// Interval, latency and loss of heartbeats without faults, on links with the default properties.
/// For probes, latency and loss include the request and the reply.
pub(crate) fn steady_heartbeats(scenario: &Scenario) -> SteadyHeartbeats {
    let delivery = scenario.message_delivery();
    let HeartbeatTiming { interval, probe_timeout, .. } = scenario.heartbeat_timing();
    let latency = delivery.latency.mean();
    let loss = delivery.mean_loss();
    // The deviation takes long to calculate, and only detectors that learn need it. The others get
    // infinity, which stands for an unknown deviation.
    let learns = scenario.detector.kind.implementation().learns();
    let deviation = if learns { standard_deviation(&delivery.latency) } else { f64::INFINITY };

    match probe_timeout {
        None => {
            SteadyHeartbeats { interval, mean_latency: latency, latency_deviation: deviation, loss }
        }
        // A probe and its reply are two messages. Their means and their variances add up, and both
        // must arrive.
        Some(_) => SteadyHeartbeats {
            interval,
            mean_latency: 2.0 * latency,
            latency_deviation: core::f64::consts::SQRT_2 * deviation,
            loss: 1.0 - (1.0 - loss) * (1.0 - loss),
        },
    }
}

/// The chance that an interval of gossip brings no new heartbeat of a given member, if so many
/// tables arrive in it on average.
pub(crate) fn chance_of_no_news(arriving_tables: f64) -> f64 {
    /// This was measured with 20 to 1000 members.
    const NEWS_PER_TABLE: f64 = 0.8;
    libm::exp(-NEWS_PER_TABLE * arriving_tables)
}

/// The standard deviation of a distribution in seconds; infinite if even the rarest latencies
/// still contribute noticeably.
///
/// The variance is the integral of the squared distance between quantile and mean. The steps are
/// equal in the logarithm of the tail probability, because rare long latencies can contribute most.
fn standard_deviation(latency: &impl Latency) -> f64 {
    /// In each decade, the tail probability falls to a tenth.
    const DECADES: i32 = 12;
    const STEPS_PER_DECADE: i32 = 200;
    /// If the last decade contributes more than this share, the integral does not converge.
    const MAX_LAST_DECADE: f64 = 1e-3;

    if latency.quantile(0.0) == latency.quantile(1.0) {
        return 0.0;
    }
    let mean = latency.mean();
    if !mean.is_finite() {
        return f64::INFINITY;
    }

    let step = core::f64::consts::LN_10 / f64::from(STEPS_PER_DECADE);
    let mut variance = 0.0;
    let mut last_decade = 0.0;
    for step_index in 0..DECADES * STEPS_PER_DECADE {
        if step_index % STEPS_PER_DECADE == 0 {
            last_decade = 0.0;
        }
        // Walk from the median into both tails. A step covers the probability `tail * step`.
        let tail = 0.5 * libm::exp(-step * (f64::from(step_index) + 0.5));
        let low_offset = latency.quantile(tail) - mean;
        let high_offset = latency.quantile(1.0 - tail) - mean;
        last_decade += high_offset * high_offset * tail * step;
        variance += (low_offset * low_offset + high_offset * high_offset) * tail * step;
    }
    if last_decade > MAX_LAST_DECADE * variance { f64::INFINITY } else { variance.sqrt() }
}

#[cfg(test)]
mod tests {
    use hbsim_base::config::Document;

    use super::*;

    #[test]
    fn the_standard_deviation_matches_the_closed_form() {
        for (distribution, expected) in [
            ("kind = 'constant', value = '50ms'", 0.0),
            ("kind = 'uniform', min = '0s', max = '120ms'", 0.120 / 12.0_f64.sqrt()),
            ("kind = 'exponential', mean = '20ms'", 0.020),
            ("kind = 'log-normal', mean = '50ms', deviation = '20ms'", 0.020),
            ("kind = 'normal', mean = '100ms', deviation = '10ms'", 0.010),
            ("kind = 'exponential', mean = '20ms', floor = '1s'", 0.020),
            ("kind = 'pareto', scale = '1ms', shape = 1.5", f64::INFINITY),
        ] {
            let text = format!(
                "cluster.nodes = 2\ntopology.kind = 'centralized'\n\
                 detector = {{ kind = 'misses' }}\n\
                 network.latency = {{ {distribution} }}"
            );
            let document = Document::parse("test", &text).expect("it is TOML");
            let scenario = Scenario::read(&document).expect("it is valid");
            let found = super::standard_deviation(&scenario.network.default.latency);
            assert!(
                found == expected || (found - expected).abs() < 1e-3 * expected,
                "{distribution}: {found}, not {expected}"
            );
        }
    }
}
