//! What happens to a region happens to all its machines, in every topology.

use hbsim_test_support::generated::{Generated, MANY, for_each_scenario};
use hbsim_test_support::slice::slice;
use serde_json::Value;

use crate::helpers::program::hbsim_with_input;

/// These keys bring a machine back, or put a link in the place of those between the regions.
const REMOVED: [&str; 7] = [
    "actions",
    "clients",
    "topology.replaced_after",
    "topology.exits_after",
    "network.links",
    "network.channels",
    "network.required_channels",
];

#[test]
fn no_message_crosses_a_complete_cut_and_no_machine_of_a_crashed_region_acts() {
    check(0..20);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn regions_are_cut_off_and_crash_as_a_whole_in_many_more_scenarios() {
    check(slice(200, MANY));
}

fn check(seeds: impl IntoIterator<Item = u64>) {
    let had_crossings = for_each_scenario(seeds, Generated::in_regions, |generated| {
        let is_west = |event: &Value, role| {
            region_of(event[role].as_str().expect("a node"), generated) == "west"
        };
        let crosses = |event: &Value| {
            event["step"] == "received" && is_west(event, "from") != is_west(event, "to")
        };
        for cut in [
            "network.between_regions.loss = 1",
            "faults = [{ kind = 'partition', isolate = 'region:west', at = '0s' }]",
        ] {
            assert_eq!(trace(generated, cut).into_iter().find(crosses), None, "{cut}");
        }

        let acts = |event: &Value| match (event["event"].as_str(), event["step"].as_str()) {
            (_, Some("sent")) => is_west(event, "from"),
            (_, Some("received")) => is_west(event, "to"),
            (Some("opinion-changed" | "declared-dead"), _) => is_west(event, "observer"),
            _ => false,
        };
        let events =
            trace(generated, "faults = [{ kind = 'crash', nodes = 'region:west', at = '9s' }]");
        let mut later = events.iter().filter(|event| event["t_s"].as_f64() > Some(9.0));
        assert_eq!(later.find(|event| acts(event)), None);
        events.iter().any(crosses) && events.iter().any(acts)
    });
    assert!(2 * had_crossings.iter().filter(|had| **had).count() > had_crossings.len());
}

/// The events of the first minute, with one more line.
fn trace(generated: &Generated, line: &str) -> Vec<Value> {
    let text = generated.changed(&REMOVED, line).expect("any topology can have it").text();
    let output = hbsim_with_input(&text, &["run", "-", "--trace", "-", "--until", "1m"]);
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    output.stdout.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// The rule of the reference, which is independent of the code that places the machines.
fn region_of<'a>(node: &'a str, generated: &'a Generated) -> &'a str {
    const REGIONS: [&str; 2] = ["east", "west"];
    let cluster = &generated.table["cluster"];
    if node.starts_with("c-") {
        return node.split('-').nth(1).expect("a region");
    }
    let number: usize = node[1..].parse().expect("a number");
    match cluster.get("monitors_in") {
        _ if node.starts_with('n') => {
            REGIONS[usize::from(Some(number as i64) >= cluster["regions"]["east"].as_integer())]
        }
        None => REGIONS[number % REGIONS.len()],
        Some(toml::Value::Array(names)) => names[number % names.len()].as_str().expect("a name"),
        Some(name) => name.as_str().expect("a name"),
    }
}
