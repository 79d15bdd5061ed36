//! Failed probes of SWIM with `tcp_fallback`.

use hbsim_engine::outcome::Cause;

use super::answer_table::AnswerTable;
use super::calculations::swim_probes::false_suspicion;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, runs};

/// loss, indirect probes, `probe_timeout` if there is a fallback; transmissions over TCP
const FALLBACK: [(f64, u32, Option<&str>, f64); 6] = [
    (0.3, 0, None, 0.0),
    (0.3, 0, Some("900ms"), 1.0),
    (0.3, 0, Some("500ms"), 2.0),
    (0.3, 0, Some("300ms"), 3.0),
    (0.3, 3, Some("500ms"), 2.0),
    (0.5, 1, Some("300ms"), 3.0),
];

/// P(a probe fails) = P(it fails without fallback) · (1 − (1 − p)²)ᵏ, with k transmissions over TCP
/// between the probe timeout and the end of the second. They start after 0, 200 and 600 ms.
#[test]
fn the_fallback_fails_only_if_all_retransmissions_do() {
    const MEMBERS: u32 = 1000;
    const RUNS: u32 = 50;
    let mut answers = AnswerTable::new("swim-tcp-fallback");
    for (seed, (loss, indirect_probes, probe_timeout, transmissions)) in (3481..).zip(FALLBACK) {
        let fallback = probe_timeout.map_or(String::new(), |probe_timeout| {
            format!(", tcp_fallback = true, probe_timeout = '{probe_timeout}'")
        });
        let topology = format!(
            "kind = 'swim', verdict_by = 'first', order = 'random', phase = 'aligned', \
             indirect_probes = {indirect_probes}, suspicion_mult = 0, lifeguard = false, \
             gossip_interval = '0s', push_pull_interval = '0s'{fallback}"
        );
        let detector = String::new();
        let latency = Constant(0.001);
        let experiment = Experiment { seed, interval: 1.0, topology, detector, latency, loss };
        let records = experiment.run(MEMBERS, &runs(RUNS, 0.0, 1.0));
        let reported_by_others = records
            .iter()
            .map(|run| run.outcome.wrong_opinions_by_cause[Cause::ReportedByOther as usize]);
        assert_eq!(reported_by_others.sum::<u64>(), 0, "no suspicion has spread yet");
        let failed: u64 = records.iter().map(|run| run.outcome.wrong_opinions_total()).sum();
        let round_trip = (1.0 - loss) * (1.0 - loss);
        let known =
            false_suspicion(loss, indirect_probes) * libm::pow(1.0 - round_trip, transmissions);
        answers.case(parameters!(loss, indirect_probes, probe_timeout));
        answers.share("share of failed probes", known, failed as usize, (MEMBERS * RUNS) as usize);
    }
    answers.close();
}
