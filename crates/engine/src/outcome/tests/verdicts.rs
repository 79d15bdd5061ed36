//! Which nodes are marked down for the cluster.

use super::*;

#[test]
fn with_a_protocol_authority_only_its_verdicts_count() {
    let mut scorer = scorer_with_authority(Authority::Protocol, 0);
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare(pair(0, 0), at(12), &evidence(Some(9)));
    scorer.declare_dead(pair(2, 0), at(14));
    scorer.declare_dead(pair(1, 0), at(15));
    // The other verdict continues, so the node has been marked down since 14 s.
    scorer.declare_alive(pair(2, 0), at(16));
    scorer.node_restarted(N0, 0, &[], at(30));
    scorer.declare_alive(pair(1, 0), at(33));
    let outcome = finish(scorer, 40);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].declared),
        (Some(at(12)), Some(at(14)))
    );
    assert_eq!(outcome.undetected_downtime_nanos, nanos(4));
    assert_eq!(outcome.false_downtime_nanos, nanos(3));
}

#[test]
fn a_new_leader_continues_or_ends_the_verdicts_of_the_previous_one() {
    let mut scorer = scorer_with_authority(Authority::Protocol, 0);
    scorer.set_election_role(CLUSTER.monitor(0), ElectionRole::Leader, at(1));
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare_dead(pair(0, 0), at(12));
    scorer.declare_dead(pair(0, 1), at(12)); // A false positive.
    crash_of_monitor(&mut scorer, 0, 20);
    scorer.declare_dead(pair(1, 0), at(25)); // The new leader knows only about n0.
    scorer.set_election_role(CLUSTER.monitor(1), ElectionRole::Leader, at(25));
    let outcome = finish(scorer, 40);
    assert_eq!((outcome.crashes[0].node, outcome.crashes[0].declared), (N0, Some(at(12))));
    assert_eq!(outcome.false_downtime_nanos, nanos(13), "n1 was marked down until then");
}

#[test]
fn a_restarted_node_is_marked_down_until_it_is_trusted() {
    let mut scorer = scorer(0);
    scorer.node_crashed(N0, 0, at(10));
    scorer.declare(pair(0, 0), at(12), &evidence(Some(9)));
    scorer.node_restarted(N0, 0, &[], at(20));
    scorer.trust(pair(0, 0), at(26));
    let outcome = finish(scorer, 30);
    assert_eq!(outcome.false_downtime_nanos, nanos(6));
    assert_eq!(outcome.wrong_opinions_total(), 0, "the verdict was correct");
}

/// Two living nodes have marked each other down.
#[test]
fn a_split_brain_lasts_while_two_nodes_mark_each_other_down() {
    type History = fn(&mut Scorer);
    let declare = |scorer: &mut Scorer, observer, subject, second| {
        scorer.declare(peers(observer, subject), at(second), &evidence(Some(1)));
    };
    for (history, seconds) in [
        ((|_| ()) as History, 40 - 12),
        (|scorer| scorer.trust(peers(1, 0), at(20)), 20 - 12),
        (|scorer| scorer.trust(peers(0, 1), at(20)), 20 - 12),
        (|scorer| scorer.node_crashed(N0, 2, at(20)), 20 - 12),
        (|scorer| scorer.node_crashed(NodeId(2), 2, at(20)), 40 - 12),
        (
            |scorer| {
                scorer.node_crashed(N0, 2, at(20)); // It restarts without its opinions.
                scorer.node_restarted(N0, 2, &[NodeId(1), NodeId(2)], at(25));
                scorer.declare(peers(0, 1), at(30), &evidence(None));
                scorer.node_crashed(NodeId(1), 2, at(37));
            },
            20 - 12 + 37 - 30,
        ),
        (
            |scorer| {
                scorer.declare(peers(2, 0), at(15), &evidence(Some(1)));
                // The time with a second pair counts once.
                scorer.declare(peers(0, 2), at(16), &evidence(Some(1)));
                scorer.trust(peers(0, 1), at(20));
                scorer.reset_opinion(peers(0, 2), at(22));
            },
            22 - 12,
        ),
    ] {
        let mut scorer = scorer_of_peers();
        declare(&mut scorer, 0, 1, 10);
        declare(&mut scorer, 2, 1, 11);
        declare(&mut scorer, 1, 0, 12);
        history(&mut scorer);
        assert_eq!(
            finish_with_observers(scorer, 40, &ALL_PEERS).split_brain_nanos,
            Some(nanos(seconds)),
            "{seconds} s"
        );
    }
}

#[test]
fn opinions_without_authority_cause_no_split_brain() {
    let authority = Authority::Protocol;
    let properties = Properties { authority, relays_opinions: true, ..Properties::default() };
    let scorer_from = |count_from| {
        Scorer::new(Cluster::of_peers(3), &properties, Default::default(), at(count_from))
    };
    let mut scorer = scorer_from(0);
    scorer.declare(peers(0, 1), at(10), &evidence(Some(1)));
    scorer.declare(peers(1, 0), at(10), &evidence(Some(1)));
    assert_eq!(scorer.finish(at(40), &[]).split_brain_nanos, Some(0));
    let mut scorer = scorer_from(20);
    scorer.declare_dead(peers(0, 1), at(10));
    scorer.declare_dead(peers(1, 0), at(12));
    scorer.declare_alive(peers(1, 0), at(23));
    assert_eq!(
        scorer.finish(at(40), &[]).split_brain_nanos,
        Some(nanos(3)),
        "time counts from 20 s on"
    );
    let scorer = scorer_with_authority(Authority::FirstObserver, 0);
    assert_eq!(finish(scorer, 40).split_brain_nanos, None, "members do not watch monitors");
}

#[test]
fn a_node_stays_marked_down_while_another_observer_considers_it_dead() {
    let mut scorer = scorer(0);
    scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
    scorer.declare(pair(1, 0), at(11), &evidence(Some(1)));
    scorer.reset_opinion(pair(0, 0), at(12));
    scorer.trust(pair(1, 0), at(15));
    assert_eq!(finish(scorer, 30).false_downtime_nanos, nanos(5));
}

#[test]
fn a_wrong_opinion_ends_with_its_observer_unless_no_other_observer_is_left() {
    for (others_crash, seconds) in [(false, 10), (true, 20)] {
        let mut scorer = scorer(0);
        if others_crash {
            crash_of_monitor(&mut scorer, 1, 1);
            crash_of_monitor(&mut scorer, 2, 2);
        }
        scorer.declare(pair(0, 0), at(10), &evidence(Some(1)));
        crash_of_monitor(&mut scorer, 0, 20);
        scorer.node_crashed(N0, 0, at(30));
        let outcome = finish(scorer, 40);
        assert_eq!(outcome.false_downtime_nanos, nanos(seconds));
        let crash = outcome.crashes[0];
        assert_eq!(
            (crash.already_declared, crash.first_detected),
            (others_crash, others_crash.then_some(at(30)))
        );
    }
}

#[test]
fn a_verdict_for_the_cluster_lasts_until_it_is_withdrawn() {
    let mut scorer = scorer_with_authority(Authority::Protocol, 0);
    scorer.declare_dead(pair(0, 0), at(10));
    scorer.declare_dead(pair(1, 0), at(11));
    crash_of_monitor(&mut scorer, 0, 12);
    crash_of_monitor(&mut scorer, 2, 13);
    // m1 is up, so it also ends the verdict of m0, which is down.
    scorer.declare_alive(pair(1, 0), at(16));
    scorer.declare_dead(pair(1, 0), at(20));
    crash_of_monitor(&mut scorer, 1, 22);
    scorer.node_restarted(CLUSTER.monitor(1), 0, &[], at(25)); // It has lost its opinions.
    assert_eq!(finish(scorer, 40).false_downtime_nanos, nanos(6 + 5));
}

#[test]
fn a_crashed_observer_does_not_keep_a_restarted_node_marked_down() {
    let mut scorer = scorer_of_peers();
    scorer.node_crashed(N0, 4, at(10));
    scorer.declare(peers(1, 0), at(12), &evidence(Some(9)));
    scorer.node_crashed(NodeId(1), 2, at(14));
    scorer.node_restarted(N0, 2, &[NodeId(1), NodeId(2)], at(20));
    let outcome = scorer.finish(at(40), &[(NodeId(1), vec![N0, NodeId(2)])]);
    assert_eq!(outcome.false_downtime_nanos, 0);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].all_detected),
        (Some(at(12)), None)
    );
    // Six pairs for 10 s, two for 4 s, none for 6 s, then two again.
    assert_eq!(outcome.pair_nanos, nanos(6 * 10 + 2 * 4 + 2 * 20));
}
