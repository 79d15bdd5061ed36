//! What went wrong in the runs of a setting, beyond what its detection time and its false positives
//! show. `run` and `tune` say each finding in a sentence, and tables mark a row with the first.
//!
//! A finding comes only from what the runs have recorded. The settings only say what counts as
//! long.

use hbsim_base::units::{Span, counted, format_number, percent, short_duration, short_number};
use hbsim_sim::model::TopologyConfig;
use hbsim_sim::results::{CrashOutcome, CrashRecord, DetectedBy, Estimates, Metric, RunRecord};
use hbsim_sim::scenario::Scenario;

pub(crate) const TOO_LARGE: &str = "too large";
/// The mark of a combination whose values contradict each other.
pub(super) const IMPOSSIBLE: &str = "impossible";

/// A node that is busy without a break for this share of a run cannot work off its backlog. The
/// rest leaves time for the queue to fill.
const NEVER_IDLE: f64 = 0.9;

/// A dead node may count as alive again for this many times as long as a detection should take.
const FAR_LONGER: f64 = 2.0;

/// Causes come before their consequences, because a row only names its first finding.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub(crate) enum Finding {
    /// UDP cannot carry the messages, so nothing was simulated.
    TooLarge,
    Overload {
        mean_wait_s: f64,
    },
    /// Most requests failed for a while in `collapsed` of the `runs`, and `unrecovered` of these
    /// ended before the nodes had caught up.
    Collapse {
        collapsed: f64,
        unrecovered: f64,
        runs: f64,
    },
    /// This share of the restarts hit a node that was still marked down.
    RestartLoop {
        share: f64,
    },
    /// With asynchronous replication, the conflicting writes are lost.
    ConflictingWrites {
        writes_per_run: f64,
        are_lost: bool,
    },
    /// This many verdicts had no consequence, because the monitors lacked a majority.
    NoFailover {
        verdicts: f64,
    },
    StuckDown {
        nodes_per_run: f64,
    },
    /// Nobody could decide about these crashes.
    Unobserved(MissedCrashes),
    /// These crashes were missed although the cluster could decide.
    Undetected(MissedCrashes),
    /// A dead node counted as alive far longer than the timeout, and no detection time shows it.
    Overlooked {
        seconds: f64,
    },
}

/// Crashes with an infinite detection time.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub(crate) struct MissedCrashes {
    count: f64,
    /// How many crashes there were in all.
    all_crashes: f64,
    /// The longest time that one of them has lasted.
    longest: Span,
    /// Whether a longer run might have detected them.
    pub are_pending: bool,
    /// Whether they hit nodes that are never declared dead. See [`is_ignored`].
    are_ignored: bool,
    /// See [`failure_noun`].
    noun: &'static str,
}

impl Finding {
    /// The findings of these runs, in their fixed order.
    pub(crate) fn all_in(
        scenario: &Scenario,
        runs: &[RunRecord],
        estimates: &Estimates,
    ) -> Vec<Finding> {
        // Only a scenario that was not simulated has no count of messages.
        if estimates.get(Metric::MessagesSent).is_none() {
            return vec![Finding::TooLarge];
        }
        let total = |metric| estimates.total(metric);
        let per_run = |metric| total(metric) / runs.len() as f64;
        let mut findings = Vec::new();

        if let Some(mean_wait_s) = estimates.value(Metric::QueueWaitMean)
            && is_overloaded(scenario, runs, estimates)
        {
            findings.push(Finding::Overload { mean_wait_s });
        }
        if total(Metric::CollapsedRuns) > 0.0 {
            findings.push(Finding::Collapse {
                collapsed: total(Metric::CollapsedRuns),
                unrecovered: total(Metric::UnrecoveredRuns),
                runs: runs.len() as f64,
            });
        }
        if total(Metric::RepeatedRestarts) > 0.0 {
            let share = total(Metric::RepeatedRestarts) / total(Metric::Restarts);
            findings.push(Finding::RestartLoop { share });
        }
        if total(Metric::ConflictingWrites) > 0.0 {
            findings.push(Finding::ConflictingWrites {
                writes_per_run: per_run(Metric::ConflictingWrites),
                are_lost: scenario.clients.is_some_and(|clients| clients.async_replication),
            });
        }
        let verdicts: f64 = runs.iter().map(|run| run.clients().blocked_failovers as f64).sum();
        if verdicts > 0.0 {
            findings.push(Finding::NoFailover { verdicts });
        }
        if total(Metric::StuckDown) > 0.0 {
            findings.push(Finding::StuckDown { nodes_per_run: per_run(Metric::StuckDown) });
        }

        let missed = DetectedBy::Authority.missed(runs);
        // The missed crashes with one outcome, if there are any. Ignored crashes count as having none.
        let ended_as = |outcome: Option<CrashOutcome>| {
            let matching = missed.iter().filter(move |(run, crash)| match outcome {
                Some(outcome) => !is_ignored(crash, scenario) && run.outcome_of(crash) == outcome,
                None => is_ignored(crash, scenario),
            });
            Some(MissedCrashes {
                longest: matching
                    .clone()
                    .map(|(run, crash)| crash.length(run.outcome.end))
                    .max()?,
                are_pending: outcome == Some(CrashOutcome::Pending),
                are_ignored: outcome.is_none(),
                count: matching.count() as f64,
                all_crashes: total(Metric::Crashes),
                noun: failure_noun(scenario),
            })
        };
        findings.extend(ended_as(Some(CrashOutcome::Unobserved)).map(Finding::Unobserved));
        findings.extend(ended_as(Some(CrashOutcome::Pending)).map(Finding::Undetected));
        findings.extend(ended_as(Some(CrashOutcome::Unnoticed)).map(Finding::Undetected));
        findings.extend(ended_as(None).map(Finding::Undetected));

        let overlooked = runs.iter().map(|run| run.outcome.longest_overlooked).max();
        let seconds = overlooked.unwrap_or_default().seconds();
        // That is no news if another crash was missed for longer.
        let is_longest =
            missed.iter().all(|(run, crash)| crash.length(run.outcome.end).seconds() < seconds);
        if is_longest && seconds > FAR_LONGER * runs[0].possible.time_to_detect.seconds() {
            findings.push(Finding::Overlooked { seconds });
        }
        findings
    }

    /// Whether it is about crashes without a detection time, and so a part of that result.
    pub(super) fn is_missed_crash(self) -> bool {
        matches!(self, Finding::Unobserved(_) | Finding::Undetected(_))
    }

    /// What the column `finding` of the CSV says.
    pub(crate) fn mark(self) -> &'static str {
        match self {
            Finding::TooLarge => TOO_LARGE,
            Finding::Overload { .. } => "overload",
            Finding::Collapse { .. } => "collapse",
            Finding::RestartLoop { .. } => "restart loop",
            Finding::ConflictingWrites { .. } => "conflicting writes",
            Finding::NoFailover { .. } => "no failover",
            Finding::StuckDown { .. } => "stuck down",
            Finding::Unobserved(_) => "unobserved",
            Finding::Undetected(_) => "undetected",
            Finding::Overlooked { .. } => "overlooked",
        }
    }

    /// What a table or a chart says about all rows with this kind of finding.
    pub(super) fn meaning(self) -> &'static str {
        match self {
            Finding::TooLarge => {
                "UDP cannot carry the messages, so there is no result; network.transport=tcp can"
            }
            Finding::Overload { .. } => "a node gets more messages than it can handle",
            Finding::Collapse { .. } => "most requests fail for a while in some runs",
            Finding::RestartLoop { .. } => "nodes are restarted again before they are back",
            Finding::ConflictingWrites { .. } => {
                "an old leader accepts writes that its successor lacks"
            }
            Finding::NoFailover { .. } => "a failover lacks the majority of all monitors",
            Finding::StuckDown { .. } => {
                "live nodes are marked down for most of a run, or until its end"
            }
            Finding::Unobserved(_) => "too few observers are active to detect some crashes",
            Finding::Undetected(_) => "some crashes are not detected",
            Finding::Overlooked { .. } => {
                "a dead node counts as alive for far longer than the settings suggest"
            }
        }
    }

    /// What the answer about one scenario says.
    pub(crate) fn sentence(self) -> String {
        match self {
            Finding::TooLarge => format!("{}.", self.meaning()),
            Finding::Overload { mean_wait_s } => format!(
                "A machine is overloaded. In the whole cluster, a message waits {} on average.",
                short_duration(mean_wait_s)
            ),
            Finding::Collapse { collapsed, unrecovered, runs } => {
                let start = format!(
                    "The cluster collapses in {} of {}",
                    format_number(collapsed),
                    counted(runs, "run")
                );
                let strained = "some nodes are still overloaded or out of service";
                if unrecovered == 0.0 {
                    format!("{start}, and recovers.")
                } else if unrecovered == collapsed {
                    format!("{start}, and {strained} at the end.")
                } else {
                    let unrecovered = counted(unrecovered, "run");
                    format!("{start}, and {strained} at the end of {unrecovered}.")
                }
            }
            Finding::RestartLoop { share } => format!(
                "A restart loop: {} of the restarts hit a node that is not yet in service.",
                percent(share)
            ),
            Finding::ConflictingWrites { writes_per_run, are_lost: true } => format!(
                "An old leader accepts {} writes per run that are lost, because its successor \
                 lacks them.",
                short_number(writes_per_run)
            ),
            Finding::ConflictingWrites { writes_per_run, are_lost: false } => format!(
                "An old leader accepts {} conflicting writes per run.",
                short_number(writes_per_run)
            ),
            Finding::NoFailover { verdicts } => format!(
                "No failover follows {}, because it needs a majority of all monitors.",
                counted(verdicts, "verdict")
            ),
            Finding::StuckDown { nodes_per_run: 1.0 } => {
                "On average, one live node is marked down for most of a run, or until its end."
                    .to_owned()
            }
            Finding::StuckDown { nodes_per_run } => format!(
                "On average, {} live nodes are marked down for most of a run, or until its end.",
                short_number(nodes_per_run)
            ),
            Finding::Unobserved(failures) => {
                format!("{}, because {NOBODY_CAN_DECIDE}.", failures.clause())
            }
            Finding::Undetected(failures) if failures.are_ignored => {
                format!("{}, because {ONLY_THE_LEADER}.", failures.clause())
            }
            Finding::Undetected(failures) if failures.are_pending => format!(
                "{} before the run ends, which is up to {} later.",
                failures.clause(),
                short_duration(failures.longest.seconds())
            ),
            Finding::Undetected(failures) => format!(
                "{}. A node is down for up to {}, and is back before the cluster notices.",
                failures.clause(),
                short_duration(failures.longest.seconds())
            ),
            Finding::Overlooked { seconds } => format!(
                "A dead node counts as alive for up to {}, which the detection time does not show.",
                short_duration(seconds)
            ),
        }
    }
}

/// The reason that `run` and `why` both give for an unobserved crash.
pub(super) const NOBODY_CAN_DECIDE: &str = "too few observers are active to decide";

/// The reason that they give for an ignored crash.
pub(super) const ONLY_THE_LEADER: &str = "only a leader is ever declared dead";

/// Whether a crash has no verdict because it hit a follower, and the topology only judges leaders.
pub(super) fn is_ignored(crash: &CrashRecord, scenario: &Scenario) -> bool {
    let ignores_followers = match &scenario.topology {
        TopologyConfig::Lease(_) => true,
        TopologyConfig::Leader(leader) => !leader.evict_followers,
        _ => false,
    };
    ignores_followers && !crash.was_leader && crash.declared.is_none()
}

impl MissedCrashes {
    /// `2 of 40 crashes are not detected`
    fn clause(self) -> String {
        let MissedCrashes { count, all_crashes, noun, .. } = self;
        if count == all_crashes {
            return format!("No {noun} is detected (0 of {})", format_number(all_crashes));
        }
        let verb = if count == 1.0 { "is" } else { "are" };
        format!("{} of {} {verb} not detected", format_number(count), counted(all_crashes, noun))
    }
}

/// What sentences call the failures of a scenario.
pub(super) fn failure_noun(scenario: &Scenario) -> &'static str {
    let has = |kind| {
        scenario.faults.iter().any(|fault| {
            fault.kind() == kind
                && fault.can_hit_below(scenario.watched_nodes(), scenario.cluster())
        })
    };
    match (has("crash"), has("hang")) {
        (_, false) => "crash",
        (false, true) => "hung node",
        (true, true) => "failure",
    }
}

/// What a table shows instead of the results of a combination whose values contradict each other.
pub(crate) fn impossible_text(reason: &str) -> String {
    format!("{IMPOSSIBLE}: {reason}")
}

/// A machine is overloaded if it is never idle, or if its backlog causes most wrong verdicts. A
/// pause leaves a backlog, too, but is then the cause itself.
fn is_overloaded(scenario: &Scenario, runs: &[RunRecord], estimates: &Estimates) -> bool {
    let is_never_idle =
        |run: &RunRecord| run.waiting().longest_busy.seconds() >= NEVER_IDLE * run.counted_s;
    let is_above = |metric, limit: f64| estimates.value(metric).is_some_and(|value| value > limit);
    let interval = scenario.heartbeat_timing().interval.seconds();
    // A wait includes the time behind the requests of clients, in which the queue itself is idle.
    let is_long_busy = |run: &RunRecord| run.waiting().longest_busy.seconds() > interval;
    let has_backlog = (is_above(Metric::QueueWaitMax, interval) && runs.iter().any(is_long_busy))
        || is_above(Metric::MessagesDropped, 0.0);
    let is_main_cause =
        is_above(Metric::FalsePositivesOverload, estimates.total(Metric::FalsePositives) / 2.0);
    runs.iter().any(is_never_idle) || (has_backlog && is_main_cause)
}
