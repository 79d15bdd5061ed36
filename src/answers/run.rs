//! What the runs of one scenario say.

pub(super) mod chart_data;
mod charts;
mod clients;
mod distribution;
mod facts;
mod headline;
mod membership;
mod metrics;
mod regions;
#[cfg(test)]
mod tests;

use hbsim_base::config::Assignment;
use hbsim_base::statistics::Estimate;
use hbsim_report::chart::Chart;
use hbsim_report::{Block, Report, Section};
use hbsim_sim::results::{Cause, Metric, RunRecord};
use hbsim_sim::scenario::Scenario;

use super::conditions::{before_and_after, conditions_notes};
use super::rare_faults::too_short_sentence;
use super::setup::{all_values, author_notes, cluster_text, few_runs_note};
use super::{Alternative, ChartData, Explanation, Summary, Timeline};
use headline::Question;

/// A cause in words, and the metrics that count its false positives and its wrong opinions.
pub(super) const CAUSES: [(&str, Metric, Metric); Cause::ALL.len()] = [
    ("reports of others", Metric::FalsePositivesRelay, Metric::WrongOpinionsRelay),
    ("partitions", Metric::FalsePositivesPartition, Metric::WrongOpinionsPartition),
    ("paused nodes", Metric::FalsePositivesPause, Metric::WrongOpinionsPause),
    ("paused observers", Metric::FalsePositivesObserverPause, Metric::WrongOpinionsObserverPause),
    ("overload", Metric::FalsePositivesOverload, Metric::WrongOpinionsOverload),
    ("packet loss", Metric::FalsePositivesLoss, Metric::WrongOpinionsLoss),
    ("slow starts", Metric::FalsePositivesStartUp, Metric::WrongOpinionsStartUp),
    ("late heartbeats", Metric::FalsePositivesLatency, Metric::WrongOpinionsLatency),
];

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
}

impl RunReport<'_> {
    /// Whether the timeline of a run is the chart that answers the question.
    pub(crate) fn needs_timeline(&self) -> bool {
        matches!(self.question(), Question::Leader | Question::Partition)
    }

    /// Whether single wrong opinions can be the chart that answers the question. In gossip, they
    /// are everywhere, and say little about the verdicts.
    pub(crate) fn may_begin_with_wrong_opinions(scenario: &Scenario) -> bool {
        !scenario.topology_properties().has_tables()
    }

    /// The report. Its details take time to calculate, so they are optional.
    pub(crate) fn report(&self, timeline: Option<&Timeline<'_>>, with_details: bool) -> Report {
        let (question, chart) = (self.question(), self.main_chart(timeline));
        let details =
            if with_details { self.details(timeline, chart.as_ref()) } else { Vec::new() };
        let mut overview = vec![Block::Facts(self.facts())];
        if !self.shown.is_empty() {
            let row = Alternative::new(Vec::new(), self.scenario, self.summary);
            overview.extend(row.alone(self.shown));
        }
        overview.extend(conditions_notes(self.scenario));
        if !self.scenario.changed_parameters().is_empty() {
            overview.extend(before_and_after(self.scenario));
            overview.push(Block::Code(self.scenario.lines_to_paste().join("\n")));
        }
        overview.extend(chart.map(Block::Chart));
        overview.extend(few_runs_note(self.summary.replications));
        Report {
            title: self.scenario.name.clone(),
            question: if self.is_about_clients() {
                "What do clients experience?"
            } else {
                question.text()
            }
            .to_owned(),
            answer: self.answer(question),
            setup: cluster_text(self.scenario),
            overview,
            chosen_charts: self.shown.len(),
            details,
            footer: vec![format!("digest {}", self.summary.digest)],
            ..Report::default()
        }
    }

    fn main_chart(&self, timeline: Option<&Timeline<'_>>) -> Option<Chart> {
        let chart = match self.question() {
            Question::Leader => timeline.map(Timeline::leaders),
            Question::Partition => timeline.map(Timeline::first_partition),
            Question::Spread | Question::Undetected => self.detection_curves(),
            Question::FalsePositives if Self::may_begin_with_wrong_opinions(self.scenario) => {
                self.wrong_opinions_over_time().or_else(|| self.wrong_opinion_durations())
            }
            Question::FalsePositives | Question::Detection | Question::Membership => None,
        };
        chart.or_else(|| self.detection_histogram())
    }

    fn details(&self, timeline: Option<&Timeline<'_>>, main_chart: Option<&Chart>) -> Vec<Section> {
        let charts = [
            self.detection_histogram(),
            self.detection_curves(),
            // The timeline shows when a partition causes them. Over all runs, bursts would only
            // show when it begins.
            self.wrong_opinions_over_time().filter(|_| self.question() != Question::Partition),
            self.wrong_opinion_durations(),
            self.messages_over_time(),
        ];
        let is_new = |chart: &Chart| main_chart.is_none_or(|main| main.title != chart.title);
        let theory = Explanation::with_runs(self.scenario, self.summary, self.records);
        vec![
            author_notes(self.scenario, self.is_changed),
            Section::new(
                "More charts",
                charts.into_iter().flatten().filter(is_new).map(Block::Chart),
            ),
            Section::new(
                "One run",
                timeline.into_iter().flat_map(|timeline| timeline.blocks(main_chart)),
            ),
            Section::new("Metrics of all runs together", self.metrics()),
            Section::new("Theory and simulation", theory.blocks()),
            all_values(self.scenario),
        ]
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

    /// Names the faults that recur, but that the runs may not contain at all.
    fn too_short_sentence(&self) -> Option<String> {
        too_short_sentence(&self.summary.rare_faults)
    }

    /// The sum over all runs.
    fn sum_over_runs(&self, of_run: impl Fn(&RunRecord) -> f64) -> f64 {
        self.records.iter().map(of_run).sum()
    }

    fn runs(&self) -> f64 {
        self.records.len() as f64
    }
}
