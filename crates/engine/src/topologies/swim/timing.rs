//! How timeouts and intervals depend on the size of the cluster. These are the formulas of
//! hashicorp/memberlist (`util.go`, `suspicion.go`), with the same integer arithmetic.
//!
//! For example, take 100 members, an interval of 1 s, a `mult` of 4 and a `max_mult` of 6. The
//! minimum timeout of a suspicion is 4 × log₁₀(100) × 1 s = 8 s. With Lifeguard, a suspicion starts
//! with 6 × 8 s = 48 s. A *confirmation* is the same suspicion from a further member. The first one
//! shortens the timeout to about 23 s, and the second to the minimum.

use hbsim_base::units::Span;

/// How long a suspicion lasts. The timeout shrinks from `max` to `min` while other members confirm
/// the suspicion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SuspicionTimeoutRange {
    pub(super) min: Span,
    pub(super) max: Span,
    /// How many confirmations shrink the timeout to `min`.
    pub(super) confirmations: u32,
}

impl SuspicionTimeoutRange {
    /// The timeout of the SWIM paper, which does not depend on confirmations.
    ///
    /// It grows with the logarithm of the cluster size, as does the time that a refutation needs to
    /// spread. As in memberlist, the factor has three decimals.
    pub(super) fn fixed(mult: u32, members: u32, interval: Span) -> SuspicionTimeoutRange {
        let thousandths = (1000.0 * libm::log10(f64::from(members.max(1))).max(1.0)) as u64;
        let nanos =
            u128::from(interval.nanos()) * u128::from(mult) * u128::from(thousandths) / 1000;
        let timeout = Span::from_nanos(nanos.min(u128::from(Span::LONGEST.nanos())) as u64);
        SuspicionTimeoutRange { min: timeout, max: timeout, confirmations: 0 }
    }

    /// The timeout of Lifeguard (Dadgar, Phillips and Currey 2017), which shrinks with each
    /// confirmation. In a cluster with too few members to confirm, it is the same as
    /// [`SuspicionTimeoutRange::fixed`].
    pub(super) fn shrinking(self, mult: u32, max_mult: u32, members: u32) -> SuspicionTimeoutRange {
        // memberlist asks for two confirmations fewer than the multiplier.
        let confirmations = mult.saturating_sub(2);
        // The member itself and the suspect cannot confirm.
        let possible_confirmations = members.saturating_sub(2);
        if confirmations == 0 || possible_confirmations < confirmations {
            return self;
        }
        SuspicionTimeoutRange { max: self.min.times(u64::from(max_mult)), confirmations, ..self }
    }

    /// The timeout after `count` confirmations, rounded down to a millisecond:
    /// max − (max − min) · ln(count + 1) / ln(confirmations + 1).
    pub(super) fn after_confirmations(self, count: u32) -> Span {
        let SuspicionTimeoutRange { min, max, confirmations } = self;
        if confirmations == 0 {
            return min;
        }
        if count == 0 {
            return max;
        }
        let share = libm::log(f64::from(count) + 1.0) / libm::log(f64::from(confirmations) + 1.0);
        let seconds = max.seconds() - share * (max.seconds() - min.seconds());
        Span::from_millis((1000.0 * seconds).max(0.0) as u64).max(min)
    }
}

/// How often a member sends the same update: `mult` · ⌈log₁₀(n + 1)⌉ times.
#[inline]
pub(super) fn retransmit_limit(mult: u32, members: u32) -> u32 {
    // For integers, ⌈log₁₀(n + 1)⌉ is the number of digits of n.
    mult.saturating_mul(members.max(1).ilog10() + 1)
}

/// Up to this many members, memberlist does not lengthen the push-pull interval.
const PUSH_PULL_THRESHOLD: u32 = 32;

/// The push-pull interval of a cluster of this size. Above [`PUSH_PULL_THRESHOLD`], it grows by
/// `interval` with each doubling: it is twice as long for 33 to 64 members, and three times as long
/// for 65 to 128.
pub(super) fn push_pull_scaled(interval: Span, members: u32) -> Span {
    let doublings = if members <= PUSH_PULL_THRESHOLD {
        0
    } else {
        ((members - 1) / PUSH_PULL_THRESHOLD).ilog2() + 1
    };
    interval.times(u64::from(doublings) + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(millis: u64) -> Span {
        Span::from_millis(millis)
    }

    /// The values of memberlist's own unit test.
    #[test]
    fn the_remaining_timeout_is_that_of_memberlist() {
        let timeout = SuspicionTimeoutRange { min: ms(2_000), max: ms(30_000), confirmations: 3 };
        for (confirmations, elapsed, remaining) in [
            (0, 0, 30_000),
            (1, 2_000, 14_000),
            (2, 3_000, 4_810),
            (3, 4_000, -2_000),
            (4, 5_000, -3_000),
            (5, 10_000, -8_000),
        ] {
            let timeout = (timeout.after_confirmations(confirmations).nanos() / 1_000_000) as i64;
            assert_eq!(timeout - elapsed, remaining, "{confirmations} confirmations");
        }
    }

    #[test]
    fn the_suspicion_timeout_grows_with_the_cluster_and_shrinks_with_confirmations() {
        struct Case {
            members: u32,
            mult: u32,
            max_mult: u32,
            interval: u64,
            /// In milliseconds, after 0, 1, 2 and more confirmations.
            timeouts: &'static [u64],
        }
        for Case { members, mult, max_mult, interval, timeouts } in [
            Case {
                members: 5,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[24_000, 11_381, 4_000],
            },
            Case {
                members: 10,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[24_000, 11_381, 4_000],
            },
            Case {
                members: 100,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[48_000, 22_762, 8_000],
            },
            Case {
                members: 128,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[50_568, 23_980, 8_428],
            },
            Case {
                members: 128,
                mult: 5,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[63_210, 36_872, 21_466, 10_535],
            },
            Case {
                members: 128,
                mult: 5,
                max_mult: 1,
                interval: 1_000,
                timeouts: &[10_535, 10_535, 10_535, 10_535],
            },
            Case {
                members: 1_000,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[72_000, 34_144, 12_000],
            },
            Case {
                members: 6_000,
                mult: 4,
                max_mult: 6,
                interval: 1_000,
                timeouts: &[90_672, 42_998, 15_112],
            },
            Case {
                members: 128,
                mult: 6,
                max_mult: 6,
                interval: 5_000,
                timeouts: &[379_260, 243_144, 163_522, 107_029, 63_210],
            },
        ] {
            let timeout = SuspicionTimeoutRange::fixed(mult, members, ms(interval))
                .shrinking(mult, max_mult, members);
            let actual: Vec<Span> = (0..=timeout.confirmations)
                .map(|count| timeout.after_confirmations(count))
                .collect();
            let expected: Vec<Span> = timeouts.iter().map(|millis| ms(*millis)).collect();
            assert_eq!(actual, expected, "{members} members, multiples {mult} and {max_mult}");
        }
    }

    #[test]
    fn a_small_cluster_needs_fewer_confirmations() {
        let two = SuspicionTimeoutRange::fixed(2, 128, ms(1_000)).shrinking(2, 2, 128);
        assert_eq!(
            (two.min, two.confirmations, two.after_confirmations(0)),
            (ms(4_214), 0, ms(4_214))
        );
        for (members, confirmations) in [(1, 0), (2, 0), (3, 0), (4, 2), (5, 2)] {
            let timeout =
                SuspicionTimeoutRange::fixed(4, members, ms(1_000)).shrinking(4, 6, members);
            assert_eq!(timeout.confirmations, confirmations, "{members} members");
            assert_eq!(timeout.min, ms(4_000));
        }
    }

    /// The formula of the Lifeguard paper. memberlist rounds down to milliseconds.
    #[test]
    fn the_timeout_shrinks_as_in_the_lifeguard_paper() {
        for (confirmations, min, max, expected) in [
            (0, 10.536, 63.216, 63.216),
            (1, 10.536, 63.216, 36.876),
            (2, 10.536, 63.216, 21.468_09),
            (3, 10.536, 63.216, 10.536),
            (4, 10.536, 63.216, 10.536),
            (0, 4.2144, 8.4288, 8.4288),
            (1, 4.2144, 8.4288, 6.3216),
            (2, 4.2144, 8.4288, 5.088_967),
            (3, 4.2144, 8.4288, 4.2144),
        ] {
            let [min, max] = [min, max].map(Span::from_seconds);
            let timeout = SuspicionTimeoutRange { min, max, confirmations: 3 };
            let difference = expected - timeout.after_confirmations(confirmations).seconds();
            assert!(
                (-1e-9..0.001).contains(&difference),
                "{confirmations} confirmations: {difference} s less than {expected}"
            );
        }
    }

    #[test]
    fn the_retransmit_limit_grows_with_the_number_of_digits() {
        for (members, times) in [
            (5, 4),
            (9, 4),
            (10, 8),
            (99, 8),
            (100, 12),
            (128, 12),
            (999, 12),
            (1_000, 16),
            (6_000, 16),
        ] {
            assert_eq!(retransmit_limit(4, members), times, "{members} members");
        }
    }

    #[test]
    fn the_push_pull_interval_grows_with_each_doubling() {
        for (members, seconds) in
            [(1, 30), (10, 30), (32, 30), (33, 60), (64, 60), (65, 90), (128, 90), (1_000, 180)]
        {
            let scaled = push_pull_scaled(Span::from_secs(30), members);
            assert_eq!(scaled, Span::from_secs(seconds), "{members} members");
        }
    }
}
