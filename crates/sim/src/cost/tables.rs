//! The cost of a detector where members pass the heartbeats of all others on in tables, as in
//! gossip.
//!
//! The time between two heartbeats of a member is random then. With a short timeout, observers
//! often suspect living members, and these wrong opinions are most of the work. The numbers here
//! were measured with 20 to 1000 members.

use hbsim_base::units::Span;
use hbsim_engine::detectors::SteadyHeartbeats;
use hbsim_engine::topologies::Cost;

use crate::scenario::Scenario;

/// The cost of one run.
#[derive(Clone, Copy, Default)]
pub(super) struct TableCost {
    /// The expected number of wrong opinions. They take time, but are no events.
    pub(super) wrong_opinions: f64,
    /// The time for them, and for the histories of all pairs.
    pub(super) seconds: f64,
}

/// The time for a wrong opinion: with a fixed timeout, and if the detector learns its timeout.
const SECONDS_PER_WRONG_OPINION: f64 = 117e-9;
const SECONDS_PER_LEARNED_WRONG_OPINION: f64 = 767e-9;
/// The time in which a learning detector adds a heartbeat to a history.
const SECONDS_PER_HEARTBEAT: f64 = 80e-9;
/// The time for the cache misses of a table among 5000 members.
const SECONDS_PER_TABLE: f64 = 400e-9;
/// The largest number of wrong opinions of a pair in an interval.
const MAX_WRONG_OPINIONS: f64 = 0.6;

impl TableCost {
    pub(super) fn of(scenario: &Scenario, cost: Cost) -> TableCost {
        let tables = cost.tables * (1.0 - scenario.steady_heartbeats().loss);
        let members = f64::from(scenario.cluster().members);
        let interval = scenario.heartbeat_timing().interval;
        let pair_intervals =
            members * cost.table_entries * (scenario.duration.seconds() / interval.seconds());
        let detector = scenario.detector.kind.implementation();
        // For the detector, an interval without a new heartbeat counter is like a lost heartbeat.
        let loss = libm::exp(-0.8 * tables);
        let heartbeats =
            SteadyHeartbeats { interval, mean_latency: 0.0, latency_deviation: 0.0, loss };
        let silence = detector.time_to_suspicion(&heartbeats).map(|silence| silence.min);
        let wrong_opinions =
            pair_intervals * silence.map_or(0.0, |min| wrong_opinions(tables, min, interval));
        let learns = detector.learns();
        // With more tables, more of them contain a newer heartbeat counter of a member.
        let heartbeats = if learns { pair_intervals * tables.sqrt() } else { 0.0 };
        let per_wrong_opinion =
            if learns { SECONDS_PER_LEARNED_WRONG_OPINION } else { SECONDS_PER_WRONG_OPINION };
        let received = members * tables * (scenario.duration.seconds() / interval.seconds());
        let seconds = wrong_opinions * per_wrong_opinion
            + heartbeats * SECONDS_PER_HEARTBEAT
            + received * SECONDS_PER_TABLE * (members / 5000.0).sqrt().min(2.0);
        TableCost { wrong_opinions, seconds }
    }
}

/// The expected number of wrong opinions of a pair in each interval.
fn wrong_opinions(tables: f64, timeout: Span, interval: Span) -> f64 {
    let missed = tables * (timeout.seconds() / interval.seconds() - 1.5);
    (0.27 * libm::exp(-0.45 * missed - 0.05 * missed * missed.abs())).min(MAX_WRONG_OPINIONS)
}
