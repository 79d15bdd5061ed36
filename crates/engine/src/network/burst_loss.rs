//! Packet loss in bursts: each direction of a link has good and bad periods of random lengths.
//!
//! With `mean_good` = 90 s and `mean_bad` = 3 s, a link is bad for 3 of 93 seconds. The periods are a
//! function of the link and the time, so they are the same whatever is sent, and need no memory.

use hbsim_base::config::{default, required};
use hbsim_base::units::{Span, Time};

use super::Transport;
use crate::protocol::rng::RandomSource;

hbsim_base::table! {
    /// The Gilbert-Elliott model: each direction of a link is good or bad for a random time.
    #[derive(Copy, PartialEq)]
    pub struct BurstLoss {
        /// The mean time that a link stays in the good state, between two bursts of packet loss.
        pub mean_good: Span = required("90s").above(0),
        /// The mean time that a link stays in the bad state: the length of a burst of packet loss.
        pub mean_bad: Span = required("3s").above(0),
        /// The probability of packet loss between bursts, in the good state of a link.
        pub loss_good: f64 = default(0.0).between(0, 1),
        /// The probability of packet loss during a burst, in the bad state of a link.
        pub loss_bad: f64 = default(1.0).between(0, 1),
    }
}

impl BurstLoss {
    /// The share of the time in which a link is bad.
    pub fn share_bad(&self) -> f64 {
        self.mean_bad.seconds() / (self.mean_good.seconds() + self.mean_bad.seconds())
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

    /// Suppose that a link draws its state anew at random moments, and is then bad with the chance
    /// [`Self::share_bad`]. With so many draws per second, its periods have the right lengths.
    pub fn draws_per_s(&self) -> f64 {
        1.0 / self.mean_good.seconds() + 1.0 / self.mean_bad.seconds()
    }

    /// The probability that a link loses a packet at this time.
    pub(super) fn loss_at(&self, time: Time, link: u64, source: RandomSource) -> f64 {
        if self.is_bad(time, link, source) { self.loss_bad } else { self.loss_good }
    }

    /// Finds the last draw before this time. Time is cut into slots with one draw on average, and
    /// each slot has its own random numbers. So the search seldom goes back by more than two.
    fn is_bad(&self, time: Time, link: u64, source: RandomSource) -> bool {
        let now = time.seconds() * self.draws_per_s();
        let mut slot = now as u64;
        let mut past_share = now.fract();
        loop {
            let mut random = source.at(link, slot);
            // The run begins with a draw.
            let mut is_bad = (slot == 0).then(|| random.chance(self.share_bad()));

            // The gaps between draws are exponential. Their sum is the logarithm of a product.
            let limit = libm::exp(-past_share);
            let mut product = random.fraction();
            while product > limit {
                is_bad = Some(random.chance(self.share_bad()));
                product *= random.fraction();
            }

            if let Some(is_bad) = is_bad {
                return is_bad;
            }
            slot -= 1;
            past_share = 1.0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{RandomPurpose, RandomStreams};

    const LINKS: u64 = 200;
    const MESSAGES: u64 = 2000;

    fn bursts(good_s: f64, bad_s: f64, loss_good: f64, loss_bad: f64) -> BurstLoss {
        let [mean_good, mean_bad] = [good_s, bad_s].map(Span::from_seconds);
        BurstLoss { mean_good, mean_bad, loss_good, loss_bad }
    }

    /// For each link, the chances of loss of messages with this interval.
    fn losses(bursts: BurstLoss, interval: Span) -> Vec<Vec<f64>> {
        let source = RandomStreams::new(7, 0).of(RandomPurpose::BurstLoss);
        let times = (0..MESSAGES).map(|number| Time::ZERO + interval.times(number));
        (0..LINKS)
            .map(|link| times.clone().map(|time| bursts.loss_at(time, link, source)).collect())
            .collect()
    }

    /// Links are independent, so their variance gives the standard error of the mean.
    #[track_caller]
    fn assert_mean(links: &[Vec<f64>], of_link: impl Fn(&[f64]) -> f64, expected: f64) {
        let values = Vec::from_iter(links.iter().map(|link| of_link(link)));
        let mean = values.iter().sum::<f64>() / LINKS as f64;
        let squares: f64 = values.iter().map(|value| (value - mean) * (value - mean)).sum();
        let error = squares.sqrt() / LINKS as f64;
        assert!((mean - expected).abs() < 4.0 * error, "{mean} ± {error}, not {expected}");
    }

    /// The expected values come from the transition matrix of the model for one second.
    #[test]
    fn losses_in_a_row_are_as_frequent_as_the_formula_predicts() {
        for (bursts, in_a_row, expected) in [
            (bursts(83.544, 2.7848, 0.0, 1.0), 3, 0.015_806_45),
            (bursts(83.544, 2.7848, 0.001, 0.5), 3, 0.001_979_23),
            (bursts(44.272, 4.4272, 0.0, 1.0), 4, 0.046_545_45),
            (bursts(13.776, 1.3776, 0.01, 0.8), 2, 0.029_904_55),
            (bursts(189.306, 9.4653, 0.0, 0.9), 5, 0.018_448_59),
        ] {
            let links = losses(bursts, Span::SECOND);
            let all_lost = |link: &[f64]| {
                let chances = link.windows(in_a_row).map(|row| row.iter().product::<f64>());
                chances.clone().sum::<f64>() / chances.len() as f64
            };
            assert_mean(&links, all_lost, expected);
            // A link starts in its long-run state.
            assert_mean(&links, |link| link[0], bursts.mean_loss());
        }
    }

    #[test]
    fn a_link_has_one_burst_in_the_sum_of_both_means() {
        let links = losses(bursts(7.0, 3.0, 0.0, 1.0), Span::from_millis(50));
        let starts = |link: &[f64]| {
            link.array_windows().filter(|[before, after]| before < after).count() as f64
        };
        assert_mean(&links, starts, 10.0);
    }
}
