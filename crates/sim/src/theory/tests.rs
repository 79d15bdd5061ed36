//! Compares the formulas with values that were calculated by hand or published.

use hbsim_base::config::{Document, FileLoader};
use hbsim_engine::control::RunControl;

use super::*;
use crate::single_run::run_alone;

fn scenario(text: &str) -> Scenario {
    let document =
        Document::parse("theory.toml", &format!("cluster.nodes = 5\n{text}")).expect("it is TOML");
    Scenario::read(&document, FileLoader::default())
        .unwrap_or_else(|error| panic!("{text}\n{error}"))
}

/// A scenario with a constant latency.
fn text(topology: &str, detector: &str, latency: &str, more: &str) -> String {
    format!(
        "topology = {{ {topology} }}\ndetector = {{ {detector} }}\n\
         network.latency = {{ kind = 'constant', value = '{latency}' }}\n{more}"
    )
}

/// `known` has the earliest, the mean and the latest detection time in seconds.
#[track_caller]
fn assert_detection_times(text: &str, known: [f64; 3]) {
    let Prediction { earliest, mean, latest, .. } = Prediction::of(&scenario(text));
    for (found, known) in [&earliest, &mean, &latest].into_iter().zip(known) {
        let is_close = found.number().is_some_and(|found| (found - known).abs() < 1e-8);
        assert!(is_close, "{text}\n{known}: {earliest:?} {mean:?} {latest:?}");
    }
}

const PUSH: &str = "kind = 'centralized', interval = '10s'";
const PULL: &str = "kind = 'pull', interval = '10s', probe_timeout = '5s'";

#[test]
fn detection_times_with_heartbeats() {
    for (topology, detector, latency, known) in [
        ("interval = '1s'", "kind = 'timeout', timeout = '3s'", "100ms", [2.1, 2.6, 3.1]),
        ("interval = '5s'", "kind = 'misses'", "100ms", [10.1, 12.6, 15.1]),
        ("interval = '5s'", "kind = 'misses', count_by = 'ticks'", "100ms", [10.1, 15.1, 20.1]),
        (
            "interval = '1s'",
            "kind = 'timeout', timeout = '3s', timestamp = 'sent'",
            "1s",
            [2.0, 2.5, 3.0],
        ),
        (
            "interval = '10s'",
            "kind = 'timeout', timeout = '40s', check = { every = '5s' }",
            "10ms",
            [30.01, 37.51, 45.01],
        ),
        // Deadlines and checks coincide, so the next check is a whole period later.
        (
            "interval = '2s'",
            "kind = 'misses', count_by = 'ticks', check = { every = '2s', phase = 'aligned' }",
            "1ms",
            [4.001, 8.001, 10.001],
        ),
        (
            "interval = '2s'",
            "kind = 'misses', count_by = 'ticks', check = { bucket = '2s' }",
            "1ms",
            [4.001, 8.001, 10.001],
        ),
        // A timeout of exactly eight scans expires at the ninth.
        (
            "interval = '10s'",
            "kind = 'timeout', timeout = '40s', timestamp = 'noticed', check = { every = '5s' }",
            "0s",
            [35.0, 42.5, 50.0],
        ),
        // The next heartbeat follows after the acknowledgement.
        (
            "interval = '3500ms', acknowledge = true, schedule = 'fixed-delay'",
            "kind = 'timeout', timeout = '10s', check = { every = '500ms' }",
            "50ms",
            [6.45, 10.05 - 1.8 + 0.25, 10.55],
        ),
    ] {
        let topology = format!("kind = 'centralized', {topology}");
        assert_detection_times(&self::text(&topology, detector, latency, ""), known);
    }
}

/// The mean age of the last heartbeat is (gap² + variance of gaps) / (2 × gap).
#[test]
fn detection_times_with_jitter() {
    let timeout = "kind = 'timeout', timeout = '3s'";
    let push = |jitter: &str| format!("kind = 'centralized', interval = '1s', {jitter}");
    let age = (0.875 * 0.875 + 0.25 * 0.25 / 12.0) / 1.75;
    let shorter = push("jitter = [-0.25, 0], schedule = 'fixed-delay'");
    assert_detection_times(&text(&shorter, timeout, "0s", ""), [2.0, 3.0 - age, 3.0]);
    // With a fixed rate, jitter changes both ends of a gap.
    let age = (1.0 + 2.0 * 0.25 / 12.0) / 2.0;
    assert_detection_times(
        &text(&push("jitter = [-0.25, 0.25]"), timeout, "100ms", ""),
        [1.6, 3.1 - age, 3.1],
    );
    // One miss waits for the rest of a gap. With more, the last probe is on time on average, but
    // can be late.
    let pull = "kind = 'pull', interval = '1s', probe_timeout = '0.2s', jitter = [-0.25, 0.25]";
    for (misses, known) in [(1, [0.2, 0.2 + age, 1.7]), (3, [1.7, 2.7, 3.7])] {
        let detector = format!("kind = 'misses', misses = {misses}");
        assert_detection_times(&text(pull, &detector, "0s", ""), known);
    }
}

#[test]
fn detection_times_with_probes() {
    const REFUSED: &str = "faults = [{ kind = 'crash', nodes = 'n0', connections = 'refused', at = \
        { between = ['1m', '2m'] } }]";
    const FIXED_DELAY: &str =
        "kind = 'pull', interval = '2s', probe_timeout = '2s', schedule = 'fixed-delay'";
    for (topology, latency, more, known) in [
        (PULL, "10ms", "", [24.99, 29.99, 34.99]),
        (PULL, "10ms", REFUSED, [20.01, 25.01, 30.01]),
        (FIXED_DELAY, "0s", "", [10.0, 11.0, 12.0]),
        (FIXED_DELAY, "1ms", "", [9.999, 11.0, 12.001]),
        // The first refusal follows a delay and a round trip after the last reply, the two others
        // after as much again.
        (FIXED_DELAY, "10ms", REFUSED, [4.05, 5.06, 6.07]),
    ] {
        assert_detection_times(&text(topology, "kind = 'misses'", latency, more), known);
    }
}

#[test]
fn the_mean_can_be_a_limit() {
    let timeout = "kind = 'timeout', timeout = '30s'";
    for (topology, detector, more, value) in [
        (PUSH, timeout, "", PredictedValue::Exactly(25.0)),
        (PUSH, timeout, "network.loss = 0.2", PredictedValue::AtLeast(22.5)),
        ("kind = 'peers', interval = '10s'", timeout, "", PredictedValue::Exactly(25.0)),
        (
            "kind = 'peers', interval = '10s'",
            "kind = 'timeout', timeout = '30s', check = { every = '4s' }",
            "",
            PredictedValue::AtMost(27.0),
        ),
    ] {
        let text = text(topology, detector, "0s", more);
        assert_eq!(Prediction::of(&scenario(&text)).mean, value, "{text}");
    }
}

#[test]
fn unknown_detection_times_have_a_reason() {
    for (topology, detector, more, reason) in [
        ("kind = 'gossip'", "kind = 'timeout', timeout = '9s'", "", "the time that gossip needs"),
        (PUSH, "kind = 'phi'", "network.loss = 0.1", "learns its timeout"),
        (PUSH, "kind = 'misses'", "network.transport = 'tcp'\nnetwork.loss = 0.1", "sent again"),
        (
            PUSH,
            "kind = 'misses'",
            "faults = [{ kind = 'pause', nodes = 'n1', at = '1m' }]",
            "of kind pause",
        ),
        (
            PUSH,
            "kind = 'misses'",
            "faults = [{ kind = 'crash', nodes = 'm0', at = '1m' }]",
            "observers crash",
        ),
        (
            PUSH,
            "kind = 'misses'",
            "faults = [{ kind = 'crash', nodes = 'n1', at = '1m', for = '20s' }]",
            "may restart",
        ),
    ] {
        let text = text(topology, detector, "1ms", more);
        let mean = Prediction::of(&scenario(&text)).mean;
        assert!(
            matches!(&mean, PredictedValue::Unknown(why) if why.contains(reason)),
            "{text}\n{mean:?}"
        );
    }
}

#[test]
fn a_limit_matters_if_more_nodes_crash_than_can_be_declared_dead_at_once() {
    let each = "{ kind = 'crash', nodes = 'each', at = '1m' }";
    let one = "{ kind = 'crash', nodes = 'n1', at = { between = ['1m', '2m'] } }";
    for (limit, fault, is_known) in [
        ("rate = '6/m'", one, true),
        ("rate = '6/m'", each, false),
        ("rate = '6/m', burst = 4", each, false),
        ("rate = '6/m', burst = 5", each, true),
        ("alarm = 0.2, alarm_min = 1", one, false),
    ] {
        let more = format!("verdict.limit = {{ {limit} }}\nfaults = [{fault}]");
        let prediction = Prediction::of(&scenario(&text(PUSH, "kind = 'misses'", "1ms", &more)));
        assert_eq!(prediction.mean.number().is_some(), is_known, "{limit}, {fault}");
    }
}

/// The relative error of rates. Ranges of latencies and waits are represented by samples.
const SAMPLING_ERROR: f64 = 2e-3;

#[track_caller]
fn assert_rate(text: &str, per_second: f64) {
    let found = wrong_opinions_per_pair_day(&scenario(text)).expect(text) / 86_400.0;
    assert!((found / per_second - 1.0).abs() < SAMPLING_ERROR, "{text}\n{found}, not {per_second}");
}

/// Interval and timeout, loss, latency; wrong opinions per second. A node is suspected when its
/// silence is longer than the timeout, not when it is equal.
#[test]
fn rates_of_wrong_opinions_with_heartbeats() {
    for (interval, timeout, loss, latency, known) in [
        ("1s", "3s", 0.1, "kind = 'constant', value = '10ms'", 0.0009),
        ("1s", "2500ms", 0.1, "kind = 'constant', value = '7s'", 0.009),
        ("2s", "8s", 0.25, "kind = 'constant', value = '10ms'", 0.001464844),
        ("1s", "2s", 0.01, "kind = 'exponential', mean = '20ms'", 0.0049995),
        ("1s", "1050ms", 0.01, "kind = 'exponential', mean = '20ms'", 0.05012575),
        ("1s", "2030ms", 0.05, "kind = 'uniform', min = '0s', max = '100ms'", 0.01343063),
        (
            "2s",
            "10s",
            0.001,
            "kind = 'log-normal', mean = '50ms', deviation = '20ms'",
            5.005e-13 * 0.999 / 2.0,
        ),
    ] {
        assert_rate(
            &format!(
                "topology = {{ kind = 'centralized', interval = '{interval}' }}\n\
                 detector = {{ kind = 'timeout', timeout = '{timeout}' }}\n\
                 network = {{ latency = {{ {latency} }}, loss = {loss:?} }}"
            ),
            known,
        );
    }
}

#[test]
fn settings_that_delay_the_suspicion_make_wrong_opinions_rarer() {
    let push = "kind = 'centralized', interval = '1s'";
    for (detector, more, known) in [
        ("kind = 'timeout', timeout = '2s'", "verdict.confirm_after = '1s'", 0.9 * 0.001),
        ("kind = 'misses', misses = 2, margin = '500ms'", "", 0.9 * 0.01),
        // In half of the cases one more heartbeat must be lost.
        ("kind = 'timeout', timeout = '2500ms', check = { every = '1s' }", "", 0.9 * 0.0055),
        ("kind = 'timeout', timeout = '3s', at_deadline = 'late'", "", 0.9 * 0.01),
    ] {
        assert_rate(&text(push, detector, "10ms", &format!("network.loss = 0.1\n{more}")), known);
    }
}

/// `losses` heartbeats in a row must be lost for a suspicion.
#[test]
fn rates_of_wrong_opinions_with_bursts() {
    for (bursts, losses, known) in [
        (
            "mean_good = '83.54361s', mean_bad = '2.784787s', loss_good = 0.0, loss_bad = 1.0",
            3,
            0.004741935,
        ),
        (
            "mean_good = '83.54361s', mean_bad = '2.784787s', loss_good = 0.001, loss_bad = 0.5",
            3,
            0.001286491,
        ),
        (
            "mean_good = '13.77570s', mean_bad = '1.377570s', loss_good = 0.01, loss_bad = 0.8",
            2,
            0.01795318,
        ),
    ] {
        let detector = format!("kind = 'timeout', timeout = '{losses}500ms'");
        let bursts = format!("network.bursts = {{ {bursts} }}");
        assert_rate(
            &text("kind = 'centralized', interval = '1s'", &detector, "10ms", &bursts),
            known,
        );
    }
}

/// A probe fails with probability 0.1, so that 1110 probes are needed on average until three fail
/// in a row.
#[test]
fn rates_of_wrong_opinions_with_probes() {
    let loss = 1.0 - 0.9f64.sqrt();
    for (successes, until_alive) in [(1, 1.0 / 0.9), (2, (1.0 - 0.81) / (0.1 * 0.81))] {
        let more = format!("network.loss = {loss:?}\nverdict.successes = {successes}");
        assert_rate(&text(PULL, "kind = 'misses'", "1ms", &more), 0.1 / (1110.0 + until_alive));
    }
}

/// A heartbeat every second and a timeout of 3.5 s, with changes that are separated by spaces.
fn changed(changes: &str) -> Scenario {
    let text = "duration = '1m'\nreplications = 1\ncluster.nodes = 10
        topology = { kind = 'centralized', interval = '1s' }
        detector = { kind = 'timeout', timeout = '3.5s' }
        faults = [{ kind = 'crash', nodes = 'n1', at = { between = ['20s', '30s'] } }]";
    let mut document = Document::parse("theory.toml", text).expect("it is TOML");
    for change in changes.split_whitespace() {
        document.set(change).expect(change);
    }
    Scenario::read(&document, FileLoader::default())
        .unwrap_or_else(|error| panic!("{changes}\n{error}"))
}

/// The claim whose description has these words.
fn claim(scenario: &Scenario, runs: &[RunRecord], words: &str) -> TheoryClaim {
    let mut claims = theory_claims(scenario, runs).into_iter();
    claims.find(|claim| claim.description.contains(words)).expect(words)
}

/// A scenario in which a claim has a formula, the change that ends this, and the reason.
#[test]
fn a_formula_that_does_not_apply_gives_way_to_the_reason() {
    for (base, change, reason) in [
        ("network.loss=0.3 warmup=10s", "warmup=0s", "first timeout"),
        ("network.loss=0.3 duration=2m", "duration=40s", "first timeout"),
        ("network.latency=4s warmup=10s", "warmup=0s", "first heartbeat"),
        (
            "topology.acknowledge=true network.transport=tcp network.reconnect_on=late-reply \
             network.reconnect_after=500ms",
            "network.latency=300ms",
            "late reply",
        ),
        (
            "topology.acknowledge=true topology.schedule=fixed-delay topology.ack_timeout=500ms",
            "network.latency=800ms",
            "late reply",
        ),
        ("topology.kind=pull topology.schedule=fixed-delay", "network.latency=800ms", "late reply"),
        (
            "network.loss=0.3 warmup=10s topology.acknowledge=true detector.check.every=5s",
            "topology.expiry_is_final=true",
            "is refused",
        ),
        (
            "network.loss=0.3 warmup=10s topology.acknowledge=true verdict.confirm_after=2s",
            "topology.expiry_is_final=true",
            "is refused",
        ),
        (
            "topology.kind=hierarchical faults.0.for=4s",
            "topology.uplink={report='periodic',interval='5s'}",
            "may restart",
        ),
        (
            "topology.kind=swim topology.lifeguard=false faults.0.for=20s",
            "faults.0.for=5.2s",
            "may restart",
        ),
        (
            "topology.kind=leader topology.election_timeout=['3s','6s'] faults.0.nodes=leader",
            "faults.0.for=3.5s",
            "may restart",
        ),
        ("detector.check={every='10s',phase='aligned'}", "faults.0.at=20s", "between two checks"),
        (
            "detector.check={every='10s',phase='aligned'}",
            "faults.0.at.between=['20s','35s']",
            "between two checks",
        ),
        ("faults.0.at=20s", "faults.0.at=0s", "before its first heartbeat"),
    ] {
        let has_reason = |changes: &str| {
            theory_claims(&changed(changes), &[]).iter().any(|claim| match &claim.value {
                PredictedValue::Unknown(why) => why.contains(reason),
                _ => false,
            })
        };
        assert!(!has_reason(base), "{base}");
        assert!(has_reason(&format!("{base} {change}")), "{base} {change}");
    }
}

#[test]
fn wrong_opinions_may_be_fewer_by_those_of_the_first_timeout() {
    let total = |changes| claim(&changed(changes), &[], "in these runs");
    assert_eq!(total("network.loss=0.3 duration=2m warmup=10s").tolerance, 0.0);

    let TheoryClaim { value, tolerance, .. } = total("network.loss=0.3 duration=2m");
    let by_hand = 10.0 * ((120.0 - 3.501) * 0.7 * 0.027 + (0.027 + 0.0081) / 2.0);
    let error = value.number().expect("there is a formula") - by_hand;
    assert!(error < tolerance && tolerance < 2.0 * error, "{error}, {tolerance}");
}

#[test]
fn the_mean_is_not_compared_if_the_end_of_a_run_cuts_off_a_detection() {
    for (crash, is_compared) in [("faults.0.at=50s", true), ("faults.0.at=59s", false)] {
        let scenario = changed(crash);
        let run = run_alone(&scenario, 0, &RunControl::default()).expect("nothing stops it");
        let mean = claim(&scenario, &[run], "on average");
        assert_eq!(mean.not_comparable.is_none(), is_compared, "{crash}");
    }
}

#[test]
fn longer_gaps_and_packet_loss_lower_the_utilisation() {
    for (changes, utilisation) in [
        ("", PredictedValue::Exactly(1.25)),
        ("network.loss=0.3", PredictedValue::AtMost(1.25)),
        (
            "topology.schedule=fixed-delay topology.jitter=[0.25,0.75]",
            PredictedValue::Exactly(1.25 / 1.5),
        ),
    ] {
        let scenario = changed(&format!("cluster.capacity.per_message=125ms {changes}"));
        assert_eq!(claim(&scenario, &[], "utilisation").value, utilisation, "{changes}");
        assert_eq!(is_overloaded(&scenario), utilisation.number() > Some(1.0), "{changes}");
    }
}

#[test]
fn periodic_reports_have_jitter_too() {
    let topology = "kind = 'hierarchical', interval = '1s', jitter = [-0.25, 0.25], \
        uplink = { report = 'periodic', interval = '5s' }";
    let age = (1.0 + 2.0 * 0.25 / 12.0) / 2.0;
    assert_detection_times(
        &text(topology, "kind = 'timeout', timeout = '3s'", "0s", ""),
        [1.5, 3.0 - age + 5.0 * age, 3.0 + 5.0 * 1.5],
    );
}

#[test]
fn the_mean_is_a_lower_limit_if_earlier_leaders_may_still_be_down() {
    let leader = "topology={kind='leader'} faults.0.nodes=leader duration=5m";
    for (crashes, is_limit) in
        [("", false), ("faults.0.every=30s faults.0.for=10s", false), ("faults.0.every=30s", true)]
    {
        let mean = Prediction::of(&changed(&format!("{leader} {crashes}"))).mean;
        assert_eq!(matches!(mean, PredictedValue::AtLeast(_)), is_limit, "{crashes}: {mean:?}");
    }
}

#[test]
fn wrong_opinions_are_counted_for_the_pairs_that_exist() {
    let per_pair_s = 0.7 * 0.027;
    for (topology, pairs, pairs_per_node) in [
        ("{kind='centralized'}", 3.0, 1.0),
        ("{kind='centralized',watch_monitors=true}", 6.0, 2.0),
        ("{kind='peers',observers='all'}", 6.0, 2.0),
        ("{kind='pairs'}", 2.0, 1.0),
    ] {
        let scenario =
            changed(&format!("cluster.nodes=3 network.loss=0.3 warmup=10s topology={topology}"));
        for (words, pair_s) in
            [("in these runs", pairs * 50.0), ("per node", pairs_per_node * 86_400.0)]
        {
            let found = claim(&scenario, &[], words).value.number().expect(topology);
            assert!((found / pair_s - per_pair_s).abs() < 1e-9, "{topology}: {found} {words}");
        }
    }
}
