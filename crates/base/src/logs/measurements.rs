//! Turns logs into a conditions file.
//!
//! A *conditions file* describes an environment in TOML: its latency, packet loss and faults.
//! Ordinary pings become `latency` and `loss`. Outages, slow replies and pauses become the events
//! of a fault of the kind `replay`. The *base* is an existing conditions file, which supplies what
//! the logs cannot show.
//!
//! ```text
//! name = "measured"
//! about = "judged by ping.log alone (…)"
//! notes = […]
//! latency = { kind = "mixture", parts = […] }
//! loss = 0.0015
//! single_losses = 2
//!
//! [[faults]]
//! name = "ping.log"
//! kind = "replay"
//! nodes = "each"
//! period = "16m 40s"
//! events = [
//!   { kind = "outage", at = "9s", for = "4s", source = "…" },
//! ]
//! ```

use super::losses::{Losses, SimulatedLosses, one_way_loss};
use super::{BaseConditions, Log, LogEvent, PauseLog, PingLog, ReplayKind, ping_summary};
use crate::units::Span;
use crate::units::numbers::{precise_number, short_duration, sort_by_number};

/// How many outages, and how many events of each other kind, fit into a conditions file. The
/// longest outages, gaps and pauses are kept, the slowest replies, and the earliest lossy periods.
const MAX_OUTAGES: usize = 5000;
const MAX_EVENTS: usize = 2000;
/// How many events of each kind say where they are in their log.
const DESCRIBED_EVENTS: usize = 100;
/// Pauses up to this length are only replayed if they are among the `DESCRIBED_EVENTS` longest.
const SHORT_PAUSE_SECONDS: f64 = 0.05;
/// Two logs are replayed together if each covers this share of the time of both.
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
    /// The text of the conditions file. The logs replace what they can measure, and the rest of
    /// `base` remains.
    pub fn to_conditions(&self, base: &BaseConditions) -> String {
        let mut replays = Vec::new();
        let network = if let Some(log) = &self.pings {
            let (network, replay) = interpret_pings(log);
            replays.push(replay);
            network.to_toml()
        } else {
            base.network()
        };
        if let Some(log) = &self.pauses {
            let pauses = log.longest(replayed_pause_count(log));
            replays.push(Replay::of(log, ranked_by_severity(pauses)));
        }
        if let Some(merged) = self.merge(&replays) {
            replays = vec![merged];
        }

        let about = toml_string(&self.about(base));
        let notes =
            toml_list(self.notes(base).iter().chain(&base.notes).map(|note| toml_string(note)));
        // The faults come last, because TOML puts every key after `[[faults]]` into that table.
        let mut text = format!("name = \"measured\"\nabout = {about}\nnotes = {notes}\n{network}");
        text += &base.faults();
        text.extend(replays.into_iter().map(Replay::into_toml));
        text
    }

    /// One fault for both logs, in which their events coincide as they did. `None` unless the logs
    /// cover nearly the same period.
    fn merge(&self, replays: &[Replay]) -> Option<Replay> {
        let pings = self.pings.as_ref()?;
        let ping_period = pings.period?;
        let pause_period = self.pauses.as_ref()?.period?;

        let start = ping_period.from.unix.min(pause_period.from.unix);
        let end = ping_period.until.unix.max(pause_period.until.unix);
        // The last ping stands for one more interval.
        let duration = end - start + pings.interval();
        if self.shortest_duration() < MIN_OVERLAP * duration {
            return None;
        }

        let mut events = Vec::new();
        for mut event in replays.iter().flat_map(|replay| replay.events.clone()) {
            // Only the wall clock relates the logs, so an event without a date is left out.
            let Some(time) = event.start.time else { continue };
            event.start.at = time.unix - start;
            events.push(event);
        }
        let mut merged = Replay { name: self.files(), duration, events };
        merged.separate_silences_at(duration, pings.interval());
        Some(merged)
    }

    /// The names of the logs.
    fn files(&self) -> String {
        let pings = self.pings.as_ref().map(Log::name);
        let pauses = self.pauses.as_ref().map(Log::name);
        Vec::from_iter([pings, pauses].into_iter().flatten()).join(" and ")
    }

    /// The time that the shorter log covers.
    fn shortest_duration(&self) -> f64 {
        let pings = self.pings.as_ref().map_or(f64::INFINITY, |log| log.duration);
        self.pauses.as_ref().map_or(pings, |log| pings.min(log.duration))
    }

    /// The words with which results name the conditions.
    fn about(&self, base: &BaseConditions) -> String {
        if base.has_faults() {
            format!("as measured in {}, with the rare faults of {}", self.files(), base.name)
        } else {
            format!(
                "judged by {} alone ({})",
                self.files(),
                short_duration(self.shortest_duration())
            )
        }
    }

    /// What was read, what was skipped, and what the logs cannot show.
    pub fn notes(&self, base: &BaseConditions) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some(log) = &self.pings {
            notes.push(describe(log, &ping_summary::summary(log)));
        }
        if let Some(log) = &self.pauses {
            notes.push(describe(log, &log.summary()));
            let limit = replayed_pause_count(log);
            if let Some(longest_omitted) = log.longest(limit + 1).get(limit)
                && longest_omitted.length > SHORT_PAUSE_SECONDS
            {
                let length = short_duration(longest_omitted.length);
                notes.push(format!("Only pauses above {length} are replayed."));
            }
        }
        notes.push(self.blind_spots(base));
        notes
    }

    /// Says what the logs cannot show.
    fn blind_spots(&self, base: &BaseConditions) -> String {
        /// With pings this far apart, the outages that can hide between them are worth a mention.
        const COARSE_SECONDS: f64 = 2.0;

        // With a probability of 95 %, a log contains an event that is expected three times in it.
        let rarest = short_duration(self.shortest_duration() / 3.0);
        let mut missing = vec![format!("events that occur less than once in {rarest}")];
        match self.pings.as_ref().map(PingLog::interval) {
            None => missing.push("the network (add --ping)".to_owned()),
            Some(interval) if interval >= COARSE_SECONDS => {
                // An outage only shows for certain if it hits two pings in a row.
                missing.push(format!("outages below {}", short_duration(2.0 * interval)))
            }
            Some(_) => {}
        }
        missing.push(
            if self.pauses.is_some() { "a frozen machine" } else { "pauses (add --gc)" }.to_owned(),
        );

        let mut note = format!(
            "Results hold if everything goes on as it did in the logs. These cannot show {}, or \
             problems of the monitor.",
            missing.join(", ")
        );
        if base.has_faults() {
            note += &format!(
                " So the rare faults of {} are added. --in quiet leaves them out.",
                base.name
            );
        }
        note
    }
}

/// Divides a log into the usual latency and packet loss, and the events that are replayed.
fn interpret_pings(log: &PingLog) -> (UsualNetwork, Replay) {
    let SimulatedLosses { outages, periods, single_losses } =
        Losses::of(log).divide(MAX_OUTAGES, MAX_EVENTS);

    let slow_threshold = log.slow_threshold(MAX_EVENTS);
    let slow = log.slow_replies(slow_threshold);
    let gaps = log.gaps().into_iter().take(MAX_EVENTS).collect();
    let events = [outages, slow, periods, gaps].map(ranked_by_severity).concat();

    let network = UsualNetwork {
        latencies: log.one_way_latencies(slow_threshold),
        // One more loss is counted, so that a log without any does not promise a perfect network.
        loss: one_way_loss(single_losses + 1, log.round_trips().count()),
        single_losses,
    };
    let mut replay = Replay::of(log, events);
    let interval = log.interval();
    replay.separate_silences_at(log.duration, interval);
    // In reverse, because each separation moves the seams after it.
    for [earlier, later] in log.entries.array_windows().rev() {
        if earlier.sent.file != later.sent.file {
            replay.separate_silences_at(later.sent.at, interval);
        }
    }
    (network, replay)
}

/// How many of the longest pauses are replayed.
fn replayed_pause_count(log: &PauseLog) -> usize {
    let long = log.entries.iter().filter(|pause| pause.length > SHORT_PAUSE_SECONDS).count();
    long.clamp(DESCRIBED_EVENTS, MAX_EVENTS)
}

/// The name of a log, what was read from it, and what was skipped.
fn describe<T>(log: &Log<T>, summary: &str) -> String {
    format!("{}: {summary} {}", log.name(), log.notes.join(" ")).trim_end().to_owned()
}

/// Sorts the worst events first, and clears the `source` of all but `DESCRIBED_EVENTS` of them.
fn ranked_by_severity(mut events: Vec<LogEvent>) -> Vec<LogEvent> {
    sort_by_number(&mut events, |event| -event.severity());
    for event in events.iter_mut().skip(DESCRIBED_EVENTS) {
        event.source.clear();
    }
    events
}

/// The network outside the events that are replayed.
struct UsualNetwork {
    /// In one direction, and in ascending order.
    latencies: Vec<f64>,
    loss: f64,
    /// The number of lost pings from which `loss` was estimated.
    single_losses: usize,
}

impl UsualNetwork {
    fn to_toml(&self) -> String {
        let latency = toml_distribution(&self.latencies);
        let loss = precise_number(self.loss);
        format!("latency = {latency}\nloss = {loss}\nsingle_losses = {}\n", self.single_losses)
    }
}

/// A fault that replays the events of a log.
struct Replay {
    name: String,
    /// After so many seconds, the events repeat.
    duration: f64,
    events: Vec<LogEvent>,
}

impl Replay {
    fn of<T>(log: &Log<T>, events: Vec<LogEvent>) -> Replay {
        Replay { name: log.name(), duration: log.duration, events }
    }

    /// Inserts quiet time at a `seam`, where the next file begins or the replay starts again, if
    /// silences on both sides would otherwise become one. `interval` is that of the pings.
    fn separate_silences_at(&mut self, seam: f64, interval: f64) {
        /// This lets a heartbeat through, but hardly makes the events of a long log rarer.
        const RECOVERY_SECONDS: f64 = 60.0;
        /// The ends of an outage are only known to one interval, which itself varies.
        const TOLERANCE_INTERVALS: f64 = 1.5;

        let is_near = |one: f64, other: f64| (one - other).abs() < TOLERANCE_INTERVALS * interval;
        let mut silences = self.events.iter().filter(|event| {
            matches!(event.kind, ReplayKind::Outage | ReplayKind::Pause)
                && event.length > SHORT_PAUSE_SECONDS
        });
        let one_ends = silences.clone().any(|event| is_near(event.start.at + event.length, seam));
        let one_begins = silences.any(|event| is_near(event.start.at, seam % self.duration));
        if !one_ends || !one_begins {
            return;
        }

        for event in &mut self.events {
            let middle = event.start.at + event.length / 2.0;
            if middle > seam {
                event.start.at += RECOVERY_SECONDS;
            }
        }
        self.duration += RECOVERY_SECONDS;
    }

    fn into_toml(mut self) -> String {
        sort_by_number(&mut self.events, |event| event.start.at);
        let mut rows = Vec::new();
        for event in self.events {
            let at = toml_duration(event.start.at.min(self.duration));
            let length = toml_duration(event.length);
            let mut keys = format!("kind = \"{}\", at = {at}, for = {length}", event.kind.word());
            if let Some(latency) = event.latency {
                keys += &format!(", latency = {}", toml_duration(latency));
            }
            if let Some(loss) = event.loss {
                keys += &format!(", loss = {loss:.6}");
            }
            if !event.source.is_empty() {
                keys += &format!(", source = {}", toml_string(&event.source));
            }
            rows.push(format!("{{ {keys} }}"));
        }

        format!(
            "\n[[faults]]\nname = {}\nkind = \"replay\"\nnodes = \"each\"\nperiod = {}\n\
             events = {}\n",
            toml_string(&self.name),
            toml_duration(self.duration.max(1.0)),
            toml_list(rows.into_iter())
        )
    }
}

/// A distribution that has the quantiles of these sorted latencies, and is uniform between them.
fn toml_distribution(latencies: &[f64]) -> String {
    const LEVELS: [f64; 9] = [0.0, 0.1, 0.5, 0.9, 0.97, 0.99, 0.997, 0.999, 1.0];
    let quantile = |level: f64| {
        toml_duration(latencies[libm::ceil(level * (latencies.len() - 1) as f64) as usize])
    };
    let part = |&[low, high]: &[f64; 2]| {
        let weight = precise_number(high - low);
        let min = quantile(low);
        let max = quantile(high);
        if min == max {
            format!("{{ weight = {weight}, kind = \"constant\", value = {min} }}")
        } else {
            format!("{{ weight = {weight}, kind = \"uniform\", min = {min}, max = {max} }}")
        }
    };
    format!("{{ kind = \"mixture\", parts = {} }}", toml_list(LEVELS.array_windows().map(part)))
}

/// A positive duration in whole microseconds, as TOML.
fn toml_duration(seconds: f64) -> String {
    let microseconds = libm::round(seconds * 1e6).max(1.0) as u64;
    format!("\"{}\"", Span::from_nanos(1000).times(microseconds))
}

fn toml_string(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// A TOML list with one item in each line.
fn toml_list(items: impl Iterator<Item = String>) -> String {
    let lines: String = items.map(|item| format!("  {item},\n")).collect();
    format!("[\n{lines}]")
}
