//! The charts of a scenario. The title of each is its finding. There is no chart of something that
//! does not vary.

use hbsim_base::statistics::PooledSamples;
use hbsim_base::units::{TimeRange, counted, format_number, percent, short_duration, short_number};
use hbsim_report::chart::{Chart, Curve, Drawing, StackedBar, VerticalLine};
use hbsim_sim::results::{DetectedBy, Metric};

use super::distribution::{confidence_band, cumulative_steps, histogram};
use super::{CAUSES, RunReport};
use crate::answers::charts::{differ, number_axis, round_for_chart, share_axis, time_axis};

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
            label: format!("{name} {}", short_duration(at)),
        };
        let crashes = counted(times.len() as f64, "crash");
        let range = format!("{} to {}", short_duration(min), short_duration(max));
        (max.is_finite() && differ(min, max)).then(|| Chart {
            title: if self.total(Metric::Unnoticed) > 0.0 {
                format!("The {crashes} that were detected took {range}")
            } else {
                format!("All {crashes} were detected after {range}")
            },
            summary: format!("Half of them were detected within {}.", short_duration(median)),
            drawing: Drawing::StackedBars {
                x: time_axis("detection time"),
                y: number_axis("crashes"),
                categories: vec!["crashes".to_owned()],
                bars: histogram(&times),
                vertical_lines: vec![mark("mean", mean), mark("longest", max)],
            },
        })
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
            let times: Vec<_> =
                self.detection_times(observers).into_iter().map(|time| (time, 1)).collect();
            let points = cumulative_steps(&times);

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
            let (first, all) = (time(Metric::DetectionFirstMean)?, time(Metric::DetectionAllMean)?);
            format!("Mean time until a crash is known: {first} to one observer, {all} to all")
        } else {
            return None;
        };

        if let [only] = &mut curves[..] {
            only.name = "detected".to_owned();
        }
        let (x, y) = (time_axis("time since the crash"), share_axis("share of crashes detected"));
        let summary = "Each curve shows the share of the crashes that were detected within a time."
            .to_owned();
        Some(Chart {
            title,
            summary,
            drawing: Drawing::Curves { x, y, curves, vertical_lines: Vec::new() },
        })
    }

    /// When wrong opinions began and why, unless they are spread evenly.
    pub(super) fn wrong_opinions_over_time(&self) -> Option<Chart> {
        let data = self.chart_data;
        // Only the first wrong opinions of a run have a time. They alone would suggest that there
        // are no later ones.
        let all = Some(data.wrong_opinion_count() as f64)
            .filter(|count| *count == self.total(Metric::WrongOpinions))?;
        let occurs = |cause: &usize| data.wrong_opinions.iter().any(|bin| bin[*cause] > 0);
        let causes: Vec<usize> = (0..CAUSES.len()).filter(occurs).collect();
        let bar = |(bin, TimeRange { from, until }): (usize, TimeRange)| StackedBar {
            from,
            until,
            heights: causes.iter().map(|cause| data.wrong_opinions[bin][*cause] as f64).collect(),
        };
        let bars: Vec<StackedBar> = data.bins().map(bar).collect();
        let height = |bar: &StackedBar| bar.heights.iter().sum::<f64>();
        let peak = bars.iter().rev().max_by(|one, other| height(one).total_cmp(&height(other)))?;
        // Twice the mean, plus three standard deviations of a Poisson distribution, plus 2 for
        // small numbers.
        let mean = all / bars.len() as f64;
        if height(peak) <= 2.0 * mean + 3.0 * mean.sqrt() + 2.0 {
            return None;
        }
        let (from, until) = (short_duration(peak.from), short_duration(peak.until));
        Some(Chart {
            title: format!(
                "Wrong opinions come in bursts: {} begin between {from} and {until}",
                percent(height(peak) / all)
            ),
            summary: format!(
                "The bars show when {} began, by cause.",
                counted(all, "wrong opinion")
            ),
            drawing: Drawing::StackedBars {
                x: time_axis("time in the run"),
                y: number_axis(format!(
                    "wrong opinions per {}, all runs",
                    short_duration(data.bin_width.seconds())
                )),
                categories: causes.iter().map(|cause| CAUSES[*cause].0.to_owned()).collect(),
                bars,
                vertical_lines: Vec::new(),
            },
        })
    }

    /// The distribution of the durations of wrong opinions.
    pub(super) fn wrong_opinion_durations(&self) -> Option<Chart> {
        // A sample has far more than its share of the long ones.
        let lengths = Some(self.chart_data.lengths()).filter(|_| !self.is_sample())?;
        let points = cumulative_steps(&lengths);
        let ([min, _], [max, _]) = (*points.first()?, *points.last()?);
        let [median, share] = *points.iter().find(|[_, share]| *share >= 0.5)?;
        let ended = lengths.iter().map(|(_, count)| *count as f64).sum();
        // If many never end, the others say little.
        (differ(min, max) && ended > 10.0 * self.chart_data.without_end as f64).then(|| Chart {
            title: format!(
                "{} of the wrong opinions end within {}; the longest lasted {}",
                percent(share),
                short_duration(median),
                short_duration(max)
            ),
            summary: format!(
                "The curve shows the durations of {} wrong opinions that ended.",
                format_number(ended)
            ),
            drawing: Drawing::Curves {
                x: time_axis("duration"),
                y: share_axis("share of wrong opinions"),
                curves: vec![Curve {
                    name: "ended".to_owned(),
                    stepped: true,
                    points,
                    ..Curve::default()
                }],
                vertical_lines: Vec::new(),
            },
        })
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
        differ(min, max).then(|| Chart {
            title: format!(
                "The cluster sends {} to {} messages per second",
                short_number(min),
                short_number(max)
            ),
            summary: "The bars are means over all runs.".to_owned(),
            drawing: Drawing::StackedBars {
                x: time_axis("time in the run"),
                y: number_axis("messages per second"),
                categories: self
                    .scenario
                    .topology
                    .message_kinds()
                    .iter()
                    .map(|kind| kind.replace('_', " "))
                    .collect(),
                bars,
                vertical_lines: Vec::new(),
            },
        })
    }
}
