//! Random numbers that depend only on the seed, the run, the purpose, the entity and an index.
//!
//! The *entity* is what the numbers are drawn for, such as a node or a link. The *index* tells its
//! draws apart, and is often a time. [`RandomPurpose`] says what they are for most purposes.
//!
//! A draw names all five:
//!
//! ```text
//! RandomStreams::new(seed, run).of(RandomPurpose::Loss).at(link, send_time).fraction()
//! ```
//!
//! The numbers do not depend on the order of events. For example, the crash times of node 7 are the
//! same for every topology and detector. So two scenarios that differ in one setting differ only by
//! the effects of that setting.
//!
//! One generator for the whole run would be simpler. But then one more message would shift all
//! later numbers, and a comparison would need many more runs to tell an effect from chance.

use std::convert::Infallible;

use hbsim_base::units::Time;

/// What random numbers are used for. Each purpose has its own streams.
///
/// The values affect all results: add new ones at the end and never change existing ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum RandomPurpose {
    /// The phase of periodic timers. Entity: the node; index: how often it has crashed.
    Phase = 1,
    /// How long a message travels. Entity: the link; index: the send time.
    Latency = 2,
    /// Whether a message is lost. Entity: the link; index: the send time.
    Loss = 3,
    /// When an observer scans its subjects. Entity: the observer; index: how often it has crashed.
    Scan = 4,
    /// When a fault starts. Entity: the fault and the node; index: the occurrence.
    FaultTime = 5,
    /// Which node a fault affects. Entity: the fault and the node; index: the occurrence.
    FaultTarget = 6,
    /// How long a fault lasts. Entity: the fault and the node; index: the occurrence.
    FaultDuration = 7,
    /// How much a heartbeat deviates from its schedule. Entity: the node; index: the scheduled
    /// time.
    Jitter = 8,
    /// Which node a node contacts. Entity: the node; index: the time, or a counter of the topology.
    PeerChoice = 9,
    /// How long a node waits before it starts an election. Entity: the node; index: the time.
    ElectionDelay = 10,
    /// Which nodes are asked for an indirect probe. Entity: the node; index: the time.
    IndirectProbe = 11,
    /// Which nodes receive gossip. Entity: the node; index: the time.
    Gossip = 12,
    /// Which node takes part in a full state exchange. Entity: the node; index: the time.
    FullExchange = 13,
    /// How long a slow node needs for a message. Entity: the fault and the node; index: the start
    /// time.
    ProcessingDelay = 14,
    /// When a link is bad. Entity: the link; index: a slot of time.
    BurstLoss = 15,
    /// When or to whom a node connects again. Entity: the link or the node; index: the time.
    Reconnect = 17,
    /// Which faults a trial has, and when.
    Trial = 18,
    /// Which members stand for the others in gossip tables.
    FollowedMembers = 19,
    /// The phase of the clock that the kernel of a host uses for its timers. Entity: the node.
    KernelClock = 20,
    /// How much longer the confirmation of a suspicion takes. Entity: the pair; index: the time.
    Confirmation = 21,
    /// When a node learns of a new monitor. Entity: the link; index: the crashes of the monitor.
    Discovery = 22,
}

/// All random numbers of one run.
#[derive(Clone, Copy, Debug)]
pub struct RandomStreams {
    root: u64,
}

/// All streams for one purpose.
#[derive(Clone, Copy, Debug)]
pub struct RandomSource {
    key: u64,
}

/// The streams of one entity whose index is a time.
#[derive(Clone, Copy, Debug)]
pub struct RandomByTime {
    entity_key: u64,
    index_bits: u64,
}

/// One stream of random numbers. Implements the traits of `rand`, so that `rand_distr` can use it.
#[derive(Clone, Copy, Debug)]
pub struct Random {
    state: u64,
}

impl RandomStreams {
    /// The streams of one run of a scenario.
    pub fn new(seed: u64, run: u64) -> RandomStreams {
        /// Keeps the seed 0 away from `mix(0)`, which is 0.
        const SALT: u64 = u64::from_be_bytes(*b"hbsim_01");
        RandomStreams { root: mix(mix(seed ^ SALT) ^ run.wrapping_mul(STEP)) }
    }

    /// The streams for one purpose.
    #[inline]
    pub fn of(self, purpose: RandomPurpose) -> RandomSource {
        RandomSource { key: mix(self.root ^ (purpose as u64).wrapping_mul(STEP)) }
    }
}

impl RandomSource {
    /// The stream of an entity and an index.
    #[inline(always)]
    pub fn at(self, entity: u64, index: u64) -> Random {
        self.by_time(entity, index).at(Time::ZERO)
    }

    /// The streams of an entity. Their index is `time ^ index_bits`, so different `index_bits`
    /// give different numbers for the same time, and the time zero gives the index `index_bits`.
    #[inline]
    pub(crate) fn by_time(self, entity: u64, index_bits: u64) -> RandomByTime {
        RandomByTime { entity_key: mix(self.key ^ entity.wrapping_mul(STEP)), index_bits }
    }
}

impl RandomByTime {
    /// The streams of `self` and `other` for this time. Both must have the same index bits, which
    /// saves work.
    #[inline]
    pub(crate) fn both_at(self, other: RandomByTime, time: Time) -> [Random; 2] {
        [self.at(time), RandomByTime { entity_key: other.entity_key, ..self }.at(time)]
    }

    /// The stream for this time.
    #[inline]
    pub(crate) fn at(self, time: Time) -> Random {
        Random { state: mix(self.entity_key ^ (time.nanos() ^ self.index_bits).wrapping_mul(STEP)) }
    }
}

impl Random {
    /// 64 random bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        self.state = self.state.wrapping_add(STEP);
        mix(self.state)
    }

    /// A further stream, for a library that wants to own its generator. A copy would repeat the
    /// numbers of this one.
    pub fn split(&mut self) -> Random {
        Random { state: self.bits() }
    }

    /// A random number in [0, 1), a multiple of 2⁻⁵³.
    #[inline]
    pub fn fraction(&mut self) -> f64 {
        (self.bits() >> (u64::BITS - FRACTION_BITS)) as f64 * (1.0 / (1u64 << FRACTION_BITS) as f64)
    }

    /// A random integer below `bound`, which must not be zero. The bias is at most 2⁻³².
    #[inline]
    pub fn below(&mut self, bound: u32) -> u32 {
        (((self.bits() >> 32) * u64::from(bound)) >> 32) as u32
    }

    /// Returns true with this probability.
    #[inline]
    pub(crate) fn chance(&mut self, probability: f64) -> bool {
        self.fraction() < probability
    }
}

/// A probability that is tested many times. It gives the same results as [`Random::chance`], but
/// faster.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bernoulli {
    /// The probability in units of 2⁻⁵³.
    threshold: u64,
}

impl Bernoulli {
    /// Converts a probability.
    pub(crate) fn new(probability: f64) -> Bernoulli {
        Bernoulli { threshold: (probability * (1u64 << FRACTION_BITS) as f64).ceil() as u64 }
    }

    /// Whether it is above zero.
    #[inline]
    pub(crate) fn is_possible(self) -> bool {
        self.threshold > 0
    }

    /// Returns true with this probability.
    #[inline]
    pub(crate) fn occurs(self, mut random: Random) -> bool {
        random.bits() >> (u64::BITS - FRACTION_BITS) < self.threshold
    }
}

impl rand::TryRng for Random {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.bits() >> 32) as u32)
    }

    #[inline]
    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.bits())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        rand::rand_core::utils::fill_bytes_via_next_word(bytes, || self.try_next_u64())
    }
}

/// A random fraction has as many bits as an `f64` can hold exactly.
const FRACTION_BITS: u32 = 53;

/// 2⁶⁴ divided by the golden ratio. Its multiples are evenly distributed (Knuth, vol. 3, section
/// 6.4).
pub(crate) const STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// Mixes 64 bits so that each input bit affects every output bit. Different inputs have different
/// outputs. This is the finalizer of SplitMix64 (Steele, Lea and Flood, 2014) with the constants of
/// Evensen's "moremur".
#[inline]
pub fn mix(mut x: u64) -> u64 {
    x ^= x >> 27;
    x = x.wrapping_mul(0x3c79_ac49_2ba7_b653);
    x ^= x >> 33;
    x = x.wrapping_mul(0x1c69_b3f7_4ac4_ae35);
    x ^ (x >> 27)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_occurs_exactly_if_the_random_fraction_is_below_its_probability() {
        for index in 0..1000 {
            let mut random = RandomStreams::new(1, 0).of(RandomPurpose::Loss).at(0, index);
            let start = random;
            let fraction = random.fraction();
            for probability in [0.0, 0.01, fraction.next_down(), fraction, fraction.next_up(), 1.0]
            {
                assert_eq!(
                    Bernoulli::new(probability).occurs(start),
                    fraction < probability,
                    "{probability}"
                );
            }
        }
    }

    #[test]
    fn a_stream_does_not_depend_on_other_streams() {
        let source = RandomStreams::new(1, 0).of(RandomPurpose::Latency);
        let mut first = source.at(7, 3);
        let expected = [first.bits(), first.bits()];
        for entity in 0..100 {
            source.at(entity, 9).bits();
        }
        let mut again = RandomStreams::new(1, 0).of(RandomPurpose::Latency).at(7, 3);
        assert_eq!([again.bits(), again.bits()], expected);
    }

    #[test]
    fn every_part_of_the_key_matters() {
        let draw = |seed, run, purpose, entity, index| {
            RandomStreams::new(seed, run).of(purpose).at(entity, index).bits()
        };
        let reference = draw(1, 0, RandomPurpose::Phase, 0, 0);
        for other in [
            draw(2, 0, RandomPurpose::Phase, 0, 0),
            draw(1, 1, RandomPurpose::Phase, 0, 0),
            draw(1, 0, RandomPurpose::Loss, 0, 0),
            draw(1, 0, RandomPurpose::Phase, 1, 0),
            draw(1, 0, RandomPurpose::Phase, 0, 1),
        ] {
            assert_ne!(other, reference);
        }
    }

    /// Tests the first values of 100 × 100 neighbouring streams.
    #[test]
    fn first_values_of_neighbouring_streams_are_uniform_and_uncorrelated() {
        let source = RandomStreams::new(42, 5).of(RandomPurpose::Latency);
        let draw = |entity, index| source.at(entity, index).fraction();
        let mut sum = 0.0;
        let mut squares = 0.0;
        let mut along = 0.0;
        let mut across = 0.0;
        let mut cells = [0u32; 64];
        let count = 100.0 * 100.0;
        for entity in 0..100 {
            for index in 0..100 {
                let x = draw(entity, index);
                sum += x;
                squares += x * x;
                along += (x - 0.5) * (draw(entity, index + 1) - 0.5);
                across += (x - 0.5) * (draw(entity + 1, index) - 0.5);
                cells[(x * 64.0) as usize] += 1;
            }
        }

        let sigma = 1.0 / f64::sqrt(12.0 * count);
        assert!((sum / count - 0.5).abs() < 4.0 * sigma);
        assert!((squares / count - 1.0 / 3.0).abs() < 4.0 * f64::sqrt(4.0 / 45.0 / count));
        for covariance in [along, across] {
            assert!((covariance / count).abs() < 4.0 / (12.0 * f64::sqrt(count)));
        }
        let expected = count / 64.0;
        let chi2: f64 = cells
            .iter()
            .map(|c| (f64::from(*c) - expected) * (f64::from(*c) - expected) / expected)
            .sum();
        assert!((25.0..115.0).contains(&chi2), "chi² with 63 degrees of freedom: {chi2}");
    }

    #[test]
    fn the_generator_never_changes() {
        let mut stream = RandomStreams::new(1, 0).of(RandomPurpose::Phase).at(0, 0);
        let values = [stream.bits(), stream.bits(), stream.bits()];
        let expected =
            [2_249_354_531_208_097_059, 7_554_116_454_734_093_499, 7_974_903_761_990_789_654];
        assert_eq!(values, expected, "this changes every result and needs a new engine revision");
    }
}
