//! A guessed key, kind, option or command leads to the right one, and never to a wrong one.

use hbsim_test_support::typos::{assert_nearly_all_corrected, typos_of};

use crate::helpers::program::{command, hbsim, hbsim_ok, hbsim_with_input, run, scratch, shows};

/// The errors of a scenario in which this table replaces the usual one of its name.
fn errors_with(table: &str) -> String {
    let name = table.split(' ').next().expect("a name");
    let mut lines = vec![
        "cluster = { nodes = 9 }",
        "topology = { kind = 'centralized' }",
        "detector = { kind = 'timeout', timeout = '5s' }",
    ];
    lines.retain(|line| !line.starts_with(name));
    lines.push(table);
    let output = hbsim_with_input(&lines.join("\n"), &["check", "-"]);
    assert_eq!(output.code, Some(2), "{table}");
    output.stderr
}

#[test]
fn a_guess_in_a_file_leads_to_the_right_form() {
    for (table, words) in [
        // 1. hbsim has another word for the idea.
        ("network = { rtt = '9ms' }", "`latency` is the time in one direction"),
        ("network = { jitter = '9ms' }", "`latency` is the time in one direction"),
        ("assert = { detection = '9s' }", "a goal is a table [[expect]]"),
        ("runs = 9", "`replications = 20`"),
        ("extends = 'etcd'", "hbsim show NAME --out FILE"),
        ("faults = [{ kind = 'restart' }]", "`kind = \"crash\"`"),
        ("faults = [{ kind = 'gc' }]", "`kind = \"pause\"`"),
        ("faults = [{ kind = 'pause', end = '1m' }]", "`for = \"30s\"`"),
        // 2. The key belongs in another table, or to another kind.
        ("initial_delay = '2s'", "[verdict] can have `initial_delay"),
        ("faults = [{ kind = 'pause', latency = '1s' }]", "[network] can have `latency"),
        ("network = { p99 = '9ms' }", "[network.latency] can have `p99"),
        ("topology = { kind = 'pull', fanout = 2 }", "set topology.kind to \"gossip\""),
        ("threshold = 8", "`threshold = 8.0`, but only with another kind, such as \"phi\""),
        // 3. A typo, even if it has a foreign word, or is a table that the file has.
        ("detector = { kind = 'phi', thresholds = 8 }", "did you mean `threshold`?"),
        ("intial_delay = '2s'", "[verdict] can have `initial_delay"),
        ("heartbeat_byte = 1", "[topology] can have `heartbeat_bytes"),
        ("staggr = '1s'", "[[faults]] can have `stagger"),
        ("faults = []\nfault = []", "did you mean `faults`?"),
        // 4. The search finds a foreign word, a name, or a description.
        ("cluster = { nodes = 9, availability_zones = 3 }", "`regions = {"),
        ("network = { cross_dc_latency = '80ms' }", "`between_regions = {"),
        ("detector = { kind = 'misses', failureThreshold = 3 }", "`misses = 3`"),
        ("detector = { kind = 'misses', successThreshold = 3 }", "`successes = 2`"),
        ("faults = [{ kind = 'rolling-restart' }]", "`stagger = \"1m\"`"),
        ("detector = { kind = 'phi', phi_convict_threshold = 8 }", "= \"exponential\"`"),
        ("detector = { kind = 'phi', window_size = 9 }", "`window = 1000`"),
        ("detector = { kind = 'phi', max-sample-size = 9 }", "`window = 1000`"),
        ("detector = { kind = 'phi', check_interval = '5s' }", "`check = { every = \"5s\" }`"),
        ("detector = { kind = 'phi', initialDelaySeconds = 5 }", "can have `initial_delay"),
        ("cluster = { nodes = 9, processing_time = '1ms' }", "`capacity = {"),
        ("cluster = { nodes = 9, monitor_region = 'a' }", "can have `monitors_in"),
        ("packet_loss = 0.1", "[network] can have `loss = 0.1`"),
        ("detector = { kind = 'phi-accrual' }", "did you mean \"phi\"?"),
        ("topology = { kind = 'raft' }", "did you mean \"leader\"?"),
        ("network = { latency = { p50 = '1ms', p99 = '9ms' } }", "did you mean \"log-normal\"?"),
    ] {
        let errors = errors_with(table);
        assert!(shows(&errors, words), "{table}: {errors}");
    }
}

#[test]
fn a_wrong_name_for_a_missing_key_is_one_error() {
    for (table, needed) in [
        ("faults = [{ kind = 'partition', nodes = 'n1', at = '1m' }]", "`groups`, or `isolate`"),
        ("faults = [{ kind = 'slow', nodes = 'n1', at = '1m', delay = '3s' }]", "`added_delay`"),
        ("faults = [{ kind = 'surge', at = '1m', rate = 3 }]", "`factor`"),
        ("expect = [{ metric = 'flaps_per_run', max = 3 }]", "`below`, or `above`"),
        ("cluster = { size = 9 }", "`nodes`, or `regions`"),
    ] {
        let errors = errors_with(table);
        assert!(shows(&errors, &format!(", which needs {needed}")), "{table}: {errors}");
        assert!(shows(&errors, "1 error in"), "{table}: {errors}");
    }
}

#[test]
fn a_far_fetched_name_is_not_suggested() {
    for table in [
        "cluster = { nodes = 9, zones = 3 }",
        "network = { rtt = '9ms', bandwidth = 9, jitter = '1ms' }",
        "network = { latency = {}, kind = 'tcp' }",
        "detector = { kind = 'misses', count = 3 }",
        "topology = { kind = 'push' }",
        "topology = { kind = 'leader', term = 1 }",
        "faults = [{ kind = 'delay' }, { kind = 'add-node' }]",
        "faults = [{ kind = 'byzantine', nodes = 'n1', at = '1m' }]",
        "faults = [{ kind = 'crash', nodes = 'n1', mtbf = '1h', mttr = '1m' }]",
        "faults = [{ kind = 'crash', nodes = 'n1', at = '1m', '-' = 1 }]",
        "faults = [{ kind = 'slow', nodes = 'n1', at = '1m', factor = 3 }]",
        "faults = [{ kind = 'clock', nodes = 'n1', at = '1m', offset = '3s' }]",
    ] {
        let errors = errors_with(table);
        for suggestion in ["did you mean", "can have `", ".kind to"] {
            assert!(!shows(&errors, suggestion), "{table}: {errors}");
        }
    }
}

#[test]
fn a_guess_on_the_command_line_leads_to_the_right_form() {
    for (line, words) in [
        ("validate first", "list, new, show, check"),
        ("run first --runs 3", "--replications 20"),
        ("new --preset etcd", "hbsim show NAME --out FILE"),
        ("run first --json", "write --format json"),
        ("run first --CSV", "write --format csv"),
        ("run first --sweep timeout=1s,2s", "is an option of hbsim sweep"),
        ("run first --topology gossip", "write --set topology=VALUE"),
        ("compare first --topology pull", "did you mean --topologies?"),
        ("sweep first --charts", "did you mean --chart?"),
        ("run first --all-column", "did you mean --all-columns?"),
        ("tune first --max-detection 5s", "did you mean --detect?"),
        ("run first -o json", "--out, --report, --format"),
        ("run first --set heartbeat_interval=2s", "[topology] can have `interval"),
        ("run first --set faults[0].at=1m", "as in faults.2.for"),
        ("run first --output a.csv", "did you mean --out?"),
        ("run first --mem 1GB", "did you mean --memory?"),
        ("comp first", "did you mean compare?"),
        ("sweep first --sweep timeout=2s:10s:2s", "\"timeout=2s..10s step 2s\""),
        ("sweep first --sweep nodes=10-50", "\"timeout=2s..10s step 2s\""),
    ] {
        let output = hbsim(&Vec::from_iter(line.split(' ')));
        let errors = &output.stderr;
        assert!(output.code == Some(2) && shows(errors, words), "{line}: {errors}");
        assert!(!errors.contains("similar") && !errors.contains("'-- "), "{line}: {errors}");
    }
}

#[test]
fn a_command_line_gets_no_tip_that_would_mislead() {
    for (line, tip) in [
        ("list --timeout 3", "--set"),
        ("run first --input a.toml", "did you mean"),
        ("sweep first --sweep timeout=2x", "or a range"),
        ("sweep first --sweep loss=1e-3,2", "or a range"),
    ] {
        let output = hbsim(&Vec::from_iter(line.split(' ')));
        let errors = &output.stderr;
        assert!(output.code == Some(2) && !errors.contains(tip), "{line}: {errors}");
    }
}

/// The names in a line of tips that begins with these words.
fn listed_after(start: &str, line: &[&str]) -> Vec<String> {
    let errors = hbsim(line).stderr;
    let lists = errors.split(start).skip(1).filter_map(|rest| rest.lines().next());
    let names = lists.flat_map(|list| list.rsplit(": ").next().unwrap_or(list).split(", "));
    names.map(|name| name.trim_start_matches("--").to_owned()).collect()
}

#[test]
fn typos_of_commands_and_usual_options_are_corrected() {
    let mut of_commands = Vec::new();
    let mut of_options = Vec::new();
    for command in listed_after("tip: ", &["nothing"]) {
        for typo in typos_of(&command) {
            let errors = hbsim(&[&typo]).stderr;
            of_commands.push((errors.contains(&format!("did you mean {command}?")), errors));
        }
        for option in listed_after("the usual options are ", &[&command, "--nothing"]) {
            for typo in typos_of(&option) {
                let errors = hbsim(&[&command, &format!("--{typo}")]).stderr;
                of_options.push((errors.contains(&format!("did you mean --{option}?")), errors));
            }
        }
    }
    assert_nearly_all_corrected("commands", &of_commands);
    assert_nearly_all_corrected("options", &of_options);
}

#[test]
fn a_new_file_cannot_hide_a_preset() {
    let folder = scratch("new-preset");
    let in_folder = |arguments: &[&str]| run(command(arguments).current_dir(&folder));
    assert_eq!(in_folder(&["new", "kafka-consumer"]).code, Some(2));
    let refusal = in_folder(&["new", "./kafka-consumer"]);
    assert_eq!(refusal.code, Some(2));
    assert!(!folder.join("kafka-consumer").exists());

    let (_, advice) = refusal.stderr.trim_end().rsplit_once("hbsim ").expect("a command");
    assert_eq!(in_folder(&Vec::from_iter(advice.split(' '))).code, Some(0), "{advice}");
    let copy = std::fs::read_to_string(folder.join("my.toml")).expect("a copy");
    assert_eq!(copy, hbsim_ok(&["show", "kafka-consumer"]).stdout);
}
