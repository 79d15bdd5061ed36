//! Converts samples to a histogram or a cumulative distribution.
//!
//! The cumulative distribution gives the share of the values up to each value. For 1, 2, 2 and 4,
//! it steps to 25 % at 1, to 75 % at 2, and to 100 % at 4.

use hbsim_base::statistics::PooledSamples;
use hbsim_report::chart::StackedBar;

use crate::answers::charts::round_for_chart;

/// The number of steps that can be distinguished in each direction of a chart.
const RESOLUTION: f64 = 400.0;
/// The number of quantiles from which the confidence band is made.
const QUANTILE_COUNT: u32 = 60;
/// The limits for the number of bars in a histogram.
const MIN_BARS: usize = 7;
const MAX_BARS: usize = 28;

/// The cumulative distribution of `sorted` values as a step curve. Steps that are too small to be
/// seen are merged, so the curve has at most about 2 × [`RESOLUTION`] points.
/// If some values are infinite, the curve ends below 1.
pub(super) fn cumulative_steps(sorted: &[f64]) -> Vec<[f64; 2]> {
    let total = sorted.len();
    let finite = &sorted[..sorted.partition_point(|value| value.is_finite())];
    let (Some(first), Some(last)) = (finite.first(), finite.last()) else {
        return Vec::new();
    };

    let visible_width = (last - first) / RESOLUTION;
    let mut points = vec![[round_for_chart(*first), 0.0]];
    let mut count = 0;
    for equal_values in finite.chunk_by(f64::eq) {
        let value = equal_values[0];
        count += equal_values.len();
        let share = count as f64 / total as f64;

        let [previous_value, previous_share] = points[points.len() - 1];
        let is_visible =
            value - previous_value >= visible_width || share - previous_share >= 1.0 / RESOLUTION;
        let is_first_or_last = points.len() == 1 || count == finite.len();
        if is_visible || is_first_or_last {
            points.push([round_for_chart(value), round_for_chart(share)]);
        }
    }
    points
}

/// The histogram of `sorted` values, which must not all be equal. More values get more bars:
/// half the square root of their number, so 400 values get 10 bars.
pub(super) fn histogram(sorted: &[f64]) -> Vec<StackedBar> {
    let (Some(min), Some(max)) = (sorted.first(), sorted.last()) else { return Vec::new() };
    let bar_count = (sorted.len().isqrt() / 2).clamp(MIN_BARS, MAX_BARS);
    let width = (max - min) / bar_count as f64;

    let edge = |number: usize| round_for_chart(min + width * number as f64);
    let mut bars: Vec<StackedBar> = (0..bar_count)
        .map(|bar| StackedBar { from: edge(bar), until: edge(bar + 1), heights: vec![0.0] })
        .collect();
    for value in sorted {
        let bar = ((value - min) / width) as usize;
        bars[bar.min(bar_count - 1)].heights[0] += 1.0;
    }
    bars
}

/// The 95 % confidence band of the distribution. It comes from the intervals of the quantiles,
/// which account for differences between runs. Each point is `[value, low share, high share]`.
pub(super) fn confidence_band(pooled: &PooledSamples) -> Vec<[f64; 3]> {
    // The band has a step at both ends of the interval of each quantile.
    let mut intervals = Vec::new();
    let mut steps = Vec::new();
    for number in 1..QUANTILE_COUNT {
        let level = f64::from(number) / f64::from(QUANTILE_COUNT);
        if let Some(quantile) = pooled.quantile(level)
            && let Some(interval) = quantile.interval
        {
            intervals.push((level, interval));
            steps.extend([interval.low, interval.high]);
        }
    }
    steps.retain(|step| step.is_finite());

    // The curve ends at the first and the last value, and so does the band.
    if let (Some(first), Some(last)) = (pooled.quantile(0.0), pooled.quantile(1.0)) {
        for step in &mut steps {
            *step = step.clamp(first.value, last.value);
        }
    }
    steps.sort_unstable_by(f64::total_cmp);
    steps.dedup();

    // From one step to the next, the share lies between the levels of two quantiles. For example,
    // if the whole interval of the 40 % quantile is below 3 s and that of the 60 % quantile is
    // above, then 40 % to 60 % of the values are at most 3 s.
    let mut band = Vec::new();
    for step in steps {
        let below = intervals.iter().rfind(|(_, interval)| interval.high <= step);
        let above = intervals.iter().find(|(_, interval)| interval.low > step);
        let low = below.map_or(0.0, |(level, _)| *level);
        let high = above.map_or(1.0, |(level, _)| *level);
        band.push([step, low, high].map(round_for_chart));
    }
    band
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_histogram_counts_each_value_once() {
        let heights: Vec<f64> =
            histogram(&[1.0, 1.5, 3.5, 8.0]).iter().map(|bar| bar.heights[0]).collect();
        assert_eq!(heights, [2.0, 0.0, 1.0, 0.0, 0.0, 0.0, 1.0]);
    }

    #[test]
    fn small_distributions_have_one_step_per_value() {
        assert_eq!(cumulative_steps(&[]), Vec::<[f64; 2]>::new());
        assert_eq!(cumulative_steps(&[2.0]), [[2.0, 0.0], [2.0, 1.0]]);
        assert_eq!(cumulative_steps(&[2.0, f64::INFINITY]), [[2.0, 0.0], [2.0, 0.5]]);
        assert_eq!(
            cumulative_steps(&[1.0, 2.0, 2.0, 4.0]),
            [[1.0, 0.0], [1.0, 0.25], [2.0, 0.75], [4.0, 1.0]],
            "equal values are one step"
        );
    }

    #[test]
    fn large_distributions_are_thinned_accurately() {
        // Many small values and few large ones, like detection times.
        let values: Vec<f64> = (0..1_000_000).map(|n| f64::from(n) * f64::from(n) / 1e9).collect();
        let points = cumulative_steps(&values);
        assert!(points.len() < 1000, "{}", points.len());
        let width = values[values.len() - 1] / RESOLUTION;
        for (number, value) in values.iter().enumerate().step_by(997) {
            let share = (number + 1) as f64 / values.len() as f64;
            let position = points.partition_point(|[x, _]| x <= value);
            let [x, y] = points[position - 1];
            assert!(value - x <= 1.001 * width + 1e-3, "{value} is drawn at {x}");
            assert!((share - y).abs() <= 1.01 / RESOLUTION, "{share} is drawn as {y}");
        }
        assert_eq!(points[points.len() - 1], [999.998, 1.0]);
    }

    #[test]
    fn confidence_band_contains_the_distribution() {
        let uniform = |count: u32| {
            let run =
                |run: u32| (0..count).map(move |n| f64::from(n * 10 + run) / f64::from(count * 10));
            PooledSamples::new((0..10).map(|number| run(number).collect()))
        };
        let widest =
            |band: &[[f64; 3]]| band.iter().map(|[_, low, high]| high - low).fold(0.0, f64::max);
        let few = confidence_band(&uniform(10));
        let many = confidence_band(&uniform(1000));
        assert!(widest(&many) < widest(&few) / 3.0, "{} {}", widest(&many), widest(&few));
        // The band must contain the shares just below and just above each value.
        for (count, band) in [(10, few), (1000, many)] {
            let values: Vec<f64> =
                (0..count * 10).map(|number| f64::from(number) / f64::from(count * 10)).collect();
            for (number, value) in values.iter().enumerate() {
                let [_, low, high] = band[band.partition_point(|[x, ..]| *x <= *value).max(1) - 1];
                let share = (number + 1) as f64 / values.len() as f64;
                assert!(low <= share && share <= high, "{count}: {low} {share} {high} at {value}");
            }
        }
    }
}
