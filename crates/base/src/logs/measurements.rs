//! Turns logs into a conditions file.

use super::round_trips::one_way_loss;
use super::{BaseConditions, Log, LogEvent, PauseLog, PingLog, Timestamp};
use crate::units::Span;
use crate::units::numbers::{precise_number, short_duration, sort_by_number};

/// How many outages, and how many events of each other kind, fit into a conditions file. The
/// longest ones are kept.
const MAX_OUTAGES: usize = 5000;
pub(super) const MAX_EVENTS: usize = 2000;
/// How many events say where they are in their log. So many pauses are kept even if they are short.
const DESCRIBED_EVENTS: usize = 100;
const SHORT_PAUSE_SECONDS: f64 = 0.05;
/// Two logs are replayed together if each covers this share of their common period.
const MIN_OVERLAP: f64 = 0.9;

/// The logs of one node. There is at least one.
#[derive(Clone, Debug)]
pub struct Measurements {
    /// Its network.
    pub pings: Option<PingLog>,
    /// Its process.
    pub pauses: Option<PauseLog>,
}

impl Measurements {
    /// The names of the logs.
    pub(crate) fn files(&self) -> String {
        self.of_each(Log::name, Log::name).join(" and ")
    }

    /// For each log, what was read and what was skipped.
    pub(crate) fn summaries(&self) -> Vec<String> {
        fn text<T>(log: &Log<T>, summary: &str) -> String {
            format!("{}: {summary} {}", log.name(), log.notes.join(" ")).trim_end().to_owned()
        }
        self.of_each(|log| text(log, &log.summary()), |log| text(log, &log.summary()))
    }

    /// The time that the shorter log covers.
    fn duration(&self) -> f64 {
        self.of_each(|log| log.duration, |log| log.duration)
            .into_iter()
            .fold(f64::INFINITY, f64::min)
    }

    /// One value for each log that is there.
    fn of_each<'a, R>(
        &'a self,
        of_pings: fn(&'a PingLog) -> R,
        of_pauses: fn(&'a PauseLog) -> R,
    ) -> Vec<R> {
        let values = [self.pings.as_ref().map(of_pings), self.pauses.as_ref().map(of_pauses)];
        values.into_iter().flatten().collect()
    }

    /// The words with which results name the conditions.
    fn about(&self, base: &BaseConditions) -> String {
        if base.has_faults() {
            format!("as measured in {}, with the rare faults of {}", self.files(), base.name)
        } else {
            format!("judged by {} alone ({})", self.files(), short_duration(self.duration()))
        }
    }

    /// What was read, what was skipped, and what the logs cannot show.
    pub fn notes(&self, base: &BaseConditions) -> Vec<String> {
        // With a probability of 95 %, a log contains an event that is expected three times in it.
        let rarest = short_duration(self.duration() / 3.0);
        let mut missing = vec![format!("events that occur less than once in {rarest}")];
        match self.pings.as_ref().map(PingLog::interval) {
            None => missing.push("the network (add --ping)".to_owned()),
            Some(interval @ 2.0..) => {
                missing.push(format!("outages below {}", short_duration(2.0 * interval)))
            }
            Some(_) => {}
        }
        missing.push(
            if self.pauses.is_some() { "a frozen machine" } else { "pauses (add --gc)" }.to_owned(),
        );
        let mut notes = self.summaries();
        let longest_omitted = self
            .pauses
            .as_ref()
            .and_then(|log| log.longest(MAX_EVENTS + 1).into_iter().nth(MAX_EVENTS));
        if let Some(pause) = longest_omitted.filter(|pause| pause.length > SHORT_PAUSE_SECONDS) {
            notes.push(format!("Only pauses above {} are replayed.", short_duration(pause.length)));
        }
        let mut limits =
            format!("The logs cannot show {}, or problems of the monitor.", missing.join(", "));
        if base.has_faults() {
            limits += &format!(
                " So the rare faults of {} are added. --in quiet leaves them out.",
                base.name
            );
        }
        notes.push(limits);
        notes
    }

    /// The text of the conditions file. The logs replace what they can measure, and the rest of
    /// `base` remains.
    pub fn to_conditions(&self, base: &BaseConditions) -> String {
        let about = quoted(&self.about(base));
        let notes = list(self.notes(base).iter().chain(&base.notes).map(|note| quoted(note)));
        let mut text = format!("name = \"measured\"\nabout = {about}\nnotes = {notes}\n");
        let mut replays = Vec::new();
        if let Some(log) = &self.pings {
            let (outages, other_losses) = log.outages(MAX_OUTAGES);
            let (slow, latencies) = log.slow_replies(MAX_EVENTS);
            let (lossy, losses_in_periods): (Vec<_>, Vec<_>) =
                log.lossy_periods().into_iter().take(MAX_EVENTS).unzip();
            let gaps = log.gaps().into_iter().take(MAX_EVENTS).collect();
            let single_losses = other_losses - losses_in_periods.iter().sum::<usize>();
            // One more loss is counted, so that no result relies on every single heartbeat.
            let loss = precise_number(one_way_loss(single_losses + 1, log.round_trips().count()));
            text += &format!("latency = {}\n", distribution(&latencies));
            text += &format!("loss = {loss}\nsingle_losses = {single_losses}\n");
            replays.push((
                log.name(),
                log.duration,
                [outages, slow, lossy, gaps].map(with_few_sources).concat(),
            ));
        } else {
            text += &base.network();
        }
        text += &base.faults();
        if let Some(log) = &self.pauses {
            let long =
                log.entries.iter().filter(|pause| pause.length > SHORT_PAUSE_SECONDS).count();
            let pauses = log.longest(long.clamp(DESCRIBED_EVENTS, MAX_EVENTS));
            replays.push((log.name(), log.duration, with_few_sources(pauses)));
        }
        if let Some((start, duration)) = self.common_period() {
            let events = replays.into_iter().flat_map(|(_, _, events)| events);
            replays = vec![(
                self.files(),
                duration,
                events.filter_map(|event| event.since(start)).collect(),
            )];
        }
        text.extend(
            replays.into_iter().map(|(name, period, events)| replay(&name, "each", period, events)),
        );
        text
    }

    /// The start and the length of the period, if both logs cover about the same one.
    fn common_period(&self) -> Option<(Timestamp, f64)> {
        let (pings, pauses) = (self.pings.as_ref()?, self.pauses.as_ref()?);
        let (one, other) = (pings.period?, pauses.period?);
        let start = Timestamp { unix: one.from.unix.min(other.from.unix), ..one.from };
        let duration = one.until.unix.max(other.until.unix) - start.unix + pings.interval();
        (pings.duration.min(pauses.duration) >= MIN_OVERLAP * duration).then_some((start, duration))
    }
}

impl LogEvent {
    /// The event in a log that begins at `start`; `None` if it has no time by the wall clock.
    pub(super) fn since(mut self, start: Timestamp) -> Option<LogEvent> {
        self.start.at = self.start.time?.unix - start.unix;
        Some(self)
    }
}

/// Keeps the sources only of the worst events.
fn with_few_sources(mut events: Vec<LogEvent>) -> Vec<LogEvent> {
    sort_by_number(&mut events, |event| -event.severity());
    events.iter_mut().skip(DESCRIBED_EVENTS).for_each(|event| event.source.clear());
    events
}

/// A fault that replays events, as TOML.
pub(super) fn replay(name: &str, nodes: &str, period: f64, mut events: Vec<LogEvent>) -> String {
    sort_by_number(&mut events, |event| event.start.at);
    let row = |event: &LogEvent| {
        let (at, length) = (duration(event.start.at.min(period)), duration(event.length));
        let mut keys = vec![format!("kind = \"{}\", at = {at}, for = {length}", event.kind.word())];
        keys.extend(event.latency.map(|latency| format!("latency = {}", duration(latency))));
        keys.extend(event.loss.map(|loss| format!("loss = {loss:.6}")));
        keys.extend(
            (!event.source.is_empty()).then(|| format!("source = {}", quoted(&event.source))),
        );
        format!("{{ {} }}", keys.join(", "))
    };
    format!(
        "\n[[faults]]\nname = {}\nkind = \"replay\"\nnodes = \"{nodes}\"\nperiod = {}\n\
         events = {}\n",
        quoted(name),
        duration(period.max(1.0)),
        list(events.iter().map(row))
    )
}

/// A distribution that has the quantiles of these sorted latencies, and is uniform between them.
fn distribution(latencies: &[f64]) -> String {
    const LEVELS: [f64; 9] = [0.0, 0.1, 0.5, 0.9, 0.97, 0.99, 0.997, 0.999, 1.0];
    let quantile =
        |level: f64| duration(latencies[libm::ceil(level * (latencies.len() - 1) as f64) as usize]);
    let part = |levels: &[f64]| {
        let (weight, min, max) =
            (precise_number(levels[1] - levels[0]), quantile(levels[0]), quantile(levels[1]));
        match min == max {
            true => format!("{{ weight = {weight}, kind = \"constant\", value = {min} }}"),
            false => {
                format!("{{ weight = {weight}, kind = \"uniform\", min = {min}, max = {max} }}")
            }
        }
    };
    format!("{{ kind = \"mixture\", parts = {} }}", list(LEVELS.windows(2).map(part)))
}

/// A positive duration in whole microseconds, as TOML.
pub(super) fn duration(seconds: f64) -> String {
    format!("\"{}\"", Span::from_nanos(1000).times(libm::round(seconds * 1e6).max(1.0) as u64))
}

pub(super) fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// A TOML list with one item in each line.
fn list(items: impl Iterator<Item = String>) -> String {
    items.fold("[\n".to_owned(), |text, item| text + "  " + &item + ",\n") + "]"
}
