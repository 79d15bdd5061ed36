//! What a sweep over the size of the cluster says: how much the busiest node has to do, and where
//! it is overloaded.

use super::charts::curves;
use super::keys::{SweptKey, lines};
use crate::answers::alternatives::{
    Alternatives, BUSIEST_BYTES, BUSIEST_MESSAGES, Criterion, DETECTION, OVERVIEW_ROWS,
    evenly_spaced,
};
use crate::answers::formats::Block;
use crate::answers::formats::chart::Drawing;
use crate::answers::setup::list_text;
use crate::base::units::numbers::{format_number, sort_by_number};

/// The cells of a sweep as lines from the smallest cluster to the largest.
pub(super) struct Growth<'a> {
    settings: &'a Alternatives,
    keys: &'a [SweptKey<'a>],
    size: &'a SweptKey<'a>,
    lines: Vec<(String, Vec<usize>)>,
}

impl<'a> Growth<'a> {
    /// `None` if the sweep does not vary the size, or is mainly about something else.
    pub(super) fn of(settings: &'a Alternatives, keys: &'a [SweptKey<'a>]) -> Option<Growth<'a>> {
        let size = keys.iter().find(|key| key.is_size())?;
        let lines = lines(keys, size);
        let is_about_size = lines.len() <= OVERVIEW_ROWS
            && !settings.is_about_failed_requests()
            && !settings.have_backlogs();
        is_about_size.then_some(Growth { settings, keys, size, lines })
    }

    /// The cells of a line before the first that is overloaded, and the rest.
    fn split_at_overload<'c>(&self, cells: &'c [usize]) -> (&'c [usize], &'c [usize]) {
        let is_healthy = |index: &&usize| !self.settings.all[**index].metrics.is_overloaded;
        cells.split_at(cells.iter().take_while(is_healthy).count())
    }

    fn has_overload(&self) -> bool {
        self.settings.all.iter().any(|one| one.metrics.is_overloaded)
    }

    /// Some lines in a sentence. A single line needs no name.
    fn for_lines(&self, names: &[&str]) -> String {
        match names.len() {
            count if count == self.lines.len() => String::new(),
            _ => format!(" for {}", list_text(names)),
        }
    }

    /// Where overload begins, the results without it, and where it cannot begin.
    pub(super) fn answer(&self) -> String {
        let overloaded = self.settings.all.iter().filter(|one| one.metrics.is_overloaded).count();
        let results = match overloaded {
            0 => Some(self.settings.answer()),
            all if all == self.settings.all.len() => None,
            _ => Some(format!(
                "The sizes without overload have these results. {}",
                self.settings.without_overload().answer()
            )),
        };
        Vec::from_iter(self.overloads().into_iter().chain(results).chain(self.without_limit()))
            .join("\n")
    }

    /// A sentence for each size at which some lines are overloaded first.
    fn overloads(&self) -> Vec<String> {
        let mut limits: Vec<(f64, String, Vec<&str>)> = Vec::new();
        for (name, cells) in &self.lines {
            let (healthy, [first, ..]) = self.split_at_overload(cells) else { continue };
            let nodes = |index: usize| format_number(self.size.number_at(index));
            let range = match healthy.last() {
                Some(last) => format!("between {} and {} nodes", nodes(*last), nodes(*first)),
                None => format!("at {} nodes or fewer", nodes(*first)),
            };
            match limits.iter_mut().find(|(_, known, _)| *known == range) {
                Some((_, _, names)) => names.push(name),
                None => limits.push((self.size.number_at(*first), range, vec![name])),
            }
        }
        sort_by_number(&mut limits, |(nodes, ..)| *nodes);
        limits
            .iter()
            .map(|(_, range, names)| format!("Overload begins {range}{}.", self.for_lines(names)))
            .collect()
    }

    fn without_limit(&self) -> Option<String> {
        let unlimited = self
            .lines
            .iter()
            .filter(|(_, cells)| !self.settings.all[cells[0]].metrics.has_queues());
        let unlimited: Vec<&str> = unlimited.map(|(name, _)| name.as_str()).collect();
        (!unlimited.is_empty()).then(|| {
            format!(
                "Overload is not simulated{}, because a message takes no time to handle.",
                self.for_lines(&unlimited)
            )
        })
    }

    /// The load of all sizes, or of the largest that works in each line. Then how load and
    /// detection time grow until overload.
    pub(super) fn overview(&self) -> Vec<Block> {
        let largest = |(_, cells): &(_, Vec<usize>)| {
            *self.split_at_overload(cells).0.last().unwrap_or(&cells[0])
        };
        let (shown, note) = match &self.lines[..] {
            _ if self.settings.all.len() <= OVERVIEW_ROWS => (self.settings.indices(), ""),
            [(_, cells)] => {
                (evenly_spaced(cells, OVERVIEW_ROWS), "The rows are a sample of the sizes.")
            }
            lines => (
                lines.iter().map(largest).collect(),
                "Each row has the largest simulated size without overload.",
            ),
        };
        let mut blocks = self.settings.load_overview(&shown);
        blocks.push(Block::Note(note.to_owned()));
        let healthy = self.settings.without_overload();
        let chart = |criterion: Criterion| {
            let mut chart = curves(&healthy, self.keys, self.size, criterion)?;
            if let Drawing::Curves { x, y, .. } = &mut chart.drawing {
                // A load that grows with the size would look like a knee on a single logarithmic
                // axis.
                y.logarithmic |= x.logarithmic && criterion.metric != DETECTION.metric;
                if self.has_overload() {
                    x.label += "; a line ends before its overload";
                }
            }
            Some(chart)
        };
        blocks.extend(
            [BUSIEST_MESSAGES, BUSIEST_BYTES, DETECTION]
                .into_iter()
                .filter_map(chart)
                .map(Block::Chart),
        );
        blocks
    }
}
