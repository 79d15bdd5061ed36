//! Answers give the reasons that the runs have recorded, and claim no more than the runs show.

use hbsim_test_support::generated::{Generated, MANY, for_each_scenario};
use hbsim_test_support::slice::slice;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_with_input, scratch, utf8};
use crate::helpers::small_scenario::check;
use crate::helpers::standard_input::text;

const TEN_NODES: &str = "duration = '2m'\nreplications = 5\ncluster.nodes = 10
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '5s' }\n";

fn csv(scenario: &str, command: &str) -> CsvTable {
    let arguments = Vec::from_iter(command.split(' ').chain(["--format", "csv"]));
    CsvTable::parse(&hbsim_with_input(scenario, &arguments).stdout)
}

/// The words by which both `run` and `why` tell how a crash has ended.
fn words_for(outcome: &str) -> Option<&'static str> {
    match outcome {
        "unnoticed" => Some("back before the cluster notice"),
        "unobserved" => Some("because too few observers are active"),
        "pending" => Some("the run end"),
        _ => None,
    }
}

#[test]
fn a_crash_that_is_not_detected_has_the_reason_that_was_recorded() {
    struct Case {
        faults: &'static str,
        outcome: &'static str,
        finding: &'static str,
    }
    for Case { faults, outcome, finding } in [
        Case {
            faults: "{ kind = 'crash', nodes = 'n1', at = '60s', for = '1s' },
                { kind = 'crash', nodes = 'm0', at = '64s', for = '2s' }",
            outcome: "unnoticed",
            finding: "",
        },
        Case {
            faults: "{ kind = 'crash', nodes = 'n1', at = '60s', for = '20s' },
                { kind = 'crash', nodes = 'm0', at = '62s', for = '16s' }",
            outcome: "unobserved",
            finding: "unobserved",
        },
        Case {
            faults: "{ kind = 'hang', nodes = 'n1', at = '60s' },
                { kind = 'crash', nodes = 'm0', at = '64s', for = '2s' }",
            outcome: "pending",
            finding: "undetected",
        },
        // The monitor could not have seen this hang, so its death is not the reason.
        Case {
            faults: "{ kind = 'hang', nodes = 'n1', at = '60s' },
                { kind = 'crash', nodes = 'm0', at = '70s' }",
            outcome: "pending",
            finding: "undetected",
        },
    ] {
        let scenario = format!("{TEN_NODES}faults = [{faults}]");
        let table = csv(&scenario, "run - --all-columns");
        assert_eq!((table.first().text(outcome), table.first().text("finding")), ("5", finding));
        let mean = if finding.is_empty() { "" } else { "inf" };
        assert_eq!(table.first().text("detection_s_mean"), mean, "{outcome}");

        for command in ["run -", "why - --crash 1"] {
            let answer = text(&scenario, command).to_lowercase();
            for other in ["unnoticed", "unobserved", "pending"] {
                let words = words_for(other).expect("it has some");
                assert_eq!(answer.contains(words), other == outcome, "{command}: {answer}");
            }
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn run_and_why_give_the_same_reason_in_generated_scenarios() {
    let with_crashes = |seed| {
        let crashes = "faults = [{ kind = 'crash', nodes = 'everybody', mtbf = '2m', for = '4s' }]";
        Generated::anywhere(seed).changed(&[], crashes).expect("any node can crash")
    };
    let reasons = for_each_scenario(slice(100, MANY), with_crashes, |generated| {
        let scenario = generated.text();
        let folder = scratch(&format!("reasons-{}", generated.seed()));
        let answer = text(&scenario, &format!("run - --all-columns --out {}", utf8(&folder)));
        let undetected = CsvTable::read(&folder, "summary.csv").first().number("undetected");

        let crashes = CsvTable::read(&folder, "detections.csv");
        let mut explained = Vec::new();
        for (number, crash) in (1..).zip(crashes.rows()) {
            let Some(words) = words_for(crash.text("outcome")) else { continue };
            // `run` does not judge a crash that comes too close to the end.
            let is_judged = !crash.text("restart_s").is_empty()
                || undetected == Some(crashes.rows().count() as f64);
            if is_judged && !explained.contains(&words) {
                let explanation = text(&scenario, &format!("why - --crash {number}"));
                // This reason goes before the outcome.
                const IGNORED: &str = "only a leader is ever declared dead";
                let reason = if explanation.contains(IGNORED) { IGNORED } else { words };
                assert!(explanation.to_lowercase().contains(reason), "{explanation}");
                // `run` need not explain a crash that was too short for any detector.
                assert!(answer.contains(reason) || answer.contains(words), "{reason}: {answer}");
                explained.push(words);
            }
        }
        explained.len()
    });
    assert!(reasons.iter().sum::<usize>() > reasons.len() / 2);
}

#[test]
fn a_sweep_of_a_rolling_restart_shows_how_many_verdicts_each_timeout_causes() {
    let scenario = "duration = '4m'\nreplications = 3\ncluster.nodes = 100
        topology = { kind = 'centralized', interval = '5s' }
        detector = { kind = 'timeout', timeout = '15s' }
        faults = [{ kind = 'crash', nodes = 'all', at = '1m', stagger = '600ms', for = '20s' }]";
    let sweep = "sweep - --sweep timeout=15s,22s,25s,30s";

    let table = csv(scenario, &format!("{sweep} --all-columns"));
    assert_eq!(table.column("finding"), [""; 4]);
    let verdicts = Vec::from_iter(table.rows().filter_map(|row| row.number("verdicts_per_run")));
    assert_eq!((verdicts[0], verdicts[3]), (100.0, 0.0));
    assert!(verdicts.is_sorted_by(|more, fewer| more > fewer), "{verdicts:?}");

    let answer = text(scenario, &format!("{sweep} --set also_show=['verdicts_per_run']"));
    assert!(answer.contains("verdicts") && !answer.contains("undetected"), "{answer}");
    let unnoticed = "leaves out up to 100 % of the crashes, because the node is back before";
    assert!(answer.contains(unnoticed), "{answer}");
}

#[test]
fn a_goal_is_not_met_by_runs_that_happen_to_lack_a_long_pause_of_the_monitor() {
    let scenario = "seed = 3\nduration = '5m'\nreplications = 10\ncluster.nodes = 1000
        topology = { kind = 'centralized', interval = '5s' }
        detector = { kind = 'timeout', timeout = '12s' }
        expect = [{ metric = 'false_positives_per_run', below = 0.5 }]
        [[faults]]
        kind = 'pause'
        nodes = 'm0'
        mtbf = '1m'
        for = { kind = 'log-normal', median = '1s', p99 = '12s' }";
    /// The mean of 300 runs.
    const TRUTH: f64 = 86.0;

    let table = csv(scenario, "run -");
    assert_eq!(table.first().number("false_positives"), Some(0.0));
    assert!(table.first().number("false_positives_per_run_high") > Some(TRUTH));

    assert_eq!(hbsim_with_input(scenario, &["run", "-"]).code, Some(1));
    let answer = text(scenario, "run -");
    assert!(answer.contains("Not all goals are shown to be met."), "{answer}");
    assert!(answer.contains("the pause in faults.0 can affect 1000 nodes at once"), "{answer}");
}

#[test]
fn a_hierarchy_misses_the_same_crashes_as_a_monitor_if_its_global_monitor_is_dead() {
    let faults = "faults = [{ kind = 'crash', nodes = 'm0', at = '10s' },
        { kind = 'crash', nodes = 'each', mtbf = '10m' }]";
    let scenario = format!("{TEN_NODES}{faults}");

    let table = csv(&scenario, "sweep - --sweep topology=centralized,hierarchical,gossip");

    assert_eq!(table.column("finding"), ["unobserved", "unobserved", ""]);
    assert_eq!(table.column("note"), ["", "", "left out: crash of m0"]);
    assert_eq!(table.column("crashes"), [table.first().text("crashes"); 3]);
}

#[test]
fn a_sweep_says_what_a_long_probation_hides() {
    let faults = "faults = [{ kind = 'crash', nodes = 'each', mtbf = '30s', for = '10s' }]";
    let scenario = format!("{TEN_NODES}{faults}");
    let answer = text(&scenario, "sweep - --sweep probation=0s,5m");
    assert!(answer.contains("because their nodes are already marked down"), "{answer}");

    let table = csv(&scenario, "sweep - --sweep probation=0s,5m --all-columns");
    for column in ["already_dead", "false_downtime_s_per_run"] {
        let values = Vec::from_iter(table.rows().filter_map(|row| row.number(column)));
        assert!(values[1] > 10.0 * values[0], "{column}: {values:?}");
    }
}

#[test]
fn the_picture_of_a_sample_only_has_followed_nodes() {
    let scenario = "duration = '70s'\ncluster.nodes = 400
        topology = { kind = 'gossip', interval = '1s', follow = 'sample' }
        detector = { kind = 'timeout', timeout = '15s' }
        faults = [{ kind = 'partition', isolate = 'n0..n119', at = '20s', for = '40s' }]";
    let answer = text(scenario, "run - --all");

    // A node that is cut off is declared dead, but its lane only shows that if it is followed.
    let (_, chart) = answer.split_once("Examples from one partition").expect(&answer);
    let (chart, _) = chart.split_once("time since the fault").expect(&answer);
    let declared = chart.split(' ').filter(|word| word.contains('█')).count();
    let lanes = chart.split(' ').filter_map(|word| word.strip_prefix('n')?.parse::<u32>().ok());
    let cut_off = std::collections::BTreeSet::from_iter(lanes.filter(|node| *node < 120));
    assert!(declared > 0, "{answer}");
    assert_eq!(declared, cut_off.len(), "{answer}");
}

#[test]
fn sentences_agree_with_the_runs() {
    let rows = [
        ("compare b.toml --topologies=lease", "monitor store", "monitor none"),
        (
            "compare b.toml --topologies=centralized --set=topology=lease \
             --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]",
            "false positives",
            "None takes a live node for dead",
        ),
        // A missed crash is a mistake, too.
        (
            "compare b.toml --topologies=gossip --replications=2 --set=timeout=9s \
             --set=faults=[{kind='crash',nodes='m0',at='9s'},{kind='crash',nodes='n0',at='20s'}]",
            "None takes a live node for dead.",
            "None makes a mistake",
        ),
        (
            "compare b.toml --topologies=pull --set=warmup=1m \
             --set=faults=[{kind='crash',nodes='n0',at='10s',for='10s'}]",
            "A crash was added",
            "",
        ),
        (
            "compare b.toml kafka-consumer --all --replications=1",
            "For kafka-consumer: In the real system",
            "",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='leader',at='20s',for='10s'}] \
             --set=faults.1={kind='crash',nodes='m0',at='50s',for='50s'}",
            "missing for",
            "per crash",
        ),
        (
            "run b.toml --set=topology=hierarchical --set=globals=3 --set=quorum=2",
            "if 2 global monitors agree",
            "",
        ),
        ("run b.toml --replications=1 --set=loss=0.3", "14 in 120 s", "in every run"),
        ("help window", "default 1000 for kind bertier", "chen and bertier"),
        ("sweep b.toml --sweep=timeout=20s --dry-run", "1 cell in 1 group", "1 groups"),
        (
            "sweep b.toml --format=csv --nodes=4 --replications=1 --set=duration=20s \
             --set=topology=peers --set=observers=all --sweep=quorum=3,1 --sweep=seed=1..201 \
             --set=faults=[{kind='partition',isolate='n0..n1',at='5s',for='10s'}]",
            "split_brain_s_per_run",
            "",
        ),
        (
            "sweep b.toml --set=clients.rate=100000/s --set=loss=0.2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --sweep=timeout=2s,3s,4s --sweep=interval=500ms,1s",
            "packet loss 8.33 103,000",
            "",
        ),
        (
            "show b.toml --resolved \
             --set=sweep.cases.a={'cluster.nodes'=20,'cluster.regions'={a=1,b=3}}",
            "a = 5 b = 15",
            "",
        ),
        (
            "run 1-packet-loss --set=network.latency={kind='exponential',mean='5ms'}",
            "because network.latency must not change",
            "",
        ),
        ("tune b.toml --in=quiet --survive=partition=5s", "survives an outage of", ""),
        ("tune --help", "--chart", "--show"),
    ];
    check("sentences", &rows);
}

#[test]
fn a_detector_that_never_suspects_gets_an_answer() {
    let crash = "--set=faults=[{kind='crash',nodes='n1',at='1m'}]";
    let line = format!("run b.toml {crash} --set=detector=phi --set=threshold=1e30");
    check(
        "never-suspects",
        &[(&line, "No crash is detected before the node is back or the run ends.", "")],
    );
}
