//! A large message has several packets, and UDP cannot carry every size.

use hbsim_base::config::Document;
use hbsim_base::statistics::special::clopper_pearson;
use hbsim_engine::control::RunControl;
use hbsim_engine::metrics::RunRecord;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_alone;
use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, hbsim_with_input};

/// 100,000 heartbeats. All arrive before the end.
const HEARTBEATS: &str = "duration = '1000.9s'\ncluster.nodes = 100\n\
    topology = { kind = 'centralized', phase = 'aligned' }\n\
    detector = { kind = 'timeout', timeout = '1h' }";

/// The tables of 70 nodes have 70 kB.
const GOSSIP: &str = "duration = '1m'\nreplications = 2\ncluster.nodes = 70\n\
    topology = { kind = 'gossip', entry_bytes = 1000 }\n\
    detector = { kind = 'timeout', timeout = '8s' }\n\
    faults = [{ kind = 'crash', nodes = 'n0', at = '20s' }]";

/// Reports only become too large when seven nodes are dead.
const HIERARCHY: &str = "duration = '1m'\ncluster.regions = { only = 10 }\n\
    topology = { kind = 'hierarchical', entry_bytes = 10000 }\n\
    detector = { kind = 'timeout', timeout = '3s' }\n\
    faults = [{ kind = 'crash', nodes = 'n0..n6', at = '20s' }]";

fn simulate(text: &str, changes: &[&str]) -> RunRecord {
    let mut document = Document::parse("sizes.toml", text).expect("it is TOML");
    changes.iter().for_each(|change| document.set(change).expect(change));
    let scenario = Scenario::read(&document).unwrap_or_else(|error| panic!("{error}"));
    run_alone(&scenario, 0, &RunControl::default()).expect("nothing stops it")
}

fn hbsim(text: &str, command: &str) -> ProgramOutput {
    hbsim_with_input(text, &Vec::from_iter(command.split(' ')))
}

/// The shares that are plausible if so many of all trials have occurred.
fn plausible_shares(count: f64, all: f64) -> std::ops::RangeInclusive<f64> {
    let shares = clopper_pearson(count, all, 0.0005);
    shares.low..=shares.high
}

#[test]
fn a_datagram_is_lost_if_any_of_its_packets_is() {
    // The link is bad for half of the messages, and then loses twice as many packets.
    let bursts = "network.bursts={mean_good='1ms',mean_bad='1ms',loss_bad=0.02}";
    for (network, bytes, share) in [
        ("network.loss=0.01", 1500, 0.01),
        ("network.loss=0.01", 1501, 0.0199),
        ("network.loss=0.01", 8064, 0.0585),
        ("network.loss=0.01", 65_535, 0.3638),
        ("network={loss=0.01,mtu=9001}", 8064, 0.01),
        ("network.links=[{from='all',to='m0',loss=0.01}]", 8064, 0.0585),
        ("faults=[{kind='degrade',nodes='m0',at='0s',loss=0.01}]", 8064, 0.0585),
        (bursts, 8064, 0.0571),
    ] {
        let run = simulate(HEARTBEATS, &[network, &format!("topology.heartbeat_bytes={bytes}")]);

        let lost = run.traffic.lost[0] as f64;
        let sent = run.sent() as f64;
        assert!(
            plausible_shares(lost, sent).contains(&share),
            "{network}, {bytes}: {lost} of {sent}"
        );
        assert_eq!(run.traffic.bytes, bytes * run.sent());
    }
}

#[test]
fn datagrams_are_lost_and_refused_as_between_real_hosts() {
    const HEADERS: f64 = 28.0;
    let real = CsvTable::read(&project().join("validation/real-servers"), "fragments.csv");
    assert!(real.rows().len() > 3);
    for row in real.rows() {
        let [bytes, loss, sent, received] =
            ["bytes", "loss", "sent", "received"].map(|name| row.number(name).expect("a number"));
        let size = format!("topology.heartbeat_bytes={}", bytes + HEADERS);

        let run = simulate(HEARTBEATS, &[&size, &format!("network.loss={loss}")]);

        assert_eq!(run.traffic.too_large.is_some(), sent == 0.0, "{bytes} bytes");
        let share = run.traffic.delivered[0] as f64 / run.sent() as f64;
        assert!(
            sent == 0.0 || plausible_shares(received, sent).contains(&share),
            "{bytes}: {share}"
        );
    }
}

/// A heartbeat that is a round trip late takes 30 ms, and one that needs a timer 218 ms or more. A
/// heartbeat is only too late if the one before it was on time.
#[test]
fn over_tcp_a_large_message_is_late_instead() {
    let network = "network={transport='tcp',latency='10ms',loss=0.001}";
    for (bytes, timeout, share) in [
        (64, "1010ms", 0.001),
        (80_064, "1010ms", 0.0535 * (1.0 - 0.0535)),
        (80_064, "1100ms", 0.001),
    ] {
        let size = format!("topology.heartbeat_bytes={bytes}");
        let run = simulate(HEARTBEATS, &[network, &size, &format!("detector.timeout={timeout}")]);

        let late = run.outcome.false_positives as f64;
        let sent = run.sent() as f64;
        assert!(plausible_shares(late, sent).contains(&share), "{bytes}, {timeout}: {late}");
        assert_eq!(run.traffic.lost[0], 0);
    }
}

#[test]
fn a_message_of_swim_has_as_many_updates_as_fit_into_its_packet() {
    // So many updates wait that nearly all messages are full.
    let text = "duration = '14s'\nwarmup = '13s'\ncluster.nodes = 200\n\
        topology = { kind = 'swim', push_pull_interval = '0s', retransmit_mult = 100 }\n\
        faults = [{ kind = 'crash', nodes = 'n0..n39', at = '1s' }]";
    for (packet, entry, updates) in [(200, 12, 11.0), (1400, 41, 32.0), (1400, 1000, 1.0)] {
        let sizes =
            [format!("topology.packet_bytes={packet}"), format!("topology.entry_bytes={entry}")];
        let run = simulate(text, &[&sizes[0], &sizes[1]]);

        let mean_bytes = run.traffic.bytes as f64 / run.sent() as f64;
        assert_eq!(((mean_bytes - 64.0) / f64::from(entry)).ceil(), updates, "{sizes:?}");
    }
}

#[test]
fn a_counter_that_grows_with_each_message_is_higher_after_a_restart() {
    let text = "duration = '3m'\ncluster.nodes = 20\ntopology.kind = 'gossip'\n\
        detector = { kind = 'timeout', timeout = '8s' }\n\
        faults = [{ kind = 'crash', nodes = 'n0..n4', at = '2m', for = '30s' }]";
    let [by_rounds, by_messages] = [false, true].map(|counts| {
        simulate(text, &[&format!("topology.counts_messages={counts}")])
            .outcome
            .false_downtime_nanos
    });
    assert!(by_messages <= by_rounds, "{by_messages:?} and {by_rounds:?}");
}

#[test]
fn the_answer_says_how_many_large_messages_are_lost() {
    for (options, expected) in [
        ("entry_bytes=100", Some("7.1 kB, in 5 packets")),
        ("entry_bytes=100 --set loss=0.01 --set transport=tcp", Some("7.1 kB, in 5 packets")),
        (
            "entry_bytes=100 --set loss=0.01",
            Some("7.1 kB, in 5 packets, so UDP loses 4.9 % of these messages on an ordinary link"),
        ),
        ("entry_bytes=8 --set loss=0.01", None),
    ] {
        for command in ["run", "check"] {
            let text = hbsim(GOSSIP, &format!("{command} - --set {options}")).stdout;

            let text = text.replace(&format!("\n{:18}", ""), " ");
            let size = text.lines().find_map(|line| line.strip_prefix("message size"));
            assert_eq!(size.map(str::trim), expected, "{text}");
        }
    }
}

#[test]
fn in_a_sweep_or_a_comparison_only_that_row_is_too_large() {
    let topologies = "compare - --nodes 20 --set topology=centralized --set entry_bytes=4000 \
        --topologies pull,gossip";
    // Only pauses, or the crashes of the search, make these reports too large.
    let pauses = "sweep - --set faults=[{kind='pause',nodes='each',mtbf='1m',for='10s'}] \
        --sweep heartbeat_bytes=64,60000";
    let reports = "compare - --nodes 10 --set topology=centralized --set heartbeat_bytes=65530 \
        --topologies hierarchical,pull";
    for (text, command, marks) in [
        (HIERARCHY, pauses, &[false, true][..]),
        (GOSSIP, reports, &[false, true, false]),
        (GOSSIP, "sweep - --sweep nodes=70,20", &[true, false]),
        (GOSSIP, "sweep - --sweep transport=tcp,udp", &[false, true]),
        (HIERARCHY, "sweep - --sweep entry_bytes=10000,8", &[true, false]),
        (GOSSIP, "compare - swim --replications 2", &[true, false]),
        // Gossip gets TCP here.
        (GOSSIP, topologies, &[false, false, false]),
    ] {
        let output = hbsim(text, &format!("{command} --format csv"));

        assert_eq!(output.code, Some(0), "{command}: {}", output.stderr);
        let table = CsvTable::parse(&output.stdout);
        assert_eq!(table.rows().len(), marks.len(), "{command}");
        for (row, is_too_large) in table.rows().zip(marks) {
            assert_eq!(row.text("finding") == "too large", *is_too_large, "{command}");
            assert_eq!(row.number("messages_per_s").is_none(), *is_too_large, "{command}");
        }
        let words =
            if marks.contains(&true) { ", UDP cannot carry" } else { "TCP carries the messages" };
        assert!(hbsim(text, command).stdout.contains(words), "{command}");
    }
}
