//! The cause of each wrong opinion is correct. The scenarios here are small enough that the cause
//! is known.
//!
//! Each cause occurs under every topology in which it is possible. `docs/reference/metrics.md` says
//! which cause counts if several apply.

mod latency;
mod loss;
mod observer;
mod overload;
mod partition;
mod pause;
mod recovery;
mod relay;
mod start_up;

use hbsim_engine::outcome::{Cause, WrongOpinion};
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::runs::{first_run, read};

/// A scenario and the wrong opinions in it.
struct Case {
    name: &'static str,
    /// The keys that differ from the defaults of [`scenario`].
    scenario: &'static str,
    wrong_opinions: WrongOpinions,
}

/// All wrong opinions of a run.
enum WrongOpinions {
    /// One row for each, below a heading. The opinion is held `by` an observer, and is one `of` a
    /// subject. `start` and `end` are in seconds, and so is `heard`, the time of the last heartbeat.
    /// `lost`, `blocked`, `waiting` and `unsent` count the messages since then. `late` is how late
    /// the next heartbeat was. `-` means none.
    Rows(&'static [&'static str]),
    /// The pairs of observer and cause that occur. `*` is any observer.
    Causes(&'static [(&'static str, Cause)]),
}

/// Reads a scenario. By default, three nodes send a heartbeat each full second to a monitor with a
/// timeout of 3.5 s.
fn scenario(text: &str) -> Scenario {
    let mut complete = String::new();
    // With one region, a hierarchy has one active coordinator.
    let size = if text.contains("hierarchical") { "cluster.regions.all" } else { "cluster.nodes" };
    for (key, value) in [
        ("duration", "\"30s\""),
        (size, "3"),
        ("topology", "{ kind = \"centralized\", phase = \"aligned\" }"),
        ("detector", "{ kind = \"timeout\", timeout = \"3500ms\" }"),
    ] {
        let is_set =
            text.lines().any(|line| line.trim_start().trim_start_matches('[').starts_with(key));
        // SWIM takes no detector.
        if !(is_set || key == "detector" && text.contains("swim")) {
            complete += &format!("{key} = {value}\n");
        }
    }
    complete += text;
    read(&complete)
}

/// A wrong opinion as in [`WrongOpinions::Rows`].
fn row(scenario: &Scenario, opinion: &WrongOpinion) -> String {
    let WrongOpinion { pair, start, end, ending, cause, last_heartbeat, missing, late } = opinion;
    let [observer, subject] = [pair.observer, pair.subject].map(|node| scenario.node_name(node));
    let [start, end] = [start, end].map(|time| seconds(time.nanos()));
    let last_heartbeat = last_heartbeat.map_or("-".to_owned(), |time| seconds(time.nanos()));
    let late = late.map_or("-".to_owned(), |span| seconds(span.nanos()));
    let ending = ending.name();
    let cause = cause.name();
    let [lost, blocked, waiting, not_sent] =
        [missing.lost, missing.blocked, missing.waiting(), missing.not_sent];
    format!(
        "{observer} {subject} {start} {end} {ending} {cause} {last_heartbeat} {lost} {blocked} \
         {waiting} {not_sent} {late}"
    )
}

/// Nanoseconds as seconds, without zeros at the end.
fn seconds(nanos: u64) -> String {
    let text = format!("{}.{:09}", nanos / 1_000_000_000, nanos % 1_000_000_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

impl WrongOpinions {
    fn matches(&self, scenario: &Scenario, opinions: &[WrongOpinion]) -> bool {
        match self {
            WrongOpinions::Rows(rows) => {
                let expected =
                    rows.iter().map(|row| Vec::from_iter(row.split_whitespace()).join(" "));
                opinions.iter().map(|opinion| row(scenario, opinion)).eq(expected)
            }
            WrongOpinions::Causes(expected) => {
                let is_one = |opinion: &WrongOpinion, (observer, cause): &(&str, Cause)| {
                    let name = scenario.node_name(opinion.pair.observer);
                    (*observer == "*" || *observer == name) && opinion.cause == *cause
                };
                let is_expected = |opinion| expected.iter().any(|one| is_one(opinion, one));
                let occurs = |one| opinions.iter().any(|opinion| is_one(opinion, one));
                opinions.iter().all(is_expected) && expected.iter().all(occurs)
            }
        }
    }
}

fn is_gossip(scenario: &Scenario) -> bool {
    scenario.topology.kind() == "gossip"
}

/// Runs each case and compares the wrong opinions.
fn check(cases: &[Case]) {
    let mut failures = String::new();
    for Case { name, scenario: text, wrong_opinions } in cases {
        let scenario = scenario(text);
        let outcome = &first_run(&scenario).outcome;
        let mut causes = [0; Cause::ALL.len()];
        outcome.wrong_opinions.iter().for_each(|opinion| causes[opinion.cause as usize] += 1);
        // Gossip only finds these causes for the list, so its results do not count them.
        let counted = if is_gossip(&scenario) { [0; Cause::ALL.len()] } else { causes };
        let is_correct = wrong_opinions.matches(&scenario, &outcome.wrong_opinions)
            && counted == outcome.wrong_opinions_by_cause;
        if !is_correct {
            let rows =
                outcome.wrong_opinions.iter().take(20).map(|opinion| row(&scenario, opinion));
            let rows = rows.collect::<Vec<_>>().join("\n  ");
            failures += &format!("{name}: {causes:?}\n  {rows}\n{text}\n\n");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}
