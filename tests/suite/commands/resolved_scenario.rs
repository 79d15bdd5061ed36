//! `hbsim show --resolved`: the scenario with all defaults. Reading it again gives the same
//! scenario.

use std::fs;

use hbsim_base::config::Document;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::built_in::scenarios;
use hbsim_test_support::project;

/// The files in `tests/data/all-keys`. Together they use all keys and values.
fn rich_scenarios() -> Vec<String> {
    let files =
        fs::read_dir(project().join("tests/data/all-keys")).expect("the folder can be read");
    let names = files.map(|file| file.expect("the folder can be read").file_name());
    let files = names.map(|name| format!("tests/data/all-keys/{}", name.to_string_lossy()));
    files.filter(|file| file.ends_with(".toml")).collect()
}

#[test]
fn a_resolved_scenario_is_read_as_the_same_scenario() {
    let built_in = scenarios().into_iter().map(|name| format!("scenarios/{name}.toml"));
    for file in built_in.chain(rich_scenarios()) {
        let read = |text: &str| {
            let scenario =
                Document::parse(&file, text).and_then(|document| Scenario::read(&document));
            scenario.unwrap_or_else(|error| panic!("{error}"))
        };
        let original =
            read(&fs::read_to_string(project().join(&file)).expect("the file can be read"));
        let resolved = original.to_resolved_toml().expect("the scenario can be written");
        let again = read(&resolved);
        assert_eq!(
            again.to_resolved_toml().expect("the scenario can be written"),
            resolved,
            "{file}"
        );
        assert_eq!(format!("{again:#?}"), format!("{original:#?}"), "{file}\n{resolved}");
    }
}

#[test]
fn the_rich_scenarios_use_all_kinds_and_most_keys() {
    let files = rich_scenarios();
    let text: String = files
        .iter()
        .map(|file| fs::read_to_string(project().join(file)).expect("a scenario"))
        .collect();
    let kinds = hbsim_engine::latencies::DistributionKind::KINDS
        .iter()
        .chain(hbsim_engine::topologies::TopologyConfig::KINDS)
        .chain(hbsim_engine::detectors::DetectorKind::KINDS)
        .chain(hbsim_engine::faults::FaultConfig::KINDS);
    for kind in kinds {
        assert!(text.contains(&format!("kind = \"{kind}\"")), "no scenario has kind = \"{kind}\"");
    }
    for words in [
        "mtbf", "regions", "every", "bucket", "between", "region:", "random:", "each", "monitors",
        "ping",
    ] {
        assert!(text.contains(words), "no scenario has {words}");
    }
}
