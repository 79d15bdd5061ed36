//! A crash of the monitor means nothing in gossip. So with another topology, faults lose the nodes
//! that it does not have, and a fault that has none left is left out.

use std::collections::BTreeSet;

use hbsim_base::config::{Document, InputFiles, Value, ValueKind, parse_path};
use hbsim_base::error::{Misfit, MisfitCause};

use super::Scenario;

/// Changes the faults of a document, and notes that there. Returns the paths of the removed faults.
pub(super) fn leave_out_absent_roles(document: &mut Document, files: &InputFiles) -> Vec<String> {
    let Err(error) = Scenario::read(document, files.clone()) else { return Vec::new() };

    let mut emptied = BTreeSet::new();
    for Misfit { path, cause } in error.misfits() {
        let (MisfitCause::Absent(name), Some(number)) = (cause, fault_number(path)) else {
            continue;
        };
        let kind =
            document.text_at(&format!("faults.{number}.kind")).unwrap_or_default().to_owned();
        let plain_name = name.trim_matches('"');
        if remove_name(document, path, name).is_some() {
            document.left_out.push(format!("{plain_name} in {kind}"));
        } else if emptied.insert(number) {
            document.left_out.push(format!("{kind} of {plain_name}"));
        }
    }

    // From the last to the first, because the numbers of later faults change.
    let paths = Vec::from_iter(emptied.iter().rev().map(|number| format!("faults.{number}")));
    for path in &paths {
        document.remove(path);
    }
    paths
}

fn fault_number(path: &str) -> Option<usize> {
    path.strip_prefix("faults.")?.split('.').next()?.parse().ok()
}

/// Removes a name from the lists at `path`. `None` if too little would be left for a fault.
fn remove_name(document: &mut Document, path: &str, name: &str) -> Option<()> {
    let rest = without(document.at(path)?, name)?;
    let is_single = matches!(&rest.kind, ValueKind::List(items) if items.len() == 1);
    if is_single && path.ends_with(".groups") {
        return None;
    }
    let origin = rest.origin.clone();
    document.insert(&parse_path(path).ok()?, rest, &origin).ok()
}

fn without(value: &Value, name: &str) -> Option<Value> {
    let ValueKind::List(items) = &value.kind else {
        return (value.kind.to_string() != name).then(|| value.clone());
    };
    let rest = Vec::from_iter(items.iter().filter_map(|item| without(item, name)));
    (!rest.is_empty()).then(|| Value { kind: ValueKind::List(rest), origin: value.origin.clone() })
}
