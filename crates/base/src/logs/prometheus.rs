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
        self.samples().filter(|(_, value)| *value < 1e9)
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
    if missing > 0.0 {
        log.notes.push(format!("Skipped {}.", counted(missing, "missing sample")));
    }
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
    const SUM: &str = "jvm_gc_pause_seconds_sum";
    let all = read_series(file, text)?;
    let has_buckets = all.iter().any(|series| !series.label("le").is_empty());
    if has_buckets {
        return pauses_from_histograms(file, &all);
    }

    let mut log = PauseLog::new(file);
    let metrics = ["jvm_gc_pause_seconds_max", "jvm_gc_pause_seconds", SUM];
    let machines = select(&all, &metrics, &mut log)?;
    let first_series = machines[0][0];
    let is_sum = first_series.name() == SUM;
    let step = first_series.step();

    for machine in machines {
        let Some(TimeRange { from: first, until: last }) = period_of(&machine) else { continue };
        // Lower quantiles would show the same pauses again.
        let highest = machine.iter().map(|series| series.quantile()).fold(0.0, f64::max);
        for series in machine.into_iter().filter(|series| series.quantile() == highest) {
            let cause = match series.label("action") {
                "" => "GC",
                action => action.trim_start_matches("end of "),
            };
            let pauses =
                if is_sum { pauses_from_sums(series, first) } else { pauses_from_maxima(series) };
            for (time, length) in pauses {
                // A sample covers the step before it, so the log starts one step earlier than its
                // first sample. The pause is taken to end at the time of its sample.
                let at = log.duration + step + time - first.unix;
                let end = Position { at, time: Timestamp::from_unix(time), ..Position::default() };
                let start = end.plus(-length);
                log.entries.push(LoggedPause { start, length, cause: printable(cause) });
            }
        }
        log.duration += step + last.unix - first.unix;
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
    Ok(log)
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
            let increase = increase_of(series, period.from, &restarts);
            histograms.add(series.name(), series.label("le"), increase);
        }
    }

    // Other metrics have other labels, which would count as further machines.
    let chosen =
        all.iter().filter(|series| series.name().strip_suffix("_bucket") == histograms.choose());
    let periods = by_machine(chosen).into_iter().filter_map(|machine| period_of(&machine));
    histograms.to_pauses(file, periods.map(|period| period.until.unix - period.from.unix).sum())
}

/// The times at which any bucket of a machine has fallen, in ascending order. A restart resets all
/// of its counters, but some may have caught up by the next sample.
///
/// A series that was absent only comes back with its next pause, which says nothing about the time.
fn restart_times(machine: &[&Series]) -> Vec<f64> {
    let samples = sample_times(machine);
    let index_of = |time: f64| samples.partition_point(|sample| *sample < time);
    let mut times = Vec::new();
    for series in machine.iter().filter(|series| !series.label("le").is_empty()) {
        for ((from, before), (time, count)) in series.samples().zip(series.samples().skip(1)) {
            if count < before && index_of(time) == index_of(from) + 1 {
                times.push(time);
            }
        }
    }
    sorted(times.into_iter())
}

/// By how much a counter has grown. It starts at zero after a restart, and if it appears after
/// `log_start`.
fn increase_of(series: &Series, log_start: Timestamp, restarts: &[f64]) -> f64 {
    let restarts_until = |time: f64| restarts.partition_point(|restart| *restart <= time);
    let Some((mut last_time, mut last_count)) = series.samples().next() else { return 0.0 };
    let appears_later = series.values[0].0 > log_start.unix;
    let mut increase = if appears_later { last_count } else { 0.0 };
    for (time, count) in series.samples().skip(1) {
        let has_restarted = count < last_count || restarts_until(time) > restarts_until(last_time);
        increase += if has_restarted { count } else { count - last_count };
        last_time = time;
        last_count = count;
    }
    increase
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

/// The time and the length of a pause for each increase of the sum. So 3.0, 3.2, 3.2, 3.7 means
/// pauses of 0.2 s and 0.5 s.
///
/// A sum at `log_start` consists of pauses from before the log. A series that begins later has
/// appeared with its first pause, so its first value counts.
///
/// The increase across missing samples contains the usual pauses of that time. Only these are
/// subtracted, because a long pause may be the very reason why the samples are missing.
fn pauses_from_sums(series: &Series, log_start: Timestamp) -> Vec<(f64, f64)> {
    let step = series.step();
    let steps_between = |from: f64, until: f64| libm::round((until - from) / step).max(1.0);
    let mut increases = Vec::new();
    for ((from, before), (until, sum)) in series.durations().zip(series.durations().skip(1)) {
        if sum >= before && steps_between(from, until) == 1.0 {
            increases.push(sum - before);
        }
    }
    let usual_increase = increases.iter().sum::<f64>() / increases.len().max(1) as f64;

    let mut pauses = Vec::new();
    let mut previous = None;
    for (time, sum) in series.durations() {
        let length = match previous {
            Some((from, before)) if sum >= before => {
                sum - before - (steps_between(from, time) - 1.0) * usual_increase
            }
            // The series has just appeared, or the process has restarted.
            _ => sum,
        };
        if length > 0.0 && time != log_start.unix {
            pauses.push((time, length));
        }
        previous = Some((time, sum));
    }
    pauses
}
