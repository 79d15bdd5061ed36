//! What pings say about a network: latency, single losses, outages and slow replies.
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
//! - A *slow reply* takes much longer than the median. The other replies give the usual latency.
//! - A *gap* is a time in which no ping was sent, perhaps because the machine was frozen.
//!
//! The last four become events, which a simulation replays. All times are in seconds.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{
    Log, LogEntry, LogEvent, MIN_INTERVAL_SECONDS, Position, ReplayKind, file_error, median, ping,
    prometheus, sorted,
};
use crate::config::FileError;
use crate::statistics::TAIL;
use crate::statistics::special::poisson_limits;
use crate::units::numbers::{counted, short_duration, sort_by_number};

/// A reply is slow if it takes this much longer than the median.
const SLOW_SECONDS: f64 = 0.05;

/// The packet loss in one direction. A ping travels both ways, so a share of `(1 - loss)²` gets a
/// reply. For example, 19 lost pings in 100 mean a loss of 10 %.
pub(super) fn one_way_loss(lost: usize, replies: usize) -> f64 {
    1.0 - libm::sqrt(replies as f64 / (lost + replies) as f64)
}

/// Pings, of which at least one has a reply.
pub type PingLog = Log<Ping>;

/// One ping.
#[derive(Clone, Copy, Debug)]
pub struct Ping {
    /// When it was sent.
    pub sent: Position,
    /// The time until the next ping.
    pub(crate) interval: f64,
    /// `None` if it was lost.
    pub(crate) round_trip: Option<f64>,
    /// Whether it is the first ping of a command or of a host.
    pub(crate) begins: Begins,
}

/// The part of a log that begins with a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Begins {
    /// The ping continues the output of the same command.
    Nothing,
    /// The output of a command.
    Command,
    /// The pings to another host.
    Host,
}

/// A period in which losses are much more frequent than on average.
pub(super) struct LossyPeriod {
    pub event: LogEvent,
    /// How many of its losses hit only one ping.
    pub single_losses: usize,
}

impl LogEntry for Ping {
    fn position(&mut self) -> &mut Position {
        &mut self.sent
    }
}

impl PingLog {
    /// Reads the output of `ping`, or the result of a Prometheus range query.
    pub fn read(file: &str, text: &str) -> Result<PingLog, FileError> {
        let mut log = if prometheus::is_result(text) {
            prometheus::pings(file, text)?
        } else {
            ping::read(file, text)?
        };
        if log.round_trips().next().is_none() {
            let help =
                "expected lines such as: 64 bytes from 192.0.2.1: icmp_seq=1 ttl=57 time=12.3 ms";
            return Err(file_error(file, "holds no replies of a ping", help));
        }
        log.add_time_between(|_, next| next.begins == Begins::Command);
        Ok(log)
    }

    /// Accounts for the time between two parts of a log, such as two `ping` commands. `is_boundary`
    /// says whether two neighbouring pings are in different parts.
    ///
    /// Suppose that a script usually waits 2 s between its commands, but once 30 s pass. The
    /// machine may have been frozen, so 28 s are added to the interval of the ping before. A break
    /// of more than ten minutes is skipped instead, because somebody has probably stopped `ping`.
    ///
    /// If the ping before the break was lost, nothing shows that the host was reachable during the
    /// break. So all of it is added to that loss, however long it is.
    pub fn add_time_between(&mut self, is_boundary: fn(&Ping, &Ping) -> bool) {
        const LONGEST_FREEZE_SECONDS: f64 = 600.0;
        /// Time stamps in whole seconds can feign a shorter break.
        const SHORTEST_BREAK_SECONDS: f64 = 1.0;
        /// Among fewer breaks, the median does not tell a usual one from an unusual one.
        const MIN_BREAKS_FOR_USUAL_WAIT: usize = 3;

        // Only the wall clock of a single machine can show breaks.
        if self.period.is_none() {
            return;
        }
        let breaks = self.breaks(is_boundary);
        let usual_wait = match median(breaks.values().copied()) {
            Some(median) if breaks.len() >= MIN_BREAKS_FOR_USUAL_WAIT => median.max(0.0),
            _ => 0.0,
        };

        let mut added = 0.0;
        let mut skipped = 0.0;
        for (index, ping) in self.entries.iter_mut().enumerate() {
            ping.sent.at += added;
            let Some(&length) = breaks.get(&index) else { continue };
            let has_reply = ping.round_trip.is_some();
            let extra_time = if has_reply { length - usual_wait } else { length };
            if has_reply && extra_time > LONGEST_FREEZE_SECONDS {
                skipped += extra_time;
            } else if extra_time >= SHORTEST_BREAK_SECONDS {
                ping.interval += extra_time;
                added += extra_time;
            }
        }

        self.duration += added;
        if skipped > 0.0 {
            self.notes.push(format!(
                "Skipped {} in which ping was not running.",
                short_duration(skipped)
            ));
        }
    }

    /// The *break* at each boundary: how much more time has passed by the wall clock than the
    /// intervals of the pings account for. The key is the index of the ping before the boundary.
    fn breaks(&self, is_boundary: fn(&Ping, &Ping) -> bool) -> BTreeMap<usize, f64> {
        let mut breaks = BTreeMap::new();
        let mut last_dated = Position::default();
        for (index, ping) in self.entries.iter().enumerate() {
            if ping.sent.time.is_some() {
                last_dated = ping.sent;
            }
            if let Some(next) = self.entries.get(index + 1)
                && is_boundary(ping, next)
                && let Some(from) = last_dated.time
                && let Some(until) = next.sent.time
            {
                let by_wall_clock = until.unix - from.unix;
                let by_intervals = next.sent.at - last_dated.at;
                breaks.insert(index, by_wall_clock - by_intervals);
            }
        }
        breaks
    }

    /// The times of all replies.
    pub fn round_trips(&self) -> impl Iterator<Item = f64> {
        self.entries.iter().filter_map(|ping| ping.round_trip)
    }

    /// The median time of the replies.
    fn usual_round_trip(&self) -> f64 {
        median(self.round_trips()).unwrap_or_default()
    }

    /// The usual time between two pings.
    pub(crate) fn interval(&self) -> f64 {
        match median(self.entries.iter().map(|ping| ping.interval)) {
            Some(median) if median > MIN_INTERVAL_SECONDS => median,
            _ => self.duration / self.entries.len() as f64,
        }
    }

    /// The groups of pings that were lost in a row.
    fn loss_groups(&self) -> impl Iterator<Item = &[Ping]> {
        let groups = self.entries.chunk_by(|a, b| {
            a.round_trip.is_none() == b.round_trip.is_none() && b.begins != Begins::Host
        });
        groups.filter(|group| group[0].round_trip.is_none())
    }

    /// The loss groups that are outages, the longest first.
    ///
    /// Packet loss also hits several pings in a row by chance. It will do so in a simulation, too,
    /// so replaying those groups would count them twice. For example, 200 single losses at a rate
    /// of 1 % come with about 2 pairs. If the log has 3 pairs, none is an outage. If it has 20, 18
    /// are.
    fn outage_groups(&self) -> Vec<&[Ping]> {
        /// Fewer single losses do not show how often chance brings several in a row.
        const MIN_LOSSES_FOR_RATE: usize = 20;

        // Among groups of equal length, those in lossy periods come first, because chance is most
        // likely to have caused them.
        let periods = self.lossy_periods();
        let mut groups = Vec::from_iter(self.loss_groups().filter(|lost| lost.len() > 1));
        groups.sort_by_cached_key(|lost| {
            let is_outside_periods = loss_in_period(&periods, lost).is_none();
            (Reverse(lost.len()), is_outside_periods)
        });

        let probabilities = self.probabilities_at_single_losses(&periods);
        if probabilities.len() < MIN_LOSSES_FOR_RATE {
            return groups;
        }

        // If significantly more groups have a length than expected, the first ones are put down to
        // chance, and the rest are outages.
        let mut outages = Vec::new();
        for equally_long in groups.chunk_by(|one, other| one.len() == other.len()) {
            let expected = expected_by_chance(equally_long[0].len(), &probabilities);
            if expected < poisson_limits(equally_long.len() as f64, TAIL).low {
                outages.extend(&equally_long[expected as usize..]);
            }
        }
        outages
    }

    /// For each single loss, the probability that a ping is lost at that time.
    fn probabilities_at_single_losses(&self, periods: &[LossyPeriod]) -> Vec<f64> {
        // After each reply, a loss group either begins or does not. So groups per reply estimate
        // the probability of a loss, and a long outage counts no more than a single loss.
        let outside_periods =
            self.loss_groups().filter(|lost| loss_in_period(periods, lost).is_none());
        let usual_loss = outside_periods.count() as f64 / self.round_trips().count() as f64;

        let singles = self.loss_groups().filter(|lost| lost.len() == 1);
        singles.map(|lost| loss_in_period(periods, lost).unwrap_or(usual_loss)).collect()
    }

    /// The `limit` longest outages, and the number of all other lost pings.
    pub(super) fn outages(&self, limit: usize) -> (Vec<LogEvent>, usize) {
        let mut outages = self.outage_groups();
        outages.truncate(limit);
        let interval = self.interval();

        let events = outages.iter().map(|lost| self.outage(lost, &outages, interval)).collect();
        let other_losses = self.loss_groups().flatten().count() - outages.concat().len();
        (events, other_losses)
    }

    /// The event for `lost`, which is one of `outages`.
    ///
    /// An outage lasts from its first lost ping until the next ping with a reply. But it may have
    /// begun right after the last reply, one `interval` earlier. That is assumed, unless several
    /// `outages` of about the same length show how long they are.
    fn outage(&self, lost: &[Ping], outages: &[&[Ping]], interval: f64) -> LogEvent {
        let length = lost.iter().map(|ping| ping.interval).sum();
        let cause = counted(lost.len() as f64, "lost ping");
        let mut event = self.event(ReplayKind::Outage, lost[0].sent, length, &cause);

        // `similar` includes this outage itself.
        let similar = outages.iter().filter(|other| other.len().abs_diff(lost.len()) <= 1);
        let is_only_one_of_its_length = similar.take(2).count() == 1;
        if is_only_one_of_its_length {
            event.start = event.start.plus(-interval);
            event.length += interval;
        }
        event
    }

    /// All lossy periods. The average loss would hide that their losses often coincide.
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
    pub(super) fn lossy_periods(&self) -> Vec<LossyPeriod> {
        let groups = Vec::from_iter(self.loss_groups());
        let interval = self.interval();
        let mean_distance = self.duration / groups.len() as f64;

        let mut periods = Vec::new();
        for cluster in groups.chunk_by(|a, b| distance(a, b) < mean_distance / 2.0) {
            let dense_parts = dense_parts(cluster, mean_distance);
            let is_mostly_dense = 2 * dense_parts.concat().len() >= cluster.len();
            if is_too_unlikely(cluster, groups.len(), mean_distance) && !is_mostly_dense {
                periods.push(cluster);
            } else {
                periods.extend(dense_parts);
            }
        }
        periods.iter().map(|losses| self.lossy_period(losses, interval)).collect()
    }

    /// The period from the first to the last of these groups of lost pings.
    fn lossy_period(&self, losses: &[&[Ping]], interval: f64) -> LossyPeriod {
        // Each group counts as one loss, because the rest of it is an outage.
        let count = losses.len();
        let length = distance(losses[0], losses[count - 1]) + interval;
        // At least half of the pings are taken to have a reply.
        let replies = ((length / interval) as usize).saturating_sub(count).max(count);

        let start = losses[0][0].sent;
        let mut event = self.event(ReplayKind::Loss, start, length, &format!("{count} losses"));
        event.loss = Some(one_way_loss(count, replies));
        LossyPeriod { event, single_losses: single_losses(losses) }
    }

    /// The round trip above which a reply is slow. It is raised until at most `limit` replies are.
    pub(super) fn slow_threshold(&self, limit: usize) -> f64 {
        let times = sorted(self.round_trips());
        let longest_of_rest = times[(times.len() - 1).saturating_sub(limit)];
        longest_of_rest.max(self.usual_round_trip() + SLOW_SECONDS)
    }

    /// The replies that take longer than `threshold`.
    pub(super) fn slow_replies(&self, threshold: f64) -> Vec<LogEvent> {
        let usual = self.usual_round_trip();
        let interval = self.interval();

        let mut slow = Vec::new();
        for ping in &self.entries {
            if let Some(time) = ping.round_trip
                && time > threshold
            {
                let cause = format!("reply after {}", short_duration(time));
                let event = self.event(ReplayKind::Latency, ping.sent, interval, &cause);
                slow.push(LogEvent { latency: Some(time - usual), ..event });
            }
        }
        slow
    }

    /// The latency in one direction for each reply up to `threshold`, in ascending order.
    ///
    /// A usual round trip is split equally between the two directions. In an unusual one, all of
    /// the extra time may have been spent in one direction. So if the median is 10 ms, a round trip
    /// of 12 ms gives 6 ms, but one of 40 ms gives 35 ms.
    pub(super) fn one_way_latencies(&self, threshold: f64) -> Vec<f64> {
        let usual = self.usual_round_trip();
        let longest_usual = usual + usual.min(SLOW_SECONDS);
        let one_way =
            |time: f64| if time <= longest_usual { time / 2.0 } else { time - usual / 2.0 };
        sorted(self.round_trips().filter(|time| *time <= threshold).map(one_way))
    }

    /// The times in which no ping was sent, as pauses: the machine may have been frozen. The
    /// longest one comes first.
    pub(super) fn gaps(&self) -> Vec<LogEvent> {
        /// A busy machine starts a ping later by up to about this time, without being frozen.
        const SCHEDULING_DELAY: f64 = 0.1;
        /// Time stamps in whole seconds make a gap of this length in every second.
        const COARSE_STAMPS: f64 = 1.0;

        let interval = self.interval();
        // In a gap, at least one whole ping is missing, even if `ping` has waited for the reply.
        let is_gap = |ping: &Ping, tolerance: f64| {
            ping.round_trip
                .is_some_and(|round_trip| ping.interval > 2.0 * interval + round_trip + tolerance)
        };

        // If short gaps fill most of the log, they come from its time stamps.
        let short = self
            .entries
            .iter()
            .filter(|ping| is_gap(ping, SCHEDULING_DELAY) && !is_gap(ping, COARSE_STAMPS));
        let has_coarse_stamps = short.map(|ping| ping.interval).sum::<f64>() > self.duration / 2.0;
        let tolerance = if has_coarse_stamps { COARSE_STAMPS } else { SCHEDULING_DELAY };

        let mut gaps = Vec::new();
        for ping in self.entries.iter().filter(|ping| is_gap(ping, tolerance)) {
            gaps.push(self.event(ReplayKind::Pause, ping.sent, ping.interval, "no ping was sent"));
        }
        sort_by_number(&mut gaps, |gap| -gap.length);
        gaps
    }

    /// What the log contains, in a few sentences.
    pub(super) fn summary(&self) -> String {
        let lost = self.loss_groups().flatten().count();
        let outages = self.outage_groups();
        let longest = outages.first().map(|group| self.outage(group, &outages, self.interval()));
        let losses = match longest {
            None if lost == 0 => "None was lost.".to_owned(),
            None if self.loss_groups().count() < lost => {
                format!("{lost} lost. Chance explains those in a row.")
            }
            None => format!("{lost} lost, never 2 in a row."),
            Some(longest) => format!(
                "{lost} lost, {} of them in {}. Longest outage: {} {}.",
                outages.concat().len(),
                counted(outages.len() as f64, "outage"),
                short_duration(longest.length),
                longest.source
            ),
        };

        let periods = match self.lossy_periods().len() {
            0 => String::new(),
            count => format!(" Losses were frequent in {}.", counted(count as f64, "period")),
        };
        format!(
            "{} pings in {}. {losses}{periods} Round trip: p50 {}, max {}.{}",
            self.entries.len(),
            short_duration(self.duration),
            short_duration(self.usual_round_trip()),
            short_duration(self.round_trips().fold(0.0, f64::max)),
            self.warnings(),
        )
    }

    /// What was assumed, and what the log may hide. Each sentence starts with a space.
    fn warnings(&self) -> String {
        /// With pings this far apart, a single loss can hide an outage that matters.
        const COARSE_SECONDS: f64 = 5.0;

        let interval = self.interval();
        let mut text = String::new();
        if let Some(gap) = self.gaps().first() {
            text += &format!(
                " A gap of {} {} counts as a pause.",
                short_duration(gap.length),
                gap.source
            );
        }
        if interval >= COARSE_SECONDS && self.loss_groups().any(|lost| lost.len() == 1) {
            text += &format!(
                " Warning: a failed probe counts as one lost packet, but may be an outage of up to \
                 {}.",
                short_duration(2.0 * interval)
            );
        }
        text
    }
}

/// The time between the starts of two groups of lost pings.
fn distance(earlier: &[Ping], later: &[Ping]) -> f64 {
    later[0].sent.at - earlier[0].sent.at
}

/// How many loss groups of this length chance brings, given the probability of a loss at each
/// single loss. With a probability `p`, each further ping makes a group `p` times as frequent.
fn expected_by_chance(length: usize, probabilities: &[f64]) -> f64 {
    let further_losses = (length - 1) as f64;
    probabilities.iter().map(|loss| libm::pow(*loss, further_losses)).sum()
}

/// The parts of a cluster in which many groups are much closer to each other than on average.
fn dense_parts<'a>(cluster: &'a [&'a [Ping]], mean_distance: f64) -> Vec<&'a [&'a [Ping]]> {
    const MIN_GROUPS: usize = 6;
    const TIMES_CLOSER_THAN_AVERAGE: f64 = 10.0;
    const MAX_SECONDS_APART: f64 = 60.0;

    let max_distance = (mean_distance / TIMES_CLOSER_THAN_AVERAGE).min(MAX_SECONDS_APART);
    let parts = cluster.chunk_by(|a, b| distance(a, b) < max_distance);
    parts.filter(|part| part.len() >= MIN_GROUPS).collect()
}

/// Whether a cluster has several single losses, and independent losses would hardly ever form it
/// anywhere in a log with `all_groups` loss groups.
///
/// If `λ` groups are expected in the time of the cluster, `k` further ones follow its first with a
/// probability of at most `λ^k / k!` (Poisson). Any group of the log could have been the first.
fn is_too_unlikely(cluster: &[&[Ping]], all_groups: usize, mean_distance: f64) -> bool {
    const MIN_SINGLE_LOSSES: usize = 3;
    const MAX_CHANCE: f64 = 0.001;

    let expected = distance(cluster[0], cluster[cluster.len() - 1]) / mean_distance;
    let mut chance = all_groups as f64;
    for k in 1..cluster.len() {
        chance = chance * expected / k as f64;
    }
    single_losses(cluster) >= MIN_SINGLE_LOSSES && chance < MAX_CHANCE
}

fn single_losses(groups: &[&[Ping]]) -> usize {
    groups.iter().filter(|lost| lost.len() == 1).count()
}

/// The probability that a ping or its reply is lost, if this group starts in a lossy period.
fn loss_in_period(periods: &[LossyPeriod], lost: &[Ping]) -> Option<f64> {
    for LossyPeriod { event, .. } in periods {
        if (0.0..event.length).contains(&(lost[0].sent.at - event.start.at)) {
            // This is `1 - (1 - one_way)²`.
            return event.loss.map(|one_way| one_way * (2.0 - one_way));
        }
    }
    None
}
