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
use std::ops::Range;

use super::{LogEvent, Ping, PingLog, Position, ReplayKind, median};
use crate::statistics::TAIL;
use crate::statistics::special::poisson_limits;
use crate::units::numbers::counted;

/// Pings that were lost in a row. There is at least one.
#[derive(Clone, Copy)]
pub(super) struct LossGroup {
    /// When its first ping was sent.
    start: Position,
    /// The index of that ping in the log.
    index: usize,
    pings: usize,
    /// The sum of their intervals.
    length: f64,
}

/// A period in which losses are much more frequent than on average.
pub(super) struct LossyPeriod {
    start: Position,
    length: f64,
    /// The indices of its pings in the log.
    pings: Range<usize>,
    replies: usize,
    /// The probability that a ping is lost by chance, estimated without knowing the outages.
    chance_of_loss: f64,
}

/// How the lost pings are simulated. Each of them is in exactly one of the three parts.
pub(super) struct SimulatedLosses {
    pub outages: Vec<LogEvent>,
    pub periods: Vec<LogEvent>,
    /// The number of lost pings that give the usual packet loss.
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
        // Each file is a separate recording, so a group ends with its file.
        let continues = |ping: &Ping, next: &Ping| {
            is_lost(ping) == is_lost(next) && ping.sent.file == next.sent.file
        };
        let mut index = 0;
        for run in log.entries.chunk_by(continues) {
            if is_lost(&run[0]) {
                let length = run.iter().map(|ping| ping.interval).sum();
                groups.push(LossGroup { start: run[0].sent, index, pings: run.len(), length });
            }
            index += run.len();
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

        // The loss in a lossy period explains no group outside, so the two are judged apart.
        let is_outside_periods = |group: &LossGroup| self.loss_in_period(group).is_none();
        let class = |group: &LossGroup| (Reverse(group.pings), is_outside_periods(group));
        candidates.sort_by_cached_key(class);
        if singles.len() < MIN_LOSSES_FOR_RATE {
            return candidates;
        }

        // After each reply, a loss group either begins or does not. So groups per reply estimate
        // the probability of a loss, and a long outage counts no more than a single loss.
        let usual_groups = self.groups.iter().filter(|group| is_outside_periods(group)).count();
        let usual_loss = usual_groups as f64 / self.log.round_trips().count() as f64;
        let in_periods = Vec::from_iter(singles.iter().filter_map(|one| self.loss_in_period(one)));
        let outside = vec![usual_loss; singles.len() - in_periods.len()];

        let mut outages = Vec::new();
        for equally_long in candidates.chunk_by(|one, other| class(one) == class(other)) {
            let loss_at_singles =
                if is_outside_periods(&equally_long[0]) { &outside } else { &in_periods };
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
        let period = self.periods.iter().find(|period| period.pings.contains(&group.index))?;
        Some(period.chance_of_loss)
    }

    /// Divides the lost pings among the longest outages, the earliest periods, and the usual loss.
    pub(super) fn divide(&self, max_outages: usize, max_periods: usize) -> SimulatedLosses {
        let mut outages = self.outage_groups();
        outages.truncate(max_outages);
        let mut single_losses = lost_pings(&self.groups) - lost_pings(&outages);

        let mut periods = Vec::new();
        for period in self.periods.iter().take(max_periods) {
            let own_outages = outages.iter().filter(|group| period.pings.contains(&group.index));
            let in_outages: usize = own_outages.map(|group| group.pings).sum();
            let lost = period.pings.len() - period.replies - in_outages;
            if lost == 0 {
                continue;
            }
            single_losses -= lost;
            let cause = counted(lost as f64, "lost ping");
            let event = self.log.event(ReplayKind::Loss, period.start, period.length, &cause);
            periods.push(LogEvent { loss: Some(one_way_loss(lost, period.replies)), ..event });
        }

        let outages = outages.iter().map(|group| self.outage(group, &outages)).collect();
        SimulatedLosses { outages, periods, single_losses }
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
/// 2. Otherwise, each of its dense parts is a period. In an unlikely cluster, a part goes on until
///    a distance that is unusually long for that cluster.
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
    /// At a steady loss, one distance in a thousand is this many times as long as the median.
    const TIMES_LONGER_THAN_MEDIAN: f64 = 10.0;

    let mean_distance = log.duration / groups.len() as f64;
    let dense_distance = (mean_distance / TIMES_CLOSER_THAN_AVERAGE).min(MAX_DENSE_SECONDS_APART);

    let mut lossy = Vec::new();
    for cluster in split_at_gaps(groups, mean_distance / 2.0) {
        let dense_parts = |distance: f64| {
            let mut parts = split_at_gaps(cluster, distance);
            parts.retain(|part| part.len() >= MIN_DENSE_GROUPS);
            parts
        };
        let is_mostly_dense = 2 * dense_parts(dense_distance).concat().len() >= cluster.len();
        if !is_too_unlikely(cluster, groups.len(), mean_distance) {
            lossy.extend(dense_parts(dense_distance));
        } else if is_mostly_dense {
            let usual = median(cluster.windows(2).map(first_to_last)).unwrap_or_default();
            lossy.extend(dense_parts(dense_distance.max(TIMES_LONGER_THAN_MEDIAN * usual)));
        } else {
            lossy.push(cluster);
        }
    }
    lossy.into_iter().map(|groups| lossy_period(groups, interval)).collect()
}

/// The period from the first to the last of these groups.
fn lossy_period(groups: &[LossGroup], interval: f64) -> LossyPeriod {
    /// A probability near 1 would explain an outage of any length.
    const MAX_CHANCE_OF_LOSS: f64 = 0.5;

    let last = groups[groups.len() - 1];
    let pings = groups[0].index..last.index + last.pings;
    let replies = pings.len() - lost_pings(groups);
    LossyPeriod {
        start: groups[0].start,
        length: first_to_last(groups) + interval,
        pings,
        replies,
        chance_of_loss: (groups.len() as f64 / replies as f64).min(MAX_CHANCE_OF_LOSS),
    }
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
