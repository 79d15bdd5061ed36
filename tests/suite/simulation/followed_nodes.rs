//! Gossip that follows a sample of the nodes gives the results of the full simulation.

use std::fs;

use serde_json::Value;

use crate::helpers::program::{hbsim_ok, hbsim_with_input, json_of, scratch, utf8};

/// 20 crashes, pauses of which a few are longer than the timeout, and a partition.
const LARGE: &str = "benches/large.toml --set detector.timeout=10s";
const WITHOUT_PARTITION: &str = "--set faults.2.for=1ms";
const CASSANDRA_FAULTS: &str = "cassandra --set duration=10m --set faults=[\
    {kind='crash',nodes='random:20',at={between=['6m','8m']}},\
    {kind='pause',nodes='each',mtbf='10m',for={kind='log-normal',median='1s',p99='20s'}},\
    {kind='partition',isolate='random:10%',at='7m',for='30s'}]";

fn simulate(scenario: &str, follow: &str) -> Value {
    let command =
        format!("run {scenario} --replications 1 --set topology.follow={follow} --format json");
    let rows: Value =
        serde_json::from_str(&hbsim_ok(&command.split(' ').collect::<Vec<_>>()).stdout)
            .expect("JSON");
    rows[0].clone()
}

fn number(row: &Value, column: &str) -> f64 {
    row[column].as_f64().expect(column)
}

fn contains_false_positives(sampled: &Value, full: &Value) -> bool {
    let interval = number(sampled, "false_positives_low")..=number(sampled, "false_positives_high");
    interval.contains(&number(full, "false_positives"))
}

const DETECTION: [&str; 4] =
    ["detection_s_mean", "detection_s_p99", "detection_majority_s_mean", "detection_all_s_mean"];

#[test]
#[ignore = "long: run by .ci/all"]
fn detection_times_and_messages_are_exact_where_opinions_do_not_change_the_partners() {
    for change in [
        "topology.exchange=push",
        "topology.exchange=pull",
        "topology.exchange=digests",
        "detector={kind='phi'}",
    ] {
        let scenario = format!("{LARGE} --nodes 150 --set {change} --set faults.0.for=40s");
        let [sampled, full] = ["sample", "all"].map(|follow| simulate(&scenario, follow));
        for column in DETECTION.into_iter().chain(["crashes", "undetected"]) {
            assert_eq!(sampled[column], full[column], "{column} with {change}");
        }
        for (column, tolerance) in
            [("messages_per_s", 0.001), ("bytes_per_s", 0.02), ("wrong_opinions_per_run", 0.2)]
        {
            let ratio = number(&sampled, column) / number(&full, column);
            assert!((ratio - 1.0).abs() < tolerance, "{column} with {change}: {ratio}");
        }
        assert!(contains_false_positives(&sampled, &full), "{change}");
    }
}

mod exhaustive {
    use super::*;

    #[test]
    #[ignore = "very long: run by .ci/all --exhaustive"]
    fn with_500_nodes_nine_of_ten_intervals_contain_the_false_positives_of_the_full_simulation() {
        const SEEDS: u32 = 20;
        let scenarios = [
            (format!("{LARGE} {WITHOUT_PARTITION}"), 0.0),
            (LARGE.to_owned(), 0.0),
            (CASSANDRA_FAULTS.to_owned(), 0.02),
        ];
        for (scenario, tolerance) in scenarios {
            let both = |seed| {
                ["sample", "all"].map(|follow| {
                    simulate(&format!("{scenario} --nodes 500 --seed {seed}"), follow)
                })
            };
            let runs: Vec<[Value; 2]> = (1..=SEEDS).map(both).collect();
            let ratio = |column: &str| {
                let [sampled, full] = [0, 1]
                    .map(|kind| runs.iter().map(|run| number(&run[kind], column)).sum::<f64>());
                sampled / full
            };
            let contained = runs
                .iter()
                .filter(|[sampled, full]| contains_false_positives(sampled, full))
                .count();
            let ratios =
                (DETECTION.map(ratio), ["false_positives", "wrong_opinions_per_run"].map(ratio));
            let result =
                format!("{scenario}: {contained} of {SEEDS} contain it; ratios {ratios:.4?}");
            #[expect(
                clippy::print_stdout,
                reason = "the figures for docs/internals/performance.md"
            )]
            {
                println!("{result}");
            }
            assert!(ratios.0.iter().all(|ratio| (ratio - 1.0).abs() <= tolerance), "{result}");
            assert!(10 * contained as u32 >= 9 * SEEDS, "{result}");
        }
    }
}

/// A clock that drifts by almost nothing makes phi keep all intervals.
#[test]
fn phi_gives_the_same_results_if_it_keeps_only_sums() {
    for change in [
        "duration=96s",
        "duration=97s",
        "duration=99s",
        "topology.jitter=[0.3,0.5]",
        "topology.jitter=[-0.5,0.0]",
    ] {
        let [sums, all] = ["", ",{kind='clock',nodes='n0',at='0s',drift=0.000001}"].map(|drift| {
            let faults = format!("faults=[{{kind='crash',nodes='n1',at='60s'}}{drift}]");
            let phi = "--nodes 10 --set duration=2m --set detector={kind='phi',window=100}";
            simulate(&format!("benches/large.toml {phi} --set {faults} --set {change}"), "all")
        });
        for column in ["detection_s_mean", "wrong_opinions_per_run"] {
            assert!(
                (number(&sums, column) - number(&all, column)).abs() < 1e-6,
                "{column} with {change}"
            );
        }
    }
}

#[test]
fn a_followed_sample_contains_the_only_node_with_a_bad_link() {
    let scenario = "duration = '1m'\ncluster.nodes = 300\n\
        topology = { kind = 'gossip', verdict_by = 'first', follow = 'sample' }\n\
        detector = { kind = 'timeout', timeout = '20s' }\n\
        network.links = [{ from = 'n7', to = 'all', loss = 1.0 }]";
    assert_eq!(json_of(scenario, "run - --replications 3")[0]["false_positives"], 3);
}

const SPLIT: &str = "duration = '40s'\ncluster.nodes = 200
    topology.kind = 'gossip'
    detector = { kind = 'timeout', timeout = '10s' }
    faults = [{ kind = 'partition', isolate = 'n0..n79', at = '10s', for = '20s' }]";

/// What a command prints about [`SPLIT`], without its line breaks.
fn words_of(command: &str) -> String {
    let output = hbsim_with_input(SPLIT, &Vec::from_iter(command.split_whitespace()));
    Vec::from_iter([output.stdout, output.stderr].join(" ").split_whitespace()).join(" ")
}

#[test]
fn gossip_follows_a_sample_above_1000_nodes() {
    for (nodes, is_sample) in [(1000, false), (1001, true)] {
        let answer = words_of(&format!("sweep - --nodes {nodes} --sweep timeout=10s,12s"));
        assert_eq!(answer.contains("topology.follow=all"), is_sample, "{answer}");
    }
}

#[test]
fn an_answer_says_whether_it_rests_on_a_sample() {
    let goal = "run - --replications 3 --set expect=[{metric='split_brain_s_per_run',below='1m'}]";
    let no_majority = "run - --set faults=[] --set loss=0.1 --set timeout=4s";
    let no_opinions = "--set faults=[] --set timeout=30s";
    let sweep = "sweep - --sweep timeout=10s,12s";

    // Each row has a command, and words that it only prints with a sample, and only without one.
    for (command, of_sample, of_all) in [
        ("run -", "of 200 nodes: live nodes are declared", "Live nodes are declared"),
        ("run -", "dead: a split brain.", "per run: a split brain."),
        (no_majority, "of 200 nodes: no false positives", "No false positives"),
        (&format!("run - {no_opinions}"), "of 200 nodes: no false positives", "No false positives"),
        (goal, "this goal needs topology.follow=all", "All goals are met."),
        (
            "run - --set expect=[{metric='verdicts_per_run',below=1000}]",
            "this goal needs topology.follow=all",
            "All goals are met.",
        ),
        (
            &format!("{sweep} --format markdown"),
            "follow=all gives exact counts and the time of a split",
            "split brain per run",
        ),
        (&format!("{sweep} --format csv"), "followed_nodes", "split_brain_s_per_run"),
        (&format!("why - {no_opinions}"), "only knows the", "error: run 0 has no wrong opinions"),
        (
            &format!("why - {no_opinions} --first false-positive"),
            "the sample of run 0 has no false positives",
            "error: run 0 has no false positives",
        ),
        (
            &format!("why - {no_opinions} --wrong-opinion 1"),
            "only knows the",
            "error: run 0 has no wrong opinions",
        ),
    ] {
        for (follow, right, wrong) in [("sample", of_sample, of_all), ("all", of_all, of_sample)] {
            let answer = words_of(&format!("{command} --set follow={follow}"));
            assert!(answer.contains(right) && !answer.contains(wrong), "{command}: {answer}");
        }
    }
}

#[test]
fn a_figure_says_whether_its_counts_rest_on_a_sample() {
    let folder = scratch("figure-of-a-sample");
    let sweep = "sweep - --sweep timeout=10s,12s";
    let rows = [
        ("run - --set follow=sample", true),
        ("run - --set follow=all", false),
        (&format!("{sweep} --set follow=sample"), true),
        (&format!("{sweep} --set follow=sample --show bytes"), false),
        (&format!("{sweep} --set follow=all"), false),
    ];
    for (number, (command, is_estimated)) in rows.into_iter().enumerate() {
        let file = folder.join(format!("{number}.svg"));
        let mut arguments = Vec::from_iter(command.split(' '));
        arguments.extend(["--report", utf8(&file)]);
        hbsim_with_input(SPLIT, &arguments);

        let figure = fs::read_to_string(file).expect("a figure");
        assert_eq!(figure.contains("estimated"), is_estimated, "{command}");
    }
}

#[test]
fn a_time_between_wrong_opinions_that_was_not_seen_has_its_lower_limit() {
    let answer = words_of("run - --all --set follow=sample --set faults=[] --set timeout=30s");
    assert!(
        answer.contains("good_period_s_mean ∞ s (") && !answer.contains("undetected"),
        "{answer}"
    );
}

#[test]
fn the_time_between_wrong_opinions_is_as_uncertain_as_their_rate() {
    for changes in ["", "--set faults=[] --set timeout=30s"] {
        let row = &json_of(SPLIT, &format!("run - --set follow=sample {changes}"))[0];
        let shortest_s = number(row, "wrong_opinion_recurrence_s_mean_low");
        let most_per_day = number(row, "wrong_opinions_per_pair_day_high");
        assert!((shortest_s * most_per_day / 86_400.0 - 1.0).abs() < 1e-4, "{row}");
    }
}
