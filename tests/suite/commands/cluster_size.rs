//! `hbsim sweep --sweep nodes=…`

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{command, run};

fn sweep(nodes: &str, cases: &str, more: &[&str]) -> String {
    let nodes = format!("nodes={nodes}");
    let cases = format!("case={cases}");
    let arguments =
        ["sweep", "cluster-size", "--sweep", &nodes, "--sweep", &cases, "--replications", "2"];
    // In a wide table, each mark is at the end of its row.
    let output = run(command(&[&arguments, more].concat()).env("COLUMNS", "200"));
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    output.stdout
}

/// The first word of each row that is marked as overloaded.
fn overloaded(text: &str) -> Vec<&str> {
    // Overload is the first finding, so it has one star.
    let has_overload =
        Vec::from_iter(text.split_whitespace()).join(" ").contains("it can handle (*)");
    text.lines()
        .filter(|line| has_overload && line.ends_with("  *"))
        .filter_map(|line| line.split_whitespace().next())
        .collect()
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_overloaded_rows_are_marked() {
    let slow = "centralized at 2 ms";
    let mixed = "centralized at 2 ms,hierarchical at 2 ms,swim";
    for (nodes, cases, expected) in [
        ("400,700", slow, &["700"][..]),
        ("495,505", slow, &["505"]),
        ("700,800", slow, &["700", "800"]),
        ("100,400", slow, &[]),
        ("700", mixed, &["centralized"]),
        ("600", "pull at 2 ms,swim", &["pull"]),
        ("10,20", mixed, &[]),
    ] {
        let text = sweep(nodes, cases, &[]);
        assert_eq!(overloaded(&text), expected, "{nodes} {cases}: {text}");
        assert!(!text.contains("after 0 s") && !text.contains("not simulated"), "{text}");
    }
}

#[test]
fn the_limit_depends_on_the_messages_that_arrive_and_not_on_pauses() {
    for (change, nodes, limit) in [
        ("faults.1={kind='pause',nodes='m0',at='40s',for='16s'}", "20,50", None),
        ("faults.1={kind='pause',nodes='m0',at='35s',for='60s'}", "100,700", Some("700")),
        ("interval=2s", "700,1500", Some("1500")),
        ("faults.1={kind='slow',nodes='m0',at='0s',added_delay='1800us'}", "100,300", Some("300")),
    ] {
        let text = sweep(nodes, "centralized at 2 ms", &["--set", change]);
        assert_eq!(overloaded(&text), limit.as_slice(), "{change}: {text}");
    }
}

#[test]
fn the_main_columns_have_the_load_of_the_busiest_node() {
    let table = CsvTable::parse(&sweep(
        "50,100",
        "centralized at 2 ms,pull at 2 ms,gossip",
        &["--format", "csv"],
    ));
    for row in table.rows() {
        let [all_messages, all_bytes, messages, bytes] = [
            "messages_per_s",
            "bytes_per_s",
            "busiest_node_messages_per_s",
            "busiest_node_bytes_per_s",
        ]
        .map(|column| row.number(column).expect("a number"));
        // All messages of each of these topologies have the same size.
        let own_size = bytes / messages;
        let usual_size = all_bytes / all_messages;
        assert!(
            (own_size / usual_size - 1.0).abs() < 1e-6,
            "{}: {own_size} B, not {usual_size} B",
            row.text("case")
        );
    }
}
