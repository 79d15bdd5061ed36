//! Which nodes are marked down for the cluster.

use super::*;

#[test]
fn with_a_protocol_authority_only_its_verdicts_count() {
    let mut run = Run::with_authority(Authority::Protocol, 0);
    run.crash(N0, 10);
    run.consider_dead(pair(0, 0), 12, &evidence(Some(9)));
    run.declare_dead(pair(2, 0), 14);
    run.declare_dead(pair(1, 0), 15);
    // The other verdict continues, so the node has been marked down since 14 s.
    run.declare_alive(pair(2, 0), 16);
    run.restart(N0, 30);
    run.declare_alive(pair(1, 0), 33);
    let outcome = run.finish(40);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].declared),
        (Some(at(12)), Some(at(14)))
    );
    assert_eq!(outcome.undetected_downtime_nanos, nanos(4));
    assert_eq!(outcome.false_downtime_nanos, nanos(3));
}

#[test]
fn a_new_leader_continues_or_ends_the_verdicts_of_the_previous_one() {
    let mut run = Run::with_authority(Authority::Leader, 0);
    run.set_leader(Some(CLUSTER.monitor(0)), 1);
    run.crash(N0, 10);
    run.declare_dead(pair(0, 0), 12);
    run.declare_dead(pair(0, 1), 12); // A false positive.
    run.set_leader(None, 20);
    run.crash(CLUSTER.monitor(0), 20);
    run.declare_dead(pair(1, 0), 25); // The new leader knows only about n0.
    run.set_leader(Some(CLUSTER.monitor(1)), 25);
    let outcome = run.finish(40);
    assert_eq!((outcome.crashes[0].node, outcome.crashes[0].declared), (N0, Some(at(12))));
    assert_eq!(outcome.false_downtime_nanos, nanos(13), "n1 was marked down until then");
}

#[test]
fn a_restarted_node_is_marked_down_until_it_is_trusted() {
    let mut run = Run::monitored(0);
    run.crash(N0, 10);
    run.consider_dead(pair(0, 0), 12, &evidence(Some(9)));
    run.restart(N0, 20);
    run.trust(pair(0, 0), 26);
    let outcome = run.finish(30);
    assert_eq!(outcome.false_downtime_nanos, nanos(6));
    assert_eq!(outcome.wrong_opinions_total(), 0, "the verdict was correct");
}

fn cut_off() -> SilenceEvidence {
    SilenceEvidence { cause: Some(Cause::Partition), ..evidence(Some(1)) }
}

#[test]
fn without_a_partition_there_is_no_split_brain() {
    let mut run = Run::of_peers();
    run.consider_dead(peers(0, 1), 10, &evidence(Some(1)));
    run.consider_dead(peers(1, 0), 10, &evidence(Some(1)));
    assert_eq!(run.finish(40).split_brain_nanos, Some(0));
}

/// Two live nodes have marked each other down.
#[test]
fn a_split_brain_lasts_while_two_nodes_mark_each_other_down() {
    type History = fn(&mut Run);
    let declare = |run: &mut Run, observer, subject, second| {
        run.consider_dead(peers(observer, subject), second, &cut_off());
    };
    for (history, seconds) in [
        ((|_| ()) as History, 40 - 12),
        (|run| run.trust(peers(1, 0), 20), 20 - 12),
        (|run| run.trust(peers(0, 1), 20), 20 - 12),
        (|run| run.crash(N0, 20), 20 - 12),
        (|run| run.crash(NodeId(2), 20), 40 - 12),
        (
            |run| {
                run.crash(N0, 20); // It restarts without its opinions.
                run.restart(N0, 25);
                run.consider_dead(peers(0, 1), 30, &cut_off());
                run.crash(NodeId(1), 37);
            },
            20 - 12 + 37 - 30,
        ),
        (
            |run| {
                run.consider_dead(peers(2, 0), 15, &cut_off());
                // The time with a second pair counts once.
                run.consider_dead(peers(0, 2), 16, &cut_off());
                run.trust(peers(0, 1), 20);
                run.trust(peers(0, 2), 22);
            },
            22 - 12,
        ),
    ] {
        let mut run = Run::of_peers();
        declare(&mut run, 0, 1, 10);
        declare(&mut run, 2, 1, 11);
        declare(&mut run, 1, 0, 12);
        history(&mut run);
        assert_eq!(run.finish(40).split_brain_nanos, Some(nanos(seconds)), "{seconds} s");
    }
}

#[test]
fn opinions_without_authority_cause_no_split_brain() {
    let authority = Authority::Protocol;
    let properties = Properties { authority, relays_opinions: true, ..Properties::default() };
    let run_from = |count_from| Run::new(Cluster::of_peers(3), &properties, count_from);
    let mut run = run_from(0);
    run.consider_dead(peers(0, 1), 10, &cut_off());
    run.consider_dead(peers(1, 0), 10, &cut_off());
    assert_eq!(run.finish(40).split_brain_nanos, Some(0));
    let mut run = run_from(20);
    run.consider_dead(peers(0, 1), 10, &cut_off());
    run.declare_dead(peers(0, 1), 10);
    run.declare_dead(peers(1, 0), 12);
    run.declare_alive(peers(1, 0), 23);
    assert_eq!(run.finish(40).split_brain_nanos, Some(nanos(3)), "time counts from 20 s on");
    let run = Run::with_authority(Authority::FirstObserver, 0);
    assert_eq!(run.finish(40).split_brain_nanos, None, "members do not watch monitors");
}

#[test]
fn a_node_stays_marked_down_while_another_observer_considers_it_dead() {
    let mut run = Run::monitored(0);
    run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
    run.consider_dead(pair(1, 0), 11, &evidence(Some(1)));
    run.watch_anew(pair(0, 0), 12);
    run.trust(pair(1, 0), 15);
    assert_eq!(run.finish(30).false_downtime_nanos, nanos(5));
}

#[test]
fn a_verdict_ends_with_its_observer_unless_no_other_observer_is_left() {
    for (others_crash, seconds) in [(false, 10), (true, 20)] {
        let mut run = Run::monitored(0);
        if others_crash {
            run.crash(CLUSTER.monitor(1), 1);
            run.crash(CLUSTER.monitor(2), 2);
        }
        run.consider_dead(pair(0, 0), 10, &evidence(Some(1)));
        run.crash(CLUSTER.monitor(0), 20);
        run.crash(N0, 30);
        let outcome = run.finish(40);
        assert_eq!(outcome.false_downtime_nanos, nanos(seconds));
        assert_eq!(outcome.crashes[0].already_declared, others_crash);
    }
}

#[test]
fn a_verdict_for_the_cluster_lasts_until_it_is_withdrawn() {
    let mut run = Run::with_authority(Authority::Protocol, 0);
    run.declare_dead(pair(0, 0), 10);
    run.declare_dead(pair(1, 0), 11);
    run.crash(CLUSTER.monitor(0), 12);
    run.crash(CLUSTER.monitor(2), 13);
    // The vote of m0 has ended with it.
    run.declare_alive(pair(1, 0), 16);
    run.declare_dead(pair(1, 0), 20);
    run.crash(CLUSTER.monitor(1), 22);
    run.restart(CLUSTER.monitor(1), 25); // It has lost its opinions.
    assert_eq!(run.finish(40).false_downtime_nanos, nanos(6 + 5));
}

#[test]
fn a_crashed_observer_does_not_keep_a_restarted_node_marked_down() {
    let mut run = Run::of_peers();
    run.crash(N0, 10);
    run.consider_dead(peers(1, 0), 12, &evidence(Some(9)));
    run.crash(NodeId(1), 14);
    run.restart(N0, 20);
    let outcome = run.finish(40);
    assert_eq!(outcome.false_downtime_nanos, 0);
    assert_eq!(
        (outcome.crashes[0].first_detected, outcome.crashes[0].all_detected),
        (Some(at(12)), None)
    );
    // Six pairs for 10 s, two for 4 s, none for 6 s, then two again.
    assert_eq!(outcome.pair_nanos, nanos(6 * 10 + 2 * 4 + 2 * 20));
}
