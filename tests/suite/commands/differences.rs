//! `compare` finds small differences, and seldom claims one that does not exist.

use hbsim::{Request, ScenarioInput, Session};

const SMALL: &str = "duration = '2m'\ncluster.nodes = 20
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '2500ms' }
    faults = [{ kind = 'crash', nodes = 'random:2', at = { between = ['100s', '110s'] } }]";

/// The row of the table that divides the results of `other` by those of `first`.
fn compare(first: ScenarioInput, other: ScenarioInput) -> String {
    let scenarios = vec![first.set("name", "a"), other.set("name", "b")];
    let request = Request::Compare { scenarios, sources: Vec::new() };
    let text =
        Session::new().threads(1).answer(&request).expect("they are valid").to_markdown(true);
    let (_, ratios) = text.split_once("Compared with a").expect("a section");
    ratios.lines().find(|line| line.starts_with("| b |")).expect("a row").to_owned()
}

#[test]
fn a_small_difference_is_found() {
    let readme = ScenarioInput::built_in("which-topology").expect("the README's file");
    let answer = compare(readme.clone(), readme.set("timeout", "5500ms"));
    assert!(answer.ends_with("| 0.915 times (0.857–0.98) |"), "{answer}");
}

#[test]
#[ignore = "long: run by .ci/all"]
#[expect(clippy::print_stdout, reason = "the counts are worth knowing if the test passes, too")]
fn designs_with_equal_truth_differ_for_at_most_one_seed_in_twenty() {
    const SEEDS: u32 = 400;
    let loss = "{kind='degrade',nodes='all',at='0s',loss=0.05}";
    let monitor = "{kind='pause',nodes='m0',mtbf='1m',for={kind='exponential',mean='1s'}}";
    // A node is cut off equally often in both, but in the second together with all others.
    let singly = "{kind='partition',isolate='each',mtbf='8m',for='4s'}";
    let together = "{kind='partition',isolate='all',mtbf='8m',for='4s'}";

    for (first, other) in [(loss, loss), (monitor, monitor), (singly, together), (together, singly)]
    {
        for runs in [5, 20] {
            let design = |fault, seed| {
                let scenario = ScenarioInput::new("small", SMALL).set("replications", runs);
                scenario.set("faults.1", fault).set("seed", seed)
            };
            // With the same seed, equal designs would have the same runs.
            let offset = if first == other { SEEDS } else { 0 };
            let answers =
                (0..SEEDS).map(|seed| compare(design(first, seed), design(other, seed + offset)));
            let claims = answers
                .filter(|answer| answer.contains(" times") || answer.contains("more"))
                .count() as u32;
            println!("{first} and {other}, {runs} runs: {claims} claims");
            assert!(claims <= SEEDS / 20);
        }
    }
}
