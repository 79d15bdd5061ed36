//! Makes lost packets, late packets and harmless faults likelier: each probability p becomes p to a
//! power between 0 and 1. The random timers of a protocol, such as its jitter, stay as they are.
//!
//! A false positive needs several of them at once, and their probabilities multiply. So the product
//! is raised to the same power, and the likeliest coincidence stays the likeliest. A common factor
//! would not do that: it would favour many lost packets over one late packet, although the late one
//! may be what happens in reality.

use std::sync::Arc;

use crate::base::units::time::{Span, Time};
use crate::engine::network::{BurstLoss, LinkModel, Network, Sampler, Transport};
use crate::engine::protocol::{Degradation, FaultEffect, FaultEvent, Latency};
use crate::engine::rng::Random;
use crate::model::scenario::Scenario;

/// The luck of one scenario.
pub(super) struct BadLuck {
    /// With 1 nothing changes, and with 0 everything goes wrong that can.
    power: f64,
    /// Whether a heartbeat can miss an observer by the choice of partners alone.
    has_random_partners: bool,
    /// One for each link model of the network.
    latencies: Vec<LongerLatency>,
}

impl BadLuck {
    /// As in reality.
    pub(super) fn none(scenario: &Scenario) -> BadLuck {
        let tables = scenario.topology_model().cost.tables;
        let mut network = scenario.network.to_network();
        BadLuck {
            power: 1.0,
            has_random_partners: tables > 0.0 && scenario.cluster().members > 2,
            latencies: network
                .link_models()
                .map(|link| LongerLatency::of(link.latency, 1.0))
                .collect(),
        }
    }

    pub(super) fn set_power(&mut self, power: f64) {
        self.power = power;
        self.latencies.iter_mut().for_each(|latency| latency.power = power);
    }

    /// What becomes of a probability.
    pub(super) fn raised(&self, probability: f64) -> f64 {
        libm::pow(probability, self.power)
    }

    /// The network of the scenario with more lost and late packets.
    pub(super) fn in_network<'a>(&'a self, mut network: Network<'a>) -> Network<'a> {
        // A round misses a node with a probability of about exp(-fanout). Keeping this share of the
        // messages raises that, too.
        let kept = if self.has_random_partners { self.power } else { 1.0 };
        // TCP would send a lost message again, and stall. That is nothing like a partner that was
        // not chosen.
        network.omitted_before_tcp = 1.0 - kept;
        for (link, latency) in network.link_models().zip(&self.latencies) {
            let kept = if link.transport == Transport::Udp { kept } else { 1.0 };
            let loss = 1.0 - kept * (1.0 - self.raised(link.loss));
            *link = LinkModel {
                latency,
                loss,
                bursts: link.bursts.map(|bursts| self.in_bursts(bursts)),
                ..*link
            };
        }
        network
    }

    fn in_bursts(&self, bursts: BurstLoss) -> BurstLoss {
        BurstLoss {
            good_to_bad: self.raised(bursts.good_to_bad),
            bad_to_good: 1.0 - self.raised(1.0 - bursts.bad_to_good),
            loss_good: self.raised(bursts.loss_good),
            loss_bad: self.raised(bursts.loss_bad),
        }
    }

    /// Changes the faults whose effect is a matter of chance.
    pub(super) fn in_faults(&self, events: &mut [(Time, FaultEvent)]) {
        // The events of a fault share their distribution, and it takes long to change one.
        let mut changed: Vec<[Arc<dyn Latency>; 2]> = Vec::new();
        for (_, event) in events {
            match event {
                FaultEvent::Begin { effect: FaultEffect::Degradation(degradation), .. } => {
                    let loss = self.raised(degradation.loss);
                    *degradation =
                        Arc::new(Degradation { loss, ..Degradation::clone(degradation) });
                }
                FaultEvent::Begin { effect: FaultEffect::SlowProcessing(delay), .. } => {
                    let known =
                        changed.iter().position(|[original, _]| Arc::ptr_eq(original, delay));
                    let position = known.unwrap_or_else(|| {
                        changed.push([
                            delay.clone(),
                            Arc::new(LongerLatency::of(&**delay, self.power)),
                        ]);
                        changed.len() - 1
                    });
                    *delay = changed[position][1].clone();
                }
                _ => (),
            }
        }
    }
}

/// A latency whose probability to exceed any time is raised to a power.
///
/// The quantiles of a mixture take microseconds. So they are kept in a table, in equal steps of the
/// logarithm of their odds.
#[derive(Debug)]
struct LongerLatency {
    quantiles: Vec<f64>,
    power: f64,
}

impl LongerLatency {
    /// The table begins with the fastest thousandth. It ends where floating-point numbers cannot
    /// tell a share from 1.
    const FIRST_LOG_ODDS: f64 = -7.0;
    const STEP: f64 = 1.0 / 3.0;
    const STEPS: usize = 123;

    fn of(latency: &dyn Latency, power: f64) -> LongerLatency {
        let quantiles = (0..=Self::STEPS).map(|step| latency.quantile(1.0 - Self::tail_at(step)));
        LongerLatency { quantiles: quantiles.collect(), power }
    }

    /// The share of the original latencies that exceed an entry of the table.
    fn tail_at(step: usize) -> f64 {
        1.0 / (1.0 + libm::exp(Self::FIRST_LOG_ODDS + step as f64 * Self::STEP))
    }
}

impl Latency for LongerLatency {
    fn sample(&self, random: &mut Random) -> Span {
        Span::from_seconds(self.quantile(random.fraction()))
    }

    fn sampler(&self) -> &dyn Sampler {
        self
    }

    fn cdf(&self, seconds: f64) -> f64 {
        match self.quantiles.partition_point(|quantile| *quantile <= seconds) {
            0 => 0.0,
            entries if entries > Self::STEPS => 1.0,
            entries => 1.0 - libm::pow(Self::tail_at(entries - 1), self.power),
        }
    }

    fn quantile(&self, share: f64) -> f64 {
        let log_odds = libm::log(libm::expm1(-libm::log1p(-share) / self.power));
        let position =
            ((log_odds - Self::FIRST_LOG_ODDS) / Self::STEP).clamp(0.0, Self::STEPS as f64);
        let step = (position as usize).min(Self::STEPS - 1);
        let (below, above) = (self.quantiles[step], self.quantiles[step + 1]);
        below + (position - step as f64) * (above - below)
    }

    fn mean(&self) -> f64 {
        let at_step = |step: usize| self.quantile((step as f64 + 0.5) / Self::STEPS as f64);
        (0..Self::STEPS).map(at_step).sum::<f64>() / Self::STEPS as f64
    }
}

impl Sampler for LongerLatency {
    fn latency(&self, mut random: Random) -> Span {
        self.sample(&mut random)
    }
}
