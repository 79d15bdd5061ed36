//! Tries whether one false positive takes other nodes down.
//!
//! If a node is declared dead, the other nodes get its requests. In a *cascade*, that overloads
//! them until they are declared dead, too. To provoke one, these runs pause a single node, first
//! just long enough to be noticed, and then for up to a minute more.

use hbsim_base::error::Error;
use hbsim_base::units::{MinMax, Span};
use hbsim_sim::model::{FaultConfig, NodeId};
use hbsim_sim::results::{Cause, Outcome, WrongOpinion};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_alone;
use serde::{Deserialize, Serialize};

use crate::analysis::workers::Workers;

/// If one false positive in five starts a cascade, so many runs find one in 99 % of the cases.
const RUNS: u32 = 20;
/// The pauses outlast the detection by so many seconds. The longer a node is away, the more
/// requests pile up at the others.
const FURTHER_SECONDS: [f64; 5] = [0.0, 5.0, 15.0, 30.0, 60.0];
const UNLIMITED_BACKLOG: u32 = u32::MAX;
const PAUSED_NODE: NodeId = NodeId(0);
/// From the start of the pause, a run lasts for at least this many times the node's absence: the
/// pause and the way back into service. Backlogs only grow while the node is away.
const LENGTHS_OF_ABSENCE: f64 = 4.0;
/// A run then goes on for this long, because a cluster with little spare capacity needs minutes to
/// work off its backlogs.
const TIME_TO_RECOVER_S: f64 = 300.0;

/// What happens if one node is paused for long enough to be declared dead.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct CascadeRisk {
    pub pause_s: f64,
    pub runs: u32,
    /// The runs in which other nodes were overloaded and declared dead.
    pub cascades: u32,
    /// The runs in which most requests failed, and the cluster did not recover.
    pub lasting_collapses: u32,
    /// Whether the scenario has a capacity, but does not say how many requests can wait.
    pub assumes_backlog: bool,
}

impl CascadeRisk {
    /// The shortest pause that does harm; `None` if none does. The first pause lasts for
    /// `detection_s`, so that it is noticed.
    pub(crate) fn find(
        scenario: &Scenario,
        detection_s: f64,
        workers: Workers<'_>,
    ) -> Result<Option<CascadeRisk>, Error> {
        let Some(clients) = scenario.clients else { return Ok(None) };
        let assumes_backlog = clients.backlog.is_none();
        let clients = clients.with_backlog(clients.backlog.or(Some(UNLIMITED_BACKLOG)));
        // `with_backlog` gives no backlog to clients without a capacity or with a circuit breaker.
        let can_pile_up = clients.backlog.is_some();
        if !can_pile_up || detection_s.is_infinite() {
            return Ok(None);
        }

        for further in FURTHER_SECONDS {
            let pause_s = detection_s + further;
            let paused =
                Scenario { clients: Some(clients), ..with_single_pause(scenario, pause_s) };
            let simulate = |run| {
                let record = run_alone(&paused, run as u32, workers.control);
                record.ok_or_else(|| workers.control.reason_to_stop())
            };

            let mut cascades = 0;
            let mut lasting_collapses = 0;
            let never_stop_early = |_: &_| false;
            for record in workers.until(RUNS as usize, simulate, never_stop_early)? {
                if has_cascade(&record.outcome) {
                    cascades += 1;
                }
                if record.outcome.false_positives > 0 && record.collapse().is_final {
                    lasting_collapses += 1;
                }
            }
            if cascades + lasting_collapses > 0 {
                return Ok(Some(CascadeRisk {
                    pause_s,
                    runs: RUNS,
                    cascades,
                    lasting_collapses,
                    assumes_backlog,
                }));
            }
        }
        Ok(None)
    }
}

/// Whether further nodes were overloaded and declared dead.
fn has_cascade(outcome: &Outcome) -> bool {
    let is_about_overloaded_peer = |opinion: &WrongOpinion| {
        opinion.cause == Cause::Overload && opinion.pair.subject != PAUSED_NODE
    };
    // The verdict on the paused node is itself the first false positive.
    outcome.false_positives > 1 && outcome.wrong_opinions.iter().any(is_about_overloaded_peer)
}

/// The scenario with a pause as its only fault.
fn with_single_pause(scenario: &Scenario, pause_s: f64) -> Scenario {
    let scale = scenario.time_scale();

    // After the pause, the node must be trusted again (`recovery`), an action may restart it, and
    // the clients need time until their requests succeed again.
    let delay = scenario.clients.map_or(0.0, |clients| clients.delay_after_verdict().seconds());
    let absence = pause_s + scale.recovery + scale.restart.unwrap_or(0.0) + delay;

    // The pause begins after the warm-up, in a random phase of all periodic work. Heartbeats
    // and checks go through all their phases in one `cycle`, and `push_pull` is the time between
    // two push-pulls of a member.
    let longest_period = scale.cycle.max(scale.push_pull);
    let [min, max] = [scale.warmup, scale.warmup + longest_period].map(Span::from_seconds);
    Scenario {
        faults: vec![FaultConfig::single_pause(
            PAUSED_NODE,
            MinMax { min, max },
            Span::from_seconds(pause_s),
        )],
        warmup: min,
        duration: max + Span::from_seconds(LENGTHS_OF_ABSENCE * absence + TIME_TO_RECOVER_S),
        ..scenario.clone()
    }
}
