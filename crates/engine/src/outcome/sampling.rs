//! How exact the results are if gossip only follows a sample of its members.
//!
//! Each followed member has an *entry*, its position in the sample. It stands for a group of
//! similar members, whose size is its *weight*.

use super::run_outcome::SampleOfMembers;
use super::{Scorer, SubjectState};

pub(super) fn sample_of_members(scorer: &Scorer) -> SampleOfMembers {
    let entries = scorer.followed.count(scorer.scored_nodes);
    let weights = (0..entries).map(|entry| scorer.followed.weight_at(entry) as u32);
    SampleOfMembers {
        followed: entries as u32,
        largest_weight: weights.fold(1, u32::max),
        false_positive_variance: sampling_variance(scorer, |subject| subject.false_positives),
        wrong_opinion_variance: sampling_variance(scorer, |subject| subject.wrong_opinion_count),
    }
}

/// The variance that the choice of followed members adds to the total of a count.
///
/// Neighbouring entries have similar faults. So their differences show how much the members of
/// a group differ (K. M. Wolter, "Introduction to Variance Estimation", on systematic samples).
fn sampling_variance(scorer: &Scorer, count_of: fn(&SubjectState) -> u64) -> f64 {
    let count_at = |entry| match scorer.subjects.get(scorer.followed.member_at(entry)) {
        Some(subject) => count_of(subject),
        None => 0,
    };

    let mut variance = 0.0;
    for entry in 1..scorer.followed.count(scorer.scored_nodes) {
        let weight = scorer.followed.weight_at(entry) as f64;
        let difference = count_at(entry).abs_diff(count_at(entry - 1)) as f64;
        // Half of the squared difference estimates the variance within the group. Multiplying one
        // of its w members by w gives a total with w × (w − 1) times that variance.
        variance += weight * (weight - 1.0) * difference * difference / 2.0;
    }
    variance
}
