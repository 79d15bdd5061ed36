//! Tests of named cases.

use hbsim_base::config::Value;

use super::{extract, labels, shows};
use crate::sweep::Combination;

/// The value at `path` in the documents of all combinations, as TOML; empty if there is none.
fn values_at(sweep: &str, path: &str) -> Vec<String> {
    let (document, sweep) = extract(sweep, &[], &[]).expect(sweep);
    let steps: Vec<String> = path.split('.').map(str::to_owned).collect();
    let at = |position| {
        let document =
            sweep.document(&document, Combination::at(position as u32)).expect("a document");
        Value::get(document.root(), &steps).map_or_default(|value| value.kind.to_string())
    };
    (0..sweep.combinations()).map(at).collect()
}

#[test]
fn a_case_sets_several_keys_under_one_name() {
    for (sweep, path, values) in [
        (
            "[sweep.cases.quiet]\n[sweep.cases.bad]\n'network.loss' = 0.1",
            "network.loss",
            &["", "0.1"][..],
        ),
        ("[sweep.cases.b]\nseed = 1\n[sweep.cases.a]\nseed = 2", "seed", &["1", "2"]),
        // Nested tables continue the path, tables in braces are values.
        ("sweep.cases = { a = { 'network.loss' = 0.1 } }", "network.loss", &["0.1"]),
        (
            "[sweep.cases.a.detector]\nmisses = 7",
            "detector",
            &["{ kind = \"misses\", misses = 7 }"],
        ),
        (
            "[sweep.cases.a]\ndetector.misses = 7",
            "detector",
            &["{ kind = \"misses\", misses = 7 }"],
        ),
        ("[sweep.cases.a]\ndetector = { kind = 'phi' }", "detector", &["{ kind = \"phi\" }"]),
        // Whole tables are set before their keys.
        (
            "[sweep.cases.a]\n'detector.window' = 9\ndetector = { kind = 'phi' }",
            "detector",
            &["{ kind = \"phi\", window = 9 }"],
        ),
        (
            "[sweep]\n'detector.window' = [8, 9]\n[sweep.cases.a]\ndetector = { kind = 'phi' }",
            "detector",
            &["{ kind = \"phi\", window = 8 }", "{ kind = \"phi\", window = 9 }"],
        ),
        // Lists are values. The index after the last item appends one.
        ("[[sweep.cases.a.faults]]\nat = '1m'", "faults", &["[{ at = \"1m\" }]"]),
        (
            "[[faults]]\nat = '1m'\n[sweep.cases.a]\n[sweep.cases.b]\n'faults.1' = { at = '2m' }",
            "faults",
            &["[{ at = \"1m\" }]", "[{ at = \"1m\" }, { at = \"2m\" }]"],
        ),
    ] {
        assert_eq!(values_at(sweep, path), values, "{sweep}");
    }
}

#[test]
fn cases_are_the_first_axis_and_labelled_by_their_names() {
    let cases = "[sweep]\nseed = [1, 2]\n[sweep.cases.quiet]\n[sweep.cases.\"GC pauses\"]\n\
        'network.loss' = 0.1";
    let (_, sweep) = extract(cases, &[], &[]).expect("a sweep");
    assert_eq!(sweep.columns(), ["case", "seed"]);
    assert_eq!(labels(&sweep), ["quiet,1", "quiet,2", "GC pauses,1", "GC pauses,2"]);
    // The command line can select some of them.
    for (argument, cells) in [
        ("case=GC pauses", &["GC pauses,1", "GC pauses,2"][..]),
        ("case=GC pauses,quiet", &["GC pauses,1", "GC pauses,2", "quiet,1", "quiet,2"]),
    ] {
        let (_, sweep) = extract(cases, &[argument], &[]).expect(argument);
        assert_eq!(labels(&sweep), cells);
    }
}

#[test]
fn cases_keep_the_traffic_if_they_set_only_detector_and_verdict() {
    for (cases, detectors) in [
        (
            "[sweep.cases.a]\n'detector.misses' = 4\n[sweep.cases.b]\n\
             'verdict.confirm_after' = '1s'",
            true,
        ),
        ("[sweep.cases.a]\n[sweep.cases.b]\n'detector.misses' = 4", true),
        ("[sweep.cases.a]\n'detector.misses' = 4\n[sweep.cases.b]\n'network.loss' = 0.1", false),
        ("[sweep.cases.a]\n'network.loss' = 0.1", false),
    ] {
        let (_, sweep) = extract(cases, &[], &[]).expect(cases);
        assert_eq!(sweep.axes()[0].changes_detection_only(), detectors, "{cases}");
    }
}

#[test]
fn errors_in_cases_have_a_position() {
    for (sweep, words) in [
        ("[sweep]\ncases = 3", "a.toml:5:1: `cases` must be a table of named cases, found 3"),
        ("[[sweep.cases]]\nseed = 1", "`cases` must be a table of named cases, found a list"),
        ("[sweep.cases]", "there are no cases"),
        ("[sweep]\nseed = [1]\ncases = {}", "a.toml:6:1: there are no cases"),
        ("[sweep.cases]\nquiet = 3", "a.toml:5:1: the case `quiet` must be a table, found 3"),
        ("[sweep.cases.' ']", "this is not a valid name for a case"),
        ("[sweep.cases.a]\n'a..b' = 1", "a.toml:5:1: `a..b` is not a path"),
        ("[sweep.cases.a]\n'sweep.seed' = 1", "a.toml:5:1: a sweep cannot sweep itself"),
        (
            "[sweep]\nseed = [1]\n[sweep.cases.a]\nseed = 1",
            "a.toml:7:1: `seed` is swept and also set in the case `a`",
        ),
        (
            "[sweep]\n'detector.misses' = [1]\n[sweep.cases.a]\n\
             detector = { kind = 'misses', misses = 1 }",
            "a.toml:7:1: `detector.misses` is swept and also set in the case `a`",
        ),
        (
            "[sweep]\ndetector = [{ kind = 'misses', misses = 1 }]\n[sweep.cases.a]\n\
             'detector.misses' = 1",
            "a.toml:7:1: `detector` is swept and also set in the case `a`",
        ),
        (
            "[sweep.cases.a]\n'seed' = 1\n'seed ' = 2",
            "a.toml:6:1: `seed` is set twice in the case `a`",
        ),
        (
            "[sweep.cases.a]\nnetwork = { loss = 0.1 }\n'network.loss' = 0.2",
            "a.toml:6:1: `network.loss` is set twice in the case `a`",
        ),
    ] {
        let page = extract(sweep, &[], &[]).expect_err(sweep);
        assert!(shows(&page, words), "{sweep}: {words}\n{page}");
        assert!(page.contains("1 error in a.toml") || !words.contains("a.toml"), "{page}");
    }
    for (argument, words) in [
        ("case=quite", "--sweep case=quite: there is no case `quite`"),
        ("case=quiet,quiet", "`quiet` appears twice"),
    ] {
        let page = extract("[sweep.cases.quiet]", &[argument], &[]).expect_err(argument);
        assert!(shows(&page, words), "{argument}: {words}\n{page}");
    }
    let page = extract("", &["case=quiet"], &[]).expect_err("no cases");
    assert!(page.contains("this sweep has no cases"), "{page}");
}

#[test]
fn an_argument_that_every_case_overrides_is_rejected() {
    for (cases, is_rejected) in [
        ("[sweep.cases.a]\nseed = 1\n[sweep.cases.b]\nseed = 2", true),
        ("[sweep.cases.a]\n[sweep.cases.b]\nseed = 2", false),
    ] {
        let text = format!("{}{cases}", super::SMALL);
        let mut document = hbsim_base::config::Document::parse("a.toml", &text).expect("TOML");
        document.set("seed=7").expect("a value");
        let error =
            super::Sweep::extract(&mut document, &[], &[]).err().map_or_default(String::from);
        assert_eq!(
            error.contains("`--set seed=7` has no effect: every case sets `seed`"),
            is_rejected,
            "{error}"
        );
    }
}
