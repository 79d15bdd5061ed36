//! What lost pings say about a network: single losses, outages and lossy periods.
//!
//! A *loss group* is a run of pings that were lost in a row. Here `.` is a reply and `x` a loss:
//!
//! ```text
//! ......x..............xxxxxxxx..............x.x..x.xx.x..x..............
//!   single loss         outage                lossy period
//! ```
//!
//! - A *single loss* is a group of one ping. Single losses give the rate of packet loss.
//! - An *outage* is a longer group that this rate does not explain.
//! - A *lossy period* has more groups close together than chance would bring.
//!
//! The last two become events, which a simulation replays. All times are in seconds.

use std::cmp::Reverse;

use super::{Begins, LogEvent, Ping, PingLog, Position, ReplayKind};
use crate::statistics::TAIL;
use crate::statistics::special::poisson_limits;
use crate::units::numbers::counted;

/// Pings that were lost in a row. There is at least one.
#[derive(Clone, Copy)]
pub(super) struct LossGroup {
    /// When its first ping was sent.
    start: Position,
    pings: usize,
    /// The sum of their intervals.
    length: f64,
}

/// A period in which losses are much more frequent than on average.
pub(super) struct LossyPeriod {
    pub event: LogEvent,
    /// How many of its losses hit only one ping.
    pub single_losses: usize,
}

/// The lost pings of a log.
pub(super) struct Losses<'a> {
    log: &'a PingLog,
    /// The usual time between two pings.
    interval: f64,
    /// All loss groups, in the order of time.
    pub groups: Vec<LossGroup>,
    /// All lossy periods, in the order of time.
    pub periods: Vec<LossyPeriod>,
}

impl Losses<'_> {
    pub(super) fn of(log: &PingLog) -> Losses<'_> {
        let is_lost = |ping: &Ping| ping.round_trip.is_none();
        let mut groups = Vec::new();
        let continues = |ping: &Ping, next: &Ping| {
            is_lost(ping) == is_lost(next) && next.begins != Begins::Host
        };
        for run in log.entries.chunk_by(continues) {
            if is_lost(&run[0]) {
                let length = run.iter().map(|ping| ping.interval).sum();
                groups.push(LossGroup { start: run[0].sent, pings: run.len(), length });
            }
        }

        let interval = log.interval();
        let periods = lossy_periods(log, &groups, interval);
        Losses { log, interval, groups, periods }
    }

    /// The loss groups that are outages, the longest first.
    ///
    /// Packet loss also hits several pings in a row by chance. It will do so in a simulation, too,
    /// so replaying those groups would count them twice. For example, 200 single losses at a rate
    /// of 1 % come with about 2 pairs. If the log has 3 pairs, none is an outage. If it has 20, 18
    /// are.
    pub(super) fn outage_groups(&self) -> Vec<LossGroup> {
        /// Fewer single losses do not show how often chance brings several in a row.
        const MIN_LOSSES_FOR_RATE: usize = 20;

        let (singles, mut candidates): (Vec<LossGroup>, _) =
            self.groups.iter().partition(|group| group.pings == 1);

        // Among groups of equal length, those in lossy periods come first. Chance is most likely to
        // have caused them, so the loop below drops groups from the front.
        let is_outside_periods = |group: &LossGroup| self.loss_in_period(group).is_none();
        candidates.sort_by_cached_key(|group| (Reverse(group.pings), is_outside_periods(group)));
        if singles.len() < MIN_LOSSES_FOR_RATE {
            return candidates;
        }

        // After each reply, a loss group either begins or does not. So groups per reply estimate
        // the probability of a loss, and a long outage counts no more than a single loss.
        let usual_groups = self.groups.iter().filter(|group| is_outside_periods(group)).count();
        let usual_loss = usual_groups as f64 / self.log.round_trips().count() as f64;
        let loss_at = |group| self.loss_in_period(group).unwrap_or(usual_loss);
        let loss_at_singles = Vec::from_iter(singles.iter().map(loss_at));

        let mut outages = Vec::new();
        for equally_long in candidates.chunk_by(|one, other| one.pings == other.pings) {
            // For each single loss at a probability of `p`, chance brings `p` pairs, `p²` triples,
            // and so on.
            let further_losses = (equally_long[0].pings - 1) as f64;
            let expected_by_chance: f64 =
                loss_at_singles.iter().map(|loss| libm::pow(*loss, further_losses)).sum();
            let are_significantly_more =
                expected_by_chance < poisson_limits(equally_long.len() as f64, TAIL).low;
            if are_significantly_more {
                outages.extend(&equally_long[expected_by_chance as usize..]);
            }
        }
        outages
    }

    /// The probability that a ping or its reply is lost, if this group starts in a lossy period.
    fn loss_in_period(&self, group: &LossGroup) -> Option<f64> {
        for LossyPeriod { event, .. } in &self.periods {
            if (0.0..event.length).contains(&(group.start.at - event.start.at)) {
                // This is `1 - (1 - one_way)²`.
                return event.loss.map(|one_way| one_way * (2.0 - one_way));
            }
        }
        None
    }

    /// The `limit` longest outages, and the number of all other lost pings.
    pub(super) fn outages(&self, limit: usize) -> (Vec<LogEvent>, usize) {
        let mut outages = self.outage_groups();
        outages.truncate(limit);

        let events = outages.iter().map(|group| self.outage(group, &outages)).collect();
        let other_losses = lost_pings(&self.groups) - lost_pings(&outages);
        (events, other_losses)
    }

    /// The event for `group`, which is one of `outages`.
    ///
    /// Pings show the length of an outage only to within an interval on either side:
    ///
    /// ```text
    /// pings          .    x    x    x    .
    /// at least            |---------|         2 intervals
    /// on average          |--------------|    3 intervals, one for each lost ping
    /// at most        |-------------------|    4 intervals
    /// ```
    ///
    /// Several outages of about the same length fall differently between the pings, so together
    /// they show how long they are, and each gets the average. An outage without a similar one
    /// gets the longest time that it may have lasted.
    pub(super) fn outage(&self, group: &LossGroup, outages: &[LossGroup]) -> LogEvent {
        let cause = counted(group.pings as f64, "lost ping");
        let mut event = self.log.event(ReplayKind::Outage, group.start, group.length, &cause);

        // `similar` includes this outage itself.
        let similar = outages.iter().filter(|other| other.pings.abs_diff(group.pings) <= 1);
        let is_only_one_of_its_length = similar.take(2).count() == 1;
        if is_only_one_of_its_length {
            event.start = event.start.plus(-self.interval);
            event.length += self.interval;
        }
        event
    }
}

/// All lossy periods, in the order of time. The average loss would hide that their losses often
/// coincide.
///
/// Loss groups form a *cluster* while they follow each other in less than half their mean
/// distance. A cluster can have *dense parts*, in which many groups are much closer still.
///
/// 1. A cluster that is too unlikely to be chance is a period as a whole, unless at least half
///    of its groups are in dense parts.
/// 2. Otherwise, each of its dense parts is a period.
///
/// For example, 100 groups in a day have a mean distance of 14 minutes. In such a log:
///
/// | cluster                                           | lossy period               |
/// |---------------------------------------------------|----------------------------|
/// | 4 single losses in 10 minutes                     | none: chance explains them |
/// | 4 single losses in 20 seconds                     | all 4, by rule 1           |
/// | 10 losses in a minute, and one 5 minutes later    | the first 10, by rule 2    |
fn lossy_periods(log: &PingLog, groups: &[LossGroup], interval: f64) -> Vec<LossyPeriod> {
    const MIN_DENSE_GROUPS: usize = 6;
    const TIMES_CLOSER_THAN_AVERAGE: f64 = 10.0;
    const MAX_DENSE_SECONDS_APART: f64 = 60.0;

    let mean_distance = log.duration / groups.len() as f64;
    let dense_distance = (mean_distance / TIMES_CLOSER_THAN_AVERAGE).min(MAX_DENSE_SECONDS_APART);

    let mut lossy = Vec::new();
    for cluster in split_at_gaps(groups, mean_distance / 2.0) {
        let mut dense_parts = split_at_gaps(cluster, dense_distance);
        dense_parts.retain(|part| part.len() >= MIN_DENSE_GROUPS);
        let is_mostly_dense = 2 * dense_parts.concat().len() >= cluster.len();
        if is_too_unlikely(cluster, groups.len(), mean_distance) && !is_mostly_dense {
            lossy.push(cluster);
        } else {
            lossy.extend(dense_parts);
        }
    }
    lossy.into_iter().map(|groups| lossy_period(log, groups, interval)).collect()
}

/// The period from the first to the last of these groups, with the packet loss in that time.
fn lossy_period(log: &PingLog, groups: &[LossGroup], interval: f64) -> LossyPeriod {
    let length = first_to_last(groups) + interval;
    let sent = (length / interval) as usize;
    // Each group counts as one loss, because the rest of it is an outage.
    let lost = groups.len();
    // At least half of the pings are taken to have a reply.
    let replies = sent.saturating_sub(lost).max(lost);

    let mut event = log.event(ReplayKind::Loss, groups[0].start, length, &format!("{lost} losses"));
    event.loss = Some(one_way_loss(lost, replies));
    LossyPeriod { event, single_losses: single_losses(groups) }
}

/// Splits the groups wherever two of them start at least `gap` apart.
fn split_at_gaps(groups: &[LossGroup], gap: f64) -> Vec<&[LossGroup]> {
    groups.chunk_by(|one, next| next.start.at - one.start.at < gap).collect()
}

/// The packet loss in one direction. A ping travels both ways, so a share of `(1 - loss)²` gets a
/// reply. For example, 19 lost pings in 100 mean a loss of 10 %.
pub(super) fn one_way_loss(lost: usize, replies: usize) -> f64 {
    1.0 - libm::sqrt(replies as f64 / (lost + replies) as f64)
}

/// The number of pings in these groups.
pub(super) fn lost_pings(groups: &[LossGroup]) -> usize {
    groups.iter().map(|group| group.pings).sum()
}

/// How many of these groups have only one ping.
pub(super) fn single_losses(groups: &[LossGroup]) -> usize {
    groups.iter().filter(|group| group.pings == 1).count()
}

/// The time from the start of the first group to the start of the last.
fn first_to_last(groups: &[LossGroup]) -> f64 {
    groups[groups.len() - 1].start.at - groups[0].start.at
}

/// Whether a cluster has several single losses, and independent losses would hardly ever form it
/// anywhere in a log with `all_groups` loss groups.
///
/// If `λ` groups are expected in the time of the cluster, `k` further ones follow its first with a
/// probability of at most `λ^k / k!` (Poisson). Any group of the log could have been the first.
fn is_too_unlikely(cluster: &[LossGroup], all_groups: usize, mean_distance: f64) -> bool {
    const MIN_SINGLE_LOSSES: usize = 3;
    const MAX_CHANCE: f64 = 0.001;

    let expected = first_to_last(cluster) / mean_distance;
    let mut chance = all_groups as f64;
    for k in 1..cluster.len() {
        chance = chance * expected / k as f64;
    }
    single_losses(cluster) >= MIN_SINGLE_LOSSES && chance < MAX_CHANCE
}
