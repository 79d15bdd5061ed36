//! The JSON result of a Prometheus range query: probes of the blackbox exporter, pauses from
//! Micrometer, or histograms.
//!
//! The series of several machines are joined, one after the other, as if one machine had been
//! measured for longer.
//!
//! A *series* has labels, and *samples* of a Unix time and a value, which are one *step* apart:
//!
//! ```text
//! { "metric": { "__name__": "probe_duration_seconds", "instance": "db1" },
//!   "values": [[1715940000, "0.012"], [1715940015, "0.011"]] }
//! ```

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::histogram::Histograms;
use super::{
    Begins, Log, LoggedPause, PauseLog, Ping, PingLog, Position, Timestamp, file_error, median,
    sorted,
};
use crate::config::FileError;
use crate::error::printable;
use crate::units::numbers::{counted, short_duration, sort_by_number};
use crate::units::range::TimeRange;

/// Labels that distinguish the series of one machine.
const DETAIL_LABELS: [&str; 7] = ["__name__", "phase", "action", "cause", "gc", "quantile", "le"];

/// The name of a series from which a function in the query has removed it.
const UNNAMED: &str = "";

/// The counter of the time that all pauses have taken.
const SUM: &str = "jvm_gc_pause_seconds_sum";

/// A larger value is not a duration.
const MAX_SECONDS: f64 = 1e9;

#[derive(Deserialize)]
struct Series {
    /// Its labels.
    #[serde(default)]
    metric: BTreeMap<String, String>,
    values: Vec<(f64, Value)>,
}

impl Series {
    /// The value of a label. As in Prometheus, a missing label is the same as an empty one.
    fn label(&self, name: &str) -> &str {
        self.metric.get(name).map_or("", String::as_str)
    }

    /// The name of the metric, or [`UNNAMED`].
    fn name(&self) -> &str {
        self.label("__name__")
    }

    /// Its label `quantile`. A series without one covers all pauses.
    fn quantile(&self) -> f64 {
        self.label("quantile").parse().unwrap_or(1.0)
    }

    /// The labels that identify the machine.
    fn machine(&self) -> Vec<(&String, &String)> {
        self.metric.iter().filter(|(label, _)| !DETAIL_LABELS.contains(&label.as_str())).collect()
    }

    /// The times and values, without those that are `NaN`, negative or absurdly large.
    fn samples(&self) -> impl Iterator<Item = (f64, f64)> {
        self.values.iter().filter_map(|(time, value)| {
            let value = value.as_f64().or_else(|| value.as_str()?.parse().ok())?;
            let is_plausible = (0.0..1e18).contains(&value) && (0.0..1e10).contains(time);
            is_plausible.then_some((*time, value))
        })
    }

    /// The samples whose values are small enough to be seconds.
    fn durations(&self) -> impl Iterator<Item = (f64, f64)> {
        self.samples().filter(|(_, value)| *value < MAX_SECONDS)
    }

    /// The time between two samples.
    fn step(&self) -> f64 {
        let steps = self.values.windows(2).map(|pair| pair[1].0 - pair[0].0);
        median(steps.filter(|step| *step > 0.0)).unwrap_or(1.0)
    }
}

/// Whether a text is meant to be the result of a query.
pub(super) fn is_result(text: &str) -> bool {
    let keys = ["\"metric\"", "\"resultType\"", "\"errorType\""];
    text.trim_start().starts_with(['{', '[']) && keys.iter().any(|key| text.contains(key))
}

/// Reads the response of the HTTP API, or the list of series that `promtool` prints.
fn read_series(file: &str, text: &str) -> Result<Vec<Series>, FileError> {
    let error = |detail: &str| {
        let reason = format!("is not the result of a range query: {}", printable(detail));
        file_error(file, &reason, "save the response of /api/v1/query_range")
    };
    let json: Value = serde_json::from_str(text).map_err(|reason| error(&reason.to_string()))?;
    if let Some(reason) = json["error"].as_str() {
        return Err(error(reason));
    }
    let result = json.pointer("/data/result").or_else(|| json.get("result")).unwrap_or(&json);
    Vec::deserialize(result).map_err(|reason| error(&reason.to_string()))
}

/// Selects the series of the first of these `metrics` that the result contains, and groups them by
/// machine. There is at least one. `log` gets their period, and notes on what was assumed.
fn select<'a, T>(
    all: &'a [Series],
    metrics: &[&str],
    log: &mut Log<T>,
) -> Result<Vec<Vec<&'a Series>>, FileError> {
    for &name in metrics.iter().chain(&[UNNAMED]) {
        // Of the phases of a probe, only the round trip matters.
        let usable = all.iter().filter(|series| matches!(series.label("phase"), "" | "rtt"));
        let machines = by_machine(usable.filter(|series| series.name() == name));
        if machines.is_empty() {
            continue;
        }

        if name == UNNAMED {
            log.notes.push(format!("Its series have no name: they are read as {}.", metrics[0]));
        }
        match machines.len() {
            1 => log.period = period_of(&machines[0]),
            count => log.notes.push(format!("The series of {count} machines are joined.")),
        }
        return Ok(machines);
    }
    let help = format!("query {}", metrics.join(" or "));
    Err(file_error(&log.name(), "holds no suitable series", &help))
}

/// Groups series by their machine.
fn by_machine<'a>(all: impl Iterator<Item = &'a Series>) -> Vec<Vec<&'a Series>> {
    let mut machines: BTreeMap<_, Vec<&Series>> = BTreeMap::new();
    for series in all {
        machines.entry(series.machine()).or_default().push(series);
    }
    machines.into_values().collect()
}

/// The times at which any of these series has a sample, in ascending order.
fn sample_times(machine: &[&Series]) -> Vec<f64> {
    let mut times =
        sorted(machine.iter().flat_map(|series| series.samples()).map(|(time, _)| time));
    times.dedup();
    times
}

/// The time from the first to the last sample of these series.
fn period_of(machine: &[&Series]) -> Option<TimeRange<Timestamp>> {
    let times = sample_times(machine);
    let from = Timestamp { unix: *times.first()?, offset: 0.0 };
    let until = Timestamp { unix: *times.last()?, offset: 0.0 };
    Some(TimeRange { from, until })
}

/// Reads each sample as a ping.
pub(super) fn pings(file: &str, text: &str) -> Result<PingLog, FileError> {
    let all = read_series(file, text)?;
    let mut log = PingLog::new(file);
    let metrics = ["probe_icmp_duration_seconds", "probe_duration_seconds"];
    let machines = select(&all, &metrics, &mut log)?;

    // In reverse, so that the map keeps the first such series of each machine.
    let successes = all.iter().rev().filter(|series| series.name() == "probe_success");
    let successes: BTreeMap<_, _> = successes.map(|series| (series.machine(), series)).collect();

    let mut has_guessed_timeout = false;
    let mut missing = 0.0;
    for series in machines.concat() {
        // `probe_success` says which probes have failed. Without it, a timeout is guessed, which
        // needs the whole duration of the probes, and not just one phase.
        let mut failure_times = Vec::new();
        let mut timeout = None;
        if let Some(success) = successes.get(&series.machine()) {
            let failures = success.samples().filter(|(_, value)| *value == 0.0);
            failure_times = sorted(failures.map(|(time, _)| time));
        } else if series.label("phase").is_empty() {
            timeout = guess_timeout(series);
        }
        has_guessed_timeout |= timeout.is_some();

        log.hosts.extend(series.metric.get("instance").cloned());
        let interval = series.step();
        let mut begins = Begins::Recording;
        // A failed probe counts as one of no duration, even if the series has no sample for it.
        let failures = failure_times.iter().map(|time| (*time, 0.0));
        let mut probes = Vec::from_iter(failures.chain(series.durations()));
        sort_by_number(&mut probes, |(time, _)| *time);
        probes.dedup_by_key(|(time, _)| *time);
        for &(time, duration) in &probes {
            // A phase that a probe has not completed has a duration of 0.
            let is_lost = duration == 0.0 || timeout.is_some_and(|timeout| duration >= timeout);
            let sent = Position {
                at: log.duration,
                time: Timestamp::from_unix(time),
                ..Position::default()
            };
            log.entries.push(Ping {
                sent,
                interval,
                round_trip: (!is_lost).then_some(duration),
                begins,
            });
            begins = Begins::Nothing;
            log.duration += interval;
        }

        for pair in probes.windows(2) {
            missing += missing_samples(pair[1].0 - pair[0].0, interval);
        }
    }

    if has_guessed_timeout {
        log.notes.push(
            "The longest probes seem to have timed out and count as lost; add probe_success to be \
             sure."
                .into(),
        );
    }
    note_missing(&mut log, missing);
    Ok(log)
}

/// How many samples are missing between two that are `distance` apart.
fn missing_samples(distance: f64, step: f64) -> f64 {
    (libm::round(distance / step) - 1.0).max(0.0)
}

/// Guesses the duration from which a probe counts as failed. A failed probe takes as long as its
/// timeout, which is usually a multiple of half a second. So a longest probe of 5.003 s gives 4.98
/// s, and one of 3.2 s gives `None`.
fn guess_timeout(series: &Series) -> Option<f64> {
    const TOLERANCE_SECONDS: f64 = 0.02;
    let longest = series.durations().map(|(_, value)| value).fold(0.0, f64::max);
    let timeout = libm::round(2.0 * longest) / 2.0;
    (timeout >= 1.0 && (longest - timeout).abs() < TOLERANCE_SECONDS)
        .then_some(timeout - TOLERANCE_SECONDS)
}

/// Reads pauses from histograms, from the maxima of Micrometer, or from its sums.
pub(super) fn pauses(file: &str, text: &str) -> Result<PauseLog, FileError> {
    let all = read_series(file, text)?;
    let has_buckets = all.iter().any(|series| !series.label("le").is_empty());
    if has_buckets {
        return pauses_from_histograms(file, &all);
    }

    let mut log = PauseLog::new(file);
    let metrics = ["jvm_gc_pause_seconds_max", "jvm_gc_pause_seconds", SUM];
    let machines = select(&all, &metrics, &mut log)?;
    let is_sum = machines[0][0].name() == SUM;
    let longest_series = machines.iter().flatten().max_by_key(|series| series.values.len());
    let step = longest_series.expect("there is at least one").step();

    let mut skipped = 0.0;
    for machine in machines {
        let mut last_time = None;
        for (time, mut pauses) in pauses_by_sample(&machine) {
            // A sample covers the time before it, so the log starts one step before the first one.
            let mut covered = last_time.replace(time).map_or(step, |last| time - last);
            let paused: f64 = pauses.iter().map(|pause| pause.length).sum();

            // A pause can be the very reason why samples are missing, if it spans most of them.
            // Otherwise nothing is known of that time, and a sum contains any number of pauses.
            let missing = missing_samples(covered, step);
            if missing > 1.0 && paused < missing * step / 2.0 {
                skipped += missing;
                covered = step;
                if is_sum {
                    pauses.clear();
                }
            }
            log.duration += covered;

            if is_sum {
                // They count as one, with the cause of the longest.
                sort_by_number(&mut pauses, |pause| pause.length);
                pauses = Vec::from_iter(
                    pauses.pop().map(|longest| LoggedPause { length: paused, ..longest }),
                );
            }
            let end = Position {
                at: log.duration,
                time: Timestamp::from_unix(time),
                ..Position::default()
            };
            for pause in pauses {
                log.entries.push(LoggedPause { start: end.plus(-pause.length), ..pause });
            }
        }
    }
    sort_by_number(&mut log.entries, |entry| entry.start.at);

    let one_step = short_duration(step);
    log.notes.push(if is_sum {
        format!(
            "All pauses within {one_step} count as one; jvm_gc_pause_seconds_max is more exact."
        )
    } else {
        format!("It shows at most one pause of each kind in {one_step}.")
    });
    note_missing(&mut log, skipped);
    Ok(log)
}

fn note_missing<T>(log: &mut Log<T>, samples: f64) {
    if samples > 0.0 {
        log.notes.push(format!("Skipped {}.", counted(samples, "missing sample")));
    }
}

/// The time of each sample of a machine, with the pauses that it reveals. They have no start yet.
fn pauses_by_sample(machine: &[&Series]) -> Vec<(f64, Vec<LoggedPause>)> {
    let mut samples =
        Vec::from_iter(sample_times(machine).into_iter().map(|time| (time, Vec::new())));
    let Some(&(log_start, _)) = samples.first() else { return samples };
    let restarts = restart_times(machine);

    // Lower quantiles would show the same pauses again.
    let highest = machine.iter().map(|series| series.quantile()).fold(0.0, f64::max);
    for series in machine.iter().filter(|series| series.quantile() == highest) {
        let cause = match series.label("action") {
            "" => "GC",
            action => action.trim_start_matches("end of "),
        };
        let mut pauses = match series.name() {
            SUM => increases_of(series, log_start, &restarts),
            _ => pauses_from_maxima(series),
        };
        pauses.retain(|&(_, length)| length > 0.0 && length < MAX_SECONDS);
        for (time, length) in pauses {
            let index = samples.partition_point(|(sample, _)| *sample < time);
            let pause = LoggedPause { start: Position::default(), length, cause: printable(cause) };
            samples[index].1.push(pause);
        }
    }
    samples
}

/// The pauses by which the counters of histograms have grown.
fn pauses_from_histograms(file: &str, all: &[Series]) -> Result<PauseLog, FileError> {
    if all.iter().any(|series| series.name() == UNNAMED) {
        let help = "query the counters without rate() or sum(), such as \
            etcd_disk_wal_fsync_duration_seconds_bucket";
        return Err(file_error(file, "has buckets without a name", help));
    }

    let mut histograms = Histograms::default();
    for machine in by_machine(all.iter()) {
        let Some(period) = period_of(&machine) else { continue };
        let restarts = restart_times(&machine);
        for series in machine {
            let increases = increases_of(series, period.from.unix, &restarts);
            let increase = increases.iter().map(|(_, increase)| increase).sum();
            histograms.add(series.name(), series.label("le"), increase);
        }
    }

    // Other metrics have other labels, which would count as further machines.
    let chosen =
        all.iter().filter(|series| series.name().strip_suffix("_bucket") == histograms.choose());
    let periods = by_machine(chosen).into_iter().filter_map(|machine| period_of(&machine));
    histograms.to_pauses(file, periods.map(|period| period.until.unix - period.from.unix).sum())
}

/// The times at which any counter of a machine has fallen, in ascending order. A restart resets all
/// of its counters, but some may have caught up by the next sample.
///
/// A series that was absent only comes back with its next pause, which says nothing about the time.
fn restart_times(machine: &[&Series]) -> Vec<f64> {
    let samples = sample_times(machine);
    let index_of = |time: f64| samples.partition_point(|sample| *sample < time);
    let mut times = Vec::new();
    for series in
        machine.iter().filter(|series| !series.label("le").is_empty() || series.name() == SUM)
    {
        for ((from, before), (time, count)) in series.samples().zip(series.samples().skip(1)) {
            if count < before && index_of(time) == index_of(from) + 1 {
                times.push(time);
            }
        }
    }
    sorted(times.into_iter())
}

/// By how much a counter has grown at each of its samples. It starts at zero after a restart, and
/// if it appears after `log_start`.
fn increases_of(series: &Series, log_start: f64, restarts: &[f64]) -> Vec<(f64, f64)> {
    let restarts_until = |time: f64| restarts.partition_point(|restart| *restart <= time);
    let mut increases = Vec::new();
    if let Some(first) = series.samples().next()
        && series.values[0].0 > log_start
    {
        increases.push(first);
    }
    for ((from, before), (time, count)) in series.samples().zip(series.samples().skip(1)) {
        let has_restarted = count < before || restarts_until(time) > restarts_until(from);
        increases.push((time, if has_restarted { count } else { count - before }));
    }
    increases
}

/// The time and the length of a pause for each change of the maximum, unless it becomes 0.
///
/// A maximum that falls counts, too: the longer pause has left the window of the metric, and
/// reveals a shorter one. So 0, 0.5, 0.5, 0.2, 0 means pauses of 0.5 s and 0.2 s.
fn pauses_from_maxima(series: &Series) -> Vec<(f64, f64)> {
    let mut pauses = Vec::new();
    let mut previous = 0.0;
    for (time, maximum) in series.durations() {
        if maximum != previous && maximum > 0.0 {
            pauses.push((time, maximum));
        }
        previous = maximum;
    }
    pauses
}
