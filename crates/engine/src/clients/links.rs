//! The links between clients and nodes.
//!
//! Clients use TCP, so a lost packet only delays a request or its reply. An attempt fails if these
//! delays and the latency together exceed the timeout of the client. A node at which every
//! attempt fails is like a paused one: requests wait, and succeed if the fault ends in time.
//!
//! For example, if the timeout leaves room for no retransmission and 10 % of the packets are lost,
//! then 10 % of the attempts are `lost`, and 1 - 0.9² = 19 % are `failing`, because the reply must
//! arrive, too. The *usual* shares are those of the network without any fault.

use std::collections::BTreeMap;

use hbsim_base::units::Span;

use super::periods::{Periods, overlap, without_last};
use super::timeline::FOREVER;
use crate::history::{History, Status};
use crate::latencies::LatencyDistribution;
use crate::network::tcp::{default_rto, retransmission_timeout};
use crate::network::{BurstLoss, LinkQuality};
use crate::protocol::{Degradation, DegradedLinks, Latency, NodeId};

/// Linux gives up after this many retransmissions (`tcp_retries2`).
const MOST_RETRANSMISSIONS: u8 = 15;
/// The latency of a request is integrated in this many steps, which gives about two digits.
const LATENCY_STEPS: u32 = 32;
/// A smaller share of failed attempts is an error of rounding.
pub(super) const ROUNDING_ERROR: f64 = 1e-12;

/// What links do to the attempts of clients, as shares of all attempts.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct FailureShares {
    /// No reply comes in time.
    pub failing: f64,
    /// Not even the request arrives. The node executes the others, even if they fail.
    pub lost: f64,
    /// The median latency of a request. In the shares that a fault adds, it is the added latency.
    pub latency: Span,
    /// How long a request can wait at its node: the timeout without the median round trip.
    pub longest_wait: Span,
    /// Attempts in this last part of a degradation succeed, because the links heal in time.
    pub spared: Span,
}

/// The share of attempts that fail, without the attempts that outlast a degradation.
pub(super) fn failing_until_healed(shares: &Periods<FailureShares>) -> Periods<f64> {
    let harmful: Periods<_> = shares.iter().filter(|(_, shares)| shares.failing > 0.0).collect();
    let mut failing = Periods::default();
    for (until_healed, ()) in harmful.with_value(()).iter() {
        for (period, shares) in harmful.within(until_healed.clone()) {
            let too_early = without_last(&until_healed, shares.spared);
            failing.push(overlap(&period, &too_early), shares.failing);
        }
    }
    failing
}

/// The share of attempts that meet at least one of two independent obstacles.
pub(super) fn either(one: f64, other: f64) -> f64 {
    one + (1.0 - one) * other
}

/// The inverse of [`either`]: what a fault adds to the `usual` failures, as a share of the attempts
/// that usually get through.
fn beyond(usual: f64, all: f64) -> f64 {
    if all > usual { (all - usual) / (1.0 - usual) } else { 0.0 }
}

/// What degradations do to the two directions of a link.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct RoundTrip {
    request: LinkQuality,
    reply: LinkQuality,
}

impl RoundTrip {
    pub(super) const UNCHANGED: RoundTrip =
        RoundTrip { request: LinkQuality::UNCHANGED, reply: LinkQuality::UNCHANGED };

    pub(super) fn degrade_request(&mut self, degradation: &Degradation) {
        self.request = self.request.combine(LinkQuality::of(degradation));
    }

    pub(super) fn degrade_reply(&mut self, degradation: &Degradation) {
        self.reply = self.reply.combine(LinkQuality::of(degradation));
    }
}

/// How clients reach the nodes.
pub struct Links {
    /// The latency and the packet loss of the network, to which a degradation adds.
    latency: LatencyDistribution,
    loss: f64,
    bursts: Option<BurstLoss>,
    /// What happens to attempts without any fault.
    pub(super) usual: FailureShares,
    timeout: Span,
    /// The last result. A fault that recurs has the same quality thousands of times.
    cached_shares: Option<(RoundTrip, FailureShares)>,
}

impl Links {
    pub(super) fn new(
        latency: &LatencyDistribution,
        loss: f64,
        bursts: Option<BurstLoss>,
        timeout: Span,
    ) -> Links {
        let mut links = Links {
            latency: latency.clone(),
            loss,
            bursts,
            usual: FailureShares::default(),
            timeout,
            cached_shares: None,
        };
        links.usual = links.total_shares(RoundTrip::UNCHANGED);
        links
    }

    /// For each node that was ever degraded: when which share of the attempts failed on the way.
    pub(super) fn shares_by_node(
        &mut self,
        history: &History,
    ) -> BTreeMap<NodeId, Periods<FailureShares>> {
        let mut by_node: BTreeMap<NodeId, Periods<FailureShares>> = BTreeMap::new();
        // The start and the shares of each node's period that has not ended yet.
        let mut ongoing = BTreeMap::new();
        for change in history.changes() {
            if let Some((start, shares)) = ongoing.remove(&change.node) {
                by_node.entry(change.node).or_default().push(start..change.time, shares);
            }
            let shares = self.added_shares(history, &change.statuses);
            if shares.failing > 0.0 || shares.latency > Span::ZERO {
                ongoing.insert(change.node, (change.time, shares));
            }
        }

        for (node, (start, shares)) in ongoing {
            by_node.entry(node).or_default().push(start..FOREVER, shares);
        }
        by_node
    }

    /// What happens to attempts on their way to a node with these statuses, and back. These are
    /// shares of the attempts that the usual network would have let through.
    pub(super) fn added_shares(&mut self, history: &History, statuses: &[Status]) -> FailureShares {
        let mut quality = RoundTrip::UNCHANGED;
        for status in statuses {
            let Status::Degraded(fault) = status else { continue };
            let degradation = &history.degradations[fault].degradation;
            quality.degrade_reply(degradation);
            if let DegradedLinks::ToAndFrom(_) = degradation.links {
                quality.degrade_request(degradation);
            }
        }
        self.shares_added_by(quality)
    }

    /// The same for any link of this quality.
    pub(super) fn shares_added_by(&mut self, quality: RoundTrip) -> FailureShares {
        if quality == RoundTrip::UNCHANGED {
            return FailureShares::default();
        }

        if let Some((last_quality, shares)) = self.cached_shares
            && last_quality == quality
        {
            return shares;
        }
        let all = self.total_shares(quality);
        let shares = FailureShares {
            failing: beyond(self.usual.failing, all.failing),
            lost: beyond(self.usual.lost, all.lost),
            latency: all.latency - self.usual.latency.min(all.latency),
            ..all
        };
        self.cached_shares = Some((quality, shares));
        shares
    }

    /// Sums over all combinations of how often the request and its reply are retransmitted.
    fn total_shares(&self, RoundTrip { request, reply }: RoundTrip) -> FailureShares {
        let latency = self.median_latency(request);
        let round_trip = latency + self.median_latency(reply);
        let requests = self.transmissions(request, round_trip);
        let replies = self.transmissions(reply, round_trip);
        let both = request.combine(reply);
        let latency_factor = f64::midpoint(request.latency_factor, reply.latency_factor);

        let mut succeeding = 0.0;
        for (request_delay, request_chance) in &requests {
            for (reply_delay, reply_chance) in &replies {
                let delay = *request_delay + *reply_delay + both.added_latency;
                let chance = request_chance * reply_chance;
                if delay <= self.timeout && chance > f64::EPSILON {
                    let too_slow = self.chance_too_slow(latency_factor, self.timeout - delay);
                    succeeding += chance * (1.0 - too_slow);
                }
            }
        }

        let arriving = requests.iter().map(|(_, chance)| chance).sum();
        let complement = |share: f64| if share < 1.0 - ROUNDING_ERROR { 1.0 - share } else { 0.0 };
        let longest_wait = self.timeout - round_trip.min(self.timeout);
        let spared = if both.loss(0.0) == 1.0 {
            self.timeout // As in a partition.
        } else if latency.max(round_trip - latency) >= self.timeout {
            Span::ZERO // A packet that is on its way stays late.
        } else if both.loss(0.0) == 0.0 {
            latency // The reply is no longer delayed.
        } else {
            self.timeout - latency // TCP repeats the lost packet.
        };
        FailureShares {
            failing: complement(succeeding),
            lost: complement(arriving),
            latency,
            longest_wait,
            spared,
        }
    }

    fn median_latency(&self, quality: LinkQuality) -> Span {
        quality.latency(Span::from_seconds(self.latency.quantile(0.5)))
    }

    /// How late each transmission of a packet is, and the chance that it is the first to arrive.
    fn transmissions(&self, quality: LinkQuality, round_trip: Span) -> Vec<(Span, f64)> {
        let loss = quality.loss(self.loss);
        let loss_good = self.bursts.map_or(loss, |bursts| either(loss, bursts.loss_good));
        let loss_bad = self.bursts.map_or(loss, |bursts| either(loss, bursts.loss_bad));
        let rto = default_rto(round_trip);

        let mut transmissions = Vec::new();
        let mut delay = Span::ZERO;
        // The chances that all transmissions so far were lost, and the link is now good or bad. A
        // retransmission often meets the same burst, so the mean loss would be far too optimistic.
        let share_bad = self.bursts.map_or(0.0, |bursts| bursts.share_bad());
        let mut good = 1.0 - share_bad;
        let mut bad = share_bad;
        for retransmissions in 0..=MOST_RETRANSMISSIONS {
            if delay > self.timeout || good + bad == 0.0 {
                break;
            }
            transmissions.push((delay, good * (1.0 - loss_good) + bad * (1.0 - loss_bad)));
            good *= loss_good;
            bad *= loss_bad;

            let wait = retransmission_timeout(rto, retransmissions);
            delay += wait;
            if let Some(bursts) = self.bursts {
                let drawn_anew = 1.0 - libm::exp(-bursts.draws_per_s() * wait.seconds());
                let healed = drawn_anew * (bad - share_bad * (good + bad));
                good += healed;
                bad -= healed;
            }
        }
        transmissions
    }

    /// The chance that a round trip takes longer than `limit`, with this factor on the latency.
    fn chance_too_slow(&self, factor: f64, limit: Span) -> f64 {
        let limit_s = limit.seconds() / factor;

        // Either both ways take more than half of the limit, or one is short and the other takes
        // the rest. So only short latencies are integrated, and a heavy tail counts in full.
        let chance_long = self.latency.tail(limit_s / 2.0);
        if chance_long < f64::EPSILON {
            return 0.0;
        }

        let chance_of_step = (1.0 - chance_long) / f64::from(LATENCY_STEPS);
        let short_latencies = (0..LATENCY_STEPS)
            .map(|n| self.latency.quantile((f64::from(n) + 0.5) * chance_of_step));
        let chance_one_short: f64 =
            short_latencies.map(|short| chance_of_step * self.latency.tail(limit_s - short)).sum();
        chance_long * chance_long + 2.0 * chance_one_short
    }
}
