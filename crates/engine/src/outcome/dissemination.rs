//! How the detection of a crash spread among the observers.
//!
//! For example, if three observers detect a crash at 14 s, 17 s and 21 s, then these are the times
//! of the first, the majority and all. If the third never detects it, `all` has no time.

use hbsim_base::units::Time;

/// When enough observers had detected a crash. Opinions that were corrected later do not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Dissemination {
    /// One observer.
    pub(super) first: Option<Time>,
    /// More than half of the observers that were up at that time.
    pub(super) majority: Option<Time>,
    /// All observers that were up at that time.
    pub(super) all: Option<Time>,
}

/// What the observers of a crash did, and when.
#[derive(Default)]
pub(super) struct ObserverTimes {
    /// When each started to watch the node.
    pub(super) started: Vec<Time>,
    /// When those that detected the crash did so.
    pub(super) detected: Vec<Time>,
    /// When some of these crashed themselves.
    pub(super) crashed: Vec<Time>,
}

impl Dissemination {
    /// An observer that starts later does not delay `majority` and `all`, and one that has crashed
    /// does not hasten them.
    pub(super) fn of(times: ObserverTimes) -> Dissemination {
        let ObserverTimes { mut started, mut detected, mut crashed } = times;
        started.sort_unstable();
        detected.sort_unstable();
        crashed.sort_unstable();

        let first_time = |are_enough: fn(informed: usize, alive: usize) -> bool| {
            for (time, detected_so_far) in detected.iter().zip(1..) {
                let crashed_so_far = crashed.partition_point(|crash| crash < time);
                let started_so_far = started.partition_point(|start| start <= time);
                let informed = detected_so_far - crashed_so_far;
                let alive = started_so_far.saturating_sub(crashed_so_far);
                if are_enough(informed, alive) {
                    return Some(*time);
                }
            }
            None
        };
        Dissemination {
            first: detected.first().copied(),
            majority: first_time(|informed, alive| 2 * informed > alive),
            all: first_time(|informed, alive| informed == alive),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_observers_that_are_up_at_the_time_count() {
        let at = |seconds: &u64| Time::from_nanos(*seconds);
        // When observers started; when they detected; the first, the majority and all.
        for (start_times, declared, expected) in [
            (&[0, 0, 0][..], &[17, 14, 21][..], [Some(14), Some(17), Some(21)]),
            (&[0, 0, 0, 0], &[14, 17, 21], [Some(14), Some(21), None]),
            (&[0, 0], &[14], [Some(14), None, None]),
            (&[0], &[], [None; 3]),
            (&[], &[], [None; 3]),
            (&[0, 0, 0], &[14, 14, 14], [Some(14); 3]),
            // One observer starts later.
            (&[0, 0, 30], &[14, 17, 33], [Some(14), Some(17), Some(17)]),
            (&[0, 0, 15], &[14, 17, 33], [Some(14), Some(17), Some(33)]),
            (&[0, 0, 15], &[14, 17], [Some(14), Some(17), None]),
        ] {
            let dissemination = Dissemination::of(ObserverTimes {
                started: start_times.iter().map(at).collect(),
                detected: declared.iter().map(at).collect(),
                crashed: Vec::new(),
            });
            let [first, majority, all] = expected.map(|time| time.as_ref().map(at));
            assert_eq!(
                dissemination,
                Dissemination { first, majority, all },
                "{start_times:?} {declared:?}"
            );
        }
    }
}
