//! What the runs of one scenario say.

pub(super) mod chart_data;
mod charts;
mod clients;
mod distribution;
mod durations;
mod facts;
mod headline;
mod leaders;
mod metrics;
mod regions;
#[cfg(test)]
mod tests;

use hbsim_base::config::Assignment;
use hbsim_base::statistics::Estimate;
use hbsim_report::{Block, Report, Section};
use hbsim_sim::results::{Metric, RunRecord};
use hbsim_sim::scenario::Scenario;

use super::setup::{all_values, author_notes, cluster_text, few_runs_note, subtitle_text};
use super::{Alternative, ChartData, Summary, Timeline, caveats, conditions_notes};

/// The results of all runs of a scenario.
pub(crate) struct RunReport<'a> {
    /// The values that the request has set.
    pub assignments: &'a [Assignment],
    /// Whether the request has changed what is simulated.
    pub is_changed: bool,
    /// The scenario.
    pub scenario: &'a Scenario,
    /// The estimates.
    pub summary: &'a Summary,
    /// The runs.
    pub records: &'a [RunRecord],
    /// Wrong opinions and messages over time.
    pub chart_data: &'a ChartData,
    /// The metrics that the user has asked for.
    pub shown: &'a [Metric],
    /// The command that tries other timeouts.
    pub sweep_command: &'a str,
}

impl RunReport<'_> {
    /// The report. Its details take time to calculate, so they are optional.
    pub(crate) fn report(&self, timeline: Option<&Timeline<'_>>, with_details: bool) -> Report {
        let mut overview = vec![Block::Facts(self.facts())];
        if !self.shown.is_empty() {
            let row = Alternative::new(Vec::new(), self.scenario, self.summary);
            overview.extend(row.alone(self.shown));
        }
        overview.extend(conditions_notes(self.scenario));
        if !self.scenario.changed_parameters().is_empty() {
            overview.push(Block::Code(self.scenario.lines_to_paste().join("\n")));
        }
        let chart = self.durations_chart().or_else(|| self.detection_histogram());
        overview.extend(chart.map(Block::Chart));
        overview.extend(self.longer_timeout_hint().map(Block::Lines));
        overview.extend(few_runs_note(self.summary.replications).map(Block::Note));

        Report {
            title: self.scenario.name.clone(),
            question: "How fast, how often wrong, at what cost?".to_owned(),
            answer: self.answer(),
            setup: cluster_text(self.scenario),
            overview,
            chosen_charts: self.shown.len(),
            details: if with_details { self.details(timeline) } else { Vec::new() },
            footer: vec![format!("digest {}", self.summary.digest)],
            ..Report::default()
        }
        .with_subtitle(&subtitle_text(self.scenario, self.summary.replications))
    }

    fn details(&self, timeline: Option<&Timeline<'_>>) -> Vec<Section> {
        let mut charts = Vec::new();
        // Without false positives, this is the main chart.
        if self.total(Metric::FalsePositives) > 0.0 {
            charts.extend(self.detection_histogram());
        }
        charts.extend(self.detection_curves());
        charts.extend(self.wrong_opinions_over_time());
        charts.extend(self.messages_over_time());

        vec![
            author_notes(self.scenario, self.is_changed),
            Section::new("More charts", charts.into_iter().map(Block::Chart)),
            Section::new("One run", timeline.into_iter().flat_map(Timeline::blocks)),
            Section::new("Metrics of all runs together", self.metrics()),
            caveats(self.scenario, Vec::new()),
            all_values(self.scenario),
        ]
    }

    /// With a single observer, each wrong opinion is a false positive, and needs no second name.
    fn has_other_wrong_opinions(&self) -> bool {
        self.total(Metric::WrongOpinions) != self.total(Metric::FalsePositives)
    }

    /// The mean of a count or a sum over the runs.
    fn per_run(&self, metric: Metric) -> f64 {
        self.total(metric) / self.runs()
    }

    fn value(&self, metric: Metric) -> Option<f64> {
        self.summary.estimates.value(metric)
    }

    fn total(&self, metric: Metric) -> f64 {
        self.summary.estimates.total(metric)
    }

    /// False positives per node-day. If nodes stay marked down, a rate would only depend on the
    /// duration of the run.
    fn false_positive_rate(&self) -> Option<Estimate> {
        self.summary
            .estimate(Metric::FalsePositivesPerNodeDay)
            .filter(|_| self.total(Metric::StuckDown) == 0.0)
    }

    /// The false positives after those at the start of each run.
    fn recurring_false_positives(&self) -> f64 {
        self.total(Metric::FalsePositives) - self.total(Metric::FalsePositivesAtStart)
    }

    /// Whether only a sample of the nodes was followed.
    fn is_sample(&self) -> bool {
        self.scenario.topology_properties().speed.follows_sample
    }

    /// The sum over all runs.
    fn sum_over_runs(&self, of_run: impl Fn(&RunRecord) -> f64) -> f64 {
        self.records.iter().map(of_run).sum()
    }

    fn runs(&self) -> f64 {
        self.records.len() as f64
    }
}
