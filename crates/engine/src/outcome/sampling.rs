//! How exact the results are if gossip only follows a sample of its members.
//!
//! Each followed member has an *entry*, its position in the sample. It stands for a group of
//! similar members, whose size is its *weight*.

use super::false_positives::FalsePositives;
use super::measurement::Measurement;
use super::run_outcome::SampleOfMembers;
use super::wrong_opinions::WrongOpinions;

/// `None` if all members are followed.
pub(super) fn sample_of_members(
    measurement: &Measurement,
    false_positives: &FalsePositives,
    wrong_opinions: &WrongOpinions,
) -> Option<SampleOfMembers> {
    let followed = &measurement.facts.followed;
    if !followed.is_sample() {
        return None;
    }

    let entries = 0..followed.count(measurement.subjects);
    let weights = Vec::from_iter(entries.map(|entry| followed.weight_at(entry) as u32));
    let false_positives_at = |entry| false_positives.count_about(followed.member_at(entry));
    Some(SampleOfMembers {
        followed: weights.len() as u32,
        largest_weight: weights.iter().copied().fold(1, u32::max),
        false_positive_variance: sampling_variance(&weights, false_positives_at),
        wrong_opinion_variance: sampling_variance(&weights, |entry| wrong_opinions.count_at(entry)),
    })
}

/// The variance that the choice of followed members adds to the total of a count.
///
/// Neighbouring entries have similar faults. So their differences show how much the members of
/// a group differ (K. M. Wolter, "Introduction to Variance Estimation", on systematic samples).
fn sampling_variance(weights: &[u32], count_at: impl Fn(usize) -> u64) -> f64 {
    let mut variance = 0.0;
    for (entry, &weight) in weights.iter().enumerate().skip(1) {
        let weight = f64::from(weight);
        let difference = count_at(entry).abs_diff(count_at(entry - 1)) as f64;
        // Half of the squared difference estimates the variance within the group. Multiplying one
        // of its w members by w gives a total with w × (w − 1) times that variance.
        variance += weight * (weight - 1.0) * difference * difference / 2.0;
    }
    variance
}
