//! Help for wrong selectors. It suggests only selectors that this scenario accepts.

use hbsim_base::config::closest_match;
use hbsim_base::error::printable;

use crate::faults::FaultReadContext;
use crate::protocol::Cluster;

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
pub(in crate::faults) fn example_of_groups(context: &FaultReadContext<'_>) -> String {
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
