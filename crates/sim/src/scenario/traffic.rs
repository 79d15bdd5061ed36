//! Finds scenarios with the same traffic. They differ only in failure detection and clients, so one
//! simulation serves them all.

use hbsim_engine::detectors::DetectorConfig;

use super::{Scenario, VerdictConfig};

impl Scenario {
    /// A text that is equal for two scenarios if and only if they have the same traffic. `None` if
    /// the traffic depends on verdicts.
    pub(crate) fn traffic_key(&self) -> Option<String> {
        if self.topology_properties().reacts_to_opinions
            || self.restart_policy().is_some()
            || self.load().is_some()
        {
            return None;
        }
        let without_detection = Scenario {
            name: String::new(),
            about: String::new(),
            notice: String::new(),
            suggestion: String::new(),
            evidence: String::new(),
            detector: DetectorConfig::disabled(),
            verdict: VerdictConfig { policy: None },
            actions: None,
            clients: None,
            expectations: Vec::new(),
            parameters: Vec::new(),
            rules: Vec::new(),
            ..self.clone()
        };
        let mut text = without_detection.to_resolved_toml().ok()?;
        for file in &self.files {
            text.extend(["\n# ", file.name.as_str(), "\n", &file.text]);
        }
        Some(text)
    }

    /// Whether one simulation can serve this scenario and another.
    pub fn shares_traffic_with(&self, other: &Scenario) -> bool {
        self.traffic_key().is_some_and(|traffic| other.traffic_key() == Some(traffic))
    }
}
