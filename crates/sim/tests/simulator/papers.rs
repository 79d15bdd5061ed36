//! Published experiments, repeated in hbsim. The scenarios in `tests/data/papers/` name their
//! sources and assumptions.
//!
//! Each test writes one table of the README there, and lists the rows that are known to disagree.

use std::collections::BTreeMap;
use std::fs;
use std::ops::RangeInclusive;

use hbsim_base::statistics::Bounds;
use hbsim_base::units::short_number;
use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_test_support::project;
use hbsim_test_support::runs::{all_runs, read_with};
use hbsim_test_support::snapshots::assert_stored;

/// Times and messages agree within this share, and counts of false positives within this factor.
const TOLERANCE: f64 = 0.15;
const FACTOR_FOR_COUNTS: f64 = 3.0;

fn simulate(paper: &str, changes: &[String]) -> Vec<RunRecord> {
    let text =
        fs::read_to_string(project().join(format!("tests/data/papers/{paper}.toml"))).expect(paper);
    let changes = Vec::from_iter(changes.iter().map(String::as_str));
    all_runs(&read_with(&text, &changes))
}

fn estimate(runs: &[RunRecord], metric: &str) -> f64 {
    Bounds::from(Estimates::of(runs).get(Metric::from_name(metric).expect(metric))).value
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn quantile(values: &[f64], share: f64) -> f64 {
    let position = ((share * values.len() as f64) as usize).min(values.len() - 1);
    *values.to_vec().select_nth_unstable_by(position, f64::total_cmp).1
}

#[derive(Default)]
struct Table {
    rows: String,
    disagreements: Vec<String>,
}

impl Table {
    fn within(&mut self, what: &str, published: &str, range: RangeInclusive<f64>, simulated: f64) {
        let agrees = if range.contains(&simulated) { "yes" } else { "**no**" };
        self.rows +=
            &format!("| {what} | {published} | {} | {agrees} |\n", short_number(simulated));
        self.disagreements.extend((!range.contains(&simulated)).then(|| what.to_owned()));
    }

    fn near(&mut self, what: &str, published: f64, simulated: f64) {
        let range = (1.0 - TOLERANCE) * published..=(1.0 + TOLERANCE) * published;
        self.within(what, &short_number(published), range, simulated);
    }

    fn count(&mut self, what: &str, published: f64, simulated: f64) {
        let range = published / FACTOR_FOR_COUNTS..=published * FACTOR_FOR_COUNTS;
        self.within(what, &short_number(published), range, simulated);
    }

    /// Compares the rows with the table of the document that has this first heading.
    fn check(self, heading: &str, known_disagreements: &[&str]) {
        // The tests share the document.
        static DOCUMENT: std::sync::Mutex<()> = std::sync::Mutex::new(());
        let _lock = DOCUMENT.lock();
        let path = project().join("tests/data/papers/README.md");
        let page = fs::read_to_string(&path).expect("the document");
        let head = format!("| {heading} | published | hbsim | agrees |\n|---|---:|---:|---|\n");
        let (before, rest) = page.split_once(&head).expect(heading);
        let after: String =
            rest.split_inclusive('\n').skip_while(|line| line.starts_with('|')).collect();
        assert_stored(&path, &format!("{before}{head}{}{after}", self.rows));
        assert_eq!(self.disagreements, known_disagreements);
    }
}

#[test]
fn the_experiments_of_the_swim_paper_and_the_bounds_of_van_renesse_are_reproduced() {
    let mut table = Table::default();
    let runs = simulate("swim-2002", &[]);
    let period = 2.0;
    let [first, majority] = ["detection_first_s_mean", "detection_majority_s_mean"]
        .map(|name| estimate(&runs, name) / period);
    table.near(
        "SWIM: messages per member and period",
        2.0,
        period * estimate(&runs, "messages_per_node_per_s"),
    );
    table.within("first detection, in periods", "1.1 to 3.3 (chart)", 1.1..=3.3, first);
    table.within(
        "until half of the members know, in periods",
        "1 to 3 (chart)",
        1.0..=3.0,
        majority - first,
    );
    for (timeout, bound) in [(26, 0.1), (30, 0.01)] {
        let runs = simulate(
            "van-renesse",
            &[format!("detector.timeout={timeout}s"), "replications=4".into()],
        );
        let rounds = runs.iter().map(|run| run.counted_s).sum::<f64>() / 1.6;
        let what = format!("van Renesse: false positives per round, timeout of {timeout} s");
        let per_round = estimate(&runs, "false_positives") / rounds;
        table.within(&what, &format!("at most {bound} (chart)"), 0.0..=bound, per_round);
    }
    table.check("SWIM and gossip", &[]);
}

/// The milliseconds without a leader after its crash, plus what the thesis measures beyond that.
fn election_times(paper: &str, changes: &[String], added: f64) -> Vec<f64> {
    let runs = simulate(paper, changes);
    let with_crash = runs.iter().filter(|run| run.outcome.crashes.len() == 1);
    with_crash
        .map(|run| 1000.0 * estimate(std::slice::from_ref(run), "leaderless_s_per_run") + added)
        .collect()
}

#[test]
fn the_elections_of_the_raft_thesis_are_reproduced_except_for_the_documented_ones() {
    let mut table = Table::default();
    // Its simulator starts with fresh timers, which is half a heartbeat interval later.
    let in_wan = |changes: &[String]| election_times("raft-wan", changes, 75.0);
    let one = in_wan(&[]);
    let two = in_wan(&["faults.1={kind='crash',nodes='n4',at='0s'}".into()]);
    table.near("its simulator of a WAN, one of five down: mean", 475.0, mean(&one));
    table.near("the same, p99.9", 1500.0, quantile(&one, 0.999));
    table.near("two of five down: mean", 650.0, mean(&two));
    table.near("two of five down: p99.9", 3000.0, quantile(&two, 0.999));
    // It measures until the followers get the first heartbeat, one latency after the election.
    let in_lan = |low: u32, high: u32, runs: u32| {
        let timeouts = format!("topology.election_timeout=['{low}ms','{high}ms']");
        let changes = [
            timeouts,
            format!("topology.interval={}us", 500 * low),
            format!("replications={runs}"),
        ];
        election_times("raft-lan", &changes, 7.5)
    };
    table.near(
        "real LAN, timeouts of 150 to 155 ms: median",
        287.0,
        quantile(&in_lan(150, 155, 200), 0.5),
    );
    table.near("150 to 200 ms: longest of 1000", 513.0, quantile(&in_lan(150, 200, 1000), 1.0));
    table.near("12 to 24 ms: mean", 35.0, mean(&in_lan(12, 24, 30)));
    table.check(
        "Raft: milliseconds until a new leader",
        &[
            "two of five down: p99.9",
            "real LAN, timeouts of 150 to 155 ms: median",
            "150 to 200 ms: longest of 1000",
            "12 to 24 ms: mean",
        ],
    );
}

/// When the anomalies of Lifeguard's experiments begin, in milliseconds.
const START: u32 = 15_000;

/// The first members are blocked for `length` milliseconds, once or with a gap between the
/// anomalies.
fn anomalies(members: u32, length: u32, gap: Option<u32>) -> String {
    let every = gap.map_or_default(|gap| format!(", every='{}ms'", length + gap));
    format!(
        "faults=[{{kind='pause', scope='io', nodes='n0..n{}', at='{START}ms', \
         for='{length}ms'{every}}}]",
        members - 1
    )
}

#[test]
fn lifeguard_detects_blocked_members_as_fast_as_in_its_table_5() {
    let mut table = Table::default();
    for (name, lifeguard, published) in
        [("SWIM", false, [12.44, 16.96, 12.90]), ("Lifeguard", true, [12.45, 17.90, 12.91])]
    {
        let mut first = Vec::new();
        let mut all = Vec::new();
        for (blocked, length) in
            [4, 16, 28].into_iter().flat_map(|blocked| [(blocked, 16_384), (blocked, 32_768)])
        {
            let size = ["duration=50s".into(), "replications=3".into()];
            let changes =
                [format!("topology.lifeguard={lifeguard}"), anomalies(blocked, length, None)];
            for run in simulate("lifeguard", &[size, changes].concat()) {
                for times in detections_by_healthy(&run, blocked) {
                    first.push(quantile(&times, 0.0));
                    all.extend(
                        (times.len() as f64 == run.nodes - f64::from(blocked))
                            .then(|| quantile(&times, 1.0)),
                    );
                }
            }
        }
        table.near(&format!("{name}: first detection, p50"), published[0], quantile(&first, 0.5));
        table.near(&format!("{name}: first detection, p99"), published[1], quantile(&first, 0.99));
        table.near(&format!("{name}: all members know, p50"), published[2], quantile(&all, 0.5));
    }
    table.check("Lifeguard, table V: seconds", &[]);
}

/// For each blocked member that was declared dead: after how many seconds each healthy one did
/// that.
fn detections_by_healthy(run: &RunRecord, blocked: u32) -> Vec<Vec<f64>> {
    let mut by_subject: BTreeMap<_, BTreeMap<_, f64>> = BTreeMap::new();
    for opinion in &run.outcome.wrong_opinions {
        let observer = opinion.pair.observer.0;
        let subject = opinion.pair.subject.0;
        if subject < blocked && observer >= blocked {
            let time = opinion.start.seconds() - f64::from(START) / 1000.0;
            by_subject.entry(subject).or_default().entry(observer).or_insert(time);
        }
    }
    by_subject.into_values().map(|times| times.into_values().collect()).collect()
}

/// The paper ran each of its 432 settings ten times. Here each runs once.
#[test]
#[ignore = "long: run by .ci/all"]
fn blocked_members_accuse_healthy_ones_as_often_as_in_table_4_of_lifeguard() {
    let mut table = Table::default();
    for (name, lifeguard, published) in
        [("SWIM", false, [339_002.0, 1326.0, 435.0]), ("Lifeguard", true, [5193.0, 25.0, 481.0])]
    {
        let mut totals = [0.0; 3];
        for blocked in [1, 4, 8, 12, 16, 20, 24, 28, 32] {
            for length in [128, 512, 2048, 8192, 16_384, 32_768] {
                for gap in [1, 4, 16, 64, 256, 1024, 4096, 16_384] {
                    let counts = interval_experiment(lifeguard, blocked, length, gap);
                    totals.iter_mut().zip(counts).for_each(|(total, count)| *total += 10.0 * count);
                }
            }
        }
        table.count(&format!("{name}: false positives"), published[0], totals[0]);
        table.count(&format!("{name}: those at healthy members"), published[1], totals[1]);
        table.near(&format!("{name}: million messages"), published[2], totals[2] / 1e6);
    }
    table.check("Lifeguard, tables IV and VI", &["SWIM: those at healthy members"]);
}

/// The wrong opinions about healthy members, those of them at healthy members, and the messages.
fn interval_experiment(lifeguard: bool, blocked: u32, length: u32, gap: u32) -> [f64; 3] {
    /// It goes on until this time has passed, and then to the end of the next anomaly.
    const AT_LEAST: u32 = 120_000;
    let end = START
        + (AT_LEAST - START - length).div_ceil(length + gap) * (length + gap)
        + length
        + gap.min(1000);
    let run = &simulate(
        "lifeguard",
        &[
            format!("topology.lifeguard={lifeguard}"),
            format!("duration={end}ms"),
            format!("seed={}", blocked * 100_000 + length + gap),
            "replications=1".to_owned(),
            anomalies(blocked, length, Some(gap)),
        ],
    )[0];
    let about_healthy =
        || run.outcome.wrong_opinions.iter().filter(|opinion| opinion.pair.subject.0 >= blocked);
    let at_healthy = about_healthy().filter(|opinion| opinion.pair.observer.0 >= blocked);
    [about_healthy().count() as f64, at_healthy.count() as f64, run.sent() as f64]
}
