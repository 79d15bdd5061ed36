//! TCP: a lost message is sent again and arrives late, and messages after it wait.

use hbsim_engine::metrics::RunRecord;

use super::answer_table::AnswerTable;
use super::experiment::Distribution::Constant;
use super::experiment::{Experiment, push_aligned, runs, s, timeout_detector};
use super::wrong_opinions::corrected_durations;

const LATENCY: f64 = 0.01;
const NODES: u32 = 5;

/// By how much the timer wheel of Linux can delay a timeout of this length.
fn longest_lateness(timeout: f64) -> f64 {
    match timeout {
        16.128.. => 2.048,
        2.016.. => 0.256,
        _ => 0.0,
    }
}

/// A wrong opinion starts if the next heartbeat arrives later than usual by more than `tolerated`
/// seconds.
fn simulate(
    seed: u64,
    interval: f64,
    loss: f64,
    rto: f64,
    tolerated: f64,
    horizon: f64,
) -> Vec<RunRecord> {
    let detector =
        format!("{}, timestamp = 'sent'", timeout_detector(interval + LATENCY + tolerated));
    let latency = Constant(LATENCY);
    let experiment =
        Experiment { seed, interval, detector, latency, loss, ..Experiment::default() };
    let acknowledgements = "network.links = [{ from = 'm0', to = 'all', loss = 0.0 }]\n";
    experiment.run(NODES, &(runs(40, 100.0, horizon) + &tcp(rto) + acknowledgements))
}

fn tcp(rto: f64) -> String {
    format!("network.transport = 'tcp'\nnetwork.rto = {}\n", s(rto))
}

/// A heartbeat that is lost n times arrives 2ⁿ⁻¹ rto late. So mean latency = L + rto p (1 − p) / (1
/// − 2p), and P(more than j retransmissions) = pʲ⁺¹.
#[test]
fn a_lost_heartbeat_is_delayed_by_timeouts_that_double() {
    const INTERVAL: f64 = 10.0;
    const RTO: f64 = 0.01;
    const HEARTBEATS: f64 = 1000.0;
    let late = |lost: f64| RTO * libm::exp2(lost - 1.0).floor();
    let mut answers = AnswerTable::new("tcp");
    for (seed, loss) in (5901..).zip([0.05, 0.1, 0.2f64]) {
        for tolerated in 0..3 {
            let lost = f64::from(tolerated);
            let records = simulate(seed, INTERVAL, loss, RTO, late(lost), HEARTBEATS * INTERVAL);
            let heartbeats = records.len() * NODES as usize * HEARTBEATS as usize;
            answers.case(format!("loss={loss} rto={RTO} tolerated losses={tolerated}"));
            let count = records.iter().map(|run| run.outcome.wrong_opinions.len()).sum();
            answers.share(
                "wrong opinions per heartbeat",
                libm::pow(loss, lost + 1.0),
                count,
                heartbeats,
            );
            if tolerated > 0 {
                continue;
            }
            // A wrong opinion starts one nanosecond after the deadline.
            let delays: Vec<f64> = records
                .iter()
                .flat_map(corrected_durations)
                .map(|duration| duration + 1e-9)
                .collect();
            for delay in &delays {
                let losses = libm::log2(delay / RTO).round() + 1.0;
                assert!((delay - late(losses)).abs() < 5e-10, "{delay} s is no sum of timeouts");
            }
            let mean = LATENCY + delays.iter().sum::<f64>() / heartbeats as f64;
            let extra = RTO * loss * (1.0 - loss) / (1.0 - 2.0 * loss);
            let squares = loss * (1.0 - loss) / (1.0 - 4.0 * loss);
            let sd = (RTO * RTO * squares - extra * extra).sqrt();
            answers.estimate("mean latency (s)", LATENCY + extra, mean, sd, heartbeats);
        }
    }
    answers.close();
}

/// Heartbeats are sent at whole seconds, and an outage begins at 10.5 s. When does the next one
/// arrive?
#[test]
fn the_use_of_connections_decides_when_an_outage_ends() {
    const LONG: &str = "for = '14s'";
    let [slot, no_slot] = [longest_lateness(4.0), longest_lateness(1.0)];
    for (keys, outage, arrival, lateness) in [
        // Retransmissions after 13.3 s and 26.6 s. After the first long timeout, the next ones fall
        // on a slot of the timer wheel.
        ("rto = '208ms'", LONG, 37.634, slot),
        // By default, the round trip makes that 224 ms, and 64 times that outlasts the outage.
        ("", LONG, 25.346, 2.0 * slot),
        // Only acknowledgements are blocked. Each of the eight timeouts begins one latency later.
        ("rto = '208ms'", "for = '15s'\ndirection = 'in'", 37.724, 3.0 * slot),
        // The heartbeat of 12 s waits for the lost one. Its acknowledgement causes the
        // retransmission.
        ("rto = '5s'", "for = '1s'", 12.02, no_slot),
        // Handshakes at 16, 17, 18, 19, 20, 21, 23 and 27 s. One needs two latencies.
        ("reconnect_after = '5s'", LONG, 27.03, slot),
        ("reconnect_after = '5s'\nreconnect_delay = ['500ms', '500ms']", LONG, 27.53, slot),
        ("reconnect_after = '5s'\nconnect_timeout = '8600ms'", LONG, 24.63, no_slot),
        ("connection = 'per-request'", LONG, 25.03, no_slot),
    ] {
        let topology = push_aligned();
        let detector = timeout_detector(1.5);
        let latency = Constant(LATENCY);
        let mut lines = runs(1, 0.0, 60.0) + "network.transport = 'tcp'\n";
        lines.extend(keys.lines().map(|key| format!("network.{key}\n")));
        lines += &format!("[[faults]]\nkind = 'partition'\nisolate = 'n0'\nat = '10.5s'\n{outage}");
        let run = Experiment { topology, detector, latency, ..Experiment::default() }
            .run(1, &lines)
            .remove(0);
        let ends: Vec<f64> =
            run.outcome.wrong_opinions.iter().map(|wrong| wrong.end.seconds()).collect();
        let is_in_time = |end: &f64| (arrival..=arrival + lateness).contains(end);
        assert!(ends.len() == 1 && is_in_time(&ends[0]), "{keys} {outage}: {ends:?}");
    }
}

/// Each host has its own phase in the timer wheel. So the retransmission that is due 53.248 s after
/// the first attempt is late by U(0, 0.256 s) from the shorter timeouts, and then waits for one of
/// eight slots of that length.
#[test]
fn long_retransmissions_are_late_by_a_random_time() {
    let topology = push_aligned();
    let detector = timeout_detector(1.5);
    let latency = Constant(LATENCY);
    let outage = "network.transport = 'tcp'\nnetwork.rto = '208ms'\n\
        faults = [{ kind = 'partition', isolate = 'm0', at = '10.5s', for = '40s' }]\n";
    let experiment = Experiment { topology, detector, latency, ..Experiment::default() };

    let records = experiment.run(100, &(runs(10, 0.0, 70.0) + outage));

    let opinions = records.iter().flat_map(|run| &run.outcome.wrong_opinions);
    let late = Vec::from_iter(opinions.map(|wrong| wrong.end.seconds() - 11.0 - 53.248 - LATENCY));
    let mut answers = AnswerTable::new("tcp-timer-wheel");
    answers.case("rto=0.208");
    answers.bounds("lateness (s)", (0.0, 2.048), &late);
    answers.mean("mean lateness (s)", 2.048 / 2.0, 2.048 / 12f64.sqrt(), &late);
    answers.close();
}

/// Only acknowledgements are lost. With rto = 0.3 s, a heartbeat is sent three times before the
/// next one is due. If no acknowledgement arrives, the next one waits. So P(a heartbeat in time is
/// followed by a late one) = p³.
#[test]
fn lost_acknowledgements_delay_later_heartbeats() {
    const LOSS: f64 = 0.2;
    let detector = timeout_detector(1.1);
    let latency = Constant(LATENCY);
    let links = format!("network.links = [{{ from = 'm0', to = 'all', loss = {LOSS} }}]\n");
    let experiment =
        Experiment { seed: 5951, interval: 1.0, detector, latency, ..Experiment::default() };
    let records = experiment.run(NODES, &(runs(20, 0.0, 1000.0) + &tcp(0.3) + &links));
    let late = records.iter().map(|run| run.outcome.wrong_opinions.len()).sum();
    let mut answers = AnswerTable::new("tcp-acknowledgements");
    answers.case(format!("loss={LOSS}"));
    answers.share(
        "wrong opinions per heartbeat",
        LOSS * LOSS * LOSS,
        late,
        20 * 1000 * NODES as usize,
    );
    answers.close();
}

/// rto, end of a partition that began at 10.5 s
const PARTITIONS: [(f64, f64); 4] = [(0.2, 15.0), (1.0, 20.0), (0.3, 13.7), (5.0, 40.2)];

/// Heartbeats are sent at whole seconds. With TCP, the first one that the partition blocks is sent
/// again at 11 s + 2ⁿ⁻¹ rto until it arrives, or later if timeouts are long. Later ones wait for it, and none is lost.
#[test]
fn messages_blocked_by_a_partition_arrive_in_order_after_it() {
    const TIMEOUT: f64 = 1.5;
    let nanos = |seconds: f64| (seconds * 1e9).round();
    let mut answers = AnswerTable::new("tcp-partition");
    for (rto, heals) in PARTITIONS {
        let mut attempts = (0..).map(|attempt| 11.0 + rto * libm::exp2(f64::from(attempt)));
        let resent =
            attempts.find(|attempt| *attempt >= heals - 1e-9).expect("retransmissions do not stop");
        let timeouts = (0..).map(|attempt: i32| rto * libm::exp2(f64::from((attempt - 1).max(0))));
        let lateness: f64 =
            timeouts.take_while(|timeout| *timeout < resent - 11.0).map(longest_lateness).sum();
        let next = heals.ceil();
        for (transport, keys, back, lateness, delivered) in [
            ("tcp", tcp(rto), resent, lateness, 120.0),
            ("udp", String::new(), next, 0.0, 120.0 - (next - 11.0)),
        ] {
            let topology = push_aligned();
            let detector = timeout_detector(TIMEOUT);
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
            let end = (back + LATENCY, back + lateness + LATENCY);
            answers.bounds("end of the wrong opinion (s)", end, &[wrong.end.seconds()]);
            answers.exact("messages delivered", delivered, run.traffic.delivered[0] as f64);
        }
    }
    answers.close();
}
