//! The charts of a sweep: curves over a numeric key, and heat maps over two keys.

use super::keys::{SweptKey, lines};
use crate::answers::alternatives::{Alternatives, Criterion, FAILED_PER_MONTH, evenly_spaced};
use crate::answers::charts::{
    curve_through, is_bound, number_axis, plotted_value, round_for_chart,
};
use crate::answers::clients::FAILURE_CAUSES;
use crate::answers::formats::chart::{
    CategoryAxis, Chart, Curve, Drawing, HeatmapCell, VerticalLine,
};
use crate::base::statistics::Bounds;

/// The maximum number of rows and of columns of a heat map.
const MAX_VALUES: usize = 24;
/// There are only so many colours.
const MAX_CURVES: usize = 8;
const MAX_POINTS_PER_CURVE: usize = 200;

pub(super) fn heatmap(
    settings: &Alternatives,
    keys: [&SweptKey<'_>; 2],
    criterion: Criterion,
) -> Option<Chart> {
    // Words need more space than numbers, so the key with more words names the rows.
    let words = |key: &SweptKey<'_>| if key.is_numeric { 0 } else { key.values.len() };
    let [down, across] = if words(keys[1]) > words(keys[0]) { [keys[1], keys[0]] } else { keys };
    let [y, x] = [down, across].map(|key| CategoryAxis {
        label: match key.values.len() {
            ..=MAX_VALUES => key.name.to_owned(),
            count => format!("{} ({MAX_VALUES} of {count} values)", key.name),
        },
        categories: evenly_spaced(&key.values, MAX_VALUES),
    });
    let cell = |index: usize| {
        let estimate = settings.estimate(index, criterion)?;
        Some(HeatmapCell {
            row: y.categories.iter().position(|value| *value == down.labels[index])?,
            column: x.categories.iter().position(|value| *value == across.labels[index])?,
            value: round_for_chart(plotted_value(estimate)),
            // An upper limit would look worse than a small value next to it. The tooltip has it.
            text: if is_bound(estimate) {
                "none".to_owned()
            } else {
                (criterion.format)(estimate.value)
            },
            is_bound: is_bound(estimate),
            tooltip: settings.tooltip(index),
        })
    };
    let cells = (0..settings.all.len()).filter_map(cell).collect();
    settings.chart(criterion, Drawing::Heatmap { x, y, colour: settings.axis(criterion), cells })
}

/// A curve over one key for each combination of the other keys.
pub(super) fn curves(
    settings: &Alternatives,
    keys: &[SweptKey<'_>],
    across: &SweptKey<'_>,
    criterion: Criterion,
) -> Option<Chart> {
    let groups = lines(keys, across);
    let curve = |(name, indices): (_, Vec<_>)| curve(settings, across, name, &indices, criterion);
    let curves = evenly_spaced(&groups, MAX_CURVES).into_iter().map(curve).collect();
    let x = across.axis();
    let mut y = settings.axis(criterion);
    if groups.len() > MAX_CURVES {
        y.label += &format!(" ({MAX_CURVES} of {} curves)", groups.len());
    }
    let chart =
        settings.chart(criterion, Drawing::Curves { x, y, curves, vertical_lines: Vec::new() })?;
    Some(Chart {
        title: trend(settings, across, &groups, criterion).unwrap_or(chart.title),
        ..chart
    })
}

/// Says that false positives go down or up, if each of several lines ends clearly below or above
/// its start.
fn trend(
    settings: &Alternatives,
    across: &SweptKey<'_>,
    lines: &[(String, Vec<usize>)],
    criterion: Criterion,
) -> Option<String> {
    let direction = |(_, cells): &(_, Vec<usize>)| {
        let mut known = cells.iter().filter_map(|index| settings.estimate(*index, criterion));
        let [first, last] = [known.next(), known.next_back()].map(Bounds::from);
        [(last.high < first.low, "fewer"), (first.high < last.low, "more")]
            .into_iter()
            .find(|(is, _)| *is)
    };
    let (first, others) = lines.split_first().filter(|(_, others)| !others.is_empty())?;
    let (_, change) = direction(first)
        .filter(|first| others.iter().all(|line| direction(line) == Some(*first)))?;
    let is_about_false_positives = criterion.metric == settings.false_positives().metric;
    is_about_false_positives
        .then(|| format!("There are {change} false positives as {} grows", across.name))
}

/// The failed requests over one key, and a curve for each of their causes.
pub(super) fn curves_by_cause(settings: &Alternatives, across: &SweptKey<'_>) -> Option<Chart> {
    let (_, indices) = lines(&[], across).pop()?;
    let curve = |name: &str, metric| {
        curve(settings, across, name.to_owned(), &indices, Criterion { metric, ..FAILED_PER_MONTH })
    };
    let all = curve("all causes", FAILED_PER_MONTH.metric);
    let [at, fewest] =
        all.points.iter().copied().min_by(|one, other| one[1].total_cmp(&other[1]))?;
    let y =
        number_axis(FAILED_PER_MONTH.label).fitted_to(all.points.iter().map(|[_, failed]| *failed));
    let mut curves = vec![all];
    for cause in FAILURE_CAUSES {
        let mut points = curve(cause.name, cause.per_month).points;
        // Smaller parts would stretch a logarithmic axis until the minimum is hard to see.
        points.retain(|[_, failed]| !y.logarithmic || *failed > 0.01 * fewest);
        curves.extend(points.iter().any(|[_, failed]| *failed > 0.0).then(|| Curve {
            name: cause.name.to_owned(),
            points,
            ..Curve::default()
        }));
    }
    let vertical_lines = vec![VerticalLine { at, label: "fewest".to_owned() }];
    let sentences = settings.fewest_failed_sentences();
    Some(Chart {
        title: sentences.first()?.trim_end_matches('.').to_owned(),
        summary: sentences.join(" "),
        drawing: Drawing::Curves { x: across.axis(), y, curves, vertical_lines },
    })
}

/// A criterion of some settings over one key.
fn curve(
    settings: &Alternatives,
    across: &SweptKey<'_>,
    name: String,
    indices: &[usize],
    criterion: Criterion,
) -> Curve {
    let point =
        |index: usize| Some((across.number_at(index), settings.estimate(index, criterion)?));
    curve_through(name, evenly_spaced(indices, MAX_POINTS_PER_CURVE).into_iter().filter_map(point))
}
