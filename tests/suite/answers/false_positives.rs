//! How answers give false positives: as a count, per day, or as an upper limit.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::hbsim_with_input;
use crate::helpers::small_scenario::check;
use crate::helpers::standard_input::{json, number, text_of_success};

/// The longer timeout once seemed to have a thousand times as many false positives.
#[test]
fn a_sweep_in_conditions_shows_what_its_runs_have_counted() {
    let world = "bfd --in wan --nodes 10 --set faults=[] --set latency=40ms --set duration=5d \
                 --replications 2";
    let rows = json("", &format!("sweep {world} --sweep detect-multiplier=3,10"));

    let [short, long] = [0, 1].map(|row| number(&rows[row]["false_positives"]));
    assert!(0.0 < long && long < short, "{rows}");
    // The preset does not measure the first 5 s of a run.
    let days = 2.0 * (5.0 - 5.0 / 86_400.0);
    for (row, count) in [(0, short), (1, long)] {
        let per_day = number(&rows[row]["false_positives_per_day"]);
        assert!((per_day * days / count - 1.0).abs() < 1e-8, "{rows}");
    }
}

#[test]
fn a_single_incident_is_never_given_per_day() {
    let once = "run b.toml --set=faults=[{kind='partition',isolate='n0',at='1m',for='10s'}]";
    let rows = [
        (once, "false positives 1 in 120 s", "a day"),
        (&format!("{once} --set=topology=gossip"), "in 120 s, by single observers", "a day"),
        (&format!("{once} --set=timeout=20s"), "0 in 20 min, or fewer than 0.3 per run", "a day"),
        (&format!("{once} --show=false_positives_per_day"), "720", ""),
        (
            &format!("{once} --set=topology=gossip --set=also_show=['wrong_opinions_per_day']"),
            "wrong opinions per day",
            "",
        ),
        (&format!("{once} --set=faults.0.every=1m"), "in 120 s, or 720 a day", ""),
    ];
    check("single-incident", &rows);
}

/// The rate of the first scenario once fell to a quarter if the run was four times as long.
#[test]
fn the_start_of_a_run_is_no_daily_rate() {
    for protocol in [
        "detector = { kind = 'misses', misses = 1, margin = '10s' }
        [topology]
        kind = 'centralized'
        interval = '180s'
        jitter = [-0.33, 0.33]
        schedule = 'fixed-delay'
        acknowledge = true
        announce = true",
        "topology = { kind = 'gossip', interval = '10s' }
        detector = { kind = 'timeout', timeout = '25s' }",
    ] {
        let scenario = format!("replications = 2\ncluster.nodes = 250\n{protocol}");
        let csv = hbsim_with_input(&scenario, &["run", "-", "--format", "csv", "--all-columns"]);
        assert_eq!(csv.code, Some(0), "{}", csv.stderr);
        let table = CsvTable::parse(&csv.stdout);
        let number = |column| table.first().number(column).expect("a number");
        assert!(number("false_positives_at_start") > 10.0, "{protocol}");
        assert_eq!(number("false_positives"), 0.0, "{protocol}");
        assert_eq!(number("false_positives_per_day"), 0.0, "{protocol}");

        let answer = text_of_success(&scenario, &["run", "-"]);
        let (headline, after) = answer.split_once("That leaves out").expect("two sentences");
        assert!(headline.contains("No false positives in"), "{answer}");
        assert!(after.contains("the start of a run, when the cluster marks"), "{answer}");

        let sweep = ["sweep", "-", "--sweep", "warmup=0s,5m"];
        let table = hbsim_with_input(&scenario, &sweep).stdout;
        assert!(table.contains("With warmup 0s, false positives before the first"), "{table}");
    }
}

#[test]
fn the_limit_of_a_zero_allows_for_a_late_report_that_evicts_a_region() {
    let run = "run b.toml --nodes=100 --set=topology=hierarchical --set=groups=2 \
        --set=silent_region=dead --set=timeout=9s";
    let allowance = "a silent region can affect 50 nodes at once";
    let unbounded = "--set=latency={kind='log-normal',median='100ms',p99='600ms'}";
    let rows = [
        (&format!("{run} {unbounded}")[..], allowance, ""),
        (&format!("{run} --set=latency={{kind='uniform',min='1ms',max='2010ms'}}"), allowance, ""),
        (&format!("{run} {unbounded} --set=globals=2"), allowance, ""),
        (&format!("{run} --set=loss=0.001 --set=globals=2"), allowance, ""),
        (&format!("{run} --set=latency=100ms"), "No false positives", allowance),
        (&format!("{run} --set=latency=100ms --set=globals=2"), "No false positives", allowance),
    ];
    check("late-report", &rows);
}

#[test]
fn an_upper_limit_of_one_fits_the_plural_that_follows() {
    let line = "sweep b.toml --sweep=timeout=3s,5s --replications=3 \
        --set=faults=[{kind='pause',nodes='n1',at='1m',for='3s'}]";
    check("limit-of-one", &[(line, "0 means fewer than 1.0 false positives in", "")]);
}
