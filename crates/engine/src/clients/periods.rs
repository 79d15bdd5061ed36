//! Periods of time that do not overlap, each with a value.
//!
//! Everything is built in the order of time, so a sorted list is enough. With trees of ranges, the
//! results for clients took three times as long to calculate.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

/// Sorted periods that are not empty. Two that touch have different values.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Periods<V = ()>(Vec<(Range<Time>, V)>);

impl<V> Default for Periods<V> {
    fn default() -> Periods<V> {
        Periods(Vec::new())
    }
}

impl<V: Copy + PartialEq> Periods<V> {
    /// Adds a period that does not start before the last one. Where both overlap, the earlier value
    /// stays.
    pub(super) fn push(&mut self, mut period: Range<Time>, value: V) {
        if let Some((last, last_value)) = self.0.last_mut()
            && period.start <= last.end
        {
            if *last_value == value {
                last.end = last.end.max(period.end);
                return;
            }
            period.start = last.end;
        }
        if !period.is_empty() {
            self.0.push((period, value));
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Range<Time>, V)> {
        self.0.iter().cloned()
    }

    /// The period that contains a time.
    pub(super) fn at(&self, time: Time) -> Option<(Range<Time>, V)> {
        self.overlapping(time..time.just_after()).next()
    }

    /// The end of the period that contains `time`, or `time` itself if it is in no period.
    pub(super) fn wait_out(&self, time: Time) -> Time {
        self.at(time).map_or(time, |(period, _)| period.end)
    }

    pub(super) fn contains(&self, time: Time) -> bool {
        self.at(time).is_some()
    }

    /// The whole periods that overlap a range.
    pub(super) fn overlapping(&self, range: Range<Time>) -> impl Iterator<Item = (Range<Time>, V)> {
        let first = self.0.partition_point(|(period, _)| period.end <= range.start);
        self.0[first..]
            .iter()
            .take_while(move |(period, _)| period.start < range.end && !range.is_empty())
            .cloned()
    }

    /// The periods that overlap a range, cut off at its ends.
    pub(super) fn within(&self, range: Range<Time>) -> impl Iterator<Item = (Range<Time>, V)> {
        self.overlapping(range.clone())
            .map(move |(period, value)| (overlap(&period, &range), value))
    }

    /// The parts of a range that are in no period.
    pub(super) fn gaps(&self, range: Range<Time>) -> impl Iterator<Item = Range<Time>> {
        // A gap ends where a period starts. An empty period at the end closes the last gap.
        let periods = self.within(range.clone()).map(|(period, _)| period);
        let sentinel = std::iter::once(range.end..range.end);

        let mut previous_end = range.start;
        periods.chain(sentinel).filter_map(move |period| {
            let gap = previous_end..period.start;
            previous_end = period.end;
            if gap.is_empty() { None } else { Some(gap) }
        })
    }

    /// These periods, and those of `top`, which take precedence.
    pub(super) fn overlaid_with(self, top: Periods<V>) -> Periods<V> {
        if self.0.is_empty() {
            return top;
        }
        if top.0.is_empty() {
            return self;
        }

        let mut all = top.0.clone();
        for (period, value) in self.0 {
            for uncovered in top.gaps(period) {
                all.push((uncovered, value));
            }
        }
        all.sort_by_key(|(period, _)| period.start);
        all.into_iter().collect()
    }

    /// The same periods with one value, so that those which touch become one.
    pub(super) fn with_value<W: Copy + PartialEq>(&self, value: W) -> Periods<W> {
        self.iter().map(|(period, _)| (period, value)).collect()
    }
}

impl<V: Copy + PartialEq> Extend<(Range<Time>, V)> for Periods<V> {
    fn extend<I: IntoIterator<Item = (Range<Time>, V)>>(&mut self, periods: I) {
        for (period, value) in periods {
            self.push(period, value);
        }
    }
}

impl<V: Copy + PartialEq> FromIterator<(Range<Time>, V)> for Periods<V> {
    fn from_iter<I: IntoIterator<Item = (Range<Time>, V)>>(periods: I) -> Periods<V> {
        let periods = periods.into_iter();
        let mut all = Periods(Vec::with_capacity(periods.size_hint().0));
        all.extend(periods);
        all
    }
}

/// What two periods have in common. It can be empty.
pub(super) fn overlap(one: &Range<Time>, other: &Range<Time>) -> Range<Time> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// Cuts `span` off the end of a period. The result is empty if the period is no longer than that.
pub(super) fn without_last(period: &Range<Time>, span: Span) -> Range<Time> {
    let length = period.end - period.start;
    period.start..period.start + (length - span.min(length))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One character for each nanosecond. A dot is in no period.
    fn drawn(text: &str) -> Periods<char> {
        let at = Time::from_nanos;
        (0..)
            .zip(text.chars())
            .filter(|(_, value)| *value != '.')
            .map(|(time, value)| (at(time)..at(time + 1), value))
            .collect()
    }

    #[test]
    fn periods_on_top_take_precedence_and_equal_ones_merge() {
        for (bottom, top, both, count) in [
            ("aaaa..aa", ".bb..bb.", "abba.bba", 5),
            ("aa......", "..aa...b", "aaaa...b", 2),
            ("..aa....", "bbbbbb..", "bbbbbb..", 1),
            ("........", ".b......", ".b......", 1),
        ] {
            let found = drawn(bottom).overlaid_with(drawn(top));
            assert_eq!((found.iter().count(), found), (count, drawn(both)), "{bottom} under {top}");
        }
    }

    #[test]
    fn a_range_consists_of_the_periods_within_it_and_the_gaps() {
        let periods = drawn("aa..bbc...dd");
        for (start, end, within, gaps) in [
            (1, 11, ".a..bbc...d", "..xx...xxx"),
            (2, 4, "", "..xx"),
            (5, 5, "", ""),
            (5, 3, "", ""),
            (11, 14, "...........d", "............xx"),
        ] {
            let range = Time::from_nanos(start)..Time::from_nanos(end);
            assert_eq!(periods.within(range.clone()).collect::<Periods<char>>(), drawn(within));
            assert_eq!(
                periods.gaps(range).map(|gap| (gap, 'x')).collect::<Periods<char>>(),
                drawn(gaps)
            );
        }
    }
}
