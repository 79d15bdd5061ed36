//! What any good definition of a detection and of a false positive must satisfy.

use hbsim_base::units::Time;
use hbsim_engine::event_log::{ActiveFault, Event, TimedEvent};
use hbsim_engine::protocol::{ElectionRole, FaultEffect, NodeId};
use hbsim_sim::Metric;
use hbsim_sim::scenario::Scenario;
use hbsim_test_support::generated::{Generated, for_each_scenario};

use super::judge::{traced_run, with_overlapping_faults};

fn value(metric: Metric, scenario: &str) -> f64 {
    let scenario = hbsim_sim::Scenario::from_toml(scenario).expect("it is valid");
    scenario.run().expect("it runs").value(metric).expect("it has this metric")
}

/// The generator takes its ten topologies in turn, and `leader` is the ninth.
fn with_elections(number: u64) -> Generated {
    let leaders_crash =
        "faults = [{ kind = 'crash', nodes = 'leader', every = '23s', for = '9s' }]";
    with_overlapping_faults(10 * number + 8).changed(&[], leaders_crash).expect("it has a leader")
}

/// So its crash is detected, and a live one is a false positive, as with a protocol of one's own.
#[test]
fn a_leader_that_is_replaced_before_it_has_stepped_down_is_declared_dead() {
    let successions = for_each_scenario(0..100, with_elections, |generated| {
        let output = traced_run(&generated.scenario);
        let history = output.history.expect("a traced run keeps it");

        let mut leader: Option<NodeId> = None;
        let mut successions = 0;
        for TimedEvent { at, event } in &output.event_log.events {
            match *event {
                Event::ElectionRoleChanged {
                    node,
                    role: ElectionRole::Leader,
                    is_outdated: false,
                } => {
                    if let Some(old) = leader.replace(node) {
                        let mut verdicts = history.marked_down(old);
                        let is_declared = verdicts.any(|one| (one.start..=one.end).contains(at));
                        assert!(is_declared, "{node:?} replaces {old:?} at {at}");
                        successions += 1;
                    }
                }
                Event::ElectionRoleChanged { node, .. }
                | Event::FaultEnded(ActiveFault {
                    node: Some(node),
                    effect: FaultEffect::Crash { .. },
                    ..
                }) => _ = leader.take_if(|leader| *leader == node),
                _ => (),
            }
        }
        successions
    });
    assert!(successions.iter().sum::<u32>() > 100);
}

/// The winner of the election has just restarted, so it has never known the old leader.
#[test]
fn the_crash_of_a_leader_is_detected_by_a_successor_that_never_knew_it() {
    let scenario = "duration = '30s'\nreplications = 100\ncluster.nodes = 3
        topology = { kind = 'leader', evict_followers = false }
        detector = { kind = 'timeout', timeout = '1s' }
        faults = [
          { kind = 'crash', nodes = 'leader', at = '20s' },
          { kind = 'crash', nodes = 'all', at = '20.01s', for = '90ms' },
        ]";
    assert_eq!(value(Metric::Pending, scenario), 0.0);
    assert_eq!(value(Metric::Detected, scenario), 100.0);
}

#[test]
fn a_deaf_bystander_hardly_changes_the_false_positives_of_other_nodes() {
    const DEAF: &str = "{ kind = 'partition', isolate = 'n99', at = '0s', direction = 'in' }";
    const PAUSES: &str = "{ kind = 'pause', nodes = 'n1', every = '10s', for = '8s' }";
    for (keys, timeout, faults) in [
        ("kind = 'gossip'", "5s", PAUSES),
        ("kind = 'gossip', fanout = 2", "6s", PAUSES),
        ("kind = 'gossip', fanout = 1", "1500ms", "{ kind = 'none' }"),
    ] {
        let count = |bystander: &str| {
            let scenario = format!(
                "duration = '5m'\ncluster.nodes = 100\ntopology = {{ {keys}, interval = '1s' }}
                detector = {{ kind = 'timeout', timeout = '{timeout}' }}
                faults = [{faults}, {bystander}]"
            );
            value(Metric::FalsePositives, &scenario)
        };
        let alone = count("");
        let with_bystander = count(DEAF);

        assert!(alone > 20.0, "{keys}: {alone}");
        let ratio = with_bystander / alone;
        assert!((0.75..1.25).contains(&ratio), "{keys}: {alone} alone, {with_bystander} with it");
    }
}

/// Four nodes are cut off, and consider n0 dead long before it crashes. Then they fail, too.
#[test]
fn only_nodes_that_work_can_form_a_majority() {
    for failure in ["crash", "hang"] {
        let scenario = format!(
            "duration = '200s'\ncluster = {{ nodes = 10, heartbeats_by = 'application' }}
            topology = {{ kind = 'gossip', interval = '1s' }}
            detector = {{ kind = 'timeout', timeout = '30s' }}
            faults = [
              {{ kind = 'partition', isolate = 'n6..n9', at = '10s' }},
              {{ kind = 'crash', nodes = 'n0', at = '100s' }},
              {{ kind = '{failure}', nodes = 'n6..n9', at = '101s' }},
            ]"
        );
        let outcome = traced_run(&Scenario::from_toml(&scenario).expect("it is valid")).outcome;

        let crash = outcome.crashes[0];
        let seconds = |time: Option<Time>| crash.detection(time).expect("it is detected").seconds();
        assert!((28.0..34.0).contains(&seconds(crash.declared)), "{failure}: {crash:?}");
        if failure == "crash" {
            assert_eq!(crash.majority_detected, crash.declared);
        }
    }
}
