//! `hbsim sweep --sweep nodes=…`

use crate::csv_table::CsvTable;
use crate::program::{hbsim_ok, shows};

fn sweep(nodes: &str, cases: &str, more: &[&str]) -> String {
    let (nodes, cases) = (format!("nodes={nodes}"), format!("case={cases}"));
    let arguments =
        ["sweep", "cluster-size", "--sweep", &nodes, "--sweep", &cases, "--replications", "2"];
    hbsim_ok(&[&arguments, more].concat()).stdout
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_answer_says_where_overload_begins_and_where_it_cannot() {
    let (slow, mixed) = ("centralized at 2 ms", "centralized at 2 ms,hierarchical at 2 ms,swim");
    for (nodes, cases, expected, unexpected) in [
        (
            "400,700",
            slow,
            "Overload begins between 400 and 700 nodes. The sizes without",
            "not simulated",
        ),
        ("495,505", slow, "Overload begins between 495 and 505 nodes.", "not simulated"),
        ("700,800", slow, "Overload begins at 700 nodes or fewer.", "A crash is detected"),
        ("400,700", slow, "s, overload", "A node is"),
        ("700", mixed, "A node is overloaded (centralized at 2 ms).", "Overload begins"),
        ("600", "pull at 2 ms,swim", "In the other cases, a crash is detected", "after 0 s"),
        ("100,400", slow, "No false positives.", "Overload"),
        (
            "400,700",
            mixed,
            "700 nodes for centralized at 2 ms. The sizes without",
            "False positives were seen",
        ),
        ("10,20", mixed, "Overload is not simulated for swim,", "Overload begins"),
        ("10,20", "gossip,swim", "Overload is not simulated, because", "Overload begins"),
    ] {
        let text = sweep(nodes, cases, &[]).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(shows(&text, expected) && !text.contains(unexpected), "{nodes} {cases}: {text}");
    }
}

#[test]
fn the_limit_depends_on_the_messages_that_arrive_and_not_on_pauses() {
    for (change, nodes, limit) in [
        ("faults.1={kind='pause',nodes='m0',at='40s',for='16s'}", "20,50", None),
        (
            "faults.1={kind='pause',nodes='m0',at='35s',for='60s'}",
            "100,700",
            Some("between 100 and 700"),
        ),
        ("interval=2s", "700,1500", Some("between 700 and 1500")),
        (
            "faults.1={kind='slow',nodes='m0',at='0s',added_delay='1800us'}",
            "100,300",
            Some("between 100 and 300"),
        ),
    ] {
        let text = sweep(nodes, "centralized at 2 ms", &["--set", change]);
        let found =
            text.split_once("Overload begins ").and_then(|(_, rest)| rest.split(" nodes").next());
        assert_eq!(found, limit, "{change}: {text}");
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
        let (own_size, usual_size) = (bytes / messages, all_bytes / all_messages);
        assert!(
            (own_size / usual_size - 1.0).abs() < 1e-6,
            "{}: {own_size} B, not {usual_size} B",
            row.text("case")
        );
    }
}
