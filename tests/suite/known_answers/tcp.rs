//! TCP: a lost message is sent again and arrives late, and messages after it wait.

use hbsim::internals::RunRecord;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, push_aligned, runs, s, timeout_detector};
use super::wrong_opinions::corrected_durations;

const LATENCY: f64 = 0.01;
const NODES: u32 = 5;

/// A wrong opinion starts if the next heartbeat arrives later than usual by more than `tolerated` seconds.
fn simulate(seed: u64, interval: f64, loss: f64, rto: f64, tolerated: f64, horizon: f64) -> Vec<RunRecord> {
    let detector = format!("{}, timestamp = 'sent'", timeout_detector(interval + LATENCY + tolerated));
    let latency = Constant(LATENCY);
    let experiment = Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
    experiment.run(NODES, &(runs(40, 100.0, horizon) + &tcp(rto)))
}

fn tcp(rto: f64) -> String {
    format!("network.transport = 'tcp'\nnetwork.rto = {}\n", s(rto))
}

/// A heartbeat that is lost n times arrives (2ⁿ − 1) rto late. So mean latency = L + rto p / (1 − 2p), and
/// P(more than j retransmissions) = pʲ⁺¹.
#[test]
fn a_lost_heartbeat_is_delayed_by_timeouts_that_double() {
    const INTERVAL: f64 = 10.0;
    const RTO: f64 = 0.01;
    const HEARTBEATS: f64 = 1000.0;
    let late = |lost: f64| RTO * (libm::exp2(lost) - 1.0);
    let mut answers = AnswerTable::new("tcp");
    for (seed, loss) in (5901..).zip([0.05, 0.1, 0.2f64]) {
        for tolerated in 0..3 {
            let lost = f64::from(tolerated);
            let records = simulate(seed, INTERVAL, loss, RTO, late(lost), HEARTBEATS * INTERVAL);
            let heartbeats = records.len() * NODES as usize * HEARTBEATS as usize;
            answers.case(format!("loss={loss} rto={RTO} tolerated losses={tolerated}"));
            let count = records.iter().map(|run| run.outcome.wrong_opinions.len()).sum();
            answers.share("wrong opinions per heartbeat", libm::pow(loss, lost + 1.0), count, heartbeats);
            if tolerated > 0 {
                continue;
            }
            // A wrong opinion starts one nanosecond after the deadline.
            let delays: Vec<f64> =
                records.iter().flat_map(corrected_durations).map(|duration| duration + 1e-9).collect();
            for delay in &delays {
                let losses = libm::log2(delay / RTO + 1.0).round();
                assert!((delay - late(losses)).abs() < 5e-10, "{delay} s is no sum of timeouts");
            }
            let mean = LATENCY + delays.iter().sum::<f64>() / heartbeats as f64;
            let extra = RTO * loss / (1.0 - 2.0 * loss);
            let squares = (1.0 - loss) / (1.0 - 4.0 * loss) - 2.0 * (1.0 - loss) / (1.0 - 2.0 * loss) + 1.0;
            let sd = (RTO * RTO * squares - extra * extra).sqrt();
            answers.estimate("mean latency (s)", LATENCY + extra, mean, sd, heartbeats);
        }
    }
    answers.close();
}

/// interval, rto, loss; interval and rto are multiples of 10 ms
const SHORT_INTERVALS: [(f64, f64, f64); 3] = [(0.15, 0.2, 0.05), (0.1, 0.2, 0.2), (0.25, 0.1, 0.3)];

/// P(a heartbeat is late by more than x) = 1 − Π F(x + kη), with F the distribution of the delay of one
/// heartbeat and the product over all k ≥ 0 before it. The share of time in which the newest heartbeat is
/// missing is the mean of that over x from 0 to η.
#[test]
#[ignore = "long: run by .ci/nightly"]
fn a_heartbeat_waits_for_all_that_were_sent_before() {
    const STEP: f64 = 0.01;
    let mut answers = AnswerTable::new("tcp-order");
    for (seed, (interval, rto, loss)) in (5951..).zip(SHORT_INTERVALS) {
        // The delays are multiples of 10 ms.
        let in_time = |x: f64| 1.0 - libm::pow(loss, libm::log2(x / rto + 1.0).floor() + 1.0);
        let all_in_time =
            |x: f64| (0..5000).map(|before| in_time(x + f64::from(before) * interval)).product::<f64>();
        let steps = (interval / STEP).round() as u32;
        let late = |step: u32| 1.0 - all_in_time((f64::from(step) + 0.5) * STEP);
        let known = (0..steps).map(late).sum::<f64>() / f64::from(steps);
        let records = simulate(seed, interval, loss, rto, 0.0, 1000.0);
        answers.case(parameters!(interval, rto, loss));
        let quantity = "share of time in which the newest heartbeat is late";
        answers.ratio(quantity, known, &records, |run| (run.wrong_s(), run.pair_s()));
    }
    answers.close();
}

/// rto, end of a partition that began at 10.5 s
const PARTITIONS: [(f64, f64); 4] = [(0.2, 15.0), (1.0, 20.0), (0.3, 13.7), (5.0, 40.2)];

/// Heartbeats are sent at whole seconds. With TCP, the first one that the partition blocks is sent again at
/// 11 s + (2ⁿ − 1) rto until it arrives. Later ones wait for it, and none is lost.
#[test]
fn messages_blocked_by_a_partition_arrive_in_order_after_it() {
    const TIMEOUT: f64 = 1.5;
    let nanos = |seconds: f64| (seconds * 1e9).round();
    let mut answers = AnswerTable::new("tcp-partition");
    for (rto, heals) in PARTITIONS {
        let mut attempts = (0..).map(|attempt| 11.0 + rto * (libm::exp2(f64::from(attempt)) - 1.0));
        let resent = attempts.find(|attempt| *attempt >= heals - 1e-9).expect("retransmissions do not stop");
        let next = heals.ceil();
        for (transport, keys, back, delivered) in
            [("tcp", tcp(rto), resent, 120.0), ("udp", String::new(), next, 120.0 - (next - 11.0))]
        {
            let (topology, detector) = (push_aligned(), timeout_detector(TIMEOUT));
            let latency = Constant(LATENCY);
            let experiment = Experiment { topology, detector, latency, ..Experiment::default() };
            let partition = format!(
                "[[faults]]\nkind = 'partition'\ngroups = ['n0', 'm0']\nat = '10.5s'\nfor = {}",
                s(heals - 10.5)
            );
            let run = experiment.run(1, &(runs(1, 0.0, 119.5) + &keys + &partition)).remove(0);
            let wrong = run.outcome.wrong_opinions[0];
            answers.case(parameters!(transport, rto, heals));
            // The detector acts one nanosecond after the deadline.
            let start = nanos(10.0 + LATENCY + TIMEOUT) + 1.0;
            answers.exact("start of the wrong opinion (ns)", start, wrong.start.nanos() as f64);
            answers.exact("end of the wrong opinion (ns)", nanos(back + LATENCY), wrong.end.nanos() as f64);
            answers.exact("messages delivered", delivered, run.traffic.delivered[0] as f64);
        }
    }
    answers.close();
}
