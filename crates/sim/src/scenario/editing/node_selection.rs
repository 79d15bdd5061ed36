//! Selects nodes on the command line with the selectors of faults.

use std::ops::Range;

use hbsim_base::config::{Document, read_table};
use hbsim_base::error::{Diagnostics, Error};
use hbsim_engine::faults::{FaultReadContext, NodeSet};

use crate::scenario::Scenario;

/// The nodes that match selectors such as `n3,n0..n9,monitors`. `option` is the option that
/// they were passed to.
pub fn select_nodes(
    scenario: &Scenario,
    option: &str,
    selectors: &str,
) -> Result<Vec<Range<u32>>, Error> {
    // A selector only depends on the nodes. The fields for channels, leaves and hosts are
    // placeholders.
    let context = FaultReadContext {
        cluster: scenario.cluster(),
        regions: Some(&scenario.network.regions),
        groups: &scenario.members.groups,
        channels: None,
        has_leader: scenario.topology_properties().elects_leader,
        allows_leaves: false,
        has_one_host: false,
        duration: scenario.duration,
    };

    // Each selector is put into a document, so that the reader of faults can check it.
    let argument = format!("{option} {selectors}");
    let mut ranges = Vec::new();
    for selector in selectors.split(',') {
        let mut document = Document::parse(option, "")?;
        let quoted = format!("{:?}", selector.trim());
        document.set_value(&argument, "nodes", &quoted)?;
        let diagnostics = Diagnostics::default();
        let nodes: Option<NodeSet> = read_table(document.root(), option, &diagnostics, |table| {
            let entry = table.entry("nodes")?;
            table.position(option).read(&entry.value, &context)
        });
        match nodes {
            Some(nodes) => ranges.extend(nodes.ranges()),
            None => {
                // The help is written for a file, but an option has no `=` before its value.
                let mut errors = diagnostics.into_sorted();
                for help in errors.iter_mut().filter_map(|error| error.help.as_mut()) {
                    *help = help.replace(&format!("{option} = "), &format!("{option} "));
                }
                return Err(Error::in_document(option, errors));
            }
        }
    }
    Ok(ranges)
}
