//! Sentences, grades and charts stay true where faults and settings combine in unusual ways.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use crate::helpers::program::{ProgramOutput, command, run, scratch};

const SCENARIO: &str = "duration = '2m'
replications = 10
cluster.nodes = 5
topology = { kind = 'centralized', interval = '1s' }
detector = { kind = 'timeout', timeout = '3s' }
";

fn folder_with_scenario(test: &str) -> PathBuf {
    let folder = scratch(&format!("true-statements/{test}"));
    fs::write(folder.join("b.toml"), SCENARIO).expect("it can be written");
    folder
}

fn hbsim_in(folder: &Path, line: &str) -> ProgramOutput {
    let output = run(command(&Vec::from_iter(line.split_whitespace())).current_dir(folder));
    assert_matches!(output.code, Some(0 | 1), "{line}: {}", output.stderr);
    output
}

/// Each row has a command, words that its chart or answer must have, and any that it must not have.
fn check(test: &str, rows: &[(&str, &str, &str)]) {
    for (line, right, wrong) in rows {
        let folder = folder_with_scenario(test);
        let answer = hbsim_in(&folder, line).stdout;
        let text = fs::read_to_string(folder.join("c.svg")).unwrap_or(answer);
        let words = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(words.contains(right), "{line}\n{text}");
        assert!(wrong.is_empty() || !words.contains(wrong), "{line}\n{text}");
    }
}

#[test]
fn goals_are_graded_by_what_they_ask() {
    let rows = [
        (
            "run b.toml --set=monitors=2 --set=quorum=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m1',at='1s'} \
             --set=expect=[{metric='detection_first_s_mean',below='5s'}]",
            "mean time until one observer knows below",
            "without being noticed",
        ),
        (
            "run b.toml --seed=3 \
             --set=faults=[{kind='crash',nodes='n1',at={between=['20s','30s']}}] \
             --set=faults.1={kind='crash',nodes='m0',at={between=['1s','62s']}} \
             --set=expect=[{metric='detection_s_p50',below='200s'}]",
            "? median detection time",
            "✗",
        ),
        (
            "run b.toml --set=expect=[{metric='query_accuracy',above=0.99999}]",
            "above 0.99999",
            "above 1",
        ),
        (
            "run b.toml --set=duration=30s --set=timeout=15s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='n2',at='5s',for='1s'} \
             --set=expect=[{metric='detection_s_mean',below='20s'}]",
            "longer duration",
            "each node was back",
        ),
        (
            "run b.toml --set=expect=[{metric='detection_s_mean',below='20s'}] \
             --set=faults=[{kind='partition',isolate='n1',at='10s',for='20s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='20s',for='10s'} \
             --set=faults.2={kind='crash',nodes='n2',at='119s'}",
            "longer duration",
            "was still trusted",
        ),
        (
            "run b.toml --set=monitors=2 --set=expect=[{metric='detection_all_s_mean',below='4s'}] \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='10s'}] \
             --set=faults.1={kind='crash',nodes='n2',at='60s',for='5.5s'} \
             --set=faults.2={kind='pause',nodes='m1',at='59s',for='10s',on_resume='messages'}",
            "✗ mean time until all observers know",
            "",
        ),
    ];
    check("goals", &rows);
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
fn a_comparison_gives_the_notes_on_the_conditions_of_each_scenario() {
    let folder = folder_with_scenario("notes");
    let conditions = "conditions = { name = 'office', notes = ['Measured on a holiday.'] }";
    fs::write(folder.join("office.toml"), format!("{SCENARIO}{conditions}"))
        .expect("it can be written");
    let answer = hbsim_in(&folder, "compare b.toml office.toml --replications=1").stdout;
    assert!(answer.contains("For office: Measured on a holiday."), "{answer}");
}

#[test]
fn each_form_of_an_answer_blames_the_store_of_a_lease() {
    let dead_store = "b.toml --set=topology=lease \
        --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]";
    for (command, options, words) in [
        ("run", "--all", "(an unavailable store or observer)"),
        ("run", "--format=csv", "an unavailable store"),
        ("sweep", "--sweep=timeout=3s,4s", "an unavailable store"),
        ("run", "--report=c.svg --set=poll_every=['1s','1s']", ">an unavailable store"),
    ] {
        check("store", &[(&format!("{command} {dead_store} {options}"), words, "")]);
    }
}

#[test]
fn answers_tell_the_leader_from_its_followers_and_its_store() {
    let rows = [
        (
            "run b.toml --set=topology=leader \
             --set=faults=[{kind='crash',nodes='leader',at='20s',for='10s'}]",
            "missing for 6.12 s per run; never two",
            "",
        ),
        (
            "run b.toml --set=topology=leader \
             --set=faults=[{kind='crash',nodes='leader',at='20s',for='10s'}] \
             --set=faults.1={kind='crash',nodes='n3',at='50s',for='20s'}",
            "s per run; never two",
            "",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='n3',at='20s'}]",
            "(0 of 10), because only a leader",
            "before the run ends",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='n3',at='20s',for='40s'}]",
            "(0 of 10), because only a leader",
            "is back before",
        ),
        (
            "why b.toml --set=topology=leader --set=evict_followers=false \
             --set=faults=[{kind='crash',nodes='n3',at='20s'}]",
            "n3 did not lead",
            "before the cluster noticed",
        ),
        (
            "why b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='leader',at='119s'}]",
            "before the cluster noticed",
            "did not lead",
        ),
        (
            "run b.toml --set=topology=lease \
             --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]",
            "because of an unavailable store",
            "late heartbeats",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=topology=lease --set=poll_every=['1s','1s'] \
             --set=faults=[{kind='crash',nodes='m0',at='20s',for='30s'}]",
            "The store was unavailable for 30 s",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=topology=lease --set=poll_every=['1s','1s'] \
             --set=faults=[{kind='pause',nodes='m0',at='20s',for='30s'}]",
            "The store was unavailable for 30 s",
            "",
        ),
    ];
    check("leaders", &rows);
}

#[test]
fn why_blames_what_has_delayed_or_prevented_a_detection() {
    let rows = [
        (
            "why b.toml --crash=1 --set=confirm_after=2s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='23.5s',for='30s'}",
            "30 s while m0 was paused",
            "shorter confirm_after",
        ),
        (
            "why b.toml --crash=1 --set=confirm_after=9s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}]",
            "shorter confirm_after",
            "",
        ),
        (
            "why b.toml --crash=1 \
             --set=faults=[{kind='hang',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='80s'}",
            "then 3 s until the timeout expired",
            "longest part was the timeout",
        ),
        (
            "why b.toml --crash=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='6s'}] \
             --set=faults.1={kind='crash',nodes='n1',at='28s'}",
            "received from n1 was 1 s",
            "",
        ),
        (
            "why b.toml --crash=1 --nodes=12 --set=topology=gossip --set=timeout=5s \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='10s'}]",
            "longest part was the timeout",
            "longest gap",
        ),
        (
            "why b.toml --crash=1 --set=timeout=30s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m0',at='5s',for='20s'} \
             --set=faults.2={kind='crash',nodes='m0',at='40s'}",
            "m0 crashed at 40.000 s",
            "",
        ),
        (
            "why b.toml --crash=1 --set=monitors=2 --set=quorum=2 \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='crash',nodes='m1',at='21s',for='4s'} \
             --set=faults.2={kind='crash',nodes='m0',at='24s'}",
            "m0 has been down since 24.000 s",
            "m1 has been down",
        ),
    ];
    check("why-crash", &rows);
}

#[test]
fn why_names_the_faults_and_the_observer_behind_a_wrong_opinion() {
    let rows = [
        (
            "why b.toml --wrong-opinion=1 --nodes=1 \
             --set=faults=[{kind='pause',nodes='n0',at='29s',for='0.01s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='31s',for='10s'}",
            "n0 worked normally",
            "",
        ),
        // Neither pause alone is long enough.
        (
            "why b.toml --wrong-opinion=1 --nodes=1 --set=timeout=4.5s \
             --set=faults=[{kind='pause',nodes='n0',at='29s',for='2.9s'}] \
             --set=faults.1={kind='pause',nodes='m0',at='31.8s',for='1.8s'}",
            "m0 itself was paused for 1.8 s",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --set=heartbeats_by=application \
             --set=faults=[{kind='pause',nodes='n1',at='20s',for='10s'}] \
             --set=faults.1={kind='pause',nodes='n1',at='22s',for='1s',scope='application'}",
            "it was paused for 10 s",
            "stalled",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='2s'}] \
             --set=faults.1={kind='partition',isolate='n1',at='22s',for='20s'}",
            "Several partitions blocked 3 heartbeats",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='20s'}] \
             --set=faults.1={kind='hang',nodes='n1',at='30s'}",
            "Then n1 began to hang",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 \
             --set=faults=[{kind='partition',isolate='n1',at='20s',for='20s'}] \
             --set=faults.1={kind='leave',nodes='n1',at='30s'}",
            "Then n1 left as planned",
            "",
        ),
        (
            "why b.toml --wrong-opinion=1 --nodes=16 --set=topology=swim \
             --set=faults=[{kind='pause',nodes='n1',at='20s',for='40s'}]",
            "first wrong opinion was that of n11",
            "",
        ),
        (
            "why etcd-raft --set=election-timeout=50000",
            "had not been heard since it came back",
            "only just",
        ),
    ];
    check("why-opinion", &rows);
}

#[test]
fn charts_say_what_they_draw() {
    let rows = [
        (
            "run b.toml --report=c.svg --chart=partition --set=transport=tcp --set=timeout=10s \
             --set=faults=[{kind='partition',isolate='n2',at='50s',for='8s'}]",
            "m0 declares n2 dead",
            "None of these",
        ),
        (
            "run b.toml --report=c.svg --chart=partition \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='partition',isolate='n2',at='50s',for='1s'}",
            "No further node",
            "declares n1",
        ),
        (
            "run b.toml --report=c.svg --chart=leaders --set=topology=leader \
             --set=faults=[{kind='clock',nodes='n1',at='5s',drift=1}] \
             --set=faults.1={kind='pause',nodes='leader',at='60s',for='20s'}",
            "after n1 is paused",
            "is degraded",
        ),
        (
            "run b.toml --report=c.svg --chart=leaders --set=topology=leader \
             --set=heartbeats_by=application \
             --set=faults=[{kind='hang',nodes='leader',at='60s'}]",
            "after n1 hangs",
            "leads for another",
        ),
        (
            "run b.toml --report=c.svg --chart=observers --set=topology=gossip --set=timeout=8s \
             --set=faults=[{kind='crash',nodes='n1',at='20s'}] \
             --set=faults.1={kind='hang',nodes='n2',at='50s'}",
            "time since the failure",
            "hang began",
        ),
        ("run paused-lease-holder --all --replications=1 --set=sweep={}", "P paused leader", ""),
        (
            "sweep b.toml --report=c.svg --chart=heat-map --sweep=duration=5m,10m \
             --sweep=timeout=2s,3s --set=loss=0.1",
            ">10m<",
            "1…",
        ),
        (
            "sweep paused-lease-holder --report=c.svg --replications=1 \
             --sweep=faults.0.for=20s,30s,40s --sweep=clients.fencing_tokens=true,false",
            "Conflicting writes per run",
            "",
        ),
        (
            "sweep paused-lease-holder --report=c.svg --replications=1 \
             --sweep=faults.0.for=20s,30s,40s --set=clients.fencing_tokens=false",
            "Time with two leaders",
            "",
        ),
        (
            "run b.toml --report=c.svg --chart=timeline --set=startup=10s \
             --set=heartbeats_by=application \
             --set=faults=[{kind='crash',nodes='n1',at='20s',for='0.1s'}]",
            "away or starting",
            "away as planned",
        ),
    ];
    check("charts", &rows);
}

#[test]
fn a_missed_goal_fails_a_run_of_several_scenarios_but_no_comparison() {
    let folder = folder_with_scenario("exit-code");
    for (verb, limit, code) in [("run", 1, 1), ("run", 100, 0), ("compare", 1, 0)] {
        let goal = format!("--set=expect=[{{metric='messages_per_s',below={limit}}}]");
        let line = format!("{verb} b.toml b.toml {goal}");
        assert_eq!(hbsim_in(&folder, &line).code, Some(code), "{line}");
    }
}

#[test]
fn a_built_in_scenario_wins_over_results_of_the_same_name() {
    let folder = folder_with_scenario("same-name");
    let answer = || hbsim_in(&folder, "run game b.toml --replications=1 --format=csv").stdout;
    let before = answer();
    hbsim_in(&folder, "run b.toml --out=game");
    assert_eq!(answer(), before);
}

#[test]
fn a_stored_sweep_keeps_its_name() {
    let folder = folder_with_scenario("stored-sweep");
    let sweep = format!("{SCENARIO}sweep.'detector.timeout' = ['2s', '3s']");
    fs::write(folder.join("s.toml"), sweep).expect("it can be written");
    let first = hbsim_in(&folder, "sweep s.toml --out=out --format=csv");
    assert_eq!(hbsim_in(&folder, "sweep out/scenario.toml --format=csv").stdout, first.stdout);
}

#[test]
fn a_comparison_does_not_count_the_crash_of_a_node_that_is_marked_down_as_missed() {
    let folder = folder_with_scenario("already-down");
    let with_probation = format!("{SCENARIO}verdict.probation = '30s'");
    fs::write(folder.join("p.toml"), with_probation).expect("it can be written");
    let crashes = "--set=faults=[{kind='crash',nodes='n1',at='1s',every='10s',for='6s'}]";
    let answer = hbsim_in(&folder, &format!("compare b.toml p.toml {crashes}")).stdout;
    // The only share of the crashes that the answer gives is that of its caveat.
    let (_, reason) = answer.split_once("% of the crashes").expect(&answer);
    assert!(reason.starts_with(", because\ntheir nodes are already marked down."), "{answer}");
    assert!(!reason.contains("% of the crashes"), "{answer}");
}

#[test]
fn a_single_incident_is_never_given_per_day() {
    let once = "run b.toml --set=faults=[{kind='partition',isolate='n0',at='1m',for='10s'}]";
    let rows = [
        (once, "false positives 1 in 120 s", "a day"),
        (&format!("{once} --set=topology=gossip"), "in 120 s, by single observers", "a day"),
        (&format!("{once} --set=timeout=20s"), "0 in 20 min, or fewer than 0.3 per run", "a day"),
        (&format!("{once} --show=false_positives_per_day"), "720", ""),
        (
            &format!("{once} --set=topology=gossip --set=also_show=['wrong_opinions_per_day']"),
            "wrong opinions per day",
            "",
        ),
        (&format!("{once} --set=faults.0.every=1m"), "in 120 s, or 720 a day", ""),
    ];
    check("single-incident", &rows);
}

#[test]
fn an_answer_names_what_lowers_its_counts() {
    let two_crash = "--set=faults=[{kind='crash',nodes='n0..n1',at='1m'}]";
    let sweep = "sweep b.toml --sweep=timeout=2s,3s";
    let rows = [
        ("run b.toml --set=warmup=30s", "10 runs of 120 s, including a warm-up of 30 s, with", ""),
        ("run b.toml", "10 runs of 120 s with", "warm-up"),
        (&format!("{sweep} --set=loss=0.2 {two_crash}"), "are not running for 20 % of the", ""),
        (
            &format!("compare b.toml --topologies=centralized,pull --set=loss=0.2 {two_crash}"),
            "are not running for 20 % of the",
            "",
        ),
        (&format!("{sweep} {two_crash}"), "0 means fewer than", "not running"),
        // In the second row, nodes are down for longer, but there is no false positive.
        (
            &format!(
                "sweep b.toml {two_crash} --set=faults.1={{kind='pause',nodes='n2',at='90s',for='9s'}} \
                 --sweep=faults.0.nodes=n0..n1,n0..n3"
            ),
            "In some runs, nodes are not running for 20 % of the",
            "up to",
        ),
        (
            &format!("{sweep} --set=loss=0.2 {two_crash} --set=faults.0.at=100s"),
            "packet loss",
            "not running",
        ),
    ];
    check("lower-counts", &rows);
}

#[test]
fn notes_state_their_facts_briefly() {
    let split = "--set=faults=[{kind='partition',groups=['n0..n2','n3..n4'],at='1m',for='20s'}]";
    let rare = ["{kind='pause',nodes='n0',mtbf='9d',for='9s'}"; 5].join(",");
    let rows = [
        (
            &format!("compare b.toml --topologies=centralized,gossip {split}")[..],
            "With centralized, the partition in faults.0 has the monitor on the side of",
            "--all says",
        ),
        (
            &format!("sweep b.toml --set=topology=gossip --sweep=timeout=8s,9s {split}"),
            "hbsim counts a majority among all other live nodes, even across a split",
            "",
        ),
        (
            &format!("sweep b.toml --set=topology=gossip --sweep=timeout=30s,40s {split}"),
            "A wrong opinion is",
            "across a split",
        ),
        (
            &format!("run b.toml --set=faults=[{rare}]"),
            "faults.2 and 2 other faults to",
            "faults.3 ",
        ),
        ("run measured-network --all --replications=1", "values = [177 values]", ""),
    ];
    check("notes", &rows);
}

#[test]
fn the_ends_of_an_interval_and_the_notes_of_a_long_table_are_complete() {
    let rows = [
        (
            "run b.toml --set=faults=[{kind='crash',nodes='n1',at='20s'}] --format=csv --all-columns",
            "detection_s_p99_low,detection_s_p99_high",
            "",
        ),
        // Every node is silent for 3 s at the start.
        (
            "sweep b.toml --set=latency=4s --set=duration=20s --replications=1 --sweep=seed=1..210",
            ". False positives before the first heartbeat",
            "In 200 settings",
        ),
        (
            "tune haproxy --nodes=2 --set=downinter=500ms",
            "downinter is not simulated",
            "Your settings are the defaults",
        ),
        ("tune mqtt --nodes=2 --set=detector.timeout=120s", "With your settings", "the defaults"),
    ];
    check("complete", &rows);
}

#[test]
fn the_limit_of_a_zero_allows_for_a_late_report_that_evicts_a_region() {
    let run = "run b.toml --nodes=100 --set=topology=hierarchical --set=groups=2 \
        --set=silent_region=dead --set=timeout=9s";
    let allowance = "a silent region can affect 50 nodes at once";
    let unbounded = "--set=latency={kind='log-normal',median='100ms',p99='600ms'}";
    let rows = [
        (&format!("{run} {unbounded}")[..], allowance, ""),
        (&format!("{run} --set=latency={{kind='uniform',min='1ms',max='2010ms'}}"), allowance, ""),
        (&format!("{run} {unbounded} --set=globals=2"), allowance, ""),
        (&format!("{run} --set=loss=0.001 --set=globals=2"), allowance, ""),
        (&format!("{run} --set=latency=100ms"), "No false positives", allowance),
        (&format!("{run} --set=latency=100ms --set=globals=2"), "No false positives", allowance),
    ];
    check("late-report", &rows);
}

#[test]
fn a_detector_that_never_suspects_gets_an_answer() {
    let crash = "--set=faults=[{kind='crash',nodes='n1',at='1m'}]";
    let line = format!("run b.toml {crash} --set=detector=phi --set=threshold=1e30");
    check("never-suspects", &[(&line, "The runs end before a crash can be detected.", "")]);
}

#[test]
fn an_upper_limit_of_one_fits_the_plural_that_follows() {
    let line = "sweep b.toml --sweep=timeout=3s,5s --replications=3 \
        --set=faults=[{kind='pause',nodes='n1',at='1m',for='3s'}]";
    check("limit-of-one", &[(line, "0 means fewer than 1.0 false positives in", "")]);
}

#[test]
fn a_long_list_is_shortened_for_people_but_not_in_the_csv() {
    let list_in = |unit: &str| {
        let values = Vec::from_iter((1..=100).map(|number| format!("'{number}{unit}'")));
        format!("[{}]", values.join(","))
    };
    let [slow, fast] = ["ms", "us"].map(list_in);
    let set = format!("--set=latency={{kind='empirical',values={fast}}}");
    let sweep = format!("sweep b.toml {set} --sweep=latency.values={slow}");
    let rows: [(&str, _, _); _] = [
        (&format!("run b.toml {set}"), "latency={kind='empirical',values=[100 values]}", "77us"),
        (&format!("run b.toml {set} --all"), "values = [100 values]", "77us"),
        (&format!("{sweep},{fast}"), "[100 values] #2", "77ms"),
        (&format!("{sweep},['1ms']"), "[100 values]", "#1"),
        (&format!("sweep b.toml {set} --sweep=latency.values=[{slow}]"), "[100 values].", "77ms"),
        (&format!("{sweep},{fast} --dry-run"), "[100 values]", "77ms"),
        (&format!("{sweep},{fast} --format=csv"), "77ms", "100 values"),
    ];
    check("long-list", &rows);

    // A warning and an error that name a cell.
    let folder = folder_with_scenario("long-list");
    for options in ["--sweep=timeout=500ms,5s --dry-run", "--sweep=loss=0,2"] {
        let line = format!("{sweep},{fast} {options}");
        let output = run(command(&Vec::from_iter(line.split(' '))).current_dir(&folder));
        assert!(output.stderr.contains("[100 values]"), "{options}: {}", output.stderr);
    }
}

#[test]
fn a_dropped_key_is_not_blamed_on_the_topology_if_the_detector_is_new_too() {
    let folder = folder_with_scenario("dropped-key");
    let warnings =
        hbsim_in(&folder, "check b.toml --set=topology=gossip --set=detector=phi").stderr;
    assert!(warnings.contains("for gossip with phi: dropped detector.timeout"), "{warnings}");
}
