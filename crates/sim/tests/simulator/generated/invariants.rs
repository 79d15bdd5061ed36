//! What is true of every run. The engine asserts some of it while it runs, and the rest is checked
//! here.

use std::ops::Range;

use hbsim_base::units::{Span, Time};
use hbsim_engine::control::RunControl;
use hbsim_engine::history::Status;
use hbsim_engine::metrics::{Estimates, Metric, RunRecord};
use hbsim_engine::outcome::{Cause, CrashRecord, MissingCounts};
use hbsim_engine::protocol::Authority;
use hbsim_sim::runner::is_plausible;
use hbsim_sim::single_run::run_in_detail;
use hbsim_test_support::generated::{FEW, Generated, MANY, for_each_scenario};
use hbsim_test_support::runs::first_run;
use hbsim_test_support::slice::slice;

/// Sums of requests are floating-point numbers.
const ROUNDING: f64 = 1e-9;

#[test]
fn all_invariants_hold() {
    check(FEW);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn all_invariants_hold_in_many_more_scenarios() {
    check(slice(1000, MANY));
}

fn check(seeds: impl IntoIterator<Item = u64>) {
    let were_counted = for_each_scenario(seeds, Generated::anywhere, check_scenario);
    assert!(
        2 * were_counted.iter().filter(|was_counted| **was_counted).count() >= were_counted.len()
    );
}

/// Returns whether its messages could be counted.
fn check_scenario(generated: &Generated) -> bool {
    let scenario = &generated.scenario;
    let run = first_run(&generated.scenario);
    assert!(is_plausible(&run, scenario), "a journal would reject this run");
    assert_causes_sum_to_totals(&run);
    assert_each_false_positive_has_a_wrong_opinion(generated, &run);
    assert_metrics_are_in_range(&run);
    assert_no_more_failures_than_requests(&run);
    assert_only_a_majority_commits(generated);
    assert_leaves_and_joins_are_no_crashes(generated);
    assert_a_backlog_only_matters_beyond_the_capacity(generated);
    assert_only_the_ratio_of_rate_and_capacity_matters(generated, &run);
    assert_all_messages_are_counted(generated).is_some()
}

/// Each message was delivered, lost, blocked or dropped.
///
/// No message may be on its way at the end. So all nodes crash long before, and nothing replaces
/// them. `None` if the scenario cannot be changed like that.
fn assert_all_messages_are_counted(generated: &Generated) -> Option<()> {
    let ending = "warmup = '0s'\nduration = '1h'\n\
        faults = [{ kind = 'crash', nodes = 'everybody', at = '150s' }]";
    let quiet_at_end =
        generated.changed(&["topology.replaced_after", "actions", "clients"], ending)?;
    let traffic = first_run(&quiet_at_end.scenario).traffic;
    for (kind, name) in traffic.kinds.iter().enumerate() {
        let ends = [&traffic.delivered, &traffic.lost, &traffic.blocked, &traffic.dropped];
        let sent = traffic.sent[kind];
        let ended = ends.iter().map(|counts| counts[kind]).sum::<u64>();
        assert_eq!(sent, ended, "{name}: {traffic:?}");
    }
    Some(())
}

fn assert_causes_sum_to_totals(run: &RunRecord) {
    let outcome = &run.outcome;
    let mut causes = [0; Cause::ALL.len()];
    for opinion in &outcome.wrong_opinions {
        causes[opinion.cause as usize] += 1;
        let is_explained = match opinion.cause {
            Cause::ReportedByOther => opinion.missing == MissingCounts::default(),
            // Some of its messages are always missing, so only serious faults count.
            _ if run.possible.opinions_without_causes => true,
            Cause::Partition => opinion.missing.blocked > 0,
            Cause::Pause => opinion.missing.not_sent > 0,
            Cause::Overload => opinion.missing.queued > 0,
            Cause::Loss => opinion.missing.lost > 0,
            Cause::ObserverPause | Cause::StartUp | Cause::Latency => true,
        };
        assert!(is_explained, "{opinion:?}");
        assert!(
            opinion.start <= opinion.end && opinion.last_heartbeat <= Some(opinion.start),
            "{opinion:?}"
        );
        assert!(opinion.late.is_none_or(|late| late <= opinion.end - opinion.start), "{opinion:?}");
    }
    let has_causes = !run.possible.opinions_without_causes;
    assert_eq!(causes.map(|count| count * u64::from(has_causes)), outcome.wrong_opinions_by_cause);
    assert!(
        outcome.wrong_opinion_nanos + outcome.outdated_opinion_nanos <= outcome.pair_nanos,
        "{outcome:?}"
    );
    let estimates = Estimates::of(std::slice::from_ref(run));
    let value = |name: &str| {
        estimates.get(Metric::from_name(name).expect("a metric")).map(|estimate| estimate.value)
    };
    for (what, unit, sum, has_causes) in [
        ("false_positives", "", outcome.false_positives, true),
        ("wrong_opinions", "_per_run", outcome.wrong_opinions_total(), has_causes),
    ] {
        // A cause that is impossible in the scenario has no column.
        let by_cause = Cause::ALL.map(|cause| {
            value(&format!("{what}_{}{unit}", cause.name().replace('-', "_"))).unwrap_or(0.0)
        });
        assert_eq!(value(&format!("{what}{unit}")), Some(sum as f64), "{what}");
        let with_cause = if has_causes { sum as f64 } else { 0.0 };
        assert_eq!(by_cause.iter().sum::<f64>(), with_cause, "{what}: {by_cause:?}");
    }
}

/// Except that the holder of a lease gives up by itself, and that an opinion can begin in the
/// warm-up.
fn assert_each_false_positive_has_a_wrong_opinion(generated: &Generated, run: &RunRecord) {
    let scenario = &generated.scenario;
    if scenario.topology.kind() != "lease" && scenario.warmup == Span::ZERO {
        let false_positives = run.outcome.false_positives;
        let opinions = run.outcome.wrong_opinions_total();
        // A verdict that needs several opinions can come after the node is back, although each of
        // them was right.
        let needs_several = scenario.topology_properties().authority != Authority::FirstObserver;
        let was_seen_and_ended =
            |crash: &&CrashRecord| crash.first_detected.and(crash.restarted).is_some();
        let returns = run.outcome.crashes.iter().filter(was_seen_and_ended).count() as u64
            + run.restarts().count
            + run.outcome.leaves_and_joins.unwrap_or_default().leaves;
        let late_verdicts = if needs_several { returns } else { 0 };
        assert!(
            false_positives <= opinions + late_verdicts + expired_votes(generated, run),
            "{false_positives} false positives, but {opinions} wrong opinions"
        );
    }
}

/// Votes expire at an overloaded monitor, and count again when the next ones get through. So a
/// wrong opinion can cause a further false positive for each lifetime of its vote. A short one can
/// cause a second, because such a monitor only reads the vote after the first verdict has ended.
fn expired_votes(generated: &Generated, run: &RunRecord) -> u64 {
    const VOTE_LIFETIME_INTERVALS: u64 = 3;
    let mut sent = run.traffic.kinds.iter().zip(&run.traffic.sent);
    let has_quorum = generated.scenario.topology.kind() != "leader"
        && sent.any(|(kind, sent)| *kind == "vote" && *sent > 0);
    if !has_quorum || run.traffic.wait_times.is_none() {
        return 0;
    }

    let interval = generated.table["topology"]["interval"].as_str().expect("it has one");
    let lifetime = VOTE_LIFETIME_INTERVALS * interval.parse::<Span>().expect("a duration").nanos();
    let opinions = run.outcome.wrong_opinions.iter();
    opinions.map(|opinion| (opinion.end - opinion.start).nanos().div_ceil(lifetime)).sum()
}

/// No metric is negative, and shares are between 0 and 1.
fn assert_metrics_are_in_range(run: &RunRecord) {
    let estimates = Estimates::of(std::slice::from_ref(run));
    for metric in Metric::ALL {
        let is_share = [Metric::QueryAccuracy, Metric::Availability].contains(metric);
        let range = -ROUNDING..=if is_share { 1.0 + ROUNDING } else { f64::INFINITY };
        let value = estimates.get(*metric).map_or(0.0, |estimate| estimate.value);
        assert!(range.contains(&value), "{} is {value}", metric.name());
    }
}

fn assert_no_more_failures_than_requests(run: &RunRecord) {
    let clients = run.clients();
    assert!(clients.failed_total() <= clients.requests * (1.0 + ROUNDING), "{clients:?}");
}

fn assert_leaves_and_joins_are_no_crashes(generated: &Generated) {
    let planned =
        generated.without_faults(|fault| !matches!(fault["kind"].as_str(), Some("leave" | "join")));
    if let Some(planned) =
        planned.changed(&["conditions"], "").filter(|planned| !planned.scenario.faults.is_empty())
    {
        assert_eq!(first_run(&planned.scenario).outcome.crashes, []);
    }
}

/// The steps of a backlog and the formulas without one are independent calculations.
fn assert_a_backlog_only_matters_beyond_the_capacity(generated: &Generated) {
    /// A step is 49 ms long, and each begin or end of a status can be wrong by one.
    const REQUESTS_OF_STEP: f64 = 4.9;
    const CLIENTS: &str = "rate = '100/s', capacity = '1000000/s'";
    let [plain, with_backlog] = ["", ", backlog = 1000000"].map(|backlog| {
        generated.changed(&["clients"], &format!("clients = {{ {CLIENTS}{backlog} }}"))
    });
    let Some((plain, with_backlog)) = plain.zip(with_backlog) else { return };
    // Even a wait of a millisecond can change the run.
    if with_backlog.scenario.topology_properties().process.needs_application() {
        return;
    }
    let output =
        run_in_detail(&plain.scenario, 0, None, &RunControl::default()).expect("nothing stops it");
    let history = output.history.expect("there are clients");
    let periods: usize = history.nodes().map(|(_, periods)| periods.len()).sum();
    let peak_load = history.load_factors.iter().map(|(_, factor)| *factor).fold(1.0, f64::max);
    let tolerance = REQUESTS_OF_STEP
        * peak_load
        * (periods as f64 / f64::from(plain.scenario.cluster().members) + 1.0);
    let [expected, found] =
        [plain, with_backlog].map(|one| first_run(&one.scenario).clients().failed_total());
    assert!(
        (expected - found).abs() <= tolerance,
        "{found} requests fail with a backlog, {expected} without"
    );
}

/// Requests are rates, so a run with more of them has the same events.
fn assert_only_the_ratio_of_rate_and_capacity_matters(generated: &Generated, run: &RunRecord) {
    /// A power of two changes no rounding.
    const FACTOR: i64 = 1024;
    let Some(clients) =
        generated.table.get("clients").filter(|clients| clients.get("backlog").is_some())
    else {
        return;
    };
    let [rate, capacity] = ["rate", "capacity"].map(|key| {
        let per_second =
            clients[key].as_str().and_then(|rate| rate.strip_suffix("/s")?.parse::<i64>().ok());
        FACTOR * per_second.expect("a rate")
    });
    let backlog = FACTOR * clients["backlog"].as_integer().expect("a number");
    let keys = format!(
        "clients = {{ rate = '{rate}/s', capacity = '{capacity}/s', backlog = {backlog} }}"
    );
    let larger = first_run(&generated.changed(&[], &keys).expect("it is as valid").scenario);
    assert_eq!((larger.digest, larger.collapse()), (run.digest, run.collapse()));
    assert_eq!(larger.clients().failed_total(), FACTOR as f64 * run.clients().failed_total());
}

/// While most nodes of an elected leader are down, every write fails. And no two leaders commit
/// writes at once.
fn assert_only_a_majority_commits(generated: &Generated) {
    let replaced = ["clients", "actions.remove", "actions.fail_over", "actions.fence"];
    // A patient client would succeed with a write that waits until the majority is back.
    let clients = "warmup = '0s'\nclients = { rate = '1/s', local_share = 0.5, timeout = '1ns' }";
    let with_clients = generated.changed(&replaced, clients);
    let Some(Generated { scenario, .. }) =
        with_clients.filter(|one| one.scenario.topology.kind() == "leader")
    else {
        return;
    };
    let output =
        run_in_detail(&scenario, 0, None, &RunControl::default()).expect("nothing stops it");
    let history = output.history.expect("there are clients");
    let is_down = |periods: &[(Status, Range<Time>)], time: Time| {
        periods.iter().any(|(status, period)| {
            matches!(status, Status::Crashed { .. }) && period.contains(&time)
        })
    };
    let lacks_majority = |time: &Time| {
        2 * history.nodes().filter(|(_, periods)| is_down(periods, *time)).count()
            >= scenario.cluster().members as usize
    };
    /// The history is sampled in steps of this many nanoseconds.
    const STEP: u64 = 10_000_000;
    let times = (0..(output.outcome.end - Time::ZERO).nanos() / STEP)
        .map(|step| Time::from_nanos(step * STEP));
    let seconds = times.filter(lacks_majority).count() as f64 * STEP as f64 / 1e9;
    // Sampling can miss a step at both ends of each period.
    let periods: usize = history.nodes().map(|(_, periods)| periods.len()).sum();
    let clients = first_run(&scenario).clients();
    assert!(
        clients.failed_total() >= seconds - (periods as u64 * 2 * STEP) as f64 / 1e9,
        "{seconds} s: {clients:?}"
    );
    assert_eq!(clients.conflicting_writes, 0.0);
}
