//! A process crashes. It stays down, or restarts with empty memory.
//!
//! Messages that it has already sent still arrive. Messages to it are lost.

use hbsim_base::config::{Keyword, default};
use hbsim_base::units::{Span, Time};
use serde::{Deserialize, Serialize};

use super::{FaultReadContext, FaultSchedule};
use crate::protocol::{Cluster, Fault, FaultContext, FaultEffect, FaultEvent};

hbsim_base::table! {
    /// The process is gone. After `for` it restarts with empty memory.
    pub struct Crash(context: FaultReadContext<'_>) {
        #[serde(flatten)]
        pub(super) schedule: FaultSchedule,
        /// Whether connections to the crashed node time out (its machine is down) or are refused
        /// (only its process is gone).
        connections: AfterCrash = default(AfterCrash::TimeOut),
    }
}

/// What happens to connections to the crashed process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum AfterCrash {
    /// They time out: the whole machine is down.
    TimeOut,
    /// The host answers "connection refused".
    Refused,
}

impl Keyword for AfterCrash {}

impl Crash {
    /// A crash of the whole machine, so that connections to it time out.
    pub(super) fn of_machine(schedule: FaultSchedule) -> Crash {
        Crash { schedule, connections: AfterCrash::TimeOut }
    }

    /// What predictions need to know.
    pub(crate) fn profile(&self) -> CrashProfile {
        let timing = self.schedule.timing();
        let start_window = if timing.is_random() {
            Span::LONGEST
        } else if timing.is_staggered() {
            Span::ZERO
        } else {
            timing.first_start().max - timing.first_start().min
        };
        CrashProfile {
            min_duration: timing.min_duration(),
            is_random: timing.is_random(),
            leader_only: self.schedule.nodes.is_leader(),
            start_window,
            refuses_connections: self.connections == AfterCrash::Refused,
        }
    }
}

/// When and where processes crash, for the formulas that predict results. The default stands for no
/// crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CrashProfile {
    /// The minimum time until the restart; `None` if the process stays down.
    pub min_duration: Option<Span>,
    /// Whether it can affect a node again that has only just recovered.
    pub is_random: bool,
    /// Whether it affects only the leader.
    pub leader_only: bool,
    /// The length of the time window in which it starts at a random moment. It is zero for fixed
    /// or staggered starts, and `Span::LONGEST` if it can start at any time.
    pub start_window: Span,
    /// Whether the host answers "connection refused".
    pub refuses_connections: bool,
}

impl Fault for Crash {
    fn plan(&self, context: &FaultContext) -> Vec<(Time, FaultEvent)> {
        let effect =
            FaultEffect::Crash { refuses_connections: self.connections == AfterCrash::Refused };
        self.schedule.plan(&effect, context)
    }

    fn affects_observers(&self, cluster: &Cluster) -> bool {
        self.schedule.affects_observers(cluster)
    }

    fn expected_events(&self, cluster: &Cluster, duration: Span) -> f64 {
        self.schedule.expected_events(cluster, duration)
    }
}
