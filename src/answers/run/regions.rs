//! The traffic between regions, and what happens when one falls silent.

use hbsim_base::units::{byte_rate, short_duration, short_number};
use hbsim_sim::model::{SilentRegion, TopologyConfig};
use hbsim_sim::results::Metric;

use super::RunReport;

impl RunReport<'_> {
    pub(super) fn regions_fact(&self) -> Option<String> {
        let messages = short_number(self.value(Metric::MessagesBetweenRegionsPerSecond)?);
        let bytes = byte_rate(self.value(Metric::BytesBetweenRegionsPerSecond)?);
        Some(format!("{messages} messages/s, {bytes}"))
    }

    /// What the global monitors have done about silent regions, if there were any.
    pub(super) fn reaction_to_silence(&self) -> Option<SilentRegion> {
        let TopologyConfig::Hierarchical(hierarchy) = &self.scenario.topology else { return None };
        (self.total(Metric::SilentRegions) > 0.0).then_some(hierarchy.silent_region)
    }

    /// A silence in each run decides the results, so it belongs to the answer.
    pub(super) fn silence_sentence(&self) -> Option<String> {
        let reaction = match self.reaction_to_silence()? {
            // A group that misses a few reports is of no consequence.
            SilentRegion::Keep
                if self.scenario.members.regions.is_empty()
                    && self.total(Metric::Undetected) == 0.0 =>
            {
                return None;
            }
            SilentRegion::Keep => "keeps its nodes marked up",
            SilentRegion::Dead => "declares its nodes dead",
        };
        let after = short_duration(self.value(Metric::SilenceNoticedMean)?);
        (self.total(Metric::SilentRegions) >= self.runs()).then(|| {
            format!("A global monitor notices a silent region after {after}, and {reaction}.")
        })
    }

    pub(super) fn silence_fact(&self) -> Option<String> {
        let other_policy = match self.reaction_to_silence()? {
            SilentRegion::Keep => {
                "dead detects the crash of a region, but also evicts one that is cut off"
            }
            SilentRegion::Dead => "keep spares a region that is cut off, but misses its crash",
        };
        let per_run = short_number(self.total(Metric::SilentRegions) / self.runs());
        // A student is to find that key without help.
        if self.scenario.is_exercise() {
            return Some(format!("{per_run} per run"));
        }
        Some(format!("{per_run} per run; --set silent_region={other_policy}"))
    }
}
