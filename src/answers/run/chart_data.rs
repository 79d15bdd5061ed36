//! Data for charts that run records do not keep: single wrong opinions, and messages over time. It
//! is counted per time bin, so that its size does not depend on the number of events.

use std::io;

use hbsim_base::units::{Span, TimeRange};
use hbsim_sim::results::{Cause, RunRecord, RunSink, WrongOpinion};
use hbsim_sim::scenario::Scenario;

/// Wrong opinions and messages of several runs per time bin.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ChartData {
    /// The length of a bin.
    pub(in crate::answers) bin_width: Span,
    /// The end of the warm-up.
    from: Span,
    /// The duration of a run.
    duration: Span,
    /// The number of wrong opinions that began in each bin, by cause.
    pub(in crate::answers) wrong_opinions: Vec<[u64; Cause::ALL.len()]>,
    /// The messages of all runs by bin and kind; zero if they were not counted per second.
    pub(in crate::answers) messages: Vec<Vec<u64>>,
}

/// The maximum number of bins.
const MAX_BINS: u64 = 60;

/// The possible lengths of a bin up to a day, in milliseconds. Longer bins are whole days.
const BIN_WIDTHS_MS: [u64; 26] = [
    1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 15_000, 30_000, 60_000,
    120_000, 300_000, 600_000, 900_000, 1_800_000, 3_600_000, 7_200_000, 14_400_000, 28_800_000,
    86_400_000,
];

impl ChartData {
    /// An empty data set for the runs of a scenario.
    pub(crate) fn of(scenario: &Scenario) -> ChartData {
        let duration = scenario.duration;
        // Messages are counted per second, so a bin cannot be shorter.
        let bin_width = round_bin_width(duration, MAX_BINS).max(Span::SECOND);
        let bins = (duration.nanos() / bin_width.nanos() + 1) as usize;
        ChartData {
            bin_width,
            from: scenario.warmup,
            duration,
            wrong_opinions: vec![[0; Cause::ALL.len()]; bins],

            messages: vec![vec![0; scenario.topology.message_kinds().len()]; bins],
        }
    }

    fn add_wrong_opinion(&mut self, &WrongOpinion { start, cause, .. }: &WrongOpinion) {
        let last = self.wrong_opinions.len() - 1;
        let bin = (start.since_start().nanos() / self.bin_width.nanos()) as usize;
        self.wrong_opinions[bin.min(last)][cause as usize] += 1;
    }

    /// Adds the messages of a run, which were counted for each second.
    fn add_messages(&mut self, by_second: &[Vec<u64>]) {
        let bins = self.wrong_opinions.len();
        for (second, counts) in (0..).zip(by_second) {
            let bin = (second * Span::SECOND.nanos() / self.bin_width.nanos()) as usize;
            self.messages[bin.min(bins - 1)]
                .iter_mut()
                .zip(counts)
                .for_each(|(sum, count)| *sum += count);
        }
    }

    /// The bins that count, with their numbers, and with their start and end in seconds.
    pub(in crate::answers) fn bins(&self) -> impl Iterator<Item = (usize, TimeRange)> {
        let ends = |number: usize| {
            let begin = self.bin_width.times(number as u64);
            TimeRange {
                from: begin.max(self.from),
                until: (begin + self.bin_width).min(self.duration),
            }
        };
        let all = (0..self.wrong_opinions.len()).map(move |number| (number, ends(number)));
        all.filter(|(_, bin)| bin.from < bin.until).map(|(number, bin)| {
            (number, TimeRange { from: bin.from.seconds(), until: bin.until.seconds() })
        })
    }

    /// The number of wrong opinions whose start is known.
    pub(in crate::answers) fn wrong_opinion_count(&self) -> u64 {
        self.wrong_opinions.iter().flatten().sum()
    }
}

impl RunSink for ChartData {
    fn add(&mut self, record: &RunRecord) -> io::Result<()> {
        for wrong_opinion in &record.outcome.wrong_opinions {
            self.add_wrong_opinion(wrong_opinion);
        }

        self.add_messages(&record.traffic.by_second);

        Ok(())
    }
}

const DAY: Span = Span::from_secs(86_400);

/// The shortest round bin width that divides `duration` into at most `max_bins` bins.
pub(in crate::answers) fn round_bin_width(duration: Span, max_bins: u64) -> Span {
    let min_nanos = duration.nanos().div_ceil(max_bins);
    let round = BIN_WIDTHS_MS.into_iter().map(|ms| Span::from_nanos(ms * 1_000_000));
    let days = |nanos: u64| DAY.times(nanos.div_ceil(DAY.nanos()));
    round.into_iter().find(|width| width.nanos() >= min_nanos).unwrap_or_else(|| days(min_nanos))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bin_widths_are_round() {
        for (duration, width) in [
            (Span::from_secs(1), Span::from_nanos(20_000_000)),
            (Span::from_secs(60), Span::SECOND),
            (Span::from_secs(1800), Span::from_secs(30)),
            (Span::from_secs(72_000), Span::from_secs(1800)),
            (DAY.times(3650), DAY.times(61)),
        ] {
            assert_eq!(round_bin_width(duration, MAX_BINS), width, "{duration}");
        }
    }
}
