//! What the members of a pair send.

use hbsim_base::units::Span;

use super::*;
use crate::topologies::recorder::Recorder;

const CLUSTER: Cluster = Cluster::of_peers(3);

fn started(me: u32) -> (Pairs, Recorder) {
    let config = Pairs { heartbeat_schedule: HeartbeatSchedule::aligned(Span::SECOND) };
    let mut member = Recorder::new(CLUSTER, NodeId(me));
    config.start(&mut member);
    (config, member)
}

#[test]
fn each_member_watches_its_partner_and_sends_heartbeats_to_it() {
    for (me, partner) in [(0, "n1"), (1, "n0")] {
        let (config, mut member) = started(me);
        let expected = format!("wake at 0s and every 1s for DueTime(Time(0))\nwatch {partner}");
        assert_eq!(member.take_output(), expected);
        config.on_timer(&mut (), &mut member, DueTime(Time::ZERO));
        assert_eq!(member.take_output(), format!("to {partner}: ()"));
        config.on_message(&mut (), &mut member, NodeId(me ^ 1), Time::ZERO, ());
        assert_eq!(member.take_output(), format!("heartbeat from {partner}, sent 0s"));
    }
}

#[test]
fn the_last_member_of_an_odd_number_has_no_partner() {
    let (config, mut member) = started(2);
    member.take_output();
    config.on_timer(&mut (), &mut member, DueTime(Time::ZERO));
    assert_eq!(member.take_output(), "");
}
