//! The part of the logs around an alarm.

use super::measurements::{duration, replay};
use super::timestamp::DAY;
use super::{Log, LogEntry, LogEvent, Measurements, Ping, Timestamp};
use crate::base::error::Error;
use crate::base::units::numbers::sort_by_number;
use crate::base::units::range::TimeRange;

/// How many events are replayed: the worst ones.
const MAX_EVENTS: usize = 300;

/// What happened to one node around an alarm.
#[derive(Clone, Debug)]
pub(crate) struct Excerpt {
    /// When the alarm was raised.
    pub alarm: Timestamp,
    /// When the excerpt starts, in the time zone of the alarm.
    pub start: Timestamp,
    /// Its length.
    pub duration: f64,
    /// The events with their times since `start`, the worst one first.
    pub events: Vec<LogEvent>,
    /// What was read, and what the logs do not cover.
    pub notes: Vec<String>,
    latency: f64,
}

impl Measurements {
    /// Gives the logs a wall clock, if the time of their first line is known.
    pub(crate) fn set_starts(&mut self, of_pings: Option<Timestamp>, of_pauses: Option<Timestamp>) {
        fn set<T: LogEntry>(log: Option<&mut Log<T>>, start: Option<Timestamp>) {
            let Some((log, start)) = log.zip(start) else { return };
            for position in log.entries.iter_mut().map(T::position) {
                position.time = Some(start.plus(position.at));
            }
            log.period = Some(TimeRange { from: start, until: start.plus(log.duration) });
        }
        set(self.pings.as_mut(), of_pings);
        set(self.pauses.as_mut(), of_pauses);
    }

    /// The offset of the time zone in which the logs are written. `ping -D` has none.
    pub(crate) fn offset(&self) -> f64 {
        let period =
            self.pauses.as_ref().and_then(|log| log.period).or_else(|| self.pings.as_ref()?.period);
        period.map_or(0.0, |TimeRange { from: start, .. }| start.offset)
    }

    /// The file and the period of each log.
    fn periods(&self) -> Result<Vec<(String, TimeRange<Timestamp>)>, Error> {
        let pings = self.pings.iter().map(|log| (log.name(), log.period, "--ping-start"));
        let pauses = self.pauses.iter().map(|log| (log.name(), log.period, "--gc-start"));
        let with_period = |(file, period, option): (String, Option<_>, _)| {
            let help = format!(
                "use the log of one machine, and give the time of its first line with {option}"
            );
            let error = || {
                Error::invalid(format!("{file} has no dates, or several machines")).with_help(help)
            };
            let period = period.ok_or_else(error)?;
            Ok((file, period))
        };
        pings.chain(pauses).map(with_period).collect()
    }

    /// Reads a date with a time, or a time of day that occurs once in the logs. It may be `margin`
    /// outside of them.
    pub(crate) fn find_time(&self, text: &str, margin: f64) -> Result<Timestamp, Error> {
        let periods = self.periods()?;
        let on_day_of = |time: Timestamp| {
            Timestamp::parse(&format!("{} {text}", time.date()), self.offset()).ok()
        };
        let earliest = periods
            .iter()
            .map(|(_, TimeRange { from: start, .. })| *start)
            .min_by(|a, b| a.unix.total_cmp(&b.unix));
        let mut times: Vec<Timestamp> = match earliest.and_then(on_day_of) {
            Some(time) => (-2..1000).map(|day| time.plus(f64::from(day) * DAY)).collect(),
            None => vec![Timestamp::parse(text, self.offset())?],
        };
        times.retain(|time| {
            periods.iter().any(|(_, TimeRange { from: start, until: end })| {
                (start.unix - margin..=end.unix + margin).contains(&time.unix)
            })
        });
        let covered: Vec<String> = periods
            .iter()
            .map(|(file, TimeRange { from: start, until: end })| {
                format!("{file} covers {start} to {end}")
            })
            .collect();
        match times[..] {
            [time] => Ok(time),
            [] => Err(Error::invalid(format!("the logs do not contain {text}"))
                .with_help(covered.join("\n"))),
            [first, ..] => Err(Error::invalid(format!("the logs contain {text} on several days"))
                .with_help(format!("write a date: '{first}'"))),
        }
    }

    /// The events at most `margin` before or after an alarm. The excerpt has `padding` before and
    /// after them.
    pub(crate) fn around(&self, alarm: Timestamp, margin: f64, padding: f64) -> Excerpt {
        let (mut events, mut notes) = (Vec::new(), self.summaries());
        if let Some(log) = &self.pings {
            let interval = log.interval();
            let outage = |lost: &[Ping]| {
                // An outage may have begun right after the last reply. A single loss stands for the
                // time around it.
                let (earlier, longer) =
                    if lost.len() > 1 { (interval, interval) } else { (interval / 2.0, 0.0) };
                let outage = log.outage(lost);
                LogEvent {
                    start: outage.start.plus(-earlier),
                    length: outage.length + longer,
                    ..outage
                }
            };
            events.extend(
                log.losses().map(outage).chain(log.slow_replies(usize::MAX).0).chain(log.gaps()),
            );
            if log.entries.iter().rev().take(2).all(|ping| ping.round_trip.is_none()) {
                notes.push(format!(
                    "{} ends without a reply: the node may really have crashed.",
                    log.name()
                ));
            }
        }
        events.extend(self.pauses.iter().flat_map(|log| log.longest(usize::MAX)));
        let is_near = |event: &LogEvent| event.start.at <= margin && event.end() >= -margin;
        let mut events: Vec<LogEvent> =
            events.into_iter().filter_map(|event| event.since(alarm)).filter(is_near).collect();
        sort_by_number(&mut events, |event| -event.severity());
        events.truncate(MAX_EVENTS);
        // A cluster whose timeout tolerates the worst event needs a multiple of it to elect its
        // first leader.
        let election = events.first().map_or(0.0, |worst| 4.0 * worst.severity().min(margin));
        let first =
            events.iter().map(|event| event.start.at).fold(0.0, f64::min) - padding.max(election);
        let last = events.iter().map(LogEvent::end).fold(0.0, f64::max) + padding;
        events.iter_mut().for_each(|event| event.start.at -= first);
        for (file, TimeRange { from: start, until: end }) in self.periods().unwrap_or_default() {
            if !(start.unix..=end.unix).contains(&alarm.unix) {
                notes.push(format!("{file} only covers {start} to {end}."));
            }
        }
        let latency = self.pings.as_ref().map_or(0.001, |log| log.usual_round_trip() / 2.0);
        Excerpt { alarm, start: alarm.plus(first), duration: last - first, events, notes, latency }
    }
}

impl Excerpt {
    /// Conditions in which only the node `n0` experiences the events, at their times.
    pub(crate) fn to_conditions(&self) -> String {
        format!(
            "name = \"incident\"\nlatency = {{ kind = \"constant\", value = {} }}\n\
             {}offset = \"0s\"\n",
            duration(self.latency),
            replay("logs", "n0", self.duration, self.events.clone())
        )
    }
}
