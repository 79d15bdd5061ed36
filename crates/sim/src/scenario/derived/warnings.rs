//! Warnings about settings that are valid but probably not intended.
//!
//! A simulation only comes with the [`Scenario::warnings`] that it cannot show itself.
//! [`predictions`] of what will go wrong are for `check`, which simulates nothing.

use hbsim_base::units::Span;
use hbsim_engine::detectors::SilenceStart;
use hbsim_engine::faults::{FaultConfig, FaultTiming};
use hbsim_engine::monitoring::{AtDeadline, PauseGuard};
use hbsim_engine::protocol::Latency;
use hbsim_engine::topologies::TopologyConfig;

use super::unused_links::unused_link_warnings;
use crate::scenario::Scenario;

impl Scenario {
    /// Warnings about settings that are valid but probably not intended.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = [self.notes(), self.real_system.traps()].concat();
        warnings.extend(self.real_system.notes_on_ignored_settings(|_| true));
        if !self.left_out.is_empty() {
            warnings.push(format!("left out: {}", self.left_out.join(", ")));
        }
        warnings
    }

    /// The same, and what will probably go wrong. That is for commands that simulate nothing.
    pub fn warnings_with_predictions(&self) -> Vec<String> {
        [self.warnings(), predictions(self)].concat()
    }

    /// The warnings about settings that were overridden or have no effect. Unlike most other
    /// warnings, they are also shown for sweeps and comparisons.
    pub fn notes(&self) -> Vec<String> {
        let fault_warnings =
            self.faults.iter().filter_map(|fault| fault_warning(self, fault)).collect();
        [
            self.side_effects.clone(),
            keys_without_effect(self),
            fault_warnings,
            warmup_warnings(self),
            unused_link_warnings(self),
        ]
        .concat()
    }

    /// The warnings about timeouts that expire although nothing is wrong.
    pub fn timeout_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        let interval = self.heartbeat_timing().interval;
        if let Some(silence) = self.detector_silence()
            && self.has_too_short_timeout()
        {
            let spreads_by_gossip = self.topology_model().cost.tables > 0.0;
            let effect = if spreads_by_gossip {
                "observers will consider live nodes dead before their heartbeats have spread"
            } else {
                "live nodes can be declared dead between two heartbeats"
            };
            warnings.push(format!(
                "a timeout of {} is too short for heartbeats every {interval}: {effect}",
                timeout_as_written(self, silence.max)
            ));
        }

        let usual_links = [&self.network.default].into_iter().chain(&self.network.between_regions);
        let median_latency = usual_links.map(|link| link.latency.quantile(0.5)).fold(0.0, f64::max);
        let median_round_trip = 2.0 * median_latency;
        if let Some(timeout) = self.heartbeat_timing().probe_timeout
            && median_round_trip > timeout.seconds()
            && self.round_trip_limit().is_some()
        {
            warnings.push(format!(
                "the probe_timeout of {timeout} is shorter than the usual round trip on some \
                 links: live nodes can be suspected"
            ));
        }
        warnings.extend(lease_warning(self));
        warnings
    }

    /// Whether observers can give up on a live node even if no heartbeat is lost or notably late.
    pub fn has_too_short_timeout(&self) -> bool {
        let Some(silence) = self.detector_silence() else { return false };
        let interval = self.heartbeat_timing().interval;
        let confirmation = self.verdict.policy.map_or(Span::ZERO, |policy| policy.confirm_after);
        let tolerated = silence.max + confirmation;

        // Where members pass on tables, as in gossip, the timeout must also last until a heartbeat
        // has spread. In each round, it reaches 1 + `tables_per_interval` times as many members.
        let tables_per_interval = self.topology_model().cost.tables;
        if tables_per_interval > 0.0 {
            if self.detector.kind.implementation().learns() {
                // `silence` assumes steady heartbeats, but those of gossip are irregular.
                return false;
            }
            let rounds =
                libm::log(self.cluster().members.into()) / libm::log(1.0 + tables_per_interval);
            if tolerated.seconds() < rounds * interval.seconds() {
                return true;
            }
        }

        // With a timeout of exactly one interval, a microsecond of jitter is enough.
        silence.since == SilenceStart::LastHeartbeat && tolerated <= interval
    }
}

/// What the runs will probably show, although the user does not expect it.
fn predictions(scenario: &Scenario) -> Vec<String> {
    let mut warnings = scenario.timeout_warnings();
    if let Some(silence) = scenario.detector_silence()
        && !scenario.detector.is_disabled()
        && silence.min >= scenario.duration
        && !scenario.network.reacts_to_close()
    {
        warnings.push(format!(
            "a timeout of {} is not shorter than a run of {}: no crash can be detected",
            timeout_as_written(scenario, silence.min),
            scenario.duration
        ));
    }
    warnings.extend(pause_guard_warning(scenario));

    // In memberlist, the usual library for SWIM, a suspicion lasts at least an interval.
    let interval = scenario.heartbeat_timing().interval;
    if scenario.protocol_timeout.is_some()
        && let Some(timeout) = scenario.timeout().shortest()
        && timeout < interval
    {
        warnings.push(format!(
            "a timeout of {timeout} is shorter than the interval of {interval}: a suspected node \
             has hardly any time to refute the suspicion"
        ));
    }

    if scenario.faults.iter().any(|fault| never_heals_after(scenario, fault)) {
        warnings.push(
            "after a partition that is longer than `gossip_to_dead`, SWIM can stay split for \
             good; to heal as Serf does, write reconnect_interval = \"30s\" in [topology]"
                .to_owned(),
        );
    }
    if scenario.faults.is_empty() {
        warnings.push("this scenario has no faults, so there is no crash to detect".to_owned());
    }
    warnings
}

/// Warns of keys that have no effect because of other settings. These are not errors, because a
/// sweep may change the other settings.
fn keys_without_effect(scenario: &Scenario) -> Vec<String> {
    let is_lease = matches!(scenario.topology, TopologyConfig::Lease(_));
    let process = scenario.topology_properties().process;
    let mut warnings = Vec::new();

    if let TopologyConfig::Swim(swim) = &scenario.topology
        && swim.has_two_timeouts()
    {
        warnings.push(
            "`timeout` replaces the shortest time of a suspicion that `suspicion_mult` gives",
        );
    }
    if scenario.members.heartbeats_by.is_some_and(|part| part.is_kernel())
        && process.host_message.is_none()
    {
        warnings.push(
            "a host or a machine only answers the probes of `pull`, so the process handles the \
             heartbeats here; for heartbeats that go on during a pause, write \
             scope = \"application\" in the pause",
        );
    }

    let starts_nodes = scenario.restart_policy().is_some()
        || scenario.faults.iter().any(FaultConfig::starts_nodes);
    if scenario.time_to_start() > Span::ZERO && !starts_nodes {
        warnings.push(
            "the time to start and the initial delay have no effect, because no node starts: \
             add a join, or `for` to a crash or a leave",
        );
    }

    let mut timings = scenario.faults.iter().filter_map(|fault| fault.timing());
    if timings.any(|timing| timing.is_staggered() && timing.latest_start() > scenario.duration) {
        warnings.push(
            "the run ends before a fault has gone through all its nodes: write a shorter \
             `stagger`, or a longer duration",
        );
    }

    if let TopologyConfig::Pull(pull) = &scenario.topology
        && pull.connect_within.is_some()
        && !scenario.has_handshakes()
    {
        warnings.push(
            "`connect_within` replaces `probe_timeout`, because no probe waits for a reply on \
             a connection of its own",
        );
    }
    if is_lease && scenario.verdict.policy.is_some_and(|policy| policy.requires_recovery()) {
        warnings.push(
            "`probation` and `successes` have no effect, because a node whose lease has \
             expired is no longer watched",
        );
    }
    if let Some(actions) = scenario.actions
        && let Some(fail_over) = actions.fail_over
        && fail_over.needs_majority
        && scenario.cluster().monitors == 0
    {
        warnings.push("`needs_majority` has no effect, because this topology has no monitors");
    }
    if process.discovery_takes.is_some() && !scenario.network.connections().gives_up_on_late_reply {
        warnings.push(
            "`discovery_takes` has no effect without reconnect_on = \"late-reply\" in \
             [network]",
        );
    }
    if is_lease && scenario.network.reacts_to_close() {
        warnings.push("`on_disconnect` has no effect, because a lease only ends when it expires");
    }

    // A preset gets no warning, because it is ready for a `local_share` that the user adds.
    let is_preset = !scenario.real_system.parameters.is_empty();
    if let Some(clients) = scenario.clients
        && clients.async_replication
        && clients.local_share == 0.0
        && !is_preset
        && !matches!(scenario.topology, TopologyConfig::Leader(_))
    {
        warnings.push(
            "`async_replication` has no effect, because no client reaches a leader that is cut \
             off: write a `local_share` above 0",
        );
    }
    warnings.into_iter().map(str::to_owned).collect()
}

/// Warns of faults that the warm-up hides.
fn warmup_warnings(scenario: &Scenario) -> Vec<String> {
    let mut warnings = Vec::new();

    // Results count a hang as a crash.
    let is_failure = |fault: &FaultConfig| fault.stops_nodes() && !fault.changes_members();

    // One crash in the warm-up may be meant to leave a node dead from the start.
    let crashes = scenario.faults.iter().filter(|fault| {
        is_failure(fault) && fault.can_hit_below(scenario.watched_nodes(), scenario.cluster())
    });
    let crashes = Vec::from_iter(crashes.filter_map(FaultConfig::timing));
    let is_in_warmup =
        |crash: &&FaultTiming| crash.period().is_none() && crash.latest_start() < scenario.warmup;
    let hides_all_crashes = !crashes.is_empty() && crashes.iter().all(is_in_warmup);
    if hides_all_crashes {
        warnings.push(
            "all crashes happen during the warm-up, so their detection time is not measured: \
             give them a later `at`"
                .to_owned(),
        );
    }

    for (position, fault) in scenario.own_faults().iter().enumerate() {
        let is_warned_of = hides_all_crashes && is_failure(fault);
        if often_ends_in_warmup(scenario, fault) && !is_warned_of {
            warnings.push(format!(
                "{} can happen during the warm-up of {}, and only effects that outlast the warm-up \
                 are measured: give it a later `at`",
                scenario.fault_name(position),
                scenario.warmup
            ));
        }
    }
    warnings
}

/// Whether a fault occurs once, and is over at its first node before the measured time begins. A
/// random start or length counts with its median.
fn often_ends_in_warmup(scenario: &Scenario, fault: &FaultConfig) -> bool {
    let Some(timing) = fault.timing() else { return false };
    let Some(lengths) = timing.duration() else { return false };
    let start = timing.first_start();
    let start_s = f64::midpoint(start.min.seconds(), start.max.seconds());
    let end = Span::from_seconds(start_s + lengths.quantile(0.5));
    fault.occurs_once() && end < scenario.warmup
}

/// Warns if no node can renew its lease in time, or if a lease can expire before its holder has
/// stopped.
fn lease_warning(scenario: &Scenario) -> Option<String> {
    let TopologyConfig::Lease(lease) = &scenario.topology else { return None };
    let deadline = lease.renew_deadline;
    let time_to_stop = lease.time_to_stop();
    let median_round_trip = 2.0 * scenario.network.default.latency.quantile(0.5);
    if median_round_trip > deadline.seconds() {
        return Some(format!(
            "the renew_deadline of {deadline} is shorter than most round trips: no node can \
             keep the lease"
        ));
    }

    let lease_duration = scenario.detector_silence()?.min;
    if lease_duration >= time_to_stop {
        return None;
    }
    let lease_duration = timeout_as_written(scenario, lease_duration);
    Some(format!(
        "a leader that is cut off needs up to {time_to_stop} to stop, but its lease \
         expires after {lease_duration}: there can be two leaders"
    ))
}

/// Warns if `local_pause_guard` ignores pauses that are long enough to make an observer suspect
/// live nodes.
fn pause_guard_warning(scenario: &Scenario) -> Option<String> {
    let PauseGuard { over, hold } = scenario.verdict.policy?.local_pause_guard?;
    let timeout = scenario.detector_silence()?.min;
    if over < timeout {
        return None;
    }

    let key = if over == hold { "local_pause_guard" } else { "local_pause_guard.over" };
    let timeout = timeout_as_written(scenario, timeout);
    Some(format!(
        "an observer that was paused for longer than {timeout} can suspect live nodes, but \
         {key} = \"{over}\" ignores pauses of up to {over}: make it shorter than \
         {timeout}, preferably by an interval"
    ))
}

/// Converts the longest tolerated silence back to the timeout that the user wrote. The two differ
/// by a nanosecond if a heartbeat that arrives exactly at the deadline is late.
fn timeout_as_written(scenario: &Scenario, silence: Span) -> Span {
    match scenario.detector.at_deadline {
        AtDeadline::InTime => silence,
        AtDeadline::Late => silence + Span::NANOSECOND,
    }
}

/// Warns if a fault will probably not do what the user expects.
fn fault_warning(scenario: &Scenario, fault: &FaultConfig) -> Option<String> {
    let stalls_go_unnoticed =
        scenario.stall_noticed_after().is_none() && scenario.clients.is_none();
    let can_overload = scenario.clients.is_some_and(|clients| clients.capacity.is_some());
    let stalls_application = match fault {
        FaultConfig::Pause(pause) => pause.keeps_heartbeats(),
        _ => matches!(fault, FaultConfig::Hang(_)),
    };
    let warning = match fault {
        _ if stalls_application && stalls_go_unnoticed => {
            "an application that hangs or pauses has no effect on the heartbeats, because the rest \
             of the process sends them; to change that, write \
             cluster.heartbeats_by = \"application\""
        }
        FaultConfig::Surge(_) if !can_overload => {
            "a surge overloads no node, unless [clients] has a rate, a capacity and a backlog"
        }
        _ => return None,
    };
    Some(warning.to_owned())
}

/// Whether a partition usually lasts so long that the members of SWIM have stopped contacting the
/// other side by the time it ends.
fn never_heals_after(scenario: &Scenario, fault: &FaultConfig) -> bool {
    let TopologyConfig::Swim(swim) = &scenario.topology else { return false };
    let Some(limit) = swim.last_contact_with_dead() else { return false };
    let lengths = fault.disturbance_timing().and_then(FaultTiming::duration);
    matches!(fault, FaultConfig::Partition(_))
        && lengths.is_some_and(|lengths| lengths.quantile(0.5) > limit.seconds())
}

#[cfg(test)]
mod tests {
    use hbsim_base::config::Document;

    use super::*;

    fn warnings(topology: &str, fault: &str) -> Vec<String> {
        warnings_with("", topology, fault)
    }

    fn warnings_with(line: &str, topology: &str, fault: &str) -> Vec<String> {
        let text = format!(
            "{line}\ncluster.regions = {{ eu = 4, us = 6 }}\ntopology = {{ {topology} }}\n\
             detector = {{ kind = 'misses' }}\n[[faults]]\nat = '1m'\n{fault}"
        );
        let document = Document::parse("test", &text).expect("it is TOML");
        Scenario::read(&document)
            .unwrap_or_else(|page| panic!("{page}"))
            .warnings_with_predictions()
    }

    #[test]
    fn a_pause_without_effect_causes_a_warning() {
        let pause = |scope: &str| format!("kind = 'pause'\nnodes = 'n3'\nscope = '{scope}'");
        for (topology, part, scope, is_expected) in [
            ("kind = 'centralized'", "process", "application", true),
            ("kind = 'pull'", "process", "application", true),
            ("kind = 'pull'", "application", "application", false),
            ("kind = 'gossip'", "application", "application", false),
            ("kind = 'pull'", "process", "process", false),
            ("kind = 'gossip'", "process", "process", false),
        ] {
            let warnings = warnings_with(
                &format!("cluster.heartbeats_by = '{part}'"),
                topology,
                &pause(scope),
            );
            assert_eq!(
                warnings.len(),
                usize::from(is_expected),
                "{topology}, {scope}: {warnings:?}"
            );
            assert!(
                warnings.iter().all(|warning| warning.contains("has no effect")),
                "{warnings:?}"
            );
        }
    }

    #[test]
    fn a_link_or_fault_that_no_message_meets_causes_a_warning() {
        const CRASH: &str = "kind = 'crash'\nnodes = 'n0'";
        const OUTWARDS: &str =
            "network.links = [{ from = 'region:eu', to = 'region:us', loss = 1 }]";
        const INWARDS: &str =
            "network.links = [{ from = 'region:us', to = 'region:eu', loss = 1 }]";
        const DEAF: &str = "kind = 'partition'\nisolate = 'n0'\ndirection = 'in'";
        const AMONG_MEMBERS: &str =
            "kind = 'degrade'\nloss = 1\nlinks = { from = 'n0', to = 'n1' }";
        const SLOW: &str = "kind = 'slow'\nnodes = 'each'\nadded_delay = '1s'";
        for (kind, line, fault, is_expected) in [
            ("centralized", OUTWARDS, CRASH, true),
            ("centralized", INWARDS, CRASH, false),
            ("pull", OUTWARDS, CRASH, false),
            ("hierarchical", INWARDS, CRASH, false),
            ("centralized", "", DEAF, true),
            ("centralized", "network.transport = 'tcp'", DEAF, false),
            ("pull", "", DEAF, false),
            ("pull", "", AMONG_MEMBERS, true),
            ("lease", "", AMONG_MEMBERS, true),
            ("gossip", "", AMONG_MEMBERS, false),
            ("centralized", "", SLOW, true),
            ("gossip", "", SLOW, false),
        ] {
            let warnings = warnings_with(line, &format!("kind = '{kind}'"), fault).concat();
            assert_eq!(warnings.contains("sends no message"), is_expected, "{kind} {line} {fault}");
        }
    }

    #[test]
    fn a_partition_has_an_effect_on_a_monitor_that_can_be_replaced() {
        let mute = "kind = 'partition'\nisolate = 'm0'\ndirection = 'out'";
        for (topology, is_expected) in
            [("kind = 'centralized'", true), ("kind = 'centralized', replaced_after = '5s'", false)]
        {
            let warnings = warnings(topology, mute).concat();
            assert_eq!(warnings.contains("has no effect"), is_expected, "{topology}");
        }
    }

    #[test]
    fn a_timeout_causes_no_warning_if_another_setting_makes_up_for_it() {
        for (timeout, remedy, words) in [
            ("500ms", "verdict.confirm_after = '3s'", "can be declared dead"),
            ("1h", "network = { transport = 'tcp', on_disconnect = 'suspect' }", "no crash can be"),
        ] {
            for (line, is_expected) in [("", true), (remedy, false)] {
                let text = format!(
                    "cluster.nodes = 3\ntopology.kind = 'centralized'\n{line}
                    detector = {{ kind = 'timeout', timeout = '{timeout}' }}"
                );
                let scenario = Scenario::from_toml(&text).expect("it is valid");
                let warnings = scenario.warnings_with_predictions().concat();
                assert_eq!(warnings.contains(words), is_expected, "{text}");
            }
        }
    }

    #[test]
    fn a_staggered_fault_only_causes_a_warning_if_it_misses_some_of_its_nodes() {
        for (fault, is_expected) in [
            ("kind = 'crash', nodes = 'all', at = '9m'", true),
            ("kind = 'crash', nodes = 'all', every = '9m'", true),
            // The monitor is in this region, too, but does not leave.
            ("kind = 'leave', nodes = 'region:a', at = '1m'", false),
        ] {
            let text = format!(
                "cluster.regions.a = 3\ntopology.kind = 'centralized'\ndetector.kind = 'misses'
                faults = [{{ {fault}, stagger = '4m', for = '8s' }}]"
            );
            let warnings = Scenario::from_toml(&text).expect("it is valid").warnings().concat();
            assert_eq!(warnings.contains("`stagger`"), is_expected, "{fault}");
        }
    }

    #[test]
    fn the_warning_about_two_leaders_has_the_lease_as_written() {
        let text = "cluster.nodes = 3\n\
            topology = { kind = 'lease', interval = '2s', renew_deadline = '20s' }\n\
            detector = { kind = 'timeout', timeout = '15s', at_deadline = 'late' }";
        let warnings =
            Scenario::from_toml(text).expect("it is valid").warnings_with_predictions().concat();
        assert!(warnings.contains("its lease expires after 15s:"), "{warnings}");
    }

    #[test]
    fn a_pause_guard_longer_than_the_timeout_causes_a_warning() {
        // The timeout is three intervals of one second.
        for (guard, is_expected) in [
            ("'off'", false),
            ("'2s'", false),
            ("'2999ms'", false),
            ("'3s'", true),
            ("'5s'", true),
            ("{ over = '2s', hold = '30s' }", false),
            ("{ over = '3s', hold = '1s' }", true),
        ] {
            let fault = format!(
                "kind = 'pause'\nnodes = 'm0'\nfor = '4s'\n[verdict]\nlocal_pause_guard = {guard}"
            );
            let warnings = warnings("kind = 'centralized', interval = '1s'", &fault);
            assert_eq!(warnings.len(), usize::from(is_expected), "{guard}: {warnings:?}");
            assert!(
                warnings.iter().all(|warning| warning.contains("local_pause_guard")),
                "{warnings:?}"
            );
        }
    }
}
