//! Which keys make a cluster wait longer. That depends on its topology and its detector.
//!
//! Mostly it is one key, such as `detector.timeout`. But a detector that counts misses needs two:
//! at an interval of 2 s, a timeout of 7 s is `misses = 3` and `margin = "1s"`. An election needs a
//! range, whose ends keep their ratio: 150 to 300 ms becomes 7 to 14 s.

use hbsim_base::units::{Span, round_with};
use hbsim_engine::detectors::{TimeoutKey, in_one_unit};
use hbsim_engine::topologies::DetectionModel;

use crate::scenario::{OtherTimeout, Scenario};

/// In a search, this key stands for the whole timeout: the missed intervals plus the margin.
const MISSES_AND_MARGIN: &str = "detector.margin";
const ELECTION_TIMEOUT: &str = "topology.election_timeout";
/// Candidates with the same election timeout split the vote again and again. MongoDB avoids that
/// with this ratio of the longest timeout to the shortest.
const NARROWEST_ELECTION_RANGE: f64 = 1.15;

/// A key whose value a search can vary.
pub struct SearchKey {
    /// Such as `detector.timeout`.
    pub path: &'static str,
    /// The step between its values; `None` if the value is a duration.
    pub step: Option<f64>,
}

impl Scenario {
    /// The key that makes the cluster wait longer.
    pub fn timeout_key(&self) -> SearchKey {
        // SWIM detects failures itself, but can be given a timeout in `[detector]`.
        if self.protocol_timeout.is_some() {
            return SearchKey { path: "detector.timeout", step: None };
        }
        let (path, step) = match (
            self.topology_model().detection,
            self.detector.kind.implementation().timeout_key(),
        ) {
            (DetectionModel::Probes { .. }, _) => ("topology.suspicion_mult", Some(1.0)),
            (DetectionModel::ElectionTimeout { .. }, _) => (ELECTION_TIMEOUT, None),
            (_, TimeoutKey::MissesAndMargin) => (MISSES_AND_MARGIN, None),
            (_, TimeoutKey::Duration(key)) => (key, None),
            (_, TimeoutKey::Number { key, step }) => (key, Some(step)),
        };
        SearchKey { path, step }
    }

    /// Whether this key sets how long a silence is tolerated.
    pub fn is_timeout_key(&self, key: &str) -> bool {
        [self.timeout_key().path, "detector.timeout", "detector.misses"].contains(&key)
    }

    /// The arguments of `--set` for a timeout that consists of several keys: misses and a margin,
    /// or both ends of an election timeout. `None` if it is enough to set `key`.
    ///
    /// The key `detector.margin` stands for the whole timeout. Misses are counted in units of
    /// `interval`, which defaults to that of the scenario.
    pub fn keys_of_timeout(
        &self,
        key: &str,
        timeout: Span,
        interval: Option<Span>,
    ) -> Option<Vec<String>> {
        let counts_misses =
            self.detector.kind.implementation().timeout_key() == TimeoutKey::MissesAndMargin;
        match (key, self.topology_model().detection) {
            (MISSES_AND_MARGIN, _) if counts_misses => {
                let interval = interval.unwrap_or(self.heartbeat_timing().interval);
                let misses = timeout.nanos().checked_div(interval.nanos()).unwrap_or(0);
                let margin = in_one_unit(timeout - interval.times(misses));
                Some(vec![format!("detector.misses={misses}"), format!("detector.margin={margin}")])
            }
            (ELECTION_TIMEOUT, DetectionModel::ElectionTimeout { min, max }) => {
                let ratio = (max.seconds() / min.seconds()).max(NARROWEST_ELECTION_RANGE);
                let longest =
                    Span::from_seconds(round_with(timeout.scaled(ratio).seconds(), 2, f64::ceil));
                let [new_min, new_max] = [timeout, longest].map(in_one_unit);
                Some(vec![
                    format!("{ELECTION_TIMEOUT}=[\"{new_min}\",\"{new_max}\"]"),
                    format!("detector={{kind=\"timeout\",timeout=\"{new_max}\"}}"),
                ])
            }
            _ => None,
        }
    }

    /// Whether its timeout is simply a time, and not a threshold, a multiplier or an addition.
    pub fn has_plain_timeout(&self) -> bool {
        let key = self.timeout_key().path;
        key == "detector.timeout" || self.keys_of_timeout(key, Span::SECOND, None).is_some()
    }

    /// The time limits that a search can vary besides the timeout of the detector, each with its
    /// key. [`Scenario::start_limit`] is listed as `verdict.initial_delay`, even if it comes from
    /// startup probes.
    pub fn other_deadlines(&self) -> impl Iterator<Item = (&'static str, Span)> {
        use OtherTimeout::{Probe, Reconnection, Renewal, Stall};
        self.other_timeouts()
            .into_iter()
            .filter(|(timeout, _)| [Probe, Renewal, Reconnection, Stall].contains(timeout))
            .map(|(timeout, length)| (timeout.key(), length))
            .chain(self.start_limit().map(|limit| ("verdict.initial_delay", limit)))
    }
}
