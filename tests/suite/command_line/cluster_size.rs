//! `hbsim sweep --sweep nodes=…`

use crate::csv_table::CsvTable;
use crate::program::{hbsim_ok, shows};

fn sweep(nodes: &str, cases: &str, more: &[&str]) -> String {
    let (nodes, cases) = (format!("nodes={nodes}"), format!("case={cases}"));
    let arguments = ["sweep", "cluster-size", "--sweep", &nodes, "--sweep", &cases, "--replications", "2"];
    hbsim_ok(&[&arguments, more].concat()).stdout
}

#[test]
fn the_answer_says_where_overload_begins_and_where_it_cannot() {
    let (slow, mixed) = ("centralized at 2 ms", "centralized at 2 ms,hierarchical at 2 ms,swim");
    for (nodes, cases, expected, unexpected) in [
        ("400,700", slow, "Overload begins between 400 and 700 nodes. The following is without", "No limit"),
        ("490,530", slow, "Overload begins between 490 and 530 nodes.", "No limit"),
        ("700,800", slow, "Overload begins at 700 nodes or fewer.", "A crash is detected"),
        ("100,400", slow, "No false positives.", "Overload"),
        ("400,700", mixed, "700 nodes for centralized at 2 ms. The following", "False positives were seen"),
        ("10,20", mixed, "No limit is simulated for swim,", "Overload"),
        ("10,20", "gossip,swim", "No limit is simulated, because", "Overload"),
    ] {
        let text = sweep(nodes, cases, &[]).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(shows(&text, expected) && !text.contains(unexpected), "{nodes} {cases}: {text}");
    }
}

#[test]
fn the_main_columns_have_the_load_of_the_busiest_node() {
    let table =
        CsvTable::parse(&sweep("50,100", "centralized at 2 ms,pull at 2 ms,gossip", &["--format", "csv"]));
    for row in table.rows() {
        let [all_messages, all_bytes, messages, bytes] =
            ["messages_per_s", "bytes_per_s", "busiest_node_messages_per_s", "busiest_node_bytes_per_s"]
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
