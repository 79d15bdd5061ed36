//! The help for a wrong selector of nodes only suggests selectors that work.

use hbsim_base::config::Document;
use hbsim_sim::scenario::Scenario;

fn refusal(cluster: &str, topology: &str, rest: &str) -> Option<String> {
    let text = format!(
        "cluster = {{ {cluster} }}\ntopology = {{ {topology} }}\n\
         detector = {{ kind = 'misses' }}\n{rest}\n"
    );
    let document = Document::parse("advised", &text).expect("it is TOML");
    Scenario::read(&document).err().map(String::from)
}

const FAULT: &str = "[[faults]]\nat = '1m'\n";

/// The help that `selector` gets.
fn advice(cluster: &str, topology: &str, selector: &str) -> String {
    let page =
        refusal(cluster, topology, selector).unwrap_or_else(|| panic!("{selector} is valid"));
    page.lines()
        .filter_map(|line| line.trim_start().strip_prefix("= help: "))
        .collect::<Vec<_>>()
        .join("\n")
}

#[test]
fn every_suggested_selector_is_accepted() {
    for (cluster, topology) in [
        ("nodes = 1000", "kind = 'centralized'"),
        ("nodes = 1", "kind = 'centralized'"),
        ("nodes = 2", "kind = 'centralized', monitors = 3"),
        ("nodes = 5", "kind = 'peers'"),
        ("regions = { eu = 4, us = 6 }", "kind = 'gossip'"),
        ("nodes = 40", "kind = 'hierarchical'"),
        ("regions = { eu = 4, us = 6 }", "kind = 'hierarchical'"),
        ("nodes = 7", "kind = 'leader'"),
    ] {
        for (wrong, right) in [
            ("kind = 'crash'\nnodes = []", "kind = 'crash'\nnodes = '{}'"),
            (
                "kind = 'crash'\nnodes = ['n0', 'no such node']",
                "kind = 'crash'\nnodes = ['n0', '{}']",
            ),
            (
                "kind = 'degrade'\nloss = 0.1\nlinks = { from = [], to = 'n0' }",
                "kind = 'degrade'\nloss = 0.1\nlinks = { from = '{}', to = 'n0' }",
            ),
        ] {
            let advice = advice(cluster, topology, &format!("{FAULT}{wrong}"));
            let split =
                advice.split_once(", or one of ").or_else(|| advice.split_once(" can hold "));
            let (_, words) = split.unwrap_or_else(|| panic!("{advice}"));
            for word in words.trim_end_matches("; see hbsim help selectors").split(", ") {
                let right = format!("{FAULT}{}", right.replace("{}", word));
                assert_eq!(refusal(cluster, topology, &right), None, "{cluster} {topology} {word}");
            }
        }
        let advice =
            advice(cluster, topology, &format!("{FAULT}kind = 'partition'\ngroups = [[], 'n0']"));
        let (example, words) = advice.split_once("; a group can hold ").expect(&advice);
        let groups = example.strip_prefix("write ").expect(example);
        let right = format!("{FAULT}kind = 'partition'\n{groups}");
        assert_eq!(refusal(cluster, topology, &right), None, "{groups}");
        assert!(!words.contains("each") && !words.contains("random") && !words.contains("leader"));
    }
}

#[test]
fn a_region_without_its_prefix_is_recognised() {
    let cluster = "regions = { eu = 4, us = 6 }";
    for selector in [
        "[[network.links]]\nfrom = 'eu'\nto = 'm0'",
        "[[network.links]]\nfrom = 'm0'\nto = ['n9', 'eu']",
        &format!("{FAULT}kind = 'crash'\nnodes = 'eu'"),
        &format!("{FAULT}kind = 'partition'\nisolate = 'eu'"),
        &format!("{FAULT}kind = 'partition'\ngroups = ['eu', 'region:us']"),
        &format!("{FAULT}kind = 'degrade'\nloss = 0.1\nlinks = {{ from = 'm0', to = 'eu' }}"),
    ] {
        let advice = advice(cluster, "kind = 'centralized'", selector);
        assert_eq!(advice, "did you mean \"region:eu\"?", "{selector}");
    }
}
