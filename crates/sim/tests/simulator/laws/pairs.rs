//! The laws hold for all pairs of faults in a cluster of five nodes.
//!
//! Nearly all known defects of overlapping faults needed only two, but some showed in just three
//! of 40,000 pairs. So all pairs are tried, instead of drawing some.

use hbsim_test_support::generated::on_all_cores;
use hbsim_test_support::slice::slice;

use super::{Fault, Kind, NEVER, Setting};

/// The keys of a topology, and the targets of faults besides the members n0 and n1.
const DESIGNS: [(&str, &[&str]); 13] = [
    ("'centralized'", &["m0"]),
    ("'centralized', monitors = 3, quorum = 2", &["m0", "m1"]),
    ("'centralized', monitors = 2, redundancy = 'standby'", &["m0", "m1"]),
    ("'centralized', replaced_after = '10s'", &["m0"]),
    ("'pull'", &["m0"]),
    ("'pull', monitors = 3, quorum = 3", &["m0"]),
    ("'hierarchical', groups = 2, coordinators = 2", &["c-0-0", "c-0-1", "g0"]),
    ("'gossip'", &[]),
    ("'swim', reconnect_interval = '10s'", &[]),
    ("'peers'", &[]),
    ("'pairs'", &[]),
    ("'leader', election_timeout = '3s'", &["leader"]),
    ("'lease'", &["leader", "m0"]),
];

/// The periods of the two faults, in seconds. The timeout is 5 s.
const OVERLAPS: [[(u64, u64); 2]; 10] = [
    [(20, 40), (20, 40)],       // equal
    [(20, 40), (20, 30)],       // same start
    [(20, 40), (21, 23)],       // inside, before the verdict
    [(20, 40), (30, 40)],       // same end
    [(20, 40), (30, 50)],       // overlapping
    [(20, 23), (23, 26)],       // touching
    [(20, 40), (41, 50)],       // following
    [(20, NEVER), (35, 50)],    // the first stays
    [(20, 40), (30, NEVER)],    // the second stays
    [(20, NEVER), (35, NEVER)], // both stay
];

/// Where the first fault is split, which is before any verdict.
const SPLIT: u64 = 22;
/// By then, all must be well again.
const LATE: [&str; 2] = ["duration=150s", "warmup=140s"];

#[test]
fn the_laws_hold_for_some_pairs_of_faults() {
    check(slice(1500, all_cases()));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_laws_hold_for_all_pairs_of_faults() {
    check(all_cases());
}

/// The keys of a topology, and two faults.
type Case = (&'static str, [Fault; 2]);

fn all_cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for (topology, roles) in DESIGNS {
        let mut faults = Vec::new();
        for &target in ["n0", "n1"].iter().chain(roles) {
            let kinds = Kind::ALL.into_iter().filter(|kind| can_have(topology, target, *kind));
            faults.extend(kinds.map(|kind| (kind, target)));
        }

        let during = |(kind, target), (start, end)| Fault { kind, target, start, end };
        // n1 only stands for "another member", so it never comes first.
        for &first in faults.iter().filter(|(_, target)| *target != "n1") {
            for &second in &faults {
                for [one, other] in OVERLAPS {
                    cases.push((topology, [during(first, one), during(second, other)]));
                }
            }
        }
    }
    cases
}

fn can_have(topology: &str, target: &str, kind: Kind) -> bool {
    let is_member = ["n0", "n1", "leader"].contains(&target);
    let has_fixed_members =
        ["peers", "pairs", "leader", "lease"].iter().any(|name| topology.contains(name));
    match kind {
        Kind::Leave => is_member && !has_fixed_members,
        Kind::Hang | Kind::Stall => is_member,
        Kind::Clock => target != "leader",
        _ => true,
    }
}

#[expect(clippy::print_stdout, reason = "the figure for the documents")]
fn check(cases: Vec<Case>) {
    let count = cases.len();
    let checked = on_all_cores(cases, |(topology, faults @ [first, second])| {
        let text = format!(
            "duration = '70s'
            cluster = {{ nodes = 5, heartbeats_by = 'application' }}
            topology = {{ kind = {topology}, interval = '1s' }}
            detector = {{ kind = 'timeout', timeout = '5s' }}
            clients.rate = '100/s'"
        );
        let setting = Setting { text, own_faults: 0 };
        setting
            .past_does_not_change(&[first], second)
            .and(setting.everything_heals(&faults, &LATE))
            .and(setting.spelling_does_not_matter(&faults, SPLIT))
            .map_err(|reason| format!("{topology} | [{first}, {second}] | {reason}"))
    });
    if let Err(failures) = checked {
        panic!("{failures}{} of {count} pairs break a law", failures.lines().count());
    }
    println!("The laws hold for {count} pairs.");
}
