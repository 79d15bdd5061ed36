//! When a fault starts and how long it lasts: the keys that all faults share.
//!
//! An *occurrence* is one period in which a fault affects one target. For example, `at = "1m"`,
//! `every = "10m"` and `for = "5s"` give occurrences of 5 s at minutes 1, 11, 21 and so on. With
//! `stagger = "30s"`, the second node has each of them 30 s later than the first. With `mtbf`, the
//! time from the end of one occurrence to the start of the next is random. The occurrences of all
//! targets that belong to the same repetition are a *round*.
//!
//! A start within a range, a random length and `mtbf` need random numbers. Whether the nodes of a
//! fault share them depends on the selector:
//!
//! | nodes                                     | start within `at` | length | times of `mtbf` |
//! |-------------------------------------------|-------------------|--------|-----------------|
//! | groups or links                           | shared            | shared | shared          |
//! | a fixed set in a partition or degradation | shared            | shared | shared          |
//! | a fixed set in any other fault            | shared            | own    | own             |
//! | `"switch"`                                | shared            | shared | shared          |
//! | `"each"`, `"everybody"`, `"random:5"`     | own               | own    | own             |
//! | any nodes with `stagger`                  | shared, + offset  | own    | not allowed     |
//!
//! In the first two rows, one occurrence affects all the nodes together. In the others, each node
//! has its own occurrence. `"hosts"` is like `"switch"` if all nodes run on one machine
//! (`has_one_host`), and otherwise like `"everybody"`.

use std::ops::Range;

use hbsim_base::config::{
    FromValue, TableReader, Value, ValueKind, ValuePosition, ValueType, optional, required,
};
use hbsim_base::units::{MinMax, Span, Time};
use serde::Serialize;

use super::duration::FaultDuration;
use super::{FaultReadContext, Target};
use crate::latencies::LatencyDistribution;
use crate::protocol::{FaultContext, FaultEffect, FaultEvent, FaultTarget, Latency, RandomPurpose};

hbsim_base::table! {
    /// When a fault starts, and how long it lasts.
    pub struct FaultTiming(context: FaultReadContext<'_>) {
        /// When the fault starts; or a random time between two.
        at: Option<StartTime> = optional().such_as("2m"),
        /// The fault starts again after this time.
        every: Option<Span> = optional().above(0).such_as("10m"),
        /// The fault occurs at random, with this mean time between failures.
        mtbf: Option<Span> = optional().above(0).such_as("2h"),
        /// How long the fault lasts.
        r#for: Option<FaultDuration> = optional().above(0).or("end of the run")
            .misnamed("duration"),
        /// The fault goes through its nodes one by one, and starts this much later at each.
        stagger: Option<Span> = optional().above(0).or("all at once"),
        /// How much later it starts at the last node than at the first.
        #[serde(skip)]
        spread: Span => Span::ZERO,
    }
    one_of [at] or [every] or [at every] or [mtbf];
    check FaultTiming::check;
}

/// The value of `at`: when a fault first starts.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub(super) enum StartTime {
    At(Span),
    /// At a random time between these two.
    Between {
        between: MinMax<Span>,
    },
}

/// What `at`, `every`, `mtbf` and `stagger` say together, for calculations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StartPattern {
    /// After exponentially distributed times without the fault, with this mean.
    Random(Span),
    /// At a time in the range `first`, and again every `every`.
    Scheduled {
        /// The earliest and latest time of the first occurrence.
        first: MinMax<Span>,
        /// `None` if it occurs once.
        every: Option<Span>,
    },
}

/// One occurrence of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FaultOccurrence {
    /// Unique in the scenario.
    pub fault_id: u64,
    /// What it affects.
    pub target: FaultTarget,
    /// When it starts.
    pub start: Time,
    /// When it ends; `None` if it lasts until the end of the run.
    pub end: Option<Time>,
}

/// The occurrences of a network fault around some nodes.
pub(super) enum Around {
    /// A fixed set such as `"n0..n4"`, without `stagger`. Each occurrence affects all of it.
    Set(Vec<Range<u32>>, Vec<FaultOccurrence>),
    /// Any other selector, such as `"each"`. Each occurrence names its node.
    EachNode(Vec<FaultOccurrence>),
}

impl FaultTiming {
    /// From the start of a run to its end.
    pub(super) const ALWAYS: FaultTiming = FaultTiming {
        at: Some(StartTime::At(Span::ZERO)),
        every: None,
        mtbf: None,
        r#for: None,
        stagger: None,
        spread: Span::ZERO,
    };

    /// Starts at a random time within `first`, and again within each such range after `every`.
    pub(super) fn within(first: MinMax<Span>, every: Option<Span>, length: Span) -> FaultTiming {
        FaultTiming {
            at: Some(StartTime::Between { between: first }),
            every,
            r#for: Some(FaultDuration::Fixed(length)),
            ..FaultTiming::ALWAYS
        }
    }

    /// Starts once at each node, and has no end.
    pub(super) fn once(at: StartTime, stagger: Option<Span>) -> FaultTiming {
        FaultTiming { at: Some(at), stagger, ..FaultTiming::ALWAYS }
    }

    pub(super) fn check(&mut self, table: &TableReader<'_>, context: &FaultReadContext<'_>) {
        let (key, latest) = match (self.at, self.every) {
            (Some(at), _) => ("at", at.latest()),
            (None, Some(every)) => ("every", every),
            (None, None) => return,
        };
        if latest > context.duration {
            let reason =
                format!("{latest} lies after the end of the run, which lasts {}", context.duration);
            table.report(key, reason, "choose an earlier time, or a longer duration");
        }
    }

    /// Reports an error unless the timing suits these nodes. Without any, the fault affects groups
    /// or links. This also sets `spread`, which depends on the number of nodes and is zero before.
    pub(super) fn check_nodes(
        &mut self,
        nodes: Option<&Target>,
        table: &TableReader<'_>,
        context: &FaultReadContext<'_>,
    ) {
        if let Some(nodes) = nodes {
            self.check_random_choice(nodes, table, context);
        }

        let Some(stagger) = self.stagger else { return };
        if self.mtbf.is_some() {
            let reason = "with `mtbf`, each node has random times of its own";
            table.report("stagger", reason, "replace mtbf by `at` or `every`, or delete stagger");
        } else if let Some(nodes) = nodes
            && !nodes.is_all_at_once()
            && !nodes.is_leader()
        {
            self.spread = stagger.times(u64::from(nodes.size(&context.cluster) - 1));
        } else {
            let reason = "`stagger` needs nodes that the fault can affect one by one";
            let help = "name nodes such as \"all\" or \"n0..n4\", or delete stagger";
            table.report("stagger", reason, help);
        }
    }

    /// Reports an error if random nodes are chosen so often that it would take too long.
    fn check_random_choice(
        &self,
        target: &Target,
        table: &TableReader<'_>,
        context: &FaultReadContext<'_>,
    ) {
        /// Drawing more random numbers would take longer than most runs.
        const MAX_RANDOM_NUMBERS: f64 = 1e10;

        let Some(every) = self.every else { return };
        let count =
            context.duration.seconds() / every.seconds() * f64::from(context.cluster.members);
        if target.is_random() && count > MAX_RANDOM_NUMBERS {
            let reason =
                format!("choosing nodes this often takes about {count:.0e} random numbers");
            let help = "choose a longer interval, or use mtbf, which needs fewer random numbers";
            table.report("every", reason, help);
        }
    }

    /// All occurrences, for each affected node.
    pub(crate) fn occurrences(
        &self,
        target: &Target,
        context: &FaultContext,
    ) -> Vec<FaultOccurrence> {
        if target.is_all_at_once() {
            // The times are drawn once, and each node gets a copy with its own id.
            let nodes = target.affected_by(0, context);
            let mut occurrences = Vec::new();
            for shared in self.network_occurrences(context) {
                for &target in &nodes {
                    let fault_id = context.fault_id(occurrences.len());
                    occurrences.push(FaultOccurrence { fault_id, target, ..shared });
                }
            }
            return occurrences;
        }

        // With `stagger`, the start is drawn once, and each node adds its own offset.
        let shares_start = target.fixed_set().is_some() || self.is_staggered();
        let affected = |round| target.affected_by(round, context);
        self.draw_occurrences(shares_start, affected, context)
    }

    /// All occurrences of a partition or a degradation around `target`.
    pub(super) fn occurrences_around(&self, target: &Target, context: &FaultContext) -> Around {
        match target.fixed_set() {
            Some(set) if !self.is_staggered() => {
                Around::Set(set.to_vec(), self.network_occurrences(context))
            }
            _ => Around::EachNode(self.occurrences(target, context)),
        }
    }

    /// All occurrences of a fault that affects no single node.
    pub(crate) fn network_occurrences(&self, context: &FaultContext) -> Vec<FaultOccurrence> {
        let shares_start = true;
        self.draw_occurrences(shares_start, |_| vec![FaultTarget::Network], context)
    }

    /// Draws all occurrences. `affected` gives the targets for the number of a round. If `at` is a
    /// range, `shares_start` draws one time in it for all targets, instead of one for each.
    fn draw_occurrences(
        &self,
        shares_start: bool,
        affected: impl Fn(u64) -> Vec<FaultTarget>,
        context: &FaultContext,
    ) -> Vec<FaultOccurrence> {
        let mut occurrences = Vec::new();
        if let Some(mtbf) = self.mtbf {
            for target in affected(0) {
                self.add_random_occurrences(mtbf, target, context, &mut occurrences);
            }
            return occurrences;
        }

        let first = self.first_start();
        for round in 0.. {
            // The offset saturates at the longest span, which must end the loop, too.
            let offset = self.every.map_or(Span::ZERO, |every| every.times(round));
            if Time::ZERO + first.earliest() + offset > context.end || offset == Span::LONGEST {
                break;
            }

            for (position, target) in (0..).zip(affected(round)) {
                let offset_of_target = offset + self.stagger.unwrap_or_default().times(position);
                let entity =
                    if shares_start { context.shared_entity() } else { context.entity(target) };
                let start = Time::ZERO + first.draw(context, entity, round) + offset_of_target;
                if start <= context.end {
                    let end = self.end_time(start, target, round, context);
                    occurrences.push(FaultOccurrence {
                        fault_id: context.fault_id(occurrences.len()),
                        target,
                        start,
                        end,
                    });
                }
            }
            if self.every.is_none() {
                break;
            }
        }
        occurrences
    }

    /// Adds occurrences after exponentially distributed times without the fault, with mean `mtbf`.
    fn add_random_occurrences(
        &self,
        mtbf: Span,
        target: FaultTarget,
        context: &FaultContext,
        occurrences: &mut Vec<FaultOccurrence>,
    ) {
        let mut last_end = Time::ZERO;
        for round in 0.. {
            let fraction = context.start_fraction(context.entity(target), round);
            // This turns a uniform random fraction into an exponentially distributed time.
            let uptime = -libm::log1p(-fraction) * mtbf.seconds();
            let start = last_end + Span::from_seconds(uptime);
            if start > context.end {
                return;
            }

            let end = self.end_time(start, target, round, context);
            occurrences.push(FaultOccurrence {
                fault_id: context.fault_id(occurrences.len()),
                target,
                start,
                end,
            });
            match end {
                Some(end) if end <= context.end => last_end = end.just_after(),
                _ => return,
            }
        }
    }

    /// Draws when an occurrence ends; `None` if it lasts until the end of the run.
    fn end_time(
        &self,
        start: Time,
        target: FaultTarget,
        round: u64,
        context: &FaultContext,
    ) -> Option<Time> {
        let random = || context.random(RandomPurpose::FaultDuration, context.entity(target), round);
        Some(start + self.r#for.as_ref()?.sample(random))
    }

    /// The shortest duration; `None` if it lasts until the end of the run.
    pub(super) fn min_duration(&self) -> Option<Span> {
        Some(Span::from_seconds(self.r#for.as_ref()?.distribution().quantile(0.0)))
    }

    /// Without `at`, a repeated fault first starts after one period.
    fn first_start(&self) -> StartTime {
        self.at.unwrap_or(StartTime::At(self.every.unwrap_or_default()))
    }

    /// When it starts.
    pub(crate) fn start_pattern(&self) -> StartPattern {
        if let Some(mtbf) = self.mtbf {
            return StartPattern::Random(mtbf);
        }

        let first = self.first_start();
        StartPattern::Scheduled {
            first: MinMax { min: first.earliest(), max: first.latest() + self.spread },
            every: self.every,
        }
    }

    /// The mean time between two starts; `None` if it starts only once.
    pub(crate) fn period(&self) -> Option<Span> {
        self.mtbf.or(self.every)
    }

    /// The latest time that `at` and `stagger` allow for the first start at the last node.
    pub fn latest_start(&self) -> Span {
        self.at.map_or(Span::ZERO, StartTime::latest) + self.spread
    }

    /// Moves the first start back by whole periods. For example, `at = "25m"` with `every = "10m"`
    /// becomes `at = "5m"`.
    pub(super) fn in_first_period(&self) -> FaultTiming {
        let FaultTiming { at: Some(at), every: Some(every), .. } = *self else {
            return self.clone();
        };
        let skipped = every.times(at.earliest().nanos() / every.nanos());
        let between = MinMax { min: at.earliest() - skipped, max: at.latest() - skipped };
        FaultTiming { at: Some(StartTime::Between { between }), ..self.clone() }
    }

    /// The distribution of the duration; `None` if it lasts until the end of the run.
    pub fn duration(&self) -> Option<LatencyDistribution> {
        self.r#for.as_ref().map(FaultDuration::distribution)
    }

    /// Whether it occurs once, and may miss a part of the measured time: it can start after
    /// `measured.start`, or end before `measured.end`.
    pub fn is_one_off(&self, measured: Range<Span>) -> bool {
        let StartPattern::Scheduled { first, every: None } = self.start_pattern() else {
            return false;
        };
        let can_start_late = first.max > measured.start;
        let can_end_early =
            self.min_duration().is_some_and(|shortest| first.min + shortest < measured.end);
        can_start_late || can_end_early
    }

    /// The periods in which a run can have the fault, each from the earliest start to the latest
    /// end; endlessly many if it repeats. A random length counts with its median. For example, with
    /// `at = { between = ["60s", "70s"] }` and `for = "20s"`:
    ///
    /// ```text
    ///                  60 s    70 s    80 s    90 s
    /// earliest run     |---------------|
    /// latest run               |---------------|
    /// planned period   |-----------------------|
    /// ```
    ///
    /// There are none with `mtbf`, or if the range of `at` is longer than the fault. Without `for`,
    /// there are none unless `at` is a single time.
    pub fn planned_periods(&self) -> impl Iterator<Item = Range<Span>> {
        let length = self.duration().map(|duration| Span::from_seconds(duration.quantile(0.5)));
        let first = match self.start_pattern() {
            // `max` includes the `spread` of `stagger`, which is not random.
            StartPattern::Scheduled { first: MinMax { min, max }, .. }
                if max - min <= self.spread + length.unwrap_or_default() =>
            {
                Some(min..max + length.unwrap_or(Span::LONGEST))
            }
            _ => None,
        };

        std::iter::successors(first, |last| {
            let every = self.every?;
            Some(last.start + every..last.end + every)
        })
    }

    /// How long it lasts, if that is always the same.
    pub fn fixed_length(&self) -> Option<Span> {
        if let Some(FaultDuration::Fixed(length)) = self.r#for { Some(length) } else { None }
    }

    /// Whether it goes through its nodes one by one.
    pub fn is_staggered(&self) -> bool {
        self.stagger.is_some()
    }

    /// Whether these nodes are a fixed set, and `stagger` does not take them one by one.
    pub(super) fn hits_together(&self, nodes: &Target) -> bool {
        nodes.fixed_set().is_some() && !self.is_staggered()
    }

    /// Whether it has an `mtbf`. A random time within the range of `at` does not count.
    pub(crate) fn is_random(&self) -> bool {
        self.mtbf.is_some()
    }

    /// About how often each node is affected, for cost estimates.
    pub(crate) fn expected_occurrences(&self, duration: Span) -> f64 {
        // A random fault that never ends cannot occur again.
        if self.is_random() && self.r#for.is_none() {
            return 1.0;
        }
        self.period().map_or(1.0, |period| duration.seconds() / period.seconds() + 1.0)
    }
}

/// The events at which the occurrences start and end.
pub(super) fn fault_events(
    occurrences: Vec<FaultOccurrence>,
    effect: &FaultEffect,
) -> Vec<(Time, FaultEvent)> {
    let mut events = Vec::with_capacity(2 * occurrences.len());
    for FaultOccurrence { fault_id, target, start, end } in occurrences {
        events.push((start, FaultEvent::Begin { fault_id, target, effect: effect.clone() }));
        if let Some(end) = end {
            events.push((end, FaultEvent::End { fault_id }));
        }
    }
    events
}

impl StartTime {
    fn draw(self, context: &FaultContext, entity: u64, round: u64) -> Span {
        match self {
            StartTime::At(at) => at,
            StartTime::Between { between: MinMax { min, max } } => {
                min + (max - min).fraction(context.start_fraction(entity, round))
            }
        }
    }

    fn earliest(self) -> Span {
        match self {
            StartTime::At(at) | StartTime::Between { between: MinMax { min: at, .. } } => at,
        }
    }

    fn latest(self) -> Span {
        match self {
            StartTime::At(at) | StartTime::Between { between: MinMax { max: at, .. } } => at,
        }
    }
}

hbsim_base::table! {
    /// A random time.
    struct RandomTime {
        /// The earliest and the latest time.
        between: MinMax<Span> = required("[\"1m\", \"9m\"]"),
    }
    check RandomTime::check;
}

impl RandomTime {
    fn check<C>(&mut self, table: &TableReader<'_>, _: &C) {
        if self.between.max < self.between.min {
            let help = "write the earlier time first";
            table.report("between", "the second time is before the first", help);
        }
    }
}

impl<C> FromValue<C> for StartTime {
    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<StartTime> {
        match value.kind {
            ValueKind::Table(_) => position
                .read(value, context)
                .map(|RandomTime { between }| StartTime::Between { between }),
            _ => position.read(value, context).map(StartTime::At),
        }
    }

    fn value_type() -> ValueType {
        ValueType::AnyOf(vec![
            <Span as FromValue>::value_type(),
            <RandomTime as FromValue>::value_type(),
        ])
    }
}
