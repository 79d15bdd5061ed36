//! The same scenario and seed give the same results on any number of threads and with any number of
//! runs.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_ok, run, scratch, utf8};

/// Many wrong opinions with different causes, and random crashes.
const LOSSY: &str = r#"
name = "lossy"
duration = "4m"
warmup = "10s"
replications = 9
cluster.nodes = 40
topology = { kind = "centralized", interval = "1s" }
detector = { kind = "timeout", timeout = "2s" }
network = { latency = { kind = "exponential", mean = "300ms" }, loss = 0.1 }

[[faults]]
kind = "crash"
nodes = "each"
mtbf = "3m"
for = { kind = "exponential", mean = "20s" }

[[faults]]
kind = "crash"
nodes = "random:3"
at = { between = ["30s", "3m"] }
"#;

/// The files of a run by name, and the report. The manifest is left out because it contains the
/// date.
fn results(folder: &Path, name: &str, options: &[&str]) -> BTreeMap<String, Vec<u8>> {
    let file = folder.join("lossy.toml");
    let out = folder.join(name);
    fs::write(&file, LOSSY).expect("the scenario can be written");
    let run = ["run", utf8(&file), "--quiet", "--all-columns", "--traffic", "--out", utf8(&out)];
    let report = hbsim_ok(&[&run[..], options].concat()).stdout;
    let mut files = BTreeMap::from([("report".to_owned(), report.into_bytes())]);
    for entry in fs::read_dir(&out).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        files.insert(name, fs::read(&path).expect("the file can be read"));
    }
    files.remove("manifest.toml").expect("the manifest");
    files
}

#[test]
fn results_do_not_depend_on_the_number_of_threads() {
    let folder = scratch("determinism-threads");
    let one = results(&folder, "1", &["--threads", "1"]);
    let names: Vec<&str> = one.keys().map(String::as_str).collect();
    let expected = [
        "detections.csv",
        "messages.csv",
        "records.bin",
        "report",
        "runs.csv",
        "scenario.toml",
        "summary.csv",
        "traffic.csv",
        "wrong_opinions.csv",
    ];
    assert_eq!(names, expected);
    let wrong_opinions = CsvTable::read(&folder.join("1"), "wrong_opinions.csv");
    assert!(wrong_opinions.rows().len() > 100);
    for cause in ["loss", "latency"] {
        assert!(wrong_opinions.column("cause").contains(&cause), "{cause}");
    }
    for threads in ["2", "3", "7"] {
        let many = results(&folder, threads, &["--threads", threads]);
        for (name, file) in &one {
            assert!(many[name] == *file, "{name} differs with {threads} threads");
        }
    }
}

#[test]
fn results_are_the_same_without_the_fast_path() {
    let folder = scratch("determinism-fast-path");
    let fast = results(&folder, "fast", &[]);
    let slow = results(&folder, "slow", &["--no-fast-path"]);
    let events = |name: &str| {
        let manifest =
            fs::read_to_string(folder.join(name).join("manifest.toml")).expect("it can be read");
        manifest.parse::<toml::Table>().expect("it is TOML")["events"].as_integer()
    };
    assert!(events("fast") < events("slow"), "the option has no effect");
    for (name, file) in &fast {
        assert!(slow[name] == *file, "{name} differs");
    }
}

#[test]
fn each_seed_gives_another_result() {
    let folder = scratch("determinism-seeds");
    let [one, two, three] = ["1", "2", "3"].map(|seed| {
        results(&folder, seed, &["--seed", seed, "--replications", "2"]);
        CsvTable::read(&folder.join(seed), "summary.csv").first().text("digest").to_owned()
    });
    assert!(one != two && two != three && one != three, "{one} {two} {three}");
}

#[test]
fn a_run_does_not_depend_on_the_number_of_runs() {
    let folder = scratch("determinism-replications");
    let few = results(&folder, "few", &["--replications", "3"]);
    let many = results(&folder, "many", &[]);
    for table in ["runs.csv", "detections.csv", "wrong_opinions.csv", "messages.csv", "traffic.csv"]
    {
        assert!(
            many[table].starts_with(&few[table]),
            "{table}: the first three replications differ"
        );
        assert!(many[table].len() > few[table].len());
    }
    let runs = CsvTable::read(&folder.join("many"), "runs.csv");
    let digests = runs.column("digest");
    assert!(
        digests[1..].iter().all(|digest| *digest != digests[0]),
        "each run differs: {digests:?}"
    );
}

#[test]
fn crashes_do_not_depend_on_topology_detector_and_network() {
    let folder = scratch("determinism-crashes");
    let crashes = |name: &str, sets: &[&str]| {
        let options = sets.iter().flat_map(|set| ["--set", set]).chain(["--replications", "3"]);
        results(&folder, name, &options.collect::<Vec<_>>());
        let table = CsvTable::read(&folder.join(name), "detections.csv");
        let columns = ["run", "node", "crash_s", "restart_s"];
        let mut crashes: Vec<_> =
            table.rows().map(|row| columns.map(|column| row.text(column).to_owned())).collect();
        crashes.sort_unstable();
        crashes
    };
    let expected = crashes("unchanged", &[]);
    assert!(expected.len() > 100);
    for (name, sets) in [
        (
            "pull",
            &["topology={ kind = \"pull\", interval = \"2s\" }", "detector={ kind = \"misses\" }"]
                [..],
        ),
        ("misses", &["detector={ kind = \"misses\", misses = 5 }"]),
        ("ticks", &["detector={ kind = \"misses\", count_by = \"ticks\" }"]),
        ("periodic-check", &["detector.check={ every = \"5s\" }"]),
        ("bucket", &["detector.check={ bucket = \"5s\" }"]),
        ("verdict", &["verdict={ confirm_after = \"3s\", probation = \"5s\" }"]),
        (
            "network",
            &["network={ loss = 0.5, latency = { kind = \"pareto\", scale = \"1ms\", shape = 1.1 \
                 } }"],
        ),
        ("interval", &["topology.interval=500ms"]),
    ] {
        assert!(crashes(name, sets) == expected, "crashes differ with {name}");
    }
}

/// With the feature `std`, `num-traits` uses the mathematical functions of the platform, which
/// round differently.
#[test]
fn no_dependency_uses_the_mathematical_functions_of_the_platform() {
    let arguments = "tree --workspace --locked -e features,normal,build,dev -i num-traits";
    let tree = run(Command::new(env!("CARGO")).args(arguments.split(' ')).current_dir(project()));
    assert_eq!(tree.code, Some(0), "{}", tree.stderr);
    assert!(tree.stdout.contains("num-traits v"), "{}", tree.stdout);
    assert!(!tree.stdout.contains("num-traits feature \"std\""), "{}", tree.stdout);
}
