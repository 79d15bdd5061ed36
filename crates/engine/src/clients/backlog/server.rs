//! One node and its backlog.
//!
//! A node that works admits requests while its backlog has room, and serves them as fast as its
//! capacity allows. If 60 requests per second arrive and it can serve 50, its backlog grows by 10
//! per second. Once the backlog is full, the node refuses 10 per second.
//!
//! A node with a fault serves nothing:
//!
//! - If it is paused or hung, it still admits requests, and works on them afterwards.
//! - If it is starting, or its host refuses connections, requests fail at once.
//! - If it is cut off or silently gone, requests do not reach it. Its queue then stands for the
//!   clients that wait, so it has no limit, and a request that times out leaves no work behind.
//!   A node that is only cut off still works off the requests that had reached it.
//!
//! Time advances in short *steps*. The requests of one step are a *batch*, and time out together.
//! `Attempts` lists requests by their retries: `[40.0, 5.0]` are 40 first attempts and 5 retries.

use std::collections::VecDeque;

use super::queue::{Attempts, Batch, RequestQueue, total};
use super::steps::Steps;
use crate::clients::links::FailureShares;
use crate::clients::timeline::{Disruption, Symptom};
use crate::clients::{Clients, FailureCause};
use crate::history::Status;
use crate::load::Work;
use crate::truth::StopReason;

#[derive(Clone)]
pub(super) struct Server {
    /// The requests that the node can serve per second.
    capacity: f64,
    /// The requests that can wait.
    max_backlog: f64,
    queue: RequestQueue,

    /// Why the node serves no requests; `None` while it works.
    disruption: Option<Disruption>,
    /// Whether requests get to its process. Otherwise only their clients wait.
    is_reached: bool,
    /// Whether its process works, even if no requests get to it.
    is_working: bool,
    /// The share of attempts that fail on its degraded links. They take no capacity.
    link_failure_share: f64,
    /// Such attempts still succeed if the links heal within this many steps.
    spared_steps: u64,
    /// The attempts that wait for that, sorted by the step at whose end they fail.
    stuck_on_links: VecDeque<(u64, Batch)>,
    /// Why its process is gone; `None` while it runs.
    stop_reason: Option<StopReason>,
    /// Why it is marked down, if it is.
    pub verdict: Option<FailureCause>,
    /// The same as far as clients have learned it. They avoid the node while this is set.
    pub removal: Option<FailureCause>,

    /// The attempts that arrive.
    arriving_per_s: Attempts,
    /// The attempts that are sent to the node, but fail on its degraded links.
    lost_per_s: Attempts,
    /// The requests that have failed here in this step, and will be tried again.
    pub to_retry: Attempts,
    /// The retries that other nodes get because of failures here in the last step.
    retries_per_s: Attempts,
}

impl Server {
    pub(super) fn new(clients: &Clients, attempts: usize) -> Server {
        let zeros = Attempts::from_iter(std::iter::repeat_n(0.0, attempts));
        Server {
            capacity: clients.capacity_per_s(),
            max_backlog: clients.backlog.map_or(0.0, f64::from),
            queue: RequestQueue::default(),
            disruption: None,
            is_reached: true,
            is_working: true,
            link_failure_share: 0.0,
            spared_steps: 0,
            stuck_on_links: VecDeque::new(),
            stop_reason: None,
            verdict: None,
            removal: None,
            arriving_per_s: zeros.clone(),
            lost_per_s: zeros.clone(),
            to_retry: zeros.clone(),
            retries_per_s: zeros,
        }
    }

    /// Lets some seconds of a step pass. Returns the attempts that fail at once.
    pub(super) fn flow(
        &mut self,
        seconds: f64,
        step: u64,
        nodes_in_service: usize,
    ) -> [Option<Batch>; 2] {
        let cause = self.cause_or(FailureCause::Overload);
        if self.is_working && !self.is_reached {
            self.queue.serve_abandoned(self.capacity * seconds);
        }
        let refused = self.admit_and_serve(seconds, step, cause);
        if total(&self.lost_per_s) > 0.0 {
            let batch = Batch::of_rates(&self.lost_per_s, seconds, step, FailureCause::NETWORK);
            let last_step = step + self.spared_steps;
            let position = self.stuck_on_links.partition_point(|(other, _)| *other <= last_step);
            self.stuck_on_links.insert(position, (last_step, batch));
        }
        // All other nodes may have gone out of service since the last attempt.
        let retries_without_node = (self.others_among(nodes_in_service) == 0)
            .then(|| Batch::of_rates(&self.retries_per_s, seconds, step, cause));
        [refused, retries_without_node]
    }

    /// Moves the requests of some seconds through the queue. Returns those that find no room.
    fn admit_and_serve(&mut self, seconds: f64, step: u64, cause: FailureCause) -> Option<Batch> {
        let rate = total(&self.arriving_per_s);
        if self.queue.length() == 0.0 && rate <= self.present_capacity() {
            return None;
        }
        let (admitted, served) = self.admitted_and_served(rate, seconds);

        if admitted > 0.0 {
            self.queue.admit(admitted, &self.arriving_per_s, step, cause);
        }
        self.queue.serve(served);

        // The admitted requests are the arrivals of `admitted / rate` seconds. The arrivals of the
        // remaining seconds are refused.
        (admitted < rate * seconds)
            .then(|| Batch::of_rates(&self.arriving_per_s, seconds - admitted / rate, step, cause))
    }

    /// How many of the requests that arrive at `rate` for some seconds find room, and how many
    /// requests the node serves meanwhile.
    fn admitted_and_served(&self, rate: f64, seconds: f64) -> (f64, f64) {
        let can_serve = self.present_capacity() * seconds;
        let room = match self.disruption {
            Some(Disruption { symptom: Symptom::Refused, .. }) => 0.0,
            _ if self.is_reached => (self.max_backlog - self.queue.length() + can_serve).max(0.0),
            // Only the clients wait, and their number has no limit.
            _ => f64::INFINITY,
        };
        let admitted = room.min(rate * seconds);
        (admitted, can_serve.min(self.queue.length() + admitted))
    }

    /// Returns the requests of a step that still wait. Their clients give up.
    pub(super) fn time_out(&mut self, step: u64) -> Option<Batch> {
        let batch =
            if self.is_reached { self.queue.abandon(step)? } else { self.queue.withdraw(step)? };
        Some(Batch { cause: self.cause_or(batch.cause), ..batch })
    }

    /// Returns the next attempts for which the links have not healed in time.
    pub(super) fn time_out_on_links(&mut self, step: u64) -> Option<Batch> {
        let (last_step, _) = self.stuck_on_links.front()?;
        if *last_step > step {
            return None;
        }
        self.stuck_on_links.pop_front().map(|(_, batch)| batch)
    }

    /// Spreads the retries of the last step over the next one, which lasts `seconds`.
    pub(super) fn begin_retries(&mut self, seconds: f64) {
        for (rate, failed) in self.retries_per_s.iter_mut().zip(&mut self.to_retry) {
            *rate = std::mem::take(failed) / seconds;
        }
    }

    /// Updates the state of the node and its links. If its process has ended or started, or a delay
    /// has ended, the waiting requests fail, and are returned.
    pub(super) fn set_statuses(
        &mut self,
        statuses: &[Status],
        links: FailureShares,
        steps: &Steps,
    ) -> Vec<Batch> {
        let was_delayed = self.disruption == Some(Disruption::DELAY);
        let old_stop_reason = self.stop_reason.take();
        let is_paused = statuses.iter().any(|status| matches!(status, Status::Paused(_)));
        let is_cut_off = statuses.contains(&Status::CutOff) || links.failing == 1.0;
        let crash = statuses.iter().find(|status| matches!(status, Status::Crashed { .. }));

        self.disruption = if let Some(&Status::Crashed { refuses_connections, reason }) = crash {
            self.stop_reason = Some(reason);
            Some(Disruption::of_stop(refuses_connections, reason))
        } else if statuses.contains(&Status::Starting) {
            Some(Disruption::START)
        } else if statuses.contains(&Status::Hung) {
            Some(Disruption::HANG)
        } else if is_paused {
            Some(Disruption::PAUSE)
        } else {
            None
        };
        self.is_working = self.disruption.is_none();
        if self.is_working && is_cut_off {
            self.disruption = Disruption::of_links(links).or(Some(Disruption::OUTAGE));
        }
        self.is_reached = crash.is_none() && !is_cut_off;
        // During a disruption, all attempts count under its cause, and none as lost on the links.
        self.link_failure_share = if self.disruption.is_none() { links.failing } else { 0.0 };
        self.spared_steps = steps.within(links.spared);
        if links.failing == 0.0 {
            self.stuck_on_links.clear();
        }

        if !statuses.contains(&Status::MarkedDown) {
            self.verdict = None;
        } else if self.verdict.is_none() || self.stop_reason == Some(StopReason::Left) {
            // A node that leaves is marked down while it drains, and only stops afterwards.
            self.verdict = Some(self.cause_of_verdict_now());
        }

        match (old_stop_reason, self.stop_reason) {
            (None, Some(reason)) | (Some(reason), None) => {
                self.queue.fail_all(FailureCause::of_stop(reason))
            }
            _ if was_delayed && self.disruption != Some(Disruption::DELAY) => {
                std::iter::from_fn(|| self.queue.withdraw(u64::MAX)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn cause_of_verdict_now(&self) -> FailureCause {
        match self.disruption {
            Some(Disruption { cause, .. }) if cause.justifies_verdict() => cause,
            _ => FailureCause::FalsePositive,
        }
    }

    /// The cause under which requests fail if no node at all is in service. A needless removal is
    /// not to blame for the time in which the node has really failed.
    pub(super) fn cause_of_removal(&self) -> FailureCause {
        match self.removal {
            Some(cause) if cause.justifies_verdict() => cause,
            _ => self.cause_of_verdict_now(),
        }
    }

    /// Whether clients send requests to the node, no matter whether it works.
    pub(super) fn is_in_service(&self) -> bool {
        self.stop_reason != Some(StopReason::NotJoined) && self.removal.is_none()
    }

    /// How many of the nodes in service are left without this one.
    pub(super) fn others_among(&self, nodes_in_service: usize) -> usize {
        let this_node = usize::from(self.is_in_service());
        nodes_in_service.saturating_sub(this_node)
    }

    /// How many attempts per second each other node gets after failures here, of those that have
    /// this number of `retries`.
    pub(super) fn retry_rate_per_other_node(&self, retries: usize, nodes_in_service: usize) -> f64 {
        self.retries_per_s[retries] / self.others_among(nodes_in_service).max(1) as f64
    }

    /// Sets the rates that arrive: what each node in service gets, without the retries of requests
    /// that have failed here.
    pub(super) fn set_arrival_rates(&mut self, rates_per_node: &[f64], nodes_in_service: usize) {
        for (retries, rate) in rates_per_node.iter().enumerate() {
            let own_retries = self.retry_rate_per_other_node(retries, nodes_in_service);
            let sent = if self.is_in_service() { (rate - own_retries).max(0.0) } else { 0.0 };
            self.lost_per_s[retries] = sent * self.link_failure_share;
            self.arriving_per_s[retries] = sent - self.lost_per_s[retries];
        }
    }

    /// The cause of the node's disruption, or `default` if the node works.
    fn cause_or(&self, default: FailureCause) -> FailureCause {
        self.disruption.map_or(default, |disruption| disruption.cause)
    }

    /// The requests that it serves per second now: none during a disruption.
    fn present_capacity(&self) -> f64 {
        if self.disruption.is_none() { self.capacity } else { 0.0 }
    }

    /// Whether steps can skip this node, as long as its share of the requests is within its
    /// capacity.
    pub(super) fn is_unaffected(&self) -> bool {
        let is_healthy =
            self.is_in_service() && self.disruption.is_none() && self.link_failure_share == 0.0;
        let has_no_retries = total(&self.to_retry) + total(&self.retries_per_s) == 0.0;
        is_healthy && self.queue.is_empty() && has_no_retries
    }

    /// Whether its backlog stays empty, and no attempt fails.
    pub(super) fn keeps_up(&self) -> bool {
        let has_failures =
            total(&self.lost_per_s) + total(&self.to_retry) + total(&self.retries_per_s) > 0.0;
        self.queue.length() == 0.0
            && total(&self.arriving_per_s) <= self.present_capacity()
            && !has_failures
            && self.stuck_on_links.is_empty()
    }

    pub(super) fn is_disrupted(&self) -> bool {
        self.disruption.is_some()
    }

    /// Whether the node has too much work, or none although it could work.
    pub(super) fn is_strained(&self) -> bool {
        match self.disruption {
            // An action has stopped the node, although it was healthy.
            Some(disruption) => disruption.cause == FailureCause::FalsePositive,
            None => {
                self.removal.is_some()
                    || self.queue.length() > 0.0
                    || total(&self.arriving_per_s) > self.capacity
            }
        }
    }

    /// Its work after some seconds in which nothing changes.
    ///
    /// `done` includes the requests of these seconds even if they are served at once, which `flow`
    /// does not count. So it can go back, and should only be compared while there is a backlog.
    pub(super) fn work_after(&self, seconds: f64) -> Work {
        let (admitted, served) = self.admitted_and_served(total(&self.arriving_per_s), seconds);
        // A probe can get through to a node that clients do not reach.
        let waiting = if self.is_reached { self.queue.length() + admitted - served } else { 0.0 };
        Work {
            waiting: waiting / self.capacity,
            done: (self.queue.done() + served) / self.capacity,
        }
    }
}
