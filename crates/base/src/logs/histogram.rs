//! Histograms of Prometheus, such as the durations of etcd's fsync. Each observation is a pause.
//!
//! A histogram has neither exact lengths nor times. So each pause has the upper limit of its
//! bucket, and the pauses are spread evenly over the time that the histogram covers.
//!
//! The label `le` ("less or equal") is that limit, and counts are cumulative. These lines mean 98
//! pauses of 0.1 s and 2 pauses of 0.5 s:
//!
//! ```text
//! jvm_gc_pause_seconds_bucket{le="0.1"} 98
//! jvm_gc_pause_seconds_bucket{le="0.5"} 100
//! ```

use std::collections::BTreeMap;

use super::measurements::MAX_EVENTS;
use super::{LoggedPause, PauseLog, Position, after, file_error};
use crate::config::FileError;
use crate::error::printable;
use crate::units::numbers::{counted, short_duration, sort_by_number};

/// The histograms that are chosen if there are several, the best first.
const PREFERRED: [&str; 4] = [
    "etcd_disk_wal_fsync_duration_seconds",
    "jvm_gc_pause_seconds",
    "go_sched_pauses_total_gc_seconds",
    "go_gc_pauses_seconds",
];
/// No pause in the last bucket is assumed to be longer than this.
const LONGEST_SECONDS: f64 = 3600.0;
/// A bucket with a higher limit counts as one without a limit.
const MAX_LIMIT_SECONDS: f64 = 1e6;

/// The counters of some histograms, added up over all machines.
#[derive(Default)]
pub(super) struct Histograms {
    /// By the name of a series, and its label `le`, which is empty unless the series is a bucket.
    totals: BTreeMap<(String, String), f64>,
}

/// The observations between two lengths.
struct Bucket {
    above: f64,
    up_to: f64,
    count: f64,
}

/// Whether a text is what an endpoint `/metrics` returns.
pub(super) fn is_scrape(text: &str) -> bool {
    text.lines().any(|line| line.contains("_bucket{") && line.contains("le=\""))
}

/// Reads what `/metrics` returns. Its counters cover the time since the start of the process.
pub(super) fn read_scrape(file: &str, text: &str) -> Result<PauseLog, FileError> {
    let mut histograms = Histograms::default();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.starts_with('#')) {
        // A line is `name{label="a",le="0.5"} 12`, or `name 12`.
        let (name, rest) = line.trim().split_once(['{', ' ']).unwrap_or((line, ""));
        // A label can contain braces, and an exemplar with labels of its own can follow the value.
        let rest = rest.split_once(" # {").map_or(rest, |(sample, _)| sample);
        let (labels, values) = rest.rsplit_once('}').unwrap_or(("", rest));
        let limit =
            labels.split(',').find_map(|label| after(label.trim().strip_prefix("le=")?, "\""));
        let value = values.split_whitespace().next().unwrap_or_default();

        // The ranges here and below only keep out `NaN`, and negative or absurd numbers.
        if let Ok(value @ 0.0..1e18) = value.parse() {
            histograms.add(name, limit.unwrap_or_default().trim_end_matches('"'), value);
        } else if name.ends_with("_bucket") {
            let reason = format!("has no count in line {number}");
            return Err(file_error(file, &reason, "save /metrics again").at_line(number));
        }
    }

    let Some(uptime @ 1e-3..1e9) = histograms.uptime() else {
        let help = "save all of /metrics, or add a line with the uptime in seconds, such as: \
            process_uptime_seconds 86400";
        return Err(file_error(file, "does not say how much time its histogram covers", help));
    };
    histograms.to_pauses(file, uptime)
}

impl Histograms {
    /// Adds to a counter. `limit` is its label `le`.
    pub(super) fn add(&mut self, name: &str, limit: &str, value: f64) {
        // Some versions write `1.0` for the bucket that others call `1`.
        let limit = limit.parse::<f64>().map_or(limit.to_owned(), |number| number.to_string());
        *self.totals.entry((name.to_owned(), limit)).or_default() += value;
    }

    /// The value of a series that is no bucket, and so has no label `le`.
    fn total(&self, name: &str) -> Option<f64> {
        self.totals.get(&(name.to_owned(), String::new())).copied()
    }

    /// The seconds since the start of the process.
    fn uptime(&self) -> Option<f64> {
        if let Some(uptime) = self.total("process_uptime_seconds") {
            return Some(uptime);
        }
        // A Go program collects garbage at least every two minutes, so it last did so about now.
        let about_now = self.total("go_memstats_last_gc_time_seconds")?;
        Some(about_now - self.total("process_start_time_seconds")?)
    }

    /// The longest pauses of one histogram, whose counters cover `duration` seconds.
    pub(super) fn to_pauses(&self, file: &str, duration: f64) -> Result<PauseLog, FileError> {
        let Some(name) = self.choose() else {
            let help =
                format!("keep only one histogram in seconds, such as {}_bucket", PREFERRED[0]);
            return Err(file_error(file, "has no histogram of pauses", &help));
        };
        let buckets = self.buckets(name);
        if buckets.iter().any(|bucket| bucket.count < 0.0) {
            let reason = format!("has buckets of {} that do not add up", printable(name));
            return Err(file_error(file, &reason, "save all of its buckets at the same time"));
        }

        let mut log = PauseLog { duration, ..PauseLog::new(file) };
        let observations: f64 = buckets.iter().map(|bucket| bucket.count).sum();
        log.notes.push(format!(
            "These are the longest of {} in a histogram. Each has the upper limit of its bucket.",
            counted(observations, "observation")
        ));

        for (index, bucket) in buckets.iter().enumerate().rev() {
            if bucket.count == 0.0 {
                continue;
            }
            let mut length = bucket.up_to;
            if length.is_infinite() {
                length = self.longest_possible(name, &buckets);
                log.notes.push(format!(
                    "It has no limit for those above {}: they count as {}.",
                    short_duration(bucket.above),
                    short_duration(length)
                ));
            }

            // One more pause is kept than is replayed, to show that some are left out.
            let room = MAX_EVENTS + 1 - log.entries.len();
            let count = (bucket.count.ceil() as usize).min(room);
            // The pauses of a bucket are evenly spaced. Each bucket is shifted by its own share of
            // that space, so that the first pauses of the buckets do not coincide.
            let shift = index as f64 / buckets.len() as f64;
            for number in 0..count {
                let at = duration * (number as f64 + shift) / count as f64;
                let start = Position { at, ..Position::default() };
                log.entries.push(LoggedPause { start, length, cause: printable(name) });
            }
        }
        sort_by_number(&mut log.entries, |pause| pause.start.at);
        Ok(log)
    }

    /// The name of a preferred histogram, or of the only one.
    pub(super) fn choose(&self) -> Option<&str> {
        let mut names: Vec<&str> =
            self.totals.keys().filter_map(|(name, _)| name.strip_suffix("_bucket")).collect();
        names.dedup();
        names.retain(|name| name.ends_with("_seconds"));

        match names[..] {
            [only] => Some(only),
            _ => PREFERRED.into_iter().find(|name| names.contains(name)),
        }
    }

    /// The buckets of a histogram, in ascending order.
    fn buckets(&self, name: &str) -> Vec<Bucket> {
        // Prometheus counts cumulatively: each limit has the number of all observations up to it.
        let mut cumulative = Vec::new();
        for ((series, limit), &count) in &self.totals {
            if series.strip_suffix("_bucket") == Some(name)
                && let Ok(limit) = limit.parse::<f64>()
                && limit > 0.0
            {
                let limit = if limit > MAX_LIMIT_SECONDS { f64::INFINITY } else { limit };
                cumulative.push((limit, count));
            }
        }
        // If the last bucket is missing, the total count still shows what is in it.
        if let Some(count) = self.total(&format!("{name}_count")) {
            cumulative.push((f64::INFINITY, count));
        }
        sort_by_number(&mut cumulative, |(limit, _)| *limit);
        cumulative.dedup_by_key(|(limit, _)| *limit);

        let mut buckets = Vec::new();
        let mut above = 0.0;
        let mut count_below = 0.0;
        for (up_to, count) in cumulative {
            buckets.push(Bucket { above, up_to, count: count - count_below });
            above = up_to;
            count_below = count;
        }
        buckets
    }

    /// The longest observation that the sum of all observations allows: all others are taken to lie
    /// at the lower limit of their bucket, and this one gets the rest of the sum.
    fn longest_possible(&self, name: &str, buckets: &[Bucket]) -> f64 {
        let lowest_sum: f64 = buckets.iter().map(|bucket| bucket.count * bucket.above).sum();
        let excess = self
            .total(&format!("{name}_sum"))
            .map_or(f64::INFINITY, |sum| (sum - lowest_sum).max(0.0));
        let last = &buckets[buckets.len() - 1];
        (last.above + excess).min(LONGEST_SECONDS).max(last.above)
    }
}
