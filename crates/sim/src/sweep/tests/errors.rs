//! Error messages of sweeps.

use super::{extract, shows};

#[test]
fn errors_have_a_position_a_reason_and_help() {
    for (sweep, words) in [
        ("sweep = 3", &["a.toml:4:1: [sweep] must be a table, found 3"][..]),
        ("[sweep]", &["a.toml:4:2: the sweep has no values", "write a path and its values"]),
        ("[sweep]\nwhere = 'true'", &["the sweep has no values"]),
        (
            "[sweep]\nseed = []",
            &["a.toml:5:8: the list of values is empty", "write a list such as"],
        ),
        ("[sweep]\nseed = 3", &["a.toml:5:8: expected several values, found 3"]),
        ("[sweep]\nseed = true", &["expected several values, found true"]),
        ("[sweep]\ntopology = {}", &["expected several values, found a table"]),
        ("[sweep]\nseed = 'many'", &["a.toml:5:8: `many` is not a range", "write [\"many\"]"]),
        ("[sweep]\nseed = '5..1'", &["a.toml:5:8: a range must ascend, but 1 is not above 5"]),
        ("[sweep]\nseed = [1, 2, 1]", &["a.toml:5:15: 1 appears twice"]),
        ("[sweep]\n'network.loss' = [0, 0.0]", &["0.0 appears twice"]),
        ("[sweep]\nduration = ['60s', '1m']", &["a.toml:5:20: \"1m\" appears twice"]),
        (
            "[sweep]\ndetector = [{ kind = 'phi' }, { kind = 'phi' }]",
            &["{ kind = \"phi\" } appears twice"],
        ),
        ("[sweep]\n'seed' = [1]\n'seed ' = [2]", &["a.toml:6:1: `seed` is swept twice"]),
        ("[sweep]\n'a.b' = [1]\na.b = [2]", &["`a.b` is swept twice", "one list"]),
        ("[sweep]\n'a..b' = [1]", &["a.toml:5:1: `a..b` is not a path"]),
        ("[sweep]\n'' = [1]", &["`` is not a path"]),
        ("[sweep]\nsweep.seed = [1]", &["a.toml:5:7: a sweep cannot sweep itself"]),
        (
            "[sweep]\ndetector = [{ kind = 'misses', misses = 3 }]\n'detector.misses' = [4]",
            &["a.toml:6:1: `detector.misses` is swept and also contained in the values of \
                 `detector`"],
        ),
        (
            "[sweep]\na = '0..9999'\nb = '0..9999'",
            &["a.toml:4:2: 10000 × 10000 combinations are more than the limit of 10000000"],
        ),
        (
            "[sweep]\nseed = [1]\nwhere = 3",
            &["a.toml:6:9: expected a condition in quotes, found 3"],
        ),
        (
            "[sweep]\nseed = [1]\nwhere = []",
            &["expected a condition in quotes, found an empty list"],
        ),
        (
            "[sweep]\nseed = [1]\nwhere = 'seed ='",
            &["a.toml:6:15: `=` is not a valid operator", "write =="],
        ),
        (
            "[sweep]\nseed = [1]\nwhere = \"a ==\\u0020\"",
            &["a.toml:6:9: the condition is incomplete"],
        ),
        (
            "[sweep]\nseed = [1]\nwhere = ['true', 'seed <']",
            &["a.toml:6:25: the condition is incomplete"],
        ),
        // All errors are reported at once.
        (
            "[sweep]\nseed = []\n'a..b' = [1]\nwhere = 3",
            &["a.toml:5:8", "a.toml:6:1", "a.toml:7:9", "3 errors in a.toml"],
        ),
    ] {
        let page = extract(sweep, &[], &[]).expect_err(sweep);
        assert!(words.iter().all(|words| shows(&page, words)), "{sweep}: {words:?}\n{page}");
    }
}

#[test]
fn an_error_in_an_argument_shows_the_argument() {
    for (sweep, condition, words) in [
        ("seed", "true", "--sweep seed: `=` is missing"),
        ("seed=", "true", "--sweep seed=: a value is missing"),
        ("seed=1,,2", "true", "--sweep seed=1,,2: a value is missing"),
        ("seed=1,1", "true", "--sweep seed=1,1: 1 appears twice"),
        ("seed=9..1", "true", "--sweep seed=9..1: a range must ascend"),
        ("=1", "true", "--sweep =1: `` is not a path"),
        ("detector=[{kind=phi}]", "true", "is not a TOML value"),
        ("seed=1", "seed =", "--where seed =: `=` is not a valid operator"),
        ("seed=1", "", "--where : the condition is incomplete"),
    ] {
        let page = extract("", &[sweep], &[condition]).expect_err(sweep);
        assert!(shows(&page, words), "{sweep}: {words}\n{page}");
    }
}

#[test]
fn arguments_without_effect_are_rejected() {
    let text = format!(
        "{}[sweep]\n'topology.interval' = ['1s', '2s']\ndetector = [{{ kind = 'phi' }}]",
        super::SMALL
    );
    for (set, words) in [
        (
            "topology.interval=3s",
            "`--set topology.interval=3s` has no effect: `topology.interval` is swept",
        ),
        ("detector.misses=4", "`detector` is swept"),
    ] {
        let mut document = hbsim_base::config::Document::parse("a.toml", &text).expect("TOML");
        document.set(set).expect("a value");
        let page = super::Sweep::extract(&mut document, &[], &[]).expect_err(set).to_string();
        assert!(shows(&page, words) && page.contains("write --sweep"), "{page}");
    }
}

#[test]
fn too_many_axes_are_rejected() {
    let axes = |count: usize| (0..count).map(|axis| format!("a{axis} = [1]\n")).collect::<String>();
    assert!(extract(&format!("[sweep]\n{}", axes(16)), &[], &[]).is_ok());
    let page = extract(&format!("[sweep]\n{}", axes(17)), &[], &[]).expect_err("seventeen");
    assert!(shows(&page, "a.toml:21:1: 17 axes are more than the limit of 16"), "{page}");
}

#[test]
fn an_error_in_a_cell_points_to_the_axis() {
    for (sweep, words) in [
        (
            "[sweep]\n'topology.intervall' = ['1s']",
            &["a.toml:5:1: `intervall` is not a key", "`interval`?"][..],
        ),
        ("[sweep]\n'topologie.interval' = ['1s']", &["a.toml:5:1: `topologie` is not a key"]),
        (
            "[sweep]\n'topology.interval' = ['1s', 2]",
            &["a.toml:5:30: expected a duration above 0", "interval = 2"],
        ),
        ("[sweep]\n'topology.interval' = '0s..2s step 1s'", &["5:23: expected a duration above 0"]),
        ("[sweep]\n'faults.0.at' = ['1m']", &["a.toml:5:1: [[faults]] must be a list of tables"]),
        (
            "[sweep]\n'duration.minutes' = [1]",
            &["a.toml:5:1: expected a duration above 0, found a table"],
        ),
        (
            "[sweep]\n'detector.kind' = ['phi', 'fi']",
            &["a.toml:5:27: \"fi\" is not a detector kind"],
        ),
        ("[sweep]\n'cluster.nodes.many' = [3]", &["a.toml:5:1: `many` cannot be set inside 4"]),
        ("[sweep]\nreplications = [0]", &["a.toml:5:17: expected a whole number from 1"]),
    ] {
        let page = super::selected_positions(sweep).expect_err(sweep);
        assert!(words.iter().all(|words| shows(&page, words)), "{sweep}: {words:?}\n{page}");
        assert!(page.contains("\nthe error is in the cell "), "{page}");
    }
}
