//! Shows crashes, detections and wrong opinions over time, as a few lines of small bars.

use std::fmt::Write as _;
use std::io;

use crate::engine::outcome::run_outcome::WrongOpinion;
use crate::engine::time::{Span, Time};
use crate::metrics::RunRecord;
use crate::output::numbers::format_number;
use crate::output::run::chart_data::round_bin_width;
use crate::output::sparkline::sparkline;
use crate::report::WIDTH;
use crate::runner::RunSink;
use crate::scenario::Scenario;

/// The maximum number of time steps.
const MAX_STEPS: u64 = 42;
/// Up to this number, a step is two characters wide.
const MAX_STEPS_OF_DOUBLE_WIDTH: usize = 21;
/// The column where the bars begin.
const LABEL_WIDTH: usize = 20;

/// Crashes, detections and wrong opinions of all runs per time step.
#[derive(Clone, Debug)]
pub struct EventsOverTime {
    /// The end of the warm-up, the length of a step, and the counted time.
    from: Span,
    step: Span,
    length: Span,
    runs: u32,
    crashes: Vec<f64>,
    detections: Vec<f64>,
    wrong_opinions_started: Vec<f64>,
    /// The duration of wrong opinions in the steps in which they begin or end.
    wrong_nanos: Vec<u128>,
    /// How many wrong opinions last for the whole step, as the difference from the previous step.
    wrong_for_whole_steps: Vec<i64>,
    /// The number of wrong opinions whose times are unknown.
    omitted: u64,
}

impl EventsOverTime {
    /// An empty data set for the runs of a scenario.
    pub fn of(scenario: &Scenario) -> EventsOverTime {
        let (from, length) = (scenario.warmup, scenario.duration - scenario.warmup);
        let step = round_bin_width(length, MAX_STEPS);
        let steps = length.nanos().div_ceil(step.nanos()).max(1) as usize;
        EventsOverTime {
            from,
            step,
            length,
            runs: 0,
            crashes: vec![0.0; steps],
            detections: vec![0.0; steps],
            wrong_opinions_started: vec![0.0; steps],
            wrong_nanos: vec![0; steps],
            wrong_for_whole_steps: vec![0; steps],
            omitted: 0,
        }
    }

    fn add_wrong_opinion(&mut self, wrong_opinion: &WrongOpinion) {
        let (first, last) = (self.step_of(wrong_opinion.start), self.step_of(wrong_opinion.end));
        self.wrong_opinions_started[first] += 1.0;
        if first == last {
            self.wrong_nanos[first] += u128::from((wrong_opinion.end - wrong_opinion.start).nanos());
            return;
        }
        let begins = |step: usize| self.step.nanos() * step as u64;
        let (at_first, at_last) = (
            begins(first + 1) - self.nanos_since_warmup(wrong_opinion.start),
            self.nanos_since_warmup(wrong_opinion.end) - begins(last),
        );
        self.wrong_nanos[first] += u128::from(at_first);
        self.wrong_nanos[last] += u128::from(at_last);
        self.wrong_for_whole_steps[first + 1] += 1;
        self.wrong_for_whole_steps[last] -= 1;
    }

    fn step_of(&self, time: Time) -> usize {
        ((self.nanos_since_warmup(time) / self.step.nanos()) as usize).min(self.crashes.len() - 1)
    }

    /// The time since the end of the warm-up, in nanoseconds.
    fn nanos_since_warmup(&self, time: Time) -> u64 {
        time.nanos().saturating_sub(self.from.nanos())
    }

    /// The mean number of simultaneous wrong opinions per run, for each step.
    fn mean_wrong_opinions(&self) -> Vec<f64> {
        let mut throughout = 0;
        let steps = self.wrong_nanos.iter().zip(&self.wrong_for_whole_steps).enumerate();
        steps
            .map(|(at, (nanos, more))| {
                throughout += more;
                // The last step may be shorter.
                let rest = self.length.nanos() - self.step.nanos() * at as u64;
                let length = rest.min(self.step.nanos()).max(1) as f64;
                (throughout as f64 + *nanos as f64 / length) / f64::from(self.runs.max(1))
            })
            .collect()
    }

    fn start_label(&self) -> String {
        if self.from == Span::ZERO { "0".to_owned() } else { self.from.to_string() }
    }

    /// The lines, preceded by an empty one. Empty if nothing happened, or if all of it is spread evenly.
    pub(in crate::output) fn lines(&self) -> String {
        let mut page = String::new();
        let (wrong, none) = (self.mean_wrong_opinions(), Vec::new());
        let is_lasting = wrong.iter().any(|level| *level > 0.0);
        let rows = [
            ("crashes", &self.crashes, ""),
            ("detections", &self.detections, ""),
            ("wrong opinions", &wrong, " at once"),
            // If all wrong opinions have zero duration, their number is shown instead.
            ("wrong opinions", if is_lasting { &none } else { &self.wrong_opinions_started }, ""),
        ];
        let rows: Vec<_> =
            rows.iter().filter(|(_, values, _)| values.iter().any(|value| *value > 0.0)).collect();
        if ![&self.crashes, &self.detections, &self.wrong_opinions_started]
            .into_iter()
            .any(|counts| is_uneven(counts))
        {
            return page;
        }
        let runs = if self.runs == 1 {
            "the run".to_owned()
        } else {
            format!("all {} runs", format_number(f64::from(self.runs)))
        };
        let _ = writeln!(page, "\nevents over time in {runs}, in steps of {}", self.step);
        let wide = if self.crashes.len() <= MAX_STEPS_OF_DOUBLE_WIDTH { 2 } else { 1 };
        let bars = self.crashes.len() * wide;
        let (first, last) = (self.start_label(), (self.from + self.length).to_string());
        let (scale, max_width) = (bars.saturating_sub(first.len()), WIDTH - LABEL_WIDTH - bars);
        let _ = writeln!(page, "{:LABEL_WIDTH$}{first}{last:>scale$}{:>max_width$}", "", "max");
        for (label, values, unit) in rows {
            let line: String =
                sparkline(values).chars().flat_map(|bar| std::iter::repeat_n(bar, wide)).collect();
            let max = format_number(values.iter().copied().fold(0.0, f64::max)) + unit;
            let _ = writeln!(
                page,
                "  {label:<label_width$}{line}{max:>max_width$}",
                label_width = LABEL_WIDTH - 2
            );
        }
        if self.omitted > 0 {
            let _ = writeln!(
                page,
                "  {} later wrong opinions are counted but not shown here",
                format_number(self.omitted as f64)
            );
        }
        page
    }
}

impl RunSink for EventsOverTime {
    fn add(&mut self, record: &RunRecord) -> io::Result<()> {
        self.runs += 1;
        for crash in &record.outcome.crashes {
            let at = self.step_of(crash.at);
            self.crashes[at] += 1.0;
            if let Some(declared) = crash.declared {
                let at = self.step_of(declared);
                self.detections[at] += 1.0;
            }
        }
        record.outcome.wrong_opinions.iter().for_each(|wrong_opinion| self.add_wrong_opinion(wrong_opinion));
        self.omitted += record.outcome.wrong_opinions_total() - record.outcome.wrong_opinions.len() as u64;
        Ok(())
    }
}

/// Whether one step has many more events than the others, and more than random variation explains.
fn is_uneven(counts: &[f64]) -> bool {
    let mean = counts.iter().sum::<f64>() / counts.len() as f64;
    // Twice the mean, plus three standard deviations of a Poisson distribution, plus 2 for small numbers.
    counts.iter().any(|count| *count > 2.0 * mean + 3.0 * mean.sqrt() + 2.0)
}

#[cfg(test)]
mod tests;
