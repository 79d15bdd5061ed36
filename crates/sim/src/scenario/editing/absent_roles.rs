//! Adapts the faults and links of a scenario after its topology was changed.
//!
//! A crash of the monitor hits the global monitor of a hierarchy, but means nothing in gossip. So
//! faults lose the nodes that the topology lacks. A fault that has none left becomes
//! `kind = "none"`, so that the later faults keep their random numbers.
//!
//! For example, after a change to gossip, a crash of `["m0", "n1"]` only hits `n1`, and "m0 in
//! crash" is noted as left out. A crash of `"m0"` alone is dropped, and noted as "crash of m0".

use hbsim_base::config::{Document, Value, ValueKind, parse_path};
use hbsim_engine::faults::selector_in;
use hbsim_engine::protocol::Cluster;

use crate::scenario::{Scenario, TOPOLOGY_KIND};

/// The keys of a fault or a link that hold *selectors*: texts that name nodes, such as `"n1"`.
const SELECTOR_KEYS: [&str; 7] =
    ["nodes", "isolate", "groups", "links.from", "links.to", "from", "to"];
const LINKS: &str = "network.links";

/// What faults can name.
struct AvailableTargets {
    cluster: Cluster,
    has_leader: bool,
    has_channels: bool,
}

/// Adapts the faults of a document, and lists what they lose in `document.left_out`. Returns the
/// paths of the faults that are dropped as a whole.
pub(super) fn leave_out_absent_roles(document: &mut Document) -> Vec<String> {
    // The faults may name absent nodes, so read the scenario without them to see which it has.
    let mut without_faults = document.clone();
    let [faults, links] =
        ["faults", LINKS].map(|path| match without_faults.remove(path).map(|one| one.value.kind) {
            Some(ValueKind::List(items)) => items,
            _ => Vec::new(),
        });
    if faults.is_empty() && links.is_empty() {
        return Vec::new();
    }
    // An error is reported when the whole scenario is read.
    let Ok(scenario) = Scenario::read(&without_faults) else { return Vec::new() };
    let targets = AvailableTargets {
        cluster: scenario.cluster(),
        has_leader: scenario.topology_properties().elects_leader,
        has_channels: !scenario.network.channels.is_empty(),
    };

    let mut dropped_faults = Vec::new();
    for (number, fault) in faults.iter().enumerate() {
        let path = format!("faults.{number}");
        let kind = document.text_at(&format!("{path}.kind")).unwrap_or_default().to_owned();
        let mut absent = Vec::new();
        let keeps_fault = targets.fit_fault(document, &path, &mut absent);
        if keeps_fault {
            document.left_out.extend(absent.iter().map(|name| format!("{name} in {kind}")));
        } else {
            document.left_out.push(format!("{kind} of {}", absent.join(", ")));
            let nothing = Value::from_argument("{ kind = \"none\" }", &fault.origin);
            replace(document, &path, nothing.expect("it is TOML"));
            dropped_faults.push(path);
        }
    }

    let mut kept_links = Vec::new();
    for number in 0..links.len() {
        let path = format!("{LINKS}.{number}");
        let mut absent = Vec::new();
        if targets.fit_fault(document, &path, &mut absent) {
            kept_links.extend(document.at(&path).cloned());
        }
        document.left_out.extend(absent.iter().map(|name| format!("link of {name}")));
    }
    if kept_links.len() < links.len() {
        let origin = links[0].origin.clone();
        replace(document, LINKS, Value { kind: ValueKind::List(kept_links), origin });
    }
    dropped_faults
}

impl AvailableTargets {
    /// Removes from a fault what the topology lacks, and adds those names to `absent`. Returns
    /// whether enough is left for a fault.
    fn fit_fault(
        &self,
        document: &mut Document,
        fault_path: &str,
        absent: &mut Vec<String>,
    ) -> bool {
        if let Some(channel) = document.text_at(&format!("{fault_path}.channel"))
            && !self.has_channels
        {
            absent.push(channel.to_owned());
            return false;
        }

        for key in SELECTOR_KEYS {
            let path = format!("{fault_path}.{key}");
            let Some(written) = document.at(&path) else { continue };
            let Some(fitted) = self.fit_selectors(written, absent) else { return false };

            if key == "groups"
                && !absent.is_empty()
                && let (ValueKind::List(before), ValueKind::List(after)) =
                    (&written.kind, &fitted.kind)
            {
                // A single group separates nobody. With all its groups, a partition acts in full.
                if after.len() == 1 {
                    return false;
                }
                if after.len() == before.len() {
                    absent.clear();
                }
            }
            if fitted.kind.to_string() != written.kind.to_string() {
                // Absent nodes are listed as left out. If there are none, a selector was only
                // replaced by its counterpart in this topology, which needs a note of its own.
                if absent.is_empty() {
                    let kind = document.text_at(TOPOLOGY_KIND).unwrap_or_default();
                    document.notes.push(format!("with {kind}, {path} is {}", fitted.kind));
                }
                replace(document, &path, fitted);
            }
        }
        true
    }

    /// A selector, or lists of them, without those that the topology lacks. These are added to
    /// `absent`. `None` if nothing is left.
    fn fit_selectors(&self, value: &Value, absent: &mut Vec<String>) -> Option<Value> {
        let kind = match &value.kind {
            ValueKind::Text(selector) => {
                let Some(fitted) = selector_in(self.cluster, self.has_leader, selector) else {
                    absent.push(selector.clone());
                    return None;
                };
                ValueKind::Text(fitted)
            }
            ValueKind::List(items) if !items.is_empty() => {
                let mut rest = Vec::new();
                for item in items {
                    if let Some(fitted) = self.fit_selectors(item, absent) {
                        rest.push(fitted);
                    }
                }
                if rest.is_empty() {
                    return None;
                }
                ValueKind::List(rest)
            }
            // Reading the scenario reports this.
            invalid => invalid.clone(),
        };
        Some(Value { kind, origin: value.origin.clone() })
    }
}

fn replace(document: &mut Document, path: &str, value: Value) {
    let steps = parse_path(path).expect("it is a path");
    let origin = value.origin.clone();
    document.insert(&steps, value, &origin).expect("the document has this path");
}
