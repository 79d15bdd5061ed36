//! Reproduces a real false positive from logs, and finds the timeout that would have tolerated it.
//!
//! Logs do not show when heartbeats were sent. Each run therefore replays the same events with
//! other heartbeat times.

use std::ops::RangeInclusive;

use crate::analysis::cost::RunCost;
use crate::analysis::single_run::run_in_detail;
use crate::analysis::tuning::{Setting, Settings};
use crate::answers::{ALARM_MARGIN_SECONDS, Reproduction};
use crate::base::config::InputFiles;
use crate::base::error::Error;
use crate::base::units::time::Span;
use crate::engine::control::RunControl;
use crate::engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use crate::engine::outcome::run_outcome::{Cause, Outcome, WrongOpinion};
use crate::engine::protocol::cluster::NodeId;
use crate::model::logs::{Excerpt, Measurements};
use crate::model::scenario::{Scenario, use_conditions_file};

/// The number of runs, and the simulated events that they may take together.
const RUNS: RangeInclusive<u32> = 10..=500;
const EVENTS: f64 = 3e6;
/// The node that the logs describe.
const NODE: NodeId = NodeId(0);

/// A scenario in which one node experiences the logs around an alarm.
pub(crate) struct Reconstruction {
    /// The part of the logs.
    pub excerpt: Excerpt,
    settings: Settings,
}

impl Reconstruction {
    /// Replaces the faults and the conditions of a scenario by the logs around the time `alarm`.
    pub(crate) fn new(scenario: Scenario, logs: &Measurements, alarm: &str) -> Result<Self, Error> {
        let scenario =
            Scenario { conditions: None, faults: Vec::new(), expectations: Vec::new(), ..scenario };
        // In this document, the search can also change the keys that the command line has set.
        let (mut document, files) =
            (scenario.to_document()?, InputFiles::from_files(scenario.files.clone()));
        let interval = scenario.heartbeat_timing().interval.seconds();
        let alarm = logs.find_time(alarm, ALARM_MARGIN_SECONDS)?;
        // Detectors need some heartbeats to learn, and to trust the node again.
        let mut excerpt = logs.around(
            alarm,
            ALARM_MARGIN_SECONDS,
            scenario.warmup.seconds().max(30.0 * interval),
        );
        // Very short pauses would only fill the explanation.
        let negligible =
            excerpt.events.first().map_or(0.0, |worst| worst.severity().min(interval) / 50.0);
        excerpt.events.retain(|event| event.severity() >= negligible);
        use_conditions_file(&mut document, "incident", &excerpt.to_conditions())?;
        document.remove("warmup");
        document.set(&format!("duration={}", Span::from_seconds(excerpt.duration)))?;
        if nodes_are_independent(&scenario) {
            document.set("cluster={nodes=1}")?;
        }
        let mut settings = Settings::of(document, files)?;
        if scenario.topology_properties().elects_leader {
            // The alarm is an election. What the leader thinks of its followers does not matter.
            settings.document.set("detector={kind='timeout',timeout='365d'}")?;
            settings.current = settings.with(&[])?;
        }
        Ok(Reconstruction { excerpt, settings })
    }

    /// The scenario with its current settings.
    pub(crate) fn scenario(&self) -> &Scenario {
        &self.settings.current
    }

    /// A number of runs that takes a few seconds.
    pub(crate) fn affordable_runs(&self) -> u32 {
        let cost = RunCost::of(self.scenario());
        ((EVENTS / cost.events) as u32).clamp(*RUNS.start(), *RUNS.end())
    }

    /// `None` if no run declares the node dead.
    pub(crate) fn reproduce(
        &self,
        runs: u32,
        control: &RunControl,
    ) -> Result<Option<Reproduction>, Error> {
        let mut outcomes = (0..runs)
            .map(|run| simulate(self.scenario(), run, control))
            .collect::<Result<Vec<_>, _>>()?;
        let alarm = self.excerpt.alarm.unix - self.excerpt.start.unix;
        let distance = |opinion: &WrongOpinion| (opinion.start.seconds() - alarm).abs();
        let all = (0..)
            .zip(&outcomes)
            .flat_map(|(run, outcome)| opinions(outcome).map(move |opinion| (run, *opinion)));
        let Some((run, nearest)) = all.min_by(|(_, a), (_, b)| distance(a).total_cmp(&distance(b)))
        else {
            return Ok(None);
        };
        // In other runs, the same events have their effect a little earlier or later.
        let slack = self.scenario().heartbeat_timing().interval.times(3);
        let is_same = |other: &&WrongOpinion| {
            other.start <= nearest.end + slack && nearest.start <= other.end + slack
        };
        let is_affected = |outcome: &Outcome| {
            let is_cut_off = outcome.wrong_opinions_total() > outcome.wrong_opinions.len() as u64;
            is_cut_off || opinions(outcome).any(|other| is_same(&other))
        };
        let affected_runs = outcomes.iter().filter(|outcome| is_affected(outcome)).count();
        let outcome = outcomes.swap_remove(run as usize);
        let overlapping = opinions(&outcome).filter(|other| other.end >= nearest.start);
        let wrong_opinion = *overlapping.min_by_key(|other| other.start).unwrap_or(&nearest);
        let remedy = self.shortest_timeout(
            runs,
            (nearest.end + slack).since_start(),
            &is_affected,
            control,
        )?;
        Ok(Some(Reproduction { run, outcome, wrong_opinion, affected_runs, remedy }))
    }

    /// Raises the timeout for one run after the other, so that most runs are simulated only once or
    /// twice.
    fn shortest_timeout(
        &self,
        runs: u32,
        duration: Span,
        is_affected: &dyn Fn(&Outcome) -> bool,
        control: &RunControl,
    ) -> Result<Option<Setting>, Error> {
        let settings = &self.settings;
        let tolerates = |timeout: usize, run: u32| -> Result<bool, Error> {
            match settings.at(timeout).and_then(|setting| settings.with(&setting.assignments)) {
                Ok(mut scenario) => {
                    scenario.duration = scenario.duration.min(duration);
                    // The timeout must not rely on a periodic check that happens to come late.
                    scenario.detector.check = CheckSchedule::Timer;
                    if scenario.detector.timestamp == HeartbeatTimestamp::NextScan {
                        scenario.detector.timestamp = HeartbeatTimestamp::Arrival;
                    }
                    Ok(!is_affected(&simulate(&scenario, run, control)?))
                }
                Err(_) => Ok(false),
            }
        };
        let longest = (0..settings.timeouts.count()).rfind(|timeout| settings.at(*timeout).is_ok());
        let (count, mut timeout, mut confirmed) = (longest.map_or(0, |longest| longest + 1), 0, 0);
        for (attempt, run) in (0..runs).cycle().enumerate() {
            // The very shortest timeout is not tried first, because it can cause very many events.
            if attempt == 0 || !tolerates(timeout, run)? {
                let mut tolerant = count;
                timeout += usize::from(attempt > 0);
                while timeout < tolerant {
                    let middle = timeout.midpoint(tolerant);
                    if tolerates(middle, run)? { tolerant = middle } else { timeout = middle + 1 }
                }
                confirmed = 0;
            }
            confirmed += 1;
            if timeout == count || confirmed == runs {
                break;
            }
        }
        Ok(settings.at(timeout).ok().filter(|_| timeout < count))
    }
}

/// Whether the other nodes can be left out, which leaves time for more runs.
fn nodes_are_independent(scenario: &Scenario) -> bool {
    scenario.cluster().monitors > 0
        && scenario.topology_properties().capacity.is_none()
        && scenario.network.links.is_empty()
        && scenario.verdict.policy.is_some_and(|policy| policy.limit.is_none())
}

fn simulate(scenario: &Scenario, run: u32, control: &RunControl) -> Result<Outcome, Error> {
    let result = run_in_detail(scenario, run, None, control);
    Ok(result.ok_or_else(Error::interrupted)?.outcome)
}

/// The wrong opinions that observers have formed themselves about the node.
fn opinions(outcome: &Outcome) -> impl Iterator<Item = &WrongOpinion> {
    let about_node = outcome.wrong_opinions.iter().filter(|opinion| opinion.pair.subject == NODE);
    let has_own = about_node.clone().any(|opinion| opinion.cause != Cause::ReportedByOther);
    about_node.filter(move |opinion| !has_own || opinion.cause != Cause::ReportedByOther)
}
