//! Failover: of several observers, one is active and the others are standbys.
//!
//! The first one is active when the run starts. The active node announces itself every interval. A
//! standby takes over when it has received no announcement for `takeover_timeout`. There is no
//! vote: after lost messages, two nodes can be active until one receives the announcement of the
//! other.
//!
//! The functions return a [`FailoverAction`]. The topology carries it out and sends the messages.
//!
//! Standbys wait for different times, so that they do not take over together. Suppose that the
//! interval is 1 s, the timeout is 3 s, and the last announcement of m0 arrives at 10 s. Then m1
//! takes over just after 13 s. m2 would do so after 14 s, but hears from m1 first.

use std::ops::Range;

use hbsim_base::config::{TableReader, default, optional};
use hbsim_base::units::{Span, Time};

use crate::protocol::{Context, NodeId, NodeInfo, Topology};
use crate::topologies::TopologyReadContext;

hbsim_base::table! {
    /// When a standby takes over.
    #[derive(Copy)]
    pub(crate) struct Failover(context: TopologyReadContext<'_>) {
        /// How often the active node announces itself.
        #[serde(skip)]
        interval: Span => context.heartbeat_schedule.interval,
        /// How long the active monitor or coordinator may be silent before a standby replaces it;
        /// at least `interval`.
        takeover_timeout: Span = optional::<Span>().above(0).or("3 intervals")
            => takeover_timeout.unwrap_or(interval.times(3)),
        /// How long a standby waits after `takeover_timeout` before it takes over, as for an
        /// election, fencing or the end of a lease.
        election_delay: Span = default(Span::ZERO),
    }
    check Failover::check;
}

/// What one node knows about the others.
pub(crate) struct FailoverState {
    /// All nodes that can be active. Earlier ones take over first.
    takeover_order: Range<u32>,
    role: FailoverRole,
    /// The active node, as far as this one knows.
    pub active_node: Option<NodeId>,
    /// When the last announcement arrived, or this node started.
    last_announcement: Time,
    /// When the next timer expires. Timers that expire earlier are outdated.
    next_wake: Time,
}

#[derive(Clone, Copy, PartialEq)]
enum FailoverRole {
    Standby,
    /// A standby that waits for the election delay to pass.
    Candidate,
    Active,
}

/// What the topology must do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FailoverAction {
    /// Become active, and announce that.
    TakeOver,
    /// Stop being active.
    StepDown,
    /// Repeat the announcement.
    AnnounceActive,
}

impl Failover {
    fn check(&mut self, table: &TableReader<'_>, _: &TopologyReadContext<'_>) {
        let Failover { interval, takeover_timeout, .. } = *self;
        if takeover_timeout < interval {
            let reason = format!(
                "a takeover_timeout of {takeover_timeout} is shorter than the interval of \
                 {interval}: a standby would take over between two announcements of the active \
                 node"
            );
            let help = "make takeover_timeout at least interval; three intervals are usual";
            table.report("takeover_timeout", reason, help);
        }
    }

    /// Reports the keys of a failover as unused. For topologies without standbys.
    pub(crate) fn report_unused_keys(table: &TableReader<'_>, reason: &str, help: &str) {
        for key in ["takeover_timeout", "election_delay"] {
            if table.has(key) {
                table.report_unused(key, format!("`{key}` has no effect {reason}"), help);
            }
        }
    }

    /// For tests.
    #[cfg(test)]
    pub(crate) fn without_election_delay(interval: Span, takeover_timeout: Span) -> Failover {
        Failover { interval, takeover_timeout, election_delay: Span::ZERO }
    }

    /// Starts a node. After a restart it is always a standby. `timer` must lead to
    /// [`Failover::on_timer`].
    pub(crate) fn start<T: Topology>(
        &self,
        context: &mut impl Context<T>,
        takeover_order: Range<u32>,
        timer: T::Timer,
    ) -> (FailoverState, Option<FailoverAction>) {
        let now = context.now();
        let active_node = (now == Time::ZERO).then_some(NodeId(takeover_order.start));
        let mut state = FailoverState {
            takeover_order,
            role: FailoverRole::Standby,
            active_node,
            last_announcement: now,
            next_wake: Time::NEVER,
        };

        if active_node == Some(context.me()) {
            let action = self.take_over(&mut state, context, timer);
            return (state, Some(action));
        }
        let deadline = self.takeover_deadline(&state, context);
        state.next_wake = context.wake_at_true_time(deadline.just_after(), timer);
        (state, None)
    }

    /// `active_node` has announced that it is active.
    pub(crate) fn on_active_announced<T: Topology>(
        &self,
        state: &mut FailoverState,
        context: &mut impl Context<T>,
        active_node: NodeId,
        timer: T::Timer,
    ) -> Option<FailoverAction> {
        let previous_role = state.role;
        if previous_role == FailoverRole::Active {
            // Of two active nodes, the one with the lower id stays active, and says so at once.
            if context.me() < active_node {
                return Some(FailoverAction::AnnounceActive);
            }
            if context.me() == active_node {
                return None;
            }
        }

        state.role = FailoverRole::Standby;
        state.active_node = Some(active_node);
        state.last_announcement = context.now();
        let takeover_at = self.takeover_deadline(state, context).just_after();
        // A standby keeps the timer that it has, and sets a new one when that expires. So there is
        // no timer for each announcement. But a node that was no standby has a timer for something
        // else, and another active node can move the deadline before the present timer.
        if previous_role != FailoverRole::Standby || takeover_at < state.next_wake {
            state.next_wake = context.wake_at_true_time(takeover_at, timer);
        }
        (previous_role == FailoverRole::Active).then_some(FailoverAction::StepDown)
    }

    /// A timer has expired.
    pub(crate) fn on_timer<T: Topology>(
        &self,
        state: &mut FailoverState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) -> Option<FailoverAction> {
        let now = context.now();
        if state.next_wake > now {
            return None; // This timer is outdated.
        }

        let deadline = self.takeover_deadline(state, context);
        match state.role {
            FailoverRole::Active => {
                state.next_wake = context.wake_at(now + self.interval, timer);
                Some(FailoverAction::AnnounceActive)
            }
            FailoverRole::Standby if now <= deadline => {
                state.next_wake = context.wake_at_true_time(deadline.just_after(), timer);
                None
            }
            FailoverRole::Standby if self.election_delay > Span::ZERO => {
                state.role = FailoverRole::Candidate;
                state.next_wake = context.wake_at(now + self.election_delay, timer);
                None
            }
            FailoverRole::Standby | FailoverRole::Candidate => {
                Some(self.take_over(state, context, timer))
            }
        }
    }

    fn take_over<T: Topology>(
        &self,
        state: &mut FailoverState,
        context: &mut impl Context<T>,
        timer: T::Timer,
    ) -> FailoverAction {
        state.role = FailoverRole::Active;
        state.active_node = Some(context.me());
        state.next_wake = context.wake_at(context.now() + self.interval, timer);
        FailoverAction::TakeOver
    }

    /// Until when a standby waits. Each node before it in the order gets one more interval to take
    /// over first, except for the active node that has fallen silent.
    fn takeover_deadline(&self, state: &FailoverState, node: &impl NodeInfo) -> Time {
        let earlier_standbys = (state.takeover_order.start..node.me().0)
            .filter(|other| state.active_node != Some(NodeId(*other)));
        let head_start = self.interval.times(earlier_standbys.count() as u64);
        let silent = node.end_of_wait(state.last_announcement, self.takeover_timeout);
        node.end_of_wait(silent, head_start)
    }
}

impl FailoverState {
    pub(crate) fn is_active(&self) -> bool {
        self.role == FailoverRole::Active
    }

    /// All nodes that can be active, except for `me`.
    pub(crate) fn others(&self, me: NodeId) -> impl Iterator<Item = NodeId> + use<> {
        self.takeover_order.clone().map(NodeId).filter(move |node| *node != me)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::cluster::Cluster;
    use crate::protocol::{Properties, Traffic};
    use crate::topologies::recorder::Recorder;

    #[derive(Clone, Copy, Debug)]
    struct TestTimer;

    /// A topology with three monitors.
    struct TestTopology;

    impl Traffic for TestTopology {}

    impl Topology for TestTopology {
        type Node = ();
        type Message = ();
        type Timer = TestTimer;
        type PayloadItem = ();
        fn properties(&self, _: Cluster) -> Properties {
            Properties::default()
        }
        fn start(&self, _: &mut impl Context<Self>) {}
        fn on_message(&self, (): &mut (), _: &mut impl Context<Self>, _: NodeId, _: Time, (): ()) {}
        fn on_timer(&self, (): &mut (), _: &mut impl Context<Self>, _: TestTimer) {}
    }

    const CLUSTER: Cluster = Cluster::monitored(5, 3);
    const M0: NodeId = CLUSTER.monitor(0);
    const M1: NodeId = CLUSTER.monitor(1);
    const M2: NodeId = CLUSTER.monitor(2);

    /// One of three monitors.
    struct Observer {
        config: Failover,
        recorder: Recorder,
        state: FailoverState,
        action: Option<FailoverAction>,
    }

    impl Observer {
        /// With an interval of one second, a takeover timeout of three, and an election delay of
        /// half a second.
        fn start(me: NodeId, millis: u64) -> Observer {
            let interval = Span::SECOND;
            let takeover = Span::from_secs(3);
            let config = Failover {
                interval,
                takeover_timeout: takeover,
                election_delay: Span::from_millis(500),
            };
            let mut recorder: Recorder = Recorder::new(CLUSTER, me);
            let (state, action) =
                config.start::<TestTopology>(recorder.at(millis), 5..8, TestTimer);
            Observer { config, recorder, state, action }
        }

        fn receive(&mut self, millis: u64, active_node: NodeId) -> &mut Observer {
            let Observer { config, recorder, state, .. } = self;
            self.action = config.on_active_announced::<TestTopology>(
                state,
                recorder.at(millis),
                active_node,
                TestTimer,
            );
            self
        }

        /// Lets the next timer expire.
        fn wake(&mut self) -> &mut Observer {
            self.recorder.now = self.state.next_wake;
            let Observer { config, recorder, state, .. } = self;
            self.action = config.on_timer::<TestTopology>(state, recorder, TestTimer);
            self
        }

        /// The action and the timers since the last call.
        fn output(&mut self) -> String {
            let action = self.action.take().map_or_default(|action| format!("{action:?}; "));
            format!("{action}{}", self.recorder.take_output())
        }
    }

    #[test]
    fn the_first_node_is_active_from_the_start_and_announces_itself_every_interval() {
        let mut first = Observer::start(M0, 0);
        assert_eq!(first.output(), "TakeOver; wake at 1s for TestTimer");
        assert_eq!(first.wake().output(), "AnnounceActive; wake at 2s for TestTimer");
        assert_eq!(first.state.others(M0).collect::<Vec<_>>(), [M1, M2]);
    }

    #[test]
    fn a_standby_takes_over_when_announcements_stop() {
        let mut second = Observer::start(M1, 0);
        assert_eq!(second.output(), "wake at 3.000000001s for TestTimer");
        assert_eq!(second.receive(1_010, M0).output(), "", "the timer stays as it is");
        assert_eq!(second.wake().output(), "wake at 4.010000001s for TestTimer");
        assert_eq!(
            second.wake().output(),
            "wake at 4.510000001s for TestTimer",
            "the election delay"
        );
        assert_eq!(second.wake().output(), "TakeOver; wake at 5.510000001s for TestTimer");
        assert!(second.state.is_active());
    }

    #[test]
    fn later_nodes_give_earlier_ones_time_to_take_over() {
        let mut third = Observer::start(M2, 0);
        assert_eq!(third.output(), "wake at 4.000000001s for TestTimer", "one second for m1");
        third.wake();
        assert_eq!(third.output(), "wake at 4.500000001s for TestTimer");
        let output = third.receive(4_400, M1).output();
        assert_eq!(output, "wake at 8.400000001s for TestTimer", "m1 was faster");
        assert_eq!(third.state.active_node, Some(M1));
        third.wake();
        assert_eq!(third.output(), "wake at 8.900000001s for TestTimer", "one second for m0");
    }

    #[test]
    fn of_two_active_nodes_the_earlier_one_stays_active() {
        let mut first = Observer::start(M0, 0);
        first.output();
        assert_eq!(
            first.receive(500, M1).output(),
            "AnnounceActive; ",
            "at once, without a new timer"
        );
        let mut second = Observer::start(M1, 0);
        second.wake().wake().output();
        let output = second.receive(4_000, M0).output();
        assert_eq!(output, "StepDown; wake at 7.000000001s for TestTimer");
        second.recorder.now = Time::ZERO + Span::from_millis(4_500);
        let Observer { config, recorder, state, .. } = &mut second;
        assert_eq!(
            config.on_timer::<TestTopology>(state, recorder, TestTimer),
            None,
            "it announces nothing any more"
        );
    }

    #[test]
    fn after_a_restart_even_the_first_node_is_a_standby() {
        let mut first = Observer::start(M0, 10_000);
        assert_eq!(first.output(), "wake at 13.000000001s for TestTimer");
        assert_eq!(first.state.active_node, None);
        first.receive(10_700, M1).wake();
        assert_eq!(first.output(), "wake at 13.700000001s for TestTimer");
        let mut second = Observer::start(M1, 10_000);
        assert_eq!(second.output(), "wake at 14.000000001s for TestTimer", "one second for m0");
        let output = second.receive(10_200, M0).output();
        assert_eq!(
            output, "wake at 13.200000001s for TestTimer",
            "m0 is active, so it gets no extra time"
        );
    }
}
