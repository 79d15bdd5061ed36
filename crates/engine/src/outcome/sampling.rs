//! How exact the results are if gossip only follows a sample of its members.

use super::run_outcome::SampleOfMembers;
use super::{Scorer, SubjectOpinions};

pub(super) fn sample_of_members(scorer: &Scorer) -> SampleOfMembers {
    let entries = scorer.followed.count(scorer.counted_nodes);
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
fn sampling_variance(scorer: &Scorer, count_of: fn(&SubjectOpinions) -> u64) -> f64 {
    let count_at = |entry| match scorer.subjects.get(scorer.followed.member_at(entry)) {
        Some(subject) => count_of(subject),
        None => 0,
    };

    let mut variance = 0.0;
    for entry in 1..scorer.followed.count(scorer.counted_nodes) {
        let weight = scorer.followed.weight_at(entry) as f64;
        let difference = count_at(entry).abs_diff(count_at(entry - 1)) as f64;
        variance += weight * (weight - 1.0) * difference * difference / 2.0;
    }
    variance
}
