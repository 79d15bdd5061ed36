//! Members that probe one another, one per interval: when a crashed member is first probed, and
//! what packet loss does to live ones.

use super::random::power;

/// How a member chooses whom it probes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// Any of the others.
    Random,
    /// The next of a shuffled list, which is shuffled again after each pass.
    Shuffled,
}

/// The first probe of a crashed member. Times are in intervals.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FirstProbe {
    /// All members, including those that crashed and are still in the lists.
    pub members: usize,
    /// Live members.
    pub probers: usize,
    pub order: Order,
}

impl FirstProbe {
    /// The probability that one prober has not chosen it in this number of probes.
    ///
    /// With n others in random order: (1 − 1/n)ʳ for r probes. With a shuffled list, of which c are
    /// done at the crash: the mean over c = 0 … n − 1 of 1 − r/n, or of c/n · (1 − (r − n + c)/n)
    /// if r > n − c.
    fn missed(&self, probes: usize) -> f64 {
        let others = self.members - 1;
        let all = others as f64;
        if self.order == Order::Random {
            return power(1.0 - 1.0 / all, probes);
        }
        let after = |done: usize| match (probes + done).checked_sub(others) {
            None | Some(0) => 1.0 - probes as f64 / all,
            Some(next) => done as f64 / all * (1.0 - next.min(others) as f64 / all),
        };
        (0..others).map(after).sum::<f64>() / all
    }

    /// If all members probe at the same time: mean and standard deviation of the number of rounds
    /// until the crashed member is probed, and the probability of the first round.
    pub(crate) fn rounds(&self) -> (f64, f64, f64) {
        let mut mean = 0.0;
        let mut square = 0.0;
        let mut rounds = 0;
        loop {
            let not_probed = power(self.missed(rounds), self.probers);
            if not_probed < 1e-20 {
                let in_first = 1.0 - power(self.missed(1), self.probers);
                return (mean, (square - mean * mean).sqrt(), in_first);
            }
            mean += not_probed;
            square += (2 * rounds + 1) as f64 * not_probed;
            rounds += 1;
        }
    }

    /// With random phases: the probability that it has not been probed by this time. In j + x
    /// intervals each member has probed j times, and once more with probability x.
    pub(crate) fn not_probed(&self, time: f64) -> f64 {
        let whole = time.max(0.0).floor();
        let part = time.max(0.0).fract();
        let now = self.missed(whole as usize);
        let next = self.missed(whole as usize + 1);
        power((1.0 - part) * now + part * next, self.probers)
    }

    /// With random phases: mean and standard deviation of the time to the first probe. Within an
    /// interval, the probability of one prober is linear in time, so its powers can be integrated.
    pub(crate) fn wait(&self) -> (f64, f64) {
        let mut mean = 0.0;
        let mut square = 0.0;
        let mut interval = 0;
        loop {
            let now = self.missed(interval);
            let next = self.missed(interval + 1);
            if power(now, self.probers) < 1e-20 {
                return (mean, (square - mean * mean).sqrt());
            }
            let integral =
                |exponent: usize| (power(now, exponent) - power(next, exponent)) / exponent as f64;
            let first = integral(self.probers + 1);
            let second = integral(self.probers + 2);
            let change = now - next;
            mean += first / change;
            square += 2.0
                * (interval as f64 * first / change + (now * first - second) / (change * change));
            interval += 1;
        }
    }

    /// With random phases: the time by which it has been probed with this probability.
    pub(crate) fn quantile(&self, level: f64) -> f64 {
        let missed = libm::pow(1.0 - level, 1.0 / self.probers as f64);
        let mut interval = 0;
        while self.missed(interval + 1) > missed {
            interval += 1;
        }
        let now = self.missed(interval);
        let next = self.missed(interval + 1);
        interval as f64 + (now - missed) / (now - next)
    }
}

/// The probability that a probe of a live member fails: a message of the direct probe is lost, and
/// one of the four messages of each indirect probe. With loss p and k indirect probes: (1 − (1 −
/// p)²) (1 − (1 − p)⁴)ᵏ.
pub(crate) fn false_suspicion(loss: f64, indirect_probes: u32) -> f64 {
    let arrives = 1.0 - loss;
    (1.0 - arrives * arrives) * power(1.0 - power(arrives, 4), indirect_probes as usize)
}

/// Mean and standard deviation of the number of messages of one probe of a live member: ping and
/// ack; if either is lost, up to four messages for each indirect probe, each of which is sent if
/// the one before has arrived.
pub(crate) fn messages(loss: f64, indirect_probes: u32) -> (f64, f64) {
    let arrives = 1.0 - loss;
    let indirect_probes = f64::from(indirect_probes);
    // The probabilities that an indirect probe takes at least 1, 2, 3, 4 messages.
    let at_least = [0, 1, 2, 3].map(|lost| power(arrives, lost));
    let mean: f64 = at_least.iter().sum();
    let square: f64 =
        at_least.iter().zip([1.0, 3.0, 5.0, 7.0]).map(|(share, step)| share * step).sum();
    let all = indirect_probes * mean;
    let variance = indirect_probes * (square - mean * mean);
    // The ping is lost, the ack is lost, neither.
    let cases = [
        (loss, 1.0 + all, variance),
        (arrives * loss, 2.0 + all, variance),
        (arrives * arrives, 2.0, 0.0),
    ];
    let first: f64 = cases.iter().map(|(share, sum, _)| share * sum).sum();
    let second: f64 =
        cases.iter().map(|(share, sum, variance)| share * (sum * sum + variance)).sum();
    (first, (second - first * first).max(0.0).sqrt())
}

/// memberlist's minimum duration of a suspicion in seconds: `suspicion_mult` · log₁₀(members)
/// intervals. The logarithm is at least 1 and has three decimals.
pub(crate) fn min_suspicion(members: usize, suspicion_mult: u32, interval: f64) -> f64 {
    let logarithm = (1000.0 * libm::log10(members as f64) + 1e-9).floor().max(1000.0) / 1000.0;
    f64::from(suspicion_mult) * logarithm * interval
}

#[derive(Clone, Copy)]
struct Case {
    members: usize,
    order: Order,
    /// The mean number of rounds until the first probe.
    rounds: f64,
    /// The mean wait with random phases.
    wait: f64,
}

/// These were calculated with another program.
const FIRST_PROBES: [Case; 4] = [
    Case { members: 8, order: Order::Random, rounds: 1.51496, wait: 0.93937 },
    Case { members: 128, order: Order::Random, rounds: 1.578348, wait: 0.9967058 },
    Case { members: 8, order: Order::Shuffled, rounds: 1.465278, wait: 0.8841314 },
    Case { members: 128, order: Order::Shuffled, rounds: 1.574244, wait: 0.9922418 },
];

#[test]
fn first_probes_agree_with_another_program() {
    for row in FIRST_PROBES {
        let Case { members, order, rounds, wait } = row;
        let first = FirstProbe { members, probers: members - 1, order };
        for (known, found) in [(rounds, first.rounds().0), (wait, first.wait().0)] {
            assert!((found / known - 1.0).abs() < 1e-6, "{first:?}: {found}, not {known}");
        }
    }
}
