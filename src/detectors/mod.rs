//! Failure detectors: when a silent node is suspected.
//!
//! To add a detector:
//!
//! 1. Create a file beside this one with its keys, its [`Detector`] and its [`Advice`]. [`timeout`] is the shortest
//!    example.
//! 2. Add a line to the list `detectors! { … }` below.
//!
//! `docs/architecture.md` contains a complete example.

mod advice;
mod arrival_estimate;
mod options;
mod silence;
mod window;

use crate::engine::time::{Span, Time};
use crate::engine::traits::{Detector, HeartbeatArrival};
pub use advice::{Advice, SuggestedSetting, TimeoutKey, in_one_unit, rounded_up};
pub use options::DetectorConfig;
pub use silence::{SilenceBeforeSuspicion, SilenceStart, SteadyHeartbeats};

/// Declares [`DetectorKind`] with one variant per detector, and implements [`Detector`] for it by forwarding
/// each call to the variant.
macro_rules! detectors {
    ($($kind:literal => $module:ident::$member:ident,)+) => {
        crate::family! {
            /// The detector that `kind` in the `[detector]` table names.
            pub enum DetectorKind, a "detector" read with HeartbeatTiming, seen as dyn Advice;
            $($kind => $module::$member,)+
        }

        /// What a detector remembers of a node.
        pub enum History {
            $(#[doc = concat!("The history of [`", stringify!($member), "`]")] $member(<$member as Detector>::History),)+
        }

        /// Evaluates an expression with a detector and its history.
        macro_rules! with_history {
            ($self:ident, $history:ident, |$detector:ident, $own_history:ident| $expression:expr) => {
                match ($self, $history) {
                    $((DetectorKind::$member($detector), History::$member($own_history)) => $expression,)+
                    _ => unreachable!("each history belongs to the detector that started it"),
                }
            };
        }

        #[deny(clippy::missing_trait_methods)] // A method that is not forwarded would be ignored.
        impl Detector for &DetectorKind {
            type History = History;

            fn start(&self, now: Time) -> History {
                match self { $(DetectorKind::$member(detector) => History::$member(detector.start(now)),)+ }
            }

            #[inline]
            fn heartbeat_received(&self, history: &mut History, arrival: HeartbeatArrival) {
                with_history!(self, history, |detector, history| detector.heartbeat_received(history, arrival))
            }

            fn next_heartbeat_announced(&self, history: &mut History, period: Span) {
                with_history!(self, history, |detector, history| detector.next_heartbeat_announced(history, period))
            }

            fn has_fixed_timeout(&self) -> bool {
                match self { $(DetectorKind::$member(detector) => detector.has_fixed_timeout(),)+ }
            }

            fn resets_after_restart(&self) -> bool {
                match self { $(DetectorKind::$member(detector) => detector.resets_after_restart(),)+ }
            }

            fn silent_since(&self, history: &History) -> Time {
                with_history!(self, history, |detector, history| detector.silent_since(history))
            }

            fn response_missed(&self, history: &mut History, since: Time) {
                with_history!(self, history, |detector, history| detector.response_missed(history, since))
            }

            fn trusted_again(&self, history: &mut History) {
                with_history!(self, history, |detector, history| detector.trusted_again(history))
            }

            #[inline]
            fn deadline(&self, history: &History) -> Time {
                with_history!(self, history, |detector, history| detector.deadline(history))
            }
        }
    };
}

// The list of detectors: kind => file::Type.
detectors! {
    "timeout" => timeout::Timeout,
    "misses" => misses::Misses,
    "phi" => phi::Phi,
    "chen" => chen::Chen,
    "bertier" => bertier::Bertier,
    "percentile" => percentile::Percentile,
}

impl DetectorKind {
    /// Calls the visitor with all these detectors as values of one type.
    ///
    /// The simulation is compiled once for each type. `Timeout` and `Misses` have a version of their own because they are
    /// the fastest; all others, and different kinds together, use a common one.
    pub fn visit_all<V: DetectorVisitor>(kinds: &[&DetectorKind], visitor: V) -> V::Output {
        let as_timeout = |kind: &&DetectorKind| match kind {
            DetectorKind::Timeout(detector) => Some(detector.clone()),
            _ => None,
        };
        let as_misses = |kind: &&DetectorKind| match kind {
            DetectorKind::Misses(detector) => Some(detector.clone()),
            _ => None,
        };
        if let Some(timeouts) = kinds.iter().map(as_timeout).collect::<Option<Vec<Timeout>>>() {
            visitor.visit(&timeouts)
        } else if let Some(misses) = kinds.iter().map(as_misses).collect::<Option<Vec<Misses>>>() {
            visitor.visit(&misses)
        } else {
            visitor.visit(kinds)
        }
    }
}

/// What a detector needs to know about the heartbeats that it will receive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeartbeatTiming {
    /// The time between two heartbeats.
    pub interval: Span,
    /// How long a response may take, where nodes are probed.
    pub probe_timeout: Option<Span>,
    /// The shortest and longest time to the next heartbeat, where heartbeats announce it.
    pub announced: Option<(Span, Span)>,
}

impl HeartbeatTiming {
    /// A heartbeat every second.
    pub const DEFAULT: HeartbeatTiming =
        HeartbeatTiming { interval: Span::SECOND, probe_timeout: None, announced: None };
}

/// Code that is compiled once for each type of detector.
pub trait DetectorVisitor {
    /// The result.
    type Output;
    /// Called with all detectors.
    fn visit<D: Detector>(self, detectors: &[D]) -> Self::Output;
}
