//! Changes the number of nodes of a scenario (`--nodes`).

use std::collections::BTreeMap;

use crate::base::config::{Document, TableEntry, ValueKind};
use crate::base::error::{Error, printable};

/// The path and the value that give a scenario this number of nodes. Regions keep their proportions as closely as
/// possible, and each has at least one node.
pub(crate) fn cluster_size_setting(document: &Document, nodes: u32) -> Result<(&'static str, String), Error> {
    let regions = ["cluster", "regions"].map(str::to_owned);
    let counts = match document.root().get(&regions).map(|value| &value.kind) {
        Some(ValueKind::Table(regions)) => region_sizes(regions),
        _ => None,
    };
    let Some(counts) = counts else { return Ok(("cluster.nodes", nodes.to_string())) };
    if (nodes as usize) < counts.len() {
        let count = counts.len();
        let name = printable(&document.file().name);
        let reason = format!("{name}: --nodes {nodes}: each of the {count} regions needs at least one node");
        return Err(Error::invalid(reason).with_help(format!("use at least {count} nodes")));
    }
    let sizes: Vec<u64> = counts.iter().map(|(_, count)| *count).collect();
    let distributed = distribute(u64::from(nodes), &sizes);
    let entries: Vec<String> =
        counts.iter().zip(distributed).map(|((name, _), count)| format!("\"{name}\" = {count}")).collect();
    Ok(("cluster.regions", format!("{{ {} }}", entries.join(", "))))
}

/// The number of nodes of each region; `None` if the table is invalid, which is reported when the scenario is read.
fn region_sizes(regions: &BTreeMap<String, TableEntry>) -> Option<Vec<(&str, u64)>> {
    const MAX: i64 = u32::MAX as i64;
    let count = |(name, entry): (&'_ String, &TableEntry)| match entry.value.kind {
        ValueKind::Integer(Some(count @ 1..=MAX)) if super::regions::is_name(name) => Some(count as u64),
        _ => None,
    };
    let counts = regions.iter().map(|entry| Some((entry.0.as_str(), count(entry)?)));
    counts.collect::<Option<Vec<_>>>().filter(|counts| !counts.is_empty())
}

/// Distributes `total` in proportion to `sizes`. Each share is rounded down to at least 1; then shares with the largest
/// rounding error are corrected by 1 until the sum is right.
fn distribute(total: u64, sizes: &[u64]) -> Vec<u64> {
    let sum: u128 = sizes.iter().map(|size| u128::from(*size)).sum();
    let exact_times_sum = |size: u64| u128::from(total) * u128::from(size);
    let mut shares: Vec<u64> =
        sizes.iter().map(|size| ((exact_times_sum(*size) / sum) as u64).max(1)).collect();
    // How much is missing from a share, multiplied by `sum` so that it is a whole number.
    let missing =
        |index: usize, share: u64| exact_times_sum(sizes[index]) as i128 - (u128::from(share) * sum) as i128;
    loop {
        let distributed: u64 = shares.iter().sum();
        let indices = 0..shares.len();
        // Of equal errors, the first is corrected.
        let next = match distributed.cmp(&total) {
            std::cmp::Ordering::Equal => return shares,
            std::cmp::Ordering::Less => {
                indices.min_by_key(|index| -missing(*index, shares[*index])).map(|index| (index, 1))
            }
            std::cmp::Ordering::Greater => {
                let reducible = indices.filter(|index| shares[*index] > 1);
                reducible.min_by_key(|index| missing(*index, shares[*index])).map(|index| (index, -1))
            }
        };
        let Some((index, step)) = next else { return shares };
        shares[index] = shares[index].saturating_add_signed(step);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regions_keep_their_proportions_and_have_at_least_one_node() {
        for (total, sizes, distributed) in [
            (500, &[100, 250, 150][..], &[100, 250, 150][..]),
            (100, &[100, 250, 150], &[20, 50, 30]),
            (1000, &[100, 250, 150], &[200, 500, 300]),
            (10, &[1, 1, 1], &[4, 3, 3]),
            (3, &[1, 1, 998], &[1, 1, 1]),
            (100, &[1, 1, 998], &[1, 1, 98]),
            (5, &[1, 1, 1, 1, 1], &[1, 1, 1, 1, 1]),
            (4_000_000_000, &[1, 4_000_000_000], &[1, 3_999_999_999]),
        ] {
            assert_eq!(distribute(total, sizes), distributed, "{total} in {sizes:?}");
        }
    }

    #[test]
    fn the_setting_changes_nodes_or_regions() {
        let set = |text: &str, nodes| {
            let document = Document::parse("a.toml", text).expect("TOML");
            cluster_size_setting(&document, nodes).map(|(path, value)| format!("{path}={value}"))
        };
        assert_eq!(set("cluster.nodes = 3", 100).as_deref(), Ok("cluster.nodes=100"));
        assert_eq!(set("", 100).as_deref(), Ok("cluster.nodes=100"));
        let regions = "cluster.regions = { eu = 3, us = 1 }";
        assert_eq!(set(regions, 100).as_deref(), Ok("cluster.regions={ \"eu\" = 75, \"us\" = 25 }"));
        assert_eq!(set(regions, 2).as_deref(), Ok("cluster.regions={ \"eu\" = 1, \"us\" = 1 }"));
        assert!(
            set(regions, 1).is_err_and(|error| error
                .to_string()
                .contains("each of the 2 regions needs at least one node"))
        );
    }
}
