//! Randomly damaged scenarios are accepted or rejected with a message. They never cause a panic.

use std::fs;
use std::panic::{UnwindSafe, catch_unwind};

use hbsim_base::config::Document;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::sweep::Sweep;
use hbsim_test_support::built_in::scenarios;
use hbsim_test_support::project;
use hbsim_test_support::slice::slice;

/// A SplitMix64 generator. It gives the same cases on every machine.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = self.0;
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^ (bits >> 31)
    }

    fn below(&mut self, count: usize) -> usize {
        (self.next() % count.max(1) as u64) as usize
    }
}

/// Fragments of TOML and of scenarios that are inserted at random places.
const SCENARIO_FRAGMENTS: &[&str] = &[
    "\"",
    "'",
    "[",
    "]",
    "{",
    "}",
    "=",
    ".",
    ",",
    "#",
    "\n",
    "\\",
    "-",
    "e",
    "inf",
    "nan",
    "0",
    "-1",
    "999999999999999999999",
    "1e309",
    "\"0s\"",
    "\"3650d\"",
    "\"n0..n99\"",
    "\"each\"",
    "\"region:eu\"",
    "[[faults]]",
    "[expect]",
    "kind = \"mixture\"",
    "for = {}",
    "at = {}",
    "every = \"1ns\"",
    "\u{feff}",
    "\u{202e}",
    "ä",
    "\0",
];

/// Fragments of sweeps.
const SWEEP_FRAGMENTS: &[&str] = &[
    "[sweep]",
    "[[sweep]]",
    "..",
    " step ",
    " log ",
    "..5",
    "\"1..3\"",
    "seed = ",
    "where = ",
    "{}",
    "[]",
    "[[]]",
    "and ",
    "not ",
    "(",
    ">= 2",
    "5s",
    "\"0..99999\"",
];

/// Changes, deletes, copies or inserts a few bytes or a line.
fn damage(bytes: &mut Vec<u8>, fragments: &[&str], random: &mut Random) {
    let at = random.below(bytes.len());
    let length = 1 + random.below(12);
    let end = (at + length).min(bytes.len());
    match random.below(6) {
        0 if at < bytes.len() => bytes[at] ^= 1 << random.below(8),
        1 if at < bytes.len() => bytes[at] = random.next() as u8,
        2 => drop(bytes.drain(at..end)),
        3 => {
            let copy = bytes[at..end].to_vec();
            let to = random.below(bytes.len());
            bytes.splice(to..to, copy);
        }
        4 => drop(bytes.splice(at..at, fragments[random.below(fragments.len())].bytes())),
        _ => {
            // Move or copy a whole line, so that keys are missing or duplicate.
            let mut lines: Vec<Vec<u8>> =
                bytes.split(|byte| *byte == b'\n').map(<[u8]>::to_vec).collect();
            let from = random.below(lines.len());
            let to = random.below(lines.len());
            let line = if random.below(2) == 0 { lines.remove(from) } else { lines[from].clone() };
            lines.insert(to.min(lines.len()), line);
            *bytes = lines.join(&b'\n');
        }
    }
}

/// How many damaged files were accepted and rejected.
#[derive(Default)]
struct Counts {
    accepted: u32,
    rejected: u32,
}

impl Counts {
    /// Reads a damaged file, and fails if that panics.
    fn add(&mut self, bytes: &[u8], read: impl FnOnce() -> Result<(), hbsim::Error> + UnwindSafe) {
        match catch_unwind(read) {
            Ok(Ok(())) => self.accepted += 1,
            Ok(Err(error)) => {
                let message = error.to_string();
                self.rejected += 1;
                assert!(message.contains("--> damaged.toml"), "{message}");
                assert!(message.contains("nothing was run"), "{message}");
            }
            Err(_) => panic!("this file causes a panic:\n{}", String::from_utf8_lossy(bytes)),
        }
    }
}

#[test]
fn a_damaged_scenario_never_causes_a_panic() {
    damage_each_scenario(&Vec::from_iter(0..150));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn many_more_damaged_scenarios_never_cause_a_panic() {
    damage_each_scenario(&slice(200, 150..1500));
}

fn damage_each_scenario(cases: &[u64]) {
    let built_in = scenarios().into_iter().map(|name| format!("scenarios/{name}.toml"));
    let all_keys = ["every-distribution", "all-that-goes-wrong"]
        .map(|name| format!("tests/data/all-keys/{name}.toml"));
    let mut counts = Counts::default();
    for (number, file) in built_in.chain(all_keys).enumerate() {
        let original = fs::read(project().join(file)).expect("the scenario can be read");
        for case in cases {
            let mut random = Random((number as u64) << 32 | case);
            let mut bytes = original.clone();
            for _ in 0..=random.below(4) {
                damage(&mut bytes, SCENARIO_FRAGMENTS, &mut random);
            }
            counts.add(&bytes, || {
                let text = Document::decode_text("damaged.toml", &bytes)?;
                let document = Document::parse("damaged.toml", &text)?;
                Scenario::read(&document).map(drop)
            });
        }
    }
    let Counts { accepted, rejected } = counts;
    assert!(accepted > 500 && rejected > 1_000, "{accepted} accepted, {rejected} rejected");
}

#[test]
fn a_damaged_sweep_never_causes_a_panic() {
    const CASES: u64 = 2_000;
    let mut counts = Counts::default();
    for (number, name) in ["all-ways-to-write", "faults"].into_iter().enumerate() {
        let original =
            fs::read(project().join(format!("tests/data/sweeps/{name}.toml"))).expect("a sweep");
        for case in 0..CASES {
            let mut random = Random((number as u64) << 32 | case);
            let mut bytes = original.clone();
            for _ in 0..=random.below(3) {
                let fragments = [SCENARIO_FRAGMENTS, SWEEP_FRAGMENTS][random.below(2)];
                damage(&mut bytes, fragments, &mut random);
            }
            counts.add(&bytes, || {
                let text = Document::decode_text("damaged.toml", &bytes)?;
                let mut document = Document::parse("damaged.toml", &text)?;
                let sweep = Sweep::extract(&mut document, &[], &[])?;
                assert_eq!(sweep.labels(sweep.combinations() - 1).len(), sweep.columns().len());
                sweep.cells(&document).take(5).try_for_each(|cell| cell.map(drop))
            });
        }
    }
    let Counts { accepted, rejected } = counts;
    assert!(accepted > 200 && rejected > 500, "{accepted} accepted, {rejected} rejected");
}
