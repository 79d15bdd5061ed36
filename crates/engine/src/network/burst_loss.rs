//! Packet loss in bursts. Each link has its own state, which can change with each message.
//!
//! With `good_to_bad` = 0.01 and `bad_to_good` = 0.25, a link is good for 100 messages on average,
//! and then bad for 4. So 4 of 104 messages find it bad.

use hbsim_base::config::{TableReader, default, required};

use super::Transport;
use super::key_numbers::KeyNumbers;
use crate::protocol::rng::RandomSource;
use crate::protocol::{RandomPurpose, RandomStreams};

hbsim_base::table! {
    /// The Gilbert-Elliott model: each direction of a link is good or bad, and can change after
    /// each message.
    #[derive(Copy, PartialEq)]
    pub struct BurstLoss {
        /// The probability that a good link is bad for the next message. Usual: 0.001 to 0.05.
        pub good_to_bad: f64 = required("0.01").between(0, 1),
        /// The probability that a bad link is good for the next message. Usual: 0.1 to 0.5.
        pub bad_to_good: f64 = required("0.3").between(0, 1),
        /// The probability that a good link loses a packet.
        pub loss_good: f64 = default(0.0).between(0, 1),
        /// The probability that a bad link loses a packet.
        pub loss_bad: f64 = default(1.0).between(0, 1),
    }
    check BurstLoss::check;
}

impl BurstLoss {
    /// The long-run share of messages that find the link bad.
    pub fn share_bad(&self) -> f64 {
        let changes = self.good_to_bad + self.bad_to_good;
        if changes > 0.0 { self.good_to_bad / changes } else { 0.0 }
    }

    /// The long-run share of messages that are lost.
    pub fn mean_loss(&self) -> f64 {
        let bad = self.share_bad();
        bad * self.loss_bad + (1.0 - bad) * self.loss_good
    }

    /// The same bursts, but `loss_good` and `loss_bad` apply to a whole message of `packets`
    /// packets.
    pub fn of_messages(self, transport: Transport, packets: u64) -> BurstLoss {
        BurstLoss {
            loss_good: transport.message_loss(self.loss_good, packets),
            loss_bad: transport.message_loss(self.loss_bad, packets),
            ..self
        }
    }

    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        if self.good_to_bad == 0.0 && self.bad_to_good == 0.0 {
            let reason = "good_to_bad and bad_to_good are both 0, so the link would never change";
            table.report("good_to_bad", reason, "increase one of them");
        }
    }
}

/// The state of each link that has carried a message.
pub(super) struct BurstStates {
    source: RandomSource,
    link_numbers: KeyNumbers,
    /// Whether each link is bad, by link number.
    bad: Vec<bool>,
}

impl BurstStates {
    pub(super) fn new(streams: RandomStreams) -> BurstStates {
        BurstStates {
            source: streams.of(RandomPurpose::BurstLoss),
            link_numbers: KeyNumbers::default(),
            bad: Vec::new(),
        }
    }

    /// Whether the link loses a message. Then the state of the link may change. `stream_id` and
    /// `index` select the random numbers.
    pub(super) fn loses(
        &mut self,
        bursts: &BurstLoss,
        link: u64,
        stream_id: u64,
        index: u64,
    ) -> bool {
        let mut random = self.source.at(stream_id, index);
        let (link_number, is_new) = self.link_numbers.number(link);
        if is_new {
            // The first state of a link is drawn from the long-run distribution.
            self.bad.push(random.chance(bursts.share_bad()));
        }

        let is_bad = &mut self.bad[link_number];
        let loss = if *is_bad { bursts.loss_bad } else { bursts.loss_good };
        let change = if *is_bad { bursts.bad_to_good } else { bursts.good_to_bad };
        let lost = random.chance(loss);
        if random.chance(change) {
            *is_bad = !*is_bad;
        }
        lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The probability that `run` messages in a row are lost, from the transition matrix of the
    /// model.
    fn probability_of_losses_in_a_row(bursts: &BurstLoss, run: u32) -> f64 {
        let BurstLoss { good_to_bad, bad_to_good, loss_good, loss_bad } = *bursts;
        let mut good = (1.0 - bursts.share_bad()) * loss_good;
        let mut bad = bursts.share_bad() * loss_bad;
        for _ in 1..run {
            let to_good = good * (1.0 - good_to_bad) + bad * bad_to_good;
            let to_bad = good * good_to_bad + bad * (1.0 - bad_to_good);
            good = to_good * loss_good;
            bad = to_bad * loss_bad;
        }
        good + bad
    }

    struct Case {
        bursts: BurstLoss,
        /// How many messages in a row are lost.
        run: u32,
        /// The probability of that.
        expected: f64,
    }

    const CASES: [Case; 5] = [
        Case {
            bursts: BurstLoss {
                good_to_bad: 0.01,
                bad_to_good: 0.3,
                loss_good: 0.0,
                loss_bad: 1.0,
            },
            run: 3,
            expected: 0.015_806_45,
        },
        Case {
            bursts: BurstLoss {
                good_to_bad: 0.01,
                bad_to_good: 0.3,
                loss_good: 0.001,
                loss_bad: 0.5,
            },
            run: 3,
            expected: 0.001_979_23,
        },
        Case {
            bursts: BurstLoss {
                good_to_bad: 0.02,
                bad_to_good: 0.2,
                loss_good: 0.0,
                loss_bad: 1.0,
            },
            run: 4,
            expected: 0.046_545_45,
        },
        Case {
            bursts: BurstLoss {
                good_to_bad: 0.05,
                bad_to_good: 0.5,
                loss_good: 0.01,
                loss_bad: 0.8,
            },
            run: 2,
            expected: 0.029_904_55,
        },
        Case {
            bursts: BurstLoss {
                good_to_bad: 0.005,
                bad_to_good: 0.1,
                loss_good: 0.0,
                loss_bad: 0.9,
            },
            run: 5,
            expected: 0.018_448_59,
        },
    ];

    #[test]
    fn the_formula_gives_the_expected_values() {
        for Case { bursts, run, expected } in CASES {
            assert!(
                (probability_of_losses_in_a_row(&bursts, run) - expected).abs() < 1e-8,
                "{bursts:?}"
            );
            assert!(
                (probability_of_losses_in_a_row(&bursts, 1) - bursts.mean_loss()).abs() < 1e-15
            );
        }
    }

    /// Links are independent, so their variance gives the standard error of the mean.
    #[test]
    fn losses_in_a_row_are_as_frequent_as_the_formula_predicts() {
        const LINKS: u64 = 200;
        const MESSAGES: u64 = 2000;
        for Case { bursts, run, expected } in CASES {
            let mut burst_states = BurstStates::new(RandomStreams::new(7, 0));
            let mut sum = 0.0;
            let mut squares = 0.0;
            let mut first = 0.0;
            for link in 0..LINKS {
                let mut in_a_row = 0;
                let mut windows = 0.0;
                for message in 0..MESSAGES {
                    let lost = burst_states.loses(&bursts, link, link, message);
                    in_a_row = if lost { in_a_row + 1 } else { 0 };
                    windows += f64::from(u8::from(in_a_row >= run));
                    first += f64::from(u8::from(lost && message == 0));
                }
                let share = windows / (MESSAGES - u64::from(run) + 1) as f64;
                sum += share;
                squares += share * share;
            }

            let links = LINKS as f64;
            let mean = sum / links;
            let loss = bursts.mean_loss();
            let error = f64::sqrt((squares / links - mean * mean) / links);
            assert!(
                (mean - expected).abs() < 4.0 * error,
                "{bursts:?}: {mean} ± {error}, not {expected}"
            );
            let error = f64::sqrt(loss * (1.0 - loss) / links);
            assert!(
                (first / links - loss).abs() < 4.0 * error,
                "a link starts in its long-run state: {bursts:?}"
            );
        }
    }

    #[test]
    fn links_change_state_independently() {
        let bursts =
            BurstLoss { good_to_bad: 0.1, bad_to_good: 0.2, loss_good: 0.0, loss_bad: 1.0 };
        let alone: Vec<bool> = {
            let mut burst_states = BurstStates::new(RandomStreams::new(1, 0));
            (0..500).map(|message| burst_states.loses(&bursts, 3, 3, message)).collect()
        };
        let mut burst_states = BurstStates::new(RandomStreams::new(1, 0));
        for (message, lost) in (0..).zip(alone) {
            for other in [1, 2, 4] {
                burst_states.loses(&bursts, other, other, message);
            }
            assert_eq!(burst_states.loses(&bursts, 3, 3, message), lost);
        }
    }
}
