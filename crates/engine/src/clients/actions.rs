//! The `[actions]` table: what the cluster does after a verdict.

use hbsim_base::config::{TableReader, default, optional, required};
use hbsim_base::units::Span;

use crate::simulation::RestartPolicy;

hbsim_base::table! {
    /// What happens to a node that is declared dead. An action goes on even if the verdict is
    /// withdrawn.
    #[derive(Copy)]
    pub struct Actions {
        /// Takes a node that is declared dead out of service, until it is marked up again.
        pub(crate) remove: Option<Remove> = optional(),
        /// Kills the process of a node that is declared dead, and starts it again.
        pub(crate) restart: Option<Restart> = optional(),
        /// Lets a standby take over the requests of a node that is declared dead.
        pub fail_over: Option<FailOver> = optional(),
        /// Switches off the machine of a node that is declared dead (STONITH). A failover waits
        /// until the machine is off.
        pub(crate) fence: Option<Fence> = optional(),
    }
    check Actions::check;
}

hbsim_base::table! {
    /// Takes a node out of service.
    #[derive(Copy)]
    pub(crate) struct Remove {
        /// The time from the verdict until the node is out of service. Its return takes as long.
        pub after: Span = default(Span::ZERO),
    }
}

hbsim_base::table! {
    /// Restarts a node. That also ends a crash, a hang or a pause.
    #[derive(Copy)]
    pub(crate) struct Restart {
        /// The time from the verdict until the process is killed.
        after: Span = default(Span::ZERO),
        /// The time from the kill until the new process runs. Meanwhile the node refuses
        /// connections.
        takes: Span = required("20s").above(0),
        /// If the node is still marked down this long after it was killed, it is killed again.
        again_after: Option<Span> = optional().or("when the new process has failed its checks"),
        /// How many startup probes must fail for a starting node to be restarted. Other checks wait
        /// for the end of the start. With 0, there are no startup probes.
        startup_misses: u32 = default(0),
        /// The time between two startup probes.
        startup_interval: Span = default(Span::from_secs(10)).above(0),
    }
    check Restart::check;
}

hbsim_base::table! {
    /// Every node has a standby, which never fails and is not simulated.
    #[derive(Copy)]
    pub struct FailOver {
        /// The time from the verdict, or from the fencing, until the standby leads.
        pub(crate) after: Span = default(Span::ZERO),
        /// How long a node that was replaced by its standby still leads after it is marked up
        /// again.
        pub demote_after: Span = default(Span::ZERO),
        /// A node that is cut off for this long stops accepting writes by itself.
        pub(crate) stop_after: Option<Span> = optional().or("never"),
        /// Whether a monitor that has declared the node dead must reach a majority of all monitors
        /// to promote the standby, however small the quorum is.
        pub needs_majority: bool = default(false),
    }
}

hbsim_base::table! {
    /// Switches the machine of a node off. That works even if the node is cut off.
    #[derive(Copy)]
    pub(crate) struct Fence {
        /// The time from the verdict until the machine is off.
        after: Span = default(Span::ZERO),
        /// The time from switching the machine off until the node works again.
        takes: Option<Span> = optional().above(0).or("it stays off"),
    }
}

impl Actions {
    /// The actions of a scenario that names none.
    pub(super) const DEFAULT: Actions = Actions {
        remove: Some(Remove { after: Span::ZERO }),
        restart: None,
        fail_over: None,
        fence: None,
    };

    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        if self.restart.is_some() && self.fence.is_some() {
            let help = "delete restart; `takes` in fence starts the machine again";
            table.report("restart", "`restart` and `fence` would both kill the node", help);
        }
        if self.remove.is_some() && self.fail_over.is_some() {
            let reason = "with `fail_over`, the requests of a node go to its standby, not to the \
                other nodes";
            table.report("remove", reason, "delete remove, or delete fail_over");
        }
    }

    /// The key of an action that only clients notice, if there is one.
    pub fn only_for_clients(&self) -> Option<&'static str> {
        if self.remove.is_some() {
            Some("remove")
        } else if self.fail_over.is_some() {
            Some("fail_over")
        } else {
            None
        }
    }

    /// What the engine must do to a node for `restart` or `fence`; `None` without either.
    pub fn restart_policy(&self) -> Option<RestartPolicy> {
        if let Some(restart) = self.restart {
            // The first probe can come at once, so n probes span n - 1 intervals.
            let start_within = match restart.startup_misses {
                0 => None,
                probes => Some(restart.startup_interval.times(u64::from(probes - 1))),
            };
            return Some(RestartPolicy {
                after: restart.after,
                takes: restart.takes,
                again_after: restart.again_after,
                repeats: true,
                start_within,
                refuses_connections: true,
            });
        }

        let fence = self.fence?;
        Some(RestartPolicy {
            after: fence.after,
            takes: fence.takes.unwrap_or(Span::LONGEST),
            again_after: None,
            repeats: false,
            start_within: None,
            refuses_connections: false,
        })
    }

    /// The time from a verdict until another node can take over; `None` if none does.
    pub(super) fn takeover_delay(&self) -> Option<Span> {
        if let Some(remove) = self.remove {
            return Some(remove.after);
        }
        let fencing = self.fence.map_or(Span::ZERO, |fence| fence.after);
        Some(fencing + self.fail_over?.after)
    }
}

impl Restart {
    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        if self.again_after.is_some_and(|delay| delay < Span::from_millis(100)) {
            let reason = "with such a short again_after, a node would do nothing but restart";
            table.report("again_after", reason, "write at least \"100ms\"");
        }
    }
}
