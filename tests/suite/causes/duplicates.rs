//! Messages that the network duplicates.

use super::{run, scenario};

#[test]
fn both_copies_of_a_duplicated_message_are_counted() {
    let runs = run(&scenario(
        r#"
            duration = "20500ms"
            network.duplicate = 1.0
            detector = { kind = "timeout", timeout = "3s" }
            faults = [
                { kind = "partition", isolate = "n0", at = "5s", for = "4500ms" },
            ]"#,
    ));
    let traffic = &runs[0].traffic;
    // Three nodes send at 0 s, 1 s … 20 s. The partition blocks five heartbeats before they are
    // duplicated.
    let counts = [
        traffic.sent[0],
        traffic.delivered[0],
        traffic.lost[0],
        traffic.blocked[0],
        traffic.dropped[0],
    ];
    assert_eq!(counts, [63, 2 * (63 - 5), 0, 5, 0]);
}
