//! The faults of a scenario: their numbers and names, and which of them can matter for a result.

use hbsim_base::units::Span;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::protocol::Latency;

use crate::scenario::Scenario;

impl Scenario {
    /// Each fault with its number, which [`Scenario::faults`] explains.
    pub fn numbered_faults(&self) -> Vec<(usize, &FaultConfig)> {
        (0..).filter(|number| !self.empty_faults.contains(number)).zip(&self.faults).collect()
    }

    /// How often faults are expected to begin or end in one run.
    pub(crate) fn expected_fault_events(&self) -> f64 {
        let cluster = self.cluster();
        self.faults
            .iter()
            .map(|fault| fault.implementation().expected_events(&cluster, self.duration))
            .sum()
    }

    /// Whether a fault lets the clocks of nodes run fast or slow.
    pub(crate) fn has_clock_drift(&self) -> bool {
        self.faults.iter().any(|fault| matches!(fault, FaultConfig::ClockDrift(_)))
    }

    /// Whether a fault has no effect: it only stalls the application, and too briefly for anybody
    /// to notice.
    pub fn has_no_effect(&self, fault: &FaultConfig) -> bool {
        let FaultConfig::Pause(pause) = fault else { return false };
        let lengths = pause.schedule().timing().duration();
        let longest = lengths.map_or(f64::INFINITY, |lengths| lengths.quantile(1.0));
        pause.keeps_heartbeats()
            && self.stall_noticed_after().is_none_or(|limit| longest < limit.seconds())
    }

    /// Whether a fault occurs once, and is over before the measured time begins.
    pub fn is_over_in_warmup(&self, fault: &FaultConfig) -> bool {
        /// A random length may have no maximum, so it counts with this quantile.
        const NEARLY_ALL: f64 = 0.99;

        let Some(timing) = fault.timing() else { return false };
        let Some(lengths) = timing.duration() else { return false };
        let end = timing.latest_start() + Span::from_seconds(lengths.quantile(NEARLY_ALL));
        fault.occurs_once() && end < self.warmup
    }

    /// The positions of the faults that can cause false positives once per run, however long it is.
    pub fn one_off_faults(&self) -> impl Iterator<Item = usize> {
        (0..self.faults.len()).filter(|position| {
            let fault = &self.faults[*position];
            !self.has_no_effect(fault)
                && !fault.only_kills_members(self.cluster())
                && fault
                    .timing()
                    .is_some_and(|timing| timing.is_one_off(self.warmup..self.duration))
        })
    }

    /// Whether a fault that can cause false positives occurs only once, such as a partition at
    /// minute 15 or a rolling restart. Its false positives need not grow with the duration, so
    /// answers give their count, and no pace.
    pub fn has_single_incident(&self) -> bool {
        let cluster = self.cluster();
        self.faults.iter().any(|fault| fault.occurs_once() && !fault.only_kills_members(cluster))
    }

    /// Whether a fault makes some node answer late for as long as it lasts.
    pub fn has_slow_nodes(&self) -> bool {
        self.own_faults().iter().any(|fault| match fault {
            FaultConfig::Slow(_) => true,
            FaultConfig::Degrade(degrade) => !degrade.added_latency.is_zero(),
            _ => false,
        })
    }

    /// The faults that do not come from the conditions.
    pub fn own_faults(&self) -> &[FaultConfig] {
        let of_conditions =
            self.conditions.as_ref().map_or(0, |conditions| conditions.faults.len());
        &self.faults[..self.faults.len().saturating_sub(of_conditions)]
    }

    /// The name of the fault at this position for use in a sentence: `the crash in faults.0`.
    pub fn fault_name(&self, position: usize) -> String {
        if let Some(conditions) = &self.conditions
            && let Some(index) = position.checked_sub(self.own_faults().len())
        {
            return conditions.faults[index].name.clone();
        }
        let (number, fault) = self.numbered_faults()[position];
        let noun = match fault.kind() {
            "slow" => "slowdown",
            "degrade" => "degradation",
            "clock" => "clock drift",
            kind => kind,
        };
        format!("the {noun} in faults.{number}")
    }
}
