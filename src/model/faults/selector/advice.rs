//! Help for wrong selectors. It suggests only selectors that this scenario accepts.

use crate::base::config::closest_match;
use crate::base::error::printable;
use crate::engine::protocol::Cluster;
use crate::model::faults::FaultReadContext;

#[derive(Clone, Copy)]
pub(super) struct SelectorAdvice<'a> {
    pub(super) context: &'a FaultReadContext<'a>,
    pub(super) key: &'a str,
    /// What the value stands for.
    pub(super) what: &'static str,
    /// Whether the selector is in a list.
    pub(super) in_list: bool,
}

impl SelectorAdvice<'_> {
    /// An example, and all other possibilities.
    pub(super) fn help(&self) -> String {
        let words = self.words().join(", ");
        match self.key {
            "groups" => format!("{}; a group can hold {words}", self.example()),
            _ if self.in_list => format!("{}; such a list can hold {words}", self.example()),
            _ => format!("{}, or one of {words}", self.example()),
        }
    }

    pub(super) fn example(&self) -> String {
        match self.key {
            "groups" => format!("write groups = {}", example_of_groups(self.context)),
            key if self.in_list => {
                format!("write {key} = [\"{}\", \"{}\"]", self.member(), self.members())
            }
            key => format!("write {key} = \"{}\"", self.member()),
        }
    }

    /// The selector that `word` is probably meant to be.
    pub(super) fn closest(&self, word: &str) -> Option<String> {
        let mut regions = self.context.regions.unwrap_or_default().iter();
        if regions.any(|region| region.name == word) {
            return Some(format!("region:{}", printable(word)));
        }
        let words = self.words();
        closest_match(word, words.iter().map(String::as_str)).map(str::to_owned)
    }

    /// All possibilities, one of each sort.
    pub(super) fn words(&self) -> Vec<String> {
        let FaultReadContext { cluster, regions, has_leader, .. } = *self.context;
        let allows_random = ["nodes", "isolate"].contains(&self.key) && !self.in_list;
        let region = regions.and_then(|regions| regions.first()).map(|region| region.name.as_str());
        let words = [
            (true, "all".to_owned()),
            (allows_random, "each".to_owned()),
            (allows_random && cluster.non_members() > 0, "everybody".to_owned()),
            (allows_random, "hosts".to_owned()),
            (allows_random, "switch".to_owned()),
            (cluster.monitors > 0, "monitors".to_owned()),
            (cluster.coordinators > 0, "coordinators".to_owned()),
            (cluster.globals > 0, "globals".to_owned()),
            (allows_random && has_leader, "leader".to_owned()),
            (allows_random, format!("random:{}", cluster.members.min(5))),
            (allows_random && cluster.members >= 25, "random:2%".to_owned()),
            (region.is_some(), format!("region:{}", region.unwrap_or_default())),
            (true, self.member()),
            (true, self.members()),
            (cluster.monitors > 0, "m0".to_owned()),
            (
                cluster.coordinators > 0 && regions.is_some(),
                format!("c-{}-0", region.unwrap_or("0")),
            ),
            (cluster.globals > 0, "g0".to_owned()),
        ];
        words.into_iter().filter(|(is_available, _)| *is_available).map(|(_, word)| word).collect()
    }

    fn member(&self) -> String {
        format!("n{}", last(self.context.cluster).min(3))
    }

    fn members(&self) -> String {
        format!("n0..n{}", last(self.context.cluster).min(9))
    }
}

/// Two groups that exist in this cluster.
pub(in crate::model::faults) fn example_of_groups(context: &FaultReadContext<'_>) -> String {
    let cluster = context.cluster;
    let observer = match (cluster.monitors, cluster.globals) {
        (0, 0) => "",
        (0, _) => "g0",
        (_, _) => "m0",
    };
    match (last(cluster).min(9), observer) {
        (0 | 1, "") => "[\"n0\", \"n1\"]".to_owned(),
        (0, observer) => format!("[\"n0\", \"{observer}\"]"),
        (1, observer) => format!("[\"n0\", [\"n1\", \"{observer}\"]]"),
        (last, observer) => {
            let half = last / 2;
            let others = format!("\"n{}..n{last}\"", half + 1);
            match observer {
                "" => format!("[\"n0..n{half}\", {others}]"),
                observer => format!("[\"n0..n{half}\", [{others}, \"{observer}\"]]"),
            }
        }
    }
}

/// The number of the last member.
fn last(cluster: Cluster) -> u32 {
    cluster.members.saturating_sub(1)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::base::config::Document;
    use crate::model::scenario::Scenario;

    fn refusal(cluster: &str, topology: &str, rest: &str) -> Option<String> {
        let text = format!(
            "cluster = {{ {cluster} }}\ntopology = {{ {topology} }}\n\
             detector = {{ kind = 'misses' }}\n{rest}\n"
        );
        let document = Document::parse("advised", &text).expect("it is TOML");
        Scenario::read(&document, Path::new("")).err().map(String::from)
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
                for word in words.split(", ") {
                    let right = format!("{FAULT}{}", right.replace("{}", word));
                    assert_eq!(
                        refusal(cluster, topology, &right),
                        None,
                        "{cluster} {topology} {word}"
                    );
                }
            }
            let advice = advice(
                cluster,
                topology,
                &format!("{FAULT}kind = 'partition'\ngroups = [[], 'n0']"),
            );
            let (example, words) = advice.split_once("; a group can hold ").expect(&advice);
            let groups = example.strip_prefix("write ").expect(example);
            let right = format!("{FAULT}kind = 'partition'\n{groups}");
            assert_eq!(refusal(cluster, topology, &right), None, "{groups}");
            assert!(
                !words.contains("each") && !words.contains("random") && !words.contains("leader")
            );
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
}
