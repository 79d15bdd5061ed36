//! One node and its backlog. It serves requests in the order of their arrival.
//!
//! It does not notice that a client has given up, and works on that request as on any other. That
//! is why a backlog can keep itself alive: the node is busy, but every reply comes too late.
//!
//! For example, a node serves 50 requests per second, and has a backlog of 100. A new request would
//! be served after 2 s. With a timeout of 1 s, it fails before that, and moves from `waiting` to
//! `abandoned`, where it still takes its share of the capacity.
//!
//! Time advances in short *steps* (see the parent module). In each, `set_arrival_rates` says what
//! arrives, `flow` admits and serves requests, `time_out` fails the oldest batch, and
//! `begin_retries` turns the failures into load for the other nodes. Numbers of requests can have
//! fractions.

use std::collections::VecDeque;

use smallvec::{SmallVec, smallvec};

use crate::clients::FailureCause;
use crate::clients::timeline::{Disruption, Symptom};
use crate::outcome::history::{Status, StopReason};
use crate::outcome::load::Work;

/// Requests, or their rates: first attempts at index 0, first retries at index 1, and so on.
pub(super) type Attempts = SmallVec<[f64; 4]>;

/// What one node can do.
#[derive(Clone, Copy)]
pub(super) struct ServerLimits {
    /// The requests that it serves per second.
    pub capacity: f64,
    /// The requests that can wait.
    pub max_backlog: f64,
}

/// The requests that have reached a node in one step.
#[derive(Clone)]
pub(super) struct Batch {
    pub step: u64,
    pub attempts: Attempts,
    /// Why they fail, if they do.
    pub cause: FailureCause,
}

impl Batch {
    pub(super) fn of_rates(
        rates: &Attempts,
        seconds: f64,
        step: u64,
        cause: FailureCause,
    ) -> Batch {
        Batch { step, attempts: rates.iter().map(|rate| rate * seconds).collect(), cause }
    }
}

fn total(attempts: &Attempts) -> f64 {
    attempts.iter().sum()
}

#[derive(Clone)]
pub(super) struct Server {
    /// Why the node serves no requests; `None` while it works.
    disruption: Option<Disruption>,
    /// Whether requests get to its process. Otherwise only their clients wait.
    is_reached: bool,
    /// The share of attempts that fail on its degraded links. They take no capacity.
    lost_share: f64,
    has_process: bool,
    has_joined: bool,
    /// Whether clients avoid the node because of a verdict.
    is_removed: bool,
    /// The cause under which requests fail if no node at all is in service.
    pub cause_of_removal: FailureCause,
    /// The requests for which clients still wait, the oldest first.
    waiting: VecDeque<Batch>,
    /// The requests at the head of the backlog whose clients have given up.
    abandoned: f64,
    /// The number of waiting and abandoned requests together.
    backlog: f64,
    /// The requests that have left the backlog.
    done: f64,
    /// The attempts that arrive per second.
    pub arriving: Attempts,
    /// The attempts per second that are sent to the node, but do not arrive.
    lost: Attempts,
    /// The requests that have failed here in this step, and will be tried again.
    pub to_retry: Attempts,
    /// The retries per second that other nodes get because of failures here in the last step.
    pub retry_rates: Attempts,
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
            waiting: VecDeque::new(),
            abandoned: 0.0,
            backlog: 0.0,
            done: 0.0,
            arriving: smallvec![0.0; attempts],
            lost: smallvec![0.0; attempts],
            to_retry: smallvec![0.0; attempts],
            retry_rates: smallvec![0.0; attempts],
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
        self.fail_backlog(stop.or(previous))
    }

    /// Empties the backlog. Returns the requests for which clients still waited.
    fn fail_backlog(&mut self, stop: Option<Disruption>) -> Vec<Batch> {
        self.abandoned = 0.0;
        self.backlog = 0.0;
        let mut failed = Vec::from_iter(self.waiting.drain(..));
        if let Some(stop) = stop {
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

    /// Sets the rates that arrive: what each node in service gets, without the retries of requests
    /// that have failed here.
    pub(super) fn set_arrival_rates(&mut self, rates_per_node: &[f64], in_service: usize) {
        let is_in_service = self.is_in_service();
        let others = self.others_among(in_service).max(1) as f64;
        for (retries, (rate, own_retries)) in
            rates_per_node.iter().zip(&self.retry_rates).enumerate()
        {
            let sent = if is_in_service { (rate - own_retries / others).max(0.0) } else { 0.0 };
            self.lost[retries] = sent * self.lost_share;
            self.arriving[retries] = sent - self.lost[retries];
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
        let is_empty = self.backlog == 0.0 && self.waiting.is_empty();
        is_healthy && is_empty && total(&self.to_retry) + total(&self.retry_rates) == 0.0
    }

    /// Whether its backlog stays empty, and no attempt fails.
    pub(super) fn keeps_up(&self, limits: ServerLimits) -> bool {
        let has_failures =
            total(&self.lost) + total(&self.to_retry) + total(&self.retry_rates) > 0.0;
        self.backlog == 0.0
            && total(&self.arriving) <= self.present_capacity(limits)
            && !has_failures
    }

    /// Whether the node has too much work, or none although it could work.
    pub(super) fn is_strained(&self, limits: ServerLimits) -> bool {
        match self.disruption {
            Some(disruption) => disruption.cause == FailureCause::FalsePositive,
            None => {
                self.is_removed || self.backlog > 0.0 || total(&self.arriving) > limits.capacity
            }
        }
    }

    /// How many of the requests that arrive in some seconds find room, and how many requests it
    /// serves meanwhile.
    fn admitted_and_served(&self, seconds: f64, limits: ServerLimits) -> (f64, f64) {
        let can_serve = self.present_capacity(limits) * seconds;
        let room = match self.disruption {
            Some(Disruption { symptom: Symptom::Refused, .. }) => 0.0,
            _ if self.is_reached => (limits.max_backlog - self.backlog + can_serve).max(0.0),
            // Only the clients wait, and their number has no limit.
            _ => f64::INFINITY,
        };
        let admitted = room.min(total(&self.arriving) * seconds);
        (admitted, can_serve.min(self.backlog + admitted))
    }

    /// Its work after some seconds in which nothing changes.
    pub(super) fn work_after(&self, seconds: f64, limits: ServerLimits) -> Work {
        let (admitted, served) = self.admitted_and_served(seconds, limits);
        // A probe can get through to a node that clients do not reach.
        let waiting = if self.is_reached { self.backlog + admitted - served } else { 0.0 };
        Work { waiting: waiting / limits.capacity, done: (self.done + served) / limits.capacity }
    }

    /// Lets these seconds pass. Returns the requests that it refuses.
    pub(super) fn flow(&mut self, seconds: f64, step: u64, limits: ServerLimits) -> Option<Batch> {
        let rate = total(&self.arriving);
        if self.backlog == 0.0 && rate <= self.present_capacity(limits) {
            return None;
        }
        let (admitted, served) = self.admitted_and_served(seconds, limits);
        let cause = self.cause_or(FailureCause::Overload);
        // The admitted requests are the arrivals of `admitted / rate` seconds. The arrivals of the
        // remaining seconds are refused.
        if admitted > 0.0 {
            self.admit(Batch::of_rates(&self.arriving, admitted / rate, step, cause));
        }

        self.serve(served);
        self.backlog = self.backlog + admitted - served;
        if self.backlog == 0.0 {
            self.abandoned = 0.0;
            self.waiting.clear();
        }

        (admitted < rate * seconds)
            .then(|| Batch::of_rates(&self.arriving, seconds - admitted / rate, step, cause))
    }

    /// The attempts in some seconds that fail on its degraded links.
    pub(super) fn lost_on_the_way(&self, seconds: f64, step: u64) -> Option<Batch> {
        (self.lost_share > 0.0)
            .then(|| Batch::of_rates(&self.lost, seconds, step, FailureCause::Pause))
    }

    fn admit(&mut self, batch: Batch) {
        if let Some(last) = self.waiting.back_mut()
            && last.step == batch.step
        {
            for (waiting, new) in last.attempts.iter_mut().zip(batch.attempts) {
                *waiting += new;
            }
        } else {
            self.waiting.push_back(batch);
        }
    }

    /// Serves this many requests, the oldest first.
    fn serve(&mut self, requests: f64) {
        self.done += requests;
        // The abandoned requests are the oldest, so they use up the capacity first.
        let in_vain = requests.min(self.abandoned);
        self.abandoned -= in_vain;

        let mut rest = requests - in_vain;
        while rest > 0.0
            && let Some(first) = self.waiting.front_mut()
        {
            let waiting = total(&first.attempts);
            if rest < waiting {
                for requests in &mut first.attempts {
                    *requests *= 1.0 - rest / waiting;
                }
                return;
            }
            rest -= waiting;
            self.waiting.pop_front();
        }
    }

    /// Returns the requests of a step that still wait. Their clients give up.
    pub(super) fn time_out(&mut self, step: u64) -> Option<Batch> {
        if self.waiting.front()?.step > step {
            return None;
        }

        let batch = self.waiting.pop_front()?;
        if self.is_reached {
            self.abandoned += total(&batch.attempts);
        } else {
            // These requests never arrived, so they leave no work behind.
            self.done += total(&batch.attempts);
            self.backlog = self.abandoned
                + self.waiting.iter().map(|batch| total(&batch.attempts)).sum::<f64>();
        }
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
            .then(|| Batch::of_rates(&self.retry_rates, seconds, step, cause))
    }

    /// Spreads the retries of the last step over the next one, which lasts `seconds`.
    pub(super) fn begin_retries(&mut self, seconds: f64) {
        for (rate, failed) in self.retry_rates.iter_mut().zip(&mut self.to_retry) {
            *rate = std::mem::take(failed) / seconds;
        }
    }
}
