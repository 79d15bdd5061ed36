//! Failed probes of SWIM with `tcp_fallback`.

use hbsim_engine::outcome::Cause;

use super::answer_table::AnswerTable;
use super::calculations::swim_probes::false_suspicion;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, runs};

#[derive(Clone, Copy)]
struct Case {
    loss: f64,
    indirect_probes: u32,
    /// `None` if there is no fallback.
    probe_timeout: Option<&'static str>,
    /// Over TCP.
    transmissions: f64,
}

const FALLBACK: [Case; 6] = [
    Case { loss: 0.3, indirect_probes: 0, probe_timeout: None, transmissions: 0.0 },
    Case { loss: 0.3, indirect_probes: 0, probe_timeout: Some("900ms"), transmissions: 1.0 },
    Case { loss: 0.3, indirect_probes: 0, probe_timeout: Some("500ms"), transmissions: 2.0 },
    Case { loss: 0.3, indirect_probes: 0, probe_timeout: Some("300ms"), transmissions: 3.0 },
    Case { loss: 0.3, indirect_probes: 3, probe_timeout: Some("500ms"), transmissions: 2.0 },
    Case { loss: 0.5, indirect_probes: 1, probe_timeout: Some("300ms"), transmissions: 3.0 },
];

/// P(a probe fails) = P(it fails without fallback) · (1 − (1 − p)²)ᵏ, with k transmissions over TCP
/// between the probe timeout and the end of the second. They start after 0, 200 and 600 ms.
#[test]
fn the_fallback_fails_only_if_all_retransmissions_do() {
    const MEMBERS: u32 = 1000;
    const RUNS: u32 = 50;
    let mut answers = AnswerTable::new("swim-tcp-fallback");
    for (seed, row) in (3481..).zip(FALLBACK) {
        let Case { loss, indirect_probes, probe_timeout, transmissions } = row;
        let fallback = probe_timeout.map_or_default(|probe_timeout| {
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
        // The probes end at 1 s, and that instant must be part of the run.
        let records = experiment.run(MEMBERS, &runs(RUNS, 0.0, 1.000_001));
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
