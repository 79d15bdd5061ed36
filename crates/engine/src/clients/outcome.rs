//! The results for clients in one run.

use std::ops::Range;

use hbsim_base::units::Time;
use serde::{Deserialize, Serialize};

use super::Collapse;
use super::periods::{Periods, overlap};
use super::timeline::FOREVER;
use crate::truth::StopReason;

/// Why a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureCause {
    /// Its node has crashed or hangs, and no other has taken over yet.
    Crash,
    /// Its node is paused, cut off or behind a bad network, or no leader has been elected yet.
    Pause,
    /// A node that worked was restarted, deposed or taken out of service.
    FalsePositive,
    /// The nodes in service have too little capacity.
    Overload,
    /// Its node has left as planned, or is still starting.
    Deployment,
}

impl FailureCause {
    /// All causes, in the order above, so that `cause as usize` is an index.
    pub const ALL: [FailureCause; 5] = [
        FailureCause::Crash,
        FailureCause::Pause,
        FailureCause::FalsePositive,
        FailureCause::Overload,
        FailureCause::Deployment,
    ];
    /// Partitions and packet loss have no cause of their own in the results, and count as pauses.
    pub(super) const NETWORK: FailureCause = FailureCause::Pause;

    /// Whether it is right to take a node out of service for this: that is no false positive.
    pub(super) fn justifies_verdict(self) -> bool {
        matches!(self, FailureCause::Crash | FailureCause::Deployment)
    }

    pub(super) fn of_stop(reason: StopReason) -> FailureCause {
        match reason {
            StopReason::Failure => FailureCause::Crash,
            StopReason::FalsePositive => FailureCause::FalsePositive,
            StopReason::Left | StopReason::NotJoined => FailureCause::Deployment,
        }
    }
}

/// What clients experience in one run. Requests are rates, so their numbers can have fractions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientOutcome {
    /// All requests.
    pub requests: f64,
    /// The requests that fail, in the order of [`FailureCause::ALL`].
    pub failed: [f64; FailureCause::ALL.len()],
    /// The requests that succeed only with a retry.
    pub retried: f64,
    /// Writes that an old leader accepts.
    pub conflicting_writes: f64,
    /// Writes of an old leader that fencing tokens reject.
    pub rejected_writes: f64,
    /// The faults after which requests succeeded again.
    pub failovers: u64,
    /// The time that this took, summed over these faults.
    pub failover_s: f64,
    /// The longest of these times.
    pub longest_failover_s: f64,
    /// The faults after which requests still failed when the run ended.
    pub unfinished_failovers: u64,
    /// The verdicts that no failover followed, because the monitors had no majority.
    pub blocked_failovers: u64,
    /// Set if nodes have a backlog.
    pub collapse: Option<Collapse>,
}

impl ClientOutcome {
    /// The failed requests of all causes.
    pub fn failed_total(&self) -> f64 {
        self.failed.iter().sum()
    }

    /// Leaves out the times until requests succeed again.
    pub fn forget_failovers(&mut self) {
        self.failovers = 0;
        self.failover_s = 0.0;
        self.longest_failover_s = 0.0;
    }

    /// Limits the failed and retried requests to the number of all requests. They can exceed it,
    /// because a request and its retry can lie on different sides of the warm-up, or of the end of
    /// a run.
    pub(super) fn keep_within_requests(&mut self) {
        let excess_factor = (self.failed_total() / self.requests).max(1.0);
        for failed in &mut self.failed {
            *failed /= excess_factor;
        }
        self.retried = self.retried.clamp(0.0, (self.requests - self.failed_total()).max(0.0));
    }
}

/// Adds up the results in the measured part of a run.
pub(super) struct Tally {
    /// The usual requests per second.
    rate: f64,
    /// When clients send more than the usual rate, and by which factor.
    surges: Periods<f64>,
    pub measured: Range<Time>,
    pub outcome: ClientOutcome,
}

impl Tally {
    /// Each of the `load_factors` holds from its time until the next.
    pub(super) fn new(rate: f64, load_factors: &[(Time, f64)], measured: Range<Time>) -> Tally {
        let mut surges = Periods::default();
        for (position, &(start, factor)) in load_factors.iter().enumerate() {
            let end = load_factors.get(position + 1).map_or(FOREVER, |(time, _)| *time);
            surges.push(start..end, factor);
        }

        let mut tally = Tally { rate, surges, measured, outcome: ClientOutcome::default() };
        tally.outcome.requests = tally.requests(&tally.measured);
        tally
    }

    /// Moves the start of the measured part forward to `start`, and counts its requests anew.
    pub(super) fn begin_at(&mut self, start: Time) {
        self.measured.start = start.clamp(self.measured.start, self.measured.end);
        self.outcome.requests = self.requests(&self.measured);
    }

    /// Splits a period into parts with a constant number of requests per second. The parts without
    /// a surge come first, so the list is not in the order of time.
    pub(super) fn rates(&self, period: Range<Time>) -> Vec<(Range<Time>, f64)> {
        let usual = self.surges.gaps(period.clone()).map(|part| (part, self.rate));
        let raised = self.surges.within(period).map(|(part, factor)| (part, self.rate * factor));
        usual.chain(raised).collect()
    }

    /// The requests per second at a time.
    pub(super) fn rate_at(&self, time: Time) -> f64 {
        self.rate * self.surges.at(time).map_or(1.0, |(_, factor)| factor)
    }

    /// The measured part of a period, in seconds.
    pub(super) fn seconds(&self, period: &Range<Time>) -> f64 {
        let Range { start, end } = overlap(period, &self.measured);
        if start < end { (end - start).seconds() } else { 0.0 }
    }

    /// The requests of all clients in the measured part of a period.
    pub(super) fn requests(&self, period: &Range<Time>) -> f64 {
        let mut seconds_at_usual_rate = self.seconds(period);
        for (surge, factor) in self.surges.within(period.clone()) {
            seconds_at_usual_rate += (factor - 1.0) * self.seconds(&surge);
        }
        self.rate * seconds_at_usual_rate
    }

    pub(super) fn add_failed(&mut self, cause: FailureCause, requests: f64) {
        self.outcome.failed[cause as usize] += requests;
    }

    /// Adds the time from a fault until requests succeed again. A fault that begins before the
    /// measured part is ignored.
    pub(super) fn add_failover(&mut self, Range { start, end }: Range<Time>) {
        if start < self.measured.start {
            return;
        }
        let outcome = &mut self.outcome;
        if end > self.measured.end {
            outcome.unfinished_failovers += 1;
        } else {
            outcome.failovers += 1;
            outcome.failover_s += (end - start).seconds();
            outcome.longest_failover_s = outcome.longest_failover_s.max((end - start).seconds());
        }
    }
}
