//! Charts with a mark for each alternative.

use super::{Alternatives, Criterion, DETECTION, OVERVIEW_ROWS, evenly_spaced};
use crate::answers::charts::{
    error_bar, finite_interval, format_estimate, is_bound, plotted_value, round_for_chart,
};
use crate::answers::formats::chart::{Chart, Drawing, NumberAxis, ScatterPoint};

const MAX_BARS: usize = 80;
const MAX_POINTS: usize = 600;
/// With more points than this, only some of the best have a label. The table has them, too.
const MAX_LABELS: usize = 12;

impl Alternatives {
    /// The values of a criterion with their intervals, if they differ.
    pub(in crate::answers) fn error_bars(&self, criterion: Criterion) -> Option<Chart> {
        let bar = |index: usize| {
            Some(error_bar(&self.all[index].name, "", self.estimate(index, criterion)?))
        };
        let bars = evenly_spaced(&self.indices(), MAX_BARS).into_iter().filter_map(bar).collect();
        // The length of a bar only means something on a linear axis.
        let x = NumberAxis { logarithmic: false, ..self.axis(criterion) };
        self.chart(criterion, Drawing::ErrorBars { x, bars })
    }

    /// A drawing of a criterion below its finding, if there is one.
    pub(in crate::answers) fn chart(
        &self,
        criterion: Criterion,
        drawing: Drawing,
    ) -> Option<Chart> {
        let summary = format!("The values are {}.", self.range(criterion, criterion.format)?);
        Some(Chart { title: self.finding(criterion)?, summary, drawing })
    }

    /// False positives against detection time, if both differ. Alternatives with the same `group`
    /// have the same colour.
    pub(in crate::answers) fn trade_off(&self, group: &dyn Fn(usize) -> String) -> Option<Chart> {
        let (criterion, best) = (self.false_positives(), self.best_trade_offs());
        if !self.has_trade_off() {
            return None;
        }
        let mut shown =
            [evenly_spaced(&self.indices(), MAX_POINTS), evenly_spaced(&best, MAX_POINTS)].concat();
        shown.sort_unstable();
        shown.dedup();
        let labelled = match shown.len() <= MAX_LABELS {
            true => shown.clone(),
            false => evenly_spaced(&evenly_spaced(&best, OVERVIEW_ROWS), MAX_LABELS / 2),
        };
        let point = |index: usize| {
            let (detection, wrong) =
                (self.estimate(index, DETECTION)?, self.estimate(index, criterion)?);
            Some(ScatterPoint {
                x: round_for_chart(detection.value),
                x_range: finite_interval(detection.interval),
                y: round_for_chart(plotted_value(wrong)),
                y_range: finite_interval(wrong.interval).filter(|_| !is_bound(wrong)),
                is_bound: is_bound(wrong),
                group: group(index),
                tooltip: self.tooltip(index),
                on_front: best.contains(&index),
                label: if labelled.contains(&index) {
                    self.all[index].name.clone()
                } else {
                    String::new()
                },
            })
        };
        let points = shown.into_iter().filter_map(point).collect();
        Some(Chart {
            title: "Faster detection costs more false positives".to_owned(),
            summary: format!(
                "No other {} was better in both than {}.",
                self.noun,
                self.names(&best)
            ),
            drawing: Drawing::Points {
                x: self.axis(DETECTION),
                y: self.axis(criterion),
                points,
                goal: None,
            },
        })
    }

    /// The name and the main results of an alternative.
    pub(in crate::answers) fn tooltip(&self, index: usize) -> String {
        let line = |criterion: Criterion| {
            Some(format!(
                "\n{}: {}",
                criterion.label,
                format_estimate(self.estimate(index, criterion)?, criterion.format)
            ))
        };
        self.all[index].name.clone()
            + &[DETECTION, self.false_positives()].into_iter().filter_map(line).collect::<String>()
    }
}
