//! Data for charts that run records do not keep: false positives and messages over time. It
//! is counted per time bin, so that its size does not depend on the number of events.
//!
//! For example, runs of 1 h get bins of 1 min, and the first bin adds up the first minute of all.

use std::io;

use hbsim_base::units::{Span, TimeRange};
use hbsim_sim::results::{Cause, RunRecord, RunSink};
use hbsim_sim::scenario::Scenario;

/// False positives and messages of several runs per time bin.
pub(crate) struct ChartData {
    /// The length of a bin.
    pub(super) bin_width: Span,
    /// The time at the start of a run that charts leave out.
    warmup: Span,
    /// The duration of a run.
    duration: Span,
    /// The number of false positives that began in each bin, by cause.
    pub(super) false_positives: Vec<[u64; Cause::ALL.len()]>,
    /// The messages of all runs by bin and kind; zero if they were not counted per second.
    pub(super) messages: Vec<Vec<u64>>,
}

/// The maximum number of bins.
const MAX_BINS: u64 = 60;

/// The possible lengths of a bin up to a day, in seconds. Longer bins are whole days. Messages are
/// counted per second, so a bin cannot be shorter.
const BIN_WIDTHS_S: [u64; 17] =
    [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 28_800, 86_400];

impl ChartData {
    /// An empty data set for the runs of a scenario.
    pub(crate) fn of(scenario: &Scenario) -> ChartData {
        let duration = scenario.duration;
        let bin_width = round_bin_width(duration);
        let bin_count = (duration.nanos() / bin_width.nanos() + 1) as usize;
        ChartData {
            bin_width,
            warmup: scenario.warmup,
            duration,
            false_positives: vec![[0; Cause::ALL.len()]; bin_count],
            messages: vec![vec![0; scenario.topology.message_kinds().len()]; bin_count],
        }
    }

    /// The bin of a time since the start of the run.
    fn bin_at(&self, time: Span) -> usize {
        let bin = (time.nanos() / self.bin_width.nanos()) as usize;
        bin.min(self.false_positives.len() - 1)
    }

    /// The bins after the warm-up, with their numbers, and with their start and end in seconds.
    pub(super) fn bins(&self) -> Vec<(usize, TimeRange)> {
        let mut bins = Vec::new();
        for number in 0..self.false_positives.len() {
            let start = self.bin_width.times(number as u64);
            let from = start.max(self.warmup);
            let until = (start + self.bin_width).min(self.duration);
            if from < until {
                bins.push((number, TimeRange { from: from.seconds(), until: until.seconds() }));
            }
        }
        bins
    }
}

impl RunSink for ChartData {
    fn add(&mut self, record: &RunRecord) -> io::Result<()> {
        for (&(second, cause), count) in &record.outcome.false_positives_by_second {
            let bin = self.bin_at(Span::from_secs(second));
            self.false_positives[bin][cause as usize] += count;
        }

        for (second, counts) in (0..).zip(&record.traffic.by_second) {
            let bin = self.bin_at(Span::from_secs(second));
            for (sum, count) in self.messages[bin].iter_mut().zip(counts) {
                *sum += count;
            }
        }
        Ok(())
    }
}

pub(super) const DAY: Span = Span::from_secs(86_400);

/// The shortest round bin width that divides `duration` into at most [`MAX_BINS`] bins.
fn round_bin_width(duration: Span) -> Span {
    let min_nanos = duration.nanos().div_ceil(MAX_BINS);
    let whole_days = DAY.times(min_nanos.div_ceil(DAY.nanos()));
    BIN_WIDTHS_S
        .into_iter()
        .map(Span::from_secs)
        .find(|width| width.nanos() >= min_nanos)
        .unwrap_or(whole_days)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bin_widths_are_round() {
        for (duration, width) in [
            (Span::from_secs(1), Span::SECOND),
            (Span::from_secs(60), Span::SECOND),
            (Span::from_secs(1800), Span::from_secs(30)),
            (Span::from_secs(72_000), Span::from_secs(1800)),
            (DAY.times(3650), DAY.times(61)),
        ] {
            assert_eq!(round_bin_width(duration), width, "{duration}");
        }
    }
}
