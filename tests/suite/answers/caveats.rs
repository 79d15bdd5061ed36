//! All outputs tell the same caveats, and a figure can be understood without its table.

use std::assert_matches;
use std::fs;
use std::path::PathBuf;

use hbsim_test_support::built_in;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, command, run, scratch};
use crate::helpers::small_scenario::check;
use crate::helpers::standard_input::{MONITOR, text};

/// Without changes, it has no caveat.
const PLAIN: &str = "duration = '2m'
replications = 10
cluster.nodes = 10
topology = { kind = 'centralized', interval = '1s' }
detector = { kind = 'timeout', timeout = '3s' }
faults = [{ kind = 'crash', nodes = 'n9', at = '100s' }]
";

const PAUSE: &str = "--set faults.1={kind='pause',nodes='n0',at='30s',for='20s'}";
const EVEN_SPLIT: &str = "--set topology=gossip --set timeout=8s \
    --set faults.1={kind='partition',isolate='n0..n4',at='30s',for='20s'}";

/// A folder with [`PLAIN`] as `plain.toml`.
struct Folder(PathBuf);

impl Folder {
    fn new(test: &str) -> Folder {
        let path = scratch(&format!("caveats/{test}"));
        fs::write(path.join("plain.toml"), PLAIN).expect("it can be written");
        Folder(path)
    }

    /// What a command prints, without its line breaks.
    fn hbsim(&self, line: &str) -> ProgramOutput {
        let output = self.with_line_breaks(line);
        let stdout = in_one_line(&output.stdout);
        ProgramOutput { stdout, ..output }
    }

    fn with_line_breaks(&self, line: &str) -> ProgramOutput {
        let output = run(command(&Vec::from_iter(line.split_whitespace())).current_dir(&self.0));
        assert_matches!(output.code, Some(0 | 1), "{line}: {}", output.stderr);
        output
    }

    /// The visible text of the figure of a command.
    fn figure(&self, line: &str) -> String {
        self.hbsim(&format!("{line} --report figure.svg"));
        let svg = fs::read_to_string(self.0.join("figure.svg")).expect("it was written");
        let texts = svg.split("</text>").filter_map(|part| part.rsplit_once('>'));
        in_one_line(&Vec::from_iter(texts.map(|(_, text)| text)).join(" "))
    }

    fn csv_columns(&self, line: &str) -> Vec<String> {
        CsvTable::parse(&self.with_line_breaks(&format!("{line} --format csv")).stdout).columns
    }
}

fn in_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[derive(Default)]
struct Case {
    /// A scenario that has the caveat.
    scenario: String,
    words: &'static str,
    /// What `run` says instead, if its headline has words of its own.
    in_headline: Option<&'static str>,
    is_in_figure: bool,
}

/// One for each caveat, except the warning of a preset.
fn cases() -> Vec<Case> {
    let plain_with = |changes: &str| format!("plain.toml {changes}");
    let kafka = "kafka-consumer --nodes 4 --replications 10 --set clients.rate=10/s";
    vec![
        Case {
            scenario: kafka.to_owned(),
            words: "The recovery is not simulated in full: the group rebalances",
            ..Case::default()
        },
        Case {
            scenario: kafka.to_owned(),
            words: "It is unknown when requests succeed again",
            ..Case::default()
        },
        Case {
            scenario: plain_with("--set faults.1={kind='pause',nodes='n0',mtbf='1d',for='9s'}"),
            words: "The runs are too short for the pause in faults.1 to recur a few times; with \
                as many runs, that needs duration=8h.",
            ..Case::default()
        },
        Case {
            scenario: plain_with(
                "--set topology=gossip --nodes 100 --set timeout=9s --set follow=sample",
            ),
            words: "False positives and wrong opinions are estimated from a sample of the nodes.",
            is_in_figure: true,
            ..Case::default()
        },
        Case {
            scenario: plain_with(EVEN_SPLIT),
            words: "So if the cluster splits evenly, each half can declare the other dead.",
            ..Case::default()
        },
        Case {
            scenario: plain_with(&format!("{PAUSE} --show false_positives_per_day")),
            words: "The numbers per day repeat a fault that only happens once.",
            is_in_figure: true,
            ..Case::default()
        },
        Case {
            scenario: plain_with("--set faults.1={kind='crash',nodes='n0..n2',at='9s',for='1s'}"),
            words: "The detection time leaves out 75 % of the crashes, because the node is back",
            in_headline: Some("In 30 of 40 crashes, the node is back before the cluster notices"),
            is_in_figure: true,
        },
        Case {
            scenario: plain_with(&format!(
                "{PAUSE} --set faults.2={{kind='crash',nodes='n0',at='40s'}}"
            )),
            words: "The detection time leaves out 50 % of the crashes, because their nodes are \
                already marked down.",
            in_headline: Some("leaves out 10 of 20 crashes, because the node is already marked"),
            ..Case::default()
        },
        Case {
            scenario: plain_with("--set latency=4s"),
            words: "False positives before the first heartbeat of a node are left out.",
            in_headline: Some("That leaves out the start of a run, when the cluster marks 10 live"),
            ..Case::default()
        },
        Case {
            scenario: plain_with(&format!(
                "{PAUSE} --set faults.0.nodes=n6..n9 --set faults.0.at=1m"
            )),
            words: "Nodes are not running for 20 % of the time, so a full cluster can have a",
            ..Case::default()
        },
        Case {
            scenario: plain_with(
                "--nodes 100 --set faults.1={kind='partition',isolate='all',mtbf='2h',for='6s'}",
            ),
            words: "The upper limit of false positives is high, because the partition in faults.1 \
                can affect 100 nodes at once.",
            ..Case::default()
        },
        Case {
            scenario: plain_with("--replications 9"),
            words: "Use --replications 10 or more for reliable confidence intervals.",
            ..Case::default()
        },
    ]
}

#[test]
fn each_caveat_reaches_run_a_sweep_their_figures_and_the_readers_of_csv() {
    let folder = Folder::new("each");
    for Case { scenario, words, in_headline, is_in_figure } in cases() {
        let run = format!("run {scenario}");
        let sweep = format!("sweep {scenario} --sweep seed=1,2");

        let answer = folder.hbsim(&run).stdout;
        assert_eq!(answer.matches(in_headline.unwrap_or(words)).count(), 1, "{run}: {answer}");
        assert_eq!(answer.contains(words), in_headline.is_none(), "{run}: {answer}");
        let answer = folder.hbsim(&sweep).stdout;
        assert_eq!(answer.matches(words).count(), 1, "{sweep}: {answer}");

        for line in [run, sweep] {
            let figure = folder.figure(&line);
            assert_eq!(figure.contains(words), is_in_figure, "{line}: {figure}");

            let stderr = folder.hbsim(&format!("{line} --format csv")).stderr;
            let is_warning = |text: &str| text.starts_with("warning: ") && text.contains(words);
            assert!(stderr.lines().any(is_warning), "{line}: {stderr}");
        }
    }
}

#[test]
fn a_plain_scenario_has_no_caveat() {
    let folder = Folder::new("plain");
    for line in ["run plain.toml", "sweep plain.toml --sweep seed=1,2"] {
        let answer = folder.hbsim(&format!("{line} --all")).stdout;
        assert!(cases().iter().all(|case| !answer.contains(case.words)), "{line}: {answer}");
        assert_eq!(folder.hbsim(&format!("{line} --format csv")).stderr, "", "{line}");
    }
}

#[test]
fn a_sweep_repeats_the_warning_of_a_preset_that_run_prints_first() {
    let folder = Folder::new("preset");
    let preset = "kubernetes-liveness --nodes 4";
    let warning = "one slow reply is enough to restart the container";

    let output = folder.hbsim(&format!("run {preset} --set failureThreshold=1"));
    assert!(output.stderr.contains(warning) && !output.stdout.contains(warning));

    let sweep = format!("sweep {preset} --sweep failureThreshold=1,3");
    let sentence = format!("With failureThreshold 1, the preset warns: {warning}.");
    assert!(folder.hbsim(&sweep).stdout.contains(&sentence));
    assert!(folder.hbsim(&format!("{sweep} --format csv")).stderr.contains(&sentence));
    assert!(!folder.figure(&sweep).contains(warning));
}

#[test]
fn a_table_names_the_rows_that_have_a_caveat_and_gives_the_worst_number() {
    let folder = Folder::new("rows");
    let short = "--set faults.1={kind='crash',nodes='n0..n2',at='9s',for='5s'}";
    let longer = "--set faults.2={kind='crash',nodes='n3',at='9s',for='9s'}";
    for (options, sentence) in [
        (
            format!("{short} --sweep timeout=3s,8s,15s"),
            "With timeout 8s and 15s, the detection time leaves out 75 % of the crashes",
        ),
        (
            format!("{short} {longer} --sweep timeout=3s,8s,15s"),
            "With timeout 8s and 15s, the detection time leaves out up to 80 % of the crashes",
        ),
        (format!("{EVEN_SPLIT} --sweep faults.1.for=1s,20s"), ". Where a majority decides"),
    ] {
        let answer = folder.hbsim(&format!("sweep plain.toml {options}")).stdout;
        assert!(answer.contains(sentence), "{options}: {answer}");
    }
}

#[test]
fn the_name_of_a_setting_that_is_not_simulated_keeps_its_letters_in_a_table() {
    let folder = Folder::new("names");
    let haproxy = built_in::find("haproxy").expect("a preset").text;
    for name in ["DownInterval", "überwachung"] {
        let with_setting = format!("'{name}' = 1\n{}", haproxy.replace("downinter", name));
        fs::write(folder.0.join("own.toml"), with_setting).expect("it can be written");

        let answer = folder.hbsim("compare plain.toml own.toml --nodes 10").stdout;
        assert!(answer.contains(&format!("With haproxy, {name} is not simulated")), "{answer}");
    }
}

#[test]
fn a_caveat_follows_the_metrics_that_are_shown() {
    let folder = Folder::new("shown");
    let sweep = "sweep plain.toml --set topology=gossip --nodes 100 --set follow=sample \
        --sweep timeout=9s,12s";
    let sample = "estimated from a sample";
    for (metric, is_estimated) in [
        ("detection", false),
        ("bytes", false),
        ("wrong_opinions", true),
        ("false_downtime", true),
        ("query_accuracy", true),
        ("good_period", true),
    ] {
        let line = format!("{sweep} --show {metric}");
        assert_eq!(folder.hbsim(&line).stdout.contains(sample), is_estimated, "{metric}");
        assert_eq!(folder.figure(&line).contains(sample), is_estimated, "{metric}");

        // These two also have the false positives.
        assert!(folder.hbsim(&format!("{line} --all")).stdout.contains(sample), "{metric}");
        assert!(folder.hbsim(&format!("{line} --format csv")).stderr.contains(sample), "{metric}");
    }
}

#[test]
fn numbers_per_day_only_repeat_a_fault_that_has_a_part_in_them() {
    let folder = Folder::new("repeated");
    let outvoted = "--set monitors=3 --set quorum=2 \
        --set faults.1={kind='partition',isolate='m0',at='30s',for='20s'}";
    let rolling = "--set faults.1.nodes=n0..n3 --set faults.1.stagger=20s";
    for (changes, is_repeated) in [
        (format!("{PAUSE} --show false_positives_per_day"), true),
        (format!("{outvoted} --show wrong_opinions_per_day"), true),
        // Only its first node is paused in the warm-up.
        (format!("{PAUSE} --show false_positives_per_day --set warmup=1m {rolling}"), true),
        (format!("{PAUSE} --show false_positives_per_day --set timeout=30s"), false),
        (format!("{PAUSE} --show false_positives_per_day --set warmup=1m --set loss=0.3"), false),
    ] {
        let answer = folder.hbsim(&format!("run plain.toml {changes}")).stdout;
        assert_eq!(answer.contains("repeat a fault"), is_repeated, "{changes}: {answer}");
    }
}

#[test]
fn a_single_fault_that_is_over_in_the_warm_up_causes_a_warning() {
    let folder = Folder::new("warm-up");
    for (fault, is_hidden) in [
        ("kind='pause',nodes='n3',at='30s',for='20s'", true),
        ("kind='partition',isolate='n3',at={between=['9s','30s']},for='29s'", true),
        ("kind='crash',nodes='n3',at='30s',for='20s'", true),
        (
            "kind='slow',nodes='m0',added_delay='1s',at='9s',for={kind='exponential',mean='1s'}",
            true,
        ),
        ("kind='hang',nodes='n3',at='30s',for='20s'", true),
        // The warm-up hides these in most runs, or at some of their nodes.
        ("kind='pause',nodes='n3',at={between=['0s','1m']},for='20s'", true),
        ("kind='pause',nodes='n3',at='30s',for={kind='exponential',mean='20s'}", true),
        ("kind='pause',nodes='n0..n3',at='30s',stagger='20s',for='20s'", true),
        // Its false positive lasts into the measured time, and so is counted.
        ("kind='pause',nodes='n3',at='50s',for='20s'", false),
        ("kind='pause',nodes='n3',at='60s',for='20s'", false),
        ("kind='pause',nodes='n3',at={between=['30s','90s']},for='20s'", false),
        ("kind='pause',nodes='n3',at='30s',every='40s',for='20s'", false),
        // These are meant to hold for the whole run.
        ("kind='degrade',nodes='n3',at='0s',loss=0.1", false),
        ("kind='crash',nodes='n3',at='0s'", false),
    ] {
        let scenario = format!("plain.toml --set warmup=1m --set faults.1={{{fault}}}");
        for line in [format!("run {scenario}"), format!("sweep {scenario} --sweep seed=1,2")] {
            let stderr = folder.hbsim(&line).stderr;
            let warnings =
                stderr.matches("in faults.1 can happen during the warm-up of 1m").count();
            assert_eq!(warnings, usize::from(is_hidden), "{line}: {stderr}");
        }
    }
}

#[test]
fn no_built_in_scenario_has_a_fault_in_its_warm_up() {
    let folder = Folder::new("built-in");
    let has_warning = |scenario: &str| {
        folder.hbsim(&format!("sweep {scenario} --dry-run")).stderr.contains("during the warm-up")
    };
    assert!(has_warning(&format!("plain.toml --set warmup=1m {PAUSE}")));
    for path in [built_in::scenarios(), built_in::sweeps()].concat() {
        assert!(!has_warning(built_in::short_name(&path)), "{path}");
    }
}

#[test]
fn with_a_single_incident_the_csv_only_has_the_columns_per_day_on_request() {
    let folder = Folder::new("per-day");
    let goal = "--set expect=[{metric='false_positives_per_day',below=9}]";
    let all_three = ["", "_low", "_high"].map(|end| format!("false_positives_per_day{end}"));
    for (options, has_them) in [
        (String::new(), true),
        (format!("{PAUSE} --set faults.1.every=40s"), true),
        (PAUSE.to_owned(), false),
        (EVEN_SPLIT.to_owned(), false),
        // A member that fails for good is no incident, but a restart or a failed observer is one.
        ("--set faults.0.kind=hang".to_owned(), true),
        ("--set faults.0={kind='crash',nodes='all',at='9s',stagger='8s',for='2s'}".into(), false),
        ("--set faults.0.nodes=m0".to_owned(), false),
        (format!("{PAUSE} --show false_positives"), false),
        (format!("{PAUSE} --show false_positives_per_day"), true),
        (format!("{PAUSE} {goal}"), true),
        (format!("{PAUSE} {goal} --show bytes"), true),
        (format!("{PAUSE} --all-columns"), true),
    ] {
        for command in [
            "run plain.toml",
            "sweep plain.toml --sweep seed=1,2",
            "compare plain.toml plain.toml",
            "compare plain.toml --topologies pull",
        ] {
            let line = format!("{command} {options}");
            let mut per_day = folder.csv_columns(&line);
            per_day.retain(|column| column.contains("_day"));
            if has_them {
                assert!(per_day.starts_with(&all_three), "{line}: {per_day:?}");
            } else {
                assert!(per_day.is_empty(), "{line}: {per_day:?}");
            }
        }
    }
    let json = folder.hbsim(&format!("run plain.toml {PAUSE} --format json")).stdout;
    assert!(json.contains("\"false_positives_per_day\": 720,"), "{json}");
}

#[test]
fn the_csv_has_the_unnoticed_crashes_if_they_are_many() {
    let folder = Folder::new("unnoticed");
    let short_crash = "--nodes 20 --set faults.1={kind='crash',nodes='n0',at='9s',for='1s'}";
    for (for_good, are_many) in [("n19", true), ("n10..n19", false)] {
        let line = format!(
            "sweep plain.toml --sweep seed=1,2 {short_crash} --set faults.0.nodes={for_good}"
        );
        assert_eq!(folder.csv_columns(&line).contains(&"unnoticed".to_owned()), are_many, "{line}");
    }
}

#[test]
fn the_subtitle_names_the_settings_that_are_fixed_and_the_intervals_that_are_drawn() {
    let folder = Folder::new("subtitle");
    let both = "the interval 1 s and the timeout 3 s.";
    let elections = "--set topology=leader --set election_timeout=['4s','8s'] \
        --set evict_followers=true";
    for (line, subtitle) in [
        ("run plain.toml".to_owned(), format!("loss. The topology is centralized, {both}")),
        ("sweep plain.toml --sweep nodes=10,20".to_owned(), format!("{both} Bands show 95 %")),
        (
            "compare plain.toml --topologies pull".to_owned(),
            "loss. The interval is 1 s and the timeout 3 s. Lines show 95 %".into(),
        ),
        ("sweep plain.toml --sweep timeout=3s,5s".to_owned(), "the interval 1 s. Bands".into()),
        (
            "sweep plain.toml --sweep interval=1s,2s".to_owned(),
            "centralized and the timeout 3 s.".into(),
        ),
        (
            "sweep plain.toml --sweep interval=1s,2s --sweep timeout=3s,5s".to_owned(),
            "packet loss. The topology is centralized. Bands show".into(),
        ),
        (
            "sweep plain.toml --set topology=gossip --set detector=phi --sweep nodes=10,20".into(),
            "The topology is gossip, the detector phi and the interval 1 s. Bands".into(),
        ),
        (
            format!("sweep plain.toml {elections} --sweep detector.timeout=3s,5s"),
            "The topology is leader and the interval 1 s. Bands".into(),
        ),
        (
            "sweep plain.toml --sweep nodes=10,20 --replications 1".to_owned(),
            format!("{both} A single run gives no confidence intervals"),
        ),
        (
            "sweep plain.toml --sweep nodes=10,20 --show detection_s_p99".to_owned(),
            "Bands show 95 % confidence intervals, except those without an upper limit.".into(),
        ),
    ] {
        let figure = folder.figure(&line);
        assert!(figure.contains(&subtitle), "{line}: {figure}");
    }
}

#[test]
fn an_empty_trade_off_is_a_sentence() {
    let folder = Folder::new("trade-off");
    let sentence = "No setting has both a detection time and false positives.";
    for (changes, is_empty) in
        [("", true), ("--set loss=0.3 --set faults=[]", true), ("--set loss=0.3", false)]
    {
        let line = format!("sweep plain.toml --sweep timeout=3s,5s --chart trade-off {changes}");
        assert_eq!(folder.figure(&line).contains(sentence), is_empty, "{line}");
    }
}

#[test]
fn a_comparison_of_topologies_only_suggests_a_trade_off_that_has_curves() {
    let folder = Folder::new("suggestion");
    for (changes, has_curves) in [
        ("--set loss=0.3", true),
        ("--set loss=0", false),
        ("--set timeout=100s --set faults.1={kind='pause',nodes='n0',at='5s',for='110s'}", false),
    ] {
        let answer =
            folder.hbsim(&format!("compare plain.toml --topologies pull {changes}")).stdout;
        let is_suggested = answer.contains("--report curves.svg --chart trade-off");
        assert_eq!(is_suggested, has_curves, "{changes}: {answer}");
    }
}

#[test]
fn settings_that_would_share_a_place_on_the_axis_get_bars() {
    let folder = Folder::new("ranges");
    let sweep = "sweep plain.toml --set topology=leader --set faults.0.nodes=leader";
    for (ranges, shapes) in [
        ("['4s','5s'],['4s','8s']", "Lines show 95 %"),
        ("['4s','5s'],['6s','8s']", "Bands show 95 %"),
    ] {
        let figure = folder.figure(&format!("{sweep} --sweep election_timeout={ranges}"));
        assert!(figure.contains(shapes), "{ranges}: {figure}");
    }
}

#[test]
fn a_bar_without_a_value_says_so() {
    let figure = Folder::new("no-value").figure("compare etcd-lease redis-sentinel");
    assert!(figure.contains("no value"), "{figure}");
}

#[test]
fn a_single_run_has_no_caveat_on_an_upper_limit_that_it_does_not_print() {
    let folder = Folder::new("single-run");
    let line = "run plain.toml --nodes 100 \
        --set faults.1={kind='partition',isolate='all',mtbf='2h',for='6s'}";
    for (runs, has_limit) in [(1, false), (2, true)] {
        let answer = folder.hbsim(&format!("{line} --replications {runs}")).stdout;
        assert_eq!(answer.contains("The upper limit"), has_limit, "{answer}");
    }
}

#[test]
fn a_table_that_leaves_out_the_crashes_of_a_rolling_restart_says_how_to_count_its_verdicts() {
    let folder = Folder::new("rolling");
    let sweep = "sweep plain.toml --sweep timeout=2s,9s \
        --set faults.0={kind='crash',nodes='all',at='20s',stagger='8s',for='2.5s'}";
    let answer = folder.hbsim(sweep).stdout;
    assert!(
        answer.contains("--show verdicts counts all nodes that are declared dead."),
        "{answer}"
    );
    assert!(folder.hbsim(&format!("{sweep} --show verdicts")).stdout.contains(" 2s 10"));
}

#[test]
fn a_sample_has_no_count_of_its_verdicts_and_so_does_not_suggest_one() {
    let folder = Folder::new("sample-verdicts");
    for (follow, is_suggested) in [("all", true), ("sample", false)] {
        let scenario = format!(
            "plain.toml --set topology=gossip --nodes 100 --set follow={follow} --set timeout=9s \
             --set faults.0.for=1s"
        );
        for line in [
            format!("sweep {scenario} --sweep seed=1,2"),
            format!("sweep {scenario} --sweep seed=1,2 --format csv"),
            format!("run {scenario} --format csv"),
        ] {
            let ProgramOutput { stdout, stderr, .. } = folder.hbsim(&line);
            let text = stdout + &stderr;
            assert!(text.contains("the node is back before"), "{line}: {text}");
            assert_eq!(text.contains("--show verdicts"), is_suggested, "{line}: {text}");
        }
    }
}

#[test]
fn an_answer_says_that_random_nodes_are_isolated_one_by_one() {
    let folder = Folder::new("random-partition");
    for (nodes, name) in
        [("random:50%", "20 s single-node partitions"), ("n0..n4", "20 s partitions")]
    {
        let fault = format!("{{kind='partition',isolate='{nodes}',at='30s',for='20s'}}");
        let answer = folder.hbsim(&format!("run plain.toml --set faults.1={fault}")).stdout;
        assert!(answer.contains(&format!("with crashes and {name}")), "{answer}");
    }
}

#[test]
fn a_timeout_below_the_interval_is_the_cause_of_its_false_positives() {
    let folder = Folder::new("short-timeout");
    for (changes, cause) in [
        ("--set interval=2s --set timeout=1s", "because of too short a timeout"),
        ("--set latency={kind='exponential',mean='1s'}", "because of late heartbeats"),
        ("--set topology=gossip --set timeout=1s", "because of heartbeats that spread too slowly"),
    ] {
        let answer = folder.hbsim(&format!("run plain.toml {changes}")).stdout;
        assert!(answer.contains(cause), "{changes}: {answer}");
    }
}

#[test]
fn the_suggested_duration_is_long_enough_for_the_fault() {
    for (fault, name, duration) in [
        ("kind = 'pause', nodes = 'each', mtbf = '10m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'n0', at = '1m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'n0', every = '4m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'each', mtbf = '1d', for = '9s'", "the pause", "2h"),
        ("kind = 'pause', nodes = 'm0', mtbf = '1d', for = '9s'", "the pause", "8h"),
        ("kind = 'partition', isolate = 'switch', mtbf = '1d', for = '9s'", "the partition", "8h"),
        ("kind = 'partition', isolate = 'n0..n2', mtbf = '1d', for = '9s'", "the partition", "8h"),
        (
            "kind = 'partition', groups = ['n0', 'm0'], mtbf = '1d', for = '9s'",
            "the partition",
            "8h",
        ),
        ("kind = 'partition', isolate = 'each', mtbf = '1d'", "the partition", "2h"),
        ("kind = 'crash', nodes = 'each', mtbf = '1d'", "the crash", "2h"),
        ("kind = 'crash', nodes = 'each', mtbf = '1d', for = '9s'", "the crash", "2h"),
        // Every run has this pause, but far more often than once a day.
        ("kind = 'pause', nodes = 'n0', at = '1m', every = '1d', for = '9s'", "the pause", "3d"),
        (
            "kind = 'replay', nodes = 'each', period = '1d', events = [{ kind = 'pause', at = \
             '1h', for = '9s' }]",
            "each event of the replay",
            "2h",
        ),
    ] {
        let scenario =
            format!("cluster.nodes = 4\nreplications = 10\n{MONITOR}\nfaults = [{{ {fault} }}]");
        let answer = text(&scenario, "run -");
        if name.is_empty() {
            assert!(!answer.contains("too short"), "{fault}: {answer}");
            continue;
        }

        let sentence = format!(
            "too short for {name} in faults.0 to recur a few times; with as many runs, that needs duration={duration}."
        );
        assert!(answer.contains(&sentence), "{fault}: {answer}");
        let longer = text(&scenario, &format!("run - --set duration={duration}"));
        assert!(!longer.contains("too short"), "{fault}: {longer}");
    }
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
            "For at least one of these results, nodes are not running for 20 % of the",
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
            "all live nodes on both sides of a partition have a vote",
            "",
        ),
        (
            &format!("sweep b.toml --set=topology=gossip --sweep=timeout=30s,40s {split}"),
            "A wrong opinion is",
            "both sides of a partition",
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
