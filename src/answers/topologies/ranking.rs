//! What each topology is best and worst at. A difference within the uncertainty makes no winner.

use super::{Row, TopologiesReport, detection};
use crate::answers::setup::list_text;
use crate::base::statistics::Bounds;
use crate::model::metrics::Metric;

/// Round timeouts are up to this factor apart, so smaller differences say nothing about a topology.
const CLEAR_FACTOR: f64 = 1.1;

/// It is neither better nor worse than anything.
const UNKNOWN: Bounds = Bounds { low: 0.0, value: f64::NAN, high: f64::INFINITY };

/// Something to be best at. Lower values are better.
struct Criterion {
    name: &'static str,
    of: fn(&TopologiesReport<'_>, &Row<'_>) -> Bounds,
}

const CRITERIA: [Criterion; 6] = [
    Criterion { name: "detection time", of: |report, row| report.detection_at_target(row) },
    Criterion { name: "messages", of: |_, row| row.point.bounds(Metric::MessagesPerSecond) },
    Criterion { name: "bytes", of: |_, row| row.point.bounds(Metric::BytesPerSecond) },
    Criterion { name: "extra nodes", of: |_, row| exactly(row.extra_nodes().into()) },
    Criterion {
        name: "spreading the load",
        of: |_, row| row.point.bounds(Metric::BusiestNodeMessagesPerSecond),
    },
    Criterion {
        name: "fault tolerance",
        of: |_, row| row.undetected_without_busiest().unwrap_or(UNKNOWN),
    },
];

fn exactly(value: f64) -> Bounds {
    Bounds { low: value, value, high: value }
}

fn seems_lower(one: Bounds, other: Bounds) -> bool {
    CLEAR_FACTOR * one.value < other.value
}

impl TopologiesReport<'_> {
    /// A sentence for each topology.
    pub(super) fn ranking(&self) -> Vec<String> {
        if self.comparison.reference.replications < 2 {
            return vec!["A single run is too few to name a winner.".to_owned()];
        }
        let sentence = |(position, row): (usize, &Row<'_>)| {
            let mut parts = self.extremes_of(position, "best", |own, other| [own, other]);
            parts.extend(self.extremes_of(position, "worst", |own, other| [other, own]));
            match parts.is_empty() {
                true => format!("Nothing clearly sets {} apart.", row.kind),
                false => format!("{} is {}.", row.kind, parts.join("; ")),
            }
        };
        self.rows.iter().enumerate().map(sentence).collect()
    }

    /// The criteria in which a topology is clearly beyond some other, and none seems to be beyond
    /// it. `low_and_high` orders two results as they should be if the first is beyond the second.
    fn extremes_of(
        &self,
        position: usize,
        word: &str,
        low_and_high: fn(Bounds, Bounds) -> [Bounds; 2],
    ) -> Vec<String> {
        let (mut alone, mut shared) = (Vec::new(), Vec::new());
        for Criterion { name, of } in CRITERIA {
            let all: Vec<Bounds> = self.rows.iter().map(|row| of(self, row)).collect();
            let pairs = || all.iter().map(|other| low_and_high(all[position], *other));
            let passed = pairs()
                .filter(|[low, high]| low.high < high.low && seems_lower(*low, *high))
                .count();
            if passed > 0 && !pairs().any(|[low, high]| seems_lower(high, low)) {
                if passed + 1 == all.len() { &mut alone } else { &mut shared }.push(name);
            }
        }
        let parts = [(word.to_owned(), alone), (format!("among the {word}"), shared)].into_iter();
        parts
            .filter(|(_, names)| !names.is_empty())
            .map(|(rank, names)| format!("{rank} at {}", list_text(&names)))
            .collect()
    }

    /// The detection time that a topology needs for the target. A shorter timeout may have missed
    /// that only by chance, or one that lies between those that were tried may meet it.
    pub(super) fn detection_at_target(&self, row: &Row<'_>) -> Bounds {
        let (target, curve) = (self.comparison.target, &row.topology.curve);
        let mut bounds = Bounds::from(detection(row.point));
        if !row.point.meets(target) {
            return Bounds { high: f64::INFINITY, ..bounds };
        }
        if row.point.bounds(Metric::Undetected).value > 0.0 {
            bounds.high = f64::INFINITY;
        }
        // A curve can rise again, as that of SWIM does after a partition. So each point counts, not
        // only the neighbours.
        let points = &curve.points;
        let first = points
            .iter()
            .take_while(|point| point.bounds(target.metric).low > target.value)
            .count();
        let low_of = |point| Bounds::from(detection(point)).low;
        let low = match (points[..first].last(), points.get(first)) {
            (None, _) if curve.could_be_shorter() => 0.0,
            (Some(short), Some(long)) if curve.has_gap_between(short, long) => low_of(short),
            (_, may_meet) => may_meet.map_or(bounds.low, low_of),
        };
        Bounds { low: bounds.low.min(low), ..bounds }
    }
}
