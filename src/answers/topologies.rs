//! What a comparison of topologies says.

mod ranking;
mod tables;

use super::charts::{curve_through, number_axis, time_axis};
use super::formats::chart::{Chart, Curve, Drawing};
use super::formats::{Block, Report, Section};
use super::long_term::ESTIMATED;
use super::run::WRONG_OPINION_CAUSES;
use super::setup::{conditions_text, few_runs_note, few_runs_remark, list_text, places_text};
use crate::analysis::topologies::{ComparedTopology, Point, Target, TopologyComparison, Variant};
use crate::base::config::Assignment;
use crate::base::statistics::{Bounds, Estimate, count};
use crate::base::units::numbers::{counted, short_duration, short_number};
use crate::base::units::time::Time;
use crate::engine::outcome::digest::Digest;
use crate::engine::protocol::Authority;
use crate::engine::protocol::cluster::NodeId;
use crate::model::metrics::{Metric, RunRecord};

/// False positives that differ by more than this factor at the same detection time need an
/// explanation.
const LARGE_FACTOR: f64 = 4.0;

/// The headline says so if the detection time at the target may be less than this share of the one
/// that is shown.
const UNCERTAIN_SHARE: f64 = 2.0 / 3.0;

/// Writes the `hbsim run` that repeats a point.
type CommandFor<'a> = &'a dyn Fn(&Variant, &Point) -> String;

/// The answer to a comparison of topologies.
pub(crate) struct TopologiesReport<'a> {
    comparison: &'a TopologyComparison,
    rows: Vec<Row<'a>>,
}

/// A topology at the timeout that the tables show.
struct Row<'a> {
    topology: &'a ComparedTopology,
    kind: &'static str,
    point: &'a Point,
    /// The command for each point of its curve.
    commands: Vec<String>,
}

impl Row<'_> {
    fn points(&self) -> impl Iterator<Item = (&Point, &String)> {
        self.topology.curve.points.iter().zip(&self.commands)
    }

    fn is_shown(&self, point: &Point) -> bool {
        point.assignments == self.point.assignments
    }

    /// Monitors and coordinators, which need machines of their own.
    fn extra_nodes(&self) -> u32 {
        self.point.scenario.cluster().non_members()
    }

    /// The share of the crashes that are only detected while the busiest node is up; `None` if none
    /// is detected at all.
    fn undetected_without_busiest(&self) -> Option<Bounds> {
        let detected = |run: &RunRecord| -> Vec<_> {
            let detected = run.outcome.crashes.iter().filter(|crash| crash.declared.is_some());
            detected.map(|crash| (crash.node, crash.at)).collect()
        };
        let (mut crashes, mut undetected) = (0, Vec::new());
        for (with, without) in self.point.runs.iter().zip(&self.topology.without_busiest) {
            // The busiest node cannot crash again.
            let is_other = |(node, _): &(NodeId, Time)| {
                self.point.scenario.node_name(*node) != self.topology.busiest_node
            };
            let (with, without): (Vec<_>, _) =
                (detected(with).into_iter().filter(is_other).collect(), detected(without));
            crashes += with.len();
            undetected.push(with.iter().filter(|crash| !without.contains(crash)).count() as u64);
        }
        (crashes > 0).then(|| Bounds::from(Some(count(&undetected))).times(1.0 / crashes as f64))
    }
}

/// The mean detection time. If some crashes were not detected, it is that of the others.
fn detection(point: &Point) -> Option<Estimate> {
    let finite = |metric| point.estimates.get(metric).filter(|mean| mean.value.is_finite());
    finite(Metric::DetectionMean).or_else(|| finite(Metric::DetectedMean))
}

/// `per run` or `per month`.
fn unit_of(target: Target) -> &'static str {
    if target.metric == Metric::FalsePositivesPerMonth { "per month" } else { "per run" }
}

impl<'a> TopologiesReport<'a> {
    pub(crate) fn new(
        comparison: &'a TopologyComparison,
        command_for: CommandFor<'_>,
    ) -> TopologiesReport<'a> {
        let row = |topology: &'a ComparedTopology| {
            let curve = &topology.curve;
            let commands =
                curve.points.iter().map(|point| command_for(&curve.variant, point)).collect();
            Row {
                topology,
                kind: curve.variant.kind,
                point: curve.shown_point(comparison.target),
                commands,
            }
        };
        TopologiesReport { comparison, rows: comparison.topologies.iter().map(row).collect() }
    }

    pub(crate) fn report(&self) -> Report {
        let reference = &self.comparison.reference;
        let mut overview = self.main_tables();
        overview.extend(few_runs_note(reference.replications));
        overview.extend(self.equal_detection_text().map(Block::Paragraph));
        overview.extend([Block::Chart(self.chart()), Block::Facts(self.settings_facts())]);
        overview.extend([
            Block::Paragraph("These commands repeat the rows:".to_owned()),
            self.commands(),
        ]);
        let mut digest = Digest::default();
        let points = self.rows.iter().flat_map(|row| &row.topology.curve.points);
        points.flat_map(|point| &point.runs).for_each(|run| digest.add_digest(run.digest));
        Report {
            title: reference.name.clone(),
            question: "Which topology?".to_owned(),
            answer: self.answer(),
            setup: format!(
                "{}, {} of {} for each timeout, {}.",
                counted(reference.cluster().members.into(), "node"),
                counted(reference.replications.into(), "run"),
                short_duration(reference.duration.seconds()),
                conditions_text(reference)
            ),
            overview,
            details: vec![Section::new("All timeouts", [Block::Table(self.all_timeouts())])],
            footer: vec![format!("digest {digest}")],
            data: self.summary_table(),
            remarks: few_runs_remark(reference.replications).into_iter().collect(),
            ..Report::default()
        }
    }

    fn answer(&self) -> String {
        let TopologyComparison { reference, target, .. } = self.comparison;
        let limit = match target.value {
            0.0 => "no false positives".to_owned(),
            value => {
                format!("at most {} false positives {}", short_number(value), unit_of(*target))
            }
        };
        let terms =
            format!("Each topology has its shortest timeout with {limit}, like the scenario.");
        let names = |applies: &dyn Fn(&Row<'_>) -> bool| {
            let names: Vec<&str> =
                self.rows.iter().filter(|row| applies(row)).map(|row| row.kind).collect();
            (!names.is_empty()).then(|| list_text(&names))
        };
        let never = names(&|row| !row.point.meets(*target)).map(|names| {
            format!(
                "With {names}, even the longest timeout has more, or leaves living nodes \
                marked down."
            )
        });
        let undetected = self.rows.iter().filter_map(|Row { kind, point, .. }| {
            let [undetected, all] =
                [Metric::Undetected, Metric::Crashes].map(|metric| point.bounds(metric).value);
            (undetected > 0.0).then(|| {
                format!("With {kind}, {undetected} of {} are not detected.", counted(all, "crash"))
            })
        });
        let may_be_faster = |row: &Row<'_>| {
            let Bounds { low, value, .. } = self.detection_at_target(row);
            reference.replications > 1 && low < UNCERTAIN_SHARE * value
        };
        let uncertain = names(&may_be_faster)
            .map(|names| format!("A clearly shorter timeout is not ruled out for {names}."));
        let estimated = reference.has_estimated_faults().then(|| ESTIMATED.to_owned());
        let sentences =
            [terms].into_iter().chain(never).chain(undetected).chain(uncertain).chain(estimated);
        [vec![sentences.collect::<Vec<_>>().join(" ")], self.ranking()].concat().join("\n")
    }

    /// Says why the false positives differ much where all topologies are about equally fast, if
    /// they do.
    fn equal_detection_text(&self) -> Option<String> {
        let target = self.comparison.target;
        let mean = |point: &Point| Bounds::from(detection(point)).value;
        let fastest = self
            .rows
            .iter()
            .filter_map(|row| row.points().map(|(point, _)| mean(point)).reduce(f64::min));
        let time = fastest.reduce(f64::max).filter(|time| time.is_finite())?;
        let nearest = self.rows.iter().filter_map(|row| {
            let distance = |point: &Point| libm::log(mean(point) / time).abs();
            let points = row.topology.curve.points.iter();
            Some((row.kind, points.min_by(|one, other| distance(one).total_cmp(&distance(other)))?))
        });
        let wrong = |(_, point): &(&str, &Point)| point.bounds(target.metric);
        let by_value = |one: &(&str, &Point), other: &(&str, &Point)| {
            wrong(one).value.total_cmp(&wrong(other).value)
        };
        let (best, worst) = (nearest.clone().min_by(by_value)?, nearest.max_by(by_value)?);
        let differs = wrong(&worst).value > LARGE_FACTOR * wrong(&best).value
            && wrong(&worst).low > wrong(&best).high;
        let text = |one @ (kind, point): &(&str, &Point)| {
            format!(
                "{kind} has {} at {}",
                short_number(wrong(one).value),
                short_duration(mean(point))
            )
        };
        differs.then(|| {
            format!(
                "At a similar detection time, the false positives {} differ: {}, and {}. {}",
                unit_of(target),
                text(&worst),
                text(&best),
                reason_for_false_positives(worst.0, worst.1)
            )
        })
    }

    /// What was chosen for each topology, and what it does not have.
    fn settings_facts(&self) -> Vec<(String, String)> {
        let fact = |row: &Row<'_>| {
            let (Variant { chosen, dropped, .. }, Point { assignments, scenario, estimates, .. }) =
                (&row.topology.curve.variant, row.point);
            // The timeout of the row has replaced the one that the variant began with.
            let is_kept =
                |one: &&Assignment| !assignments.iter().any(|set| set.starts_with(&one.key));
            let chosen =
                chosen.iter().filter(is_kept).map(Assignment::to_string).chain(assignments.clone());
            let mut parts = vec![format!("chose {}", Vec::from_iter(chosen).join(", "))];
            if !dropped.is_empty() {
                parts.push(format!("dropped {}", dropped.join(", ")));
            }
            parts.extend(places_text(scenario));
            if let Some(messages) = estimates.value(Metric::MessagesBetweenRegionsPerSecond) {
                parts.push(format!("{} messages/s between regions", short_number(messages)));
            }
            (row.kind.to_owned(), parts.join("; "))
        };
        self.rows.iter().map(fact).collect()
    }

    fn commands(&self) -> Block {
        let shown =
            self.rows.iter().flat_map(|row| row.points().filter(|(point, _)| row.is_shown(point)));
        Block::Code(
            shown.map(|(_, command)| command.replace(" --set ", " \\\n  --set ") + "\n").collect(),
        )
    }

    /// False positives against detection time, with a curve for each topology.
    fn chart(&self) -> Chart {
        let target = self.comparison.target;
        let point =
            |point: &Point| Some((detection(point)?.value, point.estimates.get(target.metric)?));
        let curve = |row: &Row<'_>| {
            let points = &row.topology.curve.points;
            // After the first timeout without false positives, further ones would only stretch the
            // axis.
            let with_some =
                points.iter().rposition(|point| point.bounds(target.metric).value > 0.0);
            let shown = points.iter().take(with_some.map_or(1, |last| last + 2));
            curve_through(row.kind.to_owned(), shown.filter_map(point))
        };
        let curves: Vec<Curve> = self.rows.iter().map(curve).collect();
        let heights = curves
            .iter()
            .flat_map(|curve| curve.points.iter().chain(&curve.upper_limits))
            .map(|[_, y]| *y);
        let y = number_axis(format!("false positives {}", unit_of(target))).fitted_to(heights);
        Chart {
            title: "The lower a curve, the fewer false positives at the same detection time"
                .to_owned(),
            summary: format!(
                "Each of the {} curves shows one topology with several timeouts.",
                curves.len()
            ),
            drawing: Drawing::Curves {
                x: time_axis("mean detection time"),
                y,
                curves,
                vertical_lines: Vec::new(),
            },
        }
    }
}

/// Where the false positives of a topology come from.
fn reason_for_false_positives(kind: &str, point: &Point) -> String {
    let opinions = |metric: &Metric| point.estimates.get(*metric).map_or(0.0, |count| count.value);
    // Reports of others only pass a cause on.
    let causes =
        WRONG_OPINION_CAUSES.iter().filter(|(_, metric)| *metric != Metric::WrongOpinionsRelay);
    let main = causes.max_by(|one, other| opinions(&one.1).total_cmp(&opinions(&other.1)));
    let properties = point.scenario.topology_properties();
    let spread = match (properties.authority, properties.relays_opinions) {
        (Authority::Majority, true) => {
            " Its nodes pass them on, so those of a minority can reach the majority."
        }
        (Authority::Majority, false) => {
            " A heartbeat needs time to spread, which leaves less of the timeout for them."
        }
        _ => "",
    };
    match main.filter(|(_, metric)| opinions(metric) > 0.0) {
        Some((cause, _)) => format!("Most wrong opinions in {kind} come from {cause}.{spread}"),
        None => format!(
            "The runs are too short to show why: hbsim run lists the rare faults of {kind}."
        ),
    }
}
