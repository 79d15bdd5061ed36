//! Gossip in rounds: how many members know an update if all of them send at the same time.
//!
//! In each round, every member that knows the update sends it to `fanout` different others of its
//! list. It is passed on in the next round. The number of live members that know the update is a
//! Markov chain.

use super::random::binomial;

/// One of the members is dead. It stays in the lists, so messages to it are wasted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PushRounds {
    pub members: usize,
    pub fanout: usize,
    /// The probability that a message is lost.
    pub loss: f64,
}

impl PushRounds {
    fn live(&self) -> usize {
        self.members - 1
    }

    /// The probabilities that one sender informs 0, 1, … members, if `uninformed` do not know the
    /// update yet.
    pub(crate) fn informed_by_one(&self, uninformed: usize) -> Vec<f64> {
        let others = self.members - 1;
        let mut hits = vec![1.0];
        for sent in 0..self.fanout {
            let mut next = vec![0.0; sent + 2];
            for (hit, probability) in hits.into_iter().enumerate() {
                // The receivers are different.
                let share = uninformed.saturating_sub(hit) as f64 / (others - sent) as f64;
                next[hit] += probability * (1.0 - share);
                next[hit + 1] += probability * share;
            }
            hits = next;
        }
        let mut informed = vec![0.0; hits.len()];
        for (hit, probability) in hits.into_iter().enumerate() {
            for (arrived, share) in binomial(hit, 1.0 - self.loss).into_iter().enumerate() {
                informed[arrived] += probability * share;
            }
        }
        informed
    }

    /// For each number of members that know the update, the probabilities that 0, 1, … learn it in
    /// the next round.
    fn steps(&self) -> Vec<Vec<f64>> {
        let by_one: Vec<Vec<f64>> =
            (0..=self.live()).map(|uninformed| self.informed_by_one(uninformed)).collect();
        let step = |informed: usize| {
            let uninformed = self.live() - informed;
            let mut distribution = vec![0.0; uninformed + 1];
            distribution[0] = 1.0;
            for _ in 0..informed {
                let mut next = vec![0.0; uninformed + 1];
                for (new, probability) in
                    distribution.iter().enumerate().filter(|(_, p)| **p > 1e-60)
                {
                    for (further, share) in
                        by_one[uninformed - new].iter().enumerate().filter(|(_, p)| **p > 0.0)
                    {
                        next[new + further] += probability * share;
                    }
                }
                distribution = next;
            }
            distribution
        };
        (0..=self.live()).map(step).collect()
    }

    /// Mean and standard deviation of the number of rounds until `enough` members know the update.
    /// `start` has the probabilities that 0, 1, … know it at first. The case that nobody does is
    /// left out.
    pub(crate) fn rounds_until(&self, start: &[f64], enough: usize) -> (f64, f64) {
        let steps = self.steps();
        let mut means = vec![0.0; steps.len()];
        let mut squares = vec![0.0; steps.len()];
        for informed in (1..enough).rev() {
            let step = &steps[informed];
            let next = |values: &[f64]| -> f64 {
                step.iter().enumerate().skip(1).map(|(new, p)| p * values[informed + new]).sum()
            };
            let changes = 1.0 - step[0];
            let mean = (1.0 + next(&means)) / changes;
            let square = (1.0 + 2.0 * (next(&means) + step[0] * mean) + next(&squares)) / changes;
            (means[informed], squares[informed]) = (mean, square);
        }
        let known: f64 = start.iter().skip(1).sum();
        let over_start = |values: &[f64]| -> f64 {
            start.iter().zip(values).skip(1).map(|(p, value)| p * value).sum::<f64>() / known
        };
        let mean = over_start(&means);
        (mean, (over_start(&squares) - mean * mean).max(0.0).sqrt())
    }
}
