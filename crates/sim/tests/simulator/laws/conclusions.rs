//! Causes, missed crashes and rates claim no more than the runs show.

use hbsim_base::statistics::Bounds;
use hbsim_engine::metrics::Estimates;
use hbsim_engine::metrics::Metric::*;

use super::{assert_within, five_nodes};

const PULL: &str = "topology={kind='pull',interval='1s'}";
const GOSSIP: &str = "topology={kind='gossip',interval='1s'}";
const LEASE: &str = "topology={kind='lease',interval='1s',renew_deadline='3s'}";

#[test]
fn the_cause_is_what_kept_away_most_heartbeats() {
    let gc = "{ kind = 'pause', nodes = 'each', mtbf = '1s', for = '50ms' }";
    let loss = "{ kind = 'degrade', nodes = 'all', loss = 0.1, at = '0s' }";
    let queue = "{ kind = 'slow', nodes = 'everybody', added_delay = '1ms', at = '0s' }";
    let blip = "{ kind = 'partition', isolate = 'n0', at = '68s', for = '1s' }";
    let pause = "{ kind = 'pause', nodes = 'n0', at = '1m', for = '7s' }";
    let long = "{ kind = 'partition', isolate = 'n0', at = '60s', for = '40s' }";
    for (guilty, innocent, change, cause) in [
        ("'pause', nodes = 'm0'", gc, "seed=1", FalsePositivesObserverPause),
        ("'pause', nodes = 'm0'", gc, PULL, FalsePositivesObserverPause),
        ("'pause', nodes = 'n0'", loss, "topology.schedule=fixed-delay", FalsePositivesPause),
        ("'pause', nodes = 'n0'", blip, PULL, FalsePositivesPause),
        ("'pause', nodes = 'n0'", blip, GOSSIP, FalsePositivesPause),
        ("'degrade', nodes = 'n0', loss = 1", blip, "seed=1", FalsePositivesLoss),
        ("'degrade', nodes = 'n0', loss = 1", blip, GOSSIP, FalsePositivesLoss),
        ("'degrade', nodes = 'n0', loss = 1", long, "detector.timeout=100s", FalsePositivesLoss),
        (
            "'degrade', links = { from = 'n0', to = 'm0' }, loss = 1",
            queue,
            PULL,
            FalsePositivesLoss,
        ),
        ("'degrade', nodes = 'n0', added_latency = '20s'", gc, "seed=1", FalsePositivesLatency),
        ("'degrade', nodes = 'n0', added_latency = '20s'", loss, PULL, FalsePositivesLatency),
        ("'degrade', nodes = 'n0', added_latency = '20s'", blip, GOSSIP, FalsePositivesLatency),
        ("'partition', isolate = 'n0'", pause, "seed=1", FalsePositivesPartition),
        ("'partition', isolate = 'n0'", loss, "network.transport=tcp", FalsePositivesPartition),
        ("'partition', isolate = 'leader'", gc, LEASE, FalsePositivesPartition),
        ("'partition', isolate = 'leader', direction = 'in'", gc, LEASE, FalsePositivesPartition),
    ] {
        let faults = format!("{{ kind = {guilty}, at = '1m', for = '2m' }}, {innocent}");
        let results = five_nodes(&faults, &["detector.timeout=10s", change]);
        let share = results.total(cause) / results.total(FalsePositives);
        assert!(share >= 0.9, "{faults} with {change}: {share}");
    }
}

#[test]
fn a_crash_is_only_missed_if_it_lasts_long_enough_to_be_detected() {
    for (monitor, crash, missed) in [
        ("'crash', at = '1m', for = '2s'", "at = '1m', for = '2s'", 0.0),
        ("'crash', at = '1m'", "at = '598s'", 0.0),
        ("'crash', at = '1m'", "at = '2m', for = '10s'", 20.0),
        ("'pause', at = '1m', for = '5m'", "at = '2m', for = '2s'", 0.0),
        ("'pause', at = '1m', for = '5m'", "at = '2m', for = '1m'", 20.0),
        ("'pause', at = '1m'", "at = '2m'", 20.0),
    ] {
        let faults = format!(
            "{{ nodes = 'm0', kind = {monitor} }}, {{ kind = 'crash', nodes = 'n0', {crash} }}"
        );
        assert_within(&five_nodes(&faults, &[]), Undetected, missed..=missed);
    }
}

#[test]
fn a_rate_is_only_given_if_a_longer_run_has_the_same() {
    for (fault, duration, rate) in [
        ("'pause', every = '5m', for = '8s'", "10m", None),
        ("'pause', every = '5m', for = '8s'", "11m", None),
        ("'pause', every = '5m', for = '8s'", "15m", None),
        ("'pause', every = '5m', for = '8s'", "601m", Some(288.0)),
        ("'pause', at = '1m', every = '5m', for = '8s'", "10m", Some(288.0)),
        ("'pause', mtbf = '1h'", "10m", None),
        ("'pause', mtbf = '2m', for = '4m'", "10m", None),
        // Some nodes are declared dead between their restart and their first heartbeat.
        ("'crash', at = '1m', for = '4s'", "10m", None),
        ("'crash', at = '1m', for = '1m'", "10m", Some(0.0)),
    ] {
        let results = five_nodes(
            &format!("{{ nodes = 'each', kind = {fault} }}"),
            &[&format!("duration={duration}")],
        );
        assert_eq!(
            results.value(FalsePositivesPerNodeDay).map(f64::round),
            rate,
            "{fault}, {duration}"
        );
    }
}

#[test]
fn there_is_no_rate_while_the_run_has_not_settled() {
    let shifting = "{ kind = 'pause', nodes = 'n0', at = '1m', every = '120s', for = '3s' },
        { kind = 'partition', isolate = 'n0', at = '10s', every = '121s', for = '3s' }";
    let full_burst = ["network.loss=0.4", "verdict.limit={rate='1/h',burst=20}"];
    for results in [five_nodes(shifting, &[]), five_nodes("", &full_burst)] {
        assert_eq!(results.value(FalsePositivesPerNodeDay), None);
    }
}

/// Until then, it has from a tenth to 18 times as many false positives as later.
#[test]
fn phi_only_has_a_rate_with_a_window_full_of_typical_intervals() {
    let exponential = "detector={kind='phi',distribution='exponential',threshold=1.45}";
    let late_loss = "{ kind = 'degrade', nodes = 'all', at = '20m', loss = 0.05 }";
    let one_restart = "{ kind = 'crash', nodes = 'n0', at = '21m', for = '30s' }";
    for (fault, changes, has_rate) in [
        ("", &[][..], true),
        ("", &["warmup=2m"], false),
        ("", &["warmup=0s", "duration=10h"], false),
        ("", &[exponential], true),
        ("", &[exponential, "warmup=2m"], false),
        // The window fills more slowly.
        ("", &["network.loss=0.3"], false),
        ("", &["network.loss=0.3", "warmup=25m"], true),
        ("", &["network.links=[{from='n0',to='m0',loss=0.3}]"], false),
        ("", &["network.loss=0.15"], true),
        ("", &["network.loss=0.15", "detector.max_interval=1500ms"], false),
        ("", &["network.loss=0.15", PULL], false),
        ("", &[GOSSIP, "topology.fanout=1"], false),
        ("{ kind = 'degrade', nodes = 'all', at = '0s', loss = 0.3 }", &[], false),
        ("{ kind = 'pause', nodes = 'each', mtbf = '10s', for = '5s' }", &[], false),
        // A window without a long gap lets no other one in.
        ("", &["detector.outages=skip"], false),
        ("", &["detector.outages=skip", "detector.acceptable_pause=1s"], false),
        ("", &["detector.outages=skip", "network.transport=tcp"], false),
        // The window is full, but of calmer times.
        (late_loss, &[], false),
        (late_loss, &["duration=10h"], false),
        (late_loss, &["duration=50m", "warmup=40m"], true),
        ("{ kind = 'pause', nodes = 'each', at = '20m', every = '1m', for = '2s' }", &[], false),
        ("{ kind = 'pause', nodes = 'each', at = '30s', every = '1m', for = '2s' }", &[], true),
        // The window starts anew.
        (one_restart, &[], false),
        (one_restart, &["cluster.nodes=100"], false),
        (one_restart, &["network.loss=0"], false),
        (one_restart, &["network.loss=0", "cluster.nodes=100"], true),
        (one_restart, &["network.loss=0", "duration=2h"], true),
        ("{ kind = 'crash', nodes = 'n0', at = '21m' }", &[], true),
        ("{ kind = 'crash', nodes = 'each', at = '1m', for = '30s' }", &[], true),
        ("{ kind = 'crash', nodes = 'each', at = '19m', for = '30s' }", &[], false),
        ("{ kind = 'crash', nodes = 'm0', at = '21m', for = '10s' }", &[], false),
        ("{ kind = 'join', nodes = 'n0..n3', at = '19m' }", &[], false),
    ] {
        // One run cannot show a trend, so the settings must tell.
        let usual = [
            "detector={kind='phi'}",
            "network.loss=0.05",
            "duration=30m",
            "warmup=20m",
            "replications=1",
        ];
        let rate = five_nodes(fault, &[&usual, changes].concat()).value(FalsePositivesPerNodeDay);
        assert_eq!(rate.is_some(), has_rate, "{fault} with {changes:?}");
    }
}

/// Ten minutes after half an hour, and after five hours. The pauses are slightly longer than the
/// shortest timeout of the detector, so it matters most what it learns from them.
fn early_and_late(changes: &[&str]) -> [Estimates; 2] {
    let pauses = "{ kind = 'pause', nodes = 'each', mtbf = '1m', for = '4700ms' }";
    let usual = ["detector={kind='phi',acceptable_pause='3s'}", "network.loss=0.01"];
    [["warmup=30m", "duration=40m"], ["warmup=300m", "duration=310m"]]
        .map(|minutes| five_nodes(pauses, &[&usual, changes, &minutes].concat()))
}

#[test]
fn a_detector_has_no_rate_if_its_own_mistakes_decide_what_it_learns() {
    for (change, settles) in [
        ("detector.outages=learn", true),
        ("detector.outages=skip", false),
        ("detector.distribution=logistic", false),
        ("actions.restart.takes=5s", false),
        ("topology={kind='lease',interval='1s'}", false),
    ] {
        let [early, late] = early_and_late(&[change, "clients.rate=100/s"]);
        let has_improved = early.total(FalsePositives) > 2.0 * late.total(FalsePositives);
        assert_eq!(has_improved, !settles, "{change}");
        for rate in [FalsePositivesPerNodeDay, FailedRequestsPerMonth] {
            assert_eq!(early.value(rate).is_some(), settles, "{change}");
            assert_eq!(late.value(rate).is_some(), settles, "{change}");
        }
    }
}

/// Law 5 over a longer time than generated scenarios can afford.
#[test]
#[ignore = "long: run by .ci/all"]
fn the_rate_of_a_detector_that_learns_is_the_same_hours_later() {
    let detectors = [
        "detector.outages=learn",
        "detector.outages=skip",
        "detector.max_interval=5s",
        "detector={kind='chen',margin='4s'}",
        "detector={kind='bertier'}",
    ];
    let designs: [&[&str]; 12] = [
        &[],
        &[PULL],
        &["topology={kind='peers',interval='1s'}"],
        &["topology={kind='gossip',interval='1s',avoid='dead'}"],
        &["topology={kind='hierarchical',groups=2,coordinators=2}", "faults.0.nodes=everybody"],
        &["topology={kind='leader',interval='1s',election_timeout=['5s','7s']}"],
        &["topology={kind='lease',interval='1s'}"],
        &["topology.monitors=2", "topology.redundancy=standby", "faults.0.nodes=everybody"],
        &["topology.acknowledge=true", "topology.expiry_is_final=true"],
        &["verdict.probation=1m"],
        &["verdict.limit={rate='10/h',burst=2}"],
        &["actions.restart.takes=5s"],
    ];

    let mut compared = 0;
    for detector in detectors {
        for design in designs {
            let changes = [&[detector], design].concat();
            let rates = early_and_late(&changes).map(|one| one.get(FalsePositivesPerNodeDay));
            let [Some(early), Some(late)] = rates else { continue };
            let [early, late] = [early, late].map(|rate| Bounds::from(Some(rate)));
            assert!(
                early.low <= late.high && late.low <= early.high,
                "{changes:?}: {early:?} early, {late:?} late"
            );
            compared += 1;
        }
    }
    assert!(2 * compared >= detectors.len() * designs.len(), "only {compared} have a rate");
}

#[test]
fn a_detector_that_still_learns_gives_no_upper_limit_for_the_rate() {
    let pauses = "{ kind = 'pause', nodes = 'each', mtbf = '3m', for = '2s' }";
    let drift = "{ kind = 'clock', nodes = 'all', drift = -900, at = '0s' }";
    let percentile = "kind='percentile',timeout='4s'";
    let early_pauses = "{ kind = 'pause', nodes = 'each', at = '1s', every = '5m', for = '1s' }";
    for (detector, faults, duration, has_limit) in [
        // Later on, it has more than 400 false positives per node and day.
        (percentile, pauses, "5m", false),
        (percentile, "", "2h", false),
        ("kind='percentile',timeout='4s',min='4s',max='4s'", pauses, "5m", true),
        ("kind='bertier'", "", "10m", false),
        ("kind='bertier',window=100", "", "10m", false),
        ("kind='bertier',window=100", "", "1h", true),
        ("kind='chen',margin='300ms'", drift, "5m", false),
        ("kind='chen',margin='300ms'", drift, "1h", true),
        ("kind='chen',margin='300ms',window=1000", drift, "5m", false),
        // Later on, it has more than 100.
        ("kind='phi'", early_pauses, "5m", false),
        ("kind='phi'", "", "10m", false),
        ("kind='phi',distribution='exponential',first_estimate='2s'", "", "10m", false),
        ("kind='phi',distribution='exponential',first_estimate='2m'", "", "10m", false),
        ("kind='phi',first_estimate='1m'", "", "1h", false),
        ("kind='phi',first_estimate='1m'", "", "6h", true),
        ("kind='phi',first_estimate='1m',window=5000", "", "6h", false),
        ("kind='phi',first_estimate='1m',outages='skip'", "", "6h", false),
    ] {
        let results = five_nodes(
            faults,
            &[&format!("detector={{{detector}}}"), &format!("duration={duration}")],
        );
        assert_within(&results, FalsePositives, 0.0..=0.0);
        let rate = results.value(FalsePositivesPerNodeDay);
        assert_eq!(rate.is_some(), has_limit, "{detector} for {duration}");
    }
}

/// Three runs are too few to show a trend, so the settings must tell.
#[test]
fn there_is_no_rate_if_the_run_changes_its_cluster_for_good() {
    let bad_link = "network.links=[{from='n0',to='m0',loss=0.6}]";
    let bad_links = "network.links=[{from='n0..n3',to='m0',loss=0.6}]";
    let loss = "network.loss=0.6";
    let regions = "cluster={regions={a=1,b=1,c=1}}";
    let raft = "topology={kind='leader',interval='1s',election_timeout=['3s','6s']}";
    let limit = "verdict.limit={alarm=0.55}";
    let lossy_regions = "network.between_regions.loss=0.01";
    let standby = "topology={kind='centralized',interval='1s',monitors=2,redundancy='standby'}";
    let with_restarts = [
        "network.loss=0.3",
        "cluster.heartbeats_by=application",
        "actions.restart={after='1s',takes='1s'}",
    ];
    let rare_pauses = "{ kind = 'pause', nodes = 'each', mtbf = '5m', for = '8s' }";
    let restart = "actions.restart={takes='3s'}";
    let impatient_restart = "actions.restart={takes='3s',startup_misses=3,startup_interval='1s'}";
    let ticks = "detector={kind='misses',misses=5,count_by='ticks'}";
    let close_pauses = "{ kind = 'pause', nodes = 'each', mtbf = '3m', for = '4900ms' }";
    let periodic_pauses =
        "{ kind = 'pause', nodes = 'each', at = '30s', every = '1m', for = '4500ms' }";
    let rarely_survived =
        "{ kind = 'pause', nodes = 'each', at = '30s', every = '1m', for = '4980ms' }";
    let crashing_monitor = "{ kind = 'crash', nodes = 'm0', mtbf = '3m', for = '20s' }";
    let endless_pause = "{ kind = 'pause', nodes = 'each', at = '0s' },
        { kind = 'crash', nodes = 'each', mtbf = '1m', for = '1s' }";
    for (faults, changes, has_rate) in [
        ("{ kind = 'crash', nodes = 'n0', at = '3m' }", &[bad_link][..], false),
        ("{ kind = 'leave', nodes = 'n1..n3', at = '3m' }", &[bad_link], false),
        ("{ kind = 'join', nodes = 'n0', at = '5m' }", &[bad_link], false),
        ("{ kind = 'crash', nodes = 'n0', at = '3m' }", &[bad_link, "cluster.nodes=100"], false),
        ("{ kind = 'crash', nodes = 'n1', at = '3m' }", &[bad_link, "cluster.nodes=100"], true),
        ("{ kind = 'crash', nodes = 'n0', at = '3m', for = '20s' }", &[bad_link], true),
        ("{ kind = 'crash', nodes = 'n0', at = '3m' }", &[loss], true),
        ("{ kind = 'hang', nodes = 'each', at = '3m' }", &[loss], false),
        ("{ kind = 'hang', nodes = 'n0', at = '3m' }", &with_restarts, true),
        (endless_pause, &[], false),
        ("", &[LEASE, bad_links], false),
        ("", &[LEASE, "network.loss=0.3"], true),
        ("{ kind = 'degrade', nodes = 'random:4', loss = 0.5, at = '0s' }", &[LEASE], false),
        (rare_pauses, &[LEASE, regions, "network.between_regions.latency=2ms"], true),
        (rare_pauses, &[raft, regions, lossy_regions], true),
        (rare_pauses, &[raft, "cluster={regions={a=2,b=1}}", lossy_regions], false),
        ("", &[bad_link, "actions.fence={after='1s'}"], false),
        ("", &[bad_link, "actions.restart={after='1s',takes='8m'}"], false),
        ("", &[bad_link, "actions.restart={after='1s',takes='5s'}"], true),
        ("", &["network.loss=0.3", limit, "actions.restart={takes='20s'}"], true),
        ("", &["network.loss=0.3", limit, "actions.restart={takes='8m'}"], false),
        (close_pauses, &[restart], true),
        (close_pauses, &[restart, "detector.check={every='1s'}"], false),
        (close_pauses, &[restart, ticks], false),
        (close_pauses, &[restart, "detector.check={every='1s'}", "duration=5h"], false),
        (rare_pauses, &[restart, "detector.check={every='1s'}", "duration=5h"], false),
        (rarely_survived, &[restart, "duration=1h"], false),
        (close_pauses, &[ticks], true),
        (periodic_pauses, &[restart], false),
        (periodic_pauses, &[], true),
        (rare_pauses, &[impatient_restart, "cluster.startup=10s"], false),
        (rare_pauses, &[impatient_restart], true),
        (crashing_monitor, &[bad_link, standby], false),
        (crashing_monitor, &[loss, standby], true),
    ] {
        let results = five_nodes(faults, &[changes, &["replications=3"]].concat());
        assert!(results.total(FalsePositives) > 0.0, "{faults} with {changes:?}");
        let rate = results.value(FalsePositivesPerNodeDay);
        assert_eq!(rate.is_some(), has_rate, "{faults} with {changes:?}");
    }
}

#[test]
fn there_is_no_rate_while_chance_decides_whether_the_bad_node_fails() {
    let most_crash = "nodes = 'random:4', at = '3m'";
    for (bad_nodes, crash, runs, has_rate) in [
        ("n0", most_crash, 3, false),
        ("n0", most_crash, 25, true),
        ("each", most_crash, 3, true),
        ("n0", "nodes = 'random:1', at = '3m'", 3, false),
        ("n0", "nodes = 'random:4', at = '3m', for = '20s'", 3, true),
        ("n0", "nodes = 'random:4', at = '1m', every = '1d', for = '2h'", 3, false),
        ("n0", "nodes = 'each', mtbf = '20m'", 3, false),
        ("n0", "nodes = 'each', mtbf = '1d'", 3, true),
        ("n0", "nodes = 'm0', at = '8m'", 3, true),
        ("random:1", "nodes = 'n0..n3', at = '3m'", 3, false),
        ("random:1", "nodes = 'n0..n3', at = '3m'", 25, true),
    ] {
        let faults = format!(
            "{{ kind = 'degrade', nodes = '{bad_nodes}', loss = 0.6, at = '0s' }},
            {{ kind = 'crash', {crash} }}"
        );
        let results = five_nodes(&faults, &[&format!("replications={runs}")]);
        assert!(results.total(FalsePositives) > 0.0, "{faults}");
        let rate = results.value(FalsePositivesPerNodeDay);
        assert_eq!(rate.is_some(), has_rate, "{faults} in {runs} runs");
    }
}

#[test]
fn a_crash_leaves_no_rate_if_the_other_members_feel_it() {
    let loss = "network.loss=0.5";
    let slow_monitor = "{ kind = 'slow', nodes = 'm0', at = '0s', \
        added_delay = { kind = 'exponential', mean = '450ms' } }";
    let load =
        ["cluster.heartbeats_by=application", "clients={rate='30/s',capacity='10/s',backlog=100}"];
    for (fault, changes, has_rate) in [
        ("", &[loss][..], true),
        ("", &[loss, "cluster.capacity={per_message='1ms'}"], true),
        ("", &[loss, GOSSIP], false),
        ("", &[loss, "verdict.limit={alarm=0.55}"], false),
        ("", &load, false),
        (slow_monitor, &[], false),
    ] {
        for at in ["5m", "560s"] {
            let faults = format!("{{ kind = 'crash', nodes = 'n0..n2', at = '{at}' }}, {fault}");
            let results = five_nodes(&faults, &[changes, &["replications=3"]].concat());
            assert!(results.total(FalsePositives) > 0.0, "{faults} with {changes:?}");
            let rate = results.value(FalsePositivesPerNodeDay);
            assert_eq!(rate.is_some(), has_rate, "{faults} with {changes:?}");
        }
    }
}

#[test]
fn a_crash_between_two_reports_is_not_missed() {
    let topology = "topology={kind='hierarchical',uplink={interval='30s',report='periodic'}}";
    let results =
        five_nodes("{ kind = 'crash', nodes = 'n0', at = '1m', for = '20s' }", &[topology]);
    assert_within(&results, Unnoticed, 1.0..=19.0);
    assert_within(&results, Undetected, 0.0..=0.0);
}

#[test]
fn a_node_is_stuck_even_if_it_is_marked_up_just_before_the_end() {
    let partition = "{ kind = 'partition', isolate = 'n0', at = '30s', for = '9m' }";
    assert_within(&five_nodes(partition, &["warmup=1m"]), StuckDown, 20.0..=20.0);
}

#[test]
fn a_node_that_is_cut_off_late_is_stuck_if_the_fault_never_ends() {
    for (timing, stuck) in [("at = '8m'", 20.0), ("at = '8m', for = '3m'", 0.0)] {
        let partition = format!("{{ kind = 'partition', isolate = 'n0', {timing} }}");
        assert_within(&five_nodes(&partition, &[]), StuckDown, stuck..=stuck);
    }
}

#[test]
fn the_start_is_counted_apart_unless_the_node_stays_down() {
    let cut_off = "{ kind = 'partition', isolate = 'all', at = '5.9s', for = '1m' }";
    let detour = "{ kind = 'degrade', nodes = 'all', added_latency = '1m', at = '0s', for = '2m' }";
    for (fault, change, apart, counted) in [
        ("", "seed=1", 100.0, 0.0),
        ("", "verdict.probation=1m", 0.0, 100.0),
        (cut_off, "seed=1", 0.0, 100.0),
        (detour, "seed=1", 0.0, 100.0),
    ] {
        let results = five_nodes(fault, &["network.latency=6s", change]);
        assert_within(&results, FalsePositivesAtStart, apart..=apart);
        assert_within(&results, FalsePositives, counted..=counted);
    }
}

/// Without these conditions, it was up to 300 times too low, or nine times too high.
#[test]
fn failed_requests_only_have_a_rate_per_month_if_later_hours_are_like_the_first() {
    let crashes = "{ kind = 'crash', nodes = 'each', mtbf = '20m', for = '30s' }";
    let slow_learner = "detector={kind='phi',first_estimate='1m'}";
    let restart = "actions.restart.takes=5s";
    let long_tail = "faults.0.for={kind='log-normal',median='5m',p99='3h'}";
    let backlog = "clients={rate='390/s',capacity='100/s',backlog=100000,timeout='2s'}";
    for (changes, has_rate) in [
        (&[][..], true),
        (&["detector={kind='percentile',timeout='4s'}"], false),
        (&[slow_learner], false),
        (&[slow_learner, "duration=6h", "replications=2"], false),
        (&[slow_learner, "duration=30m", "warmup=18m"], true),
        // All nodes are down at once much more often than in the first minutes.
        (&["faults.0.for=20m"], false),
        (&["faults.0.for=20m", "duration=30m", "warmup=20m"], false),
        (&["faults.0.for=20m", "duration=100m", "warmup=90m"], true),
        (&["faults.0.for=20m", "faults.0.mtbf=5m", "duration=100m", "warmup=90m"], false),
        (&[long_tail, "duration=30m", "warmup=20m"], false),
        // A node can be away for much longer than its fault lasts.
        (&["actions.restart.takes=8m"], false),
        (&["actions.restart={after='8m',takes='5s'}"], false),
        (&["cluster.startup=10m"], false),
        (&["cluster.startup=10m", "duration=40m", "warmup=30m"], true),
        (&["clients.breaker.open_for=10m"], false),
        (&["actions.fail_over.demote_after=10s", "warmup=1m"], true),
        (&["actions.fail_over.demote_after=10m", "warmup=1m"], false),
        // A restart does not shorten the cycle of a fault, and it may never succeed.
        (&[restart, "warmup=1m"], true),
        (&[restart, "warmup=1m", "faults.0.for=3h"], false),
        (&[restart, "warmup=1m", "faults.1={kind='crash',nodes='m0',mtbf='10m',for='1h'}"], false),
        (&[restart, "warmup=1m", "actions.restart.again_after=2s"], false),
        // Retries keep the cluster overloaded after the crash has ended.
        (&[backlog, "clients.retries=3"], false),
        (&[backlog, "clients.retries=3", "clients.rate=100/s"], true),
    ] {
        let results =
            five_nodes(crashes, &[&["clients.rate=100/s", "warmup=10s"], changes].concat());
        assert_eq!(results.value(FailedRequestsPerMonth).is_some(), has_rate, "{changes:?}");
    }
}
