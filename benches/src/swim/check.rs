//! The expected results of W3. The probability that a latency exceeds a timeout is negligible.

use super::workload::{HELPERS, LOSS, PROBE_TIMEOUT};
use crate::comparison::{Expected, Size};
use crate::random::{INTERVAL, Latency, in_seconds};

pub fn expected(size: Size) -> Vec<Expected> {
    let nodes = f64::from(size.nodes);
    let helpers = HELPERS as f64;
    let arrives = 1.0 - LOSS;
    let rounds = size.seconds as f64 / in_seconds(INTERVAL);
    let probes = nodes * rounds;

    // Events after the end of the run are missing: later messages of the same probe, and indirect
    // probes whose timeout is still pending.
    let latency_s = Latency::mean_s() / in_seconds(INTERVAL);
    let probe_timeout = in_seconds(PROBE_TIMEOUT) / in_seconds(INTERVAL);
    let answered = arrives * arrives;
    let unanswered = 1.0 - answered;
    let acks = nodes * (rounds - latency_s) * arrives;
    let indirect_rounds = nodes * (rounds - probe_timeout) * unanswered;
    // An indirect probe consists of the request, the ping of the helper, its ack and the relay.
    // Each is sent if all previous ones arrive, one latency later.
    let legs = [(0.0, 1.0), (1.0, arrives), (2.0, answered), (3.0, answered * arrives)];
    let indirect_messages: f64 = legs
        .iter()
        .map(|(leg, sent)| {
            nodes * (rounds - probe_timeout - leg * latency_s) * unanswered * helpers * sent
        })
        .sum();
    let per_indirect_round: f64 = legs.iter().map(|(_, sent)| helpers * sent).sum();

    let helper_fails = 1.0 - answered * answered;
    let all_fail: f64 = unanswered * [helper_fails; HELPERS].iter().product::<f64>();
    // The last round of each node has not ended.
    let suspicions = nodes * (rounds - 1.0) * all_fail;

    let indirect_deviation = (indirect_rounds * answered).sqrt();
    // The variance of the acks is negligible.
    let message_deviation = indirect_deviation * per_indirect_round;
    vec![
        Expected::about(probes + acks + indirect_messages, message_deviation, 0.0),
        Expected::exactly(probes),
        Expected::about(indirect_rounds, indirect_deviation, 0.0),
        // They are rare, so their distribution is skewed.
        Expected::about(suspicions, suspicions.sqrt(), 2.0),
    ]
}
