//! Known answers for which a formula alone is not enough: distributions, Markov chains and
//! reference simulations. Nothing here uses the simulator.

pub(crate) mod gossip_reference;
pub(crate) mod piggyback_reference;
pub(crate) mod push_rounds;
pub(crate) mod random;
pub(crate) mod swim_probes;
