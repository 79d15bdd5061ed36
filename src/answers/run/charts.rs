//! The charts of a scenario. There is no chart of something that does not vary.

use hbsim_base::statistics::PooledSamples;
use hbsim_base::units::{TimeRange, counted, percent, short_duration, short_number};
use hbsim_report::chart::{Chart, Curve, Drawing, StackedBar, VerticalLine};
use hbsim_sim::results::{DetectedBy, Metric};

use super::RunReport;
use super::distribution::{confidence_band, cumulative_steps, histogram};
use crate::answers::causes::CAUSES;
use crate::answers::charts::{differ, number_axis, round_for_chart, share_axis, time_axis};
use crate::answers::setup::faults_noun;

/// A fault that repeats more often would shade the whole time axis.
const MAX_SHADED_PERIODS: usize = 30;

impl RunReport<'_> {
    /// The detection times, sorted. Those of undetected crashes are infinite.
    fn detection_times(&self, observers: DetectedBy) -> Vec<f64> {
        let mut times = observers.samples(self.records).concat();
        times.sort_unstable_by(f64::total_cmp);
        times
    }

    /// The histogram of the detection times, if all crashes were detected.
    pub(super) fn detection_histogram(&self) -> Option<Chart> {
        let times = self.detection_times(DetectedBy::Authority);
        let (min, max) = (*times.first()?, *times.last()?);
        let (mean, median) =
            (self.value(Metric::DetectionMean)?, self.value(Metric::DetectionP50)?);
        let mark = |name: &str, at: f64| VerticalLine {
            at: round_for_chart(at),
            until: None,
            label: format!("{name} {}", short_duration(at)),
        };
        let crashes = counted(times.len() as f64, "crash");
        let range = format!("{} to {}", short_duration(min), short_duration(max));
        if max.is_infinite() || !differ(min, max) {
            return None;
        }
        Some(Chart::new(
            "detection",
            format!("The {crashes} that were detected took {range}"),
            format!("Half of them were detected within {}.", short_duration(median)),
            Drawing::StackedBars {
                x: time_axis("detection time"),
                y: number_axis("crashes"),
                categories: vec!["crashes".to_owned()],
                bars: histogram(&times),
                vertical_lines: vec![mark("mean", mean), mark("longest", max)],
            },
        ))
    }

    /// The share of crashes that is detected within a time, where that says more than the
    /// histogram.
    pub(super) fn detection_curves(&self) -> Option<Chart> {
        let mut curves: Vec<Curve> = Vec::new();
        for (observers, name) in [
            (DetectedBy::First, "first observer"),
            (DetectedBy::Majority, "majority"),
            (DetectedBy::All, "all observers"),
            (DetectedBy::Authority, "cluster"),
        ] {
            let points = cumulative_steps(&self.detection_times(observers));

            // With one observer, all four curves are the same, and only the first is drawn.
            if !points.is_empty() && curves.iter().all(|other| other.points != points) {
                let samples = PooledSamples::new(observers.samples(self.records));
                let band = if self.total(Metric::Undetected) == 0.0 {
                    confidence_band(&samples)
                } else {
                    Vec::new()
                };
                curves.push(Curve {
                    name: name.to_owned(),
                    stepped: true,
                    points,
                    band,
                    ..Curve::default()
                });
            }
        }

        // The chart is only shown if it says more than the detection time does.
        let (detected, undetected) = (self.total(Metric::Detected), self.total(Metric::Undetected));
        let time = |metric| self.value(metric).map(short_duration);
        let title = if detected > 0.0 && undetected > 0.0 {
            let share = percent(detected / (detected + undetected));
            format!(
                "{share} of the crashes are detected within {}, the others never",
                time(Metric::DetectedMax)?
            )
        } else if curves.len() > 1
            && differ(
                self.value(Metric::DetectionFirstMean)?,
                self.value(Metric::DetectionAllMean)?,
            )
        {
            let first = time(Metric::DetectionFirstMean)?;
            let all = time(Metric::DetectionAllMean)?;
            format!("Mean time until a crash is known: {first} to one observer, {all} to all")
        } else {
            return None;
        };

        if let [only] = &mut curves[..] {
            only.name = "detected".to_owned();
        }
        let (x, y) = (time_axis("time since the crash"), share_axis("share of crashes detected"));
        Some(Chart::new(
            "observers",
            title,
            "Each curve shows the share of the crashes that were detected within a time.",
            Drawing::Curves { x, y, curves, vertical_lines: Vec::new() },
        ))
    }

    /// When wrong opinions began, and why.
    pub(super) fn wrong_opinions_over_time(&self) -> Option<Chart> {
        let data = self.chart_data;
        // Only the first wrong opinions of a run have a time. They alone would suggest that there
        // are no later ones.
        let all = data.wrong_opinion_count() as f64;
        if all == 0.0 || all != self.total(Metric::WrongOpinions) {
            return None;
        }

        let occurs = |cause: &usize| data.wrong_opinions.iter().any(|bin| bin[*cause] > 0);
        let causes: Vec<usize> = (0..CAUSES.len()).filter(occurs).collect();
        let mut categories = Vec::from_iter(causes.iter().map(|cause| CAUSES[*cause].0.to_owned()));
        let mut bars = Vec::new();
        for (bin, TimeRange { from, until }) in data.bins() {
            let heights = causes.iter().map(|cause| data.wrong_opinions[bin][*cause] as f64);
            bars.push(StackedBar { from, until, heights: heights.collect() });
        }
        if !self.scenario.knows_causes() {
            categories = vec!["any cause".to_owned()];
            for bar in &mut bars {
                bar.heights = vec![bar.heights.iter().sum()];
            }
        }

        let noun = if self.has_other_wrong_opinions() { "wrong opinion" } else { "false positive" };
        let bin_width = short_duration(data.bin_width.seconds());
        Some(Chart::new(
            "false-positives",
            format!("When did {noun}s begin?"),
            format!("The bars show when {} began, by cause.", counted(all, noun)),
            Drawing::StackedBars {
                x: time_axis("time in the run"),
                y: number_axis(format!("{noun}s per {bin_width}, all runs")),
                categories,
                bars,
                vertical_lines: self.planned_faults(),
            },
        ))
    }

    /// The faults that all runs have at the same times. One that repeats has only one label.
    fn planned_faults(&self) -> Vec<VerticalLine> {
        let mut lines = Vec::new();
        for fault in self.scenario.own_faults() {
            let Some(timing) = fault.disturbance_timing().or(fault.failure_timing()) else {
                continue;
            };
            let periods =
                || timing.planned_periods().take_while(|one| one.start < self.scenario.duration);
            if periods().nth(MAX_SHADED_PERIODS).is_some() {
                continue;
            }

            let mut label = faults_noun(fault).to_owned();
            for period in periods() {
                // A crash for good is a moment. Its shade would hide all later faults.
                let is_moment = fault.stops_nodes() && timing.duration().is_none();
                lines.push(VerticalLine {
                    at: period.start.seconds(),
                    until: Some(if is_moment { period.start } else { period.end }.seconds()),
                    label: std::mem::take(&mut label),
                });
            }
        }
        lines
    }

    /// The messages over time, if they were counted per second.
    pub(super) fn messages_over_time(&self) -> Option<Chart> {
        let bar = |(bin, TimeRange { from, until }): (usize, TimeRange)| {
            let rate = |count: &u64| round_for_chart(*count as f64 / (until - from) / self.runs());
            StackedBar {
                from,
                until,
                heights: self.chart_data.messages[bin].iter().map(rate).collect(),
            }
        };
        let bars: Vec<StackedBar> = self.chart_data.bins().map(bar).collect();

        // A constant rate needs no chart.
        let rates = || bars.iter().map(|bar| bar.heights.iter().sum::<f64>());
        let (min, max) = (rates().reduce(f64::min)?, rates().reduce(f64::max)?);
        if !differ(min, max) {
            return None;
        }
        let kinds = self.scenario.topology.message_kinds();
        Some(Chart::new(
            "messages",
            format!(
                "The cluster sends {} to {} messages per second",
                short_number(min),
                short_number(max)
            ),
            "The bars are means over all runs.",
            Drawing::StackedBars {
                x: time_axis("time in the run"),
                y: number_axis("messages per second"),
                categories: kinds.iter().map(|kind| kind.replace('_', " ")).collect(),
                bars,
                vertical_lines: self.planned_faults(),
            },
        ))
    }
}
