//! Packet loss that is far above the real one for a moment, so that rare series of losses occur.
//!
//! Each draw is kept with its likelihood ratio. Traces could not give these, because they have no
//! acknowledgements.

use std::collections::BTreeSet;
use std::ops::Range;

use super::{BurstLoss, SendAttempt};
use crate::base::units::time::Time;
use crate::engine::protocol::cluster::NodeId;
use crate::engine::rng::Random;

/// This share of the good luck becomes bad. A series of losses needs many bad draws, but also good
/// ones: a reply can only be lost if its request has arrived.
const SHARE_TURNED_BAD: f64 = 0.6;

/// When and where the loss is raised. No other packet is lost by chance.
#[derive(Clone, Debug)]
pub(crate) struct RaisedLoss {
    pub during: Range<Time>,
    /// It affects the links of the nodes below this number.
    pub members: u32,
}

/// A random decision with a raised probability.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draw {
    pub time: Time,
    pub ends: [NodeId; 2],
    pub is_bad: bool,
    /// The real probability of its result, divided by the raised one.
    pub likelihood_ratio: f64,
}

/// The draws of one run.
pub(super) struct RaisedDraws {
    raised: RaisedLoss,
    links_in_burst: BTreeSet<([NodeId; 2], u8)>,
    pub(super) draws: Vec<Draw>,
}

impl RaisedDraws {
    pub(super) fn new(raised: RaisedLoss) -> RaisedDraws {
        RaisedDraws { raised, links_in_burst: BTreeSet::new(), draws: Vec::new() }
    }

    /// Whether a packet is lost on a link with this real loss.
    pub(super) fn loses(
        &mut self,
        SendAttempt { ends, channel, .. }: SendAttempt,
        time: Time,
        loss: f64,
        bursts: Option<BurstLoss>,
        mut random: Random,
    ) -> bool {
        let RaisedLoss { during, members } = &self.raised;
        if !during.contains(&time) || ends.iter().all(|node| node.0 >= *members) {
            return false;
        }

        let mut occurs = |real: f64| {
            if real == 0.0 {
                return false;
            }
            let raised = real + SHARE_TURNED_BAD * (1.0 - real);
            let is_bad = random.chance(raised);
            let likelihood_ratio =
                if is_bad { real / raised } else { 1.0 / (1.0 - SHARE_TURNED_BAD) };
            self.draws.push(Draw { time, ends, is_bad, likelihood_ratio });
            is_bad
        };
        let Some(bursts) = bursts else { return occurs(loss) };

        let was_in_burst = self.links_in_burst.remove(&(ends, channel));
        let is_in_burst =
            occurs(if was_in_burst { 1.0 - bursts.bad_to_good } else { bursts.good_to_bad });
        self.links_in_burst.extend(is_in_burst.then_some((ends, channel)));
        occurs(if is_in_burst { bursts.loss_bad } else { bursts.loss_good }) || occurs(loss)
    }
}
