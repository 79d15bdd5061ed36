//! What pings say about a network: latency, single losses, outages and slow replies.

use super::{Log, LogEntry, LogEvent, Position, file_error, median, ping, prometheus, sorted};
use crate::config::FileError;
use crate::logs::ReplayKind;
use crate::statistics::TAIL;
use crate::statistics::special::poisson_limits;
use crate::units::numbers::{counted, short_duration, sort_by_number};

/// A reply is slow if it takes this much longer than the median.
const SLOW_SECONDS: f64 = 0.05;

/// Losses are a lossy period if chance would bring them so close together in fewer than this share
/// of all logs.
const MAX_CHANCE: f64 = 0.001;
/// So are at least this many separate losses, at most this far apart.
const LOSSES_OF_A_PERIOD: usize = 6;
const MAX_SECONDS_BETWEEN_LOSSES: f64 = 60.0;

/// Fewer single losses do not show how often chance brings several in a row.
const LOSSES_FOR_RATE: usize = 20;
/// With pings this far apart, a single loss can hide an outage that matters.
const COARSE_SECONDS: f64 = 5.0;

/// The packet loss in one direction. A ping travels both ways.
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
    /// What begins with it.
    pub(crate) begins: Begins,
}

/// The parts of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Begins {
    Nothing,
    /// The output of a command.
    Command,
    /// The pings to another host.
    Host,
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

    /// Adds the time between two parts of a dated log to the last ping before it, as far as it is
    /// unusual. The machine may have been frozen. After a longer time, somebody has probably
    /// started `ping` again.
    pub fn add_time_between(&mut self, is_boundary: fn(&Ping, &Ping) -> bool) {
        const MAX_SECONDS: f64 = 600.0;
        let (mut gaps, mut last_dated) = (Vec::new(), None::<Position>);
        for (index, pair) in self.entries.windows(2).enumerate().filter(|_| self.period.is_some()) {
            last_dated = Some(pair[0].sent).filter(|sent| sent.time.is_some()).or(last_dated);
            let missing = |from: Position| {
                Some(pair[1].sent.time?.unix - from.time?.unix - (pair[1].sent.at - from.at))
            };
            gaps.extend(
                last_dated
                    .filter(|_| is_boundary(&pair[0], &pair[1]))
                    .and_then(missing)
                    .map(|gap| (index, gap)),
            );
        }
        // A loop may wait between its commands.
        let usual =
            median(gaps.iter().map(|(_, gap)| *gap)).filter(|_| gaps.len() > 2).unwrap_or_default();
        let (mut gaps, mut added, mut skipped) = (gaps.into_iter().peekable(), 0.0, 0.0);
        for (index, ping) in self.entries.iter_mut().enumerate() {
            ping.sent.at += added;
            let usual = if ping.round_trip.is_some() { usual.max(0.0) } else { 0.0 };
            match gaps.next_if(|(before, _)| *before == index).map(|(_, gap)| gap - usual) {
                Some(gap) if gap > MAX_SECONDS && ping.round_trip.is_some() => skipped += gap,
                Some(gap @ 1.0..) => (ping.interval, added) = (ping.interval + gap, added + gap),
                _ => {}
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

    /// The times of all replies.
    pub fn round_trips(&self) -> impl Iterator<Item = f64> {
        self.entries.iter().filter_map(|ping| ping.round_trip)
    }

    /// The median time of the replies.
    pub(crate) fn usual_round_trip(&self) -> f64 {
        median(self.round_trips()).unwrap_or_default()
    }

    /// The usual time between two pings.
    pub(crate) fn interval(&self) -> f64 {
        // The median is zero if the time stamps are coarser than the interval.
        let median =
            median(self.entries.iter().map(|ping| ping.interval)).filter(|median| *median > 0.005);
        median.unwrap_or(self.duration / self.entries.len() as f64)
    }

    /// The groups of pings that were lost in a row.
    pub(super) fn losses(&self) -> impl Iterator<Item = &[Ping]> {
        let groups = self.entries.chunk_by(|a, b| {
            a.round_trip.is_none() == b.round_trip.is_none() && b.begins != Begins::Host
        });
        groups.filter(|group| group[0].round_trip.is_none())
    }

    /// Pings that were lost in a row, as an outage from the first of them until the next ping with
    /// a reply.
    pub(super) fn outage(&self, lost: &[Ping]) -> LogEvent {
        let length = lost.iter().map(|ping| ping.interval).sum();
        self.event(
            ReplayKind::Outage,
            lost[0].sent,
            length,
            &counted(lost.len() as f64, "lost ping"),
        )
    }

    /// The groups of lost pings that are outages, the longest first. Packet loss also hits several
    /// pings in a row by chance. It will do so in a simulation, too, so those would count twice.
    fn unexplained_losses(&self) -> Vec<&[Ping]> {
        let mut groups = Vec::from_iter(self.losses());
        let periods = self.lossy_periods();
        let loss_in_period = |lost: &[Ping]| {
            let (period, _) = periods
                .iter()
                .find(|(one, _)| (0.0..one.length).contains(&(lost[0].sent.at - one.start.at)))?;
            period.loss.map(|one_way| one_way * (2.0 - one_way))
        };
        let scattered = groups.iter().filter(|lost| loss_in_period(lost).is_none()).count();
        let usual_loss = scattered as f64 / self.round_trips().count() as f64;
        let losses = Vec::from_iter(
            groups
                .iter()
                .filter(|lost| lost.len() == 1)
                .map(|lost| loss_in_period(lost).unwrap_or(usual_loss)),
        );

        groups.retain(|lost| lost.len() > 1);
        groups.sort_by_cached_key(|lost| {
            (std::cmp::Reverse(lost.len()), loss_in_period(lost).is_none())
        });
        let mut outages = Vec::new();
        for alike in groups.chunk_by(|one, other| one.len() == other.len()) {
            let further = (alike[0].len() - 1) as f64;
            let expected: f64 = losses.iter().map(|loss| libm::pow(*loss, further)).sum();
            if losses.len() < LOSSES_FOR_RATE {
                outages.extend(alike);
            } else if expected < poisson_limits(alike.len() as f64, TAIL).low {
                outages.extend(&alike[expected as usize..]);
            }
        }
        outages
    }

    /// The `limit` longest outages, and the number of all other lost pings.
    pub(super) fn outages(&self, limit: usize) -> (Vec<LogEvent>, usize) {
        let mut outages = self.unexplained_losses();
        outages.truncate(limit);
        let interval = self.interval();
        let event = |lost: &&[Ping]| {
            // An outage may have begun right after the last reply. Several of about the same length
            // show how long they are.
            let similar = outages.iter().filter(|other| other.len().abs_diff(lost.len()) <= 1);
            let margin = if similar.take(2).count() > 1 { 0.0 } else { interval };
            let outage = self.outage(lost);
            LogEvent { start: outage.start.plus(-margin), length: outage.length + margin, ..outage }
        };
        let lost = self.losses().flatten().count() - outages.iter().copied().flatten().count();
        (outages.iter().map(event).collect(), lost)
    }

    /// The periods in which losses are much more frequent than on average, each with the number of
    /// its single losses. The average would hide that these often coincide.
    pub(super) fn lossy_periods(&self) -> Vec<(LogEvent, usize)> {
        let (losses, interval) = (self.losses().collect::<Vec<_>>(), self.interval());
        let mean_distance = self.duration / losses.len() as f64;
        let max_distance = (mean_distance / 10.0).min(MAX_SECONDS_BETWEEN_LOSSES);
        let event = |period: &[&[Ping]]| {
            let start = period[0][0].sent;
            let length = period[period.len() - 1][0].sent.at - start.at + interval;
            // Each group of losses counts once, because the rest of it is an outage.
            let replies =
                ((length / interval) as usize).saturating_sub(period.len()).max(period.len());
            let event =
                self.event(ReplayKind::Loss, start, length, &format!("{} losses", period.len()));
            let single_losses = period.iter().filter(|lost| lost.len() == 1).count();
            (LogEvent { loss: Some(one_way_loss(period.len(), replies)), ..event }, single_losses)
        };
        let distance = |earlier: &[Ping], later: &[Ping]| later[0].sent.at - earlier[0].sent.at;
        let mut periods = Vec::new();
        for group in losses.chunk_by(|a, b| distance(a, b) < mean_distance / 2.0) {
            let dense = group.chunk_by(|a, b| distance(a, b) < max_distance);
            let dense: Vec<_> = dense.filter(|period| period.len() >= LOSSES_OF_A_PERIOD).collect();
            // An upper bound of the Poisson probability that this many losses follow any loss so
            // soon.
            let expected = distance(group[0], group[group.len() - 1]) / mean_distance;
            let chance = (1..group.len())
                .fold(losses.len() as f64, |chance, count| chance * expected / count as f64);
            let are_most_dense =
                2 * dense.iter().map(|period| period.len()).sum::<usize>() >= group.len();
            let single_losses = group.iter().filter(|lost| lost.len() == 1).count();
            if single_losses >= 3 && chance < MAX_CHANCE && !are_most_dense {
                periods.push(event(group));
            } else {
                periods.extend(dense.into_iter().map(event));
            }
        }
        periods
    }

    /// At most `limit` slow replies, and the latencies of all other replies in ascending order.
    pub(super) fn slow_replies(&self, limit: usize) -> (Vec<LogEvent>, Vec<f64>) {
        let (usual, interval, mut times) =
            (self.usual_round_trip(), self.interval(), sorted(self.round_trips()));
        let threshold = times[(times.len() - 1).saturating_sub(limit)].max(usual + SLOW_SECONDS);
        let event = |ping: &Ping| {
            let time = ping.round_trip.filter(|time| *time > threshold)?;
            let cause = format!("reply after {}", short_duration(time));
            Some(LogEvent {
                latency: Some(time - usual),
                ..self.event(ReplayKind::Latency, ping.sent, interval, &cause)
            })
        };
        times.retain(|time| *time <= threshold);
        // An unusual latency may all be in one direction.
        let is_usual = |time: f64| time <= usual + usual.min(SLOW_SECONDS);
        let latency = |time: f64| if is_usual(time) { time / 2.0 } else { time - usual / 2.0 };
        (self.entries.iter().filter_map(event).collect(), times.into_iter().map(latency).collect())
    }

    /// The times in which no ping was sent, as pauses: the machine may have been frozen. The
    /// longest one comes first.
    pub(super) fn gaps(&self) -> Vec<LogEvent> {
        /// A busy machine starts a ping later by up to about this time, without being frozen.
        const SCHEDULING_DELAY: f64 = 0.1;
        /// Time stamps in whole seconds make a gap of this length in every second.
        const COARSE_STAMPS: f64 = 1.0;
        let interval = self.interval();
        let is_gap = |ping: &Ping, tolerance: f64| {
            ping.round_trip
                .is_some_and(|round_trip| ping.interval > 2.0 * interval + round_trip + tolerance)
        };
        let short = self
            .entries
            .iter()
            .filter(|ping| is_gap(ping, SCHEDULING_DELAY) && !is_gap(ping, COARSE_STAMPS));
        let has_coarse_stamps = short.map(|ping| ping.interval).sum::<f64>() > self.duration / 2.0;
        let tolerance = if has_coarse_stamps { COARSE_STAMPS } else { SCHEDULING_DELAY };
        let gap = |ping: &Ping| {
            self.event(ReplayKind::Pause, ping.sent, ping.interval, "no ping was sent")
        };
        let mut gaps: Vec<LogEvent> =
            self.entries.iter().filter(|ping| is_gap(ping, tolerance)).map(gap).collect();
        sort_by_number(&mut gaps, |gap| -gap.length);
        gaps
    }

    /// What the log contains, in a few sentences.
    pub(super) fn summary(&self) -> String {
        let lost: usize = self.losses().map(<[Ping]>::len).sum();
        let outages = self.unexplained_losses();
        let losses = match self.outages(2).0.first() {
            None if lost == 0 => "None was lost.".to_owned(),
            None if self.losses().count() < lost => {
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
        let (interval, mut text) = (self.interval(), String::new());
        if let Some(gap) = self.gaps().first() {
            text += &format!(
                " A gap of {} {} counts as a pause.",
                short_duration(gap.length),
                gap.source
            );
        }
        if interval >= COARSE_SECONDS && self.losses().any(|lost| lost.len() == 1) {
            text += &format!(
                " Warning: a failed probe counts as one lost packet, but may be an outage of up to \
                 {}.",
                short_duration(2.0 * interval)
            );
        }
        text
    }
}
