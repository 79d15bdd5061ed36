//! Faults: crashes, pauses, partitions and other things that go wrong.
//!
//! A *failure* stops a node, so observers should notice it: a crash, a hang, a leave, or the time
//! before a join. A *disturbance*, such as a pause or a partition, leaves the nodes alive. Before a
//! run, [`plan_all`] turns all faults into a *plan*: the times at which each begins and ends.
//!
//! To add a fault:
//!
//! 1. Create a file in the folder `faults/`. `faults/crash.rs` is a short example.
//! 2. Add a line to the list `hbsim_base::family! { … }` below.
//! 3. Optionally, name it in `failure_timing` or `disturbance_timing`, and in `target` and
//!    `with_timing`. Without that it is simulated, but has no timing and no rate in the formulas,
//!    warnings and advice that use these methods.
//!
//! `CONTRIBUTING.md` contains a complete example.
//!
//! # Rates and periods
//!
//! These methods of [`FaultConfig`] say how often a fault occurs. Each returns `None` unless its
//! cell says otherwise, and all do so for a fault that has only `at`:
//!
//! | fault                | `starts_per_s` | `long_term_rate` | `period`   | `fixed_period` |
//! |----------------------|----------------|------------------|------------|----------------|
//! | failure, `every`     |                |                  |            | yes            |
//! | failure, `mtbf`      | yes            | with `for`       | with `for` |                |
//! | disturbance, `every` | yes            | with `for`       | yes        | yes            |
//! | disturbance, `mtbf`  | yes            | with `for`       | yes        |                |
//! | replay               |                |                  | yes        | with `offset`  |
//!
//! `recurring_timing` follows the column of `period`, except that a replay has no timing.

mod channel;
mod duration;
mod incidents;
mod monitor_lease;
mod schedule;
mod selector;
mod timing;

use std::ops::Range;

use hbsim_base::config::{FileLoader, TableReader};
use hbsim_base::logs::ReplayKind;
use hbsim_base::units::{MinMax, Span, Time};

use crate::protocol::cluster::Region;
use crate::protocol::{Cluster, Fault, FaultContext, FaultEvent, NodeId, RandomStreams};
use channel::Channel;
pub(crate) use crash::CrashProfile;
pub use duration::FaultDuration;
pub use incidents::Incidents;
pub use monitor_lease::apply_monitor_lease;
pub(crate) use schedule::FaultSchedule;
pub use selector::{NodeSet, Target, selector_in};
pub use timing::FaultTiming;
pub(crate) use timing::StartPattern;

hbsim_base::family! {
    /// The fault that `kind` in a `[[faults]]` table names.
    pub enum FaultConfig, a "fault" read with FaultReadContext<'_>, seen as dyn Fault;
    "crash" => crash::Crash,
    "hang" => hang::Hang,
    "leave" => leave::Leave,
    "join" => join::Join,
    "pause" => pause::Pause,
    "slow" => slow::Slow,
    "surge" => surge::Surge,
    "partition" => partition::Partition,
    "degrade" => degrade::Degrade,
    "clock" => clock_drift::ClockDrift,
    "replay" => replay::Replay,
    "none" => none::NoFault,
}

/// Each occurrence of a fault has a start and an end in the plan.
const EVENTS_PER_OCCURRENCE: f64 = 2.0;

/// The links from each of the senders to each of the receivers.
pub struct AffectedLinks {
    /// The numbers of the sending nodes.
    pub senders: Vec<Range<u32>>,
    /// The numbers of the receiving nodes.
    pub receivers: Vec<Range<u32>>,
}

impl FaultConfig {
    /// Whether it is a crash, and no other kind of failure.
    pub fn is_crash(&self) -> bool {
        matches!(self, FaultConfig::Crash(_))
    }

    /// Whether nodes do no work during it, and observers should know that.
    pub fn stops_nodes(&self) -> bool {
        self.failure_timing().is_some()
    }

    /// Whether nodes leave or join as planned.
    pub fn changes_members(&self) -> bool {
        matches!(self, FaultConfig::Leave(_) | FaultConfig::Join(_))
    }

    /// Whether a new process of a node starts because of it.
    pub fn starts_nodes(&self) -> bool {
        match self {
            FaultConfig::Crash(_) | FaultConfig::Leave(_) => {
                self.failure_timing().and_then(FaultTiming::duration).is_some()
            }
            _ => matches!(self, FaultConfig::Join(_)),
        }
    }

    /// How often it starts in the whole cluster, per second. `None` unless it is a failure with an
    /// `mtbf`, or a disturbance that repeats. A failure at fixed times has no rate, because it only
    /// shows what happens after a failure, not how often nodes fail.
    pub fn starts_per_s(&self, cluster: &Cluster) -> Option<f64> {
        let timing = match self.failure_timing() {
            Some(timing) if timing.is_random() => timing,
            _ => self.disturbance_timing()?,
        };
        let period = timing.period()?;
        if self.hits_all_at_once() {
            return Some(1.0 / period.seconds());
        }

        // Each target has its own occurrences. `Fault` has no method that counts targets, but each
        // kind estimates its events as targets × occurrences of each × `EVENTS_PER_OCCURRENCE`.
        let events = self.implementation().expected_events(cluster, period);
        let occurrences_of_all = events / EVENTS_PER_OCCURRENCE;
        let target_count = occurrences_of_all / timing.expected_occurrences(period);
        Some(target_count / period.seconds())
    }

    /// How often the fault starts per second in the long term.
    pub fn long_term_rate(&self, cluster: &Cluster) -> Option<f64> {
        // A fault without an end occurs only once. `recurring_timing` has excluded such failures,
        // but not such disturbances.
        let has_end = self.recurring_timing()?.duration().is_some();
        if has_end { self.starts_per_s(cluster) } else { None }
    }

    /// Whether all nodes have it at the same times.
    fn hits_all_at_once(&self) -> bool {
        // A network fault has shared occurrences if it names groups, links or a fixed set.
        let is_shared = |nodes: &Option<Target>, timing: &FaultTiming| {
            nodes.as_ref().is_none_or(|nodes| timing.hits_together(nodes))
        };
        match self {
            FaultConfig::Partition(one) if is_shared(&one.isolate, &one.timing) => true,
            FaultConfig::Degrade(one) if is_shared(&one.nodes, &one.timing) => true,
            _ => self.target().is_some_and(Target::is_all_at_once),
        }
    }

    /// The nodes that it hits, unless it names groups or links.
    fn target(&self) -> Option<&Target> {
        match self {
            FaultConfig::Crash(crash) => Some(&crash.schedule.nodes),
            FaultConfig::Hang(hang) => Some(&hang.schedule.nodes),
            FaultConfig::Leave(leave) => Some(&leave.schedule.nodes),
            FaultConfig::Pause(pause) => Some(&pause.schedule.nodes),
            FaultConfig::Slow(slow) => Some(&slow.schedule.nodes),
            FaultConfig::ClockDrift(drift) => Some(&drift.schedule.nodes),
            FaultConfig::Partition(partition) => partition.isolate.as_ref(),
            FaultConfig::Degrade(degrade) => degrade.nodes.as_ref(),
            // A new kind of fault must compile without a line here.
            _ => None,
        }
    }

    /// Whether it is a fault of the network between machines.
    pub fn is_between_hosts(&self) -> bool {
        matches!(self, FaultConfig::Partition(_) | FaultConfig::Degrade(_))
    }

    /// The senders and the receivers of the messages that it can affect; `None` if it does more
    /// than that.
    pub fn affected_links(&self, cluster: Cluster) -> Option<Vec<AffectedLinks>> {
        let everybody = std::iter::once(0..cluster.nodes()).collect();
        match self {
            FaultConfig::Partition(partition) => Some(partition.blocked_links(cluster)),
            FaultConfig::Degrade(Degrade { links: Some(links), .. }) => Some(vec![AffectedLinks {
                senders: links.from.ranges(),
                receivers: links.to.ranges(),
            }]),
            FaultConfig::Slow(slow) => Some(vec![AffectedLinks {
                senders: everybody,
                receivers: slow.schedule.nodes.candidates(cluster),
            }]),
            _ => None,
        }
    }

    /// The length of the longest event of this kind, if it replays any.
    pub fn longest_replayed(&self, kind: ReplayKind) -> Option<Span> {
        let FaultConfig::Replay(replay) = self else { return None };
        replay.events.iter().filter(|event| event.kind == kind).map(|event| event.r#for).max()
    }

    /// When the fault occurs and how long it lasts; `None` for the kinds `replay` and `none`.
    fn timing(&self) -> Option<&FaultTiming> {
        self.failure_timing().or(self.disturbance_timing())
    }

    /// The timing of a failure: a crash, a hang, a leave or a join. `None` for other faults.
    pub fn failure_timing(&self) -> Option<&FaultTiming> {
        match self {
            FaultConfig::Crash(crash) => Some(crash.schedule.timing()),
            FaultConfig::Hang(hang) => Some(hang.schedule.timing()),
            FaultConfig::Leave(leave) => Some(leave.schedule.timing()),
            FaultConfig::Join(join) => Some(&join.timing),
            _ => None,
        }
    }

    /// The timing of a disturbance, which leaves the nodes alive. `None` for other faults.
    pub fn disturbance_timing(&self) -> Option<&FaultTiming> {
        match self {
            FaultConfig::Pause(pause) => Some(pause.schedule.timing()),
            FaultConfig::Slow(slow) => Some(slow.schedule.timing()),
            FaultConfig::ClockDrift(drift) => Some(drift.schedule.timing()),
            FaultConfig::Partition(partition) => Some(&partition.timing),
            FaultConfig::Degrade(degrade) => Some(&degrade.timing),
            FaultConfig::Surge(surge) => Some(&surge.timing),
            _ => None,
        }
    }

    /// What predictions need to know about crashes; the default for other faults.
    pub fn crash_profile(&self) -> CrashProfile {
        match self {
            FaultConfig::Crash(crash) => crash.profile(),
            _ => CrashProfile::default(),
        }
    }

    // What a fault does in the long term, whatever the duration of a run.

    /// The timing of a fault that occurs again and again. As in [`Self::starts_per_s`], failures at
    /// fixed times do not count. Nor does a failure without an end, which hits a node only once.
    pub(crate) fn recurring_timing(&self) -> Option<&FaultTiming> {
        let timing = match self.failure_timing() {
            Some(timing) if timing.is_random() && timing.duration().is_some() => timing,
            _ => self.disturbance_timing()?,
        };
        timing.period().is_some().then_some(timing)
    }

    /// The mean time after which it occurs again, also for a log.
    pub fn period(&self) -> Option<Span> {
        match self {
            FaultConfig::Replay(log) => Some(log.period),
            _ => self.recurring_timing()?.period(),
        }
    }

    /// The period of a fault that occurs at the same times in every run.
    pub fn fixed_period(&self) -> Option<Span> {
        if let FaultConfig::Replay(log) = self {
            return log.offset.is_some().then_some(log.period);
        }
        let timing = self.timing()?;
        if timing.is_random() { None } else { timing.period() }
    }

    /// The same fault in the same phase, without the periods before its first start.
    pub fn in_first_period(&self) -> FaultConfig {
        match self.recurring_timing() {
            Some(timing) => self.with_timing(timing.in_first_period()),
            None => self.clone(),
        }
    }

    /// If it lasts for the whole measured time: the same fault for a run of any duration.
    pub fn as_permanent(&self, measured: Range<Span>) -> Option<FaultConfig> {
        let timing = self.disturbance_timing()?;
        if timing.period().is_some() || timing.is_one_off(measured) {
            return None;
        }
        Some(self.with_timing(FaultTiming::ALWAYS))
    }

    fn with_timing(&self, timing: FaultTiming) -> FaultConfig {
        let mut fault = self.clone();
        match &mut fault {
            FaultConfig::Crash(crash) => crash.schedule.timing = timing,
            FaultConfig::Hang(hang) => hang.schedule.timing = timing,
            FaultConfig::Leave(leave) => leave.schedule.timing = timing,
            FaultConfig::Pause(pause) => pause.schedule.timing = timing,
            FaultConfig::Slow(slow) => slow.schedule.timing = timing,
            FaultConfig::ClockDrift(drift) => drift.schedule.timing = timing,
            FaultConfig::Partition(partition) => partition.timing = timing,
            FaultConfig::Degrade(degrade) => degrade.timing = timing,
            FaultConfig::Surge(surge) => surge.timing = timing,
            _ => (),
        }
        fault
    }

    // The faults of experiments that hbsim plans itself.

    /// A pause of one member that starts within this range.
    pub fn single_pause(member: NodeId, start: MinMax<Span>, length: Span) -> FaultConfig {
        let timing = FaultTiming::within(start, None, length);
        FaultConfig::Pause(Pause::of_process(FaultSchedule {
            nodes: Target::member(member),
            timing,
        }))
    }

    /// A machine of any role that is down from the start.
    pub fn dead_for(node: NodeId, name: String, length: Span) -> FaultConfig {
        let timing = FaultTiming::within(MinMax { min: Span::ZERO, max: Span::ZERO }, None, length);
        FaultConfig::Crash(Crash::of_machine(FaultSchedule {
            nodes: Target::node(node, name),
            timing,
        }))
    }

    /// A crash that lasts for `length`. Each of the nodes has its own time within `first`, and a
    /// new one after `every`.
    pub fn repeated_crash(
        nodes: Target,
        first: MinMax<Span>,
        every: Span,
        length: Span,
    ) -> FaultConfig {
        let schedule =
            FaultSchedule { nodes, timing: FaultTiming::within(first, Some(every), length) };
        FaultConfig::Crash(Crash::of_machine(schedule))
    }
}

/// What a fault needs to know about the scenario.
#[derive(Clone, Copy, Debug)]
pub struct FaultReadContext<'a> {
    /// The nodes of all roles.
    pub cluster: Cluster,
    /// The regions; `None` if the scenario defines them wrongly.
    pub regions: Option<&'a [Region]>,
    /// The members that share their coordinators in a hierarchy.
    pub groups: &'a [(String, Range<u32>)],
    /// The names of the channels; `None` unless the network has been read without errors.
    pub channels: Option<&'a [String]>,
    /// Whether the topology elects a leader.
    pub has_leader: bool,
    /// Whether members can leave and join as planned.
    pub allows_leaves: bool,
    /// Whether all nodes run on the same machine.
    pub has_one_host: bool,
    /// The duration of the run.
    pub duration: Span,
    /// Loads the files that the scenario names.
    pub loader: &'a FileLoader,
}

/// Lets other tables, such as `[network]`, name nodes and latencies in the same way as faults do.
pub trait HasFaultContext {
    /// The nodes and the files of the scenario.
    fn fault_context(&self) -> &FaultReadContext<'_>;
}

impl HasFaultContext for FaultReadContext<'_> {
    fn fault_context(&self) -> &FaultReadContext<'_> {
        self
    }
}

impl FaultReadContext<'_> {
    /// Narrows the regions among `nodes` to their members. Then reports an error unless the nodes
    /// can leave and join.
    fn check_membership(&self, nodes: &mut Target, table: &TableReader<'_>) {
        nodes.leave_out_observers_of_regions(self.cluster);
        if !self.allows_leaves {
            let reason = "leaves and joins need the topology centralized, pull, gossip, swim or \
                hierarchical, and cannot be part of conditions";
            table.report(
                "kind",
                reason,
                "write kind = \"crash\" with connections = \"refused\" for a node that just stops",
            );
        } else if nodes.includes_observer(&self.cluster) {
            let help =
                "write nodes = \"all\" for all members; for a monitor, write kind = \"crash\"";
            table.report("nodes", "only members can leave and join", help);
        }
    }
}

/// Plans all faults of one run, sorted by time. Simultaneous events keep the order of the faults in
/// the scenario. Each fault comes with its number, which selects its random numbers.
pub fn plan_all(
    faults: &[(usize, &FaultConfig)],
    cluster: &Cluster,
    end: Time,
    random_streams: RandomStreams,
) -> Vec<(Time, FaultEvent)> {
    let mut events: Vec<(Time, FaultEvent)> = Vec::new();
    for &(number, fault) in faults {
        let fault_index = number as u64;
        let context = FaultContext { fault_index, cluster: *cluster, end, random_streams };
        events.extend(fault.implementation().plan(&context));
    }
    events.sort_by_key(|(time, _)| *time);
    events
}
