//! One node and its backlog.
//!
//! What a node does with requests follows from its `disruption`, and from `is_reached`:
//!
//! | the node               | is reached | admits requests     | serves | a timeout leaves work |
//! |------------------------|------------|---------------------|--------|-----------------------|
//! | works                  | yes        | while there is room | yes    | yes                   |
//! | is paused or hung      | yes        | while there is room | no     | yes                   |
//! | is starting            | yes        | none                | no     |                       |
//! | is cut off             | no         | all                 | no     | no                    |
//! | is stopped and silent  | no         | all                 | no     | no                    |
//! | is stopped and refuses | no         | none                | no     |                       |
//!
//! If the node is not reached, its queue only stands for the clients that wait. When a cut ends,
//! their requests arrive after all, and are served, even if they are more than `max_backlog`. When
//! the process stops or starts, all waiting requests fail.
//!
//! Whether clients send to the node at all is a separate question. They do if it has joined, and
//! is not removed.
//!
//! Time advances in short *steps* (see the parent module). In each, `set_arrival_rates` says what
//! arrives, `flow` admits and serves requests, `time_out` fails the oldest batch, and
//! `begin_retries` turns the failures into load for the other nodes. Numbers of requests can have
//! fractions.

use smallvec::smallvec;

use super::BAD_NETWORK;
use super::queue::{AttemptRates, Attempts, Batch, RequestQueue, total};
use crate::clients::FailureCause;
use crate::clients::timeline::{Disruption, Symptom};
use crate::outcome::history::{Status, StopReason};
use crate::outcome::load::Work;

/// What one node can do.
#[derive(Clone, Copy)]
pub(super) struct ServerLimits {
    /// The requests that it serves per second.
    pub capacity: f64,
    /// The requests that can wait.
    pub max_backlog: f64,
}

#[derive(Clone)]
pub(super) struct Server {
    /// Why the node serves no requests; `None` while it works.
    disruption: Option<Disruption>,
    /// Whether requests get to its process. Otherwise only their clients wait.
    is_reached: bool,
    /// The share of attempts that fail on its degraded links. They take no capacity.
    lost_share: f64,
    /// False while the node is stopped, for whatever reason.
    has_process: bool,
    /// Whether clients know the node yet.
    has_joined: bool,
    /// Whether clients avoid the node because of a verdict.
    is_removed: bool,
    /// The cause under which requests fail if no node at all is in service.
    pub cause_of_removal: FailureCause,
    queue: RequestQueue,
    /// The attempts that arrive.
    arriving_per_s: AttemptRates,
    /// The attempts that are sent to the node, but fail on its degraded links.
    lost_per_s: AttemptRates,
    /// The requests that have failed here in this step, and will be tried again.
    pub to_retry: Attempts,
    /// The retries that other nodes get because of failures here in the last step.
    retries_per_s: AttemptRates,
}

impl Server {
    pub(super) fn new(attempts: usize) -> Server {
        Server {
            disruption: None,
            is_reached: true,
            lost_share: 0.0,
            has_process: true,
            has_joined: true,
            is_removed: false,
            cause_of_removal: FailureCause::FalsePositive,
            queue: RequestQueue::default(),
            arriving_per_s: smallvec![0.0; attempts],
            lost_per_s: smallvec![0.0; attempts],
            to_retry: smallvec![0.0; attempts],
            retries_per_s: smallvec![0.0; attempts],
        }
    }

    /// Updates the state of the node. `failing_share` of the attempts fail on its links. If its
    /// process has ended or started, the waiting requests fail, and are returned.
    pub(super) fn set_statuses(&mut self, statuses: &[Status], failing_share: f64) -> Vec<Batch> {
        let previous = self.disruption;
        let had_process = self.has_process;

        let mut stop = None;
        self.has_joined = true;
        for status in statuses {
            if let Status::Crashed { refuses_connections, reason } = *status {
                stop = Some(Disruption::of_stop(refuses_connections, reason));
                self.has_joined = reason != StopReason::NotJoined;
                break;
            }
        }
        let is_paused = statuses.iter().any(|status| matches!(status, Status::Paused(_)));
        let is_cut_off = statuses.contains(&Status::CutOff) || failing_share == 1.0;

        self.disruption = if stop.is_some() {
            stop
        } else if statuses.contains(&Status::Starting) {
            Some(Disruption::START)
        } else if statuses.contains(&Status::Hung) {
            Some(Disruption::HANG)
        } else if is_paused || is_cut_off {
            Some(Disruption::PAUSE)
        } else {
            None
        };
        self.has_process = stop.is_none();
        self.is_reached = self.has_process && !is_cut_off;
        // During a disruption, all attempts count under its cause, and none as lost on the links.
        self.lost_share = if self.disruption.is_none() { failing_share } else { 0.0 };
        self.note_cause_of_removal();

        if self.has_process == had_process {
            return Vec::new();
        }
        // The waiting requests fail because of the stop that has just begun or ended.
        let mut failed = self.queue.clear();
        if let Some(stop) = stop.or(previous) {
            for batch in &mut failed {
                batch.cause = stop.cause;
            }
        }
        failed
    }

    pub(super) fn set_removed(&mut self, is_removed: bool) {
        self.is_removed = is_removed;
        self.note_cause_of_removal();
    }

    /// Remembers why the node is out of service. After a real failure, such as a crash, the cause
    /// stays until the node is in service again, even if it runs earlier.
    fn note_cause_of_removal(&mut self) {
        if let Some(Disruption { cause, .. }) = self.disruption
            && FailureCause::OF_RIGHT_VERDICTS.contains(&cause)
        {
            self.cause_of_removal = cause;
        } else if self.is_in_service() {
            self.cause_of_removal = FailureCause::FalsePositive;
        }
    }

    pub(super) fn is_in_service(&self) -> bool {
        self.has_joined && !self.is_removed
    }

    /// How many of the `in_service` nodes are left without this one.
    pub(super) fn others_among(&self, in_service: usize) -> usize {
        in_service - usize::from(self.is_in_service() && in_service > 0)
    }

    /// How many attempts per second each other node gets after failures here, of those that have
    /// this number of `retries`.
    pub(super) fn retry_rate_per_other_node(&self, retries: usize, in_service: usize) -> f64 {
        self.retries_per_s[retries] / self.others_among(in_service).max(1) as f64
    }

    /// Sets the rates that arrive: what each node in service gets, without the retries of requests
    /// that have failed here.
    pub(super) fn set_arrival_rates(&mut self, rates_per_node: &[f64], in_service: usize) {
        for (retries, rate) in rates_per_node.iter().enumerate() {
            let own_retries = self.retry_rate_per_other_node(retries, in_service);
            let sent = if self.is_in_service() { (rate - own_retries).max(0.0) } else { 0.0 };
            self.lost_per_s[retries] = sent * self.lost_share;
            self.arriving_per_s[retries] = sent - self.lost_per_s[retries];
        }
    }

    /// The cause of the node's disruption, or `default` if the node works.
    fn cause_or(&self, default: FailureCause) -> FailureCause {
        self.disruption.map_or(default, |disruption| disruption.cause)
    }

    /// The requests that it serves per second now: none during a disruption.
    fn present_capacity(&self, limits: ServerLimits) -> f64 {
        if self.disruption.is_none() { limits.capacity } else { 0.0 }
    }

    /// Whether steps can skip this node, as long as its share of the requests is within its
    /// capacity.
    pub(super) fn is_unaffected(&self) -> bool {
        let is_healthy =
            self.is_in_service() && self.disruption.is_none() && self.lost_share == 0.0;
        let has_no_retries = total(&self.to_retry) + total(&self.retries_per_s) == 0.0;
        is_healthy && self.queue.is_empty() && has_no_retries
    }

    /// Whether its backlog stays empty, and no attempt fails.
    pub(super) fn keeps_up(&self, limits: ServerLimits) -> bool {
        let has_failures =
            total(&self.lost_per_s) + total(&self.to_retry) + total(&self.retries_per_s) > 0.0;
        self.queue.length() == 0.0
            && total(&self.arriving_per_s) <= self.present_capacity(limits)
            && !has_failures
    }

    /// Whether the node has too much work, or none although it could work.
    pub(super) fn is_strained(&self, limits: ServerLimits) -> bool {
        match self.disruption {
            Some(disruption) => disruption.cause == FailureCause::FalsePositive,
            None => {
                self.is_removed
                    || self.queue.length() > 0.0
                    || total(&self.arriving_per_s) > limits.capacity
            }
        }
    }

    /// How many of the requests that arrive in some seconds find room, and how many requests it
    /// serves meanwhile.
    fn admitted_and_served(&self, seconds: f64, limits: ServerLimits) -> (f64, f64) {
        let can_serve = self.present_capacity(limits) * seconds;
        let room = match self.disruption {
            Some(Disruption { symptom: Symptom::Refused, .. }) => 0.0,
            _ if self.is_reached => (limits.max_backlog - self.queue.length() + can_serve).max(0.0),
            // Only the clients wait, and their number has no limit.
            _ => f64::INFINITY,
        };
        let admitted = room.min(total(&self.arriving_per_s) * seconds);
        (admitted, can_serve.min(self.queue.length() + admitted))
    }

    /// Its work after some seconds in which nothing changes.
    ///
    /// `done` includes the requests of these seconds even if they are served at once, which `flow`
    /// does not count. So it can go back, and should only be compared while there is a backlog.
    pub(super) fn work_after(&self, seconds: f64, limits: ServerLimits) -> Work {
        let (admitted, served) = self.admitted_and_served(seconds, limits);
        // A probe can get through to a node that clients do not reach.
        let waiting = if self.is_reached { self.queue.length() + admitted - served } else { 0.0 };
        Work {
            waiting: waiting / limits.capacity,
            done: (self.queue.done() + served) / limits.capacity,
        }
    }

    /// Lets these seconds pass. Returns the requests that it refuses.
    pub(super) fn flow(&mut self, seconds: f64, step: u64, limits: ServerLimits) -> Option<Batch> {
        let rate = total(&self.arriving_per_s);
        if self.queue.length() == 0.0 && rate <= self.present_capacity(limits) {
            return None;
        }
        let (admitted, served) = self.admitted_and_served(seconds, limits);
        let cause = self.cause_or(FailureCause::Overload);
        // The admitted requests are the arrivals of `admitted / rate` seconds. The arrivals of the
        // remaining seconds are refused.
        if admitted > 0.0 {
            let batch = Batch::of_rates(&self.arriving_per_s, admitted / rate, step, cause);
            self.queue.admit(batch, admitted);
        }
        self.queue.serve(served);

        (admitted < rate * seconds)
            .then(|| Batch::of_rates(&self.arriving_per_s, seconds - admitted / rate, step, cause))
    }

    /// The attempts in some seconds that fail on its degraded links.
    pub(super) fn lost_on_the_way(&self, seconds: f64, step: u64) -> Option<Batch> {
        (self.lost_share > 0.0)
            .then(|| Batch::of_rates(&self.lost_per_s, seconds, step, BAD_NETWORK))
    }

    /// Returns the requests of a step that still wait. Their clients give up.
    pub(super) fn time_out(&mut self, step: u64) -> Option<Batch> {
        let batch = self.queue.time_out(step, self.is_reached)?;
        Some(Batch { cause: self.cause_or(batch.cause), ..batch })
    }

    /// The retries in some seconds that fail, because the other nodes have gone out of service
    /// since the last attempt.
    pub(super) fn retries_without_node(
        &self,
        seconds: f64,
        step: u64,
        in_service: usize,
    ) -> Option<Batch> {
        let cause = self.cause_or(FailureCause::Overload);
        (self.others_among(in_service) == 0)
            .then(|| Batch::of_rates(&self.retries_per_s, seconds, step, cause))
    }

    /// Spreads the retries of the last step over the next one, which lasts `seconds`.
    pub(super) fn begin_retries(&mut self, seconds: f64) {
        for (rate, failed) in self.retries_per_s.iter_mut().zip(&mut self.to_retry) {
            *rate = std::mem::take(failed) / seconds;
        }
    }
}
