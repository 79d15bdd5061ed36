//! What the event loop must know of a node for each event, packed so that one comparison tells
//! whether the node acts as usual. It is a cache: the truth owns the condition of the node.
//!
//! The *generation* of a node counts its crashes, and so tells its processes apart. A timer that
//! was set in generation 0 is ignored if it expires after a restart, in generation 1.

use crate::protocol::ProcessPart;
use crate::truth::{Change, Condition};

/// The generation is stored above this many bits of flags.
const GENERATION_SHIFT: u32 = 32;

/// The flags and the message counts of one node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct NodeState {
    /// Messages sent and received since the warm-up.
    pub message_count: u64,
    /// The bytes that these messages have beyond the usual size. Zero in most topologies.
    pub extra_bytes: u64,
    /// The generation in the upper half, the flags in the lower half. The usual case "same
    /// generation and no flag set" is one comparison.
    generation_and_flags: u64,
}

/// A reason why a node does not act as usual.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub(crate) enum NodeFlag {
    /// The process is not running.
    Down = 1,
    /// The process is not running, and its host answers "connection refused".
    RefusesConnections = 2,
    /// The process is paused.
    Paused = 4,
    /// The application is paused. The thread that sends and receives heartbeats still runs.
    ApplicationPaused = 8,
    /// Messages wait in a queue, because it takes time to handle them.
    QueuesMessages = 16,
    /// The clock runs too fast or too slow at some time of the run.
    ClockDrifts = 32,
    /// The process can neither send nor receive. Its timers go on.
    IoBlocked = 64,
    /// All its messages and timers wait behind the requests of clients, if there are any.
    SharesBacklog = 128,
}

impl From<ProcessPart> for NodeFlag {
    fn from(part: ProcessPart) -> NodeFlag {
        match part {
            ProcessPart::Whole => NodeFlag::Paused,
            ProcessPart::Application => NodeFlag::ApplicationPaused,
            ProcessPart::Io => NodeFlag::IoBlocked,
        }
    }
}

impl NodeState {
    /// How often the node has crashed. Timers of an earlier generation are void.
    #[inline]
    pub(crate) fn generation(&self) -> u32 {
        (self.generation_and_flags >> GENERATION_SHIFT) as u32
    }

    /// Whether the node is still in this generation and no flag is set.
    #[inline]
    pub(crate) fn is_unimpaired_in(&self, generation: u32) -> bool {
        self.generation_and_flags == u64::from(generation) << GENERATION_SHIFT
    }

    /// Whether no flag is set.
    #[inline]
    pub(crate) fn is_unimpaired(&self) -> bool {
        let flags = self.generation_and_flags as u32;
        flags == 0
    }

    /// Whether `flag` is set.
    #[inline]
    pub(crate) fn has(&self, flag: NodeFlag) -> bool {
        self.generation_and_flags & flag as u64 != 0
    }

    /// Sets or clears `flag`.
    pub(crate) fn set(&mut self, flag: NodeFlag, value: bool) {
        if value {
            self.generation_and_flags |= flag as u64;
        } else {
            self.generation_and_flags &= !(flag as u64);
        }
    }

    /// The pause that keeps the process from sending and receiving, if there is one.
    pub(crate) fn pause_that_stops_io(&self) -> Option<ProcessPart> {
        [ProcessPart::Whole, ProcessPart::Io].into_iter().find(|part| self.has((*part).into()))
    }

    /// Whether the process is running.
    #[inline]
    pub(crate) fn is_up(&self) -> bool {
        !self.has(NodeFlag::Down)
    }

    /// Copies the new condition of the node. Nothing else sets these flags.
    pub(crate) fn follow(&mut self, change: Change) {
        self.set(NodeFlag::Down, change.after.is_down());
        self.set(NodeFlag::RefusesConnections, change.after.refuses_connections());
        for part in ProcessPart::ALL {
            self.set(part.into(), change.after.halted.contains(part));
        }
        if change.begins(Condition::is_down) {
            self.generation_and_flags += 1 << GENERATION_SHIFT;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_independent_and_do_not_change_the_generation() {
        let mut node_state = NodeState::default();
        assert!(node_state.is_unimpaired_in(0) && node_state.is_unimpaired() && node_state.is_up());
        node_state.set(NodeFlag::Paused, true);
        node_state.set(NodeFlag::QueuesMessages, true);
        assert!(
            !node_state.is_unimpaired_in(0)
                && node_state.has(NodeFlag::Paused)
                && !node_state.has(NodeFlag::ApplicationPaused)
        );
        node_state.set(NodeFlag::Paused, false);
        assert!(!node_state.is_unimpaired() && node_state.generation() == 0);
        node_state.set(NodeFlag::QueuesMessages, false);
        assert!(node_state.is_unimpaired_in(0));
    }
}
