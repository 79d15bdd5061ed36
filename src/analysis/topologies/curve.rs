//! The timeouts with which one topology is simulated: a few for its curve, and some more where it
//! meets the target.

use super::{Target, Variant};
use crate::analysis::cost::RunCost;
use crate::base::error::Error;
use crate::base::statistics::Bounds;
use crate::base::units::numbers::sort_by_number;
use crate::model::metrics::{Estimates, Metric, RunRecord};
use crate::model::scenario::Scenario;

/// Each timeout of a curve is this many times the one before.
const STEP: f64 = 1.5;
/// If all runs of one timeout take more seconds than this, a topology gets fewer of them.
const EXPENSIVE: f64 = 2.0;
/// With more seconds than this, a whole curve would keep users waiting for many minutes.
const VERY_EXPENSIVE: f64 = 30.0;
/// Timeouts are rounded up, so a step may not reach another one. This many steps reach half of the
/// timeout or less.
const SPARE_STEPS: i32 = 4;
/// A longer timeout than this share of a run would leave many crashes undetected.
const LONGEST_SHARE: f64 = 0.25;

/// How many timeouts a topology gets.
struct Density {
    /// The first ones, in steps from the timeout of the reference.
    first_steps: &'static [f64],
    /// The further ones in each round.
    further: i32,
    /// The usual time for all rounds, as a multiple of that for one timeout.
    cost: f64,
}

const CHEAP: Density =
    Density { first_steps: &[-2.0, -1.0, 0.0, 1.0, 2.0, 3.0], further: 5, cost: 8.0 };
/// Timeouts that do not change the messages are simulated together. So a further one is cheap, but
/// a further round is not.
const EXPENSIVE_TOGETHER: Density =
    Density { first_steps: &[-0.5, 0.0, 1.0, 2.0], further: 3, cost: 3.0 };
/// Each timeout needs a simulation of its own, so the search tries one at a time.
const EXPENSIVE_ALONE: Density = Density { first_steps: &[0.0, 2.0], further: 1, cost: 4.0 };
/// It only tries what it needs to find the target.
const VERY_EXPENSIVE_ALONE: Density = Density { first_steps: &[0.0], further: 1, cost: 3.0 };

/// The results of a topology with several timeouts.
pub(crate) struct Curve {
    pub variant: Variant,
    /// The shortest timeout first. After the first round, there is at least one.
    pub points: Vec<Point>,
}

/// The results with one timeout.
pub(crate) struct Point {
    /// The changes to the variant, as for `--set`.
    pub assignments: Vec<String>,
    pub scenario: Scenario,
    pub runs: Vec<RunRecord>,
    pub estimates: Estimates,
}

/// Changes to a variant, and the scenario with them.
type Unknown = (Vec<String>, Scenario);

impl Point {
    /// The shortest time from which a node can be declared dead, in seconds.
    pub(crate) fn timeout(&self) -> f64 {
        self.scenario.time_scale().timeout
    }

    pub(crate) fn bounds(&self, metric: Metric) -> Bounds {
        Bounds::from(self.estimates.get(metric))
    }

    /// A node that stays marked down is a single false positive, but no fair way to have few.
    pub(crate) fn meets(&self, target: Target) -> bool {
        self.bounds(target.metric).value <= target.value
            && self.bounds(Metric::StuckDown).value == 0.0
    }
}

impl Curve {
    pub(super) fn new(variant: Variant) -> Curve {
        Curve { variant, points: Vec::new() }
    }

    /// The point that the table shows: the shortest timeout that meets the target, or else the
    /// longest.
    pub(crate) fn shown_point(&self, target: Target) -> &Point {
        &self.points[self.first_that_meets(target).min(self.points.len() - 1)]
    }

    fn first_that_meets(&self, target: Target) -> usize {
        self.points.iter().take_while(|point| !point.meets(target)).count()
    }

    /// Whether a shorter timeout than all that were simulated would work.
    pub(crate) fn could_be_shorter(&self) -> bool {
        let shortest = &self.points[0];
        let shorter = self.variant.settings.with_timeout(shortest.timeout() / libm::sqrt(STEP));
        shorter.is_some_and(|one| {
            one.assignments != shortest.assignments && !one.scenario.has_too_short_timeout()
        })
    }

    /// Whether there is a round timeout between two points.
    pub(crate) fn has_gap_between(&self, short: &Point, long: &Point) -> bool {
        let after =
            self.variant.settings.with_timeout(short.timeout() * (1.0 + f64::from(f32::EPSILON)));
        after.is_some_and(|after| after.assignments != long.assignments)
    }

    pub(super) fn add(&mut self, results: impl Iterator<Item = (Unknown, Vec<RunRecord>)>) {
        let point = |((assignments, scenario), runs): (Unknown, Vec<_>)| Point {
            assignments,
            scenario,
            estimates: Estimates::of(&runs),
            runs,
        };
        self.points.extend(results.map(point));
        sort_by_number(&mut self.points, Point::timeout);
    }

    /// The settings to simulate next. `timeout` is that of the reference.
    pub(super) fn next_settings(
        &self,
        timeout: f64,
        target: Target,
    ) -> Result<Vec<Unknown>, Error> {
        let Variant { kind, settings, .. } = &self.variant;
        let (timeouts, count) = match self.points.is_empty() {
            true => (first_timeouts(&self.variant, timeout), usize::MAX),
            false => (self.further_timeouts(target), density(&self.variant).further as usize),
        };
        let mut next: Vec<Unknown> = Vec::new();
        for setting in timeouts.into_iter().filter_map(|timeout| settings.with_timeout(timeout)) {
            let known = self.points.iter().map(|point| &point.assignments);
            let is_new = known
                .chain(next.iter().map(|(new, _)| new))
                .all(|known| *known != setting.assignments);
            let longest = LONGEST_SHARE * setting.scenario.duration.seconds();
            if is_new
                && next.len() < count
                && !setting.scenario.has_too_short_timeout()
                && setting.scenario.time_scale().timeout <= longest
            {
                let scenario = settings.with(&setting.assignments)?;
                next.push((setting.assignments, Scenario { name: (*kind).to_owned(), ..scenario }));
            }
        }
        if self.points.is_empty() && next.is_empty() {
            let reason = format!(
                "runs of {} are too short for the timeouts of {kind}",
                settings.current.duration
            );
            return Err(
                Error::invalid(reason).with_help("increase duration, or shorten topology.interval")
            );
        }
        Ok(next)
    }

    /// Extends the curve if it does not cross the target, or else divides the step in which it
    /// does.
    fn further_timeouts(&self, target: Target) -> Vec<f64> {
        let (count, first) = (density(&self.variant).further, self.first_that_meets(target));
        let timeout_at = |position: usize| self.points.get(position).map(Point::timeout);
        let (from, step) = match (first.checked_sub(1).and_then(timeout_at), timeout_at(first)) {
            (Some(short), Some(long)) => {
                (short, libm::pow(long / short, 1.0 / f64::from(count + 1)))
            }
            (Some(short), None) => (short, STEP),
            (None, Some(long)) if is_too_short(&self.variant, long / STEP) => {
                (long, 1.0 / libm::sqrt(STEP))
            }
            (None, long) => (long.unwrap_or_default(), 1.0 / STEP),
        };
        let spare = if step < 1.0 { SPARE_STEPS } else { 0 };
        (1..=count + spare).map(|steps| from * libm::pow(step, steps.into())).collect()
    }

    /// A rough estimate of the processor time for all its timeouts.
    pub(super) fn estimated_seconds(variant: &Variant) -> f64 {
        density(variant).cost * seconds_for_all_runs(variant)
    }
}

fn seconds_for_all_runs(variant: &Variant) -> f64 {
    let scenario = &variant.settings.current;
    RunCost::of(scenario).seconds(scenario.replications, 1)
}

fn density(variant: &Variant) -> Density {
    let seconds = seconds_for_all_runs(variant);
    match variant.settings.current.traffic_key() {
        _ if seconds <= EXPENSIVE => CHEAP,
        Some(_) => EXPENSIVE_TOGETHER,
        None if seconds <= VERY_EXPENSIVE => EXPENSIVE_ALONE,
        None => VERY_EXPENSIVE_ALONE,
    }
}

fn is_too_short(variant: &Variant, timeout: f64) -> bool {
    variant
        .settings
        .with_timeout(timeout)
        .is_some_and(|setting| setting.scenario.has_too_short_timeout())
}

/// They begin at the timeout of the reference, or at the nearest one that fits this topology and
/// the length of a run.
fn first_timeouts(variant: &Variant, of_reference: f64) -> Vec<f64> {
    let current = &variant.settings.current;
    // SWIM can do without suspicion. No step makes that timeout longer.
    let of_reference = if of_reference > 0.0 {
        of_reference
    } else {
        current.heartbeat_timing().interval.seconds()
    };
    let wanted = of_reference.min(LONGEST_SHARE * current.duration.seconds() / STEP);
    let mut longer = std::iter::successors(Some(wanted), |timeout| Some(timeout * STEP));
    let start = longer.find(|timeout| !is_too_short(variant, *timeout)).unwrap_or(wanted);
    density(variant).first_steps.iter().map(|steps| start * libm::pow(STEP, *steps)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::single_run::run_alone;
    use crate::base::config::{Document, InputFiles};
    use crate::engine::control::RunControl;

    #[test]
    fn a_search_that_tries_one_timeout_at_a_time_goes_on_below_a_timeout_that_meets_the_target() {
        let text = "duration = '30m'\ncluster.nodes = 5000\n\
            topology = { kind = 'swim', interval = '1s' }\n\
            faults = [{ kind = 'pause', nodes = 'each', mtbf = '10m', for = '2s' }]";
        let (document, files) =
            (Document::parse("large.toml", text).expect("TOML"), InputFiles::default());
        let mut curve =
            Curve::new(Variant::of("swim", &document, &files, &Default::default()).expect("valid"));
        let target = Target { metric: Metric::FalsePositivesPerRun, value: 1.0 };
        // A large cluster would take minutes. A run of a small one without faults stands for it.
        let small = Document::parse("small.toml", "cluster.nodes = 3\ntopology.kind = 'swim'")
            .expect("TOML");
        let run =
            run_alone(&Scenario::read(&small, files).expect("valid"), 0, &RunControl::default())
                .expect("it ends");
        for expected in
            [["detector.timeout=5s"], ["detector.timeout=3.4s"], ["detector.timeout=2.4s"]]
        {
            let next = curve.next_settings(5.0, target).expect("it has timeouts");
            assert_eq!(
                Vec::from_iter(next.iter().flat_map(|(assignments, _)| assignments)),
                expected
            );
            curve.add(next.into_iter().map(|setting| (setting, vec![run.clone()])));
        }
    }
}
