//! Changes the number of nodes of a scenario (`--nodes`, `--set nodes=…`, `--sweep nodes=…`).

use std::cmp::Ordering;

use hbsim_base::config::{Document, Value, ValueKind, parse_path};
use hbsim_base::error::SourceLocation;

use crate::scenario::tables::regions::is_name;

/// The size of a region is a `u32`. The actual limit is checked when the scenario is read.
const MAX_NODES: i64 = u32::MAX as i64;

/// The path of the number of nodes.
pub const NODES_KEY: &str = "cluster.nodes";

/// Gives a scenario this number of nodes. Regions keep their proportions as closely as possible,
/// and each has at least one node. `origin` is the argument or sweep that sets the number.
pub(super) fn set_cluster_size(
    document: &mut Document,
    nodes: Value,
    origin: &SourceLocation,
) -> Result<(), String> {
    let Some(regions) = region_sizes(document) else {
        return document.insert(&parse_path(NODES_KEY)?, nodes, origin);
    };

    let count = regions.len();
    let total = match nodes.kind {
        ValueKind::Integer(Some(total)) if (count as i64..=MAX_NODES).contains(&total) => total,
        _ => {
            return Err(format!(
                "each of the {count} regions needs at least one node; use a whole number from \
                 {count}"
            ));
        }
    };

    let (names, sizes): (Vec<String>, Vec<u64>) = regions.into_iter().unzip();
    for (name, size) in names.into_iter().zip(distribute(total as u64, &sizes)) {
        let size =
            Value { kind: ValueKind::Integer(Some(size as i64)), origin: nodes.origin.clone() };
        document.insert(&["cluster".to_owned(), "regions".to_owned(), name], size, origin)?;
    }
    Ok(())
}

/// The number of nodes of each region; `None` if there are no regions, or if they are invalid,
/// which is reported when the scenario is read.
pub(crate) fn region_sizes(document: &Document) -> Option<Vec<(String, u64)>> {
    let ValueKind::Table(regions) = &document.at("cluster.regions")?.kind else { return None };
    let mut sizes = Vec::new();
    for (name, entry) in regions {
        let ValueKind::Integer(Some(size @ 1..=MAX_NODES)) = entry.value.kind else { return None };
        if !is_name(name) {
            return None;
        }
        sizes.push((name.clone(), size as u64));
    }
    if sizes.is_empty() { None } else { Some(sizes) }
}

/// Distributes `total` in proportion to `sizes`. Each share is rounded down, but not below 1. Then
/// the shares with the largest rounding error are corrected by 1 until the sum is right.
///
/// For example, 10 nodes in the proportion 1 : 2 are first 3 and 6, and then 3 and 7.
fn distribute(total: u64, sizes: &[u64]) -> Vec<u64> {
    // `total` and a size each fit into a `u32`, so their product does not overflow.
    let old_total: u64 = sizes.iter().sum();
    let mut shares = Vec::from_iter(sizes.iter().map(|size| (total * size / old_total).max(1)));

    loop {
        // The rounding error of a share, multiplied by `old_total` so that it is a whole number.
        let excess = |index: usize| {
            i128::from(shares[index]) * i128::from(old_total) - i128::from(total * sizes[index])
        };
        let indices = 0..shares.len();
        match shares.iter().sum::<u64>().cmp(&total) {
            Ordering::Equal => return shares,
            Ordering::Less => {
                let too_small = indices.min_by_key(|&index| excess(index));
                shares[too_small.expect("there is a region")] += 1;
            }
            Ordering::Greater => {
                let reducible = indices.filter(|&index| shares[index] > 1);
                let too_large = reducible.min_by_key(|&index| -excess(index));
                shares[too_large.expect("there are enough nodes for all regions")] -= 1;
            }
        }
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
    fn the_size_changes_nodes_or_regions() {
        let regions = "cluster.regions = { eu = 3, us = 1 }";
        for (text, nodes, expected) in [
            ("cluster.nodes = 3", "100", Ok("cluster.nodes = 100")),
            ("", "100", Ok("cluster.nodes = 100")),
            (regions, "100", Ok("cluster.regions = { eu = 75, us = 25 }")),
            (regions, "2", Ok("cluster.regions = { eu = 1, us = 1 }")),
            (
                regions,
                "1",
                Err("each of the 2 regions needs at least one node; use a whole number from 2"),
            ),
        ] {
            let parse = |text| Document::parse("a.toml", text).expect("TOML");
            let origin = SourceLocation::Document;
            let mut document = parse(text);
            let nodes = Value::from_argument(nodes, &origin).expect("a number");
            let changed = set_cluster_size(&mut document, nodes, &origin)
                .map(|()| document.root().kind.to_string());
            let expected =
                expected.map(|text| parse(text).root().kind.to_string()).map_err(str::to_owned);
            assert_eq!(changed, expected, "{text}");
        }
    }
}
