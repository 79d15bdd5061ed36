//! A link on which the fate of a message depends only on the time at which it is sent.

use super::degradation::LinkQuality;
use crate::engine::rng::RandomByTime;
use crate::engine::time::Time;
use crate::engine::traits::Latency;

/// What will happen to the messages of one kind on one link, until a fault changes the link. The results are those of
/// [`NetworkState::attempt`](super::NetworkState::attempt).
#[derive(Clone, Copy)]
pub struct StableLink<'a> {
    pub(super) latency: &'a dyn Latency,
    pub(super) latency_random: RandomByTime,
    /// Set while a fault degrades the link.
    pub(super) quality: Option<LinkQuality>,
    pub(super) loss: f64,
    pub(super) loss_random: RandomByTime,
}

impl StableLink<'_> {
    /// Whether the message that is sent at this time is lost.
    #[inline(always)]
    pub fn loses(&self, sent: Time) -> bool {
        self.loss > 0.0 && self.loss_random.at(sent).chance(self.loss)
    }

    /// When the message that is sent at this time arrives, unless it is lost.
    #[inline(always)]
    pub fn arrival(&self, sent: Time) -> Time {
        let latency = self.latency.sample(&mut self.latency_random.at(sent));
        sent + self.quality.map_or(latency, |quality| quality.latency(latency))
    }

    /// When these messages arrive, up to the first one that is lost. Unless `is_exact`, a time can be too late, but it
    /// is in the right second.
    pub fn arrivals(&self, sent: &[Time], is_exact: bool, arrived: &mut Vec<Time>) {
        let first_lost = if self.loss > 0.0 { sent.iter().position(|time| self.loses(*time)) } else { None };
        let sent = &sent[..first_lost.unwrap_or(sent.len())];
        arrived.clear();
        if is_exact || self.quality.is_some() {
            arrived.extend(sent.iter().map(|time| self.arrival(*time)));
        } else {
            arrived.extend_from_slice(sent);
            self.latency.add_roughly(self.latency_random, arrived);
        }
    }
}
