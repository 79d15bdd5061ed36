//! The `uplink` table: how coordinators report to the global monitors.

use hbsim_base::config::{Keyword, default, optional, required};
use hbsim_base::units::Span;
use serde::{Deserialize, Serialize};

use crate::topologies::TopologyReadContext;

hbsim_base::table! {
    /// How coordinators report to the global monitors.
    pub(super) struct Uplink(context: TopologyReadContext<'_>) {
        /// The time between two reports of a coordinator. One to five times the heartbeat interval
        /// is usual.
        pub(super) interval: Span = optional::<Span>().above(0).or("that of the topology")
            => interval.unwrap_or(context.heartbeat_schedule.interval),
        /// Whether a coordinator reports a dead node immediately, or with its next regular report.
        pub(super) report: Reporting = default(Reporting::Event),
        /// When a silent coordinator is considered dead.
        detector: UplinkDetector = default(DEFAULT_DETECTOR).or("3 misses"),
    }
}

/// When a changed opinion is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Reporting {
    /// At once. Periodic reports repeat it.
    Event,
    /// With the next periodic report: half an interval later on average, but without additional
    /// messages.
    Periodic,
}

impl Keyword for Reporting {}

hbsim_base::kinds! {
    /// How long a coordinator can be silent.
    enum UplinkDetector, a "uplink detector" read with TopologyReadContext<'_>;
    "misses" => UplinkMisses,
    "timeout" => UplinkTimeout,
}

hbsim_base::table! {
    /// A number of missed reports, and a margin.
    struct UplinkMisses {
        /// After how many missed reports in a row a coordinator is considered dead.
        misses: u32 = default(3).at_least(1),
        /// Additional time for a late report.
        margin: Span = default(Span::ZERO),
    }
}

hbsim_base::table! {
    /// A fixed timeout after the last report.
    struct UplinkTimeout {
        /// How long a coordinator may be silent before it is considered dead.
        timeout: Span = required("15s").above(0),
    }
}

const DEFAULT_DETECTOR: UplinkDetector =
    UplinkDetector::UplinkMisses(UplinkMisses { misses: 3, margin: Span::ZERO });

impl Uplink {
    /// Reports in this interval, with all defaults.
    pub(super) fn with_interval(interval: Span) -> Uplink {
        Uplink { interval, report: Reporting::Event, detector: DEFAULT_DETECTOR }
    }

    /// How long a coordinator can be silent before it is considered dead.
    pub(super) fn report_timeout(&self) -> Span {
        match self.detector {
            UplinkDetector::UplinkMisses(UplinkMisses { misses, margin }) => {
                self.interval.times(u64::from(misses)) + margin
            }
            UplinkDetector::UplinkTimeout(UplinkTimeout { timeout }) => timeout,
        }
    }
}
